/*
 * Tests when the daemon starts and cancels fence agents, and how it interprets their results. A node may
 * fence another only while it has quorum. Power fencing succeeds only if the power-off command succeeds and a
 * status query then reports OFF.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "core/state_edit.h"
#include "journal/internal.h"
#include "tests/unit/shell_peer.h"

/* N5: a new device is queried, with growing pauses, until it reports ON. Only the first two
 * failures are committed. */
static void a_new_fence_device_is_queried_with_backoff_until_it_reports_power_on(void **state)
{
    const struct fence_device *f;
    uint64_t index = 0;
    struct kit k;

    (void)state;
    two_nodes(&k);
    f = add_unverified(&k);
    kit_pass(&k, 1500);
    for (unsigned pause = 2000; pause <= 8000; pause *= 2) {
        kit_end(&k, kit_find(&k, "status"), 1, "");
        kit_pass(&k, pause - 1000);
        assert_null(kit_find(&k, "status"));
        index = pause > 4000 ? index : shell_state(k.sh)->index;
        assert_int_equal(shell_state(k.sh)->index, index);
        kit_pass(&k, 1000);
    }
    assert_int_equal(f->verified, 0);
    assert_string_not_equal(f->error, "");
    kit_end(&k, kit_find(&k, "status"), 0, "Status: ON\n");
    kit_pass(&k, 20000);
    assert_int_equal(f->verified, NODE_BIT(2));
    assert_string_equal(f->error, "");
    assert_null(kit_find(&k, "status"));
    kit_close(&k);
}

/* Agents of one device run one after the other, so a query that hangs would delay a failover. */
static void a_running_status_query_is_cancelled_when_its_device_must_fence_a_node(void **state)
{
    struct kit_run *query;
    struct kit k;

    (void)state;
    two_nodes(&k);
    (void)add_unverified(&k);
    kit_pass(&k, 1500);
    query = kit_find(&k, "status");
    assert_false(query->cancelled);
    state_fence(k.sh->replica.st, "ipmi2")->verified = NODE_BIT(2); /* by another node */
    shell_view(k.sh, 1, 1, true, 3);
    kit_pass(&k, 1000);
    assert_non_null(kit_find(&k, "off"));
    assert_true(query->cancelled);
    kit_close(&k);
}

/* N5: fence_virt reports OFF for a domain that it no longer knows, and only its `off` fails. */
static void a_node_stays_unclean_if_power_off_fails_even_if_the_device_reports_off(void **state)
{
    struct kit k;

    (void)state;
    two_nodes(&k);
    add_device(&k);
    shell_view(k.sh, 1, 1, true, 3);
    kit_pass(&k, 1000);
    for (int i = 0; i < 2; i++) {
        kit_end(&k, kit_find(&k, "off"), 1, "");
        kit_end(&k, kit_find(&k, "status"), 2, "Status: OFF\n");
    }
    assert_null(kit_find(&k, "off"));
    assert_int_equal(state_node(shell_state(k.sh), 2)->state, NODE_UNCLEAN);
    assert_non_null(strstr(state_node(shell_state(k.sh), 2)->error, "the power-off command failed"));
    kit_close(&k);
}

/* N1: the node returns while the agent is still trying to reach its BMC. */
static void fencing_is_cancelled_when_the_node_returns(void **state)
{
    const struct node *n;
    struct kit_run *r;
    struct kit k;

    (void)state;
    two_nodes(&k);
    add_device(&k);
    shell_view(k.sh, 1, 1, true, 3);
    kit_pass(&k, 1000);
    r = kit_find(&k, "off");
    assert_non_null(r);
    assert_false(r->cancelled);
    shell_view(k.sh, 3, 3, true, 4);
    say_as(&k, 2, EV_NODE_UP, 3);
    say_as(&k, 2, EV_INVENTORY, 4);
    n = state_node(shell_state(k.sh), 2);
    assert_true(r->cancelled);
    assert_int_equal(n->state, NODE_JOINING);
    kit_end(&k, r, 1, "");
    kit_pass(&k, 100);
    assert_null(kit_find(&k, "status"));
    assert_int_equal(n->state, NODE_ONLINE);
    kit_close(&k);
}

/* K8: the power-off might arrive after the network is repaired. */
static void a_node_that_loses_quorum_cancels_its_fence_agent(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    two_nodes(&k);
    add_device(&k);
    shell_view(k.sh, 1, 1, true, 3);
    kit_pass(&k, 1000);
    r = kit_find(&k, "off");
    assert_non_null(r);
    shell_view(k.sh, 1, 1, false, 4);
    kit_pass(&k, 1000);
    assert_false(r->cancelled);
    kit_pass(&k, 1100);
    assert_true(r->cancelled);
    kit_close(&k);
}

static uint64_t node2_heartbeat_ms; /* when node 2 last wrote to the witness; 0 if there is no witness */
static uint64_t witness_interval_ms;

/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker requires this name */
void __wrap_journal_witness_status(const struct journal *j, struct journal_witness_status *s);
void __wrap_journal_witness_status(const struct journal *j, struct journal_witness_status *s)
{
    (void)j;
    *s = (struct journal_witness_status){.here = node2_heartbeat_ms != 0, .beat_ms[2] = node2_heartbeat_ms};
    s->interval_ms = witness_interval_ms;
    s->writing[2] = witness_interval_ms != 0;
}

/* Fences node 2 with a device that reports OFF, while the node writes to the witness for `writes_ms` more.
 * Returns the node's state afterwards. */
static enum node_state fence_node_that_writes_for(unsigned writes_ms)
{
    struct kit k;
    const struct node *n = two_nodes(&k);
    enum node_state result;

    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, NULL, NULL, "no_quorum", "keep", NULL), 0);
    add_device(&k);
    shell_view(k.sh, 1, 1, true, 3);
    kit_pass(&k, 1000);
    kit_end(&k, kit_find(&k, "off"), 0, "");
    for (unsigned ms = 0; ms < 2500; ms += 100) {
        node2_heartbeat_ms = ms <= writes_ms ? k.now : node2_heartbeat_ms;
        kit_end(&k, kit_find(&k, "status"), 2, "Status: OFF\n");
        kit_pass(&k, 100);
    }
    node2_heartbeat_ms = 0;
    result = n->state;
    kit_close(&k);
    return result;
}

/* K4: the device is on the wrong plug. */
static void a_node_reported_as_off_stays_unclean_if_it_still_writes_to_the_witness(void **state)
{
    (void)state;
    assert_int_equal(fence_node_that_writes_for(500), NODE_OFFLINE); /* a write that was in progress */
    assert_int_equal(fence_node_that_writes_for(2500), NODE_UNCLEAN);
}

/* With election_ms=9000. A drill fails if a node seems to have lost the witness between two heartbeats. */
static void a_node_with_rare_heartbeats_counts_as_using_the_witness(void **state)
{
    struct kit k;

    (void)state;
    two_nodes(&k);
    witness_interval_ms = 2800;
    node2_heartbeat_ms = k.now;
    kit_pass(&k, 2 * witness_interval_ms);
    assert_int_equal(k.sh->presence.world.witnessed, NODE_BIT(2));
    kit_pass(&k, 2 * witness_interval_ms);
    assert_int_equal(k.sh->presence.world.witnessed, 0);
    witness_interval_ms = node2_heartbeat_ms = 0;
    kit_close(&k);
}

/* Isolates node 2, which writes to the witness for three more seconds. */
static const struct node *isolate_node_that_writes(struct kit *k)
{
    const struct node *n = two_nodes(k);

    node2_heartbeat_ms = k->now;
    shell_view(k->sh, 1, 1, true, 3);
    for (unsigned ms = 0; ms < 3000; ms += 100) {
        node2_heartbeat_ms = k->now;
        kit_pass(k, 100);
    }
    assert_true(node_is_isolated(n));
    return n;
}

/* K8. In the second case, it is this node that loses the witness. */
static void an_isolated_node_is_lost_only_restart_grace_ms_after_its_last_heartbeat(void **state)
{
    (void)state;
    for (int own_path_fails = 0; own_path_fails <= 1; own_path_fails++) {
        struct kit k;
        const struct node *n = isolate_node_that_writes(&k);

        for (int gap = 0; gap < 2; gap++) {
            node2_heartbeat_ms = k.now;
            kit_pass(&k, 1000);
            node2_heartbeat_ms = own_path_fails ? 0 : node2_heartbeat_ms;
            kit_pass(&k, 13000);
            assert_true(node_is_isolated(n));
        }
        kit_pass(&k, 2100);
        assert_int_equal(n->state, NODE_UNCLEAN);
        node2_heartbeat_ms = 0;
        kit_close(&k);
    }
}

/* K9 */
static void an_isolated_node_that_has_rebooted_is_lost_although_its_heartbeat_resumes(void **state)
{
    struct kit k;
    const struct node *n = isolate_node_that_writes(&k);

    (void)state;
    kit_pass(&k, 5000);
    k.sh->presence.rebooted = NODE_BIT(2);
    node2_heartbeat_ms = k.now;
    kit_pass(&k, 1100);
    assert_int_equal(n->state, NODE_UNCLEAN);
    node2_heartbeat_ms = 0;
    kit_close(&k);
}

static void two_nodes_and_a_device(struct kit *k)
{
    two_nodes(k);
    add_device(k);
    kit_pass(k, 10000);
    assert_int_equal(k->readies, 0);
}

/* All nodes are silent while corosync removes a dead host. The agents start in that time, but do not act. */
static void missed_heartbeats_prespawn_fence_agents_but_do_not_trigger_fencing(void **state)
{
    struct kit k;

    (void)state;
    two_nodes_and_a_device(&k);
    k.silent = true;
    kit_pass(&k, 150);
    assert_int_equal(k.readies, 0);
    kit_pass(&k, 200);
    assert_int_equal(k.readies, 2);
    assert_string_equal(k.ready, "fence_x");
    k.silent = false;
    kit_pass(&k, 10000);
    assert_null(kit_find(&k, "off"));
    k.readies = 0;
    shell_view(k.sh, 1, 3, true, 3); /* its daemon is gone, and may come back */
    assert_int_equal(k.readies, 2);
    assert_null(kit_find(&k, "off"));
    kit_close(&k);
}

static void the_delay_before_prespawning_fence_agents_grows_with_the_heartbeat_interval(void **state)
{
    struct kit k;

    (void)state;
    two_nodes_and_a_device(&k);
    k.sh->base.cfg.heartbeat_ms = 500;
    k.silent = true;
    kit_pass(&k, 900);
    assert_int_equal(k.readies, 0);
    kit_pass(&k, 250);
    assert_int_equal(k.readies, 2);
    kit_close(&k);
}

/* N4 */
static void no_fence_agent_is_prespawned_while_fencing_is_disabled(void **state)
{
    struct kit k;

    (void)state;
    two_nodes_and_a_device(&k);
    shell_view(k.sh, 1, 3, true, 3);
    assert_int_equal(k.readies, 2);
    shell_view(k.sh, 3, 3, true, 4);
    say_as(&k, 2, EV_NODE_UP, 3);
    say_as(&k, 2, EV_INVENTORY, 4);
    shell_view(k.sh, 1, 3, true, 5);
    assert_int_equal(k.readies, 2);
    assert_int_equal(kit_command(&k, EV_CMD_DISARM, "", NULL, NULL), 0);
    kit_pass(&k, 100);
    assert_int_equal(k.readies, 0);
    shell_view(k.sh, 1, 1, true, 6);
    kit_pass(&k, 1000);
    assert_int_equal(k.readies, 0);
    kit_close(&k);
}

static void lose_a_node_with_a_disk_fence(struct kit *k)
{
    struct kit_run *r;

    two_nodes(k);
    assert_int_equal(kit_command(k, EV_CMD_FENCE_ADD, "san", NULL, "agent", "fence_scsi", "nodes", "1,2",
                                 "param.devices", "/dev/mapper/3600a", NULL),
                     0);
    r = kit_find(k, "on");
    assert_string_equal(event_get(&r->param, "plug"), "node1");
    kit_end(k, r, 0, "");
    kit_end(k, kit_find(k, "repair-paths"), 0, "");
    state_fence(k->sh->replica.st, "san")->busy = 0; /* node 2 has ended it, too */
    state_fence(k->sh->replica.st, "san")->registering = 0;
    state_fence(k->sh->replica.st, "san")->verified |= NODE_BIT(2);
    shell_view(k->sh, 1, 1, true, 3);
    kit_pass(k, 1000);
}

/* As after the removal of the other nodes. Without a key or a plug, fence_scsi refuses to run. */
static void the_only_node_of_a_scsi_device_gets_a_generated_key(void **state)
{
    struct kit k;

    (void)state;
    two_nodes(&k);
    assert_int_equal(kit_command(&k, EV_CMD_FENCE_ADD, "san", NULL, "agent", "fence_scsi", "nodes", "1",
                                 "param.devices", "/dev/mapper/3600a", NULL),
                     0);
    assert_string_equal(event_get(&kit_find(&k, "on")->param, "plug"), "node1");
    assert_non_null(event_get(&kit_find(&k, "on")->param, "key"));
    kit_close(&k);
}

/* C2: quorum is lost while the node checks its own key. */
static void a_node_without_quorum_does_not_remove_a_peers_scsi_reservation_key(void **state)
{
    struct kit k;

    (void)state;
    lose_a_node_with_a_disk_fence(&k);
    shell_view(k.sh, 1, 1, false, 4);
    kit_end(&k, kit_find(&k, "status"), 0, "Status: ON\n");
    assert_null(kit_find(&k, "off"));
    kit_close(&k);
}

/* D7: disks that have lost all keys report every node as off, but let every node write. */
static void a_node_checks_its_own_scsi_reservation_key_before_removing_a_peers_key(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    lose_a_node_with_a_disk_fence(&k);
    assert_null(kit_find(&k, "off"));
    r = kit_find(&k, "status");
    assert_string_equal(event_get(&r->param, "plug"), "node1");
    kit_end(&k, r, 2, "Status: OFF\n");
    assert_null(kit_find(&k, "off"));
    kit_end(&k, kit_find(&k, "on"), 0, ""); /* it registers anew, … */
    kit_end(&k, kit_find(&k, "repair-paths"), 0, "");
    kit_pass(&k, 2000);
    kit_end(&k, kit_find(&k, "status"), 0, "Status: ON\n"); /* … and then it counts */
    r = kit_find(&k, "off");
    assert_string_equal(event_get(&r->param, "plug"), "node2");
    kit_end(&k, r, 0, "");
    kit_end(&k, kit_find(&k, "status"), 2, "Status: OFF\n");
    assert_int_equal(state_fence(shell_state(k.sh), "san")->cut, NODE_BIT(2));
    assert_int_equal(state_node(shell_state(k.sh), 2)->state, NODE_UNCLEAN);
    kit_close(&k);
}

#define LACKS_KEY "multipath: yes\nunregistered: path sdb is not registered\n"

/* Returns a fence_mpath device whose agent has registered the key of node 1. The paths are next. */
static const struct fence_device *add_mpath_device(struct kit *k)
{
    struct kit_run *r;

    two_nodes(k);
    assert_int_equal(kit_command(k, EV_CMD_FENCE_ADD, "san", NULL, "agent", "fence_mpath", "nodes", "1",
                                 "param.plug.node1", "0x00A1", "param.devices", "/dev/mapper/3600a", NULL),
                     0);
    r = kit_find(k, "on");
    assert_string_equal(event_get(&r->param, "plug"), "a1");
    kit_end(k, r, 0, "");
    return state_fence(shell_state(k->sh), "san");
}

static const struct fence_device *begin_path_repair(struct kit *k)
{
    const struct fence_device *f = add_mpath_device(k);

    kit_end(k, kit_find(k, "repair-paths"), 0, "");
    kit_end(k, kit_find(k, "check-paths"), 0, LACKS_KEY);
    assert_null(kit_find(k, "on"));
    assert_int_equal(f->registering, NODE_BIT(1));
    return f;
}

/* The agents report success although they have left paths out, as after the reboot of the holder. */
static void a_key_counts_as_registered_only_if_a_path_has_it(void **state)
{
    struct kit k;
    const struct fence_device *f = add_mpath_device(&k);

    (void)state;
    assert_int_equal(f->keyed, 0);
    assert_string_equal(kit_find(&k, "repair-paths")->request, "a1 - /dev/mapper/3600a\n");
    kit_end(&k, kit_find(&k, "repair-paths"), 0, LACKS_KEY "unwritable: no path is registered\n");
    assert_int_equal(f->keyed, 0);
    assert_non_null(strstr(f->error, "no path is registered"));
    kit_pass(&k, 11000);
    kit_end(&k, kit_find(&k, "on"), 0, "");
    kit_end(&k, kit_find(&k, "repair-paths"), 0, LACKS_KEY);
    assert_int_equal(f->keyed & f->unrepaired, NODE_BIT(1));
    assert_string_equal(f->path_error, "node 'node1': path sdb is not registered");
    kit_close(&k);
}

static void paths_are_checked_regularly_and_a_failed_repair_is_repeated_slowly(void **state)
{
    struct kit k;
    const struct fence_device *f = begin_path_repair(&k);

    (void)state;
    kit_end(&k, kit_find(&k, "repair-paths"), 0, LACKS_KEY);
    assert_int_equal(f->registering, 0);
    kit_pass(&k, 10000);
    kit_end(&k, kit_find(&k, "check-paths"), 0, LACKS_KEY);
    kit_end(&k, kit_find(&k, "repair-paths"), 0, LACKS_KEY);
    kit_pass(&k, 55000);
    assert_null(kit_find(&k, "check-paths"));
    kit_pass(&k, 5000);
    kit_end(&k, kit_find(&k, "check-paths"), 0, "multipath: yes\nfingerprint: 77\n");
    assert_int_equal(f->unrepaired, 0);
    kit_pass(&k, 60000);
    assert_string_equal(kit_find(&k, "check-paths")->request, "a1 77 /dev/mapper/3600a\n");
    kit_end(&k, kit_find(&k, "check-paths"), 0, "multipath: yes\nfingerprint: 77\n");
    kit_pass(&k, 10000);
    kit_end(&k, kit_find(&k, "check-paths"), 1, LACKS_KEY);
    assert_null(kit_find(&k, "repair-paths"));
    kit_close(&k);
}

/* D20: only the runner's order and the lock of fence agents show that an earlier repair has ended. */
static void a_path_repair_succeeds_only_after_all_earlier_ones_have_ended(void **state)
{
    struct kit k;
    const struct fence_device *f = begin_path_repair(&k);
    struct kit_run *r = kit_find(&k, "repair-paths");

    (void)state;
    assert_true(r->bars_node);
    assert_string_equal(r->serial, "repair-paths san");
    kit_end(&k, r, -1, "");
    assert_int_equal(f->registering, NODE_BIT(1));
    kit_pass(&k, 11000);
    k.fence_orphans = true;
    kit_end(&k, kit_find(&k, "repair-paths"), 0, "");
    assert_int_equal(f->registering, NODE_BIT(1));
    k.fence_orphans = false;
    kit_pass(&k, 11000);
    kit_end(&k, kit_find(&k, "repair-paths"), 0, "");
    assert_int_equal(f->registering | f->unrepaired, 0);
    kit_close(&k);
}

/* D20: the other nodes might be fencing this one. */
static void a_node_that_loses_quorum_cancels_its_path_repair(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    begin_path_repair(&k);
    r = kit_find(&k, "repair-paths");
    assert_false(r->cancelled);
    shell_view(k.sh, 1, 1, false, 4);
    kit_pass(&k, 2500);
    assert_true(r->cancelled);
    kit_close(&k);
}

/* S3: the first `off` fails because the BMC answers late. The status query skips the queue, so that the VMs
 * do not wait for the fencing of other hosts. */
static void fencing_repeats_a_failed_power_off_even_if_the_device_reports_off(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    two_nodes(&k);
    add_device(&k);
    shell_view(k.sh, 1, 1, true, 3);
    kit_pass(&k, 1000);
    r = kit_find(&k, "off");
    assert_false(r->goes_on);
    kit_end(&k, r, 1, "");
    r = kit_find(&k, "status");
    assert_non_null(r);
    assert_true(r->goes_on);
    kit_end(&k, r, 2, "Status: OFF\n");
    kit_end(&k, kit_find(&k, "off"), 0, "Success: Already OFF\n");
    kit_end(&k, kit_find(&k, "status"), 2, "Status: OFF\n");
    assert_int_equal(state_node(shell_state(k.sh), 2)->state, NODE_OFFLINE);
    assert_true(state_node(shell_state(k.sh), 2)->fenced);
    kit_close(&k);
}

static void end_fence_action(struct kit *k, const char *device, const char *action, int code,
                             const char *output)
{
    struct kit_run *r = kit_find(k, action);

    assert_non_null(r);
    assert_string_equal(r->serial, device);
    kit_end(k, r, code, output);
}

/* Node 2 has a power supply on each of two PDUs. It is lost, and pdu-a has accepted the power-off. */
static const struct node *fence_with_two_pdus(struct kit *k)
{
    static const char *const pdus[] = {"pdu-a", "pdu-b"};
    const struct node *n = two_nodes(k);

    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(
            kit_command(k, EV_CMD_FENCE_ADD, pdus[i], NULL, "agent", "fence_x", "nodes", "2", NULL), 0);
        state_fence(k->sh->replica.st, pdus[i])->verified = NODE_BIT(2);
    }
    shell_view(k->sh, 1, 1, true, 3);
    kit_pass(k, 1000);
    end_fence_action(k, "pdu-a", "off", 0, "");
    return n;
}

static enum node_state state_after_last_pdu_status(int code, const char *output)
{
    struct kit k;
    const struct node *n = fence_with_two_pdus(&k);
    enum node_state result;

    end_fence_action(&k, "pdu-a", "status", 2, "Status: OFF\n");
    end_fence_action(&k, "pdu-b", "off", 0, "");
    end_fence_action(&k, "pdu-b", "status", 2, "Status: OFF\n");
    assert_int_equal(n->state, NODE_UNCLEAN);
    end_fence_action(&k, "pdu-a", "status", code, output);
    result = n->state;
    kit_close(&k);
    return result;
}

/* S3 */
static void a_node_with_two_pdus_is_fenced_only_if_both_report_off_at_the_same_time(void **state)
{
    (void)state;
    assert_int_equal(state_after_last_pdu_status(2, "Status: OFF\n"), NODE_OFFLINE);
    assert_int_equal(state_after_last_pdu_status(0, "Status: ON\n"), NODE_UNCLEAN);
    assert_int_equal(state_after_last_pdu_status(1, "Failed: Unable to connect\n"), NODE_UNCLEAN);
}

/* C2 */
static void fencing_does_not_power_off_the_second_pdu_after_quorum_is_lost(void **state)
{
    struct kit k;

    (void)state;
    fence_with_two_pdus(&k);
    shell_view(k.sh, 1, 1, false, 4);
    end_fence_action(&k, "pdu-a", "status", 2, "Status: OFF\n");
    assert_null(kit_find(&k, "off"));
    kit_close(&k);
}

/* N2: the agent hangs on a dead BMC. The coordinator must still announce its planned reboot, or it would be
 * fenced while it boots. */
static void a_coordinator_that_is_shutting_down_cancels_its_hung_fence_agent(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    two_nodes(&k);
    add_device(&k);
    shell_view(k.sh, 1, 1, true, 3);
    kit_pass(&k, 1000);
    r = kit_find(&k, "off");
    assert_non_null(r);
    shell_leave(k.sh);
    kit_pass(&k, 4000);
    assert_false(r->cancelled); /* it may succeed */
    for (int t = 0; t < 60 && !shell_may_exit(k.sh); t++) {
        kit_pass(&k, 100);
        if (r->cancelled && !r->over) {
            kit_end(&k, r, 1, "");
        }
    }
    assert_true(shell_may_exit(k.sh));
    assert_int_equal(state_node(shell_state(k.sh), 1)->state, NODE_OFFLINE);
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_fence_device_is_queried_with_backoff_until_it_reports_power_on),
        cmocka_unit_test(a_running_status_query_is_cancelled_when_its_device_must_fence_a_node),
        cmocka_unit_test(a_node_stays_unclean_if_power_off_fails_even_if_the_device_reports_off),
        cmocka_unit_test(fencing_is_cancelled_when_the_node_returns),
        cmocka_unit_test(a_node_that_loses_quorum_cancels_its_fence_agent),
        cmocka_unit_test(a_node_reported_as_off_stays_unclean_if_it_still_writes_to_the_witness),
        cmocka_unit_test(a_node_with_rare_heartbeats_counts_as_using_the_witness),
        cmocka_unit_test(an_isolated_node_is_lost_only_restart_grace_ms_after_its_last_heartbeat),
        cmocka_unit_test(an_isolated_node_that_has_rebooted_is_lost_although_its_heartbeat_resumes),
        cmocka_unit_test(missed_heartbeats_prespawn_fence_agents_but_do_not_trigger_fencing),
        cmocka_unit_test(the_delay_before_prespawning_fence_agents_grows_with_the_heartbeat_interval),
        cmocka_unit_test(no_fence_agent_is_prespawned_while_fencing_is_disabled),
        cmocka_unit_test(the_only_node_of_a_scsi_device_gets_a_generated_key),
        cmocka_unit_test(a_node_without_quorum_does_not_remove_a_peers_scsi_reservation_key),
        cmocka_unit_test(a_node_checks_its_own_scsi_reservation_key_before_removing_a_peers_key),
        cmocka_unit_test(a_key_counts_as_registered_only_if_a_path_has_it),
        cmocka_unit_test(paths_are_checked_regularly_and_a_failed_repair_is_repeated_slowly),
        cmocka_unit_test(a_path_repair_succeeds_only_after_all_earlier_ones_have_ended),
        cmocka_unit_test(a_node_that_loses_quorum_cancels_its_path_repair),
        cmocka_unit_test(fencing_repeats_a_failed_power_off_even_if_the_device_reports_off),
        cmocka_unit_test(a_node_with_two_pdus_is_fenced_only_if_both_report_off_at_the_same_time),
        cmocka_unit_test(fencing_does_not_power_off_the_second_pdu_after_quorum_is_lost),
        cmocka_unit_test(a_coordinator_that_is_shutting_down_cancels_its_hung_fence_agent),
    };

    return cmocka_run_group_tests_name("shell fencing", tests, NULL, NULL);
}
