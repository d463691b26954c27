/*
 * store_move.c - moves a replica to another volume.
 *
 * A move copies the replica's directory to the other volume. The old directory keeps only a file named
 * `moved`, which holds the new path, and the lock file, for which a process might be waiting. Lookups, which
 * start on the volume configured for the site's replicas, thus still find every replica. A directory that
 * contains `moved` is not a replica.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"
#include "base/program.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "replica/store/store_impl.h"
#include "volume/volume.h"

#define MOVED  "moved"
#define WISHES ".wishes" /* the directory of failover requests (failover_request.h) */

bool store_find_moved_dir(const char *old_dir, char new_dir[STORE_PATH])
{
    char path[STORE_PATH + 16];
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    bool moved;

    (void)snprintf(path, sizeof path, "%.*s/" MOVED, STORE_PATH - 1, old_dir);
    moved = files_read(path, STORE_PATH - 1, &b, NULL) == RC_OK && b.len > 0 && b.data[0] == '/';
    (void)snprintf(new_dir, STORE_PATH, "%.*s", moved ? (int)b.len : 0, moved ? (const char *)b.data : "");
    return moved;
}

static int write_new_location_file(const char *old_dir, const char *new_dir, struct err *e)
{
    char path[STORE_PATH + 16];

    (void)snprintf(path, sizeof path, "%.*s/" MOVED, STORE_PATH - 1, old_dir);
    return files_replace(path, new_dir, strlen(new_dir), 0600, e);
}

/* Makes the failover request directory on the new volume a symlink to the one on the volume configured for
 * the site's replicas. The failover command writes its request next to the replica, but the replication
 * daemon polls only the configured volume. */
static int link_failover_requests_dir(const char *configured_replica_dir, const char *new_replica_dir,
                                      struct err *e)
{
    char site[STORE_PATH], there[STORE_PATH + 16], here[STORE_PATH + 16];
    int rc;

    store_site_dir(configured_replica_dir, site);
    (void)snprintf(there, sizeof there, "%s/" WISHES, site);
    store_site_dir(new_replica_dir, site);
    (void)snprintf(here, sizeof here, "%s/" WISHES, site);
    if (strcmp(there, here) == 0) {
        return RC_OK;
    }
    rc = files_mkdirs(there, 0700, e);
    if (rc == RC_OK && unlink(here) < 0 && errno != ENOENT) {
        (void)rmdir(here); /* it is a real directory if replicas were once configured here */
    }
    return rc == RC_OK && symlink(there, here) < 0
               ? err_set(e, RC_IO, "cannot create '%s': %s", here, strerror(errno))
               : rc;
}

static int check_replica_can_move(const struct store *s, const char *volume, const char *new_replica_dir,
                                  struct err *e)
{
    int rc = store_check_writable(s, e);

    if (rc != RC_OK) {
        return rc;
    }
    if (store_is_on_devices(s)) {
        return err_set(e, RC_REFUSED, "a replica on LVM or Ceph cannot be moved");
    }
    if (!volume_is_mounted(volume)) {
        return err_set(e, RC_REFUSED, "no directory volume is mounted at '%.200s' on this host", volume);
    }
    if (strcmp(s->folder, new_replica_dir) == 0) {
        return err_set(e, RC_REFUSED, "the replica of VM '%s' is already on the target volume", s->name);
    }
    return store_check_not_in_use(s, e);
}

static int copy_replica_directory(const struct store *s, const char *to, struct err *e)
{
    struct store there = *s;
    char all[STORE_PATH + 8];
    int rc = files_mkdirs(to, STORE_FOLDER_MODE, e);

    (void)snprintf(there.folder, sizeof there.folder, "%s", to);
    (void)snprintf(all, sizeof all, "%s/.", s->folder);
    /* Until the copy is complete, a `moved` file in `to` redirects to the old directory. */
    rc = rc == RC_OK ? write_new_location_file(to, s->folder, e) : rc;
    rc = rc == RC_OK ? store_check_volume_space(&there, store_dir_bytes(s->folder), e) : rc;
    rc =
        rc == RC_OK ? program_run((const char *const[]){"cp", "-a", "--reflink=auto", all, to, NULL}, e) : rc;
    return rc == RC_OK ? program_run((const char *const[]){"sync", "-f", to, NULL}, e) : rc;
}

static void delete_replica_data_files(const char *folder)
{
    AUTO_CLOSEDIR DIR *d = opendir(folder);
    char path[STORE_PATH + 300];
    const struct dirent *f;

    while (d != NULL && (f = readdir(d)) != NULL) {
        if (strcmp(f->d_name, MOVED) != 0 && strcmp(f->d_name, STORE_LOCK_FILE) != 0) {
            (void)snprintf(path, sizeof path, "%s/%s", folder, f->d_name);
            (void)unlink(path);
        }
    }
}

static void remove_emptied_replica_dir(const char *dir)
{
    static const char *const left[] = {STORE_LOCK_FILE, MOVED};
    char path[STORE_PATH + 16];

    for (size_t i = 0; i < sizeof left / sizeof left[0]; i++) {
        (void)snprintf(path, sizeof path, "%s/%s", dir, left[i]);
        (void)unlink(path);
    }
    (void)rmdir(dir);
}

int store_move_to_volume(struct store *s, const char *volume_path, const char *configured_replica_dir,
                         struct err *e)
{
    char to[STORE_PATH], path[STORE_PATH + 16];
    int rc;

    if (snprintf(to, sizeof to, "%s/replicas/%s/%s", volume_path, s->site, strrchr(s->folder, '/') + 1) >=
        (int)sizeof s->folder - 256) {
        return err_set(e, RC_BAD_INPUT, "volume path '%.200s…' is too long to hold replicas", volume_path);
    }
    rc = check_replica_can_move(s, volume_path, to, e);
    if (rc != RC_OK) {
        return rc;
    }
    rc = copy_replica_directory(s, to, e);
    rc = rc == RC_OK ? link_failover_requests_dir(configured_replica_dir, to, e) : rc;
    if (rc != RC_OK) {
        delete_replica_data_files(to);
        if (strcmp(to, configured_replica_dir) !=
            0) { /* lookups start in `configured_replica_dir`, so its `moved` file must stay */
            remove_emptied_replica_dir(to);
        }
        return rc;
    }
    /* Activate the new directory, then redirect the processes that open the old one or wait for its lock. */
    (void)snprintf(path, sizeof path, "%s/" MOVED, to);
    if (unlink(path) < 0) {
        return err_set(e, RC_IO, "cannot remove '%s': %s", path, strerror(errno));
    }
    rc = write_new_location_file(s->folder, to, e);
    if (rc == RC_OK && strcmp(configured_replica_dir, to) != 0) {
        rc = write_new_location_file(configured_replica_dir, to, e);
    }
    if (rc == RC_OK) {
        delete_replica_data_files(s->folder);
    }
    return rc;
}
