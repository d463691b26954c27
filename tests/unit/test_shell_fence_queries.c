/* Tests when the daemon queries verified fence devices, and which answers it writes to the journal. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "tests/unit/shell_peer.h"

#define INTERVAL_MS 60000
#define RETRY_MS    2000
#define HOUR_MS     3600000
#define ON          ""
#define TIMEOUT     "Connection timed out"
#define REJECTED    "the BMC rejected the user name, password or privilege level"
#define UNCLEAR     "Unable to connect/login to fencing device"
#define SILENT      "the BMC does not answer; check its address, and that IPMI over LAN is enabled"

/* Ends the running query with this error. */
static void answer(struct kit *k, const char *error)
{
    struct run_result res = {.started = true, .code = error[0] != '\0', .output = ""};
    struct kit_run *r = kit_find(k, "status");

    assert_non_null(r);
    r->over = true;
    assert_null(kit_find(k, "status")); /* one at a time */
    snprintf(res.reason, sizeof res.reason, "%s", error);
    shell_run_done(k->sh, r->id, &res);
    kit_pass(k, 100);
}

/* Lets time pass, in which node 2 stays alive. */
static void pass(struct kit *k, unsigned ms)
{
    for (unsigned passed = 0; passed < ms; passed += 50) {
        k->sh->presence.peer[2].heard_ms = k->now;
        kit_end(k, kit_find(k, "inventory"), 0, NOTHING);
        kit_pass(k, 50);
    }
}

/* Lets time pass, and answers every query. Returns their number. */
static unsigned answer_for(struct kit *k, unsigned ms, const char *error)
{
    unsigned queries = 0;

    for (uint64_t end = k->now + ms; k->now < end;) {
        if (kit_find(k, "status") != NULL) {
            answer(k, error);
            queries++;
        } else {
            pass(k, 50);
        }
    }
    return queries;
}

/* Starts a cluster whose node 2 has a BMC that has just been verified. */
static const struct fence_device *verified_bmc(struct kit *k)
{
    const struct fence_device *f;

    two_nodes(k);
    assert_int_equal(kit_command(k, EV_CMD_OPTION_SET, "", NULL, "fence_query_interval_ms", "60000", NULL),
                     0);
    f = add_unverified(k);
    assert_int_equal(answer_for(k, 2000, ON), 1);
    assert_int_equal(f->verified, NODE_BIT(2));
    return f;
}

static void no_device_is_queried_until_the_state_is_upgraded(void **state)
{
    struct state *st;
    struct kit k;

    (void)state;
    (void)verified_bmc(&k);
    st = k.sh->replica.st;
    st->level = st->node[2].feature_level = 9;
    assert_int_equal(answer_for(&k, 2 * INTERVAL_MS, ON), 0);
    assert_int_equal(st->level, 9);
    st->level = st->node[2].feature_level = FEATURE_LEVEL;
    assert_int_equal(answer_for(&k, INTERVAL_MS, ON), 1);
    kit_close(&k);
}

static void a_working_device_is_queried_at_the_interval_without_a_journal_entry(void **state)
{
    uint64_t index;
    struct kit k;

    (void)state;
    (void)verified_bmc(&k);
    index = shell_state(k.sh)->index;
    assert_int_equal(answer_for(&k, 3 * INTERVAL_MS, ON), 3);
    assert_int_equal(shell_state(k.sh)->index, index);
    kit_close(&k);
}

static void a_device_is_failing_from_its_second_failure_until_it_answers(void **state)
{
    const struct fence_device *f;
    uint64_t index;
    struct kit k;

    (void)state;
    f = verified_bmc(&k);
    assert_int_equal(answer_for(&k, INTERVAL_MS, TIMEOUT), 1);
    assert_int_equal(f->failing, 0);
    assert_int_equal(answer_for(&k, RETRY_MS, TIMEOUT), 1);
    assert_int_equal(f->failing, NODE_BIT(2));
    assert_int_equal(f->verified, NODE_BIT(2));

    index = shell_state(k.sh)->index;
    assert_int_equal(answer_for(&k, INTERVAL_MS * 3 / 4, TIMEOUT), 4); /* after 2, 6, 14 and 30 s */
    assert_int_equal(answer_for(&k, 2 * INTERVAL_MS, TIMEOUT), 2);
    assert_int_equal(shell_state(k.sh)->index, index);
    assert_int_equal(answer_for(&k, INTERVAL_MS, ON), 1);
    assert_int_equal(f->failing, 0);
    kit_close(&k);
}

static void a_device_is_queried_soon_after_its_node_has_returned(void **state)
{
    struct kit k;

    (void)state;
    (void)verified_bmc(&k);
    state_node(k.sh->replica.st, 2)->state = NODE_OFFLINE;
    assert_int_equal(answer_for(&k, 2 * INTERVAL_MS, ON), 0);
    say_as(&k, 2, EV_NODE_UP, 3);
    assert_int_equal(answer_for(&k, INTERVAL_MS / 4, ON), 1);
    kit_close(&k);
}

/* Moves the clock of the query schedules alone, because a day of heartbeats would take too long. */
static bool query_is_due_after(struct kit *k, unsigned hours)
{
    k->sh->jobs.base->now = k->now + (uint64_t)hours * HOUR_MS;
    fence_probe_query_due_devices(&k->sh->fence_probe);
    return kit_find(k, "status") != NULL;
}

static void a_device_that_rejects_the_login_twice_is_queried_daily(void **state)
{
    struct kit k;

    (void)state;
    (void)verified_bmc(&k);
    assert_int_equal(answer_for(&k, 4 * INTERVAL_MS, REJECTED), 2);
    assert_false(query_is_due_after(&k, 23));
    assert_true(query_is_due_after(&k, 24));
    kit_close(&k);
}

/* Ends the running query without moving the clock back. */
static void end_query(struct kit *k, const char *error)
{
    struct run_result res = {.started = true, .code = 1, .output = ""};
    struct run *r = k->sh->runs.first;

    while (r->purpose != RUN_FENCE_PROBE) {
        r = r->next;
    }
    kit_find(k, "status")->over = true;
    snprintf(res.reason, sizeof res.reason, "%s", error);
    fence_probe_on_agent_done(&k->sh->fence_probe, r, &res);
}

static void an_error_that_may_be_an_outage_or_a_wrong_login_is_retried_ever_more_rarely(void **state)
{
    char hours[64] = "";
    struct kit k;

    (void)state;
    (void)verified_bmc(&k);
    assert_int_equal(answer_for(&k, 4 * INTERVAL_MS, UNCLEAR), 2);
    for (unsigned hour = 0; hour < 80; hour++) {
        if (query_is_due_after(&k, hour)) {
            text_append(hours, sizeof hours, " %u", hour);
            end_query(&k, UNCLEAR);
        }
    }
    assert_string_equal(hours, " 1 3 7 15 31 55 79");
    kit_close(&k);
}

static void a_bmc_that_does_not_answer_is_queried_again_soon(void **state)
{
    const struct fence_device *f;
    struct kit k;

    (void)state;
    f = verified_bmc(&k);
    assert_int_equal(answer_for(&k, INTERVAL_MS + RETRY_MS, SILENT), 2);
    assert_int_equal(f->failing, NODE_BIT(2));
    assert_int_equal(answer_for(&k, RETRY_MS, ON), 1);
    assert_int_equal(f->failing, 0);
    kit_close(&k);
}

static void neither_an_election_nor_an_absence_of_the_node_restarts_a_long_delay(void **state)
{
    struct kit k;

    (void)state;
    (void)verified_bmc(&k);
    assert_int_equal(answer_for(&k, 4 * INTERVAL_MS, REJECTED), 2);
    k.sh->presence.quorate = false;
    assert_false(query_is_due_after(&k, 10));
    k.sh->presence.quorate = true;
    assert_false(query_is_due_after(&k, 11));
    k.sh->presence.group &= ~NODE_BIT(2);
    assert_false(query_is_due_after(&k, 12));
    k.sh->presence.group |= NODE_BIT(2);
    assert_false(query_is_due_after(&k, 23));
    assert_true(query_is_due_after(&k, 24));
    kit_close(&k);
}

static void an_unverified_device_that_rejects_the_login_is_not_queried_every_minute(void **state)
{
    struct kit k;

    (void)state;
    two_nodes(&k);
    (void)add_unverified(&k);
    assert_int_equal(answer_for(&k, 300000, REJECTED), 2);
    kit_close(&k);
}

/* With turn 0, node 1 queries the PDU about both nodes. */
static void a_rejected_login_is_not_repeated_for_the_other_outlets_of_a_pdu(void **state)
{
    struct fence_device *f;
    struct kit k;

    (void)state;
    two_nodes(&k);
    assert_int_equal(kit_command(&k, EV_CMD_FENCE_ADD, "pdu", NULL, "agent", "fence_x", "nodes", "1,2",
                                 "param.plug.node1", "1", "param.plug.node2", "2", NULL),
                     0);
    f = state_fence(k.sh->replica.st, "pdu");
    assert_int_equal(answer_for(&k, 2000, ON), 2);
    assert_int_equal(f->verified, NODE_BIT(1) | NODE_BIT(2));
    assert_true(query_is_due_after(&k, 1));
    answer(&k, REJECTED);
    assert_null(kit_find(&k, "status"));
    assert_int_equal(f->rejected, NODE_BIT(1) | NODE_BIT(2));
    assert_int_equal(answer_for(&k, 130000, REJECTED), 0); /* the second opinion is node 2's */
    kit_close(&k);
}

static void a_regular_query_is_cancelled_for_fencing_and_a_failing_device_is_tried(void **state)
{
    struct kit_run *query;
    struct kit k;

    (void)state;
    (void)verified_bmc(&k);
    assert_int_equal(answer_for(&k, INTERVAL_MS + RETRY_MS, TIMEOUT), 2);
    pass(&k, INTERVAL_MS);
    query = kit_find(&k, "status");
    assert_non_null(query);
    shell_view(k.sh, 1, 1, true, 3);
    kit_pass(&k, 1000);
    assert_true(query->cancelled);
    assert_non_null(kit_find(&k, "off"));
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_device_is_queried_until_the_state_is_upgraded),
        cmocka_unit_test(a_working_device_is_queried_at_the_interval_without_a_journal_entry),
        cmocka_unit_test(a_device_is_failing_from_its_second_failure_until_it_answers),
        cmocka_unit_test(a_device_is_queried_soon_after_its_node_has_returned),
        cmocka_unit_test(a_device_that_rejects_the_login_twice_is_queried_daily),
        cmocka_unit_test(an_error_that_may_be_an_outage_or_a_wrong_login_is_retried_ever_more_rarely),
        cmocka_unit_test(a_bmc_that_does_not_answer_is_queried_again_soon),
        cmocka_unit_test(neither_an_election_nor_an_absence_of_the_node_restarts_a_long_delay),
        cmocka_unit_test(an_unverified_device_that_rejects_the_login_is_not_queried_every_minute),
        cmocka_unit_test(a_rejected_login_is_not_repeated_for_the_other_outlets_of_a_pdu),
        cmocka_unit_test(a_regular_query_is_cancelled_for_fencing_and_a_failing_device_is_tried),
    };

    return cmocka_run_group_tests_name("shell fence queries", tests, NULL, NULL);
}
