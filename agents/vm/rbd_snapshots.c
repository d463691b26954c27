#include "vm/rbd_snapshots.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/json_access.h"
#include "common/rc.h"
#include "disk/rbd_image.h"
#include "domain/snapshot.h"

struct key {
    char text[256];
};

static struct key snapshot_key(const struct domain *d, const char *name)
{
    struct key key;

    (void)snprintf(key.text, sizeof key.text, "clusterd.%s.snapshot.%s", d->uuid, name);
    return key;
}

static struct key current_key(const struct domain *d)
{
    struct key key;

    (void)snprintf(key.text, sizeof key.text, "clusterd.%s.current", d->uuid);
    return key;
}

/* Returns the name of the snapshot that a key describes, or NULL for any other key. */
static const char *snapshot_of_key(const struct domain *d, const char *key)
{
    struct key prefix = snapshot_key(d, "");

    return strncmp(key, prefix.text, strlen(prefix.text)) == 0 ? key + strlen(prefix.text) : NULL;
}

/* ---- reading ---- */

static int add_snapshots_of_image(const struct domain *d, struct json_object *metadata,
                                  struct snapshot_list *list, struct err *e)
{
    JSON_EACH(metadata, it)
    {
        const char *name = snapshot_of_key(d, json_object_iter_peek_name(&it));
        const char *xml = json_object_get_string(json_object_iter_peek_value(&it));
        struct snapshot_list_item *item;

        if (name == NULL || xml == NULL || snapshot_list_find(list, KIND_SNAPSHOT, name) != NULL) {
            continue;
        }
        item = snapshot_list_add(list, KIND_SNAPSHOT, name, xml);
        if (item == NULL) {
            return err_set(e, RC_NO_MEMORY, "out of memory, or the VM has too many snapshots");
        }
        item->in_ceph = true;
    }
    return RC_OK;
}

static void adopt_current(struct snapshot_list *list, const char *name)
{
    const struct snapshot_list_item *item =
        name != NULL ? snapshot_list_find(list, KIND_SNAPSHOT, name) : NULL;

    for (size_t i = 0; item != NULL && i < list->n; i++) {
        list->item[i].current = &list->item[i] == item;
    }
}

static int64_t creation_time_ms(const struct snapshot_list_item *item)
{
    CLEANUP(snapshot_fini) struct snapshot s = {.tree = NULL};

    return snapshot_parse(item->xml, &s, NULL) == RC_OK ? s.time_ms : 0;
}

static int compare_creation_times(const void *a, const void *b)
{
    int64_t first = creation_time_ms(a), second = creation_time_ms(b);

    return (first > second) - (first < second);
}

/* The images differ after a crash, or if one was attached later. The list gets the snapshots of all. */
int rbd_snapshots_read_metadata(const struct domain *d, struct snapshot_list *list, struct err *e)
{
    size_t before = list->n;

    for (size_t i = d->n_disks; i-- > 0;) { /* the first disk decides which snapshot is current */
        AUTO_JSON struct json_object *metadata = NULL;

        if (!disk_takes_rbd_snapshots(&d->disks[i])) {
            continue;
        }
        if (rbd_image_read_metadata(&d->disks[i], &metadata, e) != RC_OK ||
            add_snapshots_of_image(d, metadata, list, e) != RC_OK) {
            return e->rc;
        }
        adopt_current(list, get_text(metadata, current_key(d).text));
    }
    if (list->n > before) {
        qsort(list->item + before, list->n - before, sizeof *list->item, compare_creation_times);
    }
    return RC_OK;
}

/* ---- writing ---- */

static int update_key(const struct domain_disk *disk, struct json_object *metadata, const char *key,
                      const char *value, struct err *e)
{
    const char *stored = get_text(metadata, key);
    bool is_same = stored == NULL || value == NULL ? stored == value : strcmp(stored, value) == 0;

    return is_same ? RC_OK : rbd_image_set_metadata(disk, key, value, e);
}

static int remove_unlisted_keys(const struct domain *d, const struct domain_disk *disk,
                                struct json_object *metadata, const struct snapshot_list *list, struct err *e)
{
    JSON_EACH(metadata, it)
    {
        const char *key = json_object_iter_peek_name(&it), *name = snapshot_of_key(d, key);

        if (name != NULL && snapshot_list_find(list, KIND_SNAPSHOT, name) == NULL &&
            rbd_image_set_metadata(disk, key, NULL, e) != RC_OK) {
            return e->rc;
        }
    }
    return RC_OK;
}

static int write_metadata_of_image(const struct domain *d, const struct domain_disk *disk,
                                   const struct snapshot_list *list, struct err *e)
{
    AUTO_JSON struct json_object *metadata = NULL;
    const char *current = NULL;

    if (rbd_image_read_metadata(disk, &metadata, e) != RC_OK) {
        return e->rc;
    }
    for (size_t i = 0; i < list->n; i++) {
        const struct snapshot_list_item *item = &list->item[i];

        if (item->in_ceph &&
            update_key(disk, metadata, snapshot_key(d, item->name).text, item->xml, e) != RC_OK) {
            return e->rc;
        }
        current = item->in_ceph && item->current ? item->name : current;
    }
    if (update_key(disk, metadata, current_key(d).text, current, e) != RC_OK) {
        return e->rc;
    }
    return remove_unlisted_keys(d, disk, metadata, list, e);
}

int rbd_snapshots_write_metadata(const struct domain *d, const struct snapshot_list *list, struct err *e)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        if (disk_takes_rbd_snapshots(&d->disks[i]) &&
            write_metadata_of_image(d, &d->disks[i], list, e) != RC_OK) {
            return e->rc;
        }
    }
    return RC_OK;
}

/* ---- copying and deleting images ---- */

int rbd_snapshots_check_none(const struct domain *d, struct err *e)
{
    CLEANUP(snapshot_list_fini) struct snapshot_list list = {.n = 0};
    struct err why = ERR_INIT;
    int rc = rbd_snapshots_read_metadata(d, &list, &why);

    if (rc != RC_OK && !rbd_host_lacks_access(rc)) {
        return err_set(e, RC_FAILED, "cannot list the VM's snapshots: %s", why.msg);
    }
    if (list.n == 0) {
        return RC_OK;
    }
    (void)err_set(e, RC_REFUSED, "the VM has snapshots in Ceph, which a copy of its disks would lack");
    err_hint(e, "delete the snapshots first; to list them: clusterctl vm snapshot list %s", d->name);
    return RC_REFUSED;
}

int rbd_snapshots_check_move(const struct domain *d, const struct paths *pairs, struct err *e)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        for (size_t k = 0; k < pairs->n && disk_takes_rbd_snapshots(&d->disks[i]); k += 2) {
            if (strcmp(pairs->v[k], d->disks[i].source) == 0) {
                return rbd_snapshots_check_none(d, e);
            }
        }
    }
    return RC_OK;
}

static int remove_snapshot_of_unused_image(const struct domain_disk *disk, const char *name, struct err *e)
{
    bool exists;

    if (rbd_image_has_snapshot(disk, name, &exists, e) != RC_OK) {
        return e->rc;
    }
    if (!exists) {
        return RC_OK;
    }
    return rbd_image_wait_for_clients(disk, 0, e) == RC_OK ? rbd_image_remove_snapshot(disk, name, e) : e->rc;
}

int rbd_snapshots_remove_from_disk(const struct domain *d, const struct domain_disk *disk, struct err *e)
{
    AUTO_JSON struct json_object *metadata = NULL;

    if (rbd_image_read_metadata(disk, &metadata, e) != RC_OK) {
        return e->rc;
    }
    JSON_EACH(metadata, it)
    {
        const char *name = snapshot_of_key(d, json_object_iter_peek_name(&it));

        if (name != NULL && remove_snapshot_of_unused_image(disk, name, e) != RC_OK) {
            return e->rc;
        }
    }
    return RC_OK;
}
