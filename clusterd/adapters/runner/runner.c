#include "adapters/runner/runner.h"

#include "adapters/runner/name_check.h"
#include "adapters/runner/program.h"
#include "adapters/runner/resident.h"
#include "adapters/runner/run_secrets.h"
#include "adapters/runner/standby.h"
#include "adapters/runner/alert_input.h"
#include "common/dns_name.h"
#include "common/rc.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <glib-unix.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define RUNNER_PENDING_MAX 4096
#define RUNNER_SETTLED_MS  2000 /* what runs longer waits for something; it does not count against the cap */

struct runner {
    struct runner_config c;
    GQueue waiting, running; /* of struct run */
    unsigned cap;            /* programs that may start at about the same time */
    guint turn;              /* the next loop turn launches one */
    bool no_orphans;         /* seen once, true for ever */
    char *lock_path;
    struct standby *standby;
    struct resident *resident; /* of the VM agent */
};

struct run {
    struct runner *r;
    uint64_t id;
    bool fence, urgent, cancelled;
    char *serial;
    uint32_t timeout_ms;
    gint64 since_us; /* queued, then started */
    struct program *p;
    struct program_spec spec; /* owned strings */
    guint deadline;
    bool reported; /* the result is out, the process hangs in the kernel */
    char *refused; /* why it will not be started */
    char *images;  /* the file with its list of images, which is deleted with the run; or NULL */
    struct buf secrets;
    struct name_check *device_name; /* owned; NULL unless a fence device needs DNS */
};

static void consider(struct runner *r);
static void hurry(struct runner *r);

/* ---- one run ---- */

static void run_free(struct run *run)
{
    if (run->deadline) {
        (void)g_source_remove(run->deadline);
    }
    program_free(run->p);
    program_spec_fini(&run->spec);
    g_free(run->images);
    g_free(run->serial);
    g_free(run->refused);
    buf_fini(&run->secrets);
    name_check_free(run->device_name);
    g_free(run);
}

/* Only for a run that has ended: an agent that outlives the daemon still needs its files. */
static void run_delete(struct run *run)
{
    if (run->images != NULL) {
        (void)unlink(run->images);
    }
    run_free(run);
}

static void report(struct run *run, const struct run_result *res)
{
    if (!run->reported && run->r->c.done) {
        run->reported = true;
        run->r->c.done(run->r->c.ctx, run->id, res);
    }
}

static void report_not_started(struct run *run, const char *why)
{
    struct run_result res = {.started = false, .code = -1, .output = ""};

    (void)snprintf(res.reason, sizeof res.reason, "%.*s", (int)sizeof res.reason - 1, why);
    report(run, &res);
}

static void on_line(void *ctx, const char *line)
{
    struct run *run = ctx;

    if (run->r->c.line && !run->reported) {
        run->r->c.line(run->r->c.ctx, run->id, line);
    }
}

static void on_end(void *ctx, const struct run_result *res, bool gone)
{
    struct run *run = ctx;
    struct runner *r = run->r;
    struct run_result masked = *res;

    if (res->timed_out || res->code == 1) { /* other statuses are a power state, or a cancellation */
        name_check_explain(run->device_name, masked.reason, sizeof masked.reason);
    }
    secret_mask_listed_values(&run->secrets, masked.reason, sizeof masked.reason);
    report(run, &masked);
    if (gone) {
        (void)g_queue_remove(&r->running, run);
        run_delete(run);
        hurry(r);
    }
}

/* ---- what is allowed, and its form ---- */

static bool plain_name(const char *s)
{
    size_t n = strspn(s, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.");

    return n > 0 && n < NAME_SIZE && s[n] == '\0' && s[0] != '.';
}

/* A document for the agent: complete or not there at all, readable by root only (it may hold passwords). */
static char *write_document(struct runner *r, const char *uuid, const char *end, const char *xml,
                            char **refused)
{
    char *dir = g_strdup_printf("%s/vms", r->c.run_dir), *path = g_strdup_printf("%s/%s%s", dir, uuid, end);
    GError *error = NULL;

    if (!g_uuid_string_is_valid(uuid)) {
        *refused = g_strdup_printf("'%.64s' is not a UUID", uuid);
    } else if (mkdir(dir, 0700) < 0 && errno != EEXIST) {
        *refused = g_strdup_printf("cannot create directory '%s': %s", dir, g_strerror(errno));
    } else if (!g_file_set_contents_full(path, xml, -1, G_FILE_SET_CONTENTS_CONSISTENT, 0600, &error)) {
        *refused = g_strdup_printf("cannot write '%s': %s", path, error->message);
        g_error_free(error);
    }
    g_free(dir);
    if (*refused) {
        g_free(path);
        path = NULL;
    }
    return path;
}

/* A line of a fence agent's input; what would make two lines of one is refused. */
static void add_fence_param(GString *in, const char *key, const char *value, char **refused)
{
    if (g_str_has_prefix(key, "pcmk_") || g_str_has_prefix(key, "CRM_meta_") || strcmp(key, "action") == 0) {
        return;
    }
    if (strpbrk(key, "=\n") || strchr(value, '\n')) {
        *refused = g_strdup_printf(
            "invalid parameter '%.64s': line breaks are not allowed, and the name must not contain '='", key);
        return;
    }
    g_string_append_printf(in, "%s=%s\n", key, value);
}

static void build_fence(struct run *run, const struct run_spec *spec)
{
    GString *in = g_string_new(NULL);

    g_string_append_printf(in, "action=%s\n", spec->action);
    for (unsigned i = 0; i < spec->params && !run->refused; i++) {
        add_fence_param(in, spec->param[i].key, spec->param[i].value, &run->refused);
        if (run->device_name == NULL && dns_is_fence_address_key(spec->param[i].key)) {
            run->device_name = name_check_start(spec->param[i].value);
        }
    }
    run->spec.path = g_strdup_printf("%s/%s", run->r->c.fence_dir, spec->agent);
    run->spec.input = g_string_free(in, FALSE);
    /* N1: a query that outlives its daemon switches nothing, so the next daemon need not wait for it. */
    run->spec.lock_path = strcmp(spec->action, "status") != 0 ? g_strdup(run->r->lock_path) : NULL;
    standby_add_fence_env(&run->spec);
}

static void add_ocf_param(GPtrArray *env, const char *key, const char *value)
{
    if (strpbrk(key, "=") == NULL) {
        g_ptr_array_add(env, g_strdup_printf("OCF_RESKEY_%s=%s", key, value));
    }
}

/* Where it finds what it is told while it runs: nothing yet. */
static void add_told(struct run *run, const struct run_spec *spec)
{
    char *path = g_strdup_printf("%s/vms/%s.told", run->r->c.run_dir, spec->xml_uuid);

    (void)unlink(path);
    add_ocf_param(run->spec.env, "told", path);
    g_free(path);
}

/* Passes a text, if there is one, as the path of a file. */
static void add_document(struct run *run, const char *uuid, const char *param, const char *suffix,
                         const char *text, GPtrArray *env)
{
    if (uuid && text && !run->refused) {
        char *path = write_document(run->r, uuid, suffix, text, &run->refused);

        add_ocf_param(env, param, path ? path : "");
        g_free(path);
    }
}

static void add_job_images(struct run *run, const struct run_spec *spec)
{
    char suffix[40];

    (void)snprintf(suffix, sizeof suffix, ".%" PRIu64 ".images", spec->id); /* runs of a VM may overlap */
    run->images = write_document(run->r, spec->xml_uuid, suffix, spec->images, &run->refused);
    if (strcmp(spec->action, "stop") == 0) {
        g_clear_pointer(&run->refused, g_free); /* a full /run keeps no VM from stopping */
    }
    add_ocf_param(run->spec.env, "images", run->images ? run->images : "");
}

static void build_ocf(struct run *run, const struct run_spec *spec)
{
    GPtrArray *env = run->spec.env;

    run->spec.path = g_strdup_printf("%s/%s", run->r->c.agent_dir, spec->agent);
    run->spec.action = g_strdup(spec->action);
    run->spec.lock_path = spec->bars_node ? g_strdup(run->r->lock_path) : NULL;
    if (spec->is_probe) {
        run->spec.start = resident_start_child;
        run->spec.start_ctx = run->r->resident;
    }
    g_ptr_array_add(env, g_strdup("OCF_ROOT=" CLUSTERD_OCF_ROOT));
    g_ptr_array_add(env, g_strdup("OCF_RA_VERSION_MAJOR=1"));
    g_ptr_array_add(env, g_strdup("OCF_RA_VERSION_MINOR=1"));
    g_ptr_array_add(env, g_strdup("OCF_EXIT_REASON_PREFIX=" PROGRAM_REASON));
    g_ptr_array_add(env, g_strdup("OCF_RESOURCE_PROVIDER=clusterd"));
    g_ptr_array_add(env, g_strdup_printf("OCF_RESOURCE_TYPE=%s", spec->agent));
    g_ptr_array_add(env,
                    g_strdup_printf("OCF_RESOURCE_INSTANCE=%s", spec->serial ? spec->serial : spec->agent));
    for (unsigned i = 0; i < spec->params; i++) {
        add_ocf_param(env, spec->param[i].key, spec->param[i].value);
    }
    /* C3: until it holds its VM's lock nobody sees it; if we die before, it does nothing. */
    g_ptr_array_add(env, g_strdup_printf("OCF_RESKEY_launcher=%d", (int)getpid()));
    if (spec->xml_uuid && spec->xml) {
        char *path = write_document(run->r, spec->xml_uuid, ".xml", spec->xml, &run->refused);

        if (path) {
            add_ocf_param(env, "config", path);
        } else if (g_uuid_string_is_valid(spec->xml_uuid) && strcmp(spec->action, "start") != 0 &&
                   strcmp(spec->action, "test-start") != 0) {
            g_clear_pointer(&run->refused, g_free); /* S2: what ends a VM needs its UUID only, and no room */
        }
        g_free(path);
    }
    add_document(run, spec->xml_uuid, "next", ".next.xml", spec->next_xml, env);
    add_document(run, spec->xml_uuid, "paths", ".paths", spec->paths, env);
    add_document(run, spec->xml_uuid, "disk_users", ".users", spec->disk_users, env);
    if (strcmp(spec->action, "images") == 0 || strcmp(spec->action, "disks") == 0) {
        /* This list stays, because drain-on-shutdown needs it to recognize a deleted image (D11). */
        add_document(run, spec->xml_uuid, "images", ".look.images", spec->images, env);
    } else if (spec->xml_uuid && spec->images && !run->refused) {
        add_job_images(run, spec);
    }
    if (spec->is_told && !run->refused) {
        add_told(run, spec);
    }
}

static void build_host(struct run *run, const struct run_spec *spec)
{
    run->spec.path = g_strdup(run->r->c.host_program);
    run->spec.action = g_strdup(spec->action);
    run->spec.input = g_strdup(spec->request);
    run->spec.whole = !spec->reports_progress;
    run->spec.lock_path = spec->bars_node ? g_strdup(run->r->lock_path) : NULL;
}

static void build_alert(struct run *run, const struct run_spec *spec)
{
    const char *built_in =
        strcmp(spec->agent, "webhook") == 0 ? run->r->c.webhook_program : run->r->c.mail_program;

    run->spec.path = g_strdup(spec->program[0] != '\0' ? spec->program : built_in);
    run->spec.input = alert_input_format_json(spec);
    alert_input_append_env_vars(spec, run->spec.env);
}

static struct run *run_new(struct runner *r, const struct run_spec *spec)
{
    struct run *run = g_new0(struct run, 1);

    run->r = r;
    run->id = spec->id;
    run->fence = spec->fence;
    run->urgent = spec->urgent || spec->fence;
    run->serial = g_strdup(spec->serial);
    run->timeout_ms = spec->timeout_ms;
    run->since_us = g_get_monotonic_time();
    program_spec_init(&run->spec);
    run_secrets_collect_from_params(spec, &run->secrets);
    if (!plain_name(spec->agent) || !plain_name(spec->action) ||
        (spec->fence && !g_str_has_prefix(spec->agent, "fence_"))) {
        run->refused = g_strdup_printf("invalid agent or action: '%.64s %.64s'", spec->agent, spec->action);
    } else if (spec->request) {
        build_host(run, spec);
    } else if (spec->program) {
        build_alert(run, spec);
    } else if (spec->fence) {
        build_fence(run, spec);
    } else {
        build_ocf(run, spec);
    }
    return run;
}

/* ---- the queue ---- */

static gboolean on_deadline(gpointer ctx)
{
    struct run *run = ctx;

    run->deadline = 0;
    program_end(run->p, true);
    return G_SOURCE_REMOVE;
}

/* A program could not be started, or must not be: its result comes from here, in a loop turn of its own. */
static void drop(struct run *run, const char *why)
{
    struct runner *r = run->r;

    report_not_started(run, why);
    (void)g_queue_remove(&r->waiting, run);
    run_delete(run);
    consider(r);
}

static void launch(struct run *run)
{
    struct runner *r = run->r;
    struct err err = ERR_INIT;

    if (run->fence) {
        run->p =
            standby_take_and_run_agent(r->standby, run->spec.path, run->spec.input, on_line, on_end, run);
    }
    if (!run->p) {
        run->p = program_start(&run->spec, on_line, on_end, run, &err);
    }
    if (!run->p) {
        drop(run, err.msg);
        return;
    }
    (void)g_queue_remove(&r->waiting, run);
    g_queue_push_tail(&r->running, run);
    run->since_us = g_get_monotonic_time();
    run->deadline = g_timeout_add(run->timeout_ms, on_deadline, run);
}

static bool serial_taken(const struct runner *r, const struct run *run, const GList *upto)
{
    for (const GList *l = r->running.head; l; l = l->next) {
        if (g_strcmp0(((const struct run *)l->data)->serial, run->serial) == 0) {
            return true;
        }
    }
    for (const GList *l = r->waiting.head; l != upto; l = l->next) {
        if (g_strcmp0(((const struct run *)l->data)->serial, run->serial) == 0) {
            return true;
        }
    }
    return false;
}

/* Programs that began lately: launching many at once would starve the loop and the host. */
static unsigned starting(const struct runner *r)
{
    gint64 now = g_get_monotonic_time();
    unsigned n = 0;

    for (const GList *l = r->running.head; l; l = l->next) {
        n += now - ((const struct run *)l->data)->since_us < RUNNER_SETTLED_MS * 1000;
    }
    return n;
}

static bool waited_too_long(const struct run *run)
{
    return g_get_monotonic_time() - run->since_us > (gint64)run->timeout_ms * 1000;
}

static bool is_probe(const struct run *run)
{
    return run->spec.start != NULL;
}

/* The first that may go now. */
static struct run *next_run(struct runner *r)
{
    bool full = starting(r) >= r->cap;

    for (GList *l = r->waiting.head; l; l = l->next) {
        struct run *run = l->data;

        if (run->refused || run->cancelled || waited_too_long(run)) {
            return run;
        }
        if ((full && !run->urgent) || (run->serial && serial_taken(r, run, l))) {
            continue;
        }
        if (!is_probe(run) || resident_prepare(r->resident)) {
            return run;
        }
    }
    return NULL;
}

static gboolean on_turn(gpointer ctx)
{
    struct runner *r = ctx;
    struct run *run = next_run(r);

    r->turn = 0;
    if (!run) {
        consider(r);
    } else if (run->refused || run->cancelled) {
        drop(run, run->cancelled ? "the action was cancelled before its agent was started" : run->refused);
    } else if (waited_too_long(run)) {
        drop(run, "the action timed out before it could start because an earlier action on the same VM, "
                  "volume or fence device is still running");
    } else {
        launch(run);
        consider(r);
    }
    return G_SOURCE_REMOVE;
}

/* One launch for each loop turn; a wait when nothing may go yet (the end of a program cuts it short). */
static void consider(struct runner *r)
{
    if (r->turn || g_queue_is_empty(&r->waiting)) {
        return;
    }
    if (next_run(r)) {
        r->turn = g_idle_add_full(G_PRIORITY_DEFAULT, on_turn, r, NULL);
    } else {
        r->turn = g_timeout_add(starting(r) >= r->cap ? 100 : 1000, on_turn, r);
    }
}

/* Puts the turn, that may be a wait, forward. */
static void hurry(struct runner *r)
{
    if (r->turn) {
        (void)g_source_remove(r->turn);
        r->turn = 0;
    }
    consider(r);
}

static void on_resident_changed(void *ctx, const char *failure)
{
    struct runner *r = ctx;

    for (GList *l = r->waiting.head; l != NULL && failure != NULL; l = l->next) {
        struct run *run = l->data;

        if (is_probe(run) && run->refused == NULL) {
            run->refused = g_strdup(failure);
        }
    }
    hurry(r);
}

/* ---- the port ---- */

/* Fencing goes before everything else that waits; and what one has begun before that of other hosts: the VMs
 * of the first need not wait until the last is off, where one device switches many. */
static void enqueue(struct runner *r, struct run *run, bool goes_on)
{
    GList *l = r->waiting.head;

    while (l && !goes_on && (!run->fence || ((const struct run *)l->data)->fence)) {
        l = l->next;
    }
    g_queue_insert_before(&r->waiting, l, run);
}

static int runner_run(void *ctx, const struct run_spec *spec)
{
    struct runner *r = ctx;

    if (g_queue_get_length(&r->waiting) >= RUNNER_PENDING_MAX) {
        return RC_BUSY;
    }
    enqueue(r, run_new(r, spec), spec->goes_on);
    hurry(r);
    return 0;
}

static void runner_cancel(void *ctx, uint64_t id)
{
    struct runner *r = ctx;

    for (GList *l = r->waiting.head; l; l = l->next) {
        struct run *run = l->data;

        if (run->id == id) {
            run->cancelled = true;
            hurry(r);
            return;
        }
    }
    for (GList *l = r->running.head; l; l = l->next) {
        struct run *run = l->data;

        if (run->id == id) {
            program_end(run->p, false);
            return;
        }
    }
}

static void runner_tell(void *ctx, uint64_t id, const char *text)
{
    struct runner *r = ctx;

    for (GList *l = r->running.head; l; l = l->next) {
        const struct run *run = l->data;
        char *refused = NULL;

        if (run->id == id && run->serial) {
            g_free(write_document(r, run->serial, ".told", text, &refused));
            g_free(refused); /* it goes on as before */
        }
    }
}

/* True while somebody holds the lock of that file; a free one is removed. */
static bool lock_is_held(const char *path)
{
    int fd = open(path, O_RDWR | O_CLOEXEC);
    bool held;

    if (fd < 0) {
        return errno != ENOENT;
    }
    held = flock(fd, LOCK_EX | LOCK_NB) < 0;
    if (!held) {
        (void)unlink(path);
    }
    (void)close(fd);
    return held;
}

static bool runner_fence_orphans(void *ctx)
{
    struct runner *r = ctx;
    char *dir_path = g_path_get_dirname(r->lock_path);
    struct dirent *e;
    bool held = false;
    DIR *dir;

    if (!r->no_orphans) {
        dir = opendir(dir_path);
        while (dir && (e = readdir(dir))) {
            char *path = g_strdup_printf("%s/%s", dir_path, e->d_name);

            if (e->d_name[0] != '.' && strcmp(path, r->lock_path) != 0) {
                held |= lock_is_held(path);
            }
            g_free(path);
        }
        if (dir) {
            (void)closedir(dir);
        }
        r->no_orphans = dir && !held;
        held |= !dir;
    }
    g_free(dir_path);
    return held;
}

static void runner_prepare(void *ctx, const char *agent, unsigned count)
{
    struct runner *r = ctx;
    char *path;

    if (!agent) {
        standby_stop_all_agents(r->standby);
    } else if (plain_name(agent) && g_str_has_prefix(agent, "fence_")) {
        path = g_strdup_printf("%s/%s", r->c.fence_dir, agent);
        standby_prestart_fence_agents(r->standby, path, count);
        g_free(path);
    }
}

struct runner *runner_new(const struct runner_config *c, struct err *err)
{
    struct runner *r = g_new0(struct runner, 1);
    char *dir = g_strdup_printf("%s/fence", c->run_dir);
    g_autofree char *vm_agent = g_strdup_printf("%s/VirtualMachine", c->agent_dir);

    r->c = *c;
    r->cap = MAX(4 * g_get_num_processors(), 8);
    g_queue_init(&r->waiting);
    g_queue_init(&r->running);
    r->lock_path = g_strdup_printf("%s/%016" PRIx64 ".lock", dir, c->session);
    r->standby = standby_new(c->keeper_program, r->lock_path);
    r->resident = resident_new(vm_agent, on_resident_changed, r);
    if (mkdir(dir, 0700) < 0 && errno != EEXIST) {
        (void)err_set(err, RC_IO, "cannot create directory '%s': %s", dir, strerror(errno));
        runner_free(r);
        r = NULL;
    }
    g_free(dir);
    return r;
}

void runner_free(struct runner *r)
{
    if (!r) {
        return;
    }
    if (r->turn) {
        (void)g_source_remove(r->turn);
    }
    g_queue_clear_full(&r->waiting, (GDestroyNotify)run_free);
    g_queue_clear_full(&r->running, (GDestroyNotify)run_free);
    standby_free(r->standby);
    resident_free(r->resident);
    g_free(r->lock_path);
    g_free(r);
}

void runner_port(struct runner *r, struct runner_port *out)
{
    *out = (struct runner_port){.ctx = r,
                                .run = runner_run,
                                .cancel = runner_cancel,
                                .fence_orphans = runner_fence_orphans,
                                .prepare = runner_prepare,
                                .tell = runner_tell};
}
