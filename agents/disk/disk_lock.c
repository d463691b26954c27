#include "disk/disk_lock.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "volume/server.h"
#include "common/hash.h"
#include "common/net_disk.h"
#include "common/rc.h"
#include "volume/disk_id.h"
#include "volume/drbd.h"
#include "volume/lvm.h"

#define STAMP ".stamp"

/* ---- identifying disks ---- */

void disk_locks_add(struct disk_locks *l, const char *disk_id, const char *path)
{
    const struct hash zero = {0, 0};

    if (l->n < DISK_LOCKS_MAX) {
        l->disk[l->n].path = path;
        l->disk[l->n].shared = false;
        l->disk[l->n++].at = (off_t)(hash_bytes(zero, disk_id, strlen(disk_id)).lo >> 2);
    }
}

/* Builds the ID of a network disk from its address, which is the same in every definition. For Ceph
 * without a host, appends the ID of the configured cluster. Returns false if path is not a network disk. */
static bool get_network_disk_id(const char *path, char id[DISK_ID_SIZE])
{
    char cluster[DISK_ID_SIZE - NET_DISK_SIZE] = "";
    struct net_disk d;

    if (!net_disk_parse_name(path, &d)) {
        return false;
    }
    if (d.host[0] == '\0') {
        (void)ceph_cluster_id(CEPH_CONF, cluster, sizeof cluster);
    }
    (void)snprintf(id, DISK_ID_SIZE, "%s%s", path, cluster);
    return true;
}

/* Finds an ID for the disk that is the same on every host, or returns false. This works even for an
 * inactive LVM logical volume. */
static bool get_host_independent_disk_id(const char *path, char id[DISK_ID_SIZE])
{
    struct stat st;
    int rc;

    if (strncmp(path, "/dev/", 5) != 0) {
        return get_network_disk_id(path, id);
    }
    if (stat(path, &st) == 0 && S_ISBLK(st.st_mode)) {
        if (drbd_identify_and_check_if_drbd(st.st_rdev, id, &rc, NULL)) {
            return id[0] != '\0'; /* lock even an outdated DRBD device: the VM might use its peer's data */
        }
        if (disk_id_of_block_device("/sys", st.st_rdev, id)) {
            return true;
        }
    }
    return lvm_disk_id("/sys", path, id, NULL) == RC_OK;
}

void disk_locks_list_for_domain(const struct domain *d, struct disk_locks *out)
{
    char id[DISK_ID_SIZE];

    out->n = 0;
    for (size_t i = 0; i < d->n_disks; i++) {
        const struct domain_disk *k = &d->disks[i];

        if (k->writable && out->n < DISK_LOCKS_MAX && get_host_independent_disk_id(k->source, id)) {
            disk_locks_add(out, id, k->source);
            out->disk[out->n - 1].shared = k->shareable;
        }
    }
}

/* ---- taking locks ---- */

static int fcntl_lock_byte(int fd, int cmd, const struct disk_lock *disk, struct flock *flock_out)
{
    *flock_out = (struct flock){
        .l_type = disk->shared ? F_RDLCK : F_WRLCK, .l_whence = SEEK_SET, .l_start = disk->at, .l_len = 1};
    return fcntl(fd, cmd, flock_out);
}

static int lock_disks_in_own_stamp_file(const struct disk_locks *l, int fd, struct err *e)
{
    struct flock f;

    for (unsigned i = 0; i < l->n; i++) {
        if (fcntl_lock_byte(fd, F_OFD_SETLK, &l->disk[i], &f) < 0) {
            return errno == EAGAIN || errno == EACCES
                       ? err_set(e, RC_BUSY, "disk '%s' is in use by another VM on this host",
                                 l->disk[i].path)
                       : err_set(e, RC_IO, "cannot lock disk '%s': %s", l->disk[i].path, strerror(errno));
        }
    }
    return RC_OK;
}

/* Returns RC_BUSY if the node that owns this stamp file has locked one of the disks. */
static int check_disks_not_locked_by_node(const struct disk_locks *l, const char *directory,
                                          const char *node_stamp_file, struct err *e)
{
    char path[PATH_MAX + NAME_MAX + 1];
    AUTO_CLOSE int fd = -1;
    int rc = RC_OK;
    struct flock f;

    (void)snprintf(path, sizeof path, "%s%s", directory, node_stamp_file);
    fd = files_open_shared(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW, 0);
    for (unsigned i = 0; fd >= 0 && i < l->n && rc == RC_OK; i++) {
        if (fcntl_lock_byte(fd, F_OFD_GETLK, &l->disk[i], &f) == 0 && f.l_type != F_UNLCK) {
            rc = err_set(e, RC_BUSY, "disk '%s' is in use on node '%.*s'", l->disk[i].path,
                         (int)(strlen(node_stamp_file) - strlen(STAMP)), node_stamp_file);
        }
    }
    return rc;
}

/* Returns true if the stamp file's node is in the list; for example, "node1.stamp" is in "node3 node1". */
static bool is_stamp_file_of_listed_node(const char *stamp_file_name, const char *node_names)
{
    size_t len = strlen(stamp_file_name) - strlen(STAMP);

    for (const char *n = node_names; *n != '\0'; n += strcspn(n, " ")) {
        n += strspn(n, " ");
        if (strcspn(n, " ") == len && strncmp(n, stamp_file_name, len) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_stamp_file_name(const char *name)
{
    return g_str_has_suffix(name, STAMP) && strcmp(name, STAMP) != 0;
}

static int check_disks_not_locked_elsewhere(const struct disk_locks *l, const char *own_stamp_path,
                                            const char *powered_off_nodes, struct err *e)
{
    const char *name = strrchr(own_stamp_path, '/') + 1;
    char folder[PATH_MAX];
    struct dirent *entry;
    int rc = RC_OK;
    DIR *d;

    (void)snprintf(folder, sizeof folder, "%.*s", (int)(name - own_stamp_path), own_stamp_path);
    d = opendir(folder);
    if (d == NULL) {
        return err_set(e, RC_IO, "cannot read '%s': %s", folder, strerror(errno));
    }
    while (rc == RC_OK && (entry = readdir(d)) != NULL) {
        if (is_stamp_file_name(entry->d_name) && strcmp(entry->d_name, name) != 0 &&
            !is_stamp_file_of_listed_node(entry->d_name, powered_off_nodes)) {
            rc = check_disks_not_locked_by_node(l, folder, entry->d_name, e);
        }
    }
    (void)closedir(d);
    return rc;
}

int disk_locks_take(const struct disk_locks *l, const char *stamp_path, const char *powered_off_nodes,
                    struct err *e)
{
    int fd = files_open_shared(stamp_path, O_RDWR | O_CLOEXEC | O_NOFOLLOW, 0), rc;

    if (fd < 0) {
        return err_set(e, RC_IO, "cannot open '%s': %s", stamp_path, strerror(errno));
    }
    rc = lock_disks_in_own_stamp_file(l, fd, e);
    if (rc == RC_OK && powered_off_nodes != NULL) {
        rc = check_disks_not_locked_elsewhere(l, stamp_path, powered_off_nodes, e);
    }
    if (rc != RC_OK) {
        (void)close(fd);
        return rc;
    }
    return fd;
}
