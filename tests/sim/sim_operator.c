/* The operator: sets the cluster up, then wants this and that. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/fence/verify.h"
#include "sim.h"
#include "sim_network.h"

#define STEP_WAIT (20 * SECOND)

/* A daemon that can be asked now, or NULL. */
static struct host *somebody(void)
{
    int first = (int)draw((uint64_t)sim.n);

    for (int i = 0; i < sim.n; i++) {
        struct host *h = &sim.hosts[(first + i) % sim.n];

        if (h->on && h->sh != NULL && !h->paused && !h->daemon_paused && !h->inside) {
            return h;
        }
    }
    return NULL;
}

static void ask(struct host *h, uint64_t request, struct event *e)
{
    snprintf(e->by, sizeof e->by, "root@%.20s#%llu", h->name, (unsigned long long)request);
    sim.stats.commands++;
    sim.stats.events++;
    trace("%s: command %llu: %s %s node %u to %u", h->name, (unsigned long long)request, event_key(e->kind),
          e->subject, e->node, e->to);
    if (daemon_enter(h)) {
        shell_command(h->sh, request, e);
        daemon_left(h);
    } else {
        event_fini(e);
    }
}

void operator_asks(struct host *h, struct event *e)
{
    ask(h, ++sim.request, e);
}

void drive_answer(uint64_t request, int rc, const struct err *err, uint64_t op)
{
    trace("answer %llu: %s%s%s, operation %llu", (unsigned long long)request, rc_key(rc), err ? ": " : "",
          err ? err->msg : "", (unsigned long long)op);
    sim.stats.commands_ok += rc == 0;
    if (rc == 0) {
        effect_answered(request);
    }
    sim.stats.commands_refused += rc == RC_REFUSED;
    sim.stats.levels_refused += rc == RC_REFUSED && strcmp(err->hint, LEVEL_HINT) == 0;
    sim.stats.commands_no_quorum += rc == RC_NO_QUORUM;
    sim.stats.commands_timed_out += rc == RC_TIMED_OUT;
    if (rc == RC_TIMED_OUT) {
        effect_expired(request);
    }
    if (sim.step_waits && request == sim.step_request) {
        sim.step_waits = false;
        sim.step_retry_at = sim.now + 200 * MS;
        if (rc == 0 || rc == RC_REFUSED) { /* refused: an earlier try of it has happened */
            sim.step++;
            sim.step_retry_at = 0;
        }
    }
}

/* --------------------------------------------------------------------------------------------------- setup
 */

static void setup_options(struct event *e, unsigned level)
{
    static const char *const ways[] = {"stop", "pause", "pause", "reset"};

    e->kind = EV_CMD_OPTION_SET;
    event_put(e, "no_quorum_timeout_ms", chance(500) ? "5000" : "8000");
    event_put(e, "restart_grace_ms", "2000");
    event_put(e, "startup_grace_ms", "3000");
    event_put(e, "fence_timeout_ms", "4000");
    event_put(e, "monitor_interval_ms", "2000");
    if (level >= 6) {
        event_put(e, "outage_grace_ms", "2000");
        event_put(e, "unsteady_window_ms", "60000");
        event_put(e, "guest_hang_ms", "8000");
        event_put(e, "no_quorum", ways[draw(4)]);
        event_put(e, "storage_loss", chance(600) ? "move" : "wait");
        event_put(e, "storage_loss_ms", "2000");
        event_put(e, "migration_transport", chance(300) ? "tls" : "auto");
    }
    if (level >= 7 && chance(600)) {
        event_put(e, "libvirt_fence_ms", "1000");
    }
}

/* Fence devices that reach so many hosts. */
static int devices(int hosts)
{
    return sim.second_devices ? 2 * hosts : hosts;
}

static void setup_volume(struct event *e, int v)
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
static void setup_fence(struct event *e, const struct state *st, int device, int hosts)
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

/* N5: such a device reports OFF whatever the host does. Older levels believe it. */
static void mistype_plug(struct event *e, const struct state *st, unsigned permille)
{
    if (st->level >= FENCE_VERIFY_LEVEL && chance(permille)) {
        event_put(e, "param.plug", "mistyped");
    }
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

static void setup_vm(struct event *e, int i)
{
    struct images set = operator_images(i);
    static const char *const priorities[] = {"high", "medium", "low", "none"};
    const struct vm_world *w = &sim.vm[i];
    char xml[96];

    e->kind = EV_CMD_VM_ADD;
    snprintf(e->subject, sizeof e->subject, "%s", w->name);
    event_put(e, "uuid", w->uuid);
    event_putf(e, "memory_mib", "%u", (unsigned)between(256, 2048));
    for (unsigned d = 0; d < w->disks; d++) {
        event_put(e, "disk", w->files[set.of[d]].path);
    }
    if (abroad_has(w)) {
        event_put(e, "from_uri", "qemu+ssh://other/system");
    }
    event_put(e, "priority", priorities[chance(50) ? 3 : draw(3)]);
    event_put(e, "start", chance(850) ? "1" : "0");
    event_put(e, "start_timeout_ms", "4000");
    event_put(e, "stop_timeout_ms", "4000");
    event_put(e, "migrate_timeout_ms", "8000");
    /* Level 1 takes for a crash what the cluster itself has ended; it lasts until all members have come. */
    event_put(e, "restart_limit", sim.mixed_builds || sim.creates ? "1000" : "2");
    event_putf(e, "cpus", "%u", (unsigned)between(1, 4));
    event_put(e, "on_guest_shutdown", chance(200) ? "restart" : "stay");
    images_define(xml, sizeof xml, set, 0);
    event_set_text(e, xml);
}

static void setup(void)
{
    int step = (int)sim.step, first_vm = 1 + sim.volumes + devices(sim.n0) + sim.alone;
    struct host *h = somebody();
    uint64_t rng = stream(STREAM_SETUP, (uint64_t)step);
    struct event e;

    if (step == first_vm + sim.vms + sim.witness.wanted) {
        sim.phase = PHASE_CHAOS;
        trace("setup is done");
        return;
    }
    if (h == NULL || h->sh->base.leaving || sim.now < sim.step_retry_at) { /* who is being stopped refuses */
        return;
    }
    event_init(&e, EV_NONE);
    stream_use(&rng);
    if (step == 0) {
        setup_options(&e, shell_state(h->sh)->level);
    } else if (step <= sim.volumes) {
        setup_volume(&e, step - 1);
    } else if (sim.alone && step == first_vm - 1) {
        setup_alone(&e);
    } else if (step < first_vm) {
        setup_fence(&e, shell_state(h->sh), step - 1 - sim.volumes, sim.n0);
        mistype_plug(&e, shell_state(h->sh), 50);
    } else if (step == first_vm + sim.vms) {
        (void)lun_wish(&e, shell_state(h->sh));
    } else if (sim.vm[step - first_vm].begins_abroad && abroad_begin(step - first_vm)) {
        sim.step++; /* it comes later */
        return;
    } else {
        setup_vm(&e, step - first_vm);
        if (shell_state(h->sh)->level >= 6 && chance(300)) {
            event_put(&e, "on_hang", "reset");
        }
        if (shell_state(h->sh)->level >= 7 && chance(500)) {
            event_put(&e, "on_live_failed", "quick");
        }
    }
    sim.step_waits = true;
    sim.step_request = ++sim.request;
    sim.step_retry_at = sim.now + STEP_WAIT;
    ask(h, sim.step_request, &e);
}

/* ------------------------------------------------------------------------------------------------ operator
 */

/* One that was removed comes back; it may run already (REQ-F7). */
static void op_add(struct event *e, const struct state *st, int vm)
{
    uint32_t node = (uint32_t)between(1, (uint64_t)sim.n);
    const struct node *n = state_node(st, node);

    if (chance(500) && n != NULL && n->state != NODE_OFFLINE &&
        !abroad_has(&sim.vm[vm])) { /* one that is cut off, too */
        world_start_by_hand(vm, (int)node - 1);
    }
    setup_vm(e, vm);
}

/* He changes the definition as he sees it: its disk is where it was, whatever has moved since he looked. */
static void op_edit(struct event *e, const struct vm *vm)
{
    bool next = vm->next != NULL && hash_eq(vm->next->based_on, vm->xml_hash);
    uint64_t memory = between(256, 2048);
    char xml[96], was[33];

    e->kind = EV_CMD_VM_EDIT;
    hash_hex(next ? vm->next->xml_hash : vm->xml_hash, was);
    images_define(xml, sizeof xml, images_defined(next ? vm->next->xml : vm->xml), memory);
    event_set_text(e, xml);
    event_put(e, "was", was);
    event_put(e, "uuid", vm->uuid);
    event_put(e, "left", "memory");
    event_putf(e, "memory_mib", "%llu", (unsigned long long)memory);
    for (unsigned i = 0; i < (next ? vm->next->disks : vm->disks); i++) {
        event_put(e, "disk", next ? vm->next->disk[i] : vm->disk[i]);
    }
    sim.stats.edits++;
}

/* Its disks go to other volumes, all or one of them; maybe it goes as well. */
static void op_storage(struct event *e, const struct vm *vm)
{
    e->kind = EV_CMD_VM_STORAGE;
    e->to = chance(300) ? (uint32_t)between(1, (uint64_t)sim.n) : 0;
    if (served_wish(e, vm)) {
        return;
    }
    event_putf(e, "volume", "vol%d", (int)draw((uint64_t)sim.volumes));
    if (vm->disks > 1 && chance(400)) {
        event_put(e, "disk", vm->disk[draw(vm->disks)]);
    }
    if (chance(200)) {
        event_put(e, "mode", chance(500) ? "quick" : "live");
    }
    if (chance(100)) {
        event_put(e, "keep", "yes");
    }
    if (chance(100)) {
        event_put(e, "limit", "1000000");
    }
}

/* It starts after one or two others, or after none; a circle is refused. */
static void op_order(struct event *e)
{
    const char *one = sim.vm[draw((uint64_t)sim.vms)].name, *other = sim.vm[draw((uint64_t)sim.vms)].name;

    e->kind = EV_CMD_VM_SET;
    if (chance(200)) {
        event_put(e, "start_after", "");
    } else if (one == other || chance(600)) {
        event_put(e, "start_after", one);
    } else {
        event_putf(e, "start_after", "%s,%s", one, other);
    }
}

static void op_vm(struct event *e, const struct state *st)
{
    int vm = (int)draw((uint64_t)sim.vms);
    const struct vm *there = state_vm(st, sim.vm[vm].name);

    snprintf(e->subject, sizeof e->subject, "%s", sim.vm[vm].name);
    if (sim.alone && chance(400) && alone_migrates(e, st)) {
        return;
    } else if (there == NULL && chance(500)) {
        op_add(e, st, vm);
    } else if (there != NULL && there->claims == 0 && there->op == 0 && chance(150)) {
        e->kind = EV_CMD_VM_REMOVE;
    } else if (FEATURE_LEVEL >= 3 && there != NULL && chance(150)) {
        op_edit(e, there);
    } else if (there != NULL && chance(150)) {
        op_storage(e, there);
    } else if (there != NULL && chance(60)) {
        e->kind = EV_CMD_VM_LEAVE;
        event_put(e, "uri", "qemu+ssh://other/system");
    } else if (chance(100) && st->ops > 0) {
        e->kind = EV_CMD_OP_CANCEL;
        e->id = st->op[draw(st->ops)].id;
    } else if (chance(300)) {
        e->kind = EV_CMD_VM_START;
        e->to = chance(300) ? (uint32_t)between(1, (uint64_t)sim.n) : 0;
    } else if (chance(250)) {
        e->kind = EV_CMD_VM_STOP;
        e->flags = chance(300) ? EVF_FORCE : chance(500) ? EVF_SAVE : 0;
    } else if (chance(30)) {
        e->kind = EV_CMD_VM_REMOVE;
    } else if (chance(80)) {
        e->kind = EV_CMD_VM_RESET;
    } else if (FEATURE_LEVEL >= 6 && chance(150)) {
        op_order(e);
    } else if (chance(150)) {
        e->kind = EV_CMD_VM_SET;
        event_put(e, chance(500) ? "priority" : "migration", "none");
        if (chance(800)) {
            free(e->kv[0].value);
            e->kv[0].value = strdup(strcmp(e->kv[0].key, "priority") == 0 ? "medium" : "auto");
        }
        if (st->level >= 6 && chance(800)) {
            event_put(e, "on_hang", "reset");
            event_put(e, "storage_loss", chance(300) ? "wait" : chance(500) ? "move" : "default");
        }
    } else {
        e->kind = EV_CMD_VM_MIGRATE;
        e->to = chance(500) ? (uint32_t)between(1, (uint64_t)sim.n) : 0;
        if (chance(600)) {
            event_put(e, "mode", chance(500) ? "live" : "quick");
        } else if (chance(800)) {
            event_put(e, "restart", "yes");
        }
    }
}

/* His word is true: he has pulled the plug. */
static bool op_confirm(struct event *e, const struct state *st)
{
    for (uint32_t id = 1; id <= (uint32_t)sim.n; id++) { /* N3: … or he has not looked */
        const struct node *n = state_node(st, id);

        if (n != NULL && n->state == NODE_UNCLEAN && chance(120)) {
            e->kind = EV_CMD_NODE_CONFIRM_DOWN;
            e->node = id;
            e->flags = chance(250) ? EVF_FORCE : 0;
            sim.stats.confirmed_blindly++;
            return true;
        }
    }
    for (int i = 0; i < sim.n; i++) {
        struct host *t = &sim.hosts[i];

        if (!t->on && chance(700)) {
            t->power = false;
            world_returned(t);
            e->kind = EV_CMD_NODE_CONFIRM_DOWN;
            e->node = (uint32_t)i + 1;
            e->flags = chance(500) ? EVF_FORCE : 0;
            sim.stats.confirmed_down++;
            return true;
        }
    }
    return false;
}

/* Who is told comes and goes, too. */
static void op_alert(struct event *e, const struct state *st)
{
    static const char *const kinds[] = {"problem", "vm", "node", "job", "node-up"};

    snprintf(e->subject, sizeof e->subject, "alert%d", (int)draw(2));
    e->node = 0;
    if (st->alerts > 0 && chance(300)) {
        e->kind = chance(500) ? EV_CMD_ALERT_TEST : EV_CMD_ALERT_REMOVE;
        return;
    }
    e->kind = EV_CMD_ALERT_ADD;
    e->flags = chance(500) ? EVF_FORCE : 0;
    event_put(e, "program", "/bin/true");
    event_put(e, "kind", kinds[draw(5)]);
}

/* Things come and go: a volume without VMs, a fence device. */
static void op_device(struct event *e, const struct state *st)
{
    if (sim.volumes > 1 && chance(300)) {
        int from = (int)draw((uint64_t)sim.volumes);

        e->kind = chance(700) ? EV_CMD_VOLUME_DRAIN : EV_CMD_VOLUME_SET;
        snprintf(e->subject, sizeof e->subject, "vol%d", from);
        if (e->kind == EV_CMD_VOLUME_DRAIN) {
            event_putf(e, "to", "vol%d", (from + 1) % sim.volumes);
        } else {
            event_put(e, "limit", "1000000");
        }
    } else if (chance(500)) {
        setup_volume(e, sim.volumes);
        e->kind = chance(500) ? EV_CMD_VOLUME_ADD : EV_CMD_VOLUME_REMOVE;
    } else {
        setup_fence(e, st, (int)e->node - 1, sim.n);
        e->flags = chance(300) ? EVF_FORCE : 0;
        e->kind = chance(400) ? EV_CMD_FENCE_REMOVE : EV_CMD_FENCE_ADD;
        mistype_plug(e, st, 300);
    }
}

static void op_node(struct event *e, const struct state *st)
{
    e->node = (uint32_t)between(1, (uint64_t)sim.n);
    if (stale_accept(e, st) || (chance(300) && op_confirm(e, st))) {
        return;
    }
    if (chance(100)) {
        op_alert(e, st);
    } else if (chance(100)) {
        e->kind = chance(600) ? EV_CMD_DISARM : EV_CMD_ARM; /* N4 */
        if (e->kind == EV_CMD_DISARM && chance(500)) {
            event_putf(e, "for_ms", "%u", (unsigned)between(100, 20000));
        }
    } else if (FEATURE_LEVEL >= 6 && chance(60)) {
        e->kind = EV_CMD_NODE_SET;
        event_put(e, "migration", chance(400) ? "off" : "auto");
    } else if (chance(150)) {
        op_device(e, st);
    } else if (chance(450)) {
        e->kind = EV_CMD_NODE_DRAIN;
        if (chance(700)) {
            event_put(e, "mode", chance(500) ? "live" : "quick");
        }
        event_put(e, "blocked", chance(300) ? "shutdown" : chance(500) ? "quick" : "wait");
        if (chance(200)) {
            event_put(e, "until", "boot");
        }
        if (FEATURE_LEVEL >= 6 && chance(400)) {
            event_putf(e, "by_ms", "%u", (unsigned)between(100, 60000));
        }
    } else if (chance(850)) {
        e->kind = EV_CMD_NODE_RESUME;
        event_put(e, "failback", chance(500) ? "now" : FEATURE_LEVEL >= 6 && chance(400) ? "later" : "no");
    } else if (chance(500) || sim.hosts[e->node - 1].begins_anew || sim.hosts[e->node - 1].gone) {
        /* Not of one that has just lost its journal: while a third is away the votes of the others would come
         * to rest on what it had, for good (A9), and he would have to force the quorum. Nor of one that has
         * burnt down: its vote would rest, and what he has to force goes on by itself. */
        e->kind = EV_CMD_FENCE_TEST;
        snprintf(e->subject, sizeof e->subject, "bmc%u", e->node);
    } else {
        e->kind = EV_CMD_NODE_FENCE;
    }
}

/* S7, A16: the majority that is gone had consumed it, or written the disks since: it fits them no more, and
 * only the operator may say that it is void. */
static bool discard(struct host *h, const struct state *st)
{
    for (int i = 0; i < sim.vms && sim.forced; i++) {
        const struct vm_world *w = &sim.vm[i];
        const struct vm *vm = state_vm(st, w->name);
        struct event e;

        if (vm == NULL || vm->saved.tag == 0 || vm->saved.consumed || vm->claims > 0 || vm->op != 0 ||
            (w->file.tag == vm->saved.tag && w->file.gen == w->disk_gen)) {
            continue;
        }
        event_init(&e, EV_CMD_VM_STOP);
        snprintf(e.subject, sizeof e.subject, "%s", w->name);
        e.flags = EVF_FORCE;
        ask(h, ++sim.request, &e);
        return true;
    }
    return false;
}

/* No device is verified, or fencing has failed for a minute and no other attempt can succeed: the remaining
 * devices do not count, or the only node left reaches no BMC. */
static bool needs_confirmation(const struct host *h, const struct state *st, const struct node *n)
{
    bool fails = n->error[0] != '\0' && sim.now > sim.healed_at + 60 * SECOND;
    bool alone = h->blind && fence_nodes_up(st) == NODE_BIT(h->id + 1);

    return !fence_is_possible(st, n->id) || (fails && (alone || fence_first_unverified(st, n->id) != NULL));
}

/* N5: a lost host has no verified device. The operator powers it off, and confirms that. */
static bool confirm_unverified(struct host *h, const struct state *st)
{
    struct event e;

    for (int i = 0; i < sim.n; i++) {
        const struct node *n = state_node(st, (uint32_t)i + 1);
        struct host *t = &sim.hosts[i];

        if (n == NULL || t == h || (n->state != NODE_UNCLEAN && !n->stopped) ||
            (!t->broken && !n->outcast && (state_leaving(st) & NODE_BIT(n->id)) == 0) ||
            (state_fences_of(st, n->id) == 0 && !n->outcast) || !needs_confirmation(h, st, n)) {
            continue;
        }
        t->power = false;
        host_crash(t);
        world_returned(t);
        sim.stats.confirmed_unverified++;
        event_init(&e, EV_CMD_NODE_CONFIRM_DOWN);
        e.node = n->id;
        e.flags = EVF_FORCE;
        ask(h, ++sim.request, &e);
        return true;
    }
    return false;
}

/* After the faults: nothing new, but the cluster is armed, what was left drained takes VMs again, and every
 * node can be fenced. */
static void tidy(struct host *h)
{
    const struct state *st = shell_state(h->sh);
    char why[128];
    struct event e;

    if (st->disarm.index != 0 && st->disarm.ms == 0) {
        event_init(&e, EV_CMD_ARM);
        ask(h, ++sim.request, &e);
        return;
    }
    if (!check_same_state(why, sizeof why)) { /* entries go on, so that they compare what they hold */
        event_init(&e, EV_CMD_OPTION_SET);
        event_put(&e, "starts_per_node", "4");
        ask(h, ++sim.request, &e);
    }
    if (confirm_unverified(h, st) || discard(h, st)) {
        return;
    }
    event_init(&e, EV_NONE);
    if (member_give_up(&e, st)) {
        ask(h, ++sim.request, &e);
        return;
    }
    for (int i = 0; i < sim.n; i++) { /* it was stopped, its host has booted unseen, and it starts no more */
        const struct node *n = state_node(st, (uint32_t)i + 1);

        if (n != NULL && n->stopped && sim.hosts[i].broken) {
            event_init(&e, EV_CMD_NODE_FENCE);
            e.node = n->id;
            ask(h, ++sim.request, &e);
            return;
        }
    }
    for (int i = 0; i < devices(sim.n); i++) {
        const struct node *n = state_node(st, (uint32_t)(i % sim.n) + 1);
        const struct fence_device *f;

        event_init(&e, EV_NONE);
        if (n == NULL) {
            continue;
        }
        if (n->mode != MODE_ACTIVE && !node_is_leaving(st, n)) {
            e.kind = EV_CMD_NODE_RESUME;
            e.node = n->id;
            event_put(&e, "failback", "no");
        } else {
            setup_fence(&e, st, i, sim.n);
            f = state_fence(st, e.subject);
            if (f != NULL && (f->nodes & NODE_BIT(n->id)) != 0) {
                event_fini(&e);
                continue;
            }
            e.flags = EVF_FORCE; /* one that has forgotten a node which was removed is replaced */
        }
        ask(h, ++sim.request, &e);
        return;
    }
}

/* What runs goes elsewhere: of all work that has most steps at which something can break. */
static void move(struct host *h)
{
    const struct state *st = shell_state(h->sh);
    struct event e;
    unsigned n = 0;

    event_init(&e, EV_CMD_VM_MIGRATE);
    for (unsigned i = 0; i < st->vms; i++) {
        const struct vm *vm = st->vm[i];

        if (vm->op == 0 && vm->claims == 1 && vm->claim[0].obs == OBS_RUNNING && draw(++n) == 0) {
            snprintf(e.subject, sizeof e.subject, "%s", vm->name);
        }
    }
    if (n > 0) {
        event_put(&e, "mode", chance(700) ? "live" : "quick");
        ask(h, ++sim.request, &e);
    }
}

/* The same of disks. */
static void move_disks(struct host *h)
{
    const struct state *st = shell_state(h->sh);
    int vm = (int)draw((uint64_t)sim.vms);
    const struct vm *there = state_vm(st, sim.vm[vm].name);
    struct event e;

    if (st->level >= event_level(EV_CMD_VM_STORAGE) && there != NULL && there->op == 0) {
        event_init(&e, EV_NONE);
        snprintf(e.subject, sizeof e.subject, "%s", there->name);
        op_storage(&e, there);
        ask(h, ++sim.request, &e);
    }
}

static void one_wish(struct host *h)
{
    struct event e;

    event_init(&e, EV_NONE);
    if (served_setup(&e, shell_state(h->sh)) || abroad_wish(&e, shell_state(h->sh)) ||
        (sim.witness.wanted && chance(8) && lun_wish(&e, shell_state(h->sh))) ||
        (chance(sim.grows ? 200 : 0) && member_wish(&e, shell_state(h->sh))) ||
        (chance(150) && site_wish(&e, shell_state(h->sh))) ||
        (chance(30) && network_wish(&e, shell_state(h->sh)))) {
        ; /* that is it */
    } else if (chance(60)) {
        place_wish(&e, shell_state(h->sh));
    } else if (chance(800)) {
        op_vm(&e, shell_state(h->sh));
    } else {
        op_node(&e, shell_state(h->sh));
    }
    ask(h, ++sim.request, &e);
}

/* VMs that belong together move as one. */
static void move_mates(struct host *h)
{
    struct event e;

    event_init(&e, EV_NONE);
    if (place_mates(&e, shell_state(h->sh))) {
        ask(h, ++sim.request, &e);
    }
}

/* Scripts and several operators ask for much at once: what was decided before the first of it is applied
 * after it. */
static void wish(struct host *h)
{
    for (uint64_t n = chance(150) ? between(2, 5) : 1; n > 0 && h != NULL; n--) {
        one_wish(h);
        h = somebody();
    }
    if (h != NULL && chance(200)) {
        move(h);
        h = somebody();
    }
    if (h != NULL && chance(150)) {
        move_disks(h);
        h = somebody();
    }
    if (h != NULL && chance(150)) {
        move_mates(h);
    }
}

void operator_together(struct host *h, int vm)
{
    struct event e;

    if (h->sh == NULL || h->inside || sim.phase != PHASE_CHAOS) {
        return;
    }
    if (chance(600)) {
        one_wish(h);
        return;
    }
    event_init(&e, EV_CMD_DISARM);
    if (vm >= 0 && chance(500)) {
        e.kind = chance(500) ? EV_CMD_VM_STOP : EV_CMD_VM_REMOVE;
        snprintf(e.subject, sizeof e.subject, "%s", sim.vm[vm].name);
    } else {
        event_putf(&e, "for_ms", "%u", (unsigned)between(100, 5000));
    }
    ask(h, ++sim.request, &e);
}

void operator_drains(uint32_t node)
{
    struct host *h = somebody();
    struct event e;

    if (h != NULL) {
        event_init(&e, EV_CMD_NODE_DRAIN);
        e.node = node;
        event_put(&e, "until", "boot");
        event_put(&e, "blocked", "shutdown");
        ask(h, ++sim.request, &e);
    }
}

/* A14: without a majority an operator has to find out who is wrong. */
static void end_dispute(void)
{
    struct host *h = &sim.hosts[sim.flip];

    if (sim.flipped && sim.n0 == 2 && h->sh != NULL && h->sh->digest.disputed && chance(50)) {
        trace("%s: the operator begins its daemon anew", h->name);
        sim.stats.disputes_ended++;
        daemon_kill(h);
    }
}

/* What waits for guests that never answer has to go on before the end (L1). */
static bool has_no_patience(struct host *h)
{
    const struct state *st = shell_state(h->sh);
    struct event e;

    if (st->level < event_level(EV_VM_GUEST) || st->opt.start_after_timeout_ms <= 20000) {
        return false;
    }
    event_init(&e, EV_CMD_OPTION_SET);
    event_put(&e, "start_after_timeout_ms", "20000");
    ask(h, ++sim.request, &e);
    return true;
}

/* H2: the program that keeps replicas has asked the other site. It asks again while it is refused, and others
 * have their turn meanwhile. */
static bool reports(struct host *h)
{
    struct event e;

    event_init(&e, EV_NONE);
    if (!site_answers(&e, shell_state(h->sh)) || chance(sim.phase == PHASE_CHAOS ? 700 : 300)) {
        event_fini(&e);
        return false;
    }
    ask(h, ++sim.request, &e);
    return true;
}

/* D9: a dispute between two nodes needs the operator if no second node is left to agree. */
static void end_volume_dispute(struct host *h)
{
    struct event e;

    event_init(&e, EV_NONE);
    if (stale_accept(&e, shell_state(h->sh)) && chance(10)) {
        ask(h, ++sim.request, &e);
    }
}

void drive_operator(void)
{
    uint64_t number = sim.asks++, rng = stream(STREAM_COMMAND, number);
    struct host *h;

    stream_use(&rng);
    at(sim.now + 1 + draw(2 * (sim.phase == PHASE_CHAOS ? sim.operator_mean_us : 40 * MS)), ITEM_OPERATOR, 0,
       0, 0);
    end_dispute();
    member_operator();
    h = somebody();
    if (sim.phase == PHASE_SETUP) {
        setup();
    } else if (h != NULL && sim.phase != PHASE_REBOOT && has_no_patience(h)) {
        ; /* that is it */
    } else if (h != NULL && reports(h)) {
        ; /* that as well */
    } else if (h != NULL && sim.phase == PHASE_LIVENESS) {
        if (chance(sim.flipped ? 300 : 20)) {
            tidy(h);
        } else {
            end_volume_dispute(h);
        }
    } else if (h != NULL && sim.phase == PHASE_CHAOS && kept(STREAM_COMMAND, number)) {
        wish(h);
    }
    stream_use(NULL);
}
