/* last_run_decide.c - decides which automatic restarts do without their pending changes (D16). */
#include "core/op/op.h"
#include "core/vm/last_run.h"
#include "core/vm/lock_wait.h"

/* An invalid definition fails on every node, and the VM must not wait until all have tried. */
#define FAILED_STARTS_MAX 3

/* Whether a node could take the VM if no other VM were placed in this round. */
static bool fits_alone(const struct decide *d, const struct vm *vm)
{
    struct decide unplanned = *d;
    char why[TEXT_SIZE];
    bool soon = false;

    unplanned.used = d->s->used;
    return place_choose(&unplanned, vm, &(struct place){.need_room = true}, &soon, why) != 0 ||
           place_back(&unplanned, vm, vm->owner, 0) != 0;
}

/* The nodes report only on the current definition, so this assumes that they have what the old one needs. */
static bool last_run_fits(const struct decide *d, const struct vm *vm)
{
    const struct vm_next *last = vm->last_run.definition;
    uint64_t same_files[NODES_MAX + 1];
    struct vm old = *vm;

    for (unsigned i = 0; i <= NODES_MAX; i++) {
        same_files[i] = 1;
    }
    old.xml = last->xml;
    old.memory_mib = last->memory_mib;
    old.cpus = last->cpus;
    old.disk = last->disk;
    old.disks = last->disks;
    old.shared = last->shared;
    old.reserved = last->reserved;
    old.disk_only_on = vm->last_run.disk_only_on;
    old.files = same_files;
    old.files_ran = old.lacks = 0;
    old.plan = 0;
    return fits_alone(d, &old);
}

static bool has_grown(const struct vm *vm)
{
    const struct vm_next *last = vm->last_run.definition;

    return vm->memory_mib >= last->memory_mib && vm->cpus >= last->cpus &&
           (vm->memory_mib > last->memory_mib || vm->cpus > last->cpus);
}

static bool changes_keep_vm_down(const struct decide *d, const struct vm *vm, char why[TEXT_SIZE])
{
    const struct op *o = state_op(d->s, vm->op);
    const struct place p = {.need_room = true, .tried = o != NULL ? o->tried : 0};
    bool soon = false;
    bool has_node = place_of(d, vm, &p, &soon, why) != 0 || place_back(d, vm, vm->owner, p.tried) != 0;

    if (vm_lock_is_on_new_disk(d->s, vm)) {
        text_format(why, TEXT_SIZE, "the new disk '%s' is locked by another process", vm->lock.disk);
        return last_run_fits(d, vm);
    }
    if (o != NULL && o->tries > 0) {
        text_copy(why, TEXT_SIZE, o->error);
        return (o->tries >= FAILED_STARTS_MAX || (!has_node && !soon)) && last_run_fits(d, vm);
    }
    if (has_node) {
        return false;
    }
    if (has_grown(vm) && d->unit[vm->unit - 1].nodes != 0) { /* only capacity is lacking */
        return !soon || last_run_fits(d, vm);
    }
    return !soon && last_run_fits(d, vm);
}

static void emit_fallback(struct decide *d, const struct vm *vm, const char *why)
{
    struct event *e = decide_emit(d, EV_VM_FALLBACK, "%s", why);

    if (e != NULL) {
        text_copy(e->subject, sizeof e->subject, vm->name);
        e->num = vm->xml_hash.lo;
    }
}

/* Returns a VM that stays down only because the plan gives the capacity to other VMs, or NULL. */
static const struct vm *find_displaced_vm(const struct decide *d)
{
    for (unsigned i = 0; i < d->units; i++) {
        const struct vm *vm = d->unit[i].vm[0];

        if (vm->claims == 0 && vm->plan == 0 && d->unit[i].nodes != 0 && fits_alone(d, vm)) {
            return vm;
        }
    }
    return NULL;
}

static bool is_candidate(const struct decide *d, const struct vm *vm)
{
    return vm->unit != 0 && vm_may_fall_back(d->s, vm);
}

static void give_way_to_displaced_vm(struct decide *d)
{
    const struct vm *displaced = find_displaced_vm(d);
    char why[TEXT_SIZE];

    if (displaced == NULL) {
        return;
    }
    text_format(why, sizeof why, "the larger size would leave no capacity to restart VM '%s'",
                displaced->name);
    for (unsigned i = 0; i < d->placed_n; i++) {
        if (is_candidate(d, d->placed[i]) && has_grown(d->placed[i])) {
            emit_fallback(d, d->placed[i], why);
        }
    }
}

bool decide_definition_fallbacks(struct decide *d)
{
    const unsigned before = d->out->n;
    bool any_has_grown = false;
    char why[TEXT_SIZE];

    for (unsigned i = 0; i < d->placed_n && d->rc == 0; i++) {
        const struct vm *vm = d->placed[i];

        if (!is_candidate(d, vm)) {
            continue;
        }
        any_has_grown = any_has_grown || has_grown(vm);
        if (changes_keep_vm_down(d, vm, why)) {
            emit_fallback(d, vm, why);
        }
    }
    if (any_has_grown && d->out->n == before) {
        give_way_to_displaced_vm(d);
    }
    return d->out->n > before;
}
