#include "adapters/runner/standby.h"

#include <string.h>

#include "common/fence_env.h"

struct standby {
    const char *keeper, *lock_path;
    GQueue waiting; /* the waiting agents (struct waiter), oldest first */
};

struct waiter {
    struct standby *sb;
    char *path; /* the fence agent's path */
    struct program *p;
    guint deadline;
    bool ending;
};

static void free_standby_agent(struct waiter *w)
{
    if (w->deadline) {
        (void)g_source_remove(w->deadline);
    }
    program_free(w->p);
    g_free(w->path);
    g_free(w);
}

static void ignore_agent_output_line(void *ctx, const char *line)
{
    (void)ctx;
    (void)line;
}

static void on_standby_agent_exit(void *ctx, const struct run_result *res, bool reaped)
{
    struct waiter *w = ctx;

    (void)res;
    if (reaped) {
        (void)g_queue_remove(&w->sb->waiting, w);
        free_standby_agent(w);
    }
}

static void stop_standby_agent(struct waiter *w)
{
    if (!w->ending) {
        w->ending = true;
        program_end(w->p, false);
    }
}

static gboolean on_standby_agent_timeout(gpointer ctx)
{
    struct waiter *w = ctx;

    w->deadline = 0;
    stop_standby_agent(w);
    return G_SOURCE_REMOVE;
}

static struct waiter *find_standby_agent(const struct standby *sb, const char *path)
{
    for (const GList *l = sb->waiting.head; l; l = l->next) {
        struct waiter *w = l->data;

        if (!w->ending && strcmp(w->path, path) == 0) {
            return w;
        }
    }
    return NULL;
}

static unsigned count_standby_agents(const struct standby *sb, const char *path)
{
    unsigned n = 0;

    for (const GList *l = sb->waiting.head; l; l = l->next) {
        const struct waiter *w = l->data;

        n += !w->ending && strcmp(w->path, path) == 0;
    }
    return n;
}

void standby_add_fence_env(struct program_spec *spec)
{
    static const char *const env[] = {FENCE_ENV};

    for (size_t i = 0; i < G_N_ELEMENTS(env); i++) {
        g_ptr_array_add(spec->env, g_strdup(env[i]));
    }
}

/* Starts one waiting agent. A failure is not reported, because the fence job then starts the agent itself
 * and reports the error. */
static bool start_standby_agent(struct standby *sb, const char *path)
{
    struct waiter *w = g_new0(struct waiter, 1);
    struct program_spec spec;

    program_spec_init(&spec);
    spec.path = g_strdup(sb->keeper);
    spec.action = g_strdup(path);
    spec.lock_path = g_strdup(sb->lock_path);
    spec.later = true;
    standby_add_fence_env(&spec);
    *w = (struct waiter){.sb = sb, .path = g_strdup(path)};
    w->p = program_start(&spec, ignore_agent_output_line, on_standby_agent_exit, w, NULL);
    program_spec_fini(&spec);
    if (!w->p) {
        free_standby_agent(w);
        return false;
    }
    w->deadline = g_timeout_add(STANDBY_MS, on_standby_agent_timeout, w);
    g_queue_push_tail(&sb->waiting, w);
    return true;
}

void standby_prestart_fence_agents(struct standby *sb, const char *path, unsigned count)
{
    for (unsigned n = count_standby_agents(sb, path);
         n < count && g_queue_get_length(&sb->waiting) < STANDBY_MAX && start_standby_agent(sb, path); n++) {
    }
}

void standby_stop_all_agents(struct standby *sb)
{
    for (GList *l = sb->waiting.head; l; l = l->next) {
        stop_standby_agent(l->data);
    }
}

struct program *
standby_take_and_run_agent(struct standby *sb, const char *path, const char *input,
                           void (*on_output_line)(void *ctx, const char *on_output_line),
                           void (*on_exit)(void *ctx, const struct run_result *res, bool gone), void *ctx)
{
    struct waiter *w = find_standby_agent(sb, path);
    struct program *p;

    if (!w) {
        return NULL;
    }
    if (!program_feed(w->p, input, on_output_line, on_exit, ctx)) {
        stop_standby_agent(w);
        return NULL;
    }
    p = w->p;
    w->p = NULL;
    (void)g_queue_remove(&sb->waiting, w);
    free_standby_agent(w);
    return p;
}

struct standby *standby_new(const char *keeper_path, const char *lock_path)
{
    struct standby *sb = g_new0(struct standby, 1);

    *sb = (struct standby){.keeper = keeper_path, .lock_path = lock_path};
    g_queue_init(&sb->waiting);
    return sb;
}

void standby_free(struct standby *sb)
{
    if (sb) {
        g_queue_clear_full(&sb->waiting, (GDestroyNotify)free_standby_agent);
        g_free(sb);
    }
}
