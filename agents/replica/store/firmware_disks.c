#include "replica/store/firmware_disks.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "domain/firmware.h"
#include "replica/delta/delta.h"
#include "replica/delta/disk.h"
#include "replica/store/store_impl.h"

#define FILE_MAX (64u << 20)
#define LENGTH   8 /* size of the length field before the contents */
#define MODE     0600

static const struct {
    const char *name, *file;
} known[] = {
    {"uefi", "variables.fd"},
    {"tpm2", "tpm/tpm2-00.permall"},
    {"tpm1", "tpm/tpm-00.permall"},
};

const char *firmware_disk_state_file_name(const char *disk_name)
{
    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        if (strcmp(known[i].name, disk_name) == 0) {
            return known[i].file;
        }
    }
    return NULL;
}

/* ---- reading the state files ---- */

static int read_state_file_as_disk(struct firmware_disks *f, const char *disk_name, const char *path,
                                   struct err *e)
{
    static const uint8_t zeros[DELTA_BLOCK];
    CLEANUP(buf_fini) struct buf file = BUF_INIT;
    struct buf *to = &f->disk[f->disks].data;
    int rc = files_read(path, FILE_MAX, &file, e);

    if (rc == RC_OK) {
        buf_u64(to, file.len);
        buf_raw(to, file.data, file.len);
        buf_raw(to, zeros, (DELTA_BLOCK - to->len % DELTA_BLOCK) % DELTA_BLOCK);
        f->disk[f->disks++].name = disk_name;
        rc = to->failed ? err_set(e, RC_NO_MEMORY, "out of memory") : RC_OK;
    }
    return rc == RC_NOT_FOUND ? RC_OK : rc; /* a missing file is not needed or not created yet */
}

static int read_tpm_state_as_disk(struct firmware_disks *f, const struct domain *d, struct err *e)
{
    char folder[FIRMWARE_PATH_SIZE], path[FIRMWARE_PATH_SIZE + 32];
    bool is2;

    if (firmware_find_emulated_tpm(d) == NULL || !firmware_tpm_state_path(d, folder)) {
        return RC_OK;
    }
    is2 = firmware_is_tpm2(firmware_find_emulated_tpm(d));
    (void)snprintf(path, sizeof path, "%s/%s", folder, is2 ? "tpm2-00.permall" : "tpm-00.permall");
    return read_state_file_as_disk(f, is2 ? "tpm2" : "tpm1", path, e);
}

int firmware_disks_read(struct firmware_disks *f, const char *definition, struct err *e)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    int rc = domain_load(definition, strlen(definition), "the VM's definition", &d, e);

    memset(f, 0, sizeof *f);
    if (rc == RC_OK && firmware_variables_path(&d)[0] == '/') {
        rc = read_state_file_as_disk(f, "uefi", firmware_variables_path(&d), e);
    }
    return rc == RC_OK ? read_tpm_state_as_disk(f, &d, e) : rc;
}

void firmware_disks_fini(struct firmware_disks *f)
{
    for (unsigned i = 0; i < FIRMWARE_DISKS; i++) {
        buf_fini(&f->disk[i].data);
    }
    f->disks = 0;
}

/* ---- writing the state files ---- */

/* Reads the whole firmware disk. Validates its length field, because the disk may come from another site. */
static int read_firmware_disk(struct disk *d, uint8_t **data, uint64_t *len, struct err *e)
{
    uint64_t size = disk_size(d);
    int rc = RC_OK;
    struct rd r;

    if (size <= LENGTH || size > FILE_MAX + DELTA_BLOCK) {
        return err_set(e, RC_CORRUPT, "the stored copy of the VM's UEFI variables or TPM state is damaged");
    }
    *data = malloc(size);
    if (*data == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    for (uint64_t at = 0; at < size && rc == RC_OK; at += DELTA_BLOCK) {
        uint64_t n = size - at < DELTA_BLOCK ? size - at : DELTA_BLOCK;

        rc = disk_read(d, at, *data + at, (uint32_t)n, e);
    }
    rd_init(&r, *data, LENGTH);
    *len = rc == RC_OK ? rd_u64(&r) : 0;
    return rc != RC_OK || (*len > 0 && *len <= size - LENGTH)
               ? rc
               : err_set(e, RC_CORRUPT, "the stored copy of the VM's UEFI variables or TPM state is damaged");
}

/* Recreates a state file from the firmware disk's qcow2 image. */
static int restore_state_file_from_image(const char *image, const char *state_file_path, struct err *e)
{
    struct disk *d = NULL;
    uint8_t *data = NULL;
    uint64_t len = 0;
    int rc = disk_open(&d, image, false, e);

    rc = rc == RC_OK ? read_firmware_disk(d, &data, &len, e) : rc;
    (void)disk_close(d, NULL);
    /* NOLINTNEXTLINE(clang-analyzer-core.NullPointerArithm): err_set() never returns RC_OK here */
    rc = rc == RC_OK ? files_replace(state_file_path, data + LENGTH, len, MODE, e) : rc;
    free(data);
    if (rc != RC_OK) {
        err_wrap(e, "cannot restore the firmware state from '%s'", image);
    }
    return rc;
}

/* ---- restoring a VM's firmware state (D4, H3) ---- */

#define PATH (FIRMWARE_PATH_SIZE + 64)
#define NEW                                                                                                  \
    "This VM was restored and has not started yet. Missing firmware files will be created at its next "      \
    "start.\n"

/* Keeps an outdated firmware file as NAME.old, as the VirtualMachine agent does. */
static void rename_with_old_suffix(const char *folder, const char *name)
{
    char path[PATH], old[PATH + 4];

    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    (void)snprintf(old, sizeof old, "%s.old", path);
    (void)rename(path, old);
}

int store_allow_new_firmware_files(const char *folder, struct err *e)
{
    char path[PATH];

    (void)snprintf(path, sizeof path, "%s/new", folder);
    return files_replace(path, NEW, sizeof NEW - 1, 0644, e);
}

int store_restore_firmware(const struct placed_disk *disk, unsigned disk_count, const struct domain *d,
                           const char *volume_dir, struct err *e)
{
    char folder[FIRMWARE_PATH_SIZE], path[PATH];
    unsigned wanted = firmware_has_uefi_variables(d) + (firmware_find_emulated_tpm(d) != NULL), found = 0;
    int rc = RC_OK;

    if (wanted == 0 || !firmware_choose_dir(d, d->name, d->uuid, volume_dir, folder)) {
        return RC_OK;
    }
    for (unsigned i = 0; i < disk_count && rc == RC_OK; i++) {
        const char *file = firmware_disk_state_file_name(disk[i].name);

        if (file == NULL) {
            continue;
        }
        (void)snprintf(path, sizeof path, "%s/tpm", folder);
        rc = files_mkdirs(folder, 0711, e);
        rc = rc == RC_OK && strncmp(file, "tpm/", 4) == 0 ? files_mkdirs(path, 0700, e) : rc;
        rename_with_old_suffix(folder, file);
        (void)snprintf(path, sizeof path, "%s/%s", folder, file);
        rc = rc == RC_OK ? restore_state_file_from_image(disk[i].path, path, e) : rc;
        found++;
    }
    if (rc == RC_OK && found > 0) {
        rename_with_old_suffix(folder, "snapshots"); /* they match only the disks before the restore */
        rc = found < wanted ? store_allow_new_firmware_files(folder, e) : files_sync_folder(folder, e);
    }
    return rc;
}

/* ---- test copies ---- */

/* Deletes the files in a directory, then the directory if it is empty. Does not recurse. */
static void delete_directory(const char *folder)
{
    AUTO_CLOSEDIR DIR *d = opendir(folder);
    const struct dirent *f;
    char path[FIRMWARE_PATH_SIZE + 256];

    while (d != NULL && (f = readdir(d)) != NULL) {
        (void)snprintf(path, sizeof path, "%s/%s", folder, f->d_name);
        (void)unlink(path);
    }
    (void)rmdir(folder);
}

void delete_test_copy_firmware(struct json_object *disk_paths)
{
    size_t n = list_length(disk_paths);
    char folder[FIRMWARE_PATH_SIZE], tpm[FIRMWARE_PATH_SIZE + sizeof FIRMWARE_TPM];

    for (size_t i = 0; i < n; i++) {
        const char *path = text_at(disk_paths, i);

        if (path != NULL && firmware_dir_from_path(path, folder)) {
            (void)snprintf(tpm, sizeof tpm, "%s" FIRMWARE_TPM, folder);
            delete_directory(tpm);
            delete_directory(folder);
        }
    }
}
