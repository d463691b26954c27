#include "editor.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

/* Like git, treats $VISUAL and $EDITOR as shell commands, which may have arguments and quotes. */
static const char command[] =
    "e=${VISUAL:-$EDITOR}; [ \"$e\" ] || { e=editor; command -v editor >/dev/null || e=vi; }; "
    "eval \"$e \\\"\\$1\\\"\"";

static bool write_all(int fd, const char *text)
{
    for (size_t left = strlen(text); left > 0;) {
        ssize_t n = write(fd, text, left);

        if (n < 0 && errno != EINTR) {
            return false;
        }
        text += n > 0 ? n : 0;
        left -= n > 0 ? (size_t)n : 0;
    }
    return true;
}

int draft_init(struct draft *d, struct cli *c, const char *file_name_prefix, const char *text)
{
    const char *dir = getenv("TMPDIR");
    int fd = -1, n = snprintf(d->path, sizeof d->path, "%s/%.64s-XXXXXX.xml", dir && *dir ? dir : "/tmp",
                              file_name_prefix);

    if (n > 0 && (size_t)n < sizeof d->path) {
        fd = mkstemps(d->path, (int)strlen(".xml")); /* mode 0600, because it may contain passwords */
    }
    if (fd < 0 || !write_all(fd, text) || close(fd) != 0) {
        return cli_refuse(c, RC_IO, "set TMPDIR to a writable directory", "cannot write '%s': %s", d->path,
                          strerror(errno));
    }
    return 0;
}

/* Waits for the editor and returns its status. Ignores Ctrl-C, which belongs to the editor. */
static int wait_for_editor(pid_t pid)
{
    const struct sigaction ignore = {.sa_handler = SIG_IGN};
    struct sigaction old;
    int status = -1;

    (void)sigaction(SIGINT, &ignore, &old);
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    (void)sigaction(SIGINT, &old, NULL);
    return status;
}

int draft_open_in_editor(const struct draft *d, struct cli *c)
{
    const char *argv[] = {"sh", "-c", command, "sh", d->path, NULL};
    pid_t pid;
    int rc = posix_spawn(&pid, "/bin/sh", NULL, NULL, (char **)(uintptr_t)argv, environ),
        status = rc == 0 ? wait_for_editor(pid) : -1;

    if (rc != 0 || !WIFEXITED(status) || WEXITSTATUS(status) != 0) {
        return cli_refuse(c, RC_FAILED, "set EDITOR to a working editor, or pass the XML with --file",
                          "the editor failed, so the VM was not changed; your draft is saved in '%s'",
                          d->path);
    }
    return 0;
}

void draft_remove(const struct draft *d)
{
    (void)unlink(d->path);
}
