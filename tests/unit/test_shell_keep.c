/*
 * Tests the safeguards against running a VM twice when its node loses quorum. With the policy no_quorum=keep,
 * the node leaves its VMs running and writes heartbeats to shared storage to show that it is alive. The other
 * nodes also do not take over its VMs before a deadline, called the node's lease. Invalid or old replies to
 * the node's heartbeats must not extend that deadline. See rules K1 to K9 in docs/dev/rules.md.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "core/fence/policy.h"
#include "core/state_edit.h"
#include "journal/internal.h"
#include "tests/unit/shell_kit.h"

#define MARKED "libvirt: ok\nvm " UUID " running web pid=12 lock=free marked\nend 1\n"

/* Starts node 1 of three online nodes with no_quorum=keep. It hears nobody. */
static struct state *start_isolated(struct kit *k)
{
    struct journal_load load = kit_stored(3, FEATURE_LEVEL);
    struct state *st;

    assert_int_equal(kit_start_as(k, 0, &load, NULL), 0);
    st = k->sh->replica.st;
    st->opt.no_quorum = NO_QUORUM_KEEP;
    st->node[1] = (struct node){.id = 1, .name = "node1", .state = NODE_ONLINE, .boot = "b", .session = 6};
    st->node[2] = (struct node){.id = 2, .name = "node2", .state = NODE_ONLINE, .boot = "b2", .session = 72};
    st->node[3] = (struct node){.id = 3, .name = "node3", .state = NODE_ONLINE, .boot = "b3", .session = 73};
    shell_view(k->sh, 1, 1, false, 2);
    kit_pass(k, 100);
    return st;
}

static void add_volume(struct state *st)
{
    struct volume *v = malloc(sizeof *v);

    *v = (struct volume){.name = "v", .type = "directory", .path = "/v", .online = 7};
    assert_int_equal(state_add_volume(st, v), 0);
}

/* Stores an entry that is not known to be committed. */
static void store_entry(struct kit *k, const struct event *e)
{
    struct jlog *log = &k->sh->replica.j->log;
    struct journal_entry entry = {.term = 1, .index = jlog_last(log) + 1, .kind = JOURNAL_DATA};
    struct buf b = BUF_INIT;

    event_encode(e, &b);
    entry.payload = b.data;
    entry.len = (uint32_t)b.len;
    assert_true(jlog_append(log, &entry));
    buf_fini(&b);
}

/* ---- K1 ---- */

static void running_vms_without_quorum_is_the_default(void **state)
{
    struct options o;

    (void)state;
    options_init(&o);
    assert_int_equal(o.no_quorum, NO_QUORUM_KEEP);
}

/* ---- K2 ---- */

static void a_node_is_assumed_to_use_the_old_quorum_loss_timeout_until_it_acks_the_new(void **state)
{
    const struct state *st;
    struct kit k;

    (void)state;
    kit_open(&k);
    kit_use_no_quorum_stop(&k);
    kit_add_node(&k);
    st = shell_state(k.sh);
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, NULL, NULL, "no_quorum_timeout_ms", "20000", NULL),
                     0);
    kit_pass(&k, 1000);
    assert_int_equal(node_max_stop_ms(st, state_node(st, 1)), 20000);
    assert_int_equal(node_max_stop_ms(st, state_node(st, 2)), 30000);
    kit_close(&k);
}

/* ---- K3 ---- */

static void a_node_with_scsi_fencing_stops_its_vms_on_quorum_loss_despite_policy_keep(void **state)
{
    struct fence_device *san = malloc(sizeof *san);
    struct kit k;
    struct state *st = start_isolated(&k);

    (void)state;
    for (int s = 0; s < 60; s++) {
        kit_pass(&k, 1000);
        kit_end(&k, kit_find(&k, "inventory"), 0, MARKED);
    }
    assert_null(kit_find(&k, "stop"));
    *san = (struct fence_device){.name = "san", .agent = "fence_scsi", .nodes = NODE_BIT(1)};
    assert_int_equal(state_add_fence(st, san), 0);
    kit_pass(&k, 100);
    kit_end(&k, kit_find(&k, "inventory"), 0, MARKED);
    assert_non_null(kit_find(&k, "stop"));
    kit_close(&k);
}

/* ---- K4 ---- */

static struct kit_run *next_volume_check(struct kit *k)
{
    kit_pass(k, 2100);
    assert_non_null(kit_find(k, "monitor"));
    return kit_find(k, "monitor");
}

static void a_node_running_vms_without_quorum_writes_a_heartbeat_file_to_storage(void **state)
{
    struct kit k;

    (void)state;
    add_volume(start_isolated(&k));
    for (int i = 0; i < 4; i++) {
        kit_end(&k, next_volume_check(&k), 0, "");
    }
    kit_close(&k);
}

static void the_heartbeat_file_names_the_hosts_that_were_declared_down(void **state)
{
    struct kit k;
    struct state *st = start_isolated(&k);

    (void)state;
    st->node[2].declared_down = true; /* it has returned, and is about to report its VMs */
    st->node[3].declared_down = true;
    st->node[3].state = NODE_OFFLINE;
    add_volume(st);
    assert_string_equal(event_get(&next_volume_check(&k)->param, "down_notice"), "1 1 b3");
    kit_close(&k);
}

static void an_isolated_node_kills_its_vms_as_soon_as_it_reads_it_was_declared_down(void **state)
{
    struct kit k;
    struct state *st = start_isolated(&k);
    struct kit_run *check;

    (void)state;
    st->node[3].outcast = true;
    store_entry(&k, &(struct event){.kind = EV_NODE_UP, .node = 1});
    add_volume(st);
    check = next_volume_check(&k);
    assert_string_equal(event_get(&check->param, "down_query"), "3 2 b");
    kit_end(&k, check, 0, "declared_down: yes\n");
    kit_pass(&k, 100);
    kit_end(&k, kit_find(&k, "inventory"), 0, MARKED);
    assert_false(lease_is_expired(&k.sh->lease));
    assert_non_null(kit_find(&k, "stop"));
    assert_string_equal(event_get(&kit_find(&k, "stop")->param, "force"), "1");
    kit_close(&k);
}

/* The node might have rejoined while the check was hanging. */
static void a_node_keeps_its_vms_if_the_notice_that_declares_it_down_may_be_stale(void **state)
{
    struct kit_run *check;
    struct kit k;

    (void)state;
    add_volume(start_isolated(&k));
    check = next_volume_check(&k);
    store_entry(&k, &(struct event){.kind = EV_NODE_UP, .node = 1});
    kit_end(&k, check, 0, "declared_down: yes\n");
    kit_pass(&k, 100);
    assert_false(self_stop_is_stopping_vms(&k.sh->self_stop));
    kit_close(&k);
}

/* ---- K5 ---- */

struct answer {
    uint32_t from;
    bool from_coordinator;
    uint64_t member_list_hash;
    uint64_t session, sent_ms; /* of this node's heartbeat */
};

static void receive_answer(struct kit *k, struct answer a)
{
    struct buf b = BUF_INIT;

    pulse_write_header(&b, 70 + a.from, 0, a.from_coordinator, a.member_list_hash);
    buf_u32(&b, 1);
    buf_u64(&b, a.session);
    buf_u64(&b, a.sent_ms);
    shell_message(k->sh, a.from, b.data, b.len);
    buf_fini(&b);
}

static uint64_t own_member_list_hash(struct kit *k)
{
    struct buf b = BUF_INIT;
    uint64_t hash;
    struct rd r;

    k->sh->pulse.wanted = true;
    pulse_write_message(&k->sh->pulse, &b, false);
    rd_init(&r, b.data + b.len - sizeof hash, sizeof hash);
    hash = rd_u64(&r);
    buf_fini(&b);
    return hash;
}

static void a_replayed_heartbeat_reply_does_not_extend_the_lease_of_a_node(void **state)
{
    struct answer answer = {.from = 2, .from_coordinator = true};
    struct kit k;

    (void)state;
    start_isolated(&k);
    answer.session = k.sh->base.cfg.session;
    answer.sent_ms = k.now;
    for (int i = 0; i < 2; i++) {
        kit_pass(&k, 5000);
        receive_answer(&k, answer);
        assert_int_equal(k.sh->pulse.held_ms, answer.sent_ms);
    }
    kit_close(&k);
}

/* Its time might be from the clock of an earlier boot. */
static void a_heartbeat_reply_to_a_previous_daemon_process_does_not_renew_the_lease(void **state)
{
    struct kit k;

    (void)state;
    start_isolated(&k);
    receive_answer(&k, (struct answer){.from = 2, .from_coordinator = true, .session = 6, .sent_ms = k.now});
    assert_int_equal(k.sh->pulse.held_ms, 0);
    kit_close(&k);
}

static void lease_renewal_needs_replies_from_a_majority_with_the_same_member_list(void **state)
{
    struct answer answer = {.from = 2};
    uint64_t hash;
    struct kit k;

    (void)state;
    start_isolated(&k);
    hash = own_member_list_hash(&k);
    answer.session = k.sh->base.cfg.session;
    answer.sent_ms = k.now;
    answer.member_list_hash = hash;
    receive_answer(&k, answer);
    answer.from = 3;
    answer.member_list_hash = hash + 1;
    receive_answer(&k, answer);
    assert_int_equal(k.sh->pulse.held_ms, 0);
    answer.member_list_hash = hash;
    receive_answer(&k, answer);
    assert_int_equal(k.sh->pulse.held_ms, answer.sent_ms);
    kit_close(&k);
}

/* ---- K6 ---- */

static void receive_heartbeats(struct kit *k)
{
    for (uint32_t from = 2; from <= 3; from++) {
        struct buf b = BUF_INIT;

        pulse_write_header(&b, 70 + from, 500, false, 0);
        shell_message(k->sh, from, b.data, b.len);
        buf_fini(&b);
    }
    kit_pass(k, 2 * PULSE_MS);
}

static void a_node_does_not_answer_heartbeats_from_peers_that_are_declared_lost(void **state)
{
    static const struct {
        struct event entry;
        bool answers_2, answers_3;
    } cases[] = {
        {{.kind = EV_DEADLINE, .num = DL_VM, .id = 3}, true, true},
        {{.kind = EV_DEADLINE, .num = DL_GRACE, .id = 3}, true, false},
        {{.kind = EV_OP_BEGIN, .num = OP_FENCE, .node = 3}, true, false},
        {{.kind = EV_QUORUM_FORCED}, false, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct kit k;

        start_isolated(&k);
        store_entry(&k, &cases[i].entry);
        receive_heartbeats(&k);
        assert_int_equal(k.sh->pulse.answered[2].sent_ms != 0, cases[i].answers_2);
        assert_int_equal(k.sh->pulse.answered[3].sent_ms != 0, cases[i].answers_3);
        kit_close(&k);
    }
}

/* W1: the snapshot has replaced the entry that declared the peer lost, but not yet the state. */
static void a_node_answers_no_heartbeats_while_it_writes_a_received_snapshot(void **state)
{
    struct kit k;
    struct journal *j;

    (void)state;
    start_isolated(&k);
    store_entry(&k, &(struct event){.kind = EV_NODE_LOST, .node = 3, .num = 1});
    j = k.sh->replica.j;
    j->snapshot.index = jlog_last(&j->log) + 10;
    jlog_reset(&j->log, j->snapshot.index, 1, j->snapshot.chain);
    receive_heartbeats(&k);
    assert_int_equal(k.sh->pulse.answered[3].sent_ms, 0);
    kit_close(&k);
}

/* Returns the note that this node would write to a witness. */
static struct journal_witness_note own_note(struct kit *k)
{
    k->sh->replica.st->witness.index = 1;
    k->sh->witness_pulse.write_ms = 0;
    witness_pulse_exchange_notes(&k->sh->witness_pulse);
    k->sh->replica.st->witness.index = 0;
    return k->sh->replica.j->wit.note;
}

/* A stale witness can keep returning a header that the node's previous daemon wrote. */
static void an_old_heartbeat_on_the_witness_disk_does_not_replace_a_newer_network_one(void **state)
{
    struct buf note = BUF_INIT;
    struct wit_head *header;
    struct kit k;

    (void)state;
    start_isolated(&k);
    receive_heartbeats(&k);
    k.sh->presence.peer[2].heard_ms = k.sh->base.now;
    buf_u8(&note, 0);
    pulse_write_header(&note, 62, 900, false, 0);
    k.sh->replica.j->wit.peer = calloc(WIT_NODES + 1, sizeof(struct wit_peer));
    header = &k.sh->replica.j->wit.peer[2].head;
    *header = (struct wit_head){.node = 2, .beat = 1, .note.len = note.len};
    memcpy(header->note.data, note.data, note.len);
    (void)own_note(&k);
    assert_int_equal(k.sh->pulse.heard[2].session, 72);

    kit_pass(&k, 1000); /* corosync delivers nothing more, so the note may be from a newer daemon */
    header->beat++;
    (void)own_note(&k);
    assert_int_equal(k.sh->pulse.heard[2].session, 62);
    buf_fini(&note);
    kit_close(&k);
}

/* Its journal might have been restored from a backup. */
static void a_rebooted_node_writes_no_heartbeat_replies_to_disk_until_it_has_rejoined(void **state)
{
    const size_t answer_len = sizeof(uint32_t) + 2 * sizeof(uint64_t);
    struct kit k;
    struct state *st = start_isolated(&k);
    size_t joined_len;

    (void)state;
    receive_heartbeats(&k);
    joined_len = own_note(&k).len;
    (void)snprintf(st->node[1].boot, sizeof st->node[1].boot, "earlier");
    assert_int_equal(own_note(&k).len, joined_len - 2 * answer_len);
    kit_close(&k);
}

static void record_feed_deadline(void *ctx, uint64_t until_ms, uint64_t span_ms)
{
    (void)span_ms;
    *(uint64_t *)ctx = until_ms;
}

static void a_restarted_daemon_extends_the_watchdog_deadline_on_a_heartbeat_reply(void **state)
{
    uint64_t until_ms = 0, sent_ms;
    struct kit k;

    (void)state;
    start_isolated(&k);
    k.sh->base.p.watchdog = (struct watchdog_port){.ctx = &until_ms,
                                                   .lease = record_feed_deadline,
                                                   .held_ms = k.now + 5000,
                                                   .span_ms = 20000,
                                                   .timeout_ms = 10000,
                                                   .trusted = true};
    kit_pass(&k, 100);
    assert_int_equal(until_ms, k.sh->base.p.watchdog.held_ms);
    sent_ms = k.now;
    receive_answer(&k, (struct answer){2, true, 0, k.sh->base.cfg.session, sent_ms});
    kit_pass(&k, 100);
    assert_int_equal(until_ms, sent_ms + 20000);
    kit_close(&k);
}

/* ---- K8 ---- */

/* Lets these nodes be present for some time. Returns the nodes that would then get rejoin_grace_ms. */
static node_set stragglers_after(struct kit *k, node_set present, unsigned ms)
{
    shell_view(k->sh, present, present, __builtin_popcountll(present) > 1, k->now);
    kit_pass(k, ms);
    return k->sh->presence.world.straggling & 7;
}

static void after_an_outage_a_node_counts_as_rejoined_after_30_s_of_connection(void **state)
{
    struct kit k;

    (void)state;
    start_isolated(&k);
    assert_int_equal(stragglers_after(&k, 7, 1000), 0);
    assert_int_equal(stragglers_after(&k, 1, 10000), 0);
    assert_int_equal(stragglers_after(&k, 3, 1000), 7); /* the first majority might dissolve again */
    assert_int_equal(stragglers_after(&k, 3, 30000), NODE_BIT(3));
    assert_int_equal(stragglers_after(&k, 7, 10000), NODE_BIT(3));
    assert_int_equal(stragglers_after(&k, 3, 1000), NODE_BIT(3));
    assert_int_equal(stragglers_after(&k, 7, 31000), 0);
    kit_close(&k);
}

/* ---- K9 ---- */

static void a_node_with_a_failed_volume_marks_itself_as_degraded_on_the_witness_disk(void **state)
{
    struct kit k;

    (void)state;
    add_volume(start_isolated(&k));
    assert_int_equal(own_note(&k).data[0], 0);
    kit_end(&k, next_volume_check(&k), 1, "");
    kit_end(&k, kit_find(&k, "monitor"), 1, "");
    assert_int_equal(own_note(&k).data[0], NOTE_DEGRADED);
    kit_close(&k);
}

static void a_node_says_on_the_witness_that_its_host_has_rebooted(void **state)
{
    struct kit k;
    struct state *st = start_isolated(&k);

    (void)state;
    assert_int_equal(own_note(&k).data[0], 0); /* only its daemon is new */
    (void)snprintf(st->node[1].boot, sizeof st->node[1].boot, "earlier");
    assert_int_equal(own_note(&k).data[0], NOTE_REBOOTED);
    kit_close(&k);
}

/* ---- a slow witness ---- */

static void a_newly_elected_coordinator_does_not_renew_its_lease_if_it_was_declared_lost(void **state)
{
    (void)state;
    for (uint32_t lost = 1; lost <= 2; lost++) {
        struct kit k;

        kit_open(&k);
        k.sh->replica.j->opened = false;
        k.sh->pulse.wanted = true;
        store_entry(&k, &(struct event){.kind = EV_NODE_LOST, .node = lost, .num = 1});
        pulse_send_heartbeat_if_due(&k.sh->pulse);
        assert_int_equal(k.sh->pulse.held_ms != 0, lost != 1);
        kit_close(&k);
    }
}

/* ---- daemon restarts and disk fences (S2, D7) ---- */

static void add_disk_fence(struct state *st)
{
    struct fence_device *san = malloc(sizeof *san);

    *san = (struct fence_device){.name = "san", .agent = "fence_scsi", .nodes = NODE_BIT(1)};
    assert_int_equal(state_add_fence(st, san), 0);
}

static void record_contact(void *ctx, struct last_contact contact)
{
    *(struct last_contact *)ctx = contact;
}

/* no_quorum_timeout_ms is 30 s: guests are shut down after 15 s, and killed after 25.5 s. */
static void a_restarted_daemon_resumes_the_countdown_to_stop_vms_after_quorum_loss(void **state)
{
    static const struct {
        bool has_disk_fence;
        unsigned ran_ms, down_ms; /* the previous daemon's time without contact, and the time after its end */
        unsigned stops_after_ms;
    } cases[] = {
        {false, 10000, 0, 5000}, {false, 0, 20000, 15000},  {true, 10000, 0, 5000},
        {true, 0, 20000, 5500},  {true, 24000, 1000, 2500}, {true, 0, 600000, 15000},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct last_contact saved = {0};
        struct kit k;
        struct state *st = start_isolated(&k);

        st->opt.no_quorum = NO_QUORUM_STOP;
        if (cases[i].has_disk_fence) {
            add_disk_fence(st);
        }
        k.sh->base.p.contact = (struct contact_port){&saved, record_contact, {k.now, cases[i].ran_ms}};
        k.now += cases[i].ran_ms + cases[i].down_ms;
        k.sh->lease.started_ms = k.sh->lease.looked_ms = k.now;
        kit_pass(&k, cases[i].stops_after_ms - 50);
        assert_false(self_stop_is_stopping_vms(&k.sh->self_stop));
        kit_pass(&k, 50);
        assert_true(self_stop_is_stopping_vms(&k.sh->self_stop));
        assert_int_equal(saved.at_ms, k.sh->base.p.contact.inherited.at_ms);
        assert_in_range(cases[i].ran_ms + cases[i].stops_after_ms - saved.waited_ms, 0, 250);
        kit_close(&k);
    }
}

/* After `node fence`, the node still takes part in the term while the timer for its VMs runs. */
static void with_scsi_fencing_quorum_does_not_renew_the_lease_of_an_unclean_node(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    add_disk_fence(k.sh->replica.st);
    kit_pass(&k, 20000);
    assert_false(lease_is_expired(&k.sh->lease));
    k.sh->replica.st->node[1].state = NODE_UNCLEAN;
    k.sh->replica.st->node[1].outcast = true; /* so that it cannot rejoin */
    kit_pass(&k, 17000);
    assert_true(journal_is_open(k.sh->replica.j));
    assert_true(lease_is_expired(&k.sh->lease));
    kit_close(&k);
}

static void with_scsi_fencing_a_lease_expires_if_a_live_coordinator_ignores_the_heartbeats(void **state)
{
    (void)state;
    for (int has_coordinator = 0; has_coordinator <= 1; has_coordinator++) {
        struct kit k;

        add_disk_fence(start_isolated(&k));
        shell_view(k.sh, 3, 7, true, 3);
        for (int i = 0; i < 40; i++) {
            receive_answer(
                &k, (struct answer){.from = 2, .from_coordinator = has_coordinator}); /* to no heartbeat */
            kit_pass(&k, PULSE_MS);
        }
        assert_int_equal(lease_is_expired(&k.sh->lease), has_coordinator);
        kit_close(&k);
    }
}

/* ---- the alert ---- */

static void a_loss_of_quorum_is_reported_once_and_a_failed_delivery_is_retried(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_int_equal(kit_command(&k, EV_CMD_ALERT_ADD, "ops", NULL, "program", "/bin/tell", NULL), 0);
    assert_int_equal(
        kit_command(&k, EV_CMD_ALERT_ADD, "vms", NULL, "program", "/bin/tell", "kind", "vm", NULL), 0);
    shell_view(k.sh, 1, 1, false, 2);
    kit_pass(&k, 3000);
    assert_null(kit_find(&k, "alert")); /* it might be an ordinary change of the membership */
    for (int code = 1; code >= 0; code--) {
        kit_pass(&k, 4000);
        r = kit_find(&k, "alert");
        assert_non_null(r);
        assert_string_equal(event_get(&r->param, "CLUSTERD_ALERT"), "ops");
        assert_string_equal(event_get(&r->param, "CLUSTERD_CLASS"), "quorum");
        assert_string_equal(event_get(&r->param, "CLUSTERD_SEVERITY"), "problem");
        kit_end(&k, r, code, "");
        assert_null(kit_find(&k, "alert"));
    }
    kit_pass(&k, 120000);
    assert_null(kit_find(&k, "alert"));
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(running_vms_without_quorum_is_the_default),
        cmocka_unit_test(a_node_is_assumed_to_use_the_old_quorum_loss_timeout_until_it_acks_the_new),
        cmocka_unit_test(a_node_with_scsi_fencing_stops_its_vms_on_quorum_loss_despite_policy_keep),
        cmocka_unit_test(a_node_running_vms_without_quorum_writes_a_heartbeat_file_to_storage),
        cmocka_unit_test(the_heartbeat_file_names_the_hosts_that_were_declared_down),
        cmocka_unit_test(an_isolated_node_kills_its_vms_as_soon_as_it_reads_it_was_declared_down),
        cmocka_unit_test(a_node_keeps_its_vms_if_the_notice_that_declares_it_down_may_be_stale),
        cmocka_unit_test(a_replayed_heartbeat_reply_does_not_extend_the_lease_of_a_node),
        cmocka_unit_test(a_heartbeat_reply_to_a_previous_daemon_process_does_not_renew_the_lease),
        cmocka_unit_test(lease_renewal_needs_replies_from_a_majority_with_the_same_member_list),
        cmocka_unit_test(a_node_does_not_answer_heartbeats_from_peers_that_are_declared_lost),
        cmocka_unit_test(a_node_answers_no_heartbeats_while_it_writes_a_received_snapshot),
        cmocka_unit_test(an_old_heartbeat_on_the_witness_disk_does_not_replace_a_newer_network_one),
        cmocka_unit_test(a_rebooted_node_writes_no_heartbeat_replies_to_disk_until_it_has_rejoined),
        cmocka_unit_test(a_restarted_daemon_extends_the_watchdog_deadline_on_a_heartbeat_reply),
        cmocka_unit_test(after_an_outage_a_node_counts_as_rejoined_after_30_s_of_connection),
        cmocka_unit_test(a_node_with_a_failed_volume_marks_itself_as_degraded_on_the_witness_disk),
        cmocka_unit_test(a_node_says_on_the_witness_that_its_host_has_rebooted),
        cmocka_unit_test(a_newly_elected_coordinator_does_not_renew_its_lease_if_it_was_declared_lost),
        cmocka_unit_test(a_restarted_daemon_resumes_the_countdown_to_stop_vms_after_quorum_loss),
        cmocka_unit_test(with_scsi_fencing_quorum_does_not_renew_the_lease_of_an_unclean_node),
        cmocka_unit_test(with_scsi_fencing_a_lease_expires_if_a_live_coordinator_ignores_the_heartbeats),
        cmocka_unit_test(a_loss_of_quorum_is_reported_once_and_a_failed_delivery_is_retried),
    };

    return cmocka_run_group_tests_name("shell keep", tests, NULL, NULL);
}
