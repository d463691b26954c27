/* drill_checks.c - what prevents a drill, and when it is safe to take a host down (N9). */
#include "core/exclusive/exclusive.h"
#include "core/fence/disk_fence.h"
#include "core/fence/verify.h"
#include "core/rolling/drill.h"

#include <string.h>

#define GUESS_HOST_MS 1200000 /* two boots of a server, and the checks */
#define VOTES_MIN     3

struct op *drill_running_op(const struct state *s)
{
    return s->rolling.drill.on ? rolling_running_op(s) : NULL;
}

bool drill_owns_op(const struct state *s, const struct op *o)
{
    return s->rolling.drill.on && o->parent == s->rolling.op;
}

struct vm *drill_canary(const struct state *s)
{
    return s->rolling.drill.has_disk && drill_running_op(s) != NULL ? state_vm_by_uuid(s, DRILL_CANARY_UUID)
                                                                    : NULL;
}

void drill_canary_disk_path(const struct state *s, char out[PATH_SIZE])
{
    const struct volume *v = state_volume(s, s->rolling.drill.volume);

    text_format(out, PATH_SIZE, "%s/" DRILL_CANARY_NAME ".raw", v != NULL ? v->path : "");
}

bool drill_admits_vm(const struct state *s, const struct vm *vm, uint32_t node)
{
    const struct rolling *u = &s->rolling;

    return node == u->node && u->step >= DRILL_START && u->step <= DRILL_QUICK_IN && vm == drill_canary(s);
}

/* No VM waits for the fencing of an empty node, so it is not worth the risk. */
bool drill_forbids_fencing(const struct state *s, const struct node *n)
{
    return n->drill.devices_in_doubt && !n->fence_wanted && !node_holds_vms(s, n->id) &&
           !node_holds_mounts(s, n->id);
}

bool drill_must_continue(const struct state *s)
{
    const struct rolling *u = &s->rolling;

    if (u->step == DRILL_SHUTDOWN || u->step == DRILL_CRASH) {
        return u->jobs > 0;
    }
    return u->step == DRILL_POWER_OFF_CHECK || u->step == DRILL_BOOT || u->step > DRILL_CRASH;
}

uint32_t drill_estimate_host_ms(const struct state *s, uint32_t node, bool *is_default_guess)
{
    uint32_t own_ms = s->node[node].drill.times.total_ms;
    uint64_t ms = own_ms;

    for (uint32_t id = 1; id <= NODES_MAX && own_ms == 0; id++) {
        ms = s->node[id].drill.times.total_ms > ms ? s->node[id].drill.times.total_ms : ms;
    }
    *is_default_guess = ms == 0;
    ms = (ms != 0 ? ms : GUESS_HOST_MS) + s->rolling.settle_ms;
    return ms < INT32_MAX ? (uint32_t)ms : INT32_MAX;
}

/* ---- the configuration ---- */

static unsigned count_nodes(const struct state *s)
{
    unsigned nodes = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        nodes += s->node[id].id != 0;
    }
    return nodes;
}

static bool has_too_few_votes(const struct state *s, char why[TEXT_SIZE])
{
    bool has_witness = s->witness.index != 0 && !s->witness.removing;

    if (LEGACY_BELOW(s, 9)) {
        text_format(why, TEXT_SIZE, "a drill needs %d nodes, so that the others keep quorum", VOTES_MIN);
        return count_nodes(s) < VOTES_MIN;
    }
    text_format(why, TEXT_SIZE,
                "a drill needs three nodes, or two and a witness, to keep quorum; to add a witness: "
                "clusterctl quorum witness add VOLUME");
    return count_nodes(s) + has_witness < VOTES_MIN;
}

bool drill_lacks_witness(const struct state *s, const struct world *w, char why[TEXT_SIZE])
{
    if (count_nodes(s) >= VOTES_MIN || has_too_few_votes(s, why)) {
        return count_nodes(s) < VOTES_MIN;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (s->node[id].id != 0 && (w->witnessed & NODE_BIT(id)) == 0) {
            text_format(why, TEXT_SIZE,
                        "node '%s' cannot use the witness, whose vote the drill needs; for details: "
                        "clusterctl quorum",
                        s->node[id].name);
            return true;
        }
    }
    return false;
}

static bool device_cannot_be_tested(const struct state *s, const struct fence_device *f, const struct node *n,
                                    char why[TEXT_SIZE])
{
    char name[NAME_SIZE + 8];

    if (fence_blocks_disks(s, f) || fence_switches_outlets(f)) {
        text_format(why, TEXT_SIZE,
                    "fence device '%s' (%s) does not notice a shutdown, so a drill cannot show that it "
                    "controls only node '%s'",
                    f->name, f->agent, n->name);
        return true;
    }
    if ((fence_unverified_nodes(s, f) & NODE_BIT(n->id)) != 0) {
        text_format(name, sizeof name, "node '%s'", n->name);
        (void)fence_why_unverified(f, (f->refuted & NODE_BIT(n->id)) != 0, name, why);
        text_format(why + strlen(why), TEXT_SIZE - strlen(why), "%s%s", f->error[0] != '\0' ? "; " : "",
                    f->error);
        return true;
    }
    return false;
}

static bool host_cannot_be_tested(const struct state *s, const struct node *n, char why[TEXT_SIZE])
{
    if (n->mode != MODE_ACTIVE && !n->update.held && n->sleep.state == SLEEP_AWAKE) {
        text_format(why, TEXT_SIZE, "node '%s' is in maintenance; resume it, or name the other nodes",
                    n->name);
        return true;
    }
    if ((live_migration_excluded_nodes(s) & NODE_BIT(n->id)) != 0) {
        text_format(why, TEXT_SIZE, "node '%s' cannot take part in live migrations", n->name);
        return true;
    }
    for (unsigned i = 0; i < s->fences; i++) {
        if ((s->fence[i]->nodes & NODE_BIT(n->id)) != 0 && device_cannot_be_tested(s, s->fence[i], n, why)) {
            return true;
        }
    }
    text_format(why, TEXT_SIZE, "node '%s' has no power fence device", n->name);
    return count_power_fences(s, n->id) == 0;
}

static bool volume_takes_no_canary(const struct state *s, char why[TEXT_SIZE])
{
    const struct volume *v = state_volume(s, s->rolling.drill.volume);

    text_format(why, TEXT_SIZE, "volume '%s' takes no new disks; choose another one with --volume",
                s->rolling.drill.volume);
    return v == NULL || v->removing || v->drains_to[0] != '\0';
}

static bool vm_collides_with_canary(const struct state *s, char why[TEXT_SIZE])
{
    char disk[PATH_SIZE];

    drill_canary_disk_path(s, disk);
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        if (strcmp(vm->name, DRILL_CANARY_NAME) == 0 || strcmp(vm->uuid, DRILL_CANARY_UUID) == 0 ||
            disks_have(vm->disk, vm->disks, disk)) {
            text_format(why, TEXT_SIZE,
                        "VM '%s' has the canary's name, UUID or disk; if an earlier drill has left it, stop "
                        "and remove it",
                        vm->name);
            return true;
        }
    }
    return false;
}

static bool any_vm_lacks_node(const struct state *s, char why[TEXT_SIZE])
{
    for (unsigned i = 0; i < s->vms; i++) {
        if (s->vm[i]->claims == 0 && vm_comes_back(s->vm[i])) {
            text_format(why, TEXT_SIZE, "VM '%s' should be running, but has no node", s->vm[i]->name);
            return true;
        }
    }
    return false;
}

bool drill_is_impossible(const struct state *s, node_set hosts, char why[TEXT_SIZE])
{
    if (has_too_few_votes(s, why) || volume_takes_no_canary(s, why) || vm_collides_with_canary(s, why) ||
        any_vm_lacks_node(s, why)) {
        return true;
    }
    for (; hosts != 0; hosts &= hosts - 1) {
        if (host_cannot_be_tested(s, &s->node[node_set_first(hosts)], why)) {
            return true;
        }
    }
    return false;
}

/* ---- taking the host down ---- */

static bool host_is_in_use(const struct state *s, const struct node *n, char why[TEXT_SIZE])
{
    const struct vm *canary = drill_canary(s);

    for (unsigned i = 0; i < s->vms; i++) {
        if (s->vm[i] != canary && ((vm_claim_set(s->vm[i]) | s->vm[i]->unseen) & NODE_BIT(n->id)) != 0) {
            text_format(why, TEXT_SIZE, "VM '%s' may be on node '%s'", s->vm[i]->name, n->name);
            return true;
        }
    }
    text_format(why, TEXT_SIZE, "node '%s' is not drained, or still has an exclusive volume", n->name);
    return n->mode != MODE_DRAINED || n->op != 0 || node_holds_mounts(s, n->id);
}

/* The host is empty, so the others have enough capacity if every VM that should run has a node. */
static bool cluster_needs_host(const struct state *s, char why[TEXT_SIZE])
{
    if (any_vm_lacks_node(s, why)) {
        return true;
    }
    if (s->disarm.index != 0) {
        text_format(why, TEXT_SIZE, "high availability is paused; to resume it, run: clusterctl arm");
        return true;
    }
    return has_too_few_votes(s, why) || rolling_any_node_is_absent(s, why);
}

static bool takedown_is_unsafe(const struct state *s, const struct node *n, enum power_test needed,
                               char why[TEXT_SIZE])
{
    if (s->rolling.abort[0] != '\0') {
        text_copy(why, TEXT_SIZE, s->rolling.abort);
        return true;
    }
    if (s->rolling.drill.power < needed) {
        text_format(why, TEXT_SIZE, "the power devices of node '%s' have not passed their test", n->name);
        return true;
    }
    return host_is_in_use(s, n, why) || cluster_needs_host(s, why);
}

bool drill_job_is_unsafe(const struct state *s, const struct node *n, enum job_kind kind, char why[TEXT_SIZE])
{
    if (kind == JOB_DRILL_SHUTDOWN || kind == JOB_DRILL_CRASH) {
        return takedown_is_unsafe(s, n, kind == JOB_DRILL_CRASH ? POWER_FOLLOWS : POWER_ALL_ON, why);
    }
    if (kind == JOB_DRILL_CREATE && volume_takes_no_canary(s, why)) {
        return true;
    }
    /* D3: no VM may use the file that these jobs replace or delete. */
    return (kind == JOB_DRILL_CREATE || kind == JOB_DRILL_DELETE) && vm_collides_with_canary(s, why);
}
