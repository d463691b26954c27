/*
 * abroad.pml - a VM migrates to an external host, which knows nothing of the journal (H1).
 *
 * Invariants: (S1) the VM never runs on both sides. (D2, S6) The side that runs it has the newest memory and disks.
 * (H1) It runs on the external host only after GONE is committed, and is never destroyed or deleted there afterwards.
 *
 * GOES ("it may be on the external host") is committed with the migration job, and the VM arrives paused. A successful
 * job commits GONE, and only then is the VM resumed. After any other outcome, once no migration agent can still be
 * active, a node queries the external host. The query destroys what that migration left there, and its answer commits
 * NO, so that the VM may run in the cluster again.
 *
 * The migration's last reply can be lost. The source then resumes, stays paused or exits, while the complete VM is
 * paused on the external host. Daemons restart, so agents outlive them and act late. Results are lost. The node loses
 * power and is fenced. The external host's administrator may resume the VM once the source has exited.
 * Bounds: one VM on one node, MOVES migrations, RESTARTS of daemons, OFFS power-offs.
 *
 * Seeded errors:
 *   BUG_START          the VM starts in the cluster while it may be on the external host
 *   BUG_ASK_EARLY      the host is queried while a migration agent may be active
 *   BUG_ANY_HALF       a query destroys any paused copy there, not only that of its own migration
 *   BUG_LATE_RESULT    a migration's success counts after its job was abandoned
 *   BUG_RUNS_AT_ONCE   the VM arrives running
 *   BUG_RELEASE_FIRST  the VM is resumed there before GONE is committed
 *
 * @holds
 * @breaks -DBUG_START
 * @breaks -DBUG_ASK_EARLY
 * @breaks -DBUG_ANY_HALF
 * @breaks -DBUG_LATE_RESULT
 * @breaks -DBUG_RUNS_AT_ONCE
 * @breaks -DBUG_RELEASE_FIRST
 * @long -DMOVES=3 -DRESTARTS=3 -DOFFS=2
 */
#ifndef MOVES
#define MOVES 2
#endif
#ifndef RESTARTS
#define RESTARTS 2
#endif
#ifndef OFFS
#define OFFS 1
#endif

/* a QEMU; what was seen of it */
#define ABSENT   0
#define RUNS     1
#define PAUSED   2
#define INCOMING 3
#define UNKNOWN  4
/* committed: has the host the VM? */
#define NO   0
#define GOES 1
#define GONE 2
/* jobs */
#define MOVE 1
#define ASK  2
/* results on their way */
#define NOTHING 0
#define MOVED   1
#define FAILED  2
#define NOT_THERE 1
#define RUNS_THERE 2

/* The committed state. */
byte abroad = NO;
bool claim = true;
byte obs = RUNS;
byte job, tag; /* tag: of the last move; it stands in the names of its files there */
bool taken;

/* The world. */
byte here = RUNS, there = ABSENT, there_tag;
bool old_here, old_there; /* its disks or memory lack what the other one has written */
byte mover, mover_tag; /* 0 none; 1 begins; 2 the half is there */
bool mover_heard;      /* the daemon that has begun it lives */
byte asker, asker_tag; /* an ask of a daemon that lives, */
byte orphan_tag;       /* … and one that nobody hears: the move that it is about; 0: none */
byte result, answer;   /* of the mover, of the asker */

byte moves, restarts, offs;

inline runs_here()  { here = RUNS; assert(there != RUNS && !old_here); old_there = true }
inline runs_there() { there = RUNS; assert(here != RUNS && !old_there); old_here = true }

inline ends_there(which)
{
#ifdef BUG_ANY_HALF
    if :: there == PAUSED || there == INCOMING -> assert(abroad != GONE); there = ABSENT :: else fi
#else
    if :: (there == PAUSED || there == INCOMING) && there_tag == which -> assert(abroad != GONE); there = ABSENT :: else fi
#endif
}

inline arrives()
{
    there = PAUSED; old_there = false;
#ifdef BUG_RUNS_AT_ONCE
    runs_there()
#endif
}

active proctype cluster()
{
    do
    /* ---- what is decided ---- */
    :: d_step { moves < MOVES && job == 0 && claim && obs == RUNS && abroad == NO ->
        moves++; tag = moves; job = MOVE; taken = false; abroad = GOES; obs = UNKNOWN }
#ifdef BUG_ASK_EARLY
    :: d_step { job == 0 && abroad == GOES -> job = ASK; taken = false }
#else
    :: d_step { job == 0 && abroad == GOES && (!claim || obs != UNKNOWN) -> job = ASK; taken = false }
#endif
#ifdef BUG_START
    :: d_step { job == 0 && !claim && abroad != GONE -> claim = true; obs = RUNS; runs_here() }
#else
    :: d_step { job == 0 && !claim && abroad == NO -> claim = true; obs = RUNS; runs_here() }
#endif
    :: d_step { job == 0 && claim && obs == PAUSED && here == PAUSED && abroad == NO -> obs = RUNS; runs_here() }
#ifdef BUG_RELEASE_FIRST
    :: d_step { abroad != NO && there == PAUSED -> runs_there() }
#else
    :: d_step { abroad == GONE && there == PAUSED -> runs_there() }
#endif

    /* ---- what is heard ---- */
    :: d_step { result == MOVED && (job == MOVE && taken
#ifdef BUG_LATE_RESULT
        || abroad == GOES
#endif
        ) -> result = NOTHING; job = 0; claim = false; obs = ABSENT; abroad = GONE; assert(there != ABSENT) }
    :: d_step { result == FAILED && job == MOVE && taken -> result = NOTHING; job = 0; obs = UNKNOWN }
    :: d_step { answer == NOT_THERE && job == ASK -> answer = NOTHING; job = 0; abroad = NO }
    :: d_step { answer == RUNS_THERE && job == ASK -> answer = NOTHING; job = 0; abroad = GONE }
    :: d_step { answer != NOTHING && job == 0 -> answer = NOTHING }
    :: d_step { result != NOTHING && !(job == MOVE && taken) -> result = NOTHING } /* of a job that is over */
    /* C3: where an agent is at work on the VM, nothing is known of it */
    :: d_step { job == 0 && claim && obs == UNKNOWN && mover == 0 && here != ABSENT -> obs = here }
    :: d_step { job == 0 && claim && obs == UNKNOWN && mover == 0 && here == ABSENT -> claim = false; obs = ABSENT }
    od
}

active proctype world()
{
    do
    /* ---- the move ---- */
    :: d_step { job == MOVE && !taken && mover == 0 && result == NOTHING -> taken = true; mover = 1; mover_tag = tag; mover_heard = true }
    :: d_step { mover == 1 && here == RUNS && there == ABSENT -> mover = 2; there = INCOMING; there_tag = mover_tag }
    :: d_step { mover == 1 -> mover = 0; if :: mover_heard -> result = FAILED :: else fi }
    :: d_step { mover == 2 && there == INCOMING && there_tag == mover_tag -> here = ABSENT; arrives(); mover = 0;
        if :: mover_heard -> result = MOVED :: else fi }
    /* its last answer is lost */
    :: d_step { mover == 2 && there == INCOMING && there_tag == mover_tag -> here = PAUSED; arrives(); mover = 3 }
    :: d_step { mover == 3 && here == PAUSED -> mover = 0; runs_here(); if :: mover_heard -> result = FAILED :: else fi }
    :: d_step { mover == 3 -> mover = 0; if :: mover_heard -> result = FAILED :: else fi }
    :: d_step { mover == 3 -> mover = 0; here = ABSENT; if :: mover_heard -> result = FAILED :: else fi }
    :: d_step { mover == 2 -> mover = 0; if :: mover_heard -> result = FAILED :: else fi }
    :: d_step { there == INCOMING && mover == 0 -> there = ABSENT } /* libvirt there gives it up */

    /* ---- the host is asked ---- */
    :: d_step { job == ASK && !taken && asker == 0 && answer == NOTHING -> taken = true; asker = 1; asker_tag = tag }
    :: d_step { asker == 1 -> asker = 0; ends_there(asker_tag); answer = (there == RUNS -> RUNS_THERE : NOT_THERE) }
    :: d_step { orphan_tag != 0 -> ends_there(orphan_tag); orphan_tag = 0 }

    :: d_step { there == PAUSED && here == ABSENT && !old_there -> runs_there() } /* by hand */

    /* ---- faults ---- */
    :: d_step { restarts < RESTARTS && job != 0 -> restarts++; /* the jobs of its daemon are over */
        if :: asker != 0 -> orphan_tag = asker_tag; asker = 0 :: else fi;
        mover_heard = false; answer = NOTHING;
        job = 0; obs = (claim -> UNKNOWN : ABSENT) }
    :: d_step { offs < OFFS && claim -> offs++; here = ABSENT; mover = 0; /* and it is fenced */
        job = 0; claim = false; obs = ABSENT }
    od
}
