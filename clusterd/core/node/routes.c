#include "core/node/routes.h"

#include <string.h>

#include "core/apply/apply.h"

static void close_route(struct routes *r, uint32_t to, const char *why)
{
    r->closed |= NODE_BIT(to);
    if (node_set_first(r->closed) == to) {
        text_copy(r->why, sizeof r->why, why);
    }
}

static void open_route(struct routes *r, uint32_t to)
{
    if (node_set_first(r->closed) == to) {
        memset(r->why, 0, sizeof r->why);
    }
    r->closed &= ~NODE_BIT(to);
}

int routes_apply_test_result(struct apply *a)
{
    const struct event *e = a->e;
    struct node *n = state_node(a->s, e->node);

    if (e->to == 0 || e->to > NODES_MAX || e->to == e->node) {
        return reject(a, RC_BAD_INPUT, "node '%s' reported a route to an invalid node", n->name);
    }
    if (strcmp(event_get(e, "route"), "closed") == 0) {
        close_route(&n->pace.routes, e->to, e->text != NULL ? e->text : "");
    } else {
        open_route(&n->pace.routes, e->to);
    }
    return 0;
}

void routes_apply_migration_result(struct apply *a, const struct job *j)
{
    struct node *n = state_node(a->s, j->node);

    if (a->s->level >= ROUTES_LEVEL && n != NULL && event_get(a->e, "no_route") != NULL) {
        close_route(&n->pace.routes, j->to, event_get(a->e, "no_route"));
    }
}
