/* A node's inventories of its VMs, and what it reports from them. */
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

/* S2: libvirt hangs, and the VMs are to end all the same. */
static void without_quorum_libvirt_is_not_waited_for(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "no_quorum_timeout_ms", "10000", NULL), 0);
    r = kit_begin_inventory(&k);
    assert_int_equal(r->timeout_ms, AGENT_LOOK_MS);
    kit_end(&k, r, 0, NOTHING);
    shell_view(k.sh, 1, 1, false, 2);
    kit_pass(&k, 5500);
    assert_int_equal(kit_find(&k, "inventory")->timeout_ms, 1000);
    kit_close(&k);
}

/* Inconclusive inventories have raised the retry delay. Then libvirtd restarts. */
static void the_first_failed_inventory_is_retried_after_a_second(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    k.fence_orphans = true;
    for (int i = 0; i < 5; i++) {
        kit_end(&k, kit_begin_inventory(&k), 0, NOTHING);
    }
    kit_pass(&k, 1200);
    assert_null(kit_find(&k, "inventory"));
    kit_end(&k, kit_begin_inventory(&k), 1, "libvirt: unreachable\n");
    kit_pass(&k, 1200);
    assert_non_null(kit_find(&k, "inventory"));
    kit_close(&k);
}

/* The core ignores a report during the VM's job, which can be a migration of half an hour. */
static void no_inventory_is_reported_for_a_vm_with_a_job_on_another_node(void **state)
{
    uint64_t index;
    struct job *j;
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    j = state_add_job(k.sh->replica.st, 9999, JOB_MIGRATE);
    assert_non_null(j);
    j->node = 2;
    kit_web(&k)->job = j->id;
    kit_web(&k)->unseen = NODE_BIT(1);
    index = kit_web(&k)->inventoried;
    kit_end(&k, kit_begin_inventory(&k), 0, RUNS);
    assert_int_equal(kit_web(&k)->inventoried, index);
    kit_pass(&k, 500);
    assert_null(kit_find(&k, "inventory"));
    kit_web(&k)->job = 0;
    kit_pass(&k, 1000);
    kit_end(&k, kit_find(&k, "inventory"), 0, RUNS);
    assert_int_equal(kit_web(&k)->unseen, 0);
    kit_close(&k);
}

/* Lets the inventories fail until the node checks its libvirtd, and returns that program. */
static struct kit_run *fail_inventories(struct kit *k)
{
    for (unsigned seconds = 0; seconds < 60; seconds++) {
        struct kit_run *check = kit_find(k, "check-libvirtd"), *restart = kit_find(k, "restart-libvirtd");

        if (check != NULL || restart != NULL) {
            return check != NULL ? check : restart;
        }
        inventory_request_refresh(&k->sh->inventory, true);
        kit_pass(k, 1000);
        if (kit_find(k, "inventory") != NULL) {
            kit_end(k, kit_find(k, "inventory"), 1, "libvirt: unreachable\nend 0\n");
        }
    }
    fail_msg("libvirtd was never checked");
    return NULL;
}

/* N6 */
static void libvirtd_is_not_restarted_during_a_start(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    r = fail_inventories(&k);
    assert_string_equal(r->action, "check-libvirtd");
    kit_end(&k, r, 0, "libvirtd: hung\ntrouble: \n");
    kit_end(&k, kit_find(&k, "start"), 0, "state: running\n");
    assert_string_equal(fail_inventories(&k)->action, "restart-libvirtd");
    kit_close(&k);
}

/* C3: its node was lost for a moment, and its job with it. The agent launches the VM just after the inventory
 * has looked for it, and nobody takes its result. */
static void an_agent_that_ends_during_a_look_is_minded(void **state)
{
    struct kit_run *r;
    uint64_t since;
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    state_remove_job(k.sh->replica.st, state_job(k.sh->replica.st, kit_web(&k)->job));
    kit_web(&k)->job = 0;
    kit_web(&k)->wait = true; /* delays the next job */
    since = kit_web(&k)->claim[0].index;
    r = kit_begin_inventory(&k);
    kit_end(&k, kit_find(&k, "start"), 0, "state: running\n");
    kit_end(&k, r, 0, NOTHING);
    assert_int_equal(kit_web(&k)->claims, 1);
    assert_int_equal(kit_web(&k)->claim[0].index, since); /* a new claim would mean a restart */
    assert_string_equal(k.sh->inventory.ended, "");       /* nor is the agent asked why it stopped */
    kit_close(&k);
}

/* C3: the same, after more others than are remembered. */
static void many_agents_that_end_during_a_look_are_minded(void **state)
{
    struct kit_run *r;
    uint64_t since;
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    state_remove_job(k.sh->replica.st, state_job(k.sh->replica.st, kit_web(&k)->job));
    kit_web(&k)->job = 0;
    kit_web(&k)->wait = true;
    since = kit_web(&k)->claim[0].index;
    r = kit_begin_inventory(&k);
    for (unsigned i = 0; i < TOUCHED_MAX; i++) {
        struct run *other = run_new(&k.sh->runs, RUN_JOB);

        snprintf(other->uuid, sizeof other->uuid, "%u", i);
        run_free(&k.sh->runs, other);
    }
    kit_end(&k, kit_find(&k, "start"), 0, "state: running\n");
    kit_end(&k, r, 0, NOTHING);
    assert_int_equal(kit_web(&k)->claims, 1);
    assert_int_equal(kit_web(&k)->claim[0].index, since);
    assert_string_equal(k.sh->inventory.ended, "");
    kit_close(&k);
}

/* C1: the source of a live migration reports its end while the target's inventory is in progress. */
static void an_inventory_does_not_override_a_newer_report(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    r = kit_begin_inventory(&k);
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "no_quorum_timeout_ms", "10000", NULL), 0);
    kit_web(&k)->changed = kit_web(&k)->claim[0].index = shell_state(k.sh)->index;
    kit_end(&k, r, 0, "libvirt: ok\nvm " UUID " paused web pid=12 lock=free\nend 1\n");
    assert_int_equal(kit_web(&k)->claim[0].obs, OBS_RUNNING);
    kit_close(&k);
}

/* N1: the inventory would let the agent's target rejoin, and the agent could then power it off. */
static void no_inventory_while_an_old_fence_agent_runs(void **state)
{
    struct kit k;

    (void)state;
    kit_start(&k);
    k.fence_orphans = true;
    kit_settle(&k);
    assert_int_equal(state_node(shell_state(k.sh), 1)->state, NODE_JOINING);
    k.fence_orphans = false;
    kit_end(&k, kit_begin_inventory(&k), 0, NOTHING);
    assert_int_equal(state_node(shell_state(k.sh), 1)->state, NODE_ONLINE);
    kit_close(&k);
}

/* D3, N2: the node cannot leave cleanly until an inventory shows that its killed copy agent is gone. */
static void a_leaving_node_reports_its_copy_agents_exit(void **state)
{
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    assert_int_equal(kit_command(&k, EV_CMD_VM_STOP, "web", NULL, NULL), 0);
    kit_end(&k, kit_find(&k, "stop"), 0, "state: absent\n");
    kit_end(&k, kit_begin_inventory(&k), 0, NOTHING);
    kit_web(&k)->copy = calloc(1, sizeof *kit_web(&k)->copy);
    assert_non_null(kit_web(&k)->copy);
    kit_web(&k)->copy->agent_on = 1;
    state_touch(k.sh->replica.st, NULL);
    state_touch_end(k.sh->replica.st);
    shell_leave(k.sh);
    for (int i = 0; i < 10 && !shell_may_exit(k.sh); i++) {
        kit_pass(&k, 1000);
        kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING);
    }
    assert_int_equal(state_node(shell_state(k.sh), 1)->state, NODE_OFFLINE);
    kit_close(&k);
}

/* In a new term libvirt cannot tell yet what there is of the VM, whose guest has shut down meanwhile. That is
 * its owner's word, also where a later look finds it out. */
static void a_probe_asks_how_a_vm_ended(void **state)
{
    struct journal_event resign = {.type = JOURNAL_EV_RESIGN};
    struct kit_run *r;
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    assert_int_equal(driver_feed(&k.sh->driver, &resign, NULL), 0);
    kit_pass(&k, 4000);
    kit_end(&k, kit_find(&k, "inventory"), 0,
            "libvirt: ok\nvm " UUID " unknown web pid=0 lock=free\nend 1\n");
    assert_int_equal(kit_web(&k)->claim[0].obs, OBS_UNKNOWN);
    r = kit_find(&k, "inventory");
    assert_string_equal(event_get(&r->param, "uuid"), UUID);
    assert_string_equal(event_get(&r->param, "ended"), UUID " web");
    kit_end(&k, r, 0, "libvirt: ok\nvm " UUID " shutdown web pid=0 lock=free\nend 1\n");
    assert_int_equal(kit_web(&k)->claims, 0);
    assert_int_equal(kit_web(&k)->wanted, WANT_STOPPED);
    kit_close(&k);
}

#define GONE "libvirt: ok\nvm " UUID " absent web pid=0 lock=free cause=memory why=the%20kernel\nend 1\n"

/* It is gone: a second look tells why, and that is what is said of it. Its memory has no room there, so it
 * starts elsewhere if it can. */
static void a_look_tells_why_a_vm_has_ended(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    kit_end(&k, kit_begin_inventory(&k), 0, NOTHING);
    r = kit_find(&k, "inventory");
    assert_string_equal(event_get(&r->param, "ended"), UUID " web ");
    assert_string_equal(event_get(&r->param, "detail"), "1");
    assert_int_equal(kit_web(&k)->claims, 1);
    kit_end(&k, r, 0, GONE);
    assert_string_equal(kit_web(&k)->end.cause, "memory");
    assert_string_equal(kit_web(&k)->end.text, "the kernel");
    assert_int_equal(kit_web(&k)->wanted, WANT_RUNNING);
    kit_end(&k, kit_find(&k, "start"), 0, "state: running\n");
    assert_string_equal(kit_web(&k)->end.text, "the kernel"); /* it is kept */
    kit_end(&k, kit_begin_inventory(&k), 0, NOTHING);
    kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING);
    assert_int_equal(kit_web(&k)->end.time_ms, 0); /* but is not why it has ended this time */
    kit_close(&k);
}

/* A resume that finds a crashed guest stops it. That counts as a crash, with its cause. */
static void a_failed_resume_reports_a_crashed_guest(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    kit_end(&k, kit_begin_inventory(&k), 0, "libvirt: ok\nvm " UUID " paused web pid=3 lock=free\nend 1\n");
    kit_end(&k, kit_find(&k, "resume"), 1, "");
    r = kit_find(&k, "inventory");
    assert_string_equal(event_get(&r->param, "ended"), UUID " web");
    kit_end(&k, r, 0,
            "libvirt: ok\nvm " UUID " absent web pid=0 lock=free cause=internal-error why=KVM\nend 1\n");
    assert_string_equal(kit_web(&k)->end.cause, "internal-error");
    assert_int_equal(kit_web(&k)->restarts, 1);
    kit_close(&k);
}

#define WATCHDOG_RESET  "progress: " UUID " 0 1"
#define WATCHDOG_DUMPED "progress: " UUID " 5 0"

static void a_guest_that_fails_in_a_loop_is_reported_in_sums(void **state)
{
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    shell_guest_failed(k.sh, "progress: " UUID " 99 1");
    shell_guest_failed(k.sh, "progress: no-such-vm 0 1");
    for (unsigned i = 0; i < 50; i++) {
        shell_guest_failed(k.sh, WATCHDOG_RESET);
        kit_pass(&k, 100);
    }
    assert_int_equal(kit_web(&k)->failure.count, GUEST_FAILURE_PROMPT_REPORTS);
    kit_pass(&k, GUEST_FAILURE_REPORT_MS);
    assert_int_equal(kit_web(&k)->failure.count, 50);
    shell_guest_failed(k.sh, WATCHDOG_DUMPED); /* a reset does not wait for the next sum */
    kit_pass(&k, 100);
    assert_non_null(kit_find(&k, "reset"));
    kit_close(&k);
}

/* Its start has failed, and nobody has seen it run: its host knows of no end, for there was none. */
static void what_never_ran_has_not_ended(void **state)
{
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    kit_end(&k, kit_find(&k, "start"), 1, "");
    kit_end(&k, kit_find(&k, "inventory"), 0,
            "libvirt: ok\nvm " UUID " absent web pid=0 lock=free cause=unknown why=?\nend 1\n");
    assert_int_equal(kit_web(&k)->end.time_ms, 0);
    kit_close(&k);
}

/* Nothing resumes it but its start. */
static void what_was_suspended_by_hand_stays_so(void **state)
{
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    kit_end(&k, kit_begin_inventory(&k), 0,
            "libvirt: ok\nvm " UUID " suspended web pid=3 lock=free\nend 1\n");
    assert_true(kit_web(&k)->suspended);
    kit_pass(&k, 5000);
    assert_int_equal(kit_web(&k)->op, 0);
    assert_int_equal(kit_command(&k, EV_CMD_VM_START, "web", NULL, NULL), 0);
    assert_null(event_get(&kit_find(&k, "resume")->param, "stay_paused"));
    kit_end(&k, kit_find(&k, "resume"), 0, "state: running\n");
    assert_false(kit_web(&k)->suspended);
    kit_close(&k);
}

static int parse_stopped_vm(const char *uuid, const char *why, struct listing *list)
{
    char text[200];

    snprintf(text, sizeof text, "libvirt: ok\nvm %s absent web pid=0 lock=free why=%s\nend 1\n", uuid, why);
    return listing_parse(text, list, NULL);
}

static void an_inventory_has_only_canonical_uuids_and_printable_reasons(void **state)
{
    static const char *const bad[] = {"a%", "a%2", "%zz", "%00", "%01", "%0A", "%1b", "%1F"};
    struct listing list;

    (void)state;
    assert_int_equal(parse_stopped_vm(UUID, "a%20+%25%FF%7f", &list), 0);
    assert_string_equal(list.vm[0].why, "a +%\xff\x7f");
    listing_fini(&list);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_int_equal(parse_stopped_vm(UUID, bad[i], &list), RC_BAD_INPUT);
    }
    assert_int_equal(parse_stopped_vm("00000000-0000-4000-8000-00000000000A", "a", &list), RC_BAD_INPUT);
    assert_int_equal(parse_stopped_vm("00000000-0000-4000-80000-0000000000a", "a", &list), RC_BAD_INPUT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_quorum_libvirt_is_not_waited_for),
        cmocka_unit_test(the_first_failed_inventory_is_retried_after_a_second),
        cmocka_unit_test(no_inventory_is_reported_for_a_vm_with_a_job_on_another_node),
        cmocka_unit_test(libvirtd_is_not_restarted_during_a_start),
        cmocka_unit_test(an_agent_that_ends_during_a_look_is_minded),
        cmocka_unit_test(many_agents_that_end_during_a_look_are_minded),
        cmocka_unit_test(an_inventory_does_not_override_a_newer_report),
        cmocka_unit_test(no_inventory_while_an_old_fence_agent_runs),
        cmocka_unit_test(a_leaving_node_reports_its_copy_agents_exit),
        cmocka_unit_test(a_probe_asks_how_a_vm_ended),
        cmocka_unit_test(a_look_tells_why_a_vm_has_ended),
        cmocka_unit_test(a_failed_resume_reports_a_crashed_guest),
        cmocka_unit_test(a_guest_that_fails_in_a_loop_is_reported_in_sums),
        cmocka_unit_test(what_never_ran_has_not_ended),
        cmocka_unit_test(what_was_suspended_by_hand_stays_so),
        cmocka_unit_test(an_inventory_has_only_canonical_uuids_and_printable_reasons),
    };

    return cmocka_run_group_tests_name("shell looks", tests, NULL, NULL);
}
