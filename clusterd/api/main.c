/*
 * main.c - clusterd-api, the HTTPS API. clusterd starts it (adapters/api_server.h) with one of two actions:
 *
 *     certificate   as root, writes the server's certificate, and exits
 *     serve         becomes the user clusterd-api, and serves until its standard input is closed
 *
 * So the process that reads the network never has a CA's key. docs/dev/api.md describes the parts.
 */
#include <fcntl.h>
#include <glib.h>
#include <grp.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>

#include "api/certificate.h"
#include "api/connections.h"
#include "api/http.h"
#include "api/log.h"
#include "common/api.h"
#include "common/cleanup.h"
#include "common/ipc.h"
#include "common/rc.h"

#define NICENESS              10
#define OOM_SCORE             "500" /* before any VM */
#define DESCRIPTORS           4096
#define CERTIFICATE_TIMEOUT_S 30

/* Its commands inherit all of this. */
static void yield_to_other_processes(void)
{
    AUTO_CLOSE int score = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
    [[maybe_unused]] ssize_t written = write(score, OOM_SCORE, strlen(OOM_SCORE));

    (void)setpriority(PRIO_PROCESS, 0, NICENESS);
    (void)setrlimit(RLIMIT_NOFILE, &(struct rlimit){DESCRIPTORS, DESCRIPTORS});
}

static int drop_privileges(const struct passwd *user, struct err *err)
{
    if (setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0}) != 0 || /* a core file would hold tokens */
        setgroups(0, NULL) != 0 || setgid(user->pw_gid) != 0 || setuid(user->pw_uid) != 0 ||
        prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) {
        return err_set(err, RC_DENIED, "cannot become the user " IPC_API_USER ": %s", g_strerror(errno));
    }
    (void)g_setenv("HOME", "/", TRUE);
    return 0;
}

static int serve(const struct passwd *user, struct err *err)
{
    int rc;

    yield_to_other_processes();
    (void)signal(SIGPIPE, SIG_IGN);
    rc = drop_privileges(user, err);
    rc = rc != 0 ? rc : http_start(err);
    if (rc != 0) {
        return rc;
    }
    api_log("listening on TCP port %d", API_PORT);
    while (poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, 1000) <= 0) {
        connections_close_overdue();
    }
    _exit(0); /* exit() would unload GnuTLS under the running threads */
}

static int run_action(const char *action, struct err *err)
{
    const struct passwd *user = getpwnam(IPC_API_USER);

    if (strcmp(action, "serve") != 0 && strcmp(action, "certificate") != 0) {
        return err_set(err, RC_USAGE,
                       "clusterd runs this program; to turn it on: clusterctl option set api=yes");
    }
    if (user == NULL || user->pw_uid == 0) {
        return err_set(err, RC_NOT_FOUND,
                       "the user " IPC_API_USER
                       " does not exist; run systemd-sysusers, and restart clusterd");
    }
    if (strcmp(action, "serve") == 0) {
        return serve(user, err);
    }
    (void)alarm(CERTIFICATE_TIMEOUT_S);
    return certificate_update(user->pw_gid, err);
}

int main(int argc, char **argv)
{
    struct err err = ERR_INIT;
    int rc = run_action(argc == 2 ? argv[1] : "", &err);

    if (rc != 0) {
        (void)fprintf(stderr, "%s\n", err.msg);
    }
    return rc_exit_status(rc);
}
