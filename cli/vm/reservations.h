/* reservations.h - refuses SCSI reservations that would reach only one path of a multipath device. */
#ifndef CLI_VM_RESERVATIONS_H
#define CLI_VM_RESERVATIONS_H

#include "common/err.h"
#include "domain/domain.h"

/*
 * Adds an error to `all` for each such disk, judged by this host. Disks that already had reservations in
 * `previous`, which may be NULL, are accepted, so that a working VM can still be changed. `root` is "",
 * except in tests.
 */
void reservations_refuse_on_multipath(const char *root, const struct domain *d, const struct domain *previous,
                                      struct errs *all);

/* Refuses (RC_REFUSED) fence_scsi for its parameter `devices`, if this host has one of them on multipath. */
int reservations_check_fence_scsi(const char *root, const char *devices, struct err *err);

#endif
