/* load.c - nodes report their load, and the core balances it or saves power. */
#include "rig.h"

#include <stdlib.h>
#include <string.h>

#include "core/load/optimize.h"
#include "core/vm/power.h"
#include "core/vm/readiness.h"
#include "core/explain/failover.h"
#include "core/explain/outlook.h"

/* Reads NAME=A/B/C from the words; what is missing is 0. */
static void figures_of(const char *name, char **w, unsigned n, double out[3])
{
    out[0] = out[1] = out[2] = 0;
    for (unsigned i = 0; i < n; i++) {
        char *at = w[i] + strcspn(w[i], "=");

        if ((size_t)(at - w[i]) != strlen(name) || strncmp(w[i], name, strlen(name)) != 0) {
            continue;
        }
        for (unsigned k = 0; k < 3 && *at != '\0'; k++) {
            out[k] = strtod(at + 1, &at);
        }
    }
}

static void send_sample(struct rig *r, const struct node *node, char **w, unsigned n)
{
    static struct node_sample sample;
    double of[3];

    figures_of(node->name, w, n, of);
    sample.cpu = (uint32_t)(of[0] * ONE_CPU);
    sample.stall = (uint32_t)(of[1] * 1000);
    sample.available_mib = (uint32_t)node->memory_mib;
    sample.vms = 0;
    for (unsigned i = 0; i < r->s->vms; i++) {
        if (vm_claim(r->s->vm[i], node->id) != NULL) {
            figures_of(r->s->vm[i]->name, w, n, of);
            sample.cpu += (uint32_t)(of[0] * ONE_CPU);
            sample.vm[sample.vms++] = (struct vm_sample){load_table_key_for_vm(r->s->vm[i]),
                                                         {[LOAD_CPU] = (uint32_t)(of[0] * ONE_CPU),
                                                          [LOAD_READY] = (uint32_t)(of[1] * ONE_CPU),
                                                          [LOAD_SWAP] = (uint32_t)of[2]}};
        }
    }
    loads_add_node_sample(&r->loads, r->s, node->id, &sample);
}

/* Returns whether the core has begun an operation. */
static bool optimize(struct rig *r)
{
    struct decisions d = {NULL, 0, 0};
    bool begun = false;

    if (core_decide_optimizations(r->s, &r->w, &d) != 0) {
        die("out of memory", "");
    }
    for (unsigned i = 0; i < d.n; i++) {
        begun = begun || d.e[i].kind == EV_OP_BEGIN;
        put(r, &d.e[i]);
    }
    decisions_fini(&d);
    return begun;
}

void play_load(struct rig *r, char **w, unsigned n)
{
    uint32_t interval_ms = load_sample_interval_ms(&r->s->opt);

    r->w.loads = &r->loads;
    for (uint64_t ms = interval_ms; ms <= number(w[0]) * 60000; ms += interval_ms) {
        r->now_ms += interval_ms;
        r->loads.now_ms += interval_ms;
        r->loads.wall_ms = r->now_ms;
        for (node_set left = r->w.present; left != 0; left &= left - 1) {
            send_sample(r, &r->s->node[node_set_first(left)], w + 1, n - 1);
        }
        if (optimize(r)) {
            printf("      that was after %.1f minutes\n", (double)ms / 60000);
            return;
        }
    }
}

void play_advice(struct rig *r, char **w, unsigned n)
{
    struct advice advice;

    if (n > 0) {
        printf("    %s\n", power_node_can_be_powered_off(r->s, &r->w, &r->s->node[node_id(w[0])], advice.why)
                               ? "the node may sleep"
                               : advice.why);
        return;
    }
    balance_recommend_migration(r->s, &r->w, true, &advice);
    if (advice.why[0] == '\0') {
        power_recommend_sleep_or_wake(r->s, &r->w, &advice);
    }
    printf("    %s\n", advice.why[0] != '\0' ? advice.why : "no advice");
}

void play_power_of(struct rig *r, char **w, unsigned n)
{
    const struct vm *vm = state_vm(r->s, w[0]);
    char why[TEXT_SIZE];
    bool is_off;

    (void)n;
    if (vm == NULL) {
        die("no VM", w[0]);
    }
    is_off = vm_is_off(r->s, vm, why);
    printf("    %s%s\n", is_off ? "off" : "on: ", why);
}

void play_where(struct rig *r, char **w, unsigned n)
{
    const struct vm *vm = state_vm(r->s, w[0]);
    struct node_rank rank[NODES_MAX];

    if (vm == NULL) {
        die("no VM", w[0]);
    }
    n = outlook_rank_nodes(r->s, &r->w, vm, rank);
    for (const struct node_rank *k = rank; k < rank + n; k++) {
        printf("    rank %u: %s, CPU %u %%, %llu MiB free, %d may fail%s%s\n", k->rank,
               r->s->node[k->node].name, k->rating.cpu_percent, (unsigned long long)k->rating.free_mib,
               k->spare_nodes, k->remark[0] != '\0' ? ", " : "", k->remark);
    }
}

#define FIRST_START_MS 10000 /* after the failure */

static void print_failover(void *ctx, const struct vm_failover *f)
{
    (void)ctx;
    printf("    %s: to node %u after %u ms: %s\n", f->vm->name, f->to,
           f->to != 0 ? FIRST_START_MS + f->times.down_ms : 0, f->why);
    if (f->times.boot != BOOT_NOT_OBSERVABLE || f->times.waits_for != NULL) {
        printf("      ready after %u ms; waits for %s%s; not measured: %s\n",
               FIRST_START_MS + f->times.ready_ms, f->times.waits_for != NULL ? f->times.waits_for : "-",
               f->times.wait_times_out ? " until the timeout" : "",
               f->times.unmeasured != NULL ? f->times.unmeasured : "-");
    }
}

static void print_room_step(void *ctx, const struct room_step *step, bool needs_approval)
{
    (void)ctx;
    printf("    %s %s: from node %u to node %u, for %s%s\n", room_action_key(step->action), step->vm->name,
           step->from, step->to, step->serves != NULL ? step->serves->name : "itself",
           needs_approval ? ", after approval" : "");
}

void play_make_room(struct rig *r, char **w, unsigned n)
{
    struct event e;
    struct decide d;
    unsigned count;
    const struct room_step *step;

    (void)w;
    event_init(&e, EV_CMD_MAKE_ROOM);
    text_copy(e.by, sizeof e.by, "root");
    room_propose(&d, r->s, &r->w);
    step = room_steps(&d, &count);
    for (unsigned i = 0; i < count; i++) {
        print_room_step(NULL, &step[i], false);
    }
    if (room_fill_event(&d, &e) != 0) {
        die("out of memory", "");
    }
    decide_fini(&d);
    if (count == 0) {
        printf("    no plan\n");
    }
    if (count == 0 || n > 0) {
        event_fini(&e);
        return;
    }
    fact(r, &e, r->w.self);
}

void play_if_lost(struct rig *r, char **w, unsigned n)
{
    const struct failover_listener listener = {.vm = print_failover, .step = print_room_step};
    node_set nodes = 0;
    struct buf b = BUF_INIT;
    struct state *copy;
    struct err err;

    for (unsigned i = 0; i < n; i++) {
        nodes |= NODE_BIT(node_id(w[i]));
    }
    state_encode(r->s, &b);
    copy = state_decode(b.data, b.len, &err);
    if (copy == NULL || failover_predict(copy, &r->w, nodes, &listener) != 0) {
        die("out of memory", "");
    }
    state_free(copy);
    buf_fini(&b);
}

void play_readiness(struct rig *r, char **w, unsigned n)
{
    struct decisions d = {NULL, 0, 0};

    (void)w;
    (void)n;
    if (core_decide_readiness_alerts(r->s, &r->w, &d) != 0) {
        die("out of memory", "");
    }
    for (unsigned i = 0; i < d.n; i++) {
        put(r, &d.e[i]);
    }
    decisions_fini(&d);
}
