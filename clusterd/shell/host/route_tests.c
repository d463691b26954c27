#include "shell/host/route_tests.h"

#include <string.h>
#include <sys/param.h>

#include "common/backoff.h"
#include "shell/run/agent_output.h"

#define FIRST_MS     30000 /* after a node has joined, whose libvirtd may still be starting */
#define INTERVAL_MS  300000
#define RETRY_MS     5000 /* after the first failure; doubles with each further one */
#define RETRY_MAX_MS 60000
#define REST_MS      1000   /* between two tests, for each other node; limits the cost in a large cluster */
#define TIMEOUT_MS   180000 /* lets the agent wait for each of eight addresses */
#define FAILURES     2      /* a single failure can be a restart of libvirtd */

static const char *own_migration_uri(const struct runs *rs)
{
    return rs->base->cfg.migration_uri != NULL ? rs->base->cfg.migration_uri : "";
}

void route_put_params(const struct runs *rs, uint32_t to, struct params *param)
{
    const struct node *n = state_node(rs->local->st, to);

    params_put(param, META_PARAM(migrate_source), "%s", rs->base->cfg.name);
    params_put(param, META_PARAM(migrate_target), "%s", local_state_node_name(rs->local, to));
    if (own_migration_uri(rs)[0] != '\0') {
        params_put(param, VM_PARAM(migration_uri), "%s", own_migration_uri(rs));
    } else if (n != NULL && n->address[0] != '\0') {
        params_put(param, VM_PARAM(node_addresses), "%s", n->address);
    }
}

static const struct routes *own_routes(const struct route_tests *t)
{
    return &local_state_self(t->runs->local)->routes;
}

/* Leaves out the nodes that cannot take part in a live migration for a reason that is already known. */
static node_set list_nodes_to_test(const struct route_tests *t)
{
    const struct state *s = t->runs->local->st;
    const char *uri = own_migration_uri(t->runs);
    node_set self = NODE_BIT(t->runs->base->cfg.self), nodes = 0;

    if (s->level < ROUTES_LEVEL || (uri[0] != '\0' && strncmp(uri, "qemu", 4) != 0)) {
        return 0;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(s, id);

        if (n != NULL && n->state == NODE_ONLINE && !n->no_live && n->libvirt.health == LIBVIRT_OK) {
            nodes |= NODE_BIT(id);
        }
    }
    return (nodes & self) != 0 ? nodes & ~self : 0;
}

/* `why` is NULL for an open route. */
static void report_route(struct route_tests *t, uint32_t to, const char *why)
{
    struct event e;

    event_init(&e, EV_NODE_ROUTE);
    e.node = t->runs->base->cfg.self;
    e.to = to;
    if (event_put(&e, "route", why != NULL ? "closed" : "open") != 0 ||
        (why != NULL && event_set_text(&e, why) != 0) || propose_event(t->proposals, &e, 0) != 0) {
        base_fail_fatally(t->runs->base, "cannot report the test of a migration route to the cluster");
    }
    event_fini(&e);
}

/* Reschedules the tests after nodes have come or gone, the option has changed, or a route has closed. */
static void follow_cluster_state(struct route_tests *t)
{
    uint32_t transport = t->runs->local->st->opt.migration_transport;
    node_set peers = list_nodes_to_test(t), closed = own_routes(t)->closed;
    node_set changed = (transport != t->transport ? peers : 0) | (closed & ~t->closed);
    uint64_t now = t->runs->base->now;

    for (node_set left = (peers ^ t->peers) | changed; left != 0; left &= left - 1) {
        uint32_t id = node_set_first(left);

        t->to[id].due_ms = now + ((changed & NODE_BIT(id)) != 0 ? RETRY_MS : FIRST_MS);
        t->to[id].failures = 0;
        if ((closed & ~peers & NODE_BIT(id)) != 0) {
            report_route(t, id, NULL); /* no test would ever reopen it */
        }
    }
    t->peers = peers;
    t->closed = closed;
    t->transport = transport;
}

static uint64_t test_due_ms(const struct route_tests *t, uint32_t to)
{
    bool has_worked = t->to[to].failures == 0 && (t->closed & NODE_BIT(to)) == 0;

    return has_worked ? MAX(t->to[to].due_ms, t->rest_until_ms) : t->to[to].due_ms;
}

/* Returns the node to test next, or 0. Among equals, each node begins with its successor, so that the nodes
 * together soon reach all. */
static uint32_t choose_next_node(const struct route_tests *t)
{
    uint32_t best = 0;

    for (uint32_t i = 0; i < NODES_MAX && t->peers != 0; i++) {
        uint32_t id = (t->runs->base->cfg.self + i) % NODES_MAX + 1;

        if ((t->peers & NODE_BIT(id)) == 0) {
            continue;
        }
        if (best == 0 || test_due_ms(t, id) < test_due_ms(t, best) ||
            (test_due_ms(t, id) == test_due_ms(t, best) && t->to[id].due_ms < t->to[best].due_ms)) {
            best = id;
        }
    }
    return best;
}

static uint64_t route_tests_next_wakeup_ms(const void *module)
{
    uint32_t to = choose_next_node(module);

    return to != 0 ? test_due_ms(module, to) : NEVER;
}

static void route_tests_start_if_due(void *module)
{
    struct route_tests *t = module;
    struct run_spec spec = {.agent = "VirtualMachine", .action = "test-route", .timeout_ms = TIMEOUT_MS};
    struct params param = {0};
    uint64_t now = t->runs->base->now;
    char transport[OPTION_TEXT_SIZE];
    struct run *r;
    uint32_t to;

    follow_cluster_state(t);
    to = choose_next_node(t);
    if (to == 0 || test_due_ms(t, to) > now || (r = run_new(t->runs, RUN_ROUTE_TEST)) == NULL) {
        return;
    }
    t->testing = to;
    t->to[to].due_ms = now + ((t->closed & NODE_BIT(to)) != 0 ? RETRY_MAX_MS : INTERVAL_MS);
    t->rest_until_ms = now + REST_MS * (uint64_t)__builtin_popcountll(t->peers);
    route_put_params(t->runs, to, &param);
    option_text(option_find("migration_transport"), &t->runs->local->st->opt, transport, sizeof transport);
    params_put(&param, VM_PARAM(migrate_transport), "%s", transport);
    if (run_agent(t->runs, r, &spec, &param) != 0) {
        run_free(t->runs, r);
    }
}

static void record_failed_test(struct route_tests *t, uint32_t to, const char *why)
{
    const struct routes *known = own_routes(t);
    uint32_t failures = ++t->to[to].failures;
    bool is_news = (known->closed & NODE_BIT(to)) == 0 ||
                   (node_set_first(known->closed) == to && strcmp(known->why, why) != 0);

    t->to[to].due_ms = t->runs->base->now + backoff_ms(RETRY_MS, failures, RETRY_MAX_MS);
    if (failures >= FAILURES && is_news) {
        report_route(t, to, why);
    }
}

static void record_passed_test(struct route_tests *t, uint32_t to)
{
    t->to[to].failures = 0;
    if ((own_routes(t)->closed & NODE_BIT(to)) != 0) {
        report_route(t, to, NULL);
    }
}

/* An agent that has failed for another reason says nothing about the route. */
static void route_tests_on_agent_done(void *module, struct run *r, const struct run_result *res)
{
    struct route_tests *t = module;
    bool counts = !r->cancelled && res->started && !res->timed_out &&
                  local_state_self(t->runs->local) != NULL &&
                  (list_nodes_to_test(t) & NODE_BIT(t->testing)) != 0;
    char why[TEXT_SIZE];

    if (counts && res->code == 0) {
        record_passed_test(t, t->testing);
    } else if (counts && output_find_value(res->output, RESULT_no_route, why, sizeof why)) {
        record_failed_test(t, t->testing, why);
    }
    run_free(t->runs, r);
}

const struct probe route_tests_probe = {
    .purpose = RUN_ROUTE_TEST,
    .one_at_a_time = true,
    .consider = route_tests_start_if_due,
    .next_ms = route_tests_next_wakeup_ms,
    .done = route_tests_on_agent_done,
};
