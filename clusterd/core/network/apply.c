/* apply.c - applies the `network` commands, and the nodes' reports of their addresses in each network. */
#include "core/network/network.h"

#include "common/subnet.h"

#include <stdlib.h>
#include <string.h>

/* Whether the subnet is a loopback range, or a link-local range, whose addresses need an interface name. */
static bool is_loopback_or_link_local(const struct subnet *net)
{
    const unsigned char *b = net->bytes;
    bool loopback = net->six ? net->prefix == 128 && b[0] == 0 && b[15] <= 1 : b[0] == 127;
    bool link_local = net->six ? b[0] == 0xfe && (b[1] & 0xc0) == 0x80 : b[0] == 169 && b[1] == 254;

    return loopback || link_local;
}

static int check_subnet(struct apply *a, char canonical_subnet[SUBNET_SIZE])
{
    const char *given = event_get(a->e, "subnet");
    struct subnet net;

    if (given == NULL || !subnet_parse(given, &net) || net.prefix == 0) {
        (void)reject(a, RC_USAGE, "'%.60s' is not a valid subnet", given != NULL ? given : "");
        advise(a, "use CIDR notation, such as 10.9.0.0/24 or fd00:9::/64; to list a node's addresses: ip "
                  "-brief address");
        return RC_USAGE;
    }
    if (is_loopback_or_link_local(&net)) {
        return reject(a, RC_USAGE,
                      "subnet %.60s is a loopback or link-local range, which cannot be used between nodes",
                      given);
    }
    subnet_format(&net, canonical_subnet);
    for (unsigned i = 0; i < a->s->networks; i++) {
        const struct network *other = a->s->network[i];

        if (strcmp(other->subnet, canonical_subnet) == 0 && strcmp(other->name, a->e->subject) != 0) {
            (void)reject(a, RC_REFUSED, "network '%s' already uses subnet %s", other->name, canonical_subnet);
            advise(a, "give that network several roles instead, for example with --role migration,storage");
            return RC_REFUSED;
        }
    }
    return 0;
}

/* Validates the network's roles, and the options that apply only to the migration role. */
static int check_roles_and_limit(struct apply *a, uint32_t role_bits, uint64_t bandwidth_limit)
{
    if (role_bits == 0) {
        (void)reject(a, RC_USAGE, "'%.100s' is not a valid list of network roles",
                     event_get(a->e, "roles") != NULL ? event_get(a->e, "roles") : "");
        advise(a, "valid roles: migration, storage, clients, heartbeat, management");
        return RC_USAGE;
    }
    if ((role_bits & ROLE_MIGRATION) == 0 && (bandwidth_limit != 0 || event_get_u64(a->e, "order", 0) != 0)) {
        return reject(a, RC_USAGE, "--order and --limit apply only to networks with the migration role");
    }
    if (bandwidth_limit != 0 && bandwidth_limit < NETWORK_LIMIT_MIN) {
        return reject(a, RC_USAGE, "the bandwidth limit must be at least 1 MiB/s");
    }
    return 0;
}

/* Returns the network that the command names, creating it if necessary. Returns NULL after a rejection. */
static struct network *find_or_add_network(struct apply *a)
{
    struct network *n = state_network(a->s, a->e->subject);

    if (n != NULL) {
        return n;
    }
    if (a->e->subject[0] == '\0' || a->s->networks == NETWORKS_KEPT) {
        (void)reject(a, RC_REFUSED,
                     a->e->subject[0] == '\0' ? "a network needs a name"
                                              : "the limit of %d networks is reached",
                     NETWORKS_KEPT);
        return NULL;
    }
    n = calloc(1, sizeof *n);
    if (n != NULL) {
        text_copy(n->name, sizeof n->name, a->e->subject);
    }
    if (n == NULL || state_add_network(a->s, n) != 0) {
        free(n);
        (void)reject(a, RC_NO_MEMORY, "out of memory");
        return NULL;
    }
    return n;
}

static void clear_node_address(struct network *n, uint32_t node)
{
    n->told &= ~NODE_BIT(node);
    n->up &= ~NODE_BIT(node);
    memset(n->address[node], 0, sizeof n->address[node]);
}

int cmd_network_add(struct apply *a)
{
    uint64_t limit = event_get_u64(a->e, "limit", 0), order = event_get_u64(a->e, "order", 0);
    uint32_t set = choices_parse(NETWORK_ROLES, event_get(a->e, "roles"));
    char subnet[SUBNET_SIZE] = "";
    struct network *n;

    if (check_subnet(a, subnet) != 0 || check_roles_and_limit(a, set, limit) != 0) {
        return a->out->rc;
    }
    if (order > NETWORK_ORDER_MAX) {
        return reject(a, RC_USAGE,
                      "--order must be a number up to %d; the network with the lowest number is used first",
                      NETWORK_ORDER_MAX);
    }
    n = find_or_add_network(a);
    if (n == NULL) {
        return a->out->rc;
    }
    for (uint32_t id = 1; id <= NODES_MAX && strcmp(n->subnet, subnet) != 0; id++) {
        clear_node_address(n, id); /* the nodes will report their addresses in the new subnet */
    }
    fields_set_from_event(&network_type, network_type.command, a->e, a->s->level, n);
    text_copy(n->subnet, sizeof n->subnet, subnet); /* in its canonical form */
    networks_reassign_migrations(a->s);
    return 0;
}

int cmd_network_remove(struct apply *a)
{
    struct network *n = state_network(a->s, a->e->subject);

    if (n == NULL) {
        (void)reject(a, RC_NOT_FOUND, "network '%s' does not exist", a->e->subject);
        advise(a, "list the networks: clusterctl network list");
        return RC_NOT_FOUND;
    }
    state_remove_network(a->s, n);
    networks_reassign_migrations(a->s);
    return 0;
}

/* ---- reports from nodes ---- */

/* Records the node's address from `value`: "10.9.0.2", "10.9.0.2,down", or "" if it has none in the
 * network. */
static void record_node_address(struct network *n, uint32_t node, const char *value)
{
    size_t len = strcspn(value, ",");
    char address[SUBNET_ADDRESS] = "";
    struct subnet net;

    if (len < sizeof address) {
        memcpy(address, value, len);
    }
    if (address[0] != '\0' && (!subnet_parse(n->subnet, &net) || !subnet_contains_text(&net, address))) {
        return; /* the report is about the network's previous subnet */
    }
    clear_node_address(n, node);
    n->told |= NODE_BIT(node);
    text_copy(n->address[node], sizeof n->address[node], address);
    n->up |= address[0] != '\0' && value[len] == '\0' ? NODE_BIT(node) : 0;
}

int apply_node_networks(struct apply *a)
{
    const struct event *e = a->e;

    if (e->node != e->origin || state_node(a->s, e->node) == NULL) {
        return reject(
            a, RC_REFUSED,
            "a report about the addresses of node %u is ignored, because it did not come from that node",
            e->node);
    }
    for (unsigned i = 0; i < e->kvs; i++) {
        struct network *n = state_network(a->s, e->kv[i].key);

        if (n != NULL) {
            record_node_address(n, e->node, e->kv[i].value);
        }
    }
    networks_reassign_migrations(a->s);
    return 0;
}

void networks_remove_node(struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->networks; i++) {
        clear_node_address(s->network[i], node);
    }
}
