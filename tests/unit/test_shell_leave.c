/* A daemon that is asked to exit reports whether its node has left or still runs VMs (N2). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "core/state_edit.h"
#include "tests/unit/shell_kit.h"

static void a_node_leaves_only_if_it_runs_no_vm(void **state)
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
    assert_false(shell_may_exit(k.sh)); /* an agent is running */
    kit_end(&k, kit_find(&k, "start"), 0, "state: running\n");
    kit_pass(&k, 500);
    assert_true(shell_may_exit(k.sh));
    assert_true(state_node(shell_state(k.sh), 1)->stopped);
    kit_close(&k);
    kit_add_vm(&k); /* the same with an agent that runs longer than the daemon may take to exit */
    shell_leave(k.sh);
    kit_pass(&k, 8000);
    assert_true(shell_may_exit(k.sh));
    assert_true(state_node(shell_state(k.sh), 1)->stopped);
    kit_close(&k);
    kit_add_vm(&k); /* without this agent's result, a VM that arrives paused would count as crashed (C5) */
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

/* N2: an empty host powers off. If it reported only a stopped daemon, it would be fenced while it boots. */
static void a_hung_libvirt_does_not_delay_leaving(void **state)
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

/* N2: the cluster ignores the announcement while the node has a job, and would then fence the host. */
static void leaving_is_announced_until_it_is_accepted(void **state)
{
    struct job *j;
    struct kit k;

    (void)state;
    kit_open(&k);
    j = state_add_job(k.sh->replica.st, 9999, JOB_VOLUME_START);
    assert_non_null(j);
    j->node = 1;
    j->session = 1; /* an earlier daemon's job, which this one does not start */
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

/* corosync drops the quorum briefly after a change of its node list. An exit must still be announced. */
static void a_leaving_node_waits_for_a_quorum_that_it_has_just_lost(void **state)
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
    kit_pass(&k, 2000); /* the quorum does not return */
    assert_true(shell_may_exit(k.sh));
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_leaves_only_if_it_runs_no_vm),
        cmocka_unit_test(a_daemon_announces_its_exit_only_after_its_last_result_is_committed),
        cmocka_unit_test(a_hung_libvirt_does_not_delay_leaving),
        cmocka_unit_test(leaving_is_announced_until_it_is_accepted),
        cmocka_unit_test(a_leaving_node_waits_for_a_quorum_that_it_has_just_lost),
    };

    return cmocka_run_group_tests_name("shell_leave", tests, NULL, NULL);
}
