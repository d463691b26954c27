/*
 * fence_keeper.c - starts a fence agent before it is needed, and keeps it waiting on its standard input.
 *
 *   fence-keeper AGENT
 *
 * Once the fencing job is committed (C2), clusterd writes the agent's parameters to the keeper's standard
 * input, followed by a NUL. If the input ends without that NUL, clusterd has exited or no longer needs the
 * fence, and the keeper kills the agent.
 *
 * The agent must never read an empty input, because its default action is `reboot`. Its input is therefore
 * a socket whose other end the agent itself also holds. No process exit can then cause end of file; only
 * shutdown() does.
 *
 * After passing on the parameters, the keeper waits for the agent and exits with its status. If the agent
 * has exited before the parameters arrive, the keeper starts it again with them.
 */
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/file_io.h"

#define NOT_STARTED 127 /* the shell's "command not found" status */

static void print_errno(const char *what, const char *path)
{
    const char *part[] = {what, " '", path, "': ", strerror(errno), "\n"};

    for (size_t i = 0; i < sizeof part / sizeof part[0]; i++) {
        (void)!write(STDERR_FILENO, part[i], strlen(part[i]));
    }
}

/* Starts the agent so that it is killed when the keeper exits. The getppid() check covers a keeper that
 * exited before the prctl() call. */
static pid_t start_agent(const char *path, int stdin_fd)
{
    pid_t keeper = getpid(), pid = fork();

    if (pid != 0) {
        return pid;
    }
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == keeper && dup2(stdin_fd, STDIN_FILENO) >= 0) {
        (void)close(stdin_fd);
        (void)signal(SIGTERM, SIG_DFL);
        (void)signal(SIGPIPE, SIG_DFL);
        (void)execl(path, path, (char *)NULL);
        print_errno("cannot run", path);
    }
    _exit(NOT_STARTED);
}

/* Reads standard input to its end. Returns the length without the final NUL, or -1 if that NUL is missing. */
static ssize_t read_agent_parameters_from_stdin(char input[PIPE_BUF])
{
    size_t len = 0;
    ssize_t n;

    do {
        n = read(STDIN_FILENO, input + len, PIPE_BUF - len);
        len += n > 0 ? (size_t)n : 0;
    } while (n > 0 || (n < 0 && errno == EINTR));
    return len > 0 && input[len - 1] == '\0' ? (ssize_t)len - 1 : -1;
}

static pid_t restart_agent_with_parameters(const char *path, const char *input, size_t len)
{
    int file = memfd_create("fence-input", MFD_CLOEXEC);

    if (file < 0 || !file_write_all(file, input, len) || lseek(file, 0, SEEK_SET) < 0) {
        print_errno("cannot create the input file for", path);
        return -1;
    }
    return start_agent(path, file);
}

/* Waits for the agent and returns its exit status. If a signal killed the agent, raises the same signal. */
static int wait_and_propagate_agent_exit(pid_t agent)
{
    int status;

    while (waitpid(agent, &status, 0) < 0) {
        if (errno != EINTR) {
            return NOT_STARTED;
        }
    }
    if (WIFSIGNALED(status)) {
        (void)signal(WTERMSIG(status), SIG_DFL);
        (void)raise(WTERMSIG(status));
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : NOT_STARTED;
}

int main(int argc, char **argv)
{
    char input[PIPE_BUF]; /* the most that clusterd writes atomically */
    int way[2];
    pid_t agent;
    ssize_t len;

    (void)setpgid(0, 0); /* become a process group leader, even if clusterd is not the parent */
    if (argc != 2 || socketpair(AF_UNIX, SOCK_STREAM, 0, way) < 0) {
        return NOT_STARTED;
    }
    (void)signal(SIGTERM, SIG_IGN); /* the agent gets it too; stay to report its exit status */
    (void)signal(SIGPIPE, SIG_IGN);
    agent = start_agent(argv[1], way[0]);
    (void)close(way[0]);
    len = read_agent_parameters_from_stdin(input);
    if (len < 0) {
        (void)kill(0, SIGKILL); /* kills the agent, its children and this process */
    }
    if (agent < 0 || waitpid(agent, NULL, WNOHANG) != 0) {
        agent = restart_agent_with_parameters(argv[1], input, (size_t)len);
    } else if (file_write_all(way[1], input, (size_t)len)) {
        (void)shutdown(way[1], SHUT_WR);
    } else {
        (void)kill(agent, SIGKILL); /* the write failed; it must not act on partial input */
    }
    return agent < 0 ? NOT_STARTED : wait_and_propagate_agent_exit(agent);
}
