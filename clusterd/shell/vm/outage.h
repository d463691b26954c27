/*
 * outage.h - remembers what happens to this node's VMs while it has no quorum, because nothing can be
 * committed then. `status` shows it meanwhile, and the audit trail receives it when quorum returns.
 */
#ifndef CLUSTERD_SHELL_OUTAGE_H
#define CLUSTERD_SHELL_OUTAGE_H

#include "shell/consensus/proposals.h"
#include "shell/vm/listing.h"

/* A majority that is in contact normally elects a coordinator within seconds, but its disks might fail. */
#define OUTAGE_ELECTION_MS 60000

/* What became of a VM, from least to most drastic. OUTAGE_EXITED: it stopped without this node's doing. */
enum outage_fate { OUTAGE_KEPT, OUTAGE_EXITED, OUTAGE_PAUSED, OUTAGE_SHUT_DOWN, OUTAGE_KILLED, OUTAGE_FATES };

struct outage {
    struct base *base;
    struct local_state *local;
    struct lease *lease;
    struct proposals *proposals;
    uint64_t quorum_ms; /* the last moment with quorum, or the daemon's start */
    bool had_quorum;    /* since the daemon's start */
    bool unreported;    /* an outage has begun, and is not in the journal yet */
    node_set steady;    /* their clusterd has been present ever since this node's state was last current */
    bool lost_majority; /* during that outage; otherwise only a coordinator was missing */
    /* When the last outage began and ended. `ended_ms` is 0 while it lasts. */
    uint64_t began_ms, ended_ms;
    struct outage_vm {
        char uuid[40];
        enum outage_fate fate;
        enum obs_state obs; /* from the last inventory without quorum; OBS_UNKNOWN if there was none */
    } * vm;                 /* owned; the VMs that were on this node during the last outage */
    unsigned vms;
};

void outage_fini(struct outage *o);
/* Detects the beginning and the end of an outage, and reports it afterwards. */
void outage_track_quorum(struct outage *o, node_set present);
bool outage_is_in_progress(const struct outage *o);
/* Records that this node pauses, shuts down or kills the VM for lack of quorum (S2). */
void outage_record_action(struct outage *o, const struct vm *vm, enum outage_fate fate);
void outage_record_inventory(struct outage *o, const struct listing *list);
/* Returns the VM's state on this node during an outage, or OBS_UNKNOWN if there is none or it is unknown. */
enum obs_state outage_vm_state(const struct outage *o, const char *uuid);
/* If this node stopped the VM in a recent outage, writes the reason and returns true, but only once. */
bool outage_take_stop_reason(struct outage *o, const char *uuid, char why[TEXT_SIZE]);

#endif
