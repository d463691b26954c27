#include "shell/host/certificates.h"

#include <stdio.h>
#include <string.h>

#include "shell/run/agent_output.h"

#define CHECK_MS         300000 /* check interval; libvirt's TLS socket can fail at any time */
#define RECHECK_MS       20000  /* shorter interval while an operator must still fix the TLS setup */
#define CHECK_TIMEOUT_MS 60000  /* timeout of one check; libvirt may hang */

static struct hash revocation_list_hash(const struct certificates *c)
{
    const struct hash zero = {0, 0};
    const char *list = c->local->st->revoked;

    return list[0] != '\0' ? hash_bytes(zero, list, strlen(list)) : zero;
}

/* Returns true if migrations must use TLS. */
static bool tls_is_required(const struct certificates *c)
{
    return c->local->st->opt.migration_transport == MEMORY_BY_TLS;
}

static bool certificate_check_is_due(const struct certificates *c)
{
    return c->base->now >= c->look_ms || !hash_eq(c->refused, revocation_list_hash(c)) ||
           c->needed != tls_is_required(c);
}

static void certificates_check_if_due(void *module)
{
    struct certificates *c = module;
    struct run_spec spec = {.agent = "host", .action = "certificates", .timeout_ms = CHECK_TIMEOUT_MS};
    struct params none = {0};
    struct run *r;

    if (!certificate_check_is_due(c) || (r = run_new(c->runs, RUN_CERTIFICATES)) == NULL) {
        return;
    }
    c->refused = revocation_list_hash(c);
    c->needed = tls_is_required(c);
    c->look_ms = c->base->now + CHECK_MS;
    spec.request = c->local->st->revoked;
    if (run_program(c->runs, r, &spec, &none) != 0) {
        run_free(c->runs, r);
    }
}

static uint64_t certificates_next_wakeup_ms(const void *module)
{
    const struct certificates *c = module;

    return certificate_check_is_due(c) ? c->base->now : c->look_ms;
}

/* Writes a message to `problem_text` if this host's setup conflicts with migration_transport=tls, so that the
 * operator learns of it before a migration fails. `cert_serials` is empty if the host has no certificate. */
static void check_tls_requirement(const struct certificates *c, const char *cert_serials,
                                  char problem_text[TEXT_SIZE])
{
    const char *uri = c->base->cfg.migration_uri != NULL ? c->base->cfg.migration_uri : "";

    if (!tls_is_required(c) || strstr(uri, "+tls://") != NULL) {
        return;
    }
    if (uri[0] != '\0') {
        (void)snprintf(problem_text, TEXT_SIZE,
                       "migration_uri '%.200s' in the node's clusterd.conf conflicts with "
                       "migration_transport=tls; remove migration_uri",
                       uri);
    } else if (cert_serials[0] == '\0') {
        (void)snprintf(problem_text, TEXT_SIZE,
                       "the node has no certificate, but migration_transport=tls requires one; to issue it, "
                       "run: clusterctl cluster setup NAME HOST…");
    }
}

static bool certificate_status_has_changed(const struct node *self, const char *cert_serials,
                                           const char *problem_text, bool lacks_required_cert)
{
    if (strcmp(self->certificate, problem_text) != 0 || self->no_tls != lacks_required_cert) {
        return true;
    }
    return cert_serials[0] != '\0' && strcmp(self->serials, cert_serials) != 0;
}

static bool propose_certificate_status(struct certificates *c, struct event *e, const char *cert_serials,
                                       const char *problem_text, bool lacks_required_cert)
{
    if (cert_serials[0] != '\0' && event_put(e, "serials", cert_serials) != 0) {
        return false;
    }
    if (lacks_required_cert && event_put(e, "tls", "no") != 0) {
        return false;
    }
    if (problem_text[0] != '\0' && event_set_text(e, problem_text) != 0) {
        return false;
    }
    return propose_event(c->proposals, e, 0) == 0;
}

static void certificates_on_agent_done(void *module, struct run *r, const struct run_result *res)
{
    struct certificates *c = module;
    const struct node *self = local_state_self(c->local);
    char serials[sizeof self->serials] = "", trouble[TEXT_SIZE] = "";
    bool no_tls = false;
    struct event e;

    event_init(&e, EV_NODE_CERTIFICATE);
    e.node = c->base->cfg.self;
    (void)output_find_value(res->output, RESULT_serials, serials, sizeof serials);
    (void)output_find_value(res->output, RESULT_trouble, trouble, sizeof trouble);
    if (!res->started || res->timed_out || res->code != 0) {
        base_log(c->base, LOG_L_WARNING, "cannot check this host's certificates: %s",
                 res->timed_out ? "timed out" : res->reason);
        snprintf(trouble, sizeof trouble,
                 "the node could not check its certificates; run on that node: journalctl -u clusterd");
    } else if (trouble[0] == '\0') {
        check_tls_requirement(c, serials, trouble);
        c->look_ms = c->base->now + (trouble[0] == '\0' ? CHECK_MS : RECHECK_MS);
        no_tls = trouble[0] != '\0' && serials[0] == '\0';
    }
    if (self != NULL && !r->cancelled && certificate_status_has_changed(self, serials, trouble, no_tls) &&
        !propose_certificate_status(c, &e, serials, trouble, no_tls)) {
        base_fail_fatally(c->base, "cannot report the status of this host's certificates to the cluster");
    }
    event_fini(&e);
    run_free(c->runs, r);
}

const struct probe certificates_probe = {
    .purpose = RUN_CERTIFICATES,
    .one_at_a_time = true,
    .consider = certificates_check_if_due,
    .next_ms = certificates_next_wakeup_ms,
    .done = certificates_on_agent_done,
};
