/*
 * switch.pml - a planned failover: the replica site takes a VM over at its operator's request (H1).
 *
 * Invariants: (H1) the VM never runs at both sites, and starts at the replica site only with all of its writes. (C6)
 * Saved memory is used at most once, and only with the disks that belong to it.
 *
 * The sites do not share a journal. The replica site numbers each failover request (`wish`). The primary site commits
 * that the VM may be at the replica site (`asked`), and shuts it down or saves it. Once the last changes and any saved
 * memory have arrived, it sends a handover (`gift`). Only then may the replica site start the VM. It can also cancel
 * the request, and the primary site must learn that before it restarts the VM; so it queries the outcome.
 *
 * Any message can be delayed, repeated or lost. The operator's command can die at any moment, and another can begin.
 * Bounds: one VM, WISHES requests.
 *
 * Seeded errors:
 *   BUG_START       the VM starts at the primary site while it may be at the replica site
 *   BUG_EARLY       the handover is sent while the VM still runs
 *   BUG_OLD_GIFT    a handover for an earlier request counts
 *   BUG_OLD_NO      an answer about an earlier request counts
 *   BUG_UNASKED     the replica site starts the VM before the handover
 *   BUG_UNCHECKED   the replica site uses a handover whose request it has since cancelled
 *   BUG_OLD_MEMORY  memory that was sent for an earlier request is used
 *
 * @holds
 * @breaks -DBUG_START
 * @breaks -DBUG_EARLY
 * @breaks -DBUG_OLD_GIFT
 * @breaks -DBUG_OLD_NO
 * @breaks -DBUG_UNASKED
 * @breaks -DBUG_UNCHECKED
 * @breaks -DBUG_OLD_MEMORY
 * @long -DWISHES=4
 */
#ifndef WISHES
#define WISHES 3
#endif
#define MOST 4 /* wishes */

/* the other site's */
#define NOT    0
#define WANTED 1
#define GIVEN  2
#define TAKEN  3

/* Its own site: what is committed there, … */
byte asked, questions, wish; /* asked: the question whose answer lets it start; 0: none */
bool ran, gone;
byte life = 1, saved; /* its lives begin with each start here; saved: the one whose memory is kept; 0: none is */
/* … and the VM. */
bool here = true, missing = true; /* missing: it has written what the other site lacks */

/* The other site. */
byte want, number;
bool there, seen; /* seen: its command has read that it is given */
byte memory;      /* the life with whose memory the VM would go on there; 0: it would boot */

/* What was said: it may be heard at any time from then on. */
bool wanted[MOST + 1], gift[MOST + 1], no[MOST + 1], yes;
byte about[MOST + 1]; /* the wish that a question is about */
byte sent[MOST + 1];  /* memory that goes with a gift */

byte n;

inline starts_here()
{
    here = true; missing = true; saved = 0; assert(!there);
    if :: life <= MOST + 1 -> life++ :: else fi /* more are there only where it starts without a word */
}
inline starts_there() { there = true; assert(!here && !missing && (memory == 0 || memory == life)) }

inline hands_over(which)
{
    if :: asked == 0 -> ran = here :: else fi;
    questions++; asked = questions; wish = which; about[asked] = which
}

active proctype own()
{
    do
    /* each wish is heard once, maybe late */
    :: d_step { wanted[1] && !gone && wish < 1 -> hands_over(1) }
    :: d_step { wanted[2] && !gone && wish < 2 -> hands_over(2) }
    :: d_step { wanted[3] && !gone && wish < 3 -> hands_over(3) }
    :: d_step { wanted[4] && !gone && wish < 4 -> hands_over(4) }
    :: d_step { asked != 0 && here -> here = false }
    :: d_step { asked != 0 && here -> here = false; saved = life }
    :: d_step { !here && missing && want != TAKEN -> missing = false; /* the last changes arrive */
        if :: want == GIVEN -> want = NOT :: else fi }
#ifdef BUG_EARLY
    :: d_step { asked != 0 && !gift[wish] -> gift[wish] = true }
#else
    :: d_step { asked != 0 && !here && !missing && !gift[wish] -> gift[wish] = true; sent[wish] = saved }
#endif
#ifdef BUG_START
    :: d_step { !here && !gone -> starts_here() }
#else
    :: d_step { !here && !gone && asked == 0 -> starts_here() }
#endif
#ifdef BUG_OLD_NO
    :: d_step { asked != 0 && (no[1] || no[asked]) -> asked = 0; if :: ran && !here -> starts_here() :: else fi }
#else
    :: d_step { asked != 0 && no[asked] -> asked = 0; if :: ran && !here -> starts_here() :: else fi }
#endif
    :: d_step { yes && !gone -> gone = true; asked = 0 }
    od
}

active proctype other()
{
    do
    :: d_step { want == NOT && number < WISHES -> number++; want = WANTED; wanted[number] = true }
#ifdef BUG_OLD_GIFT
    :: d_step { want == WANTED && (gift[1] || gift[number]) -> want = GIVEN }
#elif defined(BUG_OLD_MEMORY)
    :: d_step { want == WANTED && gift[number] -> want = GIVEN; if :: memory == 0 -> memory = sent[number] :: else fi }
#else
    :: d_step { want == WANTED && gift[number] -> want = GIVEN; memory = sent[number] }
#endif
    :: d_step { want == GIVEN && !seen -> seen = true }
#ifdef BUG_UNASKED
    :: d_step { want == WANTED -> want = TAKEN; starts_there() }
#endif
#ifdef BUG_UNCHECKED
    :: d_step { seen && want != TAKEN -> want = TAKEN; starts_there() }
#else
    :: d_step { seen && want == GIVEN -> want = TAKEN; starts_there() }
#endif
    :: d_step { want == WANTED || want == GIVEN -> want = NOT } /* the operator's, or his command has died */

    /* ---- what it answers ---- */
    :: d_step { want == TAKEN && !yes -> yes = true }
    :: d_step { n = 1;
        do
        :: n <= questions && (no[n] || want == TAKEN || (want != NOT && about[n] == number)) -> n++
        :: else -> break
        od;
        if :: n <= questions -> no[n] = true :: else fi; n = 0 }
    od
}
