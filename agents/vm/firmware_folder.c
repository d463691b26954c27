#include "vm/firmware_folder.h"

#include <errno.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/rc.h"
#include "domain/firmware.h"
#include "base/files.h"
#include "volume/imagelock.h"
#include "base/ocf.h"
#include "vm/vm.h"
#include "volume/volume.h"

#define FILE_MAX (64u << 20)
#define FDS      8

bool firmware_folder_is(const char *path)
{
    const char *name = strrchr(path, '/');
    size_t len = strlen(path), uuid = strlen(vm.uuid), above = sizeof FIRMWARE_FOLDER - 1;

    return name != NULL && (size_t)(name - path) + 1 >= above &&
           memcmp(name + 1 - above, FIRMWARE_FOLDER, above) == 0 && strlen(name) > uuid + 2 &&
           path[len - uuid - 1] == '-' && strcmp(path + len - uuid, vm.uuid) == 0;
}

/* ---- copying ---- */

static int copy_one(const char *from, const char *to, const char *name, struct err *e)
{
    char source[PATH_MAX], target[PATH_MAX];
    int rc;

    (void)snprintf(source, sizeof source, "%.2000s/%s", from, name);
    (void)snprintf(target, sizeof target, "%.2000s/%s", to, name);
    if (access(source, F_OK) == 0) {
        rc = volume_make_folders(target, e);
        return rc == RC_OK ? files_copy(source, target, FILE_MAX, e) : rc;
    }
    return errno == ENOENT && (unlink(target) == 0 || errno == ENOENT || errno == ENOTDIR)
               ? RC_OK
               : err_set(e, RC_IO, "cannot look at '%s': %s", source, strerror(errno));
}

/* What is volatile in a TPM is of no use to another life of the VM. */
int firmware_folder_copy(const char *from, const char *to, struct err *e)
{
    static const char *const names[] = {"new", "variables.fd", "tpm/tpm2-00.permall", "tpm/tpm-00.permall"};
    int rc = RC_OK;

    for (size_t i = 0; i < sizeof names / sizeof *names && rc == RC_OK; i++) {
        rc = copy_one(from, to, names[i], e);
    }
    return rc;
}

/* ---- deleting ---- */

/* nftw() has no argument for its function. */
static char in_the_way[PATH_MAX];
static int why_not_known;
static bool in_part; /* its snapshots stay */

/* 0: not in use; 1: in use; 2: not known, and why_not_known is the errno. */
static int look(const char *path, const struct stat *st, int kind, struct FTW *at)
{
    int used = kind == FTW_F && S_ISREG(st->st_mode) ? imagelock_is_used(path) : 0;

    (void)at;
    why_not_known = errno;
    if (used != 0) {
        (void)snprintf(in_the_way, sizeof in_the_way, "%s", path);
    }
    return used < 0 ? 2 : used;
}

static int drop(const char *path, const struct stat *st, int kind, struct FTW *at)
{
    (void)st;
    if (in_part && at->level == 1 && strncmp(path + at->base, "snapshots", 9) == 0) {
        return 0;
    }
    if (remove(path) == 0 || errno == ENOENT || (in_part && kind == FTW_DP && at->level == 0)) {
        return 0;
    }
    (void)snprintf(in_the_way, sizeof in_the_way, "%s", path);
    return -1;
}

int firmware_folder_delete(const char *path, struct err *e)
{
    char place[FIRMWARE_PATH_SIZE];
    int used;

    if (access(path, F_OK) < 0 && errno == ENOENT) {
        return RC_OK;
    }
    in_the_way[0] = '\0';
    in_part = firmware_new_folder(&vm.domain, vm.domain.name, vm.domain.uuid, ocf_get("volume_dir"), place) &&
              strcmp(path, place) == 0;
    used = nftw(path, look, FDS, FTW_PHYS);
    if (used > 0) {
        return used == 1 ? err_set(e, RC_BUSY, "'%s' is in use", in_the_way)
                         : err_set(e, RC_IO, "cannot check whether '%s' is in use: %s", in_the_way,
                                   strerror(why_not_known));
    }
    return nftw(path, drop, FDS, FTW_PHYS | FTW_DEPTH) == 0
               ? files_sync_folder(path, e)
               : err_set(e, RC_IO, "cannot delete '%s': %s", in_the_way, strerror(errno));
}
