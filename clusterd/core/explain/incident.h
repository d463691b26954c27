/* incident.h - judges whether and when a node is recovered after ordinary incidents (see forecast.h). */
#ifndef CLUSTERD_CORE_INCIDENT_H
#define CLUSTERD_CORE_INCIDENT_H

#include "core/state.h"

/* The cable and the switch are those of one corosync link. The switch also connects the BMCs. The NAS holds
 * the volumes and the witness. */
enum incident {
    INCIDENT_CRASH,
    INCIDENT_POWER_LOSS,
    INCIDENT_CABLE,
    INCIDENT_SWITCH,
    INCIDENT_NAS,
    INCIDENT_NAS_WITH_HOST_OFF,
    INCIDENTS
};

/* What a host can lose together with that cable or switch. */
enum lifeline { LIFELINE_PEERS, LIFELINE_WITNESS, LIFELINE_QNETD, LIFELINE_VM_UPLINK, LIFELINES };
enum lifeline_fate { FATE_UNKNOWN, FATE_LOST, FATE_SURVIVES };

#define INCIDENT_NEVER UINT32_MAX

struct incident_facts {
    enum no_quorum policy;
    bool paused;              /* high availability is paused (N4) */
    unsigned voters, present; /* nodes with a vote, and those of them that are online */
    node_set present_nodes;
    unsigned quorum;
    bool keeps_on_split;               /* on_split=keep (K11) */
    bool isolated_side_takes_over;     /* if this side of a split loses a node, and the witness works */
    bool vote_is_suspended;            /* a node is off, and `voters` does not count it (A9, A17) */
    bool lacks_vote;                   /* `present` does not count this node */
    bool others_drained;               /* no other node would take VMs */
    bool storage_needs_host;           /* the storage stops without the node (N10) */
    unsigned vms_restarting, vms_down; /* of the node, according to forecast_each_crash() */
    bool witness_works, witness_votes, has_qnetd;
    enum lifeline_fate fate[LIFELINES];
    bool has_spare_cable; /* the link is a bond, whose cables might lead to one switch */
    bool timed;           /* see node_is_timed() */

    /* From the incident. */
    uint32_t detection_ms;
    uint32_t self_stop_ms; /* until a node without quorum begins to stop or pause its VMs */
    uint32_t reset_ms;     /* until its watchdog resets it, at the latest; 0: it has none */
    /* From the detection until the VMs may start elsewhere, or INCIDENT_NEVER. */
    uint32_t fence_ms;           /* by a power device */
    uint32_t unpowered_fence_ms; /* by a power device that works while the host has no power */
    uint32_t timeout_ms;         /* by a watchdog or a disk fence */

    uint32_t disk_ms;    /* what slow system disks add to a failover (A18) */
    uint32_t witness_ms; /* what the witness's I/O adds to a failover that needs its vote */
    uint32_t rejoin_grace_ms, restart_grace_ms, start_ms;
    uint32_t lock_ms; /* how long the storage keeps the locks of a host that it no longer reaches */
    bool lock_time_unknown;
};

/* Fills in all but the votes, the wiring, the VM counts, self_stop_ms, disk_ms and witness_ms. Replaces
 * detection_ms only if a drill has measured it. */
void incident_read_state(const struct state *s, const struct node *n, struct incident_facts *f);
/* Whether a fence device or a watchdog would let the node's VMs restart after a crash. */
bool incident_node_can_be_fenced(const struct state *s, const struct node *n);

enum incident_effect {
    EFFECT_NONE,
    EFFECT_OTHER_LINK, /* corosync continues on another link */
    EFFECT_IO_WAITS,
    EFFECT_KEEPS_WITHOUT_QUORUM,
    EFFECT_RESTART,
    EFFECT_RESTART_AFTER_TIMEOUT,
    EFFECT_RESTART_AFTER_LOCK,
    EFFECT_RESTART_AFTER_UNKNOWN_LOCK,
    EFFECT_RESTART_ON_ISOLATED_SIDE,
    EFFECT_RESTART_EITHER, /* the tie-break does not know whose cable has failed */
    EFFECT_TAKEOVER,       /* one host gets the third vote, and declares the other lost */
    EFFECT_DOWN_UNFENCED,
    EFFECT_DOWN_WITHOUT_QUORUM,
    EFFECT_DOWN_PAUSED,
    EFFECT_DOWN_DRAINED,
    EFFECT_DOWN_NO_NODE,
    EFFECT_STORAGE_STOPS,
    EFFECT_STOP,
    EFFECT_STOP_TIMED, /* despite no_quorum=keep (K5) */
    EFFECT_PAUSE,
    EFFECT_RESET,
    EFFECTS
};

struct incident_outcome {
    enum incident_effect effect;
    /* From the incident until the VMs run again, or until the effect begins; 0: it has no time. */
    uint32_t after_ms;
    uint32_t start_ms; /* the part of it that a VM needs to start */
    uint32_t reset_ms; /* when the watchdog resets a host whose VMs cannot be stopped; 0: never */
    unsigned vms_down; /* VMs that are excepted from the restart */
    /* The outcome's conditions, as bits by enum lifeline: those of unknown fate that matter, and those of
     * them that are taken to survive. */
    unsigned assumed, surviving;
};

static inline bool incident_stops_vms(const struct incident_outcome *o)
{
    return o->effect == EFFECT_STOP || o->effect == EFFECT_STOP_TIMED || o->effect == EFFECT_PAUSE ||
           o->effect == EFFECT_RESET;
}

#define INCIDENT_OUTCOMES_MAX (1U << LIFELINES)

/* Writes one outcome, or several if the facts do not decide between them. Returns their number. */
unsigned incident_forecast(const struct incident_facts *facts, enum incident incident,
                           struct incident_outcome out[INCIDENT_OUTCOMES_MAX]);

/* Nodes that fail together, or that a split isolates. */
struct group_facts {
    unsigned voters; /* of those that are present */
    bool is_split;
    bool others_reach_witness, reaches_fence_devices;
    /* Only for a split. */
    bool reaches_witness, loses_volume;
    bool is_left_running; /* K8, K11 */
};

struct group_outcome {
    bool keeps_quorum; /* the other nodes do */
    bool needs_fence_devices;
    uint32_t detection_ms, fence_ms; /* fence_ms: by the fastest method that works, or INCIDENT_NEVER */
    struct incident_outcome own, others;
};

/* `facts` are those of one node of the group. */
struct group_outcome incident_forecast_group(const struct incident_facts *facts,
                                             const struct group_facts *group);

#endif
