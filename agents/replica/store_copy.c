/* store_copy.c - images that a VM writes: for a test (H3), or for good (H2). The points below stay. */
#include "store_impl.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/rc.h"
#include "base/files.h"
#include "volume/imagelock.h"

static int find_point(const struct store *s, uint64_t point, struct layer **l, struct err *e)
{
    char have[300] = "";
    size_t n = 0;

    *l = store_layer(s, point);
    if (*l != NULL && (point == 0 || (*l)->at.kept || point == s->newest)) {
        return RC_OK;
    }
    if (s->points == 0) {
        return err_set(e, RC_NOT_FOUND, "the replica of '%s' has no whole point yet", s->name);
    }
    for (unsigned i = s->points; i-- > 0 && n < sizeof have - 24;) {
        n += (size_t)snprintf(have + n, sizeof have - n, " %" PRIu64, s->point[i].point);
    }
    (void)err_set(e, RC_NOT_FOUND, "the replica of '%s' has no point %" PRIu64, s->name, point);
    err_hint(e, "it has%.200s", have);
    return RC_NOT_FOUND;
}

int store_images(struct store *s, uint64_t point, struct placed_disk *to, unsigned *disks, const char **xml,
                 struct err *e)
{
    struct layer *l = s->has->own;
    int rc = RC_OK;

    if (l == NULL && s->lock < 0 && s->has->waitings > 0) {
        return err_set(e, RC_REFUSED,
                       "its newest changes are not in its images yet, and nothing can be written");
    }
    if (l == NULL) {
        rc = store_flush(s, e);
        rc = rc == RC_OK ? find_point(s, point, &l, e) : rc;
    }
    if (rc != RC_OK) {
        return rc;
    }
    for (unsigned i = 0; i < l->disks; i++) {
        to[i].name = l->disk[i].name;
        store_image(s, &l->disk[i], to[i].path);
    }
    *disks = l->disks;
    *xml = l == s->has->own ? l->xml : store_xml_at(s, l);
    return *xml != NULL ? RC_OK : err_set(e, RC_NOT_FOUND, "it has no definition of the VM");
}

/* ---- copies for a test ---- */

static void test_image(const char *folder, const char *disk, char path[STORE_PATH])
{
    (void)snprintf(path, STORE_PATH, "%s/%s.qcow2", folder, disk);
}

static int make_copies(const struct store *s, const struct layer *l, const char *folder, char **xml,
                       struct err *e)
{
    struct placed_disk *to = calloc(DELTA_DISKS_MAX, sizeof *to);
    const char *from = store_xml_at(s, l);
    char below[STORE_PATH];
    int rc;

    if (to == NULL) {
        return err_set(e, RC_NO_MEMORY, "there is no memory left");
    }
    rc = files_mkdirs(folder, STORE_FOLDER_MODE, e);
    for (unsigned i = 0; i < l->disks && rc == RC_OK; i++) {
        to[i].name = l->disk[i].name;
        test_image(folder, to[i].name, to[i].path);
        store_image(s, &l->disk[i], below);
        rc = image_make(to[i].path, l->disk[i].size, below, e);
    }
    rc = rc == RC_OK ? store_definition(from, to, l->disks, xml, e) : rc;
    free(to);
    return rc;
}

static int find_test(const struct store *s, const char *folder)
{
    for (unsigned i = 0; i < s->tests; i++) {
        if (strcmp(s->has->test[i].folder, folder) == 0) {
            return (int)i;
        }
    }
    return -1;
}

int store_test(struct store *s, uint64_t point, const char *folder, char **xml, struct err *e)
{
    struct test_copy *t = &s->has->test[s->tests];
    int rc = store_writable(s, e);
    struct layer *l = NULL;

    rc = rc == RC_OK ? store_flush(s, e) : rc;
    rc = rc == RC_OK ? find_point(s, point, &l, e) : rc;
    if (rc == RC_OK && (folder[0] != '/' || strlen(folder) >= STORE_PATH - 64)) {
        rc = err_set(e, RC_BAD_INPUT, "'%.200s' is no folder for a test", folder);
    }
    if (rc == RC_OK && (s->tests == STORE_TESTS_MAX || find_test(s, folder) >= 0)) {
        rc = err_set(e, RC_REFUSED,
                     find_test(s, folder) >= 0 ? "its replica is being tested already"
                                               : "as many tests of its replica run as there may be");
        err_hint(e, "end that first: clusterctl replica test --end %s", s->name);
    }
    if (rc != RC_OK) {
        return rc;
    }
    /* From here on what lies below is not changed: said before there is anything above. */
    t->point = l->at.point;
    memcpy(t->folder, folder, strlen(folder) + 1);
    s->tests++;
    rc = store_save(s, e);
    rc = rc == RC_OK ? make_copies(s, l, folder, xml, e) : rc;
    if (rc != RC_OK) {
        (void)store_test_end(s, folder, NULL);
    }
    return rc;
}

static int remove_copies(const struct layer *l, const char *folder, struct err *e)
{
    char path[STORE_PATH];

    for (unsigned i = 0; i < l->disks; i++) {
        test_image(folder, l->disk[i].name, path);
        if (imagelock_is_written(path) == 1) {
            (void)err_set(e, RC_BUSY, "the test copy still runs: it writes '%s'", path);
            err_hint(e, "stop it first");
            return RC_BUSY;
        }
    }
    for (unsigned i = 0; i < l->disks; i++) {
        test_image(folder, l->disk[i].name, path);
        if (unlink(path) < 0 && errno != ENOENT) {
            return err_set(e, RC_IO, "cannot remove '%s': %s", path, strerror(errno));
        }
    }
    (void)rmdir(folder); /* others may have put something there */
    return RC_OK;
}

int store_test_end(struct store *s, const char *folder, struct err *e)
{
    int i = find_test(s, folder), rc;
    struct test_copy *t = s->has->test + (i >= 0 ? i : 0);
    const struct layer *l = i >= 0 ? store_layer(s, t->point) : NULL;

    if (s->lock < 0) {
        return store_writable(s, e);
    }
    rc = l != NULL ? remove_copies(l, folder, e) : RC_OK;
    if (rc != RC_OK || i < 0) {
        return rc;
    }
    s->tests--;
    memmove(t, t + 1, (s->tests - (unsigned)i) * sizeof *t);
    return store_save(s, e);
}

/* ---- for good ---- */

static int make_own(struct store *s, const struct layer *l, struct err *e)
{
    struct layer *own = calloc(1, sizeof *own);
    char path[STORE_PATH], below[64];
    const char *xml = store_xml_at(s, l);
    int rc = RC_OK;

    if (own == NULL || (xml != NULL && (own->xml = strdup(xml)) == NULL)) {
        layer_free(own);
        return err_set(e, RC_NO_MEMORY, "there is no memory left");
    }
    own->at = l->at;
    own->disks = l->disks;
    for (unsigned i = 0; i < l->disks && rc == RC_OK; i++) {
        own->disk[i] = l->disk[i];
        own->disk[i].below = true;
        own->disk[i].image = s->has->image++;
        store_image(s, &own->disk[i], path);
        (void)snprintf(below, sizeof below, "%s.%u.qcow2", l->disk[i].name, l->disk[i].image);
        rc = image_make(path, l->disk[i].size, below, e);
    }
    if (rc != RC_OK) {
        layer_free(own);
        return rc;
    }
    if (store_unfinished(s) != NULL) { /* what has come of a point that nobody will complete */
        store_drop_layer(s, s->has->layers - 1);
    }
    s->has->own = own;
    s->state = STORE_TAKEN_OVER;
    s->wanted = WANTED_NOT;
    return store_save(s, e); /* from here on nothing is received (H2) */
}

static int own_definition(const struct store *s, char **xml, struct err *e)
{
    const struct layer *own = s->has->own;
    struct placed_disk *to = calloc(DELTA_DISKS_MAX, sizeof *to);
    int rc;

    if (to == NULL) {
        return err_set(e, RC_NO_MEMORY, "there is no memory left");
    }
    for (unsigned i = 0; i < own->disks; i++) {
        to[i].name = own->disk[i].name;
        store_image(s, &own->disk[i], to[i].path);
    }
    rc = store_definition(own->xml, to, own->disks, xml, e);
    free(to);
    return rc;
}

int store_take_over(struct store *s, uint64_t point, char **xml, struct err *e)
{
    struct layer *l = NULL;
    int rc = s->lock >= 0 && !s->has->lost ? RC_OK : store_writable(s, e);

    if (rc == RC_OK && s->has->own != NULL) {
        if (point != 0 && point != s->has->own->at.point) {
            return err_set(e, RC_REFUSED, "the VM '%s' has gone on from point %" PRIu64 " already", s->name,
                           s->has->own->at.point);
        }
        return own_definition(s, xml, e);
    }
    rc = rc == RC_OK ? store_flush(s, e) : rc;
    rc = rc == RC_OK ? find_point(s, point, &l, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    rc = make_own(s, l, e);
    if (rc != RC_OK) {
        store_read_again(s);
        return rc;
    }
    store_count(s);
    store_sweep(s);
    return own_definition(s, xml, e);
}

static int check_off(const struct store *s, const struct layer *own, struct err *e)
{
    char path[STORE_PATH];

    for (unsigned i = 0; i < own->disks; i++) {
        store_image(s, &own->disk[i], path);
        if (imagelock_is_written(path) == 1) {
            (void)err_set(e, RC_BUSY, "the VM '%s' still runs here: it writes '%s'", s->name, path);
            err_hint(e, "stop it, and remove it from this cluster");
            return RC_BUSY;
        }
    }
    return RC_OK;
}

/* Its images become those of a point that is not whole; the points that were set aside go. */
int store_receive_again(struct store *s, struct err *e)
{
    struct store_has *h = s->has;
    struct layer *own = h->own;
    uint64_t highest = 0;
    int rc;

    if (own == NULL || s->lock < 0 || h->lost) {
        return store_writable(s, e);
    }
    rc = check_off(s, own, e);
    if (rc != RC_OK) {
        return rc;
    }
    for (; h->layers > 0 && h->layer[h->layers - 1]->at.point != own->at.point;
         store_drop_layer(s, h->layers - 1)) {
        highest = highest > 0 ? highest : h->layer[h->layers - 1]->at.point;
    }
    own->coming = (highest > 0 ? highest : own->at.point) + 1; /* no number is used twice */
    own->parts = 1;
    own->at = (struct store_point){.point = 0};
    h->layer[h->layers++] = own;
    h->own = NULL;
    s->state = STORE_RECEIVING;
    rc = store_save(s, e);
    if (rc != RC_OK) {
        store_read_again(s);
        return rc;
    }
    store_count(s);
    store_sweep(s);
    return RC_OK;
}
