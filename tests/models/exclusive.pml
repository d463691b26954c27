/*
 * exclusive.pml - VMs migrate live from node 0 to node 1, and their exclusive volume follows (D5, D13).
 *
 * Invariants: (D5) the volume is never mounted twice, nor unmounted under a VM that runs. (D13) A VM runs only
 * where the volume is mounted, with its real images open, and with memory that is as new as its disks.
 *
 * The coordinator is hostile: it commits any job that core_apply() accepts, at any time. Agents act later, fail,
 * and lose their results. A host crashes at any time, and is fenced later. migrate.pml has the migration itself;
 * here it is one step, and a lost result leaves a copy that is never resumed. A saved VM is like a stopped one.
 * Bounds: 2 VMs, 2 nodes, 1 migration and 1 cold start of each VM, any number of mounts, crashes and fences.
 *
 * Seeded errors: BUG_EARLY_MOUNT the target mounts while the source may have the volume; BUG_EARLY_UNMOUNT a VM
 * that is not on placeholders does not count as a user; BUG_STILL_PLACEHOLDER nor does one whose resume is
 * scheduled; BUG_EARLY_RESUME a VM resumes before the mount; BUG_NO_REOPEN the agent resumes it without reopening;
 * BUG_COLD_START a copy on placeholders does not prevent a cold start.
 *
 * @holds
 * @breaks -DBUG_EARLY_MOUNT
 * @breaks -DBUG_EARLY_UNMOUNT
 * @breaks -DBUG_STILL_PLACEHOLDER
 * @breaks -DBUG_EARLY_RESUME
 * @breaks -DBUG_NO_REOPEN
 * @breaks -DBUG_COLD_START
 */
mtype = { ABSENT, RUNNING, PAUSED, MOUNT, UNMOUNT, MIGRATE, RESUME, START, STOP, REAL, HALF, OPEN, REPLACING };

#define AT(v, n) (2 * (v) + (n))

/* The journal. A claim is 0, REAL, HALF (never resumed), OPEN (on placeholders) or REPLACING. */
mtype claim[4], job[4], volume_job[2];
bool held[2], online[2], migrated[2], started[2];

/* The world. */
mtype qemu[4];
bool mounted[2], down[2], placeholders[2], stale[2]; /* the last two: of a VM's copy on node 1 */

#if defined BUG_EARLY_UNMOUNT
#define USES(c) (c == REPLACING)
#elif defined BUG_STILL_PLACEHOLDER
#define USES(c) (c == REAL || c == HALF)
#else
#define USES(c) (c != 0 && c != OPEN)
#endif
#ifdef BUG_EARLY_MOUNT
#define MAY_MOUNT(n) true
#else
#define MAY_MOUNT(n) !held[1 - n]
#endif
#ifdef BUG_EARLY_RESUME
#define MAY_RESUME true
#else
#define MAY_RESUME online[1]
#endif
#ifdef BUG_COLD_START
#define NOWHERE(v) (claim[AT(v, 0)] == 0 && (claim[AT(v, 1)] == 0 || claim[AT(v, 1)] == OPEN) && n == 0)
#else
#define NOWHERE(v) (claim[AT(v, 0)] == 0 && claim[AT(v, 1)] == 0)
#endif
#define IDLE(v) (job[AT(v, 0)] == 0 && job[AT(v, 1)] == 0)

proctype volume(byte n)
{
    do
    :: d_step { volume_job[n] == 0 && MAY_MOUNT(n) -> held[n] = true; volume_job[n] = MOUNT }
    :: d_step { volume_job[n] == 0 && held[n] && !USES(claim[AT(0, n)]) && !USES(claim[AT(1, n)]) ->
                online[n] = false; volume_job[n] = UNMOUNT }
    :: d_step { volume_job[n] == MOUNT && !down[n] -> assert(!mounted[1 - n]); mounted[n] = true }
    :: d_step { volume_job[n] == MOUNT && mounted[n] -> online[n] = true; volume_job[n] = 0 }
    :: d_step { volume_job[n] == UNMOUNT && !down[n] ->
                assert(qemu[AT(0, n)] != RUNNING && qemu[AT(1, n)] != RUNNING); mounted[n] = false }
    :: d_step { volume_job[n] == UNMOUNT && !down[n] && !mounted[n] -> held[n] = false; volume_job[n] = 0 }
    :: d_step { volume_job[n] != 0 -> volume_job[n] = 0 } /* it fails, or its result is lost */
    :: d_step { !down[n] -> down[n] = true; mounted[n] = false; qemu[AT(0, n)] = ABSENT; qemu[AT(1, n)] = ABSENT }
    :: d_step { down[n] && job[AT(0, 0)] != MIGRATE && job[AT(1, 0)] != MIGRATE -> /* fenced, and back */
                down[n] = false; held[n] = false; online[n] = false; volume_job[n] = 0;
                claim[AT(0, n)] = 0; claim[AT(1, n)] = 0; job[AT(0, n)] = 0; job[AT(1, n)] = 0 }
    od
}

proctype vm(byte v; byte n)
{
    do
    :: d_step { n == 0 && IDLE(v) && !migrated[v] && claim[AT(v, 0)] == REAL && claim[AT(v, 1)] == 0 &&
                held[0] && !held[1] -> migrated[v] = true; claim[AT(v, 1)] = HALF; job[AT(v, 0)] = MIGRATE }
    :: d_step { job[AT(v, n)] == MIGRATE && qemu[AT(v, 0)] == RUNNING && !down[1] && !mounted[1] ->
                qemu[AT(v, 0)] = ABSENT; qemu[AT(v, 1)] = PAUSED; placeholders[v] = true; stale[v] = false }
    :: d_step { job[AT(v, n)] == MIGRATE && qemu[AT(v, 1)] == PAUSED && !down[0] ->
                claim[AT(v, 0)] = 0; claim[AT(v, 1)] = OPEN; job[AT(v, 0)] = 0 }

    :: d_step { n == 1 && IDLE(v) && claim[AT(v, 0)] == 0 && MAY_RESUME &&
                (claim[AT(v, 1)] == OPEN || claim[AT(v, 1)] == REPLACING) ->
                claim[AT(v, 1)] = REPLACING; job[AT(v, 1)] = RESUME }
    :: d_step { job[AT(v, n)] == RESUME && qemu[AT(v, 1)] == PAUSED ->
#ifndef BUG_NO_REOPEN
                placeholders[v] = !mounted[1];
#endif
                assert(mounted[1] && !placeholders[v] && !stale[v]); qemu[AT(v, 1)] = RUNNING }
    :: d_step { claim[AT(v, n)] == REPLACING && qemu[AT(v, n)] == RUNNING -> claim[AT(v, n)] = REAL }

    :: d_step { IDLE(v) && !started[v] && NOWHERE(v) && online[n] ->
                started[v] = true; claim[AT(v, n)] = REAL; job[AT(v, n)] = START }
    :: d_step { job[AT(v, n)] == START && qemu[AT(v, n)] == ABSENT && !down[n] ->
                assert(mounted[n] && qemu[AT(v, 1 - n)] != RUNNING); qemu[AT(v, n)] = RUNNING; stale[v] = true }

    :: d_step { IDLE(v) && claim[AT(v, n)] != 0 -> job[AT(v, n)] = STOP }
    :: d_step { job[AT(v, n)] == STOP && !down[n] -> qemu[AT(v, n)] = ABSENT; claim[AT(v, n)] = 0; job[AT(v, n)] = 0 }
    :: d_step { job[AT(v, n)] != 0 -> job[AT(v, n)] = 0 }
    od
}

init
{
    atomic {
        held[0] = true; online[0] = true; mounted[0] = true;
        claim[0] = REAL; claim[2] = REAL;
        qemu[0] = RUNNING; qemu[2] = RUNNING; qemu[1] = ABSENT; qemu[3] = ABSENT;
        run volume(0); run volume(1);
        run vm(0, 0); run vm(0, 1); run vm(1, 0); run vm(1, 1)
    }
}
