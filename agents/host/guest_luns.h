/*
 * guest_luns.h - keeps this host's LVM and mdadm away from the LUNs that VMs use as whole disks.
 *
 * A udev rule matches each such LUN by its WWID. It hides LVM and RAID signatures from the rules that
 * activate them, and links the device into GUEST_LUN_LINKS. One constant LVM filter rejects that directory,
 * for LVM's commands. Both work without clusterd, and initramfs-tools copies both into the initramfs.
 */
#ifndef CLUSTERD_AGENTS_HOST_GUEST_LUNS_H
#define CLUSTERD_AGENTS_HOST_GUEST_LUNS_H

#include <glib.h>
#include <sys/types.h>

#include "common/err.h"
#include "common/json_access.h"

/* debian/clusterd.postrm knows these names too. */
#define GUEST_LUN_LINKS   "/dev/disk/clusterd-guest/"
#define GUEST_LUN_RULES   "/etc/udev/rules.d/61-clusterd-guest-luns.rules" /* after blkid, before mdadm */
#define GUEST_LUN_PATTERN "\"r|^" GUEST_LUN_LINKS "|\""
#define GUEST_LUN_LOCKS   "/run/clusterd/guest-luns"

/* ---- guest_luns.c ---- */

/*
 * `host guest-luns` reads these lines, and updates the filter:
 *
 *   disk VM VERSION PATH   a VM's disk. VERSION is 0 unless the cluster has confirmed that the path leads to
 *                          the VM's disk on this host (D1), and changes if the VM gets another disk.
 *   storage PATH           a device or /dev/GROUP that a volume or the witness uses
 *   end
 *
 * It prints its problems and any unfinished work, which call for another run soon. Returns the exit status.
 */
int guest_luns_update(void);
/* Prints the first of those problems, as results of `host storage`. */
void guest_luns_print_problem(void);
/* Adds the fact "guest_luns", {"count", "problems": [{"seen", "remedy"}…]}, if VMs use LUNs. */
void guest_luns_inspect(struct json_object *facts);

/* ---- guest_luns_devices.c: the host's block devices, from sysfs ---- */

struct block_device {
    char *name, *dm_name, *dm_uuid; /* "dm-3"; the others are "" outside the device mapper */
    char *wwid;                     /* of a LUN's path, multipath map or partition; otherwise NULL */
    dev_t number;                   /* only with a WWID */
    bool is_partition;
    GPtrArray *above, *below; /* its holders and partitions, and the reverse */
};

struct block_devices {
    GHashTable *by_name;
    GHashTable *by_wwid; /* the array of each LUN's devices */
    GHashTable *used;    /* WWIDs, and UUIDs of volume groups without dashes, that the host uses itself */
};

void block_devices_read(struct block_devices *all);
void block_devices_fini(struct block_devices *all);
/* Returns the device that the path leads to, or NULL. */
const struct block_device *block_devices_find(const struct block_devices *all, const char *path);
/* Adds the LUNs and volume groups below this path to `used`. Mounts, swap and fstab are there already. */
void block_devices_mark_used(struct block_devices *all, const char *path);
/* Returns the commands that deactivate the logical volumes and arrays on a LUN, or as many as fit into
 * `size`. Returns NULL if there are none. *first names one of them. The caller frees both. */
char *block_devices_release_commands(const GPtrArray *lun, size_t size, char **first);

/* ---- guest_luns_text.c: no I/O; the caller frees the results ---- */

bool guest_lun_is_wwid(const char *text);
/* Returns the WWID in a name such as /dev/disk/by-id/wwn-0x600…, or NULL. */
char *guest_lun_wwid_in_path(const char *path);
/* Appends a LUN's rules. `map` is the UUID of its multipath map, or NULL for multipath's default. */
void guest_lun_append_rules(GString *rules, const char *wwid, const char *map);
/* Returns the rules file around those rules. */
char *guest_lun_rules_file(const char *rules);
/* Returns the text of lvmlocal.conf with or without clusterd's line. No other line changes. */
char *guest_lun_edit_lvmlocal(const char *text, bool wanted);
/* `config` is the output of lvmconfig. Returns NULL if a filter rejects GUEST_LUN_LINKS whatever other names
 * a device has, and otherwise the setting that does. */
char *guest_lun_missing_lvm_setting(const char *config);
/* Returns the value of `key` in that output, or "". */
char *guest_lun_lvm_value(const char *config, const char *key);

/* ---- guest_luns_lvm.c ---- */

/* Reads the volume groups on a LUN into `groups`, as a name and a UUID without dashes for each. */
int guest_luns_read_groups(const char *wwid, const GPtrArray *lun, GPtrArray *groups, struct err *e);
int guest_luns_set_lvm_filter(bool wanted, struct err *e);
/* Fails, with the remedy as hint, if LVM's commands could see a LUN whose WWID is a key of `wwids`. */
int guest_luns_check_lvm_filter(GHashTable *wwids, struct err *e);

/* ---- guest_luns_udev.c ---- */

/* Installs the rules, or removes the file if they are "". */
int guest_luns_set_rules(const char *rules, struct err *e);
/* Makes udev apply the rules to the devices of a LUN that it has not linked yet. */
void guest_luns_trigger(const GPtrArray *lun);
/* Removes the links of the devices whose WWID is not a key of `wwids`. */
void guest_luns_remove_links(const struct block_devices *all, GHashTable *wwids);
/* Starts a rebuild of the initramfs if it has other rules. Returns RC_BUSY until that has ended, and then its
 * error, if any. */
int guest_luns_check_initramfs(struct err *e);
/* `host guest-luns-initramfs` is that rebuild. Returns the exit status. */
int guest_luns_rebuild_initramfs(void);

#endif
