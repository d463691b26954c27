/* Nodes compare digests of their states, and act on a mismatch (A14). */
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

/* Node `from` says that its state is ours after the same entry, or another one. */
static void tell_digest(struct kit *k, uint32_t from, bool other)
{
    struct hash digest = state_digest(shell_state(k->sh));
    struct buf b = BUF_INIT;

    buf_u8(&b, SHELL_DIGEST);
    buf_u8(&b, SHELL_MESSAGE_FORMAT);
    buf_u64(&b, shell_state(k->sh)->term);
    buf_u64(&b, shell_state(k->sh)->index);
    buf_u64(&b, digest.lo + other);
    buf_u64(&b, digest.hi);
    shell_message(k->sh, from, b.data, b.len);
    shell_tick(k->sh);
    buf_fini(&b);
}

/* The votes of the first `rest` nodes rest. */
static void digests_begin(struct kit *k, unsigned n, unsigned rest)
{
    struct journal_load l = kit_stored(n, FEATURE_LEVEL);
    struct event up;

    for (unsigned i = 0; i < rest; i++) {
        l.snapshot.members.v[i].votes = 0;
    }
    assert_int_equal(kit_start_as(k, 0, &l, NULL), 0);
    shell_view(k->sh, (UINT64_C(1) << n) - 1, (UINT64_C(1) << n) - 1, true, 2);
    event_init(&up, EV_NODE_UP); /* one of the entries at which all say what they hold */
    digest_applied(&k->sh->digest, &up);
}

static void the_odd_one_of_three_begins_anew(void **state)
{
    struct kit k;

    (void)state;
    digests_begin(&k, 3, 0);
    tell_digest(&k, 2, false);
    tell_digest(&k, 3, true); /* the third is odd: we go on, and say so */
    assert_int_equal(k.set_asides, 0);
    assert_non_null(strstr(shell_alarm(k.sh), "node 3"));
    kit_close(&k);
    digests_begin(&k, 3, 0);
    tell_digest(&k, 2, true);
    assert_int_equal(k.set_asides, 0); /* one against one: the third will tell */
    assert_false(k.sh->digest.disputed);
    tell_digest(&k, 3, true);
    assert_int_equal(k.set_asides, 1);                /* we are */
    assert_int_equal(k.sh->persist.reload_ms, NEVER); /* nothing reaches the journal whose store is gone */
    assert_non_null(strstr(shell_alarm(k.sh), "majority"));
    assert_false(shell_may_exit(k.sh));
    kit_close(&k);
}

static void without_a_majority_nothing_is_decided(void **state)
{
    struct kit k;

    (void)state;
    digests_begin(&k, 2, 0);
    tell_digest(&k, 2, true);
    assert_int_equal(k.set_asides, 0);
    assert_true(k.sh->digest.disputed);
    assert_non_null(strstr(shell_alarm(k.sh), "makes no decisions"));
    tell_digest(&k, 2, true);
    assert_true(k.sh->digest.disputed);
    k.sh->replica.rebuild = true; /* its journal is set aside: it has nothing to say */
    kit_pass(&k, 3000);
    assert_true(shell_next_ms(k.sh) > k.now);
    kit_close(&k);
}

static bool answers_digest_of_node_2(struct kit *k)
{
    const uint8_t *message;
    struct rd sent;
    size_t len;

    buf_reset(&k->sent);
    tell_digest(k, 2, false);
    for (rd_init(&sent, k->sent.data, k->sent.len); rd_left(&sent) > 0;) {
        message = rd_blob(&sent, &len);
        if (message != NULL && message[0] == SHELL_DIGEST) {
            return true;
        }
    }
    return false;
}

/* Node 2 has missed the digests that ended a dispute. It decides nothing until a majority answers. */
static void a_repeated_digest_is_answered(void **state)
{
    struct kit k;

    (void)state;
    digests_begin(&k, 3, 0);
    shell_tick(k.sh);
    assert_false(answers_digest_of_node_2(&k));
    assert_true(answers_digest_of_node_2(&k));
    assert_false(answers_digest_of_node_2(&k)); /* two nodes must not answer each other forever */
    kit_pass(&k, 2500);
    assert_true(answers_digest_of_node_2(&k));
    kit_close(&k);
}

static void a_committed_job_waits_during_a_dispute(void **state)
{
    struct kit k;
    uint64_t mark;

    (void)state;
    kit_open(&k);
    mark = k.sh->replica.job_mark;
    k.sh->replica.job_mark = UINT64_MAX; /* holds the job back until the dispute has begun */
    assert_int_equal(kit_command(&k, EV_CMD_VOLUME_ADD, "v", NULL, "type", "directory", "source", "/s", NULL),
                     0);
    k.sh->replica.job_mark = mark;
    k.sh->digest.disputed = true;
    jobs_start(&k.sh->jobs);
    assert_null(kit_find(&k, "start"));
    k.sh->digest.disputed = false;
    jobs_start(&k.sh->jobs);
    assert_non_null(kit_find(&k, "start"));
    kit_close(&k);
}

/* A9: node 2 has the only vote, as node 1 comes back from a reboot and gets its own any moment. If that one
 * set its journal aside then, nobody would have a majority any more. */
static void who_has_all_votes_is_no_more_right(void **state)
{
    struct kit k;

    (void)state;
    digests_begin(&k, 2, 1);
    tell_digest(&k, 2, true);
    assert_int_equal(k.set_asides, 0);
    assert_true(k.sh->digest.disputed);
    kit_close(&k);
    digests_begin(&k, 3,
                  1); /* the third vote, ours, may be waking: we look again before our journal is gone */
    tell_digest(&k, 2, true);
    tell_digest(&k, 3, true);
    assert_int_equal(k.set_asides, 0);
    assert_true(k.sh->digest.disputed);
    kit_pass(&k, 2500);
    assert_int_equal(k.set_asides, 1);
    kit_close(&k);
    digests_begin(&k, 3, 2);
    tell_digest(&k, 2, false); /* two of three, but without the vote of the third nobody can go on */
    tell_digest(&k, 3, true);
    assert_true(k.sh->digest.disputed);
    kit_close(&k);
}

/* A9: node 3 contradicts this node, and gives up its vote before this node has discarded its journal. */
static void a_journal_that_the_majority_needs_is_kept(void **state)
{
    struct kit k;

    (void)state;
    digests_begin(&k, 3, 0);
    tell_digest(&k, 2, true);
    k.sh->digest.report[3][0] = k.sh->digest.report[2][0];
    k.sh->digest.doubt = k.sh->digest.report[1][0];
    k.sh->digest.outvoted = true;
    ((struct journal_members *)(uintptr_t)journal_members(k.sh->replica.j))->v[2].votes = 0;
    kit_pass(&k, 5000);
    assert_int_equal(k.set_asides, 0);
    assert_true(k.sh->digest.disputed);
    kit_close(&k);
}

/* It would be done by one of two states, and nobody knows which is right. The operator is told what to do. */
static void in_a_dispute_no_command_is_taken(void **state)
{
    struct kit k;

    (void)state;
    digests_begin(&k, 2, 0);
    node_2_leads(&k);
    tell_digest(&k, 2, true);
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "starts_per_node", "9", NULL), RC_REFUSED);
    assert_non_null(strstr(k.answer_err.msg, "makes no decisions"));
    assert_non_null(strstr(k.answer_err.hint, "restart clusterd"));
    kit_close(&k);
}

/* A9: the same while votes rest, and it looks again before its journal is gone. */
static void who_looks_again_says_why_it_takes_no_command(void **state)
{
    struct kit k;

    (void)state;
    digests_begin(&k, 3, 1);
    node_2_leads(&k);
    tell_digest(&k, 2, true);
    tell_digest(&k, 3, true);
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "starts_per_node", "9", NULL), RC_REFUSED);
    assert_non_null(strstr(k.answer_err.msg, "differs from the majority's"));
    assert_string_equal(shell_alarm(k.sh), k.answer_err.msg);
    kit_close(&k);
}

/* Who was wrong has begun anew, and announces itself: all say again what they hold. */
static void an_alarm_ends_with_its_reason(void **state)
{
    struct event up;
    struct kit k;

    (void)state;
    digests_begin(&k, 3, 0);
    tell_digest(&k, 2, false);
    tell_digest(&k, 3, true);
    k.sh->replica.st->index++;
    event_init(&up, EV_NODE_UP);
    digest_applied(&k.sh->digest, &up);
    tell_digest(&k, 2, false);
    assert_non_null(strstr(shell_alarm(k.sh), "node 3")); /* it has not said yet */
    tell_digest(&k, 3, false);
    assert_string_equal(shell_alarm(k.sh), "");
    kit_close(&k);
}

static void add_vms(struct state *st, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        struct vm *vm = calloc(1, sizeof *vm);

        assert_non_null(vm);
        snprintf(vm->name, sizeof vm->name, "vm%u", i);
        snprintf(vm->uuid, sizeof vm->uuid, "00000000-0000-4000-8000-%012u", i);
        vm->xml = strdup("<domain/>");
        assert_int_equal(state_add_vm(st, vm), 0);
    }
}

/* A digest reads the whole state: of a large one it is made more seldom, but it is made. */
static void large_states_are_compared_too(void **state)
{
    static const struct {
        unsigned vms, index;
        bool told;
    } row[] = {{0, 63, false}, {0, 64, true}, {512, 64, false}, {512, 1024, true}};

    (void)state;
    for (size_t i = 0; i < sizeof row / sizeof row[0]; i++) {
        struct event e;
        struct kit k;

        digests_begin(&k, 2, 0);
        add_vms(k.sh->replica.st, row[i].vms);
        k.sh->replica.st->index = row[i].index;
        k.sent.len = 0;
        event_init(&e, EV_JOB);
        digest_applied(&k.sh->digest, &e);
        assert_true((k.sent.len > 0) == row[i].told);
        kit_close(&k);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_odd_one_of_three_begins_anew),
        cmocka_unit_test(without_a_majority_nothing_is_decided),
        cmocka_unit_test(a_repeated_digest_is_answered),
        cmocka_unit_test(a_committed_job_waits_during_a_dispute),
        cmocka_unit_test(who_has_all_votes_is_no_more_right),
        cmocka_unit_test(a_journal_that_the_majority_needs_is_kept),
        cmocka_unit_test(in_a_dispute_no_command_is_taken),
        cmocka_unit_test(who_looks_again_says_why_it_takes_no_command),
        cmocka_unit_test(an_alarm_ends_with_its_reason),
        cmocka_unit_test(large_states_are_compared_too),
    };

    return cmocka_run_group_tests_name("shell digest", tests, NULL, NULL);
}
