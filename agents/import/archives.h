/*
 * archives.h - reads untrusted archives and compressed files with libarchive.
 *
 * No member is ever created under its own name. It is read in place, or unpacked to a scratch file.
 */
#ifndef CLUSTERD_AGENTS_ARCHIVES_H
#define CLUSTERD_AGENTS_ARCHIVES_H

#include "disk/untrusted_files.h"

#define MEMBERS_MAX       4096
#define COMPRESSED_SUFFIX ".@(gz|xz|zst|zstd|bz2)" /* for untrusted_name_matches() */

enum packing { PACKING_NONE, PACKING_GZIP, PACKING_COMPRESSED, PACKING_TAR, PACKING_ARCHIVE };

struct member_list {
    struct archive_member member[MEMBERS_MAX];
    size_t count;
    bool lacks_end; /* a tar archive has no end marker, so further members may be missing */
};

/* Goes by the contents. An unreadable file is PACKING_NONE. */
enum packing archives_detect(const struct untrusted_file *file);
/* Replaces a file of PACKING_COMPRESSED with its contents, of at most `limit` bytes. */
int archives_decompress(struct untrusted_file *file, uint64_t limit, struct err *e);
/* Lists a PACKING_TAR or PACKING_ARCHIVE, and unpacks the members that cannot be read in place, of at most
 * `limit` bytes each. The members' names lose their directories. */
int archives_list(const struct untrusted_file *file, uint64_t limit, struct member_list *out, struct err *e);

#endif
