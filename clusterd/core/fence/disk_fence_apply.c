/* disk_fence_apply.c - applies the results of disk fencing and of reservation key registrations (D7). */
#include "core/fence/disk_fence.h"
#include "core/fence/health.h"
#include "core/fence/paths.h"
#include "core/fence/policy.h"
#include "core/fence/verify.h"
#include "core/guest/guest.h"
#include "core/node/failure.h"

#include <string.h>

/* ---- blocked disk access ---- */

/* Releases the claims of the node's VMs once both conditions hold, in either order: its disk access is
 * blocked, and it has had time to stop its VMs. */
static void release_disk_fenced_vms(struct apply *a, struct node *n)
{
    if (n->ended && node_is_disk_fenced(a->s, n->id)) {
        node_drop_cut_off(a, n->id, n->loss);
        if (!n->failure.lasts) {
            failure_record(a, n, OFF_BY_RESERVATION);
        }
    }
}

void disk_fence_mark_keys_unregistered(struct state *s, const struct fence_device *f, uint32_t node)
{
    const struct fence_device *k = state_fence_next(s, node, f->level, "");

    for (; k != NULL; k = state_fence_next(s, node, k->level, k->name)) {
        state_fence(s, k->name)->keyed &= ~NODE_BIT(node);
    }
}

/* Returns a device for which the node was registering its key when it was lost, or NULL. That registration
 * could still reach the disks after the fence (D20). */
static const struct fence_device *find_device_registering_key(const struct state *s, uint32_t node,
                                                              uint32_t level)
{
    const struct fence_device *f = state_fence_next(s, node, level, "");

    while (f != NULL && ((f->busy | f->registering) & NODE_BIT(node)) == 0) {
        f = state_fence_next(s, node, level, f->name);
    }
    return f;
}

bool disk_fence_apply_job_result(struct apply *a, struct node *n, const struct job *j)
{
    const struct fence_device *f = state_fence(a->s, j->subject), *k;

    if (f == NULL || !fence_blocks_disks(a->s, f) ||
        fence_next_power_device(a->s, n->id, f->level, "") != NULL) {
        return false; /* this fence level also cut the power */
    }
    k = find_device_registering_key(a->s, n->id, f->level);
    if (k != NULL) {
        n->fence_tries++;
        n->fence_wait = true;
        text_format(n->error, sizeof n->error,
                    WORDING(a->s,
                            "the node was lost while registering its key for fence device '%s'; the "
                            "registration may still complete and give the node disk access again (D7)",
                            "D7: it was lost while it registered its key for '%s', and may do so yet"),
                    k->name);
        return true;
    }
    for (k = state_fence_next(a->s, n->id, f->level, ""); k != NULL;
         k = state_fence_next(a->s, n->id, f->level, k->name)) {
        state_fence(a->s, k->name)->cut |= NODE_BIT(n->id);
    }
    n->fence_tries = 0; /* the remaining fence levels get their full number of attempts */
    n->fence_wait = false;
    text_format(n->error, sizeof n->error,
                WORDING(a->s,
                        "fence device '%s' has blocked the node's access to the shared disks; the node was "
                        "not powered off",
                        "its disks were cut off by '%s', and its power is on"),
                f->name);
    release_disk_fenced_vms(a, n);
    if (count_power_fences(a->s, n->id) == 0) {
        op_end_of_node(a, n->id, OP_FENCE, OPS_DONE, NULL);
    }
    return true;
}

/* K2: evicted nodes might be a majority by their own journals, and then never stop their VMs. D7: neither
 * does a node without clusterd. */
static bool might_never_stop_vms(const struct state *s, const struct node *n)
{
    return !LEGACY_BELOW(s, 8) && (n->outcast || n->unattended || node_max_stop_ms(s, n) == NEVER_STOPS);
}

bool disk_fence_timer_runs(const struct state *s, const struct node *n)
{
    if (n->state != NODE_UNCLEAN || n->ended || might_never_stop_vms(s, n)) {
        return false;
    }
    return node_has_disk_fence(s, n->id);
}

int apply_vms_stopped_timeout(struct apply *a)
{
    struct node *n = state_node(a->s, (uint32_t)a->e->id);

    if (n == NULL || n->state != NODE_UNCLEAN || n->loss != a->e->index || n->ended) {
        return reject(
            a, RC_REFUSED,
            "the timer is ignored, because the node failure that started it has already been handled");
    }
    if (might_never_stop_vms(a->s, n)) {
        return reject(a, RC_REFUSED,
                      "the timer is ignored, because node '%s' might keep its VMs running (K2)", n->name);
    }
    n->ended = true;
    release_disk_fenced_vms(a, n);
    return 0;
}

/* ---- nodes ---- */

void disk_fence_reset_joined_node(struct state *s, uint32_t node, bool new_boot)
{
    for (unsigned i = 0; i < s->fences; i++) {
        struct fence_device *f = s->fence[i];

        f->busy &= ~NODE_BIT(node);
        f->wait &= ~NODE_BIT(node);
        f->failed &= ~NODE_BIT(node);
        f->keyed &= new_boot ? ~NODE_BIT(node) : ~(node_set)0;
        f->cut &= new_boot ? ~NODE_BIT(node) : ~(node_set)0;
        /* Forget that the device reported the node as OFF: if the node has rebooted, that report might
         * have been correct (N5). */
        f->said_off &= new_boot ? ~NODE_BIT(node) : ~(node_set)0;
        if (new_boot) {
            paths_reset_node(f, node); /* D20: nothing less proves that its agents have ended */
        }
    }
}

void disk_fence_remove_node(struct state *s, uint32_t node)
{
    disk_fence_reset_joined_node(s, node, true);
    for (unsigned i = 0; i < s->fences; i++) {
        s->fence[i]->verified &= ~NODE_BIT(node);
        s->fence[i]->refuted &= ~NODE_BIT(node);
        fence_clear_failures(s->fence[i], NODE_BIT(node));
    }
    for (unsigned i = 0; i < s->volumes; i++) {
        s->volume[i]->on_luns &= ~NODE_BIT(node);
    }
}

/* ---- reservation keys ---- */

int check_key_registration_job(struct apply *a, const struct fence_device *f)
{
    node_set bit = NODE_BIT(a->e->node);

    if (!fence_has_keys(a->s, f) || (f->nodes & bit) == 0 || a->e->to != a->e->node) {
        return reject(a, RC_REFUSED, "fence device '%s' does not use a reservation key for node %u", f->name,
                      a->e->node);
    }
    if ((f->cut & bit) != 0) {
        return reject(a, RC_REFUSED,
                      "node '%s' was fenced from its disks and may still have old writes queued, so it must "
                      "reboot first (D7)",
                      a->s->node[a->e->node].name);
    }
    if ((f->busy & bit) != 0) {
        return reject(a, RC_REFUSED, "node '%s' is already registering its reservation key",
                      a->s->node[a->e->node].name);
    }
    if (paths_begin_job(a, state_fence(a->s, f->name)) != 0) {
        return a->out->rc;
    }
    state_fence(a->s, f->name)->busy |= bit;
    return 0;
}

void apply_key_registration_result(struct apply *a, const struct job *j, const char *error)
{
    struct fence_device *f = state_fence(a->s, j->subject);
    node_set bit = NODE_BIT(j->node);
    char text[TEXT_SIZE];

    if (f == NULL || paths_apply_job_result(a, f, j, error)) {
        return;
    }
    if (error == NULL) {
        f->busy &= ~bit;
        f->failed &= ~bit;
        f->keyed |= bit;
        fence_record_status(a, f, j->node, j->id, true); /* a registered key counts as an ON report (N5) */
        if (f->failed == 0) {
            fence_note(a, f->name, "");
        }
        return;
    }
    f->failed |= bit;
    f->wait |= bit; /* `busy` stays set until the retry: the agent might still be running */
    text_format(text, sizeof text, "node '%s' could not register its key: %.300s", a->s->node[j->node].name,
                error);
    fence_note(a, f->name, text);
}

int apply_key_retry_timeout(struct apply *a)
{
    for (unsigned i = 0; i < a->s->fences; i++) {
        struct fence_device *f = a->s->fence[i];

        for (uint32_t id = 1; id <= NODES_MAX; id++) {
            if ((f->wait & NODE_BIT(id)) != 0 && (name_hash(f->name) ^ id) == a->e->id) {
                f->wait &= ~NODE_BIT(id);
                f->busy &= ~NODE_BIT(id);
                return 0;
            }
        }
    }
    return reject(a, RC_REFUSED,
                  "the scheduled retry is not needed, because the node is no longer waiting to register its "
                  "disk reservation key");
}

void disk_fence_record_keys_lost(struct apply *a, const char *fence_device_name)
{
    struct fence_device *f = state_fence(a->s, fence_device_name);

    if (f != NULL) {
        f->keyed = 0;
    }
}

/* ---- commands ---- */

static int check_device_removable(struct apply *a, const struct fence_device *old)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(a->s, id);

        if (n != NULL && (old->cut & NODE_BIT(id)) != 0 && n->state != NODE_OFFLINE) {
            (void)reject(a, RC_REFUSED,
                         "fence device '%s' is currently blocking disk access for node '%s' (D7)", old->name,
                         n->name);
            advise(a, "reboot the node, or power it off and then run: clusterctl node confirm-down %s",
                   n->name);
            return RC_REFUSED;
        }
    }
    return 0;
}

int check_disk_fence_device_change(struct apply *a, const struct fence_device *added,
                                   const struct fence_device *removed)
{
    if ((removed != NULL && check_device_removable(a, removed) != 0) ||
        (added != NULL && shared_disk_check_fence_device(a, added) != 0)) {
        return a->out->rc;
    }
    for (unsigned i = 0; i < a->s->vms && added != NULL && fence_has_keys(a->s, added); i++) {
        const struct vm *vm = a->s->vm[i];
        uint32_t on = vm->claims > 0 ? vm->claim[0].node : 0;

        if (on != 0 && (removed == NULL || (removed->keyed & NODE_BIT(on)) == 0) &&
            vm_uses_lun_covered_by_fence_device(a->s, vm, added, on)) {
            (void)reject(a, RC_REFUSED, "VM '%s' is running on a disk that fence device '%s' controls",
                         vm->name, added->name);
            advise(a, "stop the VMs on that storage, add the device, then start the VMs again; once one node "
                      "registers its key, nodes without a key cannot write");
            return RC_REFUSED;
        }
    }
    return 0;
}
