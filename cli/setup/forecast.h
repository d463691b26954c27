/*
 * forecast.h - how long a failover is expected to take in a cluster that was just set up or extended.
 */
#ifndef CLI_SETUP_FORECAST_H
#define CLI_SETUP_FORECAST_H

#include "cli.h"
#include "core/timing.h"
#include "validate/listing.h"
#include "validate/judge.h"

/* Times are in milliseconds; 0 means unknown. */
struct forecast {
    int64_t token_ms, detection_ms; /* corosync's token timeout, and its time to detect a lost node */
    int64_t fence_ms;               /* estimated fencing time with the slowest power fence device */
    char fence[80];                 /* that device's name */
    /* The longest time that the cluster waits for a lost node's watchdog to reset it (W2). */
    int64_t takeover_ms;
    bool keeps_vms;                  /* no_quorum=keep */
    struct listing unguarded;        /* the nodes without a usable watchdog */
    struct timing_constraint quorum; /* check of no_quorum_timeout_ms against detection_ms */
};

/* Fills the forecast from corosync and clusterd on this host. Also queries the power state from each fence
 * device, to estimate how long fencing takes. */
void forecast_init(struct forecast *f, struct cli *c, const struct inspection *in);
/* Returns the time from a host's failure until its first VM runs elsewhere. `confirm_off_ms` is the time to
 * confirm that the host is off. */
int64_t forecast_failover_ms(const struct forecast *f, int64_t confirm_off_ms);
/* Returns the forecast as JSON, owned by the caller. */
struct json_object *forecast_to_json(const struct forecast *f);
void forecast_print_failover_time(struct forecast *f);

#endif
