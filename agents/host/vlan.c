#include "host/vlan.h"

#include <errno.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/program.h"
#include "common/cleanup.h"
#include "common/rc.h"

#define GROUP     "25452" /* "cl" */
#define TIMEOUT_S 5

struct vlan {
    char name[IF_NAMESIZE], parent[IF_NAMESIZE], port[IF_NAMESIZE], id[8];
};

static void vlan_init(struct vlan *v, const char *name, const char *id, const char *parent)
{
    (void)snprintf(v->name, sizeof v->name, "%s", name);
    (void)snprintf(v->id, sizeof v->id, "%s", id);
    (void)snprintf(v->parent, sizeof v->parent, "%s", parent);
    (void)snprintf(v->port, sizeof v->port, "clvlan%s", v->id);
}

/* ---- the host's interfaces, as `ip -json` lists them ---- */

/* The caller owns the list. Returns NULL with e set after a failure. */
static struct json_object *list_links(struct err *e)
{
    static const char *const args[] = {"ip", "-json", "-details", "link", "show", NULL};
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    struct json_object *links;
    int status;

    if (program_capture_with_timeout(args, TIMEOUT_S, &out, &status, e) != RC_OK) {
        return NULL;
    }
    buf_u8(&out, 0);
    links = out.failed ? NULL : json_tokener_parse((const char *)out.data);
    if (links == NULL) {
        (void)err_set(e, RC_FAILED, "cannot read the output of 'ip link show'");
    }
    return links;
}

static bool member_is(struct json_object *o, const char *key, const char *value)
{
    return get_text(o, key) != NULL && strcmp(get_text(o, key), value) == 0;
}

static struct json_object *find_link(struct json_object *links, const char *name)
{
    for (size_t i = 0; i < list_length(links); i++) {
        if (member_is(json_object_array_get_idx(links, i), "ifname", name)) {
            return json_object_array_get_idx(links, i);
        }
    }
    return NULL;
}

static bool is_own(struct json_object *link)
{
    return member_is(link, "group", GROUP);
}

static bool has_kind(struct json_object *link, const char *kind)
{
    return member_is(get_json(link, "linkinfo"), "info_kind", kind);
}

static struct json_object *settings_of(struct json_object *link)
{
    return get_json(get_json(link, "linkinfo"), "info_data");
}

static bool has_vlan_id(struct json_object *link, const char *id)
{
    return has_kind(link, "vlan") && member_is(settings_of(link), "id", id);
}

static bool is_up(struct json_object *link)
{
    return list_has(get_json(link, "flags"), "UP");
}

/* ---- what prevents a VLAN ---- */

static int check_parent(struct json_object *links, const struct vlan *v, struct err *e)
{
    struct json_object *parent = find_link(links, v->parent);

    if (parent == NULL) {
        return err_set(e, RC_NOT_FOUND, "the parent interface '%s' does not exist", v->parent);
    }
    if (get_text(parent, "master") != NULL) {
        return err_set(e, RC_REFUSED, "'%s' is a port of '%s', which must be the parent instead", v->parent,
                       get_text(parent, "master"));
    }
    if (!member_is(parent, "link_type", "ether") || is_own(parent)) {
        return err_set(e, RC_REFUSED, "'%s' is not one of the host's Ethernet interfaces", v->parent);
    }
    if (has_kind(parent, "bridge") &&
        json_object_get_int(get_json(settings_of(parent), "vlan_filtering")) != 0) {
        return err_set(e, RC_REFUSED,
                       "bridge '%s' filters VLANs, and clusterd does not change its ports; create the VLAN's "
                       "bridge in the host's network configuration",
                       v->parent);
    }
    return RC_OK;
}

static int check_vlan(struct json_object *links, const struct vlan *v, struct err *e)
{
    for (size_t i = 0; i < list_length(links); i++) {
        struct json_object *link = json_object_array_get_idx(links, i);

        if (is_own(link)) {
            continue;
        }
        if (member_is(link, "ifname", v->name) || member_is(link, "ifname", v->port)) {
            return err_set(e, RC_REFUSED, "interface '%s' already exists", get_text(link, "ifname"));
        }
        if (has_vlan_id(link, v->id)) {
            return err_set(e, RC_REFUSED, "the host itself uses VLAN %s, on interface '%s'", v->id,
                           get_text(link, "ifname"));
        }
    }
    return check_parent(links, v, e);
}

/* Also finds guests that are not the cluster's. They could enter the VLAN by tagging their frames. */
static int check_parent_has_no_guests(struct json_object *links, const struct vlan *v, struct err *e)
{
    for (size_t i = 0; i < list_length(links); i++) {
        struct json_object *link = json_object_array_get_idx(links, i);

        if (member_is(link, "master", v->parent) && has_kind(link, "tun")) {
            return err_set(
                e, RC_REFUSED,
                "the guest on port '%s' of bridge '%s' could enter the VLAN by tagging its frames; use a "
                "parent that is not a bridge, or add --force if you trust all guests there",
                get_text(link, "ifname"), v->parent);
        }
    }
    return RC_OK;
}

int vlan_check_request(struct json_object *request, struct json_object *result, struct err *err)
{
    const char *name = get_text(request, "vlan"), *id = get_text(request, "id");
    const char *parent = get_text(request, "parent");
    AUTO_JSON struct json_object *links = NULL;
    struct err obstacle = ERR_INIT;
    struct vlan v;

    if (name == NULL || id == NULL || parent == NULL) {
        return err_set(err, RC_USAGE, "the request needs a name, an ID and a parent");
    }
    links = list_links(err);
    if (links == NULL) {
        return err->rc;
    }
    vlan_init(&v, name, id, parent);
    if (check_vlan(links, &v, &obstacle) != RC_OK ||
        (!get_bool(request, "force") && check_parent_has_no_guests(links, &v, &obstacle) != RC_OK)) {
        put_text(result, "obstacle", obstacle.msg);
    }
    return RC_OK;
}

/* ---- creating and deleting ---- */

#define IP_LINK(e, ...)                                                                                      \
    program_run_with_timeout((const char *const[]){"ip", "link", __VA_ARGS__, NULL}, TIMEOUT_S, e)

static int write_setting(const char *protocol, const char *interface, const char *key, struct err *e)
{
    char path[128];
    FILE *file;

    (void)snprintf(path, sizeof path, "/proc/sys/net/%s/conf/%s/%s", protocol, interface, key);
    file = fopen(path, "we");
    if (file == NULL && errno == ENOENT && strcmp(protocol, "ipv6") == 0) { /* the kernel has no IPv6 */
        return RC_OK;
    }
    if (file == NULL || (fputs("1\n", file) < 0) + (fclose(file) != 0) != 0) {
        return err_set(e, RC_IO, "cannot write '%s': %s", path, strerror(errno));
    }
    return RC_OK;
}

/* The host gets no IPv6 address. On an interface without an IPv4 address, rp_filter also drops the packets
 * for the host's other addresses. */
static int isolate_host(const char *interface, struct err *e)
{
    if (write_setting("ipv6", interface, "disable_ipv6", e) != RC_OK) {
        return e->rc;
    }
    return write_setting("ipv4", interface, "rp_filter", e);
}

static int bring_up(struct json_object *link, const char *name, struct err *e)
{
    if (isolate_host(name, e) != RC_OK) { /* also repeated, because `sysctl --system` can reset it */
        return e->rc;
    }
    return is_up(link) ? RC_OK : IP_LINK(e, "set", "dev", name, "arp", "off", "up");
}

static int connect_port(struct json_object *port, const struct vlan *v, struct err *e)
{
    if (port != NULL && !member_is(port, "link", v->parent)) { /* of an earlier VLAN with this ID */
        if (IP_LINK(e, "delete", "dev", v->port) != RC_OK) {
            return e->rc;
        }
        port = NULL;
    }
    if (port == NULL && IP_LINK(e, "add", "link", v->parent, "name", v->port, "group", GROUP, "type", "vlan",
                                "id", v->id) != RC_OK) {
        return e->rc;
    }
    if (!member_is(port, "master", v->name) &&
        IP_LINK(e, "set", "dev", v->port, "master", v->name) != RC_OK) {
        return e->rc;
    }
    return bring_up(port, v->port, e);
}

static int create_vlan(struct json_object *links, const struct vlan *v, struct err *e)
{
    struct json_object *bridge = find_link(links, v->name);
    int rc = check_vlan(links, v, e);

    if (rc != RC_OK) {
        return rc;
    }
    if (bridge == NULL && IP_LINK(e, "add", "name", v->name, "group", GROUP, "type", "bridge") != RC_OK) {
        return e->rc;
    }
    rc = connect_port(find_link(links, v->port), v, e);
    if (rc != RC_OK && bridge == NULL) { /* VMs would start on it, and have no network */
        (void)IP_LINK(NULL, "delete", "dev", v->name);
    }
    return rc != RC_OK ? rc : bring_up(bridge, v->name, e);
}

static bool has_other_ports(struct json_object *links, const char *bridge)
{
    for (size_t i = 0; i < list_length(links); i++) {
        struct json_object *link = json_object_array_get_idx(links, i);

        if (member_is(link, "master", bridge) && !is_own(link)) {
            return true;
        }
    }
    return false;
}

/* `wanted` has the names of the interfaces to keep as its keys. A bridge stays while anything uses it. */
static void delete_unwanted(struct json_object *links, struct json_object *wanted)
{
    for (size_t i = 0; i < list_length(links); i++) {
        struct json_object *link = json_object_array_get_idx(links, i);
        const char *name = get_text(link, "ifname");
        struct err e = ERR_INIT;

        if (is_own(link) && name != NULL && get_json(wanted, name) == NULL && !has_other_ports(links, name) &&
            IP_LINK(&e, "delete", "dev", name) != RC_OK) {
            (void)fprintf(stderr, "cannot delete interface '%s': %s\n", name, e.msg);
        }
    }
}

int vlan_apply_all(void)
{
    struct err unlisted = ERR_INIT;
    AUTO_JSON struct json_object *links = list_links(&unlisted), *wanted = json_object_new_object();
    char name[IF_NAMESIZE], id[8], parent[IF_NAMESIZE];

    while (scanf("%15s %7s %15s", name, id, parent) == 3) {
        struct err e = unlisted;
        struct vlan v;

        vlan_init(&v, name, id, parent);
        put_bool(wanted, v.name, true);
        put_bool(wanted, v.port, true);
        printf("%s=%s\n", name, links != NULL && create_vlan(links, &v, &e) == RC_OK ? "" : e.msg);
        (void)fflush(stdout);
    }
    if (feof(stdin)) {
        delete_unwanted(links, wanted);
    }
    return links == NULL;
}
