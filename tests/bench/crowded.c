#include <stdio.h>
#include <stdlib.h>

#include "core/placement/impl.h"
#include "core/room/room.h"
#include "tests/bench/crowded.h"

#define FAST_LINK_KIB_S 3000000 /* 25 Gbit/s */

static uint64_t random_state;

uint32_t crowded_draw(uint32_t below)
{
    random_state = random_state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)(random_state >> 33) % below;
}

static void add_obstacles(struct event *e)
{
    if (crowded_draw(10) == 0) {
        (void)event_put(e, "balance", "no");
    }
    if (crowded_draw(10) == 0) {
        (void)event_put(e, "displace", "no");
    }
    if (crowded_draw(10) == 0 && s->vms > 0) {
        (void)event_put(e, "start_after", s->vm[crowded_draw(s->vms)]->name);
    }
}

static void add_vm(const struct crowd *c, uint32_t node, unsigned mib)
{
    static const char *const priorities[] = {"high", "medium", "medium", "low", "low", "none"};
    char name[NAME_SIZE];
    struct event e;
    struct vm *vm;

    text_format(name, sizeof name, "vm%04u", s->vms);
    e = make(EV_CMD_VM_ADD, name);
    (void)event_set_text(&e, "<domain/>");
    (void)event_putf(&e, "uuid", "00000000-0000-4000-8000-%012x", s->vms);
    (void)event_putf(&e, "memory_mib", "%u", mib);
    (void)event_putf(&e, "cpus", "%u", 1 + crowded_draw(4));
    (void)event_putf(&e, "disk", "/var/lib/clusterd/volumes/vol%u/%s.img", s->vms % 4, name);
    (void)event_put(&e, "priority", priorities[crowded_draw(6)]);
    if (c->has_obstacles) {
        add_obstacles(&e);
    }
    fact(&e, 1);
    vm = state_vm(s, name);
    vm->unseen = 0;
    vm->wanted = WANT_RUNNING;
    vm->owner = node;
    vm->claims = 1;
    vm->claim[0] = (struct claim){.node = node, .index = s->index, .obs = OBS_RUNNING, .ran = true};
}

static void fill_node(const struct crowd *c, uint32_t node)
{
    static const unsigned gib[] = {2, 4, 8, 16, 32, 64, 96};
    uint64_t left = (uint64_t)host_mib * c->percent / 100;

    for (unsigned misses = 0; misses < 3;) {
        unsigned mib = 1024 * gib[crowded_draw(c->sizes)];

        if (mib + s->opt.vm_overhead_mib > left) {
            misses++;
        } else {
            add_vm(c, node, mib);
            left -= mib + s->opt.vm_overhead_mib;
        }
    }
}

/* Names up to three VMs that have no rule yet, and that run on different nodes. */
static void add_rule(const char *kind)
{
    struct event e = make(EV_CMD_RULE_ADD, "");
    node_set used = 0;

    (void)event_put(&e, "kind", kind);
    for (unsigned i = 0; i < 3; i++) {
        const struct vm *vm = s->vm[crowded_draw(s->vms)];

        if (vm->rules == 0 && (used & vm_claim_set(vm)) == 0) {
            used |= vm_claim_set(vm);
            (void)event_put(&e, "vm", vm->name);
        }
    }
    if (__builtin_popcountll(used) < 2) {
        event_fini(&e);
        return;
    }
    fact(&e, 1);
}

void crowded_build(const struct crowd *c)
{
    bool is_slow;

    random_state = c->seed;
    is_slow = crowded_draw(3) == 0 && c->has_obstacles;
    build_nodes(c->nodes);
    option("starts_per_volume", "0");
    for (uint32_t id = 1; id <= c->nodes; id++) {
        s->node[id].pace.line_kib_s = is_slow ? 0 : FAST_LINK_KIB_S;
        fill_node(c, id);
    }
    state_account(s);
    for (unsigned i = 0; i < c->nodes && c->has_obstacles; i++) {
        add_rule(i % 2 == 0 ? "apart" : "guests");
    }
}

void crowded_lose(node_set nodes)
{
    const struct event e = {.kind = EV_NODE_DOWN, .time_ms = s->time_ms};
    struct applied applied = {0};
    struct apply a = {s, &e, ++s->index, &applied};

    w.present &= ~nodes;
    w.ring &= ~nodes;
    state_touch_begin(s);
    state_touch(s, NULL);
    for (; nodes != 0; nodes &= nodes - 1) {
        node_lose(&a, &s->node[node_set_first(nodes)], NODE_UNCLEAN);
        node_down(&a, &s->node[node_set_first(nodes)], true);
    }
    state_touch_end(s);
}

/* A start is faster than a shutdown or a migration. */
static void finish_any_job(void)
{
    struct job j = s->job[crowded_draw(s->jobs)];

    for (unsigned i = 0; i < s->jobs && j.kind != JOB_START; i++) {
        j = s->job[i].kind == JOB_START ? s->job[i] : j;
    }
    result(&j, j.kind == JOB_STOP || j.kind == JOB_MIGRATE ? OBS_ABSENT : OBS_RUNNING);
}

/* A guest cluster member that has migrated holds the next one back for a while (G1). */
static void keep_turn_timer(void *ctx, const struct deadline *d)
{
    if (d->kind == DL_TURN) {
        *(struct deadline *)ctx = *d;
    }
}

static bool expire_turn_timer(void)
{
    struct deadline d = {.id = 0};
    struct event e;

    core_deadlines(s, keep_turn_timer, &d);
    if (d.id == 0) {
        return false;
    }
    e = make(EV_DEADLINE, "");
    e.num = d.kind;
    e.id = d.id;
    e.index = d.n;
    (void)put(&e);
    return true;
}

void crowded_run(void (*on_plan)(void))
{
    for (;;) {
        struct decisions d = {NULL, 0, 0};
        uint64_t before = s->index;

        if (core_decide(s, &w, &d) != 0) {
            exit(2);
        }
        if (take(&d) > 0) {
            if (on_plan != NULL && room_running_op(s) != NULL && room_running_op(s)->id > before) {
                on_plan();
            }
        } else if (s->jobs > 0) {
            finish_any_job();
        } else if (!expire_turn_timer()) {
            return;
        }
    }
}

bool crowded_approve(void)
{
    struct event e = make(EV_CMD_MAKE_ROOM, "");
    struct decide d;

    room_propose(&d, s, &w);
    if (room_fill_event(&d, &e) != 0) {
        exit(2);
    }
    decide_fini(&d);
    if (e.kvs == 0) {
        return false;
    }
    fact(&e, 1);
    return true;
}
