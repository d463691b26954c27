#include "service/directory.h"

#include <errno.h>
#include <glib.h>
#include <grp.h>
#include <pwd.h>
#include <string.h>

#include "core/role.h"

#define USERS_MAX      1024               /* limits memory, and threads if the directory server hangs */
#define NSS_BUFFER_MAX (64 * 1024 * 1024) /* a group's entry lists all its members */

/* Reference-counted, because its thread may outlive the directory. */
struct lookup {
    char group[ROLE_GROUP_SIZE]; /* empty: it looks up `uid` */
    uid_t uid;
    struct directory_answer last, answer;
    int error;
    gint done; /* atomic; the thread has set `answer` and `error` */
};

struct entry {
    struct directory_answer answer;
    struct lookup *running; /* or NULL */
    int64_t started_ms;     /* of the last lookup; -1: there was none */
    bool slow;              /* the last lookup was seen to exceed DIRECTORY_WAIT_MS */
    bool was_slow;          /* so was the one before it */
};

struct directory {
    GHashTable *groups, *users; /* name or user ID -> struct entry */
};

/* ---- in a lookup's thread ---- */

static int query_group(struct lookup *l, char *buffer, size_t size)
{
    struct group group, *found = NULL;
    int error = getgrnam_r(l->group, &group, buffer, size, &found);

    if (found != NULL) {
        l->answer = (struct directory_answer){.found = true, .gid = group.gr_gid};
    }
    return error;
}

/* Whether the group ID that the name had now belongs to another group, which must not inherit its roles. */
static bool has_lost_its_id(const struct lookup *l, char *buffer, size_t size)
{
    struct group group, *found = NULL;

    if (!l->last.found) {
        return false;
    }
    (void)getgrgid_r(l->last.gid, &group, buffer, size, &found);
    return found != NULL && g_ascii_strcasecmp(group.gr_name, l->group) != 0;
}

static int query_user(struct lookup *l, char *buffer, size_t size)
{
    struct passwd user, *found = NULL;
    int error = getpwuid_r(l->uid, &user, buffer, size, &found);

    l->answer.found = found != NULL && g_strlcpy(l->answer.user, user.pw_name, LOGIN_SIZE) < LOGIN_SIZE;
    return error;
}

static gpointer run_lookup(gpointer data)
{
    struct lookup *l = data;

    l->error = ERANGE;
    for (size_t size = 16384; l->error == ERANGE && size <= NSS_BUFFER_MAX; size *= 4) {
        char *buffer = g_malloc(size);

        l->error = l->group[0] != '\0' ? query_group(l, buffer, size) : query_user(l, buffer, size);
        if (l->error != 0 && l->error != ERANGE && l->group[0] != '\0' && has_lost_its_id(l, buffer, size)) {
            l->error = 0;
        }
        g_free(buffer);
    }
    g_atomic_int_set(&l->done, 1);
    g_atomic_rc_box_release(l);
    return NULL;
}

/* ---- in the main loop ---- */

static void release_lookup(struct entry *e)
{
    if (e->running != NULL) {
        g_atomic_rc_box_release(e->running);
        e->running = NULL;
    }
}

static void start_lookup(struct entry *e, const struct lookup *question, int64_t now_ms)
{
    GThread *thread;

    e->started_ms = now_ms;
    e->was_slow = e->slow;
    e->slow = false;
    e->running = g_atomic_rc_box_new(struct lookup);
    *e->running = *question;
    e->running->last = e->answer;
    thread = g_thread_try_new("directory", run_lookup, g_atomic_rc_box_acquire(e->running), NULL);
    if (thread == NULL) {
        g_atomic_rc_box_release(e->running);
        release_lookup(e);
        return;
    }
    g_thread_unref(thread);
}

static void collect_lookup(struct entry *e)
{
    if (e->running == NULL || g_atomic_int_get(&e->running->done) == 0) {
        return;
    }
    /* glibc reports an unknown name without an error. ENOENT means that the service is unavailable. */
    if (e->running->error == 0) {
        e->answer = e->running->answer;
    }
    release_lookup(e);
}

static struct directory_answer refresh_entry(struct entry *e, const struct lookup *question, int64_t now_ms)
{
    struct directory_answer answer;

    collect_lookup(e);
    /* All entries expire together, so that a client waits only once for all of them. */
    if (e->running == NULL &&
        (e->started_ms < 0 || e->started_ms / DIRECTORY_REFRESH_MS != now_ms / DIRECTORY_REFRESH_MS)) {
        start_lookup(e, question, now_ms);
    }
    if (e->running != NULL && now_ms - e->started_ms >= DIRECTORY_WAIT_MS) {
        e->slow = true;
    }
    answer = e->answer;
    answer.awaited = e->running != NULL && !e->slow && !e->was_slow;
    return answer;
}

static struct entry *add_entry(GHashTable *table, gpointer key)
{
    struct entry *e = g_new0(struct entry, 1);

    e->started_ms = -1;
    (void)g_hash_table_insert(table, key, e);
    return e;
}

struct directory_answer directory_find_group(struct directory *d, const char *name, int64_t now_ms)
{
    struct entry *e = g_hash_table_lookup(d->groups, name);
    struct lookup question = {.error = 0};

    (void)g_strlcpy(question.group, name, sizeof question.group);
    return refresh_entry(e != NULL ? e : add_entry(d->groups, g_strdup(name)), &question, now_ms);
}

struct directory_answer directory_find_user(struct directory *d, uid_t uid, int64_t now_ms)
{
    struct entry *e = g_hash_table_lookup(d->users, GUINT_TO_POINTER(uid));

    if (e == NULL && g_hash_table_size(d->users) >= USERS_MAX) {
        return (struct directory_answer){.found = false};
    }
    return refresh_entry(e != NULL ? e : add_entry(d->users, GUINT_TO_POINTER(uid)),
                         &(struct lookup){.uid = uid}, now_ms);
}

static void free_entry(gpointer e)
{
    release_lookup(e);
    g_free(e);
}

struct directory *directory_new(void)
{
    struct directory *d = g_new0(struct directory, 1);

    d->groups = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_entry);
    d->users = g_hash_table_new_full(g_direct_hash, g_direct_equal, NULL, free_entry);
    return d;
}

void directory_free(struct directory *d)
{
    if (d != NULL) {
        g_hash_table_destroy(d->groups);
        g_hash_table_destroy(d->users);
        g_free(d);
    }
}
