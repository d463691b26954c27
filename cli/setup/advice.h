/* advice.h - what `cluster setup` advises about corosync's links and the self-fencing timeouts. */
#ifndef CLI_SETUP_ADVICE_H
#define CLI_SETUP_ADVICE_H

#include "decide.h"
#include "forecast.h"

struct short_timeouts {
    int64_t no_quorum_ms, watchdog_ms;
    int64_t takeover_ms; /* how long the cluster would then wait for a lost node (W2) */
};

/* Returns true if shorter timeouts are safe, and would speed up the recovery of a host without power.
 * `quorum` is the reply to that command. Does no I/O. */
bool advice_choose_short_timeouts(const struct setup_plan *plan, const struct inspection *in,
                                  const struct forecast *f, struct json_object *quorum,
                                  struct short_timeouts *out);
void advice_print_after_setup(const struct setup_plan *plan, const struct inspection *in,
                              const struct forecast *f, struct json_object *quorum);

#endif
