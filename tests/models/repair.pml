/*
 * repair.pml - the repair of a path's SCSI registration, and its race with fencing (D20, D7).
 *
 * X has two paths to a LUN, and can write through each one that is registered. A path can lose its registration, as
 * after a new iSCSI login. A repair reads the LUN's keys, and then registers a path. Any time can pass between the two,
 * so a fence can land there. The fence removes X's key from all paths, queries it, and commits its result.
 *
 * X can be lost, rejoin, restart its daemon and reboot, all without bound. A job can time out while its agent hangs. Two
 * agents can exist at once. X learns of its loss, and its lease ends, at any later time or never.
 *
 * Invariants:
 *   fenced    from the moment that a fence counts until X reboots, no path is registered
 *   revival   a repair that begins after the key was removed does not bring it back
 *
 * Seeded errors:
 *   BUG_LOCAL      X repairs without a job, whenever it has a lease and finds its key
 *   BUG_COUNTS     a fence counts although a job is not known to have ended
 *   BUG_REJOIN     the job counts as ended when X rejoins without a reboot
 *   BUG_TIMEOUT    it counts as ended when it times out
 *   BUG_PARALLEL   a later job does not wait for this daemon's earlier agent
 *   BUG_ORPHAN     a later job succeeds while an earlier daemon's agent lives
 *   BUG_CUT        a fenced node that rejoins registers its key without a reboot
 *   BUG_NO_CHECK   a repair does not look for the key
 *
 * With SAME_NO_LEASE, a job also starts without a lease. The lease only keeps X from undoing fences that do not count.
 *
 * @holds
 * @holds -DSAME_NO_LEASE
 * @breaks -DBUG_LOCAL
 * @breaks -DBUG_COUNTS
 * @breaks -DBUG_REJOIN
 * @breaks -DBUG_TIMEOUT
 * @breaks -DBUG_PARALLEL
 * @breaks -DBUG_ORPHAN
 * @breaks -DBUG_CUT
 * @breaks -DBUG_NO_CHECK
 */
mtype = {NONE, REGISTER, REPAIR, BEGUN, CHECKED, ORDERED, REMOVED, CONFIRMED};

bool path[2] = true; /* registered */

/* The committed state. */
bool keyed = true, registering, lost, cut;
mtype job = NONE, fence = NONE;

/* X. `known` is a job that it has applied and not started. It is `current` while the cluster awaits its result. */
bool lease = true, current, succeeded;
mtype known = NONE;
mtype step[2] = NONE, kind[2] = NONE;
bool orphan[2], awaited[2], too_late[2]; /* too_late: the key has been gone since the agent began */

#define HAS_KEY (path[0] || path[1])
#define OTHER   (1 - i)

#ifdef SAME_NO_LEASE
#define HAS_LEASE true
#else
#define HAS_LEASE lease
#endif
#ifdef BUG_PARALLEL
#define HAS_TURN true
#else
#define HAS_TURN (step[OTHER] == NONE || orphan[OTHER])
#endif
#ifdef BUG_ORPHAN
#define IS_ALONE true
#else
#define IS_ALONE (step[OTHER] == NONE || !orphan[OTHER])
#endif
#ifdef BUG_NO_CHECK
#define FINDS_KEY true
#else
#define FINDS_KEY HAS_KEY
#endif
#ifdef BUG_CUT
#define MAY_REGISTER true
#else
#define MAY_REGISTER (!cut)
#endif

inline drop_job()
{
    job = NONE;
    current = false;
    succeeded = false;
    awaited[0] = false;
    awaited[1] = false
}

inline clear(k)
{
    step[k] = NONE;
    kind[k] = NONE;
    orphan[k] = false;
    awaited[k] = false;
    too_late[k] = false
}

inline finish()
{
    succeeded = succeeded || (awaited[i] && IS_ALONE);
    clear(i)
}

active [2] proctype agent()
{
    byte i = _pid;

end:
    do
    :: d_step { step[i] == NONE && known != NONE && HAS_LEASE && HAS_TURN ->
           step[i] = BEGUN; kind[i] = known; awaited[i] = current; too_late[i] = !HAS_KEY; known = NONE }
#ifdef BUG_LOCAL
    :: d_step { step[i] == NONE && lease && HAS_TURN -> step[i] = BEGUN; kind[i] = REPAIR; too_late[i] = !HAS_KEY }
#endif
    :: d_step { step[i] == BEGUN && (kind[i] == REGISTER || FINDS_KEY) -> step[i] = CHECKED }
    :: d_step { step[i] == BEGUN && kind[i] == REPAIR && !FINDS_KEY -> finish() }
    :: atomic { step[i] == CHECKED ->
           assert(kind[i] == REGISTER || !too_late[i]); /* revival */
           if
           :: path[0] = true; too_late[OTHER] = false
           :: path[1] = true; too_late[OTHER] = false
           :: finish()
           fi }
    :: d_step { step[i] != NONE -> clear(i) } /* it is killed */
    od
}

active proctype cluster()
{
end:
    do
    :: d_step { !lost && job == NONE && MAY_REGISTER ->
           job = (keyed -> REPAIR : REGISTER); known = job; current = true; registering = true }
    :: d_step { job != NONE && succeeded -> keyed = keyed || job == REGISTER; registering = false; drop_job() }
    :: d_step { job != NONE -> /* it has failed or timed out */
#ifdef BUG_TIMEOUT
           registering = false;
#endif
           drop_job() }
    :: d_step { !lost -> lost = true; drop_job() }
    :: d_step { lost && !cut && fence == NONE -> fence = ORDERED; keyed = false }
    :: d_step { fence == ORDERED -> path[0] = false; path[1] = false; fence = REMOVED }
    :: d_step { fence == REMOVED -> fence = (HAS_KEY -> NONE : CONFIRMED) }
    :: d_step { fence == CONFIRMED ->
#ifdef BUG_COUNTS
           cut = true;
#else
           cut = !registering;
#endif
           fence = NONE }
    /* N1: X is not online while a fence agent may act. It has then applied all entries. */
    :: d_step { lost && fence == NONE ->
#ifdef BUG_REJOIN
           registering = false;
#endif
           lost = false; lease = true; known = NONE }
    od
}

active proctype host()
{
end:
    do
    :: path[0] = false
    :: path[1] = false
    :: d_step { lost -> lease = false }
    :: d_step { orphan[0] = step[0] != NONE; orphan[1] = step[1] != NONE; known = NONE; drop_job() } /* a new daemon */
    :: d_step { fence == NONE -> /* a reboot; the LUN keeps its registrations */
           clear(0); clear(1); drop_job();
           known = NONE; keyed = false; registering = false; cut = false; lost = false; lease = true }
    :: assert(!cut || !HAS_KEY) /* fenced */
    od
}
