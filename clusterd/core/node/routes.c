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
    const char *route = event_get(e, "route");

    if (n == NULL || e->node != e->origin) {
        return reject(a, RC_REFUSED,
                      "a report about a route of node %u is ignored, because it did not come from that node",
                      e->node);
    }
    if (route == NULL || e->to == 0 || e->to > NODES_MAX || e->to == e->node) {
        return reject(a, RC_BAD_INPUT, "node '%s' reported an invalid route", n->name);
    }
    if (strcmp(route, "closed") == 0) {
        close_route(&n->routes, e->to, e->text != NULL ? e->text : "");
    } else {
        open_route(&n->routes, e->to);
    }
    return 0;
}

void routes_apply_migration_result(struct apply *a, const struct job *j)
{
    struct node *n = state_node(a->s, j->node);

    if (a->s->level >= ROUTES_LEVEL && n != NULL && event_get(a->e, "no_route") != NULL) {
        close_route(&n->routes, j->to, event_get(a->e, "no_route"));
    }
}
