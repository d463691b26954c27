#include "adapters/guest_events.h"

#include "adapters/log.h"
#include "adapters/runner/program.h"

#define RECONNECT_MS 200
#define RETRY_MS     10000

struct guest_events {
    struct guest_events_config c;
    struct program *program;
    guint timer;
    bool warned;
};

static gboolean start_program(gpointer ctx);

static void retry_after_failure(struct guest_events *g, const char *why)
{
    if (!g->warned) {
        log_warning(
            "cannot receive libvirt's events, so watchdogs and panics of guests may go unreported: %s", why);
    }
    g->warned = true;
    g->timer = g_timeout_add(RETRY_MS, start_program, g);
}

static void on_line(void *ctx, const char *line)
{
    const struct guest_events *g = ctx;

    g->c.line(g->c.ctx, line);
}

static void on_end(void *ctx, const struct run_result *res, bool gone)
{
    struct guest_events *g = ctx;

    if (!gone) {
        return;
    }
    if (res->code == 0) { /* libvirtd has exited */
        g->warned = false;
        g->timer = g_timeout_add(RECONNECT_MS, start_program, g);
    } else {
        retry_after_failure(g, res->reason);
    }
    program_free(g->program);
    g->program = NULL;
}

static gboolean start_program(gpointer ctx)
{
    struct guest_events *g = ctx;
    struct err err = ERR_INIT;
    struct program_spec spec;

    g->timer = 0;
    program_spec_init(&spec);
    spec.path = g_strdup(g->c.program);
    g_ptr_array_add(spec.env, g_strconcat("OCF_RESKEY_hypervisor=", g->c.hypervisor, NULL));
    g_ptr_array_add(spec.env, g_strconcat("OCF_RESKEY_lock_dir=", g->c.lock_dir, NULL));
    g_ptr_array_add(spec.env, g_strconcat("OCF_RESKEY_libvirt_run_dir=", g->c.libvirt_run_dir, NULL));
    g->program = program_start(&spec, on_line, on_end, g, &err);
    program_spec_fini(&spec);
    if (g->program == NULL) {
        retry_after_failure(g, err.msg);
    }
    return G_SOURCE_REMOVE;
}

struct guest_events *guest_events_new(const struct guest_events_config *c)
{
    struct guest_events *g = g_new0(struct guest_events, 1);

    g->c = *c;
    (void)start_program(g);
    return g;
}

void guest_events_free(struct guest_events *g)
{
    if (g == NULL) {
        return;
    }
    if (g->timer != 0) {
        (void)g_source_remove(g->timer);
    }
    program_free(g->program);
    g_free(g);
}
