/* vm_console.c - `vm console`: opens a VM's serial console, on whichever node the VM runs. */
#include "cli.h"
#include "request/client.h"
#include "host/libvirt.h"
#include "output/output.h"
#include "request/query.h"

#include "domain/domain.h"
#include "domain/xml_read.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define MOVED_MS 10000 /* time for the cluster to record a migrated VM's new node */
#define POLL_MS  200

extern char **environ;

static int fetch_vm_with_xml(struct cli *c, struct json_object **vm)
{
    struct json_object *args = client_args("vm", c->arg[0], NULL);
    char what[128];

    put_bool(args, "xml", true);
    (void)snprintf(what, sizeof what, "open the console of VM '%.64s'", c->arg[0]);
    return query_get(c, "vm show", args, vm, what);
}

/* Whether the VM has a console or serial port of type pty, which virsh needs. */
static bool has_console(const char *xml)
{
    static const char *const names[] = {"console", "serial"};
    struct domain d;
    bool has = false;

    if (domain_load(xml, strlen(xml), "its definition", &d, NULL) != 0) {
        return true; /* the XML cannot be parsed here, so let virsh try and report any problem */
    }
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const xmlNode *devices = xml_child(xmlDocGetRootElement(d.tree), "devices", true);
        const xmlNode *n = xml_child(devices, names[i], true);
        xmlChar *type = n ? xmlGetNoNsProp(n, (const xmlChar *)"type") : NULL;

        has |= type != NULL && strcmp((const char *)type, "pty") == 0;
        xmlFree(type);
    }
    domain_fini(&d);
    return has;
}

static int check_console_can_be_opened(struct cli *c, struct json_object *vm)
{
    char hint[256];

    if (!isatty(STDIN_FILENO) || !isatty(STDOUT_FILENO)) {
        return cli_refuse(c, RC_REFUSED, "over SSH, allocate a terminal with ssh -t",
                          "cannot open the console of VM '%s': standard input or output is not a terminal",
                          c->arg[0]);
    }
    if (out_is_null(vm, "node")) {
        (void)snprintf(hint, sizeof hint, "start the VM first: clusterctl vm start %s", c->arg[0]);
        return cli_refuse(c, RC_REFUSED, hint, "cannot open the console of VM '%s': the VM is %s", c->arg[0],
                          out_text(vm, "state"));
    }
    if (!has_console(out_text(vm, "xml"))) {
        (void)snprintf(hint, sizeof hint,
                       "add <serial type='pty'/> to <devices> (clusterctl vm edit %s), then stop and start "
                       "the VM; the guest must use ttyS0",
                       c->arg[0]);
        return cli_refuse(c, RC_REFUSED, hint, "VM '%s' has no serial console", c->arg[0]);
    }
    return 0;
}

/* Runs `virsh console`, ignoring Ctrl-C, which belongs to the guest. Returns 0, or the code of the printed
 * error. */
static int run_virsh_console(struct cli *c, const char *uri, const char *uuid)
{
    const char *argv[] = {"virsh", "-q", "-c", uri, "console", uuid, cli_flag(c, "force") ? "--force" : NULL,
                          NULL};
    const struct sigaction ignore = {.sa_handler = SIG_IGN};
    struct sigaction old;
    int status = 0, rc;
    pid_t pid;

    rc = posix_spawnp(&pid, argv[0], NULL, NULL, (char **)(uintptr_t)argv, environ);
    if (rc != 0) {
        return cli_refuse(c, RC_FAILED, "install the package libvirt-clients on this host",
                          "cannot run virsh: %s", strerror(rc));
    }
    (void)sigaction(SIGINT, &ignore, &old);
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    (void)sigaction(SIGINT, &old, NULL);
    return WIFEXITED(status) && WEXITSTATUS(status) == 0 ? 0 : RC_FAILED; /* virsh printed the error */
}

/* After the console has closed, tells the user if the VM has stopped or has left `console_node`, where the
 * console was opened. */
static void report_if_vm_stopped_or_moved(struct cli *c, const char *console_node)
{
    struct json_object *vm = NULL;
    bool moves = true;

    for (int64_t until = client_now_ms() + MOVED_MS; moves && client_now_ms() < until;) {
        json_object_put(vm);
        if (fetch_vm_with_xml(c, &vm) != 0) {
            return;
        }
        moves = !out_is_null(vm, "operation") && strcmp(out_text(vm, "node"), console_node) == 0;
        client_pause(c, moves ? POLL_MS : 0);
    }
    if (out_is_null(vm, "node")) {
        cli_note(c, "VM %s is now %s", c->arg[0], out_text(vm, "state"));
    } else if (strcmp(out_text(vm, "node"), console_node) != 0) {
        cli_note(c, "VM %s now runs on %s; to reconnect: clusterctl vm console %s", c->arg[0],
                 out_text(vm, "node"), c->arg[0]);
    }
    json_object_put(vm);
}

static int run_vm_console_command(struct cli *c)
{
    AUTO_JSON struct json_object *vm = NULL, *libvirt = NULL;
    int rc = fetch_vm_with_xml(c, &vm);

    rc = rc != 0 ? rc : check_console_can_be_opened(c, vm);
    if (rc == 0) {
        rc = libvirt_find_uri(c, out_text(vm, "node"), &libvirt);
    }
    if (rc == 0) {
        cli_note(c, "opening the console of VM %s on %s; press Ctrl+] to exit", c->arg[0],
                 out_text(vm, "node"));
        rc = run_virsh_console(c, out_text(libvirt, "uri"), out_text(vm, "uuid"));
        (void)fprintf(stderr, "\n");
        report_if_vm_stopped_or_moved(c, out_text(vm, "node"));
    }
    return rc;
}

const struct cli_handler cmd_vm_console[] = {
    {"vm console", run_vm_console_command},
    {NULL, NULL},
};
