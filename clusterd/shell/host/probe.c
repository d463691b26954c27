#include "shell/host/probe.h"

bool probe_may_run(const struct probe *p, const struct runs *rs)
{
    return !rs->base->leaving && !rs->awaits_vlans && local_state_may_act(rs->local) &&
           !(p->one_at_a_time && runs_any_with_purpose(rs, p->purpose));
}

void probe_run_if_allowed(const struct probe *p, struct runs *rs, void *module)
{
    /* Cancel the probe's programs during a shutdown, because the daemon's exit waits for every program,
     * and one might hang on storage (N2). */
    if (rs->base->leaving && p->done != NULL) {
        runs_cancel_by_purpose(rs, p->purpose);
    }
    if (probe_may_run(p, rs)) {
        p->consider(module);
    }
}
