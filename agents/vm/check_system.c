/* check_system.c - checks this host's paths, network devices, addresses, ports and users. */
#include <errno.h>
#include <glib.h>
#include <glob.h>
#include <grp.h>
#include <net/if.h>
#include <netdb.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/ocf.h"
#include "common/cleanup.h"
#include "domain/needs.h"
#include "vm/host_query.h"
#include "vm/missing_media.h"

/* ---- paths ---- */

static bool is_missing(const struct host_query *q, const char *path)
{
    return !host_query_path_exists(q, path) && !volume_will_be_mounted_for(q->d, ocf_get("volume_dir"), path);
}

void check_path_exists(struct host_query *q)
{
    g_autofree char *path = g_strconcat(q->argument != NULL ? q->argument : "", q->value, NULL);

    if (path[0] == '/' && is_missing(q, path)) {
        host_query_fail(q, "does not exist");
    }
}

static bool lacks_parent(const struct host_query *q, const char *path)
{
    g_autofree char *parent = g_path_get_dirname(path);

    return path[0] == '/' && !need_path_is_libvirt_runtime(path) && is_missing(q, parent);
}

void check_parent_exists(struct host_query *q)
{
    if (lacks_parent(q, q->value)) {
        host_query_fail(q, "has no parent directory");
    }
}

/* For the addresses of D-Bus and PulseAudio, such as "unix:path=/run/bus,guid=…". */
void check_socket_in_address_exists(struct host_query *q)
{
    const char *slash = strchr(q->value, '/');
    g_autofree char *path = slash != NULL ? g_strndup(slash, strcspn(slash, ",; ")) : NULL;

    if (path != NULL && strstr(q->value, "abstract=") == NULL && is_missing(q, path)) {
        host_query_fail(q, "names a socket that does not exist");
    }
}

/* QEMU creates some of these files, so only their directories are certain to be needed. */
void check_qemu_option_paths(struct host_query *q)
{
    static const char *const keys[] = {
        "file=", "filename=", "logfile=", "mem-path=", "path=", "romfile=", "script="};
    g_auto(GStrv) options = g_strsplit(q->value, ",", -1);

    for (char **option = options; *option != NULL; option++) {
        for (size_t i = 0; i < G_N_ELEMENTS(keys); i++) {
            if (g_str_has_prefix(*option, keys[i]) && lacks_parent(q, *option + strlen(keys[i]))) {
                host_query_fail(q, "names a directory that does not exist");
            }
        }
    }
}

void check_host_provides(struct host_query *q)
{
    g_autofree char *pattern = g_strconcat(q->root, q->argument, NULL);
    glob_t found;
    int rc = glob(pattern, GLOB_BRACE, NULL, &found);

    if (rc == 0) {
        globfree(&found);
    } else if (rc == GLOB_NOMATCH) {
        (void)g_strlcpy(q->why, q->what, HOST_CHECK_SIZE);
    }
}

static unsigned long number_at_path(const xmlNode *element, const char *path)
{
    AUTO_XML_TEXT xmlChar *text = xml_value_at_path(element, path);

    return text != NULL ? strtoul((const char *)text, NULL, 0) : 0;
}

void check_usb_address_exists(struct host_query *q)
{
    char path[64];

    (void)snprintf(path, sizeof path, "/dev/bus/usb/%03lu/%03lu", number_at_path(q->element, "@bus"),
                   number_at_path(q->element, "@device"));
    if (!host_query_path_exists(q, path)) {
        (void)snprintf(q->why, HOST_CHECK_SIZE, "the VM's USB device '%s' is not plugged in", path);
    }
}

/* ---- network devices, addresses and ports ---- */

void check_netdev_exists(struct host_query *q)
{
    if (if_nametoindex(q->value) == 0) {
        host_query_fail(q, "does not exist");
    }
}

void check_netdev_name_is_free(struct host_query *q)
{
    if (!g_str_has_prefix(q->value, "vnet") && if_nametoindex(q->value) != 0) { /* libvirt renumbers vnetN */
        host_query_fail(q, "is in use; remove <target> from the interface");
    }
}

/* Returns the error of bind(), or 0. With SO_REUSEADDR, bind() conflicts only with a listener, and does not
 * disturb a VM that is starting. A host name counts as the wildcard address, because DNS can hang. */
static int try_to_bind(const char *address, const char *port)
{
    const struct addrinfo hints = {.ai_flags = AI_PASSIVE | AI_NUMERICHOST | AI_NUMERICSERV,
                                   .ai_socktype = SOCK_STREAM};
    const int on = 1;
    struct addrinfo *found;
    AUTO_CLOSE int fd = -1;
    int error = 0;

    if (getaddrinfo(address, port, &hints, &found) != 0 && getaddrinfo(NULL, port, &hints, &found) != 0) {
        return 0;
    }
    fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
        bind(fd, found->ai_addr, found->ai_addrlen) < 0) {
        error = errno;
    }
    freeaddrinfo(found);
    return error;
}

void check_address_is_local(struct host_query *q)
{
    if (try_to_bind(q->value, "0") == EADDRNOTAVAIL) {
        host_query_fail(q, "is not an address of the host");
    }
}

void check_port_is_free(struct host_query *q)
{
    g_auto(GStrv) paths = g_strsplit(q->argument, " ", -1);
    AUTO_XML_TEXT xmlChar *address = NULL;

    for (char **path = paths; *path != NULL && address == NULL; path++) {
        address = xml_value_at_path(q->element, *path);
    }
    if (strtol(q->value, NULL, 10) > 0 && try_to_bind((const char *)address, q->value) == EADDRINUSE) {
        (void)snprintf(q->why, HOST_CHECK_SIZE, "the fixed port %.10s of the VM's %s is in use on the host%s",
                       q->value, q->what,
                       xml_is_named(q->element, "graphics") ? " (set autoport='yes' in the domain XML)" : "");
    }
}

/* ---- users ---- */

static bool is_numeric_id(const char *name)
{
    return name[strspn(name, "+0123456789")] == '\0';
}

/* For a label such as "qemu:kvm" or "+107:+107". */
void check_owner_exists(struct host_query *q)
{
    g_auto(GStrv) owner = g_strsplit(q->value, ":", 2);

    if (g_strv_length(owner) == 2 && ((!is_numeric_id(owner[0]) && getpwnam(owner[0]) == NULL) ||
                                      (!is_numeric_id(owner[1]) && getgrnam(owner[1]) == NULL))) {
        host_query_fail(q, "names a user or group that does not exist");
    }
}
