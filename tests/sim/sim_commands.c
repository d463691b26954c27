/* The random commands that the operator gives while faults occur. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sim_hook.h"
#include "sim_load.h"
#include "sim_network.h"
#include "sim_operator.h"
#include "sim_guest.h"
#include "sim_update.h"

#include "core/vm/backup.h"
#include "sim_pending.h"
#include "sim_power.h"
#include "sim_zone.h"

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
    template_link_new_vm(e, st);
}

/* He changes the definition as he sees it: its disk is where it was, whatever has moved since he looked. */
void commands_edit(struct event *e, const struct vm *vm)
{
    bool next = vm->next != NULL && hash_eq(vm->next->based_on, vm->xml_hash);
    uint64_t memory = between(256, 2048);
    char xml[128], was[33];

    e->kind = EV_CMD_VM_EDIT;
    hash_hex(next ? vm->next->xml_hash : vm->xml_hash, was);
    images_define(xml, sizeof xml, images_defined(next ? vm->next->xml : vm->xml), memory);
    if (vm->claims != 0 && memory % 4 != 0) {
        pending_add_flaw(xml, sizeof xml);
    }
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

/* No backup runs here. The requests and reports show that one holds up nothing else. */
static void op_backup(struct event *e, const struct vm *vm)
{
    const struct backup_request *r = backup_open_request(vm);

    if (r == NULL) {
        e->kind = EV_CMD_VM_BACKUP;
        event_putf(e, "dir", "/backups%u", (unsigned)(vm->changed % (2 * BACKUP_RESULTS_KEPT)));
        return;
    }
    e->kind = EV_CMD_BACKUP_REPORT;
    e->id = r->id;
    event_put(e, "dir", r->to);
    event_put(e, "state", chance(500) ? "running" : chance(500) ? "done" : "failed");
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
    } else if (there != NULL && there->set.migration == MIG_NONE && chance(500)) {
        e->kind = EV_CMD_VM_MIGRATE; /* the setting is rare, so its refusal needs more attempts */
    } else if (there != NULL && chance(there->claims == 0 ? 200 : 20)) {
        template_toggle(e, there);
    } else if (there != NULL && there->claims == 0 && there->op == 0 &&
               /* NOLINTNEXTLINE(bugprone-branch-clone): a VM that can be removed is removed more often */
               chance(there->reverting[0] != '\0' ? 400 : 150)) {
        e->kind = EV_CMD_VM_REMOVE;
    } else if (there != NULL && (there->next != NULL || there->last_run.definition != NULL) && chance(150)) {
        e->kind = EV_CMD_VM_DISCARD;
    } else if (there != NULL && chance(150)) {
        commands_edit(e, there);
    } else if (there != NULL && chance(150)) {
        op_storage(e, there);
    } else if (there != NULL && chance(there->reverting[0] != '\0' ? 600 : 100)) {
        e->kind = EV_CMD_VM_DISK_CHANGE;
        event_put(e, "action", chance(600) ? "snapshot-revert" : "snapshot-add");
        event_put(e, "name", "before");
    } else if (there != NULL && chance(backup_open_request(there) != NULL ? 300 : 60)) {
        op_backup(e, there);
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
        e->kind = chance(500) ? EV_CMD_VM_REBOOT : EV_CMD_VM_RESET;
    } else if (chance(150)) {
        op_order(e);
    } else if (chance(150)) {
        e->kind = EV_CMD_VM_SET;
        event_put(e, chance(500) ? "priority" : "migration", "none");
        if (chance(800)) {
            free(e->kv[0].value);
            e->kv[0].value = strdup(strcmp(e->kv[0].key, "priority") == 0 ? "medium" : "auto");
        }
        if (chance(800)) {
            event_put(e, "on_hang", "reset");
            event_put(e, "freeze", chance(500) ? "auto" : "no"); /* auto is refused at level 10 */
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
        setup_mistype_plug(e, st, 300);
    }
}

/* A random node rarely has VMs that could fail back. */
static uint32_t node_to_resume(const struct state *st, uint32_t random_node)
{
    for (unsigned i = 0; i < st->vms; i++) {
        if (st->vm[i]->home != 0) {
            return st->vm[i]->home;
        }
    }
    return random_node;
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
    } else if (chance(60)) {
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
        if (chance(400)) {
            event_putf(e, "by_ms", "%u", (unsigned)between(100, 60000));
        }
    } else if (chance(850)) {
        e->kind = EV_CMD_NODE_RESUME;
        e->node = node_to_resume(st, e->node);
        event_put(e, "failback", chance(500) ? "now" : chance(400) ? "later" : "no");
    } else if (chance(500) || sim.hosts[e->node - 1].begins_anew || sim.hosts[e->node - 1].gone) {
        /* Not of one that has just lost its journal: while a third is away the votes of the others would come
         * to rest on what it had, for good (A9), and he would have to force the quorum. Nor of one that has
         * destroyed: its vote would rest, and what he has to force goes on by itself. */
        e->kind = EV_CMD_FENCE_TEST;
        snprintf(e->subject, sizeof e->subject, "bmc%u", e->node);
    } else {
        e->kind = EV_CMD_NODE_FENCE;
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
        operator_asks(h, &e);
    }
}

/* The same of disks. */
static void move_disks(struct host *h)
{
    const struct state *st = shell_state(h->sh);
    int vm = (int)draw((uint64_t)sim.vms);
    const struct vm *there = state_vm(st, sim.vm[vm].name);
    struct event e;

    if (there != NULL && there->op == 0) {
        event_init(&e, EV_NONE);
        snprintf(e.subject, sizeof e.subject, "%s", there->name);
        op_storage(&e, there);
        operator_asks(h, &e);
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
        (chance(30) && network_wish(&e, shell_state(h->sh))) || guest_wish(&e, h) || hook_wish(&e, h) ||
        update_wish(&e, h) || load_wish(&e, h) || keep_wish(&e, shell_state(h->sh)) || zone_wish(&e)) {
        ; /* that is it */
    } else if (chance(60)) {
        place_wish(&e, shell_state(h->sh));
    } else if (chance(800)) {
        op_vm(&e, shell_state(h->sh));
    } else {
        op_node(&e, shell_state(h->sh));
    }
    operator_asks(h, &e);
}

/* VMs that belong together move as one. */
static void move_mates(struct host *h)
{
    struct event e;

    event_init(&e, EV_NONE);
    if (place_mates(&e, shell_state(h->sh))) {
        operator_asks(h, &e);
    }
}

/* Scripts and several operators ask for much at once: what was decided before the first of it is applied
 * after it. */
void commands_draw(struct host *h)
{
    struct event e;

    if (load_is_calm()) {
        event_init(&e, EV_NONE);
        if (guest_wish(&e, h) || hook_wish(&e, h) || update_wish(&e, h) || load_wish(&e, h)) {
            operator_asks(h, &e);
        }
        return;
    }
    for (uint64_t n = chance(150) ? between(2, 5) : 1; n > 0 && h != NULL; n--) {
        one_wish(h);
        h = operator_host();
    }
    if (h != NULL && chance(200)) {
        move(h);
        h = operator_host();
    }
    if (h != NULL && chance(150)) {
        move_disks(h);
        h = operator_host();
    }
    if (h != NULL && chance(150)) {
        move_mates(h);
    }
    for (int i = 0; i < 3; i++) {
        create_draw_command();
    }
    pending_draw_command();
    power_draw_commands();
}

void operator_together(struct host *h, int vm)
{
    struct event e;

    if (h->sh == NULL || h->inside || sim.phase != PHASE_CHAOS || zone_split_is_pending()) {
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
    operator_asks(h, &e);
}

void operator_drains(uint32_t node)
{
    struct host *h = operator_host();
    struct event e;

    if (h != NULL) {
        event_init(&e, EV_CMD_NODE_DRAIN);
        e.node = node;
        event_put(&e, "until", "boot");
        event_put(&e, "blocked", "shutdown");
        operator_asks(h, &e);
    }
}
