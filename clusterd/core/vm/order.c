/*
 * order.c - decides when a VM may cold-start: once the VMs in its start_after setting are ready, and within
 * the start limits of its volumes. A restore waits for neither. A VM inherits the priority of the VMs
 * that depend on it and should be running.
 *
 * No VM waits for a VM that will not start: one that was stopped deliberately, is not restarted
 * automatically, or fits on no node. Other waits are limited by start_after_timeout_ms (L1, L2).
 */
#include "core/op/op.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "common/units.h"
#include "core/guest/boot.h"
#include "core/load/optimize.h"
#include "core/op/stop_order.h"

#define CHAIN_MAX 20 /* longest chain of start_after dependencies */

/* ---- the setting start_after ---- */

/* The current path of a depth-first search along start_after dependencies. */
struct dependency_path {
    const char *goal;
    struct vm *vm[CHAIN_MAX + 1];
    unsigned n;
    uint64_t mark; /* stored in vm->walked for VMs that do not lead to `goal` */
};

/* Whether following the start_after dependencies in `list` leads to the VM w->goal. It also returns true if
 * the path grows longer than CHAIN_MAX. */
static bool find_dependency_path(const struct state *s, struct dependency_path *w, const char *list)
{
    char name[NAME_SIZE];

    while (list_next(&list, name)) {
        struct vm *vm = state_vm(s, name);

        if (vm == NULL || vm->walked == w->mark) {
            continue;
        }
        w->vm[w->n++] = vm;
        if (strcmp(name, w->goal) == 0 || w->n > CHAIN_MAX ||
            find_dependency_path(s, w, vm->set.start_after)) {
            return true;
        }
        w->n--;
        vm->walked = w->mark;
    }
    return false;
}

static void format_dependency_chain(const struct dependency_path *w, char *out, size_t size)
{
    size_t len = 0;

    for (unsigned i = 0; i < w->n && len < size; i++) {
        len += (size_t)snprintf(out + len, size - len, " after %s", w->vm[i]->name);
    }
}

int order_check_start_after_list(struct apply *a, const char *vm_name, const char *list)
{
    struct dependency_path w = {.goal = vm_name, .mark = a->index};
    char name[NAME_SIZE], text[sizeof a->out->err.msg];

    for (const char *at = list; list_next(&at, name);) {
        if (state_vm(a->s, name) == NULL) {
            (void)reject(a, RC_NOT_FOUND, "start_after: VM '%s' does not exist", name);
            advise(a, "list the VMs: clusterctl vm list");
            return a->out->rc;
        }
    }
    if (find_dependency_path(a->s, &w, list)) {
        format_dependency_chain(&w, text, sizeof text);
        (void)reject(a, RC_REFUSED,
                     w.n > CHAIN_MAX ? "start_after: the chain of dependencies is too long: %s%s"
                                     : "start_after: circular dependency: %s%s",
                     vm_name, text);
        advise(a, "clear the setting on one of these VMs: clusterctl vm set VM start_after=");
        return a->out->rc;
    }
    return 0;
}

bool order_depends_on(const struct apply *a, const struct vm *vm, const struct vm *other)
{
    struct dependency_path w = {.goal = other->name, .mark = a->index};

    return find_dependency_path(a->s, &w, vm->set.start_after);
}

void order_forget(struct state *s, const char *name)
{
    for (unsigned i = 0; i < s->vms; i++) {
        struct vm *vm = s->vm[i];
        const char *at = vm->set.start_after;
        char kept[OPTION_TEXT_SIZE] = "", other[NAME_SIZE];

        if (!list_contains(vm->set.start_after, name)) {
            continue;
        }
        while (list_next(&at, other)) {
            size_t len = strlen(kept);

            if (strcmp(other, name) != 0) {
                text_format(kept + len, sizeof kept - len, "%s%s", len ? "," : "", other);
            }
        }
        text_copy(vm->set.start_after, sizeof vm->set.start_after, kept);
    }
}

/* ---- waiting for dependencies ---- */

/* Whether the VM is running or expected to start. Uses only the cluster state, and ignores whether a node
 * can take the VM now. */
static bool is_expected_to_run(const struct state *s, const struct vm *vm)
{
    const struct op *o = state_op(s, vm->op);

    if (vm->wanted != WANT_RUNNING || vm->abroad != ABROAD_NO || vm->suspended) {
        return false;
    }
    return vm->claims != 0 || (o != NULL && o->kind == OP_START && !o->recovery) ||
           (s->disarm.index == 0 && vm_comes_back(vm) && vm->tries < DRAIN_TRIES);
}

/* Whether start_after applies to the VM now: it needs a cold start, and its wait has not timed out. */
static bool start_after_applies(const struct state *s, const struct vm *vm)
{
    const struct op *o;

    if (vm->set.start_after[0] == '\0' || vm->claims != 0 || vm_is_saved(vm)) {
        return false;
    }
    o = state_op(s, vm->op);
    return o == NULL || (o->kind == OP_START && o->state == OPS_QUEUED && (o->phase & START_WAITED) == 0);
}

static bool may_start_soon(const struct decide *d, const struct vm *vm)
{
    return vm_unheard(d, vm) == 0 &&
           (!vm_cannot_start_now(d, vm) || power_find_sleeping_node_for_vm(d, vm) != 0);
}

bool order_awaits_dependency(const struct state *s, const struct vm *first)
{
    return !vm_counts_as_ready(s, first) && is_expected_to_run(s, first);
}

const struct vm *order_find_awaited_dependency(const struct state *s, const struct decide *d,
                                               const struct vm *vm)
{
    const char *at = vm->set.start_after;
    char name[NAME_SIZE];

    while (start_after_applies(s, vm) && list_next(&at, name)) {
        const struct vm *first = state_vm(s, name);

        if (first != NULL && order_awaits_dependency(s, first) && (d == NULL || may_start_soon(d, first))) {
            return first;
        }
    }
    return NULL;
}

void order_append_unmet_dependency_note(const struct state *s, const struct vm *vm, char why[TEXT_SIZE])
{
    const char *at = vm->set.start_after;
    char name[NAME_SIZE], text[TEXT_SIZE];

    while (!vm_is_saved(vm) && list_next(&at, name)) {
        const struct vm *first = state_vm(s, name);

        if (first != NULL && !vm_counts_as_ready(s, first)) {
            bool boots = first->claims == 1 && first->claim[0].obs == OBS_RUNNING && first->op == 0;

            text_format(text, sizeof text,
                        "%.200s; the VM starts without waiting for VM '%s' (start_after), which is %s", why,
                        name, boots ? "not ready" : vm_state_text(s, first));
            text_copy(why, TEXT_SIZE, text);
            return;
        }
    }
}

/* ---- priority inheritance ---- */

uint32_t order_priority(const struct vm *vm)
{
    return vm->ahead_of != NULL ? vm->ahead_of->set.priority : vm->set.priority;
}

uint32_t order_applied_priority(const struct state *s, const struct vm *vm)
{
    return s->level >= INHERITED_PRIORITY_LEVEL ? order_priority(vm) : vm->set.priority;
}

/* Passes the priority of VM `dependent` on to the VM's dependencies, recursively. */
static void pass_priority_on(const struct state *s, const struct vm *vm, const struct vm *dependent,
                             uint32_t depth)
{
    const char *at = vm->set.start_after;
    char name[NAME_SIZE];

    while (list_next(&at, name)) {
        struct vm *first = state_vm(s, name);
        bool inherits = first != NULL && order_priority(first) < dependent->set.priority;

        if (inherits || (first != NULL && first->dependents_depth < depth)) {
            first->ahead_of = inherits ? dependent : first->ahead_of;
            first->dependents_depth = MAX(first->dependents_depth, depth);
            pass_priority_on(s, first, dependent, MIN(depth + 1, CHAIN_MAX));
        }
    }
}

static uint64_t hash_order_settings(const struct vm *vm)
{
    bool has_dependencies = vm->set.start_after[0] != '\0';

    if (!has_dependencies && vm->dependents_depth == 0) {
        return 0;
    }
    return name_hash(vm->set.start_after) ^ (uint64_t)vm->set.priority << 1 ^
           (has_dependencies && vm->wanted == WANT_RUNNING);
}

bool order_is_outdated(const struct vm *vm)
{
    return vm->order_hash != hash_order_settings(vm);
}

void order_inherit_priorities(struct state *s)
{
    for (unsigned i = 0; i < s->vms; i++) {
        s->vm[i]->ahead_of = NULL;
        s->vm[i]->dependents_depth = 0;
    }
    for (unsigned i = 0; i < s->vms; i++) {
        if (s->vm[i]->wanted == WANT_RUNNING) {
            pass_priority_on(s, s->vm[i], s->vm[i], 1);
        }
    }
    for (unsigned i = 0; i < s->vms; i++) {
        s->vm[i]->order_hash = hash_order_settings(s->vm[i]);
    }
}

void order_append_priority_reason(const struct vm *vm, char why[TEXT_SIZE])
{
    char text[TEXT_SIZE];

    if (vm->ahead_of != NULL) {
        text_format(text, sizeof text,
                    "%.200s; starting with priority %s because VM '%s' depends on this VM (start_after)", why,
                    priority_key((enum priority)order_priority(vm)), vm->ahead_of->name);
        text_copy(why, TEXT_SIZE, text);
    }
}

/* ---- the timeout ---- */

int deadline_expire_start_after_wait(struct apply *a)
{
    struct op *o = state_op(a->s, a->e->id);

    if (stop_order_holds_op(o)) {
        state_touch(a->s, state_vm(a->s, o->subject));
        o->phase &= ~STOP_ORDERED;
        return 0;
    }
    if (o == NULL || o->kind != OP_START || o->state != OPS_QUEUED || (o->phase & START_WAITED) != 0) {
        return reject(a, RC_REFUSED,
                      "the timer is obsolete, because the VM is no longer waiting for other VMs to start");
    }
    o->phase |= START_WAITED;
    return 0;
}

/* ---- start limits per volume ---- */

/* Returns the volume of this disk, or NULL if an earlier disk of the VM is on the same volume. */
static const struct volume *volume_if_first_vm_disk_on_it(const struct state *s, const struct vm *vm,
                                                          unsigned disk_index)
{
    const struct volume *v = vm_volume(s, vm->disk[disk_index]);

    for (unsigned i = 0; v != NULL && i < disk_index; i++) {
        v = vm_volume(s, vm->disk[i]) == v ? NULL : v;
    }
    return v;
}

/* Counts the running start jobs of VMs on the volume. They also count against the start limit of the next
 * time window, so slow storage delays later starts automatically. */
static uint32_t count_running_starts(const struct state *s, const struct volume *v)
{
    uint32_t n = 0;

    for (unsigned i = 0; i < s->jobs; i++) {
        const struct vm *vm = s->job[i].kind == JOB_START ? state_vm(s, s->job[i].subject) : NULL;

        for (unsigned k = 0; vm != NULL && k < vm->disks; k++) {
            n += volume_if_first_vm_disk_on_it(s, vm, k) == v;
        }
    }
    return n;
}

/* Returns starts_per_volume, or 0 for no limit. */
static uint32_t configured_start_limit(const struct state *s)
{
    return LEGACY_BELOW(s, 6) ? 0 : s->opt.starts_per_volume;
}

uint32_t order_volume_start_limit(const struct state *s, const struct volume *v)
{
    uint32_t most = configured_start_limit(s),
             throttled = s->opt.start_latency_ms != 0 ? most >> v->slow : most;

    if (most != 0 && s->opt.starts_per_volume_max > most && s->opt.start_latency_ms != 0 && v->slow == 0) {
        return MIN(most + v->extra_starts, s->opt.starts_per_volume_max);
    }
    return most != 0 && throttled == 0 ? 1 : throttled;
}

/* Returns the new value of v->slow, the number of times that the volume's start limit is halved. It
 * changes by one at most, and falls only if the latency is at most half of start_latency_ms, so that a
 * single write has little effect. */
static uint32_t next_throttle_level(const struct state *s, const struct volume *v, uint64_t latency_ms)
{
    uint32_t limit_ms = !LEGACY_BELOW(s, 7) && configured_start_limit(s) != 0 ? s->opt.start_latency_ms : 0;

    if (limit_ms != 0 && latency_ms > limit_ms) {
        return v->slow + (v->slow < VOLUME_SLOW_MAX);
    }
    return limit_ms == 0 ? 0 : v->slow - (v->slow > 0 && latency_ms <= limit_ms / 2);
}

/* Returns the new value of v->extra_starts. It grows only while the allowed starts are all in use, so that
 * the write was timed under their load. One slow write ends it. */
static uint32_t next_extra_starts(const struct state *s, const struct volume *v, uint64_t latency_ms)
{
    uint32_t limit = order_volume_start_limit(s, v);

    if (latency_ms > s->opt.start_latency_ms) {
        return 0;
    }
    if (latency_ms > s->opt.start_latency_ms / 2 || s->opt.start_latency_ms == 0 || v->slow != 0 ||
        limit == 0 || v->starts < limit || limit >= s->opt.starts_per_volume_max) {
        return v->extra_starts;
    }
    return v->extra_starts + s->opt.starts_per_volume;
}

bool order_latency_changes_start_limit(const struct state *s, const struct volume *v, uint64_t latency_ms)
{
    return next_throttle_level(s, v, latency_ms) != v->slow ||
           next_extra_starts(s, v, latency_ms) != v->extra_starts;
}

void order_apply_latency(struct apply *a, struct volume *v, uint32_t latency_ms)
{
    if (!order_latency_changes_start_limit(a->s, v, latency_ms)) {
        return;
    }
    v->extra_starts = next_extra_starts(a->s, v, latency_ms);
    v->slow = next_throttle_level(a->s, v, latency_ms);
    v->latency_ms = latency_ms;
    state_touch_cluster(a->s);
}

static int64_t start_window_remaining_ms(const struct state *s, const struct volume *v)
{
    int64_t gone = s->time_ms - v->starts_ms;

    return v->starts > 0 && gone >= 0 && gone < BOOT_MS ? BOOT_MS - gone : 0;
}

/* Begins a new time window (BOOT_MS) for counting VM starts from the volume, at the time of this journal
 * entry. */
static void begin_start_count_window(struct apply *a, struct volume *v)
{
    v->starts = count_running_starts(a->s, v);
    v->extra_starts = 0;
    v->starts_since = a->index;
    v->starts_ms = a->s->time_ms;
}

void order_count_start(struct apply *a, const struct vm *vm)
{
    for (unsigned i = 0; !LEGACY_BELOW(a->s, 6) && i < vm->disks; i++) {
        struct volume *v = (struct volume *)(uintptr_t)volume_if_first_vm_disk_on_it(a->s, vm, i);

        if (v != NULL && start_window_remaining_ms(a->s, v) == 0) {
            begin_start_count_window(a, v);
        }
        if (v != NULL) {
            v->starts++;
        }
    }
}

void order_uncount_start(struct apply *a, const struct vm *vm, const struct job *j)
{
    for (unsigned i = 0; j->kind == JOB_START && vm->claims == 0 && i < vm->disks; i++) {
        struct volume *v = (struct volume *)(uintptr_t)volume_if_first_vm_disk_on_it(a->s, vm, i);

        if (v != NULL && v->starts > 0 && v->starts_since <= j->id) {
            v->starts--;
        }
    }
}

uint32_t order_volume_start_delay_ms(const struct state *s, const struct volume *v)
{
    uint32_t max = order_volume_start_limit(s, v);

    return max != 0 && v->starts >= max ? (uint32_t)start_window_remaining_ms(s, v) : 0;
}

int deadline_renew_volume_start_window(struct apply *a)
{
    for (unsigned i = 0; i < a->s->volumes; i++) {
        struct volume *v = a->s->volume[i];

        if (v->starts_since == a->e->index && name_hash(v->name) == a->e->id) {
            begin_start_count_window(a, v);
            return 0;
        }
    }
    return reject(a, RC_REFUSED, "the timer is obsolete, because no VM is waiting to start from the volume");
}

void order_count_booting_vms_per_volume(const struct state *s)
{
    for (unsigned i = 0; i < s->volumes && configured_start_limit(s) != 0; i++) {
        s->volume[i]->booting = start_window_remaining_ms(s, s->volume[i]) > 0
                                    ? s->volume[i]->starts
                                    : count_running_starts(s, s->volume[i]);
    }
}

bool order_volume_is_at_start_limit(const struct state *s, const struct volume *v)
{
    return v->booting >= order_volume_start_limit(s, v);
}

const struct volume *order_find_volume_at_start_limit(const struct state *s, const struct vm *vm)
{
    for (unsigned i = 0; configured_start_limit(s) != 0 && !vm_is_saved(vm) && i < vm->disks; i++) {
        const struct volume *v = vm_volume(s, vm->disk[i]);

        if (v != NULL && order_volume_is_at_start_limit(s, v)) {
            return v;
        }
    }
    return NULL;
}

/* ---- decisions ---- */

bool order_allows_start(const struct decide *d, const struct vm *vm)
{
    return order_find_volume_at_start_limit(d->s, vm) == NULL &&
           order_find_awaited_dependency(d->s, d, vm) == NULL;
}

void order_reserve_start_on_volumes(const struct decide *d, const struct vm *vm)
{
    for (unsigned i = 0; d->out != NULL && !vm_is_saved(vm) && i < vm->disks; i++) {
        struct volume *v = (struct volume *)(uintptr_t)volume_if_first_vm_disk_on_it(d->s, vm, i);

        if (v != NULL) {
            v->booting++; /* not stored: recounted in each round of decisions */
        }
    }
}

bool order_note_why_start_waits(struct decide *d, const struct vm *vm)
{
    const struct vm *first = order_find_awaited_dependency(d->s, d, vm);
    const struct volume *v = order_find_volume_at_start_limit(d->s, vm);

    if (first != NULL) {
        const char *condition = boot_describe_condition(first, true);

        decide_note(d, "the VM waits until VM '%s' is running%s%s (start_after); it waits at most %s",
                    first->name, condition != NULL ? " and " : "", condition != NULL ? condition : "",
                    duration_text(d->s->opt.start_after_timeout_ms).text);
    } else if (v != NULL && v->booting < d->s->opt.starts_per_volume) {
        decide_note(d,
                    "the start is queued because volume '%s' is slow: a write took %s, so the limit for "
                    "starts from it "
                    "within 20 s is %u (start_latency_ms)",
                    v->name, duration_text(v->latency_ms).text, order_volume_start_limit(d->s, v));
    } else if (v != NULL) {
        decide_note(d,
                    "the start is queued because %u %s already starting from volume '%s' (starts_per_volume)",
                    v->booting, v->booting == 1 ? "VM is" : "VMs are", v->name);
    }
    return first != NULL || v != NULL;
}
