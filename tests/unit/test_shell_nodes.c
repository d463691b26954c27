/* Tests how the shell tracks the state and the membership of other nodes. */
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

/* A9: else its own vote would rest as soon as another node is there, and go with that one's next reboot. */
static void a_refused_order_to_fence_costs_no_vote(void **state)
{
    struct event e;
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_int_equal(kit_command(&k, EV_CMD_FENCE_ADD, "ipmi1", NULL, "agent", "fence_x", "nodes", "1", NULL),
                     0);
    state_fence(k.sh->replica.st, "ipmi1")->verified = NODE_BIT(1);
    event_init(&e, EV_CMD_NODE_FENCE);
    e.node = 1;
    shell_command(k.sh, 1, &e);
    kit_pass(&k, 100);
    assert_int_equal(k.answer_rc, RC_REFUSED);
    kit_pass(&k, 1000);
    assert_int_equal(k.sh->replica.j->leaves_ms, 0);
    kit_close(&k);
}

static void a_daemon_that_only_observes_is_not_fenced(void **state)
{
    const struct node *n;
    uint8_t text[8];
    size_t len = shell_observe_message(text);
    struct kit k;

    (void)state;
    n = two_nodes(&k);
    assert_int_equal(n->state, NODE_ONLINE);
    /* It crashed and is back in the group, observing: nobody waits for it, nobody takes its host for lost. */
    for (unsigned s = 0; s < 2 * shell_state(k.sh)->opt.restart_grace_ms / 1000; s++) {
        shell_message(k.sh, 2, text, len);
        kit_pass(&k, 1000);
        assert_int_equal(n->state, NODE_GRACE);
    }
    /* It takes part again. */
    say_as(&k, 2, EV_NODE_UP, 3);
    say_as(&k, 2, EV_INVENTORY, 4);
    kit_pass(&k, 500);
    assert_int_equal(n->state, NODE_ONLINE);
    /* The same again, and now it falls silent while it observes: N2. */
    shell_message(k.sh, 2, text, len);
    kit_pass(&k, 500);
    assert_int_equal(n->state, NODE_GRACE);
    shell_view(k.sh, 1, 3, true, 3);
    kit_pass(&k, shell_state(k.sh)->opt.restart_grace_ms + 2000);
    assert_int_equal(n->state, NODE_UNCLEAN);
    kit_close(&k);
}

/* A4, N2: its disk is full, so its restarted clusterd cannot take part again. Its host is healthy. */
static void a_daemon_that_cannot_store_is_not_fenced(void **state)
{
    const uint8_t text[] = {SHELL_AILS, SHELL_MESSAGE_FORMAT, 1U << AIL_UNSTORED};
    const struct node *n;
    struct kit k;

    (void)state;
    n = two_nodes(&k);
    shell_view(k.sh, 1, 3, true, 3); /* it crashed … */
    kit_pass(&k, 500);
    assert_int_equal(n->state, NODE_GRACE);
    shell_view(k.sh, 3, 3, true, 4); /* … and is back */
    for (unsigned s = 0; s < 2 * shell_state(k.sh)->opt.restart_grace_ms / 1000; s++) {
        shell_message(k.sh, 2, text, sizeof text);
        kit_pass(&k, 1000);
        assert_int_equal(n->state, NODE_GRACE);
    }
    kit_close(&k);
}

/* N2: its host is healthy, whatever is done there to its clusterd and its corosync, one after the other. */
static void a_daemon_that_was_stopped_is_not_fenced(void **state)
{
    const struct node *n;
    struct kit k;

    (void)state;
    two_nodes(&k);
    say_as(&k, 2, EV_NODE_STOPPED, 3);
    n = state_node(shell_state(k.sh), 2);
    shell_view(k.sh, 1, 3, true, 3);
    kit_pass(&k, 3600000);
    assert_true(n->stopped);
    for (uint64_t view = 4; view < 10; view += 2) { /* its corosync is updated */
        shell_view(k.sh, 1, 1, true, view);
        kit_pass(&k, shell_state(k.sh)->opt.restart_grace_ms - 2000);
        assert_true(n->stopped);
        shell_view(k.sh, 1, 3, true, view + 1);
        kit_pass(&k, 2000);
    }
    shell_view(k.sh, 1, 1, true, 10);
    kit_pass(&k, shell_state(k.sh)->opt.restart_grace_ms + 2000);
    assert_int_equal(n->state, NODE_UNCLEAN);
    kit_close(&k);
}

static struct world seen(const struct kit *k)
{
    struct world w;

    shell_world(k->sh, &w);
    return w;
}

/* A2, N2: its place in the group says nothing of a daemon that hangs. One that a disk has held up goes on. */
static void a_silent_daemon_is_lost(void **state)
{
    const struct node *n;
    struct kit k;

    (void)state;
    n = two_nodes(&k);
    kit_pass(&k, 55000);
    assert_int_equal(n->state, NODE_ONLINE);
    k.now += 30000; /* this daemon itself stands still, and has heard nothing for that reason */
    kit_pass(&k, 55000);
    assert_int_equal(n->state, NODE_ONLINE);
    kit_pass(&k, 10000);
    assert_int_equal(n->state, NODE_GRACE);
    say_as(&k, 2, EV_NODE_UP, 3);
    say_as(&k, 2, EV_INVENTORY, 4);
    assert_int_equal(n->state, NODE_ONLINE);
    kit_pass(&k, 65000 + shell_state(k.sh)->opt.restart_grace_ms);
    assert_int_equal(n->state, NODE_UNCLEAN);
    kit_close(&k);
}

/* What passes soon is no ailment: operations end for one. */
static void what_lasts_ails_a_node(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    for (unsigned i = 0; i < 12; i++) {
        shell_look(k.sh);
        kit_pass(&k, 1000);
        kit_end(&k, kit_find(&k, "inventory"), 1, "libvirt: unreachable\nend 0\n");
        assert_false(i < 4 && seen(&k).blind != 0);
    }
    assert_int_equal(seen(&k).blind, 1);
    shell_look(k.sh);
    kit_pass(&k, 11000);
    kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING);
    kit_pass(&k, 7000);
    assert_int_equal(seen(&k).blind, 0);
    kit_close(&k);
}

static void read_load(struct kit *k, unsigned takes_ms, const char *output)
{
    for (unsigned ms = 0; kit_find(k, "load") == NULL; ms += 50) {
        assert_true(ms <= 30000);
        kit_pass(k, 50);
    }
    kit_pass(k, takes_ms);
    kit_end(k, kit_find(k, "load"), 0, output);
    kit_pass(k, 9000 - takes_ms); /* until just before the next reading can be due */
}

static void an_exhausted_host_says_so_until_it_has_recovered(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    k.holds_load = true;
    read_load(&k, 2000, "host 1 0 0 0\n");
    assert_int_equal(seen(&k).starved | seen(&k).full, 0);
    read_load(&k, 6000, "host 2 0 0 0\n");
    assert_int_equal(seen(&k).starved, 1);
    read_load(&k, 2000, "host 3 0 0 0\n");
    assert_int_equal(seen(&k).starved, 1);
    read_load(&k, 100, "full /run\nhost 4 0 0 0\n");
    assert_int_equal(seen(&k).starved, 0);
    assert_int_equal(seen(&k).full, 1);
    read_load(&k, 100, "host 5 0 0 0\n");
    assert_int_equal(seen(&k).full, 0);
    kit_close(&k);
}

/* C3: it has announced itself, and does not say what it runs. */
static void a_node_that_never_gets_ready_is_late(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    shell_view(k.sh, 3, 3, true, 2);
    member_add(&k, 2);
    say_as(&k, 2, EV_NODE_UP, 1);
    kit_pass(&k, 25000);
    assert_int_equal(seen(&k).late, 0);
    kit_pass(&k, 10000);
    assert_int_equal(seen(&k).late, 2);
    say_as(&k, 2, EV_INVENTORY, 2);
    kit_pass(&k, 1000);
    assert_int_equal(seen(&k).late, 0);
    kit_close(&k);
}

/* N1: it has said what it runs, and waits for the end of the fence agent that had begun when it was away. */
static void a_node_that_may_still_be_fenced_is_barred(void **state)
{
    struct kit k;

    (void)state;
    two_nodes(&k);
    add_device(&k);
    shell_view(k.sh, 1, 1, true, 3);
    kit_pass(&k, 100);
    assert_non_null(kit_find(&k, "off"));
    shell_view(k.sh, 3, 3, true, 4);
    say_as(&k, 2, EV_NODE_UP, 3);
    say_as(&k, 2, EV_INVENTORY, 4);
    kit_pass(&k, 35000);
    assert_int_equal(state_node(shell_state(k.sh), 2)->state, NODE_JOINING);
    assert_int_equal(seen(&k).barred, 2);
    assert_int_equal(seen(&k).late, 0);
    kit_close(&k);
}

/* N2: when all had lost the quorum, who comes a little later is not lost. A ring that only changes is no such
 * thing. */
static void after_a_loss_of_quorum_the_others_get_time(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    shell_view(k.sh, 3, 3, false, 2);
    kit_pass(&k, 500);
    shell_view(k.sh, 3, 3, true, 3);
    kit_pass(&k, 100);
    assert_int_equal(seen(&k).coming, 0);
    shell_view(k.sh, 1, 1, false, 4);
    kit_pass(&k, 3000);
    shell_view(k.sh, 3, 3, true, 5);
    kit_pass(&k, 100);
    assert_true((seen(&k).coming & 7) == 4);
    shell_view(k.sh, 3, 7, true, 6); /* its corosync is back, but not its clusterd */
    kit_pass(&k, 100);
    assert_true((seen(&k).coming & 7) == 4);
    shell_view(k.sh, 7, 7, true, 6);
    kit_pass(&k, 100);
    assert_int_equal(seen(&k).coming & 7, 0);
    kit_pass(&k, shell_state(k.sh)->opt.restart_grace_ms + 1000);
    assert_int_equal(seen(&k).coming, 0);
    kit_close(&k);
}

/* C2: the numbers of jobs begin anew with a cluster, and this daemon had one with higher ones. */
static void a_new_cluster_has_jobs_of_its_own(void **state)
{
    struct journal_load l = {.lost = true, .fresh = {.incarnation = 21, .cluster = {.lo = 22}}};
    struct err err = ERR_INIT;
    struct kit k;

    (void)state;
    kit_open(&k);
    k.sh->replica.job_mark = 1000;
    k.reload = &l;
    driver_discard_journal(&k.sh->driver, "its disk was lost");
    kit_pass(&k, 100);
    assert_int_equal(shell_create(k.sh, &err), 0);
    kit_settle(&k);
    assert_int_equal(kit_command(&k, EV_CMD_VOLUME_ADD, "v", NULL, "type", "directory", "source", "/s", NULL),
                     0);
    assert_non_null(kit_find(&k, "start"));
    kit_close(&k);
}

/* A16, C2: the same cluster, whose history was cut by a forced quorum: other jobs have the numbers of those
 * that this daemon had begun. */
static void who_comes_into_a_forced_line_is_another_daemon(void **state)
{
    (void)state;
    for (unsigned forced = 0; forced < 2; forced++) {
        struct journal_load first = kit_stored(2, FEATURE_LEVEL), next = kit_stored(2, FEATURE_LEVEL);
        struct journal_load none = {.lost = true, .fresh = {.incarnation = 21, .cluster = {.lo = 22}}};
        struct jmsg m = {.type = JMSG_SNAPSHOT,
                         .from = 2,
                         .to = 1,
                         .incarnation = 12,
                         .session = 72,
                         .term = JOURNAL_FORCE_STEP};
        struct buf b = BUF_INIT;
        struct kit k;

        assert_int_equal(kit_start_as(&k, 0, &first, NULL), 0);
        shell_view(k.sh, 3, 3, true, 2);
        k.sh->replica.job_mark = 1000;
        k.reload = &none;
        driver_discard_journal(&k.sh->driver, "its disk was lost");
        kit_pass(&k, 100);
        next.snapshot.members.forced = m.line = forced ? JOURNAL_FORCE_STEP : 0;
        next.snapshot.digest = hash_bytes((struct hash){0, 0}, next.blob, next.snapshot.size);
        next.snapshot.members.v[0] = (struct journal_member){1, 21, 0, JOURNAL_NODE, false};
        next.snapshot.term = forced ? JOURNAL_FORCE_STEP : 1;
        m.cluster = next.cluster;
        m.snapshot.incarnation = 21;
        m.snapshot.meta = next.snapshot;
        m.snapshot.data = next.blob;
        m.snapshot.len = next.snapshot.size;
        jmsg_write(&b, &m);
        for (int i = 0; i < 2; i++) { /* it is believed when it comes again */
            shell_message(k.sh, 2, b.data, b.len);
            shell_tick(k.sh);
        }
        assert_int_not_equal(k.sh->replica.j->role, JOURNAL_EMPTY);
        assert_int_equal(shell_may_exit(k.sh), forced);
        buf_fini(&b);
        journal_load_fini(&next);
        kit_close(&k);
    }
}

static int ask_about(struct kit *k, enum event_kind kind, uint32_t node)
{
    struct event e;

    event_init(&e, kind);
    e.node = node;
    k->answer_rc = 1;
    shell_command(k->sh, 1, &e);
    kit_pass(k, 100);
    return k->answer_rc;
}

/* A9, C1: what a node has said last may tell of a VM there. Once it is no member nobody would hear of its
 * end. */
static void the_last_words_of_who_is_removed_are_read(void **state)
{
    struct kit k;

    (void)state;
    two_nodes(&k);
    assert_int_equal(ask_about(&k, EV_CMD_NODE_DRAIN, 2), 0);
    k.sh->members.change_ms = k.now + 60000;
    assert_int_equal(ask_about(&k, EV_CMD_NODE_REMOVE, 2), 0);
    ask_as(&k, 2, EV_INVENTORY, 3); /* it is in the log, and not applied yet */
    assert_non_null(journal_entry_at(k.sh->replica.j, k.sh->replica.applied + 1));
    k.sh->members.change_ms = 0;
    members_sync_with_state(&k.sh->members);
    assert_true(local_state_has_member(&k.sh->replica, 2));
    kit_pass(&k, 1000);
    assert_false(local_state_has_member(&k.sh->replica, 2));
    kit_close(&k);
}

/* A9, C1: the same, and an operator has started a VM there by hand: the cluster would forget it, and start it
 * a second time elsewhere. */
static void who_runs_a_vm_is_not_removed(void **state)
{
    struct event e;
    struct kit k;

    (void)state;
    two_nodes(&k);
    assert_int_equal(
        kit_command(&k, EV_CMD_VM_ADD, "web", "<domain/>", "uuid", UUID, "memory_mib", "64", NULL), 0);
    kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING);
    say_as(&k, 2, EV_INVENTORY, 3);
    assert_int_equal(ask_about(&k, EV_CMD_NODE_DRAIN, 2), 0);
    k.sh->members.change_ms = k.now + 60000;
    assert_int_equal(ask_about(&k, EV_CMD_NODE_REMOVE, 2), 0);
    event_init(&e, EV_INVENTORY);
    e.index = shell_state(k.sh)->index;
    event_put(&e, UUID, "running");
    tell_as(&k, 2, &e, 4);
    kit_pass(&k, 100);
    k.sh->members.change_ms = 0;
    kit_pass(&k, 1000);
    assert_true(local_state_has_member(&k.sh->replica, 2));
    assert_int_equal(state_op(shell_state(k.sh), k.answer_op)->state, OPS_FAILED);
    kit_close(&k);
}

/* A9: corosync stops for good on a node that was removed. Where the store of one that is still a member, or
 * is one again, has become void, that would get its host fenced. */
static void only_who_was_removed_leaves(void **state)
{
    static const struct {
        enum op_state removal;
        bool added;
        unsigned leaves;
    } row[] = {{OPS_DONE, false, 1}, {OPS_FAILED, false, 0}, {OPS_DONE, true, 0}};

    (void)state;
    for (size_t i = 0; i < sizeof row / sizeof row[0]; i++) {
        struct op *o;
        struct kit k;

        kit_open(&k);
        o = state_add_op(k.sh->replica.st, 9998, OP_NODE_REMOVE);
        o->node = 1;
        o->state = row[i].removal;
        if (row[i].added) {
            o = state_add_op(k.sh->replica.st, 9999, OP_NODE_ADD);
            o->node = 1;
            o->state = OPS_DONE;
        }
        k.fsync_fails = true;
        kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "starts_per_node", "9", NULL);
        assert_int_equal(k.set_asides, 1);
        assert_int_equal(k.leaves, row[i].leaves);
        kit_close(&k);
    }
}

/* A9: it has another address now, and a corosync that is started with the old one finds nobody. */
static void corosync_hears_of_a_new_address(void **state)
{
    static const char *const address[] = {"10.0.0.2", "10.0.0.3"};
    struct event e;
    struct kit k;

    (void)state;
    two_nodes(&k);
    for (unsigned i = 0; i < 2; i++) {
        event_init(&e, EV_NODE_ADDRESS);
        event_put(&e, "address", address[i]);
        tell_as(&k, 2, &e, 3 + i);
        kit_pass(&k, 100);
        assert_string_equal(k.address, address[i]);
    }
    kit_close(&k);
}

static void a_node_reports_its_huge_pages(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    (void)snprintf(k.sh->base.cfg.address, sizeof k.sh->base.cfg.address, "10.0.0.1");
    k.sh->base.cfg.hugepages_mib = 512;
    kit_pass(&k, 100);
    assert_int_equal(shell_state(k.sh)->node[1].hugepages_mib, 512);
    k.sh->base.cfg.hugepages_mib = 0;
    kit_pass(&k, 100);
    assert_int_equal(shell_state(k.sh)->node[1].hugepages_mib, 0);
    kit_close(&k);
}

/* A9: of two nodes one's clusterd is stopped, and its VMs run on. The other one goes on alone. */
static void who_is_stopped_takes_no_vote_along(void **state)
{
    struct kit k;

    (void)state;
    two_nodes(&k);
    ask_as(&k, 2, EV_NODE_STOPPED, 3);
    assert_int_not_equal(journal_peer(k.sh->replica.j, 2)->leaves_ms, 0);
    kit_close(&k);
}

/* A14: node 2 is to be fenced by order, and nobody knows whose state is right: its vote may be needed for
 * that. */
static void in_a_dispute_no_vote_rests(void **state)
{
    struct kit k;

    (void)state;
    two_nodes(&k);
    k.sh->replica.st->node[2].fence_wanted = true;
    for (int disputed = 1; disputed >= 0; disputed--) {
        k.sh->digest.disputed = disputed;
        k.sh->members.change_ms = 0;
        members_sync_with_state(&k.sh->members);
        assert_int_equal(journal_peer(k.sh->replica.j, 2)->leaves_ms == 0, disputed);
    }
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_refused_order_to_fence_costs_no_vote),
        cmocka_unit_test(a_daemon_that_only_observes_is_not_fenced),
        cmocka_unit_test(a_daemon_that_cannot_store_is_not_fenced),
        cmocka_unit_test(a_daemon_that_was_stopped_is_not_fenced),
        cmocka_unit_test(a_silent_daemon_is_lost),
        cmocka_unit_test(what_lasts_ails_a_node),
        cmocka_unit_test(an_exhausted_host_says_so_until_it_has_recovered),
        cmocka_unit_test(a_node_that_never_gets_ready_is_late),
        cmocka_unit_test(a_node_that_may_still_be_fenced_is_barred),
        cmocka_unit_test(after_a_loss_of_quorum_the_others_get_time),
        cmocka_unit_test(a_new_cluster_has_jobs_of_its_own),
        cmocka_unit_test(who_comes_into_a_forced_line_is_another_daemon),
        cmocka_unit_test(the_last_words_of_who_is_removed_are_read),
        cmocka_unit_test(who_runs_a_vm_is_not_removed),
        cmocka_unit_test(only_who_was_removed_leaves),
        cmocka_unit_test(corosync_hears_of_a_new_address),
        cmocka_unit_test(a_node_reports_its_huge_pages),
        cmocka_unit_test(who_is_stopped_takes_no_vote_along),
        cmocka_unit_test(in_a_dispute_no_vote_rests),
    };

    return cmocka_run_group_tests_name("shell nodes", tests, NULL, NULL);
}
