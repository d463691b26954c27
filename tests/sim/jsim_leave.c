/*
 * Planned reboots (A9). All is well, and one node after the other leaves, sometimes two at once, until one is
 * left; on the way some come back, or one dies. Whoever stays has to go on: a clean leave costs no quorum. In
 * the end all come back, in any order.
 */
#include "tests/sim/jsim.h"

#include "common/rc.h"
#include "journal/internal.h"

#define LEAVE_MS 10000 /* a write from before the healing may take some seconds */
#define GO_ON_MS 10000
#define KNOWN_MS 1200 /* by then all know that somebody is gone */

static unsigned there(void)
{
    unsigned n = 0;

    for (unsigned i = 0; i < sim.n; i++) {
        n += sim.nodes[i].up;
    }
    return n;
}

struct node *anyone(bool up, const struct node *but)
{
    for (unsigned first = (unsigned)draw(sim.n), i = 0; i < sim.n; i++) {
        struct node *n = &sim.nodes[(first + i) % sim.n];

        if (n->up == up && !n->gone && n != but) {
            return n;
        }
    }
    return NULL;
}

static void ends(struct node *n)
{
    bool host = chance(500);

    node_crash(n, host);
    host ? net_reform(draw(500)) : net_announce_views(draw(50));
}

/* A daemon that may end takes a moment, in which it hears and answers. */
void ends_in_order(struct node *n)
{
    struct journal_event resign = {.type = JOURNAL_EV_RESIGN};

    if (chance(500)) {
        (void)node_step(n, &resign);
        run_until(sim.now + draw(50));
    }
    ends(n);
}

bool go_on(const char *what)
{
    uint64_t before = sim.truth.n;

    run_until(sim.now + KNOWN_MS);
    for (uint64_t end = sim.now + GO_ON_MS; sim.now < end && !sim.failed;) {
        struct journal_event ev = {.type = JOURNAL_EV_PROPOSE, .propose = {"go on", 5}};
        struct node *n = node_coordinator();

        if (n != NULL && journal_is_open(n->j)) {
            node_step(n, &ev);
        }
        run_until(sim.now + 100);
        if (sim.truth.n > before && n != NULL && n->up && journal_is_open(n->j)) {
            return true;
        }
    }
    fail("%s, and the %u who stay do not go on (A9)", what, there());
    return false;
}

/* As the shell does: it asks the coordinator, whoever that is, again and again. */
bool may_leave(const struct node *n)
{
    struct journal_event ev = {.type = JOURNAL_EV_MEMBER_LEAVES, .member = {n->id}};
    struct node *lead = node_coordinator();

    return lead != NULL && journal_is_open(lead->j) && node_step(lead, &ev) == RC_OK;
}

/* Somebody else is there who has a vote: else the second has to wait out its time, for nobody can go on. */
static bool voter_stays(struct node *const who[2])
{
    const struct node *lead = node_coordinator();
    bool stays = false;

    for (unsigned i = 0; lead != NULL && i < sim.n; i++) {
        const struct journal_member *m = jvoters_find(journal_members(lead->j), sim.nodes[i].id);

        stays = stays || (sim.nodes[i].up && &sim.nodes[i] != who[0] && &sim.nodes[i] != who[1] &&
                          m != NULL && m->votes > 0);
    }
    return stays;
}

static bool leave(void)
{
    unsigned n = there() > 2 && chance(300) ? 2 : 1, left = n;
    struct node *who[2] = {anyone(true, NULL), NULL};
    uint64_t end = sim.now + LEAVE_MS;

    who[1] = n > 1 ? anyone(true, who[0]) : NULL;
    if (n > 1 && !voter_stays(who)) {
        who[1] = NULL;
        n = left = 1;
    }
    /* A16: the others may be evicted nodes that have only just booted. They cannot go on without a vote. */
    while (sim.force_begun && !voter_stays(who) && sim.now < end && !sim.failed) {
        run_until(sim.now + 100);
    }
    end = sim.now + LEAVE_MS;
    trace("node %u leaves, and %u", who[0]->id, who[1] != NULL ? who[1]->id : 0);
    sim.stats.leaves += n;
    for (unsigned i = 0; i < n; i++) {
        struct journal_event ev = {.type = JOURNAL_EV_ENDS};

        if (who[i] != NULL) {
            (void)node_step(who[i], &ev);
        }
    }
    while (left > 0 && !sim.failed) {
        for (unsigned i = 0; i < n; i++) {
            if (who[i] != NULL && may_leave(who[i])) {
                ends_in_order(who[i]);
                who[i] = NULL;
                left--;
            }
        }
        run_until(sim.now + 1 + draw(100));
        if (left > 0 && sim.now > end) {
            fail("a node waits in vain until the others can do without its vote (A9)");
        }
    }
    return !sim.failed && go_on("a node has left");
}

/* It comes back, and takes part again. */
static bool come_back(void)
{
    struct node *n = anyone(false, NULL);
    uint64_t end = sim.now + GO_ON_MS;

    if (n == NULL) {
        return true;
    }
    node_boot(n);
    net_reform(draw(100));
    while (!sim.failed && !jvoters_self(n->j)) {
        run_until(sim.now + 50);
        if (sim.now > end) {
            fail("node %u is back, and its vote does not wake (A9)", n->id);
        }
    }
    return !sim.failed && go_on("a node is back");
}

/* A node that a forced quorum evicted can return at any time (A16). It then gets a vote, which in turn
 * changes the witness's (A12). */
static void check_votes_are_unchanged(const struct journal_members *before, bool a_node_returned)
{
    const struct node *lead = node_coordinator();
    const struct journal_members *after;

    if (lead == NULL) {
        return;
    }
    after = journal_members(lead->j);
    for (size_t i = 0; i < before->n; i++) {
        const struct journal_member *old = &before->v[i], *now = jvoters_find(after, old->node);
        bool has_returned = old->votes == 0 && member_node(old->node)->up;

        if (a_node_returned && (old->kind == JOURNAL_WITNESS || has_returned)) {
            continue;
        }
        if (now == NULL || now->votes != old->votes) {
            fail("a crash has changed the vote of member %u (A9)", old->node);
        }
    }
    if (!a_node_returned && jvoters_votes(after) != jvoters_votes(before)) {
        fail("a crash has added a voter (A9)");
    }
}

/* An ordinary crash changes no votes; it is one that the others can do without. */
static bool crash(void)
{
    struct node *n = anyone(true, NULL), *lead = node_coordinator();
    const struct journal_members *m = lead != NULL ? journal_members(lead->j) : NULL;
    const struct journal_member *v = m != NULL ? jvoters_find(m, n->id) : NULL;
    unsigned survivors = there() - 1, here = 0, all = m != NULL ? jvoters_votes(m) : 0;
    struct journal_members before;

    for (size_t i = 0; m != NULL && i < m->n; i++) {
        const struct node *member = member_node(m->v[i].node);

        if (member->up && m->v[i].votes == 0) {
            return true; /* it has come back, and its vote is about to wake */
        }
        /* A10: a witness that was replaced by an empty disk cannot use its predecessor's vote. */
        here += member->up && member->disk.now.incarnation == m->v[i].incarnation ? m->v[i].votes : 0;
    }
    if (v == NULL || v->votes == 0 || here - 1 < all / 2 + 1) {
        return true;
    }
    before = *m;
    ends(n);
    if (!go_on("a node has died")) {
        return false;
    }
    check_votes_are_unchanged(&before, there() != survivors);
    return !sim.failed;
}

/* Those of the time before the healing: who is switched on now is known to all before another leaves. */
static void cancel_restarts(void)
{
    size_t kept = 0;

    for (size_t i = 0; i < sim.n_heap; i++) {
        if (sim.heap[i].type != ITEM_RESTART) {
            sim.heap[kept++] = sim.heap[i];
        }
    }
    sim.n_heap = kept;
    reorder();
}

bool leave_all(void)
{
    sim.planned = true;
    cancel_restarts();
    run_until(sim.now + KNOWN_MS); /* who came last may not be in every view yet */
    while (!sim.failed && there() > 1) {
        uint64_t kind = draw(10);

        if (!(kind < 6 ? leave() : kind < 8 ? come_back() : crash())) {
            return false;
        }
    }
    if (chance(300) && !sim.failed) { /* a planned power-down: the last one, too */
        ends_in_order(anyone(true, NULL));
    }
    for (unsigned i = 0; i < sim.n; i++) {
        if (!sim.nodes[i].up && !sim.nodes[i].gone) {
            push((struct item){.at = sim.now + draw(3000), .type = ITEM_RESTART, .node = i});
        }
    }
    run_until(sim.now + 3000);
    net_reform(0);
    return !sim.failed;
}
