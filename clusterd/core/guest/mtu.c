#include "core/guest/mtu.h"

#include <stdlib.h>
#include <string.h>

#include "common/xml_scan.h"
#include "core/guest/guest.h"
#include "core/vm/xml_facts.h"

#define INTERFACE "/domain/devices/interface"

/* ---- the nodes' reports ---- */

int apply_node_mtus(struct apply *a)
{
    const struct event *e = a->e;
    struct node *n = state_node(a->s, e->node);

    if (n == NULL || e->node != e->origin || (e->text != NULL && strlen(e->text) >= sizeof n->uplinks.mtus)) {
        return reject(a, RC_BAD_INPUT, "an invalid report about the bridges of node %u is ignored", e->node);
    }
    text_copy(n->uplinks.mtus, sizeof n->uplinks.mtus, e->text);
    return 0;
}

void mtu_describe_event(const struct event *e, const char *node, char *out, size_t size)
{
    text_format(out, size, "node '%s' reported the MTUs of its VM networks: %s", node,
                e->text != NULL ? e->text : "none");
    for (char *at = out; (at = strchr(at, '\n')) != NULL;) {
        *at = ' ';
    }
}

uint32_t mtu_in_list(const char *list, const char *network)
{
    const size_t length = strlen(network);

    for (size_t n; *list != '\0'; list += n + (list[n] == '\n')) {
        n = strcspn(list, "\n");
        if (n > length && strncmp(list, network, length) == 0 && list[length] == '=') {
            return (uint32_t)strtol(list + length + 1, NULL, 10);
        }
    }
    return 0;
}

bool mtus_differ(const struct state *s)
{
    const char *first = NULL;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = &s->node[id];

        if (n->id == 0 || n->state == NODE_OFFLINE) {
            continue;
        }
        if (first != NULL && strcmp(first, n->uplinks.mtus) != 0) {
            return true;
        }
        first = n->uplinks.mtus;
    }
    return false;
}

/* ---- a VM's interfaces ---- */

struct nic {
    char network[NAME_SIZE];
    uint32_t declared; /* its <mtu>; 0: none */
};

static const struct {
    const char *type, *source, *prefix;
} kinds[] = {
    {"bridge", INTERFACE "/source@bridge", "bridge"},
    {"network", INTERFACE "/source@network", "network"},
    {"direct", INTERFACE "/source@dev", "device"},
};

static void name_network(const struct xml_scan *scan, const char *type, struct nic *nic)
{
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        if (strcmp(type, kinds[i].type) == 0 && strcmp(scan->path, kinds[i].source) == 0) {
            text_format(nic->network, sizeof nic->network, "%s:%.*s", kinds[i].prefix, (int)scan->length,
                        scan->value);
        }
    }
}

/* Reads the next interface that has a network, starting at the scan's current item. */
static bool next_nic(struct xml_scan *scan, struct nic *nic)
{
    char type[16] = "";

    *nic = (struct nic){.declared = 0};
    while (xml_scan_next(scan)) {
        if (strcmp(scan->path, INTERFACE) == 0 && nic->network[0] != '\0') {
            break;
        }
        if (strcmp(scan->path, INTERFACE "@type") == 0) {
            text_format(type, sizeof type, "%.*s", (int)scan->length, scan->value);
            nic->declared = 0;
        } else if (strcmp(scan->path, INTERFACE "/mtu@size") == 0) {
            nic->declared = (uint32_t)strtol(scan->value, NULL, 10);
        } else {
            name_network(scan, type, nic);
        }
    }
    return nic->network[0] != '\0';
}

void mtu_for_each_macvtap_parent(const struct vm *vm, void (*cb)(void *arg, const char *network), void *arg)
{
    struct xml_scan scan = {.at = vm->xml};
    struct nic nic;

    if (!xml_contains(vm->xml, "'direct'") && !xml_contains(vm->xml, "\"direct\"")) {
        return; /* spares most definitions the scan */
    }
    while (next_nic(&scan, &nic)) {
        if (strncmp(nic.network, "device:", 7) == 0) {
            cb(arg, nic.network);
        }
    }
}

/* ---- comparing them ---- */

/* The node that runs the VM, or ran it last. Without one, this is the empty report at index 0. */
static const char *own_mtus(const struct state *s, const struct vm *vm)
{
    return s->node[vm->claims != 0 ? vm->claim[0].node : vm->owner].uplinks.mtus;
}

static uint32_t needed_mtu(const struct state *s, const struct vm *vm, const struct nic *nic)
{
    return nic->declared != 0 ? nic->declared : mtu_in_list(own_mtus(s, vm), nic->network);
}

/* What the interface can use now. A move to a node that is just as small loses nothing. */
static uint32_t usable_mtu(const struct state *s, const struct vm *vm, const struct nic *nic)
{
    uint32_t own = mtu_in_list(own_mtus(s, vm), nic->network), needed = needed_mtu(s, vm, nic);

    return own != 0 && own < needed ? own : needed;
}

static bool is_smaller_on(const struct node *n, const struct nic *nic, uint32_t than)
{
    uint32_t mtu = mtu_in_list(n->uplinks.mtus, nic->network);

    return mtu != 0 && mtu < than;
}

typedef uint32_t size_fn(const struct state *s, const struct vm *vm, const struct nic *nic);

static node_set nodes_below(const struct state *s, const struct vm *vm, node_set nodes, size_fn *size_of)
{
    struct xml_scan scan = {.at = vm->xml};
    node_set found = 0;

    for (struct nic nic; next_nic(&scan, &nic);) {
        uint32_t size = size_of(s, vm, &nic);

        for (node_set left = nodes; left != 0; left &= left - 1) {
            found |= is_smaller_on(&s->node[node_set_first(left)], &nic, size) ? left & -left : 0;
        }
    }
    return found;
}

node_set mtu_too_small_on(const struct state *s, const struct vm *vm, node_set nodes)
{
    bool worth_a_scan = xml_contains(vm->xml, "<mtu");

    for (node_set left = nodes; left != 0 && !worth_a_scan; left &= left - 1) {
        worth_a_scan = strcmp(s->node[node_set_first(left)].uplinks.mtus, own_mtus(s, vm)) != 0;
    }
    return worth_a_scan ? nodes_below(s, vm, nodes, needed_mtu) : 0;
}

node_set mtu_last_resorts(const struct decide *d, const struct vm *vm)
{
    return d->mtus_differ ? nodes_below(d->s, vm, d->open, needed_mtu) : 0;
}

node_set mtu_nodes_barred_from_move(const struct decide *d, const struct vm *vm)
{
    if (!d->mtus_differ || vm_find_network_without_uplink(d->s, vm, vm->claim[0].node) != NULL) {
        return 0; /* a small MTU is better than no network */
    }
    return nodes_below(d->s, vm, d->open & ~vm_claim_set(vm), usable_mtu);
}

bool mtu_describe_shortfall(const struct state *s, const struct vm *vm, uint32_t node, char out[TEXT_SIZE])
{
    struct xml_scan scan = {.at = mtu_too_small_on(s, vm, NODE_BIT(node)) != 0 ? vm->xml : NULL};
    char name[TEXT_SIZE];

    for (struct nic nic; next_nic(&scan, &nic);) {
        if (is_smaller_on(&s->node[node], &nic, needed_mtu(s, vm, &nic))) {
            uplinks_format_list(nic.network, name);
            text_format(out, TEXT_SIZE, "%.100s has MTU %u, but the VM %s %u", name,
                        mtu_in_list(s->node[node].uplinks.mtus, nic.network),
                        nic.declared != 0 ? "needs" : "has no <mtu> and may be using",
                        needed_mtu(s, vm, &nic));
            return true;
        }
    }
    return false;
}
