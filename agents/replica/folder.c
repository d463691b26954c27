#include "replica/folder.h"

#include <dirent.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "common/rc.h"
#include "volume/volume.h"

/* The entry of a site's folder that ends with the UUID. */
static bool find(const char *folder, const char *uuid, char out[256])
{
    DIR *d = opendir(folder);
    const struct dirent *f;
    bool found = false;

    while (d != NULL && !found && (f = readdir(d)) != NULL) {
        size_t len = strlen(f->d_name), end = strlen(uuid);

        found = len > end && strcmp(f->d_name + len - end, uuid) == 0;
        if (found) {
            (void)snprintf(out, 256, "%s", f->d_name);
        }
    }
    if (d != NULL) {
        (void)closedir(d);
    }
    return found;
}

int folder_in(const char *above, const char *name, const char *uuid, char out[4096], struct err *e)
{
    char last[256];

    if (strlen(above) > 3800) {
        return err_set(e, RC_BAD_INPUT, "'%.200s…' is too long for a folder of VMs", above);
    }
    if (!find(above, uuid, last)) {
        (void)snprintf(last, sizeof last, "%s-%s", name, uuid);
    }
    (void)snprintf(out, 4096, "%s/%s", above, last);
    return RC_OK;
}

int folder_find(const char *volume, const char *site, const char *name, const char *uuid, char out[4096],
                struct err *e)
{
    char folder[3800];

    if (volume[0] == '\0') {
        return err_set(e, RC_REFUSED, "no replicas of site '%s' are taken here", site);
    }
    if (!volume_is_mounted(volume)) {
        return err_set(e, RC_IO, "the volume for replicas is not mounted at '%.200s'", volume);
    }
    if (snprintf(folder, sizeof folder, "%s/replicas/%s", volume, site) >= (int)sizeof folder) {
        return err_set(e, RC_BAD_INPUT, "'%.200s…' is too long for replicas", volume);
    }
    return folder_in(folder, name, uuid, out, e);
}
