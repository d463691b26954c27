/* The shell as one of several: who has the quorum, whose VMs end (S2), and what corosync is told of votes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "core/state_edit.h"
#include "core/vm/new_disks.h"
#include "journal/internal.h"
#include "tests/unit/shell_kit.h"

/* ------------------------------------------------------------------------------- S2 in a cluster of three
 */

#define MARKED "libvirt: ok\nvm " UUID " running web pid=12 lock=free marked\nend 1\n"

/* The coordinator, node `from`, is heard every 100 ms; it has no news. What runs here is told when it is
 * asked for.
 */
static void led(struct kit *k, unsigned ms, uint32_t from, uint64_t term)
{
    struct journal_load l;

    for (unsigned t = 0; t < ms; t += 100) {
        struct jmsg m = {.type = JMSG_APPEND, .cluster.lo = 12, .from = from, .incarnation = 10 + from};
        struct buf b = BUF_INIT;

        m.session = 70 + from;
        m.term = term;
        m.held_term = m.held_index = m.append.prev_index = m.append.prev_term = m.append.commit = 1;
        m.append.stamp = k->now;
        jmsg_write(&b, &m);
        if (k->sh->persist.reload_ms != NEVER && k->reload == NULL) {
            l = kit_stored(3, FEATURE_LEVEL);
            k->reload = &l;
        }
        kit_pass(k, 100);
        shell_message(k->sh, from, b.data, b.len);
        kit_end(k, kit_find(k, "inventory"), 0, MARKED);
        buf_fini(&b);
    }
    if (k->reload != NULL) {
        journal_load_fini(&l);
        k->reload = NULL;
    }
}

static void follow(struct kit *k)
{
    struct journal_load l = kit_stored(3, FEATURE_LEVEL);

    assert_int_equal(kit_start_as(k, 0, &l, NULL), 0);
    shell_view(k->sh, 7, 7, true, 2);
    led(k, 1000, 2, 1);
    assert_true(journal_is_open(k->sh->replica.j));
}

/* Nobody leads for so many seconds, and a majority's corosyncs are in the ring. */
static void unled(struct kit *k, unsigned s)
{
    shell_view(k->sh, 1, 7, true, 3);
    for (; s > 0; s--) {
        kit_pass(k, 1000);
        kit_end(k, kit_find(k, "inventory"), 0, MARKED);
    }
}

/* Its disk did not answer for a while, and all the others are well. What they said is still to be read. */
static void who_has_hung_listens_before_it_ends_vms(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    k.now += 40000;
    shell_tick(k.sh);
    kit_end(&k, kit_find(&k, "inventory"), 0, MARKED);
    assert_false(k.sh->self_stop.begun);
    led(&k, 3000, 2, 1);
    assert_null(kit_find(&k, "stop"));
    k.now += 40000; /* the same, and the first that it writes takes as long as it was to listen */
    shell_tick(k.sh);
    k.now += 2000;
    shell_tick(k.sh);
    assert_false(k.sh->self_stop.begun);
    led(&k, 3000, 2, 1);
    assert_null(kit_find(&k, "stop"));
    shell_view(k.sh, 1, 1, false, 3);
    k.now += 40000; /* the same, and now there is nobody */
    kit_pass(&k, 1400);
    assert_null(kit_find(&k, "inventory"));
    kit_pass(&k, 300);
    kit_end(&k, kit_find(&k, "inventory"), 0, MARKED);
    assert_string_equal(event_get(&kit_find(&k, "stop")->param, "force"), "1");
    kit_close(&k);
}

/* It wakes while corosync takes a dead host out of the ring, and nobody can be heard before that is done. */
static void who_has_hung_listens_until_the_next_ring(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    k.ring_ms = 8030; /* corosync's defaults with three nodes */
    k.silent = true;
    k.now += 40000;
    shell_tick(k.sh);
    kit_pass(&k, 5000);
    assert_false(k.sh->self_stop.begun);
    kit_pass(&k, 5000); /* it has not come */
    assert_true(k.sh->self_stop.begun);
    kit_close(&k);
}

/* The first that it hears when it wakes is what it had asked for before. */
static void an_inventory_from_before_a_hang_ends_no_vms(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    inventory_start(&k.sh->inventory);
    k.now += 20000;
    kit_end(&k, kit_find(&k, "inventory"), 0, MARKED);
    assert_null(kit_find(&k, "stop"));
    led(&k, 3000, 2, 1);
    assert_null(kit_find(&k, "stop"));
    kit_close(&k);
}

/* C2: the journal has not yet noticed the hang, but no job may start. */
static void the_state_is_not_current_after_a_hang(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    assert_true(local_state_is_current(&k.sh->replica));
    k.sh->base.now += k.sh->replica.j->config.election_ms + 1;
    assert_true(journal_is_open(k.sh->replica.j));
    assert_false(local_state_is_current(&k.sh->replica));
    kit_close(&k);
}

/* Returns whether the next stop of the VM is forced. That stop fails. */
static bool next_stop_is_forced(struct kit *k)
{
    struct kit_run *r;
    bool forced;

    for (unsigned i = 0; i < 600 && kit_find(k, "stop") == NULL; i++) {
        kit_pass(k, 100);
        kit_end(k, kit_find(k, "inventory"), 0, MARKED);
    }
    r = kit_find(k, "stop");
    assert_non_null(r);
    forced = event_get(&r->param, "force") != NULL;
    kit_end(k, r, 1, "");
    return forced;
}

static void each_loss_of_quorum_begins_with_a_shutdown(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    for (unsigned loss = 0; loss < 2; loss++) {
        shell_view(k.sh, 1, 1, false, 3 + 2 * loss);
        assert_false(next_stop_is_forced(&k));
        kit_pass(&k, shell_state(k.sh)->opt.no_quorum_timeout_ms);
        assert_true(next_stop_is_forced(&k));
        shell_view(k.sh, 7, 7, true, 4 + 2 * loss);
        led(&k, 3000, 2, 1);
        kit_end(&k, kit_find(&k, "stop"), 1, "");
    }
    kit_close(&k);
}

/* Another coordinator was elected, and the promise to it cannot be stored. */
static void a_full_disk_ends_no_vms(void **state)
{
    char why[JOURNAL_TEXT_MAX];
    struct kit k;

    (void)state;
    follow(&k);
    k.disk_full = true;
    led(&k, 60000, 3, 2);
    assert_false(journal_is_open(k.sh->replica.j));
    assert_null(kit_find(&k, "stop"));
    assert_false(shell_quorate(k.sh, why, sizeof why));
    assert_non_null(strstr(why, "No space left on device; VMs on this node keep running"));
    shell_view(k.sh, 1, 1, false, 3); /* now it is not only the disk */
    led(&k, 16000, 3, 2);
    assert_non_null(kit_find(&k, "stop"));
    kit_close(&k);
}

/* Its file system has turned read-only, on a write or on an fsync: an end of this daemon would get the host
 * fenced. It stays, says what ails it, and goes on when the disk is back. */
static void a_disk_that_is_gone_is_waited_for(void **state)
{
    char why[JOURNAL_TEXT_MAX];
    struct kit k;

    (void)state;
    for (int fsync = 0; fsync < 2; fsync++) {
        follow(&k);
        k.disk_full = k.disk_gone = true;
        k.fsync_fails = fsync;
        for (int s = 0; s < 60; s++) {
            led(&k, 1000, 3, 2);
            assert_false(shell_may_exit(k.sh));
        }
        assert_int_equal(k.set_asides, 0);
        assert_int_not_equal(k.sh->presence.world.unstored & 1, 0);
        assert_null(kit_find(&k, "stop"));
        assert_false(shell_quorate(k.sh, why, sizeof why));
        assert_non_null(strstr(why, fsync ? "moved aside: Read-only" : "read: Read-only"));
        k.disk_full = k.disk_gone = false;
        led(&k, 11000, 3, 2);
        assert_int_equal(k.set_asides, fsync);
        assert_string_equal(k.sh->persist.error, "");
        kit_close(&k);
    }
}

/* It waits for the others, so that nothing is written: what is told of its disk is true all the same. */
static void a_disk_that_can_be_read_again_ails_nobody(void **state)
{
    struct journal_load l = kit_stored(3, FEATURE_LEVEL);
    struct kit k;

    (void)state;
    follow(&k);
    shell_view(k.sh, 1, 1, false, 3);
    k.disk_gone = true;
    k.sh->persist.reload_ms = k.now;
    kit_pass(&k, 100);
    assert_non_null(strstr(k.sh->persist.error, "read: Read-only"));
    k.disk_gone = false;
    k.reload = &l;
    kit_pass(&k, 2000);
    assert_null(k.reload); /* the shell has read it, and releases it */
    assert_string_equal(k.sh->persist.error, "");
    kit_close(&k);
}

/* clusterd is stopped on the two others, or cannot start there: while their corosyncs are in the ring nobody
 * else can decide. */
static void without_a_coordinator_a_majority_ends_no_vms(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    unled(&k, 60);
    assert_false(journal_is_open(k.sh->replica.j));
    assert_null(kit_find(&k, "stop"));
    k.silent = true; /* but one that hangs proves nothing */
    kit_pass(&k, 16000);
    kit_end(&k, kit_find(&k, "inventory"), 0, MARKED);
    assert_non_null(kit_find(&k, "stop"));
    kit_close(&k);
}

/* Disks are slow, so a coordinator that hangs on its own is followed for longer than the time-out allows. The
 * ring is whole meanwhile, and nobody else can decide. */
static void a_coordinator_that_hangs_ends_no_vms(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    k.sh->replica.st->opt.no_quorum_timeout_ms = 5000;
    k.sh->replica.j->stood_ms = 2000;
    k.sh->replica.j->stood_at_ms = k.now;
    kit_pass(&k, 4000);
    assert_true(journal_is_open(k.sh->replica.j));
    assert_false(k.sh->self_stop.begun);
    kit_close(&k);
}

/* The same where this one had hung as well, and heard old words when it woke: its own next word is the proof.
 */
static void a_coordinator_that_hung_meanwhile_ends_no_vms(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    k.sh->replica.st->opt.no_quorum_timeout_ms = 5000;
    k.now += 2500;
    led(&k, 100, 2, 1);
    k.sh->replica.j->stood_ms = 2000;
    k.sh->replica.j->stood_at_ms = k.now;
    k.sh->proposals.sent_ms = k.now + 60000; /* it has nothing else to say */
    kit_pass(&k, 4000);
    assert_true(journal_is_open(k.sh->replica.j));
    assert_false(k.sh->self_stop.begun);
    kit_close(&k);
}

/* It had lost its journal, and with it the option; now it is told that the time is short, but none of it was
 * used. */
static void a_shorter_time_out_ends_no_vms(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    unled(&k, 30);
    k.sh->replica.st->opt.no_quorum_timeout_ms = 5000;
    kit_pass(&k, 100);
    assert_false(k.sh->self_stop.begun);
    kit_close(&k);
}

/* Twelve nodes and corosync's default times: one host dies, and nobody hears anybody for 21 s, in which
 * corosync says nothing new. */
static void who_waits_for_a_new_ring_ends_no_vms(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    assert_int_equal(shell_slow_ring_ms(k.sh), 0);
    k.ring_ms = 20900;
    k.silent = true;
    assert_int_equal(shell_slow_ring_ms(k.sh), 20900);
    kit_pass(&k, 22800);
    assert_null(kit_find(&k, "stop"));
    kit_pass(&k, 500); /* it has not come: S2, and the guests get the time that they always get */
    kit_end(&k, kit_find(&k, "inventory"), 0, MARKED);
    assert_non_null(kit_find(&k, "stop"));
    kit_pass(&k, 9500);
    assert_false(k.sh->self_stop.forced);
    kit_pass(&k, 1000);
    assert_true(k.sh->self_stop.forced);
    kit_close(&k);
}

/* The same with seven nodes where no term was open: only its own words told this node that all was well. */
static void who_waits_for_a_new_ring_needs_no_coordinator(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    unled(&k, 3);
    k.ring_ms = 12900;
    k.silent = true;
    kit_pass(&k, 14700);
    assert_false(k.sh->self_stop.begun);
    kit_pass(&k, 1000);
    assert_true(k.sh->self_stop.begun);
    assert_false(k.sh->self_stop.forced);
    kit_close(&k);
}

/* Corosync hands over what was said before its ring broke when it forms the next one, seconds later. */
static void an_old_word_of_its_own_is_no_sign_of_a_ring(void **state)
{
    static const uint8_t word[] = {SHELL_AILS, SHELL_MESSAGE_FORMAT, 0};
    struct kit k;
    uint64_t last;
    char why[256];

    (void)state;
    follow(&k);
    unled(&k, 3);
    last = k.sh->lease.gathered_ms;
    assert_in_range(last, k.now - 100, k.now);
    k.silent = true;
    kit_pass(&k, 4000);
    assert_false(shell_quorate(k.sh, why, sizeof why));
    assert_non_null(strstr(why, "nodelist")); /* A9 */
    shell_message(k.sh, 2, word, sizeof word);
    kit_pass(&k, 50);
    shell_message(k.sh, 1, word, sizeof word);
    shell_message(k.sh, 1, word, sizeof word);
    kit_pass(&k, 50);
    assert_int_equal(k.sh->lease.gathered_ms, last);
    k.silent = false; /* no other ring has come: it had only hung */
    kit_pass(&k, 1500);
    assert_in_range(k.sh->lease.gathered_ms, k.now - 1000, k.now);
    kit_close(&k);
}

/* S2: votequorum can repeat its notice before corosync has seen that the ring is broken. */
static void a_repeated_quorum_notice_is_no_sign_of_a_ring(void **state)
{
    struct kit k;
    uint64_t last;

    (void)state;
    follow(&k);
    unled(&k, 3);
    last = k.sh->lease.gathered_ms;
    k.silent = true;
    kit_pass(&k, 3000);
    shell_view(k.sh, 1, 7, true, 4);
    kit_pass(&k, 100);
    assert_int_equal(k.sh->lease.gathered_ms, last);
    kit_close(&k);
}

/* S2: the journal is unusable, and corosync is slow to return this node's own messages. */
static void other_nodes_messages_bridge_a_slow_ring(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    k.sh->replica.st->opt.no_quorum_timeout_ms = 5000;
    k.disk_full = k.disk_gone = true;
    led(&k, 3000, 3, 2);
    k.silent = true;
    led(&k, 8000, 3, 2);
    assert_false(k.sh->self_stop.begun);
    led(&k, 6000, 3, 2); /* a node that cannot send at all will be declared lost */
    assert_true(k.sh->self_stop.begun);
    kit_close(&k);
}

/* S2: its corosync ring has a majority, but readmission is slow. The old member list expires, though. */
static void a_node_with_a_discarded_journal_keeps_its_vms_for_a_while(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    driver_discard_journal(&k.sh->driver, "its state differs");
    unled(&k, 55);
    assert_int_equal(journal_members(k.sh->replica.j)->n, 0);
    assert_false(k.sh->self_stop.begun);
    unled(&k, 20);
    assert_true(k.sh->self_stop.begun);
    kit_close(&k);
}

/* A14: the disk fails while a node with a wrong state discards its journal. */
static void a_discarded_journal_follows_nobody(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    k.disk_gone = true;
    driver_discard_journal(&k.sh->driver, "its state differs");
    led(&k, 3000, 2, 1);
    assert_false(journal_is_open(k.sh->replica.j));
    assert_false(shell_may_exit(k.sh));
    k.disk_gone = false;
    kit_pass(&k, 11000);
    assert_int_equal(k.set_asides, 1);
    assert_int_equal(k.sh->replica.j->role, JOURNAL_EMPTY);
    kit_close(&k);
}

/* The coordinator does not take it, and the one who gave it has been told so. */
static void a_command_that_timed_out_does_not_happen_later(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "starts_per_node", "9", NULL), 1);
    led(&k, 9000, 2, 1);
    assert_true(proposal_waits(&k.sh->proposals, EV_CMD_OPTION_SET));
    led(&k, 2000, 2, 1);
    assert_int_equal(k.answer_rc, RC_TIMED_OUT);
    assert_false(proposal_waits(&k.sh->proposals, EV_CMD_OPTION_SET));
    assert_true(proposal_waits(&k.sh->proposals, EV_WITHDRAWN));
    kit_close(&k);
}

/* D14: the coordinator may have stored the command before it was withdrawn. */
static void an_edit_that_timed_out_keeps_its_new_disks(void **state)
{
    const struct disk_creator creator = {.node = 1, .boot = ""};
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_true(shell_knows_creator_has_ended(k.sh, &creator));
    k.disk_full = k.disk_gone = true;
    assert_int_equal(kit_command(&k, EV_CMD_VM_EDIT, "web", "<domain/>", NULL), 1);
    kit_pass(&k, 11000);
    assert_int_equal(k.answer_rc, RC_TIMED_OUT);
    assert_true(shell_is_up_to_date(k.sh));
    assert_false(shell_knows_creator_has_ended(k.sh, &creator));
    kit_close(&k);
}

/* D14: the state that is replayed after a resynchronization (A14) may not have the VM's new disk yet. */
static void a_node_that_replays_older_states_deletes_no_new_disk(void **state)
{
    const struct disk_creator creator = {.node = 1, .boot = ""};
    struct state *newer = state_new();
    struct kit k;

    (void)state;
    kit_open(&k);
    newer->index = k.sh->replica.st->index + 1;
    local_state_keep_old_if_newer(&k.sh->replica, newer, k.sh->replica.st);
    assert_false(shell_knows_creator_has_ended(k.sh, &creator));
    local_state_drop_old_if_caught_up(&k.sh->replica);
    assert_true(shell_knows_creator_has_ended(k.sh, &creator));
    kit_close(&k);
}

/* The answer must still come before clusterctl stops waiting, which it does after 30 s. */
static void slow_messages_extend_the_time_of_a_command(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "starts_per_node", "9", NULL), 1);
    k.silent = true; /* so that no message corrects the delay */
    k.sh->outbox.transit_ms = 9000;
    led(&k, 24000, 2, 1);
    assert_int_equal(k.answer_rc, 1);
    led(&k, 2000, 2, 1);
    assert_int_equal(k.answer_rc, RC_TIMED_OUT);
    kit_close(&k);
}

/* A9: a host has died, and corosync is slow to notice. A node that left now would take its vote along. */
static void a_leaving_node_waits_for_a_slow_ring(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    k.ring_ms = 15000;
    k.silent = true;
    k.sh->replica.j->delay.ms = 9000; /* earlier delays keep the term open */
    k.sh->replica.j->delay.confirmed_ms = k.now;
    led(&k, 500, 2, 1);
    shell_leave(k.sh);
    kit_pass(&k, 11000);
    assert_true(journal_is_open(k.sh->replica.j));
    assert_false(shell_may_exit(k.sh));
    kit_pass(&k, 35000);
    assert_true(shell_may_exit(k.sh));
    kit_close(&k);
}

/* S2: the node is alone for so long that it begins to end what the listing says is here. */
static void end_vms(struct kit *k, const char *listing)
{
    shell_view(k->sh, 1, 1, false, 3);
    kit_pass(k, 16000);
    kit_end(k, kit_find(k, "inventory"), 0, listing);
}

static void what_ends_vms_is_called_off(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    follow(&k);
    end_vms(&k, MARKED);
    r = kit_find(&k, "stop");
    assert_non_null(r);
    assert_false(r->cancelled);
    shell_view(k.sh, 7, 7, true, 4);
    led(&k, 200, 2, 1);
    assert_true(journal_is_open(k.sh->replica.j));
    assert_true(r->cancelled);
    kit_close(&k);
}

/* The state knows the VM, and not that it is here: a migration has brought it, or somebody by hand. */
static void add_unclaimed(struct kit *k)
{
    struct vm *vm = calloc(1, sizeof *vm);

    snprintf(vm->name, sizeof vm->name, "web");
    snprintf(vm->uuid, sizeof vm->uuid, UUID);
    vm->xml = strdup("<domain/>");
    assert_int_equal(state_add_vm(k->sh->replica.st, vm), 0);
}

/* S2: a VM runs here, though the state does not say so. */
static void what_runs_without_a_claim_is_ended(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    add_unclaimed(&k);
    end_vms(&k, RUNS);
    assert_non_null(kit_find(&k, "stop"));
    kit_close(&k);
}

/* S2: the same, and libvirt is gone: the agent fails, and has seen its QEMU. */
static void what_runs_without_libvirt_is_killed(void **state)
{
    static const char *const left = "libvirt: unreachable\nvm " UUID " unknown web pid=12 lock=free\nend 1\n";
    struct kit_run *r;
    struct kit k;

    (void)state;
    follow(&k);
    add_unclaimed(&k);
    shell_view(k.sh, 1, 1, false, 3);
    for (unsigned s = 0; s < 28; s++) {
        kit_pass(&k, 1000);
        r = kit_find(&k, "stop");
        assert_true(s > 24 || r == NULL); /* it may come back */
        kit_end(&k, kit_find(&k, "inventory"), 1, left);
    }
    r = kit_find(&k, "stop");
    assert_non_null(r);
    assert_string_equal(event_get(&r->param, "force"), "1");
    kit_close(&k);
}

/* S2: on a host under such a load that no agent is done in time each try has longer than the last. */
static void who_is_too_slow_to_end_its_vms_gets_more_time(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    follow(&k);
    end_vms(&k, MARKED);
    for (unsigned s = 0; s < 22; s++) {
        kit_pass(&k, 1000);
        r = kit_find(&k, "stop");
        assert_non_null(r);
        kit_end(&k, r, 1, "");
        kit_end(&k, kit_find(&k, "inventory"), 0, MARKED);
    }
    assert_in_range(kit_find(&k, "stop")->timeout_ms, 8000, 15000);
    kit_pass(&k, 1000);
    assert_in_range(kit_find(&k, "inventory")->timeout_ms, 8000, 15000);
    kit_close(&k);
}

/* S2: the agent that is to be overruled, a live migration towards the other side of the cut, may take seconds
 * to end. */
static void a_kill_waits_for_no_other_agent(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    follow(&k);
    k.silent = true;
    end_vms(&k, MARKED);
    r = kit_find(&k, "stop");
    assert_null(event_get(&r->param, "force"));
    assert_string_not_equal(r->serial, "");
    assert_false(r->urgent);
    kit_pass(&k, 11000);
    assert_true(r->cancelled);
    kit_end(&k, r, 1, "");
    r = kit_find(&k, "stop");
    assert_string_equal(event_get(&r->param, "force"), "1");
    assert_string_equal(r->serial, "");
    assert_true(r->urgent);
    kit_close(&k);
}

/* S2: libvirt told what runs here, and hangs since. No state here names the VM: it is killed all the same. */
static void what_was_seen_is_killed_though_libvirt_hangs(void **state)
{
    bool killed = false;
    struct kit k;

    (void)state;
    follow(&k);
    end_vms(&k, MARKED);
    assert_non_null(kit_find(&k, "stop"));
    kit_pass(&k, 10500);
    for (unsigned i = 0; i < k.runs; i++) {
        killed =
            killed || (strcmp(k.run[i].action, "stop") == 0 && event_get(&k.run[i].param, "force") != NULL);
    }
    assert_true(killed);
    kit_close(&k);
}

/* ------------------------------------------------------------------------------------------------- members
 */

/* A9: corosync's list may have a node that was added and has not come, and two of three are no majority of
 * four. Their votes are what counts. */
static void corosync_expects_the_votes_of_the_members(void **state)
{
    struct journal_load l = kit_stored(3, FEATURE_LEVEL);
    struct kit k;

    (void)state;
    assert_int_equal(kit_start_as(&k, 0, &l, NULL), 0);
    shell_view(k.sh, 1, 1, false, 2);
    kit_pass(&k, 5000);
    assert_int_equal(k.expects, 0); /* one of three is none, whatever is expected */
    shell_view(k.sh, 3, 3, false, 3);
    kit_pass(&k, 500);
    assert_int_equal(k.expects, 0); /* corosync's word may come yet */
    kit_pass(&k, 1000);
    assert_int_equal(k.expects, 3);
    kit_close(&k);
}

/* A17: node 3 is off, node 2 has crashed, and corosync has no quorum device. */
static void corosync_expects_one_vote_if_the_witness_stands_in(void **state)
{
    struct journal_load l = kit_stored(3, FEATURE_LEVEL);
    struct journal *j;
    struct kit k;

    (void)state;
    assert_int_equal(kit_start_as(&k, 0, &l, NULL), 0);
    shell_view(k.sh, 1, 1, false, 2);
    j = k.sh->replica.j;
    j->members.v[2].votes = 0;
    j->members.v[2].rests = true;
    j->members.v[j->members.n++] = (struct journal_member){JOURNAL_WITNESS_ID, 6, 1, JOURNAL_WITNESS, false};
    j->wit.peer = calloc(WIT_NODES + 1, sizeof *j->wit.peer);
    j->wit.label.incarnation = 6;
    kit_pass(&k, 2000);
    assert_int_equal(k.expects, 0); /* the witness does not answer */
    for (int i = 0; i < 10; i++) {
        j->wit.here = true;
        j->wit.answered_ms = k.now;
        kit_pass(&k, 100);
    }
    assert_int_equal(k.expects, 1);
    kit_close(&k);
}

/* S2: two were added while its disk was full. Now it is cut off with node 2, and two of five are no quorum.
 */
static void who_has_missed_entries_says_nothing_of_votes(void **state)
{
    struct jmsg m = {
        .type = JMSG_HELLO, .cluster.lo = 12, .from = 2, .incarnation = 12, .session = 72, .term = 1};
    struct journal_load l = kit_stored(3, FEATURE_LEVEL);
    struct buf b = BUF_INIT;
    struct kit k;

    (void)state;
    follow(&k);
    k.disk_full = k.disk_gone = true;
    led(&k, 3000, 3, 2);
    shell_view(k.sh, 3, 3, false, 3);
    kit_pass(&k, 20000);
    assert_int_equal(k.expects, 0);
    assert_true(k.sh->self_stop.begun);
    kit_close(&k);

    assert_int_equal(kit_start_as(&k, 0, &l, NULL), 0); /* it begins anew, with room on its disk */
    shell_view(k.sh, 3, 3, false, 2);
    m.held_term = m.held_index = m.hello.last_term = 1;
    m.hello.last_index = 9;
    jmsg_write(&b, &m);
    shell_message(k.sh, 2, b.data, b.len);
    buf_fini(&b);
    kit_pass(&k, 20000);
    assert_int_equal(k.expects, 0);
    kit_close(&k);
}

/* A9: node 2 has the newest journal, and a full disk. Returns the votes that corosync is told to expect. */
static unsigned expected_beside_full_disk(node_set present)
{
    static const uint8_t report[] = {SHELL_AILS, SHELL_MESSAGE_FORMAT, 1U << AIL_UNSTORED};
    struct jmsg m = {
        .type = JMSG_HELLO, .cluster.lo = 12, .from = 2, .incarnation = 12, .session = 72, .term = 1};
    struct journal_load l = kit_stored(3, FEATURE_LEVEL);
    struct buf b = BUF_INIT;
    unsigned expected;
    struct kit k;

    assert_int_equal(kit_start_as(&k, 0, &l, NULL), 0);
    shell_view(k.sh, present, present, false, 2);
    m.held_term = m.held_index = m.hello.last_term = 1;
    m.hello.last_index = 9;
    jmsg_write(&b, &m);
    shell_message(k.sh, 2, b.data, b.len);
    buf_fini(&b);
    kit_pass(&k, 5000);
    assert_int_equal(k.expects, 0);
    for (int s = 0; s < 5; s++) {
        shell_message(k.sh, 2, report, sizeof report);
        kit_pass(&k, 1000);
    }
    expected = k.expects;
    kit_close(&k);
    return expected;
}

static void a_full_disk_does_not_keep_a_healthy_majority_from_its_quorum(void **state)
{
    (void)state;
    assert_int_equal(expected_beside_full_disk(7), 3);
    assert_int_equal(expected_beside_full_disk(3), 0); /* S2: this node alone is no majority */
}

/* L1: the quorum was forced by this node alone, its disk was full for a while, and corosync counts its whole
 * list again: nobody has gone on without it. */
static void whose_vote_alone_counts_has_missed_nothing(void **state)
{
    struct journal_load l = kit_stored(1, FEATURE_LEVEL);
    struct kit k;

    (void)state;
    assert_int_equal(kit_start_as(&k, 0, &l, NULL), 0);
    shell_view(k.sh, 1, 1, false, 2);
    kit_pass(&k, 100);
    (void)snprintf(k.sh->persist.error, sizeof k.sh->persist.error, "the disk was full");
    kit_pass(&k, 5000);
    assert_int_equal(k.expects, 1);
    kit_close(&k);
}

/* S2: it was away as node 2 was rebooted, and votes rested. Now both are cut off from node 3, which decides
 * alone: what was a majority is none any more. */
static void an_old_set_has_no_majority(void **state)
{
    struct jmsg m = {
        .type = JMSG_HELLO, .cluster.lo = 12, .from = 2, .incarnation = 12, .session = 99, .term = 1};
    struct buf b = BUF_INIT;
    struct kit k;

    (void)state;
    follow(&k);
    shell_view(k.sh, 3, 3, true, 3);
    m.held_term = m.held_index = m.hello.last_term = 1;
    m.hello.last_index = 9;
    m.hello.flags = HELLO_SEARCHING;
    jmsg_write(&b, &m);
    for (int s = 0; s < 16; s++) {
        shell_message(k.sh, 2, b.data, b.len);
        kit_pass(&k, 1000);
        kit_end(&k, kit_find(&k, "inventory"), 0, MARKED);
    }
    buf_fini(&b);
    assert_non_null(kit_find(&k, "stop"));
    kit_close(&k);
}

/* A9: one that was removed, or is none of ours, and that others may hear: no ring lasts where some do not
 * know each other. */
static void corosync_lists_who_is_in_the_ring(void **state)
{
    struct kit k;

    (void)state;
    kit_start(&k);
    kit_pass(&k, 3000);
    assert_int_equal(k.listed, 1);
    shell_view(k.sh, 1, 5, true, 2);
    kit_pass(&k, 1000);
    assert_int_equal(k.listed, 5);
    shell_view(k.sh, 1, 1, true, 3);
    kit_pass(&k, 1000);
    assert_int_equal(k.listed, 1);
    kit_close(&k);
}

/* A9: node 4 was removed while node 3 was away, whose corosync.conf names it. */
static void corosync_lists_who_was_removed_as_long_as_others_do(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    assert_int_equal(k.listed, 7);
    k.sh->replica.st->lingering = NODE_BIT(4);
    k.sh->members.seen = 0; /* as after each entry */
    led(&k, 200, 2, 1);
    assert_int_equal(k.listed, 15);
    kit_close(&k);
}

/* A9: a corosync that reads the new node's name before the others have it leaves their ring. */
static void corosync_reads_its_list_once_all_have_it(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_false(k.unread);
    kit_add_node(&k);
    assert_int_equal(k.listed, 3);
    assert_true(k.unread);
    kit_close(&k);
}

/* A9, N2: another host has just died. Corosync still says that its ring has the quorum, and needs `ring_ms`
 * for the next one: whoever is rebooted in order in that time waits for it, and still says so. */
static void who_leaves_waits_for_the_next_ring(void **state)
{
    struct node *n;
    struct kit k;

    (void)state;
    follow(&k);
    n = &k.sh->replica.st->node[1];
    n->id = 1;
    n->session = 7;
    n->state = NODE_ONLINE;
    k.ring_ms = 8030; /* corosync's defaults with three nodes */
    k.silent = true;
    kit_pass(&k, 1000);
    shell_leave(k.sh);
    kit_pass(&k, 6000);
    assert_false(shell_may_exit(k.sh));
    kit_close(&k);
}

/* A9, N2: the coordinator has died, and two of three are left. Who is rebooted now waits for the next one: if
 * it went with its vote, the last node would have no quorum. */
static void who_is_needed_for_the_quorum_does_not_just_leave(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    shell_view(k.sh, 5, 5, true, 4);
    shell_leave(k.sh);
    kit_pass(&k, 6000);
    assert_false(shell_may_exit(k.sh));
    kit_close(&k);
}

/* S2: each try to write or to read its journal fails after some seconds, as on a disk that dies or that is
 * reached over a network. Between them all is well to be heard. */
static void a_disk_that_fails_slowly_ends_no_vms(void **state)
{
    struct kit k;

    (void)state;
    for (unsigned i = 0; i < 12; i++) {
        follow(&k);
        k.disk_full = true;
        k.disk_gone = i % 3 > 0;
        k.fsync_fails = i % 3 == 2; /* and it cannot be set aside either */
        k.disk_ms = 1000 + 4000 * (i / 3);
        for (int s = 0; s < 60; s++) {
            led(&k, 1000, 3, 2);
            assert_null(kit_find(&k, "stop"));
        }
        kit_close(&k);
    }
}

/* Node 2 says m to node 1. */
static void says(struct kit *k, struct jmsg *m)
{
    struct buf b = BUF_INIT;

    m->cluster.lo = 12;
    m->from = 2;
    m->incarnation = 12;
    m->session = 72;
    m->term = k->sh->replica.j->promise.term;
    m->held_term = m->held_index = 1;
    jmsg_write(&b, m);
    shell_message(k->sh, 2, b.data, b.len);
    shell_tick(k->sh);
    buf_fini(&b);
}

/* The state knows all three. */
static void all_online(struct kit *k)
{
    for (uint32_t id = 1; id <= 3; id++) {
        struct node *n = &k->sh->replica.st->node[id];

        n->id = id;
        n->session = id == 1 ? 7 : 70 + id;
        n->state = NODE_ONLINE;
        snprintf(n->name, sizeof n->name, "node%u", id);
        snprintf(n->boot, sizeof n->boot, "b");
    }
}

/* Node 2 has nobody to follow, and votes for node 1, whose term opens. */
static void elect(struct kit *k)
{
    struct jmsg hello = {.type = JMSG_HELLO,
                         .hello = {.last_term = 1, .last_index = 1, .flags = HELLO_SEARCHING}};
    struct jmsg vote = {.type = JMSG_VOTE, .to = 1, .vote = {.incarnation = 11, .granted = true}};

    for (int i = 0; i < 20 && !journal_is_coordinator(k->sh->replica.j); i++) {
        says(k, &hello);
        kit_pass(k, 50);
        says(k, &vote);
    }
    assert_true(journal_is_coordinator(k->sh->replica.j));
    for (int i = 0; i < 4; i++) {
        struct jmsg ack = {.type = JMSG_ACK, .to = 1, .ack = {.ok = true, .stamp = k->now}};

        ack.ack.index = ack.ack.last = jlog_last(&k->sh->replica.j->log);
        says(k, &ack);
    }
    assert_true(journal_is_open(k->sh->replica.j));
}

/* W1: each answered heartbeat must have arrived before a message that a majority has acknowledged. */
static void the_coordinator_answers_heartbeats_although_round_trips_are_slow(void **state)
{
    struct journal_load l = kit_stored(3, FEATURE_LEVEL);
    const unsigned round_trip_ms = PULSE_MS + 200;
    struct kit k;

    (void)state;
    assert_int_equal(kit_start_as(&k, 0, &l, NULL), 0);
    all_online(&k);
    shell_view(k.sh, 7, 7, true, 2);
    elect(&k);
    k.sh->replica.j->config.election_ms = 4 * PULSE_MS;
    for (unsigned ms = 0; ms < 10 * PULSE_MS; ms += 100) {
        struct jmsg ack = {.type = JMSG_ACK, .to = 1, .ack = {.ok = true}};
        struct buf b = BUF_INIT;

        kit_pass(&k, 100);
        ack.ack.stamp = k.now - round_trip_ms;
        ack.ack.index = ack.ack.last = jlog_last(&k.sh->replica.j->log);
        says(&k, &ack);
        if (ms % PULSE_MS == 0) {
            pulse_write_header(&b, 72, k.now, false, 0);
            shell_message(k.sh, 2, b.data, b.len);
            buf_fini(&b);
        }
        assert_true(local_state_is_coordinator(&k.sh->replica));
        assert_true(k.sh->pulse.answered[2].sent_ms <= ack.ack.stamp);
    }
    assert_true(k.sh->pulse.answered[2].sent_ms + round_trip_ms + PULSE_LATE_MS >= k.now);
    kit_close(&k);
}

/* N2: forty nodes and more, and corosync's default times: when one host dies nobody hears anybody for longer
 * than a daemon may be silent. That is no silence of theirs: who speaks first in the new ring must not lose
 * the others. */
static void a_slow_ring_is_nobodys_silence(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    all_online(&k);
    k.ring_ms = 61600; /* 40 nodes: token 3000 + 38 * 650, consensus 1.2 times as long */
    k.silent = true;
    kit_pass(&k, 61600);
    k.silent = false;
    shell_view(k.sh, 7, 7, false, 4); /* corosync reports the ring, and then its quorum */
    shell_view(k.sh, 7, 7, true, 5);
    elect(&k);
    assert_int_equal(k.sh->replica.st->node[3].state, NODE_ONLINE);
    kit_close(&k);
}

/* N2, A9: node 3 is away, so the vote of node 2, whose clusterd is stopped, has to rest first. That takes too
 * long: its last word counts all the same, or its host would be fenced with the VMs that run on there. */
static void a_last_word_does_not_wait_for_a_vote(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    all_online(&k);
    elect(&k);
    shell_view(k.sh, 3, 3, true, 4);
    for (unsigned late = 0; late < 2; late++) {
        struct buf b = BUF_INIT;
        struct event e;

        event_init(&e, EV_NODE_STOPPED);
        e.origin = e.node = 2;
        e.session = 72;
        e.seq = 1;
        e.flags = late ? EVF_FORCE : 0;
        event_encode(&e, &b);
        assert_int_equal(intake_accept_proposal(&k.sh->intake, 2, b.data, b.len), late);
        buf_fini(&b);
    }
    kit_close(&k);
}

/* A9: node 3's vote rests since it was rebooted, and it is still away. Without it two of two are needed; with
 * it two of three, so that it can stand in for the next one that is lost. */
static void who_stays_away_has_its_vote_again(void **state)
{
    struct journal_load l = kit_stored(3, FEATURE_LEVEL);
    struct kit k;

    (void)state;
    l.snapshot.members.v[2].votes = 0;
    l.snapshot.members.v[2].rests = true;
    assert_int_equal(kit_start_as(&k, 0, &l, NULL), 0);
    all_online(&k);
    shell_view(k.sh, 3, 3, true, 2);
    elect(&k);
    kit_pass(&k, 1000);
    assert_int_equal(journal_members(k.sh->replica.j)->v[2].votes, 1);
    kit_close(&k);
}

/* ---- W5: no_quorum=pause, no_quorum=reset ---- */

#define HALTED "libvirt: ok\nvm " UUID " halted web pid=12 lock=free marked\nend 1\n"
#define EMPTY  "libvirt: ok\nend 0\n"

/* This node is cut off for so long; what it has is told when it is asked for. */
static void cut_off(struct kit *k, unsigned s, const char *has)
{
    shell_view(k->sh, 1, 1, false, 3);
    for (; s > 0; s--) {
        kit_pass(k, 1000);
        kit_end(k, kit_find(k, "inventory"), 0, has);
    }
}

static void petted_until(void *ctx, uint64_t until_ms, uint64_t span_ms)
{
    (void)span_ms;
    *(uint64_t *)ctx = until_ms;
}

/* The others rely on this node's watchdog: an earlier daemon of this boot has promised that. */
static void rely_on_watchdog(struct kit *k, uint64_t *until_ms)
{
    k->sh->base.p.watchdog = (struct watchdog_port){.ctx = until_ms,
                                                    .lease = petted_until,
                                                    .held_ms = k->now + 60000,
                                                    .timeout_ms = 10000,
                                                    .trusted = true};
    k->sh->pulse.held_ms = k->now;
    kit_pass(k, 100);
    assert_true(k->sh->pulse.bound);
}

static void w5_what_is_paused_stays_so(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    k.sh->replica.st->opt.no_quorum = NO_QUORUM_PAUSE;
    cut_off(&k, 17, MARKED);
    assert_non_null(kit_find(&k, "pause"));
    assert_null(kit_find(&k, "stop"));
    kit_end(&k, kit_find(&k, "pause"), 0, "state: paused\n");
    cut_off(&k, 60, HALTED);
    assert_true(k.sh->self_stop.forced);
    assert_null(kit_find(&k, "stop"));
    assert_non_null(strstr(shell_vms_end(k.sh), "paused until quorum is restored"));
    cut_off(&k, 12, MARKED); /* somebody has let it go on */
    assert_string_equal(event_get(&kit_find(&k, "stop")->param, "force"), "1");
    kit_close(&k);
}

/* By then others may start it: W2, D7. */
static void w5_what_is_paused_ends_where_others_count_on_it(void **state)
{
    struct fence_device san = {.name = "san", .agent = "fence_scsi", .nodes = NODE_BIT(1)}, *all = &san;
    struct fence_device **none;
    uint64_t until_ms;
    struct kit k;

    (void)state;
    follow(&k);
    k.sh->replica.st->opt.no_quorum = NO_QUORUM_PAUSE;
    rely_on_watchdog(&k, &until_ms);
    cut_off(&k, 24, HALTED);
    assert_null(kit_find(&k, "stop"));
    cut_off(&k, 4, HALTED);
    assert_string_equal(event_get(&kit_find(&k, "stop")->param, "force"), "1");
    kit_close(&k);

    follow(&k);
    k.sh->replica.st->opt.no_quorum = NO_QUORUM_PAUSE;
    none = k.sh->replica.st->fence;
    k.sh->replica.st->fence = &all;
    k.sh->replica.st->fences = 1;
    cut_off(&k, 24, HALTED);
    assert_null(kit_find(&k, "stop"));
    cut_off(&k, 4, HALTED);
    assert_string_equal(event_get(&kit_find(&k, "stop")->param, "force"), "1");
    k.sh->replica.st->fence = none;
    k.sh->replica.st->fences = 0;
    kit_close(&k);
}

static void w5_the_watchdog_resets_who_has_vms(void **state)
{
    uint64_t until_ms;
    struct kit k;

    (void)state;
    follow(&k);
    k.sh->replica.st->opt.no_quorum = NO_QUORUM_RESET;
    rely_on_watchdog(&k, &until_ms);
    cut_off(&k, 24, EMPTY);
    assert_true(k.sh->self_stop.begun && until_ms > k.now);
    kit_close(&k);

    follow(&k);
    k.sh->replica.st->opt.no_quorum = NO_QUORUM_RESET;
    rely_on_watchdog(&k, &until_ms);
    cut_off(&k, 18, MARKED);
    assert_true(until_ms <= k.now);
    assert_null(kit_find(&k, "stop"));
    cut_off(&k, 8, MARKED); /* it has not bitten */
    assert_string_equal(event_get(&kit_find(&k, "stop")->param, "force"), "1");
    kit_close(&k);
}

static void w5_without_a_watchdog_reset_is_stop(void **state)
{
    struct kit k;

    (void)state;
    follow(&k);
    k.sh->replica.st->opt.no_quorum = NO_QUORUM_RESET;
    cut_off(&k, 17, MARKED);
    assert_non_null(kit_find(&k, "stop"));
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_has_hung_listens_before_it_ends_vms),
        cmocka_unit_test(who_has_hung_listens_until_the_next_ring),
        cmocka_unit_test(an_inventory_from_before_a_hang_ends_no_vms),
        cmocka_unit_test(the_state_is_not_current_after_a_hang),
        cmocka_unit_test(each_loss_of_quorum_begins_with_a_shutdown),
        cmocka_unit_test(a_full_disk_ends_no_vms),
        cmocka_unit_test(a_disk_that_is_gone_is_waited_for),
        cmocka_unit_test(a_disk_that_can_be_read_again_ails_nobody),
        cmocka_unit_test(without_a_coordinator_a_majority_ends_no_vms),
        cmocka_unit_test(a_coordinator_that_hangs_ends_no_vms),
        cmocka_unit_test(a_coordinator_that_hung_meanwhile_ends_no_vms),
        cmocka_unit_test(a_shorter_time_out_ends_no_vms),
        cmocka_unit_test(who_waits_for_a_new_ring_ends_no_vms),
        cmocka_unit_test(who_waits_for_a_new_ring_needs_no_coordinator),
        cmocka_unit_test(an_old_word_of_its_own_is_no_sign_of_a_ring),
        cmocka_unit_test(a_repeated_quorum_notice_is_no_sign_of_a_ring),
        cmocka_unit_test(who_leaves_waits_for_the_next_ring),
        cmocka_unit_test(who_is_needed_for_the_quorum_does_not_just_leave),
        cmocka_unit_test(a_disk_that_fails_slowly_ends_no_vms),
        cmocka_unit_test(the_coordinator_answers_heartbeats_although_round_trips_are_slow),
        cmocka_unit_test(a_slow_ring_is_nobodys_silence),
        cmocka_unit_test(a_last_word_does_not_wait_for_a_vote),
        cmocka_unit_test(who_stays_away_has_its_vote_again),
        cmocka_unit_test(what_ends_vms_is_called_off),
        cmocka_unit_test(a_kill_waits_for_no_other_agent),
        cmocka_unit_test(what_was_seen_is_killed_though_libvirt_hangs),
        cmocka_unit_test(what_runs_without_a_claim_is_ended),
        cmocka_unit_test(what_runs_without_libvirt_is_killed),
        cmocka_unit_test(who_is_too_slow_to_end_its_vms_gets_more_time),
        cmocka_unit_test(other_nodes_messages_bridge_a_slow_ring),
        cmocka_unit_test(a_node_with_a_discarded_journal_keeps_its_vms_for_a_while),
        cmocka_unit_test(a_discarded_journal_follows_nobody),
        cmocka_unit_test(a_command_that_timed_out_does_not_happen_later),
        cmocka_unit_test(an_edit_that_timed_out_keeps_its_new_disks),
        cmocka_unit_test(a_node_that_replays_older_states_deletes_no_new_disk),
        cmocka_unit_test(slow_messages_extend_the_time_of_a_command),
        cmocka_unit_test(a_leaving_node_waits_for_a_slow_ring),
        cmocka_unit_test(corosync_expects_the_votes_of_the_members),
        cmocka_unit_test(corosync_expects_one_vote_if_the_witness_stands_in),
        cmocka_unit_test(a_full_disk_does_not_keep_a_healthy_majority_from_its_quorum),
        cmocka_unit_test(whose_vote_alone_counts_has_missed_nothing),
        cmocka_unit_test(who_has_missed_entries_says_nothing_of_votes),
        cmocka_unit_test(an_old_set_has_no_majority),
        cmocka_unit_test(corosync_lists_who_is_in_the_ring),
        cmocka_unit_test(corosync_lists_who_was_removed_as_long_as_others_do),
        cmocka_unit_test(corosync_reads_its_list_once_all_have_it),
        cmocka_unit_test(w5_what_is_paused_stays_so),
        cmocka_unit_test(w5_what_is_paused_ends_where_others_count_on_it),
        cmocka_unit_test(w5_the_watchdog_resets_who_has_vms),
        cmocka_unit_test(w5_without_a_watchdog_reset_is_stop),
    };

    return cmocka_run_group_tests_name("shell quorum", tests, NULL, NULL);
}
