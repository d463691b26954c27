/* view_problem_luns.c - reports VM disks that nodes cannot reach (D8), or that disk fencing misses (D7). */
#include "service/view_impl.h"

#include "core/fence/disk_fence.h"
#include "core/volume/lost_path.h"
#include "core/volume/luns.h"

#include <string.h>

#define NAMES_SIZE 400

/* The WWN is what an operator looks for on the array. */
static const char *lun_text(const char *disk, const struct vm_lun *lun, char out[TEXT_SIZE])
{
    if (lun == NULL || lun->names == NULL || strstr(disk, lun->names) != NULL) {
        text_format(out, TEXT_SIZE, "'%s'", disk);
    } else {
        text_format(out, TEXT_SIZE, "'%s' (WWN %.98s%s)", disk, lun->names,
                    strlen(lun->names) > 98 ? " and more" : "");
    }
    return out;
}

/* ---- lost access ---- */

/* Leaves out the nodes for which their own absence or that of the whole volume is reported. */
static node_set failing_nodes(const struct state *s, const struct vm_lun *lun)
{
    const struct volume *v = lun->on.failed != 0 ? vm_volume(s, lun->disk) : NULL;

    return v != NULL ? lun->on.failed & v->online & view_nodes_online(s) : 0;
}

static bool is_lost_everywhere(const struct state *s, const struct vm_lun *lun)
{
    return (view_nodes_online(s) & vm_volume(s, lun->disk)->online & ~lun->on.failed & ~lun->on.absent) == 0;
}

static bool keeps_vm_down(const struct state *s, const struct vm *vm, const struct vm_lun *lun)
{
    return vm->claims != 0 ? (failing_nodes(s, lun) & vm_claim_set(vm)) != 0
                           : vm->wanted == WANT_RUNNING && is_lost_everywhere(s, lun);
}

/* Returns the VM's first LUN whose failure does or does not keep it down, or NULL. */
static const struct vm_lun *find_failed_lun(const struct state *s, const struct vm *vm, bool is_down)
{
    for (unsigned i = 0; i < vm->luns.n; i++) {
        const struct vm_lun *lun = &vm->luns.lun[i];

        if (failing_nodes(s, lun) != 0 && keeps_vm_down(s, vm, lun) == is_down) {
            return lun;
        }
    }
    return NULL;
}

static void describe_effect(const struct view *v, const struct vm *vm, const struct vm_lun *lun,
                            char effect[TEXT_SIZE], char hint[TEXT_SIZE])
{
    static const char *const next[] = {
        [LOSS_WAIT] = " until the LUN is available again (storage_loss=wait)",
        [LOSS_MOVE] = " and will be moved if other nodes keep access (storage_loss=move)",
        [LOSS_MIGRATE] = "; live migration is tried if other nodes keep access"};
    const struct node *n = state_node(v->s, node_set_first(failing_nodes(v->s, lun) & vm_claim_set(vm)));
    char why[TEXT_SIZE];

    text_format(hint, TEXT_SIZE,
                "check the LUN's mapping on the storage array, and its paths: multipath -ll");
    if (is_lost_everywhere(v->s, lun)) {
        text_format(effect, TEXT_SIZE, "VM '%s' %s until the LUN is available again", vm->name,
                    n != NULL ? "is stalled" : "cannot start");
    } else if (n == NULL) {
        text_format(effect, TEXT_SIZE, "VM '%s' cannot start on or migrate to such a node", vm->name);
    } else if (view_storage_loss_hint(v, n, vm->luns.loss.long_at != 0, why, hint)) {
        text_format(effect, TEXT_SIZE, "VM '%s' is stalled on %s, which is not fenced automatically: %.200s",
                    vm->name, n->name, why);
    } else {
        text_format(effect, TEXT_SIZE, "VM '%s' is stalled on %s%s", vm->name, n->name,
                    next[vm_storage_loss_policy(v->s, vm)]);
    }
}

static void report_failed_lun(const struct view *v, const struct vm *vm, const struct vm_lun *lun,
                              enum problem problem, struct problems *list)
{
    char nodes[NAMES_SIZE], name[TEXT_SIZE], since[32] = "?", effect[TEXT_SIZE], hint[TEXT_SIZE];

    (void)view_local_time(lun->failed_ms, since);
    describe_effect(v, vm, lun, effect, hint);
    view_put_problem(list, problem, vm->name, hint, "%s lost access to LUN %s at %s (%s); %s",
                     view_names_text(v, failing_nodes(v->s, lun), nodes, sizeof nodes),
                     lun_text(lun->disk, lun, name), since, lun->error != NULL ? lun->error : "?", effect);
}

static void report_failed_luns(const struct view *v, enum problem problem, struct problems *list)
{
    unsigned count = 0;

    for (unsigned i = 0; i < v->s->vms; i++) {
        const struct vm_lun *lun = find_failed_lun(v->s, v->s->vm[i], problem == PROBLEM_LUN_LOST);

        if (lun != NULL && count++ < VM_PROBLEMS_MAX) {
            report_failed_lun(v, v->s->vm[i], lun, problem, list);
        }
    }
    if (count > VM_PROBLEMS_MAX) {
        view_put_problem(list, problem, "", "list the lost LUNs: clusterctl events",
                         "nodes have also lost access to the LUNs of other VMs: %u more",
                         count - VM_PROBLEMS_MAX);
    }
}

/* ---- disk fencing ---- */

/* A watchdog lets the node's VMs restart anyway (W2). */
static node_set nodes_relying_on_disk_fencing(const struct state *s)
{
    node_set nodes = 0;

    for (node_set left = view_nodes_online(s); left != 0; left &= left - 1) {
        const struct node *n = &s->node[node_set_first(left)];

        nodes |= n->armed_ms == 0 && node_has_disk_fence(s, n->id) ? NODE_BIT(n->id) : 0;
    }
    return nodes;
}

/* Whether the disk is known to be on block storage that the node's fence devices do not list. A file system
 * on a node without a power fence device is reported as no-power-fence-device. */
static bool is_missed_by_fencing(const struct state *s, const struct vm *vm, const char *disk, uint32_t node)
{
    const struct volume *v = vm_volume(s, disk);
    const struct vm_lun *lun = vm_lun(vm, disk);
    bool is_known = lun != NULL ? (lun->on.reachable & NODE_BIT(node)) != 0
                                : v != NULL && volume_has_files(v) && (v->on_luns & NODE_BIT(node)) != 0 &&
                                      count_power_fences(s, node) != 0;

    return is_known && !disk_is_fenced(s, vm, disk, node, true);
}

static void report_unfenced_disk(const struct view *v, const struct vm *vm, const char *disk, uint32_t node,
                                 unsigned others, struct problems *list)
{
    const struct vm_lun *lun = vm_lun(vm, disk);
    const char *wwns = lun != NULL ? lun->names : vm_volume(v->s, disk)->luns;
    char name[TEXT_SIZE], more[64] = "";

    if (others > 0) {
        text_format(more, sizeof more, "; the same applies to %u more VM disk%s", others,
                    others == 1 ? "" : "s");
    }
    view_put_problem(
        list, PROBLEM_LUN_NOT_FENCED, vm->name,
        wwns != NULL ? "add the disk's LUNs to the fence device's 'devices' parameter, each as "
                       "/dev/disk/by-id/wwn-0xWWN; to see the device: clusterctl fence list"
                     : "disk fencing needs LUNs with an NAA WWN, at most 30 for a disk; move the disk to "
                       "such a LUN: clusterctl vm migrate VM --storage VOLUME",
        "the disk fencing of node '%s' does not cover disk %s of VM '%s'; if the node is lost, the VM "
        "restarts only after the node is %s%s",
        v->s->node[node].name, lun_text(disk, lun, name), vm->name,
        count_power_fences(v->s, node) != 0 ? "powered off" : "confirmed to be off", more);
}

static void report_unfenced_disks(const struct view *v, struct problems *list)
{
    const node_set nodes = nodes_relying_on_disk_fencing(v->s);
    const struct vm *first = NULL;
    const char *disk = NULL;
    unsigned count = 0;

    for (unsigned i = 0; i < v->s->vms && nodes != 0; i++) {
        const struct vm *vm = v->s->vm[i];
        const uint32_t node = node_set_first(vm_claim_set(vm) & nodes);

        for (unsigned k = 0; k < vm->disks && node != 0; k++) {
            if (is_missed_by_fencing(v->s, vm, vm->disk[k], node) && count++ == 0) {
                first = vm;
                disk = vm->disk[k];
            }
        }
    }
    if (first != NULL) {
        report_unfenced_disk(v, first, disk, node_set_first(vm_claim_set(first) & nodes), count - 1, list);
    }
}

void view_lun_problems(const struct view *v, struct problems *list)
{
    report_failed_luns(v, PROBLEM_LUN_LOST, list);
    report_failed_luns(v, PROBLEM_LUN_UNREACHABLE, list);
    report_unfenced_disks(v, list);
}
