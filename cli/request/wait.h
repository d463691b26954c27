/*
 * wait.h - commands that begin operations: sending them, and watching the operations to their end.
 */
#ifndef CLI_WAIT_H
#define CLI_WAIT_H

#include "cli.h"

/* What one command line began, for one or several objects. */
struct batch {
    struct cli *c;
    bool quiet;                 /* --json, --xml: a document at the end, and no words */
    const char *verb;           /* "migrate VM", for messages: "cannot migrate VM 'web1': …" */
    struct json_object *ops;    /* owned; the operations, at their end once waited for */
    struct json_object *errors; /* owned; of those that could not be begun, or failed */
    struct json_object *names;  /* owned; the object that each operation is about */
    int rc;                     /* the first failure */
    /* Set after batch_init(): a VM that refuses is asked again once it is not busy, if that is still true of
     * it (as `vm list` has it). NULL: a refusal is an error at once, as it is with --no-wait. */
    bool (*wants)(struct json_object *vm);
    /* Set after batch_init(), borrowed: the request of a disk change, to repeat once the operator has
     * confirmed the VM's images (D10). */
    struct json_object *repeat;
    struct json_object *later;   /* owned; what to ask again: {"command", "name", "args"} */
    bool cut;                    /* Ctrl-C came before all was sent */
    struct json_object *adapted; /* owned; the "adapted" texts of the last answer; NULL: it had none */
    struct watch *watch;         /* owned */
};

void batch_init(struct batch *b, struct cli *c, const char *verb);
void batch_fini(struct batch *b);
/* Sends one command about the object `name` (args are taken over). A failure is printed and kept; the others
 * may go on. The answer's other members are dropped. After a Ctrl-C nothing is sent any more (b->cut). */
int batch_send(struct batch *b, const char *command, const char *name, struct json_object *args);

#define BATCH_GROUP_MAX   32 /* half of the clients that clusterd takes */
#define BATCH_GROUPS_FROM 64 /* fewer requests are sent one at a time */

struct batch_request {
    const char *command;
    char name[128];
    struct json_object *args;    /* borrowed */
    int rc;                      /* the result */
    struct json_object *adapted; /* the result's "adapted" texts, owned by the caller; NULL: it had none */
};

/* Like batch_send(), for up to BATCH_GROUP_MAX requests that may take effect in any order. They share their
 * commits, and a failure does not stop the others. Returns how many were handled: the first ones, at least 1.
 */
unsigned batch_send_group(struct batch *b, struct batch_request *r, unsigned n);

/* Watches what runs already. */
void batch_add(struct batch *b, const char *name, struct json_object *op);
/* Waits for all (unless --no-wait), and prints the end: text as it goes, JSON or XML at last: {"operation":
 * …}, or {"operations": […], "errors": […]} when `several`. extra (taken over, may be NULL): more members.
 * Returns the first failure's code. */
int batch_finish(struct batch *b, bool several, struct json_object *extra);

#endif
