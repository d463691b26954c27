/* vm_console.c - `vm console`: opens a VM's serial console, on whichever node the VM runs. */
#include "cli.h"
#include "common/process.h"
#include "request/client.h"
#include "host/libvirt.h"
#include "output/output.h"
#include "request/query.h"
#include "vm/console_stream.h"

#include "common/pump.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#define EXIT_KEY '\x1d' /* Ctrl+] */

static void announce(const struct cli *c, const char *node)
{
    cli_note(c, "opening the console of VM %s on %s; press Ctrl+] to exit", c->arg[0], node);
}

static int fail_to_open(struct cli *c, const struct err *err)
{
    return cli_fail(c, err, "cannot open the console of VM '%s'", c->arg[0]);
}

/* ---- the terminal ---- */

static struct termios saved_terminal;

static void restore_terminal_and_exit(int signal_number)
{
    (void)tcsetattr(STDIN_FILENO, TCSANOW, &saved_terminal);
    (void)signal(signal_number, SIG_DFL);
    (void)raise(signal_number);
}

/* Passes all keys to the guest, including Ctrl+C. Returns false if the terminal is unchanged. */
static bool make_terminal_raw(void)
{
    struct termios raw;

    if (tcgetattr(STDIN_FILENO, &saved_terminal) != 0) {
        return false;
    }
    (void)signal(SIGTERM, restore_terminal_and_exit);
    (void)signal(SIGINT, restore_terminal_and_exit);
    (void)signal(SIGHUP, restore_terminal_and_exit);
    raw = saved_terminal;
    cfmakeraw(&raw);
    return tcsetattr(STDIN_FILENO, TCSANOW, &raw) == 0;
}

/* Reads the keys before EXIT_KEY, and then reports the end of the input. end->ctx records that key. */
static ssize_t read_keys(const struct pump_end *end, void *data, size_t size)
{
    bool *exiting = end->ctx;
    ssize_t n = *exiting ? 0 : read(end->in, data, size);
    const char *key = n > 0 ? memchr(data, EXIT_KEY, (size_t)n) : NULL;

    *exiting = *exiting || key != NULL;
    return key != NULL ? key - (const char *)data : n;
}

static bool has_read_exit_key(const struct pump_end *end)
{
    return *(const bool *)end->ctx;
}

/* ---- through clusterd ---- */

/* How a session ended. Printed once the terminal is restored. */
struct ending {
    struct err err;
    struct cli_text note;
};

/* After the VM's side has closed, reconnects if the VM has moved. Returns false if the session is over. */
static bool follow_vm(struct cli *c, struct console_stream *s, struct ending *end)
{
    AUTO_JSON struct json_object *vm = console_stream_wait_for_vm(c, s->node);

    if (vm != NULL && out_is_null(vm, "node")) {
        end->note = cli_format("VM %s is now %s", c->arg[0], out_text(vm, "state"));
        return false;
    }
    if (vm == NULL || strcmp(out_text(vm, "node"), s->node) == 0) {
        end->note =
            cli_format("the console of VM %s was closed by the guest's shutdown, by another session, or "
                       "by a restart of clusterd or libvirt",
                       c->arg[0]);
        return false;
    }
    if (console_stream_open(c, CONSOLE_SERIAL, false, s, &end->err) != 0) {
        return false;
    }
    if (!cli_flag(c, "stdio")) {
        cli_note(c, "\r\nVM %s now runs on %s; reconnected\r", c->arg[0], s->node);
    }
    return true;
}

/* Takes ownership of s->fd. */
static int run_session(struct cli *c, struct console_stream *s)
{
    bool is_raw = !cli_flag(c, "stdio") && make_terminal_raw(), exiting = false, has_user_left;
    const struct pump_end user = {.in = STDIN_FILENO,
                                  .out = STDOUT_FILENO,
                                  .read = cli_flag(c, "stdio") ? NULL : read_keys,
                                  .has_input = has_read_exit_key,
                                  .ctx = &exiting};
    struct ending end = {.err = ERR_INIT};

    (void)signal(SIGPIPE, SIG_IGN);
    do {
        has_user_left = pump_run(&user, &(struct pump_end){.in = s->fd, .out = s->fd}) == &user;
        (void)close(s->fd);
    } while (!has_user_left && follow_vm(c, s, &end));
    if (is_raw) {
        (void)tcsetattr(STDIN_FILENO, TCSANOW, &saved_terminal);
        (void)fprintf(stderr, "\n");
    }
    if (end.note.text[0] != '\0') {
        cli_note(c, "%s", end.note.text);
    }
    return end.err.rc != 0 ? fail_to_open(c, &end.err) : 0;
}

/* ---- through virsh, where the daemons cannot carry the console ---- */

/* Runs `virsh console`, ignoring Ctrl-C, which belongs to the guest. Returns 0, or the code of the printed
 * error. */
static int run_virsh_console(struct cli *c, const char *uri, const char *uuid)
{
    const char *argv[] = {"virsh", "-q", "-c", uri, "console", uuid, cli_flag(c, "force") ? "--force" : NULL,
                          NULL};
    int status, rc = process_run_on_terminal(argv, &status);

    if (rc != 0) {
        return cli_refuse(c, RC_FAILED, "install the package libvirt-clients on this host",
                          "cannot run virsh: %s", strerror(rc));
    }
    return status == 0 ? 0 : RC_FAILED; /* virsh printed the error */
}

/* After virsh has exited, tells the user if the VM has stopped or has left `console_node`. */
static void report_if_vm_stopped_or_moved(struct cli *c, const char *console_node)
{
    AUTO_JSON struct json_object *vm = console_stream_wait_for_vm(c, console_node);

    if (vm != NULL && out_is_null(vm, "node")) {
        cli_note(c, "VM %s is now %s", c->arg[0], out_text(vm, "state"));
    } else if (vm != NULL && strcmp(out_text(vm, "node"), console_node) != 0) {
        cli_note(c, "VM %s now runs on %s; to reconnect: clusterctl vm console %s", c->arg[0],
                 out_text(vm, "node"), c->arg[0]);
    }
}

static int run_session_in_virsh(struct cli *c, struct json_object *vm)
{
    AUTO_JSON struct json_object *libvirt = NULL;
    int rc = libvirt_find_uri(c, out_text(vm, "node"), &libvirt);

    if (rc != 0) {
        return rc;
    }
    announce(c, out_text(vm, "node"));
    rc = run_virsh_console(c, out_text(libvirt, "uri"), out_text(vm, "uuid"));
    (void)fprintf(stderr, "\n");
    report_if_vm_stopped_or_moved(c, out_text(vm, "node"));
    return rc;
}

static bool can_use_virsh_after(const struct cli *c, struct json_object *vm, int rc)
{
    return rc == RC_UNREACHABLE && geteuid() == 0 && !cli_flag(c, "stdio") && !out_is_null(vm, "node");
}

static int run_vm_console_command(struct cli *c)
{
    AUTO_JSON struct json_object *vm = NULL;
    struct console_stream stream;
    struct err err = ERR_INIT;
    int rc = query_get(c, "vm show", client_args("vm", c->arg[0], NULL), &vm,
                       cli_format("open the console of VM '%.64s'", c->arg[0]).text);

    if (rc != 0) {
        return rc;
    }
    if (!cli_flag(c, "stdio") && (!isatty(STDIN_FILENO) || !isatty(STDOUT_FILENO))) {
        return cli_refuse(c, RC_REFUSED, "over SSH, allocate a terminal with ssh -t",
                          "cannot open the console of VM '%s': standard input or output is not a terminal",
                          c->arg[0]);
    }
    rc = console_stream_open(c, CONSOLE_SERIAL, cli_flag(c, "force"), &stream, &err);
    if (can_use_virsh_after(c, vm, rc)) {
        cli_note(c, "note: %s; using virsh instead", err.msg);
        return run_session_in_virsh(c, vm);
    }
    if (rc != 0) {
        return fail_to_open(c, &err);
    }
    if (!cli_flag(c, "stdio")) {
        announce(c, stream.node);
    }
    return run_session(c, &stream);
}

const struct cli_handler cmd_vm_console[] = {
    {"vm console", run_vm_console_command},
    {NULL, NULL},
};
