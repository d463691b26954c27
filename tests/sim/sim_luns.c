/*
 * Block devices in half of the seeds with SCSI reservations (D7, D8). VOLUME_SERVED is then a `device`
 * volume. It stays online when a host loses its path, so only the reports about its LUNs show the loss. The
 * fence device lacks the LUNs of some VMs.
 */
#include <stdio.h>
#include <string.h>

#include "sim_action.h"
#include "sim_lease.h"

#define LISTED   "/dev/mapper/listed-"
#define UNLISTED "/dev/mapper/unlisted-"

bool luns_are_played(void)
{
    return sim.has_san && sim.seed % 2 == 1;
}

void luns_setup(struct event *e)
{
    e->kind = EV_CMD_VOLUME_ADD;
    (void)snprintf(e->subject, sizeof e->subject, "vol%d", VOLUME_SERVED);
    event_put(e, "type", "device");
    event_put(e, "source", "/dev/mapper");
}

void luns_add_disk(int vm)
{
    struct vm_world *w = &sim.vm[vm];
    char path[PATH_SIZE];

    if (luns_are_played() && w->disks == 1 && !w->begins_abroad) {
        (void)snprintf(path, sizeof path, "%s%s", vm % 2 == 0 ? LISTED : UNLISTED, w->name);
        w->last.of[1] = image_new(vm, 1, path);
        w->disks = 2;
    }
}

static bool has_prefix(const char *path, const char *prefix)
{
    return strncmp(path, prefix, strlen(prefix)) == 0;
}

void luns_check(struct agent *a)
{
    const bool is_lost = sim.hosts[a->host].path[VOLUME_SERVED].until > sim.now;

    for (int vm = 0; vm < sim.vms; vm++) {
        const struct vm_world *w = &sim.vm[vm];

        for (unsigned i = 0; i < w->n_files; i++) {
            const char *path = w->files[i].path;

            if (w->files[i].volume == VOLUME_SERVED) {
                agent_say(a, "vm: %s\nlun: %s\n%s\n", w->name, path,
                          is_lost                    ? "unreachable: it has no path"
                          : has_prefix(path, LISTED) ? "reachable: 600a"
                                                     : "reachable: 600b");
            }
        }
    }
}

bool luns_escape_fence(const struct vm_world *w, int host)
{
    for (unsigned d = 0; d < w->disks; d++) {
        if (w->image[host].of[d] == w->last.of[d] &&
            has_prefix(w->files[w->image[host].of[d]].path, UNLISTED)) {
            return true;
        }
    }
    return false;
}
