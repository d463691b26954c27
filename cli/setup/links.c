#include "links.h"

#include "common/rc.h"
#include "common/subnet.h"
#include "output/output.h"
#include "validate/ring.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define AUTO_LINKS_MAX 2 /* maximum number of corosync links that setup chooses automatically */
#define HEARTBEAT_RANK 8

struct network {
    struct subnet subnet;
    unsigned rank; /* networks with a higher rank become corosync's first links */
};

/* `facts` describes one address of a host. */
static bool parse_network_of_address(struct json_object *facts, struct network *out)
{
    return subnet_parse(cli_format("%s/%s", out_text(facts, "address"), out_text(facts, "prefix")).text,
                        &out->subnet);
}

static struct json_object *host_addresses(const struct inspected *host)
{
    return out_get(judge_get_host_topic_facts(host, "membership"), "addresses");
}

/* Returns the host's address in the network, or NULL. */
static const char *host_address_in_network(const struct inspected *host, const struct network *n)
{
    struct json_object *list = host_addresses(host);

    for (size_t i = 0; i < out_length(list); i++) {
        const char *text = out_text(json_object_array_get_idx(list, i), "address");

        if (subnet_contains_text(&n->subnet, text)) {
            return text;
        }
    }
    return NULL;
}

/* Whether every host has its own distinct address in the network. The bridges of libvirt and Docker have
 * the same address on every host, and do not connect the hosts. */
static bool connects_all_hosts(const struct network *n, const struct inspection *in)
{
    for (unsigned i = 0; i < in->hosts; i++) {
        const char *a = host_address_in_network(&in->host[i], n);

        for (unsigned k = 0; a != NULL && k < i; k++) {
            if (strcmp(a, host_address_in_network(&in->host[k], n)) == 0) {
                return false;
            }
        }
        if (a == NULL) {
            return false;
        }
    }
    return true;
}

/* Scores a network as a candidate for corosync's first link. The network through which clusterctl reached
 * the hosts scores highest, then the one with the default route. */
static unsigned rank_network_as_first_link(const struct network *n, struct json_object *local_address_facts,
                                           const struct inspection *in)
{
    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *facts = judge_get_host_topic_facts(&in->host[i], "membership");

        if (subnet_contains_text(&n->subnet, out_text(facts, "reached_at"))) {
            return 3;
        }
    }
    return out_bool(local_address_facts, "default_route") ? 2 : !n->subnet.six;
}

/* Whether the interface is a host-internal bridge for VMs or containers, which other hosts cannot reach. */
static bool is_internal_bridge(const char *interface)
{
    static const char *const names[] = {"virbr", "docker", "br-", "cni", "podman", "lxc"};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (strncmp(interface, names[i], strlen(names[i])) == 0) {
            return true;
        }
    }
    return false;
}

/* Scores an address as a candidate for a corosync link: highest on a network with the role heartbeat,
 * lowest on a storage or migration network (REQ-F8). */
static unsigned rank_address_by_network_role(const char *address, const struct inspection *in)
{
    return (judge_address_has_network_role(in, address, "heartbeat") ? HEARTBEAT_RANK : 0) +
           (judge_is_storage_or_migration_net(in, address) ? 0 : 4);
}

static int compare_networks_by_rank(const void *a, const void *b)
{
    return (int)((const struct network *)b)->rank - (int)((const struct network *)a)->rank;
}

static bool address_is_in_list(const struct network *list, unsigned n, const char *address)
{
    for (unsigned i = 0; i < n; i++) {
        if (subnet_contains_text(&list[i].subnet, address)) {
            return true;
        }
    }
    return false;
}

static bool networks_share_a_port(const struct network *a, const struct network *b,
                                  const struct inspection *in)
{
    for (unsigned i = 0; i < in->hosts; i++) {
        const struct inspected *host = &in->host[i];

        if (ring_find_shared_port(host, host_address_in_network(host, a), host_address_in_network(host, b)) !=
            NULL) {
            return true;
        }
    }
    return false;
}

/* A VLAN or an IPv6 subnet on the first link's cable fails with it, so it is the second link only if the
 * operator has chosen it, or if there is no other. */
static void prefer_independent_second_link(struct network *ranked, unsigned n, const struct inspection *in)
{
    for (unsigned i = 1; i < n; i++) {
        if (ranked[i].rank >= HEARTBEAT_RANK || !networks_share_a_port(&ranked[0], &ranked[i], in)) {
            ranked[1] = ranked[i];
            return;
        }
    }
}

static unsigned choose_best_networks_shared_by_hosts(const struct inspection *in, unsigned local_host_index,
                                                     struct network *out)
{
    struct json_object *list = host_addresses(&in->host[local_host_index]);
    unsigned n = 0;

    for (size_t i = 0; i < out_length(list) && n < SETUP_LINKS; i++) {
        struct json_object *a = json_object_array_get_idx(list, i);
        struct network *new = &out[n];

        if (parse_network_of_address(a, new) && !is_internal_bridge(out_text(a, "interface")) &&
            !address_is_in_list(out, n, out_text(a, "address")) && connects_all_hosts(new, in)) {
            new->rank = rank_address_by_network_role(out_text(a, "address"), in) +
                        rank_network_as_first_link(new, a, in);
            n++;
        }
    }
    qsort(out, n, sizeof *out, compare_networks_by_rank);
    prefer_independent_second_link(out, n, in);
    return n < AUTO_LINKS_MAX ? n : AUTO_LINKS_MAX;
}

/* Parses a list "ADDRESS/PREFIX,…", and checks that every host has an address in each network. */
static int parse_and_check_networks(const char *text, const struct inspection *in, struct network *out,
                                    unsigned *n, struct err *err)
{
    for (*n = 0; *text != '\0'; (*n)++) {
        size_t len = strcspn(text, ",");

        if (*n == SETUP_LINKS) {
            return err_set(err, RC_BAD_INPUT, "too many networks: corosync supports at most %d", SETUP_LINKS);
        }
        if (!subnet_parse(cli_format("%.*s", (int)len, text).text, &out[*n].subnet)) {
            return err_set(err, RC_BAD_INPUT, "'%.*s' is not a valid network (for example 10.0.0.0/24)",
                           (int)len, text);
        }
        for (unsigned i = 0; i < in->hosts; i++) {
            if (host_address_in_network(&in->host[i], &out[*n]) == NULL) {
                return err_set(err, RC_NOT_FOUND, "%s has no address in the network %.*s", in->host[i].host,
                               (int)len, text);
            }
        }
        text += len + (text[len] == ',');
    }
    return 0;
}

/* For hosts without a common network, builds a single corosync link from the addresses at both ends of
 * clusterctl's SSH connections to them. */
static bool build_link_from_ssh_addresses(struct setup_plan *plan, const struct inspection *in,
                                          unsigned local_host_index)
{
    const char *from = NULL;

    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *facts = judge_get_host_topic_facts(&in->host[i], "membership");

        if (i != local_host_index) {
            if (out_is_null(facts, "reached_at") ||
                (from != NULL && strcmp(from, out_text(facts, "asked_from")) != 0)) {
                return false;
            }
            from = out_text(facts, "asked_from");
            (void)snprintf(plan->node[i].address[0], sizeof plan->node[i].address[0], "%s",
                           out_text(facts, "reached_at"));
        }
    }
    (void)snprintf(plan->node[local_host_index].address[0], sizeof plan->node[local_host_index].address[0],
                   "%s", from != NULL ? from : "");
    plan->links = from != NULL;
    return from != NULL;
}

int setup_choose_corosync_links(struct setup_plan *plan, const char *networks, const struct inspection *in,
                                unsigned local_host_index, struct err *err)
{
    struct network n[SETUP_LINKS + 1] = {{.rank = 0}};
    int rc = 0;

    if (networks != NULL) {
        rc = parse_and_check_networks(networks, in, n, &plan->links, err);
    } else {
        plan->links = choose_best_networks_shared_by_hosts(in, local_host_index, n);
    }
    for (unsigned i = 0; i < in->hosts && rc == 0; i++) {
        for (unsigned k = 0; k < plan->links; k++) {
            (void)snprintf(plan->node[i].address[k], sizeof plan->node[i].address[k], "%s",
                           host_address_in_network(&in->host[i], &n[k]));
        }
    }
    if (rc == 0 && plan->links == 0 && !build_link_from_ssh_addresses(plan, in, local_host_index)) {
        rc = err_set(err, RC_NOT_FOUND, "the hosts have no network in common");
        err_hint(err, "check the addresses on each host (ip address), then specify the cluster network, for "
                      "example --networks 10.0.0.0/24");
    }
    return rc;
}

/* Finds the network of one of the host's addresses. Returns false if the host does not have that address. */
static bool find_network_of_address(const struct inspected *host, const char *address, struct network *out)
{
    struct json_object *list = host_addresses(host);

    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *a = json_object_array_get_idx(list, i);

        if (strcmp(out_text(a, "address"), address) == 0) {
            return parse_network_of_address(a, out);
        }
    }
    return false;
}

static bool is_ip_address(const char *text)
{
    return subnet_parse(cli_format("%s/0", text).text, &(struct subnet){0});
}

static int set_link_addresses_from_option(struct setup_plan *plan, const char *address_list,
                                          struct setup_node *new_node, struct err *err)
{
    unsigned links = 0;

    for (; *address_list != '\0' && links < SETUP_LINKS; links++) {
        size_t len = strcspn(address_list, ",");

        (void)snprintf(new_node->address[links], sizeof new_node->address[links], "%.*s", (int)len,
                       address_list);
        if (!is_ip_address(new_node->address[links])) {
            return err_set(err, RC_BAD_INPUT, "'%.*s' is not a valid IP address", (int)len, address_list);
        }
        address_list += len + (address_list[len] == ',');
    }
    return links == plan->links && *address_list == '\0'
               ? 0
               : err_set(err, RC_BAD_INPUT,
                         "--address must list one address for each corosync link, and this cluster has %u",
                         plan->links);
}

int setup_choose_joining_node_links(struct setup_plan *plan, const char *address_list,
                                    const struct inspection *in, const struct setup_node *local_node,
                                    struct err *err)
{
    struct setup_node *new = &plan->node[plan->nodes - 1];

    if (address_list != NULL) {
        return set_link_addresses_from_option(plan, address_list, new, err);
    }
    for (unsigned k = 0; k < plan->links; k++) {
        struct network n = {.rank = 0};
        const char *own = find_network_of_address(&in->host[0], local_node->address[k], &n)
                              ? host_address_in_network(&in->host[1], &n)
                              : NULL;

        if (own == NULL) {
            (void)err_set(
                err, RC_NOT_FOUND,
                "host %s has no IP address in the network of %s, which is a corosync address of node '%s'",
                new->host, local_node->address[k], local_node->name);
            err_hint(err,
                     "specify the host's addresses with --address ADDRESS, one for each link, separated "
                     "by commas%s",
                     k == 0 ? ""
                            : "; if that link is a direct cable, replace it with a switch, or remove it: "
                              "clusterctl cluster link remove SUBNET");
            return RC_NOT_FOUND;
        }
        (void)snprintf(new->address[k], sizeof new->address[k], "%s", own);
    }
    return 0;
}
