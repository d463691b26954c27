/* judge_certificates.c - checks that the hosts' certificates allow TLS migration, and do not expire soon. */
#include "judge.h"

#include <stdio.h>
#include <string.h>

#include "compare.h"
#include "output/output.h"

#define SOON_DAYS 30
#define ISSUE_HINT                                                                                           \
    "issue certificates to all hosts by repeating the setup with this cluster's name: clusterctl cluster "   \
    "setup NAME"

static const char *renewal_hint(struct json_object *certificate)
{
    return out_bool(certificate, "ours")
               ? "restart clusterd to renew the certificate (VMs keep running): systemctl restart clusterd"
               : "clusterd did not issue this certificate: renew it with the CA that issued it, or remove "
                 "the file and run: clusterctl cluster setup NAME";
}

static struct json_object *certificates_of(const struct inspected *host)
{
    return out_get(judge_get_host_topic_facts(host, "certificates"), "certificates");
}

/* Returns the first of the host's corosync addresses that the certificate lacks, or NULL. */
static const char *address_missing_from_certificate(const struct inspected *host,
                                                    struct json_object *certificate)
{
    struct json_object *links = out_get(judge_get_host_topic_facts(host, "network"), "links");

    for (size_t i = 0; i < out_length(links); i++) {
        struct json_object *link = json_object_array_get_idx(links, i);

        if (out_bool(link, "here") &&
            !list_has(out_get(certificate, "names"), judge_get_text_or_dash(link, "address"))) {
            return judge_get_text_or_dash(link, "address");
        }
    }
    return NULL;
}

/* Returns true if the certificate is valid and does not expire soon. */
static bool judge_certificate(const struct inspected *host, struct json_object *certificate,
                              struct findings *f)
{
    const char *use = judge_get_text_or_dash(certificate, "use"),
               *address = address_missing_from_certificate(host, certificate);

    if (!out_is_null(certificate, "fault")) {
        findings_add(f, FAILED, host->host, use, renewal_hint(certificate), "%s: %s",
                     judge_get_text_or_dash(certificate, "file"),
                     judge_get_text_or_dash(certificate, "fault"));
        return false;
    }
    /* Only a server certificate must contain the host's addresses. */
    if (strstr(use, "server") != NULL && address != NULL) {
        findings_add(
            f, FAILED, host->host, use, renewal_hint(certificate),
            "certificate %s does not include the address %s, which the other hosts use to reach this host",
            judge_get_text_or_dash(certificate, "file"), address);
        return false;
    }
    if (out_int(certificate, "days") < SOON_DAYS) {
        findings_add(f, WARNING, host->host, use, renewal_hint(certificate),
                     "certificate %s expires in %lld days", judge_get_text_or_dash(certificate, "file"),
                     (long long)out_int(certificate, "days"));
        return false;
    }
    return true;
}

/* Returns the CA that signed one of the host's certificates, or NULL. `certificate_purpose` is a string that
 * selects the certificate, such as "QEMU's server certificate". */
static const char *certificate_ca(const struct inspected *host, const void *certificate_purpose)
{
    struct json_object *all = certificates_of(host);

    for (size_t i = 0; i < out_length(all); i++) {
        struct json_object *c = json_object_array_get_idx(all, i);

        if (strcmp(judge_get_text_or_dash(c, "use"), certificate_purpose) == 0 &&
            !out_is_null(c, "authority")) {
            return judge_get_text_or_dash(c, "authority");
        }
    }
    return NULL;
}

static bool check_hosts_trust_same_ca(const struct inspection *in, struct findings *f)
{
    static const char *const uses[] = {"libvirt's server certificate", "QEMU's server certificate"};
    char all[900];

    for (size_t i = 0; i < sizeof uses / sizeof *uses; i++) {
        if (compare_value_across_hosts(in, certificate_ca, uses[i], all, sizeof all) > 1) {
            findings_add(f, FAILED, NULL, "authority", ISSUE_HINT,
                         "%s: the hosts trust different certificate authorities (CAs), so they reject each "
                         "other's connections: %s",
                         uses[i], all);
            return false;
        }
    }
    return true;
}

/* Whether migration_transport is tls, so that live migration needs certificates. */
static bool is_tls_required(const struct inspection *in)
{
    for (size_t i = 0; i < out_length(in->options); i++) {
        struct json_object *o = json_object_array_get_idx(in->options, i);

        if (strcmp(judge_get_text_or_dash(o, "key"), "migration_transport") == 0) {
            return strcmp(judge_get_text_or_dash(o, "value"), "tls") == 0;
        }
    }
    return false;
}

void judge_certificates(const struct inspection *in, struct findings *f)
{
    unsigned with = 0, known = 0;
    int64_t days = INT64_MAX;
    bool fine = true, needed = is_tls_required(in);

    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *all = certificates_of(&in->host[i]);

        known += all != NULL;
        with += out_length(all) > 0;
        for (size_t k = 0; k < out_length(all); k++) {
            struct json_object *c = json_object_array_get_idx(all, k);

            fine = judge_certificate(&in->host[i], c, f) && fine;
            days = out_int(c, "days") < days ? out_int(c, "days") : days;
        }
    }
    fine = check_hosts_trust_same_ca(in, f) && fine;
    for (unsigned i = 0; i < in->hosts && (with > 0 || needed); i++) {
        struct json_object *all = certificates_of(&in->host[i]);

        /* Warn about a host without certificates only if it is already a cluster member (it has a
         * journal). Any other host gets its certificates when it joins. */
        if (all != NULL && out_length(all) == 0 &&
            !out_is_null(judge_get_host_topic_facts(&in->host[i], "membership"), "journal")) {
            findings_add(f, WARNING, in->host[i].host, "certificates", ISSUE_HINT,
                         "the host has no certificates: %s",
                         needed ? "no VM can live migrate to or from it, because migration_transport is tls"
                                : "migrations to and from it use SSH with root's keys");
            fine = false;
        }
    }
    if (known > 0 && with == 0 && !needed) {
        findings_add(f, PASSED, NULL, "certificates", NULL,
                     "no certificates yet; migrations use SSH until the cluster setup creates them");
    } else if (with > 0 && fine) {
        findings_add(f, PASSED, NULL, "certificates", NULL, "valid for %lld days", (long long)days);
    }
}
