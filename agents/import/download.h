/*
 * download.h - copies a file from an HTTP or HTTPS server to a scratch file, with libcurl.
 *
 * An address may hold a password or a token, so messages have only its file name.
 */
#ifndef CLUSTERD_AGENTS_DOWNLOAD_H
#define CLUSTERD_AGENTS_DOWNLOAD_H

#include "disk/untrusted_files.h"

bool download_is_address(const char *location);
/* `has_checksum` permits a redirection from HTTPS to HTTP. Returns RC_NOT_FOUND if the server denies the
 * file. */
int download_file(const char *address, bool has_checksum, struct untrusted_file *out, struct err *e);
/* The same for the file `name` in the directory of `address`. */
int download_neighbour(const char *address, const char *name, struct untrusted_file *out, struct err *e);

#endif
