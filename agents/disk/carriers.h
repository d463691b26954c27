/*
 * carriers.h - what an image carries: images on any volume whose headers name it as the one below them.
 */
#ifndef CLUSTERD_AGENTS_CARRIERS_H
#define CLUSTERD_AGENTS_CARRIERS_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/stat.h>

#include "common/err.h"

/* A file that may carry others. */
struct carrier {
    dev_t dev;
    ino_t ino;
    char above[512]; /* the first found that lies on it, and is none of the n; "": there is none */
    size_t on;       /* … that is one of them, by its place from 1 on; 0: there is none */
};

/* Looks through all volumes that are mounted below volume_dir. RC_OK, or RC_IO: not all could be read. */
int carriers_look(struct carrier *v, size_t n, const char *volume_dir, struct err *e);

#endif
