/*
 * save_files.h - the paths of one save's files: the memory, its metadata (state.h) and its progress
 * (growing.h).
 */
#ifndef CLUSTERD_AGENTS_SAVE_FILES_H
#define CLUSTERD_AGENTS_SAVE_FILES_H

#include <limits.h>

#include "common/err.h"
#include "disk/state.h"

struct save_files {
    const char *tag; /* identifies the save */
    char file[PATH_MAX], meta[PATH_MAX];
    char tmp[PATH_MAX]; /* the memory file's temporary name, used until it is complete */
    char told[PATH_MAX];
};

/* Fills f from the parameters `state_file` and `tag`. Returns an OCF code. */
int save_files_init(struct save_files *f);

#endif
