/* state_files.h - the files that make up a VM's saved state. */
#ifndef CLUSTERD_COMMON_STATE_FILES_H
#define CLUSTERD_COMMON_STATE_FILES_H

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

static inline bool state_files_delete_suffix(const char *path, const char *suffix)
{
    char file[PATH_MAX];

    return snprintf(file, sizeof file, "%s%s", path, suffix) >= (int)sizeof file || unlink(file) == 0 ||
           errno == ENOENT;
}

/* Deletes what an interrupted save has left. Like the next two, returns false if a file may remain. */
static inline bool state_files_delete_unfinished(const char *path)
{
    bool deleted = state_files_delete_suffix(path, ".tmp");

    return state_files_delete_suffix(path, ".told") && deleted;
}

/* Deletes the files that describe a finished state, but not the state itself. */
static inline bool state_files_delete_companions(const char *path)
{
    bool deleted = state_files_delete_suffix(path, ".meta");

    return state_files_delete_suffix(path, ".told") && deleted;
}

static inline bool state_files_delete(const char *path)
{
    bool deleted = state_files_delete_suffix(path, "");

    deleted = state_files_delete_companions(path) && deleted;
    return state_files_delete_unfinished(path) && deleted;
}

#endif
