/* guest_luns_lvm.c - LVM's part of the filter for guests' LUNs. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "host/guest_luns.h"
#include "host/read.h"
#include "volume/block_paths.h"

#define LVM_DIR    "/etc/lvm"
#define LVMLOCAL   LVM_DIR "/lvmlocal.conf"
#define CONFIG_MAX (4 << 20)
#define READ_MS    10000

/* ---- the groups on a LUN ---- */

/* Inherited by the child process. */
static const char *query_devices;
static int query_lock;

/* LVM closes every other descriptor that it inherits. --devices overrides the filters. */
static int exec_pvs(void)
{
    /* It warns of each physical volume of the group that is not among the devices. */
    if (freopen("/dev/null", "w", stderr) != NULL && dup2(query_lock, STDIN_FILENO) == STDIN_FILENO) {
        (void)execlp("lvm", "lvm", "pvs", "--readonly", "--foreign", "--shared", "--noheadings",
                     "--separator", "|", "-o", "vg_name,vg_uuid", "--devices", query_devices, (char *)NULL);
    }
    return 1;
}

static char *without_dashes(const char *uuid)
{
    g_auto(GStrv) parts = g_strsplit(uuid, "-", -1);

    return g_strjoinv("", parts);
}

/* Lists the LUN's devices, without its failed paths. Returns false if the LUN has no other. */
static bool list_readable_devices(const GPtrArray *lun, GString *devices)
{
    for (unsigned i = 0; i < lun->len; i++) {
        const struct block_device *d = lun->pdata[i];

        if (block_why_no_path("/sys", d->number) == NULL) {
            g_string_append_printf(devices, "%s/dev/%s", devices->len > 0 ? "," : "", d->name);
        } else if (d->dm_uuid[0] != '\0') {
            return false;
        }
    }
    return devices->len > 0;
}

/* A LUN that loses its paths can hang LVM beyond SIGKILL. The lock keeps such processes from piling up. */
int guest_luns_read_groups(const char *wwid, const GPtrArray *lun, GPtrArray *groups, struct err *e)
{
    g_autoptr(GString) devices = g_string_new("");
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    AUTO_CLOSE int lock = -1;
    g_auto(GStrv) rows = NULL;
    int status;

    if (!read_is_program_installed("lvm")) {
        return RC_OK;
    }
    if (!list_readable_devices(lun, devices)) {
        (void)err_set(e, RC_FAILED, "it has no path");
        err_hint(e, "restore the LUN's paths on that node");
        return RC_FAILED;
    }
    query_devices = devices->str;
    query_lock = lock = lock_take(GUEST_LUN_LOCKS, wwid, 0, NULL);
    status = lock >= 0 ? bounded_ask(exec_pvs, READ_MS, &out) : -1;
    buf_u8(&out, 0);
    if (status != 0 || out.failed) {
        (void)err_set(e, RC_FAILED, "%s", status < 0 ? "the LUN does not respond" : "LVM cannot read it");
        err_hint(e, "check the LUN's paths; for details, run on that node: pvs --devices %s", devices->str);
        return RC_FAILED;
    }
    rows = g_strsplit((const char *)out.data, "\n", -1);
    for (char **row = rows; *row != NULL; row++) {
        g_auto(GStrv) field = g_strsplit(g_strstrip(*row), "|", 2);

        if (g_strv_length(field) == 2 && field[0][0] != '\0') {
            g_ptr_array_add(groups, g_strdup(field[0]));
            g_ptr_array_add(groups, without_dashes(field[1]));
        }
    }
    return RC_OK;
}

/* ---- the filter ---- */

/* Returns NULL if LVM is not installed or fails. */
static char *read_config(void)
{
    static const char *const args[] = {"lvm",
                                       "lvmconfig",
                                       "--typeconfig=full",
                                       "devices/filter",
                                       "devices/global_filter",
                                       "devices/use_devicesfile",
                                       "devices/devicesfile",
                                       NULL};
    CLEANUP(buf_fini) struct buf out = BUF_INIT;

    return read_program_output(args, &out) ? g_strdup((const char *)out.data) : NULL;
}

/* Returns the path of the devices file if LVM uses one. It then ignores all filters, and warns of each. */
static char *find_devices_file(const char *config)
{
    g_autofree char *enabled = guest_lun_lvm_value(config, "use_devicesfile");
    g_autofree char *quoted = guest_lun_lvm_value(config, "devicesfile"),
                    *name = g_shell_unquote(quoted, NULL);
    g_autofree char *path = g_build_filename(LVM_DIR, "devices", name, NULL);

    return strcmp(enabled, "1") == 0 && g_file_test(path, G_FILE_TEST_IS_REGULAR) ? g_steal_pointer(&path)
                                                                                  : NULL;
}

int guest_luns_set_lvm_filter(bool wanted, struct err *e)
{
    g_autofree char *config = wanted ? read_config() : NULL, *real = realpath(LVMLOCAL, NULL), *edited = NULL;
    g_autofree char *devices_file = config != NULL ? find_devices_file(config) : NULL;
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    const char *path = real != NULL ? real : LVMLOCAL, *old;
    struct stat st = {.st_mode = 0644};
    int rc;

    if (wanted && config == NULL) {
        return RC_OK; /* `validate` reports an LVM that fails */
    }
    rc = files_read(path, CONFIG_MAX, &text, e);
    if (rc != RC_OK && rc != RC_NOT_FOUND) {
        return rc;
    }
    old = rc == RC_OK ? (const char *)text.data : "";
    edited = guest_lun_edit_lvmlocal(old, wanted && devices_file == NULL);
    if (strcmp(old, edited) == 0) {
        return RC_OK;
    }
    (void)stat(path, &st);
    return files_replace(path, edited, strlen(edited), st.st_mode & 0777, e);
}

static int check_devices_file(const char *path, GHashTable *wwids, struct err *e)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    g_autoptr(GList) list = g_hash_table_get_keys(wwids);
    int rc = files_read(path, CONFIG_MAX, &text, e);

    for (const GList *l = list; rc == RC_OK && l != NULL; l = l->next) {
        const char *wwid = l->data, *digits = strchr(wwid, '.') + 1;

        if (strstr((const char *)text.data, digits) != NULL) {
            rc = err_set(e, RC_REFUSED, "LVM's devices file lists LUN %s, which a VM uses", wwid);
            err_hint(e, "run: sed -i /%s/d %s", digits, path);
        }
    }
    return rc;
}

int guest_luns_check_lvm_filter(GHashTable *wwids, struct err *e)
{
    g_autofree char *config = NULL, *devices_file = NULL, *setting = NULL;

    if (g_hash_table_size(wwids) == 0 || !read_is_program_installed("lvm")) {
        return RC_OK;
    }
    config = read_config();
    if (config == NULL) {
        (void)err_set(e, RC_FAILED, "cannot read LVM's configuration");
        err_hint(e, "to see why, run: lvmconfig --validate");
        return RC_FAILED;
    }
    devices_file = find_devices_file(config);
    if (devices_file != NULL) {
        return check_devices_file(devices_file, wwids, e);
    }
    setting = guest_lun_missing_lvm_setting(config);
    if (setting == NULL) {
        return RC_OK;
    }
    (void)err_set(e, RC_REFUSED,
                  "the host's own LVM filter overrides clusterd's, so commands such as 'vgchange -ay' may "
                  "activate a guest's volume group");
    err_hint(e,
             "replace the setting of this name in " LVM_DIR "/lvm.conf or lvmlocal.conf, or add it to the "
             "devices section: %s",
             setting);
    return RC_REFUSED;
}
