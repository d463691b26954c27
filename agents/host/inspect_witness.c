/*
 * inspect_witness.c - what a place for the disk witness is for this host: {"path": a device, or a folder}. It
 * must lie outside of the cluster's hosts (A12), which can be judged only by what all of them say.
 */
#include "host.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <limits.h>
#include <mntent.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "volume/mounts.h"
#include "read.h"

/* ---- a device ---- */

/* What tells it from all others: of the disk, or of the disk that it is a part of. */
static void put_identity(struct json_object *facts, const char *sys)
{
    static const char *const files[] = {"device/wwid",    "wwid",    "dm/uuid",
                                        "../device/wwid", "../wwid", "device/serial"};
    char path[PATH_MAX], id[256];

    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        (void)snprintf(path, sizeof path, "%s/%s", sys, files[i]);
        if (read_line(path, id, sizeof id)) {
            put_text(facts, "id", id);
            return;
        }
    }
}

static void look_at_device(const struct stat *st, struct json_object *facts)
{
    char sys[64], path[PATH_MAX], target[PATH_MAX];
    ssize_t n;

    (void)snprintf(sys, sizeof sys, "/sys/dev/block/%u:%u", major(st->st_rdev), minor(st->st_rdev));
    n = readlink(sys, target, sizeof target - 1);
    if (n > 0) {
        target[n] = '\0';
        put_text(facts, "kernel_name", strrchr(target, '/') != NULL ? strrchr(target, '/') + 1 : target);
    }
    (void)snprintf(path, sizeof path, "%s/size", sys);
    put_int(facts, "size", read_number(path) * 512);
    put_identity(facts, sys);
}

/* ---- a folder ---- */

/* The server's address, as the kernel mounted it: "…,addr=10.0.0.2". */
static bool is_own_address(const char *options)
{
    const char *addr = strstr(options, ",addr=");
    char text[INET6_ADDRSTRLEN] = "", own[INET6_ADDRSTRLEN];
    struct ifaddrs *all = NULL;
    bool found = false;

    if (addr == NULL || getifaddrs(&all) < 0) {
        return false;
    }
    (void)snprintf(text, sizeof text, "%.*s", (int)strcspn(addr + 6, ","), addr + 6);
    for (const struct ifaddrs *a = all; a != NULL; a = a->ifa_next) {
        const void *bytes =
            a->ifa_addr == NULL ? NULL
            : a->ifa_addr->sa_family == AF_INET
                ? (const void *)&((const struct sockaddr_in *)(const void *)a->ifa_addr)->sin_addr
            : a->ifa_addr->sa_family == AF_INET6
                ? (const void *)&((const struct sockaddr_in6 *)(const void *)a->ifa_addr)->sin6_addr
                : NULL;

        found =
            found || (bytes != NULL && inet_ntop(a->ifa_addr->sa_family, bytes, own, sizeof own) != NULL &&
                      strcmp(own, text) == 0);
    }
    freeifaddrs(all);
    return found;
}

/* The last mount at or above it. */
static void look_at_folder(const char *path, struct json_object *facts)
{
    FILE *in = setmntent("/proc/self/mounts", "re");
    size_t best = 0;
    struct mntent *m;

    while (in != NULL && (m = getmntent(in)) != NULL) {
        size_t len = strcmp(m->mnt_dir, "/") == 0 ? 0 : strlen(m->mnt_dir);

        if (strncmp(path, m->mnt_dir, len) != 0 || (path[len] != '/' && path[len] != '\0') || len < best) {
            continue;
        }
        best = len;
        put_text(facts, "type", m->mnt_type);
        put_text(facts, "from", m->mnt_fsname);
        put_bool(facts, "network", netmount_is(m->mnt_type));
        put_bool(facts, "own", is_own_address(m->mnt_opts));
    }
    if (in != NULL) {
        (void)endmntent(in);
    }
}

void inspect_witness(struct json_object *request, struct json_object *facts)
{
    const char *path = json_object_get_string(json_object_object_get(request, "path"));
    struct stat st;

    if (path == NULL) {
        return;
    }
    if (strncmp(path, "/dev/", 5) != 0) {
        look_at_folder(path, facts);
    } else if (stat(path, &st) < 0) {
        put_text(facts, "missing", strerror(errno));
    } else if (!S_ISBLK(st.st_mode)) {
        put_text(facts, "missing", "it is no disk");
    } else {
        look_at_device(&st, facts);
    }
}
