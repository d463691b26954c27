/* node.c - nodes come and go (N1, N2). */
#include "core/fence/disk_fence.h"
#include "core/exclusive/exclusive.h"
#include "core/fence/lock_release.h"
#include "core/fence/policy.h"
#include "core/fence/verify.h"
#include "core/node/failure.h"
#include "core/node/losses.h"
#include "core/shutdown/shutdown.h"
#include "core/volume/lost_path.h"
#include "core/op/op.h"
#include "core/storage_move/copy.h"
#include "core/rolling/drill.h"

#include <string.h>

void node_lose_again(struct apply *a, struct node *n)
{
    node_become(a, n, NODE_UNCLEAN);
    n->loss = a->index;
    n->ended = false;
    n->inventory_term = 0;
    n->fence_tries = 0;
    n->patience = PATIENCE_OVER; /* it has had its time */
    state_touch(a->s, NULL);
}

void node_drop_jobs(struct apply *a, uint32_t node, bool orphan_fences)
{
    struct state *s = a->s;

    for (unsigned i = 0; i < s->jobs;) {
        struct job *j = &s->job[i];
        struct vm *vm = state_vm(s, j->subject);

        if (j->node != node) {
            i++;
            continue;
        }
        if (job_row(j->kind)->bars_node && orphan_fences) {
            j->orphan = true; /* N1: the agent may still act */
            i++;
            continue;
        }
        if (vm != NULL && vm->job == j->id) {
            struct claim *c = vm_claim(vm, node);

            vm->job = 0;
            vm->wait = false;
            vm->changed = a->index;
            if (c != NULL) {
                c->obs = OBS_UNKNOWN;
            }
        }
        state_remove_job(s, j);
    }
    for (unsigned i = 0; i < s->volumes; i++) {
        volume_forget(s->volume[i], node);
    }
    volumes_finish_removals(a);
}

/* L1: what kept VMs from starting may have been in force by a node that is off now, say an image lock; or a
 * node is there now that can take them. Their next try does not wait for its time, which may be minutes away.
 */
static void try_again(struct apply *a)
{
    for (unsigned i = 0; i < a->s->vms && !LEGACY_BELOW(a->s, 2); i++) {
        struct vm *vm = a->s->vm[i];

        if (vm->claims == 0 && vm->wait && vm->wanted == WANT_RUNNING) {
            vm->tries = 0;
            vm->wait = false;
            state_touch(a->s, vm);
        }
    }
}

static void nodes_try_online(struct apply *a)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        node_try_online(a, &a->s->node[id]);
    }
}

void node_drop_orphans(struct apply *a, uint32_t node, uint64_t session)
{
    for (unsigned i = 0; i < a->s->jobs;) {
        const struct job *j = &a->s->job[i];

        if (j->node == node && j->orphan && j->session != session) {
            state_remove_job(a->s, &a->s->job[i]);
        } else {
            i++;
        }
    }
    nodes_try_online(a);
}

void node_down(struct apply *a, struct node *n, bool fenced)
{
    uint64_t loss = n->loss;

    n->declared_down =
        a->e->kind != EV_NODE_LEFT && a->e->kind != EV_SHUTDOWN_HOST_OFF && node_might_keep_vms(a->s, n);
    node_become(a, n, NODE_OFFLINE);
    n->session = 0;
    n->loss = 0;
    n->ended = false;
    n->fence_tries = 0;
    n->fence_wait = n->fence_wanted = false;
    n->fenced = fenced;
    n->inventory_term = 0;
    n->error[0] = '\0';
    node_disarm(a, n);
    exclusive_release_node_holds(a->s, n->id);
    loss_clear_for_down_node(a->s, n->id);
    node_drop_jobs(a, n->id, false);
    if (node_drop_claims(a, n->id, loss)) {
        node_lose_again(a, n); /* a VM came there since the loss: another boot of it may have taken it */
    }
    nodes_try_online(a); /* the fences that it carried out are over */
    try_again(a);
}

void startup_try_end(struct state *s)
{
    for (uint32_t id = 1; id <= NODES_MAX && s->startup; id++) {
        const struct node *n = &s->node[id];

        if (n->id != 0 && (n->state != NODE_ONLINE || !node_has_come(s, n))) {
            return;
        }
    }
    s->startup = false;
}

void node_try_online(struct apply *a, struct node *n)
{
    if (n->state != NODE_JOINING || n->inventory_term != a->s->term || node_barred_by(a->s, n) != NULL) {
        return;
    }
    node_become(a, n, NODE_ONLINE);
    try_again(a);
    state_touch(a->s, NULL);
    startup_try_end(a->s);
}

bool node_has_others(const struct state *s, uint32_t node)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(s, id);

        if (n != NULL && id != node && (n->state == NODE_ONLINE || n->state == NODE_JOINING)) {
            return true;
        }
    }
    return false;
}

/* A16: its old boot lives, whatever was said of it: it is fenced before it takes part again. */
static void outcast_is_back(struct apply *a, struct node *n)
{
    if (n->state != NODE_UNCLEAN) {
        alarm_raise(a,
                    "node '%s' was evicted and confirmed down when quorum was forced, but it has reappeared "
                    "without having rebooted (A16)",
                    n->name);
        node_lose_again(a, n);
    }
}

/* What a node says of itself is whole, its own, follows its last word, and its build can take part. */
static int check_announcement(struct apply *a, const char *name, const char *boot, uint32_t level)
{
    const struct event *e = a->e;
    const struct node *n, *same;

    if (e->node != e->origin || e->node == 0 || e->node > NODES_MAX || name == NULL || *name == '\0' ||
        strlen(name) >= NAME_SIZE || boot == NULL || *boot == '\0' || strlen(boot) >= sizeof n->boot) {
        return reject(a, RC_BAD_INPUT, "node %u sent an invalid join request", e->node);
    }
    same = state_node_by_name(a->s, name);
    if (same != NULL && same->id != e->node) {
        (void)reject(a, RC_REFUSED, "node %u uses the name '%s', which already belongs to node %u", e->node,
                     name, same->id);
        advise(a, "give each node a unique name in corosync.conf on all nodes, then restart corosync and "
                  "clusterd on the renamed node");
        return RC_REFUSED;
    }
    n = &a->s->node[e->node];
    /* N1, A1: no order of delivery is relied upon: an earlier boot's word that comes late proves nothing. */
    if (!LEGACY_BELOW(a->s, 2) && event_get(e, "after") != NULL &&
        event_get_u64(e, "after", ~n->session) != n->session) {
        return reject(a, RC_REFUSED, "node '%s' sent an outdated join request", name);
    }
    if (level < a->s->level) {
        (void)reject(a, RC_REFUSED,
                     "node '%s' supports only feature level %u, but the cluster is at level %u (A13)", name,
                     level, a->s->level);
        advise(a, "upgrade clusterd on that node to the version that the other nodes run");
        return RC_REFUSED;
    }
    return 0;
}

/*
 * L1: what a host was launching when it went down may have taken it down, say by a device that was handed
 * through. Not so where all hosts have lost their power, however late it comes back from that.
 */
static void blame_launches(struct apply *a, const struct node *n)
{
    for (unsigned i = 0; i < a->s->jobs && !LEGACY_BELOW(a->s, 2) && node_has_come(a->s, n); i++) {
        const struct job *j = &a->s->job[i];
        struct vm *vm = j->node == n->id && job_row(j->kind)->brings_up ? state_vm(a->s, j->subject) : NULL;

        if (vm != NULL) {
            vm->nodes_lost_in_start++;
            text_format(vm->error, sizeof vm->error,
                        WORDING(a->s, "node '%s' went down while it was starting this VM",
                                "node '%s' went down while it was started there"),
                        n->name);
        }
    }
}

/* S1: "plug.node3=3" goes on saying it of this node, and not of another one that takes the name over. */
static int take_name(struct apply *a, struct node *n, const char *name)
{
    bool other = n->id != 0 && strcmp(n->name, name) != 0 && !LEGACY_BELOW(a->s, 2);

    for (unsigned i = 0; i < a->s->fences && other; i++) {
        if (fence_rename(a->s->fence[i], n->name, name) != 0) {
            return reject(a, RC_NO_MEMORY, "out of memory");
        }
    }
    text_copy(n->name, sizeof n->name, name);
    return 0;
}

/* REQ-F4: its kernel runs on, and all else has begun anew: for a drain that lasts until the boot it is one.
 * For what may run there it is none (C1): the node says what it has. */
static bool is_soft_reboot(const struct apply *a, const struct node *n)
{
    return !LEGACY_BELOW(a->s, 3) && n->userspace != 0 && event_get_u64(a->e, "userspace", 0) > n->userspace;
}

/* What it says of itself, and nothing of its last session. */
static void take_announcement(const struct apply *a, struct node *n, bool new_boot, uint32_t level)
{
    const struct event *e = a->e;

    n->outcast = false;
    n->libvirt = (struct node_libvirt){.health = LIBVIRT_OK};
    n->given_up = 0;
    n->id = e->node;
    text_copy(n->boot, sizeof n->boot, event_get(e, "boot"));
    n->booted = new_boot ? a->index : n->booted;
    n->session = e->session;
    n->seq = e->seq;
    n->memory_mib = event_get_u64(e, "memory_mib", 0);
    n->cpus = (uint32_t)event_get_u64(e, "cpus", 1);
    n->feature_level = level;
    n->userspace = LEGACY_BELOW(a->s, 3) ? 0 : event_get_u64(e, "userspace", 0);
    n->inventory_term = 0;
    n->loss = 0;
    n->ended = false;
    n->fence_tries = 0;
    n->fence_wait = n->fence_wanted = n->fenced = false;
    n->error[0] = '\0';
}

/*
 * A16, S1: an evicted node that was never known to be off may have rebooted before the quorum was forced, and
 * run VMs for the others since. So its new boot id proves nothing, and its inventory is awaited.
 */
static void await_inventory(struct apply *a, const struct node *n)
{
    for (unsigned i = 0; i < a->s->vms; i++) {
        a->s->vm[i]->unseen |= NODE_BIT(n->id);
        state_touch(a->s, a->s->vm[i]);
    }
}

/* For a node with a new boot ID: whether that ends a loss, or reveals a crash that nobody has noticed. */
static bool has_rebooted_unexpectedly(const struct state *s, const struct node *n)
{
    unsigned vms = 0;

    if (n->id == 0 || n->state == NODE_OFFLINE || n->failure.lasts) {
        return false;
    }
    (void)state_on(s, n->id, &vms);
    return n->state == NODE_UNCLEAN || (vms > 0 && !shutdown_holds_starts(s));
}

int apply_node_up(struct apply *a)
{
    const struct event *e = a->e;
    const char *name = event_get(e, "name"), *boot = event_get(e, "boot");
    uint32_t level = (uint32_t)event_get_u64(e, "feature_level", 1);
    struct node *n;
    bool new_boot, evicted;

    if (check_announcement(a, name, boot, level) != 0) {
        return a->out->rc;
    }
    n = &a->s->node[e->node];
    new_boot = strcmp(n->boot, boot) != 0;
    evicted = !LEGACY_BELOW(a->s, 7) && n->outcast && n->state != NODE_OFFLINE;
    if (n->id != 0 && n->fence_wanted && !new_boot) {
        if (node_has_others(a->s, n->id)) {
            return reject(a, RC_REFUSED, "node '%s' cannot rejoin, because a request to fence it is pending",
                          n->name);
        }
        /* L2: else it would wait for ever. */
        op_end_of_node(a, n->id, OP_FENCE, OPS_FAILED,
                       WORDING(a->s, "no other node is online to perform the fencing",
                               "no other node is there that could carry it out"));
    }
    if (n->id != 0 && n->fenced && !new_boot) {
        alarm_raise(a,
                    "node '%s' was reported as fenced, but it has reappeared without having rebooted; its "
                    "fence device is unreliable",
                    n->name);
        fence_revoke_verification(a->s, n->id); /* N5 */
    }
    if (n->id != 0 && n->outcast && !new_boot) {
        outcast_is_back(a, n);
        return 0;
    }
    if (n->id != 0 && new_boot) {
        blame_launches(a, n);
    }
    sleep_handle_node_up(a, n, new_boot || is_soft_reboot(a, n));
    if (new_boot || is_soft_reboot(a, n)) {
        a->s->shutdown.hosts &= ~NODE_BIT(e->node); /* N11: the order to power off was for its last boot */
    }
    if ((new_boot || is_soft_reboot(a, n)) && n->until_boot) {
        op_end_of_node(a, n->id, OP_DRAIN, OPS_DONE, NULL); /* whatever it did not get to is over */
        n->mode = MODE_ACTIVE;
        n->until_boot = false;
    }
    if (take_name(a, n, name) != 0) {
        return a->out->rc;
    }
    if (new_boot && has_rebooted_unexpectedly(a->s, n)) {
        failure_record(a, n, OFF_BY_REBOOT);
    }
    take_announcement(a, n, new_boot, level);
    node_become(a, n, NODE_JOINING);
    disk_fence_reset_joined_node(a->s, n->id, new_boot);
    node_drop_jobs(a, n->id, true);
    if (new_boot) {
        n->declared_down = n->drill.devices_in_doubt = false;
        node_forget_storage_clients(a->s, n->id);
        exclusive_release_node_holds(a->s, n->id);
        loss_clear_for_down_node(a->s, n->id);
        node_disarm(a, n);
        node_keep_claims_of_failed_migrations(a, n->id);
        (void)node_drop_claims(a, n->id, 0);     /* N1: a new boot id proves that its old VMs are gone */
        node_drop_orphans(a, n->id, n->session); /* and so are the fence agents that it ran */
    } else {
        node_doubt_claims(a, n->id);
    }
    if (evicted) {
        await_inventory(a, n);
    }
    /* D5: a node that is being removed had no volume mounted, and gets no job that could mount or check one.
     */
    if (LEGACY_BELOW(a->s, 8) || !node_is_leaving(a->s, n)) {
        exclusive_assume_held_by_node(a->s, n->id);
    }
    return 0;
}

void node_lose(struct apply *a, struct node *n, enum node_state st)
{
    node_become(a, n, st);
    n->loss = a->index;
    n->ended = false;
    n->inventory_term = 0;
    n->fence_tries = 0;
    n->fence_wait = false;
    node_drop_jobs(a, n->id, true);
    node_doubt_claims(a, n->id);
}

int apply_node_lost(struct apply *a)
{
    struct node *n = state_node(a->s, a->e->node);
    bool daemon_only = a->e->num == 0;

    if (n == NULL || (n->state == NODE_OFFLINE && !(n->outcast && daemon_only)) || n->state == NODE_UNCLEAN ||
        (daemon_only && n->state == NODE_GRACE && !node_is_isolated(n))) {
        return reject(a, RC_REFUSED, "node %u is already offline or lost", a->e->node);
    }
    if (n->session != a->e->id) {
        return reject(a, RC_REFUSED, "node '%s' has rejoined since it was detected as lost", n->name);
    }
    if (!daemon_only) {
        blame_launches(a, n);
    }
    node_lose(a, n, daemon_only ? NODE_GRACE : NODE_UNCLEAN);
    if (!daemon_only) {
        losses_record_node_loss(a, n);
    }
    return 0;
}

int apply_node_left(struct apply *a)
{
    struct node *n = state_node(a->s, a->e->node);

    if (n == NULL || a->e->origin != n->id || (n->state != NODE_ONLINE && n->state != NODE_JOINING)) {
        return reject(a, RC_REFUSED, "node %u cannot leave the cluster, because it is not online",
                      a->e->node);
    }
    for (unsigned i = 0; i < a->s->vms; i++) {
        if (vm_claim(a->s->vm[i], n->id) != NULL) {
            return reject(a, RC_REFUSED, "node '%s' is not empty: VM '%s' may be running on it", n->name,
                          a->s->vm[i]->name);
        }
        if ((a->s->vm[i]->unseen & NODE_BIT(n->id)) != 0) {
            return reject(a, RC_REFUSED, "node '%s' has not yet reported whether it is running VM '%s' (C1)",
                          n->name, a->s->vm[i]->name);
        }
    }
    /* D3: an agent of an earlier daemon may yet write files that nobody would delete any more. */
    if (!LEGACY_BELOW(a->s, 6) && copy_find_vm_with_agent_on(a->s, n->id) != NULL) {
        return reject(a, RC_REFUSED, "node '%s' may still be carrying out tasks for the cluster", n->name);
    }
    if (node_holds_mounts(a->s, n->id)) {
        return reject(a, RC_REFUSED, "node '%s' may still have an exclusive volume mounted (D5)", n->name);
    }
    for (unsigned i = 0; i < a->s->jobs; i++) {
        if (a->s->job[i].node == n->id && !job_is_of_rolling(a->s->job[i].kind)) { /* that one is repeated */
            return reject(a, RC_REFUSED, "node '%s' may still be carrying out tasks for the cluster",
                          n->name);
        }
    }
    node_down(a, n, false);
    return 0;
}

int apply_node_stopped(struct apply *a)
{
    struct node *n = state_node(a->s, a->e->node);

    if (n == NULL || a->e->origin != n->id || (n->state != NODE_ONLINE && n->state != NODE_JOINING)) {
        return reject(a, RC_REFUSED, "node %u cannot be marked as stopped, because it is not online",
                      a->e->node);
    }
    node_lose(a, n, NODE_GRACE);
    node_disarm(a, n);
    n->stopped = true;
    return 0;
}
