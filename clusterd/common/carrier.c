#include "common/carrier.h"

#include <dirent.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"

#define LOWER     "lower_"
#define DEPTH_MAX 8 /* the kernel's limit for stacked devices */

/* What a device's carrier says about the cable. Of several devices, only those with the best evidence count,
 * so that a container's port cannot hide the loss of a physical one. */
enum evidence {
    EVIDENCE_NONE,    /* a guest's port, or a tunnel that is bound to no device */
    EVIDENCE_VIRTUAL, /* such as the veth of a host that is itself a container */
    EVIDENCE_PHYSICAL
};

struct path_state {
    enum evidence evidence;
    bool up;
};

static bool has_attribute(const char *sysfs, const char *device, const char *attribute)
{
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/%s/%s", sysfs, device, attribute);
    return access(path, F_OK) == 0;
}

static bool attribute_begins_with(const char *sysfs, const char *device, const char *attribute,
                                  const char *prefix)
{
    char path[PATH_MAX], line[32];
    AUTO_FCLOSE FILE *f = NULL;

    (void)snprintf(path, sizeof path, "%s/%s/%s", sysfs, device, attribute);
    f = fopen(path, "re");
    return f != NULL && fgets(line, sizeof line, f) != NULL && strncmp(line, prefix, strlen(prefix)) == 0;
}

static bool is_guest_port(const char *sysfs, const char *device)
{
    return strncmp(device, "vnet", strlen("vnet")) == 0 || strncmp(device, "veth", strlen("veth")) == 0 ||
           has_attribute(sysfs, device, "tun_flags");
}

static bool is_tunnel(const char *sysfs, const char *device)
{
    return attribute_begins_with(sysfs, device, "uevent", "DEVTYPE=vxlan") ||
           attribute_begins_with(sysfs, device, "uevent", "DEVTYPE=geneve") ||
           attribute_begins_with(sysfs, device, "iflink", "0");
}

static bool combine_lower_devices(const char *sysfs, const char *device, unsigned depth,
                                  struct path_state *best);

static struct path_state read_path_state(const char *sysfs, const char *device, unsigned depth)
{
    struct path_state state = {EVIDENCE_NONE, true};

    if (has_attribute(sysfs, device, "device")) {
        state.evidence = EVIDENCE_PHYSICAL;
    } else if (!combine_lower_devices(sysfs, device, depth, &state) && !is_guest_port(sysfs, device) &&
               !is_tunnel(sysfs, device)) {
        state = (struct path_state){EVIDENCE_VIRTUAL, true};
    }
    state.up = state.up && attribute_begins_with(sysfs, device, "carrier", "1");
    return state;
}

/* Returns false if there is no device below this one. */
static bool combine_lower_devices(const char *sysfs, const char *device, unsigned depth,
                                  struct path_state *best)
{
    char path[PATH_MAX];
    AUTO_CLOSEDIR DIR *dir = NULL;
    const struct dirent *entry;
    bool found = false;

    *best = (struct path_state){EVIDENCE_NONE, false};
    (void)snprintf(path, sizeof path, "%s/%s", sysfs, device);
    dir = depth < DEPTH_MAX ? opendir(path) : NULL;
    while (dir != NULL && (entry = readdir(dir)) != NULL) {
        struct path_state lower;

        if (strncmp(entry->d_name, LOWER, strlen(LOWER)) != 0) {
            continue;
        }
        found = true;
        lower = read_path_state(sysfs, entry->d_name + strlen(LOWER), depth + 1);
        if (lower.evidence > best->evidence || (lower.evidence == best->evidence && lower.up)) {
            *best = lower;
        }
    }
    return found;
}

enum carrier carrier_below(const char *sysfs, const char *interface)
{
    struct path_state state;

    (void)combine_lower_devices(sysfs, interface, 0, &state);
    if (state.evidence == EVIDENCE_NONE) {
        return CARRIER_UNWATCHED;
    }
    return state.up ? CARRIER_UP : CARRIER_DOWN;
}
