/* qcow2_tool.c - reads and changes the snapshots and dirty bitmaps of a qcow2 file with qemu-img. */
#include "change/change.h"

#include <stdio.h>
#include <string.h>

#include "base/program.h"
#include "base/qmp.h"
#include "common/json_access.h"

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

int qcow2_run_snapshot_command(const char *path, const char *option, const char *name, struct err *e)
{
    const char *const args[] = {"qemu-img", "snapshot", option, name, path, NULL};

    return program_run(args, e);
}

static bool bitmap_is_damaged(struct json_object *bitmap)
{
    return list_has(qmp_get_member(bitmap, "flags"), "in-use");
}

int qcow2_remove_bitmaps(const char *path, bool only_damaged, struct err *e)
{
    AUTO_JSON struct json_object *info = NULL;
    int rc = read_image_info(path, &info, e);
    struct json_object *bitmaps = qmp_get_member(info, "format-specific.data.bitmaps");

    for (size_t i = 0; i < list_length(bitmaps) && rc == RC_OK; i++) {
        struct json_object *bitmap = json_object_array_get_idx(bitmaps, i);
        const char *name = qmp_get_member_text(bitmap, "name");
        const char *const args[] = {"qemu-img", "bitmap", "--remove", "-f", "qcow2", "--", path, name, NULL};

        rc = !only_damaged || bitmap_is_damaged(bitmap) ? program_run(args, e) : RC_OK;
    }
    return rc;
}
