/* store_firmware.c - what a VM's firmware has kept comes back out of a replica, or a backup (D4, H3). */
#include "store_impl.h"

#include <stdio.h>
#include <string.h>

#include "common/rc.h"
#include "domain/firmware.h"
#include "base/files.h"
#include "replica/firmware_disks.h"

#define PATH (FIRMWARE_PATH_SIZE + 64)
#define NEW  "This VM was restored, and has not started yet: what is missing here is made anew at its start.\n"

/* As the agents do with what is from an earlier life of the VM. */
static void set_aside(const char *folder, const char *name)
{
    char path[PATH], old[PATH + 4];

    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    (void)snprintf(old, sizeof old, "%s.old", path);
    (void)rename(path, old);
}

/* Where the VM has a kind of firmware whose file has not come, the agents may make it (agents/vm/firmware.h).
 */
static int allow_new(const char *folder, struct err *e)
{
    char path[PATH];

    (void)snprintf(path, sizeof path, "%s/new", folder);
    return files_replace(path, NEW, sizeof NEW - 1, 0644, e);
}

int store_firmware(const struct placed_disk *disk, unsigned disks, const struct domain *d,
                   const char *volume_dir, struct err *e)
{
    char folder[FIRMWARE_PATH_SIZE], path[PATH];
    unsigned wanted = firmware_has_variables(d) + (firmware_tpm(d) != NULL), found = 0;
    int rc = RC_OK;

    if (wanted == 0 || !firmware_new_folder(d, d->name, d->uuid, volume_dir, folder)) {
        return RC_OK;
    }
    for (unsigned i = 0; i < disks && rc == RC_OK; i++) {
        const char *file = firmware_disk_file(disk[i].name);

        if (file == NULL) {
            continue;
        }
        (void)snprintf(path, sizeof path, "%s/tpm", folder);
        rc = files_mkdirs(folder, 0711, e);
        rc = rc == RC_OK && strncmp(file, "tpm/", 4) == 0 ? files_mkdirs(path, 0700, e) : rc;
        set_aside(folder, file);
        (void)snprintf(path, sizeof path, "%s/%s", folder, file);
        rc = rc == RC_OK ? firmware_disk_unpack(disk[i].path, path, e) : rc;
        found++;
    }
    if (rc == RC_OK && found > 0) {
        set_aside(folder, "snapshots"); /* of disks that it has no more */
        rc = found < wanted ? allow_new(folder, e) : files_sync_folder(folder, e);
    }
    return rc;
}
