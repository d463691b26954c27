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

/* Maps a path through `names`, which holds n paths in FROM, TO pairs. Returns out, with the new path, or
 * `path` itself if no pair matches. */
const char *rename_map_path_to_new_name(const char *path, const char *const *names, size_t n, char *out,
                                        size_t size);
/* Returns the text with all paths replaced; the caller frees it. On failure, returns NULL and sets e to
 * RC_BAD_INPUT (not XML) or RC_NO_MEMORY. */
char *rename_paths_in_xml(const char *text, const char *const *names, size_t n, struct err *e);
/*
 * Like rename_paths_in_xml(), for a definition in which some disks move from or to a block device (under
 * /dev) or a network disk (common/net_disk.h). Such copies are raw, and include their backing files.
 * `described` has one entry per pair of names: a <disk> with the type and <source> of such a copy, or NULL.
 */
char *rename_moved_disks_in_xml(const char *text, const char *const *names, size_t n,
                                struct _xmlNode *const *described, struct err *e);

#endif
