/* The table of all agent actions, and the effects of those on VMs and hosts. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sim_action.h"
#include "sim_hook.h"
#include "sim_load.h"
#include "sim_guest.h"
#include "sim_update.h"
#include "sim_lease.h"
#include "sim_pending.h"
#include "sim_shutdown.h"

/* C7: another has the image open, or a dead host's lock is still there. */
static bool image_locked(struct agent *a)
{
    const struct vm_world *w = &sim.vm[a->vm];
    bool open = false;

    if (sim.now >= w->locked_until || !world_locks_hold(a->volume, a->host, a->host)) {
        for (int i = 0; i < sim.n; i++) {
            open = open || (i != a->host && w->q[i] == Q_RUNNING && world_locks_hold(a->volume, a->host, i));
        }
        if (!open) {
            return false;
        }
    }
    sim.stats.lock_conflicts++;
    agent_say(a, "conflict: image-lock %s\n", w->name);
    agent_failed(a, "the image is locked");
    return true;
}

/* W5: what a launch finds paused for want of a quorum may have run elsewhere since. */
static void end_halted(struct agent *a)
{
    if ((sim.vm[a->vm].halted & NODE_BIT(a->host + 1)) != 0) {
        sim.stats.halted_ended++;
        world_set(a->vm, a->host, Q_NONE);
    }
}

static bool state_may_lack_revert(const struct vm_world *w)
{
    return sim.forced || w->revert_removed;
}

static void vm_start(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    end_halted(a);
    if (w->q[a->host] != Q_NONE) {
        if (w->q[a->host] != Q_RUNNING) {
            agent_failed(a, "it is there, and does not run");
        }
    } else if (!images_mounted(w, a->defined, &sim.hosts[a->host])) {
        trace("%s: %s is not there", sim.hosts[a->host].name, w->files[a->defined.of[0]].path);
        agent_failed(a, "its disk is not there");
    } else if (marks_refuse_start(a)) {
        if (w->half_reverted && !w->lied && !state_may_lack_revert(w)) {
            fail("D15: only a marker prevents the start of %s after an unfinished revert", w->name);
        }
    } else if (!image_locked(a) && !pending_fail_start(a)) {
        /* Below the markers' feature level, nothing but the cluster state knows of a revert. */
        if (w->half_reverted && !w->lied && (w->revert_marked || !state_may_lack_revert(w))) {
            fail("D15: %s starts on %s from disks of which only some are reverted", w->name,
                 sim.hosts[a->host].name);
        }
        sim.stats.starts++;
        w->image[a->host] = a->defined;
        check_images(a->vm, a->host);
        w->hangs = w->app_hangs = false;
        w->prepared_for[0] = '\0';
        world_set(a->vm, a->host, Q_RUNNING);
    }
}

void world_tell_images(struct agent *a, int vm, struct images set)
{
    const struct vm_world *w = &sim.vm[vm];
    char xml[96];

    if (images_same(w, set, a->defined)) {
        agent_say(a, "disks: as defined\n");
        return;
    }
    for (unsigned d = 0; d < w->disks; d++) {
        const char *from = w->files[a->defined.of[d]].path, *to = w->files[set.of[d]].path;

        if (from != to) {
            agent_say(a, "moved: vd%c: %s -> %s\n", 'a' + d, from, to);
        }
        agent_say(a, "image: %s\n", to);
    }
    images_define(xml, sizeof xml, set, 0);
    agent_say(a, "xml: %s\ndisks: %zu bytes\n", xml, strlen(xml));
}

/* Those that the running VM has. */
static void tell_disks(struct agent *a, int vm)
{
    if (sim.vm[vm].q[a->host] != Q_NONE) {
        world_tell_images(a, vm, sim.vm[vm].image[a->host]);
    }
}

/* Nobody replaces a simulated file, so every record has the same one. */
static void images(struct agent *a)
{
    agent_say(a, "record: disk,vda,1,1,/image;\nrecorded: %s\n",
              sim.vm[a->about].q[a->host] == Q_NONE ? "stopped" : "running");
}

static void disks(struct agent *a)
{
    if (!sim.hosts[a->host].libvirt) {
        agent_failed(a, "libvirtd does not answer");
    } else if (sim.vm[a->about].q[a->host] == Q_NONE) {
        a->code = 7;
    } else {
        tell_disks(a, a->about);
        if (sim.vm[a->about].has_device) {
            agent_say(a, "blocker: it uses a passthrough device of its host\n");
        }
        if (chance(10)) {
            agent_say(a, "event: a checkpoint of it is dropped\n");
        }
        if (a->checks_images) {
            images(a);
        }
    }
}

static void write_state(struct agent *a, enum q source)
{
    struct vm_world *w = &sim.vm[a->vm];

    sim.stats.saves++;
    tell_disks(a, a->vm);
    memset(w->memory, 0, sizeof w->memory);
    w->memory[0].image = w->image[a->host];
    snprintf(w->memory[0].path, PATH_SIZE, "%s", a->state_file);
    check_save(a);
    world_set(a->vm, a->host, source);
    w->file.tag = a->tag;
    w->file.gen = w->disk_gen;
}

bool world_save_awaits_target(struct agent *a)
{
    const struct vm_world *w = &sim.vm[a->vm];

    if (a->prepared) {
        return w->accepted != a->tag && w->refused != a->tag && sim.now < a->wait_until;
    }
    if (a->again || w->q[a->host] != Q_RUNNING || w->refused == a->tag || !sim.hosts[a->host].libvirt ||
        copy_is_mirrored(w) || !images_mounted(w, w->image[a->host], &sim.hosts[a->host]) ||
        loss_holds(a->vm, a->host)) {
        return false;
    }
    write_state(a, Q_PAUSED);
    a->prepared = true;
    a->wait_until = sim.now + 5 * SECOND;
    return true;
}

/* C6: the source's QEMU is stopped only for a state that the target has accepted. */
static void end_offered_save(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    if (a->prepared && w->accepted == a->tag && w->q[a->host] == Q_PAUSED) {
        world_set(a->vm, a->host, Q_NONE);
        return;
    }
    w->file.tag = 0;
    agent_failed(a, "the target has not accepted its state");
}

static void vm_save(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    if (w->q[a->host] == Q_NONE && w->file.tag == a->tag) { /* by an agent that was killed */
        sim.stats.saves_taken_up++;
        return;
    }
    if (a->again) {
        w->file.tag = w->file.tag == a->tag ? 0 : w->file.tag;
        agent_failed(a, "its agent was killed before it had begun");
        return;
    }
    if (w->q[a->host] != Q_RUNNING && w->q[a->host] != Q_PAUSED) {
        agent_failed(a, "it does not run");
        return;
    }
    if (copy_is_mirrored(w)) {
        agent_failed(a, "a copy of its disks is at work");
        return;
    }
    if (a->prepared || (a->needs_target && w->q[a->host] == Q_RUNNING)) {
        end_offered_save(a);
    } else {
        write_state(a, Q_NONE);
    }
}

/* Its source is still at it. */
static bool is_being_saved(const struct agent *a)
{
    for (const struct agent *b = sim.agents; b != NULL; b = b->next) {
        if (b->act == ACT_SAVE && b->tag == a->tag && !b->prepared && !b->acted && b->phase != AP_LEFT) {
            return true;
        }
    }
    return false;
}

bool world_receives(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    if (!a->prepared && (w->q[a->host] != Q_NONE || !sim.hosts[a->host].libvirt)) {
        return false;
    }
    if (!a->prepared) {
        world_set(a->vm, a->host, Q_INCOMING);
        a->life = w->life[a->host];
        a->prepared = true;
    }
    return is_being_saved(a) && w->life[a->host] == a->life && !a->cancelled;
}

/* The end of the memory comes only once the save is good: before that no disk is open here. */
static void vm_receive(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    w->refused = a->tag;
    if (!a->prepared || w->q[a->host] != Q_INCOMING || w->life[a->host] != a->life) {
        agent_failed(a, "it may exist here already, or was ended");
        return;
    }
    if (w->file.tag != a->tag || w->file.gen != w->disk_gen || (chaos() && chance(100)) ||
        !images_mounted(w, w->memory[0].image, &sim.hosts[a->host])) {
        agent_failed(a, "its source does not save it, or QEMU cannot load the state");
        world_set(a->vm, a->host, Q_NONE);
        return;
    }
    sim.stats.received++;
    w->accepted = a->tag;
    w->refused = 0;
    w->image[a->host] = w->memory[0].image;
    world_set(a->vm, a->host, Q_PAUSED);
    w->restored[a->host] = w->file.tag;
    w->restored_gen[a->host] = w->file.gen;
}

/* What was received of that state is taken for it, and what else came of that is ended. */
static bool takes_received(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    if (!a->warm || w->q[a->host] == Q_NONE || w->q[a->host] == Q_RUNNING) {
        return false;
    }
    if (w->q[a->host] == Q_PAUSED && w->restored[a->host] == a->tag && w->file.tag == a->tag) {
        sim.stats.received_taken++;
        w->unpacked = a->tag;
        return true;
    }
    world_set(a->vm, a->host, Q_NONE);
    return false;
}

static void vm_restore(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];
    const struct saved_memory *m = &w->memory[strcmp(w->memory[1].path, a->state_file) == 0];

    end_halted(a);
    if (takes_received(a)) {
        return;
    }
    if (strcmp(m->path, a->state_file) != 0 || w->q[a->host] != Q_NONE || w->file.tag == 0 ||
        w->file.tag != a->tag || w->file.gen != w->disk_gen ||
        !images_mounted(w, m->image, &sim.hosts[a->host])) {
        agent_failed(a, "the saved state does not fit");
        return;
    }
    sim.stats.restores++;
    w->image[a->host] = m->image;
    world_set(a->vm, a->host, Q_PAUSED);
    w->restored[a->host] = w->unpacked = w->file.tag;
    w->restored_gen[a->host] = w->file.gen;
}

/* W5: what stands paused already stays as it is. */
static void vm_pause(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    if (w->q[a->host] == Q_RUNNING) {
        sim.stats.halted++;
        world_set(a->vm, a->host, Q_PAUSED);
        w->halted |= NODE_BIT(a->host + 1);
    } else if (w->q[a->host] != Q_PAUSED) {
        agent_failed(a, "it does not run");
    }
}

static void vm_resume(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    if ((w->halted & NODE_BIT(a->host + 1)) != 0 && !a->stays_paused) {
        sim.stats.halted_resumed++;
        check_halted(a);
    }
    if (w->q[a->host] == Q_PAUSED && a->stays_paused) {
        sim.stats.stayed_suspended++;
    } else if (w->q[a->host] == Q_PAUSED) {
        sim.stats.resumes++;
        world_set(a->vm, a->host, Q_RUNNING);
    } else if (w->q[a->host] != Q_RUNNING) {
        agent_failed(a, "it is not there");
    }
}

static void vm_stop(struct agent *a)
{
    if (a->spares_writing && sim.vm[a->vm].q[a->host] == Q_RUNNING && chaos() && chance(500)) {
        agent_say(a, "writing: yes\n");
        agent_failed(a, "the guest is still writing");
        return;
    }
    sim.stats.stops++;
    tell_disks(a, a->vm);
    effect_stops(a);
    world_set(a->vm, a->host, Q_NONE);
}

static void vm_reset(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];
    const struct shell *sh = sim.hosts[a->host].sh;
    const struct vm *vm = sh != NULL ? state_vm(shell_state(sh), w->name) : NULL;
    const struct op *o = vm != NULL ? state_op(shell_state(sh), vm->op) : NULL;

    if (w->q[a->host] != Q_RUNNING) {
        agent_failed(a, "it does not run");
        return;
    }
    if (o != NULL && o->kind == OP_RESET && o->recovery &&
        !((o->flags & EVF_CHECK) != 0 ? w->app_hangs : w->hangs)) {
        fail("%s is reset on %s though its guest does not hang", w->name, sim.hosts[a->host].name);
    }
    w->crashes++; /* it counts as one */
    w->hangs = w->app_hangs = false;
    w->prepared_for[0] = '\0';
}

/* Some guests hang for good. */
static void guests(struct agent *a)
{
    for (int i = 0; i < sim.vms; i++) {
        struct vm_world *w = &sim.vm[i];

        if (w->q[a->host] == Q_RUNNING) {
            w->hangs = w->hangs || (chaos() && chance(30));
            agent_say(a, "guest %s %s 1 0 0\n", w->uuid, w->hangs ? "silent" : "answers");
        }
    }
}

/* All hosts are alike. */
static void processors(struct agent *a)
{
    agent_say(a, "offers: machine=pc-q35-7.2\nend: yes\n");
    agent_say(a, "features: aes sse\nmodels: new=2\nhost: yes\nend: yes\nfeatures: sse\n");
    for (int i = 0; i < sim.vms; i++) {
        if (sim.vm[i].q[a->host] == Q_RUNNING) {
            agent_say(a, "machine: %s pc-q35-7.2\nvm: %s\n", sim.vm[i].uuid, sim.vm[i].uuid);
        }
    }
}

/* One host in four cannot renew its own for a while, and one in four has none. */
static void certificates(struct agent *a)
{
    if (chaos() && chance(250)) {
        agent_say(a, "serials: \ntrouble: \n");
    } else {
        agent_say(a, "serials: %02x\ntrouble: %s\n", a->host + 1, chaos() && chance(250) ? "no key" : "");
    }
}

/* No simulated host has LVM or RAID. */
static void guest_luns(struct agent *a)
{
    (void)a;
}

/* N10: no simulated host serves storage. */
static void host_storage(struct agent *a)
{
    agent_say(a, "serves: 0\n");
}

/* N6 */
static void check_libvirtd(struct agent *a)
{
    struct host *h = &sim.hosts[a->host];

    if (h->libvirt) {
        agent_say(a, "libvirtd: ok\n");
    } else if (chaos() && chance(200)) {
        agent_say(a, "libvirtd: left\ntrouble: libvirtd is blocked in the kernel\n");
    } else if (a->act == ACT_CHECK_LIBVIRTD) {
        agent_say(a, "libvirtd: hung\n");
    } else {
        if (h->libvirt_killed_by == a->session &&
            sim.now < h->libvirt_killed_at + LIBVIRT_RESTART_PAUSE_MS * MS / 2) { /* clocks drift */
            fail("N6: %s restarts its libvirtd in a loop", h->name);
        }
        h->libvirt_killed_by = a->session;
        h->libvirt_killed_at = sim.now;
        sim.stats.libvirt_kills++;
        if (h->sick != SICK_LIBVIRT && !h->hung_until_boot && (!chaos() || chance(400))) {
            world_libvirt(h, true);
        }
        agent_say(a, "libvirtd: %s\ntrouble: libvirtd was restarted\n", h->libvirt ? "restarted" : "failed");
    }
}

/* What of its next definition it cannot have yet waits. */
static void vm_update(struct agent *a)
{
    if (sim.vm[a->vm].q[a->host] != Q_RUNNING) {
        agent_failed(a, "it does not run");
    } else if (a->vm % 2 == 0) {
        agent_say(a, "left: memory\n");
    }
}

/* D15: nobody else may have the disks open. A revert powers the VM off, and may fail between two disks. */
static void change_disks(struct agent *a)
{
    struct vm_world *w = &sim.vm[a->vm];

    if (!images_mounted(w, a->defined, &sim.hosts[a->host])) {
        agent_say(a, "begun: no\n");
        agent_failed(a, "its disk is not there");
        return;
    }
    for (int i = 0; i < sim.n; i++) {
        if (i != a->host && w->q[i] == Q_RUNNING && !w->lied &&
            ((w->by_hand | w->stray) & NODE_BIT(i + 1)) == 0) {
            fail("D15: %s changes the disks of %s, which runs on %s", sim.hosts[a->host].name, w->name,
                 sim.hosts[i].name);
        }
    }
    sim.stats.disk_changes++;
    if (a->reverts) {
        tell_disks(a, a->vm);
        world_set(a->vm, a->host, Q_NONE);
        w->half_reverted = chaos() && chance(400);
        w->revert_marked = a->marks;
        w->revert_removed = false;
        sim.stats.half_reverts += w->half_reverted;
    }
    if (a->reverts && w->half_reverted) {
        agent_failed(a, "qemu-img has failed");
    }
}

static void vm_adopt(struct agent *a)
{
    sim.vm[a->vm].unmarked &= ~NODE_BIT(a->host + 1);
}

/* Of one that is gone. */
static bool tell_end(struct agent *a, const struct vm_world *w)
{
    bool shut = (w->shut_down & NODE_BIT(a->host + 1)) != 0;

    if (!a->endings || !sim.hosts[a->host].libvirt ||
        (!shut && (!a->detail || (w->crashed & NODE_BIT(a->host + 1)) == 0))) {
        return false;
    }
    agent_say(a, "vm %s %s %s pid=0 lock=free%s%s%s\n", w->uuid, shut ? "shutdown" : "absent", w->name,
              a->detail ? " cause=" : "",
              !a->detail ? ""
              : shut     ? "shutdown"
                         : "crashed",
              a->detail ? " why=it%20says%20so" : "");
    return true;
}

static void inventory(struct agent *a)
{
    unsigned n = 0;

    agent_say(a, "libvirt: %s\n", sim.hosts[a->host].libvirt ? "ok" : "unreachable");
    for (int vm = 0; vm < sim.vms; vm++) {
        struct vm_world *w = &sim.vm[vm];
        bool held = agent_locked(vm, a->host, a), there = w->q[a->host] != Q_NONE;

        if (there || held || (!sim.hosts[a->host].libvirt && there)) {
            agent_say(a, "vm %s %s %s pid=%d lock=%s rev=%llx%s\n", w->uuid,
                      !there || !sim.hosts[a->host].libvirt                      ? "unknown"
                      : a->detail && (w->suspended & NODE_BIT(a->host + 1)) != 0 ? "suspended"
                      : a->detail && (w->halted & NODE_BIT(a->host + 1)) != 0    ? "halted"
                                                                                 : q_name(w->q[a->host]),
                      w->name, there ? vm + 100 : 0, held ? "held" : "free",
                      (unsigned long long)(there ? images_rev(w, a->host) : 0),
                      there && sim.hosts[a->host].libvirt && (w->unmarked & NODE_BIT(a->host + 1)) == 0
                          ? " marked"
                          : "");
            n++;
        } else {
            n += tell_end(a, w);
        }
    }
    agent_say(a, "end %u\n", n);
    if (!sim.hosts[a->host].libvirt) {
        agent_failed(a, "libvirtd does not answer");
    }
}

/* Some have a template that is the same on each host; all else that these VMs have is on volumes. */
static void needs(struct agent *a)
{
    if (a->about % 8 == 5) {
        agent_say(a, "files: 77\nown: its template\n");
    }
    served_needs(a);
    if (sim.vm[a->about].has_device) {
        agent_say(a, "fixed: it uses a passthrough device of its host\n");
    }
    agent_say(a, "needs: 1\n");
}

/* Whoever is told does nothing about it. */
static void alert(struct agent *a)
{
    (void)a;
}

const struct action acts[ACTS] = {
    [ACT_START] = {"VirtualMachine", "start", 50, 400, true, vm_start},
    [ACT_STOP] = {"VirtualMachine", "stop", 100, 1500, true, vm_stop},
    [ACT_SAVE] = {"VirtualMachine", "save", 100, 1500, true, vm_save},
    [ACT_RESTORE] = {"VirtualMachine", "restore", 100, 1000, true, vm_restore},
    [ACT_RECEIVE] = {"VirtualMachine", "receive", 10, 400, true, vm_receive},
    [ACT_RESUME] = {"VirtualMachine", "resume", 10, 60, true, vm_resume},
    [ACT_PAUSE] = {"VirtualMachine", "pause", 10, 60, true, vm_pause},
    [ACT_RESET] = {"VirtualMachine", "reset", 10, 60, true, vm_reset},
    [ACT_UPDATE] = {"VirtualMachine", "update", 10, 400, true, vm_update},
    [ACT_CHANGE_DISKS] = {"VirtualMachine", "change_disks", 50, 3000, true, change_disks},
    [ACT_MIGRATE] = {"VirtualMachine", "migrate_to", 200, 3000, true, migrate_switch},
    [ACT_MIRROR] = {"VirtualMachine", "mirror", 200, 4000, true, copy_mirror_ends},
    [ACT_SETTLE] = {"VirtualMachine", "settle", 10, 200, true, copy_settle},
    [ACT_COPY] = {"VirtualMachine", "copy", 50, 3000, true, copy_files},
    [ACT_DELETE] = {"VirtualMachine", "delete", 10, 200, true, copy_delete},
    [ACT_MAKE_DISKS] = {"VirtualMachine", "make_disks", 10, 400, true, served_prepare},
    [ACT_HAND_OVER] = {"VirtualMachine", "hand_over", 200, 3000, true, abroad_ended},
    [ACT_ASK] = {"VirtualMachine", "ask", 10, 200, false, abroad_ask},
    [ACT_RELEASE] = {"VirtualMachine", "release", 10, 200, false, abroad_release},
    [ACT_TAKE_OVER] = {"VirtualMachine", "take_over", 200, 3000, true, abroad_ended},
    [ACT_ADOPT] = {"VirtualMachine", "adopt", 10, 60, true, vm_adopt},
    [ACT_INVENTORY] = {"VirtualMachine", "inventory", 5, 40, false, inventory},
    [ACT_DISKS] = {"VirtualMachine", "disks", 5, 40, false, disks},
    [ACT_NEEDS] = {"VirtualMachine", "needs", 5, 40, false, needs},
    [ACT_IMAGES] = {"VirtualMachine", "images", 5, 40, false, images},
    [ACT_SWITCHES] = {"VirtualMachine", "switches", 5, 40, false, marks_find_switches},
    [ACT_SYNC] = {"VirtualMachine", "sync", 5, 40, false, loss_sync},
    [ACT_TEST_LOCKS] = {"VirtualMachine", "test-locks", 5, 40, false, locks_test},
    [ACT_RELEASE_LOCKS] = {"SharedVolume", "release-locks", 5, 100, false, locks_release},
    [ACT_GUESTS] = {"VirtualMachine", "guests", 5, 200, false, guests},
    [ACT_CHECKS] = {"VirtualMachine", "checks", 5, 200, false, guest_checks},
    [ACT_HOOK] = {"VirtualMachine", "hook", 5, 400, false, hook_run},
    [ACT_PROCESSORS] = {"VirtualMachine", "processors", 5, 400, false, processors},
    [ACT_CERTIFICATES] = {"host", "certificates", 5, 400, false, certificates},
    [ACT_HOST_STORAGE] = {"host", "storage", 5, 40, false, host_storage},
    [ACT_CHECK_PATHS] = {"host", "check-paths", 5, 40, false, paths_check},
    [ACT_REPAIR_PATHS] = {"host", "repair-paths", 5, 100, false, paths_repair},
    [ACT_LUNS] = {"host", "luns", 5, 400, false, luns_check},
    [ACT_GUEST_LUNS] = {"host", "guest-luns", 5, 40, false, guest_luns},
    [ACT_CHECK_LIBVIRTD] = {"host", "check-libvirtd", 5, 400, false, check_libvirtd},
    [ACT_RESTART_LIBVIRTD] = {"host", "restart-libvirtd", 5, 1000, false, check_libvirtd},
    [ACT_LOAD] = {"VirtualMachine", "load", 5, 40, false, load_counters},
    [ACT_POWER_OFF] = {"host", "power-off", 5, 400, false, load_power_off},
    [ACT_PREPARE_SHUT_DOWN] = {"host", "prepare-shut-down", 5, 4000, false, shutdown_prepare},
    [ACT_SHUT_DOWN] = {"host", "shut-down", 5, 400, false, shutdown_power_off},
    [ACT_UPDATE_PREPARE] = {"host", "update-prepare", 5, 400, false, update_prepare},
    [ACT_UPDATE_RECORD] = {"host", "update-record", 5, 400, false, update_check},
    [ACT_UPDATE_INSTALL] = {"host", "update-install", 50, 2000, false, update_install},
    [ACT_UPDATE_REBOOT] = {"host", "update-reboot", 5, 100, false, update_reboot},
    [ACT_UPDATE_VERIFY] = {"host", "update-verify", 5, 400, false, update_check},
    [ACT_DRILL_INSPECT] = {"host", "drill-inspect", 5, 100, false, update_check},
    [ACT_DRILL_SHUTDOWN] = {"host", "drill-shutdown", 5, 100, false, update_drill_shutdown},
    [ACT_DRILL_CREATE] = {"host", "drill-create", 5, 100, false, update_drill_create},
    [ACT_DRILL_DELETE] = {"host", "drill-delete", 5, 100, false, update_check},
    [ACT_CANARY] = {"VirtualMachine", "canary", 50, 400, false, update_check},
    [ACT_CREATE] = {"host", "create", 50, 4000, false, create_commit},
    [ACT_ON] = {"fence_sim", "on", 100, 1500, false, fence_on},
    [ACT_OFF] = {"fence_sim", "off", 100, 1500, false, fence_off},
    [ACT_STATUS] = {"fence_sim", "status", 30, 200, false, fence_status},
    [ACT_ALERT] = {"alert", "alert", 10, 400, false, alert},
    [ACT_MOUNT] = {"SharedVolume", "start", 20, 200, false, mount_volume},
    [ACT_UNMOUNT] = {"SharedVolume", "stop", 20, 200, false, unmount_volume},
    [ACT_HOLD] = {"SharedVolume", "lock-hold", 10, 50, false, lock_hold},
    [ACT_TRY] = {"SharedVolume", "lock-try", 10, 50, false, lock_try},
    [ACT_WATCH] = {"SharedVolume", "monitor", 10, 50, false, watch_volume},
    [ACT_SEEK] = {"SharedVolume", "mount", 10, 50, false, seek_volume},
    [ACT_VERIFY] = {"SharedVolume", "verify", 2, 30, false, stale_verify},
};

void world_act(struct agent *a)
{
    uint64_t life = a->vm >= 0 ? sim.vm[a->vm].life[a->host] : 0;

    a->acted = true;
    if (acts[a->act].changes && !sim.hosts[a->host].libvirt && a->act != ACT_STOP) {
        agent_failed(a, "libvirtd does not answer");
        agent_unbegun(a);
        return;
    }
    if (loss_hinders(a) || san_act(a)) {
        return;
    }
    alone_before(a);
    if (alone_is(a)) {
        alone_act(a);
    } else {
        acts[a->act].effect(a);
    }
    if (a->vm >= 0 && sim.vm[a->vm].life[a->host] != life && a->session != sim.hosts[a->host].session) {
        sim.vm[a->vm].came[a->host] = sim.now;
    }
    if (acts[a->act].changes && a->code == 0) {
        agent_say(a, "state: %s\n", q_name(sim.vm[a->vm].q[a->host]));
    }
}
