/*
 * adapt.h - makes the unambiguous corrections that a single-host domain XML needs in a cluster, and
 * reports each one.
 *
 * Each function makes one kind of change in the domain's tree, and appends a line about it to `said`. If
 * there is nothing to change, it leaves both alone. After a change, the caller must call domain_renew().
 * Explicit choices of the VM's owner are never changed.
 */
#ifndef CLUSTERD_DOMAIN_ADAPT_H
#define CLUSTERD_DOMAIN_ADAPT_H

#include <stdint.h>

#include "domain/domain.h"

#define ADAPT_DOCUMENTS_MAX 8

/* A cluster volume. Each node sees the directory `source` as VOLUME_DIR/NAME. */
struct domain_volume {
    const char *name, *source;
    bool devices; /* True if the volume holds block devices or network disks, which keep their own paths. */
};

/* The settings for a VM that arrives from an external host. All pointers are borrowed. */
struct domain_arrival {
    const char *folder; /* the target volume: VOLUME_DIR/NAME */
    uint32_t chance;    /* a random number that makes the disks' file names unique */
    bool host_cache;    /* keep the disks' cache modes, even if they use the host's page cache */
    const struct domain_network {
        const char *from, *to;
    } * network;
    unsigned networks;
    /* May be NULL. If the external host's image is a file that is already on a cluster volume, returns its
     * path on that volume. Otherwise returns NULL. */
    const char *(*shared)(void *context, const struct domain_disk *image);
    /* May be NULL. Returns true if a read-only disk is copied too, like the writable ones. */
    bool (*is_copied)(void *context, const struct domain_disk *read_only_disk);
    void *context;
};

/* The offsets at which an XML document's root element begins and ends. */
struct document {
    size_t begin, end;
};

/* Splits a text into XML documents, because `virt-install --print-xml` prints one for each installation
 * phase. Returns their number, at least 1, and stores the first ADAPT_DOCUMENTS_MAX in all[]. If the text
 * is malformed, the last document contains the error. */
unsigned adapt_split_documents(const char *text, size_t len, struct document documents[ADAPT_DOCUMENTS_MAX]);

#define ADAPT_NEW_PATH                                                                                       \
    "%s now uses the path '%s' instead of '%s', because the new path is valid on every node"

/* Appends one line that describes a change to `change_log`, the report for the operator. */
void adapt_report_change(struct buf *change_log, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Removes white space around names, numbers and paths, which XML formatters add and libvirt does not ignore.
 */
void adapt_trim_whitespace(struct domain *d, struct buf *change_log);
/* Converts a file's host path to its path on a cluster volume, VOLUME_DIR/NAME/…. Returns false if the
 * file is on no volume, or if the path already has that form. */
bool adapt_map_path_to_volume(const char *path, const char *volume_dir, const struct domain_volume *volume,
                              unsigned volume_count, char out[256]);
/* Like adapt_map_disk_paths_to_volumes(), for files other than disks: firmware, kernels, ROMs and shared
 * directories. */
void adapt_map_non_disk_paths_to_volumes(struct domain *d, const char *volume_dir,
                                         const struct domain_volume *volume, unsigned volume_count,
                                         struct buf *change_log);
/* Sets cache='none' on each writable disk that has no cache mode (C4). */
void adapt_set_missing_cache_modes_to_none(struct domain *d, struct buf *change_log);
/* Returns the volume of block devices that contains this path, or NULL. */
const struct domain_volume *adapt_find_volume_of_block_device(const char *path,
                                                              const struct domain_volume *volume,
                                                              unsigned volume_count);
/* Returns the volume that contains this network disk, or NULL. `disk` has the format of net_disk.h. Never
 * pass a file's path, because it could be mistaken for a network disk. */
const struct domain_volume *
adapt_find_volume_of_net_disk(const char *disk, const struct domain_volume *volume, unsigned volume_count);
/* Rewrites each disk path that is under a volume's source directory to the form VOLUME_DIR/NAME/…. If
 * source directories are nested, the innermost one is used. A path with '..' is left alone, because a
 * symbolic link could change its meaning. A block device that was declared as a file gets type='block'. */
void adapt_map_disk_paths_to_volumes(struct domain *d, const char *volume_dir,
                                     const struct domain_volume *volume, unsigned volume_count,
                                     struct buf *change_log);
/* Gives each writable disk of an arriving VM a path on the target volume, and maps its networks to the
 * cluster's. */
void adapt_imported_vm_definition(struct domain *d, const char *vm_name, const struct domain_arrival *in,
                                  struct buf *change_log);
/* True if adapt_imported_vm_definition() found the disk with this target name (such as vda) already on a
 * cluster volume, so that it is not copied. */
bool adapt_import_disk_is_shared(const struct domain *d, const char *target_dev);
/* Marks host-local removable media as optional, so that the VM can start on other hosts with an empty
 * drive. Does nothing if the VM has no writable disk. */
void adapt_make_local_media_optional(struct domain *d, const char *volume_dir, struct buf *change_log);
/* Changes on_reboot from 'destroy', which only an installation needs, to 'restart'. */
void adapt_set_reboot_action_to_restart(struct domain *d, struct buf *change_log);
/* Removes freePageReporting if the VM has huge pages, which the host would take back, or locked memory, which
 * QEMU cannot release. `vm create` sets the attribute, so it is not the owner's choice. */
void adapt_drop_page_reporting_of_pinned_memory(struct domain *d, struct buf *change_log);
/* Assigns a MAC address to each network interface that has none, avoiding the addresses in `other_xmls`, the
 * domain XMLs of the other VMs. *random_start is a random number from which the first candidate address is
 * made. If `random_start` is NULL, only reports that addresses will be assigned. */
void adapt_assign_missing_macs(struct domain *d, const char *const *other_xmls, unsigned other_count,
                               const uint32_t *random_start, struct buf *change_log);
void adapt_set_interface_mac(struct _xmlNode *nic, const char *address);
/* If the XML is from a running domain (it has an id), removes the data that is valid only for that run on
 * that host, such as generated security labels. Trivial removals, such as the id, add no line to
 * `change_log`. */
void adapt_strip_runtime_data(struct domain *d, struct buf *change_log);

#endif
