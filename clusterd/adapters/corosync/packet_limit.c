#include "adapters/corosync/packet_limit.h"

#include "common/conf_section.h"
#include "common/rc.h"

#include <glib.h>
#include <stdlib.h>
#include <string.h>

#define KNET_HEADERS_MIN 40 /* IPv4, UDP and knet add at least this to the payload */
#define STALLED_S        3
#define NAMED_MAX        3

static bool is_corosync_link(const struct packet_link *l)
{
    return l->network[0] == '\0';
}

/* ---- the size ---- */

bool packet_limit_is_set(const struct packet_facts *f)
{
    return f->knet_mtu != 0 && f->knet_mtu <= PACKET_ETHERNET;
}

/* Returns the largest size that the link is known or assumed to carry, or 0 if it is not measured yet. */
static unsigned size_for_link(const struct packet_facts *f, const struct packet_link *l)
{
    unsigned route = l->path.mtu != 0 ? l->path.mtu : PACKET_ETHERNET;

    if (l->path.verdict == PACKETS_PASS || l->path.verdict == PACKETS_LARGE_LOST) {
        return l->path.largest;
    }
    if (!l->connected) {
        return route;
    }
    if (f->knet_mtu == 0) { /* knet reports its minimum until the discovery has finished */
        return l->knet_data > PACKET_MIN ? MIN(route, l->knet_data + KNET_HEADERS_MIN) : 0;
    }
    /* If a firewall blocks pings, only a smaller size can show whether the size is the cause of a stall. */
    if (l->path.verdict == PACKETS_UNANSWERED && !l->answers_pings && f->stalled_s >= STALLED_S) {
        return MIN(route, packet_size_below(f->knet_mtu));
    }
    return route;
}

unsigned packet_limit_choose(const struct packet_facts *f)
{
    unsigned size = packet_limit_is_set(f) ? f->knet_mtu : PACKET_SAFE;

    for (unsigned i = 0; i < f->links; i++) {
        unsigned own = is_corosync_link(&f->link[i]) ? size_for_link(f, &f->link[i]) : size;

        if (own == 0 && f->stalled_s < STALLED_S) {
            return 0; /* a fixed size ends the discovery, and might be too large for a tunnel */
        }
        if (own != 0) {
            size = MIN(size, MAX(own, PACKET_MIN));
        }
    }
    return size;
}

/* knet uses the lowest size of its links for all of them. */
unsigned packet_limit_in_effect(const struct packet_facts *f)
{
    unsigned data = 0;

    if (!f->knet) {
        return f->netmtu != 0 ? f->netmtu : PACKET_ETHERNET;
    }
    for (unsigned i = 0; i < f->links; i++) {
        if (f->link[i].connected && (data == 0 || f->link[i].knet_data < data)) {
            data = f->link[i].knet_data;
        }
    }
    if (data == 0) {
        return 0;
    }
    return data < f->knet_mtu ? f->knet_mtu : data + KNET_HEADERS_MIN;
}

/* ---- problems ---- */

#define RESTART_HINT                                                                                         \
    "Then, one node at a time: clusterctl node drain NODE; systemctl restart corosync; clusterctl node "     \
    "resume NODE"

static void report_unlimited_size(const struct packet_facts *f, struct err *out)
{
    unsigned size = packet_limit_in_effect(f);

    if (size <= PACKET_ETHERNET || (f->waived && !f->knet)) {
        return;
    }
    (void)err_set(out, RC_FAILED,
                  "corosync sends packets of %u bytes from this host, so one switch port that drops jumbo "
                  "frames can block all nodes and stop their VMs; %s",
                  size,
                  f->knet ? "it has not applied a lower knet_mtu"
                          : "with the UDP transport, it cannot change the size while it runs");
    if (f->knet) {
        err_hint(out,
                 "on every node, install corosync 3.1.7 or later, and set 'knet_mtu: %d' in the totem "
                 "section of corosync.conf. " RESTART_HINT,
                 PACKET_SAFE);
    } else {
        err_hint(out, "on every node, set 'netmtu: %d' in the totem section of corosync.conf. " RESTART_HINT,
                 PACKET_SAFE);
    }
}

static void append_link(GString *text, const struct packet_link *l)
{
    char loss[80];

    packet_path_describe_loss(&l->path, loss, sizeof loss);
    g_string_append_printf(text, "%sthe path from this host to %s (%s, ", text->len > 0 ? "; " : "", l->node,
                           l->address);
    if (is_corosync_link(l)) {
        g_string_append_printf(text, "corosync) %s", loss);
    } else {
        g_string_append_printf(text, "network '%s') %s", l->network, loss);
    }
}

static void report_lost_packets(const struct packet_facts *f, struct packet_problems *out)
{
    g_autoptr(GString) text = g_string_new("");
    const struct packet_link *first = NULL;
    bool one_peer = true;
    unsigned count = 0;

    for (const struct packet_link *l = f->link; l < f->link + f->links; l++) {
        if (l->path.verdict != PACKETS_LARGE_LOST) {
            continue;
        }
        first = first != NULL ? first : l;
        one_peer = one_peer && strcmp(first->node, l->node) == 0;
        out->blocks_ring |= is_corosync_link(l) && l->path.largest < packet_limit_in_effect(f);
        if (++count <= NAMED_MAX) {
            append_link(text, l);
        }
    }
    if (first == NULL) {
        return;
    }
    if (count > NAMED_MAX) {
        g_string_append_printf(text, "; so do %u more", count - NAMED_MAX);
    }
    (void)err_set(&out->lost, RC_FAILED, "%s can stall: %s",
                  out->blocks_ring ? "corosync and migrations" : "migrations and storage traffic", text->str);
    err_hint(&out->lost, PACKET_LOSS_HINT ", starting with the port of %s; to test: ping -M do -s %u %s",
             one_peer ? first->node : "this host",
             first->path.mtu - (strchr(first->address, ':') != NULL ? 48 : 28), first->address);
}

void packet_limit_find_problems(const struct packet_facts *f, struct packet_problems *out)
{
    *out = (struct packet_problems){0};
    report_unlimited_size(f, &out->unlimited);
    report_lost_packets(f, out);
}

/* ---- corosync.conf ---- */

struct edit {
    struct buf *out;
    const struct packet_setting *setting;
    bool in_totem, is_set;
};

static void put_setting(struct edit *e)
{
    g_autofree char *line = g_strdup_printf("  knet_mtu: %u\n", e->setting->size);

    buf_raw(e->out, line, strlen(line));
    e->is_set = true;
}

static void edit_line(void *edit, const char *line, const char *end, unsigned depth)
{
    struct edit *e = edit;
    char value[32];

    if (depth == 0) {
        e->in_totem = section_is_opened_by_line(line, end, "totem");
    } else if (depth == 1 && e->in_totem &&
               section_parse_key_value(line, end, "knet_mtu", value, sizeof value)) {
        unsigned long size = strtoul(value, NULL, 10);

        if (size == 0 || size > e->setting->kept_max) {
            put_setting(e);
            return;
        }
        e->is_set = true;
    } else if (depth == 1 && e->in_totem && !e->is_set && section_is_closed_by_line(line, end)) {
        put_setting(e);
    }
    buf_raw(e->out, line, (size_t)(end - line));
}

int packet_limit_edit_conf(const char *text, const void *setting, struct buf *out, struct err *err)
{
    struct edit e = {.out = out, .setting = setting};
    int rc = section_edit_each_line(text, edit_line, &e, out, err);

    return rc != 0 || e.is_set ? rc : err_set(err, RC_BAD_INPUT, "the file has no 'totem' section");
}
