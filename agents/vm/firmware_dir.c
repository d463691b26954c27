#include "vm/firmware_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"
#include "domain/firmware.h"
#include "vm/action.h"
#include "vm/definition.h"
#include "vm/firmware.h"
#include "vm/firmware_kept.h"
#include "volume/imagelock.h"
#include "volume/volume.h"

/* ---- copying the firmware directory ---- */

#define FDS 8

/* The files in a VM's firmware directory that QEMU and swtpm use. */
static const char *const state_files[] = {"variables.fd", "tpm/tpm2-00.permall", "tpm/tpm-00.permall"};

bool firmware_is_dir_of_current_vm(const char *path)
{
    const char *name = strrchr(path, '/');
    size_t len = strlen(path), uuid = strlen(vm.uuid), above = sizeof FIRMWARE_FOLDER - 1;

    return name != NULL && (size_t)(name - path) + 1 >= above &&
           memcmp(name + 1 - above, FIRMWARE_FOLDER, above) == 0 && strlen(name) > uuid + 2 &&
           path[len - uuid - 1] == '-' && strcmp(path + len - uuid, vm.uuid) == 0;
}

static int copy_firmware_file(const char *source_dir, const char *target_dir, const char *name, struct err *e)
{
    char source[PATH_MAX], target[PATH_MAX];
    int rc;

    (void)snprintf(source, sizeof source, "%.2000s/%s", source_dir, name);
    (void)snprintf(target, sizeof target, "%.2000s/%s", target_dir, name);
    if (access(source, F_OK) == 0) {
        rc = volume_make_parent_dirs(target, e);
        return rc == RC_OK ? files_copy(source, target, FIRMWARE_FILE_MAX, e) : rc;
    }
    return errno == ENOENT && (unlink(target) == 0 || errno == ENOENT || errno == ENOTDIR)
               ? RC_OK
               : err_set(e, RC_IO, "cannot access '%s': %s", source, strerror(errno));
}

/* Volatile TPM state is not copied, because it is useless after a restart. */
static int copy_firmware_state(const char *from, const char *to, struct err *e)
{
    int rc = copy_firmware_file(from, to, "new", e);

    for (size_t i = 0; i < sizeof state_files / sizeof *state_files && rc == RC_OK; i++) {
        rc = copy_firmware_file(from, to, state_files[i], e);
    }
    return rc;
}

static void delete_state_files(const char *dir)
{
    char path[PATH_MAX];

    for (size_t i = 0; i < sizeof state_files / sizeof *state_files; i++) {
        (void)snprintf(path, sizeof path, "%.2000s/%s", dir, state_files[i]);
        (void)unlink(path);
    }
}

/* ---- the firmware state of snapshots: each has a subdirectory of the firmware directory ---- */

#define SNAPSHOT_PREFIX "snapshot-"

static void format_snapshot_dir(const char *dir, const char *name, char out[PATH_MAX])
{
    (void)snprintf(out, PATH_MAX, "%.2000s/" SNAPSHOT_PREFIX "%.255s", dir, name);
}

bool firmware_has_snapshot(const char *dir, const char *name)
{
    char path[PATH_MAX];

    format_snapshot_dir(dir, name, path);
    files_look_anew(path);
    return access(path, F_OK) == 0;
}

int firmware_snapshot_add(const char *dir, const char *name, struct err *e)
{
    char path[PATH_MAX];
    int rc;

    format_snapshot_dir(dir, name, path);
    rc = files_mkdirs(path, 0700, e);
    return rc == RC_OK ? copy_firmware_state(dir, path, e) : rc;
}

int firmware_snapshot_revert(const char *dir, const char *name, struct err *e)
{
    char path[PATH_MAX];

    format_snapshot_dir(dir, name, path);
    return copy_firmware_state(path, dir, e);
}

void firmware_snapshot_remove(const char *dir, const char *name)
{
    char snapshot[PATH_MAX], path[PATH_MAX + 8];

    format_snapshot_dir(dir, name, snapshot);
    delete_state_files(snapshot);
    (void)snprintf(path, sizeof path, "%s/new", snapshot);
    (void)unlink(path);
    (void)snprintf(path, sizeof path, "%s" FIRMWARE_TPM, snapshot);
    (void)rmdir(path);
    (void)rmdir(snapshot);
}

/* Returns the name of the next snapshot in a firmware directory, or NULL. d may be NULL. */
static const char *next_snapshot(DIR *d)
{
    for (const struct dirent *f = d != NULL ? readdir(d) : NULL; f != NULL; f = readdir(d)) {
        if (strncmp(f->d_name, SNAPSHOT_PREFIX, strlen(SNAPSHOT_PREFIX)) == 0) {
            return f->d_name + strlen(SNAPSHOT_PREFIX);
        }
    }
    return NULL;
}

static int copy_snapshots(const char *from, const char *to, struct err *e)
{
    AUTO_CLOSEDIR DIR *d = opendir(from);
    char source[PATH_MAX], target[PATH_MAX];
    int rc = d != NULL || errno == ENOENT ? RC_OK : err_set(e, RC_IO, "'%s': %s", from, strerror(errno));

    for (const char *name = next_snapshot(d); name != NULL && rc == RC_OK; name = next_snapshot(d)) {
        format_snapshot_dir(from, name, source);
        format_snapshot_dir(to, name, target);
        rc = files_mkdirs(target, 0700, e);
        rc = rc == RC_OK ? copy_firmware_state(source, target, e) : rc;
    }
    return rc;
}

static void delete_snapshots(const char *dir)
{
    AUTO_CLOSEDIR DIR *d = opendir(dir);

    for (const char *name = next_snapshot(d); name != NULL; name = next_snapshot(d)) {
        firmware_snapshot_remove(dir, name);
    }
}

static int protect_kept_state(const char *from, const char *to, struct err *e)
{
    int rc = firmware_kept_mark(from, ocf_bool("keep"), e);

    return rc == RC_OK ? firmware_kept_set_aside(to, e) : rc;
}

int firmware_dir_copy(const char *from, const char *to, struct err *e)
{
    if (protect_kept_state(from, to, e) != RC_OK || copy_firmware_state(from, to, e) != RC_OK) {
        return e->rc;
    }
    return copy_snapshots(from, to, e);
}

/* ---- deleting the firmware directory ---- */

/* Global state for the nftw() callbacks, which take no context argument. */
static char in_the_way[PATH_MAX];
static int why_not_known;
static bool in_part; /* true: delete everything except the snapshot metadata */

/* nftw() callback. Returns 0 if the file is unused, 1 if it is in use, or 2 on error, with errno in
 * why_not_known. */
static int check_walked_file_unused(const char *path, const struct stat *st, int kind, struct FTW *at)
{
    int used = kind == FTW_F && S_ISREG(st->st_mode) ? imagelock_is_used(path) : 0;

    (void)at;
    why_not_known = errno;
    if (used != 0) {
        (void)snprintf(in_the_way, sizeof in_the_way, "%s", path);
    }
    return used < 0 ? 2 : used;
}

static int delete_walked_file(const char *path, const struct stat *st, int kind, struct FTW *at)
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

int firmware_dir_delete(const char *path, bool vm_is_removed, struct err *e)
{
    char place[FIRMWARE_PATH_SIZE];
    int used;

    if ((access(path, F_OK) < 0 && errno == ENOENT) || firmware_is_kept(path)) {
        return RC_OK;
    }
    in_the_way[0] = '\0';
    in_part = !vm_is_removed &&
              firmware_choose_dir(&vm.domain, vm.domain.name, vm.domain.uuid, ocf_get("volume_dir"), place) &&
              strcmp(path, place) == 0;
    used = nftw(path, check_walked_file_unused, FDS, FTW_PHYS);
    if (used > 0) {
        return used == 1 ? err_set(e, RC_BUSY, "'%s' is in use", in_the_way)
                         : err_set(e, RC_IO, "cannot check whether '%s' is in use: %s", in_the_way,
                                   strerror(why_not_known));
    }
    return nftw(path, delete_walked_file, FDS, FTW_PHYS | FTW_DEPTH) == 0
               ? files_sync_folder(path, e)
               : err_set(e, RC_IO, "cannot delete '%s': %s", in_the_way, strerror(errno));
}

/* ---- live migration to another volume ---- */

static char made[FIRMWARE_PATH_SIZE], made_from[FIRMWARE_PATH_SIZE];

static int copy_file_for_migration_target(const char *source_dir, const char *target_dir, const char *name,
                                          struct err *e)
{
    char source[PATH_MAX], target[PATH_MAX], folder[PATH_MAX];
    struct stat st;
    int rc;

    (void)snprintf(source, sizeof source, "%s/%s", source_dir, name);
    (void)snprintf(target, sizeof target, "%s/%s", target_dir, name);
    if (stat(source, &st) < 0) {
        return errno == ENOENT ? RC_OK : err_set(e, RC_IO, "'%s': %s", source, strerror(errno));
    }
    (void)snprintf(folder, sizeof folder, "%.*s", (int)(strrchr(target, '/') - target), target);
    rc = files_mkdirs(folder, 0700, e);
    rc = rc == RC_OK ? files_copy(source, target, FIRMWARE_FILE_MAX, e) : rc;
    firmware_enable_synchronous_writes(target);
    /* Give the TPM copy the original's owner, because the user IDs of swtpm and QEMU can differ between
     * hosts. */
    if (rc == RC_OK && strcmp(folder, target_dir) != 0 &&
        (chown(folder, st.st_uid, st.st_gid) < 0 || chown(target, st.st_uid, st.st_gid) < 0)) {
        rc = err_set(e, RC_IO, "'%s': %s", target, strerror(errno));
    }
    return rc;
}

static int build_migration_target_xml(virDomainPtr dom, const char *old_firmware_dir,
                                      const char *new_firmware_dir, char **xml, struct err *e)
{
    AUTO_FREE char *live = virDomainGetXMLDesc(dom, VIR_DOMAIN_XML_MIGRATABLE | VIR_DOMAIN_XML_SECURE);
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    int rc = live != NULL ? domain_load(live, strlen(live), "the running domain's XML", &d, e)
                          : err_set(e, RC_FAILED, "cannot get the domain XML from libvirt: %s", virt_why());

    if (rc == RC_OK && firmware_replace_dir_in_xml(&d, old_firmware_dir, new_firmware_dir)) {
        rc = domain_renew(&d);
        *xml = rc == RC_OK ? strdup(d.xml) : NULL;
        rc = *xml != NULL ? RC_OK : err_set(e, RC_NO_MEMORY, "out of memory");
    }
    return rc;
}

/* Finds the FROM, TO pair in `paths` that is the VM's firmware directory. */
static bool find_firmware_dir_pair(const struct paths *p, const char **from, const char **to)
{
    for (size_t i = 0; i + 1 < p->n; i += 2) {
        if (firmware_is_dir_of_current_vm(p->v[i])) {
            *from = p->v[i];
            *to = p->v[i + 1];
            return true;
        }
    }
    return false;
}

int firmware_move_begin(virDomainPtr dom, char **target_xml, struct err *e)
{
    const char *from, *to;
    CLEANUP(paths_fini) struct paths p = {.n = 0};
    int rc;

    *target_xml = NULL;
    if (*ocf_get("paths") == '\0') {
        return RC_OK;
    }
    rc = paths_read(&p, true, e);
    if (rc == RC_OK && find_firmware_dir_pair(&p, &from, &to)) {
        if (protect_kept_state(from, to, e) != RC_OK) {
            return e->rc;
        }
        rc = build_migration_target_xml(dom, from, to, target_xml, e);
        (void)snprintf(made, sizeof made, "%s", *target_xml != NULL ? to : "");
        (void)snprintf(made_from, sizeof made_from, "%s", from);
        rc = rc == RC_OK && *target_xml != NULL ? files_mkdirs(to, 0711, e) : rc;
        firmware_repair_dir_permissions(to);
        for (size_t i = 0; i < sizeof state_files / sizeof *state_files && *target_xml != NULL && rc == RC_OK;
             i++) {
            rc = copy_file_for_migration_target(from, to, state_files[i], e);
        }
        rc = rc == RC_OK && *target_xml != NULL ? copy_snapshots(from, to, e) : rc;
    }
    if (rc != RC_OK) {
        firmware_move_undo();
        free(STEAL(*target_xml));
    }
    return rc;
}

/* Overwrites the UEFI variables file in place, because the target's QEMU has it open. The TPM state needs
 * no second copy, because the target's swtpm has already written it. */
int firmware_move_finish(struct err *e)
{
    CLEANUP(buf_fini) struct buf data = BUF_INIT;
    char source[PATH_MAX], target[PATH_MAX];
    AUTO_CLOSE int fd = -1;
    int rc;

    (void)snprintf(source, sizeof source, "%s" FIRMWARE_VARIABLES, made_from);
    (void)snprintf(target, sizeof target, "%s" FIRMWARE_VARIABLES, made);
    rc = made[0] != '\0' ? files_read(source, FIRMWARE_FILE_MAX, &data, e) : RC_NOT_FOUND;
    if (rc != RC_OK) {
        return rc == RC_NOT_FOUND ? RC_OK : rc;
    }
    fd = open(target, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
    return fd >= 0 && pwrite(fd, data.data, data.len, 0) == (ssize_t)data.len && fsync(fd) == 0
               ? RC_OK
               : err_set(e, RC_IO, "cannot write '%s': %s", target, strerror(errno));
}

void firmware_move_undo(void)
{
    if (made[0] != '\0') {
        delete_state_files(made);
        delete_snapshots(made);
    }
    made[0] = '\0';
}
