/* judge_libvirt.c - whether libvirt and QEMU let a cluster manage the VMs, and nothing else does. */
#include "judge.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "compare.h"
#include "output/output.h"

static bool is(struct json_object *o, const char *key, const char *text)
{
    return !out_is_null(o, key) && strcmp(judge_text(o, key), text) == 0;
}

static bool refuses(struct json_object *facts, char *seen, size_t size)
{
    (void)snprintf(seen, size, "%s", judge_text(facts, "refuses"));
    return !out_is_null(facts, "refuses");
}

static bool guests_handled(struct json_object *facts, char *seen, size_t size)
{
    (void)snprintf(seen, size, "it is on: at a shutdown it ends VMs that are to move");
    return is(out_get(out_get(facts, "units"), "libvirt-guests.service"), "enabled", "enabled");
}

static bool autostart(struct json_object *facts, char *seen, size_t size)
{
    struct json_object *names = out_get(facts, "autostart");

    (void)snprintf(seen, size, "libvirt starts these at a boot, even if the cluster runs them elsewhere: %s",
                   out_join(names));
    return out_length(names) > 0;
}

static bool auto_shutdown(struct json_object *facts, char *seen, size_t size)
{
    static const char *const keys[] = {"auto_shutdown_try_save", "auto_shutdown_try_shutdown",
                                       "auto_shutdown_poweroff"};
    struct json_object *qemu = out_get(facts, "qemu");

    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        if (!out_is_null(qemu, keys[i]) && !is(qemu, keys[i], "none")) {
            (void)snprintf(seen, size, "qemu.conf has %s = \"%s\": libvirt ends VMs that are to move",
                           keys[i], judge_text(qemu, keys[i]));
            return true;
        }
    }
    return false;
}

static bool keepalive(struct json_object *facts, char *seen, size_t size)
{
    struct json_object *qemu = out_get(facts, "qemu");

    (void)snprintf(seen, size, "qemu.conf has keepalive_interval = %s: a move to a host that dies never ends",
                   judge_text(qemu, "keepalive_interval"));
    return !out_is_null(qemu, "keepalive_interval") &&
           strtol(judge_text(qemu, "keepalive_interval"), NULL, 10) <= 0;
}

static bool migration_ports(struct json_object *facts, char *seen, size_t size)
{
    struct json_object *qemu = out_get(facts, "qemu");
    const char *from =
                   out_is_null(qemu, "migration_port_min") ? "49152" : judge_text(qemu, "migration_port_min"),
               *to =
                   out_is_null(qemu, "migration_port_max") ? "49215" : judge_text(qemu, "migration_port_max");

    (void)snprintf(seen, size, "qemu.conf has VMs arrive at the TCP ports %s to %s", from, to);
    return strcmp(from, "49152") != 0 || strcmp(to, "49215") != 0;
}

static bool is_open(struct json_object *facts, char *seen, size_t size)
{
    struct json_object *units = out_get(facts, "units");

    (void)snprintf(seen, size, "whoever reaches its TCP port 16509 is root on this host");
    return is(out_get(facts, "daemon"), "auth_tcp", "none") &&
           (is(out_get(units, "libvirtd-tcp.socket"), "active", "active") ||
            is(out_get(units, "virtproxyd-tcp.socket"), "active", "active"));
}

static bool rules_missing(struct json_object *facts, char *seen, size_t size)
{
    struct json_object *lacks = out_get(facts, "rules_missing");

    (void)snprintf(seen, size,
                   "it keeps VMs from images with snapshots, or from their TPM; missing lines: %s",
                   out_join(lacks));
    return out_length(lacks) > 0;
}

static bool hook_unread(struct json_object *facts, char *seen, size_t size)
{
    (void)snprintf(
        seen, size,
        "libvirt does not know clusterd's hook yet: VMs with a TPM cannot arrive live, and a VM that "
        "somebody starts by hand may write to a block device that another host uses");
    return out_bool(facts, "hook_unread");
}

/* Each looks at one host: true, with what it has seen, if that is wrong. */
static const struct {
    const char *test;
    enum verdict verdict;
    bool (*is_wrong)(struct json_object *facts, char *seen, size_t size);
    const char *remedy, *well; /* well: what is said once if no host is wrong */
} tests[] = {
    {"libvirt", FAILED, refuses,
     "systemctl enable libvirtd; systemctl restart libvirtd, and its VMs run on; why: journalctl -b -u "
     "libvirtd",
     "it answers"},
    {"AppArmor", WARNING, rules_missing,
     "add each line to its file, then: systemctl reload apparmor; cluster setup does so",
     "it lets VMs reach what is theirs"},
    {"hook", WARNING, hook_unread,
     "systemctl restart libvirtd (or virtqemud); its VMs run on; cluster setup does so",
     "VMs with a TPM may arrive live, and block devices that another host uses are refused"},
    {"libvirt-guests", WARNING, guests_handled,
     "systemctl disable libvirt-guests, without --now, which would end its VMs; cluster setup does so",
     "it is off"},
    {"autostart", WARNING, autostart,
     "virsh autostart --disable NAME, for each VM that the cluster is to have",
     "libvirt starts no VM by itself"},
    {"VMs at a shutdown", WARNING, auto_shutdown,
     "take the auto_shutdown settings out of /etc/libvirt/qemu.conf, and restart libvirt",
     "libvirt leaves them to the cluster"},
    {"keepalive", WARNING, keepalive, "take it out of /etc/libvirt/qemu.conf, and restart libvirt",
     "a move to a host that dies ends"},
    {"ports of moves", WARNING, migration_ports,
     "open these in the firewalls yourself, or take migration_port_min and _max out of "
     "/etc/libvirt/qemu.conf",
     "VMs arrive at the TCP ports 49152 to 49215"},
    {"access", FAILED, is_open,
     "systemctl disable --now libvirtd-tcp.socket; or let it ask for a password: auth_tcp = \"sasl\" in "
     "/etc/libvirt/libvirtd.conf",
     "nobody gets in without proof"},
};

/* What has to be the same on all hosts, since VMs that move expect it. */
static const struct {
    const char *key, *test;
    enum verdict differs;
    const char *remedy;
    const char *well; /* before the value that all have */
} same[] = {
    {"security", "security", FAILED,
     "let AppArmor (or SELinux) run on all hosts, or on none: a VM that it confines starts nowhere else",
     "VMs are confined by: "},
    {"uid", "QEMU's user", WARNING,
     "give QEMU's user one number on all hosts: on shared storage images belong to a number",
     "it has the number "},
    {"networks", "libvirt's networks", WARNING,
     "virsh net-define, net-start and net-autostart on the others: VMs on such a network start only where it "
     "is",
     "active: "},
    {"uefi", "UEFI", WARNING, "apt install ovmf, on the others: VMs with UEFI start only where it is",
     "firmware for VMs: "},
    {"tpm", "TPM", WARNING,
     "apt install swtpm swtpm-tools, on the others: VMs with a TPM start only where it is", "swtpm: "},
};

static const char *value(const struct inspected *host, const void *key)
{
    struct json_object *facts = judge_facts(host, "libvirt");

    if (out_is_null(facts, key)) {
        return NULL;
    }
    if (json_object_is_type(out_get(facts, key), json_type_array)) {
        return out_length(out_get(facts, key)) > 0 ? out_join(out_get(facts, key)) : "none";
    }
    return judge_text(facts, key);
}

static void judge_same(const struct inspection *in, struct findings *f)
{
    for (size_t i = 0; i < sizeof same / sizeof *same; i++) {
        char all[900];
        unsigned n = compare_hosts(in, value, same[i].key, all, sizeof all);

        if (n > 0) {
            findings_add(f, n > 1 ? same[i].differs : PASSED, NULL, same[i].test,
                         n > 1 ? same[i].remedy : NULL, "%s%s", n > 1 ? "it differs: " : same[i].well, all);
        }
    }
}

void judge_libvirt(const struct inspection *in, struct findings *f)
{
    for (size_t i = 0; i < sizeof tests / sizeof *tests; i++) {
        unsigned known = 0, wrong = 0;

        for (unsigned k = 0; k < in->hosts; k++) {
            struct json_object *facts = judge_facts(&in->host[k], "libvirt");
            char seen[900];

            known += facts != NULL;
            if (facts != NULL && tests[i].is_wrong == autostart && out_is_null(facts, "autostart")) {
                wrong++; /* libvirt has not said it, which is said already */
            } else if (facts != NULL && tests[i].is_wrong(facts, seen, sizeof seen)) {
                findings_add(f, tests[i].verdict, in->host[k].host, tests[i].test, tests[i].remedy, "%s",
                             seen);
                wrong++;
            }
        }
        if (known > 0 && wrong == 0) {
            findings_add(f, PASSED, NULL, tests[i].test, NULL, "%s", tests[i].well);
        }
    }
    judge_same(in, f);
}
