/* The shell at its seams: what it parses, answers and proposes, alone in its cluster. How it lives with
 * faults is the simulator's. */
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
#include "shell/vm/stalls.h"
#include "core/guest/boot.h"
#include "tests/unit/shell_kit.h"

/* ----------------------------------------------------------------------------------------------- inventory
 */

static void inventory_states(void **state)
{
    static const struct {
        const char *word, *lock;
        enum obs_state obs;
    } rows[] = {{"running", "free", OBS_RUNNING},   {"paused", "free", OBS_PAUSED},
                {"incoming", "free", OBS_INCOMING}, {"absent", "free", OBS_ABSENT},
                {"unknown", "free", OBS_UNKNOWN},   {"starting", "free", OBS_UNKNOWN},
                {"stopping", "free", OBS_UNKNOWN},  {"saving", "free", OBS_UNKNOWN},
                {"crashed", "free", OBS_PAUSED},    {"running", "held", OBS_UNKNOWN},
                {"absent", "held", OBS_UNKNOWN}};
    char text[256];
    struct listing inv;

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        snprintf(text, sizeof text, "libvirt: ok\nvm " UUID " %s a%%20b pid=-1 lock=%s\nend 1\n",
                 rows[i].word, rows[i].lock);
        assert_int_equal(listing_parse(text, &inv, NULL), 0);
        assert_true(inv.reachable);
        assert_int_equal(listing_obs(&inv, UUID), rows[i].obs);
        assert_int_equal(listing_obs(&inv, "00000000-0000-4000-8000-000000000002"), OBS_ABSENT);
        listing_fini(&inv);
    }
}

static void inventory_refuses(void **state)
{
    static const char *const bad[] = {
        "",
        "end 0\n",
        "libvirt: ok\n",
        "libvirt: ok\nend 0",
        "libvirt: ok\nend 1\n",
        "libvirt: ok\nend 0\nend 0\n",
        "libvirt: maybe\nend 0\n",
        "libvirt: ok\nvm " UUID " running web pid=12 lock=free\n",
        "libvirt: ok\nvm " UUID " runs web pid=12 lock=free\nend 1\n",
        "libvirt: ok\nvm " UUID " running web pid=x lock=free\nend 1\n",
        "libvirt: ok\nvm " UUID " running web pid=12 lock=open\nend 1\n",
        "libvirt: ok\nvm " UUID " running web pid=12 lock=free more\nend 1\n",
        "libvirt: ok\nvm " UUID " running web pid=12 lock=free marked more\nend 1\n",
        "libvirt: ok\nvm " UUID " running web pid=12 lock=free rev=x\nend 1\n",
        "libvirt: ok\nvm " UUID " running web pid=12 lock=free rev=11112222333344445\nend 1\n",
        "libvirt: ok\nvm " UUID " running pid=12 lock=free\nend 1\n",
        "libvirt: ok\nvm 0000000-00000-4000-8000-000000000001 running web pid=12 lock=free\nend 1\n",
        "libvirt: ok\nvm " UUID " running web pid=12 lock=free\nvm " UUID
        " absent web pid=0 lock=free\nend 2\n",
        "libvirt: ok\nnoise\nend 0\n",
    };
    struct listing inv;

    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_int_equal(listing_parse(bad[i], &inv, NULL), RC_BAD_INPUT);
        assert_null(inv.vm);
    }
    assert_int_equal(listing_parse("libvirt: unreachable\nend 0\n", &inv, NULL), 0);
    assert_false(inv.reachable);
}

/* ------------------------------------------------------------------------------------------------ commands
 */

static void the_journal_has_its_timings(void **state)
{
    const struct journal_config *c;
    struct kit k;

    (void)state;
    kit_start(&k);
    c = &k.sh->replica.j->config;
    assert_true(c->election_ms == 500 && c->heartbeat_ms == 90 && c->commit_ms == 1900);
    kit_close(&k);
}

static void without_quorum_a_command_is_refused_with_the_reason(void **state)
{
    struct kit k;

    (void)state;
    kit_start(&k);
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "no_quorum", "stop", NULL), RC_NO_QUORUM);
    assert_non_null(strstr(k.answer_err.msg, "no quorum: "));
    kit_close(&k);
    kit_open(&k);
    shell_view(k.sh, 1, 1, false, 2);
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "no_quorum", "stop", NULL), RC_NO_QUORUM);
    kit_close(&k);
}

static void a_command_is_answered_by_its_own_entry(void **state)
{
    static char text[EVENT_TEXT_MAX];
    struct kit k;

    (void)state;
    memset(text, 'x', sizeof text - 1);
    kit_open(&k);
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "starts_per_node", "9", NULL), 0);
    assert_int_equal(shell_state(k.sh)->opt.starts_per_node, 9);
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "nonsense", "9", NULL), RC_USAGE);
    assert_non_null(strstr(k.answer_err.msg, "nonsense"));
    assert_int_equal(kit_command(&k, EV_CMD_VM_START, "web", NULL, NULL), RC_NOT_FOUND);
    /* Not a command: facts are not for operators to state. */
    assert_int_equal(kit_command(&k, EV_NODE_LEFT, "", NULL, NULL), RC_USAGE);
    assert_int_equal(kit_command(&k, EV_CMD_VM_ADD, "web", text, "a", text + sizeof text - 4000, "b",
                                 text + sizeof text - 4000, "c", text + sizeof text - 4000, "d",
                                 text + sizeof text - 4000, NULL),
                     RC_BAD_INPUT);
    assert_non_null(strstr(k.answer_err.msg, "too long"));
    kit_close(&k);
}

/* ------------------------------------------------------------------------------------- quorum, and the end
 */

static void without_quorum_its_vms_end_in_time(void **state)
{
    struct kit k;
    struct kit_run *r;

    (void)state;
    kit_add_vm(&k);
    kit_end(&k, kit_find(&k, "start"), 0, "state: running\n");
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "no_quorum", "stop", "no_quorum_timeout_ms",
                                 "10000", NULL),
                     0);
    shell_view(k.sh, 1, 1, false, 2);
    for (unsigned i = 0; i < 48 && kit_find(&k, "inventory") != NULL; i++) {
        kit_end(&k, kit_find(&k, "inventory"), 0, RUNS);
    }
    kit_pass(&k, 4700);
    assert_null(kit_find(&k, "stop"));
    kit_pass(&k, 500); /* at one half */
    kit_end(&k, kit_find(&k, "inventory"), 0, RUNS);
    r = kit_find(&k, "stop");
    assert_null(event_get(&r->param, "force"));
    assert_in_range(r->timeout_ms, 4200, 4500); /* of which the guest has most */
    kit_pass(&k, 3700);                         /* at 0.85 nobody is waited for */
    assert_true(r->cancelled);
    r->over = true;
    assert_string_equal(event_get(&kit_find(&k, "stop")->param, "force"), "1");
    kit_close(&k);
}

/* S2: the journal is gone, and with it the state; what runs here still ends, within the time that was last
 * agreed. */
static void without_a_journal_its_vms_end_as_well(void **state)
{
    struct kit k;
    struct state *empty;

    (void)state;
    kit_add_vm(&k);
    kit_end(&k, kit_find(&k, "start"), 0, "state: running\n");
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "no_quorum", "stop", "no_quorum_timeout_ms",
                                 "10000", NULL),
                     0);
    k.fsync_fails = true;
    (void)kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "starts_per_node", "9", NULL);
    assert_int_equal(k.set_asides, 1);
    shell_view(k.sh, 1, 1, false, 2);
    empty = state_new(); /* as when it is taken in again by a coordinator that it then loses */
    assert_non_null(empty);
    local_state_keep_old_if_newer(&k.sh->replica, k.sh->replica.st, empty);
    k.sh->replica.st = empty;
    for (unsigned i = 0; i < 48 && kit_find(&k, "inventory") != NULL; i++) {
        kit_end(&k, kit_find(&k, "inventory"), 0, RUNS);
    }
    kit_pass(&k, 4600);
    assert_null(kit_find(&k, "stop"));
    kit_pass(&k, 600);
    kit_end(&k, kit_find(&k, "inventory"), 0, RUNS);
    assert_non_null(kit_find(&k, "stop"));
    kit_close(&k);
}

/* S2: its state has caught up, and the time was made shorter meanwhile: the others wait no longer than that
 * before they start its VMs. */
static void a_state_that_has_caught_up_says_when_vms_end(void **state)
{
    struct state *fresh;
    struct kit k;

    (void)state;
    kit_open(&k);
    shell_view(k.sh, 1, 1, false, 2);
    fresh = state_new();
    assert_non_null(fresh);
    local_state_keep_old_if_newer(&k.sh->replica, k.sh->replica.st, fresh);
    k.sh->replica.st = fresh;
    kit_pass(&k, 100);
    assert_ptr_not_equal(local_state_last_known(&k.sh->replica), fresh);
    fresh->index = local_state_last_known(&k.sh->replica)->index + 1;
    fresh->opt.no_quorum_timeout_ms = 10000;
    kit_pass(&k, 5500);
    assert_true(k.sh->self_stop.begun);
    kit_close(&k);
}

/* S2: and when the daemon has begun anew since, what bears the mark of its start does. */
static void after_a_new_beginning_marked_vms_end_as_well(void **state)
{
    static const char *const runs =
        "libvirt: ok\nvm " UUID " running web pid=12 lock=free marked\n"
        "vm 00000000-0000-4000-8000-000000000002 running byhand pid=13 lock=free\nend 2\n";
    struct kit k;
    struct kit_run *r;

    (void)state;
    kit_start(&k);
    shell_view(k.sh, 1, 1, false, 2);
    kit_pass(&k, 14900);
    assert_null(kit_find(&k, "inventory"));
    kit_pass(&k, 200); /* one half of the default */
    r = kit_find(&k, "inventory");
    assert_string_equal(event_get(&r->param, "marks"), "1");
    kit_end(&k, r, 0, runs);
    r = kit_find(&k, "stop");
    assert_string_equal(event_get(&r->param, "uuid"), UUID);
    r->over = true;
    assert_null(kit_find(&k, "stop"));
    kit_close(&k);
}

/* The audit trail is kept for as long, and as large, as the options say. */
static void the_history_is_trimmed_as_asked(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_int_equal(
        kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "history_max_days", "33", "history_max_mib", "44", NULL),
        0);
    k.sh->trail.trim_ms = 0;
    kit_pass(&k, 1000);
    assert_int_equal(k.trim_days, 33);
    assert_int_equal(k.trim_mib, 44);
    kit_close(&k);
}

/* For `status`: an audit trail that ends unnoticed is none. */
static void a_history_that_cannot_be_written_is_told(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_null(shell_trail_error(k.sh));
    k.trail_error = "No space left on device";
    assert_string_equal(shell_trail_error(k.sh), k.trail_error);
    kit_close(&k);
}

/* It is trimmed by some hundred rows at a time: with the usual pause between, a busy cluster's would outgrow
 * what the options say. */
static void a_long_history_is_trimmed_without_a_pause(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    k.trim_more = true;
    k.sh->trail.trim_ms = 0;
    kit_pass(&k, 100);
    assert_int_not_equal(k.trim_days, 0);
    k.trim_days = 0;
    kit_pass(&k, 1500);
    assert_int_not_equal(k.trim_days, 0);
    kit_close(&k);
}

/* An operator may ask any node how far an operation is. */
static void progress_is_told_to_all(void **state)
{
    struct buf word = BUF_INIT;
    uint64_t remaining, total, rate;
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    buf_u8(&word, SHELL_PROGRESS);
    buf_u8(&word, SHELL_MESSAGE_FORMAT);
    buf_u64(&word, k.answer_op);
    buf_u32(&word, 250000);
    shell_run_line(k.sh, kit_find(&k, "start")->id, "progress: 0.25");
    assert_non_null(memmem(k.sent.data, k.sent.len, word.data, word.len));
    assert_true(shell_progress(k.sh, k.answer_op) == 0.25);
    assert_false(shell_progress_bytes(k.sh, k.answer_op, &remaining, &total, &rate));
    buf_fini(&word);
    kit_close(&k);
}

/* … and how much it copies, at which rate: the mean of the last seconds. */
static void bytes_are_told_to_all(void **state)
{
    uint64_t remaining, total, rate, run;
    struct buf word = BUF_INIT;
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    run = kit_find(&k, "start")->id;
    shell_run_line(k.sh, run, "progress: 0.10 remaining=900 total=1000");
    assert_true(shell_progress_bytes(k.sh, k.answer_op, &remaining, &total, &rate));
    assert_int_equal(remaining, 900);
    assert_int_equal(total, 1000);
    assert_int_equal(rate, 0);
    buf_u8(&word, SHELL_BYTES);
    buf_u8(&word, SHELL_MESSAGE_FORMAT);
    buf_u64(&word, k.answer_op);
    buf_u64(&word, 900);
    buf_u64(&word, 1000);
    assert_non_null(memmem(k.sent.data, k.sent.len, word.data, word.len));
    k.now += 1000;
    shell_run_line(k.sh, run, "progress: 0.20 remaining=800 total=1000");
    assert_true(shell_progress_bytes(k.sh, k.answer_op, &remaining, &total, &rate));
    assert_int_equal(rate, 100);
    k.now += 1000; /* the guest has written 300 more meanwhile */
    shell_run_line(k.sh, run, "progress: 0.30 remaining=800 total=1300");
    assert_true(shell_progress_bytes(k.sh, k.answer_op, &remaining, &total, &rate));
    assert_int_equal(rate, 200);
    shell_run_line(k.sh, run, "progress: 0.40 remaining=2000 total=1000");
    assert_true(shell_progress_bytes(k.sh, k.answer_op, &remaining, &total, &rate));
    assert_int_equal(remaining, 800);
    buf_fini(&word);
    kit_close(&k);
}

static void a_failed_fsync_sets_the_store_aside(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    k.fsync_fails = true;
    (void)kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "starts_per_node", "9", NULL);
    assert_int_equal(k.set_asides, 1);
    assert_int_equal(k.answer_rc, 1); /* not acknowledged */
    kit_pass(&k, 12000);
    assert_int_equal(k.answer_rc, RC_TIMED_OUT);
    kit_close(&k);
}

/* A write that is told as failed may have stored the snapshot with which a node begins anew: it is read
 * again, and the state is that one, although the one before had applied more (the simulator's seed 703650).
 */
static void a_snapshot_stored_by_a_failed_write_is_taken(void **state)
{
    struct journal_load stored = {.incarnation = 21,
                                  .cluster = {.lo = 12},
                                  .promise = {.term = 1},
                                  .commit = 2,
                                  .mark = {.incarnation = 21, .cluster = {.lo = 12}, .term = 1, .index = 2},
                                  .fresh = {.incarnation = 13, .cluster = {.lo = 14}}};
    struct buf blob = BUF_INIT;
    struct state *other;
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_true(k.sh->replica.applied > 2);
    other = state_new();
    assert_non_null(other);
    other->opt.starts_per_node = 17;
    state_encode(other, &blob);
    state_free(other);
    stored.snapshot = (struct journal_snapshot){
        .index = 2, .term = 1, .size = blob.len, .members = *journal_members(k.sh->replica.j)};
    stored.snapshot.members.v[0].incarnation = stored.incarnation;
    stored.prev.index = 2;
    stored.prev.term = 1;
    stored.blob = blob.data; /* the shell releases it */
    k.fsync_fails = true;
    (void)kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "starts_per_node", "9", NULL);
    assert_int_equal(k.set_asides, 1);
    assert_true(k.sh->replica.rebuild);
    k.reload = &stored;
    k.sh->persist.reload_ms = k.now; /* as JOURNAL_RELOAD asks for it */
    kit_pass(&k, 100);
    assert_false(k.sh->base.failed);
    assert_false(k.sh->replica.rebuild);
    assert_int_equal(k.sh->replica.applied, 2);
    assert_int_equal(k.sh->replica.st->opt.starts_per_node, 17);
    kit_close(&k);
}

/* A4 */
static void the_store_is_set_aside_after_a_failed_snapshot_fsync(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    k.fsync_fails = true;
    persist_take_snapshot(&k.sh->persist, false);
    assert_false(k.fsync_fails);
    (void)kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "starts_per_node", "9", NULL);
    assert_int_equal(k.set_asides, 1);
    kit_close(&k);
}

/* ------------------------------------------------------------------------------------------- feature level
 */

/* A13: a new cluster rises to the level of its build. */
static void the_level_rises_with_the_builds(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_int_equal(shell_state(k.sh)->level, FEATURE_LEVEL);
    assert_int_equal(kit_command(&k, EV_CMD_DISARM, "", NULL, NULL), 0);
    kit_close(&k);
    assert_int_equal(kit_start_as(&k, OLDEST_LEVEL, NULL, NULL), 0);
    kit_settle(&k);
    assert_int_equal(shell_state(k.sh)->level, OLDEST_LEVEL);
    kit_close(&k);
}

/* A13: the cluster was created without a host that is out of order. Whoever never comes keeps no new feature
 * from the others. */
static void the_level_rises_without_who_never_came(void **state)
{
    struct journal_load l = kit_stored(2, 1);
    struct kit k;

    (void)state;
    l.snapshot.members.v[1] = (struct journal_member){2, 0, 0, JOURNAL_NODE, false};
    assert_int_equal(kit_start_as(&k, 0, &l, NULL), 0);
    kit_settle(&k);
    assert_int_equal(shell_state(k.sh)->level, FEATURE_LEVEL);
    kit_close(&k);
}

/* A13: a build that knows less than the cluster has stops, says so, and touches nothing. */
static void an_older_build_stops_at_a_newer_entry(void **state)
{
    struct event e;
    struct kit k;
    uint64_t index;

    (void)state;
    assert_int_equal(kit_start_as(&k, OLDEST_LEVEL, NULL, NULL), 0);
    kit_settle(&k);
    event_init(&e, EV_LEVEL);
    e.origin = 1;
    e.num = FEATURE_LEVEL;
    assert_int_equal(driver_propose_event(&k.sh->driver, &e, &index), 0);
    kit_pass(&k, 100);
    assert_true(shell_may_exit(k.sh));
    assert_true(shell_outdated(k.sh));
    assert_int_equal(shell_state(k.sh)->level, OLDEST_LEVEL);
    assert_int_equal(shell_state(k.sh)->index, index - 1);
    assert_int_equal(k.set_asides, 0);
    kit_close(&k);
}

/* A13: it hears only that there is something newer. The operator is told where to install it, once. */
static void newer_messages_are_told(void **state)
{
    static const uint8_t word[] = {SHELL_AILS, SHELL_MESSAGE_FORMAT + 1, 1, 2, 3};
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_int_equal(k.alarms, 0);
    for (int i = 0; i < 3; i++) {
        shell_message(k.sh, 2, word, sizeof word);
        shell_tick(k.sh);
        assert_int_equal(k.alarms, 1);
    }
    assert_non_null(strstr(k.alarm, "node 2 because it runs a newer clusterd"));
    assert_int_equal(k.sh->dropped, 0);
    kit_close(&k);
}

/* The same at its start: what is stored is a snapshot of a later level, or has an entry of a newer format. */
static void an_older_build_does_not_start_on_a_newer_store(void **state)
{
    (void)state;
    for (int newer_entry = 0; newer_entry < 2; newer_entry++) {
        struct journal_load l = kit_stored(1, FEATURE_LEVEL);
        struct err err = ERR_INIT;
        struct kit k;

        if (newer_entry) {
            l.entries = calloc(1, sizeof *l.entries);
            l.entries[0] = (struct journal_entry){.term = 1, .index = 2, .format = JOURNAL_FORMAT + 1};
            l.n_entries = 1;
        }
        assert_int_equal(kit_start_as(&k, newer_entry ? 0 : OLDEST_LEVEL, &l, &err), RC_REFUSED);
        assert_non_null(strstr(err.hint, "upgrade clusterd on this node"));
        assert_int_equal(k.set_asides, 0);
    }
}

/* Each try is an entry, on every disk: what the state refuses is tried ever less, until something else
 * happens. */
static void what_is_refused_for_ever_is_tried_ever_less(void **state)
{
    unsigned before;
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    kit_end(&k, kit_find(&k, "start"), 0, "state: running\n");
    /* No operation has this number: another one is decided, and refused. */
    state_vm(shell_state(k.sh), "web")->op = 1;
    before = k.rows;
    kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING);
    shell_look(k.sh);
    kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING);
    kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING); /* how it has ended is not known */
    kit_pass(&k, 60000);
    assert_in_range(k.rows - before, 10, 30); /* two a try; five tries a second would make 600 */
    kit_close(&k);
}

/* The looks at a guest that go by until it counts as one that hangs; each time it says this. */
static unsigned looks_until_it_hangs(struct kit *k, const char *output, unsigned most)
{
    const struct vm *vm = state_vm(shell_state(k->sh), "web");
    unsigned looks = 0;

    while (vm->guest != GUEST_HANGS && looks < most) {
        kit_pass(k, 31000);
        kit_end(k, kit_find(k, "guests"), 0, output);
        looks++;
    }
    return looks;
}

static void a_guest_hangs_only_after_several_silent_looks(void **state)
{
    const struct vm *vm;
    struct kit k;
    char *xml;

    (void)state;
    kit_add_vm(&k);
    xml = state_vm(shell_state(k.sh), "web")->xml;
    state_vm(shell_state(k.sh), "web")->xml =
        strdup("<domain><target name='org.qemu.guest_agent.0'/></domain>");
    free(xml);
    kit_end(&k, kit_find(&k, "start"), 0, "state: running\n");
    kit_pass(&k, 2500);
    kit_end(&k, kit_find(&k, "guests"), 0, "guest " UUID " silent 5 0 7\n");
    vm = state_vm(shell_state(k.sh), "web");
    assert_int_equal(vm->guest, GUEST_UNKNOWN);
    assert_int_equal(looks_until_it_hangs(&k, "guest " UUID " silent 5 0 7\n", 8),
                     8); /* it has never answered */
    kit_pass(&k, 31000);
    kit_end(&k, kit_find(&k, "guests"), 0, "guest " UUID " answers 0 0 0\n");
    assert_int_equal(vm->guest, GUEST_ANSWERS);
    assert_in_range(looks_until_it_hangs(&k, "guest " UUID " silent 6 0 7\n", 8), 5, 6);
    kit_pass(&k, 31000);
    kit_end(&k, kit_find(&k, "guests"), 0, "guest " UUID " silent 6 100 7\n"); /* its kernel answers pings */
    assert_int_equal(vm->guest, GUEST_HANGS);
    kit_pass(&k, 31000);
    kit_end(&k, kit_find(&k, "guests"), 0, "guest " UUID " silent 9 100 7\n"); /* it has written something */
    assert_int_equal(vm->guest, GUEST_UNKNOWN);
    assert_in_range(looks_until_it_hangs(&k, "guest " UUID " silent 9 100 7\n", 8), 4, 6);
    kit_pass(&k, 31000);
    kit_end(&k, kit_find(&k, "guests"), 0, "guest " UUID " silent 9 900 7\n"); /* it sends more than that */
    assert_int_equal(vm->guest, GUEST_UNKNOWN);
    kit_close(&k);
}

static void answer_guest_checks(struct kit *k, unsigned minutes, const char *output)
{
    for (unsigned i = 0; i < 2 * minutes; i++) {
        kit_pass(k, 30000);
        kit_end(k, kit_find(k, "inventory"), 0, RUNS);
        kit_end(k, kit_find(k, "monitor"), 0, "size_bytes: 10\nfree_bytes: 5\n");
        kit_end(k, kit_find(k, "guests"), 0, output);
    }
}

/* Starts the VM "web", whose guest agent has answered in an earlier run. */
static const struct vm *start_vm_that_had_an_agent(struct kit *k, const char *xml)
{
    struct vm *vm;

    kit_add_vm(k);
    vm = state_vm(shell_state(k->sh), "web");
    free(vm->xml);
    vm->xml = strdup(xml);
    vm->has_agent = true;
    kit_end(k, kit_find(k, "start"), 0, "state: running\n");
    return vm;
}

static void a_removed_guest_agent_is_no_longer_awaited(void **state)
{
    const struct vm *vm;
    struct kit k;

    (void)state;
    vm = start_vm_that_had_an_agent(&k, "<domain/>");
    kit_pass(&k, 2500);
    assert_true(vm_is_ready(shell_state(k.sh), vm));
    kit_close(&k);

    vm = start_vm_that_had_an_agent(&k, "<domain><target name='org.qemu.guest_agent.0'/></domain>");
    answer_guest_checks(&k, 12, "guest " UUID " closed 5 3 0\n");
    assert_false(vm_is_ready(shell_state(k.sh), vm)); /* it may hang in its boot */
    answer_guest_checks(&k, 1, "guest " UUID " closed 5 40 0\n");
    assert_true(vm_is_ready(shell_state(k.sh), vm));
    assert_int_equal(vm->check.boot.took_ms, 0);
    kit_close(&k);
}

/* The coordinator's clock is three hours behind when a drain is scheduled, and is then corrected. */
static void a_scheduled_operation_follows_the_wall_clock(void **state)
{
    const int64_t behind_ms = 3 * 3600000;
    struct event drain;
    uint64_t op;
    char at[32];
    struct kit k;

    (void)state;
    kit_open(&k);
    (void)snprintf(at, sizeof at, "%lld", (long long)k.now + behind_ms + 120000);
    event_init(&drain, EV_CMD_NODE_DRAIN);
    drain.node = 1;
    assert_int_equal(event_put(&drain, "at_ms", at), 0);
    shell_command(k.sh, 1, &drain);
    kit_pass(&k, 100);
    op = k.answer_op;
    k.wall_offset_ms = behind_ms;
    kit_pass(&k, 110000);
    assert_int_equal(shell_state(k.sh)->scheduled, 1);
    assert_int_equal(state_op(shell_state(k.sh), op)->tries, 0); /* reading the clock needs no event */
    kit_pass(&k, 11000);
    assert_int_equal(shell_state(k.sh)->scheduled, 0);
    assert_int_not_equal(state_node(shell_state(k.sh), 1)->mode, MODE_ACTIVE);
    kit_close(&k);
}

/* N4: the cluster was idle for most of the pause when its coordinator changes. */
static void a_pause_is_no_longer_than_asked_for(void **state)
{
    struct journal_event resign = {.type = JOURNAL_EV_RESIGN};
    uint64_t begun;
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_int_equal(kit_command(&k, EV_CMD_DISARM, "", NULL, "for_ms", "3600000", NULL), 0);
    begun = k.now;
    k.now += 50 * 60000;
    kit_pass(&k, 100);
    kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING);
    assert_int_equal(driver_feed(&k.sh->driver, &resign, NULL), 0);
    kit_pass(&k, 5000);
    kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING);
    k.now = begun + 59 * 60000;
    kit_pass(&k, 100);
    assert_int_not_equal(shell_state(k.sh)->disarm.index, 0);
    k.now = begun + 61 * 60000;
    kit_pass(&k, 2000); /* to it that was a hang: it listens first */
    assert_int_equal(shell_state(k.sh)->disarm.index, 0);
    kit_close(&k);
}

/* Records an inventory in which the VM's line ends with `words`, and updates the VM's condition. */
static enum vm_condition condition_at(struct stalls *stalls, struct vm *vm, const char *words,
                                      uint64_t now_ms)
{
    struct listing list;
    char text[200];

    (void)snprintf(text, sizeof text, "libvirt: ok\nvm %s running a pid=7 lock=free %s\nend 1\n", vm->uuid,
                   words);
    assert_int_equal(listing_parse(text, &list, NULL), 0);
    stalls_update(stalls, &list, now_ms);
    vm->condition = stalls_condition_of_vm(stalls, &list, vm, now_ms);
    listing_fini(&list);
    return vm->condition;
}

static void a_blocked_qemu_is_frozen_only_while_it_makes_no_progress(void **unused)
{
    struct vm vm = {.uuid = "0f0e0d0c-0b0a-0908-0706-050403020100"};
    struct stalls stalls = {0};

    (void)unused;
    assert_int_equal(condition_at(&stalls, &vm, "blocked=1", 0), CONDITION_NORMAL);
    assert_int_equal(condition_at(&stalls, &vm, "blocked=2", 40000), CONDITION_NORMAL);
    assert_int_equal(condition_at(&stalls, &vm, "blocked=2", 69000), CONDITION_NORMAL);
    assert_int_equal(condition_at(&stalls, &vm, "sleeping blocked=2", 70000), CONDITION_BLOCKED);
    stalls_fini(&stalls); /* the daemon restarts */
    assert_int_equal(condition_at(&stalls, &vm, "blocked=2", 71000), CONDITION_BLOCKED);
    assert_int_equal(condition_at(&stalls, &vm, "sleeping blocked=3", 72000), CONDITION_SLEEPING);
    assert_int_equal(condition_at(&stalls, &vm, "stopped", 73000), CONDITION_STOPPED);
    assert_int_equal(condition_at(&stalls, &vm, "", 74000), CONDITION_NORMAL);
    stalls_fini(&stalls);
}

/* A node that keeps its majority has not lost quorum, unless it waits for a coordinator far too long. */
static void a_wait_for_a_coordinator_is_no_loss_of_quorum(void **state)
{
    static const struct {
        unsigned ms;
        bool lost_majority, is_recorded;
    } outages[] = {{6600, false, false}, {6600, true, true}, {OUTAGE_ELECTION_MS, false, true}};
    struct kit k;

    (void)state;
    kit_open(&k);
    kit_pass(&k, OUTAGE_ELECTION_MS);
    for (size_t i = 0; i < sizeof outages / sizeof outages[0]; i++) {
        struct outage *o = &k.sh->outage;

        o->unreported = true;
        o->lost_majority = outages[i].lost_majority;
        o->began_ms = k.now - outages[i].ms;
        o->ended_ms = k.quorum_outages = 0;
        kit_pass(&k, 1000);
        assert_int_equal(k.quorum_outages, outages[i].is_recorded);
    }
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_wait_for_a_coordinator_is_no_loss_of_quorum),
        cmocka_unit_test(a_blocked_qemu_is_frozen_only_while_it_makes_no_progress),
        cmocka_unit_test(inventory_states),
        cmocka_unit_test(inventory_refuses),
        cmocka_unit_test(the_journal_has_its_timings),
        cmocka_unit_test(without_quorum_a_command_is_refused_with_the_reason),
        cmocka_unit_test(a_command_is_answered_by_its_own_entry),
        cmocka_unit_test(without_quorum_its_vms_end_in_time),
        cmocka_unit_test(without_a_journal_its_vms_end_as_well),
        cmocka_unit_test(a_state_that_has_caught_up_says_when_vms_end),
        cmocka_unit_test(after_a_new_beginning_marked_vms_end_as_well),
        cmocka_unit_test(the_history_is_trimmed_as_asked),
        cmocka_unit_test(a_long_history_is_trimmed_without_a_pause),
        cmocka_unit_test(a_history_that_cannot_be_written_is_told),
        cmocka_unit_test(progress_is_told_to_all),
        cmocka_unit_test(bytes_are_told_to_all),
        cmocka_unit_test(a_failed_fsync_sets_the_store_aside),
        cmocka_unit_test(a_snapshot_stored_by_a_failed_write_is_taken),
        cmocka_unit_test(the_store_is_set_aside_after_a_failed_snapshot_fsync),
        cmocka_unit_test(the_level_rises_with_the_builds),
        cmocka_unit_test(the_level_rises_without_who_never_came),
        cmocka_unit_test(newer_messages_are_told),
        cmocka_unit_test(an_older_build_stops_at_a_newer_entry),
        cmocka_unit_test(an_older_build_does_not_start_on_a_newer_store),
        cmocka_unit_test(what_is_refused_for_ever_is_tried_ever_less),
        cmocka_unit_test(a_guest_hangs_only_after_several_silent_looks),
        cmocka_unit_test(a_removed_guest_agent_is_no_longer_awaited),
        cmocka_unit_test(a_scheduled_operation_follows_the_wall_clock),
        cmocka_unit_test(a_pause_is_no_longer_than_asked_for),
    };

    return cmocka_run_group_tests_name("shell", tests, NULL, NULL);
}
