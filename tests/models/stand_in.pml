/*
 * stand_in.pml - the witness votes in place of a node that is off (A17).
 *
 * Three nodes and the witness, which is a voter that never stands (witness.pml). At each of its steps, the
 * coordinator may find any nodes staying and the others off, so a node leaves or returns at every step. Logs can
 * lag without limit, and coordinators change. T terms, L entries.
 *
 * Invariants:
 *   those of raft.h  one coordinator a term, which has all committed entries
 *   cold start       after a power failure in any state, any two nodes and the witness elect a coordinator
 *   spare vote       with SIZES, for up to 9 nodes: the changes end, and then the cluster has quorum. It also survives
 *                    one more failure if two nodes stay and no vote is lost with a crashed node
 *
 * Seeded errors:
 *   BUG_SUSPEND_FIRST  a vote is suspended before the witness has got one
 *   BUG_SWAP           one entry moves the vote from the node to the witness
 *   BUG_VOTERS_ONLY    a node whose vote is suspended never stands, even with the newest log
 *   BUG_QUORUM_ONLY    votes are suspended only to keep the present quorum
 *   BUG_PARITY         the witness loses its vote beside an odd number of nodes, although a suspension is due
 *
 * @holds
 * @holds -DSIZES
 * @breaks -DBUG_SUSPEND_FIRST
 * @breaks -DBUG_SWAP
 * @breaks -DBUG_VOTERS_ONLY
 * @breaks -DSIZES -DBUG_QUORUM_ONLY
 * @breaks -DSIZES -DBUG_PARITY
 * @long -DL=6
 */

/* The rules of voters.c. The nodes have n votes: s of them stay, and d are off or leaving. The witness has w. */
#define HAS_SPARE(s, n) ((s) > ((n) + 1) / 2)
#ifdef BUG_QUORUM_ONLY
#define FOR_SPARE(s, d, n) false
#else
#define FOR_SPARE(s, d, n) (!HAS_SPARE(s, n) && HAS_SPARE(s, (n) - (d)))
#endif
#define FOR_QUORUM(s, d, n, w) ((d) > 0 && 2 * ((s) + (w)) <= (n) + (w))
#define DUE(s, d, n, w) (FOR_QUORUM(s, d, n, w) || FOR_SPARE(s, d, n))

#ifdef BUG_SUSPEND_FIRST
#define ADDS_WITNESS(s, d, n, w) (!(w) && (n) % 2 == 0)
#define SUSPENDS(s, d, n, w) DUE(s, d, n, w)
#else
#define ADDS_WITNESS(s, d, n, w) (!(w) && ((n) % 2 == 0 || DUE(s, d, n, w)))
#define SUSPENDS(s, d, n, w) ((w) && DUE(s, d, n, w))
#endif
#ifdef BUG_PARITY
#define DROPS_WITNESS(s, d, n, w) ((w) && (n) % 2 == 1)
#else
#define DROPS_WITNESS(s, d, n, w) ((w) && (n) % 2 == 1 && !DUE(s, d, n, w))
#endif

#ifdef SIZES
active proctype sizes()
{
    byte s, d, crashed, w, steps;

    select (s : 1 .. 9);
    select (d : 0 .. 9 - s);
    select (crashed : 0 .. 9 - s - d);
    select (w : 0 .. 1);
    2 * (s + d + w) > s + d + crashed + w; /* there is a coordinator */
    do
    :: steps > 10 -> assert(false)
    :: ADDS_WITNESS(s, d, s + d + crashed, w) -> w = 1; steps++
    :: DROPS_WITNESS(s, d, s + d + crashed, w) -> w = 0; steps++
    :: SUSPENDS(s, d, s + d + crashed, w) ->
        if
        :: crashed > 0 && FOR_QUORUM(s, d, s + d + crashed, w) -> crashed--
        :: else -> d--
        fi;
        steps++
    :: else -> break
    od;
    assert(d == 0 || 2 * (s + w) > s + d + crashed + w);
    assert(s < 2 || crashed > 0 || 2 * (s + w - 1) > s + d + w)
}
#else
#define S 4
#define W 3 /* the witness */
#define BASE 7
#ifndef L
#define L 5 /* OPEN, and the four changes of a departure and a return */
#endif
#define COUNTED(m, s) (m)
#define GIVEN_UP(t, u) false
#include "raft.h"

bool begun;
hidden byte x_, off_, c_, v_, votes_, can_;
hidden byte src_[S], size_[S];

#define TERM_(s)      (size_[s] == 0 -> 0 : TERM_OF(AT(src_[s], size_[s])))
#define AHEAD_(a, b)  (TERM_(a) > TERM_(b) || (TERM_(a) == TERM_(b) && size_[a] > size_[b]))
#ifdef BUG_VOTERS_ONLY
#define MAY_STAND(c) ((set_ & BIT(c)) != 0)
#else
#define MAY_STAND(c) true
#endif

/* A node loads a newer log from the witness only if its own list gives the witness a vote. */
inline check_cold_start()
{
    for (c_ : 0 .. W) {
        voters(src[c_], size[c_]);
        v_ = ((set_ & BIT(W)) && BEHIND(W, c_) -> W : c_);
        src_[c_] = src[v_]; size_[c_] = size[v_]
    };
    can_ = 0; /* bit x: the others elect a coordinator while node x is off */
    for (c_ : 0 .. W - 1) {
        voters(src_[c_], size_[c_]);
        votes_ = 0;
        for (v_ : 0 .. W) { votes_ = votes_ | (AHEAD_(v_, c_) -> 0 : BIT(v_)) };
        for (off_ : 0 .. W - 1) {
            can_ = can_ | (off_ != c_ && MAY_STAND(c_) && MAJORITY(votes_ & ~BIT(off_), set_) -> BIT(off_) : 0)
        }
    };
    assert(can_ == 7)
}

/* As vote(), but a candidate needs no vote of its own (jvoters_learns()). */
inline elect(s, c, t)
{
    voters(src[c], size[c]);
    if
    :: (set_ & BIT(s)) && MAY_STAND(c) ->
        if :: term[c] < (t) -> term[c] = t; voted[c] = (c) + 1; granted[c] = BIT(c) :: else fi;
        term[s] = t; voted[s] = (c) + 1; granted[s] = 0;
        granted[c] = granted[c] | BIT(s);
        count_votes(c)
    :: else
    fi
}

#define NODE_VOTES COUNT(set_ & 7)
#define STAYING    COUNT(set_ & 7 & ~off_)
#define IS(rule)   (STAYING > 0 && rule(STAYING, NODE_VOTES - STAYING, NODE_VOTES, (set_ >> W & 1)))
#ifdef BUG_SWAP
#define WITNESS_JOINS(x) (BIT(W) | BIT(x))
#else
#define WITNESS_JOINS(x) BIT(W)
#endif

/* The coordinator looks at node x, while the nodes `off` are off or leaving. */
inline change(t, x, off)
{
    voters(t, end[t]);
    off_ = off;
    if
    :: cfg_ > commit[t] -> x_ = 0
    :: else ->
        x_ = ((set_ & BIT(x)) == 0 -> BIT(x) : /* it has returned */
             (IS(ADDS_WITNESS) -> WITNESS_JOINS(x) :
             (IS(DROPS_WITNESS) -> BIT(W) :
             (IS(SUSPENDS) && (off_ & BIT(x)) -> BIT(x) : 0))))
    fi;
    if
    :: x_ != 0 -> x_ = set_ ^ x_; append(t, x_)
    :: else
    fi
}

/* The nodes are alike, so 0 is the first to stand, and 1 the first to vote. */
#define PAIR(s, c)    (begun || ((c) == 0 && (s) == 1))
#define USED(t)       (t == 1 || term[0] >= t - 1 || term[1] >= t - 1 || term[2] >= t - 1)
#define MAY_CHANGE(s) (LEADS(s) && term[s] < T && end[term[s]] < L && IS_OPEN(term[s]))

#define VOTE(c, t) :: d_step { PAIR(_pid, c) && USED(t) && MAY_VOTE(_pid, c, t) -> \
                               begun = true; elect(_pid, c, t); check_cold_start(); skip }
#define HEAR(t)    :: d_step { MAY_HEAR(_pid, t) -> hear(_pid, t); check_cold_start(); skip }
#define CHANGE(x, off) :: d_step { MAY_CHANGE(_pid) -> change(term[_pid], x, off); check_cold_start(); skip }

active [S] proctype server()
{
    do
    FOR_TERMS_OF(VOTE, 0) FOR_TERMS_OF(VOTE, 1) FOR_TERMS_OF(VOTE, 2)
    FOR_TERMS(HEAR)
    CHANGE(0, 0) CHANGE(1, 0) CHANGE(2, 0) CHANGE(0, 1) CHANGE(1, 2) CHANGE(2, 4)
    CHANGE(0, 3) CHANGE(1, 6) CHANGE(2, 5)
    od
}
#endif
