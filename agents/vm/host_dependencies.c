#include "vm/host_dependencies.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <ifaddrs.h>
#include <inttypes.h>
#include <limits.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "base/files.h"
#include "base/qemu.h"
#include "common/cleanup.h"
#include "common/image_list.h"
#include "common/rc.h"
#include "disk/image.h"
#include "disk/state.h"
#include "domain/needs.h"
#include "vm/missing_media.h"
#include "volume/disk_id.h"
#include "volume/drbd.h"
#include "volume/lvm.h"
#include "volume/server.h"
#include "volume/volume.h"
#include "domain/warn.h"
#include "volume/placeholder_file.h"

#define CHAIN_MAX 64 /* maximum length of a backing chain */
#define SUMS_MAX  (1u << 20)

struct dependency_check {
    const struct domain *domain;
    struct host_dependencies *out;
    struct volume_mounts mounts;
    struct buf known, used; /* old and new checksum cache: lines "DEV INODE SIZE MTIME CTIME SUM" */
    int running;
    struct host_backing *backing;
    struct err *e;
};

/* ---- recording missing and host-local dependencies ---- */

static void record_missing_dependency(struct dependency_check *l, const struct domain_need *need,
                                      const char *path, const char *why)
{
    if (l->out->lacks[0] == '\0') {
        (void)snprintf(l->out->lacks, sizeof l->out->lacks, "%s '%.200s' %.200s", need->what, path, why);
    }
}

/* Records a missing file. The path may be a dangling link to a file that only another host has. */
static void record_missing_file(struct dependency_check *l, const struct domain_need *need, const char *path)
{
    char to[PATH_MAX], why[400] = "does not exist";
    ssize_t n = readlink(path, to, sizeof to - 1);

    if (n > 0) {
        (void)snprintf(why, sizeof why, "is a symbolic link to '%.*s', which does not exist",
                       n < 300 ? (int)n : 300, to);
    }
    if (need->any_copy) {
        (void)snprintf(why + strlen(why), sizeof why - strlen(why),
                       "; copy it to this host, or move it to a volume");
    }
    record_missing_dependency(l, need, path, why);
}

static void record_host_local_dependency(struct dependency_check *l, const struct domain_need *need,
                                         const char *path, struct hash checksum)
{
    const struct hash before = {l->out->files, 0};

    if (l->out->own[0] == '\0') {
        (void)snprintf(l->out->own, sizeof l->out->own, "%s '%.300s'", need->what, path);
    }
    /* 0, 1 and ~0 are reserved values. */
    l->out->files = hash_bytes(before, &checksum, sizeof checksum).lo >> 1 | 2;
}

/* ---- checksums ---- */

/* Looks up the cached checksum of a file that has not changed since it was last read. */
static bool find_cached_checksum(const struct dependency_check *l, const char *key, struct hash *sum)
{
    const char *line = l->known.len > 0 ? strstr((const char *)l->known.data, key) : NULL;

    return line != NULL && sscanf(line + strlen(key), "%16" SCNx64 "%16" SCNx64, &sum->hi, &sum->lo) == 2;
}

/* Gets the checksum of the file's contents, from the cache if possible. */
static int checksum_file_contents(struct dependency_check *l, const char *path, const struct stat *st,
                                  struct hash *sum)
{
    char key[160], line[200];
    uint64_t bytes;
    int rc = RC_OK;

    (void)snprintf(key, sizeof key, "\n%" PRIx64 " %" PRIx64 " %" PRIx64 " %" PRIx64 ".%lx %" PRIx64 ".%lx ",
                   (uint64_t)st->st_dev, (uint64_t)st->st_ino, (uint64_t)st->st_size,
                   (uint64_t)st->st_mtim.tv_sec, st->st_mtim.tv_nsec, (uint64_t)st->st_ctim.tv_sec,
                   st->st_ctim.tv_nsec);
    if (!find_cached_checksum(l, key, sum)) {
        rc = state_checksum(path, &bytes, sum, l->e);
    }
    (void)snprintf(line, sizeof line, "%s%016" PRIx64 "%016" PRIx64, key, sum->hi, sum->lo);
    buf_raw(&l->used, line, strlen(line));
    return rc;
}

static struct hash checksum_host_name(void)
{
    const struct hash zero = {0, 0};
    struct utsname host;

    memset(&host, 0, sizeof host);
    (void)uname(&host);
    return hash_bytes(zero, host.nodename, strlen(host.nodename));
}

/* Returns a checksum of the host name, device and inode. It is used instead of the contents for a file
 * that the guest writes to, which must never match another host's file of the same name. */
static struct hash checksum_host_name_and_inode(const struct stat *st)
{
    uint64_t part[2] = {st->st_dev, st->st_ino};

    return hash_bytes(checksum_host_name(), part, sizeof part);
}

/* ---- block devices ---- */

/* Records a block device by its identity rather than its name, so that hosts with the same disk get the
 * same checksum. Returns false if the device is missing or cannot be identified. */
static bool record_block_device_identity(struct dependency_check *l, const struct domain_need *need,
                                         const char *path)
{
    const struct hash zero = {0, 0};
    char id[DISK_ID_SIZE];
    struct err e = ERR_INIT;
    struct stat st;
    bool there = stat(path, &st) == 0;
    int rc = RC_OK;

    if (there && !S_ISBLK(st.st_mode)) {
        return false;
    }
    if (!there || (!drbd_identify_and_check_if_drbd(st.st_rdev, id, &rc, &e) &&
                   !disk_id_of_block_device("/sys", st.st_rdev, id))) {
        rc = lvm_disk_id("/sys", path, id, &e); /* LVM also identifies inactive volumes */
    }
    if (rc == RC_REFUSED) {
        record_missing_dependency(l, need, path, e.msg);
    } else if (id[0] != '\0') {
        record_host_local_dependency(l, need, path,
                                     hash_bytes(rc == RC_OK ? zero : checksum_host_name(), id, strlen(id)));
    }
    return rc == RC_REFUSED || id[0] != '\0';
}

/* ---- network disks ---- */

/* Records a network disk by its server and name. If a Ceph disk lists no monitors, this host's Ceph
 * configuration decides which Ceph cluster it is in, so that cluster's ID is recorded too. */
static void record_network_disk_identity(struct dependency_check *l, const struct domain_need *need)
{
    bool of_host = need->bare && strncmp(need->name, "rbd:", 4) == 0;
    char id[DISK_ID_SIZE + 256], cluster[256] = "";
    const struct hash zero = {0, 0};

    if (of_host && !ceph_cluster_id(CEPH_CONF, cluster, sizeof cluster)) {
        record_missing_dependency(l, need, need->name,
                                  "lists no Ceph monitors, and neither does the host's " CEPH_CONF);
        return;
    }
    (void)snprintf(id, sizeof id, "%s at %s", need->name, cluster);
    record_host_local_dependency(l, need, need->name, hash_bytes(zero, id, strlen(id)));
}

/* ---- images and their backing files ---- */

static int check_file_dependency(struct dependency_check *l, const struct domain_need *need, const char *path,
                                 const char *format, bool writable, unsigned depth);

/* Identifies a disk in struct host_backing. Unlike its path, the target survives snapshots and migrations. */
static uint64_t disk_key(const struct domain_need *need)
{
    const char *name = need->disk != NULL ? need->disk->target : need->name;
    const struct hash depth = {0, need->disk != NULL ? need->disk->below : 0};

    return hash_bytes(depth, name, strlen(name)).lo >> 1;
}

static int check_given_backing_files(struct dependency_check *l, const struct domain_need *need)
{
    const char *at = l->backing->given;
    struct image_entry entry;
    int rc = RC_OK;

    while (rc == RC_OK && image_list_parse_next_entry(&at, &entry) && entry.kind != IMAGE_VM) {
        if (entry.inode == disk_key(need)) {
            rc = check_file_dependency(l, need, entry.path, "raw", entry.kind == IMAGE_DISK, 1);
        }
    }
    return rc;
}

static int check_backing_files(struct dependency_check *l, const struct domain_need *need, const char *path,
                               const char *format, unsigned depth)
{
    struct image_backing b;
    int rc;

    if (l->backing->given != NULL) {
        return depth == 0 ? check_given_backing_files(l, need) : RC_OK;
    }
    rc = image_read_backing_info(path, format, &b);
    if (rc != RC_OK || depth >= CHAIN_MAX) {
        return rc != RC_OK ? err_set(l->e, rc, "cannot read '%s'", path)
                           : err_set(l->e, RC_REFUSED,
                                     "the backing chain of '%s' is too long or contains a loop", need->name);
    }
    if (b.backing[0] != '\0' && l->backing->on_backing_file != NULL) {
        l->backing->on_backing_file(b.backing);
    }
    if (b.data[0] != '\0') {
        rc = check_file_dependency(l, need, b.data, "raw", need->writable && depth == 0, depth + 1);
    }
    if (rc == RC_OK && b.backing[0] != '\0' && !need->ends) {
        l->out->fixed = l->out->fixed != NULL ? l->out->fixed : why_image_format_blocks_migration(b.format);
        rc = check_file_dependency(l, need, b.backing, b.format, false, depth + 1);
    }
    return rc;
}

static bool is_on_volume_path(const struct dependency_check *l, const char *path)
{
    char volume[PATH_MAX];

    return volume_mount_point_of(l->mounts.volumes, path, volume);
}

/* The cluster tracks the volume of each image, including backing files, but not those of other files. */
static bool awaits_mount(const struct dependency_check *l, const struct domain_need *need, const char *path)
{
    return need->kind == NEED_IMAGE ? volume_is_unmounted(l->mounts.volumes, path)
                                    : volume_will_be_mounted_for(l->domain, l->mounts.volumes, path);
}

/* Calls realpath(). Retries after refreshing the NFS cache, because another host may have just created the
 * file. */
static bool resolve_path(const char *path, char real[PATH_MAX])
{
    if (realpath(path, real) != NULL) {
        return true;
    }
    if (errno == ENOENT) {
        files_look_anew(path);
        return realpath(path, real) != NULL;
    }
    return false;
}

static void list_backing_file(struct dependency_check *l, const struct domain_need *need, const char *path,
                              bool writable)
{
    struct image_entry entry = {.kind = writable ? IMAGE_DISK : IMAGE_BACKING, .inode = disk_key(need)};
    char real[PATH_MAX];

    if (!is_on_volume_path(l, path) || !resolve_path(path, real) || !is_on_volume_path(l, real)) {
        (void)snprintf(entry.path, sizeof entry.path, "%.*s", IMAGE_PATH_SIZE - 1, path);
        image_list_add(&l->backing->found, &entry);
    }
}

static int check_file_dependency(struct dependency_check *l, const struct domain_need *need, const char *path,
                                 const char *format, bool writable, unsigned depth)
{
    char real[PATH_MAX];
    struct hash sum;
    struct stat st;
    int rc = RC_OK;

    if (depth > 0 && l->backing->given == NULL) {
        list_backing_file(l, need, path, writable);
    }
    if (strncmp(path, "/dev/", 5) == 0 && !need->optional && record_block_device_identity(l, need, path)) {
        return need->kind == NEED_IMAGE && access(path, F_OK) == 0
                   ? check_backing_files(l, need, path, format, depth)
                   : RC_OK;
    }
    if (!resolve_path(path, real) || stat(real, &st) < 0) {
        if (errno != ENOENT && errno != ENOTDIR) {
            return err_set(l->e, RC_IO, "cannot access '%s': %s", path, strerror(errno));
        }
        if (l->backing->given != NULL && writable && volume_lacks_file(l->mounts.volumes, path)) {
            return RC_OK; /* the VM's own node reports that, and knows when the data is rescued (D11) */
        }
        if (!need->optional && !awaits_mount(l, need, path)) {
            l->out->lacks_on_volume |= l->out->lacks[0] == '\0' && volume_lacks_file(l->mounts.volumes, path);
            record_missing_file(l, need, path);
        }
        return RC_OK;
    }
    if (is_placeholder(&st) && is_on_volume_path(l, path)) {
        return RC_OK; /* it stands in for a file on a volume that is about to be mounted (D13) */
    }
    if (!mount_table_map_path_to_volume(&l->mounts, real, NULL) && !need->optional && !need->any_copy &&
        !need_path_is_provided_by_distribution(real)) {
        if (writable || !S_ISREG(st.st_mode)) {
            sum = checksum_host_name_and_inode(&st);
        } else {
            rc = checksum_file_contents(l, real, &st, &sum);
        }
        if (rc == RC_OK) {
            record_host_local_dependency(l, need, real, sum);
        }
    }
    return rc == RC_OK && need->kind == NEED_IMAGE ? check_backing_files(l, need, path, format, depth) : rc;
}

/*
 * Detects that the path of a running VM's disk now leads to another file, after a replacement or a mount.
 * The guest's writes then exist only in the file that QEMU has open.
 */
static void check_disk_not_replaced(struct dependency_check *l, const struct domain_need *need)
{
    struct stat st;

    if (l->running > 0 && need->writable && !l->out->unnamed && !placeholder_is_open(l->running) && /* D13 */
        stat(need->name, &st) == 0 && qemu_runs_without_file(l->running, &st)) {
        l->out->unnamed = true;
        (void)snprintf(l->out->own, sizeof l->out->own,
                       "%s: '%.300s' was replaced, and the running VM still uses the old file", need->what,
                       need->name);
    }
}

/* ---- devices, addresses and directories ---- */

static bool host_has_ip_address(const char *address)
{
    struct ifaddrs *all = NULL;
    bool found = false;

    if (getifaddrs(&all) < 0) {
        return true; /* cannot check; QEMU will report a missing address itself */
    }
    for (const struct ifaddrs *a = all; a != NULL && !found; a = a->ifa_next) {
        int family = a->ifa_addr != NULL ? a->ifa_addr->sa_family : 0;
        char text[INET6_ADDRSTRLEN] = "";

        if (family == AF_INET) {
            (void)inet_ntop(family, &((struct sockaddr_in *)(void *)a->ifa_addr)->sin_addr, text,
                            sizeof text);
        } else if (family == AF_INET6) {
            (void)inet_ntop(family, &((struct sockaddr_in6 *)(void *)a->ifa_addr)->sin6_addr, text,
                            sizeof text);
        }
        found = strcmp(text, address) == 0;
    }
    freeifaddrs(all);
    return found;
}

/* Returns true if a USB device's sysfs attribute starts with these four digits. */
static bool usb_attribute_matches(const char *device, const char *attribute, const char *digits)
{
    char path[PATH_MAX];
    CLEANUP(buf_fini) struct buf b = BUF_INIT;

    (void)snprintf(path, sizeof path, "/sys/bus/usb/devices/%.200s/%s", device, attribute);
    return files_read(path, 4096, &b, NULL) == RC_OK && b.len >= 4 && memcmp(b.data, digits, 4) == 0;
}

/* Returns true if a USB device with this "VENDOR:PRODUCT" ID, such as "1050:0407", is plugged in. */
static bool host_has_usb_device(const char *id)
{
    AUTO_CLOSEDIR DIR *d = opendir("/sys/bus/usb/devices");
    struct dirent *de;
    bool found = false;

    while (d != NULL && !found && (de = readdir(d)) != NULL) {
        found = de->d_name[0] != '.' && usb_attribute_matches(de->d_name, "idVendor", id) &&
                usb_attribute_matches(de->d_name, "idProduct", id + 5);
    }
    return found;
}

static const char *why_pci_device_unavailable(const char *pci_address)
{
    char path[PATH_MAX], real[PATH_MAX];

    (void)snprintf(path, sizeof path, "/sys/bus/pci/devices/%.64s", pci_address);
    if (access(path, F_OK) < 0) {
        return "does not exist";
    }
    (void)snprintf(path, sizeof path, "/sys/bus/pci/devices/%.64s/driver", pci_address);
    return realpath(path, real) != NULL && strcmp(strrchr(real, '/'), "/vfio-pci") == 0
               ? NULL
               : "is not bound to the vfio-pci driver (see driverctl set-override)";
}

static bool dependency_path_exists(const struct domain_need *need)
{
    const char *slash = strrchr(need->name, '/');
    char path[PATH_MAX];

    if (need->kind == NEED_MDEV) {
        (void)snprintf(path, sizeof path, "/sys/bus/mdev/devices/%.64s", need->name);
    } else if (need->kind == NEED_PARENT) {
        (void)snprintf(path, sizeof path, "%.*s", slash != NULL ? (int)(slash - need->name) + 1 : 0,
                       need->name);
    } else {
        (void)snprintf(path, sizeof path, "%s", need->name);
    }
    return access(path, F_OK) == 0;
}

/* Returns why the dependency is unavailable, as text that follows its name ("does not exist"), or NULL if
 * it is available. Not for images and files. */
static const char *why_dependency_unavailable(const struct domain_need *need)
{
    if (need->kind == NEED_PCI) {
        return why_pci_device_unavailable(need->name);
    }
    if (need->kind == NEED_USB) {
        return host_has_usb_device(need->name) ? NULL : "is not plugged in";
    }
    if (need->kind == NEED_ADDRESS) {
        return host_has_ip_address(need->name) ? NULL : "is not an address of the host";
    }
    if (need->kind == NEED_NETDEV) {
        return if_nametoindex(need->name) != 0 ? NULL : "does not exist";
    }
    if (need->kind == NEED_OTHER || need->kind == NEED_NETWORK || dependency_path_exists(need)) {
        return NULL; /* preflight.c checks libvirt's networks */
    }
    if (need->kind == NEED_EMULATOR) {
        return "does not exist; install it, or remove <emulator> from the domain XML to use each host's own "
               "QEMU";
    }
    return need->kind == NEED_PARENT ? "has no parent directory" : "does not exist";
}

/* ---- checking all dependencies ---- */

static int check_dependency(struct dependency_check *l, const struct domain_need *need)
{
    const char *why;

    if (need->kind == NEED_IMAGE) {
        check_disk_not_replaced(l, need);
        return check_file_dependency(l, need, need->name, need->format, need->writable, 0);
    }
    if (need->kind == NEED_SERVED) {
        record_network_disk_identity(l, need);
        return RC_OK;
    }
    if (need->kind == NEED_FILE) {
        return check_file_dependency(l, need, need->name, "raw", false, 0);
    }
    why = need->optional || awaits_mount(l, need, need->name) ? NULL : why_dependency_unavailable(need);
    if (why != NULL) {
        record_missing_dependency(l, need, need->name, why);
    }
    return RC_OK;
}

int host_dependencies_check(const struct domain_needs *needs, const char *volume_dir,
                            const char *checksum_cache_path, int qemu_pid, struct host_backing *backing,
                            struct host_dependencies *out, struct err *e)
{
    struct dependency_check l = {
        .domain = needs->domain, .out = out, .running = qemu_pid, .backing = backing, .e = e};
    int rc = volume_mounts_read(&l.mounts, volume_dir);

    memset(out, 0, sizeof *out);
    if (rc != RC_OK) {
        (void)err_set(e, rc, "cannot read the mount table of this host");
    }
    (void)files_read(checksum_cache_path, SUMS_MAX, &l.known, NULL);
    for (size_t i = 0; i < needs->n && rc == RC_OK; i++, out->looked++) {
        rc = check_dependency(&l, &needs->v[i]);
    }
    if (rc == RC_OK && l.used.len > 0 && !l.used.failed &&
        (l.used.len != l.known.len || memcmp(l.used.data, l.known.data, l.used.len) != 0)) {
        (void)files_replace(checksum_cache_path, l.used.data, l.used.len, 0600, NULL);
    }
    buf_fini(&l.known);
    buf_fini(&l.used);
    volume_mounts_fini(&l.mounts);
    return rc;
}
