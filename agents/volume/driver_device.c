/*
 * driver_device.c - the volume type `device`: an LVM volume group, or a directory of block devices that
 * has the same path on all nodes.
 *
 * The driver mounts nothing and writes nothing, because the devices' contents belong to the VMs. It does not
 * read them either: one dead LUN would block the volume. `host luns` checks those that VMs use.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <linux/fs.h>

#include "base/files.h"
#include "base/ocf.h"
#include "common/agent_protocol.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "volume/block_paths.h"
#include "volume/disk_id.h"
#include "volume/driver.h"
#include "volume/lvm.h"

#define SECTOR      512
#define DEVICES_MAX 1024
#define TRIES       10
#define PAUSE_MS    20

static struct {
    const char *name, *node, *source;
    dev_t dev[DEVICES_MAX];
    unsigned n, available;
    uint64_t size_bytes;
    char silent[PATH_MAX]; /* the last device that is not available */
    const char *why;
} v;

static int fail_storage_not_connected(const char *reason)
{
    return ocf_fail(OCF_ERR_INSTALLED,
                    "volume '%s' on %s: %s; check that the storage is connected to this host", v.name, v.node,
                    reason);
}

/* Call after a failed open(). Returns whether the device is a DRBD 8.4 secondary, which cannot be opened,
 * and reads its size from sysfs. */
static bool is_drbd_secondary(dev_t dev, uint64_t *size)
{
    char path[64];
    unsigned long long sectors = 0;
    AUTO_FCLOSE FILE *f = NULL;

    (void)snprintf(path, sizeof path, "/sys/dev/block/%u:%u/size", major(dev), minor(dev));
    f = errno == EMEDIUMTYPE ? fopen(path, "re") : NULL;
    if (f == NULL) {
        return false;
    }
    if (fscanf(f, "%llu", &sectors) != 1) {
        sectors = 0;
    }
    *size = sectors * SECTOR;
    return sectors > 0;
}

/* Whether the device is missing from the list of counted devices, and that list is not full. Several names
 * can lead to one device. */
static bool is_uncounted_device(dev_t dev)
{
    for (unsigned i = 0; i < v.n; i++) {
        if (v.dev[i] == dev) {
            return false;
        }
    }
    return v.n < DEVICES_MAX;
}

/* Adds a block device and its size to the volume's totals, unless it has no path. With O_EXCL in
 * `extra_open_flags`, skips a device that this host has mounted or otherwise uses, because /dev/disk also
 * lists the host's own disks. */
static void count_device(const char *path, int extra_open_flags)
{
    struct stat st;
    uint64_t size = 0;
    const char *why;
    AUTO_CLOSE int fd = -1;

    if (stat(path, &st) < 0 || !S_ISBLK(st.st_mode) || !is_uncounted_device(st.st_rdev)) {
        return;
    }
    why = block_why_no_path("/sys", st.st_rdev);
    if (why == NULL) {
        fd = open(path, O_RDONLY | O_CLOEXEC | extra_open_flags);
        if (fd < 0 && errno == EBUSY) {
            return;
        }
        if (fd < 0 ? !is_drbd_secondary(st.st_rdev, &size) : ioctl(fd, BLKGETSIZE64, &size) != 0) {
            why = strerror(errno);
        }
    }
    v.dev[v.n++] = st.st_rdev;
    if (why == NULL) {
        v.size_bytes += size;
        v.available++;
    } else {
        v.why = why;
        (void)snprintf(v.silent, sizeof v.silent, "%s", path);
    }
}

/* Fails if no device is available. Otherwise prints the volume's total and free space, and the LUNs that a
 * fence device must block to cut this host off from the volume (D7). */
static int report_capacity_and_luns(uint64_t size_bytes, uint64_t free_bytes)
{
    char luns[LUN_NAMES_SIZE], why[PATH_MAX + 100];

    if (v.n == 0) {
        return fail_storage_not_connected("no block devices for VMs were found");
    }
    if (v.available == 0) {
        (void)snprintf(why, sizeof why, "device '%s' is not responding: %s", v.silent, v.why);
        return fail_storage_not_connected(why);
    }
    if (luns_list_under_devices("/sys", v.dev, v.n, luns, sizeof luns)) {
        ocf_say("luns: %s", luns);
    }
    ocf_say("free_bytes: %llu", (unsigned long long)free_bytes);
    ocf_say("size_bytes: %llu", (unsigned long long)size_bytes);
    return OCF_SUCCESS;
}

static bool is_drbd_path(const char *source)
{
    return strncmp(source, "/dev/drbd/", 10) == 0;
}

/* Creates the marker file that makes libvirt's hook (qemu.d/clusterd) activate this group's disks for a
 * VM. */
static void create_lvm_group_marker(const char *group)
{
    char path[PATH_MAX];
    int fd;

    (void)snprintf(path, sizeof path, LVM_GROUP_MARKERS "/%s", group);
    if (access(path, F_OK) == 0) {
        return;
    }
    fd = files_mkdirs(LVM_GROUP_MARKERS, 0755, NULL) == RC_OK
             ? open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644)
             : -1;
    if (fd < 0) {
        ocf_say("note: cannot create '%s': %s; the disks of this volume will not be activated automatically "
                "when a VM starts",
                path, strerror(errno));
    } else {
        (void)close(fd);
    }
}

/* Removes the marker file that makes libvirt's hook activate this LVM group's disks, because the cluster
 * no longer manages the group. */
static int remove_lvm_group_marker(const struct volume *volume)
{
    const char *group = is_drbd_path(volume->location) ? "drbd" : lvm_group_name(volume->location);
    char path[PATH_MAX];

    if (group != NULL && snprintf(path, sizeof path, LVM_GROUP_MARKERS "/%s", group) < (int)sizeof path) {
        (void)unlink(path);
        (void)rmdir(LVM_GROUP_MARKERS); /* without this directory, libvirt's hook does nothing */
    }
    return OCF_SUCCESS;
}

static int check_lvm_group(const struct lvm_group *g)
{
    const char *end = (const char *)g->disks.data + g->disks.len;
    char id[sizeof g->uuid + 16];

    (void)snprintf(id, sizeof id, "LVM group %s", g->uuid);
    if (g->uuid[0] != '\0' && verify_storage_id(id) != OCF_SUCCESS) {
        return OCF_ERR_INSTALLED;
    }
    for (const char *disk = (const char *)g->disks.data; disk < end; disk += strlen(disk) + 1) {
        count_device(disk, 0);
    }
    if (g->by_itself) {
        ocf_say("note: volume '%s': LVM group '%s' is activated on every host at boot, but only the cluster "
                "should activate it; run: vgchange --setautoactivation n %s",
                v.name, v.source + 5, v.source + 5);
    }
    create_lvm_group_marker(v.source + 5);
    return report_capacity_and_luns(g->size_bytes, g->free_bytes);
}

/* Checks every device in a directory. `include_subdirs` includes subdirectories, for DRBD's
 * by-res/RESOURCE/VOLUME. Returns false with errno set if the directory cannot be read. */
static bool scan_device_directory(const char *folder, bool include_subdirs)
{
    struct dirent **entry = NULL;
    int n = scandir(folder, &entry, NULL, alphasort);

    for (int i = 0; i < n; i++) {
        char path[PATH_MAX + 300];

        (void)snprintf(path, sizeof path, "%s/%s", folder, entry[i]->d_name);
        if (include_subdirs && entry[i]->d_type == DT_DIR && entry[i]->d_name[0] != '.') {
            (void)scan_device_directory(path, false);
        } else {
            count_device(path, O_EXCL);
        }
        free(entry[i]);
    }
    free(entry);
    return n >= 0;
}

/* Checks a source that is a directory of block devices, not an LVM volume group. `lvm_error` is the error
 * from looking it up as a group, which is added to a failure message, or "" if it was not looked up. */
static int check_device_directory(const char *lvm_error)
{
    char why[PATH_MAX + 600];
    bool read = true;

    /* Retry if no device was found: a concurrent check might have had them all open with O_EXCL, which
     * makes the scan skip them. */
    for (int i = 0; i < TRIES && read && v.n == 0; i++) {
        ocf_sleep_ms(i > 0 ? PAUSE_MS : 0);
        read = scan_device_directory(v.source, is_drbd_path(v.source));
    }
    if (!read) {
        (void)snprintf(why, sizeof why, "cannot read '%s': %s%s%s", v.source, strerror(errno),
                       *lvm_error != '\0' ? "; it is not an LVM volume group either: " : "", lvm_error);
        return fail_storage_not_connected(why);
    }
    if (is_drbd_path(v.source)) {
        create_lvm_group_marker("drbd");
    }
    return report_capacity_and_luns(v.size_bytes, 0);
}

/* Checks that the devices are present; prints their size and their LUNs. */
static int check_volume_devices(const struct volume *volume)
{
    const char *group = lvm_group_name(volume->location);
    struct err e = ERR_INIT;
    CLEANUP(lvm_group_fini) struct lvm_group g = {0};

    v.name = volume->name;
    v.node = volume->node;
    v.source = volume->location;
    if (group == NULL) {
        return check_device_directory("");
    }
    return lvm_group_read(group, &g, &e) == RC_OK ? check_lvm_group(&g) : check_device_directory(e.msg);
}

const struct volume_driver device_driver = {
    .type = "device",
    .late = BOUNDED_KILL,
    .start = check_volume_devices,
    .monitor = check_volume_devices,
    .validate = check_volume_devices,
    .mount = check_volume_devices,
    .detach = remove_lvm_group_marker,
};
