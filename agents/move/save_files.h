/*
 * save_files.h - the files of one save: the memory, what ties it to its VM and disks (state.h), and how far
 * it is (growing.h).
 */
#ifndef CLUSTERD_AGENTS_SAVE_FILES_H
#define CLUSTERD_AGENTS_SAVE_FILES_H

#include <limits.h>

#include "common/err.h"
#include "disk/state.h"

struct save_files {
    const char *tag; /* of the save */
    char file[PATH_MAX], meta[PATH_MAX];
    char tmp[PATH_MAX]; /* the memory, as long as it has no name */
    char told[PATH_MAX];
};

/* From the parameters state_file and tag. OCF_SUCCESS, or fails. */
int save_files_find(struct save_files *f);

#endif
