#include "volume/arrivals.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/buf.h"
#include "common/rc.h"
#include "base/files.h"

#define HOLDS    "/run/clusterd/arrivals" /* has a file "NONCE CLUSTER ROOT" for each volume that is held */
#define NOT_READ UINT64_MAX

struct hold {
    uint64_t nonce;
    char cluster[33], root[PATH_MAX];
};

static void hold_path(const char *volume, char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, HOLDS "/%.64s.hold", volume);
}

static int hold_write(const struct volume_id *v, uint64_t nonce, struct err *e)
{
    char path[PATH_MAX], text[PATH_MAX];
    int len =
        snprintf(text, sizeof text, "%llu %.32s %.4000s", (unsigned long long)nonce, v->cluster, v->root);
    int rc = files_mkdirs(HOLDS, 0755, e);

    hold_path(v->volume, path);
    return rc == RC_OK ? files_replace(path, text, (size_t)len, 0600, e) : rc;
}

/* RC_NOT_FOUND: the volume is not held. */
static int hold_read(const char *volume, struct hold *h, struct err *e)
{
    char path[PATH_MAX];
    struct buf b = BUF_INIT;
    int rc;

    hold_path(volume, path);
    rc = files_read(path, PATH_MAX, &b, e);
    if (rc == RC_OK) {
        char *rest;

        h->nonce = strtoull((const char *)b.data, &rest, 10);
        if (sscanf(rest, " %32s %4000[^\n]", h->cluster, h->root) != 2) {
            rc = err_set(e, RC_IO, "'%s' is damaged", path);
        }
    }
    buf_fini(&b);
    return rc;
}

int arrivals_hold(const struct volume_id *v, struct err *e)
{
    return hold_write(v, NOT_READ, e);
}

void arrivals_note_nonce(const struct volume_id *v, uint64_t nonce)
{
    struct hold h;

    if (hold_read(v->volume, &h, NULL) == RC_OK && h.nonce == NOT_READ) {
        (void)hold_write(v, nonce, NULL); /* otherwise the next read tries again */
    }
}

void arrivals_release(const struct volume_id *v)
{
    char path[PATH_MAX];

    hold_path(v->volume, path);
    (void)unlink(path);
}

static int check_volume(const char *volume, const char *xml, struct err *e)
{
    char below[PATH_MAX + 1];
    struct hold h;
    const struct volume_id v = {h.root, h.cluster, volume};
    uint64_t nonce;
    int rc = hold_read(volume, &h, e);

    if (rc != RC_OK) {
        return rc == RC_NOT_FOUND ? RC_OK : rc;
    }
    (void)snprintf(below, sizeof below, "%s/", h.root);
    if (strstr(xml, below) == NULL) {
        return RC_OK;
    }
    rc = nonce_read(&v, &nonce, e);
    if (rc == RC_OK && nonce <= h.nonce) {
        return err_set(e, RC_REFUSED, "volume '%s' is not verified on this node since it was mounted (D9)",
                       volume);
    }
    return rc;
}

int arrivals_check(const char *xml, struct err *e)
{
    DIR *dir = opendir(HOLDS);
    int rc = RC_OK;

    if (dir == NULL) {
        return errno == ENOENT ? RC_OK : err_set(e, RC_IO, "cannot read '%s': %s", HOLDS, strerror(errno));
    }
    for (const struct dirent *d; rc == RC_OK && (d = readdir(dir)) != NULL;) {
        const char *dot = strrchr(d->d_name, '.');
        char volume[NAME_SIZE];

        if (dot != NULL && strcmp(dot, ".hold") == 0) {
            (void)snprintf(volume, sizeof volume, "%.*s", (int)(dot - d->d_name), d->d_name);
            rc = check_volume(volume, xml, e);
        }
    }
    (void)closedir(dir);
    return rc;
}
