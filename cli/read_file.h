/*
 * read_file.h - a bounded look into a file.
 */
#ifndef CLI_READ_FILE_H
#define CLI_READ_FILE_H

#include "cli.h"

/* The bytes of a file ('-': standard input), with a NUL behind them (owned by the caller); NULL with the
 * error printed: it cannot be read, or has more than max bytes (then it is not read). what: "a domain XML".
 */
char *read_file(struct cli *c, const char *path, size_t max, const char *what, size_t *len);
/* If c->files is set, later calls of read_file() return this data, which may be NULL. */
void read_file_keep(struct cli *c, const char *path, const char *data, size_t len);
/* Like read_file(), of an XML file, in UTF-8 whatever it was written in. */
char *read_xml(struct cli *c, const char *path, size_t max, const char *what, size_t *len);

/* The last line of a file in memory that has a program's standard error; "": it is empty. */
void read_last_line(int fd, char *out, size_t size);
/* Returns the bytes of file_read_bounded(), which the caller frees, or NULL with errno set. */
char *read_all(int fd, size_t max, size_t *len);

#endif
