/*
 * qemu_disks.h - disks that a domain passes to QEMU in <qemu:commandline>.
 *
 * libvirt does not know these disks, so it cannot copy, back up or replicate them.
 */
#ifndef CLUSTERD_DOMAIN_QEMU_DISKS_H
#define CLUSTERD_DOMAIN_QEMU_DISKS_H

#include "domain/domain.h"

#define QEMU_DISK_PATH_SIZE 1024

struct qemu_disk {
    struct _xmlNode *node; /* the <qemu:arg> with the option's value */
    /* The disk's file, URL or network protocol. It is "" if another QEMU argument names the disk's
     * location. */
    char path[QEMU_DISK_PATH_SIZE];
    char format[16]; /* "" if not given */
    bool writable;
};

/* Advances k, which must be zeroed at first, to the next disk. Returns false after the last one. */
bool qemu_disk_next(const struct domain *d, struct qemu_disk *k);

/*
 * Adds an error for each writable <qemu:commandline> disk that `previous_definition`, the VM's previous
 * definition or NULL, does not have. Returns 0 or RC_REFUSED. Only clients call this: the daemon must still
 * accept existing VMs with such disks, from configuration documents and replicas.
 */
int qemu_disks_refuse_new_writable(const struct domain *d, const struct domain *previous_definition,
                                   struct errs *all);

#endif
