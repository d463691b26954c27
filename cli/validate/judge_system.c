/* judge_system.c - whether each host answers, and runs what the others run. */
#include "judge.h"

#include <stdio.h>
#include <string.h>

#include "common/json.h"
#include "compare.h"
#include "output/output.h"

#define TOKEN_MOST_MS 2500

static const struct version {
    const char *key, *least; /* least NULL: any */
    enum verdict differs;
    const char *remedy;
} versions[] = {
    {"architecture", NULL, FAILED, "VMs cannot move between them: make a cluster of each kind"},
    {"distribution", NULL, WARNING, "bring all hosts to the newest release, one after the other"},
    {"kernel", "5.3", WARNING,
     "install the same updates on all hosts, and reboot those that run an older kernel"},
    {"corosync", "3.1", WARNING, "install the same updates on all hosts, and restart corosync"},
    {"libvirt", "7.0", WARNING,
     "install the same updates on all hosts: a VM moves to a newer libvirt, not always back"},
    {"qemu", "5.2", WARNING,
     "install the same updates on all hosts: a VM moves to a newer QEMU, not always back"},
};

static bool is_older(const char *version, const char *least)
{
    unsigned a[2] = {0, 0}, b[2] = {0, 0};

    /* what is no version counts as 0.0 */
    (void)sscanf(version, "%u.%u", &a[0], &a[1]);
    (void)sscanf(least, "%u.%u", &b[0], &b[1]);
    return a[0] != b[0] ? a[0] < b[0] : a[1] < b[1];
}

static void judge_version(const struct inspection *in, const struct version *v, struct findings *f)
{
    bool fit = true;
    char all[900];
    unsigned values = compare_member(in, "system", v->key, all, sizeof all);

    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *facts = judge_facts(&in->host[i], "system");

        if (facts == NULL) {
            continue;
        }
        if (out_is_null(facts, v->key)) {
            findings_add(f, FAILED, in->host[i].host, v->key,
                         "install it: the package clusterd brings all that it needs", "it is not there");
            fit = false;
        } else if (judge_text(facts, v->key)[0] == '\0') {
            findings_add(f, WARNING, in->host[i].host, v->key,
                         "is the host busy, or does its disk hang? validate it again",
                         "it has not said its version in time");
            fit = false;
        } else if (v->least != NULL && is_older(judge_text(facts, v->key), v->least)) {
            findings_add(f, FAILED, in->host[i].host, v->key, "install a newer release of the distribution",
                         "%s is too old: %s is needed", judge_text(facts, v->key), v->least);
            fit = false;
        }
    }
    if (values > 1) {
        findings_add(f, v->differs, NULL, v->key, v->remedy, "%s", all);
    } else if (values == 1 && fit) {
        findings_add(f, PASSED, NULL, v->key, NULL, "%s", all);
    }
}

/* An update that waits for a reboot, and programs that would manage the same VMs. */
static void judge_state(const struct inspected *h, struct json_object *facts, struct findings *f)
{
    struct json_object *managers = out_get(facts, "managers");

    if (!out_bool(facts, "root")) {
        findings_add(f, FAILED, h->host, "rights", "run clusterctl as root",
                     "it was asked without being root, so much is not known");
    }
    if (out_bool(facts, "reboot_due")) {
        findings_add(f, WARNING, h->host, "reboot",
                     "reboot it; in a cluster its VMs move away first, by themselves",
                     "an update waits for a reboot");
    }
    if (managers == NULL) {
        return;
    }
    JSON_EACH(managers, it)
    {
        if (strcmp(judge_text(json_object_iter_peek_value(&it), "active"), "active") == 0) {
            findings_add(f, WARNING, h->host, "other managers",
                         "let only one program manage the VMs of a host: move what the other one has, then "
                         "switch it off",
                         "%s runs", json_object_iter_peek_name(&it));
        }
    }
}

/* What a hand-made corosync.conf gets wrong without corosync saying a word. */
static void judge_corosync(const struct inspected *h, struct findings *f)
{
    struct json_object *conf = out_get(judge_facts(h, "membership"), "corosync");
    int64_t token_ms = out_int(conf, "token_ms");

    if (conf == NULL || out_bool(conf, "free")) {
        return; /* setup writes one */
    }
    if (!out_is_null(conf, "ignored")) {
        findings_add(f, WARNING, h->host, "corosync.conf",
                     "put them into totem { interface { linknumber: 0 … } }, on all hosts; then: "
                     "corosync-cfgtool -R",
                     "corosync passes over what stands in totem itself: %s", out_text(conf, "ignored"));
    }
    if (token_ms > TOKEN_MOST_MS) { /* the token is lost, then the others agree on that: 1.2 times as long */
        findings_add(
            f, WARNING, h->host, "token",
            "token: 1000 and token_coefficient: 0 in totem { }, on all hosts; then: corosync-cfgtool -R",
            "a dead host is noticed only after %.0f s", (double)token_ms * 2.2 / 1000);
    }
}

static const char *identity(const struct inspected *host, const void *x)
{
    const char *const *member = x; /* topic, key */
    struct json_object *facts = judge_facts(host, member[0]);

    return out_is_null(facts, member[1]) ? NULL : judge_text(facts, member[1]);
}

/* Names the first two hosts that have the same; true: there are such. */
static bool judge_clones(const struct inspection *in, const char *const member[2], const char *test,
                         enum verdict verdict, const char *what, const char *remedy, struct findings *f)
{
    for (unsigned i = 0; i < in->hosts; i++) {
        const char *a = identity(&in->host[i], member);

        for (unsigned k = i + 1; k < in->hosts && a != NULL; k++) {
            const char *b = identity(&in->host[k], member);

            if (b != NULL && strcmp(a, b) == 0) {
                findings_add(f, verdict, NULL, test, remedy, "%s and %s have the same %s", in->host[i].host,
                             in->host[k].host, what);
                return true;
            }
        }
    }
    return false;
}

static void judge_identities(const struct inspection *in, struct findings *f)
{
    unsigned known = 0;
    bool found = judge_clones(
        in, (const char *const[]){"system", "machine_id"}, "machine-id", WARNING,
        "/etc/machine-id: one is a copy of the other, and DHCP may give both one address",
        "on the copy: rm /etc/machine-id /var/lib/dbus/machine-id; systemd-machine-id-setup; then reboot it",
        f);

    found |= judge_clones(
        in, (const char *const[]){"libvirt", "uuid"}, "host UUID", FAILED,
        "UUID for libvirt, which moves no VM between them",
        "on one of them: set host_uuid in /etc/libvirt/libvirtd.conf to what uuidgen prints, then: "
        "systemctl restart libvirtd",
        f);
    for (unsigned i = 0; i < in->hosts; i++) {
        known += judge_facts(&in->host[i], "system") != NULL;
    }
    if (!found && known > 1) {
        findings_add(f, PASSED, NULL, "identity", NULL, "no host is a copy of another one");
    }
}

void judge_system(const struct inspection *in, struct findings *f)
{
    for (unsigned i = 0; i < in->hosts; i++) {
        const struct inspected *h = &in->host[i];
        struct json_object *facts = judge_facts(h, "system");

        if (h->facts == NULL) {
            findings_add(f, FAILED, h->host, "answer", h->err.hint[0] != '\0' ? h->err.hint : NULL, "%s",
                         h->err.msg);
        } else if (facts != NULL) {
            findings_add(f, PASSED, h->host, "answer", NULL, "clusterd %s", judge_text(facts, "clusterd"));
            judge_state(h, facts, f);
            judge_corosync(h, f);
        }
    }
    for (size_t i = 0; i < sizeof versions / sizeof *versions; i++) {
        judge_version(in, &versions[i], f);
    }
    judge_identities(in, f);
}
