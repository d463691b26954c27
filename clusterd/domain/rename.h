/*
 * rename.h - replaces the paths of a VM's moved files in any XML text.
 *
 * The text may be a definition, the domain XML in a saved state, or libvirt's snapshot metadata. Every
 * attribute and element text that equals an old path, or is a path under it, is replaced. Everything else
 * is preserved byte for byte.
 */
#ifndef CLUSTERD_DOMAIN_RENAME_H
#define CLUSTERD_DOMAIN_RENAME_H

#include <stddef.h>

#include "common/err.h"

struct _xmlNode; /* libxml2's xmlNode */

/* Looks up the new path of a moved file. `from_to_pairs` holds n paths, alternately an old and a new one. If
 * `path` is an old path or is under one, writes its new path to out and returns out. Otherwise returns
 * `path`. */
const char *rename_map_path_to_new_name(const char *path, const char *const *from_to_pairs, size_t path_count,
                                        char *out, size_t size);
/* Returns the text with all paths replaced; the caller frees it. On failure, returns NULL and sets e to
 * RC_BAD_INPUT (not XML) or RC_NO_MEMORY. */
char *rename_paths_in_xml(const char *text, const char *const *from_to_pairs, size_t path_count,
                          struct err *e);
/*
 * Like rename_paths_in_xml(), but also handles disks that were copied from or to a block device (under
 * /dev) or a network disk (common/net_disk.h). Such a copy is a raw image with the backing files merged
 * in. `raw_copy_elements` has one entry for each old/new pair in `from_to_pairs`: a <disk> element with the
 * type and <source> of the raw copy, or NULL if only the path changes.
 */
char *rename_moved_disks_in_xml(const char *text, const char *const *from_to_pairs, size_t path_count,
                                struct _xmlNode *const *raw_copy_elements, struct err *e);

#endif
