/* incident_facts.c - reads the facts for a forecast from the cluster state. */
#include "core/explain/incident.h"
#include "core/explain/outlook.h"
#include "core/fence/disk_fence.h"
#include "core/fence/health.h"
#include "core/fence/lock_release.h"
#include "core/fence/policy.h"
#include "core/fence/verify.h"
#include "core/op/op.h"
#include "core/volume/host_storage.h"

#include <sys/param.h>

#define GUESS_FENCE_MS 5000
/* The fence agents' default power_timeout, and the pause before the next attempt. */
#define DEAD_DEVICE_MS 21000

/* Fencing still tries these levels first. */
static uint32_t failing_levels_before_working_one(const struct state *s, uint32_t node)
{
    const struct fence_device *f;
    uint32_t count = 0, last_level = 0;

    for (uint32_t i = 0; (f = fence_device_after(s, node, i)) != NULL; i++) {
        if (fence_level_works(s, node, f->level)) {
            break;
        }
        count += f->level != last_level && fence_find_unverified_in_level(s, node, f->level) == NULL;
        last_level = f->level;
    }
    return count;
}

static uint32_t power_off_ms(const struct state *s, const struct node *n)
{
    uint32_t ms = n->pace.fence_ms; /* of its last loss, which may have been a drill */

    for (uint32_t id = 1; id <= NODES_MAX && ms == 0;
         id++) { /* else use another node's time: BMCs tend to be alike */
        ms = s->node[id].id != 0 ? s->node[id].pace.fence_ms : 0;
    }
    return ms != 0 ? ms : GUESS_FENCE_MS;
}

static uint32_t power_fence_ms(const struct state *s, const struct node *n)
{
    if (!fence_node_has_working_power_level(s, n->id)) {
        return INCIDENT_NEVER;
    }
    return failing_levels_before_working_one(s, n->id) * DEAD_DEVICE_MS + power_off_ms(s, n);
}

static bool level_has_only_outlets(const struct state *s, uint32_t node, uint32_t level)
{
    for (const struct fence_device *f = state_fence_next(s, node, level, ""); f != NULL;
         f = state_fence_next(s, node, level, f->name)) {
        if (!fence_switches_outlets(f)) {
            return false;
        }
    }
    return true;
}

/* Only a PDU answers while the host has no power. Each device on an earlier level must time out first. */
static uint32_t unpowered_fence_ms(const struct state *s, const struct node *n)
{
    const struct fence_device *f;

    for (uint32_t i = 0; (f = fence_device_after(s, n->id, i)) != NULL; i++) {
        if (level_has_only_outlets(s, n->id, f->level) && fence_level_works(s, n->id, f->level)) {
            return i * DEAD_DEVICE_MS + power_off_ms(s, n);
        }
    }
    return INCIDENT_NEVER;
}

static uint32_t timeout_ms(const struct state *s, const struct node *n)
{
    uint32_t watchdog_ms = n->armed_ms != 0 ? core_takeover_ms(s, n) : INCIDENT_NEVER;
    uint64_t disks_ms = (uint64_t)node_max_stop_ms(s, n) + ENDED_MARGIN_MS;

    if (fence_node_has_working_disk_level(s, n->id) && disks_ms < watchdog_ms &&
        disk_fence_would_cover_vms(s, n->id)) {
        return (uint32_t)disks_ms;
    }
    return watchdog_ms;
}

bool incident_node_can_be_fenced(const struct state *s, const struct node *n)
{
    return power_fence_ms(s, n) != INCIDENT_NEVER || timeout_ms(s, n) != INCIDENT_NEVER;
}

/* A node that sleeps to save power is woken for the VMs. */
static bool others_are_drained(const struct state *s, const struct node *n)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *other = id != n->id ? state_node(s, id) : NULL;

        if (other != NULL && (other->sleep.state != SLEEP_AWAKE ||
                              (other->mode == MODE_ACTIVE && other->state != NODE_OFFLINE))) {
            return false;
        }
    }
    return true;
}

void incident_read_state(const struct state *s, const struct node *n, struct incident_facts *f)
{
    struct lock_forecast locks;

    lock_release_forecast(s, n, &locks);
    f->lock_ms = locks.lease_ms;
    f->lock_time_unknown = locks.kept != 0 && locks.lease_ms == 0;
    f->policy = (enum no_quorum)s->opt.no_quorum;
    f->keeps_on_split = s->opt.on_split == SPLIT_KEEP;
    f->paused = s->disarm.index != 0;
    f->others_drained = others_are_drained(s, n);
    f->timed = node_is_timed(s, n);
    f->reset_ms = n->armed_ms;
    f->fence_ms = power_fence_ms(s, n);
    f->unpowered_fence_ms = unpowered_fence_ms(s, n);
    f->timeout_ms = timeout_ms(s, n);
    f->rejoin_grace_ms = s->opt.rejoin_grace_ms;
    f->restart_grace_ms = s->opt.restart_grace_ms;
    f->start_ms = MAX(outlook_estimate_start_ms(n, NULL), 1);
    f->detection_ms = n->drill.passed_ms != 0 ? n->drill.times.detection_ms : f->detection_ms;
    f->storage_needs_host = (storage_nodes_with_tolerance(s, 0) & NODE_BIT(n->id)) != 0;
}
