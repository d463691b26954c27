#include "core/network/address.h"

#include <string.h>

#define ANY_HOLDER_LEVEL 11 /* before, only the coordinator holds the address */

bool address_is_listed(const char *list, const char *address)
{
    char item[SUBNET_ADDRESS + 1], canonical[SUBNET_ADDRESS];

    while (*list != '\0' && address[0] != '\0') {
        size_t len = strcspn(list, ",");

        text_format(item, sizeof item, "%.*s", (int)len, list);
        if (cluster_address_parse(item, canonical, NULL) == 0 && strcmp(canonical, address) == 0) {
            return true;
        }
        list += len + (list[len] == ',');
    }
    return false;
}

static bool node_has_address(const struct state *s, const struct node *n, const char *address)
{
    bool has = address_is_listed(n->address, address);

    for (unsigned i = 0; i < s->networks && !has; i++) {
        has = address_is_listed(s->network[i]->address[n->id], address);
    }
    return has;
}

int address_prepare_cluster_ip_change(struct apply *a, const char *address)
{
    if (strcmp(address, a->s->opt.address) == 0) {
        return 0;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(a->s, id);

        if (n != NULL && node_has_address(a->s, n, address)) {
            (void)reject(a, RC_REFUSED, "%s is already an address of node '%s'", address, n->name);
            advise(a, CLUSTER_ADDRESS_HINT);
            return RC_REFUSED;
        }
    }
    memset(&a->s->address, 0, sizeof a->s->address);
    return 0;
}

uint32_t address_choose_holder(const struct state *s, node_set present)
{
    const struct node *coordinator = state_node(s, s->coordinator);

    if (s->level < ANY_HOLDER_LEVEL || coordinator == NULL || coordinator->mode == MODE_ACTIVE) {
        return s->coordinator;
    }
    for (; present != 0; present &= present - 1) {
        const struct node *n = state_node(s, node_set_first(present));

        if (n != NULL && n->state == NODE_ONLINE && n->mode == MODE_ACTIVE) {
            return n->id;
        }
    }
    return s->coordinator;
}

int apply_cluster_address_report(struct apply *a)
{
    const char *address = event_get(a->e, "address");
    struct state *s = a->s;
    const uint32_t origin = a->e->origin;

    if (origin == 0 || origin != address_choose_holder(s, NODE_BIT(origin)) || address == NULL ||
        address[0] == '\0' || strcmp(address, s->opt.address) != 0) {
        return reject(a, RC_REFUSED, "the report is outdated: the coordinator or the address has changed");
    }
    s->address.term = s->term;
    s->address.node = s->level >= ANY_HOLDER_LEVEL ? origin : 0;
    text_copy(s->address.error, sizeof s->address.error, a->e->text != NULL ? a->e->text : "");
    return 0;
}

const struct address_report *address_current_report(const struct state *s, uint32_t holder)
{
    const uint32_t reporter = s->address.node != 0 ? s->address.node : s->coordinator;

    return s->address.term != 0 && s->address.term == s->term && reporter == holder ? &s->address : NULL;
}
