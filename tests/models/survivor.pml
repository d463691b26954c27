/*
 * survivor.pml - which of two separated nodes gets the witness's vote (K10).
 *
 * Invariants: the vote changes sides at most once; a node that is degraded throughout never
 * declares one lost that is healthy throughout; and once the notes are current, some node may be the coordinator.
 *
 * Health changes at any time. A note shows a node's fitness when it was written, and is read late. A new coordinator
 * has read a note that was written after the resignation. witness.pml covers the vote itself.
 *
 * Seeded errors:
 *   BUG_HASTY      a degraded coordinator declares the other node lost before it has read a note
 *   BUG_FIT_AGAIN  a node that has yielded reports that it is fit
 *   BUG_ANY_PEER   a degraded node yields to a degraded one too
 *
 * @holds
 * @breaks -DBUG_HASTY
 * @breaks -DBUG_FIT_AGAIN
 * @breaks -DBUG_ANY_PEER
 */
#define NOBODY 2

mtype = { UNREAD, FIT, UNFIT };
mtype note[2] = UNREAD;
bool degraded[2], changed, yielded[2], lost[2];
byte coordinator, last, handovers;

#ifdef BUG_FIT_AGAIN
#define FITNESS(n) (!degraded[n] -> FIT : UNFIT)
#else
#define FITNESS(n) (!degraded[n] && !yielded[n] -> FIT : UNFIT)
#endif
#ifdef BUG_ANY_PEER
#define YIELDS(n) (degraded[n] && !lost[1 - n] && note[1 - n] != UNREAD)
#else
#define YIELDS(n) (degraded[n] && !lost[1 - n] && note[1 - n] == FIT)
#endif
#ifdef BUG_HASTY
#define WAITS(n) false
#else
#define WAITS(n) (degraded[n] && note[1 - n] == UNREAD)
#endif

active [2] proctype node()
{
    byte n = _pid;

    if :: degraded[n] = true :: skip fi;
    do
    :: d_step { degraded[n] = !degraded[n]; changed = true }
    :: d_step { note[n] = FITNESS(n) }
    :: d_step { coordinator == n && YIELDS(n) -> coordinator = NOBODY; yielded[n] = true; note[n] = FITNESS(n) }
    :: d_step { coordinator == NOBODY && !YIELDS(n) ->
        coordinator = n; handovers = handovers + (last != n); last = n;
        assert(handovers <= 1)
    }
    :: d_step { coordinator == n && !YIELDS(n) && !WAITS(n) ->
        lost[1 - n] = true;
        assert(changed || !degraded[n] || degraded[1 - n])
    }
    :: d_step { note[0] == FITNESS(0) && note[1] == FITNESS(1) -> assert(!YIELDS(0) || !YIELDS(1)) }
    od
}
