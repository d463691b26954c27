/* vm_screen.c - `vm screen`: serves a VM's screen to VNC viewers, on whichever node the VM runs. */
#include "cli.h"
#include "output/output.h"
#include "request/client.h"
#include "vm/console_stream.h"

#include "common/pump.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#define BACKLOG 8

static struct sockaddr_un listening_address; /* static for the signal handler */

/* Returns 0, or the code of the printed error. */
static int open_screen(struct cli *c, struct console_stream *s)
{
    struct err err = ERR_INIT;

    if (console_stream_open(c, CONSOLE_SCREEN, false, s, &err) != 0) {
        return cli_fail(c, &err, "cannot open the screen of VM '%s'", c->arg[0]);
    }
    return 0;
}

static void carry_screen(int in, int out, const struct console_stream *s)
{
    (void)signal(SIGPIPE, SIG_IGN);
    (void)pump_run(&(struct pump_end){.in = in, .out = out}, &(struct pump_end){.in = s->fd, .out = s->fd});
}

/* ---- the viewers' socket ---- */

static void remove_socket_and_exit(int signal_number)
{
    (void)signal_number;
    (void)unlink(listening_address.sun_path);
    _exit(0);
}

static void handle_exit_signals(void (*handler)(int))
{
    (void)signal(SIGINT, handler);
    (void)signal(SIGTERM, handler);
    (void)signal(SIGHUP, handler);
}

/* Returns false if the path is too long. */
static bool choose_socket_path(const struct cli *c, struct sockaddr_un *a)
{
    uint32_t random = (uint32_t)getpid();
    int len;

    a->sun_family = AF_UNIX;
    if (cli_value(c, "socket") != NULL) {
        len = snprintf(a->sun_path, sizeof a->sun_path, "%s", cli_value(c, "socket"));
    } else {
        (void)!getrandom(&random, sizeof random, 0);
        len = snprintf(a->sun_path, sizeof a->sun_path, "/tmp/%s-%08x.vnc", c->arg[0], random);
    }
    return len > 0 && (size_t)len < sizeof a->sun_path;
}

/* Under sudo, the viewer or the SSH server connects as the user who ran sudo. */
static uid_t viewer_uid(void)
{
    const char *sudo_uid = getenv("SUDO_UID");

    return geteuid() == 0 && sudo_uid != NULL ? (uid_t)strtoul(sudo_uid, NULL, 10) : geteuid();
}

/* Only viewer_uid() and root can connect. Returns 0, or the code of the printed error. */
static int listen_for_viewers(struct cli *c, int fd)
{
    const char *path = listening_address.sun_path;
    bool is_bound;
    mode_t mask;

    if (!choose_socket_path(c, &listening_address)) {
        return cli_refuse(c, RC_USAGE, NULL, "the path of a socket must have 1 to %zu bytes",
                          sizeof listening_address.sun_path - 1);
    }
    mask = umask(0177);
    is_bound = bind(fd, (const struct sockaddr *)&listening_address, sizeof listening_address) == 0;
    (void)umask(mask);
    if (!is_bound) {
        return cli_refuse(c, RC_FAILED,
                          "choose a path that does not exist yet, in a directory that you can write",
                          "cannot create the socket '%s': %s", path, strerror(errno));
    }
    handle_exit_signals(remove_socket_and_exit);
    if (lchown(path, viewer_uid(), (gid_t)-1) != 0 || listen(fd, BACKLOG) != 0) {
        int error = errno;

        (void)unlink(path);
        return cli_refuse(c, RC_FAILED, NULL, "cannot listen on '%s': %s", path, strerror(error));
    }
    return 0;
}

static void print_instructions(const struct cli *c, const char *path)
{
    AUTO_JSON struct json_object *document = client_args("socket", path, NULL);
    char host[256] = "";

    (void)gethostname(host, sizeof host - 1);
    if (!output_document(c, document, NULL)) {
        printf("%s: serving the screen on %s; press Ctrl+C to stop\n"
               "to view it on this host: vncviewer %s\n"
               "to view it on your workstation, run there:\n"
               "  ssh -N -o StreamLocalBindUnlink=yes -L ~/%s.vnc:%s %s &\n"
               "  vncviewer ~/%s.vnc\n",
               c->arg[0], path, path, c->arg[0], path, host, c->arg[0]);
    }
    (void)fflush(stdout);
}

/* Each viewer has its own connection to the VM, and a child process that carries it. */
static void serve_viewer(struct cli *c, int listener, int viewer)
{
    struct console_stream s;
    pid_t parent = getpid(), child;

    if (open_screen(c, &s) != 0) {
        (void)fflush(stdout);
        return;
    }
    child = fork();
    if (child == 0) {
        handle_exit_signals(SIG_DFL);
        (void)close(listener);
        if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent) {
            carry_screen(viewer, viewer, &s);
        }
        _exit(0);
    }
    if (child < 0) {
        cli_note(c, "cannot serve a viewer: %s", strerror(errno));
    }
    (void)close(s.fd);
}

/* Returns only after an error. */
static int serve_viewers(struct cli *c)
{
    AUTO_CLOSE int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int rc = listen_for_viewers(c, listener), viewer;

    if (rc != 0) {
        return rc;
    }
    (void)signal(SIGCHLD, SIG_IGN);
    print_instructions(c, listening_address.sun_path);
    while ((viewer = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK)) >= 0) {
        serve_viewer(c, listener, viewer);
        (void)close(viewer);
    }
    rc = cli_refuse(c, RC_FAILED, NULL, "cannot accept a viewer: %s", strerror(errno));
    (void)unlink(listening_address.sun_path);
    return rc;
}

static int run_vm_screen_command(struct cli *c)
{
    struct console_stream s;
    int rc;

    if (cli_flag(c, "stdio") && cli_value(c, "socket") != NULL) {
        return cli_refuse(c, RC_USAGE, NULL, "--stdio and --socket cannot be used together");
    }
    rc = open_screen(c, &s); /* without --stdio, this only reports problems before a viewer is started */
    if (rc != 0) {
        return rc;
    }
    if (cli_flag(c, "stdio")) {
        carry_screen(STDIN_FILENO, STDOUT_FILENO, &s);
    }
    (void)close(s.fd);
    return cli_flag(c, "stdio") ? 0 : serve_viewers(c);
}

const struct cli_handler cmd_vm_screen[] = {
    {"vm screen", run_vm_screen_command},
    {NULL, NULL},
};
