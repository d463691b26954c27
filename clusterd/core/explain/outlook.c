#include "core/explain/outlook.h"

#include "core/op/op.h"
#include "core/placement/impl.h"

#define GUESS_START_MS 2000

/* ---- where a VM would go ---- */

static void set_remark_on_ranked_node(const struct decide *d, const struct vm *vm, struct node_rank *r)
{
    text_format(r->remark, sizeof r->remark, "%s",
                vm_claim(vm, r->node) != NULL                ? "current node"
                : (d->w->slow_disk & NODE_BIT(r->node)) != 0 ? "last resort: the node's system disk is slow"
                : ((d->w->starved | d->w->full) & NODE_BIT(r->node)) != 0
                    ? "last resort: a resource is exhausted"
                : (d->unsteady & NODE_BIT(r->node)) != 0         ? "last resort: the node was lost repeatedly"
                : (place_preferred(vm) & NODE_BIT(r->node)) != 0 ? "preferred owner"
                : vm->owner == r->node                           ? "previous node"
                : r->rating.short_of_memory                      ? "short of memory"
                : r->rating.overloaded                           ? "would be overloaded"
                                                                 : "");
}

static int tolerated_node_failures_if_vm_on_node(const struct state *s, const struct world *w,
                                                 const struct vm *vm, uint32_t node)
{
    struct spare sp;

    return core_spare(s, w, vm, node, &sp) == 0 && sp.vms > 0 ? (int)sp.nodes : -1;
}

unsigned outlook_rank_nodes(const struct state *s, const struct world *w, const struct vm *vm,
                            struct node_rank out[NODES_MAX])
{
    const struct place p = {.need_room = true};
    node_set fit = 0, excluded = 0;
    unsigned n = 0, rank = 0;
    enum place_ground ground;
    char why[TEXT_SIZE];
    struct decide d;
    bool soon;

    decide_init(&d, s, w, NULL);
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (vm_claim(vm, id) != NULL) {
            out[n] = (struct node_rank){id, 0, rating_of_node_for_vm(&d, vm, id), -1, ""};
            set_remark_on_ranked_node(&d, vm, &out[n++]);
        } else if (s->node[id].id != 0) {
            *(place_fits(&d, vm, id, &p, &soon, why) ? &fit : &excluded) |= NODE_BIT(id);
        }
    }
    while (fit != 0) {
        uint32_t id = place_best(&d, fit, place_preferred(vm), vm, &ground);

        out[n] = (struct node_rank){id, ++rank, rating_of_node_for_vm(&d, vm, id), -1, ""};
        set_remark_on_ranked_node(&d, vm, &out[n++]);
        fit &= ~NODE_BIT(id);
    }
    for (; excluded != 0; excluded &= excluded - 1) {
        uint32_t id = node_set_first(excluded);

        (void)place_fits(&d, vm, id, &p, &soon, why);
        out[n] = (struct node_rank){id, 0, rating_of_node_for_vm(&d, vm, id), -1, ""};
        text_format(out[n++].remark, TEXT_SIZE, "excluded: %.370s", why);
    }
    decide_fini(&d);
    for (unsigned i = 0; i < n; i++) {
        if (out[i].rank != 0 ? out[i].rank <= RANKS_WITH_SPARE : vm_claim(vm, out[i].node) != NULL) {
            out[i].spare_nodes =
                tolerated_node_failures_if_vm_on_node(s, w, out[i].rank != 0 ? vm : NULL, out[i].node);
        }
    }
    return n;
}

/* ---- if a node were lost ---- */

uint32_t outlook_estimate_start_ms(const struct node *lost, const struct vm *vm)
{
    uint32_t guess_ms = lost->drill.passed_ms != 0 ? lost->drill.times.restart_ms : GUESS_START_MS;

    return vm != NULL && vm->pace.start_ms != 0 ? vm->pace.start_ms : guess_ms;
}
