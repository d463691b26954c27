/* Forecasts failures of random clusters, and compares each VM's result with the other forecasts and with what
 * the core then does. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "core/explain/forecast.h"
#include "tests/bench/crowded.h"

#define CLUSTERS 400
#define VMS_MAX  512

#define EXPECT(condition, vm)                                                                                \
    do {                                                                                                     \
        if (!(condition)) {                                                                                  \
            fail_msg("cluster %u, VM %s: %s", seed, (vm)->name, #condition);                                 \
        }                                                                                                    \
    } while (0)

static unsigned seed;

/* Indexed like s->vm. */
struct results {
    struct vm_forecast of_vm[VMS_MAX];
    unsigned reports[VMS_MAX];
};

static void record(void *ctx, const struct vm_forecast *f)
{
    struct results *r = ctx;
    unsigned at = state_vm_position(s, f->vm->name);

    assert_ptr_equal(f->vm, s->vm[at]);
    r->of_vm[at] = *f;
    r->reports[at]++;
}

/* Returns its number of nodes. One in four clusters has a node that cannot be fenced. */
static uint32_t build_cluster(void)
{
    static const char *const modes[] = {"off", "ask", "auto"};
    const struct crowd c = {.seed = seed,
                            .nodes = 3 + seed % 4,
                            .percent = 45 + seed % 51,
                            .sizes = 7,
                            .has_obstacles = seed % 5 != 0};

    crowded_build(&c);
    assert_true(s->vms <= VMS_MAX);
    option("no_quorum", "keep");
    option("make_room", modes[crowded_draw(3)]);
    if (crowded_draw(4) == 0) {
        s->fence[c.nodes - 1]->verified = 0;
    }
    return c.nodes;
}

/* With an even number of nodes, a witness has a vote. */
static struct forecast_basis basis_of(uint32_t nodes)
{
    return (struct forecast_basis){.s = s,
                                   .w = &w,
                                   .quorate = true,
                                   .cluster = {.voters = nodes,
                                               .present = nodes,
                                               .present_nodes = w.present,
                                               .quorum = nodes / 2 + 1,
                                               .witness_works = true,
                                               .witness_votes = nodes % 2 == 0,
                                               .detection_ms = 2000}};
}

/* Node 1 is the coordinator, and survives. */
static node_set draw_nodes(uint32_t nodes)
{
    node_set drawn = NODE_BIT(nodes);

    for (unsigned more = crowded_draw(3); more > 0; more--) {
        drawn |= NODE_BIT(2 + crowded_draw(nodes - 1));
    }
    return drawn;
}

static struct failure_forecast forecast(const struct forecast_basis *b, struct failure failure,
                                        struct results *r)
{
    struct failure_forecast f;

    memset(r, 0, sizeof *r);
    assert_int_equal(forecast_failure(b, failure, &(struct forecast_listener){.vm = record, .ctx = r}, &f),
                     0);
    for (unsigned i = 0; i < s->vms; i++) {
        EXPECT(r->reports[i] == 1, s->vm[i]);
        EXPECT((r->of_vm[i].times.down_ms != 0) == (r->of_vm[i].outcome == VM_RESTARTS), s->vm[i]);
    }
    return f;
}

/* ---- the forecasts among themselves ---- */

/* `quorum` words the crash of a node from the counts of its VMs. */
static void expect_same_incident(const struct forecast_basis *b, uint32_t node, const struct results *r)
{
    struct incident_facts facts = forecast_node_facts(b, node);
    struct incident_outcome o[INCIDENT_OUTCOMES_MAX];
    unsigned restarts = 0;

    for (unsigned i = 0; i < s->vms; i++) {
        if (r->reports[i] != 0 && r->of_vm[i].from == node) {
            facts.vms_restarting += r->of_vm[i].candidate != 0;
            facts.vms_down += r->of_vm[i].candidate == 0;
            restarts += r->of_vm[i].outcome == VM_RESTARTS;
        }
    }
    assert_int_equal(incident_forecast(&facts, INCIDENT_CRASH, o), 1);
    assert_int_equal(o[0].start_ms != 0 ? facts.vms_restarting : 0, restarts);
}

static void all_forecasts_of_a_crash_agree_on_each_vm(void **unused)
{
    static struct results each, one;

    (void)unused;
    for (seed = 1; seed <= CLUSTERS; seed++) {
        const uint32_t nodes = build_cluster(), node = 1 + crowded_draw(nodes);
        const struct forecast_basis b = basis_of(nodes);
        struct spare sp;

        memset(&each, 0, sizeof each);
        assert_int_equal(forecast_each_crash(&b, &(struct forecast_listener){.vm = record, .ctx = &each}), 0);
        assert_int_equal(core_spare(s, &w, NULL, 0, &sp), 0);
        (void)forecast(&b, (struct failure){FAILURE_CRASH, NODE_BIT(node)}, &one);
        for (unsigned i = 0; i < s->vms; i++) {
            EXPECT(each.reports[i] == (s->vm[i]->set.priority != PRIO_NONE), s->vm[i]);
            if (each.reports[i] != 0 && each.of_vm[i].from == node) {
                EXPECT(each.of_vm[i].outcome == one.of_vm[i].outcome, s->vm[i]);
                EXPECT(each.of_vm[i].cause == one.of_vm[i].cause, s->vm[i]);
                EXPECT(sp.nodes == 0 || one.of_vm[i].candidate != 0, s->vm[i]);
            }
        }
        expect_same_incident(&b, node, &each);
        state_free(s);
    }
}

/* ---- the forecast and the core ---- */

static void disarm(void)
{
    struct event e = make(EV_CMD_DISARM, "");

    fact(&e, 1);
}

static void note_grace(void *ctx, const struct deadline *d)
{
    if (d->kind == DL_OUTAGE) {
        ((uint64_t *)ctx)[d->id] = d->n;
    }
}

/* Returns whether a node had time to rejoin. */
static bool expire_grace(void)
{
    uint64_t loss[NODES_MAX + 1] = {0};
    bool expired = false;

    core_deadlines(s, note_grace, loss);
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (loss[id] != 0) {
            struct event e = make(EV_DEADLINE, "");

            e.num = DL_OUTAGE;
            e.id = id;
            e.index = loss[id];
            expired |= put(&e) == 0;
        }
    }
    return expired;
}

/* The core detects the failure and fences automatically. The devices answer simultaneously. */
static void play_failure(node_set nodes)
{
    unsigned decided;

    w.present &= ~nodes;
    w.ring &= ~nodes;
    do {
        (void)settle(&decided);
        for (unsigned i = s->jobs; i-- > 0;) {
            const struct job j = s->job[i];

            if (j.kind == JOB_FENCE || j.kind == JOB_FENCE_STATUS) {
                result(&j, OBS_UNKNOWN);
            }
        }
    } while (expire_grace());
    crowded_run(NULL);
}

static bool runs_outside(const struct vm *vm, node_set nodes)
{
    return vm->claims == 1 && vm->claim[0].obs == OBS_RUNNING && (vm_claim_set(vm) & nodes) == 0;
}

static void a_crash_happens_as_forecast(void **unused)
{
    static struct results r;
    unsigned seen[DOWN_CAUSES] = {0};

    (void)unused;
    for (seed = 1; seed <= CLUSTERS; seed++) {
        const uint32_t nodes = build_cluster();
        const struct forecast_basis b = basis_of(nodes);
        const node_set lost = draw_nodes(nodes);
        const bool keeps_majority = 2 * (uint32_t)__builtin_popcountll(lost) <= nodes;

        if (crowded_draw(10) == 0) {
            disarm();
        }
        assert_int_equal(forecast(&b, (struct failure){FAILURE_CRASH, lost}, &r).keeps_quorum,
                         keeps_majority);
        if (keeps_majority) {
            play_failure(lost);
        }
        for (unsigned i = 0; i < s->vms; i++) {
            const struct vm_forecast *f = &r.of_vm[i];

            EXPECT(runs_outside(f->vm, lost) == (f->outcome == VM_RESTARTS || f->outcome == VM_KEEPS_RUNNING),
                   f->vm);
            if (f->outcome == VM_RESTARTS && room_mode(s) == OPTIMIZE_OFF) { /* else a plan may move it on */
                EXPECT(f->vm->claim[0].node == f->candidate, f->vm);
            }
            seen[f->cause]++;
        }
        state_free(s);
    }
    for (enum down_cause cause = DOWN_LOSES_QUORUM; cause < DOWN_CAUSES; cause++) {
        assert_true(seen[cause] > 0 || cause == DOWN_STORAGE);
    }
}

static void a_split_happens_as_forecast(void **unused)
{
    static struct results r;
    unsigned kept = 0, restarted = 0;

    (void)unused;
    for (seed = 1; seed <= CLUSTERS; seed++) {
        const uint32_t nodes = build_cluster();
        const struct forecast_basis b = basis_of(nodes);
        const node_set isolated = NODE_BIT(nodes) | (nodes > 3 ? NODE_BIT(2 + crowded_draw(nodes - 1)) : 0);

        option("on_split", crowded_draw(2) == 0 ? "keep" : "recover");
        s->fence[nodes - 1]->verified = NODE_BIT(nodes);
        (void)forecast(&b, (struct failure){FAILURE_SPLIT, isolated}, &r);
        w.beating = isolated;
        play_failure(isolated);
        for (unsigned i = 0; i < s->vms; i++) {
            const struct vm_forecast *f = &r.of_vm[i];
            const bool is_kept = (vm_claim_set(f->vm) & isolated) != 0;

            EXPECT((f->vm->claims == 0) == (f->outcome == VM_STAYS_DOWN), f->vm);
            EXPECT(is_kept == (f->outcome == VM_KEEPS_RUNNING && (isolated & NODE_BIT(f->from)) != 0), f->vm);
            kept += is_kept;
            restarted += f->outcome == VM_RESTARTS;
        }
        state_free(s);
    }
    assert_true(kept > CLUSTERS && restarted > CLUSTERS);
}

/* Two rooms of two nodes, of which the coordinator's has the witness's vote. */
static void in_a_kept_split_the_isolated_side_restarts_the_vms(void **unused)
{
    static struct results each, one;
    const node_set isolated = NODE_BIT(3) | NODE_BIT(4);
    struct forecast_basis b;
    unsigned decided;

    (void)unused;
    crowded_build(&(struct crowd){.seed = seed = 1, .nodes = 4, .percent = 30, .sizes = 3});
    option("no_quorum", "keep");
    w.present = w.ring = w.present & ~isolated;
    w.beating = isolated;
    (void)settle(&decided);
    b = basis_of(4);
    b.cluster.present = 2;
    assert_false(forecast(&b, (struct failure){FAILURE_CRASH, NODE_BIT(2)}, &one).keeps_quorum);
    b.takeover_side = isolated;
    assert_true(forecast(&b, (struct failure){FAILURE_CRASH, NODE_BIT(2)}, &one).keeps_quorum);
    assert_int_equal(forecast_each_crash(&b, &(struct forecast_listener){.vm = record, .ctx = &each}), 0);
    for (unsigned i = 0; i < s->vms; i++) {
        if (one.of_vm[i].from == 2 && s->vm[i]->set.priority != PRIO_NONE) {
            EXPECT(one.of_vm[i].outcome == VM_RESTARTS && one.of_vm[i].candidate >= 3, s->vm[i]);
            EXPECT(each.of_vm[i].outcome == VM_RESTARTS && each.of_vm[i].candidate >= 3, s->vm[i]);
        }
    }
    state_free(s);
}

static void without_quorum_each_outcome_is_unknown(void **unused)
{
    static struct results r;
    struct forecast_basis b;

    (void)unused;
    seed = 1;
    b = basis_of(build_cluster());
    b.quorate = false;
    for (enum failure_kind kind = FAILURE_CRASH; kind <= FAILURE_SPLIT; kind++) {
        assert_false(forecast(&b, (struct failure){kind, NODE_BIT(2)}, &r).keeps_quorum);
        for (unsigned i = 0; i < s->vms; i++) {
            EXPECT(r.of_vm[i].outcome == VM_OUTCOME_UNKNOWN && r.of_vm[i].candidate == 0, s->vm[i]);
        }
    }
    state_free(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_forecasts_of_a_crash_agree_on_each_vm),
        cmocka_unit_test(a_crash_happens_as_forecast),
        cmocka_unit_test(a_split_happens_as_forecast),
        cmocka_unit_test(in_a_kept_split_the_isolated_side_restarts_the_vms),
        cmocka_unit_test(without_quorum_each_outcome_is_unknown),
    };

    host_mib = 256 * 1024;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
