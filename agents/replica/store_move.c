/*
 * store_move.c - a replica goes to another volume of its site.
 *
 * Its folder is copied there. The old one keeps the file `moved`, which names the new one: so the volume that
 * the site's replicas have goes on leading to all of them. A folder that has it is none of a replica.
 */
#include "store_impl.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/rc.h"
#include "base/files.h"
#include "base/program.h"
#include "volume/volume.h"

#define MOVED  "moved"
#define LOCK   "store.lock" /* somebody may wait for it */
#define WISHES ".wishes"    /* wish.h: the line looks on the site's own volume alone */

bool store_follow(const char *folder, char out[STORE_PATH])
{
    char path[STORE_PATH + 16];
    struct buf b = BUF_INIT;
    bool moved;

    (void)snprintf(path, sizeof path, "%.*s/" MOVED, STORE_PATH - 1, folder);
    moved = files_read(path, STORE_PATH - 1, &b, NULL) == RC_OK && b.len > 0 && b.data[0] == '/';
    (void)snprintf(out, STORE_PATH, "%.*s", moved ? (int)b.len : 0, moved ? (const char *)b.data : "");
    buf_fini(&b);
    return moved;
}

static int lead(const char *from, const char *to, struct err *e)
{
    char path[STORE_PATH + 16];

    (void)snprintf(path, sizeof path, "%.*s/" MOVED, STORE_PATH - 1, from);
    return files_replace(path, to, strlen(to), 0600, e);
}

/* Who wants the VM says so beside its replica, and is to be heard on the site's own volume. */
static int share_wishes(const char *home, const char *to, struct err *e)
{
    char site[STORE_PATH], there[STORE_PATH + 16], here[STORE_PATH + 16];
    int rc;

    store_site(home, site);
    (void)snprintf(there, sizeof there, "%s/" WISHES, site);
    store_site(to, site);
    (void)snprintf(here, sizeof here, "%s/" WISHES, site);
    if (strcmp(there, here) == 0) {
        return RC_OK;
    }
    rc = files_mkdirs(there, 0700, e);
    if (rc == RC_OK && unlink(here) < 0 && errno != ENOENT) {
        (void)rmdir(here); /* of a time when the site's replicas were on that volume */
    }
    return rc == RC_OK && symlink(there, here) < 0
               ? err_set(e, RC_IO, "cannot make '%s': %s", here, strerror(errno))
               : rc;
}

static int check(const struct store *s, const char *volume, const char *to, struct err *e)
{
    int rc = store_writable(s, e);

    if (rc != RC_OK) {
        return rc;
    }
    if (!volume_is_mounted(volume)) {
        return err_set(e, RC_REFUSED, "no volume for files is mounted at '%.200s' on this host", volume);
    }
    if (strcmp(s->folder, to) == 0) {
        return err_set(e, RC_REFUSED, "the replica of '%s' is on that volume already", s->name);
    }
    if (s->tests > 0) {
        (void)err_set(e, RC_REFUSED, "a copy of '%s' for a test lies upon its replica", s->name);
        err_hint(e, "clusterctl replica test --end %s, or wait until its daily proof has ended", s->name);
        return RC_REFUSED;
    }
    return s->wanted == WANTED_NOT
               ? RC_OK
               : err_set(e, RC_REFUSED, "H1: VM '%s' is on its way to this site", s->name);
}

static int copy(const struct store *s, const char *to, struct err *e)
{
    struct store there = *s;
    char all[STORE_PATH + 8];
    int rc = files_mkdirs(to, STORE_FOLDER_MODE, e);

    (void)snprintf(there.folder, sizeof there.folder, "%s", to);
    (void)snprintf(all, sizeof all, "%s/.", s->folder);
    rc = rc == RC_OK ? lead(to, s->folder, e) : rc; /* until all is there */
    rc = rc == RC_OK ? store_volume_room(&there, store_folder_bytes(s->folder), e) : rc;
    rc =
        rc == RC_OK ? program_run((const char *const[]){"cp", "-a", "--reflink=auto", all, to, NULL}, e) : rc;
    return rc == RC_OK ? program_run((const char *const[]){"sync", "-f", to, NULL}, e) : rc;
}

static void clear(const char *folder)
{
    DIR *d = opendir(folder);
    char path[STORE_PATH + 300];
    const struct dirent *f;

    while (d != NULL && (f = readdir(d)) != NULL) {
        if (strcmp(f->d_name, MOVED) != 0 && strcmp(f->d_name, LOCK) != 0) {
            (void)snprintf(path, sizeof path, "%s/%s", folder, f->d_name);
            (void)unlink(path);
        }
    }
    if (d != NULL) {
        (void)closedir(d);
    }
}

static void drop(const char *to)
{
    static const char *const left[] = {LOCK, MOVED};
    char path[STORE_PATH + 16];

    for (size_t i = 0; i < sizeof left / sizeof left[0]; i++) {
        (void)snprintf(path, sizeof path, "%s/%s", to, left[i]);
        (void)unlink(path);
    }
    (void)rmdir(to);
}

int store_move(struct store *s, const char *volume, const char *home, struct err *e)
{
    char to[STORE_PATH], path[STORE_PATH + 16];
    int rc;

    if (snprintf(to, sizeof to, "%s/replicas/%s/%s", volume, s->site, strrchr(s->folder, '/') + 1) >=
        (int)sizeof s->folder - 256) {
        return err_set(e, RC_BAD_INPUT, "'%.200s…' is too long for replicas", volume);
    }
    rc = check(s, volume, to, e);
    if (rc != RC_OK) {
        return rc;
    }
    rc = copy(s, to, e);
    rc = rc == RC_OK ? share_wishes(home, to, e) : rc;
    if (rc != RC_OK) {
        clear(to);
        if (strcmp(to, home) != 0) { /* that one leads to the replica */
            drop(to);
        }
        return rc;
    }
    /* Whoever comes to the new folder works there from here on; whoever waits for the old one is sent there.
     */
    (void)snprintf(path, sizeof path, "%s/" MOVED, to);
    if (unlink(path) < 0) {
        return err_set(e, RC_IO, "cannot remove '%s': %s", path, strerror(errno));
    }
    rc = lead(s->folder, to, e);
    if (rc == RC_OK && strcmp(home, to) != 0) {
        rc = lead(home, to, e);
    }
    if (rc == RC_OK) {
        clear(s->folder);
    }
    return rc;
}
