#include "tests/bench/model.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "core/load/load.h"
#include "core/state_edit.h"

struct state *s;
struct world w;
uint64_t term = 1;
unsigned host_cpus = 64, host_mib = 600000; /* 125 VMs of 3 GiB, and room for those of a lost node */
static uint64_t seqs[NODES_MAX + 1];

static double clock_s; /* what a look at the clock takes: microseconds on some virtual machines */

double now_s(void)
{
    struct timespec t;

    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

double since_s(double before)
{
    return now_s() - before - clock_s;
}

void measure_clock(void)
{
    double sum = 0;

    for (int i = 0; i < 10000; i++) {
        sum += since_s(now_s());
    }
    clock_s = sum / 10000;
}

/* ---- facts ---- */

double applying;
uint64_t applied_facts;
bool checks;

int put(struct event *e)
{
    struct applied out;
    double before;

    e->time_ms = w.loads != NULL ? w.loads->wall_ms : (int64_t)s->index * 10;
    before = now_s();
    core_apply(s, e, term, s->index + 1, &out);
    if (checks && core_check_touched(s) != NULL) {
        exit(2);
    }
    applying += since_s(before);
    applied_facts++;
    if (out.rc != 0) {
        fprintf(stderr, "rejected: %s %s: %s\n", event_key(e->kind), e->subject, out.err.msg);
        exit(2);
    }
    event_fini(e);
    return out.rc;
}

void fact(struct event *e, uint32_t node)
{
    e->origin = node;
    e->session = 1;
    e->seq = ++seqs[node];
    (void)put(e);
}

struct event make(enum event_kind kind, const char *subject)
{
    struct event e;

    event_init(&e, kind);
    text_copy(e.subject, sizeof e.subject, subject);
    return e;
}

void inventory(uint32_t node)
{
    struct event e = make(EV_INVENTORY, "");
    unsigned n;
    struct vm *const *on = state_on(s, node, &n);

    e.node = node;
    e.num = term;
    e.index = s->index;
    e.flags = EVF_COMPLETE;
    for (unsigned i = 0; i < n; i++) {
        const struct claim *c = vm_claim(on[i], node);

        if (c != NULL) {
            (void)event_put(&e, on[i]->uuid, obs_key(c->obs));
        }
    }
    fact(&e, node);
}

void node_up(uint32_t id)
{
    struct event e = make(EV_NODE_UP, "");

    e.node = id;
    (void)event_putf(&e, "name", "node%02u", id);
    (void)event_putf(&e, "boot", "boot-%u-%llu", id, (unsigned long long)s->index);
    (void)event_putf(&e, "memory_mib", "%u", host_mib);
    (void)event_putf(&e, "cpus", "%u", host_cpus);
    (void)event_putf(&e, "feature_level", "%u", s->level);
    seqs[id] = 0;
    fact(&e, id);
}

void result(const struct job *j, enum obs_state obs)
{
    struct event e = make(EV_JOB_RESULT, "");

    e.id = j->id;
    e.node = j->node;
    e.obs = obs;
    if (j->kind == JOB_LOCK_HOLD || j->kind == JOB_LOCK_TRY) {
        (void)event_put(&e, "lock", "held");
    }
    fact(&e, j->node);
}

unsigned take(struct decisions *d)
{
    unsigned n = d->n;

    for (unsigned i = 0; i < n; i++) {
        struct event e = d->e[i];

        memset(&d->e[i], 0, sizeof d->e[i]);
        (void)put(&e);
    }
    d->n = 0;
    decisions_fini(d);
    return n;
}

double settle(unsigned *decided)
{
    double spent = 0;

    for (*decided = 0;;) {
        struct decisions d = {NULL, 0, 0};
        double before = now_s();

        if (core_decide(s, &w, &d) != 0) {
            exit(2);
        }
        spent += since_s(before);
        if (d.n == 0) {
            decisions_fini(&d);
            return spent;
        }
        *decided += take(&d);
    }
}

void jobs_end(enum obs_state obs)
{
    unsigned ignored;

    while (s->jobs > 0) {
        while (s->jobs > 0) {
            struct job j = s->job[s->jobs - 1];

            result(&j, j.kind == JOB_STOP ? OBS_ABSENT : obs);
        }
        (void)settle(&ignored);
    }
}

/* ---- the cluster ---- */

void option(const char *key, const char *value)
{
    struct event e = make(EV_CMD_OPTION_SET, "");

    (void)event_put(&e, key, value);
    fact(&e, 1);
}

void build_nodes(uint32_t nodes)
{
    struct event e;
    unsigned ignored;

    s = state_new();
    s->level = FEATURE_LEVEL;
    memset(&w, 0, sizeof w);
    e = make(EV_OPEN, "");
    e.origin = 1;
    e.num = term;
    (void)put(&e);
    for (uint32_t id = 1; id <= nodes; id++) {
        node_up(id);
        inventory(id);
        w.present |= NODE_BIT(id);
    }
    w.ring = w.members = w.present;
    w.self = 1;
    w.level = FEATURE_LEVEL;
    for (unsigned v = 0; v < 4; v++) {
        char name[16];

        (void)snprintf(name, sizeof name, "vol%u", v);
        e = make(EV_CMD_VOLUME_ADD, name);
        (void)event_put(&e, "type", "directory");
        (void)event_putf(&e, "source", "/srv/%s", name);
        fact(&e, 1);
    }
    for (uint32_t id = 1; id <= nodes; id++) {
        char name[16];

        (void)snprintf(name, sizeof name, "ipmi%u", id);
        e = make(EV_CMD_FENCE_ADD, name);
        (void)event_put(&e, "agent", "fence_ipmilan");
        (void)event_putf(&e, "nodes", "%u", id);
        fact(&e, 1);
        state_fence(s, name)->verified = NODE_BIT(id); /* N5 */
    }
    (void)settle(&ignored);
    jobs_end(OBS_UNKNOWN);
}
