/* manifest.h - the checksums in the .mf file of an OVF package, and that of the option --checksum. */
#ifndef CLUSTERD_AGENTS_MANIFEST_H
#define CLUSTERD_AGENTS_MANIFEST_H

#include "disk/untrusted_files.h"

#define MANIFEST_SIZE_MAX (1024 * 1024)

struct manifest_entry {
    char name[NAME_MAX + 1];
    int algorithm;    /* a gnutls_digest_algorithm_t */
    char digest[129]; /* hexadecimal */
};

/* Parses the next line at *text, and moves *text past it. Returns 1, 0 at the end, or RC_BAD_INPUT. No I/O.
 */
int manifest_next(const char **text, struct manifest_entry *out, struct err *e);
/*
 * Verifies the listed files that have from `min_size` to `max_size` bytes. A missing file is skipped, because
 * it need not be a disk. A manifest detects damage, but not forgery. Returns RC_OK, RC_CORRUPT, RC_BAD_INPUT,
 * RC_REFUSED or RC_IO.
 */
int manifest_verify(const char *text, const struct untrusted_files *files, uint64_t min_size,
                    uint64_t max_size, struct err *e);

/* Parses [ALGORITHM:]DIGEST, or a line of a manifest. Returns RC_OK or RC_USAGE. */
int manifest_parse_checksum(const char *text, struct manifest_entry *out, struct err *e);
/* Returns RC_OK, RC_CORRUPT or RC_IO. */
int manifest_verify_checksum(const struct manifest_entry *checksum, const struct untrusted_file *file,
                             struct err *e);

#endif
