#include "host/corosync_conf.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>

#define DEPTH_MAX 8

/* The stack of sections that enclose the current line. */
struct section_stack {
    char section[DEPTH_MAX][32];
    unsigned depth;
};

static bool is_in_section_path(const struct section_stack *p, const char *top_section,
                               const char *subsection_or_null)
{
    return p->depth == (subsection_or_null != NULL ? 2 : 1) && strcmp(p->section[0], top_section) == 0 &&
           (subsection_or_null == NULL || strcmp(p->section[1], subsection_or_null) == 0);
}

static void parse_node_value(struct corosync_node *n, const char *key, const char *value)
{
    unsigned link;
    char rest;

    if (strcmp(key, "name") == 0) {
        (void)snprintf(n->name, sizeof n->name, "%s", value);
    } else if (strcmp(key, "nodeid") == 0) {
        n->id = (unsigned)strtoul(value, NULL, 10);
    } else if (sscanf(key, "ring%1u_add%c", &link, &rest) == 2 && link < COROSYNC_LINKS) {
        (void)snprintf(n->address[link], sizeof n->address[link], "%s", value);
    }
}

static void parse_totem_value(struct corosync_conf *out, const char *key, const char *value)
{
    size_t n = strlen(out->ignored);

    if (strcmp(key, "cluster_name") == 0) {
        (void)snprintf(out->cluster, sizeof out->cluster, "%s", value);
    } else if (strcmp(key, "token") == 0) {
        out->token = (unsigned)strtoul(value, NULL, 10);
    } else if (strcmp(key, "token_coefficient") == 0) {
        out->slope = (unsigned)strtoul(value, NULL, 10);
    } else if (strncmp(key, "knet_ping_", 10) == 0 || strcmp(key, "knet_pong_count") == 0) {
        (void)snprintf(out->ignored + n, sizeof out->ignored - n, "%s%s", n > 0 ? ", " : "", key);
    }
}

static void enter_section(struct section_stack *p, const char *line, struct corosync_conf *out)
{
    size_t len = strcspn(line, " \t{");

    if (p->depth < DEPTH_MAX) {
        (void)snprintf(p->section[p->depth], sizeof p->section[0], "%.*s", (int)len, line);
    }
    p->depth++;
    if (is_in_section_path(p, "nodelist", "node") && out->nodes < COROSYNC_NODES) {
        out->node[out->nodes++] = (struct corosync_node){.id = 0};
    }
}

static void parse_conf_line(struct section_stack *p, char *line, struct corosync_conf *out)
{
    char *value = strchr(line, ':');

    if (*line == '#' || *line == '\0') {
        return;
    }
    if (strchr(line, '{') != NULL) {
        enter_section(p, line, out);
    } else if (*line == '}') {
        p->depth -= p->depth > 0;
    } else if (value != NULL) {
        *value++ = '\0';
        line[strcspn(line, " \t")] = '\0';
        value += strspn(value, " \t");
        if (is_in_section_path(p, "totem", NULL)) {
            parse_totem_value(out, line, value);
        } else if (is_in_section_path(p, "nodelist", "node") && out->nodes > 0) {
            parse_node_value(&out->node[out->nodes - 1], line, value);
        } else if (p->depth == 3 && strcmp(p->section[0], "quorum") == 0 && strcmp(line, "host") == 0) {
            (void)snprintf(out->qnetd, sizeof out->qnetd, "%s", value); /* in quorum.device.net */
        }
    }
}

void corosync_conf_parse(const char *text, struct corosync_conf *out)
{
    struct section_stack p = {.depth = 0};
    char line[512];

    *out = (struct corosync_conf){.token = 3000, .slope = 650}; /* corosync's defaults */
    while (*text != '\0') {
        size_t len = strcspn(text, "\n"), begin = strspn(text, " \t\r");

        begin = begin < len ? begin : len;
        (void)snprintf(line, sizeof line, "%.*s", (int)(len - begin), text + begin);
        for (size_t n = strlen(line); n > 0 && strchr(" \t\r", line[n - 1]) != NULL; n--) {
            line[n - 1] = '\0';
        }
        parse_conf_line(&p, line, out);
        text += len + (text[len] == '\n');
    }
}

static bool is_loopback(const char *address)
{
    return strncmp(address, "127.", 4) == 0 || strcmp(address, "::1") == 0 ||
           strcmp(address, "localhost") == 0;
}

static bool is_own_address(const char *text)
{
    struct ifaddrs *all = NULL;
    char own[INET6_ADDRSTRLEN];
    bool found = false;

    (void)getifaddrs(&all);
    for (const struct ifaddrs *a = all; a != NULL && !found; a = a->ifa_next) {
        int family = a->ifa_addr != NULL ? a->ifa_addr->sa_family : AF_UNSPEC;

        found = (family == AF_INET || family == AF_INET6) &&
                getnameinfo(a->ifa_addr,
                            family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6), own,
                            sizeof own, NULL, 0, NI_NUMERICHOST) == 0 &&
                strcmp(own, text) == 0;
    }
    freeifaddrs(all);
    return found;
}

bool corosync_conf_is_unclustered(const struct corosync_conf *conf)
{
    struct utsname host = {.nodename = ""};
    bool here = false, reachable = false;

    (void)uname(&host);
    for (unsigned i = 0; i < conf->nodes; i++) {
        const struct corosync_node *n = &conf->node[i];

        reachable = reachable || !is_loopback(n->address[0]);
        here = here || strcmp(n->name, host.nodename) == 0 || is_own_address(n->address[0]);
    }
    return !here || !reachable;
}
