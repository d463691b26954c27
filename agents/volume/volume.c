#include "volume/volume.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/rc.h"
#include "base/files.h"
#include "volume/mounts.h"
#include "base/ocf.h"

#define FOLDER_MODE 0711

/* Whether a path leads out of the folder that it begins in; libvirt writes "web1/../base" for an image that
 * names "../base". */
static bool leaves(const char *path)
{
    int depth = 0;

    for (const char *p = path; depth >= 0 && *p; p += strcspn(p, "/")) {
        p += strspn(p, "/");
        if (strncmp(p, "../", 3) == 0 || strcmp(p, "..") == 0) {
            depth--;
        } else if (strncmp(p, "./", 2) != 0) {
            depth++;
        }
    }
    return depth < 0;
}

bool volume_of(const char *path, char out[PATH_MAX])
{
    const char *volumes = ocf_get("volume_dir");
    size_t len = strlen(volumes);
    const char *end =
        strncmp(path, volumes, len) == 0 && path[len] == '/' ? strchr(path + len + 1, '/') : NULL;

    return end != NULL && end > path + len + 1 && !leaves(end) &&
           snprintf(out, PATH_MAX, "%.*s", (int)(end - path), path) < PATH_MAX;
}

bool volume_is_mounted(const char *volume)
{
    return mounts_at(volume) == 1;
}

int volume_make_folders(const char *path, struct err *e)
{
    char volume[PATH_MAX], folder[PATH_MAX];
    int rc;

    (void)snprintf(folder, sizeof folder, "%.*s", (int)(strrchr(path, '/') - path), path);
    if (access(folder, F_OK) == 0) {
        return RC_OK;
    }
    rc = files_mkdirs(folder, FOLDER_MODE, e);
    while (rc == RC_OK && volume_of(folder, volume)) {
        rc = files_sync_folder(folder, e);
        *strrchr(folder, '/') = '\0';
    }
    return rc;
}

void volume_drop_folders(const char *path)
{
    char volume[PATH_MAX], folder[PATH_MAX];

    (void)snprintf(folder, sizeof folder, "%s", path);
    do {
        *strrchr(folder, '/') = '\0';
        if (!volume_of(folder, volume) || strcmp(folder + strlen(volume), "/firmware") == 0 ||
            strcmp(folder + strlen(volume), "/.clusterd") == 0) {
            return;
        }
    } while (rmdir(folder) == 0);
}
