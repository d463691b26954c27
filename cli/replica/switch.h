/*
 * switch.h - planned failover: asks the primary site to shut a VM down, send its last writes, and hand it
 * over (H1).
 *
 * agents/replica/protocol/failover_request.h describes how the two sites communicate.
 */
#ifndef CLI_SWITCH_H
#define CLI_SWITCH_H

#include "cli.h"

/* The result of a handover. In the functions below, `replica` is an entry from
 * replicas_read_state_from_volumes(). */
struct switch_handover {
    /* ID of the handover request that the primary site granted; 0 if that site did not respond. */
    int64_t wish;
    bool ran; /* the VM was running before the handover */
    /* In a live failover, when the VM was paused (ms since 1970). It is 0 if the VM must boot instead of
     * resuming. */
    int64_t still_ms;
};

/* Before a live failover, checks that the VM could resume at this site from its saved memory. Returns 0,
 * or the code of the printed error. */
int switch_check_vm_can_resume_here(struct cli *c, struct json_object *replica);
/* Asks the primary site to hand the VM over, and waits until it has. Returns 0, with out->wish = 0 if that
 * site never responded. Otherwise returns the code of the printed error, and the VM stays at the primary
 * site. */
int switch_request_vm_handover(struct cli *c, struct json_object *replica, struct switch_handover *out);
/* Closes the handover request. If `vm_taken_over` is true, the VM now belongs to this site. Otherwise the
 * primary site is allowed to start the VM again. */
void switch_notify_primary_of_outcome(struct cli *c, struct json_object *replica, bool vm_taken_over);
/* Replicates the VM back to the site that it came from, with the same settings. */
void switch_start_reverse_replication(struct cli *c, struct json_object *replica);

/* Like replicas_run_local_action(), but retries while another process is working on the replica. */
int switch_run_action_retry_if_busy(struct cli *c, const char *action, struct json_object *request,
                                    struct json_object **result, struct err *err);

#endif
