/*
 * snapshot.h - libvirt's snapshot XML, and which disks a snapshot of the cluster contains.
 *
 * The cluster takes internal qcow2 snapshots and RBD snapshots, without memory. They change no path in the
 * VM's definition, so no crash can leave a VM on an outdated image.
 */
#ifndef CLUSTERD_DOMAIN_SNAPSHOT_H
#define CLUSTERD_DOMAIN_SNAPSHOT_H

#include <stdint.h>

#include "domain/domain.h"

/* The texts are owned, and are "" where the XML has none. */
struct snapshot {
    struct _xmlDoc *tree;
    char *name, *description, *parent;
    int64_t time_ms;
    bool has_memory;  /* it was taken with the memory of the running VM */
    bool is_external; /* at least one disk got an overlay file */
};

/* Returns RC_OK, RC_BAD_INPUT or RC_NO_MEMORY. Call snapshot_fini() in any case. */
int snapshot_parse(const char *xml, struct snapshot *out, struct err *e);
void snapshot_fini(struct snapshot *s);
/* Whether the image of the disk with this target name contains the snapshot, according to the XML. */
bool snapshot_has_disk(const struct snapshot *s, const char *target);
size_t snapshot_count_disks(const struct snapshot *s);
/* Returns false if the disk of that target name had another serial number when the snapshot was taken. */
bool snapshot_has_same_serial(const struct snapshot *s, const struct domain_disk *disk);

/* These return XML that the caller frees, or NULL if memory ran out. `parent` is "" for none. `d` has the
 * disks as they are now. Only libvirt needs `definition`; if it is NULL, the XML has only the serial numbers
 * of the disks. */
char *snapshot_build_xml(const struct domain *d, const struct domain *definition, const char *name,
                         const char *description, const char *parent, int64_t time_ms);
char *snapshot_change_parent(struct snapshot *s, const char *parent);

/* Whether this is the image that the guest writes to for one of its hard disks or LUNs. */
bool disk_is_writable_image(const struct domain_disk *disk);
/* Whether it is such an image, and can hold internal qcow2 snapshots or RBD snapshots. */
bool disk_takes_qcow2_snapshots(const struct domain_disk *disk);
bool disk_takes_rbd_snapshots(const struct domain_disk *disk);
/* Returns RC_OK, or RC_REFUSED with the reason why the VM can have no snapshot. */
int snapshot_check_domain(const struct domain *d, struct err *e);
/* Finds the disk that `vm disk resize` names. Returns NULL, with e set, unless its size can be changed. */
const struct domain_disk *disk_find_resizable(const struct domain *d, const char *target, struct err *e);

#endif
