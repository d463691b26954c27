/*
 * lock_release.h - releases the locks that a fenced host has left on NFS 4 and CephFS (C8).
 *
 * Each node records under which identity it has mounted each volume. After a verified power-off or an expired
 * watchdog timer, one job on another node tells the servers that those clients are gone. The release is not
 * fencing, and its success proves nothing: QEMU's image lock still decides whether a VM starts.
 */
#ifndef CLUSTERD_CORE_LOCK_RELEASE_H
#define CLUSTERD_CORE_LOCK_RELEASE_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

/* Without a witness, a host that might keep its VMs gets this long after its loss to write to a volume. */
#define LOCK_RELEASE_WATCH_MS 2000

/* ---- the recorded clients (storage_clients.c) ---- */

/* `reported` is the volume agent's result `storage_client`, or NULL. */
bool volume_client_differs(const struct volume *v, uint32_t node, const char *reported);
void volume_record_client(const struct apply *a, struct volume *v, uint32_t node);
void node_forget_storage_clients(struct state *s, uint32_t node);
/* If not, `why` gets the reason, or "" if no server keeps locks of the node for this volume. */
bool volume_client_is_releasable(const struct state *s, const struct volume *v, const struct node *n,
                                 char why[TEXT_SIZE]);

/* What would become of a node's locks if it were fenced now. All zeros: no server is known to keep any. */
struct lock_forecast {
    unsigned released, kept; /* numbers of volumes */
    uint32_t lease_ms;       /* the longest time that a kept lock lasts; 0: not known */
    char why[TEXT_SIZE];     /* they are kept */
};
void lock_release_forecast(const struct state *s, const struct node *n, struct lock_forecast *out);

/* ---- the release (lock_release.c) ---- */

/* Call this before node_down(), and only if the host is verified to be off or reset. */
void lock_release_begin(struct apply *a, struct node *n);
/* No attempt starts once the node is back. One that runs keeps it from joining (node_barred_by()). */
void lock_release_on_node_state(struct node *n, enum node_state next);
/* A16: when quorum is forced, a fenced node may have rejoined the evicted nodes. */
void lock_release_cancel_all(struct state *s);
/* Whether this JOB_RELEASE_LOCKS may still act. */
bool lock_release_job_is_current(const struct state *s, const struct job *j);
/* Whether an attempt on that executor might still release the node's locks. */
bool lock_release_may_act(const struct state *s, uint32_t node, uint32_t executor);
int lock_release_apply_job_start(struct apply *a);
void lock_release_apply_job_result(struct apply *a, const struct job *j);
void lock_release_list_deadlines(const struct node *n, void (*cb)(void *ctx, const struct deadline *d),
                                 void *ctx);
int apply_lock_release_timeout(struct apply *a, struct node *n);
void decide_lock_release(struct decide *d, const struct node *n);
/* What became of the node's locks after its last loss, as a clause; "" if there is nothing to say. */
const char *lock_release_describe(const struct node *n, char out[TEXT_SIZE]);

#endif
