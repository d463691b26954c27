/*
 * handler.h - what carries one request out: the handlers in serve_*.c, and what they share (handler.c).
 */
#ifndef CLUSTERD_SERVICE_HANDLER_H
#define CLUSTERD_SERVICE_HANDLER_H

#include "commands/commands.h"
#include "common/rc.h"
#include "domain/admit.h"
#include "service/request.h"
#include "service/view.h"

/* One request on its way through. */
struct call {
    struct request_ctx *ctx;
    const struct command *command;
    uint64_t request;          /* its number */
    struct json_object *args;  /* validated */
    uint64_t creation;         /* the operation whose worker has sent the request, or 0 */
    const struct token *token; /* the caller's, or NULL; not valid after the handler has returned */
    bool as_owner;             /* only a role with the level own allows the request */
    struct view view;
    struct event event; /* of a command; what a handler fills goes to the shell */
    struct err *err;
    struct errs *all;             /* of a handler that finds several errors, instead of err */
    struct json_object *adapted;  /* what it has changed in what it was given: texts; NULL: nothing */
    struct json_object *warnings; /* those of `adapted` that have a code: [{"code", "message"}…], or NULL */
    struct json_object *disks;    /* only in a trial: its keys include the disks of all VMs */
};

/* What is done for a command of commands/table*.c. */
struct handler {
    const char *name;
    enum event_kind kind; /* EV_NONE: a query */
    /* A query: *result is the answer, or comes later (REQUEST_DEFERRED). A command (kind): fills c->event. 0,
     * or err set. */
    int (*run)(struct call *c, struct json_object **result);
};

/* Of each serve_*.c; each list ends with a NULL name. */
extern const struct handler cluster_handlers[], node_handlers[], vm_handlers[], volume_handlers[],
    fence_handlers[], rule_handlers[], ops_handlers[], plan_handlers[], vm_edit_handlers[],
    storage_handlers[], metrics_handlers[], alert_handlers[], witness_handlers[], site_handlers[],
    explain_handlers[], load_handlers[], update_handlers[], new_disks_handlers[], replace_handlers[],
    disk_handlers[], backup_handlers[], shutdown_handlers[], room_handlers[];
extern const struct handler console_handlers[], availability_handlers[], token_handlers[];
extern const struct handler *const handlers[]; /* all these lists (handlers.c); ends with NULL */
/* NULL when there is none. */
const struct handler *handler_find(const char *name);

/* request_check.c: checks c->args against the command's row; 0, or err set. */
int request_check(struct call *c);
/* A text of at most EVENT_VALUE_MAX bytes without control characters. */
bool arg_is_value(struct json_object *o);

/* ---- arguments, once they are checked; NULL, false, dflt where one was not given ---- */

struct json_object *arg_get(const struct call *c, const char *name);
const char *arg_text(const struct call *c, const char *name);
bool arg_flag(const struct call *c, const char *name);
uint64_t arg_number(const struct call *c, const char *name, uint64_t dflt);
const struct node *arg_node(const struct call *c, const char *name);
/* For an ARG_NODES argument. The set is empty if the request lacks it. */
node_set arg_nodes(const struct call *c, const char *name);
/* The id of the node called `text`. One of the first corosync.conf that has never come has no name here, but
 * an id (`clusterctl quorum`): "node 3" or "3". 0 if there is none. */
uint32_t arg_member_id(const struct call *c, const char *text);

/* ---- what goes into the event ---- */

/* The first argument is what the command is about. A handler for commands that need no more. */
int fill_subject(struct call *c, struct json_object **result);
/* An argument, where it was given, as a pair. */
int fill_word(struct call *c, const char *arg);
int fill_number(struct call *c, const char *arg);
/* Each IN_EVENT field that the request has. Refuses one that is out of range or above the cluster's level. */
int fill_fields(struct call *c, const struct object_type *type);
/* serve_node.c: the time that a drain has. */
int fill_by(struct call *c);
/* Sets EVF_IGNORE_UPLINK if the request asks for it. */
void fill_ignore_uplink(struct call *c);
/* serve_update.c: the time for which an operation is scheduled. */
int fill_start_time(struct call *c);
/* What the core needs of a domain XML that was admitted; else c->all has what is in the way. of: the VM that
 * changes; NULL: a new one. */
int fill_definition(struct call *c, const struct vm *of, const char *xml, size_t len);
/* serve_storage.c: an empty EV_CMD_VM_STORAGE for the VM of that name, from the arguments to, storage, disks,
 * mode, keep and limit. */
int fill_storage(struct call *c, const char *vm);
/* ---- serve_arrival.c: a VM that is added comes from a host outside of the cluster ---- */

struct arriving {
    struct domain_arrival arrival;
    char folder[PATH_SIZE];
};
/* Fills in->arrival where the request says so; from has to outlive it. 0, or it is refused. */
int arriving_init(struct arriving *from, struct call *c, struct admission *in);
void arriving_fini(struct arriving *from);
/* What the core needs of it besides. */
int fill_arrival(struct call *c, const struct domain_vm *d);
/* Passes on --unencrypted, for a migration to or from an external host. */
int fill_unencrypted(struct call *c);

/* Each pair of an argument, as PREFIXkey. */
int fill_pairs(struct call *c, const char *arg, const char *prefix);

/* Refuses a filled event that does not fit into one journal entry. */
int check_event_size(struct call *c);

/* ---- keep_times.c: once the event is filled; 0, or c->all has each order of times that it would break ----
 */

int keep_times_of_cluster(struct call *c);

/* ---- answers ---- */

/* {"key": value} */
struct json_object *answer_wrap(const char *key, struct json_object *value);
/* Says that there is none of this name. Returns RC_NOT_FOUND. */
int refuse_unknown(struct call *c, const char *what, const char *name);
int refuse_unknown_node(struct call *c, const char *name);
/* For queries whose answer would rest on nodes that may be gone, such as dry runs that place VMs. */
int refuse_without_quorum(struct call *c);
int refuse_unknown_operation(struct call *c); /* that of the argument "op" */

#endif
