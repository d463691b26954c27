/*
 * paths.h - the files that an action is about: parameter `paths` names a file that has one path a line.
 */
#ifndef CLUSTERD_AGENTS_PATHS_H
#define CLUSTERD_AGENTS_PATHS_H

#include <stdbool.h>
#include <stddef.h>

#include "common/buf.h"
#include "common/err.h"

#define PATHS_MAX 1024

struct paths {
    struct buf text;          /* owned */
    const char *v[PATHS_MAX]; /* absolute paths, in the order of their lines */
    size_t n;
};

/*
 * Reads the file that the parameter names. What is no file may be a server's disk (common/net_disk.h). pairs:
 * it has FROM and TO in turns. RC_OK, RC_BAD_INPUT (says what is wrong), RC_NOT_FOUND or RC_IO. paths_fini()
 * in any case; one of zeros is fine.
 */
int paths_read(struct paths *p, bool pairs, struct err *e);
void paths_fini(struct paths *p);

#endif
