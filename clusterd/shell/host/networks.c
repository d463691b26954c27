#include "shell/host/networks.h"

#include <stdio.h>
#include <string.h>

#define CHECK_INTERVAL_MS 2000
#define BACK_MS           5000 /* a link must stay up this long to count as recovered */

static bool has_networks_to_check(const struct networks *n)
{
    return n->base->cfg.networks.find != NULL && n->local->st->networks > 0;
}

/* Returns true if a link that was reported as down has been up for BACK_MS. `network_index` is the network's
 * index in the state; the timing restarts when a different network gets that index. */
static bool link_has_stayed_up(struct networks *n, unsigned network_index, const struct network *net, bool up)
{
    if (strcmp(n->up_of[network_index], net->name) != 0) {
        (void)snprintf(n->up_of[network_index], sizeof n->up_of[network_index], "%s", net->name);
        n->up_ms[network_index] = 0;
    }
    n->up_ms[network_index] = !up ? 0 : n->up_ms[network_index] != 0 ? n->up_ms[network_index] : n->base->now;
    return up && n->base->now >= n->up_ms[network_index] + BACK_MS;
}

/* Checks one network, and adds any change to the event. */
static void add_network_change_to_event(struct networks *n, unsigned network_index, struct event *e)
{
    const struct network *net = n->local->st->network[network_index];
    node_set self = NODE_BIT(n->base->cfg.self);
    const char *known = net->address[n->base->cfg.self];
    char address[SUBNET_ADDRESS] = "";
    bool up = false, told = (net->told & self) != 0, was = (net->up & self) != 0;

    if (known[0] != '\0') {
        (void)snprintf(address, sizeof address, "%s", known); /* keep it if the host has several */
    }
    if (!n->base->cfg.networks.find(n->base->cfg.networks.ctx, net->subnet, address, &up)) {
        return;
    }
    if (told && !was && known[0] != '\0' && !link_has_stayed_up(n, network_index, net, up)) {
        up = false;
    }
    if (!told || up != was || strcmp(address, known) != 0) {
        base_add_event_field(n->base, e, net->name, "%s%s", address,
                             address[0] != '\0' && !up ? ",down" : "");
    }
}

static void networks_check_if_due(void *module)
{
    struct networks *n = module;
    struct event e;

    if (!has_networks_to_check(n) || n->base->now < n->look_ms ||
        proposal_waits(n->proposals, EV_NODE_NETWORKS)) {
        return;
    }
    n->look_ms = n->base->now + CHECK_INTERVAL_MS;
    event_init(&e, EV_NODE_NETWORKS);
    e.node = n->base->cfg.self;
    for (unsigned i = 0; i < n->local->st->networks; i++) {
        add_network_change_to_event(n, i, &e);
    }
    if (e.kvs > 0) {
        (void)propose_event(n->proposals, &e, 0); /* on failure, the next check retries */
    }
    event_fini(&e);
}

static uint64_t networks_next_wakeup_ms(const void *module)
{
    const struct networks *n = module;

    return has_networks_to_check(n) && !proposal_waits(n->proposals, EV_NODE_NETWORKS) ? n->look_ms : NEVER;
}

const struct probe networks_probe = {
    .consider = networks_check_if_due,
    .next_ms = networks_next_wakeup_ms,
};
