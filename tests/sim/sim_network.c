/*
 * Networks for migrations. Each host is in all of them, and now and then a link is down for a while: that
 * follows from the time alone, so it costs no random number.
 */
#include "sim_network.h"

#include "sim_guest.h"

#include <stdio.h>

#define NETWORKS 3
#define SPELL_US 20000000u /* a link stays as it is for so long */
#define DOWN_OF  7         /* … one of so many times down */

static bool is_down(const struct host *h, unsigned network)
{
    uint64_t spell = sim.now / SPELL_US;

    return sim.phase == PHASE_CHAOS && (spell * 31 + (uint64_t)h->id * 17 + network * 5) % DOWN_OF == 0;
}

static bool find(void *ctx, const char *subnet, char address[SUBNET_ADDRESS], bool *up)
{
    const struct host *h = ctx;
    unsigned network;

    if (sscanf(subnet, "10.%u.", &network) != 1) {
        return false;
    }
    snprintf(address, SUBNET_ADDRESS, "10.%u.0.%d", network, h->id + 1);
    *up = !is_down(h, network);
    return true;
}

void network_port(struct network_port *out, struct host *h)
{
    *out = (struct network_port){.ctx = h, .find = find, .uplink = guest_is_played() ? guest_uplink : NULL};
}

static enum address_state hold(void *ctx, const char *address, struct err *err)
{
    if (is_down(ctx, 0)) {
        (void)err_set(err, RC_FAILED, "no interface for %s is up", address);
        return ADDRESS_FAILED;
    }
    return ADDRESS_HELD;
}

static void release(void *ctx)
{
    (void)ctx;
}

struct address_port address_port(struct host *h)
{
    return (struct address_port){.ctx = h, .hold = hold, .release = release};
}

bool network_wish(struct event *e, const struct state *st)
{
    unsigned network = (unsigned)draw(NETWORKS);

    snprintf(e->subject, sizeof e->subject, "net%u", network);
    if (state_network(st, e->subject) != NULL && chance(300)) {
        e->kind = EV_CMD_NETWORK_REMOVE;
        return true;
    }
    e->kind = EV_CMD_NETWORK_ADD;
    event_putf(e, "subnet", "10.%u.0.0/24", network + 1);
    event_put(e, "roles", chance(900) ? "migration" : "clients");
    event_putf(e, "order", "%u", event_get(e, "roles")[0] == 'm' ? network / 2 : 0);
    return true;
}
