#include "service/view_takeover.h"

#include "core/exclusive/exclusive.h"
#include "core/state_edit.h"
#include "service/view_impl.h"

node_set view_takeover_side(const struct view *v)
{
    const node_set running = v->world.beating & ~v->world.impaired;
    const struct journal_members *members;
    unsigned all = 0, votes = 0;
    node_set side = 0;

    if (v->journal == NULL || !v->quorate) {
        return 0;
    }
    members = journal_members(v->journal);
    for (const struct journal_member *m = members->v; m < members->v + members->n; m++) {
        const struct node *n = m->kind == JOURNAL_NODE ? state_node(v->s, m->node) : NULL;
        bool belongs = n != NULL && node_is_isolated(n) && (running & NODE_BIT(n->id)) != 0;

        all += m->votes;
        votes += belongs || m->kind == JOURNAL_WITNESS ? m->votes : 0;
        side |= belongs ? NODE_BIT(n->id) : 0;
    }
    return 2 * votes > all ? side : 0;
}

void view_assume_takeover(const struct view *v, struct plan *p)
{
    const node_set side = view_takeover_side(v);

    if (side == 0) {
        return;
    }
    p->world.present = p->world.ring = side;
    for (node_set left = side; left != 0; left &= left - 1) {
        struct node *n = &p->s->node[node_set_first(left)];

        n->state = NODE_ONLINE;
        n->patience = PATIENCE_NONE;
        n->inventory_term = p->s->term;
    }
    /* K9: these nodes would have reported the loss of a volume. */
    for (unsigned i = 0; i < p->s->volumes; i++) {
        struct volume *volume = p->s->volume[i];

        if (volume->online != 0 && !volume_is_exclusive(volume)) {
            volume->online |= side;
            volume->id.unverified &= ~side;
        }
    }
}

void view_describe_takeover(const struct view *v, char *out, size_t size)
{
    const node_set side = view_takeover_side(v);
    char online[400], isolated[400];

    if (side == 0) {
        return;
    }
    text_format(
        out, size,
        "the cluster loses quorum if the witness is lost; if any one of %s is lost, the isolated side (%s) "
        "takes over",
        view_names_text(v, view_nodes_online(v->s), online, sizeof online),
        view_names_text(v, side, isolated, sizeof isolated));
}
