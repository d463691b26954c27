/* life.c - signs on the shared volumes that nodes outside of the membership are alive (A16). */
#include "host.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/rc.h"
#include "volume/imagelock.h"
#include "base/ocf.h"
#include "read.h"

#define WATCH_MS  6000  /* a node with a quorum writes its stamp every 2 s while another node is absent */
#define VOLUME_MS 12000 /* storage that hangs costs no more */
#define POLL_MS   200
#define NODES     64
#define STAMP_MAX 400

struct stamp {
    char text[STAMP_MAX]; /* as it was first read; empty: not yet */
    bool alive;
};

/* What a child gets. */
static struct json_object *nodes, *volume;

static size_t length(struct json_object *list)
{
    return json_object_is_type(list, json_type_array) ? json_object_array_length(list) : 0;
}

static const char *text(struct json_object *o)
{
    return json_object_is_type(o, json_type_string) ? json_object_get_string(o) : "";
}

static const char *of_volume(const char *key)
{
    return text(json_object_object_get(volume, key));
}

static void add_sign(struct json_object *signs, const char *kind, const char *key, const char *what)
{
    struct json_object *o = json_object_new_object();

    put_text(o, "kind", kind);
    put_text(o, key, what);
    put_text(o, "volume", of_volume("name"));
    (void)json_object_array_add(signs, o);
}

/* A lock does not name its holder, so the first one says all that can be known. */
static void check_images(struct json_object *signs)
{
    struct json_object *images = json_object_object_get(volume, "images");
    char path[2 * PATH_MAX];

    for (size_t i = 0; i < length(images); i++) {
        (void)snprintf(path, sizeof path, "%s%s", of_volume("source"),
                       text(json_object_array_get_idx(images, i)));
        if (imagelock_is_written(path) == 1) {
            add_sign(signs, "image-lock", "image", path);
            return;
        }
    }
}

/*
 * The text is only compared with what it was, so no clocks have to agree. The file is opened each time: that
 * makes an NFS client ask its server. VMs on block devices hold their locks on it (disk_lock.h).
 */
static void check_stamp(const char *node, struct stamp *s, struct json_object *signs)
{
    char path[2 * PATH_MAX], now[STAMP_MAX] = "";
    int fd;

    (void)snprintf(path, sizeof path, "%s/.clusterd/%s.stamp", of_volume("source"), node);
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0) {
        return;
    }
    if (read(fd, now, sizeof now - 1) > 0 && s->text[0] != '\0' && strcmp(now, s->text) != 0) {
        add_sign(signs, "stamp", "node", node);
        s->alive = true;
    } else if (s->text[0] == '\0' && imagelock_is_used(path) == 1) {
        add_sign(signs, "disk-lock", "node", node);
        s->alive = true;
    } else if (s->text[0] == '\0') {
        memcpy(s->text, now, sizeof now);
    }
    (void)close(fd);
}

/* One volume, in a child. It fails where the storage is not mounted. */
static int watch(void)
{
    static struct stamp stamp[NODES];
    struct json_object *signs;
    size_t n = length(nodes) < NODES ? length(nodes) : NODES, silent = n;
    long until = ocf_now_ms() + WATCH_MS;
    char directory[PATH_MAX + 16];

    (void)snprintf(directory, sizeof directory, "%s/.clusterd", of_volume("source"));
    if (access(directory, R_OK | X_OK) != 0) {
        return 1;
    }
    signs = json_object_new_array();
    while (silent > 0 && ocf_now_ms() < until) {
        for (size_t i = 0; i < n; i++) {
            if (!stamp[i].alive) {
                check_stamp(text(json_object_array_get_idx(nodes, i)), &stamp[i], signs);
                silent -= stamp[i].alive;
            }
        }
        (void)poll(NULL, 0, POLL_MS);
    }
    check_images(signs);
    (void)fputs(json_object_to_json_string_ext(signs, JSON_C_TO_STRING_PLAIN), stdout);
    json_object_put(signs);
    return fflush(stdout) == 0 ? 0 : 1;
}

int life(struct json_object *request, struct json_object *result, struct err *err)
{
    struct json_object *volumes = json_object_object_get(request, "volumes"), *signs, *unread;
    size_t n = length(volumes);
    struct {
        struct bounded_child child;
        bool begun;
    } *run = calloc(n + 1, sizeof *run);

    if (run == NULL) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    nodes = json_object_object_get(request, "nodes");
    for (size_t i = 0; i < n; i++) {
        volume = json_object_array_get_idx(volumes, i);
        run[i].begun = bounded_begin(&run[i].child, watch, VOLUME_MS);
    }
    signs = json_object_new_array();
    unread = json_object_new_array();
    for (size_t i = 0; i < n; i++) {
        struct json_object *found = run[i].begun ? read_child(&run[i].child) : NULL;

        volume = json_object_array_get_idx(volumes, i);
        if (found == NULL) {
            (void)json_object_array_add(unread, json_object_new_string(of_volume("name")));
        }
        for (size_t k = 0; k < length(found); k++) {
            (void)json_object_array_add(signs, json_object_get(json_object_array_get_idx(found, k)));
        }
        json_object_put(found);
    }
    (void)json_object_object_add(result, "signs", signs);
    (void)json_object_object_add(result, "unread", unread);
    free(run);
    return RC_OK;
}
