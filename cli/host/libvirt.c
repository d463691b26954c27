#include "libvirt.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/file_io.h"
#include "common/process.h"
#include "request/client.h"
#include "common/buf.h"
#include "output/output.h"
#include "request/query.h"
#include "read_file.h"
#include "common/units.h"

#define DEADLINE_MS "15000" /* SSH to a slow host takes several seconds */
/* Time limit for the agent to connect to a node's libvirt, trying TLS and then SSH. */
#define REACH_MS        "30000"
#define URI_MAX         1024
#define DISCARD_MS      "60000"
#define KEPT_MAX        65536
#define REASON          "ocf-exit-reason:"
#define TEXT_MAX        4096
#define NO_SUCH_VM      5 /* the agent's exit status OCF_ERR_INSTALLED */
#define EXIT_CONFIGURED 6 /* the agent's exit status OCF_ERR_CONFIGURED */

/* Extracts the last "ocf-exit-reason:" from the agent's standard error. */
static void read_ocf_exit_reason(int fd, char out[TEXT_MAX])
{
    char text[TEXT_MAX];
    ssize_t n = pread(fd, text, sizeof text - 1, 0);
    char *at, *next = text;

    (void)snprintf(out, TEXT_MAX, "clusterd's VM resource agent failed without an error message");
    text[n > 0 ? n : 0] = '\0';
    while ((at = strstr(next, REASON)) != NULL) {
        next = at + strlen(REASON);
        (void)snprintf(out, TEXT_MAX, "%.*s", (int)strcspn(next, "\n"), next);
    }
}

/* Starts the agent, which takes its parameters from the environment. *stdout_pipe receives a pipe with its
 * standard output; its standard error goes to `stderr_fd`. Returns 0 or errno. */
static int spawn_agent(const char *path, const char *action, bool new_session, int stderr_fd,
                       int *stdout_pipe, pid_t *pid)
{
    const char *const argv[] = {path, action, NULL};
    int fds[2], rc;

    if (pipe2(fds, O_CLOEXEC) != 0) {
        return errno;
    }
    rc = process_start(&(struct process){.argv = argv,
                                         .stdio = {STDIN_FILENO, fds[1], stderr_fd},
                                         .new_session = new_session},
                       pid);
    (void)close(fds[1]);
    *stdout_pipe = fds[0];
    return rc;
}

static int spawn_agent_in_same_session(const char *path, const char *action, int stderr_fd, int *stdout_pipe,
                                       pid_t *pid)
{
    return spawn_agent(path, action, false, stderr_fd, stdout_pipe, pid);
}

static int report_domain_xml_read_failure(struct cli *c, int wait_status, const char *node, const char *vm,
                                          const char *why)
{
    int code = WIFEXITED(wait_status) ? WEXITSTATUS(wait_status) : 1;

    return cli_refuse(c,
                      code == NO_SUCH_VM        ? RC_NOT_FOUND
                      : code == EXIT_CONFIGURED ? RC_REFUSED
                                                : RC_UNREACHABLE,
                      code == NO_SUCH_VM || code == EXIT_CONFIGURED
                          ? NULL
                          : "run the command on that node, or check migration_uri in clusterd.conf; "
                            "clusterctl also uses that URI to reach libvirt on other nodes",
                      "cannot read VM '%s' from node '%s': %s", vm, node, why);
}

/* Checks the exit status and output of the agent's action `dump`, which prints a VM's domain XML. Returns
 * 0, or the code of the printed error. */
static int check_domain_xml_from_agent(struct cli *c, int wait_status, const char *xml, size_t len,
                                       const char *node, const char *vm, size_t max_xml_len, int stderr_fd)
{
    char why[TEXT_MAX];

    if (xml != NULL && len > max_xml_len) {
        return cli_refuse(c, RC_BAD_INPUT, NULL, "the domain XML of VM '%s' is larger than the limit of %s",
                          vm, size_text(max_xml_len).text);
    }
    if (xml == NULL || wait_status != 0) {
        read_ocf_exit_reason(stderr_fd, why);
        return report_domain_xml_read_failure(c, wait_status, node, vm, out_clean(why));
    }
    return 0;
}

static int dump_domain_xml_via_agent(struct cli *c, struct json_object *uri_and_agent, const char *node,
                                     const char *vm, size_t max_xml_len, char **xml, size_t *len)
{
    int err = memfd_create("reason", MFD_CLOEXEC), out = -1, status = 0, rc;
    pid_t pid = 0;

    if (err < 0 || setenv("OCF_RESKEY_hypervisor", out_text(uri_and_agent, "uri"), 1) != 0 ||
        setenv("OCF_RESKEY_domain", vm, 1) != 0 ||
        setenv("OCF_RESKEY_CRM_meta_timeout", DEADLINE_MS, 1) != 0) {
        rc = errno;
    } else {
        rc = spawn_agent_in_same_session(out_text(uri_and_agent, "agent"), "dump", err, &out, &pid);
    }
    if (rc != 0) {
        rc = cli_refuse(c, RC_FAILED, NULL, "cannot run '%s': %s", out_text(uri_and_agent, "agent"),
                        strerror(rc));
    } else {
        *xml = read_all(out, max_xml_len, len);
        (void)close(out); /* stops an agent whose output exceeds the limit */
        out = -1;
        (void)waitpid(pid, &status, 0);
        rc = check_domain_xml_from_agent(c, status, *xml, *len, node, vm, max_xml_len, err);
    }
    if (out >= 0) {
        (void)close(out);
    }
    if (err >= 0) {
        (void)close(err);
    }
    return rc;
}

bool libvirt_is_uri(const char *node_or_uri)
{
    return strstr(node_or_uri, "://") != NULL;
}

/* Has the agent find a URI that reaches the node's libvirt, and stores it as "uri" in `uri_and_agent`. The
 * agent tries URIs built from the node's addresses, and the "uri" already in `uri_and_agent`. */
static int choose_reachable_libvirt_uri(struct cli *c, struct json_object *uri_and_agent, const char *node)
{
    int err = memfd_create("reason", MFD_CLOEXEC), out = -1, status = -1;
    char *uri = NULL, why[TEXT_MAX] = "cannot run clusterd's VM resource agent";
    pid_t pid = 0;
    size_t len = 0;

    if (err >= 0 && setenv("OCF_RESKEY_hypervisor", out_text(uri_and_agent, "uri"), 1) == 0 &&
        setenv("OCF_RESKEY_node_addresses", out_text(uri_and_agent, "addresses"), 1) == 0 &&
        setenv("OCF_RESKEY_CRM_meta_timeout", REACH_MS, 1) == 0 &&
        spawn_agent_in_same_session(out_text(uri_and_agent, "agent"), "reach", err, &out, &pid) == 0) {
        uri = read_all(out, URI_MAX, &len);
        (void)waitpid(pid, &status, 0);
        read_ocf_exit_reason(err, why);
    }
    if (status == 0 && uri != NULL) {
        uri[strcspn(uri, "\n")] = '\0';
        put_text(uri_and_agent, "uri", uri);
    }
    free(uri);
    if (out >= 0) {
        (void)close(out);
    }
    if (err >= 0) {
        (void)close(err);
    }
    return status == 0 ? 0
                       : cli_refuse(c, RC_UNREACHABLE, "run the command on that node instead",
                                    "cannot connect to libvirt on node '%s': %s", node, out_clean(why));
}

int libvirt_find_uri(struct cli *c, const char *node, struct json_object **uri_and_agent)
{
    int rc = query_get(c, "node libvirt", client_args("node", node, NULL), uri_and_agent,
                       "look up the node's libvirt URI");

    if (rc == 0 && json_object_object_get(*uri_and_agent, "addresses") != NULL) {
        rc = choose_reachable_libvirt_uri(c, *uri_and_agent, node);
    }
    return rc;
}

int libvirt_dump_domain_xml(struct cli *c, const char *node_or_uri, const char *vm, size_t max_xml_len,
                            char **xml, size_t *len)
{
    bool uri = libvirt_is_uri(node_or_uri);
    AUTO_JSON struct json_object *how = NULL;
    int rc = libvirt_find_uri(c, uri ? NULL : node_or_uri, &how);

    if (rc == 0 && uri) {
        put_text(how, "uri", node_or_uri);
    }
    *xml = NULL;
    *len = 0;
    rc = rc != 0 ? rc : dump_domain_xml_via_agent(c, how, node_or_uri, vm, max_xml_len, xml, len);
    if (rc != 0) {
        free(*xml);
        *xml = NULL;
    }
    return rc;
}

/* Parses the output of the agent's action `discard`, which deletes an imported VM's old disks. Returns a
 * line for each disk that was not deleted, and copies the libvirt host's UUID to `host_uuid`. */
static char *parse_disk_deletion_output(char *text, char host_uuid[40])
{
    size_t size = strlen(text) + 1, len = 0;
    char *rest = NULL, *kept = calloc(1, size);

    for (char *line = strtok_r(text, "\n", &rest); line != NULL && kept != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        if (strncmp(line, "kept: ", 6) == 0) {
            len += (size_t)snprintf(kept + len, size - len, "%s\n", line + 6);
        } else if (strncmp(line, "host: ", 6) == 0) {
            (void)snprintf(host_uuid, 40, "%s", line + 6);
        }
    }
    return kept;
}

static bool set_agent_env_for_disk_deletion(const char *uri, const char *vm_uuid, const char *disk_paths,
                                            const char *host_uuid)
{
    return setenv("OCF_RESKEY_remote_uri", uri, 1) == 0 && setenv("OCF_RESKEY_uuid", vm_uuid, 1) == 0 &&
           setenv("OCF_RESKEY_old_disks", disk_paths, 1) == 0 &&
           setenv("OCF_RESKEY_remote_host", host_uuid, 1) == 0 &&
           setenv("OCF_RESKEY_CRM_meta_timeout", DISCARD_MS, 1) == 0;
}

bool libvirt_delete_old_disks(struct cli *c, const char *uri, const char *vm_uuid, const char *disk_paths,
                              char host_uuid[40], char **kept_disks_or_error)
{
    int err = memfd_create("reason", MFD_CLOEXEC), out = -1, status = -1;
    AUTO_JSON struct json_object *how = NULL;
    struct err e = ERR_INIT;
    char why[TEXT_MAX] = "cannot run clusterd's VM resource agent", *text = NULL;
    pid_t pid = 0;
    size_t len = 0;

    if (err >= 0 && client_call(c, "node libvirt", client_args("node", NULL, NULL), &how, &e) == 0 &&
        set_agent_env_for_disk_deletion(uri, vm_uuid, disk_paths, host_uuid) &&
        spawn_agent_in_same_session(out_text(how, "agent"), "discard", err, &out, &pid) == 0) {
        text = read_all(out, KEPT_MAX, &len);
        (void)waitpid(pid, &status, 0);
        read_ocf_exit_reason(err, why);
    }
    *kept_disks_or_error =
        status == 0 && text != NULL ? parse_disk_deletion_output(text, host_uuid) : strdup(why);
    free(text);
    if (out >= 0) {
        (void)close(out);
    }
    if (err >= 0) {
        (void)close(err);
    }
    return status == 0;
}

/* Passes a text to the agent: puts it in a memfd, and sets the environment variable to that file's path.
 * Returns the descriptor, or -1. */
static int pass_text_as_file(const char *env_variable, const char *text)
{
    int fd = memfd_create(env_variable, 0);
    char path[40];

    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    if (fd >= 0 && (!file_write_all(fd, text, strlen(text)) || setenv(env_variable, path, 1) != 0)) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

static bool set_agent_env_for_image_check(const char *mode, bool require_same_mtime)
{
    return setenv("OCF_RESKEY_image_check", mode, 1) == 0 &&
           setenv("OCF_RESKEY_images_sealed", require_same_mtime ? "1" : "0", 1) == 0 &&
           setenv("OCF_RESKEY_CRM_meta_timeout", DEADLINE_MS, 1) == 0;
}

char *libvirt_check_images(struct cli *c, const char *mode, const char *xml, const char *recorded_image_list,
                           bool require_same_mtime)
{
    int fd[] = {
        memfd_create("reason", MFD_CLOEXEC), pass_text_as_file("OCF_RESKEY_config", xml),
        pass_text_as_file("OCF_RESKEY_images", recorded_image_list != NULL ? recorded_image_list : ""), -1};
    AUTO_JSON struct json_object *how = NULL;
    struct err e = ERR_INIT;
    char *text = NULL;
    int status = -1;
    pid_t pid = 0;
    size_t len = 0;
    bool prepared = fd[0] >= 0 && fd[1] >= 0 && fd[2] >= 0;

    if (prepared && client_call(c, "node libvirt", client_args("node", NULL, NULL), &how, &e) == 0 &&
        set_agent_env_for_image_check(mode, require_same_mtime) &&
        spawn_agent_in_same_session(out_text(how, "agent"), "images", fd[0], &fd[3], &pid) == 0) {
        text = read_all(fd[3], KEPT_MAX, &len);
        (void)close(fd[3]); /* stops an agent whose output exceeds the limit */
        fd[3] = -1;
        (void)waitpid(pid, &status, 0);
    }
    for (size_t i = 0; i < sizeof fd / sizeof *fd; i++) {
        if (fd[i] >= 0) {
            (void)close(fd[i]);
        }
    }
    (void)unsetenv("OCF_RESKEY_config");
    (void)unsetenv("OCF_RESKEY_images");
    if (status != 0) {
        free(text);
        return NULL;
    }
    return text;
}

/* Prints the copy's progress in steps of 10 % until the agent exits. Closes `fd`. */
static void print_copy_progress(struct cli *c, int fd)
{
    FILE *in = fdopen(fd, "r");
    char *line = NULL;
    size_t size = 0;
    int shown = 0;

    while (in != NULL && getline(&line, &size, in) > 0) {
        int percent = strncmp(line, "progress: 0.", 12) == 0 ? (int)strtol(line + 12, NULL, 10) : 0;

        if (percent / 10 > shown / 10) {
            cli_note(c, "%s: %d %% copied", c->arg[0], percent);
            shown = percent;
        }
    }
    free(line);
    (void)(in != NULL ? fclose(in) : close(fd));
}

static int pass_lines_as_file(const char *env_variable, struct json_object *lines)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;

    for (size_t i = 0; i < out_length(lines); i++) {
        buf_raw(&b, text_at(lines, i), strlen(text_at(lines, i)));
        buf_raw(&b, "\n", 1);
    }
    buf_u8(&b, 0);
    return b.failed ? -1 : pass_text_as_file(env_variable, (const char *)b.data);
}

static bool set_agent_env_for_disk_move(const char *uri, int64_t max_bytes_per_s)
{
    return setenv("OCF_RESKEY_hypervisor", uri, 1) == 0 &&
           setenv("OCF_RESKEY_limit", cli_format("%" PRId64, max_bytes_per_s).text, 1) == 0 &&
           unsetenv("OCF_RESKEY_CRM_meta_timeout") == 0;
}

int libvirt_move_disks_of_unmanaged_vm(struct cli *c, const char *xml, struct json_object *old_and_new_paths,
                                       int64_t max_bytes_per_s)
{
    AUTO_CLOSE int err = memfd_create("reason", MFD_CLOEXEC),
                   config = pass_text_as_file("OCF_RESKEY_config", xml),
                   list = pass_lines_as_file("OCF_RESKEY_paths", old_and_new_paths);
    AUTO_JSON struct json_object *how = NULL;
    char why[TEXT_MAX] = "cannot run clusterd's VM resource agent";
    int rc = libvirt_find_uri(c, NULL, &how), out = -1, status = -1;
    pid_t pid = 0;
    bool prepared = rc == 0 && err >= 0 && config >= 0 && list >= 0;

    if (prepared && set_agent_env_for_disk_move(out_text(how, "uri"), max_bytes_per_s) &&
        spawn_agent_in_same_session(out_text(how, "agent"), "relocate", err, &out, &pid) == 0) {
        print_copy_progress(c, out);
        (void)waitpid(pid, &status, 0);
        read_ocf_exit_reason(err, why);
    }
    (void)unsetenv("OCF_RESKEY_config");
    (void)unsetenv("OCF_RESKEY_paths");
    return rc != 0 || status == 0
               ? rc
               : cli_refuse(c, RC_FAILED,
                            "the VM was not added, and libvirt still manages it; after fixing the cause, "
                            "repeat the command",
                            "cannot move the disks of VM '%s': %s", c->arg[0], out_clean(why));
}

/* ---- agent actions that print a JSON report ---- */

static const int cancel_signals[] = {SIGINT, SIGTERM, SIGHUP};
#define CANCEL_SIGNALS (sizeof cancel_signals / sizeof *cancel_signals)

static volatile sig_atomic_t running_agent;

static void cancel_agent(int sig)
{
    (void)sig;
    (void)kill((pid_t)running_agent, SIGTERM);
}

static bool set_or_unset_agent_environment(struct json_object *params, bool set)
{
    bool done = true;

    JSON_EACH(params, it)
    {
        struct cli_text name = cli_format("OCF_RESKEY_%s", json_object_iter_peek_name(&it));

        done &= (set ? setenv(name.text, json_object_get_string(json_object_iter_peek_value(&it)), 1)
                     : unsetenv(name.text)) == 0;
    }
    return done;
}

/* Starts the agent in its own process session (setsid). Otherwise Ctrl-C would also kill the agent's ssh
 * processes, which it still needs in order to undo its work. */
static int start_agent_in_new_session(const struct libvirt_run *run, int stderr_fd, int *stdout_pipe,
                                      pid_t *pid)
{
    AUTO_CLOSE int config = run->config != NULL ? pass_text_as_file("OCF_RESKEY_config", run->config) : -1;
    int rc;

    if (stderr_fd < 0 || (run->config != NULL && config < 0) ||
        !set_or_unset_agent_environment(run->params, true) || unsetenv("OCF_RESKEY_CRM_meta_timeout") != 0) {
        rc = errno;
    } else {
        rc = spawn_agent(run->agent, run->action, true, stderr_fd, stdout_pipe, pid);
    }
    (void)set_or_unset_agent_environment(run->params, false);
    (void)unsetenv("OCF_RESKEY_config");
    return rc;
}

static struct json_object *read_agent_json_report(const struct libvirt_run *run, int *fd)
{
    AUTO_FCLOSE FILE *in = fdopen(*fd, "r");
    AUTO_FREE char *line = NULL;
    struct json_object *report = NULL;
    size_t size = 0;

    *fd = in != NULL ? -1 : *fd;
    while (in != NULL && getline(&line, &size, in) > 0) {
        if (report == NULL && strncmp(line, "report: ", 8) == 0) {
            report = json_tokener_parse(line + 8);
        } else if (run->line != NULL) {
            run->line(run->arg, line);
        }
    }
    return report; /* NOLINT(clang-analyzer-unix.Malloc): `line` is freed automatically */
}

struct json_object *libvirt_run_agent_for_report(const struct libvirt_run *run, struct err *err)
{
    const struct sigaction cancel = {.sa_handler = cancel_agent, .sa_flags = SA_RESTART};
    struct sigaction old[CANCEL_SIGNALS];
    AUTO_CLOSE int reason = memfd_create("reason", MFD_CLOEXEC), out = -1;
    struct json_object *report;
    char why[TEXT_MAX];
    pid_t pid = 0;
    int status = -1, rc = start_agent_in_new_session(run, reason, &out, &pid);

    if (rc != 0) {
        (void)err_set(err, RC_NOT_FOUND, "cannot run '%s': %s", run->agent, strerror(rc));
        return NULL;
    }
    running_agent = pid;
    for (size_t i = 0; i < CANCEL_SIGNALS && run->line != NULL; i++) {
        (void)sigaction(cancel_signals[i], &cancel, &old[i]);
    }
    report = read_agent_json_report(run, &out);
    for (size_t i = 0; i < CANCEL_SIGNALS && run->line != NULL; i++) {
        (void)sigaction(cancel_signals[i], &old[i], NULL);
    }
    (void)waitpid(pid, &status, 0);
    if (status != 0 || report == NULL) {
        read_ocf_exit_reason(reason, why);
        (void)err_set(err, RC_FAILED, "%s", why);
    }
    return report;
}
