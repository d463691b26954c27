/* outage.c - tells the alerts when an outage is over, and summarizes it for a combined mail. */
#include "common/units.h"
#include "core/alert/alert.h"
#include "core/node/failure.h"
#include "core/op/op.h"

#define NODES_NAMED 4

void outage_note_notice(struct apply *a, const struct notice *n)
{
    const struct volume *v = (n->classes & ALERT_VOLUME) != 0 ? state_volume(a->s, n->subject) : NULL;
    const struct vm *vm = n->event == EV_VM_DOWN ? state_vm(a->s, n->subject) : NULL;
    bool is_loss = n->event == EV_NODE_LOST || n->event == EV_NODE_ISOLATED || n->event == EV_VM_DOWN ||
                   (n->event == EV_DEADLINE && a->e->num == DL_GRACE) || (v != NULL && v->lost != 0);

    if (LEGACY_BELOW(a->s, 10) || a->s->outage.index != 0 || !is_loss || n->good ||
        (n->classes & ALERT_PROBLEM) == 0) {
        return;
    }
    a->s->outage =
        (struct announced_outage){vm != NULL && vm->changed != 0 ? vm->changed : a->index, a->e->time_ms};
    for (unsigned i = 0; i < a->s->alerts; i++) {
        a->s->alert[i]->wait &=
            a->s->alert[i]->tries != 0; /* the first mail does not wait for the interval */
    }
}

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

static const struct volume *find_lost_volume(const struct state *s)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        if (s->volume[i]->lost != 0) {
            return s->volume[i];
        }
    }
    return NULL;
}

static bool is_down(const struct state *s, const struct vm *vm)
{
    const struct op *o = state_op(s, vm->op);

    if (vm->claims == 0) { /* this includes a VM that the cluster no longer tries to restart */
        return vm->wanted == WANT_RUNNING && (vm->set.priority != PRIO_NONE || vm_comes_back(vm));
    }
    return s->node[vm->claim[0].node].state == NODE_UNCLEAN || (o != NULL && o->kind == OP_START);
}

/* Counts up to `most`. A VM that has been down since before the outage is not part of it. */
static unsigned count_down_vms(const struct state *s, unsigned most)
{
    unsigned count = 0;

    for (unsigned i = 0; i < s->vms && count < most; i++) {
        count += (s->vm[i]->changed >= s->outage.index || s->vm[i]->claims != 0) && is_down(s, s->vm[i]);
    }
    return count;
}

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

void outage_describe(const struct state *s, char out[TEXT_SIZE])
{
    const struct volume *lost = find_lost_volume(s);
    unsigned down = count_down_vms(s, s->vms);

    out[0] = '\0';
    append_nodes(s, absent_nodes(s, false), "unreachable", out);
    append_nodes(s, absent_nodes(s, true), "off", out);
    if (lost != NULL) {
        text_append(out, TEXT_SIZE, "%svolume '%s' is lost", out[0] != '\0' ? "; " : "", lost->name);
    }
    if (down > 0) {
        text_append(out, TEXT_SIZE, "%s%u VM%s down", out[0] != '\0' ? "; " : "", down,
                    down == 1 ? " is" : "s are");
    }
}

void decide_outage_end(struct decide *d)
{
    const struct state *s = d->s;
    char off[TEXT_SIZE] = "";

    if (s->outage.index == 0 || absent_nodes(s, false) != 0 || find_lost_volume(s) != NULL ||
        count_down_vms(s, 1) > 0) {
        return;
    }
    append_nodes(s, absent_nodes(s, true), "still off", off);
    (void)decide_emit(d, EV_OUTAGE_OVER, "no VM is down because of it any more%s%s",
                      off[0] != '\0' ? ", but " : "", off);
}

int apply_outage_over(struct apply *a)
{
    if (a->s->outage.index == 0) {
        return reject(a, RC_REFUSED, "no outage is in progress");
    }
    a->s->outage = (struct announced_outage){0, 0};
    return 0;
}
