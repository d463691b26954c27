/* time.c - the time of a cluster shutdown: each VM's share, the timers, and the forecast. */
#include "core/shutdown/shutdown.h"

#include <string.h>
#include <sys/param.h>

#include "core/placement/impl.h"

#define STALL_MS       60000 /* the shutdown waits this long while no job makes progress (L2) */
#define AWAIT_HOSTS_MS 60000
#define RESCUE_MS      660000
#define STOP_MARGIN_MS 10000 /* a guest may need twice its measured time, plus this */

#define GENERATION_ID_LEVEL 11

enum shutdown_timer { TIMER_DEADLINE, TIMER_WAIT };

/* ---- what a VM needs ---- */

static uint64_t save_ms(const struct state *s, const struct vm *vm)
{
    uint32_t kib_s = s->node[vm->claim[0].node].pace.save_kib_s;

    return GUESS_BEGIN_MS + vm->memory_mib * 1024 * 1000 / (kib_s != 0 ? kib_s : GUESS_DISK_KIB_S);
}

/* The time that is kept for the VM while the VMs before it stop. */
static uint64_t reserved_ms(const struct state *s, const struct vm *vm)
{
    uint64_t ms = vm->set.stop_timeout_ms;

    if (vm->pace.stop_ms != 0) {
        ms = MIN(ms, 2 * (uint64_t)vm->pace.stop_ms + STOP_MARGIN_MS);
    }
    return vm->shutdown.saves ? MAX(ms, 2 * save_ms(s, vm)) : ms;
}

static struct stop_chain chain_after(const struct state *s, struct vm *vm)
{
    const char *at = vm->set.start_after;
    char name[NAME_SIZE];

    if (vm->chain_index == s->index) {
        return vm->chain;
    }
    vm->chain_index = s->index;
    vm->chain = (struct stop_chain){0, 0};
    while (list_next(&at, name)) {
        struct vm *first = state_vm(s, name);

        if (first != NULL) {
            bool runs = first->claims != 0;

            stop_chain_include(&vm->chain, chain_after(s, first), runs, runs ? reserved_ms(s, first) : 0);
        }
    }
    return vm->chain;
}

static int64_t time_left_ms(const struct state *s)
{
    return s->shutdown.late ? 0 : s->shutdown.stop_ms - s->time_ms;
}

/* ---- saves ---- */

bool shutdown_protects_generation_id(const struct state *s, const struct vm *vm)
{
    return s->level >= GENERATION_ID_LEVEL && vm_has_generation_id(vm) && !vm->suspended;
}

static bool can_be_saved(const struct state *s, const struct vm *vm)
{
    return vm->claims == 1 && vm->wanted == WANT_RUNNING && vm->saved.tag == 0 && vm_savable(s, vm) &&
           !shutdown_protects_generation_id(s, vm) && !place_has_rule(vm, RULE_GUESTS); /* G1 */
}

/* The saves share the volume's bandwidth. They may use half of the time, so that a VM whose save fails can
 * still shut down. */
static void plan_saves_on_volume(struct state *s, const struct volume *v, bool is_first_plan)
{
    uint64_t keep_free = volume_low_bytes(v->size_bytes);
    uint64_t bytes = v->free_bytes > keep_free ? v->free_bytes - keep_free : 0;
    uint64_t ms = s->shutdown.off_ms != 0 ? (uint64_t)MAX(time_left_ms(s), 0) / 2 : UINT64_MAX;

    for (int priority = PRIO_HIGH; priority >= PRIO_NONE; priority--) {
        for (unsigned i = 0; i < s->vms; i++) {
            struct vm *vm = s->vm[i];
            bool wanted = is_first_plan ? s->shutdown.save || vm->suspended : vm->shutdown.saves;

            if (!wanted || (int)order_applied_priority(s, vm) != priority || vm_home_volume(s, vm) != v) {
                continue;
            }
            vm->shutdown.saves = can_be_saved(s, vm) && vm->memory_mib << 20 <= bytes && save_ms(s, vm) <= ms;
            if (vm->shutdown.saves) {
                bytes -= vm->memory_mib << 20;
                ms -= save_ms(s, vm);
            }
        }
    }
}

/* A suspended guest cannot shut down, so it is saved even without --save. */
void shutdown_plan_saves(struct state *s)
{
    for (unsigned i = 0; i < s->volumes && s->shutdown.since == s->index; i++) {
        plan_saves_on_volume(s, s->volume[i], s->shutdown.op == s->index);
    }
}

/* ---- jobs ---- */

uint32_t shutdown_job_limit_ms(const struct state *s, struct vm *vm, enum job_kind kind)
{
    uint64_t ms;

    if (s->shutdown.phase != SHUTDOWN_STOPPING || s->shutdown.off_ms == 0 || vm == NULL ||
        (kind != JOB_STOP && kind != JOB_SAVE && kind != JOB_RESCUE_DISKS)) {
        return kind == JOB_RESCUE_DISKS ? RESCUE_MS : UINT32_MAX;
    }
    ms = shutdown_share_ms(time_left_ms(s), chain_after(s, vm));
    if (kind != JOB_STOP) {
        ms = ms * 2 / 3; /* the guest may have to shut down afterwards */
    }
    return (uint32_t)MIN(MAX(ms, SHUTDOWN_STOP_MIN_MS), SHUTDOWN_BY_MAX_MS);
}

void shutdown_limit_running_jobs(struct state *s)
{
    for (unsigned i = 0; i < s->jobs; i++) {
        struct job *j = &s->job[i];
        struct vm *vm = state_vm(s, j->subject);
        const struct op *o = state_op(s, j->op);
        uint64_t ms = shutdown_job_limit_ms(s, vm, j->kind);

        if (o != NULL && o->job_ms != 0 && o->job_ms < s->time_ms) {
            ms += (uint64_t)(s->time_ms - o->job_ms);
        }
        if ((j->flags & EVF_FORCE) == 0 && ms < j->timeout_ms) {
            j->timeout_ms = (uint32_t)ms;
        }
    }
}

/* Mounts and lock tests of shared volumes are repeated for as long as their storage is missing. */
bool shutdown_waits_for_job(const struct state *s, const struct job *j)
{
    const struct volume *v = job_row(j->kind)->subject == OF_VOLUME ? state_volume(s, j->subject) : NULL;

    return !j->orphan && j->kind != JOB_PROBE && (v == NULL || volume_is_exclusive(v));
}

/* ---- timers ---- */

bool shutdown_node_acts_alone(const struct state *s, uint32_t node)
{
    const struct node *n = &s->node[node];

    return (s->shutdown.hosts & NODE_BIT(node)) != 0 && n->loss > s->shutdown.op && !n->stopped;
}

/* Only the VMs' own jobs are progress. Others, such as an alert or an unmount, may fail again and again. */
static bool makes_progress(const struct state *s)
{
    for (unsigned i = 0; i < s->jobs; i++) {
        const struct job *j = &s->job[i];
        bool is_of_vm = job_row(j->kind)->subject == OF_VM && j->op != 0 && j->kind != JOB_PROBE;

        if ((is_of_vm && job_row(j->kind)->time != TIME_COPY) || j->kind == JOB_RESCUE_DISKS) {
            return true;
        }
    }
    return false;
}

/* A host that is cut off gets the time to stop its VMs, because it may use storage on the other hosts. */
static uint32_t stall_ms(const struct state *s)
{
    uint64_t ms = STALL_MS;

    for (unsigned i = 0; i < s->vms; i++) {
        struct vm *vm = s->vm[i];

        if (vm->claims != 0 && shutdown_node_acts_alone(s, vm->claim[0].node)) {
            ms = MAX(ms, STOP_MARGIN_MS + reserved_ms(s, vm) + chain_after(s, vm).ms);
        }
    }
    if (s->shutdown.off_ms != 0) {
        ms = MIN(ms, (uint64_t)MAX(time_left_ms(s), 2) / 2);
    }
    return (uint32_t)MIN(ms, SHUTDOWN_BY_MAX_MS);
}

static uint32_t wait_ms(const struct state *s)
{
    if (s->shutdown.phase == SHUTDOWN_STOPPING) {
        return stall_ms(s);
    }
    if (s->shutdown.phase == SHUTDOWN_POWER_OFF) {
        return SHUTDOWN_ORDER_MS;
    }
    if (s->shutdown.phase == SHUTDOWN_AWAITS_HOSTS) {
        return MIN(AWAIT_HOSTS_MS, s->opt.startup_grace_ms);
    }
    return s->opt.startup_grace_ms;
}

void shutdown_list_deadlines(const struct state *s, void (*cb)(void *ctx, const struct deadline *d),
                             void *ctx)
{
    const struct shutdown *sd = &s->shutdown;
    bool stopping = sd->phase == SHUTDOWN_STOPPING;

    if (stopping && sd->off_ms != 0 && !sd->late) {
        uint32_t ms = (uint32_t)MIN(MAX(time_left_ms(s), 1), SHUTDOWN_BY_MAX_MS);

        cb(ctx, &(struct deadline){DL_SHUTDOWN, TIMER_DEADLINE, sd->since, ms});
    }
    if (sd->phase != SHUTDOWN_NONE && !sd->waited && !(stopping && makes_progress(s))) {
        cb(ctx, &(struct deadline){DL_SHUTDOWN, TIMER_WAIT, sd->since, wait_ms(s)});
    }
}

int apply_shutdown_timeout(struct apply *a)
{
    struct shutdown *sd = &a->s->shutdown;

    if (sd->phase == SHUTDOWN_NONE || a->e->index != sd->since) {
        return reject(a, RC_REFUSED, "the timer is obsolete, because the cluster shutdown has moved on");
    }
    sd->late = sd->late || a->e->id == TIMER_DEADLINE;
    sd->waited = true;
    return 0;
}

/* ---- the forecast ---- */

static void forecast_duration(const struct state *s, struct vm *vm, struct stop_forecast *f)
{
    uint64_t share = shutdown_share_ms(time_left_ms(s) - (int64_t)f->begin_ms, chain_after(s, vm));

    if (vm->shutdown.saves) {
        f->measured = s->node[vm->claim[0].node].pace.save_kib_s != 0;
        f->takes_ms = save_ms(s, vm);
    } else {
        f->measured = vm->pace.stop_ms != 0;
        f->takes_ms = MIN(f->measured ? vm->pace.stop_ms : UINT32_MAX, vm->set.stop_timeout_ms);
    }
    f->killed = s->shutdown.off_ms != 0 && f->takes_ms > share;
    f->takes_ms = f->killed ? share : f->takes_ms;
}

/* Links VM i into the list that begins at *first, ahead of the VMs that it depends on. */
static void link_in_stop_order(const struct state *s, unsigned i, struct stop_forecast *all, unsigned *first)
{
    char name[NAME_SIZE];

    if (i == s->vms || all[i].step != 0) {
        return;
    }
    all[i].step = 1;
    for (const char *at = s->vm[i]->set.start_after; list_next(&at, name);) {
        link_in_stop_order(s, state_vm_position(s, name), all, first);
    }
    all[i].next = *first;
    *first = i;
}

/* Delays the VMs that VM i depends on until it has stopped. */
static void delay_dependencies(const struct state *s, unsigned i, struct stop_forecast *all)
{
    char name[NAME_SIZE];

    for (const char *at = s->vm[i]->set.start_after; list_next(&at, name);) {
        unsigned k = state_vm_position(s, name);

        if (k < s->vms) {
            all[k].step = MAX(all[k].step, all[i].step + (s->vm[i]->claims != 0));
            all[k].begin_ms = MAX(all[k].begin_ms, all[i].begin_ms + all[i].takes_ms);
        }
    }
}

void shutdown_forecast(const struct state *s, struct stop_forecast *out)
{
    unsigned first = s->vms;

    memset(out, 0, s->vms * sizeof *out);
    for (unsigned i = 0; i < s->vms; i++) {
        link_in_stop_order(s, i, out, &first);
    }
    for (unsigned i = first; i < s->vms; i = out[i].next) {
        if (s->vm[i]->claims != 0) {
            forecast_duration(s, s->vm[i], &out[i]);
        }
        delay_dependencies(s, i, out);
        out[i].step = s->vm[i]->claims != 0 ? out[i].step : 0;
    }
}
