/*
 * recoveries.h - what the audit trail says of each loss of a node: when nothing of it could run any more, and
 * how each of its VMs came up again.
 *
 * A pure reader: rows go in, oldest first and as `events` prints them, recoveries come out. It knows only
 * what the rows say. Where their kind, node, VM and operation do not suffice, it matches phrases of
 * their texts, in each wording that a release has written.
 */
#ifndef CLI_RECOVERIES_H
#define CLI_RECOVERIES_H

#include "cli.h"
#include "common/name.h"

#include <json-c/json.h>
#include <stdbool.h>
#include <stdint.h>

#define RECOVERY_TEXT 384 /* as long as the trail's own texts */

/* How it is known that nothing of it runs any more. */
enum recovery_how { HOW_OPEN, HOW_FENCED, HOW_OFF, HOW_OPERATOR, HOW_RETURNED, HOW_ENDED };

enum recovered_state { RECOVERED_WAITING, RECOVERED_STARTING, RECOVERED_UP, RECOVERED_FAILED };

/* One VM of it. Times are milliseconds since 1970; 0: that has not happened, or the trail does not say so. */
struct recovered {
    char vm[NAME_SIZE], from[NAME_SIZE], to[NAME_SIZE];
    int64_t decided_ms, started_ms, up_ms;
    int64_t guest_ms; /* its guest's agent has answered since */
    enum recovered_state state;
    bool closed;               /* nothing brings it up any more: an operator wants it so */
    uint64_t op;               /* the start that brings it up */
    unsigned starts;           /* begun, on whichever node */
    char place[RECOVERY_TEXT]; /* why there */
    char error[RECOVERY_TEXT]; /* why it is not up, or what went wrong before it was */
};

struct recovery {
    char node[NAME_SIZE];
    char vm[NAME_SIZE]; /* the one that has ended there by itself; empty: the node was lost, or with HOW_ENDED
                         * its VMs were down and no row says why */
    char why[RECOVERY_TEXT];
    uint64_t index;   /* of the row that it begins with */
    int64_t lost_ms;  /* when the cluster saw it */
    int64_t heard_ms; /* the node's last word before that */
    bool unseen;      /* it did not: lost_ms is when it had the first word of it again */
    int64_t confirmed_ms;
    int64_t back_ms; /* the node has joined again */
    enum recovery_how how;
    unsigned fences;                     /* tries to switch it off */
    int64_t fence_ms;                    /* when the last one began */
    char error[RECOVERY_TEXT];           /* what came of the last one that failed */
    char by[NAME_SIZE], from[NAME_SIZE]; /* the fence that runs: its device, and the node that asks it */
    struct recovered *of;
    unsigned vms;
};

struct recoveries;

/* cut: older rows were not read, so what has no beginning is left out. */
struct recoveries *recoveries_new(bool cut);
void recoveries_free(struct recoveries *r);
/* The next row of the trail. */
void recoveries_row(struct recoveries *r, struct json_object *event);
/* A VM is down now though it is wanted running, and waits for that. No row says so. */
void recoveries_waits(struct recoveries *r, const char *vm, const char *owner, const char *why);
/* The n-th from the oldest; NULL past the last. Valid until the next row. */
const struct recovery *recoveries_at(const struct recoveries *r, unsigned n);
/* {"recoveries": […]}, newest first: of those that began at since_ms or later, and that node and vm were part
 * of, where given. */
struct json_object *recoveries_document(const struct recoveries *r, int64_t since_ms, const char *node,
                                        const char *vm);

/* What the cluster knows of those since since_ms (0: the newest), as that document; NULL: *rc says why,
 * printed (recoveries/ask.c). */
struct json_object *recoveries_ask(struct cli *c, int64_t since_ms, const char *node, const char *vm,
                                   int *rc);

/* The last one that node or vm was part of, in one line; NULL: there was none lately. Owned by the caller. */
char *recoveries_last(struct cli *c, const char *node, const char *vm);

/* As text, in the order of time (recoveries/text.c). */
void recoveries_print(struct json_object *document);
/* The newest in one line, with what became of vm where that is given; NULL: there is none. Owned by the
 * caller. */
char *recoveries_line(struct json_object *document, const char *vm);

#endif
