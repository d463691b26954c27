/*
 * fence_keeper.c - starts a fence agent before it is needed, and keeps it waiting on its standard input.
 *
 *   fence-keeper AGENT
 *
 * What the agent is to do comes on the keeper's own standard input, with a NUL behind it, once the fence is
 * committed (C2). Without that NUL the clusterd that asked for it has ended, or needs no fence: the agent is
 * killed. It must not see the end of an empty input, which means `reboot` to it. So its input is a socket
 * whose other end it holds itself: no process that ends, however it does, ends that input; shutdown() does.
 *
 * From there on the keeper lives as long as the agent, and ends as it does. An agent that has ended meanwhile
 * is not one that waits for its input; it is started anew.
 */
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define NOT_STARTED 127 /* as a shell has it */

static void say(const char *what, const char *path)
{
    const char *part[] = {what, " '", path, "': ", strerror(errno), "\n"};

    for (size_t i = 0; i < sizeof part / sizeof part[0]; i++) {
        (void)!write(STDERR_FILENO, part[i], strlen(part[i]));
    }
}

/* It dies with this process; prctl(2) does not help where that has ended before. */
static pid_t start(const char *path, int input)
{
    pid_t keeper = getpid(), pid = fork();

    if (pid != 0) {
        return pid;
    }
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == keeper && dup2(input, STDIN_FILENO) >= 0) {
        (void)close(input);
        (void)signal(SIGTERM, SIG_DFL);
        (void)signal(SIGPIPE, SIG_DFL);
        (void)execl(path, path, (char *)NULL);
        say("cannot run", path);
    }
    _exit(NOT_STARTED);
}

/* Its length without the NUL; -1: it is not whole. */
static ssize_t read_input(char input[PIPE_BUF])
{
    size_t len = 0;
    ssize_t n;

    do {
        n = read(STDIN_FILENO, input + len, PIPE_BUF - len);
        len += n > 0 ? (size_t)n : 0;
    } while (n > 0 || (n < 0 && errno == EINTR));
    return len > 0 && input[len - 1] == '\0' ? (ssize_t)len - 1 : -1;
}

static bool write_all(int fd, const char *data, size_t len)
{
    while (len > 0) {
        ssize_t n = write(fd, data, len);

        if (n < 0 && errno != EINTR) {
            return false;
        }
        data += n > 0 ? n : 0;
        len -= n > 0 ? (size_t)n : 0;
    }
    return true;
}

static pid_t start_anew(const char *path, const char *input, size_t len)
{
    int file = memfd_create("fence-input", MFD_CLOEXEC);

    if (file < 0 || !write_all(file, input, len) || lseek(file, 0, SEEK_SET) < 0) {
        say("cannot create the input file for", path);
        return -1;
    }
    return start(path, file);
}

/* Ends as the agent has ended. */
static int end_as(pid_t agent)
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
    char input[PIPE_BUF]; /* what clusterd writes at once */
    int way[2];
    pid_t agent;
    ssize_t len;

    (void)setpgid(0, 0); /* as clusterd has started it */
    if (argc != 2 || socketpair(AF_UNIX, SOCK_STREAM, 0, way) < 0) {
        return NOT_STARTED;
    }
    (void)signal(SIGTERM, SIG_IGN); /* who ends the agent means the whole group; its end is waited for */
    (void)signal(SIGPIPE, SIG_IGN);
    agent = start(argv[1], way[0]);
    (void)close(way[0]);
    len = read_input(input);
    if (len < 0) {
        (void)kill(0, SIGKILL); /* with whatever it has started, and this process */
    }
    if (agent < 0 || waitpid(agent, NULL, WNOHANG) != 0) {
        agent = start_anew(argv[1], input, (size_t)len);
    } else if (write_all(way[1], input, (size_t)len)) {
        (void)shutdown(way[1], SHUT_WR);
    } else {
        (void)kill(agent, SIGKILL); /* it has ended, or it got a part */
    }
    return agent < 0 ? NOT_STARTED : end_as(agent);
}
