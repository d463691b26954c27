#include "core/explain/forecast_times.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/units.h"
#include "core/age.h"
#include "core/explain/outlook.h"
#include "core/op/op.h"

#define NEVER_READY UINT64_MAX

/* When a dependency ends the wait of the VMs that start after it. */
struct release {
    uint64_t ms;
    const char *unmeasured;
};

struct start {
    struct restart *restart;
    uint64_t at_ms;      /* a lower bound, until the start has left the heap for good */
    uint32_t takes_ms;   /* until QEMU runs */
    uint32_t awaited_ms; /* until the VM counts as ready; at least 1 */
    bool awaited_is_unknown;
    const char *unmeasured; /* an earlier VM that makes at_ms uncertain */
    struct start *next_on_node;
};

struct volume_window {
    uint64_t begin_ms;
    uint32_t starts;
};

struct schedule {
    const struct state *s;
    node_set lost;
    struct start *start;                  /* owned; like the restarts */
    struct start **of_vm;                 /* owned; like s->vm */
    struct start **heap;                  /* owned; the starts that have not begun, earliest first */
    unsigned waiting;                     /* in the heap */
    struct volume_window *window;         /* owned; like s->volume */
    struct start *on_node[NODES_MAX + 1]; /* lists of the starts that may still hold a slot */
};

/* ---- the heap ---- */

static bool goes_first(const struct start *a, const struct start *b)
{
    return a->at_ms != b->at_ms ? a->at_ms < b->at_ms : a < b;
}

static void sift_down(struct schedule *p, unsigned at)
{
    for (unsigned child; (child = 2 * at + 1) < p->waiting; at = child) {
        struct start *parent = p->heap[at];

        child += child + 1 < p->waiting && goes_first(p->heap[child + 1], p->heap[child]);
        if (goes_first(parent, p->heap[child])) {
            return;
        }
        p->heap[at] = p->heap[child];
        p->heap[child] = parent;
    }
}

/* ---- start_after ---- */

static bool will_start_or_run_on(const struct schedule *p, const struct vm *vm)
{
    if (vm->claims == 0) {
        return vm->op != 0;
    }
    return (p->lost & NODE_BIT(vm->claim[0].node)) == 0 && p->s->node[vm->claim[0].node].state == NODE_ONLINE;
}

/* The failure does not restart this dependency. If it is not ready and is not booting, or has been booting
 * for twice its usual time, it is taken to stay that way. */
static struct release release_by_other_vm(const struct schedule *p, const struct vm *first)
{
    const struct vm_boot *boot = &first->check.boot;
    const uint64_t usual_ms = boot_estimate_after_crash(first).ms;
    const uint64_t age =
        boot->started_ms != 0 ? (uint64_t)MAX(age_ms(p->s, p->s->time_ms, boot->started_ms), 0) : 0;

    if (!will_start_or_run_on(p, first) || !order_awaits_dependency(p->s, first)) {
        return (struct release){0};
    }
    if (first->claims != 0 && (!boot->in_progress || (usual_ms != 0 && age > 2 * usual_ms))) {
        return (struct release){.ms = NEVER_READY};
    }
    return (struct release){excess(usual_ms, age), usual_ms == 0 ? first->name : NULL};
}

static struct release release_by(const struct schedule *p, const struct vm *first)
{
    const struct start *start = p->of_vm[state_vm_position(p->s, first->name)];

    if (start == NULL) {
        return release_by_other_vm(p, first);
    }
    return (struct release){start->at_ms + start->awaited_ms, start->unmeasured != NULL   ? start->unmeasured
                                                              : start->awaited_is_unknown ? first->name
                                                                                          : NULL};
}

/* Returns when start_after allows the start, and records what it waits for. A dependency that has not started
 * yet gives a time that is too early, but still in the future, so this is asked again. */
static uint64_t wait_for_dependencies(const struct schedule *p, struct start *start)
{
    struct restart *r = start->restart;
    const uint64_t timeout_ms = r->earliest_ms + p->s->opt.start_after_timeout_ms;
    const char *at = r->vm->set.start_after;
    uint64_t ms = r->earliest_ms;
    char name[NAME_SIZE];

    while (list_next(&at, name)) {
        const struct vm *first = state_vm(p->s, name);
        const struct release release = first != NULL ? release_by(p, first) : (struct release){0};

        if (first != NULL && release.ms > ms) {
            ms = release.ms;
            r->times.waits_for = first->name;
        }
        start->unmeasured = start->unmeasured != NULL ? start->unmeasured : release.unmeasured;
    }
    r->times.wait_times_out = ms > timeout_ms;
    return MIN(ms, timeout_ms);
}

/* ---- the start queues ---- */

static uint64_t wait_for_node(struct schedule *p, const struct start *start)
{
    struct start **link = &p->on_node[start->restart->to];
    uint64_t free_ms = UINT64_MAX;
    unsigned busy = 0;

    while (*link != NULL) {
        const uint64_t end_ms = (*link)->at_ms + (*link)->takes_ms;

        if (end_ms <= start->at_ms) {
            *link = (*link)->next_on_node;
        } else {
            free_ms = MIN(free_ms, end_ms);
            busy++;
            link = &(*link)->next_on_node;
        }
    }
    return busy < p->s->opt.starts_per_node ? 0 : free_ms;
}

static uint64_t wait_for_volumes(const struct schedule *p, const struct start *start)
{
    uint64_t ms = 0;

    for (unsigned i = 0; i < p->s->volumes; i++) {
        const uint32_t limit = order_volume_start_limit(p->s, p->s->volume[i]);

        if (limit != 0 && p->window[i].starts >= limit &&
            vm_uses_volume(start->restart->vm, p->s->volume[i])) {
            ms = MAX(ms, p->window[i].begin_ms + BOOT_MS);
        }
    }
    return ms;
}

static void take_slots(struct schedule *p, struct start *start)
{
    start->next_on_node = p->on_node[start->restart->to];
    p->on_node[start->restart->to] = start;
    for (unsigned i = 0; i < p->s->volumes; i++) {
        struct volume_window *window = &p->window[i];

        if (!vm_uses_volume(start->restart->vm, p->s->volume[i])) {
            continue;
        }
        if (window->starts == 0 || start->at_ms >= window->begin_ms + BOOT_MS) {
            *window = (struct volume_window){.begin_ms = start->at_ms};
        }
        window->starts++;
    }
}

/* ---- playing the starts ---- */

static struct start prepare_start(const struct state *s, struct restart *r)
{
    const uint32_t takes_ms = MAX(outlook_estimate_start_ms(&s->node[r->from], r->vm), 1);
    const uint32_t boot_ms = boot_estimate_after_crash(r->vm).ms;
    const bool boot_is_awaited = boot_describe_condition(r->vm, true) != NULL;

    r->times = (struct restart_times){0};
    return (struct start){.restart = r,
                          .at_ms = r->earliest_ms,
                          .takes_ms = takes_ms,
                          .awaited_ms = MAX(takes_ms, boot_is_awaited ? boot_ms : 0),
                          .awaited_is_unknown = boot_is_awaited && boot_ms == 0};
}

static uint32_t clamp_ms(uint64_t ms)
{
    return (uint32_t)MIN(ms, UINT32_MAX);
}

static void record_times(const struct start *start)
{
    struct restart *r = start->restart;
    const struct boot_estimate boot = boot_estimate_after_crash(r->vm);

    r->times.wait_ms = clamp_ms(start->at_ms - r->earliest_ms);
    r->times.down_ms = clamp_ms(start->at_ms + start->takes_ms);
    r->times.ready_ms = clamp_ms(start->at_ms + MAX(start->takes_ms, boot.ms));
    r->times.boot = boot.basis;
    r->times.unmeasured = start->unmeasured != NULL ? start->unmeasured : boot.ms == 0 ? r->vm->name : NULL;
}

/* Begins the earliest start, or postpones it. */
static void play_next_start(struct schedule *p)
{
    struct start *start = p->heap[0];
    const uint64_t order_ms = wait_for_dependencies(p, start), node_ms = wait_for_node(p, start),
                   volume_ms = wait_for_volumes(p, start),
                   allowed_ms = MAX(order_ms, MAX(node_ms, volume_ms));

    if (allowed_ms > start->at_ms) {
        start->at_ms = allowed_ms;
    } else {
        take_slots(p, start);
        record_times(start);
        p->heap[0] = p->heap[--p->waiting];
    }
    sift_down(p, 0);
}

static void play_starts(struct schedule *p, struct restart *restarts)
{
    for (unsigned i = p->waiting; i-- > 0;) {
        p->start[i] = prepare_start(p->s, &restarts[i]);
        p->heap[i] = p->of_vm[state_vm_position(p->s, restarts[i].vm->name)] = &p->start[i];
        sift_down(p, i);
    }
    while (p->waiting > 0) {
        play_next_start(p);
    }
}

int forecast_time_restarts(const struct state *s, node_set lost, struct restart *restarts, unsigned count)
{
    struct schedule p = {.s = s,
                         .lost = lost,
                         .start = calloc(count + 1, sizeof *p.start),
                         .of_vm = calloc(s->vms + 1, sizeof(struct start *)),
                         .heap = calloc(count + 1, sizeof(struct start *)),
                         .waiting = count,
                         .window = calloc(s->volumes + 1, sizeof *p.window)};
    const bool has_memory = p.start != NULL && p.of_vm != NULL && p.heap != NULL && p.window != NULL;

    if (has_memory) {
        play_starts(&p, restarts);
    }
    free(p.start);
    free(p.of_vm);
    free(p.heap);
    free(p.window);
    return has_memory ? 0 : RC_NO_MEMORY;
}
