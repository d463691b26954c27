/*
 * recoveries.h - reconstructs recoveries from the audit trail. A recovery is the cluster's response to one
 * failure: when a node was lost, when it was confirmed off, and how each of its VMs came up again.
 *
 * The parser does no I/O. It takes rows oldest first, in the form that `events` prints. It reads their
 * fields, and gets those of older rows from old_rows.h.
 */
#ifndef CLI_RECOVERIES_H
#define CLI_RECOVERIES_H

#include "cli.h"
#include "common/name.h"

#include <glib.h>
#include <json-c/json.h>
#include <stdint.h>

#define RECOVERY_TEXT 384 /* buffer size for a text from the audit trail */

/* How the cluster learned that the VMs no longer run on the node. HOW_OPEN: it does not know yet. */
enum recovery_how { HOW_OPEN, HOW_FENCED, HOW_OFF, HOW_OPERATOR, HOW_RETURNED, HOW_ENDED };

enum recovered_state { RECOVERED_WAITING, RECOVERED_STARTING, RECOVERED_UP, RECOVERED_FAILED };

/* Why a recovery no longer follows a VM that is not up. CLOSED_UNKNOWN: a gap hides the outcome. */
enum recovered_closed { CLOSED_NOT, CLOSED_STOPPED, CLOSED_REMOVED, CLOSED_UNKNOWN };

/* One VM in a recovery. Times are milliseconds since 1970, or 0 if the step has not happened or was not
 * recorded. */
struct recovered {
    struct recovery *recovery;
    struct recovered *earlier; /* its entry in another recovery that it was still down from, or NULL */
    char vm[NAME_SIZE], from[NAME_SIZE], to[NAME_SIZE];
    char former_name[NAME_SIZE];  /* if it was renamed since */
    char displaced_by[NAME_SIZE]; /* the VM that it was shut down for … */
    int64_t displaced_ms;         /* … and when */
    int64_t decided_ms, started_ms, up_ms;
    uint64_t decided_index; /* the entry of decided_ms */
    int64_t guest_ms;       /* when the guest agent first responded */
    bool boots;             /* it was not ready when QEMU ran … */
    int64_t ready_ms;       /* … but then */
    /* The VM of its start_after setting that it waited for longest, that VM's entry in the same recovery if
     * it has one, and when the wait ended. */
    char waited_for[NAME_SIZE];
    const struct recovered *dependency;
    int64_t released_ms;
    bool wait_timed_out;
    enum recovered_state state;
    enum recovered_closed closed;
    bool never_restarts;       /* only an operator starts it, so the recovery does not wait for it */
    uint64_t op;               /* the start operation */
    unsigned starts;           /* start attempts on all nodes */
    char place[RECOVERY_TEXT]; /* why its new node was chosen */
    char error[RECOVERY_TEXT]; /* why the VM is not up, or an earlier attempt's error */
};

struct recovery {
    char node[NAME_SIZE];
    /* The name of the VM, if a single VM stopped unexpectedly. Empty if the recovery concerns a whole
     * node: either the node was lost, or (`how` is HOW_ENDED) its VMs stopped for an unrecorded reason. */
    char vm[NAME_SIZE];
    char why[RECOVERY_TEXT];
    char room_for[NAME_SIZE]; /* if set, nothing has failed, but VMs were displaced for this VM */
    bool incomplete;          /* a gap in the audit trail hides a part of it */
    bool lists_vms;           /* LEGACY: false if 1.2.0 or earlier recorded it, without vm-change rows */
    int64_t lost_ms;          /* when the cluster detected the failure */
    int64_t heard_ms;         /* the last contact with the node before it was lost */
    /* The failure went unnoticed when it happened, as in a power outage of all nodes. lost_ms is then the
     * later time when the cluster found out. */
    bool unseen;
    int64_t confirmed_ms;
    uint64_t confirmed_index; /* the last entry that declared the node off, or brought it back */
    int64_t back_ms;          /* when the node rejoined */
    enum recovery_how how;
    char off_by[16];           /* the exact way (core/node/failure.h); LEGACY: empty up to 1.1.0 */
    unsigned fences;           /* fencing attempts */
    int64_t fence_ms;          /* when the last fencing attempt began */
    char error[RECOVERY_TEXT]; /* the error of the last failed fencing attempt */
    /* `by` is the fence device of the fencing attempt in progress, and `from` is the node that runs its
     * agent. */
    char by[NAME_SIZE], from[NAME_SIZE];
    GPtrArray *vms, *displaced; /* of struct recovered; owned */
};

struct recoveries;

/* Creates an empty set of recoveries. `older_rows_omitted` means that the caller skips the oldest rows of the
 * audit trail; recoveries that began in those rows are then omitted. */
struct recoveries *recoveries_new(bool older_rows_omitted);
void recoveries_free(struct recoveries *r);
/* Processes the next row of the audit trail. */
void recoveries_add_row(struct recoveries *r, struct json_object *event);
/* Records why a VM of `vm list` is down although it should be running. If its node is lost, the audit trail
 * does not name the VM yet, so this also adds it. */
void recoveries_add_waiting_vm(struct recoveries *r, struct json_object *vm, const char *wait_reason);
/* Returns {"recoveries": […], "gaps": […]}. The recoveries are newest first, and involve `node` and `vm` if
 * these are not NULL. The gaps are events. */
struct json_object *recoveries_to_json(const struct recoveries *r, const char *node, const char *vm);

/* Queries the cluster, and returns the recoveries since since_ms (0: the most recent ones) like
 * recoveries_to_json(). On failure, prints the error, sets *rc and returns NULL (recoveries/ask.c). */
struct json_object *recoveries_fetch(struct cli *c, int64_t since_ms, const char *node, const char *vm,
                                     int *rc);

/* Returns a one-line summary of the last recovery that involved `node` or `vm`, or NULL if there is no
 * recent one. The caller frees it. */
char *recoveries_fetch_latest_summary(struct cli *c, const char *node, const char *vm);

/* Prints a document from recoveries_to_json() as text, oldest recovery first (recoveries/text.c). */
void recoveries_print(struct json_object *document);
/* Prints a line with the period and the advice for an event that stands for a gap in the audit trail. */
void recoveries_print_gap_advice(struct json_object *event, int indent);
/* Returns a one-line summary of the document's newest recovery, or NULL if it has none. Includes the
 * outcome for `vm`, unless that is NULL. The caller frees the result. */
char *recoveries_format_latest_summary(struct json_object *document, const char *vm);

#endif
