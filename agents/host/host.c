/* host.c - main() of the program `host`: reads a request, runs one action and prints the answer. */
#include "host/host.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/file_io.h"
#include "common/helper_reply.h"
#include "common/json.h"
#include "common/rc.h"
#include "host/creation.h"
#include "host/drill.h"
#include "host/guest_luns.h"
#include "host/luns.h"
#include "host/paths.h"
#include "host/storage.h"
#include "host/update.h"
#include "host/vlan.h"

#define REQUEST_MAX  (1024 * 1024)
#define LOCK_FILE    "/run/clusterd-host.lock"
#define LOCK_WAIT_S  30
#define LOCK_TRIES_S 10 /* per second */

/* The actions, and the lock that each takes on LOCK_FILE. `configure` locks exclusively for two reasons.
 * It keeps running on a host after `cluster setup` was interrupted, so a repeated setup must wait for it.
 * And it must not start corosync while `probe` listens on corosync's port, because corosync would then run
 * without any link. */
static const struct action {
    const char *name;
    int (*run)(struct json_object *request, struct json_object *result, struct err *err);
    short lock; /* F_UNLCK for no lock */
} actions[] = {
    {"inspect", inspect_requested_topics, F_RDLCK},
    {"probe", probe_network_to_peers, F_RDLCK},
    {"configure", configure_host_as_cluster_node, F_WRLCK},
    {"link", link_run_step, F_WRLCK},
    {"issue", issue_credentials, F_UNLCK},
    {"fence-agents", list_or_describe_fence_agents, F_UNLCK},
    {"ocf-agents", list_or_describe_ocf_agents, F_UNLCK},
    {"site-key", make_site_pairing_credentials, F_UNLCK},
    {"life", find_node_activity_on_volumes, F_UNLCK},
    {"packages", update_list_planned_packages, F_UNLCK},
    {"check-domain", check_domain, F_UNLCK},
    {"check-vlan", vlan_check_request, F_UNLCK},
    {"snapshots", list_vm_snapshots, F_UNLCK},
    {"creation", creation_exchange, F_UNLCK},
    {"report", report_collect_part, F_UNLCK},
    {"report-archive", report_write_archive, F_UNLCK},
};

/* The actions without a JSON request. They return the exit status. */
static const struct {
    const char *name;
    int (*run)(void);
} tasks[] = {
    {"renew", renew_host_cert_at_startup},
    {"certificates", run_periodic_certificate_maintenance},
    {"storage", storage_run_check},
    {"luns", luns_run_check},
    {"size", print_vm_size},
    {"vlans", vlan_apply_all},
    {"check-paths", paths_check},
    {"repair-paths", paths_repair},
    {"guest-luns", guest_luns_update},
    {"guest-luns-initramfs", guest_luns_rebuild_initramfs},
    {"create", creation_run_job},
    {"power-off", power_off_this_host},
    {"stop-vms", local_stop_vms},
    {"shut-down", local_stop_vms_and_host},
    {"rescue-disks", local_rescue_disks},
    {"wake-on-lan", wake_on_lan},
    {"prepare-shut-down", local_prepare_shut_down},
};

/* Only root can open the lock file. Other users run without it, so they cannot block a setup. */
static int run_action(const struct action *a, struct json_object *request, struct json_object *result,
                      struct err *err)
{
    AUTO_CLOSE int fd = a->lock != F_UNLCK ? open(LOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600) : -1;
    struct flock lock = {.l_type = a->lock}; /* fcntl(), not flock(): a hung child must not inherit it */

    for (unsigned tries = 0; fd >= 0 && fcntl(fd, F_SETLK, &lock) != 0; tries++) {
        if (tries == LOCK_WAIT_S * LOCK_TRIES_S) {
            (void)err_set(err, RC_BUSY,
                          "another setup or validation is still running on this host after %d s",
                          LOCK_WAIT_S);
            err_hint(err, "wait until it has finished, then repeat the command");
            return RC_BUSY;
        }
        (void)usleep(1000000 / LOCK_TRIES_S);
    }
    return a->run(request, result, err);
}

void copy_all_json_members(struct json_object *to, struct json_object *from)
{
    JSON_EACH(from, it)
    {
        put_json(to, json_object_iter_peek_name(&it), json_object_get(json_object_iter_peek_value(&it)));
    }
}

int print_and_release_json(struct json_object *value)
{
    (void)fputs(json_object_to_json_string_ext(value, JSON_C_TO_STRING_PLAIN), stdout);
    json_object_put(value);
    return fflush(stdout) == 0 ? 0 : 1;
}

/* Parses stdin as a JSON object, which the caller owns. Returns NULL and sets err on failure. */
static struct json_object *read_request(struct err *err)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    struct json_object *o = NULL;

    if (file_read_bounded(STDIN_FILENO, REQUEST_MAX, &text) && text.len < REQUEST_MAX) {
        o = json_tokener_parse((const char *)text.data);
    }
    if (!json_object_is_type(o, json_type_object)) {
        json_object_put(o);
        o = NULL;
        (void)err_set(err, RC_BAD_INPUT, "the request must be a JSON object smaller than %d bytes",
                      REQUEST_MAX);
    }
    return o;
}

int main(int argc, char **argv)
{
    struct json_object *request;
    AUTO_JSON struct json_object *result = NULL;
    struct err err = ERR_INIT;
    int rc = RC_USAGE;

    for (size_t i = 0; argc == 2 && i < sizeof tasks / sizeof *tasks; i++) {
        if (strcmp(argv[1], tasks[i].name) == 0) {
            return tasks[i].run();
        }
    }
    if (argc == 2 && (strcmp(argv[1], "check-libvirtd") == 0 || strcmp(argv[1], "restart-libvirtd") == 0)) {
        return diagnose_and_restart_libvirtd(strcmp(argv[1], "restart-libvirtd") == 0);
    }
    if (argc == 2 && strcmp(argv[1], "reset-libvirtd") == 0) {
        return reset_libvirtd();
    }
    if (argc == 3 && strcmp(argv[1], "update-task") == 0) {
        return update_run_named_task(argv[2]);
    }
    if (argc == 2 && strncmp(argv[1], "update-", strlen("update-")) == 0) {
        return update_run_named_step(argv[1] + strlen("update-"));
    }
    if (argc == 2 && strncmp(argv[1], "drill-", strlen("drill-")) == 0) {
        return drill_run_named_step(argv[1] + strlen("drill-"));
    }
    result = json_object_new_object();
    (void)err_set(&err, RC_USAGE,
                  "usage: host inspect|probe|configure|issue|fence-agents|ocf-agents|site-key|life|packages|"
                  "link|check-domain|check-vlan|snapshots|creation|report|report-archive <REQUEST");
    for (size_t i = 0; argc == 2 && i < sizeof actions / sizeof *actions; i++) {
        if (strcmp(argv[1], actions[i].name) == 0) {
            request = read_request(&err);
            rc = request == NULL ? err.rc : run_action(&actions[i], request, result, &err);
            json_object_put(request);
        }
    }
    return helper_reply_print(rc, result, &err) ? rc_exit_status(rc) : 1;
}
