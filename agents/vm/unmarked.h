/*
 * unmarked.h - the disks that a VM has left on this host, and whose markers (left_images.h) could not be
 * written. The inventory lists them, and the cluster adds them to the VM's image record (D19).
 *
 * The file NAME.left in SWITCHES_DIR is an image list: the VM's UUID, then each left disk and its successor.
 */
#ifndef CLUSTERD_AGENTS_UNMARKED_H
#define CLUSTERD_AGENTS_UNMARKED_H

#include "common/buf.h"
#include "domain/domain.h"

#define SWITCHES_DIR    "/run/clusterd/switches" /* also in agents/qemu.d/clusterd */
#define UNMARKED_SUFFIX ".left"

/* Replaces the list of the VM whose XML is `now`. */
int unmarked_store(const struct domain *now, const struct domain_disk *const *left, size_t n, struct err *e);
/* Reads the list of the VM with that name. Returns its text, which is "" if there is none. */
const char *unmarked_read(const char *name, struct buf *out);

#endif
