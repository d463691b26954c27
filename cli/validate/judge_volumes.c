/* judge_volumes.c - checks that all hosts have the same storage, and that it is suitable for VMs. */
#include "judge.h"

#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/json.h"
#include "common/units.h"
#include "output/output.h"
#include "cli.h"

#define VOLUME_PREFIX "/var/lib/clusterd/volumes/"
#define STAMP_OLD_S   300 /* tolerance for stamp file times: rewritten each minute, cached by NFS */
#define WRITE_SLOW_US 20000
#define WRITE_HANG_US 1000000
#define GIB           ((int64_t)1 << 30)

static struct json_object *find_entry_by_path(struct json_object *list, const char *path)
{
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *m = json_object_array_get_idx(list, i);

        if (strcmp(judge_get_text_or_dash(m, "path"), path) == 0) {
            return m;
        }
    }
    return NULL;
}

/* Returns the host's mount at that path, or NULL if it reported none. */
static struct json_object *find_host_mount(const struct inspected *host, const char *path)
{
    return find_entry_by_path(out_get(judge_get_host_topic_facts(host, "volumes"), "mounts"), path);
}

/* For a host that is not a node yet, returns its report on the source directory or device of the volume at
 * `path`, or NULL. */
static struct json_object *find_volume_source_on_host(const struct inspected *host, const char *path)
{
    return find_entry_by_path(out_get(judge_get_host_topic_facts(host, "volumes"), "sources"), path);
}

static const char *volume_name_from_path(const char *path)
{
    return g_str_has_prefix(path, VOLUME_PREFIX) ? path + strlen(VOLUME_PREFIX) : path;
}

static bool has_mount_option(const char *options, const char *option)
{
    size_t len = strlen(option);

    for (const char *at = options; (at = strstr(at, option)) != NULL; at += len) {
        if ((at == options || at[-1] == ',') && (at[len] == ',' || at[len] == '\0')) {
            return true;
        }
    }
    return false;
}

/* ---- one host ---- */

static bool check_mount_options(const char *host, const char *test_name, struct json_object *mount_facts,
                                struct findings *f)
{
    static const char *const local[] = {"nolock", "local_lock=all", "local_lock=posix"};
    const char *options = judge_get_text_or_dash(mount_facts, "options");
    bool fine = true;

    if (has_mount_option(options, "soft") || has_mount_option(options, "softerr")) {
        findings_add(
            f, FAILED, host, test_name,
            "remount the file system without the options soft and softerr, and remove them from /etc/fstab",
            "mounted with 'soft': VM writes can be lost when the server is slow");
        fine = false;
    }
    for (size_t i = 0; i < sizeof local / sizeof *local; i++) {
        if (has_mount_option(options, local[i])) {
            findings_add(f, FAILED, host, test_name,
                         "remount the file system without that option, and remove the option from /etc/fstab",
                         "mounted with '%s': other hosts cannot see this host's locks on disk images, and "
                         "could write to an image in use",
                         local[i]);
            fine = false;
        }
    }
    if (has_mount_option(options, "ro")) {
        findings_add(f, FAILED, host, test_name, "remount the file system read-write", "mounted read-only");
        fine = false;
    }
    return fine;
}

static bool check_mount_write_test(const char *host, const char *test_name, struct json_object *mount_facts,
                                   struct findings *f)
{
    int64_t us = out_int(mount_facts, "write_us"), worst = out_int(mount_facts, "write_worst_us");

    if (!out_is_null(mount_facts, "write_error")) {
        findings_add(f, FAILED, host, test_name,
                     "allow root to write to the storage (an NFS export needs no_root_squash), or free up "
                     "space if it is full",
                     "root cannot write to this storage: %s",
                     judge_get_text_or_dash(mount_facts, "write_error"));
        return false;
    }
    if (us > WRITE_SLOW_US || worst > WRITE_HANG_US) {
        findings_add(f, WARNING, host, test_name, "check the load on the storage and on its network",
                     "a synchronous write takes %.0f ms (at worst %.0f ms), so write-heavy VMs will be slow",
                     (double)us / 1000, (double)worst / 1000);
        findings_mark_last_test_as_load_dependent(f);
        return false;
    }
    return true;
}

/* Warns if the volume is nearly full, using the same threshold as `status`. */
static bool check_mount_free_space(const char *host, const char *test_name, struct json_object *mount_facts,
                                   struct findings *f)
{
    int64_t size = out_int(mount_facts, "size"), free = out_int(mount_facts, "free");

    if (size == 0 || free >= size / 20 || free >= 10 * GIB) {
        return true;
    }
    findings_add(
        f, WARNING, host, test_name, "free up space: a VM is paused when its write fails on a full volume",
        "nearly full: %s of %s free", size_text((uint64_t)free).text, size_text((uint64_t)size).text);
    return false;
}

/* Warns about VM files that other users can read (REQ-C3). The suggested `find` command selects the same
 * files as agents/host/inspect_exposure.c. */
static bool warn_about_exposed_vm_files(const char *host, const char *volume_name,
                                        struct json_object *exposed_files, const char *cause_phrase,
                                        const char *find_arguments, struct findings *f)
{
    if (exposed_files != NULL) {
        findings_add(
            f, WARNING, host, volume_name,
            cli_format("run on one node: find " VOLUME_PREFIX
                       "%s -type f -size +127k ! -iname '*.iso' ! -path '*/.*' %s {} +",
                       volume_name, find_arguments)
                .text,
            "only root, QEMU and swtpm should be able to read VM data, but %s %lld file%s, such as '%s'",
            cause_phrase, (long long)out_int(exposed_files, "files"),
            out_int(exposed_files, "files") == 1 ? "" : "s",
            judge_get_text_or_dash(exposed_files, "example"));
    }
    return exposed_files == NULL;
}

static bool check_vm_file_permissions(const char *host, const char *volume_name,
                                      struct json_object *mount_facts, struct findings *f)
{
    struct json_object *exposed = out_get(mount_facts, "exposed"), *owned = out_get(exposed, "owner");
    bool fine = warn_about_exposed_vm_files(host, volume_name, out_get(exposed, "mode"),
                                            "other users can read", "-exec chmod go=", f);

    return warn_about_exposed_vm_files(
               host, volume_name, owned, "another user owns",
               cli_format("-uid %lld -exec chown root:", (long long)out_int(owned, "uid")).text, f) &&
           fine;
}

/* Checks one mount on one host. `test_name` is the test's name in the report. */
static bool check_mount_on_host(const struct inspection *in, const char *host, const char *test_name,
                                struct json_object *mount_facts, struct findings *f)
{
    bool fine;

    if (!out_is_null(mount_facts, "error")) {
        findings_add(f, FAILED, host, test_name,
                     "check the storage and its network, then remount the file system", "%s",
                     judge_get_text_or_dash(mount_facts, "error"));
        return false;
    }
    fine = check_mount_options(host, test_name, mount_facts, f);
    fine = check_mount_write_test(host, test_name, mount_facts, f) && fine;
    fine = check_mount_free_space(host, test_name, mount_facts, f) && fine;
    fine = check_vm_file_permissions(host, test_name, mount_facts, f) && fine;
    return judge_mount_locks(in, host, test_name, mount_facts, f) && fine;
}

/* ---- comparing the hosts ---- */

/* `stamp_times_a` and `stamp_times_b` are the times of the nodes' stamp files on a volume, as two hosts see
 * them. Returns true if `stamp_times_b` has every file of `stamp_times_a` with a similar time, as it does if
 * both hosts see the same storage. */
static bool node_stamp_files_match(struct json_object *stamp_times_a, struct json_object *stamp_times_b)
{
    JSON_EACH(stamp_times_a, it)
    {
        const char *node = json_object_iter_peek_name(&it);

        if (out_get(stamp_times_b, node) == NULL ||
            llabs(out_int(stamp_times_a, node) - out_int(stamp_times_b, node)) > STAMP_OLD_S) {
            return false;
        }
    }
    return true;
}

/* Returns the host's report on the volume at `path`: on clusterd's mount of it, or else, for a host that
 * is not a node yet, on the volume's source. NULL if there is neither. */
static struct json_object *find_host_report_on_volume(const struct inspected *host, const char *path)
{
    return find_host_mount(host, path) != NULL ? find_host_mount(host, path)
                                               : find_volume_source_on_host(host, path);
}

static bool check_hosts_see_same_storage(const struct inspection *in, const char *path, struct findings *f)
{
    const struct inspected *first = NULL;
    struct json_object *known = NULL;
    bool fine = true;

    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *stamps = out_get(find_host_report_on_volume(&in->host[i], path), "stamps");

        if (stamps != NULL && first == NULL) {
            first = &in->host[i];
            known = stamps;
        } else if (stamps != NULL &&
                   (!node_stamp_files_match(known, stamps) || !node_stamp_files_match(stamps, known))) {
            findings_add(f, FAILED, in->host[i].host, volume_name_from_path(path),
                         "mount the same storage on every host, and check that all hosts see the same files",
                         "the volume is on different storage on this host than on %s: the hosts do not see "
                         "each other's writes",
                         first->host);
            fine = false;
        }
    }
    return fine;
}

static bool path_is_exclusive_volume(const struct inspection *in, const char *path)
{
    return strcmp(judge_get_text_or_dash(find_entry_by_path(in->volumes, path), "type"), "exclusive") == 0;
}

static bool check_mounted_on_all_hosts(const struct inspection *in, const char *path, struct findings *f)
{
    bool volume = volume_name_from_path(path) != path, fine = true;

    for (unsigned i = 0; i < in->hosts && !path_is_exclusive_volume(in, path); i++) {
        const struct inspected *host = &in->host[i];

        if (judge_get_host_topic_facts(host, "volumes") != NULL &&
            find_host_report_on_volume(host, path) == NULL) {
            findings_add(f, volume ? FAILED : WARNING, host->host, volume_name_from_path(path),
                         volume
                             ? cli_format("see why the host cannot use the volume: clusterctl volume show %s",
                                          volume_name_from_path(path))
                                   .text
                             : "if this file system will hold VM disks, mount it on this host too",
                         "mounted on other hosts, but not on this host");
            fine = false;
        }
    }
    return fine;
}

/* Returns the volume's entry in the cluster's status, or NULL. */
static struct json_object *find_volume_status(const struct inspection *in, const char *path)
{
    return find_entry_by_path(out_get(in->status, "volumes"), path);
}

static bool check_cross_node_file_locks(const struct inspection *in, const char *path, struct findings *f)
{
    struct json_object *volume = find_volume_status(in, path);

    if (out_is_null(volume, "locks_proven") || out_length(out_get(volume, "nodes")) < 2 ||
        out_bool(volume, "locks_proven") || out_bool(volume, "locks_on_demand")) {
        return true;
    }
    findings_add(
        f, WARNING, NULL, volume_name_from_path(path),
        "use NFS 4.1 or later, whose locks work between nodes; clusterd does not trust the locks of "
        "GlusterFS or other FUSE file systems",
        "the cluster has not confirmed that file locks work between the nodes. Only fencing keeps two nodes "
        "from writing to the same disk image. Live migration downtime is also slightly longer");
    return false;
}

static void check_storage_path_on_all_hosts(const struct inspection *in, const char *path, struct findings *f)
{
    int64_t slowest = 0, free = 0, size = 0;
    bool fine = check_mounted_on_all_hosts(in, path, f);

    fine = check_hosts_see_same_storage(in, path, f) && fine;
    fine = check_cross_node_file_locks(in, path, f) && fine;
    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *m = find_host_mount(&in->host[i], path);

        fine = out_is_null(find_volume_source_on_host(&in->host[i], path), "missing") && fine;
        if (m != NULL) {
            fine = check_mount_on_host(in, in->host[i].host, volume_name_from_path(path), m, f) && fine;
            slowest = out_int(m, "write_us") > slowest ? out_int(m, "write_us") : slowest;
            size = out_int(m, "size");
            free = out_int(m, "free");
        }
    }
    if (fine) {
        findings_add(f, PASSED, NULL, volume_name_from_path(path), NULL,
                     "mounted on %s; %s of %s free; a synchronous write takes %.1f ms",
                     path_is_exclusive_volume(in, path) ? "one host at a time" : "all hosts",
                     size_text((uint64_t)free).text, size_text((uint64_t)size).text, (double)slowest / 1000);
    }
}

/* Whether no earlier host has this mount, so that each path is checked only once. */
static bool is_first_host_with_mount(const struct inspection *in, unsigned host_index, const char *path)
{
    for (unsigned i = 0; i < host_index; i++) {
        if (find_host_mount(&in->host[i], path) != NULL) {
            return false;
        }
    }
    return true;
}

/* Checks either the mounted clusterd volumes (`clusterd_volumes` is true) or the mounted shared file systems
 * that are not volumes (false). Returns how many it checked. */
static unsigned check_shared_mounts(const struct inspection *in, bool clusterd_volumes, struct findings *f)
{
    unsigned n = 0;

    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *mounts = out_get(judge_get_host_topic_facts(&in->host[i], "volumes"), "mounts");

        for (size_t k = 0; k < out_length(mounts); k++) {
            const char *path = judge_get_text_or_dash(json_object_array_get_idx(mounts, k), "path");

            if ((volume_name_from_path(path) != path) == clusterd_volumes &&
                is_first_host_with_mount(in, i, path)) {
                check_storage_path_on_all_hosts(in, path, f);
                n++;
            }
        }
    }
    return n;
}

/* Checks a device or network volume. These have no mount, so the result comes from clusterd's own
 * monitoring. */
static void check_device_or_network_volume(struct json_object *volume, struct findings *f)
{
    bool served = strcmp(judge_get_text_or_dash(volume, "type"), "network") == 0,
         online = strcmp(judge_get_text_or_dash(volume, "state"), "online") == 0;

    if (online && !out_is_null(volume, "disk_locks_proven") && !out_bool(volume, "disk_locks_proven")) {
        findings_add(f, WARNING, NULL, judge_get_text_or_dash(volume, "name"),
                     "add a directory volume on NFS 4.1 or later, CephFS or GFS2: "
                     "clusterctl volume add NAME --source DIRECTORY",
                     "this volume's disks need lock files on a directory volume, but no directory volume has "
                     "passed the test of file locking between all nodes. A VM started with virsh could open "
                     "a disk that another node uses (C7)");
    } else if (online && served) {
        findings_add(f, PASSED, NULL, judge_get_text_or_dash(volume, "name"), NULL,
                     "all hosts can reach the storage server");
    } else if (online) {
        findings_add(f, PASSED, NULL, judge_get_text_or_dash(volume, "name"), NULL,
                     "the block devices (%s in total) are visible on all hosts",
                     size_text((uint64_t)out_int(volume, "size_bytes")).text);
    } else {
        findings_add(f, FAILED, NULL, judge_get_text_or_dash(volume, "name"),
                     "connect the storage to all hosts; the nodes then bring the volume online automatically",
                     "some hosts cannot reach the volume's %s%s%s", served ? "server" : "block devices",
                     out_is_null(volume, "error") ? "" : ": ",
                     out_is_null(volume, "error") ? "" : judge_get_text_or_dash(volume, "error"));
    }
}

/* Checks the cluster's volumes that no host has mounted. Returns their number. */
static unsigned check_unmounted_volumes(const struct inspection *in, struct findings *f)
{
    struct json_object *volumes = out_get(in->status, "volumes");
    unsigned n = 0;

    for (size_t i = 0; i < out_length(volumes); i++) {
        struct json_object *v = json_object_array_get_idx(volumes, i);

        if (strcmp(judge_get_text_or_dash(v, "type"), "device") == 0 ||
            strcmp(judge_get_text_or_dash(v, "type"), "network") == 0) {
            check_device_or_network_volume(v, f);
            n++;
        } else if (is_first_host_with_mount(in, in->hosts, judge_get_text_or_dash(v, "path"))) {
            findings_add(
                f, FAILED, NULL, judge_get_text_or_dash(v, "name"),
                "mount the storage on the hosts; the nodes then bring the volume online automatically",
                "the volume is not mounted on any host%s%s", out_is_null(v, "error") ? "" : ": ",
                out_is_null(v, "error") ? "" : judge_get_text_or_dash(v, "error"));
            n++;
        }
    }
    return n;
}

/* ---- a host that is not a node yet ---- */

/* Checks that a host that is not a node yet can access the volumes' sources. A missing block device is
 * only a warning, because a device can legitimately exist on only some nodes, as with DRBD. */
static void check_volume_sources_on_host(const struct inspection *in, const struct inspected *host,
                                         struct findings *f)
{
    struct json_object *sources = out_get(judge_get_host_topic_facts(host, "volumes"), "sources");

    for (size_t i = 0; i < out_length(sources); i++) {
        struct json_object *s = json_object_array_get_idx(sources, i);
        const char *name = judge_get_text_or_dash(s, "name"), *source = judge_get_text_or_dash(s, "source");
        bool directory = out_bool(s, "directory");

        if (!out_is_null(s, "missing")) {
            findings_add(
                f, directory ? FAILED : WARNING, host->host, name,
                directory ? cli_format("copy the storage's line in /etc/fstab from a node to this host, "
                                       "then run on this host: mkdir -p %s && mount -a",
                                       source)
                                .text
                          : "connect the storage to this host; until then, the volume's VMs cannot run here",
                "cannot access the volume's source '%s': %s", source, judge_get_text_or_dash(s, "missing"));
        } else {
            (void)check_mount_on_host(in, host->host, name, s, f);
        }
    }
}

/* ---- mounts at the next boot ---- */

static void check_fstab_nfs_entries(const struct inspected *host, struct findings *f)
{
    struct json_object *lines = out_get(judge_get_host_topic_facts(host, "volumes"), "fstab");

    for (size_t i = 0; i < out_length(lines); i++) {
        struct json_object *line = json_object_array_get_idx(lines, i);
        const char *options = judge_get_text_or_dash(line, "options"),
                   *path = judge_get_text_or_dash(line, "path");

        if (strncmp(judge_get_text_or_dash(line, "type"), "nfs", 3) != 0 ||
            has_mount_option(options, "noauto") || has_mount_option(options, "x-systemd.automount")) {
            continue;
        }
        /* A share with the option bg or nofail needs an explicit order, so that at shutdown it stays
         * mounted until the VMs are drained. The order at boot does not matter: if the server is down
         * then, clusterd mounts the share later. */
        if ((has_mount_option(options, "bg") || has_mount_option(options, "nofail")) &&
            strstr(options, "x-systemd.before=clusterd-drain.service") == NULL) {
            findings_add(
                f, WARNING, host->host, path,
                "add this mount option to the entry in /etc/fstab: x-systemd.before=clusterd-drain.service",
                "at host shutdown, this file system may be unmounted before the VMs have been migrated away");
        }
    }
}

static bool has_block_volume(const struct inspection *in)
{
    struct json_object *volumes = out_get(in->status, "volumes");

    return out_find(volumes, "type", "device") != NULL || out_find(volumes, "type", "exclusive") != NULL;
}

/* clusterd's own checks avoid such a map, but QEMU does not. */
static void check_multipath_queueing(const struct inspection *in, const struct inspected *host,
                                     struct findings *f)
{
    struct json_object *maps = out_get(judge_get_host_topic_facts(host, "volumes"), "queueing_maps");
    const size_t n = out_length(maps);

    if (n == 0 || !has_block_volume(in)) {
        return;
    }
    findings_add(
        f, WARNING, host->host, "multipath",
        "set a limit above the array's failover time, such as 'no_path_retry 12' (60 s), in the "
        "section 'overrides' of /etc/multipath.conf, then run: multipathd reconfigure",
        "multipath queues I/O forever (no_path_retry queue) for '%s'%s. If such a LUN is lost, its VM "
        "hangs instead of pausing, and can be neither migrated nor stopped until the LUN returns or "
        "the host is fenced",
        json_object_get_string(json_object_array_get_idx(maps, 0)),
        n > 1 ? cli_format(" and %zu more", n - 1).text : "");
}

void judge_volumes(const struct inspection *in, struct findings *f)
{
    unsigned known = 0, n = check_shared_mounts(in, true, f) + check_unmounted_volumes(in, f);

    n = n > 0 ? n : check_shared_mounts(in, false, f);
    for (unsigned i = 0; i < in->hosts; i++) {
        known += judge_get_host_topic_facts(&in->host[i], "volumes") != NULL;
        check_multipath_queueing(in, &in->host[i], f);
        check_volume_sources_on_host(in, &in->host[i], f);
        check_fstab_nfs_entries(&in->host[i], f);
        judge_guest_luns(&in->host[i], f);
    }
    if (n == 0 && known > 1 && out_length(in->volumes) == 0) {
        findings_add(
            f, WARNING, NULL, "shared storage",
            "mount the same storage (for example NFS 4.2) on all hosts, then run: clusterctl volume add NAME "
            "--source DIRECTORY",
            "no shared storage was found; VMs need it to migrate and to be recovered after a host failure");
    }
}
