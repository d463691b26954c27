#include "store_impl.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/name.h"
#include "common/rc.h"
#include "base/files.h"
#include "base/program.h"

#define UUID_LENGTH 36
#define HOUR_MS     3600000
#define BUSY_MS     2000

void store_site(const char *folder, char out[STORE_PATH])
{
    const char *end = strrchr(folder, '/');

    (void)snprintf(out, STORE_PATH, "%.*s", end != NULL ? (int)(end - folder) : 0, folder);
}

void store_path(const struct store *s, char out[STORE_PATH], const char *fmt, ...)
{
    int n = snprintf(out, STORE_PATH, "%s/", s->folder); /* fits: see place() */
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(out + n, (size_t)(STORE_PATH - n), fmt, ap);
    va_end(ap);
}

void store_image(const struct store *s, const struct layer_disk *d, char out[STORE_PATH])
{
    store_path(s, out, "%s.%u.qcow2", d->name, d->image);
}

bool store_keeps(int64_t before_ms, int64_t time_ms)
{
    return before_ms / HOUR_MS != time_ms / HOUR_MS; /* a clock that was set back stops nothing */
}

int store_writable(const struct store *s, struct err *e)
{
    if (s->lock < 0) {
        return err_set(e, RC_REFUSED, "the replica was opened to be read only");
    }
    if (s->has->lost) {
        return err_set(e, RC_IO, "'%s' could not be read again after an error", s->folder);
    }
    if (s->state != STORE_RECEIVING) {
        return err_set(e, RC_REFUSED, "the replica of '%s' was taken over: the VM is this site's own now",
                       s->name);
    }
    return RC_OK;
}

/* ---- points ---- */

struct layer *store_unfinished(const struct store *s)
{
    struct layer *top = s->has->layers > 0 ? s->has->layer[s->has->layers - 1] : NULL;

    return top != NULL && top->at.point == 0 ? top : NULL;
}

struct layer *store_layer(const struct store *s, uint64_t point)
{
    for (unsigned i = s->has->layers; i-- > 0;) {
        struct layer *l = s->has->layer[i];

        if (l->at.point != 0 && (point == 0 || l->at.point == point)) {
            return l;
        }
    }
    return NULL;
}

const char *store_xml_at(const struct store *s, const struct layer *l)
{
    const char *xml = NULL;

    for (unsigned i = 0; i < s->has->layers; i++) {
        xml = s->has->layer[i]->xml != NULL ? s->has->layer[i]->xml : xml;
        if (s->has->layer[i] == l) {
            break;
        }
    }
    return xml;
}

static void add_point(struct store *s, const struct store_point *p)
{
    if (s->points == STORE_POINTS_MAX) {
        s->points--;
        memmove(s->point, s->point + 1, s->points * sizeof *s->point);
    }
    s->point[s->points++] = *p;
}

void store_count(struct store *s)
{
    const struct store_has *h = s->has;
    const struct layer *newest = store_layer(s, 0), *unfinished = store_unfinished(s);
    struct store_point last = newest != NULL ? newest->at : (struct store_point){.point = 0};

    s->points = 0;
    s->coming = unfinished != NULL ? unfinished->coming : 0;
    s->parts = unfinished != NULL ? unfinished->parts : 0;
    for (unsigned i = 0; i < h->layers; i++) {
        if (h->layer[i]->at.kept && h->layer[i] != newest) {
            add_point(s, &h->layer[i]->at);
        }
    }
    for (unsigned i = 0; i < h->waitings; i++) {
        const struct waiting *w = &h->waiting[i];

        if (w->last && last.kept) {
            add_point(s, &last);
        }
        last = w->last ? (struct store_point){w->point, w->time_ms, w->quiesced, false} : last;
        s->coming = w->last ? 0 : w->point;
        s->parts = w->last ? 0 : w->part + 1;
    }
    s->newest = last.point;
    if (h->own != NULL) { /* there is no way back to another one */
        s->points = 0;
        last = h->own->at;
    }
    if (last.point != 0) {
        add_point(s, &last);
    }
}

/* ---- what waits ---- */

static bool is_applied(const struct store *s, const struct waiting *w)
{
    const struct layer *newest = store_layer(s, 0), *unfinished = store_unfinished(s);

    return (newest != NULL && w->point <= newest->at.point) ||
           (unfinished != NULL && (w->point < unfinished->coming ||
                                   (w->point == unfinished->coming && w->part < unfinished->parts)));
}

static bool read_head(const struct store *s, const char *name, struct waiting *w)
{
    static struct delta_head head;
    struct delta_reader *r = NULL;
    char path[STORE_PATH];
    bool sound = false;
    int fd;

    store_path(s, path, "%s", name);
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd >= 0 && delta_open(&r, fd, &head, NULL) == RC_OK) {
        sound = head.point == w->point && head.part == w->part;
        w->base = head.base;
        w->last = head.last;
        w->quiesced = head.quiesced;
        w->time_ms = head.time_ms;
        delta_close(r);
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    return sound;
}

static int in_order(const void *a, const void *b)
{
    const struct waiting *x = a, *y = b;

    return x->point != y->point ? (x->point > y->point) - (x->point < y->point)
                                : (x->part > y->part) - (x->part < y->part);
}

static int list_waiting(struct store *s, struct err *e)
{
    struct store_has *h = s->has;
    DIR *d = opendir(s->folder);
    const struct dirent *f;

    if (d == NULL) {
        return err_set(e, RC_IO, "cannot read '%s': %s", s->folder, strerror(errno));
    }
    while ((f = readdir(d)) != NULL && h->waitings < STORE_WAITING_MAX) {
        struct waiting w = {.point = 0};
        int end = 0;

        if (sscanf(f->d_name, "%" SCNu64 ".%" SCNu32 ".%" SCNu64 ".delta%n", &w.point, &w.part, &w.bytes,
                   &end) == 3 &&
            end > 0 && f->d_name[end] == '\0' && !is_applied(s, &w) && read_head(s, f->d_name, &w)) {
            h->waiting[h->waitings++] = w;
        }
    }
    (void)closedir(d);
    qsort(h->waiting, h->waitings, sizeof *h->waiting, in_order);
    return RC_OK;
}

/* ---- files that nothing needs ---- */

static bool has_image(const struct layer *l, const char *disk, uint32_t image)
{
    const struct layer_disk *d = layer_find(l, disk);

    return d != NULL && d->image == image;
}

static bool is_needed(const struct store *s, const char *name)
{
    const struct store_has *h = s->has;
    struct waiting w = {.point = 0};
    char disk[32];
    uint32_t image;
    int end = 0;

    if (sscanf(name, "%31[^.].%" SCNu32 ".qcow2%n", disk, &image, &end) == 2 && end > 0 && !name[end]) {
        for (unsigned i = 0; i < h->layers; i++) {
            if (has_image(h->layer[i], disk, image)) {
                return true;
            }
        }
        return has_image(h->own, disk, image);
    }
    end = 0;
    if (sscanf(name, "%" SCNu64 ".%" SCNu32 ".%*u.delta%n", &w.point, &w.part, &end) == 2 && end > 0) {
        return !is_applied(s, &w);
    }
    end = 0;
    if (sscanf(name, "%" SCNu64 ".%" SCNu32 ".part%n", &w.point, &w.part, &end) == 2 && end > 0) {
        return w.point > s->newest && s->state == STORE_RECEIVING;
    }
    if (sscanf(name, "memory.%" SCNu64, &w.point) == 1) {
        return w.point == s->wish;
    }
    return true;
}

void store_sweep(struct store *s)
{
    DIR *d = opendir(s->folder);
    const struct dirent *f;
    char path[STORE_PATH];

    while (d != NULL && (f = readdir(d)) != NULL) {
        if (!is_needed(s, f->d_name)) {
            store_path(s, path, "%s", f->d_name);
            (void)unlink(path); /* else the next sweep does */
        }
    }
    if (d != NULL) {
        (void)closedir(d);
    }
}

/* ---- opening ---- */

/* …/SITE/NAME-UUID */
static int place(struct store *s, const char *folder, struct err *e)
{
    const char *name = strrchr(folder, '/'), *site = name;
    size_t len = name != NULL ? strlen(name + 1) : 0;

    memset(s, 0, sizeof *s);
    s->lock = -1;
    while (site != NULL && site > folder && site[-1] != '/') {
        site--;
    }
    if (folder[0] != '/' || len < UUID_LENGTH + 2 || name[len - UUID_LENGTH] != '-' || site == folder ||
        strlen(folder) >= sizeof s->folder - 256 ||
        snprintf(s->name, sizeof s->name, "%.*s", (int)(len - UUID_LENGTH - 1), name + 1) >=
            (int)sizeof s->name ||
        !name_valid(s->name)) {
        return err_set(e, RC_BAD_INPUT, "'%.200s' is no folder of a replica: it ends with SITE/NAME-UUID",
                       folder);
    }
    if (snprintf(s->site, sizeof s->site, "%.*s", (int)(name - site), site) >= (int)sizeof s->site ||
        !name_valid(s->site)) {
        s->site[0] = '\0'; /* of a backup: any folder */
    }
    memcpy(s->folder, folder, strlen(folder) + 1);
    memcpy(s->uuid, name + 1 + len - UUID_LENGTH, UUID_LENGTH + 1);
    s->has = calloc(1, sizeof *s->has);
    return s->has != NULL ? RC_OK : err_set(e, RC_NO_MEMORY, "there is no memory left");
}

static int read_folder(struct store *s, struct err *e)
{
    int rc = store_load(s, e);

    rc = rc == RC_OK ? list_waiting(s, e) : rc;
    if (rc == RC_OK) {
        store_count(s);
    }
    return rc;
}

/*
 * The programs that work on images have the lock as well. So whoever comes after a process that was killed
 * finds it free only once they have ended.
 */
static int take_lock(struct store *s, struct err *e)
{
    int fd = lock_take(s->folder, "store", BUSY_MS, e);

    if (fd >= 0) {
        s->lock = fd;
        (void)fcntl(fd, F_SETFD, 0); /* qemu-nbd */
        program_hold(fd);            /* qemu-img */
    }
    return fd >= 0 ? RC_OK : fd;
}

int store_open(struct store *s, const char *folder, bool make, struct err *e)
{
    char there[STORE_PATH];
    int rc = place(s, folder, e);

    if (rc == RC_OK && store_follow(folder, there)) {
        store_close(s);
        return store_open(s, there, make, e);
    }

    if (rc == RC_OK && !make && access(folder, F_OK) < 0) {
        rc = err_set(e, RC_NOT_FOUND, "there is no replica of '%s' from site '%s' here", s->name, s->site);
    }
    rc = rc == RC_OK ? files_mkdirs(folder, STORE_FOLDER_MODE, e) : rc;
    rc = rc == RC_OK ? take_lock(s, e) : rc;
    if (rc == RC_OK && store_follow(folder, there)) { /* it has moved while we waited */
        store_close(s);
        return store_open(s, there, make, e);
    }
    rc = rc == RC_OK ? read_folder(s, e) : rc;
    if (rc == RC_NOT_FOUND && make) {
        rc = store_save(s, e);
        rc = rc == RC_OK ? files_sync_folder(folder, e) : rc;
    }
    if (rc != RC_OK) {
        store_close(s);
    }
    return rc;
}

int store_look(struct store *s, const char *folder, struct err *e)
{
    char there[STORE_PATH];
    int rc = place(s, store_follow(folder, there) ? there : folder, e);

    rc = rc == RC_OK ? read_folder(s, e) : rc;
    if (rc != RC_OK) {
        store_close(s);
    }
    return rc;
}

void store_close(struct store *s)
{
    for (unsigned i = 0; s->has != NULL && i < s->has->layers; i++) {
        layer_free(s->has->layer[i]);
    }
    if (s->has != NULL) {
        layer_free(s->has->own);
    }
    free(s->has);
    s->has = NULL;
    if (s->lock >= 0) {
        program_hold(-1);
        (void)close(s->lock);
    }
    s->lock = -1;
}
