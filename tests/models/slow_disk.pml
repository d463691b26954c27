/*
 * slow_disk.pml - a node whose disk is slow or hung, and whose daemon keeps running (A18, W1).
 *
 * Without flags: the lease. X has VMs, C coordinates, and D's writes end late or never. D answers X's heartbeats from
 * its memory, which can be ahead of its disk and of its state. A snapshot replaces D's entries at once, but its state
 * only when it is stored. D can crash, and can stop taking entries.
 *
 * With VOTES: the order of the vote changes for up to 9 nodes, as in stand_in.pml. That model shows that these changes
 * are safe whichever nodes the coordinator picks, so also for a node that is only slow.
 *
 * Invariants:
 *   lease       once "X is lost" is committed, D answers no heartbeat of X
 *   end         the vote changes end
 *   progress    no suspension needs a slow node's disk, unless the cluster needed one before
 *   spare vote  with two quick nodes and the witness, one of them can crash, and no commit needs a slow node
 *   crash       after such a crash, that stays so
 *   fallback    without the witness, or if one of the last two quick nodes leaves, the slow nodes vote
 *
 * Seeded errors:
 *   BUG_SNAPSHOT     D answers while it stores a snapshot
 *   BUG_ACK_EARLY    D acknowledges an entry that is only in its memory
 *   BUG_SLOW_VOTES   a slow node keeps its vote
 *   BUG_CAUGHT_UP    a slow node gets its vote back whenever it has caught up
 *   BUG_AFTER_CRASH  it gets it back when only one quick node is left
 *   BUG_NEVER_BACK   it gets it back only when its disk is quick
 *
 * @holds
 * @holds -DVOTES
 * @breaks -DBUG_SNAPSHOT
 * @breaks -DBUG_ACK_EARLY
 * @breaks -DVOTES -DBUG_SLOW_VOTES
 * @breaks -DVOTES -DBUG_CAUGHT_UP
 * @breaks -DVOTES -DBUG_AFTER_CRASH
 * @breaks -DVOTES -DBUG_NEVER_BACK
 */
#ifdef VOTES
/* Voting nodes: quick and staying; slow; leaving or off; crashed. `resting` slow nodes have no vote. */
byte quick, slow, departed, crashed, resting, w, steps;
bool usable, leaves; /* the witness is; one of the departed nodes has only asked to leave */

#define NODES           (quick + slow + departed + crashed)
#define HAS_SPARE(s, n) ((s) > ((n) + 1) / 2)
#define HELPS(s, n)     (!HAS_SPARE(s, NODES) && HAS_SPARE(s, NODES - (n)))
#define QUICK_MAJORITY  (2 * (quick + (w && usable)) > NODES + w)
#ifdef BUG_SLOW_VOTES
#define DUE (usable && HELPS(quick + slow, departed))
#else
#define DUE (usable && (HELPS(quick + slow, departed) || HELPS(quick, departed + slow)))
#endif
#if defined(BUG_CAUGHT_UP)
#define WITHHELD false
#elif defined(BUG_AFTER_CRASH)
#define WITHHELD (usable && quick >= 2)
#elif defined(BUG_NEVER_BACK)
#define WITHHELD true
#else
#define WITHHELD (usable && NODES >= 2 && (quick >= 2 || !leaves))
#endif

inline settle()
{
    steps = 0;
    do
    :: steps > 20 -> assert(false)
    :: usable && !w && (NODES % 2 == 0 || DUE) -> w = 1; steps++
    :: w && NODES % 2 == 1 && !DUE -> w = 0; steps++
    :: resting > 0 && !WITHHELD -> resting--; slow++; steps++
    :: w && DUE ->
        could = QUICK_MAJORITY;
        if
        :: departed > 0 -> departed--
        :: else -> slow--; resting++
        fi;
        assert(QUICK_MAJORITY || !could);
        steps++
    :: else -> break
    od
}

active proctype votes()
{
    bool could;

    select (quick : 1 .. 9);
    select (slow : 0 .. 9 - quick);
    select (departed : 0 .. 9 - quick - slow);
    select (w : 0 .. 1);
    usable = true;
    2 * (quick + slow + w) > NODES + w; /* there is a coordinator */
    settle();
    quick >= 2;
    if
    :: quick--; crashed++;
        assert(QUICK_MAJORITY);
        settle();
        assert(QUICK_MAJORITY);
        crashed--; departed++; /* it is fenced */
        settle();
        assert(QUICK_MAJORITY)
    :: usable = false;
        settle();
        assert(resting == 0)
    :: quick == 2 -> quick--; departed++; leaves = true;
        settle();
        assert(resting == 0)
    fi
}
#else
/* Where "X is lost" is on D. */
bool in_entries, on_disk, in_state, in_snapshot;
bool installing, committed;

#ifdef BUG_SNAPSHOT
#define ANSWERS (!in_entries && !in_state)
#else
#define ANSWERS (!in_entries && !in_state && !installing)
#endif
#ifdef BUG_ACK_EARLY
#define ACKNOWLEDGES in_entries
#else
#define ACKNOWLEDGES on_disk
#endif

active proctype lease()
{
    do
    :: d_step { !installing -> in_entries = true }
    :: d_step { in_entries -> on_disk = true }
    :: d_step { ACKNOWLEDGES -> committed = true } /* C has stored it too */
    :: d_step { committed && on_disk && in_entries -> in_state = true }
    /* Another coordinator cuts what is not committed. D's disk follows later, and acknowledges nothing meanwhile. */
    :: d_step { !committed -> in_entries = false; on_disk = false }
    :: d_step { !installing -> installing = true; in_snapshot = committed; in_entries = false; on_disk = on_disk && committed }
    :: d_step { installing -> installing = false; in_state = in_snapshot; on_disk = in_snapshot }
    /* A crash, or a failed write: D reads its disk again. */
    :: d_step { installing = false; in_state = false; in_entries = on_disk }
    :: d_step { ANSWERS -> assert(!committed) }
    od
}
#endif
