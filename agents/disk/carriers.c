#include "disk/carriers.h"

#include <dirent.h>
#include <errno.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "common/rc.h"
#include "disk/image.h"
#include "volume/mounts.h"

#define FDS 16

/* nftw() has no argument for its function. */
static struct {
    struct carrier *v;
    size_t n;
    char unread[PATH_MAX];
} all;

static struct carrier *find(dev_t dev, ino_t ino)
{
    for (size_t i = 0; i < all.n; i++) {
        if (all.v[i].dev == dev && all.v[i].ino == ino) {
            return &all.v[i];
        }
    }
    return NULL;
}

static void note(const char *path, const struct stat *image, const char *below)
{
    struct stat st;
    struct carrier *c = *below && stat(below, &st) == 0 ? find(st.st_dev, st.st_ino) : NULL;
    const struct carrier *above = c != NULL ? find(image->st_dev, image->st_ino) : NULL;

    if (above != NULL && above != c) {
        c->on = (size_t)(above - all.v) + 1;
    } else if (c != NULL && above == NULL) {
        (void)snprintf(c->above, sizeof c->above, "%s", path);
    }
}

static int look(const char *path, const struct stat *st, int kind, struct FTW *at)
{
    struct image_below b;

    (void)at;
    if (kind == FTW_DNR || kind == FTW_NS) {
        (void)snprintf(all.unread, sizeof all.unread, "%s", path);
    }
    if (kind != FTW_F || !S_ISREG(st->st_mode) || st->st_size < 512) {
        return 0;
    }
    if (image_read(path, "qcow2", &b) != RC_OK) {
        if (errno != ENOENT) {
            (void)snprintf(all.unread, sizeof all.unread, "%s", path);
        }
        return 0;
    }
    note(path, st, b.backing);
    note(path, st, b.data);
    return 0;
}

int carriers_look(struct carrier *v, size_t n, const char *volume_dir, struct err *e)
{
    DIR *dir = opendir(volume_dir);
    char volume[PATH_MAX];

    all.v = v;
    all.n = n;
    all.unread[0] = '\0';
    if (dir == NULL) {
        return err_set(e, RC_IO, "cannot read '%s': %s", volume_dir, strerror(errno));
    }
    for (const struct dirent *d = readdir(dir); d != NULL; d = readdir(dir)) {
        if (d->d_name[0] != '.' &&
            snprintf(volume, sizeof volume, "%s/%s", volume_dir, d->d_name) < (int)sizeof volume &&
            mounts_at(volume) == 1 && nftw(volume, look, FDS, FTW_PHYS | FTW_MOUNT) != 0) {
            (void)snprintf(all.unread, sizeof all.unread, "%s", volume);
        }
    }
    (void)closedir(dir);
    return all.unread[0] == '\0' ? RC_OK : err_set(e, RC_IO, "cannot read '%s'", all.unread);
}
