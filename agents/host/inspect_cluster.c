/* inspect_cluster.c - the cluster software of this host: membership, Pacemaker and timeouts. */
#include <arpa/inet.h>
#include <corosync/cmap.h>
#include <dirent.h>
#include <glib.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/files.h"
#include "common/buf.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "domain/xml_read.h"
#include "common/netlink.h"
#include "host/configure.h"
#include "host/corosync_conf.h"
#include "host/host.h"
#include "host/read.h"
#include "pki/pki.h"

#define MARK_BLOCK 4096 /* size of each copy of the record in clusterd.mark (adapters/store/mark.c) */

/* ---- addresses ---- */

/* Gets the interface of the default route, or "" if there is none. */
static void get_default_route_interface(char out[IF_NAMESIZE])
{
    AUTO_FCLOSE FILE *f = fopen("/proc/net/route", "re");
    char line[256], name[IF_NAMESIZE];
    unsigned long to, gateway;

    out[0] = '\0';
    while (f != NULL && out[0] == '\0' && fgets(line, sizeof line, f) != NULL) {
        if (sscanf(line, "%15s %lx %lx", name, &to, &gateway) == 3 && to == 0 && gateway != 0) {
            (void)snprintf(out, IF_NAMESIZE, "%s", name);
        }
    }
}

static unsigned netmask_prefix_length(const struct sockaddr *mask)
{
    const uint8_t *byte =
        mask->sa_family == AF_INET
            ? (const uint8_t *)&((const struct sockaddr_in *)(const void *)mask)->sin_addr
            : (const uint8_t *)&((const struct sockaddr_in6 *)(const void *)mask)->sin6_addr;
    unsigned bits = 0, size = mask->sa_family == AF_INET ? 4 : 16;

    for (unsigned i = 0; i < size; i++) {
        bits += (unsigned)__builtin_popcount(byte[i]);
    }
    return bits;
}

/* Lists the IP addresses that another host can reach. */
static void put_reachable_ip_addresses(struct json_object *facts)
{
    struct json_object *list = json_object_new_array();
    struct ifaddrs *all = NULL;
    char gateway[IF_NAMESIZE], text[INET6_ADDRSTRLEN];

    get_default_route_interface(gateway);
    (void)getifaddrs(&all);
    for (const struct ifaddrs *a = all; a != NULL; a = a->ifa_next) {
        int family = a->ifa_addr != NULL ? a->ifa_addr->sa_family : AF_UNSPEC;
        const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)(const void *)a->ifa_addr;
        const struct sockaddr_in *four = (const struct sockaddr_in *)(const void *)a->ifa_addr;
        struct json_object *o;

        if ((a->ifa_flags & IFF_LOOPBACK) != 0 || (a->ifa_flags & IFF_UP) == 0 || a->ifa_netmask == NULL ||
            (family != AF_INET && (family != AF_INET6 || IN6_IS_ADDR_LINKLOCAL(&six->sin6_addr))) ||
            netlink_is_floating_address(a)) {
            continue;
        }
        (void)inet_ntop(family, family == AF_INET ? (const void *)&four->sin_addr : &six->sin6_addr, text,
                        sizeof text);
        o = json_object_new_object();
        put_text(o, "interface", a->ifa_name);
        put_text(o, "address", text);
        put_int(o, "prefix", netmask_prefix_length(a->ifa_netmask));
        put_bool(o, "default_route", strcmp(a->ifa_name, gateway) == 0);
        append_json(list, o);
    }
    freeifaddrs(all);
    put_json(facts, "addresses", list);
}

/* Stores the addresses of the caller's SSH connection. SSH_CONNECTION is "CLIENT PORT SERVER PORT". */
static void put_ssh_connection_addresses(struct json_object *facts)
{
    const char *connection = getenv("SSH_CONNECTION");
    char from[INET6_ADDRSTRLEN], to[INET6_ADDRSTRLEN];

    if (connection != NULL && sscanf(connection, "%45s %*s %45s", from, to) == 2) {
        put_text(facts, "asked_from", from);
        put_text(facts, "reached_at", to);
    }
}

/* ---- the cluster ---- */

static void put_corosync_conf(struct json_object *facts)
{
    struct corosync_conf *conf = malloc(sizeof *conf);
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    struct json_object *o, *nodes;

    if (conf != NULL && files_read(COROSYNC_CONF, COROSYNC_MAX, &text, NULL) == RC_OK) {
        corosync_conf_parse((const char *)text.data, conf);
        o = json_object_new_object();
        nodes = json_object_new_array();
        put_text(o, "cluster", conf->cluster);
        put_bool(o, "free", corosync_conf_is_unclustered(conf));
        put_text(o, "qnetd", conf->qnetd[0] != '\0' ? conf->qnetd : NULL);
        put_text(o, "ignored", conf->ignored[0] != '\0' ? conf->ignored : NULL);
        put_int(o, "token_ms", conf->token + (int64_t)conf->slope * (conf->nodes > 2 ? conf->nodes - 2 : 0));
        for (unsigned i = 0; i < conf->nodes; i++) {
            struct json_object *n = json_object_new_object(), *addresses = json_object_new_array();

            put_text(n, "name", conf->node[i].name);
            put_int(n, "id", conf->node[i].id);
            for (unsigned k = 0; k < COROSYNC_LINKS && conf->node[i].address[k][0] != '\0'; k++) {
                append_text(addresses, conf->node[i].address[k]);
            }
            put_json(n, "addresses", addresses);
            append_json(nodes, n);
        }
        put_json(o, "nodes", nodes);
        put_json(facts, "corosync", o);
    }
    free(conf);
}

/* Stores a hash of the file, so that hosts can be compared without revealing its contents. */
static void put_file_digest(struct json_object *facts, const char *key, const char *path)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;

    if (files_read(path, COROSYNC_MAX, &b, NULL) == RC_OK) {
        g_autofree char *text = g_compute_checksum_for_data(G_CHECKSUM_SHA256, b.data, b.len);

        text[32] = '\0'; /* half of the hash */
        put_text(facts, key, text);
    }
}

/* Stores the name of the cluster that this host's CA belongs to. */
static void put_ca_cluster_name(struct json_object *facts)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    gnutls_x509_crt_t ca = NULL;
    gnutls_datum_t pem;
    char name[256];
    size_t size = sizeof name;

    if (files_read(PKI_DIR "/ca.pem", COROSYNC_MAX, &b, NULL) == RC_OK && gnutls_x509_crt_init(&ca) == 0) {
        pem = (gnutls_datum_t){b.data, (unsigned)b.len};
        if (gnutls_x509_crt_import(ca, &pem, GNUTLS_X509_FMT_PEM) == 0 &&
            gnutls_x509_crt_get_dn_by_oid(ca, GNUTLS_OID_X520_ORGANIZATION_NAME, 0, 0, name, &size) == 0) {
            put_text(facts, "ca_cluster", name);
        }
    }
    gnutls_x509_crt_deinit(ca);
}

/* Stores the ID of the cluster whose journal this host has. Reads it from the file clusterd.mark, which
 * holds the journal's identity in two copies; the newer copy counts. */
static void put_cluster_id_of_local_journal(struct json_object *facts)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    uint64_t newest = 0;
    char text[33] = "";

    if (files_read("/var/lib/clusterd/clusterd.mark", (size_t)4 * MARK_BLOCK, &b, NULL) == RC_OK) {
        for (size_t at = 0; at + 48 <= b.len; at += MARK_BLOCK) {
            struct rd r;
            uint64_t seq, lo, hi;

            rd_init(&r, b.data + at + 16, 32);
            seq = rd_u64(&r);
            (void)rd_u64(&r); /* the incarnation */
            lo = rd_u64(&r);
            hi = rd_u64(&r);
            if (seq > newest) {
                newest = seq;
                (void)snprintf(text, sizeof text, "%016llx%016llx", (unsigned long long)hi,
                               (unsigned long long)lo);
            }
        }
    }
    if (strspn(text, "0") < strlen(text)) {
        put_text(facts, "journal", text);
    }
}

void inspect_membership(struct json_object *request, struct json_object *facts)
{
    (void)request;
    put_reachable_ip_addresses(facts);
    put_ssh_connection_addresses(facts);
    put_corosync_conf(facts);
    put_file_digest(facts, "key", COROSYNC_KEY);
    put_file_digest(facts, "ca", PKI_DIR "/ca.pem");
    put_ca_cluster_name(facts);
    put_bool(facts, "certificate", access(PKI_DIR "/host.pem", F_OK) == 0);
    put_bool(facts, "other_ca", access(PKI_DIR "/" PKI_OTHER_CA, F_OK) == 0);
    put_cluster_id_of_local_journal(facts);
    put_bool(facts, "systemd", access("/run/systemd/system", F_OK) == 0);
}

/* ---- Pacemaker ---- */

/*
 * The topic reports whether Pacemaker is running or starts at boot, and its resources. Only files are
 * read, because a query to Pacemaker might hang.
 */

#define CIB     "/var/lib/pacemaker/cib/cib.xml"
#define CIB_MAX (64u << 20)
#define WANTS   "/etc/systemd/system/multi-user.target.wants/"

/* Searches for a Pacemaker process, including that of a remote node. Older versions use the name crmd. */
static bool is_pacemaker_running(void)
{
    AUTO_CLOSEDIR DIR *dir = opendir("/proc");
    struct dirent *d;
    char path[300], name[64];
    bool found = false;

    while (dir != NULL && !found && (d = readdir(dir)) != NULL) {
        if (d->d_name[0] >= '1' && d->d_name[0] <= '9') {
            (void)snprintf(path, sizeof path, "/proc/%s/comm", d->d_name);
            found = read_first_line_of_file(path, name, sizeof name) &&
                    (strncmp(name, "pacemaker", 9) == 0 || strcmp(name, "crmd") == 0);
        }
    }
    return found;
}

static void collect_resource_ids(xmlNode *n, struct json_object *ids)
{
    for (; n != NULL; n = n->next) {
        xmlChar *id = n->type == XML_ELEMENT_NODE && xmlStrEqual(n->name, (const xmlChar *)"primitive")
                          ? xmlGetProp(n, (const xmlChar *)"id")
                          : NULL;

        if (id != NULL) {
            append_text(ids, (const char *)id);
        }
        xmlFree(id);
        if (n->type == XML_ELEMENT_NODE) {
            collect_resource_ids(n->children, ids);
        }
    }
}

/* Lists the resources in the local copy of Pacemaker's configuration (the CIB) as the fact "resources".
 * Omits that fact if the CIB cannot be read. */
static void put_pacemaker_resource_ids(struct json_object *facts)
{
    AUTO_FCLOSE FILE *f = fopen(CIB, "re");
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    char piece[65536];
    size_t n = 1;
    struct err err;
    xmlDoc *doc;

    while (f != NULL && text.len <= CIB_MAX && (n = fread(piece, 1, sizeof piece, f)) > 0) {
        buf_raw(&text, piece, n);
    }
    doc = text.len > 0 && !text.failed && n == 0 ? xml_read((char *)text.data, text.len, "file", &err) : NULL;
    if (doc != NULL) {
        struct json_object *ids = json_object_new_array();

        collect_resource_ids(
            xml_child(xml_child(xmlDocGetRootElement(doc), "configuration", false), "resources", false), ids);
        put_json(facts, "resources", ids);
    }
    xmlFreeDoc(doc);
}

void inspect_pacemaker(struct json_object *request, struct json_object *facts)
{
    (void)request;
    put_bool(facts, "runs", is_pacemaker_running());
    put_bool(facts, "boots",
             access(WANTS "pacemaker.service", F_OK) == 0 ||
                 access(WANTS "pacemaker_remote.service", F_OK) == 0);
    put_pacemaker_resource_ids(facts);
}

/* ---- timeouts ---- */

/* Stores a timeout that the running corosync uses. clusterd's own timeouts come from its settings file. */

static void put_cmap_timeout(struct json_object *facts, cmap_handle_t h, const char *fact_name,
                             const char *cmap_key)
{
    uint32_t ms;

    if (cmap_get_uint32(h, cmap_key, &ms) == CS_OK) {
        put_int(facts, fact_name, ms);
    }
}

static bool cmap_has_string(cmap_handle_t h, const char *key, const char *wanted)
{
    AUTO_FREE char *text = NULL;

    return cmap_get_string(h, key, &text) == CS_OK && (wanted == NULL || strcmp(text, wanted) == 0);
}

/* corosync publishes the timers that are in effect, but the pong count only if it was configured. */
#define LINK_RUNTIME       "runtime.config.totem.interface"
#define LINK_CONFIGURED    "totem.interface"
#define DEFAULT_PONG_COUNT 2

static int64_t get_link_setting(cmap_handle_t h, const char *prefix, unsigned link, const char *name,
                                uint32_t fallback)
{
    char key[80];
    uint32_t value;

    (void)snprintf(key, sizeof key, "%s.%u.%s", prefix, link, name);
    return cmap_get_uint32(h, key, &value) == CS_OK ? value : fallback;
}

/* Stores the longest time for which corosync uses a dead link before it fails over to another, and the
 * shortest time after which it uses a restored link again. Both are omitted if there is only one link, or if
 * every packet is sent on all links. */
static void put_corosync_link_times(struct json_object *facts, cmap_handle_t h)
{
    int64_t timeout_ms = 0, restore_ms = INT64_MAX;
    unsigned links = 0;
    char key[80];

    for (unsigned i = 0; i < COROSYNC_LINKS; i++) {
        (void)snprintf(key, sizeof key, "nodelist.node.0.ring%u_addr", i);
        if (cmap_has_string(h, key, NULL)) {
            int64_t timeout = get_link_setting(h, LINK_RUNTIME, i, "knet_ping_timeout", 0);
            int64_t restore = get_link_setting(h, LINK_CONFIGURED, i, "knet_pong_count", DEFAULT_PONG_COUNT) *
                              get_link_setting(h, LINK_RUNTIME, i, "knet_ping_interval", 0);

            links++;
            timeout_ms = timeout > timeout_ms ? timeout : timeout_ms;
            restore_ms = restore < restore_ms ? restore : restore_ms;
        }
    }
    if (links > 1 && !cmap_has_string(h, "totem.link_mode", "active")) {
        put_int(facts, "link_timeout_ms", timeout_ms);
        put_int(facts, "link_restore_ms", restore_ms);
    }
}

/* Each clusterd judges only its own corosync, so `validate` asks on every host. */
static void put_unsafe_quorum_setting(struct json_object *facts)
{
    static const char *const ask[] = {"sh", "-c", "\"$0\" --json status || true", CLUSTERD_CTL_PROGRAM, NULL};
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    AUTO_JSON struct json_object *status =
        read_program_output(ask, &out) ? json_tokener_parse((const char *)out.data) : NULL;
    struct json_object *problems = get_json(status, "problems");

    for (size_t i = 0; i < list_length(problems); i++) {
        struct json_object *problem = json_object_array_get_idx(problems, i);
        const char *code = get_text(problem, "code");

        if (code != NULL && strcmp(code, "unsafe-quorum-setting") == 0) {
            put_json(facts, "quorum_problem", json_object_get(problem));
        }
    }
}

void inspect_cluster_timeouts(struct json_object *request, struct json_object *facts)
{
    static const char *const own[] = {"election_ms", "heartbeat_ms", "commit_ms", "watchdog", NULL};
    cmap_handle_t h;

    (void)request;
    read_clusterd_settings(own, facts);
    if (cmap_initialize(&h) == CS_OK) {
        put_cmap_timeout(facts, h, "token_ms", "runtime.config.totem.token");
        put_cmap_timeout(facts, h, "consensus_ms", "runtime.config.totem.consensus");
        put_cmap_timeout(facts, h, "join_ms", "runtime.config.totem.join");
        put_cmap_timeout(facts, h, "send_join_ms", "runtime.config.totem.send_join");
        put_corosync_link_times(facts, h);
        (void)cmap_finalize(h);
        put_unsafe_quorum_setting(facts);
    }
}
