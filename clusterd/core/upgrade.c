#include "core/upgrade.h"

#include "common/units.h"
#include "core/apply/apply.h"
#include "core/decide/decide.h"
#include "core/rolling/rolling.h"

/* Returns the nodes of `nodes` that have not reported support for `level`. */
static node_set nodes_below(const struct state *s, node_set nodes, unsigned level)
{
    node_set below = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(s, id);

        below |= n == NULL || n->feature_level < level ? NODE_BIT(id) : 0;
    }
    return below & nodes;
}

static node_set known_nodes(const struct state *s)
{
    return ~nodes_below(s, ~(node_set)0, 0);
}

/* A node that is being added is known, but has not reported any level. */
static node_set announced_nodes(const struct state *s)
{
    return ~nodes_below(s, ~(node_set)0, 1);
}

node_set upgrade_outdated_nodes(const struct state *s)
{
    return nodes_below(s, announced_nodes(s), s->level);
}

/* The members whose running clusterd might not understand EV_UPGRADE, and would exit on reading it. */
static node_set older_daemons(const struct state *s, const struct world *w)
{
    return nodes_below(s, w->members & w->connected, event_level(EV_UPGRADE));
}

/* ---- deciding ---- */

/* A13: absent members do not delay an upgrade, because the cluster could not even fence them before it. The
 * commit proves that the running daemons are a majority. */
static bool decide_upgrade(struct decide *d)
{
    node_set running = d->w->members & d->w->connected;
    struct event *e;

    if (!state_awaits_upgrade(d->s) || running == 0 || older_daemons(d->s, d->w) != 0) {
        return false;
    }
    e = decide_emit(d, EV_UPGRADE, "every running clusterd supports feature level %u (A13)", d->w->level);
    if (e != NULL) {
        e->num = d->w->level;
        e->id = running;
    }
    return true;
}

/* A13: otherwise the level rises only when every member supports it. A member that has never joined delays
 * nobody, and is told what to install when it comes. */
void upgrade_decide_level(struct decide *d)
{
    node_set members = d->w->members & ~d->w->unborn;
    unsigned level = d->w->level;
    struct event *e;

    if (decide_upgrade(d) || members == 0 || rolling_blocks_feature_level_raise(d->s)) {
        return;
    }
    while (level >= OLDEST_LEVEL && nodes_below(d->s, members, level) != 0) {
        level--;
    }
    if (level < OLDEST_LEVEL || level <= d->s->level) {
        return;
    }
    e = decide_emit(d, EV_LEVEL, "all %d nodes run a version that supports feature level %u (A13)",
                    __builtin_popcountll(members), level);
    if (e != NULL) {
        e->num = level;
    }
}

/* ---- applying ---- */

/* Raises the level to the event's, if all of `nodes` still support it. */
static int raise_if_supported_by(struct apply *a, node_set nodes)
{
    const struct node *older;

    if (a->e->num <= a->s->level || a->e->num > FEATURE_LEVEL) {
        return reject(a, RC_REFUSED,
                      "the new feature level must be higher than the current level (%u), and no higher than "
                      "this clusterd supports (%u)",
                      a->s->level, FEATURE_LEVEL);
    }
    older = state_node(a->s, node_set_first(nodes_below(a->s, nodes & known_nodes(a->s), a->e->num)));
    if (older != NULL) { /* it was downgraded after the decision */
        return reject(a, RC_REFUSED, "node '%s' supports only feature level %u (A13)", older->name,
                      older->feature_level);
    }
    return level_raise(a, (unsigned)a->e->num);
}

int apply_level(struct apply *a)
{
    return raise_if_supported_by(a, known_nodes(a->s));
}

int apply_upgrade(struct apply *a)
{
    if (!state_awaits_upgrade(a->s) || a->e->num < event_level(EV_UPGRADE) ||
        (a->e->id & known_nodes(a->s)) == 0) {
        return reject(a, RC_REFUSED,
                      "feature level %u can only rise when every node supports the new one (A13)",
                      a->s->level);
    }
    return raise_if_supported_by(a, a->e->id);
}

/* ---- explaining ---- */

int upgrade_describe_wait(const struct state *s, const struct world *w, struct err *err)
{
    node_set older = older_daemons(s, w) & announced_nodes(s);
    char names[TEXT_SIZE / 2] = "";

    if (older == 0) {
        (void)err_set(err, RC_BUSY, "the cluster is starting, and has not raised its feature level yet");
        err_hint(err, "try again; if this lasts, see which nodes have not joined: clusterctl node list");
        return RC_BUSY;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if ((older & NODE_BIT(id)) != 0) {
            text_append(names, sizeof names, "%s%s", names[0] != '\0' ? ", " : "", s->node[id].name);
        }
    }
    (void)err_set(
        err, RC_BUSY,
        "this clusterd cannot manage a cluster at feature level %u, and cannot raise the level while "
        "an older clusterd runs on %s. VMs keep running, but a failed one may not be restarted",
        s->level, names);
    err_hint(err, "install this version on those nodes too, or stop clusterd there; to go back instead, "
                  "reinstall the older version on this node");
    return RC_BUSY;
}
