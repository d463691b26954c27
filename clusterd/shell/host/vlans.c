#include "shell/host/vlans.h"

#include <stdio.h>
#include <string.h>

#include "common/cleanup.h"
#include "core/network/vlan.h"
#include "core/state_edit.h"
#include "shell/run/agent_output.h"

#define REPAIR_MS  10000 /* restarting the parent interface deletes its VLANs */
#define TIMEOUT_MS 20000

/* Entry indexes only grow, so the sum changes with each addition or removal. */
static uint64_t identify_set(const struct state *s)
{
    uint64_t sum = 0;

    for (unsigned i = 0; i < s->vlans; i++) {
        sum += s->vlan[i]->added * s->vlan[i]->added;
    }
    return sum;
}

static uint64_t vlans_next_ms(const void *module)
{
    const struct vlans *v = module;
    const struct state *s = v->runs->local->st;

    if (identify_set(s) != v->applied_set) {
        return v->runs->base->now;
    }
    return s->vlans > 0 ? v->due_ms : NEVER;
}

/* The request is described in agents/host/vlan.h. */
static void apply_if_due(void *module)
{
    struct vlans *v = module;
    const struct state *s = v->runs->local->st;
    char request[VLANS_MAX * (2 * VLAN_NAME_SIZE + 8) + 1] = "";
    struct run_spec spec = {
        .agent = "host", .action = "vlans", .request = request, .timeout_ms = TIMEOUT_MS, .urgent = true};
    const bool is_first = v->due_ms == 0;
    struct params none = {0};
    size_t len = 0;
    struct run *r;

    if (v->runs->base->now < vlans_next_ms(v) || (r = run_new(v->runs, RUN_VLANS)) == NULL) {
        return;
    }
    for (unsigned i = 0; i < s->vlans; i++) {
        const struct vlan *one = s->vlan[i];

        text_format(request + len, sizeof request - len, "%s %u %s\n", one->name, one->id, one->parent);
        len += strlen(request + len);
    }
    v->applied_set = identify_set(s);
    v->due_ms = v->runs->base->now + REPAIR_MS;
    if (run_program(v->runs, r, &spec, &none) != 0) {
        run_free(v->runs, r);
        return;
    }
    v->runs->awaits_vlans = is_first;
}

/* Returns "" if the bridge works, or else the reason. */
static const char *find_result(const struct run_result *res, const char *name, char out[TEXT_SIZE])
{
    const char *at = res->started ? res->output : "", *line;
    size_t len, name_len = strlen(name);

    while ((line = output_next_line(&at, &len)) != NULL) {
        if (len > name_len && strncmp(line, name, name_len) == 0 && line[name_len] == '=') {
            text_format(out, TEXT_SIZE, "%.*s", (int)(len - name_len - 1), line + name_len + 1);
            return out;
        }
    }
    return res->timed_out ? "creating the bridge timed out" : "see its log: journalctl -u clusterd";
}

static void report_changes(struct vlans *v, const struct run *r, const struct run_result *res)
{
    const struct state *s = v->runs->local->st;
    const uint32_t self = v->runs->base->cfg.self;
    struct event e;

    event_init(&e, EV_NODE_VLANS);
    e.node = self;
    e.index = r->index;
    for (unsigned i = 0; i < s->vlans; i++) {
        const struct vlan *one = s->vlan[i];
        char text[TEXT_SIZE];
        const char *error = find_result(res, one->name, text);
        const node_set known = error[0] == '\0' ? one->ready : one->failed;

        if (one->added <= r->index && (known & NODE_BIT(self)) == 0 && e.kvs < VLANS_MAX / 4) {
            base_add_event_field(v->runs->base, &e, one->name, "%s", error);
        }
    }
    if (e.kvs > 0 && !proposal_waits(v->proposals, EV_NODE_VLANS)) {
        (void)propose_event(v->proposals, &e, 0); /* the next run reports whatever is still unknown */
    }
    event_fini(&e);
}

static void on_done(void *module, struct run *r, const struct run_result *res)
{
    struct vlans *v = module;

    v->runs->awaits_vlans = false;
    if (!r->cancelled) {
        report_changes(v, r, res);
    }
    run_free(v->runs, r);
}

const struct probe vlans_probe = {
    .purpose = RUN_VLANS,
    .one_at_a_time = true,
    .consider = apply_if_due,
    .next_ms = vlans_next_ms,
    .done = on_done,
};
