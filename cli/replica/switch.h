/*
 * switch.h - a VM of another site is wanted here: its own site shuts it down, sends what it has written last,
 * and gives it away (H1). agents/replica/protocol/failover_request.h says how the two hear of each other.
 */
#ifndef CLI_SWITCH_H
#define CLI_SWITCH_H

#include "cli.h"

/* replica: as replicas_look() has it. */
struct switched {
    int64_t wish;     /* by which it was given; 0: its own site does not answer */
    bool ran;         /* it did, before that */
    int64_t still_ms; /* it comes with its memory, and stands still since then (ms since 1970); 0: it boots */
};

/* Whether it could go on here with its memory. 0, or the code of the printed error. */
int switch_check(struct cli *c, struct json_object *replica);
/* Asks for the VM, and waits. 0, or the code of the printed error: then it stays where it is. */
int switch_ask(struct cli *c, struct json_object *replica, struct switched *out);
/* It is this site's now; or (taken: false) its own site may start it again. */
void switch_end(struct cli *c, struct json_object *replica, bool taken);
/* Replicates it to where it came from, in the same way. */
void switch_reverse(struct cli *c, struct json_object *replica);

/* replicas_call() about the replica, with patience for whoever else is at work there. */
int switch_call(struct cli *c, const char *action, struct json_object *request, struct json_object **result,
                struct err *err);

#endif
