/*
 * untrusted_files.h - the files of one import: those in one directory, or the members of one archive.
 *
 * Images and VM descriptions come from strangers, and refer to other files by name. A name is accepted only
 * if it is that of a regular file of the import. Subdirectories and hidden files are not part of an import,
 * because a download in /root could otherwise refer to .ssh/id_rsa.
 */
#ifndef CLUSTERD_AGENTS_UNTRUSTED_FILES_H
#define CLUSTERD_AGENTS_UNTRUSTED_FILES_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

struct archive_member {
    char name[NAME_MAX + 1];
    uint64_t offset, size;
    bool regular;
    char scratch[40]; /* the temporary file that it was unpacked to; "" if it is read in place */
};

struct untrusted_file;

struct untrusted_files {
    char path[PATH_MAX];                  /* absolute: the directory or the archive */
    bool is_scratch;                      /* as for a file */
    const struct archive_member *members; /* borrowed; NULL for a directory */
    size_t member_count;
    /* Unless NULL, gets a file that is not a member yet. The name has been checked. */
    int (*fetch)(void *context, const char *name, struct untrusted_file *out, struct err *e);
    void *context;
};

/* `size` bytes at `offset` of the file `path`. */
struct untrusted_file {
    char name[NAME_MAX + 1];
    char path[PATH_MAX];
    uint64_t offset, size;
    bool is_device;
    bool is_scratch; /* `path` is a link in /proc to a temporary file of ours */
};

/*
 * Begins with the file that the operator named, which must be a regular file and not a symbolic link. Its
 * directory becomes the import. Returns RC_OK, RC_NOT_FOUND, RC_REFUSED or RC_IO.
 */
int untrusted_files_begin(const char *path, struct untrusted_files *files, struct untrusted_file *first,
                          struct err *e);
/*
 * Finds the file that an untrusted `name` refers to. If none has exactly this name, one that differs only in
 * letter case is accepted, because Windows and macOS ignore case. Returns like untrusted_files_begin().
 */
int untrusted_files_find(const struct untrusted_files *files, const char *name, struct untrusted_file *out,
                         struct err *e);
void untrusted_files_get_member(const struct untrusted_files *files, size_t index,
                                struct untrusted_file *out);
/* The last part of a Unix or Windows path. */
const char *untrusted_base_name(const char *path);
/* Matches an extended shell pattern, ignoring case. */
bool untrusted_name_matches(const char *name, const char *pattern);
/* Returns RC_REFUSED unless the name is that of a visible file in the same directory. */
int untrusted_name_check(const char *name, struct err *e);
/* Reads `len` bytes at offset `at`. Bytes beyond the end of the file are zeros. Returns RC_OK or RC_IO. */
int untrusted_file_read(const struct untrusted_file *file, uint64_t at, void *out, size_t len, struct err *e);

/* Untrusted text for a message: shortened, and with '?' for each control character and invalid UTF-8 byte. */
struct printable {
    char text[160];
};
struct printable printable(const char *text);

#endif
