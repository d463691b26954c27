/* corosync_info.c - reads corosync's configuration, and rejects settings that are unsafe for clusterd. */
#include "adapters/corosync/corosync.h"

#include "adapters/corosync/device_section.h"
#include "common/rc.h"

#include <corosync/cmap.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool get_u32(cmap_handle_t h, const char *key, uint32_t *out)
{
    return cmap_get_uint32(h, key, out) == CS_OK;
}

static bool get_text(cmap_handle_t h, const char *key, char *out, size_t size)
{
    char *text = NULL;
    bool ok = cmap_get_string(h, key, &text) == CS_OK && text[0] && strlen(text) < size;

    if (ok) {
        (void)snprintf(out, size, "%s", text);
    }
    free(text);
    return ok;
}

static bool name_has_only_safe_characters(const char *s)
{
    return isalnum((unsigned char)s[0]) &&
           s[strspn(s, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-")] == '\0';
}

/* Accepts corosync-qnetd only as a tie-breaker between two halves: ffsplit with one vote (A11). The lms
 * algorithm, or several votes, could give quorum to any minority. Source: corosync-qdevice(8). */
static int read_qnetd_settings(cmap_handle_t h, struct corosync_info *out, struct err *err)
{
    char algorithm[64] = "ffsplit";
    uint32_t votes = 0;
    bool has_votes = get_u32(h, "quorum.device.votes", &votes);

    (void)get_text(h, "quorum.device.net.algorithm", algorithm, sizeof algorithm);
    if (has_votes && votes == 1 && strcmp(algorithm, "ffsplit") == 0) {
        out->arbiter = true;
        return 0;
    }
    if (has_votes) {
        (void)err_set(err, RC_REFUSED,
                      "the quorum device in corosync.conf uses algorithm '%s' and %u votes, which is "
                      "unsupported because it could allow split brain",
                      algorithm, votes);
    } else {
        (void)err_set(err, RC_REFUSED,
                      "the quorum device in corosync.conf has no 'quorum.device.votes' setting; without it, "
                      "corosync-qdevice never votes with the ffsplit algorithm");
    }
    err_hint(err, "set 'votes: 1' and 'algorithm: ffsplit' in the 'device' section of corosync.conf on every "
                  "node, then restart corosync and corosync-qdevice");
    return RC_REFUSED;
}

/* Rejects settings that give quorum without a majority, and unsupported quorum devices (A1, A11). */
static int refuse_unsafe_quorum_settings(cmap_handle_t h, struct corosync_info *out, struct err *err)
{
    static const char *const keys[] = {"quorum.last_man_standing", "quorum.auto_tie_breaker",
                                       "quorum.allow_downscale", "quorum.two_node"};
    char device[64];

    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        uint8_t v = 0;

        if (cmap_get_uint8(h, keys[i], &v) == CS_OK && v) {
            (void)err_set(
                err, RC_REFUSED,
                "corosync.conf sets '%s', which clusterd does not support because it could allow split brain",
                keys[i]);
            err_hint(err, "remove that setting from corosync.conf on every node, then restart corosync");
            return RC_REFUSED;
        }
    }
    if (!get_text(h, "quorum.device.model", device, sizeof device) || strcmp(device, QUORUM_DEVICE) == 0) {
        return 0;
    }
    if (strcmp(device, "net") == 0) {
        return read_qnetd_settings(h, out, err);
    }
    (void)err_set(err, RC_REFUSED,
                  "corosync.conf has an unsupported quorum device ('quorum.device.model: %s')", device);
    err_hint(err, "remove the 'device' section from corosync.conf on every node, then restart corosync");
    return RC_REFUSED;
}

static int read_node_id(cmap_handle_t h, const char *nodeid_key, unsigned nodelist_index,
                        struct corosync_info *out, struct err *err)
{
    uint32_t id = 0;

    if (!get_u32(h, nodeid_key, &id)) {
        return err_set(err, RC_REFUSED, "cannot read the corosync setting '%s'", nodeid_key);
    }
    if (id < 1 || id > NODES_MAX) {
        (void)err_set(err, RC_REFUSED, "nodelist entry %u in corosync.conf has the unsupported nodeid %u",
                      nodelist_index, id);
        err_hint(err, "use node IDs from 1 to %d", NODES_MAX);
        return RC_REFUSED;
    }
    if (out->nodes >= NODES_MAX) {
        return err_set(err, RC_REFUSED, "corosync.conf lists more than %d nodes", NODES_MAX);
    }
    out->node[out->nodes++] = id;
    return 0;
}

static void check_node_has_one_vote(cmap_handle_t h, unsigned nodelist_index, struct corosync_info *out)
{
    char key[CMAP_KEYNAME_MAXLEN + 1];
    uint32_t id = 0, votes = 1;

    (void)snprintf(key, sizeof key, "nodelist.node.%u.nodeid", nodelist_index);
    (void)get_u32(h, key, &id);
    (void)snprintf(key, sizeof key, "nodelist.node.%u.quorum_votes", nodelist_index);
    if (get_u32(h, key, &votes) && votes != 1) {
        (void)err_set(
            &out->odd_quorum, RC_REFUSED,
            "corosync.conf gives node %u 'quorum_votes: %u', but every node must have exactly one vote", id,
            votes);
    }
}

static int read_nodes(cmap_handle_t h, struct corosync_info *out, struct err *err)
{
    char key[CMAP_KEYNAME_MAXLEN + 1];
    cmap_iter_handle_t iter;
    unsigned position;
    int rc = 0;

    if (cmap_iter_init(h, "nodelist.node.", &iter) != CS_OK) {
        return err_set(err, RC_UNREACHABLE, "cannot read the nodelist from corosync");
    }
    while (rc == 0 && cmap_iter_next(h, iter, key, NULL, NULL) == CS_OK) {
        char what[CMAP_KEYNAME_MAXLEN + 1];

        if (sscanf(key, "nodelist.node.%u.%255s", &position, what) != 2) {
            continue;
        }
        if (strcmp(what, "nodeid") == 0) {
            rc = read_node_id(h, key, position, out, err);
        } else if (strcmp(what, "quorum_votes") == 0) {
            check_node_has_one_vote(h, position, out);
        }
    }
    (void)cmap_iter_finalize(h, iter);
    if (rc == 0 && out->nodes == 0) {
        (void)err_set(err, RC_REFUSED, "corosync.conf has no nodelist with node IDs");
        err_hint(err, "give each node in the nodelist a nodeid from 1 to %d", NODES_MAX);
        rc = RC_REFUSED;
    }
    return rc;
}

/*
 * Sets out->odd_quorum if corosync's quorum is not simply a majority of its node list. Cluster creation
 * relies on corosync's quorum alone (A10): with a lower expected_votes, both halves could have quorum and
 * each create a cluster. wait_for_all is reported too, because it makes corosync wait for all nodes after
 * every loss of quorum, not only at startup. Source: votequorum_readconfig() and are_we_quorate() in
 * corosync.
 */
static void check_expected_votes(cmap_handle_t h, struct corosync_info *out)
{
    uint32_t votes;
    uint8_t wait;

    if (get_u32(h, "quorum.expected_votes", &votes) && votes != out->nodes) {
        (void)err_set(&out->odd_quorum, RC_REFUSED,
                      "corosync.conf sets 'quorum.expected_votes: %u', but its nodelist has %u nodes", votes,
                      out->nodes);
    } else if (cmap_get_uint8(h, "quorum.wait_for_all", &wait) == CS_OK && wait) {
        (void)err_set(&out->odd_quorum, RC_REFUSED,
                      "corosync.conf sets 'quorum.wait_for_all', so corosync waits for all nodes after every "
                      "loss of quorum");
    }
    if (out->odd_quorum.rc != 0) {
        err_hint(&out->odd_quorum,
                 "remove that setting from corosync.conf on every node, then restart corosync");
    }
}

/* Joins the node's ring0_addr to ring7_addr, where set, with commas. Source: corosync.conf(5). */
static void read_node_link_addresses(cmap_handle_t h, unsigned nodelist_index, char out[ADDRESS_SIZE])
{
    char key[CMAP_KEYNAME_MAXLEN + 1], one[ADDRESS_SIZE];
    size_t at = 0;

    for (unsigned link = 0; link < 8; link++) {
        (void)snprintf(key, sizeof key, "nodelist.node.%u.ring%u_addr", nodelist_index, link);
        if (get_text(h, key, one, sizeof one) && at + strlen(one) + 1 < ADDRESS_SIZE) {
            at += (size_t)snprintf(out + at, ADDRESS_SIZE - at, "%s%s", at > 0 ? "," : "", one);
        }
    }
}

static int read_local_node_config(cmap_handle_t h, struct corosync_info *out, struct err *err)
{
    uint32_t position;
    char key[CMAP_KEYNAME_MAXLEN + 1];

    if (!get_u32(h, "nodelist.local_node_pos", &position)) {
        return err_set(err, RC_REFUSED, "this host is not in the nodelist of corosync.conf");
    }
    (void)snprintf(key, sizeof key, "nodelist.node.%u.nodeid", position);
    if (!get_u32(h, key, &out->self)) {
        return err_set(err, RC_REFUSED, "this host has no nodeid in corosync.conf");
    }
    read_node_link_addresses(h, position, out->address);
    (void)snprintf(key, sizeof key, "nodelist.node.%u.name", position);
    if (!get_text(h, key, out->name, sizeof out->name) && gethostname(out->name, sizeof out->name) < 0) {
        return err_set(err, RC_REFUSED, "this host's name is longer than %d bytes", NAME_SIZE - 1);
    }
    out->name[sizeof out->name - 1] = '\0';
    if (!name_has_only_safe_characters(out->name)) {
        return err_set(err, RC_REFUSED,
                       "invalid node name '%s': only letters, digits, '.', '_' and '-' are allowed",
                       out->name);
    }
    return 0;
}

/* Debian starts corosync on installation, with a sample configuration that lists only this host at a
 * loopback address. clusterd must not create a cluster from that configuration. */
static int refuse_sample_config(const struct corosync_info *info, struct err *err)
{
    if (strncmp(info->address, "127.", 4) != 0 && strcmp(info->address, "::1") != 0 &&
        strcmp(info->address, "localhost") != 0) {
        return 0;
    }
    (void)err_set(err, RC_UNREACHABLE,
                  "corosync uses the address '%s' for this host, which other hosts cannot reach; "
                  "corosync.conf may still be the package's sample file",
                  info->address);
    err_hint(err, "create a cluster (clusterctl cluster setup NAME HOST…), or edit "
                  "/etc/corosync/corosync.conf and run: systemctl restart corosync");
    return RC_UNREACHABLE;
}

static uint32_t read_ring_ms(cmap_handle_t h)
{
    uint32_t token, consensus;

    return get_u32(h, "runtime.config.totem.token", &token) &&
                   get_u32(h, "runtime.config.totem.consensus", &consensus)
               ? token + consensus
               : 0;
}

int corosync_read_info(struct corosync_info *out, struct err *err)
{
    cmap_handle_t h;
    int rc;

    *out = (struct corosync_info){0};
    if (cmap_initialize(&h) != CS_OK) {
        (void)err_set(err, RC_UNREACHABLE, "corosync is not running on this host");
        err_hint(err, "systemctl start corosync");
        return RC_UNREACHABLE;
    }
    rc = refuse_unsafe_quorum_settings(h, out, err);
    if (rc == 0 && !get_text(h, "totem.cluster_name", out->cluster, sizeof out->cluster)) {
        (void)err_set(err, RC_REFUSED,
                      "corosync.conf must set totem.cluster_name to a name of at most %d bytes",
                      NAME_SIZE - 1);
        err_hint(err, "set the same cluster_name in corosync.conf on every node");
        rc = RC_REFUSED;
    }
    if (rc == 0) {
        rc = read_nodes(h, out, err);
        check_expected_votes(h, out);
    }
    if (rc == 0) {
        rc = read_local_node_config(h, out, err);
    }
    if (rc == 0) {
        rc = refuse_sample_config(out, err);
    }
    out->ring_ms = read_ring_ms(h);
    (void)cmap_finalize(h);
    return rc;
}

/* Compares two host names, ignoring their domains. */
static bool host_names_match(const char *a, const char *b)
{
    size_t len = strcspn(a, ".");

    return len == strcspn(b, ".") && strncmp(a, b, len) == 0;
}

bool corosync_finds_host(const struct corosync_info *info)
{
    char host[256] = "";

    return gethostname(host, sizeof host - 1) == 0 &&
           (host_names_match(host, info->name) || host_names_match(host, info->address));
}
