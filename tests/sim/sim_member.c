/*
 * Who belongs to the cluster: nodes that are added and removed (A9), a first creation without all of them
 * (A10), and a majority that is gone for good, with the quorum forced by those that are left (A16).
 */
#include <stdio.h>
#include <string.h>

#include "journal/internal.h"
#include "sim.h"
#include "stored.h"

#define SPARES_MAX 2

/* ---------------------------------------------------------------------------------------------------- hosts
 */

static bool belongs(const struct host *h)
{
    return (sim.members & NODE_BIT(h->id + 1)) != 0;
}

static unsigned count(node_set set)
{
    return (unsigned)__builtin_popcountll(set);
}

bool member_expected(const struct host *h)
{
    return belongs(h) && !h->broken;
}

/* Draws from the seed's character: how many hosts are spare, and what else is unusual. */
void member_draw(void)
{
    int room = HOSTS_MAX - sim.n;

    sim.n0 = sim.n;
    sim.grows = chance(300) && options.split_ms == 0;
    sim.creates = chance(60) && sim.n0 >= 3 && !sim.early_faults;
    sim.forces = (chance(150) || options.forced_quorum) && sim.n0 >= 2;
    sim.n += sim.grows ? (int)between(1, SPARES_MAX) : 0;
    sim.n = sim.n > sim.n0 + room ? sim.n0 + room : sim.n;
    qnetd_draw();
}

void member_init(void)
{
    int absent = sim.creates ? (int)between(1, (uint64_t)(sim.n0 - 1) / 2) : 0;

    for (int i = 0; i < sim.n; i++) {
        struct host *h = &sim.hosts[i];

        h->spare = i >= sim.n0;
        nodelist_init(h);
        h->away = h->spare || i >= sim.n0 - absent;
        sim.members |= h->spare ? 0 : NODE_BIT(i + 1);
    }
    sim.come_at = between(10 * SECOND, 40 * SECOND);
}

/* The newest state. */
void member_state(const struct state *st)
{
    node_set now = 0;

    for (int i = 0; i < sim.n; i++) {
        const struct node *n = state_node(st, (uint32_t)i + 1);
        node_set bit = NODE_BIT(i + 1);

        sim.seen |= n != NULL ? bit : 0;
        if (n != NULL || ((sim.seen & bit) == 0 && !sim.hosts[i].spare)) { /* it may not have come yet */
            now |= bit;
        } else {
            sim.hosts[i].was_out = true;
        }
    }
    sim.members = now;
}

/* ---- the port ---- */

static bool port_members(void *ctx, const struct member_node *node, unsigned nodes, bool witness, bool all,
                         bool lead)
{
    node_set set = 0;

    (void)witness; /* corosync counts it as soon as it is told of its vote */

    for (unsigned i = 0; i < nodes; i++) {
        set |= NODE_BIT(node[i].id);
    }
    return !daemon_effect(ctx) || nodelist_want(ctx, set, all, lead);
}

static void port_leave(void *ctx)
{
    if (daemon_effect(ctx)) {
        nodelist_leave(ctx);
    }
}

static void port_expect(void *ctx, unsigned votes)
{
    if (daemon_effect(ctx)) {
        nodelist_expect(ctx, votes);
    }
}

static void port_witness(void *ctx, bool there, bool vote)
{
    nodelist_witness(ctx, there, vote);
}

struct member_port member_port(struct host *h)
{
    return (struct member_port){h, port_members, port_leave, port_expect, port_witness};
}

/* ------------------------------------------------------------------------------------------ add and remove
 */

/* One that is drained or off, and can be spared; NULL: none. Who has yet to come is seldom given up. */
static const struct node *to_remove(const struct state *st)
{
    for (int first = (int)draw((uint64_t)sim.n), i = 0; i < sim.n; i++) {
        const struct node *n = state_node(st, (uint32_t)((first + i) % sim.n) + 1);

        if (n != NULL && (n->state == NODE_OFFLINE || n->mode == MODE_DRAINED) &&
            (!sim.hosts[n->id - 1].broken || chance(50))) {
            return n;
        }
    }
    return NULL;
}

/* It was added, and is off: he goes and switches it on, before or after; or it has still to be bought; or it
 * never comes. */
static void come(struct host *h)
{
    if (chance(600)) {
        h->away = false;
        at(sim.now + between(0, 4 * SECOND), ITEM_POWER, h->id, h->powers, 0);
    } else if (chance(500)) {
        sim.stats.comes_late++;
        h->comes_at = sim.now + between(20 * SECOND, 60 * SECOND);
    } else {
        sim.stats.comes_never++;
        h->broken = true;
    }
}

/* A9: one of the first creation has never come, and would come with its first corosync.conf: clusterctl
 * refuses to add another one before it has, or is taken out (service/serve_node.c). */
static bool never_seen(void)
{
    for (int i = 0; i < sim.n0; i++) {
        if (belongs(&sim.hosts[i]) && (sim.seen & NODE_BIT(i + 1)) == 0) {
            return true;
        }
    }
    return false;
}

static bool wish_add(struct event *e)
{
    int first = (int)draw((uint64_t)sim.n);

    if (never_seen()) {
        return false;
    }
    for (int i = 0; i < sim.n; i++) {
        struct host *h = &sim.hosts[(first + i) % sim.n];

        if (belongs(h) || h->gone) {
            continue;
        }
        e->kind = EV_CMD_NODE_ADD;
        e->node = (uint32_t)h->id + 1;
        snprintf(e->subject, sizeof e->subject, "%s", h->name);
        event_putf(e, "address", "10.0.0.%d", h->id + 1);
        if (nodelist_names_itself(h)) {
            nodelist_drop(
                h); /* it was a member once. With another id, as `node add` gives, it would not be heard */
        }
        if (h->away && !h->broken) {
            come(h);
        }
        return true;
    }
    return false;
}

/* One that never comes is given up, or its addition (op) called off: after the rule that keeps it. */
static void give_up(struct event *e, const struct state *st, uint32_t id, uint64_t op)
{
    e->kind = op != 0 ? EV_CMD_OP_CANCEL : EV_CMD_NODE_REMOVE;
    e->node = op != 0 ? 0 : id;
    e->id = op;
    for (unsigned i = 0; i < st->rules; i++) {
        if (st->rule[i]->possible == NODE_BIT(id)) {
            e->kind = EV_CMD_RULE_REMOVE;
            e->node = 0;
            e->id = st->rule[i]->id;
        }
    }
}

bool member_give_up(struct event *e, const struct state *st)
{
    const struct node *waits = state_unlisted(st);

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(st, id);

        if (n == NULL || !node_is_awaited(n)) {
            continue;
        }
        if (n->op == 0 && sim.hosts[id - 1].broken) {
            give_up(e, st, id, 0);
            return true;
        }
        if (n->op != 0 && waits != NULL && sim.hosts[waits->id - 1].broken) {
            give_up(e, st, id, n->op);
            return true;
        }
    }
    return false;
}

/* Draws a command about who belongs to the cluster; false: there is nothing to be asked. */
bool member_wish(struct event *e, const struct state *st)
{
    const struct node *n = to_remove(st);

    if (!sim.grows || sim.store_lost) { /* one that lost its journal may have no vote now */
        return false;
    }
    if (!(chance(200) && member_give_up(e, st)) && !(chance(500) && wish_add(e))) {
        if (n == NULL && chance(500)) {
            return false;
        }
        e->node = n != NULL ? n->id : (uint32_t)between(1, (uint64_t)sim.n);
        e->kind = n != NULL || chance(200) ? EV_CMD_NODE_REMOVE : EV_CMD_NODE_DRAIN;
    }
    sim.changes++;
    return true;
}

/* Who was removed is switched off after a while; who belongs, and is off because it once did not, comes. */
static void follow(void)
{
    for (int i = 0; i < sim.n; i++) {
        struct host *h = &sim.hosts[i];

        if (h->gone) {
            continue;
        }
        if (belongs(h) && !h->broken && chance(300)) {
            nodelist_copy(h);
        }
        if (belongs(h) && h->away && !h->broken && sim.now >= h->comes_at &&
            (!sim.creates || sim.now > sim.come_at)) {
            h->away = false;
            at(sim.now, ITEM_POWER, i, h->powers, 0);
        } else if (!belongs(h) && h->on && chance(sim.phase == PHASE_LIVENESS ? 500 : 30)) {
            trace("%s: does not belong to the cluster: switched off", h->name);
            h->away = true;
            h->power = false;
            host_crash(h);
        }
    }
}

/* The coordinator that knows all, and whose set of voters does not change; NULL: none. */
static const struct shell *ruler(void)
{
    for (int i = 0; i < sim.n; i++) {
        const struct shell *sh = sim.hosts[i].sh;

        if (sh != NULL && local_state_is_coordinator(&sh->replica) && local_state_is_current(&sh->replica) &&
            sh->replica.st->index == sim.newest_index && journal_members_settled(sh->replica.j)) {
            return sh;
        }
    }
    return NULL;
}

/* By some journal, or by what is left of it, there is one that has no vote now; or its first write was cut
 * short, and its vote is that of a journal that never was. */
bool member_vote_rests(void)
{
    for (int i = 0; i < sim.n; i++) {
        const struct host *h = &sim.hosts[i];
        unsigned nodes;
        struct journal_members m = h->sh != NULL ? *journal_members(h->sh->replica.j)
                                                 : stored_members(&h->disk.snapshot, h->disk.v, h->disk.n);

        if (lun_less(&m, &nodes) < nodes ||
            (i < sim.n0 && sim.newest_index > 0 && journal_uuid_none(h->disk.cluster))) {
            return true;
        }
    }
    return false;
}

/* An operator has ordered a node to be fenced, and its coordinator sees to the votes first (A9). */
static bool is_ordered_off(const struct shell *sh)
{
    for (uint32_t id = 1; id <= (uint32_t)sim.n; id++) {
        const struct node *n = state_node(sh->replica.st, id);

        if (n != NULL && n->fence_wanted) {
            return true;
        }
    }
    return false;
}

bool member_leaves(void)
{
    for (int i = 0; i < sim.n; i++) {
        const struct shell *sh = sim.hosts[i].sh;

        if (sh != NULL && (sh->base.leaving || is_ordered_off(sh))) {
            return true;
        }
    }
    return false;
}

/* D9: a node that had mounted a copy gets the witness's vote only after the volume was verified again. */
static bool has_copy_of_witness(const struct state *st, uint32_t node)
{
    const struct volume *v = state_volume(st, st->witness.volume);

    return v != NULL && (v->id.different & NODE_BIT(node)) != 0;
}

/* A9: corosync expects the vote of a removed node until that has left the ring, and the list was reloaded. */
static bool corosync_counts_removed_node(const struct shell *sh)
{
    node_set listed = sim.hosts[sh->base.cfg.self - 1].nodelist.known & ~sh->replica.st->lingering;

    for (; listed != 0; listed &= listed - 1) {
        if (state_node(sh->replica.st, node_set_first(listed)) == NULL) {
            return true;
        }
    }
    return false;
}

/*
 * The faults have ended, and all who were added have their votes: as many as the others can do without break
 * for good, beside a node that was added and never came.
 */
static void lose_voters(void)
{
    const struct shell *sh = sim.loses ? ruler() : NULL;
    const struct journal_members *m;
    node_set lost = 0;
    char why[128];

    if (sh == NULL || !lun_settled(why, sizeof why) || corosync_counts_removed_node(sh) ||
        operator_awaits_voter_removal()) {
        return;
    }
    for (unsigned i = 0; i < sh->replica.st->ops; i++) {
        if (sh->replica.st->op[i].kind == OP_NODE_REMOVE && sh->replica.st->op[i].state < OPS_DONE) {
            return; /* a vote less is about to count */
        }
    }
    m = journal_members(sh->replica.j);
    for (size_t i = 0; i < m->n; i++) {
        const struct host *h;

        if (m->v[i].kind != JOURNAL_NODE) {
            continue;
        }
        h = &sim.hosts[m->v[i].node - 1];
        if (!h->broken && (m->v[i].votes == 0 || h->sh == NULL || !journal_is_open(h->sh->replica.j))) {
            return; /* one that was away while the members changed has a vote, and is not here yet */
        }
        if (!h->broken && has_copy_of_witness(h->sh->replica.st, m->v[i].node)) {
            return;
        }
    }
    for (size_t first = draw(m->n), i = 0; i < m->n; i++) {
        const struct journal_member *v = &m->v[(first + i) % m->n];

        if (v->votes == 0 || count(lost) + sim.witness.broken >= (jvoters_votes(m) - 1) / 2) {
            continue;
        }
        if (v->kind == JOURNAL_WITNESS) {
            lun_break();
        } else {
            lost |= NODE_BIT(v->node);
        }
    }
    sim.loses = false;
    sim.healed_at = sim.now;
    for (; lost != 0; lost &= lost - 1) {
        drive_break(&sim.hosts[__builtin_ctzll(lost)]);
    }
}

/* ---------------------------------------------------------------------------------------------- creation */

static bool can_be_asked(const struct host *h)
{
    return h->on && h->sh != NULL && !h->paused && !h->daemon_paused && !h->inside;
}

/* Somebody does not come: the operator says that the cluster begins without. At one node, since two could
 * draw a cluster each. */
static void create(void)
{
    struct host *h = &sim.hosts[0];
    struct err err = ERR_INIT;

    if (!sim.creates || sim.newest_index > 0 || sim.now < 5 * SECOND || !can_be_asked(h) || !chance(100) ||
        h->net.told_ring == 0) {
        return;
    }
    if (daemon_enter(h)) {
        int rc = shell_create(h->sh, &err);

        trace("%s: cluster create: %s%s%s", h->name, rc_key(rc), rc ? ": " : "", rc ? err.msg : "");
        sim.stats.creations += rc == 0;
        daemon_left(h);
    }
}

/* ---------------------------------------------------------------------------------------- forced quorum */

/* Its disk has the journal that the others count: one that never had any is nobody to go on with. */
static bool has_vote(const struct host *h, const struct journal_members *m)
{
    const struct journal_member *v = jvoters_find(m, (uint32_t)h->id + 1);

    return v != NULL && v->votes > 0 && v->incarnation == h->disk.incarnation &&
           (h->disk.cluster.hi | h->disk.cluster.lo) != 0;
}

/* Fault: a majority of the voters burns down. */
void member_majority_gone(struct host *h)
{
    const struct shell *sh = sim.forces ? ruler() : NULL;
    struct journal_members m;
    unsigned left, votes;

    if (sim.gone != 0 || sim.store_lost || sim.phase != PHASE_CHAOS || sh == NULL || sim.mixed_builds ||
        sh->replica.st->witness.index != 0 || /* those who are left may be a majority with it */
        state_leaving(sh->replica.st) != 0 || member_leaves()) {
        return;
    }
    m = *journal_members(sh->replica.j);
    votes = jvoters_votes(&m);
    if (votes < 2 || votes != count(sim.members)) {
        return;
    }
    left = votes > 2 ? (unsigned)between(1, (votes - 1) / 2) : 1;
    sim.store_lost = true; /* none of the journals that are left may be lost */
    for (int i = 0; i < sim.n; i++) {
        struct host *t = &sim.hosts[(h->id + i) % sim.n];

        if (!belongs(t)) {
            continue;
        }
        if (left > 0 && has_vote(t, &m)) {
            left--;
            continue;
        }
        trace("%s: is gone for good", t->name);
        sim.gone |= NODE_BIT(t->id + 1);
        t->gone = t->away = true;
        t->power = false;
        host_crash(t);
    }
    sim.stats.majorities_gone++;
}

/* Whom h knows as a member and he has seen to be down for good: those who are gone, and one that was added
 * and will never come, or was removed and h has not heard of it. */
static node_set down(const struct host *h)
{
    const struct journal_members *m = journal_members(h->sh->replica.j);
    node_set set = 0;

    for (size_t i = 0; i < m->n; i++) {
        const struct host *t = m->v[i].kind == JOURNAL_NODE ? &sim.hosts[m->v[i].node - 1] : h;

        set |= t->gone || (!t->on && (t->broken || !belongs(t))) ? NODE_BIT(m->v[i].node) : 0;
    }
    return set;
}

/* They come back as those do who were seen to burn down. */
static void stay_away(node_set named)
{
    for (int i = 0; i < sim.n; i++) {
        if ((named & NODE_BIT(i + 1)) != 0) {
            sim.hosts[i].gone = sim.hosts[i].away = true;
        }
    }
}

/* A file server still has image locks of the dead hosts, so they may be alive: the operator says --force. */
static bool stale_locks(void)
{
    return chance(300);
}

/* The operator, at one of those that are left. */
static void force(void)
{
    struct err err = ERR_INIT;

    for (int first = (int)draw((uint64_t)sim.n), i = 0; i < sim.n && sim.gone != 0 && !sim.forced; i++) {
        struct host *h = &sim.hosts[(first + i) % sim.n];

        if (belongs(h) && !h->gone && can_be_asked(h) && chance(100) && daemon_enter(h)) {
            uint64_t newest = sim.newest_index;
            node_set named = down(h);
            int rc;

            sim.newest_index =
                h->sh->replica.st->index; /* who is left alone goes on from there in this very call, … */
            h->countdown = 0;             /* … and dies later: what is lost is not known before its end */
            rc = shell_force(h->sh, named, stale_locks() ? named : 0, "root", &err);
            sim.newest_index = local_state_is_coordinator(&h->sh->replica) ? sim.newest_index : newest;
            trace("%s: quorum force: %s%s%s", h->name, rc_key(rc), rc ? ": " : "", rc ? err.msg : "");
            sim.stats.forces_asked += rc == 0;
            stay_away(rc == 0 ? named : 0);
            daemon_left(h);
            return;
        }
    }
}

/* He is in a hurry, and wrong: he names the voters whose daemon is not there, though the corosync of some is;
 * or nobody. */
static void force_wrongly(struct host *h)
{
    const struct journal_members *m;
    struct err err = ERR_INIT;
    node_set named = 0;

    if (sim.phase != PHASE_CHAOS || !chance(50) || !can_be_asked(h) || !daemon_enter(h)) {
        return;
    }
    m = journal_members(h->sh->replica.j);
    for (size_t i = 0; i < m->n; i++) {
        named |= m->v[i].votes == 0 || m->v[i].kind == JOURNAL_WITNESS ||
                         journal_in_view(h->sh->replica.j, m->v[i].node)
                     ? 0
                     : NODE_BIT(m->v[i].node);
    }
    if (shell_force(h->sh, (named & h->sh->presence.ring) != 0 ? named : 0, 0, "root", &err) == 0) {
        fail("N3: %s forces the quorum, and whom it gives up nobody has confirmed to be down", h->name);
    }
    daemon_left(h);
}

/* Up to where its log is what was committed: all behind that was known to those who are gone alone. */
static uint64_t common_history(const struct host *h)
{
    const struct jlog *log = &h->sh->replica.j->log;

    for (uint64_t i = jlog_last(log); i > h->sh->replica.j->snapshot.index; i--) {
        const struct journal_entry *e = jlog_at(log, i);

        if (e != NULL && check_committed(i, &e->chain)) {
            return i;
        }
    }
    /* A lone survivor may have committed its forced term, and taken a snapshot of it, in this very call. */
    return h->sh->replica.j->snapshot.term < h->sh->replica.j->promise.term ? h->sh->replica.j->snapshot.index
                                                                            : h->checked;
}

/*
 * A coordinator was elected by those who are left (A16). What only the majority knew is lost, and the
 * journal's indices are used again. Nobody who is left may have acted on any of it.
 */
static void begin_line(struct host *h)
{
    const struct journal_members *m = journal_members(h->sh->replica.j);
    const struct state *newest = NULL;
    uint64_t cut = common_history(h);

    trace("%s: is the coordinator of a forced term; entries behind %llu are lost", h->name,
          (unsigned long long)cut);
    for (int i = 0; i < sim.n; i++) {
        struct host *s = &sim.hosts[i];

        s->old_line = s->gone && (s->disk.cluster.hi | s->disk.cluster.lo) != 0; /* else it never had one */
        s->begins_anew = false;
        if (s->gone || s->sh == NULL || journal_members(s->sh->replica.j)->n == 0) { /* 0: it was removed */
            continue;
        }
        if (s->checked > cut) {
            fail("A16: %s has applied entry %llu, and %s, who was elected, has not got it", s->name,
                 (unsigned long long)s->checked, h->name);
        }
        newest = newest == NULL || s->sh->replica.st->index > newest->index ? s->sh->replica.st : newest;
        s->digested = 0;
    }
    sim.seen = UINT64_MAX; /* but who is in the journal alone has not come yet */
    for (size_t i = 0; i < m->n; i++) {
        sim.seen &= m->v[i].kind == JOURNAL_NODE ? ~NODE_BIT(m->v[i].node) : UINT64_MAX;
    }
    check_cut(cut, newest);
    effect_cut(cut, newest);
}

void member_elected(struct host *h, uint64_t term)
{
    if (sim.gone != 0 && term > sim.top_term + JOURNAL_FORCE_STEP / 2) {
        begin_line(h);
        sim.stats.quorums_forced++;
    } else if (term > sim.top_term + JOURNAL_FORCE_STEP / 2) {
        sim.stats.halves_went_on++; /* A11: by itself, so nothing may be lost */
    }
    sim.top_term = term > sim.top_term ? term : sim.top_term;
}

/* Its journal is not that of the majority any more; its state is, until it has another one. */
void member_begins_anew(struct host *h)
{
    h->begins_anew = true;
}

bool member_joined_anew(struct host *h)
{
    if (!h->begins_anew || h->sh->replica.rebuild) {
        return false;
    }
    h->old_line = h->begins_anew = false;
    return true;
}

/*
 * Those given up come back, or do not, when the cluster works without them. One after the other, each when
 * the one before has joined: together they could be a majority by their own word (the manual says so), as
 * they could where they do not hear those who are left.
 */
static bool may_come_back(void)
{
    bool may = sim.forced && sim.phase == PHASE_LIVENESS && ruler() != NULL;

    for (int i = 0; i < sim.n; i++) {
        const struct host *h = &sim.hosts[i];

        may = may && h->component == 0 && !(belongs(h) && h->old_line && !h->gone && !h->broken);
    }
    return may;
}

static void come_back(void)
{
    for (int i = 0; i < sim.n && may_come_back(); i++) {
        struct host *h = &sim.hosts[i];

        if (!h->gone) {
            continue;
        }
        h->gone = false;
        if (!belongs(h) || h->broken || chance(250)) {
            h->broken = belongs(h); /* it stays away */
            continue;
        }
        if (chance(300)) {
            trace("%s: its disk is wiped", h->name);
            disk_wipe(h);
        }
        sim.stats.gone_returned++;
        nodelist_renew(h);
        h->away = false;
        at(sim.now + between(0, 5 * SECOND), ITEM_POWER, i, h->powers, 0);
    }
}

void member_forced(const struct host *h)
{
    sim.forced = sim.forced || (h->sh != NULL && h->sh->replica.j->line != 0);
}

/* A16: an evicted node has no vote before it has announced a new boot. */
static void check_evicted(void)
{
    const struct shell *sh = sim.forced ? ruler() : NULL;

    for (uint32_t id = 1; sh != NULL && id <= (uint32_t)sim.n; id++) {
        const struct journal_member *m = jvoters_find(journal_members(sh->replica.j), id);

        if (sh->replica.st->node[id].outcast && m != NULL && m->votes > 0) {
            fail("A16: node%u was evicted, and has a vote before it has rebooted", id);
        }
    }
}

void member_operator(void)
{
    check_evicted();
    for (int i = 0; i < sim.n; i++) {
        member_forced(&sim.hosts[i]);
    }
    create();
    force();
    force_wrongly(&sim.hosts[draw((uint64_t)sim.n)]);
    come_back();
    follow();
    lose_voters();
}

/* The operator's work is done: nobody is still to come back, or to be lost. */
bool member_settled(char *why, size_t size)
{
    if (sim.loses) {
        snprintf(why, size, "A9: not all members have their votes");
        return false;
    }
    if (!lun_settled(why, size)) {
        return false;
    }
    for (int i = 0; i < sim.n; i++) {
        const struct host *h = &sim.hosts[i];

        if (h->gone && !h->broken) {
            snprintf(why, size, "A16: %s",
                     sim.forced ? "not all have come back" : "the quorum is not forced");
            return false;
        }
        if (!belongs(h) && h->on) {
            snprintf(why, size, "A9: %s does not belong to the cluster, and is on", h->name);
            return false;
        }
    }
    return true;
}
