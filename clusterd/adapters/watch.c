#include "adapters/watch.h"

#include "adapters/log.h"
#include "common/hash.h"
#include "common/libvirt_status.h"

#include <errno.h>
#include <glib-unix.h>
#include <glib.h>
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

#define WATCH_COALESCE_MS 50
#define WATCH_RETRY_MS    5000
#define WATCH_ABOVE_MAX   4
#define MODIFY_JOB        "<job type='modify' async='none'/>"
/* Files come and go by rename; a close after writing is a state rewritten in place. */
#define WATCH_EVENTS (IN_CREATE | IN_DELETE | IN_MOVED_TO | IN_MOVED_FROM | IN_CLOSE_WRITE | IN_ONLYDIR)

/* A status file at its last change. */
struct status {
    uint64_t all, definition, disks; /* hashes */
    bool runs, arrives;
};

struct watch {
    char *dir;
    char *above[WATCH_ABOVE_MAX]; /* the folders in these are watched, too */
    unsigned aboves;
    void (*look)(void *ctx, const struct vm_change *change);
    void *ctx;
    int fd, dir_watch;
    GHashTable *rewritten; /* the names of the status files that have changed since the timer began */
    GHashTable *statuses;  /* struct status, by the file's name */
    bool has_other_change;
    guint source, timer, retry;
    bool said;
};

/* Returns NULL if the file is gone. libvirt records a job in it for each QMP command that it passes on, and a
 * backup sends dozens a second. That line is left out. */
static struct status *read_status_file(const struct watch *w, const char *name)
{
    g_autofree char *path = g_build_filename(w->dir, name, NULL);
    g_autofree char *text = NULL;
    struct status *s;
    char *job, *line;

    if (!g_file_get_contents(path, &text, NULL, NULL)) {
        return NULL;
    }
    job = strstr(text, MODIFY_JOB);
    if (job != NULL) {
        for (line = job; line > text && g_ascii_isspace(line[-1]); line--) {
        }
        memmove(line, job + strlen(MODIFY_JOB), strlen(job + strlen(MODIFY_JOB)) + 1);
    }
    s = g_new(struct status, 1);
    *s = (struct status){.all = hash_bytes((struct hash){0, 0}, text, strlen(text)).lo,
                         .definition = libvirt_status_hash_definition(text),
                         .disks = libvirt_status_hash_disks(text),
                         .runs = libvirt_status_says_running(text),
                         .arrives = libvirt_status_has_job(text, "migration in")};
    return s;
}

/* D19. libvirt's hook handles a VM that stops, and records the disks that one arrives with. A VM that begins
 * to run might have been started from an image that it had left. */
static bool may_have_switched_disks(const struct status *before, const struct status *now)
{
    if (now == NULL || now->arrives) {
        return false;
    }
    return before == NULL || now->disks != before->disks || (now->runs && !before->runs && !before->arrives);
}

static void compare_status_file(gpointer file, gpointer unused, gpointer ctx)
{
    struct watch *w = ctx;
    const struct status *before = g_hash_table_lookup(w->statuses, file);
    struct status *now = read_status_file(w, file);
    g_autofree char *name = g_strndup(file, strlen(file) - strlen(".xml"));
    bool both = before != NULL && now != NULL;
    const struct vm_change change = {.name = name,
                                     .is_gone = now == NULL,
                                     .definition = both && now->definition != before->definition,
                                     .disks = may_have_switched_disks(before, now)};

    (void)unused;
    if (!w->has_other_change && (!both || now->all != before->all)) {
        w->look(w->ctx, &change);
    }
    if (now == NULL) {
        (void)g_hash_table_remove(w->statuses, file);
    } else {
        (void)g_hash_table_replace(w->statuses, g_strdup(file), now);
    }
}

static gboolean on_timer(gpointer ctx)
{
    struct watch *w = ctx;

    w->timer = 0;
    g_hash_table_foreach(w->rewritten, compare_status_file, w);
    g_hash_table_remove_all(w->rewritten);
    if (w->has_other_change) {
        w->has_other_change = false;
        w->look(w->ctx, NULL);
    }
    return G_SOURCE_REMOVE;
}

/* libvirt writes NAME.xml.new, and renames it to NAME.xml. NAME.pid comes and goes with that file. */
static void record_change(struct watch *w, const struct inotify_event *e)
{
    const char *name = e->wd == w->dir_watch && e->len > 0 ? e->name : "";

    if (g_str_has_suffix(name, ".xml")) {
        (void)g_hash_table_add(w->rewritten, g_strdup(name));
    } else if (!g_str_has_suffix(name, ".xml.new") && !g_str_has_suffix(name, ".pid")) {
        w->has_other_change = true;
    }
}

static gboolean on_retry(gpointer ctx);

/* What is watched already stays so. */
static void begin_below(struct watch *w, const char *above)
{
    GDir *d = g_dir_open(above, 0, NULL);
    const char *name;

    (void)inotify_add_watch(w->fd, above, WATCH_EVENTS);
    while (d && (name = g_dir_read_name(d))) {
        char *path = g_build_filename(above, name, NULL);

        (void)inotify_add_watch(w->fd, path, WATCH_EVENTS);
        g_free(path);
    }
    if (d) {
        g_dir_close(d);
    }
}

static void begin_all_below(struct watch *w)
{
    for (unsigned i = 0; i < w->aboves; i++) {
        begin_below(w, w->above[i]);
    }
}

/* A watch of its own for each life of the folder. */
static void begin(struct watch *w)
{
    begin_all_below(w);
    w->dir_watch = inotify_add_watch(w->fd, w->dir, WATCH_EVENTS);
    if (w->dir_watch < 0) {
        if (!w->said) {
            log_info("cannot watch '%s' (%s); until that works, VM state changes are detected only by "
                     "periodic checks",
                     w->dir, g_strerror(errno));
            w->said = true;
        }
        w->retry = g_timeout_add(WATCH_RETRY_MS, on_retry, w);
    } else {
        w->said = false;
        w->has_other_change = true;
        if (!w->timer) {
            w->timer = g_timeout_add(WATCH_COALESCE_MS, on_timer, w);
        }
    }
}

static gboolean on_retry(gpointer ctx)
{
    struct watch *w = ctx;

    w->retry = 0;
    begin(w);
    return G_SOURCE_REMOVE;
}

static gboolean on_events(gint fd, GIOCondition cond, gpointer ctx)
{
    struct watch *w = ctx;
    alignas(struct inotify_event) char data[4096];
    ssize_t n = read(fd, data, sizeof data);
    bool folders = false;

    (void)cond;
    for (ssize_t at = 0; n > 0 && at < n;) {
        const struct inotify_event *e = (const struct inotify_event *)(const void *)(data + at);

        if ((e->mask & IN_IGNORED) && !w->retry) {
            w->retry = g_timeout_add(WATCH_COALESCE_MS, on_retry, w); /* the folder is gone */
        }
        record_change(w, e);
        folders = folders || (e->mask & (IN_CREATE | IN_ISDIR)) == (IN_CREATE | IN_ISDIR);
        at += (ssize_t)(sizeof *e + e->len);
    }
    if (folders) {
        begin_all_below(w);
    }
    if (n > 0 && !w->timer) {
        w->timer = g_timeout_add(WATCH_COALESCE_MS, on_timer, w);
    }
    return G_SOURCE_CONTINUE;
}

struct watch *watch_new(const char *dir, void (*look)(void *ctx, const struct vm_change *change), void *ctx)
{
    struct watch *w = g_new0(struct watch, 1);

    w->dir = g_strdup(dir);
    w->look = look;
    w->ctx = ctx;
    w->rewritten = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    w->statuses = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    w->fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
    if (w->fd < 0) {
        log_warning("cannot initialize inotify: %s; VM state changes are detected only by periodic checks",
                    g_strerror(errno));
        return w;
    }
    w->source = g_unix_fd_add(w->fd, G_IO_IN, on_events, w);
    begin(w);
    return w;
}

void watch_below(struct watch *w, const char *dir)
{
    g_assert(w->aboves < WATCH_ABOVE_MAX);
    w->above[w->aboves++] = g_strdup(dir);
    if (w->fd >= 0) {
        begin_below(w, dir);
    }
}

void watch_free(struct watch *w)
{
    if (!w) {
        return;
    }
    const guint sources[] = {w->source, w->timer, w->retry};

    for (size_t i = 0; i < G_N_ELEMENTS(sources); i++) {
        if (sources[i]) {
            (void)g_source_remove(sources[i]);
        }
    }
    if (w->fd >= 0) {
        (void)close(w->fd);
    }
    for (unsigned i = 0; i < w->aboves; i++) {
        g_free(w->above[i]);
    }
    g_hash_table_destroy(w->rewritten);
    g_hash_table_destroy(w->statuses);
    g_free(w->dir);
    g_free(w);
}
