/*
 * view_problem.c - lists the problems that `clusterctl status` reports, each with a hint. Node and volume
 * problems are in view_problem_node.c and view_problem_volume.c.
 */
#include "core/upgrade.h"
#include "core/defaults.h"
#include "core/fence/lock_release.h"
#include "core/node/isolation.h"
#include "core/vm/condition.h"
#include "core/vm/lock_wait.h"
#include "service/address.h"
#include "service/view_cause.h"
#include "service/view_cold_start.h"
#include "service/view_fence.h"
#include "service/backup.h"
#include "service/view_host_storage.h"
#include "service/view_impl.h"
#include "service/view_network.h"

#include <stdio.h>
#include <string.h>

#include "common/units.h"
#include "core/state_edit.h"
#include "core/shutdown/shutdown.h"
#include "service/view_zone.h"

/* Reports that this node cannot write its event history. This is the first sign of a full disk, because
 * the journal has reserved space. */
static void report_unwritable_history(const struct view *v, struct json_object *problems)
{
    const char *why = v->shell != NULL ? shell_trail_error(v->shell) : NULL;

    if (why != NULL) {
        view_put_problem(problems, PROBLEM_HISTORY_UNWRITABLE, v->cluster,
                         "free up space in /var/lib/clusterd on this host, or repair the disk that holds it; "
                         "for details: journalctl -u clusterd",
                         "this node cannot write its event history: %s", why);
    }
}

/* Reports that the witness is slow or unusable from this node. Each node accesses the witness separately,
 * so other nodes might not be affected (A12). */
static void report_local_witness_access_problem(const struct view *v, struct json_object *problems)
{
    static const char move_hint[] =
        "check the witness storage; to move the witness: clusterctl quorum witness "
        "remove; then: clusterctl quorum witness add VOLUME";
    struct journal_witness_status status;
    struct err err;

    if (v->shell == NULL || !shell_witness(v->shell, &status, &err)) {
        return;
    }
    if (status.warning[0] != '\0') {
        view_put_problem(problems, PROBLEM_WITNESS_DEGRADED, v->cluster, move_hint, "%s", status.warning);
    }
    if (err.rc == 0 && status.slow_ms != 0) {
        view_put_problem(
            problems, PROBLEM_WITNESS_SLOW, v->cluster,
            "check the witness storage and this host's connection to it; for the witness "
            "location: clusterctl quorum witness",
            "the witness is slow: each request takes %s, which delays failover when a node "
            "needs the witness vote%s",
            duration_text(status.slow_ms).text,
            status.takeover_ms > v->s->opt.no_quorum_timeout_ms / 2
                ? "; a surviving node might stop its VMs meanwhile, unless you raise no_quorum_timeout_ms"
                : "");
    } else if (err.rc != 0) {
        view_put_problem(problems, PROBLEM_WITNESS_UNREACHABLE, v->cluster,
                         err.hint[0] != '\0' ? err.hint : move_hint,
                         "this node cannot use the witness and does not get its vote: %s", err.msg);
    }
}

/* Reports other nodes that are not writing to the witness (A12). */
static void report_peers_not_reaching_witness(const struct view *v, struct json_object *problems)
{
    node_set far = view_far_from_witness(v);
    char names[400];

    if (far != 0) {
        view_put_problem(
            problems, PROBLEM_WITNESS_UNREACHABLE, v->cluster,
            "to see the cause, run on each of those nodes: clusterctl status",
            "%s cannot reach the witness and would therefore lose quorum if the other nodes failed",
            view_names_text(v, far, names, sizeof names));
    }
}

/* Warns about a two-node cluster without a witness, before one of the hosts fails. */
static void report_two_nodes_without_witness(const struct view *v, struct json_object *problems)
{
    char text[200], hint[NAME_SIZE + 64];

    if (v->quorate && v->s->volumes > 0 &&
        view_witness_advice(v, text, sizeof text, hint, sizeof hint) == 2) {
        view_put_problem(problems, PROBLEM_NO_WITNESS, v->cluster, hint, "%s", text);
    }
}

/* Reports that corosync takes too long to detect a failed node. Its default timeouts grow with the number
 * of nodes (S2, L1). */
static void report_slow_failure_detection(const struct view *v, struct json_object *problems)
{
    uint32_t ms = v->shell != NULL ? shell_slow_ring_ms(v->shell) : 0;

    if (ms != 0) {
        view_put_problem(
            problems, PROBLEM_SLOW_FAILURE_DETECTION, v->cluster,
            "lower token and token_coefficient in corosync.conf on every node, then run: corosync-cfgtool -R",
            "corosync takes up to %s to detect a failed node. This delays failover. It also makes a node "
            "that loses quorum stop its VMs later than no_quorum_timeout_ms specifies",
            duration_text(ms).text);
    }
}

/* Reports that this node is stopping or pausing its VMs for lack of quorum (S2, W5). */
static void report_self_fencing(const struct view *v, struct json_object *problems)
{
    const char *what = v->shell != NULL && !v->quorate ? shell_vms_end(v->shell) : NULL;

    if (what != NULL) {
        view_put_problem(problems, PROBLEM_SELF_FENCING, v->cluster,
                         v->world.present == 0 ? "check corosync on this host: systemctl status corosync"
                                               : "restore the network connection to the other nodes; to see "
                                                 "which are missing: clusterctl quorum",
                         "this node has been without quorum for too long: %s", what);
    }
}

/* Reports nodes that cannot honor no_quorum=reset, because they have no trusted watchdog (W5). */
static void report_nodes_without_watchdog(const struct view *v, struct json_object *problems)
{
    node_set without = 0;
    char names[400];

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(v->s, id);

        without |= n != NULL && n->state == NODE_ONLINE && n->armed_ms == 0 ? NODE_BIT(id) : 0;
    }
    if (v->s->opt.no_quorum == NO_QUORUM_RESET && v->s->disarm.index == 0 && without != 0) {
        view_put_problem(problems, PROBLEM_NO_WATCHDOG, v->cluster,
                         "set 'watchdog' in /etc/clusterd/clusterd.conf on those nodes, or run: clusterctl "
                         "option set no_quorum=stop",
                         "no_quorum=reset needs a watchdog, but none is in use on %s; if quorum is lost, "
                         "those nodes shut down their VMs instead of resetting themselves",
                         view_names_text(v, without, names, sizeof names));
    }
}

/* Reports an unsafe corosync quorum setting. An existing cluster keeps working, because it counts its own
 * votes (A10). */
static void report_unsafe_quorum_setting(const struct view *v, struct json_object *problems)
{
    const struct err *odd = v->shell != NULL ? shell_odd_quorum(v->shell) : NULL;

    if (odd != NULL && v->s->term != 0) {
        view_put_problem(
            problems, PROBLEM_UNSAFE_QUORUM_SETTING, v->cluster,
            "remove that setting from corosync.conf on every node. Then, one node at a time: clusterctl node "
            "drain NODE; systemctl restart corosync; clusterctl node resume NODE",
            "corosync is not configured to require a majority of the nodes for quorum: %s", odd->msg);
    }
}

static void report_large_packets(const struct view *v, struct json_object *problems)
{
    const struct packet_problems *p = v->shell != NULL ? shell_packet_problems(v->shell) : NULL;

    if (p != NULL && p->lost.rc != 0) {
        view_put_problem(problems, PROBLEM_LARGE_PACKETS_LOST, v->cluster, p->lost.hint, "%s", p->lost.msg);
    }
    if (p != NULL && p->unlimited.rc != 0) {
        view_put_problem(problems, PROBLEM_UNSAFE_PACKET_SIZE, v->cluster, p->unlimited.hint, "%s",
                         p->unlimited.msg);
    }
}

static void report_cluster_shutdown(const struct view *v, struct json_object *problems, const char *since)
{
    const struct shutdown *sd = &v->s->shutdown;
    char hint[TEXT_SIZE] = "the VMs start automatically when the hosts boot again";

    if (sd->phase == SHUTDOWN_STOPPING) {
        text_format(hint, sizeof hint, "to keep the cluster running: clusterctl ops cancel %llu",
                    (unsigned long long)sd->op);
    }
    view_put_problem(problems, PROBLEM_SHUTTING_DOWN, v->cluster, hint,
                     "the cluster is shutting down (by %s, since %s): %s", v->s->disarm.by, since,
                     shutdown_phase_text((enum shutdown_phase)sd->phase));
}

/* Reports that high availability is paused (N4). */
static void report_disarmed_cluster(const struct view *v, struct json_object *problems)
{
    const struct disarm *p = &v->s->disarm;
    char until[32] = "", since[32] = "?";

    if (p->index == 0) {
        return;
    }
    (void)view_local_time(p->since_ms, since);
    if (shutdown_is_active(v->s)) {
        report_cluster_shutdown(v, problems, since);
        return;
    }
    if (p->ms != 0) {
        (void)view_local_time(p->since_ms + p->ms, until);
    }
    view_put_problem(problems, PROBLEM_HA_PAUSED, v->cluster, "to resume high availability: clusterctl arm",
                     "high availability is paused (by %s, since %s%s%s): lost nodes are not fenced and VMs "
                     "are not restarted automatically",
                     p->by[0] ? p->by : "root", since, until[0] ? ", until " : "", until);
}

/* Reports nodes whose older version keeps the feature level from rising, or keeps them from joining (A13). */
static void report_mixed_versions(const struct view *v, struct json_object *problems)
{
    node_set old = 0;
    unsigned newest = v->s->level;
    char names[400];

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(v->s, id);

        if (n != NULL && n->feature_level > newest) {
            newest = n->feature_level;
        }
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(v->s, id);

        old |= n != NULL && n->feature_level < newest ? NODE_BIT(id) : 0;
    }
    if (upgrade_outdated_nodes(v->s) != 0) {
        view_put_problem(problems, PROBLEM_MIXED_VERSIONS, v->cluster,
                         "install this version of clusterd there, and then start it",
                         "%s last ran an older clusterd version, which cannot join at feature level %u",
                         view_names_text(v, upgrade_outdated_nodes(v->s), names, sizeof names), v->s->level);
    } else if (newest > v->s->level && old != 0 && !state_awaits_upgrade(v->s)) {
        view_put_problem(problems, PROBLEM_MIXED_VERSIONS, v->cluster,
                         "upgrade clusterd on those nodes; the feature level then rises automatically",
                         "new features are not available yet: the cluster stays at feature level %u instead "
                         "of %u, because an older clusterd version runs on %s",
                         v->s->level, newest, view_names_text(v, old, names, sizeof names));
    }
}

static void report_announced_defaults(const struct view *v, struct json_object *problems)
{
    char values[TEXT_SIZE], hint[TEXT_SIZE], due[32] = "?";

    if (!defaults_are_announced(v->s)) {
        return;
    }
    defaults_list_old_values(v->s, values);
    text_format(hint, sizeof hint, "to keep the old values: clusterctl option set %s", values);
    defaults_list_new_values(v->s, values);
    (void)view_local_time(v->s->defaults.due_ms, due);
    view_put_problem(problems, PROBLEM_DEFAULTS_WILL_CHANGE, v->cluster, hint,
                     "new defaults apply after %s, as soon as all nodes are online: %s", due, values);
}

/* Reports each group of hosts with the same UUID once. */
static void report_duplicate_host_uuids(const struct view *v, struct json_object *problems)
{
    node_set left = view_nodes_online(v->s);
    char names[400];

    while (left != 0) {
        const struct node *n = &v->s->node[node_set_first(left)];
        node_set same = state_nodes_with_same_host_uuid(v->s, n->id) | NODE_BIT(n->id);

        left &= ~same;
        if (same != NODE_BIT(n->id)) {
            view_put_problem(problems, PROBLEM_DUPLICATE_HOST_UUID, n->name,
                             "on all but one of these hosts, set host_uuid in /etc/libvirt/libvirtd.conf to "
                             "the output of uuidgen, and restart libvirt: systemctl restart libvirtd",
                             "%s have the same system UUID (%s), so libvirt refuses to live-migrate VMs "
                             "between them",
                             view_names_text(v, same, names, sizeof names), n->host_uuid);
        }
    }
}

static bool vm_owner_node_is_draining(const struct view *v, const struct vm *vm)
{
    const struct node *owner = state_node(v->s, vm->owner);

    return owner != NULL && owner->mode == MODE_DRAINING;
}

static bool vm_is_stalled_on_unreachable_volume(const struct state *s, const struct vm *vm)
{
    for (unsigned i = 0; i < s->volumes && vm->claims != 0; i++) {
        if (view_volume_is_unreachable(s, s->volume[i]) && view_is_on_volume(s, vm, s->volume[i])) {
            return true;
        }
    }
    return false;
}

/* Whether the cluster has tried in vain to restore the VM's saved state, and keeps trying. */
static bool vm_fails_to_restore(const struct state *s, const struct vm *vm)
{
    const struct op *o = state_op(s, vm->op);

    return vm_is_saved(vm) && vm->wanted == WANT_RUNNING && vm->tries > 0 && vm->conflicts == 0 &&
           vm->error[0] != '\0' && (o == NULL || o->recovery) && !vm_saved_state_is_refused(vm);
}

/* Returns true if the VM should be running but is not, or should leave a draining node, and no operation
 * is in progress for it. False for a VM on a lost node, which is reported with that node instead. */
static bool vm_should_start_or_move_but_is_idle(const struct view *v, const struct vm *vm)
{
    const char *state = vm_state_key(v->s, vm);

    if (vm->op != 0 || vm->job != 0 || strcmp(state, "unknown") == 0 || shutdown_is_active(v->s)) {
        return false;
    }
    if (view_start_is_refused(vm) || vm_saved_state_is_refused(vm) || vm_fails_to_restore(v->s, vm) ||
        (vm->claims == 0 && view_image_is_deleted(vm))) {
        return false;
    }
    if (vm_owner_node_is_draining(v, vm)) {
        return true;
    }
    return vm->wanted == WANT_RUNNING && !vm->suspended && strcmp(state, "running") != 0;
}

static const struct volume *find_volume_that_paused_vm(const struct state *s, const struct vm *vm)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *vol = vm_volume(s, vm->disk[i]);

        if (vol != NULL && view_vm_is_paused_by_full_volume(vm, vol)) {
            return vol;
        }
    }
    return NULL;
}

/* Reports a VM that is not running or not leaving its draining node, with the reason. Without a known
 * reason or error it reports nothing, because the cluster is about to start or move the VM. */
static void report_stuck_vm(const struct view *v, struct waits *waits, const struct vm *vm,
                            struct json_object *problems)
{
    const char *why = core_waits_of(waits, vm);
    const struct volume *full = find_volume_that_paused_vm(v->s, vm);
    bool leaving = vm_owner_node_is_draining(v, vm);
    char hint[TEXT_SIZE];

    if (why[0] == '\0' && vm->error[0] == '\0') {
        return;
    }
    text_format(hint, sizeof hint, "clusterctl explain vm %s", vm->name);
    if (full != NULL && !leaving) {
        view_put_problem(problems, PROBLEM_VM_NOT_RUNNING, vm->name, hint,
                         "VM '%s' is paused, and resumes automatically when volume '%s' has space", vm->name,
                         full->name);
        return;
    }
    (void)explain_suggest_drained_node(explain_round(waits), vm, hint);
    view_put_problem(problems, leaving ? PROBLEM_VM_BLOCKS_DRAIN : PROBLEM_VM_NOT_RUNNING, vm->name, hint,
                     "VM '%s' %s (state: %s): %s", vm->name,
                     leaving ? "cannot leave its node, which is being drained"
                             : "should be running but is not",
                     vm_state_key(v->s, vm), why[0] != '\0' ? why : vm->error);
}

static void report_refused_saved_state(const struct vm *vm, struct json_object *problems)
{
    char hint[TEXT_SIZE];

    explain_suggest_cold_boot(vm, hint);
    view_put_problem(problems, PROBLEM_VM_CANNOT_RESTORE, vm->name, hint,
                     "VM '%s' cannot resume from its saved state: %s", vm->name, vm->saved.refusal);
}

static void report_failing_restore(const struct vm *vm, struct json_object *problems)
{
    char cold_boot[TEXT_SIZE], hint[TEXT_SIZE];

    explain_suggest_cold_boot(vm, cold_boot);
    text_format(hint, sizeof hint,
                "undo the change that /var/log/libvirt/qemu/%s.log names, and the VM resumes; or, %s",
                vm->name, cold_boot);
    view_put_problem(problems, PROBLEM_VM_CANNOT_RESTORE, vm->name, hint,
                     "VM '%s' cannot resume from its saved state on any node: %s", vm->name, vm->error);
}

static void report_locked_vm(const struct view *v, const struct vm *vm, struct json_object *problems)
{
    const struct node *holder = vm_lock_holder(v->s, vm);
    char outcome[TEXT_SIZE];

    if (holder == NULL) {
        view_put_problem(problems, PROBLEM_VM_NOT_RUNNING, vm->name,
                         "stop the program or VM that uses the disk; this VM then starts automatically",
                         "VM '%s' is waiting for a disk lock: %s", vm->name, vm->error);
        return;
    }
    (void)lock_release_describe(holder, outcome);
    view_put_problem(
        problems, PROBLEM_VM_NOT_RUNNING, vm->name,
        "the VM starts when the lock expires; if it does not, check that the host is really off. To "
        "avoid this wait in future: clusterctl validate",
        "VM '%s' is waiting for the lock of node '%s', where it last ran, on %s%s%s", vm->name, holder->name,
        vm->lock.disk[0] != '\0' ? vm->lock.disk : "a disk", outcome[0] != '\0' ? "; " : "", outcome);
}

/* Returns true if the VM cannot migrate, or can run only on some nodes. This is reported before a drain or
 * node loss makes it urgent. */
static bool vm_is_unmigratable_or_tied_to_hosts(const struct view *v, const struct vm *vm)
{
    node_set to;

    return vm->fixed[0] != '\0' || (vm_is_tied(v->s, vm, &to, NULL) && !view_image_is_deleted(vm));
}

static void format_host_dependency_hint(const struct view *v, const struct vm *vm, char hint[TEXT_SIZE])
{
    const char *local = vm_missing_disk(v->s, vm, 0);

    if (local != NULL && path_is_firmware_state(local)) {
        text_format(
            hint, TEXT_SIZE,
            "a restart moves it to the VM's volume: clusterctl vm stop %s; then: clusterctl vm start %s",
            vm->name, vm->name);
    } else if (vm->disk_only_on != 0) {
        text_format(hint, TEXT_SIZE,
                    "move the disk back to a cluster volume while the VM runs: virsh blockcopy %s DISK "
                    "NEW_FILE --wait --pivot. If it is a snapshot overlay, merge it instead: virsh "
                    "blockcommit %s DISK --active --pivot",
                    vm->name, vm->name);
    } else if (vm->lacks_feature != 0 && vm->lacks_feature == vm->lacks) {
        text_format(
            hint, TEXT_SIZE,
            "to see what each node lacks: clusterctl explain vm %s; if no node qualifies, you can try one "
            "anyway: clusterctl vm start %s --node NODE",
            vm->name, vm->name);
    } else if (vm_device(v->s, vm) != NULL) {
        text_format(hint, TEXT_SIZE,
                    "connect the same storage to every host; to start the VM on a node that you know has the "
                    "right disk: clusterctl vm start %s --node NODE",
                    vm->name);
    } else {
        text_format(hint, TEXT_SIZE,
                    "give every host the device or file that the VM uses, or move the file to a cluster "
                    "volume; to see what each node lacks: clusterctl explain vm %s",
                    vm->name);
    }
}

/* Returns true if the VM should be running, but every node lacks a disk, device or host feature that it
 * needs. The status reports this as one problem, which names the cause. */
static bool vm_fits_no_node(const struct view *v, const struct vm *vm)
{
    node_set to;

    return vm->claims == 0 && vm->wanted == WANT_RUNNING && vm_is_tied(v->s, vm, &to, NULL) && to == 0;
}

static void report_unmigratable_or_tied_vm(const struct view *v, const struct vm *vm,
                                           struct json_object *problems)
{
    const struct node *owner = state_node(v->s, vm->owner);
    char why[TEXT_SIZE], hint[TEXT_SIZE], names[400];
    node_set to;
    bool tied = vm_is_tied(v->s, vm, &to, why);

    format_host_dependency_hint(v, vm, hint);
    if (vm_fits_no_node(v, vm)) {
        view_put_problem(problems, PROBLEM_VM_NOT_RUNNING, vm->name, hint,
                         "VM '%s' should be running but is not, and cannot run on any node: %s", vm->name,
                         why);
    } else if (tied) {
        view_put_problem(problems, PROBLEM_VM_TIED_TO_HOST, vm->name, hint, "VM '%s' %s%s: %s", vm->name,
                         to != 0 ? "can run only on " : "cannot run on any node",
                         view_names_text(v, to, names, sizeof names), why);
    }
    if (vm->fixed[0] != '\0') {
        text_format(hint, sizeof hint,
                    "to shut the VM down and start it on another node: clusterctl vm migrate %s; in a drain: "
                    "clusterctl node drain %s --blocked shutdown",
                    vm->name, owner != NULL ? owner->name : "NODE");
        view_put_problem(problems, PROBLEM_VM_CANNOT_MIGRATE, vm->name, hint,
                         "VM '%s' cannot be live-migrated or saved: %s", vm->name, vm->fixed);
    }
}

static bool runs_without_pending_changes(const struct vm *vm)
{
    return vm->pending.failure[0] != '\0' && vm->next != NULL && vm->claims != 0;
}

static void report_failed_pending_changes(const struct vm *vm, struct json_object *problems)
{
    char hint[TEXT_SIZE];

    text_format(hint, sizeof hint,
                "correct the changes: clusterctl vm edit %s; or drop them: clusterctl vm edit %s --discard",
                vm->name, vm->name);
    view_put_problem(problems, PROBLEM_VM_CHANGES_FAILED, vm->name, hint,
                     "VM '%s' was restarted without its pending changes (%.120s): %s", vm->name,
                     vm->next->left, vm->pending.failure);
}

static void report_vm_needing_restart(const struct vm *vm, struct json_object *problems)
{
    char hint[TEXT_SIZE];

    (void)snprintf(hint, sizeof hint,
                   "when downtime is acceptable: clusterctl vm stop %s; then: clusterctl vm start %s",
                   vm->name, vm->name);
    view_put_problem(problems, PROBLEM_VM_NEEDS_RESTART, vm->name, hint, "VM '%s' needs a restart: %s%s",
                     vm->name, vm->restart,
                     vm->stuck_live ? "; live migration is not possible until then" : "");
}

static void report_unstored_changes(const struct vm *vm, struct json_object *problems)
{
    char hint[TEXT_SIZE];

    text_format(hint, sizeof hint,
                "undo them with virsh, or add them to the definition: clusterctl vm edit %s", vm->name);
    view_put_problem(problems, PROBLEM_VM_CHANGES_NOT_STORED, vm->name, hint,
                     "VM '%s' has changes that are not stored, so a stop or crash would lose them: %s",
                     vm->name, vm->unstored);
}

static void report_hung_guest(const struct vm *vm, struct json_object *problems)
{
    char hint[TEXT_SIZE], since[32] = "?";

    (void)view_local_time(vm->guest_ms, since);
    (void)snprintf(hint, sizeof hint,
                   "check the VM's console; to reset the VM: clusterctl vm reset %s; to reset it "
                   "automatically in future: clusterctl vm set %s on_hang=reset",
                   vm->name, vm->name);
    view_put_problem(problems, PROBLEM_GUEST_HUNG, vm->name, hint,
                     "the guest OS of VM '%s' has not responded since %s", vm->name, since);
}

static void report_frozen_or_sleeping_vm(const struct view *v, const struct vm *vm,
                                         struct json_object *problems)
{
    char hint[TEXT_SIZE], since[32] = "?";

    (void)view_local_time(vm->condition_ms, since);
    if (vm_is_frozen(vm)) {
        condition_freeze_hint(v->s, vm, hint);
        view_put_problem(problems, PROBLEM_QEMU_FROZEN, vm->name, hint,
                         "VM '%s' has not responded since %s: %s", vm->name, since,
                         condition_text(vm->condition));
        return;
    }
    text_format(hint, sizeof hint, "to wake the guest: clusterctl vm start %s", vm->name);
    view_put_problem(problems, PROBLEM_GUEST_SLEEPING, vm->name, hint,
                     "the guest OS of VM '%s' has been sleeping (ACPI S3) since %s", vm->name, since);
}

#define UNCLEAR_LOOKS_REPORTED 4 /* failed state checks of a VM in a row, which take about 15 s */

/* Returns the node that has repeatedly failed to determine the VM's state, or NULL. A node that is lost is
 * reported separately. */
static const struct node *node_unsure_of_vm(const struct view *v, const struct vm *vm)
{
    for (unsigned i = 0; i < vm->claims && vm->unclear_looks >= UNCLEAR_LOOKS_REPORTED; i++) {
        const struct node *n = state_node(v->s, vm->claim[i].node);

        if (vm->claim[i].obs == OBS_UNKNOWN && n != NULL && n->state == NODE_ONLINE) {
            return n;
        }
    }
    return NULL;
}

static void report_vm_of_unknown_state(const struct vm *vm, const struct node *n,
                                       struct json_object *problems)
{
    char hint[TEXT_SIZE];

    text_format(
        hint, sizeof hint,
        "on node '%s', restart libvirtd, which stops no VM: systemctl restart libvirtd; if that does not "
        "help, stop the VM: clusterctl vm stop %s --force",
        n->name, vm->name);
    view_put_problem(problems, PROBLEM_VM_STATE_UNKNOWN, vm->name, hint,
                     "node '%s' cannot determine whether it is running VM '%s'%s%s", n->name, vm->name,
                     vm->unclear_why[0] != '\0' ? ": " : "", vm->unclear_why);
}

static bool vm_has_outage(const struct view *v, const struct vm *vm)
{
    return vm_should_start_or_move_but_is_idle(v, vm) || vm_waits_for_lock(vm) || vm->guest == GUEST_HANGS ||
           vm->check.state == CHECK_FAILED || node_unsure_of_vm(v, vm) != NULL || vm_is_frozen(vm) ||
           vm_saved_state_is_refused(vm) || vm_fails_to_restore(v->s, vm);
}

static void report_problems_of_vm(const struct view *v, struct waits *waits, const struct vm *vm,
                                  struct json_object *problems)
{
    bool amiss = vm_should_start_or_move_but_is_idle(v, vm);
    const struct node *unsure = node_unsure_of_vm(v, vm);
    bool stalled = (amiss || unsure != NULL) && vm_is_stalled_on_unreachable_volume(v->s, vm);

    if (vm->condition != CONDITION_NORMAL && v->s->node[vm->claim[0].node].state == NODE_ONLINE) {
        report_frozen_or_sleeping_vm(v, vm, problems);
    }
    if (unsure != NULL && !stalled && !vm_is_frozen(vm)) {
        report_vm_of_unknown_state(vm, unsure, problems);
    }
    if (vm_waits_for_lock(vm) && (vm->wait || vm->op != 0)) {
        report_locked_vm(v, vm, problems);
    } else if (amiss && !stalled && !vm_fits_no_node(v, vm)) {
        report_stuck_vm(v, waits, vm, problems);
    }
    if (vm_saved_state_is_refused(vm)) {
        report_refused_saved_state(vm, problems);
    }
    if (vm_fails_to_restore(v->s, vm)) {
        report_failing_restore(vm, problems);
    }
    if (vm_is_unmigratable_or_tied_to_hosts(v, vm)) {
        report_unmigratable_or_tied_vm(v, vm, problems);
    }
    if (vm->unstored[0] != '\0') {
        report_unstored_changes(vm, problems);
    }
    if (vm->restart[0] != '\0') {
        report_vm_needing_restart(vm, problems);
    }
    if (runs_without_pending_changes(vm)) {
        report_failed_pending_changes(vm, problems);
    }
    if (vm->guest == GUEST_HANGS) {
        report_hung_guest(vm, problems);
    }
    if (vm->check.state == CHECK_FAILED) {
        view_app_check_problem(v, vm, problems);
    }
}

static bool vm_has_minor_problem(const struct view *v, const struct vm *vm)
{
    return vm_is_unmigratable_or_tied_to_hosts(v, vm) || vm->restart[0] != '\0' || vm->unstored[0] != '\0' ||
           runs_without_pending_changes(vm) || vm->condition != CONDITION_NORMAL;
}

static void report_unlisted_vms(const struct view *v, unsigned down, unsigned minor,
                                struct json_object *problems)
{
    if (down + minor == 0) {
        return;
    }
    view_put_problem(problems, PROBLEM_MORE_VM_PROBLEMS, v->cluster,
                     "to list all VMs: clusterctl vm list; for details of one: clusterctl explain vm VM",
                     "%u more VMs have problems", down + minor);
    if (down > 0) {
        view_mark_capacity_problem(problems);
    }
}

/* Reports the VMs with an outage first and by priority, so that others cannot push them beyond
 * VM_PROBLEMS_MAX. */
static void report_vm_problems(const struct view *v, struct json_object *problems)
{
    size_t most = json_object_array_length(problems) + VM_PROBLEMS_MAX;
    struct waits *waits = core_waits_new(v->s, &v->world);
    unsigned down = 0, minor = 0;

    for (int priority = PRIO_HIGH; priority >= PRIO_NONE; priority--) {
        for (unsigned i = 0; i < v->s->vms; i++) {
            const struct vm *vm = v->s->vm[i];

            if ((int)vm->set.priority != priority || !vm_has_outage(v, vm)) {
                continue;
            }
            if (json_object_array_length(problems) < most) {
                report_problems_of_vm(v, waits, vm, problems);
            } else {
                down++;
            }
        }
    }
    for (unsigned i = 0; i < v->s->vms; i++) {
        const struct vm *vm = v->s->vm[i];

        if (!vm_has_minor_problem(v, vm) || vm_has_outage(v, vm)) {
            continue;
        }
        if (json_object_array_length(problems) < most) {
            report_problems_of_vm(v, waits, vm, problems);
        } else {
            minor++;
        }
    }
    core_waits_free(waits);
    report_unlisted_vms(v, down, minor, problems);
}

/* Returns true if any node is not online. */
/* Reports daemons that are reachable but cannot join. The state may show such a node as offline, or not at
 * all. */
static void report_nodes_unable_to_join(const struct view *v, struct json_object *problems)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(v->s, id);
        const struct err *refusal = v->shell != NULL ? shell_refusal(v->shell, id) : NULL;
        char name[NAME_SIZE];

        if (n != NULL) {
            (void)snprintf(name, sizeof name, "%s", n->name);
        } else {
            (void)snprintf(name, sizeof name, "node %u", id);
        }
        if (v->journal != NULL && journal_is_foreign(v->journal, id)) {
            view_put_problem(
                problems, PROBLEM_NODE_IN_OTHER_CLUSTER, name,
                "choose one of the two clusters to discard; its configuration will be lost. On the discarded "
                "cluster's node: systemctl stop clusterd; move /var/lib/clusterd/clusterd.* to another "
                "directory; systemctl start clusterd. Then add that node to the remaining cluster, unless it "
                "is already listed there: clusterctl node add NODE --address ADDRESS",
                "%s belongs to another cluster, so this cluster ignores it", name);
        } else if (refusal != NULL && (n == NULL || (n->state != NODE_ONLINE && n->state != NODE_JOINING))) {
            view_put_problem(problems, PROBLEM_NODE_CANNOT_JOIN, name,
                             refusal->hint[0] != '\0' ? refusal->hint
                                                      : "check the log on that host: journalctl -u clusterd",
                             "%s cannot join the cluster: %s", name, refusal->msg);
        }
    }
}

/* K11: repeats the other side's decision, with the last state that this node knows. */
static void describe_fate_of_this_side(const struct view *v, char out[TEXT_SIZE])
{
    node_set side = v->world.present | NODE_BIT(v->world.self);
    struct world w = v->world;
    struct split_forecast f;

    out[0] = '\0';
    if (v->shell == NULL || !shell_keeps_vms_running(v->shell)) {
        return;
    }
    text_copy(out, TEXT_SIZE, "; the VMs on this node keep running (no_quorum=keep)");
    w.present = w.ring = view_nodes_online(v->s);
    if (v->s->opt.on_split != SPLIT_KEEP || (v->world.beating & ~side) == 0 ||
        !split_forecast(v->s, &w, side, &f)) {
        return;
    }
    if (f.keeps) {
        text_append(
            out, TEXT_SIZE,
            ", and the other nodes do not fence this side, because %u of its %u protected VMs could not "
            "restart there (on_split=keep)",
            f.stay_down, f.vms);
    } else {
        text_append(out, TEXT_SIZE, " until the other nodes, which can restart them all, fence this side");
    }
}

static void report_no_quorum(const struct view *v, struct json_object *problems)
{
    char names[400], fate[TEXT_SIZE], cold_start[COLD_START_TEXT_SIZE];
    char hint[COLD_START_TEXT_SIZE] = "to see the votes: clusterctl quorum";
    node_set asleep = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        asleep |= v->s->node[id].sleep.state != SLEEP_AWAKE ? NODE_BIT(id) & ~v->world.ring : 0;
    }
    if (v->world.present == 0) {
        text_copy(hint, sizeof hint, "check corosync on this host: systemctl status corosync");
    } else if (v->shell != NULL && shell_packet_problems(v->shell)->blocks_ring) {
        text_format(hint, sizeof hint, "the likely cause is a link that drops large packets: %.400s",
                    shell_packet_problems(v->shell)->lost.hint);
    } else if (v->world.beating != 0) {
        text_format(hint, sizeof hint,
                    "repair the network to %s, which still %s to the witness; do not force quorum",
                    view_names_text(v, v->world.beating, names, sizeof names),
                    (v->world.beating & (v->world.beating - 1)) == 0 ? "writes" : "write");
    } else if (view_advise_on_cold_start(v, cold_start)) {
        text_copy(hint, sizeof hint, cold_start);
    } else if (asleep != 0) {
        text_format(hint, sizeof hint,
                    "power on the hosts that are only asleep to save power, because the cluster cannot wake "
                    "them without quorum: %s",
                    view_names_text(v, asleep, names, sizeof names));
    }
    describe_fate_of_this_side(v, fate);
    view_put_problem(
        problems, PROBLEM_NO_QUORUM, v->cluster, hint,
        "no quorum: %s; changes are refused, and this status may be out of date (reachable nodes: %s)%s",
        v->problem, view_who_answers(v, names), fate);
}

struct json_object *view_problems(const struct view *v)
{
    struct json_object *list = json_object_new_array();

    if (!v->quorate && v->s->term == 0) { /* this node has never been in a cluster */
        const struct err *odd = v->shell != NULL ? shell_odd_quorum(v->shell) : NULL;

        view_put_problem(
            list, PROBLEM_NO_CLUSTER, v->cluster,
            odd != NULL
                ? odd->hint
                : "to create a new cluster from the nodes that are present: clusterctl cluster create",
            "no quorum: %s", v->problem);
    } else if (!v->quorate && v->shell != NULL && shell_is_removed(v->shell)) {
        view_put_problem(list, PROBLEM_NODE_REMOVED, v->cluster,
                         "to add this host again, run on a node of the cluster: clusterctl cluster join HOST",
                         "%s; this status is from before the removal", v->problem);
    } else if (!v->quorate) {
        report_no_quorum(v, list);
    } else if (state_awaits_upgrade(v->s)) {
        struct err why = ERR_INIT;

        (void)upgrade_describe_wait(v->s, &v->world, &why);
        view_put_problem(list, v->s->vms == 0 ? PROBLEM_CLUSTER_STARTING : PROBLEM_UPGRADE_INCOMPLETE,
                         v->cluster, why.hint, "%s", why.msg);
    }
    if (v->shell != NULL && shell_alarm(v->shell)[0] != '\0') {
        view_put_problem(list, PROBLEM_STATE_MISMATCH, v->cluster,
                         "on the node whose state differs, run: systemctl restart clusterd", "%s",
                         shell_alarm(v->shell));
    }
    report_unwritable_history(v, list);
    report_local_witness_access_problem(v, list);
    report_peers_not_reaching_witness(v, list);
    report_two_nodes_without_witness(v, list);
    view_spare_vote_problem(v, list);
    report_slow_failure_detection(v, list);
    report_unsafe_quorum_setting(v, list);
    report_large_packets(v, list);
    report_self_fencing(v, list);
    report_nodes_without_watchdog(v, list);
    report_disarmed_cluster(v, list);
    view_shutdown_problems(v, list);
    view_spare_problem(v, list);
    view_spare_zone_problem(v, list);
    report_mixed_versions(v, list);
    report_announced_defaults(v, list);
    report_nodes_unable_to_join(v, list);
    view_node_problems(v, list);
    view_zone_problems(v, list);
    report_duplicate_host_uuids(v, list);
    view_report_fence_problems(v, list);
    view_alert_problems(v, list);
    view_replica_problems(v, list);
    view_report_network_problems(v, list);
    view_add_cluster_address_problem(v, list);
    view_volume_problems(v, list);
    view_storage_problems(v, list);
    view_update_problem(v, list);
    view_stall_problems(v, list);
    view_image_problems(v, list);
    view_disk_owner_problems(v, list);
    view_backup_problems(v, list);
    view_uplink_problems(v, list);
    view_room_problem(v, list);
    report_vm_problems(v, list);
    view_restart_problems(v, list);
    view_rule_problems(v, list);
    return view_group_problems(v, list);
}
