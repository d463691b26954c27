/* Tests how proposals are sent, repeated and accepted. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "journal/internal.h"
#include "tests/unit/shell_peer.h"

/* A9: whoever was removed may still talk. */
static void only_members_are_listened_to(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    shell_view(k.sh, 3, 3, true, 2);
    say_as(&k, 2, EV_NODE_UP, 1);
    assert_null(state_node(shell_state(k.sh), 2));
    member_add(&k, 2);
    say_as(&k, 2, EV_NODE_UP, 1);
    assert_non_null(state_node(shell_state(k.sh), 2));
    kit_close(&k);
}

/* Commands and facts are told by the node whose they are; decisions are the coordinator's own. */
static void each_speaks_for_itself(void **state)
{
    static const struct {
        enum event_kind kind;
        uint32_t origin, node;
        bool taken;
    } row[] = {{EV_CMD_OPTION_SET, 1, 0, false}, /* node 2 says that node 1 was asked */
               {EV_NODE_LEFT, 2, 1, false},
               {EV_NODE_LOST, 2, 1, false},
               {EV_CMD_OPTION_SET, 2, 0, true}};
    struct kit k;

    (void)state;
    two_nodes(&k);
    for (size_t i = 0; i < sizeof row / sizeof row[0]; i++) {
        const struct node *origin = state_node(shell_state(k.sh), row[i].origin);
        struct buf b = BUF_INIT;
        struct event e;

        event_init(&e, row[i].kind);
        e.origin = row[i].origin;
        e.session = origin->session;
        e.seq = origin->seq + 1;
        e.node = row[i].node;
        event_encode(&e, &b);
        assert_int_equal(intake_accept_proposal(&k.sh->intake, 2, b.data, b.len), row[i].taken);
        event_fini(&e);
        buf_fini(&b);
    }
    kit_close(&k);
}

/* A8: on a disk that takes 100 ms for each, a write for each node's word would end the term of a large
 * cluster. */
static void words_that_wait_share_a_write(void **state)
{
    unsigned before;
    struct kit k;

    (void)state;
    kit_open(&k);
    shell_view(k.sh, 1023, 1023, true, 2);
    for (uint32_t node = 2; node <= 10; node++) {
        member_add(&k, node);
    }
    before = k.writes;
    for (uint32_t node = 2; node <= 10; node++) {
        ask_as(&k, node, EV_NODE_UP, 1);
    }
    assert_int_equal(k.writes, before);
    assert_int_equal(shell_next_ms(k.sh), k.now); /* as soon as nobody else wants to be heard */
    shell_tick(k.sh);
    assert_in_range(k.writes, before + 1, before + 2);
    assert_non_null(state_node(shell_state(k.sh), 10));
    kit_close(&k);
}

/* Two hosts of one image bear one name. Whoever comes second is refused, for as long as nobody looks. */
static void an_announcement_in_vain_is_made_ever_less(void **state)
{
    struct journal_load l = kit_stored(1, FEATURE_LEVEL);
    struct node *other;
    uint64_t before;
    unsigned rows;
    struct kit k;

    (void)state;
    assert_int_equal(kit_start_as(&k, 0, &l, NULL), 0);
    other = &k.sh->replica.st->node[2];
    other->id = 2;
    snprintf(other->name, sizeof other->name, "node1");
    kit_pass(&k, 2000);
    before = k.sh->replica.applied;
    rows = k.rows;
    kit_pass(&k, 60000);
    assert_in_range(k.sh->replica.applied - before, 3, 8); /* three a second would make 180 */
    assert_in_range(k.rows - rows, 0, 1);                  /* the audit trail does not repeat the refusal */
    assert_null(local_state_self(&k.sh->replica));
    snprintf(other->name, sizeof other->name, "node2");
    kit_pass(&k, 33000);
    assert_non_null(local_state_self(&k.sh->replica));
    kit_close(&k);
}

/* A node that is still catching up may queue many commands before it can announce itself. */
static void an_announcement_passes_a_full_window(void **state)
{
    struct journal_load l = kit_stored(1, FEATURE_LEVEL);
    struct event e;
    struct kit k;

    (void)state;
    assert_int_equal(kit_start_as(&k, 0, &l, NULL), 0);
    assert_null(k.sh->proposals.queue);
    assert_null(local_state_self(&k.sh->replica));
    for (unsigned i = 0; i < 100; i++) {
        event_init(&e, EV_CMD_ARM);
        assert_int_equal(propose_event(&k.sh->proposals, &e, 0), 0);
        event_fini(&e);
    }
    kit_pass(&k, 2000);
    assert_non_null(local_state_self(&k.sh->replica));
    kit_close(&k);
}

/* Else a node would take no commands any more once it had taken a few hundred. */
static void what_is_answered_waits_no_more(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    for (unsigned i = 0; i < QUEUE_MAX + 10; i++) {
        assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "starts_per_node", "9", NULL), 0);
    }
    kit_close(&k);
}

static void ask_option(struct kit *k)
{
    struct event e;

    event_init(&e, EV_CMD_OPTION_SET);
    event_put(&e, "starts_per_node", "9");
    shell_command(k->sh, 1, &e);
}

/* corosync hands back to this node what it has sent. */
static void return_sent(struct kit *k)
{
    struct buf sent = k->sent;
    struct rd r;

    k->sent = (struct buf)BUF_INIT;
    rd_init(&r, sent.data, sent.len);
    while (rd_left(&r) > 0) {
        size_t len;
        const uint8_t *data = rd_blob(&r, &len);

        shell_message(k->sh, 1, data, len);
    }
    buf_fini(&sent);
}

static bool first_proposal_was_sent(const struct kit *k)
{
    const struct proposal *p = k->sh->proposals.queue;

    return k->sent.len > 0 && memmem(k->sent.data, k->sent.len, p->data, p->len) != NULL;
}

static void a_message_in_flight_is_not_repeated(void **state)
{
    struct journal_load l = kit_stored(3, FEATURE_LEVEL);
    struct kit k;

    (void)state;
    assert_int_equal(kit_start_as(&k, 0, &l, NULL), 0);
    shell_view(k.sh, 7, 7, true, 2);
    node_2_leads(&k);
    ask_option(&k);
    assert_true(first_proposal_was_sent(&k));
    k.sent.len = 0;
    k.now += 350;
    shell_tick(k.sh);
    assert_false(first_proposal_was_sent(&k));
    kit_close(&k);
}

/* A command that was lost on its way would time out, and all that follow with it, on a node where there is
 * always another one. */
static void what_was_lost_is_said_again_though_more_follows(void **state)
{
    struct journal_load l = kit_stored(3, FEATURE_LEVEL);
    struct kit k;

    (void)state;
    assert_int_equal(kit_start_as(&k, 0, &l, NULL), 0);
    shell_view(k.sh, 7, 7, true, 2);
    node_2_leads(&k);
    ask_option(&k);
    assert_non_null(k.sh->proposals.queue);
    assert_int_equal(k.sh->proposals.sent_seq, 2);
    for (unsigned ms = 0; ms < 400; ms += 200) {
        return_sent(&k);
        k.now += 200;
        ask_option(&k);
    }
    assert_true(first_proposal_was_sent(&k));
    kit_close(&k);
}

/* Corosync takes nothing for a while: this daemon must not eat up the host's memory meanwhile. */
static void what_cannot_be_sent_is_bounded(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    k.busy = true;
    for (unsigned i = 0; i < 2 * OUTGOING_MAX; i++) {
        outbox_send(&k.sh->outbox, "x", 1);
    }
    assert_int_equal(k.sh->outbox.n, OUTGOING_MAX);
    k.busy = false;
    kit_pass(&k, 50);
    assert_int_equal(k.sh->outbox.n, 0);
    kit_close(&k);
}

/* The coordinator's disk is slow, and too much waits for it. A word that it took for stored then would never
 * be, nor would any that its node says after it. */
static void what_found_no_room_is_taken_later(void **state)
{
    const struct node *n;
    struct kit k;

    (void)state;
    n = two_nodes(&k);
    k.sh->replica.j->waiting_bytes += 8 << 20;
    say_as(&k, 2, EV_INVENTORY, 3);
    assert_int_equal(n->seq, 2);
    k.sh->replica.j->waiting_bytes -= 8 << 20;
    say_as(&k, 2, EV_INVENTORY, 3);
    assert_int_equal(n->seq, 3);
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_members_are_listened_to),
        cmocka_unit_test(each_speaks_for_itself),
        cmocka_unit_test(words_that_wait_share_a_write),
        cmocka_unit_test(an_announcement_in_vain_is_made_ever_less),
        cmocka_unit_test(an_announcement_passes_a_full_window),
        cmocka_unit_test(what_is_answered_waits_no_more),
        cmocka_unit_test(a_message_in_flight_is_not_repeated),
        cmocka_unit_test(what_was_lost_is_said_again_though_more_follows),
        cmocka_unit_test(what_cannot_be_sent_is_bounded),
        cmocka_unit_test(what_found_no_room_is_taken_later),
    };

    return cmocka_run_group_tests_name("shell messages", tests, NULL, NULL);
}
