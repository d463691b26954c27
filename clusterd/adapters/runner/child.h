/*
 * child.h - how a child process is started: it leads a process group, has default signals, and of our
 * descriptors only those that it is given.
 */
#ifndef CLUSTERD_ADAPTERS_CHILD_H
#define CLUSTERD_ADAPTERS_CHILD_H

#include <sys/types.h>

#define CHILD_FDS 4

struct child_spec {
    const char *path;
    const char *const *argv, *const *env;
    int fd[CHILD_FDS]; /* what it gets as 0 to 3; -1: /dev/null, or for 3 none */
};

struct child {
    pid_t pid;
    int pidfd; /* readable once it has ended; the caller's */
};

/* 0 or an errno. */
int child_start(const struct child_spec *s, struct child *c);

#endif
