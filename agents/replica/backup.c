#include "replica/backup.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/rc.h"
#include "domain/domain.h"
#include "base/files.h"
#include "replica/cycle.h"
#include "replica/firmware_disks.h"
#include "replica/folder.h"
#include "replica/message.h"
#include "replica/store_impl.h"

#define LOCKS   "/run/clusterd/backups"
#define AGAIN_S 2
#define BAR_MS  500   /* on a terminal one line is redrawn so often, … */
#define LINE_MS 30000 /* … elsewhere another one comes */

static void put(struct json_object *o, const char *key, struct json_object *value)
{
    (void)json_object_object_add(o, key, value);
}

/* ---- what is seen meanwhile ---- */

static struct {
    struct cycle_news news;
    const char *name;
    bool quiet, drawn;
    int64_t said_ms;
} now; /* sender.alive() has no argument */

static int64_t now_ms(void)
{
    struct timespec t;

    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

static void wipe(void)
{
    if (now.drawn) {
        (void)fprintf(stderr, "\r\033[K");
    }
    now.drawn = false;
}

static void show(void)
{
    bool bar = isatty(STDERR_FILENO) == 1;

    if (now.quiet || !now.news.copying || now_ms() - now.said_ms < (bar ? BAR_MS : LINE_MS)) {
        return;
    }
    now.said_ms = now_ms();
    now.drawn = bar;
    (void)fprintf(stderr, "%s%s: %.1f of %.1f GiB of its disks are read%s", bar ? "\r" : "", now.name,
                  (double)now.news.bytes / (1 << 30), (double)now.news.of / (1 << 30), bar ? "\033[K" : "\n");
}

/* Somebody else is at work on the VM: true after a pause, false once the time for that is over. */
static bool waits(const struct err *e, int64_t until, char said[512])
{
    wipe();
    if (!now.quiet && strcmp(said, e->msg) != 0) {
        (void)fprintf(stderr, "%s: waits: %s\n", now.name, e->msg);
        (void)snprintf(said, 512, "%s", e->msg);
    }
    (void)sleep(AGAIN_S);
    return now_ms() < until;
}

/* ---- making one ---- */

struct backup {
    struct work work;
    struct work_site site;
    struct work_vm vm;
    struct sender to;
    int64_t wait_ms;
};

static void copy_text(char *out, size_t size, struct json_object *o, const char *key)
{
    (void)snprintf(out, size, "%s", message_text(o, key));
}

static int read_wish(struct backup *b, struct json_object *request, struct err *e)
{
    const char *dir = message_text(request, "dir");
    struct stat st;

    copy_text(b->vm.name, sizeof b->vm.name, request, "name");
    copy_text(b->vm.uuid, sizeof b->vm.uuid, request, "uuid");
    copy_text(b->vm.folder, sizeof b->vm.folder, request, "volume");
    b->vm.points = (uint32_t)message_number(request, "keep");
    b->wait_ms = (int64_t)message_number(request, "wait_ms");
    b->to = (struct sender){.work = &b->work, .site = &b->site, .vm = &b->vm, .backup = true, .alive = show};
    b->to.definition = message_text(request, "definition");
    b->to.definition = b->to.definition[0] != '\0' ? b->to.definition : NULL;
    now.name = b->vm.name;
    now.quiet = message_flag(request, "quiet");
    if (dir[0] != '/' || stat(dir, &st) < 0 || !S_ISDIR(st.st_mode)) {
        (void)err_set(e, RC_NOT_FOUND, "there is no folder '%s' on this host", dir);
        err_hint(e, "mount what the backup is to lie on; clusterd does not make that folder");
        return RC_NOT_FOUND;
    }
    return folder_in(dir, b->vm.name, b->vm.uuid, b->site.folder, e);
}

/* In turns with whoever else is at work on the VM. What has moved meanwhile begins the wait anew. */
static int run(struct backup *b, struct err *e)
{
    char said[512] = "";
    int64_t until = now_ms() + b->wait_ms;
    int rc;

    do {
        uint64_t before = now.news.bytes;

        *e = (struct err)ERR_INIT;
        now.news = (struct cycle_news){.may_copy = true};
        rc = cycle_run(&b->to, &now.news, e);
        until = now.news.bytes > before ? now_ms() + b->wait_ms : until;
    } while (rc == RC_BUSY && waits(e, until, said));
    wipe();
    return rc;
}

/* As they are now; a point has none of its own. */
static int keep_settings(const char *folder, struct json_object *request, struct err *e)
{
    const char *text = json_object_to_json_string(json_object_object_get(request, "settings"));
    char path[STORE_PATH + 16];

    (void)snprintf(path, sizeof path, "%s/settings.json", folder);
    return files_replace(path, text, strlen(text), 0600, e);
}

/* All of it comes into the images, which any program can read then, and older points go. */
static int finish(const struct backup *b, struct json_object *result, struct err *e)
{
    struct store s;
    int rc = backup_open(&b->to, false, &s, e);

    if (rc != RC_OK) {
        return rc;
    }
    if (!now.quiet && s.points > s.keep) {
        (void)fprintf(stderr, "%s: points beyond %u go\n", now.name, s.keep);
    }
    rc = store_apply(&s, e);
    if (rc == RC_OK && s.points > 0) {
        const struct store_point *p = &s.point[s.points - 1];

        put(result, "folder", json_object_new_string(s.folder));
        put(result, "time_ms", json_object_new_int64(p->time_ms));
        put(result, "quiesced", json_object_new_boolean(p->quiesced));
        put(result, "copied", json_object_new_boolean(now.news.copying));
        put(result, "points", json_object_new_int64(s.points));
    }
    store_close(&s);
    return rc;
}

int backup_make(struct json_object *request, struct json_object *result, struct err *e)
{
    struct backup *b = calloc(1, sizeof *b);
    int rc = b != NULL ? read_wish(b, request, e) : err_set(e, RC_NO_MEMORY, "there is no memory left"), lock;

    if (b != NULL && rc == RC_OK) { /* two would take each other's marks */
        lock = lock_take(LOCKS, b->vm.uuid, b->wait_ms, e);
        rc = lock >= 0 ? run(b, e) : lock;
        rc = rc == RC_OK ? finish(b, result, e) : rc;
        rc = rc == RC_OK ? keep_settings(b->site.folder, request, e) : rc;
        if (lock >= 0) {
            (void)close(lock);
        }
    }
    free(b);
    return rc;
}

/* ---- looking at them ---- */

/* Those of its disks. */
static struct json_object *images_of(struct store *s, uint64_t point)
{
    struct json_object *list = json_object_new_array();
    const struct layer *l = store_layer(s, point);
    char path[STORE_PATH];

    for (unsigned i = 0; l != NULL && i < l->disks; i++) {
        store_image(s, &l->disk[i], path);
        if (firmware_disk_file(l->disk[i].name) == NULL) {
            (void)json_object_array_add(list, json_object_new_string(path));
        }
    }
    return list;
}

/* The VM's first disk, by its newest definition; NULL: not known. */
static struct json_object *first_disk(const struct store *s)
{
    const struct layer *newest = store_layer(s, 0);
    const char *xml = newest != NULL ? store_xml_at(s, newest) : NULL;
    struct domain d = {.tree = NULL};
    struct json_object *path = NULL;

    if (xml != NULL && domain_load(xml, strlen(xml), "the definition", &d, NULL) == RC_OK) {
        for (size_t i = 0; i < d.n_disks && path == NULL; i++) {
            path = d.disks[i].writable ? json_object_new_string(d.disks[i].source) : NULL;
        }
    }
    domain_fini(&d);
    return path;
}

static struct json_object *describe(struct store *s)
{
    struct json_object *o = json_object_new_object(), *points = json_object_new_array();

    put(o, "vm", json_object_new_string(s->name));
    put(o, "uuid", json_object_new_string(s->uuid));
    put(o, "folder", json_object_new_string(s->folder));
    put(o, "disk", first_disk(s));
    for (unsigned i = 0; i < s->points; i++) {
        struct json_object *p = json_object_new_object();

        put(p, "point", json_object_new_int64((int64_t)s->point[i].point));
        put(p, "time_ms", json_object_new_int64(s->point[i].time_ms));
        put(p, "quiesced", json_object_new_boolean(s->point[i].quiesced));
        put(p, "images", images_of(s, s->point[i].point));
        (void)json_object_array_add(points, p);
    }
    put(o, "points", points);
    return o;
}

static bool add_folder(struct json_object *list, const char *path, struct err *e)
{
    struct store s;

    if (store_look(&s, path, e) != RC_OK) {
        return false;
    }
    (void)json_object_array_add(list, describe(&s));
    store_close(&s);
    return true;
}

int backup_look(struct json_object *request, struct json_object *result, struct err *e)
{
    const char *dir = message_text(request, "dir");
    struct json_object *list = json_object_new_array();
    DIR *d = opendir(dir);
    const struct dirent *f;
    char path[STORE_PATH];

    put(result, "backups", list);
    if (d == NULL) {
        return err_set(e, errno == ENOENT ? RC_NOT_FOUND : RC_IO, "cannot read '%s': %s", dir,
                       strerror(errno));
    }
    if (!add_folder(list, dir, NULL)) {
        while ((f = readdir(d)) != NULL) {
            if (f->d_name[0] != '.' &&
                snprintf(path, sizeof path, "%s/%s", dir, f->d_name) < (int)sizeof path) {
                (void)add_folder(list, path, NULL);
            }
        }
    }
    (void)closedir(d);
    return RC_OK;
}
