/* view_problem.c - what is wrong, and what to do about it. view_problem_node.c has that of nodes,
 * view_problem_volume.c that of volumes. */
#include "service/view_fence.h"
#include "service/view_impl.h"
#include "service/view_network.h"

#include <stdio.h>
#include <string.h>

/* The journal's own space is reserved, so a full disk shows here first. */
static void trail_problem(const struct view *v, struct json_object *list)
{
    const char *why = v->shell != NULL ? shell_trail_error(v->shell) : NULL;

    if (why != NULL) {
        view_put_problem(list, v->cluster,
                         "make room on this host's disk, or mend it: see the log of clusterd",
                         "what happens is not recorded on this node: %s", why);
    }
}

/* A12: each node reaches it by itself, so each tells of its own way there. */
static void witness_problem(const struct view *v, struct json_object *list)
{
    struct journal_witness_status status;
    struct err err;

    if (v->shell == NULL || !shell_witness(v->shell, &status, &err)) {
        return;
    }
    if (err.rc == 0 && status.slow_ms != 0) {
        view_put_problem(
            list, v->cluster, "look at its storage, and at the way to it",
            "the witness is slow: an answer takes %.1f s, and a node that is left alone waits for "
            "several before it goes on",
            (double)status.slow_ms / 1e3);
    } else if (err.rc != 0) {
        view_put_problem(
            list, v->cluster,
            err.hint[0] != '\0' ? err.hint
                                : "look at its storage; or put it elsewhere: clusterctl quorum witness "
                                  "remove, then add",
            "the witness cannot be used from this node, which has to do without its vote: %s", err.msg);
    }
}

/* A12: of the others this node sees that they do not write there. */
static void far_problem(const struct view *v, struct json_object *list)
{
    node_set far = view_far_from_witness(v);
    char names[400];

    if (far != 0) {
        view_put_problem(
            list, v->cluster, "clusterctl status says there why",
            "the witness is not reached from %s, which would have no quorum without the other nodes",
            view_names_text(v, far, names, sizeof names));
    }
}

/* Better told now than when one of two hosts has crashed. */
static void lone_vote_problem(const struct view *v, struct json_object *list)
{
    char text[200], hint[NAME_SIZE + 64];

    if (v->quorate && v->s->volumes > 0 && view_witness_advice(v, text, sizeof text, hint, sizeof hint) &&
        strncmp(text, "two ", 4) == 0) {
        view_put_problem(list, v->cluster, hint, "%s", text);
    }
}

/* S2, L1: corosync's default times grow with the cluster. */
static void slow_ring_problem(const struct view *v, struct json_object *list)
{
    uint32_t ms = v->shell != NULL ? shell_slow_ring_ms(v->shell) : 0;

    if (ms != 0) {
        view_put_problem(
            list, v->cluster,
            "set token and token_coefficient in each node's corosync.conf, then: corosync-cfgtool -R",
            "corosync needs up to %u s to take a dead host out of its ring: until then nothing of it "
            "starts elsewhere, and a node without quorum ends its VMs later than no_quorum_timeout_ms says",
            (ms + 999) / 1000);
    }
}

/* S2, W5 */
static void vms_end_problem(const struct view *v, struct json_object *list)
{
    const char *what = v->shell != NULL && !v->quorate ? shell_vms_end(v->shell) : NULL;

    if (what != NULL) {
        view_put_problem(list, v->cluster, "mend its way to the other nodes",
                         "this node has heard no majority for too long: %s", what);
    }
}

/* W5: without a watchdog that the others rely on, nothing would reset the host. */
static void unwatched_problem(const struct view *v, struct json_object *list)
{
    node_set without = 0;
    char names[400];

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(v->s, id);

        without |= n != NULL && n->state == NODE_ONLINE && n->armed_ms == 0 ? NODE_BIT(id) : 0;
    }
    if (v->s->opt.no_quorum == NO_QUORUM_RESET && v->s->disarm.index == 0 && without != 0) {
        view_put_problem(
            list, v->cluster,
            "name its watchdog in /etc/clusterd/clusterd.conf; or: clusterctl option set "
            "no_quorum=stop",
            "no_quorum is reset, and no watchdog is in use on %s: without quorum its VMs are shut "
            "down instead",
            view_names_text(v, without, names, sizeof names));
    }
}

/* A10: the cluster counts its own votes as well, so it goes on. */
static void odd_quorum_problem(const struct view *v, struct json_object *list)
{
    const struct err *odd = v->shell != NULL ? shell_odd_quorum(v->shell) : NULL;

    if (odd != NULL && v->s->term != 0) {
        view_put_problem(
            list, v->cluster,
            "take it out of corosync.conf on every node, then drain, restart corosync and undrain one after "
            "the other",
            "corosync's quorum is not the majority of the nodes: %s", odd->msg);
    }
}

/* N4. */
static void disarmed_problem(const struct view *v, struct json_object *list)
{
    const struct disarm *p = &v->s->disarm;
    char until[32] = "", since[32] = "?";

    if (p->index == 0) {
        return;
    }
    (void)view_local_time(p->since_ms, since);
    if (p->ms != 0) {
        (void)view_local_time(p->since_ms + p->ms, until);
    }
    view_put_problem(
        list, v->cluster, "clusterctl arm",
        "high availability is paused by %s since %s%s%s: nothing is fenced or started again by itself",
        p->by[0] ? p->by : "root", since, until[0] ? ", until " : "", until);
}

/* A13: some nodes can do more than the cluster uses, because others cannot yet. */
static void level_problem(const struct view *v, struct json_object *list)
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
    if (newest > v->s->level && old != 0) {
        view_put_problem(list, v->cluster, "install the new version there: the level rises by itself then",
                         "the cluster uses feature level %u of %u: an older version runs on %s", v->s->level,
                         newest, view_names_text(v, old, names, sizeof names));
    }
}

static bool is_leaving(const struct view *v, const struct vm *vm)
{
    const struct node *owner = state_node(v->s, vm->owner);

    return owner != NULL && owner->mode == MODE_DRAINING;
}

/* It is not as it is wanted, and nothing is under way. What is on a lost node is that node's problem. */
static bool is_amiss(const struct view *v, const struct vm *vm)
{
    const char *state = vm_state_key(v->s, vm);

    return vm->op == 0 && vm->job == 0 && strcmp(state, "unknown") != 0 && !view_start_is_refused(vm) &&
           (is_leaving(v, vm) ||
            (vm->wanted == WANT_RUNNING && !vm->suspended && strcmp(state, "running") != 0));
}

/* One that gets there by itself at once has no reason, and is no problem. */
static void amiss_problem(const struct view *v, struct waits *waits, const struct vm *vm,
                          struct json_object *list)
{
    const char *why = core_waits_of(waits, vm);
    char hint[160];

    if (why[0] != '\0' || vm->error[0] != '\0') {
        (void)snprintf(hint, sizeof hint, "clusterctl explain vm %s", vm->name);
        view_put_problem(list, vm->name, hint, "VM '%s' is %s%s: %s", vm->name, vm_state_key(v->s, vm),
                         is_leaving(v, vm) ? ", and cannot leave its node" : "",
                         why[0] != '\0' ? why : vm->error);
    }
}

/* Better told now than when its host is to be drained, or is lost. */
static bool is_bound(const struct view *v, const struct vm *vm)
{
    node_set to;

    return vm->fixed[0] != '\0' || (vm_is_tied(v->s, vm, &to, NULL) && !view_image_is_deleted(vm));
}

static void bound_problem(const struct view *v, const struct vm *vm, struct json_object *list)
{
    char why[TEXT_SIZE], names[400];
    node_set to;

    if (vm_is_tied(v->s, vm, &to, why)) {
        view_put_problem(list, vm->name,
                         vm->disk_only_on != 0 ? "while it runs, bring it back to a volume: virsh blockcopy "
                                                 "--pivot, or for a snapshot virsh blockcommit --pivot"
                         : vm_device(v->s, vm) != NULL
                             ? "connect the same storage to each host; clusterctl vm start VM "
                               "--node NODE says which disk is meant"
                             : "give each host the same; a file or a folder can be on a volume instead",
                         "VM '%s' can run on %s%s: %s", vm->name,
                         to != 0 ? view_names_text(v, to, names, sizeof names) : "no node",
                         to != 0 ? " only" : "", why);
    }
    if (vm->fixed[0] != '\0') {
        view_put_problem(list, vm->name,
                         "a drain leaves it there; with --blocked shutdown it ends it, to start it elsewhere",
                         "VM '%s' can neither move live nor be saved: %s", vm->name, vm->fixed);
    }
}

static void restart_problem(const struct vm *vm, struct json_object *list)
{
    char hint[2 * NAME_SIZE + 80];

    (void)snprintf(hint, sizeof hint,
                   "when it suits its users: clusterctl vm stop %s; clusterctl vm start %s", vm->name,
                   vm->name);
    view_put_problem(list, vm->name, hint, "VM '%s' needs a restart: %s%s", vm->name, vm->restart,
                     vm->stuck_live ? "; it does not move live before that" : "");
}

static void guest_problem(const struct vm *vm, struct json_object *list)
{
    char hint[2 * NAME_SIZE + 100], since[32] = "?";

    (void)view_local_time(vm->guest_ms, since);
    (void)snprintf(
        hint, sizeof hint,
        "look at its console; clusterctl vm reset %s resets it, and vm set %s on_hang=reset each time",
        vm->name, vm->name);
    view_put_problem(list, vm->name, hint, "the guest of VM '%s' hangs since %s", vm->name, since);
}

static void vm_problems(const struct view *v, struct json_object *list)
{
    size_t most = json_object_array_length(list) + VM_PROBLEMS_MAX;
    struct waits *waits = core_waits_new(v->s, &v->world);
    unsigned more = 0;

    for (unsigned i = 0; i < v->s->vms; i++) {
        const struct vm *vm = v->s->vm[i];
        bool amiss = is_amiss(v, vm), bound = is_bound(v, vm), restart = vm->restart[0] != '\0';
        bool hangs = vm->guest == GUEST_HANGS;

        if (json_object_array_length(list) >= most) {
            more += amiss || bound || restart || hangs;
            continue;
        }
        if (amiss) {
            amiss_problem(v, waits, vm, list);
        }
        if (bound) {
            bound_problem(v, vm, list);
        }
        if (restart) {
            restart_problem(vm, list);
        }
        if (hangs) {
            guest_problem(vm, list);
        }
    }
    core_waits_free(waits);
    if (more > 0) {
        view_put_problem(list, v->cluster,
                         "clusterctl vm list shows them, clusterctl explain vm NAME says why",
                         "%u more VMs are not as they should be", more);
    }
}

/* Some node is not there yet. */
static bool incomplete(const struct state *s)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (state_node(s, id) != NULL && state_node(s, id)->state != NODE_ONLINE) {
            return true;
        }
    }
    return false;
}

/* A daemon that is here and takes no part, though a node of that name may be shown as offline, or none at
 * all. */
static void stranger_problems(const struct view *v, struct json_object *list)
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
                list, name,
                "on the node whose cluster is to be given up, with all that was configured there: "
                "systemctl stop clusterd, move /var/lib/clusterd/clusterd.* away, systemctl start "
                "clusterd; if the other cluster does not know it: clusterctl node add",
                "%s belongs to another cluster, and this one does not listen to it", name);
        } else if (refusal != NULL && (n == NULL || (n->state != NODE_ONLINE && n->state != NODE_JOINING))) {
            view_put_problem(list, name, refusal->hint, "%s cannot join: %s", name, refusal->msg);
        }
    }
}

struct json_object *view_problems(const struct view *v)
{
    struct json_object *list = json_object_new_array();
    char names[400];

    if (!v->quorate && v->s->term == 0) { /* it knows of no cluster at all */
        const struct err *odd = v->shell != NULL ? shell_odd_quorum(v->shell) : NULL;

        view_put_problem(list, v->cluster,
                         odd != NULL ? odd->hint
                                     : "clusterctl cluster create begins one with the nodes that are here",
                         "no quorum: %s", v->problem);
    } else if (!v->quorate && v->shell != NULL && shell_is_removed(v->shell)) {
        view_put_problem(list, v->cluster, "clusterctl cluster join, on one of its nodes, takes it in again",
                         "%s; what is shown here is as it was then", v->problem);
    } else if (!v->quorate) {
        view_put_problem(
            list, v->cluster,
            v->world.present == 0 ? "look at this host: systemctl status corosync"
                                  : "clusterctl quorum shows the votes",
            "no quorum: %s; commands are refused, and what is shown here may be old: only %s answers",
            v->problem, view_who_answers(v, names));
    } else if (v->s->startup && v->s->level < 2 && incomplete(v->s)) { /* else: absent_problem() */
        view_put_problem(list, v->cluster, NULL,
                         "the cluster has just started: absent nodes get time to come");
    }
    if (v->shell != NULL && shell_alarm(v->shell)[0] != '\0') {
        view_put_problem(list, v->cluster, "restart clusterd on the node that is wrong", "%s",
                         shell_alarm(v->shell));
    }
    trail_problem(v, list);
    witness_problem(v, list);
    far_problem(v, list);
    lone_vote_problem(v, list);
    slow_ring_problem(v, list);
    odd_quorum_problem(v, list);
    vms_end_problem(v, list);
    unwatched_problem(v, list);
    disarmed_problem(v, list);
    view_spare_problem(v, list);
    level_problem(v, list);
    stranger_problems(v, list);
    view_node_problems(v, list);
    view_fence_problems(v, list);
    view_alert_problems(v, list);
    view_replica_problems(v, list);
    view_network_problems(v, list);
    view_volume_problems(v, list);
    view_stall_problems(v, list);
    view_image_problems(v, list);
    vm_problems(v, list);
    return list;
}
