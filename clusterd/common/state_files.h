/* state_files.h - the files that make up a VM's saved state. */
#ifndef CLUSTERD_COMMON_STATE_FILES_H
#define CLUSTERD_COMMON_STATE_FILES_H

#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <unistd.h>

/* Deletes a saved state, and what an interrupted save has left. Returns false if a file may remain. */
static inline bool state_files_delete(const char *path)
{
    static const char *const suffixes[] = {"", ".meta", ".tmp", ".told"};
    char file[PATH_MAX];
    bool deleted = true;

    for (size_t i = 0; i < sizeof suffixes / sizeof *suffixes; i++) {
        if (snprintf(file, sizeof file, "%s%s", path, suffixes[i]) < (int)sizeof file) {
            deleted = (unlink(file) == 0 || errno == ENOENT) && deleted;
        }
    }
    return deleted;
}

#endif
