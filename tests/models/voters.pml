/*
 * voters.pml - the lease of lease.pml while voters are added and removed (W1, K5, A9).
 *
 * Invariant: once "X is lost" is committed, no majority answers a new heartbeat of X. lease.pml and keep.pml show that
 * the takeover is then safe, however late or often the earlier answers arrive.
 *
 * Each node uses the last voter list in its journal, committed or not. Any set of nodes stores an entry, so X can be
 * several changes behind, and the same list can return. An entry without a majority is dropped, but stays on the nodes
 * that have stored it; the next coordinator commits an entry of its own term before it changes the list. X counts only
 * answers that name its own list. Elections are left to members.pml.
 *
 * Seeded errors:
 *   BUG_ANY_LIST     X counts answers from voters with another list
 *   BUG_TWO_AT_ONCE  one entry changes two voters
 *   BUG_NEW_TERM     a new coordinator changes the list before it has committed an entry
 *
 * @holds
 * @breaks -DBUG_ANY_LIST
 * @breaks -DBUG_TWO_AT_ONCE
 * @breaks -DBUG_NEW_TERM
 * @long -DNODES=5 -DCHANGES=4
 */
#ifndef NODES
#define NODES 4 /* X is node 0 */
#endif
#ifndef CHANGES
#define CHANGES 4
#endif
#define FIRST 7 /* the first voter list, as a bit set */

#define HAS(set, n) (((set) >> (n)) & 1)
#define COUNT(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2) + HAS(set, 3) + HAS(set, 4))
#define IS_MAJORITY(set, of) (2 * COUNT((set) & (of)) > COUNT(of))

byte list[NODES] = FIRST; /* each node's voter list */
byte committed = FIRST;
byte changes;
bool new_term; /* the coordinator has not committed an entry yet */

/* These are 0 between two entries. */
byte stored; /* the nodes that store the entry */
byte answers, n;

#ifdef BUG_ANY_LIST
#define COUNTS(n) true
#else
#define COUNTS(n) (list[n] == list[0])
#endif

#ifdef BUG_NEW_TERM
#define MAY_CHANGE (changes < CHANGES)
#else
#define MAY_CHANGE (changes < CHANGES && !new_term)
#endif

inline open_term()
{
    d_step {
        new_term && IS_MAJORITY(stored, committed);
        for (n : 0 .. NODES - 1) { list[n] = (HAS(stored, n) -> committed : list[n]) };
        new_term = false; stored = 0; n = 0
    }
}

inline change_voters(toggled)
{
    d_step {
        (toggled) < 1 << NODES && (toggled) != committed && MAY_CHANGE;
        for (n : 0 .. NODES - 1) { list[n] = (HAS(stored, n) -> committed ^ (toggled) : list[n]) };
        new_term = !IS_MAJORITY(stored, committed ^ (toggled));
        committed = (new_term -> committed : committed ^ (toggled));
        changes++; stored = 0; n = 0
    }
}

/* The nodes that have stored "X is lost" no longer answer. */
inline check_loss_of_x()
{
    d_step {
        for (n : 0 .. NODES - 1) {
            answers = answers | (!HAS(stored, n) && HAS(list[n], n) && COUNTS(n)) << n
        };
        assert(!IS_MAJORITY(stored, committed) || !IS_MAJORITY(answers, list[0]));
        answers = 0; stored = 0; n = 0
    }
}

active proctype world()
{
    do
    :: atomic {
        select (stored : 1 .. (1 << NODES) - 1);
        if
        :: change_voters(1)
        :: change_voters(2)
        :: change_voters(4)
        :: change_voters(8)
        :: change_voters(16)
#ifdef BUG_TWO_AT_ONCE
        :: change_voters(4 | 8)
#endif
        :: open_term()
        :: check_loss_of_x()
        fi
    }
    od
}
