#include "core/timing.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/rc.h"
#include "common/units.h"

#define NEW_RING_MS 2000 /* time for corosync's new membership to get quorum and first messages */
#define RESTART_MS  5000 /* time that clusterd needs to restart during an upgrade */

void timing_check_no_quorum_timeout(struct timing_constraint *result, int64_t timeout_ms,
                                    int64_t failure_detection_ms)
{
    int64_t least = 100 * (failure_detection_ms + NEW_RING_MS) / BEGIN_PERCENT;
    /* The value to recommend. If corosync is slow to remove a dead host (`failure_detection_ms` ms), it might
     * need as long again to report that the new membership has quorum. */
    int64_t advised =
        failure_detection_ms > NEW_RING_MS ? 100 * 2 * failure_detection_ms / BEGIN_PERCENT : least;

    *result = (struct timing_constraint){
        .ms = timeout_ms,
        .holds = timeout_ms >= least,
        .why =
            "if it is shorter, healthy nodes stop their VMs while corosync is still removing a failed node"};
    (void)snprintf(result->name, sizeof result->name, "no_quorum_timeout_ms");
    (void)snprintf(result->bound, sizeof result->bound, "at least %s", duration_text(least).text);
    (void)snprintf(result->remedy, sizeof result->remedy,
                   "clusterctl option set no_quorum_timeout_ms=%" PRId64, advised);
}

void timing_check_restart_grace(struct timing_constraint *result, int64_t grace_ms)
{
    *result = (struct timing_constraint){
        .ms = grace_ms,
        .holds = grace_ms >= RESTART_MS,
        .why = "otherwise a node is fenced while its clusterd restarts during an upgrade"};
    (void)snprintf(result->name, sizeof result->name, "restart_grace_ms");
    (void)snprintf(result->bound, sizeof result->bound, "at least %s", duration_text(RESTART_MS).text);
    (void)snprintf(result->remedy, sizeof result->remedy, "clusterctl option set restart_grace_ms=15000");
}

void timing_set_violation_error(const struct timing_constraint *constraint, struct err *err)
{
    (void)err_set(err, RC_REFUSED, "%s would be %s but must be %s: %s", constraint->name,
                  duration_text(constraint->ms).text, constraint->bound, constraint->why);
    err_hint(err, "%s; to skip this check, repeat your command with --force", constraint->remedy);
}
