/* The migration paths that sim_sweep.c tests: how each is set up and begun, and how it must end. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/storage_move/copy.h"
#include "sim_path.h"

#define SETUP_STEP_US (60 * SECOND)
#define POLL_US       (200 * MS)

static struct {
    const struct path *path;
    struct host *host[ROLES], *coordinator;
    uint64_t proof, starts; /* counts before the path began */
    uint64_t poll_at;
} run;

struct host *path_host(enum path_role role)
{
    return run.host[role];
}

struct host *path_coordinator(void)
{
    return run.coordinator;
}

uint64_t path_cold_starts(void)
{
    return sim.stats.starts - run.starts;
}

static struct host *coordinator(void)
{
    for (int i = 0; i < sim.n; i++) {
        if (sim.hosts[i].sh != NULL && local_state_is_coordinator(&sim.hosts[i].sh->replica)) {
            return &sim.hosts[i];
        }
    }
    return NULL;
}

/* ---- a good state ---- */

/* Stricter than check_converged(), which has excuses for what random faults and commands bring about. */
static bool vm_is_well(const struct state *st, const struct vm_world *w, char *why, size_t size)
{
    const struct vm *vm = state_vm(st, w->name);
    int running = w->at_site + (w->out.q == Q_RUNNING), others = w->out.q != Q_NONE && w->out.q != Q_RUNNING;
    int wanted = (run.path->flags & PATH_STOPPED) == 0;

    for (int i = 0; i < sim.n; i++) {
        running += w->q[i] == Q_RUNNING;
        others += w->q[i] != Q_RUNNING && w->q[i] != Q_NONE;
    }
    if (!w->known && w->out.defined && w->out.q == Q_NONE && sim.stats.crashes > 0) {
        wanted = 0; /* H1: its memory went down with the receiving node, and its old host keeps it, stopped */
    }
    if (running != wanted || others != 0) {
        snprintf(why, size, "%s has %d running and %d other QEMUs: %s", w->name, running, others,
                 vm != NULL ? vm->error : "");
    } else if (w->lied) {
        snprintf(why, size, "%s was exempted from the checks", w->name);
    } else if (copy_is_mirrored(w) ||
               (vm != NULL && vm->copy != NULL && !copy_has_postponed_files(vm->copy))) {
        snprintf(why, size, "D3: a disk copy of %s is not cleaned up", w->name);
    } else if (vm != NULL && vm->saved.tag != 0 && !w->at_site) {
        snprintf(why, size, "S7: a saved state of %s is left", w->name);
    } else {
        return true;
    }
    return false;
}

bool path_is_well(char *why, size_t size)
{
    const struct host *h = coordinator();

    if (h == NULL || !check_converged(why, size)) {
        return false;
    }
    for (int i = 0; i < sim.n; i++) {
        if (!sim.hosts[i].libvirt || shell_state(h->sh)->node[i + 1].libvirt.health != LIBVIRT_OK) {
            snprintf(why, size, "N6: libvirtd on %s is not known to work", sim.hosts[i].name);
            return false;
        }
    }
    for (int i = 0; i < sim.vms; i++) {
        if (!vm_is_well(shell_state(h->sh), &sim.vm[i], why, size)) {
            return false;
        }
    }
    return true;
}

/* No operator helps, but the other site answers. */
bool path_advance(void)
{
    struct host *h;
    struct event e;

    sim_advance();
    if (sim.now < run.poll_at) {
        return false;
    }
    run.poll_at = sim.now + POLL_US;
    h = coordinator();
    event_init(&e, EV_NONE);
    if (h != NULL && site_answers(&e, shell_state(h->sh))) {
        operator_asks(h, &e);
    }
    return true;
}

bool path_is_complete(const struct path *p)
{
    for (int i = 0; i < sim.vms && (p->flags & (PATH_NO_TARGET | PATH_FAILOVER)) == 0; i++) {
        if (sim.vm[i].q[run.host[ROLE_TARGET]->id] != Q_RUNNING) {
            return false;
        }
    }
    return *p->proof >= run.proof + (uint64_t)p->vms &&
           ((p->flags & PATH_FAILOVER) == 0 || path_cold_starts() > 0);
}

bool path_is_over(const struct path *p)
{
    const struct state *st = shell_state(run.coordinator->sh);

    for (unsigned i = 0; i < st->vms; i++) {
        if (st->vm[i]->op != 0 || st->vm[i]->job != 0 || copy_cleanup_is_due(st, st->vm[i])) {
            return false;
        }
    }
    return path_is_complete(p) && st->node[run.host[ROLE_SOURCE]->id + 1].libvirt.health == LIBVIRT_OK;
}

/* ---- commands ---- */

static uint32_t node(enum path_role role)
{
    return (uint32_t)run.host[role]->id + 1;
}

static struct event event_of(enum event_kind kind, const char *subject, uint32_t to, const char *words)
{
    char *copy = strdup(words), *rest = NULL;
    struct event e;

    event_init(&e, kind);
    snprintf(e.subject, sizeof e.subject, "%s", subject);
    e.to = to;
    for (char *key = strtok_r(copy, " ", &rest); key != NULL; key = strtok_r(NULL, " ", &rest)) {
        char *value = strchr(key, '=');

        *value++ = '\0';
        event_put(&e, key, value);
    }
    free(copy);
    return e;
}

static void wait_us(uint64_t us)
{
    for (uint64_t until = sim.now + us; sim.now < until && !sim.failed;) {
        sim_advance();
    }
}

static void wait_until_idle(void)
{
    uint64_t until = sim.now + SETUP_STEP_US;
    char why[512] = "";

    do {
        wait_us(POLL_US);
        if (sim.now > until) {
            fail("the cluster could not be set up: %s", why);
        }
    } while (!sim.failed && !check_converged(why, sizeof why));
}

/* Returns as soon as the command is committed. */
static void command(struct event e)
{
    uint64_t until = sim.now + SETUP_STEP_US, accepted = sim.stats.commands_ok;
    const char *kind = event_key(e.kind);

    operator_asks(run.coordinator, &e);
    while (!sim.failed && sim.stats.commands_ok == accepted) {
        sim_advance();
        if (sim.now > until) {
            fail("the command %s was not accepted", kind);
        }
    }
}

static void prepare(struct event e)
{
    command(e);
    wait_until_idle();
}

static struct event vm_add(int vm, struct images set, uint32_t to, const char *words)
{
    const struct vm_world *w = &sim.vm[vm];
    struct event e = event_of(EV_CMD_VM_ADD, w->name, to, words);
    char xml[96];

    event_put(&e, "uuid", w->uuid);
    event_put(&e, "memory_mib", "1024");
    event_put(&e, "cpus", "1");
    event_put(&e, "start_timeout_ms", "4000");
    event_put(&e, "stop_timeout_ms", "4000");
    event_put(&e, "migrate_timeout_ms", "8000");
    for (unsigned d = 0; d < w->disks; d++) {
        event_put(&e, "disk", w->files[set.of[d]].path);
    }
    images_define(xml, sizeof xml, set, 0);
    event_set_text(&e, xml);
    return e;
}

/* ---- the paths ---- */

static void migrate(const char *words)
{
    command(event_of(EV_CMD_VM_MIGRATE, "vm1", node(ROLE_TARGET), words));
}

static void move_disks(const char *words)
{
    struct event e = event_of(EV_CMD_VM_STORAGE, "vm1", 0, words);

    if (event_get(&e, "target") != NULL) {
        event_put(&e, "disk", sim.vm[0].files[0].path);
    }
    command(e);
}

static void hang_until_restart(const char *words)
{
    (void)words;
    path_hang_libvirt(run.host[ROLE_SOURCE], false);
}

static void hang_until_fence(const char *words)
{
    (void)words;
    path_hang_libvirt(run.host[ROLE_SOURCE], true);
}

static void leave(const char *words)
{
    command(event_of(EV_CMD_VM_LEAVE, "vm1", 0, words));
}

static void arrive(const char *words)
{
    command(vm_add(0, operator_images(0), node(ROLE_SOURCE), words));
}

static void go_to_site(const char *words)
{
    struct event e = event_of(EV_CMD_SITE_ADD, "berlin", 0, "addresses=other");

    event_putf(&e, "peer", "%064d", 1);
    prepare(e);
    prepare(event_of(EV_CMD_REPLICA_ADD, "vm1", 0, words));
    e = event_of(EV_CMD_REPLICA_GIVE, "vm1", 0, words);
    e.id = sim.vm[0].wish = ++sim.wishes;
    e.flags = EVF_SAVE | EVF_WARM;
    command(e);
}

#define TO_CREATED "volume=vol6"
#define TO_NAMED   "volume=vol6 target=" SERVED_SOURCE "/disk1"
#define OUTSIDE    "qemu+ssh://other/system"
static_assert(VOLUME_SERVED == 6 && VOLUME_ALONE == 5, "the commands name them");

const struct path paths[] = {
    {"live", 1, 0, migrate, "mode=live", &sim.stats.migrations},
    {"quick", 1, 0, migrate, "mode=quick", &sim.stats.saves},
    {"exclusive-live", 1, PATH_EXCLUSIVE, migrate, "", &sim.stats.placeholders_replaced},
    {"exclusive-live-group", 3, PATH_EXCLUSIVE, migrate, "", &sim.stats.placeholders_replaced},
    {"exclusive-quick", 1, PATH_EXCLUSIVE, migrate, "mode=quick", &sim.stats.saves},
    {"exclusive-quick-group", 2, PATH_EXCLUSIVE, migrate, "mode=quick", &sim.stats.saves},
    {"fallback", 1, PATH_NO_LIVE, migrate, "", &sim.stats.migrations_failed},
    {"fallback-exclusive", 1, PATH_NO_LIVE | PATH_EXCLUSIVE, migrate, "", &sim.stats.migrations_failed},
    {"restart", 1, PATH_DEVICE, migrate, "restart=yes", &sim.stats.starts},
    {"disk-created", 1, PATH_NO_TARGET, move_disks, TO_CREATED, &sim.stats.mirrors},
    {"disk-named", 1, PATH_NO_TARGET, move_disks, TO_NAMED, &sim.stats.mirrors},
    {"disk-created-stopped", 1, PATH_NO_TARGET | PATH_STOPPED, move_disks, TO_CREATED, &sim.stats.copies},
    {"disk-named-stopped", 1, PATH_NO_TARGET | PATH_STOPPED, move_disks, TO_NAMED, &sim.stats.copies},
    {"disk-from-exclusive", 1, PATH_NO_TARGET | PATH_EXCLUSIVE, move_disks, "volume=vol1",
     &sim.stats.mirrors},
    {"libvirtd-restart", 1, PATH_NO_TARGET, hang_until_restart, "", &sim.stats.libvirt_kills},
    {"libvirtd-fence", 1, PATH_FAILOVER, hang_until_fence, "", &sim.stats.libvirt_fences},
    {"leave", 1, PATH_NO_TARGET, leave, "uri=" OUTSIDE, &sim.stats.handed_over},
    {"arrive", 1, PATH_NO_TARGET | PATH_OUTSIDE, arrive, "from_uri=" OUTSIDE, &sim.stats.taken_over},
    {"site", 1, PATH_NO_TARGET, go_to_site, "site=berlin", &sim.stats.site_takeovers},
    {0},
};

/* ---- the cluster ---- */

static void create_world(const struct path *p)
{
    sim.phase = PHASE_PATH;
    sim.n = sim.n0 = ROLES;
    sim.vms = p->vms;
    sim.volumes = 2;
    sim.volume_locks[0] = sim.volume_locks[1] = sim.seed % 2 == 1;
    sim.host_memory_mib = 65536;
    sim.ring_us = 1200 * MS;
    for (int i = 0; i < sim.n; i++) {
        host_init(&sim.hosts[i], i);
        at(draw(500 * MS), ITEM_POWER, i, 0, 0);
    }
    member_init();
    for (int i = 0; i < sim.vms; i++) {
        drive_name_vm(i);
        sim.vm[i].fails = -1;
        sim.vm[i].has_device = (p->flags & PATH_DEVICE) != 0;
        images_init(i, (p->flags & PATH_EXCLUSIVE) != 0 ? VOLUME_ALONE : 0, 0, i == 0 ? 2 : 1);
    }
    at(SECOND, ITEM_LOOK, 0, 0, 0);
}

static void configure(const struct path *p)
{
    struct event e = event_of(EV_CMD_OPTION_SET, "", 0,
                              "no_quorum_timeout_ms=8000 restart_grace_ms=2000 startup_grace_ms=3000 "
                              "outage_grace_ms=2000 fence_timeout_ms=4000 monitor_interval_ms=2000 "
                              "storage_loss_ms=2000 libvirt_fence_ms=1000");
    char name[NAME_SIZE], words[96];

    event_put(&e, "storage_loss", sim.seed / 2 % 2 == 1 ? "move" : "wait");
    command(e);
    for (int i = 1; i <= sim.n; i++) {
        snprintf(name, sizeof name, "bmc%d", i);
        snprintf(words, sizeof words, "agent=fence_sim nodes=%d param.host=node%d", i, i);
        command(event_of(EV_CMD_FENCE_ADD, name, 0, words));
    }
    command(event_of(EV_CMD_VOLUME_ADD, "vol0", 0, "type=directory source=/shared/0"));
    if ((p->flags & PATH_EXCLUSIVE) != 0) {
        command(event_of(EV_CMD_VOLUME_ADD, "vol5", 0,
                         "type=exclusive source=/dev/mapper/lun7 agents=ocf:heartbeat:Filesystem"));
    }
    if (strstr(p->words, "vol1") != NULL || (p->flags & PATH_OUTSIDE) != 0) {
        command(event_of(EV_CMD_VOLUME_ADD, "vol1", 0, "type=directory source=/shared/1"));
    }
    if (strstr(p->words, "vol6") != NULL) {
        command(event_of(EV_CMD_VOLUME_ADD, "vol6", 0, "type=network source=" SERVED_SOURCE));
    }
    wait_until_idle();
}

static void place_vms(const struct path *p)
{
    bool exclusive = (p->flags & PATH_EXCLUSIVE) != 0;

    if ((p->flags & PATH_OUTSIDE) != 0) {
        (void)abroad_begin(0);
        return;
    }
    for (int i = 0; i < sim.vms; i++) {
        prepare(vm_add(i, sim.vm[i].last, 0, (p->flags & PATH_NO_LIVE) != 0 ? "on_live_failed=quick" : ""));
        prepare(event_of(EV_CMD_VM_START, sim.vm[i].name, exclusive ? 0 : node(ROLE_SOURCE), ""));
    }
    if (sim.vm[0].q[run.host[ROLE_SOURCE]->id] !=
        Q_RUNNING) { /* the exclusive volume was mounted elsewhere */
        prepare(event_of(EV_CMD_VM_MIGRATE, "vm1", node(ROLE_SOURCE), ""));
    }
    if ((p->flags & PATH_STOPPED) != 0) {
        prepare(event_of(EV_CMD_VM_STOP, "vm1", 0, ""));
    }
}

void path_begin(const struct path *p)
{
    int lead = (int)((sim.seed + 1) % ROLES); /* the coordinator's role: third node, source, target, … */

    memset(&run, 0, sizeof run);
    run.path = p;
    create_world(p);
    wait_us(SECOND);
    wait_until_idle();
    run.coordinator = coordinator();
    if (sim.failed) {
        return;
    }
    for (int role = 0; role < ROLES; role++) {
        run.host[role] = &sim.hosts[(run.coordinator->id + ROLES + role - lead) % ROLES];
    }
    configure(p);
    place_vms(p);
    wait_us(5 * SECOND); /* until the nodes have reported what the VMs need */
    wait_until_idle();
    sim.live_fails = (p->flags & PATH_NO_LIVE) != 0;
    run.proof = *p->proof;
    run.starts = sim.stats.starts;
    trace("path %s: source %s, target %s, coordinator %s", p->name, run.host[ROLE_SOURCE]->name,
          run.host[ROLE_TARGET]->name, run.coordinator->name);
    p->begin(p->words);
}
