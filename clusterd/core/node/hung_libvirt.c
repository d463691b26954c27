#include "core/node/hung_libvirt.h"

#include "common/units.h"
#include "core/exclusive/exclusive.h"
#include "core/vm/images.h"
#include "core/volume/lost_path.h"

/* ---- the node's report, and the timer ---- */

int apply_node_libvirt_health(struct apply *a)
{
    const struct event *e = a->e;
    struct node *n = state_node(a->s, e->node);

    if (n == NULL || e->node != e->origin || e->num >= LIBVIRT_HEALTHS) {
        return reject(a, RC_REFUSED,
                      "a report about libvirtd on node %u is ignored, because it is invalid or came from "
                      "another node",
                      e->node);
    }
    if (n->libvirt.health != e->num) {
        n->libvirt = (struct node_libvirt){.health = (uint32_t)e->num, .since = a->index};
    }
    text_copy(n->libvirt.text, sizeof n->libvirt.text, e->text);
    return 0;
}

/* Whether the node has reported that its libvirtd hangs despite a restart. A joining node counts too,
 * because a node never gets online if clusterd restarts while libvirtd hangs. */
static bool libvirt_is_hung(const struct node *n)
{
    return n->libvirt.health == LIBVIRT_HUNG && (n->state == NODE_ONLINE || n->state == NODE_JOINING);
}

static bool libvirt_hang_exceeds_timeout(const struct state *s, const struct node *n)
{
    return libvirt_is_hung(n) && s->opt.libvirt_fence_ms != 0 &&
           n->libvirt.waited_ms >= s->opt.libvirt_fence_ms;
}

/* Identifies the timer. The key changes with each hang and with libvirt_fence_ms, which restarts the
 * timer. */
static uint64_t hang_timer_key(const struct state *s, const struct node *n)
{
    return n->libvirt.since << 32 | s->opt.libvirt_fence_ms;
}

void libvirt_list_hang_deadlines(const struct state *s, const struct node *n,
                                 void (*cb)(void *ctx, const struct deadline *d), void *ctx)
{
    if (libvirt_is_hung(n) && n->libvirt.waited_ms < s->opt.libvirt_fence_ms) {
        cb(ctx, &(struct deadline){DL_LIBVIRT, n->id, hang_timer_key(s, n), s->opt.libvirt_fence_ms});
    }
}

int apply_libvirt_hang_timeout(struct apply *a, struct node *n)
{
    if (n == NULL || !libvirt_is_hung(n) || a->e->index != hang_timer_key(a->s, n)) {
        return reject(a, RC_REFUSED,
                      "the timer is obsolete, because libvirtd's state or libvirt_fence_ms has changed");
    }
    n->libvirt.waited_ms = a->s->opt.libvirt_fence_ms;
    return 0;
}

/* ---- what prevents fencing ---- */

/* Whether libvirt responds on all other nodes. If not, the hangs might have a common cause, such as a
 * faulty update or hung storage, and fencing would take down one host after another (N6). */
static bool other_libvirtds_respond(const struct state *s, const struct node *n,
                                    node_set unresponsive_libvirtds, char why[TEXT_SIZE])
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *other = state_node(s, id);

        if (other != NULL && other != n && other->state != NODE_OFFLINE &&
            (other->libvirt.health != LIBVIRT_OK || (unresponsive_libvirtds & NODE_BIT(id)) != 0)) {
            text_format(why, TEXT_SIZE,
                        "libvirt on node '%s' is not responding either, which suggests a common cause",
                        other->name);
            return false;
        }
    }
    return true;
}

static bool fencing_helps_vms(const struct state *s, const struct node *n, char why[TEXT_SIZE])
{
    bool restarts = false;

    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        if (vm_claim(vm, n->id) == NULL) {
            continue;
        }
        if (vm_holds_last_copy_of_image(s, vm, NULL)) {
            text_format(why, TEXT_SIZE, "VM '%s' has the only copy of a deleted disk image", vm->name);
            return false;
        }
        if (vm_find_volume_lost_on_node(s, vm, n->id) != NULL) {
            text_format(why, TEXT_SIZE, "VM '%s' has lost its volume there, so storage_loss applies",
                        vm->name);
            return false;
        }
        restarts = restarts || vm_comes_back(vm);
    }
    text_format(why, TEXT_SIZE, "the node has no VM that would restart on another node");
    return restarts;
}

static bool state_allows_fencing_for_hang(const struct state *s, const struct node *n,
                                          node_set unresponsive_libvirtds, char why[TEXT_SIZE])
{
    if (s->disarm.index != 0) {
        text_format(why, TEXT_SIZE, "high availability is paused");
        return false;
    }
    return other_libvirtds_respond(s, n, unresponsive_libvirtds, why) &&
           node_can_be_safely_fenced(s, n, why) && fencing_helps_vms(s, n, why);
}

bool libvirt_hang_allows_fencing(const struct state *s, const struct node *n, char why[TEXT_SIZE])
{
    text_format(why, TEXT_SIZE, "libvirtd has not been hung for libvirt_fence_ms since its restart");
    return libvirt_hang_exceeds_timeout(s, n) && state_allows_fencing_for_hang(s, n, 0, why);
}

/* Whether another node must have capacity for the VM before the VM's node is fenced. A VM on an exclusive
 * volume is exempt, because no other node can use that volume before the fence. */
static bool vm_needs_failover_capacity(const struct state *s, const struct vm *vm, uint32_t node)
{
    (void)node;
    return vm_comes_back(vm) && vm_exclusive(s, vm) == NULL;
}

static bool can_fence_now(struct decide *d, const struct node *n, char why[TEXT_SIZE])
{
    return state_allows_fencing_for_hang(d->s, n, d->w->blind, why) &&
           quorum_holds_without_node(d, n->id, why) &&
           vms_fit_elsewhere(d, n->id, vm_needs_failover_capacity, true, why);
}

/* ---- the decision ---- */

void decide_hung_libvirt_fencing(struct decide *d, const struct node *n)
{
    char why[TEXT_SIZE];
    struct event *e;

    /* Check the node again after each event about a VM, because that might make fencing possible. */
    d->nodes_wait |= libvirt_hang_exceeds_timeout(d->s, n);
    /* The report may be old, so the node's heartbeat must confirm that libvirt still does not respond. */
    if (!libvirt_hang_exceeds_timeout(d->s, n) || (d->w->blind & NODE_BIT(n->id)) == 0 ||
        !can_fence_now(d, n, why)) {
        return;
    }
    e = decide_emit(d, EV_OP_BEGIN,
                    "libvirtd on node '%s' has been hung for %s (libvirt_fence_ms) although it was "
                    "restarted; the node is fenced so that its VMs restart on other nodes (N6)",
                    n->name, duration_text(d->s->opt.libvirt_fence_ms).text);
    if (e != NULL) {
        e->num = OP_FENCE;
        e->node = n->id;
        d->rc = event_put(e, "cause", "libvirt");
    }
}

void libvirt_describe_fencing_plan(const struct state *s, const struct world *w, const struct node *n,
                                   char out[TEXT_SIZE])
{
    char why[TEXT_SIZE];
    struct decide d;

    decide_init(&d, s, w, NULL);
    if (s->opt.libvirt_fence_ms == 0) {
        text_format(out, TEXT_SIZE, "the node is not fenced automatically (libvirt_fence_ms=0)");
    } else if (!can_fence_now(&d, n, why)) {
        text_format(out, TEXT_SIZE, "the node is not fenced: %.340s", why);
    } else {
        text_format(out, TEXT_SIZE, "the node will be fenced when this has lasted for %s (libvirt_fence_ms)",
                    duration_text(s->opt.libvirt_fence_ms).text);
    }
    decide_fini(&d);
}
