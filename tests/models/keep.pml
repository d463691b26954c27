/*
 * keep.pml - no_quorum=keep together with a takeover after a timeout, as with disk fencing (K2, K3, K5).
 *
 * Invariant (S3): when the takeover deadline has passed, the lost node X no longer runs its VM.
 *
 * X follows the last policy that it has learned. A policy is the time after its last answered heartbeat at which X
 * stops the VM: SHORT, LONG, or NEVER for a keeping node without a disk fence. The operator changes the policy at any
 * time. X might learn a change late or never, and its acknowledgement might be committed after further changes.
 *
 * Invariant (K11): until X is declared lost, prompt answers keep its VM running, however long the split lasts. Time is
 * stored as ages, so the search covers every duration.
 *
 * Invariant (K8): X is not declared lost for its silence, and keeps its VM, if no gap in its heartbeats is longer than
 * GAP. A gap is a stall of the witness or a restart of X's daemon, which inherits the lease.
 *
 * Answers pass through the witness. X can read an answer any number of times, however late, as from a stale copy of
 * the disk. After a forced quorum, the evicted voters go on answering X. lease.pml covers clock drift and elections.
 *
 * Seeded errors:
 *   BUG_FORGET   the deadline uses only the current policy
 *   BUG_OLD_ACK  an acknowledgement of an earlier change counts
 *   BUG_REPLAY   the lease runs from the time of reading an answer
 *   BUG_SLOT     X runs while its slot on the witness shows no eviction, as with sbd
 *   BUG_EXPIRES  an isolated node gets answers only for a limited time
 *   BUG_EVICTED  the deadline runs for an evicted node
 *   BUG_NO_GRACE the first missing heartbeat makes X lost
 *   BUG_RESTART  a restarted daemon begins a new lease
 *
 * @holds
 * @breaks -DBUG_FORGET
 * @breaks -DBUG_OLD_ACK
 * @breaks -DBUG_REPLAY
 * @breaks -DBUG_SLOT
 * @breaks -DBUG_EVICTED
 * @breaks -DBUG_EXPIRES
 * @breaks -DBUG_NO_GRACE
 * @breaks -DBUG_RESTART
 */
#define GAP 1
#define SHORT 3
#define LONG 5
#define NEVER 9
#define CHANGES 3
#define NONE 255

#define MAX(a, b) ((a) > (b) -> (a) : (b))

/* The committed state. */
byte policy[CHANGES + 1] = SHORT; /* by the number of the change */
byte changes;
byte earlier, replaced; /* the most lenient earlier policy, and the last change that replaced one */
bool lost, evicted;
byte waited; /* ticks since X was declared lost */

/* X. */
byte learned;              /* the last change that it has applied */
byte acknowledged = NONE;  /* an acknowledgement that is not committed yet */
byte lease_age;            /* ticks since it sent its newest answered heartbeat, up to LONG */
byte answer_age = LONG;    /* the same for the answer on X's copy of the witness */
bool running = true;
bool prompt = true; /* never have more than GAP ticks passed without a heartbeat whose answer X read */
byte silence;       /* ticks that have ended since such a heartbeat, up to SHORT */
byte isolated;      /* ticks, up to LONG */

#ifdef BUG_EXPIRES
#define ANSWERS (!lost && isolated < LONG)
#else
#define ANSWERS (!lost)
#endif

#ifdef BUG_NO_GRACE
#define GRACE 1
#else
#define GRACE (GAP + 1)
#endif

#ifdef BUG_FORGET
#define DEADLINE policy[changes]
#else
#define DEADLINE MAX(policy[changes], earlier)
#endif

#ifdef BUG_EVICTED
#define TIMER_RUNS (lost && DEADLINE != NEVER)
#else
#define TIMER_RUNS (lost && DEADLINE != NEVER && !evicted)
#endif

inline change_policy(next)
{
    if :: next < policy[changes] -> earlier = MAX(earlier, policy[changes]); replaced = changes + 1 :: else fi;
    changes++;
    policy[changes] = next;
    waited = 0
}

active proctype world()
{
    do
    :: d_step {
        if :: lease_age < LONG -> lease_age++ :: else fi;
        if :: answer_age < LONG -> answer_age++ :: else fi;
        if :: lease_age >= policy[learned] -> running = false :: else fi;
        if :: TIMER_RUNS && waited < LONG -> waited++ :: else fi;
        if :: isolated < LONG -> isolated++ :: else fi;
        if :: silence < SHORT -> silence++ :: else fi;
        prompt = prompt && silence <= GAP + 1;
        assert(!(TIMER_RUNS && waited >= DEADLINE && running)); /* S3 */
        assert(lost || !prompt || running)                      /* K11 */
    }
    /* -- heartbeats -- */
    :: d_step { silence = 0; if :: ANSWERS -> answer_age = 0; lease_age = 0 :: else fi }
    :: d_step { !lost || evicted -> answer_age = 0 }
    :: d_step { answer_age < LONG ->
#ifdef BUG_REPLAY
        lease_age = 0
#else
        lease_age = (answer_age < lease_age -> answer_age : lease_age)
#endif
    }
#ifdef BUG_SLOT
    :: d_step { lease_age = 0 } /* a stale copy of the witness never shows the eviction */
#endif
#ifdef BUG_RESTART
    :: d_step { silence > 0 -> lease_age = 0 }
#endif
    /* -- the policy -- */
    :: d_step { changes < CHANGES -> change_policy(SHORT) }
    :: d_step { changes < CHANGES -> change_policy(LONG) }
    :: d_step { changes < CHANGES -> change_policy(NEVER) }
    :: d_step { !lost && learned < changes -> learned++ }
    :: d_step { !lost -> acknowledged = learned }
    :: d_step { acknowledged != NONE ->
#ifdef BUG_OLD_ACK
        earlier = 0;
#else
        if :: acknowledged >= replaced -> earlier = 0 :: else fi;
#endif
        acknowledged = NONE
    }
    /* -- the loss -- */
    :: d_step { !lost && silence > GRACE -> lost = true; assert(!prompt) /* K8 */ }
    :: d_step { !lost -> lost = true } /* by an operator, or because its VMs fit elsewhere */
    :: d_step { !lost -> lost = true; evicted = true }
    od
}
