/*
 * reopen.h - makes a VM open its real images after a migration on an exclusive volume (D13). Until that
 * volume is mounted on the target, the target's QEMU has empty placeholder files open instead.
 *
 * The source node describes the images in the metadata of the domain XML that it sends:
 *
 *   <placeholders>
 *     <volume path= device= bytes= luns= fstype= agents=/>
 *     <image path= volume= format= bytes= inode= writable= cluster_bits= extended_l2=/>
 *   </placeholders>
 *
 * The domain has this element until all its images are reopened.
 */
#ifndef CLUSTERD_AGENTS_REOPEN_H
#define CLUSTERD_AGENTS_REOPEN_H

#include <libvirt/libvirt.h>
#include <libxml/tree.h>

#include "common/err.h"

#define PLACEHOLDERS_URI "https://clusterd.invalid/xml/placeholders/1" /* also in qemu.d/clusterd */

/* Returns an attribute of a placeholder element, borrowed from its tree, or "" if it is missing. */
const char *placeholder_attribute(const xmlNode *element, const char *name);
/*
 * Reopens the real images. Call this before a VM resumes or is reported as resumed. Returns RC_OK if the
 * VM had no placeholders or now has only its real images open. RC_CORRUPT means that the VM might have
 * used a placeholder and must be stopped. The call is safe to repeat after any failure.
 */
int reopen_images(virDomainPtr dom, struct err *e);

#endif
