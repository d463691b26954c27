/*
 * Tests a two-node cluster that uses corosync-qnetd as its tie-breaker. After a split, the node with qnetd's
 * vote continues alone only when it has powered off its peer, and the fence device confirms that the peer is
 * off. See rule A11 in docs/dev/rules.md.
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
#include "tests/unit/shell_kit.h"

#define OFF "Status: OFF\n"

static void add_device(struct kit *k, const char *name, uint32_t level)
{
    struct fence_device *f = calloc(1, sizeof *f);

    (void)snprintf(f->name, sizeof f->name, "%s", name);
    (void)snprintf(f->agent, sizeof f->agent, "fence_ipmilan");
    f->nodes = f->verified = NODE_BIT(2);
    f->level = level;
    assert_int_equal(state_add_fence(k->sh->replica.st, f), 0);
}

/* Node 1 of two has been in a quorum with node 2, which has a fence device. */
static void begin(struct kit *k)
{
    struct journal_load l = kit_stored(2, FEATURE_LEVEL);
    struct state *st;

    l.snapshot.members.v[l.snapshot.members.n++] =
        (struct journal_member){JOURNAL_ARBITER_ID, 0, 0, JOURNAL_ARBITER, false};
    assert_int_equal(kit_start_as(k, 0, &l, NULL), 0);
    st = k->sh->replica.st;
    k->sh->base.cfg.arbiter = true;
    st->node[1] =
        (struct node){.id = 1, .name = "one", .state = NODE_ONLINE, .session = k->sh->base.cfg.session};
    st->node[2] = (struct node){.id = 2, .name = "two", .state = NODE_ONLINE, .session = 77};
    add_device(k, "bmc2", 1);
    shell_view(k->sh, 3, 3, true, 2);
    kit_pass(k, 300);
}

/* Node 2 is gone, and the device votes for node 1. */
static void lose(struct kit *k)
{
    shell_view(k->sh, 1, 1, true, 3);
    kit_pass(k, 500);
}

static bool is_open(const struct kit *k)
{
    return journal_is_open(k->sh->replica.j);
}

static void the_node_with_the_qnetd_vote_continues_alone_once_its_peer_is_fenced(void **state)
{
    struct kit k;

    (void)state;
    begin(&k);
    assert_null(kit_find(&k, "off"));
    lose(&k);
    assert_int_equal(kit_find(&k, "off")->timeout_ms, k.sh->replica.st->opt.fence_timeout_ms);
    kit_end(&k, kit_find(&k, "off"), 0, "");
    assert_false(is_open(&k));
    kit_end(&k, kit_find(&k, "status"), 2, OFF);
    kit_pass(&k, 1000);
    assert_true(is_open(&k));
    assert_int_equal(k.sh->replica.st->node[2].state, NODE_OFFLINE);
    assert_null(kit_find(&k, "off"));
    kit_close(&k);
}

/* After a power failure, the other host may have continued alone without this one's knowledge. */
static void a_freshly_started_node_does_not_fence_its_peer_despite_the_qnetd_vote(void **state)
{
    char why[JOURNAL_TEXT_MAX];
    struct kit k;

    (void)state;
    begin(&k);
    k.sh->replica.st->node[1].session++;
    lose(&k);
    assert_null(kit_find(&k, "off"));
    assert_false(shell_quorate(k.sh, why, sizeof why));
    assert_non_null(
        strstr(why, "waiting for two; the quorum device cannot break the tie: this node has just started"));
    kit_close(&k);
}

/* Each row violates one condition. */
static void a_node_does_not_fence_its_peer_in_unsafe_cases_such_as_no_qnetd_vote(void **state)
{
    (void)state;
    for (int row = 0; row < 8; row++) {
        struct kit k;

        begin(&k);
        k.sh->base.cfg.arbiter = row != 0; /* corosync has no such device */
        k.sh->base.leaving = row == 1;
        k.sh->base.leave_ms = row == 1 ? NEVER : 0;
        k.sh->digest.disputed = row == 2;
        k.sh->replica.st->disarm.index = row == 3 ? 1 : 0;
        if (row == 4) {
            k.sh->replica.j->members.n--; /* votes are being changed */
        }
        if (row == 5) { /* its vote rests, so node 2 alone is the majority */
            k.sh->replica.j->members.v[0].votes = 0;
        }
        shell_view(k.sh, 1, row == 6 ? 3 : 1, row != 7, 3); /* its corosync lives; the device votes for it */
        kit_pass(&k, 5000);
        assert_null(kit_find(&k, "off"));
        kit_close(&k);
    }
}

/* N5 */
static void an_unverified_fence_device_is_not_used_to_break_a_tie(void **state)
{
    char why[JOURNAL_TEXT_MAX];
    struct kit k;

    (void)state;
    begin(&k);
    k.sh->replica.st->fence[0]->verified = 0;
    lose(&k);
    kit_pass(&k, 2000);
    assert_null(kit_find(&k, "off"));
    assert_false(shell_quorate(k.sh, why, sizeof why));
    assert_non_null(strstr(why, "'bmc2' cannot power off node 'two': the device is not used for"));
    kit_close(&k);
}

/* N5: the power-off may succeed at the first or the second attempt. */
static void the_peers_power_status_is_queried_only_after_a_successful_power_off(void **state)
{
    (void)state;
    for (int second = 0; second < 2; second++) {
        struct kit k;

        begin(&k);
        lose(&k);
        kit_end(&k, kit_find(&k, "off"), 1, "");
        assert_null(kit_find(&k, "status"));
        kit_end(&k, kit_find(&k, "off"), second, "");
        assert_int_equal(kit_find(&k, "status") != NULL, second == 0);
        assert_false(is_open(&k));
        kit_close(&k);
    }
}

static void a_peer_is_considered_fenced_only_if_agent_output_and_exit_code_say_off(void **state)
{
    static const char *const said[] = {"Status: ON\n", OFF, OFF};
    static const int code[] = {0, 1, 0};
    char why[JOURNAL_TEXT_MAX];

    (void)state;
    for (int i = 0; i < 3; i++) {
        struct kit k;

        begin(&k);
        lose(&k);
        kit_end(&k, kit_find(&k, "off"), 0, "");
        kit_end(&k, kit_find(&k, "status"), code[i], said[i]);
        kit_pass(&k, 2000);
        assert_false(is_open(&k));
        assert_null(kit_find(&k, "off"));
        assert_false(shell_quorate(k.sh, why, sizeof why));
        assert_non_null(strstr(why, "'bmc2' cannot power off node 'two'"));
        kit_pass(&k, 10000);
        assert_non_null(kit_find(&k, "off")); /* it is tried again */
        kit_close(&k);
    }
}

static void the_next_fence_level_is_tried_after_a_failure(void **state)
{
    struct kit k;

    (void)state;
    begin(&k);
    add_device(&k, "pdu-a", 2);
    add_device(&k, "pdu-b", 2);
    lose(&k);
    kit_end(&k, kit_find(&k, "off"), 1, "");
    kit_end(&k, kit_find(&k, "off"), 1, "");
    kit_pass(&k, 500);
    kit_end(&k, kit_find(&k, "off"), 0, ""); /* a */
    assert_null(kit_find(&k, "status"));
    kit_end(&k, kit_find(&k, "off"), 0, ""); /* b */
    kit_end(&k, kit_find(&k, "status"), 2, OFF);
    assert_false(is_open(&k));
    kit_end(&k, kit_find(&k, "status"), 2, OFF);
    kit_pass(&k, 1000);
    assert_true(is_open(&k));
    kit_close(&k);
}

/* D7: the other daemon would keep running, and could get the quorum device's vote later. */
static void scsi_fencing_is_not_used_to_break_a_tie_between_two_nodes(void **state)
{
    char why[JOURNAL_TEXT_MAX];
    struct kit k;

    (void)state;
    begin(&k);
    (void)snprintf(k.sh->replica.st->fence[0]->agent, NAME_SIZE, "fence_scsi");
    lose(&k);
    kit_pass(&k, 5000);
    assert_null(kit_find(&k, "off"));
    assert_false(shell_quorate(k.sh, why, sizeof why));
    assert_non_null(strstr(why, "no fence device can power off node 'two'"));
    kit_close(&k);
}

/* The result counts only while the other node stays away and this half keeps the device's vote. */
static void fencing_starts_over_if_membership_changes_before_power_off_is_confirmed(void **state)
{
    (void)state;
    for (int row = 0; row < 2; row++) {
        struct kit k;

        begin(&k);
        lose(&k);
        kit_end(&k, kit_find(&k, "off"), 0, "");
        shell_view(k.sh, row == 0 ? 3 : 1, row == 0 ? 3 : 1, row == 0, 4);
        kit_pass(&k, 100);
        assert_true(kit_find(&k, "status")->cancelled);
        lose(&k);
        kit_end(&k, kit_find(&k, "status"), 2, OFF);
        kit_pass(&k, 1000);
        assert_false(is_open(&k));
        assert_non_null(kit_find(&k, "off"));
        kit_close(&k);
    }
}

/* A10: creation needs all nodes, or a majority and an operator's command. */
static void half_of_the_nodes_cannot_create_a_cluster(void **state)
{
    struct err err = ERR_INIT;
    struct kit k;

    (void)state;
    kit_start(&k);
    k.sh->base.cfg.arbiter = true;
    k.sh->base.cfg.configureds = 2;
    k.sh->replica.j->config.n_configured = 2;
    k.sh->replica.j->config.configured[1] = 2;
    shell_view(k.sh, 1, 1, true, 2);
    assert_int_equal(shell_create(k.sh, &err), RC_NO_QUORUM);
    kit_close(&k);
}

/* A12: corosync supports only one quorum device. */
static void adding_a_witness_disk_is_refused_if_qnetd_is_configured(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    k.sh->base.cfg.arbiter = true;
    assert_int_equal(kit_command(&k, EV_CMD_WITNESS_ADD, "", NULL, "path", "/dev/disk/a", NULL), RC_REFUSED);
    assert_non_null(strstr(k.answer_err.msg, "already has a quorum device"));
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_node_with_the_qnetd_vote_continues_alone_once_its_peer_is_fenced),
        cmocka_unit_test(a_freshly_started_node_does_not_fence_its_peer_despite_the_qnetd_vote),
        cmocka_unit_test(a_node_does_not_fence_its_peer_in_unsafe_cases_such_as_no_qnetd_vote),
        cmocka_unit_test(an_unverified_fence_device_is_not_used_to_break_a_tie),
        cmocka_unit_test(the_peers_power_status_is_queried_only_after_a_successful_power_off),
        cmocka_unit_test(a_peer_is_considered_fenced_only_if_agent_output_and_exit_code_say_off),
        cmocka_unit_test(the_next_fence_level_is_tried_after_a_failure),
        cmocka_unit_test(scsi_fencing_is_not_used_to_break_a_tie_between_two_nodes),
        cmocka_unit_test(fencing_starts_over_if_membership_changes_before_power_off_is_confirmed),
        cmocka_unit_test(half_of_the_nodes_cannot_create_a_cluster),
        cmocka_unit_test(adding_a_witness_disk_is_refused_if_qnetd_is_configured),
    };

    return cmocka_run_group_tests_name("shell arbiter", tests, NULL, NULL);
}
