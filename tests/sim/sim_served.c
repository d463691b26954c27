/*
 * A Ceph pool that disks move to and from: to images that the cluster creates, and to a few existing ones
 * that all VMs compete for. No copy may erase data that is needed (D12).
 */
#include <stdio.h>
#include <string.h>

#include "common/net_disk.h"
#include "core/storage_move/copy.h"
#include "sim.h"

#define EXISTING 6

bool served_wish(struct event *e, const struct vm *vm)
{
    if (sim.seed % 4 != 0 || sim.mixed_builds || !chance(700)) {
        return false;
    }
    event_putf(e, "volume", "vol%d", VOLUME_SERVED);
    if (vm->disks > 0 && chance(600)) {
        event_putf(e, "target", SERVED_SOURCE "/disk%d", (int)draw(EXISTING));
        event_put(e, "disk", vm->disk[draw(vm->disks)]);
    }
    return true;
}

bool served_setup(struct event *e, const struct state *st)
{
    char name[NAME_SIZE];

    snprintf(name, sizeof name, "vol%d", VOLUME_SERVED);
    if (sim.seed % 4 != 0 || sim.mixed_builds || state_volume(st, name) != NULL) {
        return false;
    }
    e->kind = EV_CMD_VOLUME_ADD;
    snprintf(e->subject, sizeof e->subject, "%s", name);
    event_put(e, "type", "network");
    event_put(e, "source", SERVED_SOURCE);
    return true;
}

void served_needs(struct agent *a)
{
    const struct vm_world *w = &sim.vm[a->about];

    for (unsigned d = 0; d < w->disks; d++) {
        if (w->files[a->defined.of[d]].volume == VOLUME_SERVED) {
            agent_say(a, "files: 78\nown: its network disk\n");
            return;
        }
    }
}

static uint64_t id_of(const char *path)
{
    return (uint64_t)path[strlen(path) - 1];
}

static bool was_checked(const struct agent *a, const char *path)
{
    const struct shell *sh = sim.hosts[a->host].sh;
    const struct vm *vm = sh != NULL ? state_vm(shell_state(sh), sim.vm[a->vm].name) : NULL;

    for (unsigned i = 0; vm != NULL && i < vm->targets; i++) {
        if (vm->target[i].id == id_of(path)) {
            return true;
        }
    }
    return false;
}

/* False: the disk has data, and the cluster does not allow erasing it. */
static bool make_empty(struct agent *a, const char *path)
{
    for (int vm = 0; vm < sim.vms; vm++) {
        struct vm_world *w = &sim.vm[vm];

        for (unsigned i = 0; i < w->n_files; i++) {
            if (w->files[i].gone || strcmp(w->files[i].path, path) != 0) {
                continue;
            }
            if (!was_checked(a, path)) {
                return false;
            }
            if (!sim.forced && !w->lied && !sim.vm[a->vm].lied && (vm != a->vm || w->files[i].moved)) {
                fail("D12: %s erases %s, which has real data of %s", sim.hosts[a->host].name, path, w->name);
            }
            copy_destroy(a, w, i);
        }
    }
    return true;
}

void served_prepare(struct agent *a)
{
    for (unsigned i = 1; i < a->paths && a->code == 0; i += 2) {
        if (!disk_is_user_named_device_or_network(a->path[i])) {
            continue;
        }
        if (make_empty(a, a->path[i])) {
            agent_say(a, "checked: %llu:%s\n", (unsigned long long)id_of(a->path[i]), a->path[i]);
        } else {
            agent_failed(a, "the target disk is not empty");
        }
    }
}
