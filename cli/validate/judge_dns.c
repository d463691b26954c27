/* judge_dns.c - warns if fencing, quorum or storage depend on a name server, which may itself be a VM. */
#include "judge.h"

#include <string.h>

#include "common/dns_name.h"
#include "common/net_disk.h"
#include "listing.h"
#include "output/output.h"

struct search {
    const char *hosts_file; /* the names in one host's /etc/hosts */
    struct listing found;
};

static void check_name(struct search *s, const char *address, const char *what)
{
    if (dns_is_needed_for(address, s->hosts_file)) {
        listing_add(&s->found, "%s (%s)", address, what);
    }
}

static void check_names(struct search *s, struct json_object *addresses, const char *what)
{
    for (size_t i = 0; i < out_length(addresses); i++) {
        check_name(s, text_at(addresses, i), what);
    }
}

static void check_fence_devices(struct search *s, struct json_object *fences)
{
    for (size_t i = 0; i < out_length(fences); i++) {
        struct json_object *parameters = out_get(json_object_array_get_idx(fences, i), "parameters");

        JSON_EACH(parameters, it)
        {
            const char *key = json_object_iter_peek_name(&it);

            if (dns_is_fence_address_key(key)) {
                check_name(s, judge_get_text_or_dash(parameters, key), "fence device");
            }
        }
    }
}

static void check_corosync(struct search *s, struct json_object *corosync)
{
    struct json_object *nodes = out_bool(corosync, "free") ? NULL : out_get(corosync, "nodes");

    for (size_t i = 0; i < out_length(nodes); i++) {
        check_names(s, out_get(json_object_array_get_idx(nodes, i), "addresses"), "corosync link");
    }
    check_name(s, judge_get_text_or_dash(corosync, "qnetd"), "corosync-qnetd");
}

static void check_mount_source(struct search *s, const char *source)
{
    char server[DNS_NAME_SIZE];

    for (const char *cursor = dns_servers_of_mount(source); dns_next_mount_server(&cursor, server);) {
        check_name(s, server, "storage");
    }
}

/* Checks the mounts of the cluster's volumes. Without volumes, any network mount might become one. */
static void check_mounts(struct search *s, struct json_object *mounts, struct json_object *volumes)
{
    for (size_t i = 0; i < out_length(mounts); i++) {
        struct json_object *mount = json_object_array_get_idx(mounts, i);

        if (out_length(volumes) == 0 ||
            out_find(volumes, "path", judge_get_text_or_dash(mount, "path")) != NULL) {
            check_mount_source(s, judge_get_text_or_dash(mount, "from"));
        }
    }
}

static void check_network_volumes(struct search *s, struct json_object *volumes, struct json_object *monitors)
{
    for (size_t i = 0; i < out_length(volumes); i++) {
        struct net_disk disk;

        if (!net_disk_parse_name(judge_get_text_or_dash(json_object_array_get_idx(volumes, i), "source"),
                                 &disk)) {
            continue;
        }
        check_name(s, disk.host, "storage");
        if (strcmp(disk.protocol, "rbd") == 0) {
            check_names(s, monitors, "Ceph monitor");
        }
    }
}

void judge_dependence_on_dns(const struct inspection *in, const struct inspected *host, struct findings *f)
{
    struct json_object *names = judge_get_host_topic_facts(host, "names");
    struct search s = {get_text(names, "hosts_file"), LISTING_INIT};

    if (s.hosts_file == NULL) {
        return;
    }
    check_fence_devices(&s, in->fences);
    check_corosync(&s, out_get(judge_get_host_topic_facts(host, "membership"), "corosync"));
    check_mounts(&s, out_get(judge_get_host_topic_facts(host, "volumes"), "mounts"), in->volumes);
    check_network_volumes(&s, in->volumes, out_get(names, "ceph_monitors"));
    if (s.found.n > 0) {
        findings_add(
            f, WARNING, host->host, "dns", "add these names to " HOSTS_FILE " on this host",
            "recovery fails while DNS is down, for example if the name server is a VM, because these "
            "names are not in " HOSTS_FILE ": %s",
            listing_text(&s.found));
    }
}
