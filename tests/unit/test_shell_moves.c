/* The jobs that take long: what a migration's agent is told, progress, and cancellation. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "core/state_edit.h"
#include "tests/unit/shell_kit.h"

/* The VM 'web' begins to move from this node to node 2. */
static struct kit_run *begin_migration(struct kit *k)
{
    struct op *o;
    struct job *j;

    o = state_add_op(k->sh->replica.st, 9998, OP_LIVE);
    j = state_add_job(k->sh->replica.st, 9999, JOB_MIGRATE);
    if (o == NULL || j == NULL) {
        fail_msg("no memory");
        return NULL;
    }
    o->state = OPS_RUNNING;
    snprintf(o->subject, sizeof o->subject, "web");
    j->node = 1;
    j->to = 2;
    j->op = o->id;
    j->session = k->sh->base.cfg.session;
    j->timeout_ms = 60000;
    snprintf(j->subject, sizeof j->subject, "web");
    k->sh->replica.st->node[2].state = NODE_ONLINE;
    kit_web(k)->op = o->id;
    kit_web(k)->job = j->id;
    jobs_start(&k->sh->jobs);
    k->sh->replica.job_mark = 9999; /* once: its number is ahead of the journal */
    return kit_find(k, "migrate_to");
}

/* The change would be lost if the source crashed during the migration. */
static void a_virsh_change_is_noticed_although_a_migration_has_begun(void **state)
{
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    kit_add_node(&k);
    kit_take_inventory(&k, REV("1f"));
    kit_end(&k, kit_find(&k, "disks"), 0, "disks: as defined\n");
    assert_non_null(begin_migration(&k));
    kit_take_inventory(&k, REV("20"));
    assert_non_null(kit_find(&k, "disks"));
    kit_close(&k);
}

static void a_migration_is_aborted_when_its_target_loses_an_uplink(void **unused)
{
    struct kit_run *r;
    struct state *st;
    struct vm *vm;
    struct kit k;

    (void)unused;
    kit_run_vm(&k);
    kit_add_node(&k);
    r = begin_migration(&k);
    st = k.sh->replica.st;
    vm = st->vm[0];
    free(vm->network);
    vm->network = calloc(1, sizeof *vm->network);
    vm->networks = 1;
    text_copy(vm->network[0], NAME_SIZE, "bridge:br0");
    st->node[2].state = NODE_ONLINE;
    text_copy(st->node[2].uplinks.lost, UPLINKS_SIZE, "bridge:br0");
    state_op(st, 9998)->flags = EVF_IGNORE_UPLINK;
    jobs_cancel(&k.sh->jobs);
    assert_false(r->cancelled);
    state_op(st, 9998)->flags = 0;
    jobs_cancel(&k.sh->jobs);
    assert_true(r->cancelled);
    kit_close(&k);
}

/* S6, L2: nobody waits for a live migration's time-out who cancels it, or when its target is lost. */
static void migration_ends(bool cancelled)
{
    struct kit_run *r;
    struct kit k;

    kit_run_vm(&k);
    kit_add_node(&k);
    r = begin_migration(&k);
    assert_string_equal(event_get(&r->param, "migrate_unsafe"), "1"); /* libvirt knows few shared volumes */
    assert_int_equal(r->timeout_ms, 60000);                           /* a large VM takes long */
    k.sh->replica.st->node[2].state = NODE_ONLINE;
    jobs_cancel(&k.sh->jobs);
    assert_false(r->cancelled);
    state_op(k.sh->replica.st, 9998)->cancel = cancelled;
    k.sh->replica.st->node[2].state = cancelled ? NODE_ONLINE : NODE_UNCLEAN;
    jobs_cancel(&k.sh->jobs);
    assert_true(r->cancelled);
    kit_close(&k);
}

static void cancel_op_of_web(struct kit *k)
{
    struct event e;

    event_init(&e, EV_CMD_OP_CANCEL);
    e.id = state_vm(shell_state(k->sh), "web")->op;
    shell_command(k->sh, 1, &e);
    kit_pass(k, 100);
    assert_int_equal(k->answer_rc, 0);
}

/* L2: the agent is interrupted, and the operation ends with what is there afterwards. */
static void cancel_ends(struct kit *k, const char *action, const char *inventory, enum vm_wanted wanted)
{
    struct kit_run *r = kit_find(k, action);
    uint64_t op = state_vm(shell_state(k->sh), "web")->op;

    assert_false(r->cancelled);
    cancel_op_of_web(k);
    assert_true(r->cancelled);
    kit_end(k, r, 1, "");
    kit_end(k, kit_find(k, "inventory"), 0, inventory);
    assert_int_equal(state_op(shell_state(k->sh), op)->state, OPS_CANCELLED);
    assert_int_equal(state_vm(shell_state(k->sh), "web")->wanted, wanted);
    kit_close(k);
}

static void save_and_restore_web(struct kit *k)
{
    kit_run_vm(k);
    kit_end(k, kit_stop_web(k, EVF_SAVE, "save"), 0, "state: absent\n");
    assert_int_equal(kit_command(k, EV_CMD_VM_START, "web", NULL, NULL), 0);
}

static void a_cancel_interrupts_start_stop_save_and_restore(void **state)
{
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    cancel_ends(&k, "start", NOTHING, WANT_STOPPED);
    kit_run_vm(&k);
    (void)kit_stop_web(&k, 0, "stop");
    cancel_ends(&k, "stop", RUNS, WANT_RUNNING);
    kit_run_vm(&k);
    (void)kit_stop_web(&k, EVF_SAVE, "save");
    cancel_ends(&k, "save", RUNS, WANT_RUNNING);
    save_and_restore_web(&k);
    cancel_ends(&k, "restore", NOTHING, WANT_SAVED);
}

static void cancel_awaits(struct kit *k, const char *action)
{
    cancel_op_of_web(k);
    assert_false(kit_find(k, action)->cancelled);
    kit_close(k);
}

/* S7, C5 */
static void a_cancel_awaits_what_cannot_be_undone(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    (void)kit_stop_web(&k, EVF_FORCE, "stop");
    cancel_awaits(&k, "stop");

    kit_run_vm(&k);
    (void)kit_stop_web(&k, 0, "stop");
    state_op(k.sh->replica.st, k.answer_op)->recovery = true; /* no operator wanted it */
    cancel_awaits(&k, "stop");

    save_and_restore_web(&k);
    kit_web(&k)->saved.tag = 0; /* the save's result was lost with its node */
    cancel_awaits(&k, "restore");

    kit_run_vm(&k);
    kit_add_node(&k);
    r = begin_migration(&k);
    progress_record_migration_step(&k.sh->progress, 9998, "the rest follows (post-copy): it is busy");
    state_op(k.sh->replica.st, 9998)->cancel = true;
    jobs_cancel(&k.sh->jobs);
    assert_false(r->cancelled);
    k.sh->replica.st->node[2].state = NODE_UNCLEAN;
    jobs_cancel(&k.sh->jobs);
    assert_true(r->cancelled);
    kit_close(&k);
}

/* L2: an agent that repeats its figures makes no progress. */
static void only_new_figures_are_progress(void **state)
{
    static const char line[] = "progress: 0.57 remaining=43 total=100";
    struct kit_run *r;
    struct kit k;
    int64_t first;

    (void)state;
    kit_run_vm(&k);
    r = kit_stop_web(&k, EVF_SAVE, "save");
    assert_int_equal(shell_progress_time(k.sh, k.answer_op), 0);
    shell_run_line(k.sh, r->id, line);
    first = shell_progress_time(k.sh, k.answer_op);
    assert_int_equal(first, k.now);
    kit_pass(&k, 1000);
    shell_run_line(k.sh, r->id, line);
    kit_pass(&k, 1000);
    assert_int_equal(shell_progress_time(k.sh, k.answer_op), first);
    shell_run_line(k.sh, r->id, "progress: 0.57 remaining=42 total=100");
    assert_int_equal(shell_progress_time(k.sh, k.answer_op), k.now);
    kit_close(&k);
}

/* Whoever has set a migration_uri gets just that; else the agent hears where the target is. */
static void a_migration_knows_its_way(void **state)
{
    (void)state;
    for (int own = 0; own < 2; own++) {
        struct kit_run *r;
        struct kit k;

        kit_run_vm(&k);
        kit_add_node(&k);
        k.sh->base.cfg.migration_uri = own ? "test://%s/" : "";
        snprintf(k.sh->replica.st->node[2].address, ADDRESS_SIZE, "10.0.0.2,10.1.0.2");
        r = begin_migration(&k);
        assert_string_equal(event_get(&r->param, own ? "migration_uri" : "node_addresses"),
                            own ? "test://%s/" : "10.0.0.2,10.1.0.2");
        assert_null(event_get(&r->param, own ? "node_addresses" : "migration_uri"));
        kit_close(&k);
    }
}

static void end_route_test(struct kit *k, unsigned after_ms, int code, const char *output)
{
    kit_pass(k, after_ms - 1000);
    assert_null(kit_find(k, "test-route"));
    kit_pass(k, 1500);
    assert_non_null(kit_find(k, "test-route"));
    kit_end(k, kit_find(k, "test-route"), code, output);
    kit_pass(k, 100);
}

static void a_route_closes_after_two_failed_tests_and_opens_after_one_success(void **state)
{
    const struct routes *routes;
    struct kit k;

    (void)state;
    kit_open(&k);
    kit_add_node(&k);
    k.sh->base.cfg.migration_uri = "";
    k.sh->replica.st->node[2].state = NODE_ONLINE;
    routes = &k.sh->replica.st->node[1].routes;
    end_route_test(&k, 30000, 1, "no_route: refused\n");
    assert_int_equal(routes->closed, 0);
    end_route_test(&k, 5000, 1, "no_route: refused\n");
    assert_int_equal(routes->closed, NODE_BIT(2));
    assert_string_equal(routes->why, "refused");
    end_route_test(&k, 5000, 0, "");
    assert_int_equal(routes->closed, 0);
    kit_close(&k);
}

static void a_migration_that_is_in_vain_ends(void **state)
{
    (void)state;
    migration_ends(true);
    migration_ends(false);
}

static void a_migration_checks_the_images_of_its_vm(void **state)
{
    const struct kit_run *r;
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    kit_add_node(&k);
    r = begin_migration(&k);
    assert_non_null(event_get(&r->param, "image_check"));
    assert_string_equal(event_get(&r->param, "image_check"), "guard"); /* D11 */
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_virsh_change_is_noticed_although_a_migration_has_begun),
        cmocka_unit_test(a_migration_is_aborted_when_its_target_loses_an_uplink),
        cmocka_unit_test(a_cancel_interrupts_start_stop_save_and_restore),
        cmocka_unit_test(a_cancel_awaits_what_cannot_be_undone),
        cmocka_unit_test(only_new_figures_are_progress),
        cmocka_unit_test(a_migration_knows_its_way),
        cmocka_unit_test(a_route_closes_after_two_failed_tests_and_opens_after_one_success),
        cmocka_unit_test(a_migration_that_is_in_vain_ends),
        cmocka_unit_test(a_migration_checks_the_images_of_its_vm),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
