#include "api/admission.h"

#include <glib.h>

#include "api/log.h"

#define QUEUE_S            5
#define QUEUED_PER_CLIENT  32
#define QUEUED_MAX         128
#define KNOWN_TOKENS_MAX   4096
#define FAILED_CLIENTS_MAX 4096

/* Slots above `shared` are only for clients that have none, so a few busy clients cannot take them all. */
static const struct {
    unsigned per_client, shared, total;
    bool has_queue;
} limits[] = {
    [POOL_LOGIN] = {2, 4, 8, true},
    [POOL_COMMAND] = {4, 8, 32, true},
    [POOL_WAIT] = {16, 64, 128, false},
};

struct usage {
    unsigned running, queued;
};

struct failures {
    unsigned count;
    int64_t until_us;
};

static GMutex lock; /* for all of these: */
static GCond slot_is_free;
static struct {
    struct usage all;
    GHashTable *clients; /* of struct usage */
} pools[G_N_ELEMENTS(limits)];
static GHashTable *known_tokens;
static GHashTable *failures_by_address;
static int64_t logged_us;

/* The table owns its keys and values. */
static GHashTable *table(GHashTable **t)
{
    if (*t == NULL) {
        *t = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    }
    return *t;
}

/* Adds a zeroed value if the key is new. */
static void *find_or_add(GHashTable **t, const char *key, size_t size)
{
    void *value = g_hash_table_lookup(table(t), key);

    if (value == NULL) {
        value = g_malloc0(size);
        (void)g_hash_table_insert(*t, g_strdup(key), value);
    }
    return value;
}

/* ---- slots ---- */

static bool has_slot(enum pool pool, const struct usage *own)
{
    const unsigned running = pools[pool].all.running;

    return own->running == 0 ? running < limits[pool].total
                             : own->running < limits[pool].per_client && running < limits[pool].shared;
}

static void wait_for_slot(enum pool pool, struct usage *own)
{
    const int64_t deadline_us = g_get_monotonic_time() + QUEUE_S * G_TIME_SPAN_SECOND;

    if (!limits[pool].has_queue || own->queued >= QUEUED_PER_CLIENT || pools[pool].all.queued >= QUEUED_MAX) {
        return;
    }
    own->queued++;
    pools[pool].all.queued++;
    while (!has_slot(pool, own) && g_cond_wait_until(&slot_is_free, &lock, deadline_us)) {
    }
    own->queued--;
    pools[pool].all.queued--;
}

static void remove_if_unused(enum pool pool, const char *client, const struct usage *own)
{
    if (own->running + own->queued == 0) {
        (void)g_hash_table_remove(pools[pool].clients, client);
    }
}

bool admission_enter(enum pool pool, const char *client)
{
    G_GNUC_UNUSED g_autoptr(GMutexLocker) locked = g_mutex_locker_new(&lock);
    struct usage *own = find_or_add(&pools[pool].clients, client, sizeof *own);

    wait_for_slot(pool, own);
    if (!has_slot(pool, own)) {
        remove_if_unused(pool, client, own);
        return false;
    }
    own->running++;
    pools[pool].all.running++;
    return true;
}

void admission_leave(enum pool pool, const char *client)
{
    G_GNUC_UNUSED g_autoptr(GMutexLocker) locked = g_mutex_locker_new(&lock);
    struct usage *own = g_hash_table_lookup(pools[pool].clients, client);

    own->running--;
    pools[pool].all.running--;
    remove_if_unused(pool, client, own);
    g_cond_broadcast(&slot_is_free);
}

/* ---- logins ---- */

bool admission_knows_token(const char *hash)
{
    G_GNUC_UNUSED g_autoptr(GMutexLocker) locked = g_mutex_locker_new(&lock);

    return g_hash_table_contains(table(&known_tokens), hash);
}

void admission_record_token(const char *hash, bool is_valid)
{
    G_GNUC_UNUSED g_autoptr(GMutexLocker) locked = g_mutex_locker_new(&lock);

    if (g_hash_table_size(table(&known_tokens)) >= KNOWN_TOKENS_MAX) {
        g_hash_table_remove_all(known_tokens); /* most are revoked, because a cluster has fewer */
    }
    if (is_valid) {
        (void)g_hash_table_insert(known_tokens, g_strdup(hash), NULL);
    } else {
        (void)g_hash_table_remove(known_tokens, hash);
    }
}

bool admission_is_blocked(const char *address)
{
    G_GNUC_UNUSED g_autoptr(GMutexLocker) locked = g_mutex_locker_new(&lock);
    const struct failures *f = g_hash_table_lookup(table(&failures_by_address), address);

    return f != NULL && f->count >= LOGIN_FAILURES_MAX && f->until_us > g_get_monotonic_time();
}

void admission_record_failure(const char *address)
{
    G_GNUC_UNUSED g_autoptr(GMutexLocker) locked = g_mutex_locker_new(&lock);
    const int64_t now_us = g_get_monotonic_time();
    struct failures *f;

    if (g_hash_table_size(table(&failures_by_address)) >= FAILED_CLIENTS_MAX) {
        g_hash_table_remove_all(failures_by_address);
    }
    f = find_or_add(&failures_by_address, address, sizeof *f);
    if (f->until_us <= now_us) {
        *f = (struct failures){.until_us = now_us + LOGIN_WINDOW_S * G_TIME_SPAN_SECOND};
    }
    if (++f->count == LOGIN_FAILURES_MAX && now_us - logged_us >= G_TIME_SPAN_SECOND) {
        logged_us = now_us;
        api_log("%d failed logins from %s; its new tokens are refused for up to %d s", LOGIN_FAILURES_MAX,
                address, LOGIN_WINDOW_S);
    }
}
