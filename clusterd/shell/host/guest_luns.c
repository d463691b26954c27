#include "shell/host/guest_luns.h"

#include <glib.h>
#include <inttypes.h>
#include <string.h>

#include "common/ocf_agents.h"
#include "core/placement/placement.h"

#define COMPARE_MS 1000 /* the request depends on every VM, so it is not built after each event */
#define CHECK_MS   60000
#define SOON_MS    15000
#define TIMEOUT_MS 90000

static bool is_device(const char *path)
{
    return g_str_has_prefix(path, "/dev/") && strchr(path, '\n') == NULL;
}

static void append_disks(const struct state *s, uint32_t self, GString *request)
{
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        for (unsigned k = 0; k < vm->disks; k++) {
            if (is_device(vm->disk[k])) {
                g_string_append_printf(request, "disk %s %" PRIx64 " %s\n", vm->name,
                                       vm_confirmed_host_files(s, vm, self), vm->disk[k]);
            }
        }
    }
}

static void append_storage(const char *path, GString *request)
{
    if (is_device(path)) {
        g_string_append_printf(request, "storage %s\n", path);
    }
}

/* An exclusive volume's group can have more physical volumes than its source. */
static void append_volume(const struct volume *v, GString *request)
{
    char line[PATH_SIZE];

    append_storage(v->source, request);
    for (const char *at = v->agents; ocf_agents_read_next_line(&at, line, sizeof line);) {
        if (g_str_has_prefix(line, "vgname=") || g_str_has_prefix(line, "volgrpname=")) {
            g_string_append_printf(request, "storage /dev/%s\n", strchr(line, '=') + 1);
        }
    }
}

/* The request is described in agents/host/guest_luns.h. Returns false if no VM has a block device. */
static bool build_request(const struct state *s, uint32_t self, GString *request)
{
    bool has_disks;

    append_disks(s, self, request);
    has_disks = request->len > 0;
    for (unsigned i = 0; i < s->volumes; i++) {
        append_volume(s->volume[i], request);
    }
    append_storage(s->witness.index != 0 ? s->witness.path : "", request);
    g_string_append(request, "end\n");
    return has_disks;
}

static struct hash hash_text(const char *text)
{
    const struct hash zero = {0, 0};

    return text[0] != '\0' ? hash_bytes(zero, text, strlen(text)) : zero;
}

static uint64_t guest_luns_next_ms(const void *module)
{
    const struct guest_luns *g = module;

    return g->runs->local->st->index != g->index ? MIN(g->due_ms, g->compared_ms + COMPARE_MS) : g->due_ms;
}

static void update_if_due(void *module)
{
    struct guest_luns *g = module;
    const struct base *base = g->runs->base;
    struct run_spec spec = {.agent = "host", .action = "guest-luns", .timeout_ms = TIMEOUT_MS};
    g_autoptr(GString) request = NULL;
    struct params none = {0};
    struct hash hash;
    struct run *r;
    bool has_disks;

    if (base->now < guest_luns_next_ms(g)) {
        return;
    }
    g->index = g->runs->local->st->index;
    g->compared_ms = base->now;
    request = g_string_new("");
    has_disks = build_request(g->runs->local->st, base->cfg.self, request);
    hash = hash_text(has_disks ? request->str : "");
    if ((hash_eq(hash, g->request) && base->now < g->due_ms) ||
        (r = run_new(g->runs, RUN_GUEST_LUNS)) == NULL) {
        return;
    }
    g->due_ms = has_disks ? base->now + CHECK_MS : NEVER;
    g->request = hash;
    spec.request = request->str;
    if (run_program(g->runs, r, &spec, &none) != 0) {
        run_free(g->runs, r);
        g->due_ms = base->now + CHECK_MS;
    }
}

static void on_done(void *module, struct run *r, const struct run_result *res)
{
    struct guest_luns *g = module;
    struct base *base = g->runs->base;
    const bool cancelled = r->cancelled;

    run_free(g->runs, r);
    if (!res->started || res->timed_out || res->code != 0) {
        if (!cancelled) {
            base_log(base, LOG_L_WARNING, "cannot update the filter for the LUNs of VMs: %s",
                     res->timed_out ? "timed out" : res->reason);
        }
        g->due_ms = base->now + CHECK_MS;
        return;
    }
    if (res->output[0] != '\0') {
        g->due_ms = base->now + SOON_MS;
    }
    if (!hash_eq(hash_text(res->output), g->output)) {
        g->output = hash_text(res->output);
        g->storage->due_ms = base->now;
    }
}

const struct probe guest_luns_probe = {
    .purpose = RUN_GUEST_LUNS,
    .one_at_a_time = true,
    .consider = update_if_due,
    .next_ms = guest_luns_next_ms,
    .done = on_done,
};
