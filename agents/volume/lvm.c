#include "volume/lvm.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <inttypes.h>
#include <limits.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include "base/program.h"
#include "common/cleanup.h"
#include "common/hash.h"
#include "common/rc.h"
#include "common/units.h"
#include "volume/block_paths.h"

#define DISKS_MAX   32
#define EXTEND_ARGS 7 /* of lvextend, before the ranges of extents */
#define SPACE       " \n"

const char *lvm_group_name(const char *path)
{
    return strncmp(path, "/dev/", 5) == 0 && path[5] != '\0' && strchr(path + 5, '/') == NULL &&
                   strcmp(path, "/dev/mapper") != 0
               ? path + 5
               : NULL;
}

/* ---- running LVM ---- */

static void reject_map(void *ctx, const char *name)
{
    GString *config = ctx;

    g_string_append_printf(config, "%s\"r|^/dev/%s$|\"", config->len == 0 ? "devices/filter=[" : ",", name);
}

/* The option replaces the host's `filter`, whose devices must stay hidden. Returns false if that is unknown.
 */
static bool append_host_filter(GString *config)
{
    CLEANUP(buf_fini) struct buf said = BUF_INIT;
    const char *const args[] = {"lvmconfig", "--typeconfig", "diff", NULL};
    const int rc = program_capture_output(args, &said, NULL);
    const char *first, *last;

    buf_u8(&said, 0);
    if (rc != RC_OK || said.failed) {
        return false;
    }
    first = strstr((const char *)said.data, "\tfilter=");
    last = first != NULL ? memrchr(first, '"', strcspn(first, "\n")) : NULL;
    if (last != NULL) {
        first = strchr(first, '"');
        g_string_append_printf(config, ",%.*s", (int)(last + 1 - first), first);
    }
    return true;
}

char *lvm_config_without_dead_maps(void)
{
    GString *config = g_string_new(NULL);
    bool is_needed;

    block_for_each_map_without_path("/sys", reject_map, config);
    is_needed = config->len > 0 && append_host_filter(config);
    return g_string_free(g_string_append_c(config, ']'), !is_needed);
}

/* `out` receives the program's standard output, unless it is NULL. */
static int run_lvm(const char *const *args, struct buf *out, struct err *e)
{
    g_autofree char *config = lvm_config_without_dead_maps();
    g_autofree const char **longer = NULL;
    size_t n = 0;

    if (config != NULL) {
        while (args[n] != NULL) {
            n++;
        }
        longer = g_new(const char *, n + 3);
        longer[0] = args[0];
        longer[1] = "--config";
        longer[2] = config;
        memcpy(longer + 3, args + 1, n * sizeof *args);
        args = longer;
    }
    return out != NULL ? program_capture_output(args, out, e) : program_run(args, e);
}

/* ---- parsing LVM reports: one row per object, with fields separated by '|' ---- */

/* Returns the row's next field without surrounding spaces, or "" after the last field. */
static const char *next_field(char **row)
{
    char *text = *row != NULL ? strsep(row, "|") : NULL;
    size_t len;

    if (text == NULL) {
        return "";
    }
    text += strspn(text, " ");
    for (len = strlen(text); len > 0 && text[len - 1] == ' '; len--) {
        text[len - 1] = '\0';
    }
    return text;
}

/* Returns the next non-empty row, or NULL after the last row. */
static char *next_row(char **text)
{
    char *row;

    do {
        row = strsep(text, "\n");
    } while (row != NULL && row[strspn(row, " ")] == '\0');
    return row;
}

/* Runs an LVM reporting program (vgs, lvs). `rows` receives its output as a NUL-terminated string. */
static int run_lvm_report(const char *program, const char *fields, const char *group_or_volume,
                          struct buf *rows, struct err *e)
{
    const char *const args[] = {
        program, "--noheadings", "--nosuffix", "--units",       "b", "--separator", "|",
        "-o",    fields,         "--",         group_or_volume, NULL};
    int rc = run_lvm(args, rows, e);

    buf_u8(rows, 0);
    return rc == RC_OK && rows->failed ? err_set(e, RC_NO_MEMORY, "out of memory") : rc;
}

/* ---- groups ---- */

int lvm_group_read(const char *name, struct lvm_group *out, struct err *e)
{
    CLEANUP(buf_fini) struct buf rows = BUF_INIT;
    int rc = run_lvm_report("vgs", "vg_size,vg_free,autoactivation,pv_name,vg_uuid", name, &rows, e);
    char *text = (char *)rows.data, *row;

    *out = (struct lvm_group){.disks = BUF_INIT};
    while (rc == RC_OK && (row = next_row(&text)) != NULL) {
        const char *disk;

        out->size_bytes = strtoull(next_field(&row), NULL, 10);
        out->free_bytes = strtoull(next_field(&row), NULL, 10);
        out->by_itself = *next_field(&row) != '\0';
        disk = next_field(&row);
        buf_raw(&out->disks, disk, strlen(disk) + 1);
        (void)snprintf(out->uuid, sizeof out->uuid, "%s", next_field(&row));
    }
    if (rc == RC_OK && out->disks.len == 0) {
        rc = err_set(e, RC_FAILED, "'vgs' returned no data for volume group '%s'", name);
    }
    return rc;
}

void lvm_group_fini(struct lvm_group *g)
{
    buf_fini(&g->disks);
}

bool lvm_group_is_managed(const char *name)
{
    g_autofree char *marker = g_build_filename(LVM_GROUP_MARKERS, name, NULL);

    return g_file_test(marker, G_FILE_TEST_IS_REGULAR);
}

int lvm_group_list_segments(const char *name, struct buf *segments, struct err *e)
{
    return run_lvm_report("lvs", "lv_name,devices", name, segments, e);
}

/* Returns the next path of a "devices" field, such as "/dev/sdb(0),/dev/sdc(0)", or NULL after the last. */
static const char *next_device(char **field)
{
    char *device = strsep(field, ",");

    if (device != NULL) {
        device[strcspn(device, "(")] = '\0';
    }
    return device;
}

void lvm_for_each_physical_volume(const char *segments, const char *volume_name,
                                  void (*visit)(void *ctx, const char *path), void *ctx)
{
    g_autofree char *copy = g_strdup(segments);
    char *text = copy, *row;
    const char *device;

    while ((row = next_row(&text)) != NULL) {
        bool matches = strcmp(next_field(&row), volume_name) == 0;

        while (matches && (device = next_device(&row)) != NULL) {
            if (device[0] == '/' || device[0] == '[') { /* else a hidden volume, as in RAID */
                visit(ctx, device);
            }
        }
    }
}

const char *lvm_group_activation_mode(const char *name)
{
    CLEANUP(buf_fini) struct buf rows = BUF_INIT;
    bool shared = false;

    if (run_lvm_report("vgs", "vg_lock_type", name, &rows, NULL) == RC_OK) {
        char *text = (char *)rows.data, *row = next_row(&text);
        const char *type = next_field(&row);

        shared = strcmp(type, "sanlock") == 0 || strcmp(type, "dlm") == 0 || strcmp(type, "idm") == 0;
    }
    return shared ? "sy" : "y";
}

/* ---- logical volumes ---- */

struct disks {
    char id[DISKS_MAX][DISK_ID_SIZE];
    unsigned n;
};

/* Adds the IDs of the disks in an lvs "devices" field. Returns false if a disk has no WWN. */
static bool add_physical_disk_ids(struct disks *d, const char *sysfs_root, char *devices_field)
{
    char id[DISK_ID_SIZE];
    const char *part;
    struct stat st;

    while ((part = next_device(&devices_field)) != NULL) {
        unsigned i = 0;

        if (stat(part, &st) < 0 || !S_ISBLK(st.st_mode) ||
            !disk_id_of_block_device(sysfs_root, st.st_rdev, id)) {
            return false;
        }
        while (i < d->n && strcmp(d->id[i], id) != 0) {
            i++;
        }
        if (i == DISKS_MAX) {
            return false;
        }
        memcpy(d->id[i], id, sizeof id);
        d->n += i == d->n;
    }
    return true;
}

/* Writes an ID from the logical volume's UUID and its disks' IDs. The UUID alone is not enough, because
 * hosts installed from one image have identical LVM UUIDs. */
static bool format_logical_volume_id(struct disks *d, const char *uuid, char out[DISK_ID_SIZE])
{
    (void)snprintf(out, DISK_ID_SIZE, "LVM %s", uuid);
    return disk_id_append_sorted_names(out, d->id, d->n, sizeof d->id[0]);
}

int lvm_disk_id(const char *sysfs_root, const char *path, char out[DISK_ID_SIZE], struct err *e)
{
    struct disks *d = calloc(1, sizeof *d);
    CLEANUP(buf_fini) struct buf rows = BUF_INIT;
    char uuid[64] = "", *text, *row;
    int rc;

    out[0] = '\0';
    if (d == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    rc = run_lvm_report("lvs", "lv_uuid,lv_attr,devices", path, &rows, e);
    text = (char *)rows.data;
    while (rc == RC_OK && (row = next_row(&text)) != NULL) { /* one row per segment */
        const char *attributes;

        (void)snprintf(uuid, sizeof uuid, "%s", next_field(&row));
        attributes = next_field(&row);
        if (attributes[0] != '-') {
            rc = err_set(e, RC_REFUSED,
                         "cannot be shared, because it is not a plain logical volume (lvs attributes '%s') "
                         "and only one host at a time may activate it (D6)",
                         attributes);
        } else if (!add_physical_disk_ids(d, sysfs_root, row)) {
            rc = err_set(e, RC_NOT_FOUND,
                         "is stored on disks that have no WWN, so the cluster cannot verify that all nodes "
                         "see the same disks");
            (void)snprintf(out, DISK_ID_SIZE, "LVM %s", uuid);
        }
    }
    if (rc == RC_OK && (uuid[0] == '\0' || !format_logical_volume_id(d, uuid, out))) {
        rc = err_set(e, RC_FAILED, "unexpected output from 'lvs' for '%s'", path);
    }
    free(d);
    return rc;
}

/* ---- creating and removing logical volumes ---- */

#define DEV "/dev/"
#define TAG "clusterd-"

/* Returns GROUP/NAME, the form that LVM's programs expect. */
static const char *lvm_name_of_path(const char *path)
{
    return path + sizeof DEV - 1;
}

bool lvm_is_volume_path(const char *path)
{
    char group[PATH_MAX];
    const char *slash = strrchr(path, '/');

    if (slash == NULL) {
        return false;
    }
    (void)snprintf(group, sizeof group, "%.*s", (int)(slash - path), path);
    return lvm_group_name(group) != NULL && slash[1] != '\0';
}

static void split_volume_path(const char *path, char group[256], const char **name)
{
    const char *at = lvm_name_of_path(path), *slash = strchr(at, '/');

    (void)snprintf(group, 256, "%.*s", (int)(slash - at), at);
    *name = slash + 1;
}

static int check_free_space(const char *group, uint64_t bytes, struct err *e)
{
    CLEANUP(lvm_group_fini) struct lvm_group g = {0};
    int rc = lvm_group_read(group, &g, e);

    if (rc == RC_OK && g.free_bytes < bytes) {
        rc = err_set(e, RC_REFUSED, "LVM volume group '%s' has only %s free, but %s are needed (%s short)",
                     group, size_text(g.free_bytes).text, size_text(bytes).text,
                     size_text(bytes - g.free_bytes).text);
        err_hint(e, "free some space in the group (lvremove, vgextend), or choose another volume");
    }
    return rc;
}

static int create_volume(const char *path, const char *vm_uuid, uint64_t bytes, const char *stripes,
                         struct err *e)
{
    char group[256], size[32], tag[80];
    const char *name;
    int rc;

    split_volume_path(path, group, &name);
    (void)snprintf(size, sizeof size, "%" PRIu64 "k", (bytes + 1023) / 1024);
    (void)snprintf(tag, sizeof tag, TAG "%.40s", vm_uuid);
    rc = check_free_space(group, bytes, e);
    if (rc == RC_OK) {
        /* The caller overwrites the whole logical volume with a copy of a disk, so skip zeroing and the
         * prompt about old signatures. */
        const char *const args[] = {"lvcreate",
                                    "--yes",
                                    stripes != NULL ? "--stripes" : "--type",
                                    stripes != NULL ? stripes : "linear",
                                    "--name",
                                    name,
                                    "--size",
                                    size,
                                    "--zero",
                                    "n",
                                    "--wipesignatures",
                                    "n",
                                    "--activate",
                                    "n",
                                    "--setautoactivation",
                                    "n",
                                    "--addtag",
                                    tag,
                                    "--",
                                    group,
                                    NULL};

        rc = run_lvm(args, NULL, e);
    }
    return rc;
}

int lvm_volume_create(const char *path, const char *vm_uuid, uint64_t bytes, struct err *e)
{
    return create_volume(path, vm_uuid, bytes, NULL, e);
}

int lvm_check_space_for_volume(const char *path, uint64_t bytes, struct err *e)
{
    char group[256];
    const char *name;

    split_volume_path(path, group, &name);
    return check_free_space(group, bytes, e);
}

int lvm_volume_get_size(const char *path, uint64_t *bytes, struct err *e)
{
    char group[256], select[300];
    const char *const args[] = {"lvs",     "--noheadings", "--nosuffix", "--units", "b",   "-o",
                                "lv_size", "--select",     select,       "--",      group, NULL};
    CLEANUP(buf_fini) struct buf said = BUF_INIT;
    const char *name;
    int rc;

    split_volume_path(path, group, &name);
    (void)snprintf(select, sizeof select, "lv_name=\"%.200s\"", name);
    rc = run_lvm(args, &said, e);
    buf_u8(&said, 0);
    if (rc == RC_OK && said.failed) {
        rc = err_set(e, RC_NO_MEMORY, "out of memory");
    }
    *bytes = rc == RC_OK ? strtoull((const char *)said.data, NULL, 10) : 0;
    return rc;
}

/* Lists a field of each of the volume's segments, in their order. */
static int read_segments(const char *path, const char *field, struct buf *out, struct err *e)
{
    const char *const args[] = {"lvs", "--noheadings", "--segments", "-o", field, "--", path, NULL};

    if (run_lvm(args, out, e) != RC_OK) {
        return e->rc;
    }
    buf_u8(out, 0);
    return out->failed ? err_set(e, RC_NO_MEMORY, "out of memory") : RC_OK;
}

/* `extents` lists the physical extents to use, separated by white space, and is modified. "" means any. */
static int extend_volume(const char *path, uint64_t bytes, char *extents, struct err *e)
{
    /* Each range takes at least two characters. */
    AUTO_FREE const char **args = calloc(EXTEND_ARGS + strlen(extents) / 2 + 2, sizeof *args);
    char size[32], group[256], *rest;
    const char *name;
    size_t n = 0;

    if (args == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    (void)snprintf(size, sizeof size, "%" PRIu64 "k", (bytes + 1023) / 1024);
    split_volume_path(path, group, &name);
    args[n++] = "lvextend";
    /* lvmlockd would refuse because of the VM's shared lock. No other host uses the volume now (D15). */
    if (strcmp(lvm_group_activation_mode(group), "sy") == 0) {
        args[n++] = "--lockopt";
        args[n++] = "shupdate,norefresh";
    }
    args[n++] = "--size";
    args[n++] = size;
    args[n++] = "--";
    args[n++] = lvm_name_of_path(path);
    args[n] = strtok_r(extents, SPACE, &rest);
    while (args[n] != NULL) {
        args[++n] = strtok_r(NULL, SPACE, &rest);
    }
    return run_lvm(args, NULL, e);
}

int lvm_volume_grow(const char *path, uint64_t bytes, struct err *e)
{
    uint64_t has;
    int rc = lvm_volume_get_size(path, &has, e);

    if (rc != RC_OK || has >= bytes) {
        return rc;
    }
    rc = lvm_check_space_for_volume(path, bytes - has, e);
    return rc == RC_OK ? extend_volume(path, bytes, (char[]){""}, e) : rc;
}

void lvm_extension_path(const char *path, char out[PATH_MAX])
{
    char group[256], digest[33];
    const char *name;

    /* The volume's own name may be too long for a suffix. */
    split_volume_path(path, group, &name);
    hash_hex(hash_bytes((struct hash){0}, name, strlen(name)), digest);
    (void)snprintf(out, PATH_MAX, DEV "%s/resize+%s", group, digest);
}

int lvm_extension_create(const char *path, const char *vm_uuid, uint64_t bytes, struct err *e)
{
    CLEANUP(buf_fini) struct buf segments = BUF_INIT;
    char extension[PATH_MAX], *rest;
    const char *stripes = "1";

    lvm_extension_path(path, extension);
    if (lvm_volume_remove(extension, vm_uuid, e) != RC_OK ||
        read_segments(path, "stripes", &segments, e) != RC_OK) {
        return e->rc;
    }
    /* lvextend uses as many stripes as the last segment has. */
    for (const char *word = strtok_r((char *)segments.data, SPACE, &rest); word != NULL;
         word = strtok_r(NULL, SPACE, &rest)) {
        stripes = word;
    }
    return create_volume(extension, vm_uuid, bytes, strcmp(stripes, "1") != 0 ? stripes : NULL, e);
}

int lvm_extension_append(const char *path, const char *vm_uuid, uint64_t bytes, struct err *e)
{
    CLEANUP(buf_fini) struct buf extents = BUF_INIT;
    char extension[PATH_MAX];

    lvm_extension_path(path, extension);
    if (read_segments(extension, "seg_pe_ranges", &extents, e) != RC_OK ||
        lvm_volume_remove(extension, vm_uuid, e) != RC_OK) {
        return e->rc;
    }
    if (strchr((char *)extents.data, ':') == NULL) {
        return err_set(e, RC_FAILED, "LVM did not list the extents of '%s'", extension);
    }
    return extend_volume(path, bytes, (char *)extents.data, e);
}

int lvm_volume_clear(const char *path, uint64_t from,
                     int (*on_step)(uint64_t done, uint64_t total, struct err *e), struct err *e)
{
    AUTO_CLOSE int fd = open(path, O_WRONLY | O_CLOEXEC);
    uint64_t size = 0;
    int rc = RC_OK;

    if (fd < 0 || ioctl(fd, BLKGETSIZE64, &size) < 0) {
        return err_set(e, RC_IO, "cannot open '%s': %s", path, strerror(errno));
    }
    for (uint64_t at = from; at < size && rc == RC_OK; at += LVM_CLEAR_STEP) {
        uint64_t range[2] = {at, size - at < LVM_CLEAR_STEP ? size - at : LVM_CLEAR_STEP};

        if (ioctl(fd, BLKZEROOUT, range) < 0) {
            return err_set(e, RC_IO, "cannot write '%s': %s", path, strerror(errno));
        }
        rc = on_step(at + range[1] - from, size - from, e);
    }
    return rc;
}

/* Finds out whether the logical volume exists, has this VM's tag, and is open. */
static int query_logical_volume_state(const char *path, const char *vm_uuid, bool *exists, bool *has_vm_tag,
                                      bool *is_open, struct err *e)
{
    char group[256], select[300], tag[80];
    CLEANUP(buf_fini) struct buf said = BUF_INIT;
    const char *name, *text;
    int rc;

    split_volume_path(path, group, &name);
    (void)snprintf(select, sizeof select, "lv_name=\"%.200s\"", name);
    (void)snprintf(tag, sizeof tag, TAG "%.40s", vm_uuid);
    {
        const char *const args[] = {"lvs",      "--noheadings", "-o", "lv_name,lv_tags,lv_device_open",
                                    "--select", select,         "--", group,
                                    NULL};

        rc = run_lvm(args, &said, e);
    }
    buf_u8(&said, 0);
    text = rc == RC_OK && !said.failed ? (const char *)said.data : "";
    *exists = strstr(text, name) != NULL;
    *has_vm_tag = strstr(text, tag) != NULL;
    *is_open = strstr(text, " open") != NULL;
    return rc == RC_OK && said.failed ? err_set(e, RC_NO_MEMORY, "out of memory") : rc;
}

int lvm_volume_activate(const char *path, bool active, struct err *e)
{
    const char *args[] = {"lvchange", "--activate", "n", lvm_name_of_path(path), NULL}, *name;
    char group[256];

    if (active) {
        split_volume_path(path, group, &name);
        args[2] = lvm_group_activation_mode(group);
    }
    return run_lvm(args, NULL, e);
}

int lvm_volume_refresh(const char *path, struct err *e)
{
    return run_lvm((const char *const[]){"lvchange", "--refresh", lvm_name_of_path(path), NULL}, NULL, e);
}

int lvm_volume_remove(const char *path, const char *vm_uuid, struct err *e)
{
    const char *const args[] = {"lvremove", "--yes", "--", lvm_name_of_path(path), NULL};
    bool there, ours, open;
    int rc = query_logical_volume_state(path, vm_uuid, &there, &ours, &open, e);

    if (rc != RC_OK || !there) {
        return rc;
    }
    if (open) {
        return err_set(e, RC_BUSY, "the logical volume is open on this host");
    }
    if (!ours) {
        (void)lvm_volume_activate(path, false, NULL); /* the VM no longer uses the volume here */
        (void)err_set(e, RC_REFUSED, "the cluster does not delete a logical volume that it did not create");
        err_hint(e, "when you no longer need the logical volume, run: lvremove %s", lvm_name_of_path(path));
        return RC_REFUSED;
    }
    return run_lvm(args, NULL, e);
}
