/* store_room.c - what a site may fill, and what its volume has left for the VMs that write there. */
#include "store_impl.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "common/rc.h"
#include "base/ocf.h"
#include "volume/volume.h"

#define MIB(bytes) ((uint64_t)(bytes) >> 20)
/* Thousands of replicas have many files: they are counted for a hundredth of the time at most. */
#define PART_OF_TIME 100
#define LEAST_MS     5000

static uint64_t size_of_folder(int at, const char *name)
{
    int fd = openat(at, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    DIR *d = fd >= 0 ? fdopendir(fd) : NULL;
    const struct dirent *f;
    uint64_t sum = 0;
    struct stat st;

    while (d != NULL && (f = readdir(d)) != NULL) {
        if (fstatat(fd, f->d_name, &st, AT_SYMLINK_NOFOLLOW) < 0 || strcmp(f->d_name, ".") == 0 ||
            strcmp(f->d_name, "..") == 0) {
            continue;
        }
        sum += S_ISDIR(st.st_mode) ? size_of_folder(fd, f->d_name) : (uint64_t)st.st_blocks * 512;
    }
    if (d != NULL) {
        (void)closedir(d);
    }
    return sum;
}

uint64_t store_folder_bytes(const char *folder)
{
    return size_of_folder(AT_FDCWD, folder);
}

/* What all replicas of the site take, as it was a little while ago. */
static uint64_t site_takes(const struct store *s, uint64_t more)
{
    static char counted[STORE_PATH];
    static uint64_t takes;
    static long next_ms;
    char site[STORE_PATH];
    long now = ocf_now_ms();

    store_site(s->folder, site);
    if (strcmp(site, counted) != 0 || now >= next_ms) {
        takes = store_folder_bytes(site);
        (void)snprintf(counted, sizeof counted, "%s", site);
        next_ms = ocf_now_ms();
        next_ms += LEAST_MS + (next_ms - now) * PART_OF_TIME;
    }
    takes += more;
    return takes - more;
}

int store_volume_room(const struct store *s, uint64_t bytes, struct err *e)
{
    struct statvfs fs;
    uint64_t left;

    if (statvfs(s->folder, &fs) < 0) {
        return err_set(e, RC_IO, "'%s': %s", s->folder, strerror(errno));
    }
    left = (uint64_t)fs.f_bavail * fs.f_frsize;
    if (left >= bytes + VOLUME_RESERVE) {
        return RC_OK;
    }
    if (s->each) {
        (void)err_set(e, RC_REFUSED,
                      "the target '%.160s' is full: the next part of the backup needs %" PRIu64
                      " MiB, %" PRIu64 " MiB are free, and %llu MiB must stay free",
                      s->folder, MIB(bytes) + 1, MIB(left), VOLUME_RESERVE >> 20);
        err_hint(e, "free some space and repeat the command; it continues where it stopped");
        return RC_REFUSED;
    }
    (void)err_set(e, RC_REFUSED,
                  "the volume of its replica is full: %" PRIu64 " MiB are needed, and %" PRIu64
                  " MiB are free, of which %llu stay for the VMs there",
                  MIB(bytes) + 1, MIB(left), VOLUME_RESERVE >> 20);
    err_hint(e, "make room in '%.160s', or keep fewer recovery points", s->folder);
    return RC_REFUSED;
}

int store_room(const struct store *s, uint64_t bytes, struct err *e)
{
    uint64_t takes = s->limit != 0 ? site_takes(s, bytes) : 0;

    if (s->limit != 0 && (bytes > s->limit || takes > s->limit - bytes)) {
        (void)err_set(e, RC_REFUSED,
                      "the replicas of site '%s' take %" PRIu64 " MiB, %" PRIu64
                      " MiB more are needed, and %" PRIu64 " MiB are their share",
                      s->site, MIB(takes), MIB(bytes) + 1, MIB(s->limit));
        err_hint(e, "give the site a larger share there, or keep fewer recovery points");
        return RC_REFUSED;
    }
    return store_volume_room(s, bytes, e);
}
