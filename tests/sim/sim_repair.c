/* After the faults, the operator repairs what the cluster cannot repair automatically. */
#include <stdio.h>
#include <string.h>

#include "core/fence/disk_fence.h"
#include "core/fence/verify.h"
#include "core/rolling/drill.h"
#include "sim_load.h"
#include "sim_operator.h"
#include "sim_update.h"
#include "sim_lease.h"
#include "core/shutdown/shutdown.h"

/* S7, A16: the majority that is gone had consumed it, or written the disks since: it fits them no more, and
 * only the operator may say that it is void. */
static bool discard(struct host *h, const struct state *st)
{
    for (int i = 0; i < sim.vms && sim.forced; i++) {
        const struct vm_world *w = &sim.vm[i];
        const struct vm *vm = state_vm(st, w->name);
        struct event e;

        if (vm == NULL || vm->saved.tag == 0 || vm->saved.consumed || vm->claims > 0 || vm->op != 0 ||
            (w->file.tag == vm->saved.tag && w->file.gen == w->disk_gen)) {
            continue;
        }
        event_init(&e, EV_CMD_VM_STOP);
        snprintf(e.subject, sizeof e.subject, "%s", w->name);
        e.flags = EVF_FORCE;
        operator_asks(h, &e);
        return true;
    }
    return false;
}

/* No device is verified, or fencing has failed for a minute and no other attempt can succeed: the remaining
 * devices do not count, or the only node left reaches no BMC. */
static bool needs_confirmation(const struct host *h, const struct state *st, const struct node *n)
{
    bool fails =
        (n->error[0] != '\0' || node_is_disk_fenced(st, n->id)) && sim.now > sim.healed_at + 60 * SECOND;
    bool alone = h->blind && fence_nodes_known_running(st) == NODE_BIT(h->id + 1);

    return !fence_node_has_verified_level(st, n->id) || drill_forbids_fencing(st, n) ||
           (fails && (alone || fence_first_unverified_device(st, n->id) != NULL));
}

/* K8: the cluster leaves an isolated node alone if its VMs fit nowhere else, and tells the operator so. */
static bool is_advised_to_fence(const struct host *h, const struct node *n)
{
    struct buf text = BUF_INIT;
    struct world w;
    bool is_advised;

    if (!node_is_isolated(n) || n->patience != PATIENCE_OVER) {
        return false;
    }
    shell_world(h->sh, &w);
    core_explain_node(shell_state(h->sh), &w, n->name, &text);
    buf_u8(&text, 0);
    is_advised = !text.failed && strstr((const char *)text.data, "to fence it anyway") != NULL;
    buf_fini(&text);
    return is_advised;
}

/* N5: a lost host has no verified device. The operator powers it off, and confirms that. */
static bool confirm_unverified(struct host *h, const struct state *st)
{
    struct event e;

    for (int i = 0; i < sim.n; i++) {
        const struct node *n = state_node(st, (uint32_t)i + 1);
        struct host *t = &sim.hosts[i];
        bool stays_down = t->broken || (sim.has_san && !t->on); /* san_repair() has crashed it */

        if (n == NULL || t == h || (n->state != NODE_UNCLEAN && !n->stopped && !is_advised_to_fence(h, n)) ||
            (!stays_down && !n->outcast && (state_leaving(st) & NODE_BIT(n->id)) == 0) ||
            (state_fences_of(st, n->id) == 0 && !n->outcast) || !needs_confirmation(h, st, n)) {
            continue;
        }
        t->power = false;
        host_crash(t);
        world_returned(t);
        sim.stats.confirmed_unverified++;
        event_init(&e, EV_CMD_NODE_CONFIRM_DOWN);
        e.node = n->id;
        e.flags = EVF_FORCE;
        operator_asks(h, &e);
        return true;
    }
    return false;
}

/* After the faults: nothing new, but the cluster is armed, what was left drained takes VMs again, and every
 * node can be fenced. */
void repair_next(struct host *h)
{
    const struct state *st = shell_state(h->sh);
    char why[128];
    struct event e;

    if (st->disarm.index != 0 && st->disarm.ms == 0 && !shutdown_is_active(st)) {
        event_init(&e, EV_CMD_ARM);
        operator_asks(h, &e);
        return;
    }
    if (!check_same_state(why, sizeof why)) { /* entries go on, so that they compare what they hold */
        event_init(&e, EV_CMD_OPTION_SET);
        event_put(&e, "starts_per_node", "4");
        operator_asks(h, &e);
    }
    if (san_repair(st) || confirm_unverified(h, st) || discard(h, st)) {
        return;
    }
    event_init(&e, EV_NONE);
    if (member_give_up(&e, st) || load_repair(&e, st) || update_repair(&e, st) ||
        marks_confirm_start(&e, st)) {
        operator_asks(h, &e);
        return;
    }
    for (int i = 0; i < sim.n;
         i++) { /* a stopped daemon's host may have booted unseen, and start it no more */
        const struct node *n = state_node(st, (uint32_t)i + 1);

        if (n != NULL && sim.hosts[i].broken && (n->stopped || is_advised_to_fence(h, n))) {
            event_init(&e, EV_CMD_NODE_FENCE);
            e.node = n->id;
            operator_asks(h, &e);
            return;
        }
    }
    for (int i = 0; i < setup_fence_count(sim.n); i++) {
        const struct node *n = state_node(st, (uint32_t)(i % sim.n) + 1);
        const struct fence_device *f;

        event_init(&e, EV_NONE);
        if (n == NULL) {
            continue;
        }
        /* A host whose disk has failed cannot report a volume's return, and would be drained again (D8). */
        if (n->mode != MODE_ACTIVE && !node_is_leaving(st, n) && n->sleep.state == SLEEP_AWAKE &&
            sim.hosts[n->id - 1].sick != SICK_DISK && (rolling_pending_nodes(st) & NODE_BIT(n->id)) == 0) {
            e.kind = EV_CMD_NODE_RESUME;
            e.node = n->id;
            event_put(&e, "failback", "no");
        } else {
            setup_fence(&e, st, i, sim.n);
            f = state_fence(st, e.subject);
            if (f != NULL && (f->nodes & NODE_BIT(n->id)) != 0) {
                event_fini(&e);
                continue;
            }
            e.flags = EVF_FORCE; /* one that has forgotten a node which was removed is replaced */
        }
        operator_asks(h, &e);
        return;
    }
}
