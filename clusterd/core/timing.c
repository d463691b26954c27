#include "core/timing.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/rc.h"
#include "common/units.h"

#define NEW_RING_MS 2000 /* time for corosync's new membership to get quorum and first messages */
#define RESTART_MS  5000 /* time that clusterd needs to restart during an upgrade */

void timing_check_no_quorum_timeout(struct timing_constraint *o, int64_t ms, int64_t ring)
{
    int64_t least = 100 * (ring + NEW_RING_MS) / BEGIN_PERCENT;
    /* The value to recommend. If corosync is slow to remove a dead host (`ring` ms), it might need as long
     * again to report that the new membership has quorum. */
    int64_t advised = ring > NEW_RING_MS ? 100 * 2 * ring / BEGIN_PERCENT : least;

    *o = (struct timing_constraint){
        .ms = ms,
        .holds = ms >= least,
        .why =
            "if it is shorter, healthy nodes stop their VMs while corosync is still removing a failed node"};
    (void)snprintf(o->name, sizeof o->name, "no_quorum_timeout_ms");
    (void)snprintf(o->bound, sizeof o->bound, "at least %s", duration_text(least).text);
    (void)snprintf(o->remedy, sizeof o->remedy, "clusterctl option set no_quorum_timeout_ms=%" PRId64,
                   advised);
}

void timing_check_restart_grace(struct timing_constraint *o, int64_t ms)
{
    *o = (struct timing_constraint){
        .ms = ms,
        .holds = ms >= RESTART_MS,
        .why = "otherwise a node is fenced while its clusterd restarts during an upgrade"};
    (void)snprintf(o->name, sizeof o->name, "restart_grace_ms");
    (void)snprintf(o->bound, sizeof o->bound, "at least %s", duration_text(RESTART_MS).text);
    (void)snprintf(o->remedy, sizeof o->remedy, "clusterctl option set restart_grace_ms=15000");
}

void timing_set_violation_error(const struct timing_constraint *o, struct err *err)
{
    (void)err_set(err, RC_REFUSED, "%s would be %s but must be %s: %s", o->name, duration_text(o->ms).text,
                  o->bound, o->why);
    err_hint(err, "%s; to skip this check, repeat your command with --force", o->remedy);
}
