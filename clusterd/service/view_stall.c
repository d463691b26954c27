/*
 * view_stall.c - reports operations that make no progress, and what a cancelled operation still waits for
 * (L2).
 */
#include "common/clock.h"
#include "core/vm/condition.h"
#include "service/view_impl.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/units.h"
#include "core/op/cancel.h"
#include "shell/base/progress.h"

#define JOB_STALL_MS  60000  /* time without progress until a running job counts as stalled */
#define WAIT_STALL_MS 300000 /* time without progress until an operation with no VM job is stalled */
#define SILENT_MIB_S  50     /* assumed MiB/s of a save or restore, which reports no progress */
#define STALLS_MAX    20     /* maximum number of stalls listed; the rest are only counted */

static int64_t later_time(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static const struct job *job_of_operation(const struct state *s, const struct op *op)
{
    for (unsigned i = 0; i < s->jobs; i++) {
        if (s->job[i].op == op->id) {
            return &s->job[i];
        }
    }
    return NULL;
}

static const char *job_node_name(const struct state *s, const struct job *j)
{
    const struct node *n = state_node(s, j->node);

    return n != NULL ? n->name : "?";
}

static void get_deadline_duration_if_matching(void *wanted_deadline, const struct deadline *d)
{
    struct deadline *wanted = wanted_deadline;

    if (d->kind == wanted->kind && d->id == wanted->id) {
        wanted->ms = d->ms;
    }
}

/* Formats when the coordinator will time the job out: "by 12:00:00", or "within 40 s" if the job's start
 * time is not recorded. */
static void format_job_deadline(const struct state *s, const struct op *op, const struct job *j, char out[48])
{
    struct deadline d = {.kind = DL_JOB, .id = j->id, .ms = j->timeout_ms};
    char at[32];

    core_deadlines(s, get_deadline_duration_if_matching, &d);
    if (op->job_ms != 0 && view_local_time(op->job_ms + d.ms, at)) {
        (void)snprintf(out, 48, "by %s", at);
    } else {
        (void)snprintf(out, 48, "within %s", duration_text(d.ms).text);
    }
}

/* Returns why `ops cancel` does not interrupt the job, or NULL if it does. */
static const char *why_not_interruptible(const struct view *v, const struct op *op, const struct job *j)
{
    static const char *const why[] = {
        [CANCEL_INTERRUPTS] = NULL,
        [CANCEL_AWAITS_STEP] = "it cannot be safely stopped halfway",
        [CANCEL_AWAITS_SHUTDOWN] = "the guest was already asked to shut down",
        [CANCEL_AWAITS_MEMORY] = "that node may have the only copy of the VM's memory",
        [CANCEL_AWAITS_POST_COPY] = ("the VM already runs on the target node and would crash without the "
                                     "memory that is still on the source node")};
    bool post_copy = j->kind == JOB_MIGRATE && v->shell != NULL &&
                     progress_is_post_copy(shell_progress_live(v->shell, op->id));

    return why[post_copy ? CANCEL_AWAITS_POST_COPY : cancel_effect_on_job(v->s, j)];
}

/* ---- cancelled operations ---- */

static unsigned count_unfinished_child_ops(const struct state *s, const struct op *op,
                                           int64_t *last_child_end_ms)
{
    unsigned n = 0;

    for (unsigned i = 0; i < s->ops && op_row(op->kind)->subject != OF_VM; i++) {
        if (s->op[i].parent == op->id) {
            n += s->op[i].state < OPS_DONE;
            *last_child_end_ms = later_time(*last_child_end_ms, s->op[i].ended_ms);
        }
    }
    return n;
}

void view_put_cancelling(const struct view *v, const struct op *op, struct json_object *o)
{
    const struct job *j = op->cancel ? job_of_operation(v->s, op) : NULL;
    const char *why = j != NULL ? why_not_interruptible(v, op, j) : NULL;
    int64_t unused = 0;
    unsigned parts = op->cancel ? count_unfinished_child_ops(v->s, op, &unused) : 0;
    char text[TEXT_SIZE], end[48];

    if (why != NULL) {
        format_job_deadline(v->s, op, j, end);
        (void)snprintf(
            text, sizeof text,
            "step '%s' on node '%s' cannot be interrupted, because %s; it will finish or time out %s",
            job_row(j->kind)->word, job_node_name(v->s, j), why, end);
    } else if (j != NULL) {
        (void)snprintf(text, sizeof text, "step '%s' on node '%s' is being interrupted%s",
                       job_row(j->kind)->word, job_node_name(v->s, j),
                       j->kind == JOB_STOP ? "; the guest may still shut down" : "");
    } else if (parts != 0) {
        (void)snprintf(text, sizeof text,
                       "%u of its sub-operations %s still in progress; to list them: clusterctl ops list",
                       parts, parts == 1 ? "is" : "are");
    } else {
        return;
    }
    view_put_text(o, "cancelling", text);
}

/* ---- stalled operations ---- */

/* Times that are computed once per search for stalled operations, and used for each operation. */
struct scan {
    int64_t now_ms;
    int64_t turn_ms; /* since when no other work can explain that an operation is still queued */
};

static struct scan begin_stall_scan(const struct state *s)
{
    struct scan scan = {.now_ms = realtime_ms()};

    for (unsigned i = 0; i < s->ops; i++) {
        scan.turn_ms = later_time(scan.turn_ms, s->op[i].ended_ms);
    }
    for (unsigned i = 0; i < s->jobs; i++) {
        if (job_row(s->job[i].kind)->subject == OF_VM) {
            scan.turn_ms = scan.now_ms;
        }
    }
    return scan;
}

/* Returns how long a job may report no progress before it counts as stalled. */
static int64_t stall_threshold_ms(const struct state *s, const struct job *j)
{
    const struct vm *vm = state_vm(s, j->subject);

    if (j->kind == JOB_STOP && (j->flags & EVF_FORCE) == 0) {
        return later_time(JOB_STALL_MS, j->timeout_ms); /* a shutdown may use its whole timeout */
    }
    if (vm != NULL && (j->kind == JOB_SAVE || j->kind == JOB_RESTORE)) {
        return JOB_STALL_MS + (int64_t)(vm->memory_mib * 1000 / SILENT_MIB_S);
    }
    return JOB_STALL_MS;
}

/* Returns the time of the operation's last progress if it is stalled, otherwise 0. */
static int64_t stalled_since(const struct view *v, const struct scan *scan, const struct op *op)
{
    int64_t since = later_time(op->started_ms, op->job_ms), patience = WAIT_STALL_MS;
    const struct job *j;

    if (op->state >= OPS_DONE || op_is_scheduled(op) || since == 0 || scan->now_ms - since < JOB_STALL_MS) {
        return 0;
    }
    /* Stalls of these kinds of operation are reported as separate problems, with better hints. */
    if (op->kind == OP_DRAIN || op->kind == OP_FENCE || op->kind == OP_NODE_ADD || op->kind == OP_ROLLING ||
        op->kind == OP_DRILL || op->kind == OP_WAKE) {
        return 0;
    }
    /* A conversion by virt-v2v, for example, reports no fraction and has its own deadline. */
    if (op->kind == OP_CREATE && op->state == OPS_RUNNING && v->shell != NULL &&
        (shell_progress(v->shell, op->id) < 0 || shell_progress(v->shell, op->id) >= 1)) {
        return 0;
    }
    if (op_row(op->kind)->subject == OF_VM && state_vm(v->s, op->subject) != NULL &&
        vm_is_frozen(state_vm(v->s, op->subject))) {
        return 0; /* the freeze is reported instead */
    }
    if (count_unfinished_child_ops(v->s, op, &since) != 0) {
        return 0;
    }
    j = op->state == OPS_RUNNING ? job_of_operation(v->s, op) : NULL;
    if (j != NULL && op_row(op->kind)->subject == OF_VM) {
        patience = stall_threshold_ms(v->s, j);
    }
    if (op->state == OPS_QUEUED) {
        since = later_time(since, scan->turn_ms);
    } else if (v->shell != NULL) {
        since = later_time(since, shell_progress_time(v->shell, op->id));
    }
    return scan->now_ms - since > patience ? since : 0;
}

unsigned view_stalls(const struct view *v)
{
    struct scan scan = begin_stall_scan(v->s);
    unsigned n = 0;

    for (unsigned i = 0; i < v->s->ops && v->quorate; i++) {
        n += stalled_since(v, &scan, &v->s->op[i]) != 0;
    }
    return n;
}

/* Formats the detail of a stall: the running step, the reason for waiting, or "". */
static void describe_stall(const struct view *v, const struct op *op, const struct job *j,
                           char out[TEXT_SIZE])
{
    const struct vm *vm = op_row(op->kind)->subject == OF_VM ? state_vm(v->s, op->subject) : NULL;
    char end[48];

    out[0] = '\0';
    if (j != NULL && job_row(j->kind)->time == TIME_COPY) { /* omit a copy's deadline, which is days away */
        (void)snprintf(out, TEXT_SIZE, ": step '%s' on node '%s' is not copying any data",
                       job_row(j->kind)->word, job_node_name(v->s, j));
    } else if (j != NULL) {
        format_job_deadline(v->s, op, j, end);
        (void)snprintf(out, TEXT_SIZE, ": step '%s' on node '%s' has not finished; it will time out %s",
                       job_row(j->kind)->word, job_node_name(v->s, j), end);
    } else if (vm != NULL) {
        struct waits *waits = core_waits_new(v->s, &v->world);
        const char *why = core_waits_of(waits, vm);

        (void)snprintf(out, TEXT_SIZE, "%s%s", why[0] != '\0' ? ": " : "", why);
        core_waits_free(waits);
    }
}

static void report_stalled_operation(const struct view *v, const struct op *op, int64_t last_progress_ms,
                                     struct problems *problems)
{
    const struct job *j = job_of_operation(v->s, op);
    const struct node *n = state_node(v->s, op->node);
    const char *about = op->subject[0] != '\0' ? op->subject : n != NULL ? n->name : v->cluster;
    char since[32] = "?", detail[TEXT_SIZE], check[NAME_SIZE + 64] = "", cancel[80] = "", hint[TEXT_SIZE];

    (void)view_local_time(last_progress_ms, since);
    describe_stall(v, op, j, detail);
    if (j != NULL) {
        (void)snprintf(check, sizeof check, "check libvirtd and the storage on node '%s'",
                       job_node_name(v->s, j));
    } else {
        (void)snprintf(check, sizeof check, "check the operation's last steps: clusterctl events");
    }
    if (!op->cancel && op->kind != OP_NODE_REMOVE && (j == NULL || why_not_interruptible(v, op, j) == NULL)) {
        (void)snprintf(cancel, sizeof cancel, "; to cancel the operation: clusterctl ops cancel %" PRIu64,
                       op->id);
    }
    (void)snprintf(hint, sizeof hint, "%s%s", check, cancel);
    view_put_problem(problems, PROBLEM_OPERATION_STALLED, about, hint,
                     "operation %" PRIu64 " (%s '%s') has made no progress since %s%s", op->id,
                     op_row(op->kind)->word, about, since, detail);
}

/* The coordinator starts a scheduled operation by its own clock, which may differ from this host's. */
static void report_overdue_operation(const struct view *v, const struct op *op, struct problems *problems)
{
    const struct node *n = state_node(v->s, op->node), *coordinator = state_node(v->s, v->s->coordinator);
    char at[32] = "?", hint[TEXT_SIZE];

    (void)view_local_time(op->at_ms, at);
    (void)snprintf(hint, sizeof hint,
                   "compare the clocks of this host and of the coordinator '%s': clusterctl validate",
                   coordinator != NULL ? coordinator->name : "?");
    view_put_problem(problems, PROBLEM_OPERATION_STALLED, n != NULL ? n->name : v->cluster, hint,
                     "operation %" PRIu64 " (%s) was scheduled for %s, but has not started", op->id,
                     op_row(op->kind)->word, at);
}

/* Reports nothing without quorum, because no operation can continue then and the missing quorum is
 * reported separately. */
void view_stall_problems(const struct view *v, struct problems *list)
{
    struct scan scan = begin_stall_scan(v->s);
    unsigned n = 0;

    for (unsigned i = 0; i < v->s->ops && v->quorate; i++) {
        int64_t since = stalled_since(v, &scan, &v->s->op[i]);

        if (op_is_scheduled(&v->s->op[i]) && scan.now_ms - v->s->op[i].at_ms > JOB_STALL_MS) {
            report_overdue_operation(v, &v->s->op[i], list);
        }
        if (since != 0 && n++ < STALLS_MAX) {
            report_stalled_operation(v, &v->s->op[i], since, list);
        }
    }
    if (n > STALLS_MAX) {
        view_put_problem(list, PROBLEM_OPERATION_STALLED, v->cluster, "clusterctl ops list",
                         "%u more operations are making no progress", n - STALLS_MAX);
    }
}
