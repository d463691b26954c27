#include "ssh.h"

#include "common/clock.h"
#include "common/process.h"
#include "output/output.h"
#include "common/rc.h"
#include "read_file.h"
#include "worker.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define HOSTS_MAX 128
#define LOGIN_MS  30000  /* for a login without a prompt */
#define TYPING_MS 180000 /* for a login that prompts the user */
#define POLL_MS   20

/* `folder` is the directory of the SSH control sockets, and `path` is the -oControlPath option for it. */
static char folder[] = "/tmp/clusterctl.XXXXXX";
static char path[sizeof folder + 32];
/* The hosts with an open connection. The names are copies, because callers might free theirs before
 * ssh_logout(). */
static char *open_to[HOSTS_MAX];
static unsigned opened;

struct login {
    pid_t pid;
    int said; /* memfd with ssh's standard error; -1 if it goes to the terminal */
};

static bool is_ssh_connection_open(const char *host)
{
    for (unsigned i = 0; i < opened; i++) {
        if (strcmp(open_to[i], host) == 0) {
            return true;
        }
    }
    return false;
}

static bool make_socket_directory(struct err *err)
{
    if (path[0] == '\0') {
        if (mkdtemp(folder) == NULL) {
            (void)err_set(err, RC_IO, "cannot create a directory in /tmp: %s", strerror(errno));
            return false;
        }
        (void)snprintf(path, sizeof path, "-oControlPath=%s/%%C", folder);
        (void)atexit(ssh_logout);
    }
    return true;
}

unsigned ssh_build_base_argv(const char *host, const char *argv[SSH_ARGS])
{
    unsigned n = 0;

    argv[n++] = "ssh";
    argv[n++] = "-oConnectTimeout=10";
    if (path[0] != '\0') {
        argv[n++] = path;
    }
    if (strchr(host, '@') == NULL) {
        argv[n++] = "-oUser=root";
    }
    return n;
}

/* Starts an SSH master connection. ssh exits with 0 after the login, and leaves a background process that
 * exits after ten idle minutes. Returns 0 or errno. */
static int start_login(struct login *l, const char *host, bool interactive)
{
    const char *argv[SSH_ARGS + 8];
    struct process ssh = {.argv = argv, .stdio = {STDIN_FILENO, PROCESS_NULL, STDERR_FILENO}};
    unsigned n = ssh_build_base_argv(host, argv);

    argv[n++] = interactive ? "-oBatchMode=no" : "-oBatchMode=yes";
    argv[n++] = "-oControlMaster=yes";
    argv[n++] = "-oControlPersist=600";
    argv[n++] = "-fN";
    argv[n++] = "--";
    argv[n++] = host;
    argv[n] = NULL;
    l->said = interactive ? -1 : memfd_create("said", MFD_CLOEXEC);
    if (!interactive) {
        ssh.stdio[STDIN_FILENO] = PROCESS_NULL;
        ssh.stdio[STDERR_FILENO] = l->said;
    }
    return process_start(&ssh, &l->pid);
}

/* Waits for the login. RC_DENIED in `err` means that an interactive login might succeed. */
static void finish_login(struct login *l, const char *host, int64_t deadline_ms, struct err *err)
{
    char why[320];
    int status = 0;
    pid_t ended;

    while ((ended = waitpid(l->pid, &status, WNOHANG)) == 0 && monotonic_ms() < deadline_ms) {
        (void)poll(NULL, 0, POLL_MS);
    }
    if (ended == 0) {
        (void)kill(l->pid, SIGKILL);
        (void)waitpid(l->pid, NULL, 0);
        (void)err_set(err, RC_TIMED_OUT, "the SSH login to %s timed out", host);
    } else if (WIFEXITED(status) && WEXITSTATUS(status) == 0) {
        *err = (struct err)ERR_INIT;
        open_to[opened] = strdup(host);
        opened += open_to[opened] != NULL;
    } else {
        read_last_line(l->said, why, sizeof why); /* ssh prints its error last, after any warnings */
        (void)err_set(err,
                      strstr(why, "Permission denied") != NULL || strstr(why, "verification failed") != NULL
                          ? RC_DENIED
                          : RC_UNREACHABLE,
                      "cannot connect to %s over SSH: %s", host,
                      why[0] != '\0' ? why : "see the ssh output above");
        err_hint(err, "test the login: ssh root@%s", host);
    }
    if (l->said >= 0) {
        (void)close(l->said);
    }
}

static bool has_terminal(void)
{
    int fd = open("/dev/tty", O_RDWR | O_CLOEXEC);

    if (fd >= 0) {
        (void)close(fd);
    }
    return fd >= 0;
}

void ssh_login(const char *const *hosts, unsigned n, struct err *error_per_host)
{
    struct login *l = calloc(n, sizeof *l);
    int64_t until = monotonic_ms() + LOGIN_MS;
    int rc;

    for (unsigned i = 0; i < n; i++) {
        if (l == NULL) {
            (void)err_set(&error_per_host[i], RC_NO_MEMORY, "out of memory");
        } else if (opened + n > HOSTS_MAX) {
            (void)err_set(&error_per_host[i], RC_REFUSED, "one command can open at most %d SSH connections",
                          HOSTS_MAX);
        } else if (!is_ssh_connection_open(hosts[i]) && make_socket_directory(&error_per_host[i]) &&
                   (rc = start_login(&l[i], hosts[i], false)) != 0) {
            (void)err_set(&error_per_host[i], RC_FAILED, "cannot run 'ssh': %s", strerror(rc));
        }
    }
    for (unsigned i = 0; l != NULL && i < n; i++) {
        if (l[i].pid > 0) {
            finish_login(&l[i], hosts[i], until, &error_per_host[i]);
        }
    }
    for (unsigned i = 0; l != NULL && i < n; i++) {
        if (error_per_host[i].rc == RC_DENIED && has_terminal() && start_login(&l[i], hosts[i], true) == 0) {
            finish_login(&l[i], hosts[i], monotonic_ms() + TYPING_MS, &error_per_host[i]);
        }
    }
    free(l);
}

const char *ssh_socket_directory(void)
{
    return folder;
}

void ssh_login_as_user(const struct worker *w, const char *host, struct err *err)
{
    AUTO_JSON struct json_object *answer = NULL;

    if (w == NULL) {
        ssh_login(&host, 1, err);
        return;
    }
    if (path[0] != '\0') { /* the user's clusterctl may have exited since, but its connection remains */
        return;
    }
    answer = worker_ask(w, "ssh", host, err);
    if (out_int(answer, "rc") != 0) {
        (void)err_set(err, (int)out_int(answer, "rc"), "%s", out_text(answer, "message"));
        err_hint(err, "%s", out_text(answer, "hint"));
    } else if (answer != NULL) {
        (void)snprintf(path, sizeof path, "-oControlPath=%.*s/%%C", (int)sizeof folder,
                       out_text(answer, "sockets"));
    }
}

void ssh_logout(void)
{
    while (opened > 0) {
        char *host = open_to[--opened];
        const char *argv[SSH_ARGS + 8];
        unsigned n = ssh_build_base_argv(host, argv);

        argv[n++] = "-Oexit";
        argv[n++] = "--";
        argv[n++] = host;
        argv[n] = NULL;
        (void)process_succeeds(
            &(struct process){.argv = argv, .stdio = {STDIN_FILENO, STDOUT_FILENO, PROCESS_NULL}});
        free(host);
    }
    if (path[0] != '\0') {
        (void)rmdir(folder);
        path[0] = '\0';
    }
}
