/* The operator sets the cluster up: options, volumes, fence devices and VMs. */
#include <stdio.h>

#include "core/fence/health.h"
#include "core/fence/verify.h"
#include "sim_action.h"
#include "sim_hook.h"
#include "sim_load.h"
#include "sim_operator.h"
#include "sim_room.h"
#include "sim_guest.h"
#include "sim_update.h"
#include "sim_lease.h"
#include "sim_zone.h"

#define STEP_WAIT (20 * SECOND)

static void setup_storage_loss(struct event *e)
{
    if (chance(600)) {
        event_put(e, "storage_loss", "move");
    } else if (sim.seed % 4 == 0) { /* the other seeds keep the default */
        event_put(e, "storage_loss", "wait");
    }
}

static void setup_options(struct event *e)
{
    static const char *const ways[] = {"stop", "pause", "pause", "reset"};

    e->kind = EV_CMD_OPTION_SET;
    event_put(e, "no_quorum_timeout_ms", chance(500) ? "5000" : "8000");
    event_put(e, "restart_grace_ms", "2000");
    event_put(e, "startup_grace_ms", "3000");
    event_put(e, "fence_timeout_ms", "4000");
    event_put(e, "monitor_interval_ms", "2000");
    event_put(e, "outage_grace_ms", "2000");
    event_put(e, "unsteady_window_ms", "60000");
    event_put(e, "guest_hang_ms", "8000");
    event_put(e, "no_quorum", keep_is_played() ? "keep" : ways[draw(4)]);
    setup_storage_loss(e);
    event_put(e, "storage_loss_ms", "2000");
    event_put(e, "migration_transport", chance(300) ? "tls" : "auto");
    event_put(e, "rejoin_grace_ms", "4000");
    event_put(e, "release_locks", locks_release_is_played() ? "yes" : "no");
    if (sim.seed % 4 == 0) {
        event_put(e, "fence_query_interval_ms", "10000");
    }
    if (chance(600)) {
        event_put(e, "libvirt_fence_ms", "1000");
    }
    if (sim.seed % 10 == 0) {
        event_put(e, "address", "10.0.0.200");
    }
}

/* Fence devices that reach so many hosts. */
int setup_fence_count(int hosts)
{
    return sim.second_devices ? 2 * hosts : hosts;
}

void setup_volume(struct event *e, int v)
{
    e->kind = EV_CMD_VOLUME_ADD;
    snprintf(e->subject, sizeof e->subject, "vol%d", v);
    event_put(e, "type", "directory");
    event_putf(e, "source", "/shared/%d", v);
}

static void setup_alone(struct event *e)
{
    e->kind = EV_CMD_VOLUME_ADD;
    snprintf(e->subject, sizeof e->subject, "vol%d", VOLUME_ALONE);
    event_put(e, "type", "exclusive");
    event_put(e, "source", "/dev/mapper/lun7");
    event_put(e, "agents", "ocf:heartbeat:Filesystem\nfstype=xfs\n");
}

static void setup_outlet(struct event *e, uint32_t node)
{
    char key[32];

    snprintf(key, sizeof key, "param.host.node%u", node);
    event_putf(e, key, "node%u", node);
}

/* A PDU has an outlet for that host, and one for the next that the cluster knows. */
static void setup_pdu(struct event *e, const struct state *st, uint32_t node)
{
    uint32_t next = node % NODES_MAX + 1;

    while (next != node && state_node(st, next) == NULL) {
        next = next % NODES_MAX + 1;
    }
    event_putf(e, "nodes", "%u,%u", node, next);
    setup_outlet(e, node);
    setup_outlet(e, next);
}

/* The BMC of each of so many hosts, and what else may cut its power. */
void setup_fence(struct event *e, const struct state *st, int device, int hosts)
{
    int i = device % hosts;

    e->kind = EV_CMD_FENCE_ADD;
    e->num = (uint64_t)(device / hosts); /* its level */
    snprintf(e->subject, sizeof e->subject, "%s%d", device < hosts ? "bmc" : "pdu", i + 1);
    event_put(e, "agent", "fence_sim");
    if (device >= hosts) {
        setup_pdu(e, st, (uint32_t)i + 1);
        return;
    }
    event_putf(e, "nodes", "%d", i + 1);
    event_putf(e, "param.host", "node%d", i + 1);
}

/* N5: such a device reports OFF whatever the host does. */
void setup_mistype_plug(struct event *e, const struct state *st, unsigned permille)
{
    if (chance(permille)) {
        event_put(e, "param.plug", "mistyped");
    }
    /* A new password keeps the verification, but a new plug must not. */
    event_putf(e, "param.password", "secret%llu", (unsigned long long)st->index);
}

/* Where its disks are, or where they are to be when it comes from the other host. */
struct images operator_images(int i)
{
    struct vm_world *w = &sim.vm[i];
    struct images set = w->last;
    char path[PATH_SIZE];

    for (unsigned d = 0; d < w->disks && abroad_has(w); d++) {
        snprintf(path, sizeof path, "/var/lib/clusterd/volumes/vol%d/%s.%u", (int)draw((uint64_t)sim.volumes),
                 w->name, w->n_files);
        set.of[d] = image_new(i, d, path);
        w->files[set.of[d]].gone = true; /* not yet */
    }
    return set;
}

void setup_vm(struct event *e, int i)
{
    struct images set = operator_images(i);
    static const char *const priorities[] = {"high", "medium", "low", "none"};
    const struct vm_world *w = &sim.vm[i];
    char xml[96];

    e->kind = EV_CMD_VM_ADD;
    snprintf(e->subject, sizeof e->subject, "%s", w->name);
    event_put(e, "uuid", w->uuid);
    event_putf(e, "memory_mib", "%u",
               (unsigned)between(256, load_is_played() || update_is_played() ? 400 : 2048));
    for (unsigned d = 0; d < w->disks; d++) {
        event_put(e, "disk", w->files[set.of[d]].path);
    }
    if (guest_is_played()) {
        event_put(e, "network", "bridge:br0");
    }
    if (abroad_has(w)) {
        event_put(e, "from_uri", "qemu+ssh://other/system");
    }
    event_put(e, "priority", priorities[chance(50) ? 3 : draw(3)]);
    event_put(e, "start", chance(850) ? "1" : "0");
    event_put(e, "start_timeout_ms", "4000");
    if (sim.mixed_builds || chance(500)) { /* only the default waits for a writing guest */
        event_put(e, "stop_timeout_ms", "4000");
    }
    event_put(e, "migrate_timeout_ms", "8000");
    /* Level 1 takes for a crash what the cluster itself has ended; it lasts until all members have come. */
    event_put(e, "restart_limit", sim.mixed_builds || sim.creates ? "1000" : "2");
    event_putf(e, "cpus", "%u", (unsigned)between(1, 4));
    event_put(e, "on_guest_shutdown", chance(200) ? "restart" : "stay");
    hook_set_up_vm(e, i);
    images_define(xml, sizeof xml, set, 0);
    event_set_text(e, xml);
}

void setup_next(void)
{
    int step = (int)sim.step,
        first_vm = 1 + sim.volumes + setup_fence_count(sim.n0) + luns_are_played() + sim.has_san + sim.alone;
    struct host *h = operator_host();
    uint64_t rng = stream(STREAM_SETUP, (uint64_t)step);
    struct event e;

    if (step == first_vm + sim.vms + sim.witness.wanted) {
        sim.phase = PHASE_CHAOS;
        sim.calm_until = (load_is_played() || update_is_played()) && !sim.mixed_builds
                             ? sim.now + (2 + sim.seed % 13 + (update_plays_drills() ? 8 : 0)) * SECOND
                             : 0;
        sim.chaos_us += sim.calm_until != 0 ? sim.calm_until - sim.now : 0;
        trace("setup is done");
        return;
    }
    if (h == NULL || h->sh->base.leaving || sim.now < sim.step_retry_at) { /* who is being stopped refuses */
        return;
    }
    event_init(&e, EV_NONE);
    stream_use(&rng);
    if (step == 0) {
        setup_options(&e);
        load_options(&e);
        room_options(&e);
        zone_options(&e);
    } else if (step <= sim.volumes) {
        setup_volume(&e, step - 1);
    } else if (sim.alone && step == first_vm - 1) {
        setup_alone(&e);
    } else if (sim.has_san && step == first_vm - 1 - sim.alone) {
        san_setup(&e);
    } else if (luns_are_played() && step == first_vm - 2 - sim.alone) {
        luns_setup(&e);
    } else if (step < first_vm) {
        setup_fence(&e, shell_state(h->sh), step - 1 - sim.volumes, sim.n0);
        setup_mistype_plug(&e, shell_state(h->sh), 50);
    } else if (step == first_vm + sim.vms) {
        (void)lun_wish(&e, shell_state(h->sh));
    } else if (sim.vm[step - first_vm].begins_abroad && abroad_begin(step - first_vm)) {
        sim.step++; /* it comes later */
        return;
    } else {
        setup_vm(&e, step - first_vm);
        if (chance(300)) {
            event_put(&e, "on_hang", "reset");
        }
        if (chance(500)) {
            event_put(&e, "on_live_failed", "quick");
        }
    }
    sim.step_waits = true;
    sim.step_request = sim.request + 1;
    sim.step_retry_at = sim.now + STEP_WAIT;
    operator_asks(h, &e);
}
