/* tar.h - lists the members of a tar archive (ustar, GNU or pax), so that they can be read in place. */
#ifndef CLUSTERD_AGENTS_TAR_H
#define CLUSTERD_AGENTS_TAR_H

#include "disk/untrusted_files.h"

#define TAR_BLOCK       512
#define TAR_MEMBERS_MAX 4096

/* Whether the block is a header with a correct checksum. */
bool tar_is_header(const uint8_t block[TAR_BLOCK]);
/*
 * Fills `members`, which has space for TAR_MEMBERS_MAX. Directories are left out, also from the members'
 * names. Returns RC_OK, RC_BAD_INPUT, RC_REFUSED or RC_IO.
 */
int tar_list(const struct untrusted_file *archive, struct archive_member *members, size_t *count,
             struct err *e);

#endif
