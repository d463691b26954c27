#include "adapters/runner/child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static int add_fd_actions(posix_spawn_file_actions_t *files, const int fd[CHILD_FDS])
{
    int last = fd[CHILD_FDS - 1], rc = 0;

    for (int i = 0; i < CHILD_FDS - 1 && rc == 0; i++) {
        rc = fd[i] >= 0 ? posix_spawn_file_actions_adddup2(files, fd[i], i)
                        : posix_spawn_file_actions_addopen(files, i, "/dev/null", O_RDWR, 0);
    }
    if (rc == 0 && last >= 0) {
        rc = posix_spawn_file_actions_adddup2(files, last, CHILD_FDS - 1);
    }
    return rc ? rc : posix_spawn_file_actions_addclosefrom_np(files, last >= 0 ? CHILD_FDS : CHILD_FDS - 1);
}

static int spawn_child(const struct child_spec *s, pid_t *pid)
{
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attr;
    sigset_t all, none;
    int rc;

    (void)sigfillset(&all);
    (void)sigemptyset(&none);
    (void)posix_spawn_file_actions_init(&files);
    (void)posix_spawnattr_init(&attr);
    rc = add_fd_actions(&files, s->fd);
    rc = rc ? rc : posix_spawn_file_actions_addchdir_np(&files, "/");
    (void)posix_spawnattr_setflags(&attr,
                                   POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK);
    (void)posix_spawnattr_setpgroup(&attr, 0);
    (void)posix_spawnattr_setsigdefault(&attr, &all);
    (void)posix_spawnattr_setsigmask(&attr, &none);
    rc = rc ? rc
            : posix_spawn(pid, s->path, &files, &attr, (char *const *)(uintptr_t)s->argv,
                          (char *const *)(uintptr_t)s->env);
    (void)posix_spawnattr_destroy(&attr);
    (void)posix_spawn_file_actions_destroy(&files);
    return rc;
}

int child_start(const struct child_spec *s, struct child *c)
{
    int rc = spawn_child(s, &c->pid);

    if (rc == 0 && (c->pidfd = (int)syscall(SYS_pidfd_open, c->pid, 0)) < 0) {
        rc = errno; /* without a pidfd, the child's exit would go unnoticed */
        (void)kill(-c->pid, SIGKILL);
        (void)waitpid(c->pid, NULL, 0);
    }
    return rc;
}
