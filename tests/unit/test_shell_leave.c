/* A daemon that is asked to exit tells the cluster whether its node has left or still runs VMs (N2). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "core/state_edit.h"
#include "tests/unit/shell_kit.h"

static void leaving_says_so_only_when_nothing_runs_here(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    shell_leave(k.sh);
    kit_pass(&k, 500);
    assert_true(shell_may_exit(k.sh));
    assert_int_equal(state_node(shell_state(k.sh), 1)->state, NODE_OFFLINE);
    kit_close(&k);
    kit_add_vm(&k);
    shell_leave(k.sh);
    kit_pass(&k, 500);
    assert_false(shell_may_exit(k.sh)); /* an agent is at work */
    kit_end(&k, kit_find(&k, "start"), 0, "state: running\n");
    kit_pass(&k, 500);
    assert_true(shell_may_exit(k.sh));
    assert_true(state_node(shell_state(k.sh), 1)->stopped);
    kit_close(&k);
    kit_add_vm(&k); /* the same with an agent that goes on for longer than the daemon may take to end */
    shell_leave(k.sh);
    kit_pass(&k, 8000);
    assert_true(shell_may_exit(k.sh));
    assert_true(state_node(shell_state(k.sh), 1)->stopped);
    kit_close(&k);
    kit_add_vm(&k); /* and one that sends a VM which arrives paused: without its word that one would have
                       crashed (C5) */
    k.sh->runs.first->job.kind = JOB_MIGRATE;
    k.sh->runs.first->job.flags = EVF_PAUSED;
    shell_leave(k.sh);
    kit_pass(&k, 40000);
    assert_false(shell_may_exit(k.sh));
    kit_pass(&k, 5000);
    assert_true(shell_may_exit(k.sh));
    kit_close(&k);
}

/* N2: until the result of the stop is committed, the node seems to hold a VM, and could not leave. */
static void a_daemon_announces_its_exit_only_after_its_last_result_is_committed(void **state)
{
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    kit_end(&k, kit_find(&k, "start"), 0, "state: running\n");
    assert_int_equal(kit_command(&k, EV_CMD_VM_STOP, "web", "", nullptr), 0);
    shell_leave(k.sh);
    kit_end(&k, kit_find(&k, "stop"), 0, "state: absent\n");
    kit_pass(&k, 1500);
    assert_true(shell_may_exit(k.sh));
    assert_int_equal(state_node(shell_state(k.sh), 1)->state, NODE_OFFLINE);
    kit_close(&k);
}

/* N2: the host is empty and goes off. Said to be stopped, it would be lost, and fenced while it boots. */
static void a_libvirt_that_hangs_makes_nobody_leave_late(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    kit_open(&k);
    shell_look(k.sh);
    kit_pass(&k, 500);
    r = kit_find(&k, "inventory");
    assert_non_null(r);
    shell_leave(k.sh);
    kit_pass(&k, 500);
    assert_false(r->cancelled); /* it may just be slow */
    kit_pass(&k, 2500);
    assert_true(r->cancelled);
    kit_end(&k, r, 143, "");
    kit_pass(&k, 500);
    assert_true(shell_may_exit(k.sh));
    assert_int_equal(state_node(shell_state(k.sh), 1)->state, NODE_OFFLINE);
    kit_close(&k);
}

/* N2: while a job for it is in flight the cluster does not believe it, and the host would be fenced. */
static void leaving_is_said_until_it_is_heard(void **state)
{
    struct job *j;
    struct kit k;

    (void)state;
    kit_open(&k);
    j = state_add_job(k.sh->replica.st, 9999, JOB_VOLUME_START);
    assert_non_null(j);
    j->node = 1;
    j->session = 1; /* another daemon's: it is not begun here */
    shell_leave(k.sh);
    kit_pass(&k, 500);
    assert_false(shell_may_exit(k.sh));
    assert_int_equal(state_node(shell_state(k.sh), 1)->state, NODE_ONLINE);
    state_remove_job(k.sh->replica.st, state_job(k.sh->replica.st, 9999));
    kit_pass(&k, 500);
    assert_true(shell_may_exit(k.sh));
    assert_int_equal(state_node(shell_state(k.sh), 1)->state, NODE_OFFLINE);
    kit_close(&k);
}

/* Corosync has a new list of nodes, and counts anew: whoever is asked to end in that moment still says so. */
static void who_leaves_waits_for_a_quorum_of_a_moment_ago(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    kit_pass(&k, 500);
    shell_view(k.sh, 1, 1, false, 2);
    shell_leave(k.sh);
    kit_pass(&k, 800);
    assert_false(shell_may_exit(k.sh));
    shell_view(k.sh, 1, 1, true, 3);
    kit_pass(&k, 1500);
    assert_true(shell_may_exit(k.sh));
    assert_int_equal(state_node(shell_state(k.sh), 1)->state, NODE_OFFLINE);
    kit_close(&k);
    kit_open(&k);
    kit_pass(&k, 500);
    shell_view(k.sh, 1, 1, false, 2);
    shell_leave(k.sh);
    kit_pass(&k, 2000); /* it does not come back */
    assert_true(shell_may_exit(k.sh));
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(leaving_says_so_only_when_nothing_runs_here),
        cmocka_unit_test(a_daemon_announces_its_exit_only_after_its_last_result_is_committed),
        cmocka_unit_test(a_libvirt_that_hangs_makes_nobody_leave_late),
        cmocka_unit_test(leaving_is_said_until_it_is_heard),
        cmocka_unit_test(who_leaves_waits_for_a_quorum_of_a_moment_ago),
    };

    return cmocka_run_group_tests_name("shell_leave", tests, NULL, NULL);
}
