/*
 * witness_copy.pml - a copy of the disk witness has no vote where there is evidence of it (A12).
 *
 * Two nodes write numbered headers. At any time the disk is copied, and node 1 switches to the copy. A node counts its
 * disk if the label has the incarnation in its member list, and no header is older than the node knows it to be. It knows
 * its own number, also from its last journal write, and the other's from reports. Either node, as the coordinator, gives
 * its disk a new incarnation if either has found a disk outdated. Nodes restart and the network splits without bound.
 *
 * Invariant: the nodes never count different disks once there is evidence. Evidence is a journal write of node 1 that
 * follows a header which the copy lacks; or an outdated disk that the coordinator has had the time to act on.
 *
 * Seeded errors: BUG_FORGETS a restart loses the own number; BUG_WRITES a node keeps writing to an outdated disk;
 * BUG_SILENT a follower does not report an outdated disk; BUG_SAME_LABEL the incarnation stays.
 *
 * @holds
 * @breaks -DBUG_FORGETS
 * @breaks -DBUG_WRITES
 * @breaks -DBUG_SILENT
 * @breaks -DBUG_SAME_LABEL
 */
#define BEATS 3
#define LABELS 3
#define me    _pid
#define other (1 - _pid)
#define HEADER(n, of) header[2 * disk[n] + (of)]
#define MEMBER(n)     (label[disk[n]] == member)
#define OUTDATED(n)   (MEMBER(n) && (HEADER(n, n) < own[n] || HEADER(n, 1 - n) < reported[n]))
#define COUNTS(n)     (MEMBER(n) && !OUTDATED(n))

byte label[2] = 1, member = 1, labels = 1;
byte header[4];                       /* by disk and node */
byte disk[2];                         /* the disk that each node uses */
byte own[2], stored[2], reported[2];  /* header numbers: in memory, in clusterd.mark, and the other node's */
bool copied, evidence;

active [2] proctype node()
{
end:
    do
#ifdef BUG_WRITES
    :: d_step { MEMBER(me) && own[me] < BEATS -> own[me]++; HEADER(me, me) = own[me] }
#else
    :: d_step { COUNTS(me) && HEADER(me, me) < BEATS -> HEADER(me, me)++; own[me] = HEADER(me, me) }
#endif
    :: d_step { stored[me] = own[me] }
    :: d_step { reported[other] = own[me] }
#ifdef BUG_FORGETS
    :: d_step { own[me] = 0; reported[me] = 0 }
#else
    :: d_step { own[me] = stored[me]; reported[me] = 0 }
#endif
    :: d_step { me == 1 && !copied -> copied = true; label[1] = label[0]; header[2] = header[0]; header[3] = header[1] }
    :: d_step { me == 1 && copied && disk[1] == 0 -> disk[1] = 1; evidence = stored[1] > header[3] }
    /* The coordinator writes a label. The member list changes in a later step, which a split can prevent. */
    :: d_step { labels < LABELS && (OUTDATED(me) || OUTDATED(other) || !MEMBER(me)) ->
        evidence = true;
        if
#if defined(BUG_SILENT)
        :: COUNTS(me)
#elif defined(BUG_SAME_LABEL)
        :: true
#endif
        :: else -> labels++; label[disk[me]] = labels; HEADER(me, 0) = 0; HEADER(me, 1) = 0
        fi }
    :: d_step { label[disk[me]] > member -> member = label[disk[me]];
        own[0] = 0; own[1] = 0; stored[0] = 0; stored[1] = 0; reported[0] = 0; reported[1] = 0 }
    :: d_step { assert(!(evidence && disk[0] != disk[1] && COUNTS(0) && COUNTS(1))) }
    od
}
