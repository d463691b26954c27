/*
 * volumes.h - whether the volumes still work. One that was mounted may die: its server has forgotten the
 * mount, its client has crashed, its path hangs. Nobody tells, so each node looks at its own now and then.
 * What is new becomes a fact, for the core to mend by another start: that a volume does not work here, after
 * two looks in a row; how much room it has.
 *
 * A volume that could not be started here may wait for its storage: that server boots later than this host,
 * say. Each try of the cluster's is three events, so it tries more and more seldom; this node looks by itself
 * meanwhile, and tells the coordinator when the storage has come.
 */
#ifndef CLUSTERD_SHELL_VOLUMES_H
#define CLUSTERD_SHELL_VOLUMES_H

#include "shell/consensus/proposals.h"
#include "shell/run/runs.h"
#include "shell/host/volume_check.h"
#include "shell/consensus/witness.h"

#define VOLUMES_SOUGHT 32 /* the storage of more is not looked for */

struct volumes {
    struct base *base;
    struct replica *replica;
    struct proposals *proposals;
    struct runs *runs;
    struct witness_link *witness;
    struct outbox *outbox;
    struct volume_checks *checks;
    uint64_t look_ms;  /* the next look */
    uint64_t seek_ms;  /* … at what waits for its storage */
    uint64_t stamp_ms; /* … at one volume, while a node is absent */
    uint64_t time_ms;  /* … at the latency of volumes that VMs boot from */
    uint64_t
        missing[VOLUMES_SOUGHT]; /* whose storage was not there, by the hash of the name; 0: a free place */
};

void volumes_consider(struct volumes *vs);
uint64_t volumes_next_ms(const struct volumes *vs);
/* An entry was applied: what another node has lost is looked at here at once (D8). */
void volumes_applied(struct volumes *vs, const struct event *e, const struct applied *a);
/* The VM could not be started here, or has met an I/O error: do its volumes work? */
void volumes_doubt(struct volumes *vs, const struct vm *vm);
void volumes_done(struct volumes *vs, struct run *r, const struct run_result *res);
void volumes_sought(struct volumes *vs, struct run *r, const struct run_result *res);

#endif
