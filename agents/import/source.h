/*
 * source.h - gets from what the operator has named to the description, disk image or ISO image in it.
 *
 * The operator may name a file, a link, a block device or an address. Only that name is trusted. Compression
 * and archives are removed, also from each other. The files beside the result are the import
 * (untrusted_files.h).
 */
#ifndef CLUSTERD_AGENTS_SOURCE_H
#define CLUSTERD_AGENTS_SOURCE_H

#include "import/archives.h"

/* What to take from an archive. */
enum source_content { SOURCE_VM, SOURCE_MEDIUM };

struct source {
    struct untrusted_files files;
    struct printable title; /* the named file's name, without suffixes */
    bool is_archive;

    struct member_list list; /* of the archive, or the further files that were downloaded */
    char *address;           /* owned; NULL for a local file */
};

/* `s` must be zeroed, and needs source_fini() after any result. `checksum` may be NULL. */
int source_open(struct source *s, const char *location, const char *checksum, enum source_content content,
                struct untrusted_file *out, struct err *e);
/* Whether the import has a file or directory of that name. Asks no server. */
bool source_has_entry(const struct source *s, const char *name);
void source_fini(struct source *s);

#endif
