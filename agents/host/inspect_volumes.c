/*
 * inspect_volumes.c - the volumes that are mounted here, other storage that hosts share, and what /etc/fstab
 * says of it. Each is looked at in a child of its own, for one that hangs says nothing about the others.
 */
#include "host.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "volume/mounts.h"
#include "read.h"

#define VOLUMES     "/var/lib/clusterd/volumes/"
#define LOOK_MS     8000
#define MOUNTS_MAX  64
#define WRITES      20 /* … or as many as fit */
#define WRITES_US   1500000
#define WRITE_BYTES 4096
#define STAMP_MAX   400

struct look {
    struct json_object *facts; /* of a mount; borrowed */
    struct bounded_child child;
    bool begun;
};

/* What the child gets. */
static char path[PATH_MAX];
static bool is_volume;

/* ---- one mount, in a child ---- */

static int64_t now_us(void)
{
    struct timespec t;

    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (int64_t)t.tv_sec * 1000000 + t.tv_nsec / 1000;
}

static int by_size(const void *a, const void *b)
{
    const int64_t *x = a, *y = b;

    return (*x > *y) - (*x < *y);
}

/* What a durable write of 4 KiB takes. */
static void time_writes(int fd, struct json_object *facts)
{
    static const char block[WRITE_BYTES];
    int64_t took[WRITES], begun = now_us(), last = begun;
    int n = 0;

    while (n < WRITES && last - begun < WRITES_US) {
        if (pwrite(fd, block, sizeof block, n * (off_t)sizeof block) != (ssize_t)sizeof block ||
            fsync(fd) < 0) {
            put_text(facts, "write_error", strerror(errno));
            return;
        }
        took[n] = now_us() - last;
        last += took[n++];
    }
    qsort(took, (size_t)n, sizeof *took, by_size);
    put_int(facts, "write_us", took[n / 2]);
    put_int(facts, "write_worst_us", took[n - 1]);
}

/* A file that has no name any more when it is written to, so nothing is left. */
static void try_to_write(struct json_object *facts)
{
    char name[PATH_MAX + 400], host[256] = "";
    int fd;

    (void)gethostname(host, sizeof host - 1);
    (void)snprintf(name, sizeof name, "%s/.clusterd%s%s.try", path, is_volume ? "/" : "-", host);
    fd = open(name, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        put_text(facts, "write_error", strerror(errno));
        return;
    }
    (void)unlink(name);
    time_writes(fd, facts);
    (void)close(fd);
}

/* "NODE SECONDS.…", which each node's clusterd writes anew about once a minute. */
static void read_stamp(int dir, const char *name, struct json_object *stamps)
{
    int fd = openat(dir, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    char text[STAMP_MAX], node[256];
    ssize_t n = fd < 0 ? -1 : read(fd, text, sizeof text - 1);
    long long s;

    text[n > 0 ? n : 0] = '\0';
    if (sscanf(text, "%255s %lld", node, &s) == 2) {
        put_int(stamps, node, s);
    }
    if (fd >= 0) {
        (void)close(fd);
    }
}

static void read_stamps(struct json_object *facts)
{
    struct json_object *stamps = json_object_new_object();
    char folder[PATH_MAX + 16];
    struct dirent *e;
    DIR *dir;

    (void)snprintf(folder, sizeof folder, "%s/.clusterd", path);
    dir = opendir(folder);
    while (dir != NULL && (e = readdir(dir)) != NULL) {
        const char *end = strrchr(e->d_name, '.');

        if (end != NULL && strcmp(end, ".stamp") == 0) {
            read_stamp(dirfd(dir), e->d_name, stamps);
        }
    }
    if (dir != NULL) {
        (void)closedir(dir);
    }
    (void)json_object_object_add(facts, "stamps", stamps);
}

static int look(void)
{
    struct json_object *facts = json_object_new_object();
    struct statvfs s;

    if (statvfs(path, &s) < 0) {
        put_text(facts, "error", strerror(errno));
    } else {
        put_int(facts, "size", (int64_t)(s.f_blocks * s.f_frsize));
        put_int(facts, "free", (int64_t)(s.f_bavail * s.f_frsize));
        if (is_volume) {
            read_stamps(facts);
        }
        try_to_write(facts);
    }
    (void)fputs(json_object_to_json_string_ext(facts, JSON_C_TO_STRING_PLAIN), stdout);
    json_object_put(facts);
    return fflush(stdout) == 0 ? 0 : 1;
}

/* ---- all of them ---- */

static const char *text_of(struct json_object *o, const char *key)
{
    struct json_object *text = NULL;

    return json_object_object_get_ex(o, key, &text) ? json_object_get_string(text) : "";
}

static void begin(struct look *l)
{
    (void)snprintf(path, sizeof path, "%s", text_of(l->facts, "path"));
    is_volume = strncmp(path, VOLUMES, strlen(VOLUMES)) == 0;
    l->begun = bounded_begin(&l->child, look, LOOK_MS);
}

static void end(struct look *l)
{
    struct json_object *said = l->begun ? read_child(&l->child) : NULL;

    if (said == NULL) {
        put_text(l->facts, "error", "it does not answer");
    } else {
        put_all(l->facts, said);
    }
    json_object_put(said);
}

static struct json_object *entry(const struct mntent *m)
{
    struct json_object *o = json_object_new_object();

    put_text(o, "path", m->mnt_dir);
    put_text(o, "type", m->mnt_type);
    put_text(o, "from", m->mnt_fsname);
    put_text(o, "options", m->mnt_opts);
    return o;
}

/* All shared storage of a table of mounts, and the volumes among them. */
static struct json_object *read_table(const char *file, bool volumes)
{
    struct json_object *list = json_object_new_array();
    FILE *in = setmntent(file, "re");
    struct mntent *m;

    while (in != NULL && (m = getmntent(in)) != NULL && json_object_array_length(list) < MOUNTS_MAX) {
        if (netmount_is(m->mnt_type) || (volumes && strncmp(m->mnt_dir, VOLUMES, strlen(VOLUMES)) == 0)) {
            (void)json_object_array_add(list, entry(m));
        }
    }
    if (in != NULL) {
        (void)endmntent(in);
    }
    return list;
}

void inspect_volumes(struct json_object *request, struct json_object *facts)
{
    struct json_object *mounts = read_table("/proc/self/mounts", true);
    struct look l[MOUNTS_MAX];
    size_t n = json_object_array_length(mounts);

    (void)request;
    for (size_t i = 0; i < n; i++) {
        l[i].facts = json_object_array_get_idx(mounts, i);
        put_int(l[i].facts, "lease_s", netmount_lease(text_of(l[i].facts, "path")));
        begin(&l[i]);
    }
    for (size_t i = 0; i < n; i++) {
        end(&l[i]);
    }
    (void)json_object_object_add(facts, "mounts", mounts);
    (void)json_object_object_add(facts, "fstab", read_table("/etc/fstab", false));
}
