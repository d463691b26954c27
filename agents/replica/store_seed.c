/* store_seed.c - a disk that was carried here: the first copy compares it, and sends what differs. */
#include "store_impl.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/rc.h"
#include "disk/image.h"
#include "base/program.h"

/* What lies below an image, or beside it, may be any file of this host (H3). */
static int find_format(const char *file, const char **format, struct err *e)
{
    struct image_below below;
    struct qcow2 q;

    *format = qcow2_read(file, &q, NULL) == RC_OK ? "qcow2" : "raw";
    if (strcmp(*format, "qcow2") == 0 && (image_read(file, *format, &below) != 0 || !below.whole)) {
        (void)err_set(e, RC_REFUSED, "'%s' is an image that needs another file", file);
        err_hint(e, "qemu-img convert -O qcow2 makes one file of them, where they come from");
        return RC_REFUSED;
    }
    return RC_OK;
}

static int copy_image(const struct store *s, const char *file, const char *path, struct err *e)
{
    const char *format = NULL;
    struct stat st;
    int rc = find_format(file, &format, e);

    if (rc == RC_OK && stat(file, &st) < 0) {
        rc = err_set(e, RC_NOT_FOUND, "'%s': %s", file, strerror(errno));
    }
    rc = rc == RC_OK ? store_room(s, (uint64_t)st.st_blocks * 512, e) : rc;
    return rc != RC_OK ? rc
                       : program_run((const char *const[]){"qemu-img", "convert", "-q", "-f", format, "-O",
                                                           "qcow2", file, path, NULL},
                                     e);
}

/* The layer of a point that is not whole yet; it begins here, if nothing has come. */
static struct layer *unfinished(const struct store *s)
{
    struct layer *l = store_unfinished(s);

    if (l == NULL && (l = calloc(1, sizeof *l)) != NULL) {
        s->has->layer[s->has->layers++] = l;
    }
    return l;
}

static int put_disk(struct store *s, const char *name, uint32_t image, uint64_t size, struct err *e)
{
    struct layer *l = unfinished(s);
    unsigned i = 0;

    while (l != NULL && i < l->disks && strcmp(l->disk[i].name, name) != 0) {
        i++;
    }
    if (l == NULL || i == DELTA_DISKS_MAX) {
        return err_set(e, RC_NO_MEMORY, "there is no room for another disk");
    }
    l->disks += i == l->disks;
    l->disk[i] = (struct layer_disk){.size = size, .image = image};
    (void)snprintf(l->disk[i].name, sizeof l->disk[i].name, "%s", name);
    l->coming++; /* what is on its way builds upon something else: it does not fit any more */
    l->parts = 1;
    return store_save(s, e);
}

bool store_has_disk(const struct store *s, const char *disk)
{
    return layer_find(store_unfinished(s), disk) != NULL || layer_find(store_layer(s, 0), disk) != NULL;
}

int store_seed(struct store *s, const char *disk, const char *file, struct err *e)
{
    struct layer_disk to = {.size = 0};
    char path[STORE_PATH];
    struct qcow2 q;
    int rc = store_writable(s, e);

    if (rc == RC_OK && s->newest != 0) {
        rc =
            err_set(e, RC_REFUSED, "the replica of '%s' is whole: what changes is all that is sent", s->name);
    }
    if (rc == RC_OK && (!store_is_disk(disk) || strlen(disk) >= sizeof to.name)) {
        rc = err_set(e, RC_BAD_INPUT, "'%.40s' is no disk's name, such as vda", disk);
    }
    rc = rc == RC_OK ? store_flush(s, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    to.image = s->has->image++;
    (void)snprintf(to.name, sizeof to.name, "%s", disk);
    store_image(s, &to, path);
    rc = copy_image(s, file, path, e);
    rc = rc == RC_OK ? qcow2_read(path, &q, e) : rc;
    rc = rc == RC_OK ? put_disk(s, disk, to.image, q.size, e) : rc;
    if (rc != RC_OK) {
        store_read_again(s);
    }
    store_count(s);
    store_sweep(s);
    return rc;
}
