/*
 * arbiter.pml - half of the nodes continues with the vote of corosync-qnetd, which stores nothing (A11, A16).
 *
 * Invariants (raft.h): each term has at most one coordinator, and every later coordinator has all committed entries.
 *
 * There are two nodes, whose votes can be suspended and restored (A9). The voter set may also contain the arbiter, ARB.
 * The device itself is not modelled, so it may choose either node or both at any time. A node fences the other, and
 * once that is confirmed, forces the quorum in a term above any that either has seen. It may do so only if:
 *   - it has not heard from the other node since fencing it;
 *   - the voter set in its own log contains the arbiter; and
 *   - during this boot, it has seen an entry committed that the coordinator appended after learning of this boot.
 *
 * Votes change only after a set without the arbiter is committed. Nodes crash, boot and fence each other without limit,
 * and fencing never lies. Messages are delayed, lost or repeated, which covers every partition. Bounds: T terms, L
 * entries.
 *
 * Seeded errors:
 *   BUG_AT_ONCE   votes change while the arbiter is in the set
 *   BUG_ANY_BOOT  an entry that was seen during an earlier boot counts
 *   BUG_OWN_WORD  a node needs no coordinator that has learned of its boot
 *   BUG_ABSENT    the other node need only be absent, not fenced
 *   BUG_ANY_SET   the arbiter need not be in the node's voter set
 *
 * @holds
 * @breaks -DBUG_AT_ONCE
 * @breaks -DBUG_ANY_BOOT
 * @breaks -DBUG_OWN_WORD
 * @breaks -DBUG_ABSENT
 * @breaks -DBUG_ANY_SET
 * @long -DL=5
 * @long -DT=4
 */
#define S 2
#ifndef T
#define T 3
#endif
#ifndef L
#define L 4
#endif
#define ARB 16
#define BOTH 3
#define BASE (BOTH | ARB)
#define COUNT(m) (((m) & 1) + (((m) >> 1) & 1))
#define COUNTED(m, s) (m)
#define GIVEN_UP(t, u) false
#define OTHER(s) (1 - (s))
#define ACTS(s)  (LEADS(s) && !resigned[s] && !off[s])
#define NOTICES(t) (!off[author[t] - 1] && !resigned[author[t] - 1] && term[author[t] - 1] == (t))
bool off[S];
bool fenced[S];   /* this node has had the other switched off, and not heard of it since */
bool seen[S];     /* … has seen this boot of its own in what was committed */
bool resigned[S]; /* has booted since it won its term */
#include "raft.h"

byte known[T + 1] = 255; /* entries behind this one were appended by the author knowing the other's boot */
#define me _pid

inline power_off(s)
{
    off[s] = true; fenced[s] = false;
    if :: LEADS(s) -> resigned[s] = true :: else fi;
#ifndef BUG_ANY_BOOT
    seen[s] = false;
#endif
    if :: voted[s] == s + 1 -> voted[s] = NOBODY :: else fi;
    granted[s] = 0;
    if :: LEADS(OTHER(s)) -> known[term[OTHER(s)]] = 255 :: else fi
}

inline won(s, t) /* if it has */
{
    if :: term[s] == (t) && author[t] == (s) + 1 -> resigned[s] = false; known[term[s]] = (granted[s] == BOTH -> end[term[s]] - 1 : 255) :: else fi
}

inline force()
{
    voters(src[me], size[me]);
    if
#ifdef BUG_ANY_SET
    :: set_ & BIT(me) ->
#else
    :: (set_ & BIT(me)) && (set_ & ARB) ->
#endif
        if :: term[OTHER(me)] > term[me] -> term[me] = term[OTHER(me)] :: else fi;
        term[me]++;
        voted[me] = me + 1; granted[me] = BIT(me);
        win_with(me, BIT(me) | ARB);
        won(me, term[me])
    :: else
    fi
}

inline change() /* A9: one at a time, in an open term */
{
    voters(term[me], end[term[me]]);
    if
    :: IS_OPEN(term[me]) && cfg_ <= commit[term[me]] ->
        if
#ifndef BUG_AT_ONCE
        :: set_ & ARB -> k_ = set_ & BOTH
#else
        :: (set_ & ARB) && (set_ & BOTH) == BOTH -> k_ = BIT(me) | ARB
        :: (set_ & ARB) && (set_ & BOTH) != BOTH -> k_ = BOTH | ARB
#endif
        :: set_ == BOTH -> k_ = BIT(me)
        :: set_ == BOTH -> k_ = BIT(OTHER(me))
        :: set_ == BOTH -> k_ = BASE
        :: set_ == BIT(me) -> k_ = BOTH
        :: set_ == BIT(OTHER(me)) -> k_ = 0
        fi;
        x_ = k_; append(term[me], x_)
    :: else
    fi
}
hidden byte x_;

#ifdef BUG_ABSENT
#define GONE true
#else
#define GONE fenced[me]
#endif
#ifdef BUG_OWN_WORD
#define SEES true
#else
#define SEES (match[(t_) * S + me] > known[t_] && commit[t_] > known[t_])
#endif
hidden byte t_;

#define USED(t) (t == 1 || term[0] >= t - 1 || term[1] >= t - 1)
#define FIRST(c) ((c) == 0 || term[0] > 0) /* the nodes are alike */

#define VOTE(c, t) :: d_step { !off[me] && !off[c] && FIRST(c) && USED(t) && MAY_VOTE(me, c, t) -> \
    fenced[me] = false; fenced[c] = false; vote(me, c, t); won(c, t) }
#define HEAR(t)    :: d_step { !off[me] && MAY_HEAR(me, t) -> \
    resigned[me] = false; if :: NOTICES(t) -> fenced[me] = false :: else fi; \
    hear(me, t); t_ = t; if :: SEES -> seen[me] = true :: else fi; t_ = 0 }
#define ALONE(t)   :: d_step { !off[me] && term[me] < t && USED(t) -> \
    stand_alone(me, t); won(me, t) }

active [S] proctype node()
{
    do
    FOR_TERMS_OF(VOTE, 0) FOR_TERMS_OF(VOTE, 1)
    FOR_TERMS(HEAR)
    FOR_TERMS(ALONE)
    :: d_step { ACTS(me) && term[me] < T && end[term[me]] < L -> append(term[me], 0) }
    :: d_step { ACTS(me) && term[me] < T && end[term[me]] < L -> change() }
    :: d_step { ACTS(me) && !seen[me] && IS_OPEN(term[me]) -> seen[me] = true }
    :: d_step { !off[me] && seen[me] && !fenced[me] -> /* it has the other switched off */
        power_off(OTHER(me)); fenced[me] = true }
    :: d_step { !off[me] && seen[me] && GONE && term[me] < T && term[OTHER(me)] < T && size[me] < L -> force() }
    :: d_step { !off[me] && !off[OTHER(me)] && (fenced[me] || ACTS(me) && known[term[me]] == 255) ->
        fenced[me] = false; /* it hears of the other's boot */
        if :: ACTS(me) -> known[term[me]] = end[term[me]] :: else fi }
    :: d_step { !off[me] -> power_off(me) }
    :: d_step { off[me] -> off[me] = false }
    od
}
