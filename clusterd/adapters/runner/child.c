#include "adapters/runner/child.h"

#include <errno.h>
#include <fcntl.h>
#include <glib-unix.h>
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

int child_adopt(pid_t pid, struct child *c)
{
    int rc;

    *c = (struct child){.pid = pid, .pidfd = (int)syscall(SYS_pidfd_open, pid, 0)};
    if (c->pidfd >= 0) {
        return 0;
    }
    rc = errno; /* without a pidfd, the child's exit would go unnoticed */
    (void)kill(-pid, SIGKILL);
    (void)waitpid(pid, NULL, 0);
    return rc;
}

int child_start(const struct child_spec *s, struct child *c)
{
    pid_t pid = 0;
    int rc = spawn_child(s, &pid);

    return rc != 0 ? rc : child_adopt(pid, c);
}

static gboolean reap(gint pidfd, GIOCondition condition, gpointer pid)
{
    (void)condition;
    (void)waitpid(GPOINTER_TO_INT(pid), NULL, WNOHANG);
    (void)close(pidfd);
    return G_SOURCE_REMOVE;
}

void child_discard(const struct child *c)
{
    (void)kill(c->pid, SIGKILL);
    (void)g_unix_fd_add(c->pidfd, G_IO_IN, reap, GINT_TO_POINTER(c->pid));
}
