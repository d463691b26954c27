#include "shell/host/uplinks.h"

#include <stdlib.h>
#include <string.h>

#include "core/guest/guest.h"
#include "core/guest/mtu.h"
#include "shell/host/bridges.h"

#define INTERVAL_MS 5000 /* half of the minimum network_loss_ms */
#define HAD_MAX     4096

struct survey {
    struct uplinks *u;
    const struct node *self;
    struct node_uplinks found;
};

static void append_line(char *list, size_t size, const char *name)
{
    size_t len = strlen(list);

    if (len + strlen(name) + 1 < size) {
        text_format(list + len, size - len, "%s%s", len > 0 ? "\n" : "", name);
    }
}

static void record_stp_delay(struct survey *s, const struct network_port *port, const char *name)
{
    uint32_t ms = port->stp_delay_ms != NULL ? port->stp_delay_ms(port->ctx, name) : 0;

    if (ms > 0) {
        append_line(s->found.delayed, sizeof s->found.delayed, name);
        s->found.delay_ms = ms > s->found.delay_ms ? ms : s->found.delay_ms;
    }
}

static void report_stp_delay_if_changed(const struct survey *s)
{
    const struct node_uplinks *known = &s->self->uplinks;
    struct event report = {.kind = EV_NODE_STP, .num = s->found.delay_ms};

    if (proposal_waits(s->u->proposals, EV_NODE_STP) ||
        (strcmp(s->found.delayed, known->delayed) == 0 && s->found.delay_ms == known->delay_ms)) {
        return;
    }
    (void)propose_event_about_subject(s->u->proposals, "", &report,
                                      report.num != 0 ? s->found.delayed : NULL);
}

static void record_mtu(void *arg, const char *name)
{
    struct survey *s = arg;
    const struct network_port *port = &s->u->base->cfg.networks;
    uint32_t mtu = mtu_in_list(s->found.mtus, name) == 0 ? port->mtu(port->ctx, name) : 0;
    char line[NAME_SIZE + 16];

    if (mtu != 0) {
        text_format(line, sizeof line, "%s=%u", name, mtu);
        append_line(s->found.mtus, sizeof s->found.mtus, line);
    }
}

static void report_mtus_if_changed(struct survey *s)
{
    const struct state *st = s->u->local->st;

    if (st->level < MTU_LEVEL || s->u->base->cfg.networks.mtu == NULL ||
        proposal_waits(s->u->proposals, EV_NODE_MTUS)) {
        return;
    }
    bridges_for_each_vm_network(st, record_mtu, s);
    for (unsigned i = 0; i < st->vms; i++) {
        mtu_for_each_macvtap_parent(st->vm[i], record_mtu, s);
    }
    if (strcmp(s->found.mtus, s->self->uplinks.mtus) != 0) {
        (void)propose_event_about_subject(s->u->proposals, "", &(struct event){.kind = EV_NODE_MTUS},
                                          s->found.mtus[0] != '\0' ? s->found.mtus : NULL);
    }
}

static bool has_had_uplink(const struct uplinks *u, uint64_t network_name_hash)
{
    for (unsigned i = 0; i < u->hads; i++) {
        if (u->had[i] == network_name_hash) {
            return true;
        }
    }
    return false;
}

static void record_network_uplink_state(void *arg, const char *name)
{
    struct survey *s = arg;
    struct uplinks *u = s->u;
    const struct network_port *port = &u->base->cfg.networks;
    enum uplink state = port->uplink(port->ctx, name);
    bool had = has_had_uplink(u, name_hash(name));
    uint64_t *more = state != UPLINK_NONE && !had && u->hads < HAD_MAX
                         ? realloc(u->had, (u->hads + 1) * sizeof *more)
                         : NULL;

    if (more != NULL) {
        u->had = more;
        u->had[u->hads++] = name_hash(name);
    }
    if (state == UPLINK_DOWN || (state == UPLINK_NONE && (had || uplink_is_lost(s->self, name)))) {
        append_line(s->found.lost, sizeof s->found.lost, name);
    }
    record_stp_delay(s, port, name);
}

static uint64_t uplinks_next_wakeup_ms(const void *module)
{
    const struct uplinks *u = module;

    return u->base->cfg.networks.uplink != NULL && !proposal_waits(u->proposals, EV_NODE_UPLINKS) ? u->next_ms
                                                                                                  : NEVER;
}

static void uplinks_check_if_due(void *module)
{
    struct uplinks *u = module;
    struct survey s = {.u = u, .self = local_state_self(u->local)};

    if (u->base->now < uplinks_next_wakeup_ms(u)) {
        return;
    }
    u->next_ms = u->base->now + INTERVAL_MS;
    bridges_for_each_vm_network(u->local->st, record_network_uplink_state, &s);
    if (strcmp(s.found.lost, s.self->uplinks.lost) != 0) {
        /* If the proposal fails, the next check reports the change again. */
        (void)propose_event_about_subject(u->proposals, "", &(struct event){.kind = EV_NODE_UPLINKS},
                                          s.found.lost[0] != '\0' ? s.found.lost : NULL);
    }
    report_stp_delay_if_changed(&s);
    report_mtus_if_changed(&s);
}

bool uplinks_local_vm_has_lost_one(const struct base *base, const struct state *st)
{
    const struct network_port *port = &base->cfg.networks;

    for (unsigned i = 0; i < st->vms && port->uplink != NULL; i++) {
        const struct vm *vm = st->vm[i];

        for (unsigned k = 0; k < vm->networks && vm_claim(vm, base->cfg.self) != NULL; k++) {
            if (port->uplink(port->ctx, vm->network[k]) == UPLINK_DOWN) {
                return true;
            }
        }
    }
    return false;
}

static bool network_is_in_use(const struct state *st, const char *name)
{
    for (unsigned i = 0; i < st->vms; i++) {
        for (unsigned k = 0; k < st->vm[i]->networks && st->vm[i]->claims > 0; k++) {
            if (strcmp(st->vm[i]->network[k], name) == 0) {
                return true;
            }
        }
    }
    return false;
}

struct carrier_check {
    const struct network_port *port;
    const struct state *st;
    bool is_down;
};

static void check_carrier(void *arg, const char *name)
{
    struct carrier_check *c = arg;

    c->is_down =
        c->is_down || (c->port->uplink(c->port->ctx, name) == UPLINK_DOWN && network_is_in_use(c->st, name));
}

bool uplinks_one_in_use_is_down(const struct base *base, const struct state *st)
{
    struct carrier_check c = {.port = &base->cfg.networks, .st = st};

    if (c.port->uplink != NULL) {
        bridges_for_each_vm_network(st, check_carrier, &c);
    }
    return c.is_down;
}

static void uplinks_fini(void *module)
{
    free(((struct uplinks *)module)->had);
}

const struct probe uplinks_probe = {
    .consider = uplinks_check_if_due,
    .next_ms = uplinks_next_wakeup_ms,
    .fini = uplinks_fini,
};
