/*
 * inspect_storage.c - inspects shared storage from this host: volumes, the witness's location, and signs
 * that other nodes are alive.
 */
#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <ifaddrs.h>
#include <limits.h>
#include <mntent.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <time.h>
#include <unistd.h>

#include "base/files.h"
#include "base/ocf.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/mount_table.h"
#include "common/rc.h"
#include "host/guest_luns.h"
#include "host/host.h"
#include "host/read.h"
#include "host/storage.h"
#include "volume/imagelock.h"
#include "volume/lvm.h"
#include "volume/mount_client.h"
#include "volume/mounts.h"

/* ---- volumes ---- */

/*
 * The topic `volumes` covers the mounted volumes, other shared storage, and their entries in /etc/fstab.
 * Each mount is inspected in its own child process, so that one hung mount does not hide the others.
 */

#define VOLUMES     "/var/lib/clusterd/volumes/"
#define LOOK_MS     8000
#define MOUNTS_MAX  64
#define WRITES      20 /* number of timed test writes; fewer if they take longer than WRITES_US */
#define WRITES_US   1500000
#define WRITE_BYTES 4096
#define STAMP_MAX   400

struct mount_inspection {
    struct json_object *facts; /* the JSON object that describes this mount; borrowed */
    struct bounded_child child;
    bool begun;
};

/* Inherited by the child process that inspects a mount. */
static char mount_path[PATH_MAX];
static bool is_volume;

/* ---- inspecting one mount (in a child process) ---- */

/* Measures the time of synced 4 KiB writes. */
static void measure_synced_write_latency(int fd, struct json_object *facts)
{
    static const char block[WRITE_BYTES];
    int64_t took[WRITES], begun = g_get_monotonic_time(), last = begun;
    int n = 0;

    while (n < WRITES && last - begun < WRITES_US) {
        if (pwrite(fd, block, sizeof block, n * (off_t)sizeof block) != (ssize_t)sizeof block ||
            fsync(fd) < 0) {
            put_text(facts, "write_error", strerror(errno));
            return;
        }
        took[n] = g_get_monotonic_time() - last;
        last += took[n++];
    }
    qsort(took, (size_t)n, sizeof *took, compare_int64);
    put_int(facts, "write_us", took[n / 2]);
    put_int(facts, "write_worst_us", took[n - 1]);
}

/* Tests writing. The file is unlinked before the writes, so nothing is left behind. */
static void test_mount_is_writable(struct json_object *facts)
{
    char name[PATH_MAX + 400], host[256] = "";
    AUTO_CLOSE int fd = -1;

    (void)gethostname(host, sizeof host - 1);
    (void)snprintf(name, sizeof name, "%s/.clusterd%s%s.try", mount_path, is_volume ? "/" : "-", host);
    fd = open(name, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        put_text(facts, "write_error", strerror(errno));
        return;
    }
    (void)unlink(name);
    measure_synced_write_latency(fd, facts);
}

/* Reads one node's stamp file, and adds its time to `stamps` under the node's name. The file begins with
 * the node's name and a time in seconds; that node's clusterd rewrites it about once a minute. */
static void read_time_from_stamp_file(const char *path, struct json_object *stamps)
{
    AUTO_CLOSE int fd = files_open_shared(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW, 0);
    char text[STAMP_MAX], node[256];
    ssize_t n = fd < 0 ? -1 : read(fd, text, sizeof text - 1);
    long long s;

    text[n > 0 ? n : 0] = '\0';
    if (sscanf(text, "%255s %lld", node, &s) == 2) {
        put_int(stamps, node, s);
    }
}

static void put_times_of_all_stamp_files(struct json_object *facts)
{
    struct json_object *stamps = json_object_new_object();
    char folder[PATH_MAX + 16], path[sizeof folder + NAME_MAX + 1];
    struct dirent *e;
    AUTO_CLOSEDIR DIR *dir = NULL;

    (void)snprintf(folder, sizeof folder, "%s/.clusterd", mount_path);
    dir = opendir(folder);
    while (dir != NULL && (e = readdir(dir)) != NULL) {
        const char *end = strrchr(e->d_name, '.');

        if (end != NULL && strcmp(end, ".stamp") == 0) {
            (void)snprintf(path, sizeof path, "%s/%s", folder, e->d_name);
            read_time_from_stamp_file(path, stamps);
        }
    }
    put_json(facts, "stamps", stamps);
}

static void put_storage_client(struct json_object *facts)
{
    char client[STORAGE_CLIENT_SIZE];

    if (mount_client_describe(mount_path, client)) {
        put_text(facts, "client", client);
        put_bool(facts, "keytab", access("/etc/krb5.keytab", F_OK) == 0);
    }
}

static int inspect_mount_and_print_facts(void)
{
    struct json_object *facts = json_object_new_object();
    struct statvfs s;

    if (statvfs(mount_path, &s) < 0) {
        put_text(facts, "error", strerror(errno));
    } else {
        put_int(facts, "size", (int64_t)(s.f_blocks * s.f_frsize));
        put_int(facts, "free", (int64_t)(s.f_bavail * s.f_frsize));
        if (is_volume) {
            put_times_of_all_stamp_files(facts);
            put_json(facts, "exposed", inspect_volume_image_permissions(mount_path));
        }
        put_storage_client(facts);
        test_mount_is_writable(facts);
    }
    return print_and_release_json(facts);
}

/* ---- inspecting a volume's source on a host that is not yet a node (in a child process) ---- */

static int print_reason_source_is_missing(const char *why)
{
    struct json_object *facts = json_object_new_object();

    put_text(facts, "missing", why);
    return print_and_release_json(facts);
}

/* Inspects the directory that a volume would be mounted from. That it exists is not enough, because an
 * unused mount point is a directory too: only the volume's real storage contains .clusterd. */
static int inspect_source_directory_of_volume(void)
{
    char marker[PATH_MAX + 16];

    (void)snprintf(marker, sizeof marker, "%s/.clusterd", mount_path);
    if (access(mount_path, F_OK) != 0) {
        return print_reason_source_is_missing(strerror(errno));
    }
    if (access(marker, F_OK) != 0) {
        return print_reason_source_is_missing(errno == ENOENT ? "the volume's storage is not mounted there"
                                                              : strerror(errno));
    }
    return inspect_mount_and_print_facts();
}

/* Checks that a volume's block device or LVM volume group exists. Asks LVM too, because a volume group has
 * no directory in /dev while its logical volumes are inactive. */
static int inspect_source_device_of_volume(void)
{
    CLEANUP(lvm_group_fini) struct lvm_group group = {.size_bytes = 0};
    const char *name = lvm_group_name(mount_path);
    struct err e = ERR_INIT;
    bool found = access(mount_path, F_OK) == 0 || (name != NULL && lvm_group_read(name, &group, &e) == RC_OK);

    return print_reason_source_is_missing(found ? NULL : "no such device or volume group");
}

/* ---- inspecting all mounts ---- */

static void start_mount_inspection(struct mount_inspection *l)
{
    const char *source = get_text(l->facts, "source");

    (void)snprintf(mount_path, sizeof mount_path, "%s", source != NULL ? source : get_text(l->facts, "path"));
    is_volume = source != NULL || strncmp(mount_path, VOLUMES, strlen(VOLUMES)) == 0;
    l->begun = bounded_begin(&l->child,
                             source == NULL                    ? inspect_mount_and_print_facts
                             : get_bool(l->facts, "directory") ? inspect_source_directory_of_volume
                                                               : inspect_source_device_of_volume,
                             LOOK_MS);
}

static void collect_mount_inspection_result(struct mount_inspection *l)
{
    AUTO_JSON struct json_object *said = l->begun ? read_child_json(&l->child) : NULL;

    if (said == NULL) {
        put_text(l->facts, "error", "the storage is not responding");
    } else {
        copy_all_json_members(l->facts, said);
    }
}

static struct json_object *describe_mount(const struct mntent *m)
{
    struct json_object *o = json_object_new_object();

    put_text(o, "path", m->mnt_dir);
    put_text(o, "type", m->mnt_type);
    put_text(o, "from", m->mnt_fsname);
    put_text(o, "options", m->mnt_opts);
    return o;
}

/* Lists the shared storage in a mount table. With `include_cluster_volumes`, also lists all cluster volumes.
 */
static struct json_object *read_mount_table(const char *file, bool include_cluster_volumes)
{
    struct json_object *list = json_object_new_array();
    FILE *in = setmntent(file, "re");
    struct mntent *m;

    while (in != NULL && (m = getmntent(in)) != NULL && json_object_array_length(list) < MOUNTS_MAX) {
        if (netmount_is(m->mnt_type) ||
            (include_cluster_volumes && strncmp(m->mnt_dir, VOLUMES, strlen(VOLUMES)) == 0)) {
            append_json(list, describe_mount(m));
        }
    }
    if (in != NULL) {
        (void)endmntent(in);
    }
    return list;
}

static void describe_mount_containing_path(const char *path, struct json_object *facts);

/* Returns the request's "sources", [{"path": the volume's path, "source", "directory": BOOL}…], with mount
 * details added. */
static struct json_object *read_requested_volume_sources(struct json_object *request)
{
    struct json_object *asked = get_json(request, "sources"), *list = json_object_new_array();

    for (size_t i = 0; i < list_length(asked) && i < MOUNTS_MAX; i++) {
        struct json_object *one = json_object_array_get_idx(asked, i);
        const char *source = get_text(one, "source");

        if (source != NULL && get_text(one, "path") != NULL) {
            if (get_bool(one, "directory")) {
                describe_mount_containing_path(source, one);
                put_int(one, "lease_s", netmount_lease(source));
            }
            append_json(list, json_object_get(one));
        }
    }
    return list;
}

/* Lists the multipath maps with `no_path_retry queue`. The kernel's table looks the same for a finite value.
 */
static struct json_object *read_maps_that_queue_forever(void)
{
    static const char *const args[] = {"multipathd", "show", "maps", "raw", "format", "%n %Q", NULL};
    struct json_object *list = json_object_new_array();
    CLEANUP(buf_fini) struct buf said = BUF_INIT;
    char *text = read_program_output(args, &said) ? (char *)said.data : NULL, *line;

    while ((line = strsep(&text, "\n")) != NULL) {
        const char *name = strsep(&line, " ");

        if (line != NULL && strcmp(g_strstrip(line), "on") == 0) {
            append_json(list, json_object_new_string(name));
        }
    }
    return list;
}

void inspect_volumes(struct json_object *request, struct json_object *facts)
{
    struct json_object *mounts = read_mount_table("/proc/self/mounts", true),
                       *sources = read_requested_volume_sources(request);
    struct mount_inspection l[2 * MOUNTS_MAX];
    size_t mounted = list_length(mounts), n = mounted + list_length(sources);

    for (size_t i = 0; i < n; i++) {
        if (i < mounted) {
            l[i].facts = json_object_array_get_idx(mounts, i);
            put_int(l[i].facts, "lease_s", netmount_lease(get_text(l[i].facts, "path")));
        } else {
            l[i].facts = json_object_array_get_idx(sources, i - mounted);
        }
        start_mount_inspection(&l[i]);
    }
    guest_luns_inspect(facts);
    for (size_t i = 0; i < n; i++) {
        collect_mount_inspection_result(&l[i]);
    }
    put_json(facts, "mounts", mounts);
    put_json(facts, "sources", sources);
    put_json(facts, "queueing_maps", read_maps_that_queue_forever());
    put_json(facts, "fstab", read_mount_table("/etc/fstab", false));
}

/* ---- the disk witness ---- */

/*
 * The topic `witness` describes the requested witness location, {"path": a device or directory}, as this
 * host sees it. The witness must not be on a host's own storage (A12), which clusterctl can judge only
 * from all hosts' reports.
 */

/* ---- a witness on a block device ---- */

/* Stores a unique ID of the disk or, for a partition, of its parent disk. */
static void put_disk_id(struct json_object *facts, const char *sysfs_dir)
{
    static const char *const files[] = {"device/wwid",    "wwid",    "dm/uuid",
                                        "../device/wwid", "../wwid", "device/serial"};
    char path[PATH_MAX], id[256];

    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        (void)snprintf(path, sizeof path, "%s/%s", sysfs_dir, files[i]);
        if (read_first_line_of_file(path, id, sizeof id)) {
            put_text(facts, "id", id);
            return;
        }
    }
}

static void describe_block_device(const struct stat *st, struct json_object *facts)
{
    char sys[64], path[PATH_MAX], target[PATH_MAX];
    ssize_t n;

    (void)snprintf(sys, sizeof sys, "/sys/dev/block/%u:%u", major(st->st_rdev), minor(st->st_rdev));
    n = readlink(sys, target, sizeof target - 1);
    if (n > 0) {
        target[n] = '\0';
        put_text(facts, "kernel_name", strrchr(target, '/') != NULL ? strrchr(target, '/') + 1 : target);
        (void)snprintf(path, sizeof path, "/dev/%s", get_text(facts, "kernel_name"));
        put_bool(facts, "own", storage_is_served_here("", "", path));
    }
    (void)snprintf(path, sizeof path, "%s/size", sys);
    put_int(facts, "size", read_number_from_file(path) * 512);
    put_disk_id(facts, sys);
}

/* ---- a witness in a directory ---- */

/* True if the server address in the mount options ("…,addr=10.0.0.2") belongs to this host. */
static bool is_served_by_this_host(const char *options)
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

static void describe_mount_containing_path(const char *path, struct json_object *facts)
{
    CLEANUP(mount_table_fini) struct mount_table table = {.n = 0};
    const struct mount_entry *m;

    (void)mount_table_read(&table, MOUNTINFO);
    m = mount_table_find_containing(&table, path);
    if (m != NULL) {
        put_text(facts, "type", m->type);
        put_text(facts, "from", m->source);
        put_text(facts, "options", m->options);
        put_bool(facts, "network", netmount_is(m->type));
        put_bool(facts, "own",
                 is_served_by_this_host(m->options) || storage_is_served_here("", m->type, m->source));
    }
}

void inspect_witness(struct json_object *request, struct json_object *facts)
{
    const char *path = get_text(request, "path");
    struct stat st;

    if (path == NULL) {
        return;
    }
    if (strncmp(path, "/dev/", 5) != 0) {
        describe_mount_containing_path(path, facts);
    } else if (stat(path, &st) < 0) {
        put_text(facts, "missing", strerror(errno));
    } else if (!S_ISBLK(st.st_mode)) {
        put_text(facts, "missing", "not a block device");
    } else {
        describe_block_device(&st, facts);
    }
}

/* ---- the action `life` ---- */

/* The action searches the shared volumes for signs that nodes outside the cluster's membership are alive
 * (A16). */

#define WATCH_MS  6000  /* time to watch; a quorate node rewrites its stamp every 2 s if one is absent */
#define VOLUME_MS 12000 /* time limit per volume, in case its storage hangs */
#define POLL_MS   200
#define NODES     64

struct stamp {
    char text[STAMP_MAX]; /* the stamp file's contents when first read; empty before that */
    bool alive;
};

/* Inherited by the child process that watches a volume. */
static struct json_object *nodes, *volume;

static const char *string_or_empty(struct json_object *o)
{
    return json_object_is_type(o, json_type_string) ? json_object_get_string(o) : "";
}

static const char *get_text_member_of_watched_volume(const char *key)
{
    return string_or_empty(get_json(volume, key));
}

static void add_node_activity_evidence(struct json_object *evidence_list, const char *kind,
                                       const char *subject_key, const char *node_or_image)
{
    struct json_object *o = json_object_new_object();

    put_text(o, "kind", kind);
    put_text(o, subject_key, node_or_image);
    put_text(o, "volume", get_text_member_of_watched_volume("name"));
    append_json(evidence_list, o);
}

/* Adds the first of the volume's images that is locked for writing to `evidence_list`. A lock does not name
 * its holder, so further locks would add no information. */
static void report_first_locked_image(struct json_object *evidence_list)
{
    struct json_object *images = get_json(volume, "images");
    char path[2 * PATH_MAX];

    for (size_t i = 0; i < list_length(images); i++) {
        (void)snprintf(path, sizeof path, "%s%s", get_text_member_of_watched_volume("source"),
                       string_or_empty(json_object_array_get_idx(images, i)));
        if (imagelock_is_written(path) == 1) {
            add_node_activity_evidence(evidence_list, "image-lock", "image", path);
            return;
        }
    }
}

/*
 * Checks whether a node is alive, because its stamp file has changed or is locked. Only the contents are
 * compared, so clocks need not agree. The file is reopened each time, which makes an NFS client query its
 * server. A lock shows that the node runs a VM on a block device (disk_lock.h).
 */
static void check_stamp_file_for_activity(const char *node, struct stamp *s,
                                          struct json_object *evidence_list)
{
    char path[2 * PATH_MAX], now[STAMP_MAX] = "";
    AUTO_CLOSE int fd = -1;

    (void)snprintf(path, sizeof path, "%s/.clusterd/%s.stamp", get_text_member_of_watched_volume("source"),
                   node);
    fd = files_open_shared(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0);
    if (fd < 0) {
        return;
    }
    if (read(fd, now, sizeof now - 1) > 0 && s->text[0] != '\0' && strcmp(now, s->text) != 0) {
        add_node_activity_evidence(evidence_list, "stamp", "node", node);
        s->alive = true;
    } else if (s->text[0] == '\0' && imagelock_is_used(path) == 1) {
        add_node_activity_evidence(evidence_list, "disk-lock", "node", node);
        s->alive = true;
    } else if (s->text[0] == '\0') {
        memcpy(s->text, now, sizeof now);
    }
}

/* Watches one volume, in a child process. Fails if the storage is not mounted. */
static int watch_volume_for_node_activity(void)
{
    static struct stamp stamp[NODES];
    struct json_object *signs;
    size_t n = list_length(nodes) < NODES ? list_length(nodes) : NODES, silent = n;
    long until = monotonic_ms() + WATCH_MS;
    char directory[PATH_MAX + 16];

    (void)snprintf(directory, sizeof directory, "%s/.clusterd", get_text_member_of_watched_volume("source"));
    if (access(directory, R_OK | X_OK) != 0) {
        return 1;
    }
    signs = json_object_new_array();
    while (silent > 0 && monotonic_ms() < until) {
        for (size_t i = 0; i < n; i++) {
            if (!stamp[i].alive) {
                check_stamp_file_for_activity(string_or_empty(json_object_array_get_idx(nodes, i)), &stamp[i],
                                              signs);
                silent -= stamp[i].alive;
            }
        }
        (void)poll(NULL, 0, POLL_MS);
    }
    report_first_locked_image(signs);
    return print_and_release_json(signs);
}

int find_node_activity_on_volumes(struct json_object *request, struct json_object *result, struct err *err)
{
    struct json_object *volumes = get_json(request, "volumes"), *signs, *unread;
    size_t n = list_length(volumes);
    struct {
        struct bounded_child child;
        bool begun;
    } *run = calloc(n + 1, sizeof *run);

    if (run == NULL) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    nodes = get_json(request, "nodes");
    for (size_t i = 0; i < n; i++) {
        volume = json_object_array_get_idx(volumes, i);
        run[i].begun = bounded_begin(&run[i].child, watch_volume_for_node_activity, VOLUME_MS);
    }
    signs = json_object_new_array();
    unread = json_object_new_array();
    for (size_t i = 0; i < n; i++) {
        AUTO_JSON struct json_object *found = run[i].begun ? read_child_json(&run[i].child) : NULL;

        volume = json_object_array_get_idx(volumes, i);
        if (found == NULL) {
            append_text(unread, get_text_member_of_watched_volume("name"));
        }
        for (size_t k = 0; k < list_length(found); k++) {
            append_json(signs, json_object_get(json_object_array_get_idx(found, k)));
        }
    }
    put_json(result, "signs", signs);
    put_json(result, "unread", unread);
    free(run);
    return RC_OK;
}
