/* judge_system.c - checks that each host responds, and runs the same software versions as the others. */
#include "judge.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "common/json.h"
#include "common/units.h"
#include "compare.h"
#include "output/output.h"
#include "ring.h"

static const struct version {
    const char *key, *least; /* least: the minimum version, or NULL */
    enum verdict differs;
    const char *remedy;
} versions[] = {
    {"architecture", NULL, FAILED,
     "use a separate cluster for each architecture: VMs cannot migrate between architectures"},
    {"distribution", NULL, WARNING, "upgrade all hosts to the same release, one at a time"},
    {"kernel", "5.3", WARNING,
     "install the same updates on all hosts, and reboot those that run an older kernel"},
    {"corosync", "3.1", WARNING, "install the same updates on all hosts, and restart corosync"},
    {"libvirt", "7.0", WARNING,
     "install the same updates on all hosts: a VM can migrate to a newer libvirt, but not always back"},
    {"qemu", "5.2", WARNING,
     "install the same updates on all hosts: a VM can migrate to a newer QEMU, but not always back"},
};

static bool version_is_older(const char *version, const char *minimum_version)
{
    unsigned a[2] = {0, 0}, b[2] = {0, 0};

    /* An unparsable version counts as 0.0. */
    (void)sscanf(version, "%u.%u", &a[0], &a[1]);
    (void)sscanf(minimum_version, "%u.%u", &b[0], &b[1]);
    return a[0] != b[0] ? a[0] < b[0] : a[1] < b[1];
}

static void check_software_version(const struct inspection *in, const struct version *v, struct findings *f)
{
    bool fit = true;
    char all[900];
    unsigned values = compare_fact_across_hosts(in, "system", v->key, all, sizeof all);

    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *facts = judge_get_host_topic_facts(&in->host[i], "system");

        if (facts == NULL) {
            continue;
        }
        if (out_is_null(facts, v->key)) {
            findings_add(f, FAILED, in->host[i].host, v->key,
                         "install the missing software; the clusterd package pulls in all required packages",
                         "not installed");
            fit = false;
        } else if (judge_get_text_or_dash(facts, v->key)[0] == '\0') {
            findings_add(f, WARNING, in->host[i].host, v->key,
                         "check whether the host is overloaded or its disk hangs, then repeat the validation",
                         "timed out reading the version");
            fit = false;
        } else if (v->least != NULL && version_is_older(judge_get_text_or_dash(facts, v->key), v->least)) {
            findings_add(f, FAILED, in->host[i].host, v->key, "install a newer release of the distribution",
                         "version %s is too old: %s or later is required",
                         judge_get_text_or_dash(facts, v->key), v->least);
            fit = false;
        }
    }
    if (values > 1) {
        findings_add(f, v->differs, NULL, v->key, v->remedy, "%s", all);
    } else if (values == 1 && fit) {
        findings_add(f, PASSED, NULL, v->key, NULL, "%s", all);
    }
}

/* Checks root access, pending reboots, automatic upgrades, and other cluster managers. */
static void check_host_os_state(const struct inspected *h, struct json_object *facts, struct findings *f)
{
    struct json_object *managers = out_get(facts, "managers");

    if (!out_bool(facts, "root")) {
        findings_add(f, FAILED, h->host, "rights", "run clusterctl as root",
                     "the tests did not run as root, so many results are missing");
    }
    if (out_bool(facts, "reboot_due")) {
        findings_add(
            f, WARNING, h->host, "reboot",
            "reboot the host; if it is a cluster node, its VMs are migrated away automatically first",
            "an installed update requires a reboot");
    }
    if (!out_is_null(facts, "unattended_upgrades")) {
        findings_add(f, WARNING, h->host, "unattended-upgrades",
                     "turn it off (dpkg-reconfigure unattended-upgrades), and update one host at a time: "
                     "clusterctl update",
                     "it can install packages%s on several hosts simultaneously, or during a rolling update",
                     strcmp(judge_get_text_or_dash(facts, "unattended_upgrades"), "reboots") == 0
                         ? " and reboot"
                         : "");
    }
    if (managers == NULL) {
        return;
    }
    JSON_EACH(managers, it)
    {
        if (strcmp(judge_get_text_or_dash(json_object_iter_peek_value(&it), "active"), "active") == 0) {
            findings_add(f, WARNING, h->host, "other managers",
                         "only one program may manage a host's VMs: move the VMs out of the other manager, "
                         "then disable it",
                         "%s is running", json_object_iter_peek_name(&it));
        }
    }
}

/* Returns the host's token timeout, or 0 if the host is not a cluster node. */
static int64_t host_token_timeout_ms(const struct inspected *h)
{
    struct json_object *conf = out_get(judge_get_host_topic_facts(h, "membership"), "corosync");
    struct json_object *running = judge_get_host_topic_facts(h, "timing");

    if (conf == NULL || out_bool(conf, "free")) {
        return 0;
    }
    return out_int(out_is_null(running, "token_ms") ? conf : running, "token_ms");
}

static bool some_token_timeout_is_below(const struct inspection *in, int64_t needed_ms)
{
    for (unsigned i = 0; i < in->hosts; i++) {
        int64_t token_ms = host_token_timeout_ms(&in->host[i]);

        if (token_ms != 0 && token_ms < needed_ms) {
            return true;
        }
    }
    return false;
}

/* A bond needs time to drop a failed port, and corosync must outlast that. */
static void check_only_link_on_bond(const struct inspection *in, const struct ring *corosync_advice,
                                    struct findings *f)
{
    const struct totem_network *network = &corosync_advice->network;

    if (corosync_advice->links > 1) {
        return;
    }
    if (network->uses_slow_lacp) {
        findings_add(
            f, WARNING, NULL, "bond",
            "add a second corosync link, or set the fast LACP rate on all hosts and switches",
            "corosync's only link is an LACP bond that needs 90 s to drop a failed port; a host would be "
            "fenced before that");
    } else if (network->uses_unmonitored_bond) {
        findings_add(f, WARNING, NULL, "bond",
                     "enable the bond's link monitor on all hosts, for example with bond-miimon 100",
                     "corosync's only link is a bond with neither miimon nor arp_interval, so it never drops "
                     "a failed port");
    } else if (some_token_timeout_is_below(in, totem_token_for_bond_ms(network))) {
        findings_add(f, WARNING, NULL, "bond", corosync_advice->remedy,
                     "corosync's only link is a bond that needs %s to drop a failed port; a host might be "
                     "fenced before that, unless you add a second link or raise the token timeout",
                     duration_text(MAX(network->bond_delay_ms, network->uses_lacp ? FAST_LACP_MS : 0)).text);
    }
}

/* Checks for mistakes in a handwritten corosync.conf that corosync does not report. */
static void check_corosync_conf(const struct inspected *h, const struct ring *corosync_advice,
                                struct findings *f)
{
    struct json_object *conf = out_get(judge_get_host_topic_facts(h, "membership"), "corosync");
    int64_t token_ms = host_token_timeout_ms(h);

    if (conf == NULL || out_bool(conf, "free")) {
        return; /* not a cluster node: `cluster setup` will write a new corosync.conf */
    }
    if (!out_is_null(conf, "ignored")) {
        findings_add(f, WARNING, h->host, "corosync.conf",
                     "on all hosts, move these settings into totem { interface { linknumber: 0 … } }, then "
                     "run: corosync-cfgtool -R",
                     "corosync ignores these settings, because they are in the totem section instead of its "
                     "interface subsection: %s",
                     out_text(conf, "ignored"));
    }
    /* Detection takes 2.2 token timeouts (token + consensus). */
    if (token_ms > corosync_advice->proposed.most_ms) {
        findings_add(f, WARNING, h->host, "token", corosync_advice->remedy,
                     "corosync needs %.0f s to detect a failed host; %.1f s is enough for this cluster",
                     (double)token_ms * 2.2 / 1000, corosync_advice->proposed.timeout_ms * 2.2 / 1000);
    }
}

static const char *host_identifier(const struct inspected *host, const void *topic_and_key)
{
    const char *const *member = topic_and_key; /* topic, key */
    struct json_object *facts = judge_get_host_topic_facts(host, member[0]);

    return out_is_null(facts, member[1]) ? NULL : judge_get_text_or_dash(facts, member[1]);
}

/* Reports each host that has the ID of an earlier one, and returns true if there are any. member[0] and
 * member[1] are the ID's topic and key in a host's facts. `id_description` completes the message "A and B
 * have the same …". */
static bool report_duplicate_host_id(const struct inspection *in, const char *const topic_and_key[2],
                                     const char *test_id, enum verdict verdict, const char *id_description,
                                     const char *remedy, struct findings *f)
{
    bool found = false;

    for (unsigned i = 0; i < in->hosts; i++) {
        const char *a = host_identifier(&in->host[i], topic_and_key);

        for (unsigned k = 0; k < i && a != NULL; k++) {
            const char *b = host_identifier(&in->host[k], topic_and_key);

            if (b != NULL && strcmp(a, b) == 0) {
                findings_add(f, verdict, NULL, test_id, remedy, "%s and %s have the same %s",
                             in->host[k].host, in->host[i].host, id_description);
                found = true;
                break;
            }
        }
    }
    return found;
}

static void check_host_ids_are_unique(const struct inspection *in, struct findings *f)
{
    unsigned known = 0;
    bool found = report_duplicate_host_id(
        in, (const char *const[]){"system", "machine_id"}, "machine-id", WARNING,
        "/etc/machine-id: one host is a clone of the other, and DHCP may give both the same address",
        "on the clone, run these commands and reboot: rm /etc/machine-id /var/lib/dbus/machine-id; "
        "systemd-machine-id-setup",
        f);

    found |= report_duplicate_host_id(
        in, (const char *const[]){"libvirt", "uuid"}, "host UUID", FAILED,
        "libvirt host UUID, so libvirt refuses to migrate VMs between them",
        "on one of the hosts, set host_uuid in /etc/libvirt/libvirtd.conf to a new UUID "
        "(uuidgen), then run: systemctl restart libvirtd",
        f);
    for (unsigned i = 0; i < in->hosts; i++) {
        known += judge_get_host_topic_facts(&in->host[i], "system") != NULL;
    }
    if (!found && known > 1) {
        findings_add(f, PASSED, NULL, "identity", NULL,
                     "no two hosts share a machine ID or a libvirt host UUID");
    }
}

void judge_system(const struct inspection *in, struct findings *f)
{
    struct ring ring;

    ring_init(&ring, in);
    for (unsigned i = 0; i < in->hosts; i++) {
        const struct inspected *h = &in->host[i];
        struct json_object *facts = judge_get_host_topic_facts(h, "system");

        if (h->facts == NULL) {
            findings_add(f, FAILED, h->host, "answer", h->err.hint[0] != '\0' ? h->err.hint : NULL, "%s",
                         h->err.msg);
        } else if (facts != NULL) {
            findings_add(f, PASSED, h->host, "answer", NULL, "clusterd %s",
                         judge_get_text_or_dash(facts, "clusterd"));
            check_host_os_state(h, facts, f);
            check_corosync_conf(h, &ring, f);
        }
    }
    check_only_link_on_bond(in, &ring, f);
    for (size_t i = 0; i < sizeof versions / sizeof *versions; i++) {
        check_software_version(in, &versions[i], f);
    }
    check_host_ids_are_unique(in, f);
}
