#include "shell/host/address.h"

#include <string.h>

#include "core/network/address.h"

#define RENEW_MS   (CLUSTER_ADDRESS_LIFETIME_S * 1000 / 3)
#define PENDING_MS 250
#define GAP_MS     500 /* the address is kept this long without quorum, which lags behind a ring change */
/* A new holder does not report failures to take the address for this long, because a hung previous
 * holder keeps the address until its lifetime expires. */
#define TAKEOVER_MS (CLUSTER_ADDRESS_LIFETIME_S * 1000 + 3 * RENEW_MS)

/* Reports to the cluster whether this node holds the floating address. `error` is empty if it does. */
static void report_address_state(struct address *a, const char *error)
{
    const struct address_report *known = address_current_report(a->local->st, a->base->cfg.self);
    struct event e;

    if ((known != NULL && strncmp(known->error, error, sizeof known->error - 1) == 0) ||
        local_state_self(a->local) == NULL || state_awaits_upgrade(a->local->st) ||
        proposal_waits(a->proposals, EV_CLUSTER_ADDRESS)) {
        return;
    }
    event_init(&e, EV_CLUSTER_ADDRESS);
    e.node = a->base->cfg.self;
    base_add_event_field(a->base, &e, "address", "%s", a->wanted);
    if (error[0] == '\0' || event_set_text(&e, error) == 0) {
        (void)propose_event(a->proposals, &e, 0); /* on failure, the next renewal retries */
    }
    event_fini(&e);
}

/* Whether this node has quorum, and a state that names the present coordinator. */
static bool knows_coordinator(const struct local_state *local)
{
    if (journal_is_coordinator(local->j)) {
        return local_state_is_coordinator(local);
    }
    return journal_is_open(local->j) && journal_is_in_contact(local->j, local->base->now) &&
           !local->rebuild && local->st->term == local->term;
}

/* Returns true during the first GAP_MS after the holder has lost quorum. The address is kept for
 * that time, because it would otherwise disappear briefly whenever a node joins or leaves. */
static bool is_in_short_quorum_gap(struct address *a)
{
    const bool is_deposed =
        a->local->st->coordinator == a->base->cfg.self && !journal_is_coordinator(a->local->j);

    if (a->wanted[0] == '\0' || a->base->leaving || is_deposed || knows_coordinator(a->local)) {
        a->gap_ends_ms = 0;
    } else if (a->gap_ends_ms == 0) {
        a->gap_ends_ms = a->base->now + GAP_MS;
    }
    return a->base->now < a->gap_ends_ms;
}

void address_hold_or_release(struct address *a)
{
    const struct address_port *port = &a->base->p.address;
    bool is_holder = knows_coordinator(a->local) && !a->base->leaving &&
                     address_choose_holder(a->local->st, a->presence->world.present) == a->base->cfg.self;
    const char *wanted = is_holder ? a->local->st->opt.address : "";
    uint64_t now = a->base->now;
    struct err err = ERR_INIT;
    enum address_state state;

    if (port->hold == NULL || is_in_short_quorum_gap(a)) {
        return;
    }
    a->holder_ms = !is_holder ? 0 : a->holder_ms != 0 ? a->holder_ms : now;
    if (strcmp(a->wanted, wanted) != 0) {
        if (a->wanted[0] != '\0') {
            base_log(a->base, LOG_L_NOTICE, "releasing the cluster address %s", a->wanted);
            port->release(port->ctx);
        }
        text_copy(a->wanted, sizeof a->wanted, wanted);
        a->renew_ms = now;
    }
    if (now < address_next_wakeup_ms(a)) {
        return;
    }
    state = port->hold(port->ctx, a->wanted, &err);
    a->renew_ms = now + (state == ADDRESS_PENDING ? PENDING_MS : RENEW_MS);
    if (state == ADDRESS_HELD) {
        report_address_state(a, "");
    } else if (state == ADDRESS_FAILED && now >= a->holder_ms + TAKEOVER_MS) {
        report_address_state(a, err.msg);
    }
}

uint64_t address_next_wakeup_ms(const struct address *a)
{
    return a->wanted[0] == '\0' ? NEVER : a->gap_ends_ms != 0 ? a->gap_ends_ms : a->renew_ms;
}
