/*
 * Whom each corosync knows. It reads its host's corosync.conf as it starts, and when one of its ring asks all
 * of them to (corosync-cfgtool -R); clusterd writes that file (as adapters/corosync/members.c does), and an
 * operator copies it to a host that is new. Two hear each other where each knows the other. Where some of
 * them do not, no ring lasts: who hears both sides is asked to join by either (net_clash()).
 */
#include "adapters/corosync/members.h"
#include "sim.h"

#define LEAD_US   (500 * MS)
#define FOLLOW_US (2500 * MS)
#define AGAIN_US  (10 * SECOND)

void nodelist_init(struct host *h)
{
    h->nodelist.file = h->spare ? 0 : UINT64_MAX >> (NODES_MAX - sim.n0);
}

bool nodelist_hears(const struct host *a, const struct host *b)
{
    return (a->nodelist.known & NODE_BIT(b->id + 1)) != 0 && (b->nodelist.known & NODE_BIT(a->id + 1)) != 0;
}

bool nodelist_names_itself(const struct host *h)
{
    return (h->nodelist.file & NODE_BIT(h->id + 1)) != 0;
}

bool nodelist_start(struct host *h)
{
    h->nodelist.known = nodelist_names_itself(h) ? h->nodelist.file : 0;
    trace("%s: corosync's file has the nodes %llx", h->name, (unsigned long long)h->nodelist.file);
    return h->nodelist.known != 0;
}

/* ---- votequorum ---- */

/* A clusterd that is gone has no vote of the witness, as after the device's timeout. */
static bool has_witness_vote(const struct host *h)
{
    return h->sh != NULL && h->nodelist.witness && h->nodelist.vote;
}

unsigned nodelist_votes(const struct host *h)
{
    return h->nodelist.expected != 0
               ? h->nodelist.expected
               : (unsigned)__builtin_popcountll(h->nodelist.known) + h->nodelist.witness;
}

/* What it asks for: its file counts the quorum device, too, and what it was told to expect does not. */
static unsigned quorum(const struct host *h)
{
    bool device = h->nodelist.expected == 0 && !h->nodelist.witness && sim.qnetd.there;

    return (nodelist_votes(h) + device) / 2 + 1;
}

/* Quorum never falls by itself: who comes with more votes to expect brings them to all. */
void nodelist_ring(node_set group)
{
    unsigned most = 0;

    for (int i = 0; i < sim.n; i++) {
        if ((group & NODE_BIT(i + 1)) != 0 && nodelist_votes(&sim.hosts[i]) > most) {
            most = nodelist_votes(&sim.hosts[i]);
        }
    }
    for (int i = 0; i < sim.n; i++) {
        if ((group & NODE_BIT(i + 1)) != 0 && sim.hosts[i].nodelist.expected != 0) {
            sim.hosts[i].nodelist.expected = most;
        }
    }
}

void nodelist_expect(struct host *h, unsigned votes)
{
    unsigned there = has_witness_vote(h);

    for (int i = 0; i < sim.n; i++) {
        there += net_reaches(h, &sim.hosts[i]);
    }
    trace("%s: corosync is to expect %u votes, not %u", h->name, votes, nodelist_votes(h));
    votes = members_expected(votes, there, quorum(h));
    for (int i = 0; i < sim.n && votes >= there; i++) { /* fewer are refused */
        if (net_reaches(h, &sim.hosts[i])) {
            sim.hosts[i].nodelist.expected = votes;
            at(sim.now + between(MS, 50 * MS), ITEM_QUORUM, i, 0, 0);
        }
    }
}

bool nodelist_quorate(const struct host *h)
{
    return (unsigned)__builtin_popcountll(h->net.members) + has_witness_vote(h) + qnetd_votes(h) >= quorum(h);
}

void nodelist_witness(struct host *h, bool there, bool vote)
{
    if (h->nodelist.witness != there || h->nodelist.vote != vote) {
        trace("%s: corosync hears of a witness: %d, %d", h->name, there, vote);
        h->nodelist.witness = there;
        h->nodelist.vote = vote;
        at(sim.now + between(100, 5 * MS), ITEM_QUORUM, h->id, 0, 0);
    }
}

/* ---- what an operator does for it ---- */

/* From one that knows that `node add` has ended. Before that the new one would be heard by who has just read
 * its file, and not by the others. */
static const struct host *to_copy_from(const struct host *h)
{
    for (int i = 0; i < sim.n; i++) {
        const struct host *from = &sim.hosts[i];
        const struct node *n = from->sh != NULL && from->sh->replica.st->index == sim.newest_index
                                   ? state_node(from->sh->replica.st, (uint32_t)h->id + 1)
                                   : NULL;

        if (n != NULL && n->op == 0 && (from->nodelist.file & NODE_BIT(h->id + 1)) != 0) {
            return from;
        }
    }
    return NULL;
}

void nodelist_copy(struct host *h)
{
    const struct host *from = nodelist_names_itself(h) ? NULL : to_copy_from(h);

    if (from != NULL) {
        trace("%s: gets the corosync.conf of %s, with the nodes %llx", h->name, from->name,
              (unsigned long long)from->nodelist.file);
        h->nodelist.file = from->nodelist.file;
        host_corosync(h, true);
    }
}

/* A16: it was given up, and gets the survivors' list before it is switched on: with its own, which may lack
 * one of them, it would keep them from forming a ring. */
void nodelist_renew(struct host *h)
{
    for (int i = 0; i < sim.n; i++) {
        const struct host *from = &sim.hosts[i];

        if (from->sh != NULL && !from->old_line && local_state_is_current(&from->sh->replica)) {
            h->nodelist.file = from->nodelist.file;
        }
    }
}

/* Its corosync is stopped, and its file is to be another one. */
void nodelist_drop(struct host *h)
{
    trace("%s: its corosync.conf is old: it is stopped", h->name);
    h->nodelist.file = 0;
    host_corosync(h, false);
}

/* ---- what clusterd does for it ---- */

static void look_in(struct host *h, uint64_t us)
{
    h->nodelist.look_at = sim.now + us;
    at(h->nodelist.look_at, ITEM_LIST, h->id, h->session, 0);
}

static bool write_file(struct host *h)
{
    if (h->disk_bad_until > sim.now) {
        return false;
    }
    h->nodelist.file = h->nodelist.wanted;
    return true;
}

bool nodelist_want(struct host *h, node_set nodes, bool all, bool lead)
{
    trace("%s: corosync shall have the nodes %llx%s", h->name, (unsigned long long)nodes,
          !all   ? ", once all have them"
          : lead ? ", at once"
                 : "");
    h->nodelist.unread = (h->nodelist.unread || (all && !h->nodelist.all && lead)) &&
                         h->nodelist.session == h->session; /* as on_members() in members.c */
    h->nodelist.session = h->session;
    h->nodelist.all = all;
    h->nodelist.wanted = nodes;
    h->nodelist.look_at = UINT64_MAX;
    if (write_file(h) && all) {
        look_in(h, lead ? LEAD_US : FOLLOW_US);
    }
    return h->nodelist.file == nodes;
}

/* Its corosync stops, and would not find itself in its file any more. */
void nodelist_leave(struct host *h)
{
    trace("%s: was removed: its corosync is to stop", h->name);
    h->nodelist.wanted &= ~NODE_BIT(h->id + 1);
    look_in(h, between(MS, 500 * MS));
}

/* All of the ring read their files; votequorum counts anew, whether anything has changed or not. */
static void reload(const struct host *h)
{
    for (int i = 0; i < sim.n; i++) {
        struct host *other = &sim.hosts[i];

        if (other->net.ring == h->net.ring) {
            other->nodelist.known =
                nodelist_names_itself(other) ? other->nodelist.file : other->nodelist.known;
            other->nodelist.expected = 0;
            trace("%s: corosync knows the nodes %llx", other->name,
                  (unsigned long long)other->nodelist.known);
            at(sim.now + between(MS, 50 * MS), ITEM_QUORUM, i, 0, 0);
        }
    }
    net_changed();
}

void nodelist_look(struct host *h)
{
    if (sim.now < h->nodelist.look_at) {
        return; /* another time was set since */
    }
    if ((h->nodelist.wanted & NODE_BIT(h->id + 1)) == 0) {
        write_file(h) ? host_corosync(h, false) : look_in(h, AGAIN_US);
    } else if (!h->corosync || h->net.ring == NULL || h->net.ring->broken) {
        look_in(h, FOLLOW_US);
    } else if (h->nodelist.known != h->nodelist.wanted || h->nodelist.unread) {
        h->nodelist.unread = false;
        reload(h);
        look_in(h, FOLLOW_US);
    }
}
