/* configure.c - configures this host as a cluster node: AppArmor, corosync and services. */
#include "host/configure.h"

#include <corosync/cmap.h>
#include <gnutls/gnutls.h>
#include <stdarg.h>
#include <grp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/files.h"
#include "base/program.h"
#include "common/buf.h"
#include "common/cleanup.h"
#include "common/json.h"
#include "common/rc.h"
#include "host/corosync_conf.h"

#define RUN_S 120

static void __attribute__((format(printf, 3, 0)))
add_message(struct json_object *result, const char *list_key, const char *fmt, va_list ap)
{
    char text[512];

    (void)vsnprintf(text, sizeof text, fmt, ap);
    append_text(get_json(result, list_key), text);
}

void configure_log_change(struct json_object *result, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    add_message(result, "done", fmt, ap);
    va_end(ap);
}

void configure_add_note(struct json_object *result, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    add_message(result, "notes", fmt, ap);
    va_end(ap);
}

int configure_run_program(const char *const *args, struct err *err)
{
    return program_run_with_timeout(args, RUN_S, err);
}

bool configure_quiet_command_succeeds(const char *program, const char *verb, const char *argument)
{
    return configure_run_program((const char *const[]){program, verb, "--quiet", argument, NULL}, NULL) ==
           RC_OK;
}

/* ---- AppArmor: the rules that libvirt's profiles lack ---- */

#define FOLDER    "/etc/apparmor.d/"
#define RULES_MAX (1 << 20)

const struct apparmor_rule apparmor_rules[] = {
    /* virt-aa-helper, which builds a VM's profile, must be able to read the VM's images on the volumes */
    {FOLDER "usr.lib.libvirt.virt-aa-helper", FOLDER "local/usr.lib.libvirt.virt-aa-helper",
     "/var/lib/clusterd/volumes/** r,"},
    {FOLDER "usr.sbin.libvirtd", FOLDER "local/abstractions/libvirt-qemu", "/run/clusterd/tpm/*.sock rw,"},
    /* QEMU's scratch files for replication, and the socket through which the disks are read */
    {FOLDER "usr.sbin.libvirtd", FOLDER "local/abstractions/libvirt-qemu",
     "/var/lib/clusterd/volumes/*/.clusterd/replica/** rwk,"},
    {FOLDER "usr.sbin.libvirtd", FOLDER "local/abstractions/libvirt-qemu", "/run/clusterd/replica/** rw,"},
    {FOLDER "usr.sbin.libvirtd", FOLDER "local/usr.sbin.libvirtd", CLUSTERD_OCF_DIR "/VirtualMachine PUx,"},
    /* Ubuntu confines swtpm. It needs the VM's TPM state, and the socket and log that vm/tpm.c passes to it.
     */
    {FOLDER "usr.bin.swtpm", FOLDER "local/usr.bin.swtpm", "owner /var/lib/clusterd/volumes/** rwk,"},
    {FOLDER "usr.bin.swtpm", FOLDER "local/usr.bin.swtpm", "owner /run/clusterd/tpm/canary/** rwk,"},
    {FOLDER "usr.bin.swtpm", FOLDER "local/usr.bin.swtpm", "/run/clusterd/tpm/*.sock rw,"},
    {FOLDER "usr.bin.swtpm", FOLDER "local/usr.bin.swtpm", "/var/log/swtpm/libvirt/qemu/*-swtpm.log w,"},
    {NULL, NULL, NULL},
};

bool apparmor_rule_is_missing(const struct apparmor_rule *r)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;

    return access(r->profile, F_OK) == 0 && (files_read(r->file, RULES_MAX, &b, NULL) != RC_OK ||
                                             strstr((const char *)b.data, r->rule) == NULL);
}

bool apparmor_is_on(void)
{
    return access("/sys/kernel/security/apparmor/profiles", F_OK) == 0;
}

static int add_apparmor_rule(const struct apparmor_rule *r, struct err *err)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    int rc = files_read(r->file, RULES_MAX, &b, err);

    if (rc == RC_OK || rc == RC_NOT_FOUND) {
        if (b.len > 0 && b.data[b.len - 1] != '\n') {
            buf_u8(&b, '\n');
        }
        buf_raw(&b, r->rule, strlen(r->rule));
        buf_u8(&b, '\n');
        rc = b.failed ? err_set(err, RC_NO_MEMORY, "out of memory")
                      : files_replace(r->file, b.data, b.len, 0644, err);
    }
    return rc;
}

/* Adds the missing AppArmor rules and reloads the affected profiles. */
static int configure_apparmor(struct json_object *result, struct err *err)
{
    int rc = RC_OK;

    for (const struct apparmor_rule *r = apparmor_rules; r->rule != NULL && rc == RC_OK; r++) {
        struct err why = ERR_INIT;

        if (!apparmor_rule_is_missing(r)) {
            continue;
        }
        rc = files_mkdirs("/etc/apparmor.d/local/abstractions", 0755, err);
        rc = rc != RC_OK ? rc : add_apparmor_rule(r, err);
        if (rc != RC_OK) {
            return rc;
        }
        configure_log_change(result, "AppArmor: added rule '%s' to %s", r->rule, r->file);
        if (apparmor_is_on() &&
            configure_run_program((const char *const[]){"apparmor_parser", "-r", r->profile, NULL}, &why) !=
                RC_OK) {
            configure_add_note(
                result,
                "the new AppArmor rule is not active yet, because the profile could not be reloaded: %s",
                why.msg);
        }
    }
    return rc;
}

/* ---- corosync's configuration and key ---- */

/* Sets *is_member_out if the host already has a cluster's corosync.conf. Refuses a member of another
 * cluster. */
static int check_not_in_another_cluster(const char *cluster, bool *is_member_out, struct err *err)
{
    struct corosync_conf *conf = calloc(1, sizeof *conf);
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    int rc = files_read(COROSYNC_CONF, COROSYNC_MAX, &text, err);

    if (conf == NULL) {
        abort();
    }
    *is_member_out = false;
    if (rc == RC_OK) {
        corosync_conf_parse((const char *)text.data, conf);
        *is_member_out = !corosync_conf_is_unclustered(conf);
        if (*is_member_out && strcmp(conf->cluster, cluster) != 0) {
            rc = err_set(err, RC_REFUSED, "this host already belongs to cluster '%s'", conf->cluster);
            err_hint(err, "remove the host from that cluster first: clusterctl node remove NODE");
        }
    }
    free(conf);
    return rc == RC_NOT_FOUND ? RC_OK : rc;
}

/* Installs the corosync key. A member with a different key belongs to another cluster of the same name. */
static int install_corosync_key(const char *key_base64, bool is_cluster_member, bool *changed,
                                struct err *err)
{
    gnutls_datum_t in = {(unsigned char *)(uintptr_t)key_base64, (unsigned)strlen(key_base64)},
                   key = {NULL, 0};
    CLEANUP(buf_fini) struct buf old = BUF_INIT;
    int rc = files_read(COROSYNC_KEY, COROSYNC_MAX, &old, err);

    if (rc != RC_OK && rc != RC_NOT_FOUND) {
        return rc;
    }
    if (gnutls_base64_decode2(&in, &key) != 0 || key.size < 128) {
        rc = err_set(err, RC_BAD_INPUT, "the corosync key is invalid");
    } else if (rc == RC_OK && old.len == key.size && memcmp(old.data, key.data, key.size) == 0) {
        rc = RC_OK;
    } else if (rc == RC_OK && is_cluster_member) {
        rc = err_set(err, RC_REFUSED,
                     "this host has the corosync key of a different cluster with the same name");
    } else {
        rc = files_replace(COROSYNC_KEY, key.data, key.size, 0400, err);
        *changed = rc == RC_OK;
    }
    gnutls_free(key.data);
    return rc;
}

/* Refuses a host that belongs to another cluster, before anything is changed. */
static int check_host_can_join_cluster(struct json_object *request, struct err *err)
{
    const char *cluster = get_text(request, "cluster");
    bool member;

    return cluster == NULL ? err_set(err, RC_BAD_INPUT, "the setup request does not contain a cluster name")
                           : check_not_in_another_cluster(cluster, &member, err);
}

/* Installs the cluster's corosync.conf and key on a host that is not yet a member. Sets *needs_restart if
 * corosync must be restarted. */
static int configure_corosync(struct json_object *request, struct json_object *result, bool *needs_restart,
                              struct err *err)
{
    const char *cluster = get_text(request, "cluster"), *conf = get_text(request, "corosync_conf"),
               *key = get_text(request, "authkey");
    bool member = false;
    int rc = check_not_in_another_cluster(cluster, &member, err);

    rc = rc != RC_OK || key == NULL ? rc : files_mkdirs(COROSYNC_DIR, 0755, err);
    rc = rc != RC_OK || key == NULL ? rc : install_corosync_key(key, member, needs_restart, err);
    if (rc == RC_OK && *needs_restart) {
        configure_log_change(result, "installed the cluster's corosync key as " COROSYNC_KEY);
    }
    if (rc == RC_OK && conf != NULL && !member) { /* never overwrite a cluster member's corosync.conf */
        rc = files_replace(COROSYNC_CONF, conf, strlen(conf), 0644, err);
        *needs_restart = true;
        if (rc == RC_OK) {
            configure_log_change(result, COROSYNC_CONF " is configured for cluster '%s'", cluster);
        }
    }
    return rc;
}

/* ---- services ---- */

static int run_systemctl(const char *verb, const char *unit, struct err *err)
{
    return configure_run_program((const char *const[]){"systemctl", verb, unit, NULL}, err);
}

/* Enables the unit and starts it. */
static int enable_and_start_systemd_unit(const char *unit, struct json_object *result, struct err *err)
{
    bool enabled = configure_quiet_command_succeeds("systemctl", "is-enabled", unit),
         active = configure_quiet_command_succeeds("systemctl", "is-active", unit);
    int rc = enabled ? RC_OK : run_systemctl("enable", unit, err);

    rc = rc != RC_OK || active ? rc : run_systemctl("start", unit, err);
    if (rc == RC_OK && (!enabled || !active)) {
        configure_log_change(result, "%s is running and enabled at boot", unit);
    } else if (rc != RC_OK) {
        err_hint(err, "check the log on that host: journalctl -b -u %s", unit);
    }
    return rc;
}

/* libvirt-guests would stop the VMs at shutdown, before they can migrate. The unit is only disabled,
 * because stopping it would stop the VMs now. */
static int disable_libvirt_guests(struct json_object *result, struct err *err)
{
    int rc = RC_OK;

    if (configure_quiet_command_succeeds("systemctl", "is-enabled", "libvirt-guests.service")) {
        rc = run_systemctl("disable", "libvirt-guests.service", err);
        if (rc == RC_OK) {
            configure_log_change(
                result, "disabled libvirt-guests.service, because the cluster now starts and stops the VMs");
        }
    }
    return rc;
}

/* True if the running corosync has a different cluster name. An interrupted setup can write the new
 * corosync.conf but leave corosync running with the distribution's sample configuration. */
static bool corosync_runs_with_other_cluster_name(const char *cluster)
{
    AUTO_FREE char *name = NULL;
    cmap_handle_t h;

    if (cmap_initialize(&h) == CS_OK) {
        (void)cmap_get_string(h, "totem.cluster_name", &name);
        (void)cmap_finalize(h);
    }
    return name != NULL && strcmp(name, cluster) != 0;
}

static int start_corosync(bool config_changed, struct json_object *result, struct err *err)
{
    int rc = enable_and_start_systemd_unit("corosync.service", result, err);

    if (config_changed) { /* corosync might be running with the sample config, or have failed without a key */
        rc = run_systemctl("restart", "corosync.service", err);
        err_hint(err, rc == RC_OK ? "" : "check the log on that host: journalctl -b -u corosync");
    }
    return rc;
}

/* libvirt finds hooks, such as clusterd's, only at startup. A restart does not affect running VMs. */
static int restart_libvirt(struct err *err)
{
    return run_systemctl("try-restart",
                         configure_quiet_command_succeeds("systemctl", "is-active", "virtqemud.service")
                             ? "virtqemud.service"
                             : "libvirtd.service",
                         err);
}

/* Starts and enables libvirt, corosync and clusterd, and disables libvirt-guests. */
static int configure_services(struct json_object *result, bool corosync_config_changed, struct err *err)
{
    const char *libvirt = configure_quiet_command_succeeds("systemctl", "is-enabled", "virtqemud.socket")
                              ? "virtqemud.socket"
                              : "libvirtd.service";
    int rc;

    if (access("/run/systemd/system", F_OK) != 0) {
        configure_add_note(result, "this host does not use systemd: start libvirtd, corosync and clusterd "
                                   "manually, and enable them at boot");
        return RC_OK;
    }
    if (getgrnam("clusterd") == NULL) { /* a package creates the group, but `make install` does not */
        (void)configure_run_program((const char *const[]){"systemd-sysusers", "clusterd.conf", NULL}, err);
    }
    rc = disable_libvirt_guests(result, err);
    rc = rc != RC_OK || !corosync_config_changed ? rc : restart_libvirt(err);
    rc = rc != RC_OK ? rc : enable_and_start_systemd_unit(libvirt, result, err);
    rc = rc != RC_OK ? rc : start_corosync(corosync_config_changed, result, err);
    rc = rc != RC_OK ? rc : enable_and_start_systemd_unit("clusterd.service", result, err);
    rc = rc != RC_OK ? rc : enable_and_start_systemd_unit("clusterd-replica.service", result, err);
    return rc != RC_OK ? rc : enable_and_start_systemd_unit("clusterd-drain.service", result, err);
}

/* ---- the action ---- */

/* The corosync configuration is written last, just before the services start, so a host becomes a member
 * only when it is fully configured. Otherwise a member that still lacked its certificate would migrate VMs
 * over SSH instead of TLS. */
int configure_host_as_cluster_node(struct json_object *request, struct json_object *result, struct err *err)
{
    bool changed = false;
    int rc;

    put_json(result, "done", json_object_new_array());
    put_json(result, "notes", json_object_new_array());
    rc = check_host_can_join_cluster(request, err);
    rc = rc != RC_OK ? rc : configure_apparmor(result, err);
    rc = rc != RC_OK ? rc : configure_firewall(request, result, err);
    rc = rc != RC_OK ? rc : configure_pki(request, result, err);
    rc = rc != RC_OK ? rc : configure_corosync(request, result, &changed, err);
    changed = changed || (rc == RC_OK && corosync_runs_with_other_cluster_name(get_text(request, "cluster")));
    return rc != RC_OK ? rc : configure_services(result, changed, err);
}
