/* Loses nodes of random crowded clusters, and compares what happens with the forecast (L3). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/explain/failover.h"
#include "core/guest/guest.h"
#include "core/placement/impl.h"
#include "tests/bench/crowded.h"

#define CLUSTERS 1000
#define VMS_MAX  512

#define EXPECT(condition, vm)                                                                                \
    do {                                                                                                     \
        if (!(condition)) {                                                                                  \
            fail_msg("cluster %u, VM %s: %s", seed, (vm)->name, #condition);                                 \
        }                                                                                                    \
    } while (0)

static unsigned seed, migrations, displacements;

static uint32_t node_of(const struct vm *vm)
{
    return vm->claims != 0 ? vm->claim[0].node : 0;
}

/* ---- each plan ---- */

static bool depends_on(const struct vm *vm, const struct vm *first)
{
    char name[NAME_SIZE];

    for (const char *at = vm->set.start_after; list_next(&at, name);) {
        if (strcmp(name, first->name) == 0 || depends_on(state_vm(s, name), first)) {
            return true;
        }
    }
    return false;
}

static uint32_t inherited_priority(const struct vm *vm)
{
    uint32_t priority = vm->set.priority;

    for (unsigned i = 0; i < s->vms; i++) {
        if (s->vm[i]->set.priority > priority && depends_on(s->vm[i], vm)) {
            priority = s->vm[i]->set.priority;
        }
    }
    return priority;
}

/* The node's most memory during the plan if the VM stayed. */
static uint64_t peak_mib_if_spared(const struct vm *spared)
{
    uint32_t node = node_of(spared);
    uint64_t mib = s->used.mib[node], peak = 0;
    const struct vm *by_order[EVENT_KV_MAX] = {NULL};

    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        if (vm->room.action == ROOM_DISPLACE && vm != spared && node_of(vm) == node) {
            mib -= vm->reserved_mib;
        } else if (vm->room.action >= ROOM_MIGRATE) {
            by_order[vm->room.order] = vm;
        }
    }
    for (unsigned i = 0; i < EVENT_KV_MAX; i++) {
        const struct vm *vm = by_order[i];

        if (vm != NULL && node_of(vm) == node) {
            mib -= vm->reserved_mib;
        } else if (vm != NULL && vm->room.to == node) {
            mib += vm->reserved_mib;
            peak = mib > peak ? mib : peak;
        }
    }
    return peak;
}

static void check_displacement(const struct vm *vm)
{
    const struct rule *guests = vm_guests_rule(vm);
    unsigned running = 0;

    EXPECT(vm->set.displace != 0, vm);
    EXPECT(vm->set.priority < inherited_priority(state_vm(s, vm->room.serves)), vm);
    EXPECT(peak_mib_if_spared(vm) > host_mib, vm);
    EXPECT(inherited_priority(vm) == vm->set.priority, vm);
    for (unsigned i = 0; guests != NULL && i < guests->vms; i++) {
        running += guests->vm[i]->claims != 0 && guests->vm[i]->room.action != ROOM_DISPLACE;
    }
    EXPECT(guests == NULL || 2 * running > guests->vms, vm);
    displacements++;
}

static void check_plan(void)
{
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        if (vm->room.action == ROOM_DISPLACE) {
            check_displacement(vm);
        }
        EXPECT(vm->room.action != ROOM_MIGRATE || vm->set.balance != 0, vm);
        migrations += vm->room.action == ROOM_MIGRATE;
    }
}

/* ---- forecast and outcome ---- */

struct forecast {
    uint32_t restarted[VMS_MAX]; /* each VM's node after its restart; a later plan may move it */
    uint32_t automatic[VMS_MAX]; /* each VM's node before any approval */
    uint32_t final[VMS_MAX];
};

static void record_failover(void *ctx, const struct vm_failover *f)
{
    ((struct forecast *)ctx)->restarted[state_vm_position(s, f->vm->name)] = f->to;
}

static void record_step(void *ctx, const struct room_step *step, bool needs_approval)
{
    struct forecast *f = ctx;

    (needs_approval ? f->final : f->automatic)[state_vm_position(s, step->vm->name)] = step->to;
}

static void predict(node_set lost, struct forecast *f)
{
    struct buf b = BUF_INIT;
    struct state *copy;

    state_encode(s, &b);
    copy = state_decode(b.data, b.len, NULL);
    assert_non_null(copy);
    assert_true(s->vms <= VMS_MAX);
    for (unsigned i = 0; i < s->vms; i++) {
        f->restarted[i] = node_of(s->vm[i]);
        f->automatic[i] = f->final[i] = UINT32_MAX;
    }
    assert_int_equal(
        failover_predict(copy, &w, lost,
                         &(struct failover_listener){.vm = record_failover, .step = record_step, .ctx = f}),
        0);
    for (unsigned i = 0; i < s->vms; i++) {
        f->automatic[i] = f->automatic[i] != UINT32_MAX ? f->automatic[i] : f->restarted[i];
        f->final[i] = f->final[i] != UINT32_MAX ? f->final[i] : f->automatic[i];
    }
    state_free(copy);
    buf_fini(&b);
}

static void expect_nodes(const uint32_t *node)
{
    for (unsigned i = 0; i < s->vms; i++) {
        EXPECT(node_of(s->vm[i]) == node[i], s->vm[i]);
        EXPECT(s->vm[i]->wanted == WANT_RUNNING, s->vm[i]);
    }
}

static void expect_no_failed_operation(void)
{
    for (unsigned i = 0; i < s->ops; i++) {
        if (s->op[i].state != OPS_DONE) {
            fail_msg("cluster %u: %s %s: %s", seed, op_row(s->op[i].kind)->word, s->op[i].subject,
                     s->op[i].error);
        }
    }
}

static void lose_nodes_of_random_cluster(bool is_automatic)
{
    struct crowd c = {.seed = seed, .nodes = 3 + seed % 4, .percent = 65 + seed % 31, .sizes = 7};
    struct forecast f;
    node_set lost = NODE_BIT(c.nodes);

    c.has_obstacles = seed % 5 != 0;
    crowded_build(&c);
    option("make_room", is_automatic ? "auto" : "ask");
    lost |= c.nodes > 4 ? NODE_BIT(2 + crowded_draw(c.nodes - 1)) : 0;
    predict(lost, &f);
    crowded_lose(lost);
    crowded_run(check_plan);
    if (!is_automatic) {
        expect_nodes(f.automatic);
        while (crowded_approve()) {
            check_plan();
            crowded_run(NULL);
        }
    }
    expect_nodes(f.final);
    expect_no_failed_operation();
    assert_null(core_check(s));
    state_free(s);
}

static void each_forecast_happens_and_no_vm_is_displaced_needlessly(void **unused)
{
    (void)unused;
    host_mib = 256 * 1024;
    for (seed = 1; seed <= CLUSTERS; seed++) {
        lose_nodes_of_random_cluster(seed / 4 % 2 == 0);
    }
    print_message("%u migrations, %u displacements\n", migrations, displacements);
    assert_true(migrations > CLUSTERS / 2 && displacements > CLUSTERS / 2);
}

static void the_capacity_for_a_priority_holds(void **unused)
{
    unsigned promises = 0;

    (void)unused;
    for (seed = 1; seed <= CLUSTERS / 5; seed++) {
        const struct crowd c = {.seed = seed, .nodes = 4, .percent = 85, .sizes = 7};
        struct spare sp;
        uint32_t safe = PRIO_LOW;

        crowded_build(&c);
        option("make_room", "auto");
        assert_int_equal(core_spare_if(s, &w, &(struct spare_case){.by_priority = true}, &sp), 0);
        while (safe <= PRIO_HIGH && sp.nodes_by_priority[safe] == 0) {
            safe++;
        }
        promises += safe <= PRIO_HIGH && sp.nodes == 0;
        crowded_lose(NODE_BIT(2 + seed % 3));
        crowded_run(NULL);
        for (unsigned i = 0; i < s->vms; i++) {
            EXPECT(s->vm[i]->set.priority < safe || s->vm[i]->claims == 1, s->vm[i]);
        }
        state_free(s);
    }
    assert_true(promises > CLUSTERS / 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_forecast_happens_and_no_vm_is_displaced_needlessly),
        cmocka_unit_test(the_capacity_for_a_priority_holds),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
