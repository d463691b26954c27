/*
 * cleanup.h - variables that release their resource when they go out of scope.
 *
 *     AUTO_FREE char *text = strdup(name);
 *     CLEANUP(buf_fini) struct buf out = {0};
 *
 * Initialize such a variable where it is declared. exit() and exec*() do not run the cleanup.
 */
#ifndef CLUSTERD_COMMON_CLEANUP_H
#define CLUSTERD_COMMON_CLEANUP_H

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* The function receives the address of the variable. */
#define CLEANUP(function) __attribute__((cleanup(function)))

/* Defines name(), which passes a pointer to release() unless the pointer is NULL. It preserves errno. */
#define DEFINE_CLEANUP(name, type, release)                                                                  \
    static inline void name(typeof(type) *variable)                                                          \
    {                                                                                                        \
        int saved = errno;                                                                                   \
                                                                                                             \
        if (*variable != NULL) {                                                                             \
            (void)release(*variable);                                                                        \
        }                                                                                                    \
        errno = saved;                                                                                       \
    }

/* Returns the pointer and sets the variable to NULL, so that the caller owns the resource. */
#define STEAL(variable)                                                                                      \
    __extension__({                                                                                          \
        typeof(variable) stolen_ = (variable);                                                               \
        (variable) = NULL;                                                                                   \
        stolen_;                                                                                             \
    })

static inline void cleanup_free(void *variable)
{
    free(*(void **)variable);
}

static inline void cleanup_close(const int *fd)
{
    int saved = errno;

    if (*fd >= 0) {
        (void)close(*fd);
    }
    errno = saved;
}

DEFINE_CLEANUP(cleanup_fclose, FILE *, fclose)
DEFINE_CLEANUP(cleanup_closedir, DIR *, closedir)

#define AUTO_FREE     CLEANUP(cleanup_free)
#define AUTO_CLOSEDIR CLEANUP(cleanup_closedir)
/* These ignore errors. Close a file explicitly if the result of a write depends on it. */
#define AUTO_CLOSE  CLEANUP(cleanup_close)
#define AUTO_FCLOSE CLEANUP(cleanup_fclose)

#endif
