/*
 * warm.pml - a quick migration in which the source saves a running guest's memory to a file, while the target already
 * loads it (C4, C5, C6; S1, S6, S7).
 *
 * Invariants: (S1) the VM runs on at most one node. (S8) The target does not open the disks while the source may write,
 * and the source does not continue while the target has them open. (C6) The source's QEMU is stopped only for a state
 * that another QEMU has loaded, and it continues only while the journal has no valid saved state.
 * (S7) A saved state is restored only if it is complete and the VM has not run since. (S6) A running VM has the newest
 * memory. The VM boots afresh only if no complete saved state is left, if it was allowed to continue since the save, or
 * if the target was also lost before any node knew of the save.
 *
 * There is one VM, the source S and the target T. A third node decides, from the committed state alone, so the
 * coordinator may change at any time. At any step a host can die, a daemon can die (its agents then cancel their work),
 * or an agent can be killed with all its processes. The steps correspond to this code:
 *
 *   decisions()           core/vm/mobility.c, core/op/quick.c, core/op/launch.c
 *   seen(), claim_ends()  core/claim.c; MAY_HAVE: claim_may_be_received()
 *   result()              core/apply/result.c
 *   agent = WRITES        agents/move/warm.c: warm_save_running_vm_memory()
 *                         `file` is PART while QEMU writes it, and WHOLE once QEMU has paused and closed its disks
 *   NAMES                 agents/move/save_state.c: save_commit_files(); a NAMED file is synced and has its checksum
 *   TOLD, accepted        agents/move/save.c: offer_state_to_target(); agents/move/warm.c: warm_await_acceptance()
 *   again, AGAIN          shell/job/job_result.c: start_agent_to_finish_killed_save();
 *                         agents/move/save_recovery.c: save_recover_interrupted()
 *   INCOMING, told        agents/move/receive.c: feed_available_memory_to_libvirt(), finish_receiving_memory()
 *   restore()             agents/move/restore.c: check_vm_absent_or_preloaded(), lock_and_restore_vm()
 *
 * Bounds: OFFS power-offs, KILLS of an agent, RESTARTS of a daemon, LOSSES of a node that is still running.
 *
 * Not modelled: late observations of a VM (see migrate.pml), and older saves, which their tags identify.
 *
 * Seeded errors:
 *   BUG_TELL_EARLY  the target gets the end of the state before the source's QEMU has closed its disks
 *   BUG_NO_WAIT     the source's QEMU is stopped before the target has accepted the state
 *   BUG_RUN_FIRST   the agent resumes the VM itself, after the target may have got the end of the state
 *   BUG_RUN_AGAIN   the agent that replaces a killed one resumes the VM
 *   BUG_RUN_BESIDE  the cluster resumes the source while the target still has its claim
 *   BUG_UNCONSUMED  the VM resumes before "consumed" is committed
 *   BUG_NOT_TRIED   a lost result counts as a failed save
 *   BUG_TRY_EARLY   the target tries to restore the VM while the source may still have it
 *   BUG_TAKE_HALF   an incomplete copy on the target is taken for the VM
 *
 * @holds
 * @holds -DOFFS=1 -DRESTARTS=2 -DKILLS=2
 * @breaks -DBUG_TELL_EARLY
 * @breaks -DBUG_NO_WAIT
 * @breaks -DBUG_RUN_FIRST
 * @breaks -DBUG_RUN_AGAIN
 * @breaks -DBUG_RUN_BESIDE
 * @breaks -DBUG_UNCONSUMED
 * @breaks -DBUG_NOT_TRIED
 * @breaks -DBUG_TRY_EARLY
 * @breaks -DBUG_TAKE_HALF
 * @long -DOFFS=3 -DKILLS=2 -DRESTARTS=2 -DLOSSES=2
 */
#ifndef OFFS
#define OFFS 2
#endif
#ifndef KILLS
#define KILLS 1
#endif
#ifndef RESTARTS
#define RESTARTS 1
#endif
#ifndef LOSSES
#define LOSSES 1
#endif
#define S 0
#define T 1
#define OTHER(n) (1 - (n))

/* jobs */
#define SAVE    1
#define RESTORE 2
#define RESUME  3
#define START   4
#define STOP    5 /* a half, by force */
/* a QEMU, and what was seen of it */
#define ABSENT   0
#define INCOMING 1
#define PAUSED   2
#define RUNS     3
#define UNKNOWN  4
/* the file */
#define NONE  0
#define PART  1
#define WHOLE 2
#define NAMED 3
/* the save's agent */
#define WRITES 1 /* it copies QEMU's stream to the file */
#define NAMES  2 /* the state has its name */
#define TOLD   3 /* the target may have the end */
#define DONE   4 /* it has stopped its QEMU */
#define AGAIN  5 /* the one before was killed */

/* The committed state. */
bool claim[2], half[2], lost[2];
byte obs[2] = ABSENT;
byte job, job_node;
bool taken;
bool saved, consumed;
bool begun;                   /* a save, since it was last seen to run */
bool tried;                   /* whether it was saved, at the target */
bool moved;                   /* one migration is enough */

/* The world. */
bool up[2] = true, daemon[2] = true, news[2]; /* news: a new boot, or a new daemon, has yet to say so */
bool booted[2];
byte qemu[2];
bool old[2];         /* the VM has run elsewhere since its memory was written */
byte file;
bool file_old;       /* the VM has run since */
bool spent;          /* "consumed" was committed */
bool let_go;         /* it was allowed to run on, from there or where it stood */
bool stopped;        /* what came to the target was ended by order, and nobody else had the VM */
bool none_there;     /* the target had nothing, or was lost as well, before anybody knew of the save */
bool writes;         /* QEMU sends its memory */
bool loadable;       /* whether a new QEMU can load the state; an update of all hosts may have changed that */
bool accepted;       /* the target's reply */
byte agent;          /* the save's */
bool again;          /* it was killed, and its daemon has seen it */
bool told;
bool ended[2], well; /* a job's agent has ended, and its result is under way */
byte offs, kills, restarts, losses, starts;

/* libvirt says "paused" of one that is still coming, too. */
#define LOOKS(n) (qemu[n] == INCOMING -> PAUSED : qemu[n])
#define READY(n) (!lost[n] && daemon[n] && !news[n])
#define ALONE(n) (claim[n] && !claim[OTHER(n)])
/* S7: nobody has said whether it was saved, and its source is gone, or does not have it. */
#ifdef BUG_NOT_TRIED
#define MAY_HAVE false
#elif defined BUG_TRY_EARLY
#define MAY_HAVE (claim[T] && half[T] && !saved && begun && !tried && READY(T) && job == 0)
#else
#define MAY_HAVE (ALONE(T) && half[T] && !saved && begun && !tried && READY(T))
#endif
/* The agent of the save holds the VM's lock there (C3). */
#define FREE(n) ((n) == T || agent == 0 && !again)

inline runs_on(n)
{
    assert(qemu[OTHER(n)] != RUNS);  /* S1 */
    assert(n == T || qemu[T] == ABSENT || qemu[T] == INCOMING && !told); /* S8 */
    assert(!saved || consumed);      /* C6 */
    assert(claim[n]);                /* C1 */
    assert(!old[n]);                 /* S6 */
    qemu[n] = RUNS;
    old[OTHER(n)] = (qemu[OTHER(n)] != ABSENT);
    file_old = true
}

inline ends(n)
{
    qemu[n] = ABSENT; old[n] = false
}

inline decide(kind, n)
{
    job = kind; job_node = n; taken = false; well = false
}

inline no_job()
{
    job = 0; taken = false; well = false; ended[0] = false; ended[1] = false
}

inline claim_ends(n)
{
    assert(qemu[n] == ABSENT); /* C1 */
    if
    :: n == T && half[T] && !tried && !saved && !stopped -> none_there = true
    :: else
    fi;
    claim[n] = false; half[n] = false; obs[n] = ABSENT
}

inline seen(n, what)
{
    obs[n] = what;
    if
    :: what == ABSENT -> claim_ends(n)
    :: what == RUNS -> begun = false; saved = false; consumed = false; half[n] = false
    :: else
    fi
}

/* Its node is lost, or its daemon has begun anew. */
inline drop_job(n)
{
    if
    :: job != 0 && job_node == n -> no_job()
    :: else
    fi;
    if :: claim[n] -> obs[n] = UNKNOWN :: else fi
}

inline power_off(n)
{
    up[n] = false; daemon[n] = false; news[n] = true; booted[n] = true;
    ends(n); ended[n] = false;
    if
    :: n == S ->
        agent = 0; again = false; writes = false;
        if :: file == WHOLE || file == PART -> file = NONE :: else fi /* nobody has synced it */
    :: else
    fi
}

inline agent_ends(success)
{
    agent = 0; ended[S] = (job == SAVE && daemon[S]); well = (success && ended[S])
}

inline result()
{
    if
    :: job == SAVE && well -> saved = true; consumed = false
    :: job == RESTORE && well -> half[job_node] = false; saved = true
    :: job == RESTORE && !well && !saved -> tried = true
    :: else
    fi;
    if
    :: job_node == S -> no_job(); seen(S, LOOKS(S))
    :: else -> no_job(); seen(T, LOOKS(T))
    fi
}

inline restore(n)
{
    assert(!spent); /* S7 */
    if
    :: qemu[n] == PAUSED && half[n] && file == NAMED -> well = true /* it was received */
    :: else ->
        ends(n);
        if
        :: file == NAMED && loadable -> assert(!file_old); qemu[n] = PAUSED; well = true /* S7 */
        :: else -> well = false
        fi
    fi
}

inline work(n)
{
    if
    :: job == RESTORE -> restore(n)
    :: job == RESUME && LOOKS(n) == PAUSED -> assert(qemu[n] != INCOMING); runs_on(n) /* all of its memory is there */
    :: job == START && qemu[n] == ABSENT ->
        assert(let_go || none_there || file != NAMED || file_old || !loadable); /* its memory is not thrown away */
        runs_on(n)
    :: job == STOP -> ends(n)
    :: else
    fi;
    ended[n] = true
}

/* On every node alike: core/vm/mobility.c, core/op/quick.c, core/op/launch.c */
inline decisions(n)
{
    if
    :: n == S && ALONE(S) && obs[S] == RUNS && READY(S) && READY(T) && !moved ->
        moved = true; begun = true; claim[T] = true; half[T] = true; obs[T] = UNKNOWN; decide(SAVE, S)
    /* what was received, or what the file has */
    :: saved && !consumed && ALONE(T) && half[T] && n == T && READY(T) -> decide(RESTORE, T)
    :: n == T && MAY_HAVE -> decide(RESTORE, T)
    :: saved && !consumed && !claim[0] && !claim[1] && READY(n) ->
        claim[n] = true; obs[n] = UNKNOWN; decide(RESTORE, n)
#ifdef BUG_UNCONSUMED
    :: saved && ALONE(n) && obs[n] == PAUSED && !half[n] && READY(n) -> decide(RESUME, n)
#else
    :: saved && !consumed && ALONE(n) && obs[n] == PAUSED && !half[n] -> consumed = true; spent = true; let_go = true
#endif
    :: (!saved || consumed) && ALONE(n) && obs[n] == PAUSED && READY(n) &&
#ifndef BUG_TAKE_HALF
        !half[n] &&
#endif
        true ->
        let_go = true; decide(RESUME, n)
#ifdef BUG_RUN_BESIDE
    :: n == S && claim[S] && obs[S] == PAUSED && READY(S) && claim[T] && !READY(T) -> decide(RESUME, S)
#endif
    :: n == T && claim[T] && half[T] && obs[T] == PAUSED && READY(T) &&
        (claim[S] && READY(S) && (obs[S] == RUNS || obs[S] == PAUSED) || !claim[S] && !saved && !MAY_HAVE) ->
        stopped = !claim[S]; decide(STOP, T)
    :: saved && consumed && !claim[0] && !claim[1] -> saved = false; consumed = false
    :: !saved && !claim[0] && !claim[1] && READY(n) && starts < 2 ->
        starts++; claim[n] = true; obs[n] = UNKNOWN; decide(START, n)
    fi
}

#ifdef BUG_RUN_BESIDE
#define WRONGLY(n) (n == S && claim[S] && obs[S] == PAUSED && READY(S) && claim[T] && !READY(T))
#else
#define WRONGLY(n) false
#endif
#define CAN_DECIDE(n) (WRONGLY(n) || \
    n == S && ALONE(S) && obs[S] == RUNS && READY(S) && READY(T) && !moved || \
    saved && !consumed && ALONE(T) && half[T] && n == T && READY(T) || \
    n == T && MAY_HAVE || \
    !claim[0] && !claim[1] && READY(n) && (saved || starts < 2) || \
    ALONE(n) && obs[n] == PAUSED && READY(n) || \
    n == T && claim[T] && half[T] && obs[T] == PAUSED && READY(T) && claim[S] && READY(S) && \
        (obs[S] == RUNS || obs[S] == PAUSED))

proctype node(byte me)
{
    do
    :: d_step { job == 0 && CAN_DECIDE(me) -> decisions(me) }
    /* a look, by a probe or an inventory: not at the target while its source may have saved it */
    :: d_step { job == 0 && claim[me] && READY(me) && FREE(me) && obs[me] != LOOKS(me) &&
            (me == S || !half[T] || READY(S) || !claim[S]) -> seen(me, LOOKS(me)) }
    /* jobs, but for the save */
    :: d_step { job > SAVE && job_node == me && !taken && READY(me) && FREE(me) -> taken = true; work(me) }
    :: d_step { job != 0 && job_node == me && ended[me] && READY(me) -> result() }

    /* losses, fences, boots, daemons */
    :: d_step { !lost[me] && (!up[me] || losses < LOSSES) ->
        if :: up[me] -> losses++ :: else fi;
        lost[me] = true; drop_job(me) }
    :: d_step { lost[me] && up[me] && offs < OFFS -> offs++; power_off(me) }
    :: d_step { lost[me] && !up[me] -> lost[me] = false; if :: claim[me] -> claim_ends(me) :: else fi } /* fenced */
    :: d_step { up[me] && offs < OFFS -> offs++; power_off(me) }
    :: d_step { !up[me] && !lost[me] && !claim[me] -> up[me] = true }
    :: d_step { up[me] && !daemon[me] -> daemon[me] = true }
    :: d_step { up[me] && daemon[me] && (news[me] || lost[me]) ->
        news[me] = false; lost[me] = false; drop_job(me);
        if :: booted[me] && claim[me] -> claim_ends(me) :: else fi;
        booted[me] = false }
    :: d_step { up[me] && daemon[me] && restarts < RESTARTS ->
        restarts++; daemon[me] = false; news[me] = true; ended[me] = false; if :: me == S -> again = false :: else fi }

    /* the save: its agent */
    :: d_step { me == S && job == SAVE && !taken && READY(S) && agent == 0 ->
        taken = true; told = false;
        if
        :: qemu[S] == RUNS -> agent = WRITES; writes = true; file = PART; file_old = false
        :: else -> ended[S] = true
        fi }
    :: d_step { me == S && agent == WRITES && file == WHOLE && qemu[S] == PAUSED -> file = NAMED; agent = NAMES }
    :: d_step { me == S && agent == NAMES -> agent = TOLD; told = true }
#ifdef BUG_TELL_EARLY
    :: d_step { me == S && agent == WRITES -> told = true }
#endif
#ifdef BUG_NO_WAIT
    :: d_step { me == S && agent == TOLD -> assert(loadable); ends(S); agent = DONE }
#else
    :: d_step { me == S && agent == TOLD && accepted -> assert(loadable); ends(S); agent = DONE } /* C6 */
#endif
    :: d_step { me == S && agent == DONE -> agent_ends(true) }
    /* … fails or is cancelled: before the state has its name, the VM may continue immediately */
    :: d_step { me == S && agent == WRITES -> writes = false; file = NONE; agent_ends(false) }
    :: d_step { me == S && agent == WRITES && qemu[S] == PAUSED && daemon[S] -> file = NONE; runs_on(S); agent_ends(false) }
    /* … and afterwards it stays paused. The storage may fail to delete the file. */
    :: d_step { me == S && (agent == NAMES || agent == TOLD) -> file = NONE; agent_ends(false) }
    :: d_step { me == S && (agent == NAMES || agent == TOLD) -> agent_ends(false) }
#ifdef BUG_RUN_FIRST
    :: d_step { me == S && agent == TOLD && qemu[S] == PAUSED -> file = NONE; runs_on(S); agent_ends(false) }
#endif
    /* … or is killed, with all its processes, which closes QEMU's pipe */
    :: d_step { me == S && agent != 0 && kills < KILLS ->
        kills++; agent = 0; writes = false; again = (daemon[S] && job == SAVE) }
    :: d_step { me == S && again -> again = false; agent = AGAIN }
    :: d_step { me == S && agent == AGAIN && qemu[S] == PAUSED && file == NAMED && accepted -> agent = TOLD }
    :: d_step { me == S && agent == AGAIN && qemu[S] != ABSENT && !(qemu[S] == PAUSED && file == NAMED && accepted) ->
        file = NONE;
#ifdef BUG_RUN_AGAIN
        if :: qemu[S] == PAUSED -> runs_on(S) :: else fi;
#endif
        agent_ends(false) }
    :: d_step { me == S && agent == AGAIN && qemu[S] == ABSENT ->
        if
        :: file == NAMED -> told = true; agent = DONE
        :: else -> agent_ends(false)
        fi }

    /* QEMU: pauses the guest, closes the disks and sends the rest */
    :: d_step { me == S && writes && qemu[S] == RUNS -> writes = false; file = WHOLE; file_old = false; qemu[S] = PAUSED }

    /* the target reads */
    :: d_step { me == T && claim[T] && half[T] && job == SAVE && READY(T) && qemu[T] == ABSENT -> qemu[T] = INCOMING }
    :: d_step { me == T && qemu[T] == INCOMING && told && loadable ->
        assert(qemu[S] != RUNS); /* S8 */
        qemu[T] = PAUSED; accepted = true }
    :: d_step { me == T && qemu[T] == INCOMING -> ends(T) } /* it fails, its agent dies, or nobody waits for it */

    :: d_step { qemu[me] == RUNS -> ends(me); if :: me == S -> writes = false; if :: file == PART -> file = NONE :: else fi :: else fi }
    od
}

init
{
    if :: loadable = true :: skip fi;
    atomic { claim[S] = true; obs[S] = RUNS; qemu[S] = RUNS; run node(S); run node(T) }
}
