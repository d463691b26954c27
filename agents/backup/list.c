/* list.c - lists and verifies the backups in a directory. */
#include "backup/backup.h"

#include <string.h>

#include "common/json_access.h"
#include "common/rc.h"
#include "create/progress.h"
#include "backup/history.h"
#include "backup/verify.h"
#include "replica/protocol/message.h"
#include "replica/store/firmware_disks.h"
#include "replica/store/store_sums.h"

/* Lists the paths of the disk images of a recovery point, without the firmware state. */
static struct json_object *list_recovery_point_image_paths(struct store *s, uint64_t point)
{
    struct json_object *list = json_object_new_array();
    const struct layer *l = store_find_layer_for_point(s, point);
    char path[STORE_PATH];

    for (unsigned i = 0; l != NULL && i < l->disks; i++) {
        store_image_path(s, &l->disk[i], path);
        if (firmware_disk_state_file_name(l->disk[i].name) == NULL) {
            append_text(list, path);
        }
    }
    return list;
}

/* Lists the files of the point's layer, and of the layers between it and the previous point. */
static struct json_object *list_files_added_by_point(struct store *s, unsigned position)
{
    const struct layer *own = store_find_layer_for_point(s, s->point[position].point);
    uint64_t previous = position > 0 ? s->point[position - 1].point : 0;
    struct json_object *list = json_object_new_array();
    char path[STORE_PATH];

    for (unsigned i = 0; own != NULL && i < s->has->layers; i++) {
        const struct layer *l = s->has->layer[i];

        for (unsigned k = 0; k < l->disks && l->at.point > previous && l->at.point <= own->at.point; k++) {
            store_image_path(s, &l->disk[k], path);
            append_text(list, path);
            if (l->disk[k].sums.exist) {
                sums_path(s, &l->disk[k], path);
                append_text(list, path);
            }
        }
    }
    return list;
}

/* Returns the path of the VM's first writable disk in its newest definition, or NULL if unknown. */
static struct json_object *first_writable_disk_path(const struct store *s)
{
    const struct layer *newest = store_find_layer_for_point(s, 0);
    const char *xml = newest != NULL ? store_domain_xml_for_layer(s, newest) : NULL;
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    struct json_object *path = NULL;

    if (xml != NULL && domain_load(xml, strlen(xml), "the definition", &d, NULL) == RC_OK) {
        for (size_t i = 0; i < d.n_disks && path == NULL; i++) {
            path = d.disks[i].writable ? json_object_new_string(d.disks[i].source) : NULL;
        }
    }
    return path;
}

static struct json_object *describe_backup(struct store *s)
{
    struct json_object *o = json_object_new_object(), *points = json_object_new_array();

    put_text(o, "vm", s->name);
    put_text(o, "uuid", s->uuid);
    put_text(o, "folder", s->folder);
    put_json(o, "disk", s->points > 0 ? first_writable_disk_path(s) : NULL);
    history_describe(s->folder, o);
    if (s->has != NULL) {
        put_int(o, "keep_weekly", s->has->keep_weekly);
        put_int(o, "keep_monthly", s->has->keep_monthly);
    }
    for (unsigned i = 0; i < s->points; i++) {
        struct json_object *p = json_object_new_object();

        put_int(p, "point", (int64_t)s->point[i].point);
        put_int(p, "time_ms", s->point[i].time_ms);
        put_bool(p, "quiesced", s->point[i].quiesced);
        put_bool(p, "checksums", backup_has_checksums(store_find_layer_for_point(s, s->point[i].point)));
        put_json(p, "images", list_recovery_point_image_paths(s, s->point[i].point));
        put_json(p, "files", list_files_added_by_point(s, i));
        append_json(points, p);
    }
    put_json(o, "points", points);
    return o;
}

/* Returns false if the directory is not a backup. One whose index cannot be read is listed without points. */
static bool add_backup_to_list(struct json_object *list, const char *backup_dir)
{
    CLEANUP(store_close) struct store s = STORE_INIT;
    struct err e = ERR_INIT;
    int rc = store_open_readonly(&s, backup_dir, &e);
    struct json_object *o;

    if (rc == RC_NOT_FOUND || rc == RC_BAD_INPUT) {
        return false;
    }
    o = describe_backup(&s);
    put_text(o, "error", rc != RC_OK ? e.msg : NULL);
    append_json(list, o);
    return true;
}

int backup_list(struct json_object *request, struct json_object *result, struct err *e)
{
    const char *dir = message_get_text(request, "dir");
    struct json_object *list = json_object_new_array();
    AUTO_CLOSEDIR DIR *d = opendir(dir);
    const struct dirent *f;
    char path[STORE_PATH];

    put_json(result, "backups", list);
    if (d == NULL) {
        return err_set(e, errno == ENOENT ? RC_NOT_FOUND : RC_IO, "cannot read '%s': %s", dir,
                       strerror(errno));
    }
    if (!add_backup_to_list(list, dir)) {
        while ((f = readdir(d)) != NULL) {
            if (f->d_name[0] != '.' &&
                snprintf(path, sizeof path, "%s/%s", dir, f->d_name) < (int)sizeof path) {
                (void)add_backup_to_list(list, path);
            }
        }
    }
    return RC_OK;
}

static void mark_damaged_points(const struct store *s, const bool *damaged, struct json_object *points)
{
    for (unsigned i = 0; i < s->points; i++) {
        for (unsigned layer = 0; layer < s->has->layers; layer++) {
            if (s->has->layer[layer]->at.point == s->point[i].point) {
                put_bool(json_object_array_get_idx(points, i), "damaged", damaged[layer]);
            }
        }
    }
}

int backup_verify(struct json_object *request, struct json_object *result, struct err *e)
{
    CLEANUP(store_close) struct store s = STORE_INIT;
    bool damaged[STORE_LAYERS_MAX] = {false};
    struct json_object *o;
    int rc = backup_open_for_reading(&s, message_get_text(request, "folder"), e);

    if (rc == RC_CORRUPT) {
        history_record_check(message_get_text(request, "folder"), e->msg);
    }
    if (rc != RC_OK) {
        return rc;
    }
    progress_init(s.name, message_get_bool(request, "quiet"), NULL, NULL);
    progress_begin_step("verifying %u recovery point%s", s.points, s.points == 1 ? "" : "s");
    rc = backup_verify_points(&s, progress_show_and_check, damaged, e);
    progress_end_step();
    if (rc != RC_OK && rc != RC_CORRUPT) {
        return rc;
    }
    history_record_check(s.folder, rc == RC_CORRUPT ? e->msg : NULL);
    o = describe_backup(&s);
    json_object_object_del(o, "damage"); /* read-only storage still has the previous result */
    put_text(o, "damage", rc == RC_CORRUPT ? e->msg : NULL);
    mark_damaged_points(&s, damaged, get_json(o, "points"));
    put_json(result, "backup", o);
    return RC_OK;
}
