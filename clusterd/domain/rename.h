/*
 * rename.h - files of a VM have got other names: any XML text that names them follows.
 *
 * That is a definition, the domain in a saved state, or libvirt's description of a snapshot: each attribute
 * and each text of an element that is such a name, or lies below it. All else stays byte for byte.
 */
#ifndef CLUSTERD_DOMAIN_RENAME_H
#define CLUSTERD_DOMAIN_RENAME_H

#include <stddef.h>

#include "common/err.h"

struct _xmlNode; /* libxml2's xmlNode */

/* The new name of a path, by `names`: FROM and TO in turns, n in all. It is written to out; path itself, or
 * out, is returned. */
const char *rename_path(const char *path, const char *const *names, size_t n, char *out, size_t size);
/* The new text (owned by the caller), or NULL, and e says why: RC_BAD_INPUT (it is no XML), RC_NO_MEMORY. */
char *rename_in_xml(const char *text, const char *const *names, size_t n, struct err *e);
/*
 * The same of a definition, in which some disks were or become a block device (below /dev) or a network disk
 * (common/net_disk.h). Such copies are raw, and include their backing files. described has one entry for each
 * pair of names: for such a copy a <disk> with its type and <source>, otherwise NULL.
 */
char *rename_disks(const char *text, const char *const *names, size_t n, struct _xmlNode *const *described,
                   struct err *e);

#endif
