/* write_file.h - writes a command's output to a file that only its owner can read. */
#ifndef CLI_WRITE_FILE_H
#define CLI_WRITE_FILE_H

#include "cli.h"

/* A regular file is replaced by a new one with mode 0600: the old one may be the last good copy, or readable
 * by others. Anything else (a link, /dev/stdout) is written to. Returns 0, or the code of the printed error.
 */
int write_private_file(struct cli *c, const char *path, const void *data, size_t len);

#endif
