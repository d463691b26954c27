/*
 * power.pml - a guest cluster powers a VM off, and asks a node whether it is off (G4).
 *
 * Invariants: (1) If a node answers "off", no guest that was booted before the question exists any more: not in a QEMU
 * process, a saved state, or at another site. (2) After a power-off, and after the answer "off", no guest boots or resumes
 * until a start is committed.
 *
 * The journal is one committed state. The node that is asked has a copy of it, which may be outdated without limit. The
 * VM is started, migrated, saved and restored, and another site takes it over. Agents act late. Hosts are lost, and then
 * return, lose their power (by a fence device or their watchdog), or lose only their disks. In the last case, QEMU may
 * keep running. claims.pml and migrate.pml show that the claims are right, so a report is atomic here.
 * Bounds: one VM, 2 hosts, BOOTS boots of the guest; everything else without bound.
 *
 * Seeded errors:
 *   BUG_NO_BARRIER   the node answers from its copy immediately
 *   BUG_OLD_BARRIER  a barrier that was proposed before the question counts
 *   BUG_NO_CLAIMS    the desired state alone decides
 *   BUG_NO_DESIRED   the claims alone decide, so a recovery follows the answer
 *   BUG_SAVED        a saved state is ignored
 *   BUG_DISK_FENCE   a disk fence counts as a power-off
 *   BUG_ELSEWHERE    the other site is ignored
 *   BUG_UNDONE       cancelling the stop restores the desired state
 *
 * @holds
 * @breaks -DBUG_NO_BARRIER
 * @breaks -DBUG_OLD_BARRIER
 * @breaks -DBUG_NO_CLAIMS
 * @breaks -DBUG_NO_DESIRED
 * @breaks -DBUG_SAVED
 * @breaks -DBUG_DISK_FENCE
 * @breaks -DBUG_ELSEWHERE
 * @breaks -DBUG_UNDONE
 */
#ifndef BOOTS
#define BOOTS 3
#endif

/* The committed state. */
bool wanted, forced, saved, elsewhere;
bool claim[2], cut_off_on[2], lost[2], cut[2];

/* The world. A guest is named by the number of its boot, and 0 is none. */
byte guest[2], in_file, at_site, boots;
bool starting[2]; /* a committed job whose agent has not acted yet */

/* The node that is asked. */
bool copy_is_off;
bool proposed, committed; /* its barrier */
bool asked, barrier_counts;
byte boots_at_question;

bool must_stay_off;

#ifdef BUG_NO_CLAIMS
#define NO_CLAIMS true
#else
#define NO_CLAIMS (!claim[0] && !claim[1])
#endif
#ifdef BUG_NO_DESIRED
#define STOPPED true
#else
#define STOPPED !wanted
#endif
#ifdef BUG_SAVED
#define NOT_SAVED true
#else
#define NOT_SAVED !saved
#endif
#ifdef BUG_DISK_FENCE
#define NO_SURVIVOR true
#else
#define NO_SURVIVOR (!cut_off_on[0] && !cut_off_on[1])
#endif
#ifdef BUG_ELSEWHERE
#define ONLY_HERE true
#else
#define ONLY_HERE !elsewhere
#endif
#define IS_OFF (NO_CLAIMS && STOPPED && NOT_SAVED && NO_SURVIVOR && ONLY_HERE)

#define IS_NEW(g) (g == 0 || g > boots_at_question)
#define USABLE(n) (!lost[n] && !cut[n])
#define ONLY_ON(n) (claim[n] && !claim[1 - n] && USABLE(n) && guest[n] != 0)

active [2] proctype host()
{
    byte n = _pid;

    do
    :: d_step { wanted && !claim[0] && !claim[1] && !elsewhere && USABLE(n) ->
        assert(!must_stay_off); claim[n] = true; starting[n] = true }
    :: d_step { starting[n] && saved -> starting[n] = false; guest[n] = in_file; in_file = 0; saved = false }
    :: d_step { starting[n] && !saved && boots < BOOTS -> starting[n] = false; boots++; guest[n] = boots }
    :: d_step { starting[n] -> starting[n] = false }

    /* A migration and a save may finish after the power-off was committed. */
    :: d_step { wanted && ONLY_ON(n) && USABLE(1 - n) -> claim[1 - n] = true }
    :: d_step { claim[0] && claim[1] && !cut[n] && guest[n] != 0 && guest[1 - n] == 0 ->
        guest[1 - n] = guest[n]; guest[n] = 0 }
    :: d_step { ONLY_ON(n) -> in_file = guest[n]; guest[n] = 0; saved = true; claim[n] = false }

    :: d_step { guest[n] != 0 -> guest[n] = 0 } /* it is killed, or crashes */
    :: d_step { !lost[n] && !starting[n] && guest[n] == 0 -> claim[n] = false; cut_off_on[n] = false }
    :: d_step { !lost[n] && guest[n] != 0 -> claim[n] = true; cut_off_on[n] = false }

    :: d_step { lost[n] = !lost[n] }
    :: d_step { lost[n] -> guest[n] = 0; starting[n] = false; claim[n] = false; cut_off_on[n] = false; cut[n] = false }
    :: d_step { lost[n] && !cut[n] -> cut[n] = true; cut_off_on[n] = claim[n]; claim[n] = false }
    od
}

active proctype cluster()
{
    do
    :: d_step { wanted = true; forced = false; must_stay_off = false }
    :: d_step { wanted = false }
    :: d_step { wanted = false; forced = true; must_stay_off = true }
    /* A stop is cancelled while the VM still exists. */
#ifdef BUG_UNDONE
    :: d_step { !wanted && (claim[0] || claim[1]) -> wanted = true }
#else
    :: d_step { !wanted && (claim[0] || claim[1]) && !forced -> wanted = true }
#endif
    :: d_step { forced && saved && !claim[0] && !claim[1] -> saved = false; in_file = 0 }

    /* H1: the other site may take the saved guest. */
    :: d_step { !wanted && !forced && !elsewhere && (saved || claim[0] || claim[1]) -> elsewhere = true }
    :: d_step { elsewhere && saved && !claim[0] && !claim[1] -> at_site = in_file; in_file = 0; saved = false }
    :: d_step { elsewhere && at_site == 0 -> elsewhere = false }
    od
}

active proctype node()
{
    bool is_current; /* its copy has the barrier */

    do
    :: d_step { copy_is_off = IS_OFF; is_current = committed }
    :: d_step { !asked -> asked = true; boots_at_question = boots;
#ifdef BUG_OLD_BARRIER
        barrier_counts = proposed
#else
        barrier_counts = false
#endif
        }
    :: d_step { !proposed || is_current -> proposed = true; committed = false; is_current = false; barrier_counts = asked }
    :: d_step { proposed -> committed = true }
#ifdef BUG_NO_BARRIER
    :: d_step { asked && copy_is_off ->
#else
    :: d_step { asked && copy_is_off && barrier_counts && is_current ->
#endif
        asked = false;
        assert(IS_NEW(guest[0]) && IS_NEW(guest[1]) && IS_NEW(in_file) && IS_NEW(at_site));
        boots_at_question = 0;
        must_stay_off = must_stay_off || IS_OFF }
    od
}
