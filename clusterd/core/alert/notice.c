/*
 * notice.c - turns an applied journal entry into a human-readable notice for the alerts.
 *
 * A notice depends on what changed in the state, not only on the entry's kind: for example, several kinds
 * of entry can report that a VM has stopped. notice_capture_baseline() therefore saves the relevant values
 * before the entry is applied, and notice_queue_for_changes() compares them afterwards.
 */
#include "core/alert/alert.h"
#include "core/defaults.h"
#include "core/fence/disk_fence.h"
#include "core/fence/verify.h"
#include "core/guest/crash.h"
#include "core/guest/hook.h"
#include "core/node/failure.h"
#include "core/vm/condition.h"
#include "core/vm/images.h"
#include "core/volume/host_storage.h"
#include "core/volume/lost_path.h"
#include "core/op/op.h"
#include "core/rolling/rolling.h"
#include "core/shutdown/shutdown.h"
#include "core/volume/luns.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static void set_notice(struct notice *n, uint32_t classes, bool is_good_news, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
static void set_notice(struct notice *n, uint32_t classes, bool is_good_news, const char *fmt, ...)
{
    va_list ap;

    n->classes |= classes;
    n->good = is_good_news;
    memset(n->text, 0, sizeof n->text);
    va_start(ap, fmt);
    (void)vsnprintf(n->text, sizeof n->text, fmt, ap);
    va_end(ap);
}

static void set_notice_node(const struct state *s, struct notice *n, uint32_t id)
{
    const struct node *node = state_node(s, id);

    if (node != NULL) {
        text_copy(n->node, sizeof n->node, node->name);
    }
}

static struct hash hash_backup_damage(const struct vm *vm)
{
    const char *text = vm != NULL ? vm->backup.damage : "";

    return hash_bytes((struct hash){0, 0}, text, strlen(text));
}

static struct hash hash_unstored_changes(const struct vm *vm)
{
    return hash_bytes((struct hash){0, 0}, vm->unstored, strlen(vm->unstored));
}

static const char *replica_shortcomings(const struct vm *vm)
{
    return vm->replica != NULL ? vm->replica->shortcomings : "";
}

/* Zero if none is open. */
static struct hash hash_shortcomings(const struct vm *vm, const char *list)
{
    const struct hash none = {0, 0};
    char names[SHORTCOMINGS_SIZE];

    shortcomings_name(list, vm->set.accept_shortcomings, names);
    return names[0] != '\0' ? hash_bytes(none, names, strlen(names)) : none;
}

static bool fence_device_is_failing(const struct state *s, const char *name)
{
    const struct fence_device *f = state_fence(s, name);

    return f != NULL && f->failing != 0;
}

/* ---- before the entry is applied ---- */

void notice_capture_baseline(const struct apply *a, struct notice_baseline *b)
{
    const struct event *e = a->e;
    const struct job *j = e->kind == EV_JOB_RESULT || (e->kind == EV_DEADLINE && e->num == DL_JOB)
                              ? state_job(a->s, e->id)
                              : NULL;
    const struct op *o = e->kind == EV_OP_END ? state_op(a->s, e->id) : NULL;
    const struct node *n = state_node(a->s, j != NULL ? j->to : e->node);
    const struct volume *v;
    const struct site *site;
    const struct vm *vm;

    b->wanted = a->s->alerts > 0;
    if (!b->wanted) {
        return;
    }
    memset(b, 0, sizeof *b);
    b->wanted = true;
    if (j != NULL) {
        b->job = *j;
    }
    text_copy(b->subject, sizeof b->subject, j != NULL ? j->subject : o != NULL ? o->subject : e->subject);
    if (n != NULL) {
        text_copy(b->node, sizeof b->node, n->name); /* copied, because the entry might remove the node */
        b->spent = fence_is_spent(a->s, n);
    }
    b->device_failing = fence_device_is_failing(a->s, b->subject);
    vm = state_vm(a->s, b->subject);
    b->op = vm != NULL ? vm->op : 0;
    b->end_ms = vm != NULL ? vm->end.time_ms : 0;
    b->backup_failed = vm != NULL && vm->backup.failed_ms != 0;
    b->backup_overdue = vm != NULL && vm->backup.overdue;
    b->backup_damage = hash_backup_damage(vm);
    if (vm != NULL) {
        b->backup_shortcomings = hash_shortcomings(vm, vm->backup.shortcomings);
        b->replica_shortcomings = hash_shortcomings(vm, replica_shortcomings(vm));
        b->unstored = hash_unstored_changes(vm);
    }
    v = state_volume(a->s, b->subject);
    b->broken = v != NULL && v->error[0] != '\0';
    b->lost = v != NULL ? v->lost : 0;
    site = state_site(a->s, b->subject);
    b->unproven = site != NULL ? site->unproven : 0;
    b->storage = e->kind == EV_NODE_STORAGE ? storage_health(a->s) : 0;
    b->luns = e->kind == EV_NODE_LUNS ? luns_describe_event(a->s, e, b->text, sizeof b->text) : 0;
    core_describe(a->s, e, b->text, sizeof b->text);
}

/* ---- after the entry is applied ---- */

/* Describes a lost node. If only clusterd is down, the notice is not urgent, because clusterd might be
 * restarting. */
static void fill_lost_node_notice(const struct apply *a, const struct node *node, struct notice *n)
{
    bool lost = node->state == NODE_UNCLEAN;

    text_copy(n->node, sizeof n->node, node->name);
    if (!lost) {
        set_notice(n, ALERT_NODE, false, "clusterd on node '%s' is not responding, but the host is still up",
                   node->name);
    } else {
        set_notice(
            n, ALERT_NODE | ALERT_PROBLEM, false, "node '%s' is lost%s", node->name,
            state_fences_of(a->s, node->id) == 0 ? " and has no fence device; its VMs cannot be recovered "
                                                   "until an operator confirms that the node is powered off"
            : !fence_node_has_verified_level(a->s, node->id) && node->armed_ms == 0
                ? " and has no verified fence device; its VMs cannot be recovered until an operator confirms "
                  "that the node is powered off"
                : "");
    }
}

static void fill_node_notice(const struct apply *a, const struct notice_baseline *b, struct notice *n)
{
    static const struct {
        enum event_kind kind;
        uint32_t class;
        const char *is;
    } rows[] = {
        {EV_NODE_UP, ALERT_NODE, "is up"},
        {EV_NODE_LEFT, ALERT_NODE, "left the cluster cleanly"},
        {EV_NODE_STOPPED, ALERT_NODE, "is unmanaged because its clusterd was stopped; its VMs keep running"},
        {EV_NODE_DRAINED, ALERT_NODE, "is drained"},
        {EV_NODE_ADDED, ALERT_NODE, "was added"},
        {EV_NODE_REMOVED, ALERT_NODE, "was removed"},
        {EV_NODE_DOWN, ALERT_FENCING, "was confirmed as powered off"},
        {EV_NODE_AWAITED, ALERT_NODE, "is lost; fencing is delayed to give the node time to rejoin"},
    };
    bool over = a->e->kind == EV_DEADLINE && a->e->num == DL_GRACE;
    const struct node *node = state_node(a->s, over ? (uint32_t)a->e->id : a->e->node);
    const struct op *o = a->e->kind == EV_OP_END ? state_op(a->s, a->e->id) : NULL;

    if (node != NULL && (over || a->e->kind == EV_NODE_LOST)) {
        fill_lost_node_notice(a, node, n);
    }
    if (node != NULL && a->e->kind == EV_NODE_UNSTEADY) {
        set_notice(n, ALERT_NODE | ALERT_PROBLEM, false, "node '%s' is unstable: it was lost repeatedly",
                   node->name);
    }
    if (o != NULL && o->kind == OP_WAKE && o->state == OPS_FAILED) {
        set_notice_node(a->s, n, o->node);
        set_notice(n, ALERT_NODE | ALERT_PROBLEM, false, "node '%s' could not be woken: %s", n->node,
                   o->error);
    }
    if (node != NULL && a->e->kind == EV_NODE_LIBVIRT) {
        set_notice(n, ALERT_NODE | ALERT_PROBLEM, node->libvirt.health == LIBVIRT_OK, "%s", b->text);
    }
    if (node != NULL && a->e->kind == EV_NODE_ISOLATED) {
        set_notice(n, ALERT_NODE | ALERT_PROBLEM, false, "%s", b->text);
    }
    if (a->e->kind == EV_SPLIT_KEPT) {
        set_notice_node(a->s, n, node_set_first(a->e->id));
        set_notice(n, ALERT_NODE | ALERT_PROBLEM, false,
                   "%.200s; users may be unable to reach their VMs; to restart what fits on the other nodes: "
                   "clusterctl node fence NODE",
                   b->text);
    }
    if (node != NULL && a->e->kind == EV_QUORUM_OUTAGE && a->e->subject[0] == '\0') {
        uint32_t class = a->s->level >= QUORUM_ALERT_LEVEL ? ALERT_QUORUM : 0;

        set_notice(n, ALERT_NODE | ALERT_PROBLEM | class, true, "%s", b->text);
    }
    if (node != NULL && a->e->kind == EV_NODE_SLOW_DISK) {
        set_notice(n, ALERT_NODE | ALERT_PROBLEM, !node->slow_disk, "%s", b->text);
    }
    if (node != NULL && a->e->kind == EV_NODE_START_TEST) {
        set_notice(n, ALERT_NODE | ALERT_PROBLEM, a->e->kvs == 0, "%s", b->text);
    }
    if (node != NULL && a->e->kind == EV_NODE_UPLINKS) {
        set_notice(n, ALERT_NODE | ALERT_PROBLEM, a->e->text == NULL, "%s", b->text);
    }
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (rows[i].kind == a->e->kind) {
            text_copy(n->node, sizeof n->node, node != NULL ? node->name : b->node);
            set_notice(n, rows[i].class, true, "node '%s' %s", n->node, rows[i].is);
        }
    }
}

/* Fills the notice for progress in a rolling update or a scheduled drain. These get notices because they
 * might run unattended. */
static void fill_rolling_update_or_drain_notice(const struct apply *a, const struct notice_baseline *b,
                                                struct notice *n)
{
    const struct event *e = a->e;
    bool due = e->kind == EV_DEADLINE && e->num == DL_SCHEDULE;
    const struct op *o = e->kind == EV_OP_END || due ? state_op(a->s, e->id) : NULL;

    if (e->kind == EV_ROLLING_STEP && (e->num == ROLLING_DRAIN || e->num == ROLLING_CHECK)) {
        set_notice(n, ALERT_NODE, true, "%s", b->text);
    } else if (e->kind == EV_ROLLING_STEP && e->num == ROLLING_BLOCKED) {
        set_notice(n, ALERT_NODE | ALERT_PROBLEM, false, "%s", b->text);
    } else if (o != NULL && (o->kind == OP_ROLLING || o->kind == OP_DRILL || o->at_ms != 0) &&
               o->state >= OPS_DONE) {
        bool failed = o->state == OPS_FAILED;

        set_notice_node(a->s, n, o->node);
        set_notice(n, ALERT_NODE | (failed ? ALERT_PROBLEM : 0), !failed, "the %s %s%s",
                   o->kind == OP_ROLLING  ? "rolling update"
                   : o->kind == OP_DRILL  ? "drill"
                   : o->kind == OP_RESUME ? "scheduled resume"
                                          : "scheduled drain",
                   failed ? "failed: " : "is ", failed ? o->error : op_state_key(o->state));
    }
}

static void fill_fence_device_notice(const struct apply *a, const struct notice_baseline *b, struct notice *n)
{
    const struct fence_device *f = state_fence(a->s, b->subject);
    bool is_query = a->e->kind == EV_FENCE_SEEN || b->job.kind == JOB_FENCE_STATUS || b->job.kind == JOB_KEY;

    if (!is_query || f == NULL || b->device_failing == (f->failing != 0)) {
        return;
    }
    if (f->failing == 0) {
        set_notice(n, ALERT_FENCING | ALERT_PROBLEM, true, "fence device '%s' works again", f->name);
        return;
    }
    set_notice_node(a->s, n, node_set_first(f->failing));
    set_notice(n, ALERT_FENCING | ALERT_PROBLEM, false,
               "fence device '%s' is failing, so it might not fence node '%s' when needed: %s", f->name,
               n->node, f->query_error);
}

/* A failed fence attempt is retried, so it is urgent only once all of the node's fence devices have
 * failed. */
static void fill_fence_notice(const struct apply *a, const struct notice_baseline *b, struct notice *n)
{
    const struct node *node = state_node(a->s, b->job.to);

    if (a->e->kind == EV_FENCE_REFUTED) {
        set_notice(
            n, ALERT_FENCING | ALERT_PROBLEM, false,
            "fence device '%s' reported OFF while node '%s' was running, so the device is no longer used to "
            "fence that node",
            a->e->subject, a->s->node[a->e->node].name);
    }
    if (b->job.kind != JOB_FENCE || node == NULL) {
        return;
    }
    text_copy(n->node, sizeof n->node, node->name);
    if (node->state == NODE_OFFLINE && node->fenced) {
        set_notice(n, ALERT_FENCING | ALERT_PROBLEM, true, "node '%s' was fenced and is powered off",
                   node->name);
    } else if (node->state == NODE_UNCLEAN) {
        set_notice(n, ALERT_FENCING | (!b->spent && fence_is_spent(a->s, node) ? ALERT_PROBLEM : 0), false,
                   node_is_disk_fenced(a->s, node->id)
                       ? "node '%s' is not powered off: %s"
                       : "node '%s' could not be fenced, so its VMs cannot be restarted on other nodes: %s",
                   node->name, node->error);
    }
}

/* Every way of declaring a node off gives the same kind of notice. A forced quorum has its own. */
static void fill_failure_notice(const struct apply *a, const struct notice_baseline *b, struct notice *n)
{
    for (uint32_t id = 1; id <= NODES_MAX && !LEGACY_BELOW(a->s, 10); id++) {
        const struct node *node = &a->s->node[id];

        if (node->failure.index == a->index && a->e->kind != EV_QUORUM_FORCED) {
            set_notice_node(a->s, n, id);
            set_notice(n, (node->failure.lasts ? ALERT_FENCING : ALERT_NODE) | ALERT_PROBLEM,
                       node->failure.lasts, "node '%s' %s", node->name,
                       failure_phrase(node->failure.by, false));
        }
    }
    if (a->e->kind == EV_OUTAGE_OVER) {
        set_notice(n, ALERT_PROBLEM, true, "%.100s: %.280s", b->text, a->e->why);
    }
}

/* Describes the outcome of a VM's finished operation. */
static void fill_vm_op_notice(const struct apply *a, struct vm *vm, const struct op *o, struct notice *n)
{
    bool down = vm->claims == 0 && vm->wanted == WANT_RUNNING;
    bool failed = o->state == OPS_FAILED || o->state == OPS_TIMED_OUT;

    set_notice_node(a->s, n, vm->claims ? vm->claim[0].node : o->to);
    text_copy(n->why, sizeof n->why, o->why);
    /* Retries will fail too, so mark only the first failure as urgent. */
    if (failed && down && o->kind == OP_START) {
        set_notice(n, ALERT_VM | (o->recovery && !vm->told_down ? ALERT_PROBLEM : 0), false,
                   "VM '%s' cannot be started: %s", vm->name, o->error);
        vm->told_down = vm->told_down || o->recovery;
    } else if (failed) {
        set_notice(n, ALERT_VM, false, "operation %s on VM '%s' failed: %s", op_row(o->kind)->word, vm->name,
                   o->error);
    } else if (o->state == OPS_DONE && o->kind == OP_START && vm->pending.fallback != FALLBACK_NONE) {
        set_notice(n, ALERT_VM | ALERT_PROBLEM, false,
                   "VM '%s' is running again on node '%s', but without its pending changes: %s%s%s", vm->name,
                   n->node, vm->pending.failure, o->warning[0] != '\0' ? "; " : "", o->warning);
    } else if (o->state == OPS_DONE && o->warning[0] != '\0' && o->kind != OP_START) {
        set_notice(n, ALERT_VM | ALERT_PROBLEM, false, "operation %s on VM '%s' is done, but %s",
                   op_row(o->kind)->word, vm->name, o->warning);
    } else if (o->state == OPS_DONE && o->warning[0] != '\0') {
        set_notice(n, ALERT_VM | ALERT_PROBLEM, false, "VM '%s' is running on node '%s', but %s", vm->name,
                   n->node, o->warning);
    } else if (o->state == OPS_DONE && o->kind == OP_START) {
        set_notice(n, ALERT_VM, true, "VM '%s' is running%s on node '%s'", vm->name,
                   o->recovery ? " again" : "", n->node);
    } else {
        set_notice(n, ALERT_VM, true, "operation %s on VM '%s' is %s", op_row(o->kind)->word, vm->name,
                   op_state_key(o->state));
    }
}

/* Describes the outcome of migrating the VMs of a `together` rule in one notice, instead of one for each
 * VM and attempt. */
static void fill_together_rule_migration_notice(const struct apply *a, const struct op *o, struct notice *n)
{
    set_notice_node(a->s, n, o->state == OPS_DONE ? o->to : o->from);
    text_copy(n->why, sizeof n->why, o->why);
    set_notice(
        n, ALERT_VM, o->state != OPS_FAILED, "operation %s on VM '%s' and its group (together rule) %s%s%s",
        op_row(o->kind)->word, o->subject, o->state == OPS_FAILED ? "failed" : "is ",
        o->state == OPS_FAILED ? ": " : op_state_key(o->state), o->state == OPS_FAILED ? o->error : "");
}

/* Describes the replication service's report on the VM's replica. The service reports only changes, so no
 * comparison with the earlier state is needed. */
static void fill_replica_notice(const struct event *e, const struct vm *vm, struct notice *n)
{
    const struct vm_replica *r = vm->replica;

    if (event_get(e, "shortcomings") != NULL && event_get(e, "state") == NULL) {
        return;
    }
    if (event_get(e, "proven") != NULL) {
        return; /* a successful daily test boot needs no notice */
    }
    if (r->taken_over) {
        bool planned = r->wish != 0;

        set_notice(n, ALERT_VM | (planned ? 0 : ALERT_PROBLEM), planned, "site '%s' has taken over VM '%s'",
                   r->site, vm->name);
    } else if (r->health == REPLICA_UNPROVEN) {
        set_notice(n, ALERT_VM | ALERT_PROBLEM, false,
                   "the test boot of the replica of VM '%s' at site '%s' failed: %s", vm->name, r->site,
                   r->text);
    } else if (r->health >= REPLICA_BEHIND) {
        set_notice(n, ALERT_VM | ALERT_PROBLEM, false,
                   "the replica of VM '%s' at site '%s' is not up to date: %s", vm->name, r->site, r->text);
    } else {
        set_notice(n, ALERT_VM, true, "replication of VM '%s' to site '%s' is working", vm->name, r->site);
    }
}

/* Reports when scheduled backups begin to fail, become overdue, or work again. Retries cause no notices. */
static void fill_backup_notice(const struct notice_baseline *b, const struct vm *vm, struct notice *n)
{
    bool failed = vm->backup.failed_ms != 0;

    if (failed && !b->backup_failed) {
        set_notice(n, ALERT_VM | ALERT_PROBLEM, false, "the scheduled backup of VM '%s' failed: %s", vm->name,
                   vm->backup.error);
    } else if (vm->backup.damage[0] != '\0' && !hash_eq(b->backup_damage, hash_backup_damage(vm))) {
        set_notice(n, ALERT_VM | ALERT_PROBLEM, false, "VM '%s' may lack recovery points, because %s",
                   vm->name, vm->backup.damage);
    } else if (vm->backup.overdue && !b->backup_overdue) {
        set_notice(n, ALERT_VM | ALERT_PROBLEM, false, "the scheduled backup of VM '%s' is overdue",
                   vm->name);
    } else if (!failed && !vm->backup.overdue && (b->backup_failed || b->backup_overdue)) {
        set_notice(n, ALERT_VM | ALERT_PROBLEM, true, "the backup of VM '%s' is up to date again", vm->name);
    }
}

/* Reports a change of the open shortcomings of a `copy`, after any bad news about the same entry. */
static void fill_shortcomings_notice(const struct vm *vm, const char *copy, const char *list,
                                     struct hash before, struct notice *n)
{
    char text[SHORTCOMINGS_SIZE], earlier[sizeof n->text];

    if (hash_eq(before, hash_shortcomings(vm, list))) {
        return;
    }
    text_copy(earlier, sizeof earlier, n->classes != 0 && !n->good ? n->text : "");
    shortcomings_describe(list, vm->set.accept_shortcomings, text);
    if (text[0] != '\0') {
        set_notice(n, ALERT_VM | ALERT_PROBLEM, false, "%s%sthe %s of VM '%s' has shortcomings: %s", earlier,
                   earlier[0] != '\0' ? "; " : "", copy, vm->name, text);
    } else if (earlier[0] == '\0') {
        set_notice(n, ALERT_VM | ALERT_PROBLEM, true,
                   "the shortcomings of the %s of VM '%s' are gone or accepted", copy, vm->name);
    }
}

static void fill_vm_notice(const struct apply *a, const struct notice_baseline *b, struct notice *n)
{
    struct vm *vm = state_vm(a->s, b->subject);
    const struct op *o = vm != NULL && b->op != 0 ? state_op(a->s, b->op) : NULL,
                    *whole = a->e->kind == EV_OP_END ? state_op(a->s, a->e->id) : NULL;
    struct image_entry lost;
    char why[TEXT_SIZE];

    if (whole != NULL && whole->kind == OP_TOGETHER && whole->state >= OPS_DONE) {
        fill_together_rule_migration_notice(a, whole, n);
        return;
    }
    if (vm == NULL) {
        return;
    }
    if (a->e->kind == EV_VM_READINESS) {
        set_notice_node(a->s, n, vm->owner);
        set_notice(n, ALERT_VM | ALERT_PROBLEM, a->e->num == 0, "%s", b->text);
    } else if (a->e->kind == EV_VM_DOWN) {
        set_notice_node(a->s, n, vm->owner);
        set_notice(n, ALERT_VM | ALERT_PROBLEM, false, "VM '%s' is down and cannot be started: %s", vm->name,
                   a->e->why);
    } else if (a->e->kind == EV_VM_GUEST && vm->guest == GUEST_HANGS) {
        set_notice_node(a->s, n, a->e->node);
        set_notice(n, ALERT_VM | ALERT_PROBLEM, false, "the guest OS of VM '%s' is hung%s%s", vm->name,
                   a->e->text ? ": " : "", a->e->text ? a->e->text : "");
    } else if (a->e->kind == EV_GUEST_FAILURE && guest_failure_is_new(a->e, vm)) {
        set_notice(n, ALERT_VM | ALERT_PROBLEM, false, "%s", b->text);
    } else if (a->e->kind == EV_VM_CONDITION && vm_is_frozen(vm)) {
        set_notice_node(a->s, n, a->e->node);
        set_notice(n, ALERT_VM | ALERT_PROBLEM, false, "VM '%s' is not responding: %s", vm->name,
                   condition_text(vm->condition));
    } else if (a->e->kind == EV_VM_CHECK && vm->check.state == CHECK_FAILED) {
        set_notice_node(a->s, n, a->e->node);
        set_notice(n, ALERT_VM | ALERT_PROBLEM, false, "the application check of VM '%s' has failed: %s",
                   vm->name, vm->check.answer);
    } else if (a->e->kind == EV_HOOK_RESULT && a->e->num != HOOK_PASSED && vm->hook.failure[0] != '\0') {
        set_notice_node(a->s, n, a->e->node);
        set_notice(n, ALERT_VM | ALERT_PROBLEM, false, "%s", b->text);
    } else if (a->e->kind == EV_VM_IMAGES && vm_holds_last_copy_of_image(a->s, vm, &lost) &&
               last_copy_describe_data_loss_risk(a->s, vm, why, n->why)) {
        set_notice_node(a->s, n, a->e->node);
        set_notice(n, ALERT_VM | ALERT_PROBLEM, false,
                   "VM '%s' will lose all data on disk %s when it stops: %s", vm->name, lost.target, why);
    } else if (vm->unstored[0] != '\0' && !hash_eq(b->unstored, hash_unstored_changes(vm))) {
        set_notice_node(a->s, n, a->e->node);
        set_notice(n, ALERT_VM | ALERT_PROBLEM, false, "%s", b->text);
    } else if (a->e->kind == EV_CMD_REPLICA_REPORT) {
        fill_replica_notice(a->e, vm, n);
    } else if (a->e->kind == EV_CMD_BACKUP_REPORT) {
        fill_backup_notice(b, vm, n);
    } else if (vm->end.time_ms != 0 && vm->end.time_ms != b->end_ms) {
        bool missed = vm->wanted == WANT_RUNNING;

        set_notice_node(a->s, n, vm->end.node);
        set_notice(n, ALERT_VM | (missed ? ALERT_PROBLEM : 0), !missed,
                   "VM '%s' stopped on node '%s' without a request from the cluster%s%s%s", vm->name, n->node,
                   vm->end.text[0] ? ": " : "", vm->end.text,
                   missed && !vm_comes_back(vm) ? "; the VM will not be restarted automatically" : "");
    } else if (o != NULL && o->state >= OPS_DONE && !op_is_part_of_group_migration(a->s, o)) {
        fill_vm_op_notice(a, vm, o, n);
    }
    fill_shortcomings_notice(vm, "last backup", vm->backup.shortcomings, b->backup_shortcomings, n);
    fill_shortcomings_notice(vm, "replica", replica_shortcomings(vm), b->replica_shortcomings, n);
}

/* Describes a node that has lost or regained access to a volume (D8). */
static void fill_storage_loss_notice(const struct apply *a, const struct notice_baseline *b,
                                     const struct volume *v, struct notice *n)
{
    node_set changed = v->lost ^ b->lost;
    uint32_t node = (uint32_t)__builtin_ctzll(changed) + 1;
    char what[TEXT_SIZE];

    set_notice_node(a->s, n, node);
    if ((v->lost & changed) != 0) {
        loss_describe_affected_vms(a->s, v, node, what);
        set_notice(n, ALERT_VOLUME | ALERT_PROBLEM, false, "node '%s' has lost access to volume '%s'; %s%s%s",
                   n->node, v->name, what, v->error[0] ? "; " : "", v->error);
    } else {
        set_notice(n, ALERT_VOLUME | ALERT_PROBLEM, true, "node '%s' has regained access to volume '%s'",
                   n->node, v->name);
    }
}

static void fill_volume_notice(const struct apply *a, const struct notice_baseline *b, struct notice *n)
{
    const struct volume *v = state_volume(a->s, b->subject);

    if (b->luns != LUN_NEWS_NONE) {
        set_notice(n, ALERT_VOLUME | ALERT_PROBLEM, b->luns == LUN_NEWS_REGAINED, "%s", b->text);
    } else if (v != NULL && v->lost != b->lost) {
        fill_storage_loss_notice(a, b, v, n);
    } else if (v != NULL && b->broken != (v->error[0] != '\0')) {
        set_notice_node(a->s, n, a->e->node);
        set_notice(n, ALERT_VOLUME | (b->broken ? 0 : ALERT_PROBLEM), b->broken, "volume '%s'%s%s", v->name,
                   b->broken ? " is working again" : ": ", v->error);
    }
}

/* Several nodes report the same storage, so only a change of their combined findings causes a notice. */
static void fill_storage_health_notice(const struct apply *a, const struct notice_baseline *b,
                                       struct notice *n)
{
    unsigned now = a->e->kind == EV_NODE_STORAGE ? storage_health(a->s) : 0, added = now & ~b->storage;
    enum storage_finding worst;

    if (now == b->storage) {
        return;
    }
    if (now == 0) {
        set_notice(n, ALERT_VOLUME | ALERT_PROBLEM, true, "the storage is healthy again");
        return;
    }
    worst = (enum storage_finding)__builtin_ctz(added != 0 ? added : now);
    set_notice(n, ALERT_VOLUME | ALERT_PROBLEM, false, "%s: %s", storage_health_text(worst),
               storage_first_reporter(a->s, worst)->storage.report.finding[worst]);
}

/* Reports that more of a site's replicas fail their test boot than before, or that all pass again. */
static void fill_site_notice(const struct apply *a, const struct notice_baseline *b, struct notice *n)
{
    const struct site *site = a->e->kind == EV_CMD_SITE_REPORT ? state_site(a->s, b->subject) : NULL;

    if (site != NULL && site->unproven > b->unproven) {
        set_notice(n, ALERT_VM | ALERT_PROBLEM, false,
                   "a replica received from site '%s' failed its test boot: %s", site->name,
                   site->unproven_text);
    } else if (site != NULL && site->unproven == 0 && b->unproven > 0) {
        set_notice(n, ALERT_VM, true, "all replicas received from site '%s' passed their test boot",
                   site->name);
    }
}

static void fill_quorum_notice(const struct apply *a, const struct notice_baseline *b, struct notice *n)
{
    if (a->e->kind == EV_QUORUM_FORCED) {
        set_notice(n, ALERT_QUORUM | ALERT_PROBLEM, false, "%s", b->text);
    } else if (a->e->kind == EV_OPEN) {
        set_notice_node(a->s, n, a->e->origin);
        set_notice(n, ALERT_QUORUM, true, "node '%s' is now the cluster coordinator", n->node);
    }
}

static void fill_defaults_notice(const struct apply *a, const struct notice_baseline *b, struct notice *n)
{
    char new_values[TEXT_SIZE], old_values[TEXT_SIZE];

    if (a->e->kind == EV_DEFAULTS) {
        set_notice(n, ALERT_PROBLEM, true, "%s", b->text);
    } else if (event_raises_level(a->e->kind) && defaults_are_announced(a->s)) {
        defaults_list_new_values(a->s, new_values);
        defaults_list_old_values(a->s, old_values);
        set_notice(n, ALERT_PROBLEM, false,
                   "in 24 hours, new defaults apply: %s; to keep the old values: clusterctl option set %s",
                   new_values, old_values);
    }
}

/* Entries about alerts cause no notices, because each delivery would otherwise trigger another one. */
static bool is_about_alerts(const struct event *e, const struct notice_baseline *b)
{
    bool job = b->job.kind == JOB_ALERT || (e->kind == EV_JOB && e->num == JOB_ALERT);
    bool deadline = e->kind == EV_DEADLINE && e->num == DL_ALERT;
    bool command =
        e->kind == EV_CMD_ALERT_ADD || e->kind == EV_CMD_ALERT_REMOVE || e->kind == EV_CMD_ALERT_TEST;

    return job || deadline || command;
}

int notice_queue_for_changes(struct apply *a, const struct notice_baseline *b)
{
    struct notice n = {.index = a->index, .time_ms = a->e->time_ms, .event = a->e->kind};

    if (!b->wanted || is_about_alerts(a->e, b)) {
        return 0;
    }
    outage_track_recoveries(a, state_vm(a->s, b->subject));
    text_copy(n.subject, sizeof n.subject, b->subject);
    text_copy(n.node, sizeof n.node, b->node);
    text_copy(n.text, sizeof n.text, b->text);
    text_copy(n.why, sizeof n.why, a->e->why);
    fill_node_notice(a, b, &n);
    fill_rolling_update_or_drain_notice(a, b, &n);
    fill_fence_device_notice(a, b, &n);
    fill_fence_notice(a, b, &n);
    fill_failure_notice(a, b, &n);
    fill_volume_notice(a, b, &n);
    fill_storage_health_notice(a, b, &n);
    fill_vm_notice(a, b, &n);
    fill_site_notice(a, b, &n);
    fill_quorum_notice(a, b, &n);
    fill_defaults_notice(a, b, &n);
    shutdown_filter_notice(a, state_op(a->s, b->op), &n);
    return notice_add(a, &n);
}
