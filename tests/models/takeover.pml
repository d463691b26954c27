/*
 * takeover.pml - the takeover timer of a lost node X, across elections, restarts of X's daemon, and the withdrawal of
 * X's promise to stop (W2, D7, K7). lease.pml covers clock drift and entries that are not committed yet.
 *
 * Invariant (S3): when the coordinator C acts on the expired timer, X no longer runs its VM.
 *
 * C loses and regains its role at any time. Meanwhile other coordinators can readmit X and lose it again, unseen by C.
 * A forced quorum can undo such entries. X's daemon restarts at any time. X withdraws and renews its promise at any
 * time, and learns late that a withdrawal was committed.
 *
 * Seeded errors:
 *   BUG_ANY_LOSS  the timer is kept although the node was lost again
 *   BUG_FORCED    the timer is kept across a forced quorum
 *   BUG_CONTACT   any contact with a coordinator renews the lease, even that of a lost node
 *   BUG_RESTART   a restarted daemon begins a new lease
 *   BUG_WITHDRAW  X keeps its VM as soon as it proposes to withdraw its promise
 *   BUG_ELECTED   X renews its own lease when it is elected, whatever its log says
 *
 * @holds
 * @breaks -DBUG_ANY_LOSS
 * @breaks -DBUG_FORCED
 * @breaks -DBUG_CONTACT
 * @breaks -DBUG_RESTART
 * @breaks -DBUG_WITHDRAW
 * @breaks -DBUG_ELECTED
 */
#define LEASE 3
#define LOSSES 3

/* The committed state. */
byte loss, losses; /* the number of X's current loss, or 0; the last number given out */
bool armed = true, forced;

/* X. */
mtype = { NOTHING, ARM, WITHDRAW };
mtype proposed = NOTHING;
bool bound = true, running = true;
byte lease_age;

/* C. */
bool leads = true, timer_forced;
byte timer_loss, waited;

#if defined(BUG_ANY_LOSS)
#define SAME_TIMER (timer_loss != 0 && loss != 0 && timer_forced == forced)
#elif defined(BUG_FORCED)
#define SAME_TIMER (timer_loss == loss)
#else
#define SAME_TIMER (timer_loss == loss && timer_forced == forced)
#endif

inline rebuild_timer()
{
    if
    :: leads -> waited = (SAME_TIMER -> waited : 0); timer_loss = loss; timer_forced = forced
    :: else
    fi
}

active proctype world()
{
    do
    :: d_step {
        if :: lease_age < LEASE -> lease_age++ :: else fi;
        if :: bound && lease_age >= LEASE -> running = false :: else fi;
        if :: timer_loss != 0 && waited < LEASE -> waited++ :: else fi
    }
    :: d_step { leads && loss != 0 && armed && waited >= LEASE -> assert(!running) } /* S3 */
    /* -- the lease -- */
    :: d_step { loss == 0 -> lease_age = 0; running = true }
#ifdef BUG_CONTACT
    :: d_step { leads -> lease_age = 0 }
#endif
#ifdef BUG_ELECTED
    :: d_step { !leads -> lease_age = 0 }
#endif
#ifdef BUG_RESTART
    :: d_step { lease_age = 0 }
#endif
    /* -- the promise; the proposal of a lost node is rejected -- */
    :: d_step { proposed == NOTHING -> proposed = ARM; bound = true }
    :: d_step { proposed == NOTHING ->
        proposed = WITHDRAW;
#ifdef BUG_WITHDRAW
        bound = false
#endif
    }
    :: d_step { proposed != NOTHING -> armed = (loss == 0 -> proposed == ARM : armed); proposed = NOTHING }
    :: d_step { proposed == NOTHING && !armed -> bound = false }
    /* -- losses and terms -- */
    :: d_step { loss == 0 && losses < LOSSES -> losses++; loss = losses; rebuild_timer() }
    :: d_step { loss != 0 -> loss = 0; rebuild_timer() }
    :: d_step { leads = !leads; rebuild_timer() }
    :: d_step { !leads && !forced -> forced = true; loss = timer_loss }
    od
}
