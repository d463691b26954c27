/* The faults that sim_sweep.c injects at each step of a path. */
#include "core/exclusive/exclusive.h"
#include "sim_path.h"

#define LONG_US  (15 * SECOND) /* longer than fencing, and than the timeout of a migration */
#define SHORT_US SECOND

static bool always(void)
{
    return true;
}

/* D13: a VM that has arrived ahead of its exclusive volume is restarted if the volume cannot follow. */
static bool leaves_before_volume(void)
{
    const struct state *st = shell_state(path_coordinator()->sh);

    for (unsigned i = 0; i < st->ops; i++) {
        const struct op *o = &st->op[i];

        if (o->state < OPS_DONE && (o->kind == OP_LIVE || o->kind == OP_TOGETHER) && o->mode != MIG_QUICK &&
            vm_exclusive(st, state_vm(st, o->subject)) != NULL) {
            return true;
        }
    }
    return false;
}

/* ---- hosts ---- */

static void crash(struct host *h, uint64_t us)
{
    h->away = us > 0;
    host_crash(h);
}

/* C5, H1, S7: memory that was saved, or has arrived paused, is used only if the result of that job is known.
 */
static bool loses_result(void)
{
    const struct state *st = shell_state(path_coordinator()->sh);

    for (unsigned i = 0; i < st->jobs; i++) {
        if (st->job[i].kind == JOB_SAVE || st->job[i].kind == JOB_HAND_OVER ||
            (st->job[i].kind == JOB_MIGRATE && (st->job[i].flags & EVF_PAUSED) != 0)) {
            return true;
        }
    }
    return false;
}

static void kill_daemon(struct host *h, uint64_t us)
{
    (void)us;
    daemon_kill(h);
}

/* ---- links ---- */

static void isolate(struct host *h, uint64_t us)
{
    (void)us;
    h->component = 1;
    net_changed();
}

/* Nobody can fence the host, so it has to stop its VMs itself. */
static void isolate_with_bmc(struct host *h, uint64_t us)
{
    sim.bmc_cut = true;
    isolate(h, us);
}

static void cut_transfer(struct host *h, uint64_t us)
{
    (void)h;
    sim.transfer_cut_until = sim.now + us;
}

static void lose_last_answer(struct host *h, uint64_t us)
{
    (void)h;
    (void)us;
    sim.loses_last_answer = true;
}

static bool is_switching(void)
{
    for (const struct agent *a = sim.agents; a != NULL; a = a->next) {
        if ((a->act == ACT_MIGRATE || a->act == ACT_HAND_OVER) && !a->acted && !sim.live_fails) {
            return true;
        }
    }
    return false;
}

/* ---- storage ---- */

static void fail_storage(struct host *h, uint64_t us)
{
    loss_of_all_volumes(h, sim.now + us, false);
}

static void hang_storage(struct host *h, uint64_t us)
{
    loss_of_all_volumes(h, sim.now + us, true);
}

static void fail_all_storage(struct host *h, uint64_t us)
{
    (void)h;
    for (int i = 0; i < sim.n; i++) {
        fail_storage(&sim.hosts[i], us);
    }
}

/* ---- libvirtd ---- */

void path_hang_libvirt(struct host *h, bool survives_restart)
{
    if (h->on) {
        h->hung_until_boot = h->hung_until_boot || survives_restart;
        world_libvirt(h, false);
    }
}

static void restart_libvirt(struct host *h, uint64_t us)
{
    path_hang_libvirt(h, false);
    at(sim.now + us, ITEM_LIBVIRT, h->id, h->powers, 0);
}

static void hang_libvirt(struct host *h, uint64_t us)
{
    (void)us;
    path_hang_libvirt(h, false);
}

static void break_libvirt(struct host *h, uint64_t us)
{
    (void)us;
    path_hang_libvirt(h, true);
}

const struct step_fault step_faults[] = {
    {"source-crashes", ROLE_SOURCE, crash, LONG_US, NULL, NULL},
    {"target-storage-fails", ROLE_TARGET, fail_storage, LONG_US, NULL, leaves_before_volume},
    {"source-libvirtd-hangs", ROLE_SOURCE, hang_libvirt, LONG_US, NULL, NULL},
    {"coordinator-crashes", ROLE_THIRD, crash, LONG_US, NULL, NULL},
    {"source-isolated", ROLE_SOURCE, isolate, LONG_US, NULL, NULL},
    {"target-crashes", ROLE_TARGET, crash, LONG_US, NULL, NULL},
    {"source-storage-fails", ROLE_SOURCE, fail_storage, LONG_US, NULL, leaves_before_volume},
    {"target-libvirtd-hangs", ROLE_TARGET, hang_libvirt, LONG_US, NULL, NULL},
    {"source-daemon-dies", ROLE_SOURCE, kill_daemon, 0, NULL, loses_result},
    {"transfer-link-fails", ROLE_SOURCE, cut_transfer, LONG_US, NULL, NULL},
    {"target-isolated", ROLE_TARGET, isolate, LONG_US, NULL, NULL},
    {"source-storage-hangs", ROLE_SOURCE, hang_storage, LONG_US, NULL, leaves_before_volume},
    {"source-libvirtd-restarts", ROLE_SOURCE, restart_libvirt, SHORT_US, NULL, NULL},
    {"target-daemon-dies", ROLE_TARGET, kill_daemon, 0, NULL, NULL},
    {"coordinator-isolated", ROLE_THIRD, isolate, LONG_US, NULL, NULL},
    {"source-reboots", ROLE_SOURCE, crash, 0, NULL, NULL},
    {"target-storage-hangs", ROLE_TARGET, hang_storage, LONG_US, NULL, leaves_before_volume},
    {"target-libvirtd-restarts", ROLE_TARGET, restart_libvirt, SHORT_US, NULL, NULL},
    {"source-isolated-unfenced", ROLE_SOURCE, isolate_with_bmc, LONG_US, NULL, always},
    {"target-reboots", ROLE_TARGET, crash, 0, NULL, NULL},
    {"all-storage-fails", ROLE_SOURCE, fail_all_storage, LONG_US, NULL, leaves_before_volume},
    {"source-libvirtd-stays-hung", ROLE_SOURCE, break_libvirt, LONG_US, NULL, NULL},
    {"coordinator-daemon-dies", ROLE_THIRD, kill_daemon, 0, NULL, NULL},
    {"target-isolated-unfenced", ROLE_TARGET, isolate_with_bmc, LONG_US, NULL, always},
    {"last-answer-lost", ROLE_SOURCE, lose_last_answer, 0, is_switching, NULL},
    {"target-libvirtd-stays-hung", ROLE_TARGET, break_libvirt, LONG_US, NULL, NULL},
    {0},
};

void path_repair(void)
{
    drive_heal(sim.partition);
    for (int i = 0; i < sim.n; i++) {
        struct host *h = &sim.hosts[i];

        h->away = h->hung_until_boot = false;
        host_on(h);
        if (!h->libvirt) {
            world_libvirt(h, true);
        }
    }
}
