#include "adapters/api_server.h"

#include <string.h>
#include <unistd.h>

#include "adapters/log.h"
#include "adapters/runner/program.h"
#include "adapters/runner/runner.h"
#include "adapters/ticker.h"
#include "common/api.h"

#define RESTART_MS     1000
#define RETRY_MS       10000 /* after a repeated failure */
#define CERTIFICATE_MS 60000 /* the host's addresses and the operator's files can change at any time */

/* One of the two actions of the program. */
struct task {
    struct api_server *owner;
    const char *action;
    struct program *program;
    uint64_t due_ms;
    char failure[TEXT_SIZE]; /* the last one that was logged */
};

struct api_server {
    struct api_server_config c;
    struct ticker *ticker;
    bool is_on;
    char address[SUBNET_ADDRESS]; /* the cluster address that the certificate was last issued for */
    int lifeline;                 /* the server exits when this is closed; -1 if it is */
    struct task server, certificate;
};

static uint64_t now_ms(const struct api_server *a)
{
    return a->c.clock->now_ms(a->c.clock->ctx);
}

static void remove_files(void)
{
    (void)unlink(API_SERVER_FILE);
    (void)unlink(API_CA_FILE);
}

static void close_lifeline(struct api_server *a)
{
    if (a->lifeline >= 0) {
        (void)close(a->lifeline);
    }
    a->lifeline = -1;
}

static void retry_after_failure(struct task *t, const char *why)
{
    const bool is_repeated = strcmp(t->failure, why) == 0;

    if (!is_repeated) {
        log_warning("api: %s", why);
    }
    (void)g_strlcpy(t->failure, why, sizeof t->failure);
    t->due_ms = now_ms(t->owner) + (is_repeated ? RETRY_MS : RESTART_MS);
}

static void on_line(void *, const char *line)
{
    log_notice("api:%s", line + strlen(RUNNER_PROGRESS));
}

static void on_end(void *ctx, const struct run_result *res, bool gone)
{
    struct task *t = ctx;
    struct api_server *a = t->owner;

    if (!gone) {
        return;
    }
    g_clear_pointer(&t->program, program_free);
    if (t == &a->server) {
        close_lifeline(a);
    }
    if (!a->is_on) {
        remove_files();
    } else if (res->code != 0) {
        retry_after_failure(t, res->reason);
    } else {
        t->failure[0] = '\0';
    }
}

static void start_task(struct task *t, uint64_t interval_ms, int *input)
{
    struct api_server *a = t->owner;
    struct err err = ERR_INIT;
    struct program_spec spec;

    t->due_ms = now_ms(a) + interval_ms;
    program_spec_init(&spec);
    spec.path = g_strdup(a->c.program);
    spec.action = g_strdup(t->action);
    spec.socket = input;
    g_ptr_array_add(spec.env, g_strdup_printf(API_NAMES_VARIABLE "=%s %s", a->c.node, a->address));
    t->program = program_start(&spec, on_line, on_end, t, &err);
    program_spec_fini(&spec);
    if (t->program == NULL) {
        retry_after_failure(t, err.msg);
    }
}

static uint64_t task_due_ms(const struct task *t)
{
    return t->owner->is_on && t->program == NULL ? t->due_ms : UINT64_MAX;
}

static bool options_have_changed(const struct api_server *a, const struct options *o)
{
    return a->is_on != (o->api != 0) || strcmp(a->address, o->address) != 0;
}

static uint64_t next_ms(void *ctx)
{
    const struct api_server *a = ctx;

    return options_have_changed(a, a->c.options(a->c.ctx))
               ? 0
               : MIN(task_due_ms(&a->server), task_due_ms(&a->certificate));
}

static void follow_options(struct api_server *a, const struct options *o)
{
    a->is_on = o->api != 0;
    (void)g_strlcpy(a->address, o->address, sizeof a->address);
    a->server.due_ms = a->certificate.due_ms = 0;
    if (!a->is_on && a->server.program != NULL) {
        log_notice("api: stopping, because the option api is off");
        program_end(a->server.program, false);
    }
}

static void on_tick(void *ctx)
{
    struct api_server *a = ctx;
    const struct options *o = a->c.options(a->c.ctx);

    if (options_have_changed(a, o)) {
        follow_options(a, o);
    }
    if (task_due_ms(&a->certificate) <= now_ms(a)) {
        start_task(&a->certificate, CERTIFICATE_MS, NULL);
    }
    if (task_due_ms(&a->server) <= now_ms(a)) {
        start_task(&a->server, RESTART_MS, &a->lifeline);
    }
}

struct api_server *api_server_new(const struct api_server_config *c)
{
    struct api_server *a = g_new(struct api_server, 1);

    *a = (struct api_server){.c = *c,
                             .lifeline = -1,
                             .server = {.owner = a, .action = "serve"},
                             .certificate = {.owner = a, .action = "certificate"}};
    a->ticker = ticker_new(c->clock, next_ms, on_tick, a);
    return a;
}

/* A server that has run for a while has recovered. */
const char *api_server_failure(const struct api_server *a)
{
    if (a == NULL || !a->is_on) {
        return NULL;
    }
    if (a->certificate.failure[0] != '\0') {
        return a->certificate.failure;
    }
    return a->server.failure[0] != '\0' && (a->server.program == NULL || now_ms(a) < a->server.due_ms)
               ? a->server.failure
               : NULL;
}

void api_server_free(struct api_server *a)
{
    if (a == NULL) {
        return;
    }
    ticker_free(a->ticker);
    close_lifeline(a);
    program_free(a->server.program);
    program_free(a->certificate.program);
    remove_files();
    g_free(a);
}
