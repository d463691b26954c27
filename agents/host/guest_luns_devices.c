/* guest_luns_devices.c - how this host's block devices are stacked. No device is opened, so none can hang. */
#include <mntent.h>
#include <stdio.h>
#include <string.h>

#include "host/guest_luns.h"
#include "volume/block_sysfs.h"
#include "volume/disk_id.h"

#define GROUP_UUID_SIZE 32 /* a logical volume's dm_uuid is "LVM-", its group's UUID, and its own */

static struct block_device *read_device(const char *dir)
{
    struct block_device *d = g_new0(struct block_device, 1);
    char text[BLOCK_ATTRIBUTE_SIZE], id[DISK_ID_SIZE];
    dev_t number;

    d->name = g_strdup(block_sysfs_name(dir));
    d->dm_name = g_strdup(block_sysfs_read(dir, "dm/name", text));
    d->dm_uuid = g_strdup(block_sysfs_read(dir, "dm/uuid", text));
    d->is_partition =
        *block_sysfs_read(dir, "partition", text) != '\0' || g_str_has_prefix(d->dm_uuid, "part");
    d->above = g_ptr_array_new();
    d->below = g_ptr_array_new();
    if (block_sysfs_read_number(dir, &number) && disk_id_of_block_device("/sys", number, id)) {
        d->number = number;
        id[strcspn(id, " ")] = '\0'; /* " part N" */
        d->wwid = guest_lun_is_wwid(id) ? g_strdup(id) : NULL;
    }
    return d;
}

static void free_device(void *data)
{
    struct block_device *d = data;

    g_free(d->name);
    g_free(d->dm_name);
    g_free(d->dm_uuid);
    g_free(d->wwid);
    g_ptr_array_unref(d->above);
    g_ptr_array_unref(d->below);
    g_free(d);
}

static struct block_device *find_by_sysfs_dir(const struct block_devices *all, const char *dir)
{
    return dir != NULL ? g_hash_table_lookup(all->by_name, block_sysfs_name(dir)) : NULL;
}

static void stack(struct block_device *upper, struct block_device *lower)
{
    if (lower != NULL) {
        g_ptr_array_add(lower->above, upper);
        g_ptr_array_add(upper->below, lower);
    }
}

static void connect_device(struct block_devices *all, const char *dir)
{
    struct block_device *d = find_by_sysfs_dir(all, dir);
    g_autoptr(GPtrArray) slaves = block_sysfs_list(dir, "slaves");
    g_autofree char *disk = block_sysfs_disk_of_partition(dir);

    for (unsigned i = 0; i < slaves->len; i++) {
        stack(d, find_by_sysfs_dir(all, slaves->pdata[i]));
    }
    stack(d, find_by_sysfs_dir(all, disk));
    if (d->wwid == NULL) {
        return;
    }
    if (!g_hash_table_contains(all->by_wwid, d->wwid)) {
        g_hash_table_insert(all->by_wwid, d->wwid, g_ptr_array_new());
    }
    g_ptr_array_add(g_hash_table_lookup(all->by_wwid, d->wwid), d);
}

const struct block_device *block_devices_find(const struct block_devices *all, const char *path)
{
    g_autofree char *dir = g_str_has_prefix(path, "/dev/") ? block_sysfs_dir_of_node(path) : NULL;

    return find_by_sysfs_dir(all, dir);
}

/* ---- what the host uses itself ---- */

static void mark_used(struct block_devices *all, const struct block_device *d)
{
    if (d->wwid != NULL) {
        g_hash_table_add(all->used, g_strdup(d->wwid));
    }
    if (g_str_has_prefix(d->dm_uuid, "LVM-")) {
        g_hash_table_add(all->used, g_strndup(d->dm_uuid + strlen("LVM-"), GROUP_UUID_SIZE));
    }
    for (unsigned i = 0; i < d->below->len; i++) {
        mark_used(all, d->below->pdata[i]);
    }
}

void block_devices_mark_used(struct block_devices *all, const char *path)
{
    const struct block_device *d = block_devices_find(all, path);

    if (d != NULL) {
        mark_used(all, d);
    }
}

/* Each line of the table begins with a device, or with a tag such as UUID=…, for which udev has a link. */
static void mark_sources_used(struct block_devices *all, const char *table)
{
    FILE *in = setmntent(table, "re");
    const struct mntent *m;

    while (in != NULL && (m = getmntent(in)) != NULL) {
        g_auto(GStrv) tag = g_strsplit(m->mnt_fsname, "=", 2);
        g_autofree char *kind = NULL, *value = NULL, *link = NULL;

        if (g_strv_length(tag) == 2 && (value = g_shell_unquote(tag[1], NULL)) != NULL) {
            kind = g_ascii_strdown(tag[0], -1);
            link = g_strdup_printf("/dev/disk/by-%s/%s", kind, value);
        }
        block_devices_mark_used(all, link != NULL ? link : m->mnt_fsname);
    }
    if (in != NULL) {
        (void)endmntent(in);
    }
}

void block_devices_read(struct block_devices *all)
{
    g_autoptr(GPtrArray) dirs = block_sysfs_list("/sys", "class/block");

    all->by_name = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, free_device);
    all->by_wwid = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, (GDestroyNotify)g_ptr_array_unref);
    all->used = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    for (unsigned i = 0; i < dirs->len; i++) {
        struct block_device *d = read_device(dirs->pdata[i]);

        g_hash_table_replace(all->by_name, d->name, d);
    }
    for (unsigned i = 0; i < dirs->len; i++) {
        connect_device(all, dirs->pdata[i]);
    }
    mark_sources_used(all, "/proc/self/mounts");
    mark_sources_used(all, "/proc/swaps");
    mark_sources_used(all, "/etc/fstab");
}

void block_devices_fini(struct block_devices *all)
{
    g_hash_table_unref(all->by_wwid);
    g_hash_table_unref(all->by_name);
    g_hash_table_unref(all->used);
}

/* ---- holders ---- */

static bool is_array(const struct block_device *d)
{
    return g_str_has_prefix(d->name, "md") && !d->is_partition;
}

/* Lists each holder after those that it carries. */
static void list_holders(struct block_device *d, GHashTable *seen, GPtrArray *holders)
{
    if (!g_hash_table_add(seen, d)) {
        return;
    }
    for (unsigned i = 0; i < d->above->len; i++) {
        list_holders(d->above->pdata[i], seen, holders);
    }
    if (is_array(d) || g_str_has_prefix(d->dm_uuid, "LVM-")) {
        g_ptr_array_add(holders, d);
    }
}

/* Not vgchange: the filter hides the guest's group, and the host can have one of the same name. */
char *block_devices_release_commands(const GPtrArray *lun, size_t size, char **first)
{
    g_autoptr(GHashTable) seen = g_hash_table_new(NULL, NULL);
    g_autoptr(GPtrArray) holders = g_ptr_array_new();
    const struct block_device *top;
    GString *commands;

    for (unsigned i = 0; i < lun->len; i++) {
        list_holders(lun->pdata[i], seen, holders);
    }
    if (holders->len == 0) {
        return NULL;
    }
    top = holders->pdata[0];
    *first = is_array(top) ? g_strdup_printf("RAID array '%s'", top->name)
                           : g_strdup_printf("logical volume '%s'", top->dm_name);
    commands = g_string_new("");
    for (unsigned i = 0; i < holders->len; i++) {
        const struct block_device *d = holders->pdata[i];
        g_autofree char *command = is_array(d) ? g_strconcat("mdadm --stop /dev/", d->name, NULL)
                                               : g_strconcat("dmsetup remove ", d->dm_name, NULL);

        if (commands->len + strlen("; ") + strlen(command) >= size) {
            break;
        }
        g_string_append_printf(commands, "%s%s", i > 0 ? "; " : "", command);
    }
    return g_string_free(commands, FALSE);
}
