/*
 * judge_libvirt.c - checks that libvirt and QEMU let the cluster manage the VMs, and that nothing else
 * manages them.
 */
#include "judge.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "compare.h"
#include "output/output.h"

static bool member_equals(struct json_object *o, const char *key, const char *text)
{
    return !out_is_null(o, key) && strcmp(judge_get_text_or_dash(o, key), text) == 0;
}

static bool libvirt_is_unreachable(struct json_object *facts, char *description_out, size_t size)
{
    (void)snprintf(description_out, size, "%s", judge_get_text_or_dash(facts, "refuses"));
    return !out_is_null(facts, "refuses");
}

static bool is_libvirt_guests_service_enabled(struct json_object *facts, char *description_out, size_t size)
{
    (void)snprintf(
        description_out, size,
        "libvirt-guests.service is enabled: at host shutdown it stops VMs that the cluster should migrate");
    return member_equals(out_get(out_get(facts, "units"), "libvirt-guests.service"), "enabled", "enabled");
}

static bool has_autostart_vms(struct json_object *facts, char *description_out, size_t size)
{
    struct json_object *names = out_get(facts, "autostart");

    (void)snprintf(description_out, size,
                   "libvirt starts these VMs at boot, even if the cluster runs them on another node: %s",
                   out_join(names));
    return out_length(names) > 0;
}

static bool libvirt_stops_vms_at_host_shutdown(struct json_object *facts, char *description_out, size_t size)
{
    static const char *const keys[] = {"auto_shutdown_try_save", "auto_shutdown_try_shutdown",
                                       "auto_shutdown_poweroff"};
    struct json_object *qemu = out_get(facts, "qemu");

    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        if (!out_is_null(qemu, keys[i]) && !member_equals(qemu, keys[i], "none")) {
            (void)snprintf(description_out, size,
                           "qemu.conf sets %s = \"%s\": at host shutdown, libvirt stops the VMs instead of "
                           "letting the cluster migrate them",
                           keys[i], judge_get_text_or_dash(qemu, keys[i]));
            return true;
        }
    }
    return false;
}

static bool libvirt_keepalive_is_disabled(struct json_object *facts, char *description_out, size_t size)
{
    struct json_object *qemu = out_get(facts, "qemu");

    (void)snprintf(
        description_out, size,
        "qemu.conf sets keepalive_interval = %s: a migration hangs forever if the target host fails",
        judge_get_text_or_dash(qemu, "keepalive_interval"));
    return !out_is_null(qemu, "keepalive_interval") &&
           strtol(judge_get_text_or_dash(qemu, "keepalive_interval"), NULL, 10) <= 0;
}

static bool has_custom_migration_ports(struct json_object *facts, char *description_out, size_t size)
{
    struct json_object *qemu = out_get(facts, "qemu");
    const char *from = out_is_null(qemu, "migration_port_min")
                           ? "49152"
                           : judge_get_text_or_dash(qemu, "migration_port_min"),
               *to = out_is_null(qemu, "migration_port_max")
                         ? "49215"
                         : judge_get_text_or_dash(qemu, "migration_port_max");

    (void)snprintf(description_out, size,
                   "qemu.conf sets TCP ports %s to %s for incoming migrations, but clusterd opens only the "
                   "default ports in the firewall",
                   from, to);
    return strcmp(from, "49152") != 0 || strcmp(to, "49215") != 0;
}

static bool allows_unauthenticated_tcp(struct json_object *facts, char *description_out, size_t size)
{
    struct json_object *units = out_get(facts, "units");

    (void)snprintf(description_out, size,
                   "libvirt accepts unauthenticated connections on TCP port 16509, which gives anyone root "
                   "access to this host");
    return member_equals(out_get(facts, "daemon"), "auth_tcp", "none") &&
           (member_equals(out_get(units, "libvirtd-tcp.socket"), "active", "active") ||
            member_equals(out_get(units, "virtproxyd-tcp.socket"), "active", "active"));
}

/* Whether libvirt's TLS socket is inactive although the host has a certificate. A host without one passes,
 * because `cluster setup` both installs the certificate and enables the socket. */
static bool libvirt_tls_socket_is_inactive(struct json_object *facts, char *description_out, size_t size)
{
    struct json_object *units = out_get(facts, "units");

    (void)snprintf(
        description_out, size,
        "libvirt's TLS socket is not active, so other hosts cannot migrate VMs to this host with TLS");
    return out_bool(facts, "certificate") && !out_is_null(units, "libvirtd-tls.socket") &&
           !member_equals(out_get(units, "libvirtd-tls.socket"), "active", "active") &&
           !member_equals(out_get(units, "virtproxyd-tls.socket"), "active", "active");
}

static bool lacks_apparmor_rules(struct json_object *facts, char *description_out, size_t size)
{
    struct json_object *lacks = out_get(facts, "rules_missing");

    (void)snprintf(description_out, size,
                   "AppArmor does not let VMs access their TPM state, or any disk image that has snapshots; "
                   "missing rules: %s",
                   out_join(lacks));
    return out_length(lacks) > 0;
}

static bool libvirt_has_not_loaded_clusterd_hook(struct json_object *facts, char *description_out,
                                                 size_t size)
{
    (void)snprintf(description_out, size,
                   "libvirt has not loaded clusterd's hook yet. VMs with a TPM cannot be live-migrated to "
                   "this host. A VM started with virsh could write to a block device that another host uses");
    return out_bool(facts, "hook_unread");
}

/* Per-host tests. is_wrong() returns true if the host has the problem, and describes it in `seen`. */
static const struct {
    const char *test;
    enum verdict verdict;
    bool (*is_wrong)(struct json_object *facts, char *seen, size_t size);
    const char *remedy, *well; /* well: the message if all hosts pass, or NULL */
} tests[] = {
    {"libvirt", FAILED, libvirt_is_unreachable,
     "enable and restart libvirt (VMs keep running): systemctl enable libvirtd; systemctl restart libvirtd. "
     "To see why libvirt did not respond: journalctl -b -u libvirtd",
     "libvirt responds"},
    {"TLS socket", WARNING, libvirt_tls_socket_is_inactive,
     "run (VMs keep running): systemctl stop libvirtd.socket libvirtd; systemctl reset-failed; systemctl "
     "enable --now libvirtd-tls.socket libvirtd",
     NULL},
    {"AppArmor", WARNING, lacks_apparmor_rules,
     "add each missing rule to its file, then run: systemctl reload apparmor (the cluster setup also does "
     "this)",
     "AppArmor allows VMs to access their files"},
    {"hook", WARNING, libvirt_has_not_loaded_clusterd_hook,
     "restart libvirtd or virtqemud (VMs keep running): systemctl restart libvirtd; the cluster setup also "
     "does this",
     "libvirt has loaded clusterd's hook: VMs with a TPM can be live-migrated, and no VM can start with a "
     "block device that another host is using"},
    {"libvirt-guests", WARNING, is_libvirt_guests_service_enabled,
     "run: systemctl disable libvirt-guests (the cluster setup also disables it). Do not add --now, which "
     "would stop the VMs",
     "libvirt-guests.service is disabled"},
    {"autostart", WARNING, has_autostart_vms,
     "disable autostart for each VM that the cluster manages: virsh autostart --disable NAME",
     "libvirt starts no VM automatically"},
    {"VMs at a shutdown", WARNING, libvirt_stops_vms_at_host_shutdown,
     "remove the auto_shutdown settings from /etc/libvirt/qemu.conf, then restart libvirt",
     "libvirt leaves VMs running at host shutdown, which lets the cluster migrate them"},
    {"keepalive", WARNING, libvirt_keepalive_is_disabled,
     "remove keepalive_interval from /etc/libvirt/qemu.conf, then restart libvirt",
     "libvirt's keepalive is enabled, so a migration is aborted if the target host fails"},
    {"ports of moves", WARNING, has_custom_migration_ports,
     "open these ports in the firewalls manually, or remove migration_port_min and migration_port_max from "
     "/etc/libvirt/qemu.conf",
     "incoming migrations use the default TCP ports 49152 to 49215"},
    {"access", FAILED, allows_unauthenticated_tcp,
     "close the port (systemctl disable --now libvirtd-tcp.socket), or require authentication: set auth_tcp "
     "= \"sasl\" in /etc/libvirt/libvirtd.conf",
     "libvirt accepts no unauthenticated TCP connections"},
};

/* Settings that must be equal on all hosts, because migrated VMs depend on them. */
static const struct {
    const char *key, *test;
    enum verdict differs;
    const char *remedy;
    const char *well; /* printed before the value if all hosts agree */
} same[] = {
    {"security", "security", FAILED,
     "enable AppArmor (or SELinux) on all hosts or on none: a VM that is confined by AppArmor cannot start "
     "on a host without AppArmor",
     "security driver for VMs: "},
    {"uid", "QEMU's user", WARNING,
     "give the QEMU user the same UID on all hosts, because shared storage records file ownership by UID",
     "UID "},
    {"networks", "libvirt's networks", WARNING,
     "create the missing networks on each host (virsh net-define, net-start, net-autostart): a VM can start "
     "only on hosts that have its network",
     "active networks: "},
    {"uefi", "UEFI", WARNING,
     "install the firmware on all hosts (apt install ovmf): UEFI VMs can start only on hosts that have it",
     "UEFI firmware for VMs: "},
    {"tpm", "TPM", WARNING,
     "install swtpm on all hosts (apt install swtpm swtpm-tools): VMs with a TPM can start only on hosts "
     "that have it",
     "swtpm: "},
};

static const char *libvirt_fact(const struct inspected *host, const void *key)
{
    struct json_object *facts = judge_get_host_topic_facts(host, "libvirt");

    if (out_is_null(facts, key)) {
        return NULL;
    }
    if (json_object_is_type(out_get(facts, key), json_type_array)) {
        return out_length(out_get(facts, key)) > 0 ? out_join(out_get(facts, key)) : "none";
    }
    return judge_get_text_or_dash(facts, key);
}

static void check_settings_match_across_hosts(const struct inspection *in, struct findings *f)
{
    for (size_t i = 0; i < sizeof same / sizeof *same; i++) {
        char all[900];
        unsigned n = compare_value_across_hosts(in, libvirt_fact, same[i].key, all, sizeof all);

        if (n > 0) {
            findings_add(f, n > 1 ? same[i].differs : PASSED, NULL, same[i].test,
                         n > 1 ? same[i].remedy : NULL, "%s%s",
                         n > 1 ? "differs between the hosts: " : same[i].well, all);
        }
    }
}

void judge_libvirt(const struct inspection *in, struct findings *f)
{
    for (size_t i = 0; i < sizeof tests / sizeof *tests; i++) {
        unsigned known = 0, wrong = 0;

        for (unsigned k = 0; k < in->hosts; k++) {
            struct json_object *facts = judge_get_host_topic_facts(&in->host[k], "libvirt");
            char seen[900];

            known += facts != NULL;
            if (facts != NULL && tests[i].is_wrong == has_autostart_vms && out_is_null(facts, "autostart")) {
                wrong++; /* autostart list unknown: do not pass; the cause is reported elsewhere */
            } else if (facts != NULL && tests[i].is_wrong(facts, seen, sizeof seen)) {
                findings_add(f, tests[i].verdict, in->host[k].host, tests[i].test, tests[i].remedy, "%s",
                             seen);
                wrong++;
            }
        }
        if (known > 0 && wrong == 0 && tests[i].well != NULL) {
            findings_add(f, PASSED, NULL, tests[i].test, NULL, "%s", tests[i].well);
        }
    }
    check_settings_match_across_hosts(in, f);
}
