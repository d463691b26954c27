/* configure.c - configures this host as a cluster node: AppArmor, firewall, corosync and services. */
#include "host/configure.h"

#include <arpa/inet.h>
#include <corosync/cmap.h>
#include <gnutls/gnutls.h>
#include <ifaddrs.h>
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

/* ---- firewalls ---- */

/* The ports that ufw or firewalld must open for the other hosts of the cluster. */

static const struct {
    const char *protocol, *from, *to, *what; /* from..to is a port range; to is "" for one port */
} openings[] = {
    {"udp", "5405", "5412", "corosync"},
    {"tcp", "16514", "", "libvirt"},
    {"tcp", "49152", "49215", "live migration"},
};

static int open_ufw_ports(const char *allowed_source, unsigned port_range_index, struct err *err)
{
    char ports[32];

    (void)snprintf(ports, sizeof ports, "%s%s%s", openings[port_range_index].from,
                   openings[port_range_index].to[0] != '\0' ? ":" : "", openings[port_range_index].to);
    return configure_run_program((const char *const[]){"ufw", "allow", "proto",
                                                       openings[port_range_index].protocol, "from",
                                                       allowed_source, "to", "any", "port", ports, "comment",
                                                       openings[port_range_index].what, NULL},
                                 err);
}

/* Adds the rule to both the permanent and the runtime configuration. */
static int open_firewalld_ports(const char *allowed_source, unsigned port_range_index, struct err *err)
{
    char rule[256];
    int rc;

    (void)snprintf(
        rule, sizeof rule,
        "--add-rich-rule=rule family=\"%s\" source address=\"%s\" port port=\"%s%s%s\" protocol=\"%s\" "
        "accept",
        strchr(allowed_source, ':') != NULL ? "ipv6" : "ipv4", allowed_source,
        openings[port_range_index].from, openings[port_range_index].to[0] != '\0' ? "-" : "",
        openings[port_range_index].to, openings[port_range_index].protocol);
    rc = configure_run_program((const char *const[]){"firewall-cmd", "--quiet", "--permanent", rule, NULL},
                               err);
    return rc != RC_OK
               ? rc
               : configure_run_program((const char *const[]){"firewall-cmd", "--quiet", rule, NULL}, err);
}

/* ufw's unit is active wherever ufw is installed, so only ufw.conf shows whether it filters. */
static bool is_ufw_enabled(void)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;

    return files_read("/etc/ufw/ufw.conf", 65536, &b, NULL) == RC_OK &&
           strstr((const char *)b.data, "\nENABLED=yes") != NULL;
}

static bool is_firewalld_active(void)
{
    return configure_quiet_command_succeeds("systemctl", "is-active", "firewalld.service");
}

static const struct firewall {
    const char *name;
    bool (*runs)(void);
    int (*open)(const char *address, unsigned i, struct err *err);
} firewalls[] = {{"ufw", is_ufw_enabled, open_ufw_ports},
                 {"firewalld", is_firewalld_active, open_firewalld_ports}};

static const uint8_t *address_bytes(const struct sockaddr *a, int family)
{
    if (a == NULL || a->sa_family != family) {
        return NULL;
    }
    return family == AF_INET ? (const uint8_t *)&((const struct sockaddr_in *)(const void *)a)->sin_addr
                             : (const uint8_t *)&((const struct sockaddr_in6 *)(const void *)a)->sin6_addr;
}

/* Gets the local subnet that contains `address`, or the address itself if there is none. The firewall is
 * opened to that whole subnet, which also admits hosts that join later. This is safe because corosync,
 * libvirt and QEMU authenticate their peers. */
static bool subnet_of_address(const char *address, char *out, size_t size)
{
    int family = strchr(address, ':') != NULL ? AF_INET6 : AF_INET;
    unsigned bytes = family == AF_INET ? 4 : 16, prefix = 0;
    struct ifaddrs *all = NULL;
    uint8_t peer[16], base[16];

    if (inet_pton(family, address, peer) != 1) {
        return false;
    }
    (void)snprintf(out, size, "%s", address);
    (void)getifaddrs(&all);
    for (const struct ifaddrs *a = all; a != NULL; a = a->ifa_next) {
        const uint8_t *own = address_bytes(a->ifa_addr, family),
                      *mask = address_bytes(a->ifa_netmask, family);
        unsigned same = 0, bits = 0;

        for (unsigned i = 0; own != NULL && mask != NULL && i < bytes; i++) {
            same += ((own[i] ^ peer[i]) & mask[i]) == 0;
            bits += (unsigned)__builtin_popcount(mask[i]);
        }
        if (same == bytes && bits > prefix) {
            prefix = bits;
            for (unsigned i = 0; i < bytes; i++) {
                base[i] = own[i] & mask[i];
            }
            (void)inet_ntop(family, base, out, (socklen_t)size);
            (void)snprintf(out + strlen(out), size - strlen(out), "/%u", bits);
        }
    }
    freeifaddrs(all);
    return true;
}

/* Collects the distinct subnets of all peers as keys of `networks`. */
static int collect_peer_subnets(struct json_object *peers, struct json_object *networks, struct err *err)
{
    for (size_t i = 0; i < json_object_array_length(peers); i++) {
        struct json_object *list = get_json(json_object_array_get_idx(peers, i), "addresses");

        for (size_t k = 0; k < json_object_array_length(list); k++) {
            const char *address = text_at(list, k);
            char network[INET6_ADDRSTRLEN + 8];

            if (!subnet_of_address(address, network, sizeof network)) {
                return err_set(err, RC_BAD_INPUT, "'%.60s' is not an IP address", address);
            }
            put_bool(networks, network, true);
        }
    }
    return RC_OK;
}

static int open_cluster_ports(const struct firewall *f, struct json_object *networks, struct err *err)
{
    int rc = RC_OK;

    JSON_EACH(networks, it)
    {
        for (unsigned i = 0; i < sizeof openings / sizeof *openings && rc == RC_OK; i++) {
            rc = f->open(json_object_iter_peek_name(&it), i, err);
        }
    }
    return rc;
}

/* Opens the cluster's ports to the peers, if ufw or firewalld is running. */
static int configure_firewall(struct json_object *request, struct json_object *result, struct err *err)
{
    struct json_object *peers = get_json(request, "peers");
    AUTO_JSON struct json_object *networks = json_object_new_object();
    int rc = json_object_is_type(peers, json_type_array) ? collect_peer_subnets(peers, networks, err) : RC_OK;

    for (size_t f = 0; f < sizeof firewalls / sizeof *firewalls && rc == RC_OK; f++) {
        if (json_object_object_length(networks) == 0 || !firewalls[f].runs()) {
            continue;
        }
        rc = open_cluster_ports(&firewalls[f], networks, err);
        if (rc == RC_OK) {
            configure_log_change(
                result, "%s now allows corosync, libvirt and live migration traffic from the cluster network",
                firewalls[f].name);
        }
    }
    return rc;
}

/* ---- corosync's configuration and key ---- */

/* Sets *member if the host already has a cluster's corosync.conf. Refuses a member of another cluster. */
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

/* Installs the cluster's corosync.conf and key on a host that is not yet a member. Sets *changed if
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
