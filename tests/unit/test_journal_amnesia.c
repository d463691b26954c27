/* A10: a journal that was lost, or put back from an older copy, is another one. */
#include "tests/unit/journal_kit.h"

static void a10_the_vote_of_another_incarnation_does_not_count(void **unused)
{
    struct kit k;
    struct jmsg m;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_hello(&k, 2, 0, 0, 0);
    kit_hello(&k, 3, 0, 0, 0);
    assert_int_equal(k.j->role, JOURNAL_CANDIDATE);
    m = kit_from(&k, 2, JMSG_VOTE, 1, 1);
    m.vote.granted = true;
    m.vote.incarnation = 101;
    m.incarnation = 4242; /* node 2 has lost its journal, and its memory */
    kit_hear(&k, &m);
    assert_int_equal(k.j->role, JOURNAL_CANDIDATE);
    m.incarnation = 102;
    m.vote.incarnation = 4242; /* a vote for an older journal of ours */
    kit_hear(&k, &m);
    assert_int_equal(k.j->role, JOURNAL_CANDIDATE);
    kit_vote(&k, 2, 1, true);
    assert_int_equal(k.j->role, JOURNAL_LEADER);
    m = kit_acked(&k, 3, 1, 1);
    m.incarnation = 4243;
    kit_hear(&k, &m); /* nor does its acknowledgement */
    assert_int_equal(k.j->commit, 0);
    kit_end(&k);
}

static void a10_an_amnesiac_goes_out_by_one_change_and_in_by_another(void **unused)
{
    struct kit k;
    struct jmsg m;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_elect(&k, true);
    kit_ack(&k, 2, 1, 1);
    kit_hello_empty(&k, 3, 555);
    assert_int_equal(kit_member(&k, 3)->incarnation, 555);
    assert_int_equal(kit_member(&k, 3)->votes, 0);
    assert_int_equal(jvoters_majority(journal_members(k.j)), 2);
    assert_int_equal(jlog_last(&k.j->log), 2);
    kit_ack(&k, 2, 1, 2);
    assert_int_equal(k.j->commit, 2);
    kit_forget(&k);
    kit_hello_empty(&k, 3, 555); /* now it is fed: first the base */
    assert_true(kit_sent(&k, JMSG_SNAPSHOT, &m));
    assert_true(m.to == 3 && m.snapshot.incarnation == 555);
    m = kit_acked(&k, 3, 1, 1);
    m.incarnation = 555;
    kit_hear(&k, &m);
    kit_wait(&k, 100);
    assert_int_equal(kit_member(&k, 3)->votes, 0); /* it has not caught up */
    m.ack.index = m.ack.last = 2;
    m.ack.stamp = k.now;
    kit_hear(&k, &m);
    assert_int_equal(kit_member(&k, 3)->votes, 1);
    assert_int_equal(kit_member(&k, 3)->incarnation, 555);
    kit_end(&k);
}

/* Node 2 hears and stores nothing more. That node 3, without a vote, gets the state does not help. */
static void a8_nobody_waits_longer_for_who_has_no_vote(void **unused)
{
    struct kit k;
    struct jmsg m;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_elect(&k, true);
    kit_ack(&k, 2, 1, 1);
    kit_hello_empty(&k, 3, 555);
    kit_ack(&k, 2, 1, 2);
    kit_hello_empty(&k, 3, 555); /* now it is fed */
    assert_int_equal(kit_propose(&k, "a"), RC_OK);
    for (int i = 0; i < 19; i++) {
        kit_wait(&k, 100);
        kit_ack(&k, 2, 1, 2);
    }
    m = kit_acked(&k, 3, 1, 2);
    m.incarnation = 555;
    kit_hear(&k, &m);
    assert_true(journal_is_coordinator(k.j));
    kit_wait(&k, 200);
    assert_false(journal_is_coordinator(k.j));
    kit_end(&k);
}

static void a10_a_lost_journal_is_not_replaced_when_the_rest_could_not_go_on(void **unused)
{
    struct kit k;

    (void)unused;
    kit_begin(&k, 1, 4);
    kit_elect(&k, true);
    kit_wait(&k, 500);
    kit_ack(&k, 2, 1, 1);
    kit_hello_empty(&k, 3, 555); /* {1, 2, 4} needs two: fine */
    assert_int_equal(kit_member(&k, 3)->votes, 0);
    kit_ack(&k, 2, 1, 2);
    kit_wait(&k, 500);
    kit_hello_empty(&k, 4, 556); /* {1, 2} needs both, and node 2 was not heard for E ms */
    assert_int_equal(kit_member(&k, 4)->votes, 1);
    kit_end(&k);
}

static void a10_a_shortened_store_is_set_aside(void **unused)
{
    struct kit k;
    struct jlog l;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_log(&k, &l);
    kit_write(&l, 1, JOURNAL_OPEN, "2");
    kit_write(&l, 1, JOURNAL_DATA, "a");
    kit_follow(&k, 2, 1, &l, 2);
    kit_forget(&k);
    kit_restart_shortened(&k, 1, 1); /* an acknowledged entry is missing */
    assert_int_equal(k.said[JOURNAL_SET_ASIDE], 1);
    assert_int_equal(k.n_sent, 0); /* it has not said a word */
    kit_load_empty(&k, 999);
    assert_int_equal(k.j->role, JOURNAL_EMPTY);
    kit_end(&k);

    kit_begin(&k, 1, 3);
    kit_follow(&k, 2, 1, &l, 2);
    kit_hello(&k, 3, 7, 0, 0);       /* term 7 was promised … */
    kit_restart_shortened(&k, 2, 3); /* … and is forgotten */
    assert_int_equal(k.said[JOURNAL_SET_ASIDE], 1);
    jlog_fini(&l);
    kit_end(&k);
}

/* A4: an entry that is not what was chained, a snapshot of another history than the entries', or fewer
 * entries than were committed. */
static void a4_a_store_that_no_journal_has_written_is_set_aside(void **unused)
{
    struct journal_event ev = {.type = JOURNAL_EV_START};
    struct kit k;

    (void)unused;
    for (unsigned wrong = 0; wrong < 5; wrong++) {
        struct journal_load load = {.incarnation = 101, .promise.term = 1, .fresh = {5, {5, 5}}};
        struct jlog l;

        kit_begin(&k, 1, 3);
        kit_log(&k, &l);
        kit_write(&l, 1, JOURNAL_OPEN, "2");
        kit_write(&l, 1, JOURNAL_DATA, "a");
        load.cluster = k.j->cluster;
        load.mark = (struct journal_mark){101, k.j->cluster, 1, 2, {0}};
        load.snapshot = k.j->snapshot;
        load.snapshot.index = load.snapshot.term = 1;
        load.snapshot.chain = l.v[0].chain;
        load.prev.chain = l.prev_chain;
        load.entries = l.v;
        load.n_entries = l.n;
        l.v[1].kind = wrong == 1 ? JOURNAL_OPEN : JOURNAL_DATA;
        load.snapshot.chain.lo ^= wrong == 2;
        load.commit = wrong == 3 ? 3 : 2;
        load.snapshot.term += wrong == 4;
        assert_int_equal(journal_load(k.j, &load), RC_OK);
        assert_int_equal(kit_step(&k, &ev), RC_OK);
        assert_int_equal(k.said[JOURNAL_SET_ASIDE], wrong != 0);
        jlog_fini(&l);
        kit_end(&k);
    }
}

static void a4_a_store_with_an_index_or_term_out_of_range_is_set_aside(void **unused)
{
    static const struct {
        uint64_t index, term;
        unsigned set_aside;
    } row[] = {{7, 7, 0}, {UINT64_MAX, 7, 1}, {JOURNAL_TERM_MAX, 7, 1}, {7, UINT64_MAX, 1}};
    struct journal_event ev = {.type = JOURNAL_EV_START};
    struct kit k;

    (void)unused;
    for (size_t i = 0; i < sizeof row / sizeof row[0]; i++) {
        struct journal_load load = {.incarnation = 101, .promise.term = row[i].term, .fresh = {5, {5, 5}}};

        kit_begin(&k, 1, 3);
        load.cluster = k.j->cluster;
        load.mark = (struct journal_mark){101, k.j->cluster, 1, 2, {0}};
        load.snapshot = k.j->snapshot;
        load.prev.index = load.snapshot.index = load.commit = row[i].index;
        load.prev.term = load.snapshot.term = 1;
        load.prev.chain = load.snapshot.chain;
        assert_int_equal(journal_load(k.j, &load), RC_OK);
        assert_int_equal(kit_step(&k, &ev), RC_OK);
        assert_int_equal(k.said[JOURNAL_SET_ASIDE], row[i].set_aside);
        kit_end(&k);
    }
}

/* A4: a write has failed, and what is read again is an older image of the disk, mark and all. This very
 * session has acknowledged more. */
static void a10_a_session_remembers_what_it_has_acknowledged(void **unused)
{
    struct journal_event ev = {.type = JOURNAL_EV_START};
    struct kit k;
    struct jlog l;

    (void)unused;
    for (uint64_t last = 1; last <= 2; last++) {
        struct journal_load load = {.incarnation = 101, .promise.term = 1, .commit = 1, .fresh = {5, {5, 5}}};

        kit_begin(&k, 1, 3);
        kit_log(&k, &l);
        kit_write(&l, 1, JOURNAL_OPEN, "2");
        kit_write(&l, 1, JOURNAL_DATA, "a");
        kit_write(&l, 1, JOURNAL_DATA, "b");
        load.cluster = k.j->cluster;
        load.snapshot = k.j->snapshot;
        load.prev.chain = l.prev_chain;
        load.entries = l.v;
        load.n_entries = last;
        load.mark = (struct journal_mark){101, k.j->cluster, 1, last, {0}};
        kit_append(&k, 2, 1, &l, 0, 2, 1);
        k.hold = true;
        kit_append(&k, 2, 1, &l, 2, 3, 1);
        kit_persisted(&k, JOURNAL_PERSIST_FAILED);
        assert_int_equal(journal_load(k.j, &load), RC_OK);
        assert_int_equal(kit_step(&k, &ev), RC_OK);
        assert_int_equal(k.said[JOURNAL_SET_ASIDE], last < 2);
        jlog_fini(&l);
        kit_end(&k);
    }
}

static void a10_a_store_without_its_mark_is_set_aside(void **unused)
{
    struct kit k;
    struct jlog l;
    struct journal_load load = {0};
    struct journal_event ev = {.type = JOURNAL_EV_START};

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_log(&k, &l);
    load.cluster = k.j->cluster;
    load.incarnation = 101;
    load.promise.term = 3;
    load.snapshot = k.j->snapshot;
    load.prev.chain = k.j->log.prev_chain;
    load.fresh.incarnation = 5;
    load.fresh.cluster.lo = 5;
    assert_int_equal(journal_load(k.j, &load), RC_OK);
    assert_int_equal(kit_step(&k, &ev), RC_OK);
    assert_int_equal(k.said[JOURNAL_SET_ASIDE], 1);
    jlog_fini(&l);
    kit_end(&k);
}

/* A copy of the store from before the cluster: with its old incarnation it could vote a second time. */
static void a10_a_bare_store_without_its_mark_begins_as_another_journal(void **unused)
{
    struct journal_event ev = {.type = JOURNAL_EV_START};
    struct journal_load load = {.incarnation = 101, .fresh = {5, {5, 5}}};
    struct kit k;
    struct jmsg m;

    (void)unused;
    for (unsigned marked = 0; marked < 2; marked++) {
        kit_begin_empty(&k, 1, 3);
        kit_forget(&k);
        load.mark.incarnation = marked ? 101 : 0;
        assert_int_equal(journal_load(k.j, &load), RC_OK);
        assert_int_equal(kit_step(&k, &ev), RC_OK);
        assert_int_equal(k.said[JOURNAL_SET_ASIDE], 0);
        assert_true(kit_sent(&k, JMSG_HELLO, &m));
        assert_int_equal(m.incarnation, marked ? 101 : 5);
        assert_int_equal(k.persists > 0 && k.persist.incarnation == m.incarnation, 1);
        kit_end(&k);
    }
}

static void a10_peers_remember_what_was_acknowledged(void **unused)
{
    struct kit k;
    struct jlog l;
    struct jmsg m;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_log(&k, &l);
    kit_write(&l, 1, JOURNAL_OPEN, "2");
    kit_follow(&k, 2, 1, &l, 1);
    m = kit_from(&k, 3, JMSG_ACK, 2, 1);
    m.ack.ok = true;
    m.ack.index = m.ack.last = 1;
    kit_hear(&k, &m); /* overheard */
    kit_forget(&k);
    m = kit_from(&k, 3, JMSG_HELLO, 0, 1); /* a new session of the same journal, with less */
    m.session = 2003;
    kit_hear(&k, &m);
    assert_true(kit_sent(&k, JMSG_RECALL, &m));
    assert_true(m.to == 3 && m.recall.incarnation == 103 && m.recall.term == 1 && m.recall.index == 1);
    kit_restart(&k);
    kit_forget(&k);
    m = kit_from(&k, 3, JMSG_RECALL, 1, 1); /* and the one who is told judges by its own store */
    m.recall.incarnation = 101;
    m.recall.session = k.config.session;
    m.recall.term = 1;
    m.recall.index = 1;
    kit_hear(&k, &m);
    assert_int_equal(k.said[JOURNAL_SET_ASIDE], 0);
    m.recall.index = 2;
    m.recall.incarnation = 999;
    kit_hear(&k, &m);
    assert_int_equal(k.said[JOURNAL_SET_ASIDE], 0);
    m.recall.incarnation = 101;
    m.recall.session--; /* it may be about what this session has acknowledged, after that HELLO */
    kit_hear(&k, &m);
    assert_int_equal(k.said[JOURNAL_SET_ASIDE], 0);
    m.recall.session++;
    kit_hear(&k, &m);
    assert_int_equal(k.said[JOURNAL_SET_ASIDE], 0); /* one message may be damaged: it comes again */
    kit_hear(&k, &m);
    assert_int_equal(k.said[JOURNAL_SET_ASIDE], 1);
    jlog_fini(&l);
    kit_end(&k);
}

/* So does one that has promised its vote to itself, and may have won. */
static void a10_peers_remember_who_stood(void **unused)
{
    struct kit k;
    struct jmsg m;

    (void)unused;
    kit_begin(&k, 1, 3);
    m = kit_from(&k, 3, JMSG_STAND, 0, 5);
    kit_hear(&k, &m);
    kit_forget(&k);
    m = kit_from(&k, 3, JMSG_HELLO, 0, 4);
    m.session = 2003;
    m.held_term = 4;
    kit_hear(&k, &m);
    assert_true(kit_sent(&k, JMSG_RECALL, &m));
    assert_true(m.to == 3 && m.recall.term == 5);
    kit_end(&k);
}

/* What was said once, and again much later, was damaged twice: who means it says it every heartbeat. */
static void one_doubt_does_not_wait_for_the_next(void **unused)
{
    struct kit k;
    struct jmsg m;

    (void)unused;
    kit_begin(&k, 1, 3);
    m = kit_from(&k, 3, JMSG_RECALL, 1, 1);
    m.recall.incarnation = 101;
    m.recall.session = 1001;
    m.recall.term = 1;
    kit_hear(&k, &m);
    kit_wait(&k, journal_doubt_ms(k.j) + 1);
    kit_hear(&k, &m);
    assert_int_equal(k.said[JOURNAL_SET_ASIDE], 0);
    kit_hear(&k, &m);
    assert_int_equal(k.said[JOURNAL_SET_ASIDE], 1);
    kit_end(&k);
}

/* A coordinator acknowledges nothing to itself: its commit mark says what it has stored. */
static void a10_an_old_disk_of_the_coordinator_is_noticed(void **unused)
{
    struct kit k;
    struct jlog l;
    struct jmsg m;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_log(&k, &l);
    kit_write(&l, 1, JOURNAL_OPEN, "2");
    kit_write(&l, 1, JOURNAL_DATA, "a");
    kit_write(&l, 1, JOURNAL_DATA, "b");
    kit_follow(&k, 2, 1, &l, 2);
    kit_append(&k, 2, 1, &l, 3, 3, 2);
    for (uint64_t held = 2; held >= 1; held--) {
        kit_forget(&k);
        m = kit_from(&k, 2, JMSG_HELLO, 0, 1);
        m.session = 2000 + held;
        m.held_term = 1;
        m.held_index = held;
        kit_hear(&k, &m);
        assert_int_equal(kit_sent(&k, JMSG_RECALL, &m), held < 2);
    }
    assert_int_equal(m.recall.index, 2);
    jlog_fini(&l);
    kit_end(&k);
}

/*
 * An old image of node 3's disk was put back, mark and all, so only the peers know. Meanwhile the term has
 * moved on: node 3 hears of the new one with the RECALL, or before it. It is judged by what its store held
 * when it began, else node 2, which lacks the committed entry 2, would win with its vote.
 */
static void recalled_in_a_later_term(bool heard_before)
{
    struct kit two, three;
    struct jlog l;
    struct jmsg m, recall;

    kit_begin(&two, 2, 3);
    kit_begin(&three, 3, 3);
    kit_log(&three, &l);
    kit_write(&l, 1, JOURNAL_OPEN, "1");
    kit_write(&l, 1, JOURNAL_DATA, "a");
    kit_follow(&three, 1, 1, &l, 2); /* committed by nodes 1 and 3 */
    assert_true(kit_sent(&three, JMSG_ACK, &m) && m.ack.ok && m.ack.index == 2);
    kit_append(&two, 1, 1, &l, 0, 1, 1);
    kit_hear(&two, &m);
    kit_hello(&two, 1, 2, 1, 2); /* node 1 has gone on to term 2 */
    kit_restart_older(&three, 1, 1);
    assert_int_equal(three.said[JOURNAL_SET_ASIDE], 0);
    assert_true(kit_sent(&three, JMSG_HELLO, &m));
    kit_forget(&two);
    kit_hear(&two, &m);
    assert_true(kit_sent(&two, JMSG_RECALL, &recall) && recall.term == 2 && recall.recall.term == 1);
    if (heard_before) {
        kit_hello(&three, 1, 2, 1, 2);
    }
    kit_hear(&three, &recall);
    kit_hear(&three, &recall); /* it comes again */
    m = kit_from(&three, 2, JMSG_STAND, 0, 3);
    m.stand.last_term = m.stand.last_index = 1;
    kit_hear(&three, &m);
    assert_false(kit_sent(&three, JMSG_VOTE, &m) && m.vote.granted);
    assert_int_equal(three.said[JOURNAL_SET_ASIDE], 1);
    jlog_fini(&l);
    kit_end(&two);
    kit_end(&three);
}

static void a10_a_recall_counts_in_a_later_term_too(void **unused)
{
    (void)unused;
    recalled_in_a_later_term(false);
    recalled_in_a_later_term(true);
}

/*
 * A whole disk was put back and the HELLOs of the new session are lost, so the term that they carried is past
 * when somebody hears of it. What the store held then stands in every message of the session.
 */
static void a10_any_message_tells_what_the_store_held(void **unused)
{
    static const enum jmsg_type types[] = {JMSG_HELLO, JMSG_STAND, JMSG_VOTE, JMSG_ACK};
    struct kit k;
    struct jmsg m;

    (void)unused;
    for (size_t i = 0; i < 2 * (sizeof types / sizeof types[0]); i++) {
        bool voted = i % 2; /* it had promised a term, and acknowledged nothing in it */
        uint64_t term;

        kit_begin(&k, 1, 3);
        kit_elect(&k, true);
        term = k.j->promise.term;
        if (voted) {
            term++;
            m = kit_from(&k, 3, JMSG_VOTE, 2, term);
            m.vote.incarnation = 102;
            m.vote.granted = true;
            kit_hear(&k, &m);
        }
        kit_forget(&k);
        m = kit_from(&k, 3, types[i / 2], 1, term + 1);
        m.session = 2003;
        m.held_term = term;
        m.held_index = voted ? 0 : 1;
        m.vote.incarnation = types[i / 2] == JMSG_VOTE ? 101 : m.vote.incarnation;
        kit_hear(&k, &m);
        assert_false(kit_sent(&k, JMSG_RECALL, &m)); /* it has all of it */
        m = kit_from(&k, 3, types[i / 2], 1, term + 2);
        m.session = 3003;
        m.held_term = voted ? term - 1 : term;
        m.held_index = 0;
        kit_wait(&k, 200);
        kit_hear(&k, &m);
        assert_true(kit_sent(&k, JMSG_RECALL, &m));
        assert_true(m.recall.session == 3003 && m.recall.incarnation == 103 && !m.recall.gone);
        kit_end(&k);
    }
}

/* The candidate misses the HELLOs too: the amnesiac's vote does not make it coordinator, nor an ACK commit.
 */
static void a10_the_vote_and_the_word_of_an_amnesiac_do_not_count(void **unused)
{
    struct kit k;
    struct jmsg m;
    uint64_t term;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_elect(&k, true);
    kit_propose(&k, "a");
    kit_ack(&k, 3, 1, 2);
    assert_int_equal(k.commit, 2);
    kit_propose(&k, "b");
    m = kit_acked(&k, 3, 1, 3);
    m.session = 2003;
    m.held_term = 1;
    m.held_index = 1;
    kit_hear(&k, &m);
    assert_int_equal(k.commit, 2);
    kit_view(&k, true, 1, 1);
    kit_view(&k, true, 3, 1, 2, 3);
    kit_hello(&k, 2, 1, 1, 1);
    kit_wait(&k, 1000);
    if (k.j->role == JOURNAL_SEARCH) {
        kit_hello(&k, 2, k.j->promise.term, 1, 1);
        kit_wait(&k, 300);
    }
    assert_int_equal(k.j->role, JOURNAL_CANDIDATE);
    term = k.j->promise.term;
    m = kit_from(&k, 3, JMSG_VOTE, 1, term);
    m.session = 2003;
    m.held_term = 1;
    m.held_index = 1;
    m.vote.incarnation = 101;
    m.vote.granted = true;
    kit_hear(&k, &m);
    assert_int_equal(k.j->role, JOURNAL_CANDIDATE);
    kit_vote(&k, 2, term, true);
    assert_true(journal_is_coordinator(k.j));
    kit_end(&k);
}

static void a10_a_write_that_ends_after_the_store_was_given_up_starts_nothing(void **unused)
{
    struct kit k;
    struct jlog l;
    struct jmsg m;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_log(&k, &l);
    kit_write(&l, 1, JOURNAL_OPEN, "2");
    k.hold = true;
    kit_append(&k, 2, 1, &l, 0, 1, 0);
    m = kit_from(&k, 3, JMSG_RECALL, 1, 1);
    m.recall.incarnation = 101;
    m.recall.session = k.config.session;
    m.recall.term = 9;
    m.recall.index = 9;
    kit_hear(&k, &m);
    kit_hear(&k, &m);
    assert_int_equal(k.said[JOURNAL_SET_ASIDE], 1);
    kit_forget(&k);
    kit_persisted(&k, JOURNAL_PERSIST_OK);
    assert_int_equal(k.j->role, JOURNAL_WAITING);
    assert_int_equal(k.n_sent, 0);
    jlog_fini(&l);
    kit_end(&k);
}

static void a10_a_journal_whose_place_was_taken_is_set_aside(void **unused)
{
    struct kit k;
    struct jmsg m;

    (void)unused;
    kit_begin(&k, 1, 3);
    kit_elect(&k, true);
    kit_ack(&k, 2, 1, 1);
    kit_hello_empty(&k, 3, 555);
    kit_ack(&k, 2, 1, 2);
    kit_wait(&k, 200);
    kit_forget(&k);
    kit_hello(&k, 3, 1, 1, 1); /* its old disk is back */
    assert_true(kit_sent(&k, JMSG_RECALL, &m));
    assert_true(m.recall.gone && m.recall.incarnation == 103);
    kit_end(&k);
}

static void a10_journals_of_different_clusters_never_merge(void **unused)
{
    struct kit k;
    struct jmsg m;

    (void)unused;
    kit_begin(&k, 1, 3);
    for (int i = 0; i < 3; i++) {
        m = kit_from(&k, 3, JMSG_HELLO, 0, 99);
        m.cluster.lo = 8;
        kit_hear(&k, &m);
    }
    assert_int_equal(k.said[JOURNAL_ALARM], 1);
    assert_int_equal(k.j->dropped_foreign, 3);
    assert_int_equal(k.j->promise.term, 0);
    kit_end(&k);
}

/* Node 1 said it before its write failed, and created another cluster then: that message was late. */
static void a10_one_message_of_another_cluster_is_no_alarm(void **unused)
{
    struct kit k;
    struct jmsg m;

    (void)unused;
    kit_begin(&k, 2, 3);
    for (int i = 0; i < 3; i++) {
        m = kit_from(&k, 1, JMSG_HELLO, 0, 0);
        m.cluster.lo = 8;
        kit_hear(&k, &m);
        kit_hello(&k, 1, 0, 0, 0);
    }
    assert_int_equal(k.said[JOURNAL_ALARM], 0);
    assert_int_equal(k.j->dropped_foreign, 3);
    kit_end(&k);
}

/* It was empty when it said so last; since then it has been taken in, and acknowledges entries to others. */
static void a10_whoever_names_a_cluster_is_not_empty(void **unused)
{
    struct journal_event ev = {.type = JOURNAL_EV_CREATE};
    struct kit k;
    struct jmsg m;

    (void)unused;
    for (unsigned told = 0; told < 2; told++) {
        kit_begin_empty(&k, 1, 3);
        kit_hello_empty(&k, 2, 102);
        m = kit_from(&k, 2, JMSG_ACK, 3, 1);
        m.ack.ok = true;
        m.ack.index = m.ack.last = 1;
        if (told) {
            kit_hear(&k, &m);
        }
        kit_hello_empty(&k, 3, 103);
        assert_int_equal(k.said[JOURNAL_CREATED], !told);
        assert_int_equal(kit_step(&k, &ev), RC_REFUSED);
        kit_end(&k);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a10_the_vote_of_another_incarnation_does_not_count),
        cmocka_unit_test(a10_an_amnesiac_goes_out_by_one_change_and_in_by_another),
        cmocka_unit_test(a8_nobody_waits_longer_for_who_has_no_vote),
        cmocka_unit_test(a10_a_lost_journal_is_not_replaced_when_the_rest_could_not_go_on),
        cmocka_unit_test(a10_a_shortened_store_is_set_aside),
        cmocka_unit_test(a4_a_store_that_no_journal_has_written_is_set_aside),
        cmocka_unit_test(a4_a_store_with_an_index_or_term_out_of_range_is_set_aside),
        cmocka_unit_test(a10_a_store_without_its_mark_is_set_aside),
        cmocka_unit_test(a10_a_session_remembers_what_it_has_acknowledged),
        cmocka_unit_test(a10_a_bare_store_without_its_mark_begins_as_another_journal),
        cmocka_unit_test(a10_peers_remember_what_was_acknowledged),
        cmocka_unit_test(a10_peers_remember_who_stood),
        cmocka_unit_test(one_doubt_does_not_wait_for_the_next),
        cmocka_unit_test(a10_an_old_disk_of_the_coordinator_is_noticed),
        cmocka_unit_test(a10_a_recall_counts_in_a_later_term_too),
        cmocka_unit_test(a10_any_message_tells_what_the_store_held),
        cmocka_unit_test(a10_the_vote_and_the_word_of_an_amnesiac_do_not_count),
        cmocka_unit_test(a10_a_write_that_ends_after_the_store_was_given_up_starts_nothing),
        cmocka_unit_test(a10_a_journal_whose_place_was_taken_is_set_aside),
        cmocka_unit_test(a10_journals_of_different_clusters_never_merge),
        cmocka_unit_test(a10_one_message_of_another_cluster_is_no_alarm),
        cmocka_unit_test(a10_whoever_names_a_cluster_is_not_empty),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
