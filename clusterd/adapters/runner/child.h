/*
 * child.h - starts a child process in its own process group, with default signal handling and only the
 * given file descriptors.
 */
#ifndef CLUSTERD_ADAPTERS_CHILD_H
#define CLUSTERD_ADAPTERS_CHILD_H

#include <sys/types.h>

#define CHILD_FDS 4

struct child_spec {
    const char *path;
    const char *const *argv, *const *env;
    /* The child's file descriptors 0 to 3. For a value of -1, descriptors 0 to 2 get /dev/null and
     * descriptor 3 stays closed. */
    int fd[CHILD_FDS];
};

struct child {
    pid_t pid;
    int pidfd; /* readable after the child exits; the caller closes it */
};

/* These two return 0 or an errno value. child_adopt() is for an existing child that leads a process group,
 * and kills it if it fails. */
int child_start(const struct child_spec *s, struct child *c);
int child_adopt(pid_t pid, struct child *c);
/* Kills the child. The main loop reaps it, and closes its pidfd. */
void child_discard(const struct child *c);

#endif
