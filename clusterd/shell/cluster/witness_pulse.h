/*
 * witness_pulse.h - with no_quorum=keep, passes heartbeats and their answers (pulse.h) through the witness
 * disk too, so that a lease survives a failure of the cluster network (K5).
 *
 * Each node puts one note into its witness header: a byte of flags, then its SHELL_PULSE message, if any.
 * A stale, delayed or split disk yields only old answers or none, and W1 tolerates both.
 */
#ifndef CLUSTERD_SHELL_WITNESS_PULSE_H
#define CLUSTERD_SHELL_WITNESS_PULSE_H

#include "shell/cluster/survivor.h"
#include "shell/host/uplinks.h"
#include "shell/host/volumes.h"

/* Flags of a note (K9, K10). No safety rule depends on them. */
#define NOTE_DEGRADED 1u /* an uplink or a volume of this node has failed */
#define NOTE_STOPPING 2u /* this node is stopping its VMs */
#define NOTE_FIT      4u /* this node could take over all VMs; written with every no_quorum policy */
#define NOTE_REBOOTED 8u /* this host has not joined since it booted, so none of its VMs runs */

struct witness_pulse {
    struct base *base;
    struct local_state *local;
    struct presence *presence;
    struct pulse *pulse;
    struct self_stop *self_stop;
    struct volumes *volumes;
    struct survivor *survivor;
    uint64_t write_ms;                 /* when this node's note is renewed next */
    uint64_t uplinks_ms;               /* when the uplinks are checked next, if there is no quorum */
    bool uplink_lost;                  /* the result of the last check */
    uint64_t read_beat[NODES_MAX + 1]; /* the number of each node's last header that was read */
};

/* Reads the new notes, and renews this node's. It needs no timer, because the witness I/O wakes the shell. */
void witness_pulse_exchange_notes(struct witness_pulse *wp);

#endif
