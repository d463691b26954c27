/*
 * judge_roles.c - checks that each network is used for the roles that the operator gave it, such as
 * heartbeat or storage (REQ-F8).
 */
#include "judge.h"

#include <stdio.h>
#include <string.h>

#include "common/subnet.h"
#include "listing.h"
#include "output/output.h"

static bool has_role(struct json_object *network, const char *role)
{
    return list_has(out_get(network, "roles"), role);
}

static bool network_contains(struct json_object *network, const char *address)
{
    struct subnet s;

    return subnet_parse(judge_get_text_or_dash(network, "subnet"), &s) && subnet_contains_text(&s, address);
}

bool judge_address_has_network_role(const struct inspection *in, const char *address, const char *role)
{
    for (size_t i = 0; i < out_length(in->networks); i++) {
        struct json_object *network = json_object_array_get_idx(in->networks, i);

        if (has_role(network, role) && (address == NULL || network_contains(network, address))) {
            return true;
        }
    }
    return false;
}

bool judge_is_storage_or_migration_net(const struct inspection *in, const char *address)
{
    return judge_address_has_network_role(in, address, "storage") ||
           judge_address_has_network_role(in, address, "migration");
}

/* Returns the entry of facts["addresses"], a host's address list, that is in the network, or NULL. */
static struct json_object *host_address_in_network(struct json_object *facts, struct json_object *network)
{
    struct json_object *list = out_get(facts, "addresses");

    for (size_t i = 0; i < out_length(list); i++) {
        if (network_contains(network,
                             judge_get_text_or_dash(json_object_array_get_idx(list, i), "address"))) {
            return json_object_array_get_idx(list, i);
        }
    }
    return NULL;
}

/* Warns about each host that has no address in the network, unless the network's only role is `clients`.
 * On a `clients` network, warns instead if the host's interface is not a bridge, which VMs need. */
static void check_hosts_have_address_in_network(const struct inspection *in, struct json_object *network,
                                                struct findings *f)
{
    bool only_clients = has_role(network, "clients") && out_length(out_get(network, "roles")) == 1;
    const char *subnet = judge_get_text_or_dash(network, "subnet");

    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *facts = judge_get_host_topic_facts(&in->host[i], "network"),
                           *own = host_address_in_network(facts, network);

        if (facts != NULL && own == NULL && !only_clients) {
            findings_add(f, WARNING, in->host[i].host, "roles", "give the host an address in that subnet",
                         "the host has no address in %s (%s)", subnet, out_join(out_get(network, "roles")));
        } else if (own != NULL && has_role(network, "clients") &&
                   !list_has(out_get(facts, "bridges"), judge_get_text_or_dash(own, "interface"))) {
            findings_add(f, WARNING, in->host[i].host, "roles",
                         "create a bridge on that interface, unless the VMs use macvtap or Open vSwitch",
                         "interface %s on the client network %s is not a bridge, so VMs cannot attach to it",
                         judge_get_text_or_dash(own, "interface"), subnet);
        }
    }
}

static void check_corosync_link_network_roles(const struct inspection *in, const struct inspected *host,
                                              struct findings *f)
{
    struct json_object *links = out_get(judge_get_host_topic_facts(host, "network"), "links");
    unsigned heartbeat = 0, quiet = 0;

    if (out_length(links) == 0 || !judge_address_has_network_role(in, NULL, "heartbeat")) {
        return;
    }
    for (size_t i = 0; i < out_length(links); i++) {
        struct json_object *link = json_object_array_get_idx(links, i);
        const char *address = judge_get_text_or_dash(link, "address");
        /* Without a migration network, migrations use corosync's first link. */
        bool busy = judge_is_storage_or_migration_net(in, address) ||
                    (out_int(link, "link") == 0 && !judge_address_has_network_role(in, NULL, "migration"));

        if (out_bool(link, "here") && judge_address_has_network_role(in, address, "heartbeat")) {
            heartbeat++;
            quiet += !busy;
        }
    }
    if (heartbeat == 0) {
        findings_add(f, WARNING, host->host, "roles",
                     "add a link on that network to corosync.conf, or remove the network's heartbeat role",
                     "corosync has no link on a heartbeat network");
    } else if (quiet == 0) {
        findings_add(f, WARNING, host->host, "roles",
                     "use other networks for storage and migration, for example: clusterctl network add NAME "
                     "--subnet SUBNET --role migration",
                     "every heartbeat link also carries storage or migration traffic, which can delay "
                     "heartbeats until a node is fenced");
    }
}

/* Warns about each NFS 4 mount that does not use a storage network. The mount option clientaddr shows
 * which local address a mount uses. */
static void check_nfs_uses_storage_network(const struct inspection *in, const struct inspected *host,
                                           struct findings *f)
{
    struct json_object *mounts = out_get(judge_get_host_topic_facts(host, "volumes"), "mounts");

    for (size_t i = 0; i < out_length(mounts) && judge_address_has_network_role(in, NULL, "storage"); i++) {
        struct json_object *mount = json_object_array_get_idx(mounts, i);
        const char *option = strstr(judge_get_text_or_dash(mount, "options"), "clientaddr=");
        char address[SUBNET_ADDRESS];

        if (option != NULL && sscanf(option, "clientaddr=%45[^,]", address) == 1 &&
            !judge_address_has_network_role(in, address, "storage")) {
            findings_add(f, WARNING, host->host, "roles",
                         "mount the share by the server's address on the storage network",
                         "%s is not mounted over a storage network", judge_get_text_or_dash(mount, "path"));
        }
    }
}

static void check_cluster_address_network_role(const struct inspection *in, struct findings *f)
{
    const char *address =
        in->new_address[0] != '\0' ? in->new_address : get_text(out_get(in->status, "cluster"), "address");

    if (address != NULL && judge_address_has_network_role(in, NULL, "management") &&
        !judge_address_has_network_role(in, address, "management")) {
        findings_add(f, WARNING, NULL, "roles",
                     "choose an address on a management network: clusterctl option set address=IP",
                     "the cluster address %s is not on a management network", address);
    }
}

void judge_network_roles(const struct inspection *in, struct findings *f)
{
    struct listing all = LISTING_INIT;
    unsigned before = f->count[WARNING];

    for (size_t i = 0; i < out_length(in->networks); i++) {
        struct json_object *network = json_object_array_get_idx(in->networks, i);

        check_hosts_have_address_in_network(in, network, f);
        listing_add(&all, "%s (%s)", judge_get_text_or_dash(network, "subnet"),
                    out_join(out_get(network, "roles")));
    }
    for (unsigned i = 0; i < in->hosts; i++) {
        check_corosync_link_network_roles(in, &in->host[i], f);
        check_nfs_uses_storage_network(in, &in->host[i], f);
    }
    check_cluster_address_network_role(in, f);
    if (all.n > 0 && f->count[WARNING] == before) {
        findings_add(f, PASSED, NULL, "roles", NULL, "%s", listing_text(&all));
    }
}
