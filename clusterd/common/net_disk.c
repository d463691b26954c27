#include "common/net_disk.h"

#include <stdio.h>
#include <string.h>

/* The supported protocols. `parts` is how many path components after the server belong to the volume (such
 * as an iSCSI target), rather than to one disk. */
static const struct protocol {
    const char *name, *port;
    unsigned parts;
} protocols[] = {
    {"rbd", "", 1},
    {"nbd", "10809", 0},
    {"iscsi", "3260", 1},
    {"gluster", "24007", 1},
};

static const struct protocol *find_protocol(const char *name)
{
    for (size_t i = 0; i < sizeof protocols / sizeof *protocols; i++) {
        if (strcmp(protocols[i].name, name) == 0) {
            return &protocols[i];
        }
    }
    return NULL;
}

/* Avoids tolower(), because host names are ASCII and the process may have any locale. */
static void ascii_lowercase(char *s)
{
    for (; *s != '\0'; s++) {
        *s = *s >= 'A' && *s <= 'Z' ? (char)(*s - 'A' + 'a') : *s;
    }
}

bool net_disk_format_name(const char *protocol, const char *host, const char *port,
                          const char *path_on_server, char out[NET_DISK_SIZE])
{
    const struct protocol *p = find_protocol(protocol);
    bool six = strchr(host, ':') != NULL, rbd = p != NULL && p->port[0] == '\0';
    bool usual = port[0] == '\0' || (p != NULL && strcmp(p->port, port) == 0);
    char server[NET_DISK_SIZE];

    if (snprintf(server, sizeof server, "%s%s%s%s%s/", six ? "[" : "", host, six ? "]" : "", usual ? "" : ":",
                 usual ? "" : port) >= (int)sizeof server) {
        return false;
    }
    ascii_lowercase(server);
    return snprintf(out, NET_DISK_SIZE, "%s:%s%s", protocol, rbd ? "" : server, path_on_server) <
           NET_DISK_SIZE;
}

/* Parses "HOST[:PORT]" or "[HOST][:PORT]" from the first n bytes of the text. */
static bool parse_host_and_port(const char *text, size_t n, struct net_disk *out)
{
    const char *end = text + n, *close = *text == '[' ? memchr(text, ']', n) : NULL;
    const char *colon =
        memchr(close != NULL ? close : text, ':', (size_t)(end - (close != NULL ? close : text)));
    const char *from = text + (close != NULL), *to = close != NULL ? close : colon != NULL ? colon : end;

    if (to <= from || to - from >= (long)sizeof out->host ||
        (close != NULL && close + 1 != (colon ? colon : end))) {
        return false;
    }
    (void)snprintf(out->host, sizeof out->host, "%.*s", (int)(to - from), from);
    if (colon != NULL) {
        n = (size_t)(end - colon) - 1;
        if (n == 0 || n > 5 || strspn(colon + 1, "0123456789") < n) {
            return false;
        }
        (void)snprintf(out->port, sizeof out->port, "%.*s", (int)n, colon + 1);
    }
    return true;
}

bool net_disk_parse_name(const char *text, struct net_disk *out)
{
    const char *colon = strchr(text, ':'), *slash;
    const struct protocol *p;

    memset(out, 0, sizeof *out);
    if (colon == NULL || colon - text >= (long)sizeof out->protocol) {
        return false;
    }
    (void)snprintf(out->protocol, sizeof out->protocol, "%.*s", (int)(colon - text), text);
    p = find_protocol(out->protocol);
    out->name = colon + 1;
    if (p == NULL || p->port[0] == '\0') {
        return p != NULL;
    }
    (void)snprintf(out->port, sizeof out->port, "%s", p->port);
    slash = out->name + strcspn(out->name, "/");
    if (!parse_host_and_port(out->name, (size_t)(slash - out->name), out)) {
        return false;
    }
    out->name = slash + (*slash == '/');
    return true;
}

bool net_disk_derive_volume_source(const char *disk_name, char out[NET_DISK_SIZE])
{
    struct net_disk d;
    const char *end;

    if (!net_disk_parse_name(disk_name, &d)) {
        return false;
    }
    end = d.name;
    for (unsigned i = 0; i < find_protocol(d.protocol)->parts; i++) {
        end += i > 0 && *end == '/';
        end += strcspn(end, "/");
    }
    end -= end > disk_name && end[-1] == '/'; /* drop the slash after the server */
    return snprintf(out, NET_DISK_SIZE, "%.*s", (int)(end - disk_name), disk_name) < NET_DISK_SIZE;
}

bool net_disk_format_url(const char *disk, char out[NET_DISK_SIZE + 8])
{
    struct net_disk d;

    return net_disk_parse_name(disk, &d) &&
           snprintf(out, NET_DISK_SIZE + 8, "%s:%s%s", d.protocol, d.host[0] != '\0' ? "//" : "",
                    disk + strlen(d.protocol) + 1) < NET_DISK_SIZE + 8;
}

/* Counts the slash-separated components of a path. */
static unsigned count_path_components(const char *text)
{
    unsigned n = text[0] != '\0';

    for (; *text != '\0'; text++) {
        n += *text == '/';
    }
    return n;
}

const char *net_source_normalize(const char *text, char out[NET_DISK_SIZE])
{
    const struct protocol *p;
    struct net_disk d;
    unsigned names;

    if (!net_disk_parse_name(text, &d)) {
        return "it must begin with a supported protocol, followed by a valid server if the protocol needs "
               "one";
    }
    p = find_protocol(d.protocol);
    names = count_path_components(d.name);
    if (text[strlen(text) - 1] == '/' || strstr(text, "//") != NULL ||
        strpbrk(text, " \t\r\n\\\"'<>&,;") != NULL) {
        return "it contains an empty name or an invalid character";
    }
    if (names < p->parts) {
        return "the pool, target or volume name is missing";
    }
    if (names > p->parts + (p->port[0] == '\0')) { /* a Ceph pool may have a namespace */
        return "it names a single disk, not the server, pool or target that holds the disks";
    }
    if (net_host_is_loopback(d.host)) {
        return "an address such as localhost refers to a different server on each host";
    }
    if (!net_disk_format_name(d.protocol, d.host, d.port, d.name, out)) {
        return "it is too long";
    }
    if (names == 0) {
        out[strlen(out) - 1] = '\0'; /* drop the slash after the server */
    }
    return NULL;
}

bool disk_is_device_or_network(const char *disk)
{
    return disk[0] != '/' || strncmp(disk, "/dev/", 5) == 0;
}

bool disk_name_is_cluster_generated(const char *disk)
{
    const char *name = strrchr(disk, '/'), *tag = name != NULL ? strrchr(name, '.') : NULL;

    return tag != NULL && strncmp(name, "/vm-", 4) == 0 && tag[1] == 'm' && strchr(tag, '-') != NULL &&
           tag[2 + strspn(tag + 2, "0123456789-")] == '\0';
}

bool disk_is_user_named_device_or_network(const char *disk)
{
    return disk[0] != '\0' && disk_is_device_or_network(disk) && !disk_name_is_cluster_generated(disk);
}

bool net_host_is_loopback(const char *host)
{
    static const char *const names[] = {"localhost",     "localhost.localdomain", "localhost4", "localhost6",
                                        "ip6-localhost", "ip6-loopback",          "::1",        "::",
                                        "0.0.0.0"};
    char name[NET_DISK_SIZE];

    (void)snprintf(name, sizeof name, "%s", host);
    ascii_lowercase(name);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (strcmp(names[i], name) == 0) {
            return true;
        }
    }
    return strncmp(name, "127.", 4) == 0 || strncmp(name, "::ffff:127.", 11) == 0;
}
