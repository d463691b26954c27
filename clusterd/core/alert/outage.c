/*
 * outage.c - tells the alerts when an outage is over, and summarizes what is wrong for a combined mail.
 *
 * Failures that overlap form one outage. Each outage has its own nodes, VMs and losses of volumes, so one
 * that lasts does not delay the end of a later one. Below OUTAGES_LEVEL, all failures form one outage.
 * A restarted VM is down until it counts as ready (guest/boot.h).
 */
#include <string.h>

#include "common/units.h"
#include "core/age.h"
#include "core/alert/alert.h"
#include "core/guest/boot.h"
#include "core/node/failure.h"
#include "core/op/op.h"

#define NODES_NAMED 4
#define OVERLAP_MS  120000 /* a failure can join an outage for this long after the previous one */

/* ---- what is wrong ---- */

static node_set absent_nodes(const struct state *s, bool declared_off)
{
    node_set nodes = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = &s->node[id];
        bool is_absent = n->state == NODE_UNCLEAN || node_is_isolated(n);

        nodes |= (declared_off ? failure_lasts(n) : is_absent && !failure_lasts(n)) ? NODE_BIT(id) : 0;
    }
    return nodes;
}

static bool is_down(const struct state *s, const struct vm *vm)
{
    const struct op *o = state_op(s, vm->op);

    if (vm->claims == 0) { /* this includes a VM that the cluster no longer tries to restart */
        return vm->wanted == WANT_RUNNING && (vm->set.priority != PRIO_NONE || vm_comes_back(vm));
    }
    if (s->node[vm->claim[0].node].state == NODE_UNCLEAN || (o != NULL && o->kind == OP_START)) {
        return true;
    }
    return vm->check.boot.in_progress && vm->wanted == WANT_RUNNING && !vm_counts_as_ready(s, vm);
}

/* ---- the parts of an outage ---- */

static unsigned outage_count(const struct state *s)
{
    unsigned count = 0;

    while (count < OUTAGES_MAX && s->outage[count].index != 0) {
        count++;
    }
    return count;
}

static const struct announced_outage *outage_find(const struct state *s, uint64_t index)
{
    for (unsigned i = 0; i < outage_count(s); i++) {
        if (s->outage[i].index == index || s->level < OUTAGES_LEVEL) {
            return &s->outage[i];
        }
    }
    return NULL;
}

uint64_t outage_newest_index(const struct state *s)
{
    return s->outage[0].index != 0 ? s->outage[outage_count(s) - 1].index : 0;
}

/* With a single outage, a VM that has been down since before it is not part of it. */
static bool is_part_of_single_outage(const struct state *s, const struct vm *vm)
{
    return vm->changed >= s->outage[0].index || vm->claims != 0;
}

/* Returns the outage because of which the VM is down, or NULL. */
static const struct announced_outage *outage_of_vm(const struct state *s, const struct vm *vm)
{
    bool is_part = s->level >= OUTAGES_LEVEL ? vm->outage != 0 : is_part_of_single_outage(s, vm);

    return is_part && is_down(s, vm) ? outage_find(s, vm->outage) : NULL;
}

static node_set nodes_of(const struct state *s, const struct announced_outage *o)
{
    return s->level >= OUTAGES_LEVEL ? o->nodes : ~(node_set)0;
}

/* Returns a volume that a node has lost in that outage, or in any if `o` is NULL. */
static const struct volume *find_lost_volume(const struct state *s, const struct announced_outage *o)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        for (node_set left = s->volume[i]->lost; left != 0; left &= left - 1) {
            uint64_t at = s->volume[i]->lost_at[node_set_first(left)];

            if (o == NULL || s->level < OUTAGES_LEVEL || (at >= o->index && at <= o->last_index)) {
                return s->volume[i];
            }
        }
    }
    return NULL;
}

static bool has_unresolved_failure(const struct state *s, const struct announced_outage *o)
{
    return (absent_nodes(s, false) & nodes_of(s, o)) != 0 || find_lost_volume(s, o) != NULL;
}

/* Counts the VMs that are down for each outage, and returns the sum. */
static unsigned count_down_vms(const struct state *s, unsigned down[OUTAGES_MAX])
{
    unsigned total = 0;

    memset(down, 0, OUTAGES_MAX * sizeof *down);
    for (unsigned i = 0; i < s->vms; i++) {
        const struct announced_outage *o = outage_of_vm(s, s->vm[i]);

        if (o != NULL) {
            down[o - s->outage]++;
            total++;
        }
    }
    return total;
}

/* ---- its beginning ---- */

/* False if all that remains are VMs that are known to stay down. */
static bool is_recovering(const struct state *s, const struct announced_outage *o)
{
    for (unsigned i = 0; i < s->vms; i++) {
        if (!s->vm[i]->told_down && outage_of_vm(s, s->vm[i]) == o) {
            return true;
        }
    }
    return has_unresolved_failure(s, o);
}

static void remove_outage(struct state *s, const struct announced_outage *o)
{
    size_t at = (size_t)(o - s->outage);

    memmove(&s->outage[at], &s->outage[at + 1], (OUTAGES_MAX - at - 1) * sizeof *o);
    s->outage[OUTAGES_MAX - 1] = (struct announced_outage){};
}

static struct announced_outage *begin_outage(struct apply *a, uint64_t index)
{
    struct state *s = a->s;
    struct announced_outage *o;

    if (outage_count(s) == OUTAGES_MAX) {
        remove_outage(s, &s->outage[0]);
    }
    o = &s->outage[outage_count(s)];
    *o = (struct announced_outage){.index = index, .since_ms = a->e->time_ms};
    for (unsigned i = 0; i < s->alerts; i++) {
        s->alert[i]->wait &= s->alert[i]->tries != 0; /* the first mail does not wait for the interval */
    }
    return o;
}

/* Returns the outage that a new failure joins or begins. */
static struct announced_outage *add_failure(struct apply *a, const char *kind, const char *name)
{
    unsigned count = outage_count(a->s);
    struct announced_outage *o = count > 0 ? &a->s->outage[count - 1] : NULL;

    if (o == NULL || a->e->time_ms - o->last_ms > OVERLAP_MS || !is_recovering(a->s, o)) {
        o = begin_outage(a, a->index);
        text_format(o->first_failure, sizeof o->first_failure, "%s '%s'", kind, name);
    }
    o->last_index = a->index;
    o->last_ms = a->e->time_ms;
    return o;
}

static void add_failed_node(struct apply *a, const struct node *n)
{
    struct state *s = a->s;
    struct announced_outage *o;

    for (unsigned i = 0; i < outage_count(s); i++) {
        if ((s->outage[i].nodes & NODE_BIT(n->id)) != 0) {
            return; /* it was isolated, and is lost now */
        }
    }
    o = add_failure(a, "node", n->name);
    o->nodes |= NODE_BIT(n->id);
    for (unsigned i = 0; i < s->vms; i++) {
        struct vm *vm = s->vm[i];

        /* A VM that was still starting stays in its outage. */
        if (vm_claim(vm, n->id) != NULL && outage_find(s, vm->outage) == NULL) {
            vm->outage = o->index;
        }
    }
}

void outage_note_notice(struct apply *a, const struct notice *n)
{
    struct state *s = a->s;
    const struct volume *v = (n->classes & ALERT_VOLUME) != 0 ? state_volume(s, n->subject) : NULL;
    struct vm *vm = n->event == EV_VM_DOWN ? state_vm(s, n->subject) : NULL;
    bool is_node_loss = n->event == EV_NODE_LOST || n->event == EV_NODE_ISOLATED ||
                        (n->event == EV_DEADLINE && a->e->num == DL_GRACE);
    const struct node *node = state_node_by_name(s, n->node);

    if (LEGACY_BELOW(s, 10) || n->good || (n->classes & ALERT_PROBLEM) == 0) {
        return;
    }
    if (s->level < OUTAGES_LEVEL) {
        if (s->outage[0].index == 0 &&
            (is_node_loss || n->event == EV_VM_DOWN || (v != NULL && v->lost != 0))) {
            (void)begin_outage(a, vm != NULL && vm->changed != 0 ? vm->changed : a->index);
        }
    } else if (is_node_loss && node != NULL) {
        add_failed_node(a, node);
    } else if (vm != NULL && outage_find(s, vm->outage) == NULL) {
        vm->outage = add_failure(a, "VM", vm->name)->index;
    } else if (v != NULL && node != NULL && v->lost_at[node->id] == a->index) {
        (void)add_failure(a, "volume", v->name);
    }
}

/* A node or VM that has recovered leaves its outage, so that its next failure counts as a new one. */
void outage_track_recoveries(struct apply *a, struct vm *subject)
{
    struct state *s = a->s;
    node_set absent, returned = 0;

    if (s->level < OUTAGES_LEVEL || s->outage[0].index == 0) {
        return;
    }
    absent = absent_nodes(s, false) | absent_nodes(s, true);
    for (unsigned i = 0; i < outage_count(s); i++) {
        returned |= s->outage[i].nodes & ~absent;
        s->outage[i].nodes &= absent;
    }
    for (unsigned i = 0; i < s->vms && returned != 0; i++) {
        if ((vm_claim_set(s->vm[i]) & returned) != 0 && !is_down(s, s->vm[i])) {
            s->vm[i]->outage = 0;
        }
    }
    if (subject == NULL) {
        return;
    }
    if (!is_down(s, subject) && (vm_claim_set(subject) & absent) == 0) {
        subject->outage = 0;
    } else if (subject->room.displaced_in != 0 && subject->outage == 0) {
        subject->outage = outage_newest_index(s); /* it was shut down for the VMs of that outage */
    }
}

void outage_handle_level_raise(struct apply *a, unsigned old_level)
{
    struct state *s = a->s;
    struct announced_outage *o = &s->outage[0];

    if (old_level >= OUTAGES_LEVEL || s->level < OUTAGES_LEVEL || o->index == 0) {
        return;
    }
    o->nodes = absent_nodes(s, false) | absent_nodes(s, true);
    o->last_index = a->index;
    for (unsigned i = 0; i < s->vms; i++) {
        s->vm[i]->outage = is_part_of_single_outage(s, s->vm[i]) && is_down(s, s->vm[i]) ? o->index : 0;
    }
}

/* ---- its description and its end ---- */

static void append_nodes(const struct state *s, node_set nodes, const char *state, char out[TEXT_SIZE])
{
    unsigned count = (unsigned)__builtin_popcountll(nodes);

    for (unsigned i = 0; i < count && i < NODES_NAMED; i++, nodes &= nodes - 1) {
        text_append(out, TEXT_SIZE, "%s%.20s",
                    i > 0            ? ", "
                    : out[0] != '\0' ? "; "
                                     : "",
                    s->node[node_set_first(nodes)].name);
    }
    if (count > NODES_NAMED) {
        text_append(out, TEXT_SIZE, " and %u more nodes", count - NODES_NAMED);
    }
    if (count > 0) {
        text_append(out, TEXT_SIZE, " %s %s", count == 1 ? "is" : "are", state);
    }
}

static void append_down_vms(unsigned count, const char *state, char out[TEXT_SIZE])
{
    if (count > 0) {
        text_append(out, TEXT_SIZE, "%s%u VM%s %s", out[0] != '\0' ? "; " : "", count,
                    count == 1 ? " is" : "s are", state);
    }
}

void outage_describe(const struct state *s, char out[TEXT_SIZE])
{
    const struct volume *lost = find_lost_volume(s, NULL);
    unsigned down[OUTAGES_MAX];

    out[0] = '\0';
    append_nodes(s, absent_nodes(s, false), "unreachable", out);
    append_nodes(s, absent_nodes(s, true), "off", out);
    if (lost != NULL) {
        text_append(out, TEXT_SIZE, "%svolume '%s' is lost", out[0] != '\0' ? "; " : "", lost->name);
    }
    append_down_vms(count_down_vms(s, down), "down", out);
}

void outage_describe_end(const struct state *s, const struct event *e, char *out, size_t size)
{
    const struct announced_outage *o = outage_find(s, e->id);

    text_format(out, size, "the outage is over after %s",
                duration_text(age_ms(s, e->time_ms, o != NULL ? o->since_ms : 0) / 1000 * 1000).text);
    if (o != NULL && o->first_failure[0] != '\0') {
        text_append(out, size, " (it began with %s)", o->first_failure);
    }
}

void decide_outage_end(struct decide *d)
{
    const struct state *s = d->s;
    unsigned down[OUTAGES_MAX] = {}, all_down = s->outage[0].index != 0 ? count_down_vms(s, down) : 0;

    for (unsigned i = 0; i < outage_count(s); i++) {
        char remains[TEXT_SIZE] = "";
        struct event *e;

        if (down[i] > 0 || has_unresolved_failure(s, &s->outage[i])) {
            continue;
        }
        append_nodes(s, absent_nodes(s, false), "unreachable", remains);
        append_nodes(s, absent_nodes(s, true), "still off", remains);
        append_down_vms(all_down, "down because of another outage", remains);
        e = decide_emit(d, EV_OUTAGE_OVER, "no VM is down because of it any more%s%s",
                        remains[0] != '\0' ? ", but " : "", remains);
        if (e != NULL && s->level >= OUTAGES_LEVEL) {
            e->id = s->outage[i].index;
        }
    }
}

int apply_outage_over(struct apply *a)
{
    const struct announced_outage *o = outage_find(a->s, a->e->id);

    if (o == NULL) {
        return reject(a, RC_REFUSED, "no outage is in progress");
    }
    remove_outage(a->s, o);
    return 0;
}
