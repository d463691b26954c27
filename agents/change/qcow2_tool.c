/* qcow2_tool.c - reads and changes the snapshots and dirty bitmaps of a qcow2 file with qemu-img. */
#include "change/change.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/program.h"
#include "base/qmp.h"
#include "common/json_access.h"
#include "disk/luks.h"
#include "move/target.h"

/* The caller owns *info. */
static int read_image_info(const char *path, struct json_object **info, struct err *e)
{
    const char *const args[] = {"qemu-img", "info", "-U", "-f", "qcow2", "--output=json", path, NULL};
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    int rc = program_capture_output(args, &out, e);

    buf_u8(&out, 0);
    *info = rc == RC_OK && !out.failed ? json_tokener_parse((const char *)out.data) : NULL;
    return rc == RC_OK && *info == NULL ? err_set(e, RC_FAILED, "qemu-img did not describe '%s'", path) : rc;
}

int qcow2_find_snapshot(const char *path, const char *name, char id[SNAPSHOT_ID_SIZE], struct err *e)
{
    AUTO_JSON struct json_object *info = NULL;
    int rc = read_image_info(path, &info, e);
    struct json_object *snapshots = qmp_get_member(info, "snapshots");

    id[0] = '\0';
    for (size_t i = 0; i < list_length(snapshots) && id[0] == '\0'; i++) {
        struct json_object *snapshot = json_object_array_get_idx(snapshots, i);

        if (strcmp(qmp_get_member_text(snapshot, "name"), name) == 0) {
            (void)snprintf(id, SNAPSHOT_ID_SIZE, "%s", qmp_get_member_text(snapshot, "id"));
        }
    }
    return rc;
}

/* Runs `qemu-img COMMAND BEFORE... IMAGE [AFTER]`. An encrypted disk is opened without its backing files,
 * whose passphrases none of these commands needs. */
static int run_on_image(const struct domain_disk *disk, const char *command, const char *const *before,
                        const char *after, struct err *e)
{
    AUTO_FREE char *image = target_build_qemu_filename(disk->source, (struct slice){0, 0}, e);
    AUTO_PASSPHRASE struct passphrase *passphrase = NULL;
    const char *args[12] = {"qemu-img", command};
    struct disk_secret secret;
    AUTO_FREE char *name = NULL;
    size_t n = 2;

    if (image == NULL || (encryption_find_secret_of_image(disk, &secret) &&
                          passphrase_read(&secret, &passphrase, e) != RC_OK)) {
        return e->rc;
    }
    name = luks_build_qemu_filename(image, "qcow2", passphrase != NULL);
    if (name == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    if (passphrase != NULL) {
        args[n++] = "--object";
        args[n++] = passphrase->object;
    }
    while (*before != NULL) {
        args[n++] = *before++;
    }
    args[n++] = "--";
    args[n++] = encryption_covers_disk(disk) ? name : image;
    args[n] = after;
    return program_run(args, e);
}

int qcow2_check_passphrase(const struct domain_disk *disk, struct err *e)
{
    struct disk_secret secret;

    if (!encryption_find_secret_of_image(disk, &secret) ||
        run_on_image(disk, "map", (const char *const[]){"-U", "--output=json", "--max-length=512", NULL},
                     NULL, e) == RC_OK) {
        return RC_OK;
    }
    err_wrap(e, "cannot open encrypted disk %s", disk->target);
    return e->rc;
}

int qcow2_run_snapshot_command(const struct domain_disk *disk, const char *option, const char *name,
                               struct err *e)
{
    return run_on_image(disk, "snapshot", (const char *const[]){option, name, NULL}, NULL, e);
}

int qcow2_resize(const struct domain_disk *disk, uint64_t size, struct err *e)
{
    char bytes[24];

    (void)snprintf(bytes, sizeof bytes, "%" PRIu64, size);
    return run_on_image(disk, "resize", (const char *const[]){"-q", "-f", "qcow2", NULL}, bytes, e);
}

static bool bitmap_is_damaged(struct json_object *bitmap)
{
    return list_has(qmp_get_member(bitmap, "flags"), "in-use");
}

int qcow2_remove_bitmaps(const struct domain_disk *disk, bool only_damaged, struct err *e)
{
    static const char *const options[] = {"--remove", "-f", "qcow2", NULL};
    AUTO_FREE char *image = target_build_qemu_filename(disk->source, (struct slice){0, 0}, e);
    AUTO_JSON struct json_object *info = NULL;
    int rc = image != NULL ? read_image_info(image, &info, e) : e->rc;
    struct json_object *bitmaps = qmp_get_member(info, "format-specific.data.bitmaps");

    for (size_t i = 0; i < list_length(bitmaps) && rc == RC_OK; i++) {
        struct json_object *bitmap = json_object_array_get_idx(bitmaps, i);
        const char *name = qmp_get_member_text(bitmap, "name");

        rc = !only_damaged || bitmap_is_damaged(bitmap) ? run_on_image(disk, "bitmap", options, name, e)
                                                        : RC_OK;
    }
    return rc;
}
