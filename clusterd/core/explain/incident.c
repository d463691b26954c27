#include "core/explain/incident.h"

#include <sys/param.h>

/* One combination of fates for the lifelines whose fate is unknown. */
struct supposition {
    const struct incident_facts *facts;
    unsigned surviving, asked;
};

static bool survives(struct supposition *s, enum lifeline lifeline)
{
    if (s->facts->fate[lifeline] != FATE_UNKNOWN) {
        return s->facts->fate[lifeline] == FATE_SURVIVES;
    }
    s->asked |= 1U << lifeline;
    return (s->surviving & 1U << lifeline) != 0;
}

static struct incident_outcome outcome(enum incident_effect effect, uint32_t after_ms)
{
    return (struct incident_outcome){.effect = effect, .after_ms = after_ms};
}

static struct incident_outcome restart(const struct incident_facts *f, enum incident_effect effect,
                                       uint32_t wait_ms)
{
    return (struct incident_outcome){
        .effect = effect, .after_ms = wait_ms + f->start_ms, .start_ms = f->start_ms};
}

static bool have_quorum(const struct incident_facts *f, unsigned nodes)
{
    return nodes + (f->witness_works && f->witness_votes) >= f->quorum;
}

/* A11: with corosync-qnetd, half of the nodes continue after they have powered the others off. */
static bool others_continue(const struct incident_facts *f, uint32_t fence_ms)
{
    unsigned others = f->present - !f->lacks_vote;

    if (f->isolated_side_takes_over && f->witness_works) {
        return true;
    }
    return have_quorum(f, others) || (f->has_qnetd && 2 * others == f->voters && fence_ms != INCIDENT_NEVER);
}

/* The node has neither quorum nor a lease (S2, K3, W5). */
static struct incident_outcome without_quorum(const struct incident_facts *f, bool timed)
{
    struct incident_outcome o = outcome(EFFECT_STOP, f->self_stop_ms);

    if (f->policy == NO_QUORUM_KEEP && !timed) {
        return outcome(EFFECT_KEEPS_WITHOUT_QUORUM, 0);
    }
    if (f->policy == NO_QUORUM_KEEP) {
        o.effect = EFFECT_STOP_TIMED;
    } else if (f->policy == NO_QUORUM_PAUSE && !timed) {
        o.effect = EFFECT_PAUSE;
    } else if (f->policy == NO_QUORUM_RESET && f->reset_ms != 0) {
        return outcome(EFFECT_RESET, f->self_stop_ms);
    }
    o.reset_ms = f->reset_ms;
    return o;
}

/* K5: heartbeats through the witness renew the lease. */
static struct incident_outcome isolated(struct supposition *s)
{
    const struct incident_facts *f = s->facts;

    if (f->policy == NO_QUORUM_KEEP && f->timed && f->witness_works && survives(s, LIFELINE_WITNESS)) {
        return outcome(EFFECT_KEEPS_WITHOUT_QUORUM, 0);
    }
    return without_quorum(f, f->timed);
}

static struct incident_outcome host_is_lost(const struct incident_facts *f, uint32_t fence_ms)
{
    bool by_timeout = f->timeout_ms < fence_ms;
    uint32_t ms = by_timeout ? f->timeout_ms : fence_ms;

    if (!others_continue(f, fence_ms)) {
        return outcome(EFFECT_DOWN_WITHOUT_QUORUM, 0);
    }
    if (f->paused || ms == INCIDENT_NEVER) {
        return outcome(f->paused ? EFFECT_DOWN_PAUSED : EFFECT_DOWN_UNFENCED, 0);
    }
    ms += f->detection_ms + f->disk_ms + (f->present == f->quorum ? f->witness_ms : 0);
    if (f->isolated_side_takes_over) {
        ms += f->restart_grace_ms; /* K8: that side sees only that the heartbeat has stopped */
        return restart(f, EFFECT_RESTART_ON_ISOLATED_SIDE, f->lock_ms > ms ? f->lock_ms : ms);
    }
    if (f->lock_time_unknown) {
        return restart(f, EFFECT_RESTART_AFTER_UNKNOWN_LOCK, ms);
    }
    if (f->lock_ms > ms) {
        return restart(f, EFFECT_RESTART_AFTER_LOCK, f->lock_ms);
    }
    return restart(f, by_timeout ? EFFECT_RESTART_AFTER_TIMEOUT : EFFECT_RESTART, ms);
}

/* The nodes still reach each other, but might need the witness's vote. */
static struct incident_outcome still_connected(struct supposition *s)
{
    const struct incident_facts *f = s->facts;

    if (f->present < f->quorum && !survives(s, LIFELINE_WITNESS)) {
        return without_quorum(f, f->timed);
    }
    return outcome(
        f->present > 1 && f->fate[LIFELINE_PEERS] == FATE_SURVIVES ? EFFECT_OTHER_LINK : EFFECT_NONE, 0);
}

static bool isolated_node_can_win(struct supposition *s)
{
    const struct incident_facts *f = s->facts;

    if (f->has_qnetd) {
        return f->voters == 2 && survives(s, LIFELINE_QNETD);
    }
    return have_quorum(f, 1) && survives(s, LIFELINE_WITNESS);
}

static bool exchanges_notes(struct supposition *s)
{
    return s->facts->policy == NO_QUORUM_KEEP && s->facts->witness_works && survives(s, LIFELINE_WITNESS);
}

static struct incident_outcome cable_fails(struct supposition *s)
{
    const struct incident_facts *f = s->facts;
    struct incident_outcome o = host_is_lost(f, f->fence_ms);
    bool can_win, uplink_counts;

    if (f->has_spare_cable) {
        return outcome(EFFECT_NONE, 0);
    }
    if (f->present == 1 || survives(s, LIFELINE_PEERS)) {
        return still_connected(s);
    }
    if (o.after_ms == 0) {
        return isolated(s);
    }
    can_win = isolated_node_can_win(s);
    uplink_counts = can_win ? !f->has_qnetd : exchanges_notes(s);
    if (uplink_counts && !survives(s, LIFELINE_VM_UPLINK)) {
        return o; /* K9, K10 */
    }
    if (exchanges_notes(s)) {
        if (f->others_drained) {
            return outcome(EFFECT_NONE, 0); /* K8: fencing would only stop the VMs */
        }
        if (f->vms_down > 0 && (f->keeps_on_split || f->vms_restarting == 0)) {
            return outcome(EFFECT_KEEPS_WITHOUT_QUORUM, 0); /* K8, K11 */
        }
        o.after_ms += f->rejoin_grace_ms; /* K8 */
    }
    o.effect = can_win ? EFFECT_RESTART_EITHER : o.effect;
    return o;
}

static struct incident_outcome switch_reboots(struct supposition *s)
{
    const struct incident_facts *f = s->facts;

    if (f->present == 1 || survives(s, LIFELINE_PEERS)) {
        return still_connected(s);
    }
    if (host_is_lost(f, f->fence_ms).after_ms == 0 || !isolated_node_can_win(s)) {
        return isolated(s);
    }
    if (exchanges_notes(s)) {
        if (f->keeps_on_split && f->vms_down > 0) {
            return outcome(EFFECT_KEEPS_WITHOUT_QUORUM, 0); /* K11 */
        }
        return outcome(EFFECT_TAKEOVER, f->detection_ms + f->rejoin_grace_ms); /* K8 */
    }
    return outcome(EFFECT_TAKEOVER, f->detection_ms);
}

/* A host that shuts down gives its vote up if the others have no quorum without it (A9). */
static struct incident_outcome nas_reboots(const struct incident_facts *f, unsigned nodes)
{
    if (nodes >= f->quorum || !have_quorum(f, nodes)) {
        return outcome(EFFECT_IO_WAITS, 0);
    }
    /* K7: with no_quorum=keep, the last node is not timed. */
    return without_quorum(f, f->timed && !(nodes == 1 && f->present > 1 && f->policy == NO_QUORUM_KEEP));
}

static struct incident_outcome suppose(struct supposition *s, enum incident incident)
{
    const struct incident_facts *f = s->facts;

    switch (incident) {
    case INCIDENT_CRASH:
        return host_is_lost(f, f->fence_ms);
    case INCIDENT_POWER_LOSS:
        return host_is_lost(f, f->unpowered_fence_ms);
    case INCIDENT_CABLE:
        return cable_fails(s);
    case INCIDENT_SWITCH:
        return switch_reboots(s);
    case INCIDENT_NAS:
        return nas_reboots(f, f->present);
    case INCIDENT_NAS_WITH_HOST_OFF:
    case INCIDENTS:
    default:
        return nas_reboots(f, f->present < f->voters || f->vote_is_suspended ? f->present : f->present - 1);
    }
}

unsigned incident_forecast(const struct incident_facts *facts, enum incident incident,
                           struct incident_outcome out[INCIDENT_OUTCOMES_MAX])
{
    unsigned n = 0;

    for (unsigned surviving = 0; surviving < INCIDENT_OUTCOMES_MAX; surviving++) {
        struct supposition s = {.facts = facts, .surviving = surviving};
        struct incident_outcome o = suppose(&s, incident);
        bool either_wins = o.effect == EFFECT_TAKEOVER || o.effect == EFFECT_RESTART_EITHER;

        if (o.start_ms != 0 && facts->storage_needs_host) {
            o = outcome(EFFECT_STORAGE_STOPS, 0);
        } else if (o.start_ms != 0 && facts->others_drained) {
            o = outcome(EFFECT_DOWN_DRAINED, 0);
        } else if (o.start_ms != 0 && !either_wins && facts->vms_down > 0 && facts->vms_restarting == 0) {
            o = outcome(EFFECT_DOWN_NO_NODE, 0);
        } else if (o.start_ms != 0 || either_wins) {
            o.vms_down = facts->vms_down;
        }
        if ((surviving & ~s.asked) == 0) { /* otherwise it repeats an earlier combination */
            o.assumed = s.asked;
            o.surviving = surviving;
            out[n++] = o;
        }
    }
    return n;
}

/* ---- several nodes ---- */

/* K5: the witness carries the heartbeats only if both sides reach it. */
static struct incident_outcome side_is_isolated(const struct incident_facts *f, bool shares_witness)
{
    return without_quorum(f, f->timed && !(f->policy == NO_QUORUM_KEEP && shares_witness));
}

struct group_outcome incident_forecast_group(const struct incident_facts *facts,
                                             const struct group_facts *group)
{
    const bool shares_witness =
        group->is_split && facts->witness_works && group->reaches_witness && group->others_reach_witness;
    const bool is_awaited = facts->policy == NO_QUORUM_KEEP && shares_witness && !group->loses_volume;
    /* In a split, the BMCs are probably behind the failed link. Only a node without a timeout needs them. */
    const bool needs_devices = group->is_split && facts->timeout_ms == INCIDENT_NEVER;
    const uint32_t fence_ms =
        group->reaches_fence_devices || needs_devices ? facts->fence_ms : INCIDENT_NEVER;
    struct incident_facts f = *facts; /* as if the group were a single node */
    struct group_outcome o = {.needs_fence_devices = needs_devices && fence_ms != INCIDENT_NEVER,
                              .detection_ms = f.detection_ms,
                              .fence_ms = MIN(fence_ms, f.timeout_ms)};

    f.present = facts->present + 1 - group->voters;
    f.lacks_vote = false;
    f.witness_works = facts->witness_works && group->others_reach_witness;
    o.keeps_quorum = others_continue(&f, fence_ms);
    o.own = host_is_lost(&f, fence_ms);
    o.others = o.keeps_quorum ? outcome(EFFECT_NONE, 0) : side_is_isolated(facts, shares_witness);
    if (group->is_split && o.own.after_ms == 0) {
        o.own = side_is_isolated(facts, shares_witness);
    } else if (is_awaited && group->is_left_running) {
        o.own = outcome(EFFECT_KEEPS_WITHOUT_QUORUM, 0);
    } else if (o.own.start_ms != 0 && f.storage_needs_host) {
        o.own = outcome(EFFECT_STORAGE_STOPS, 0);
    } else if (is_awaited) {
        o.own.after_ms += f.rejoin_grace_ms; /* K8 */
    }
    return o;
}
