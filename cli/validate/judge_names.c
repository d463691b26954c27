/* judge_names.c - checks that each host has a valid, unique name that the other hosts can resolve. */
#include "judge.h"

#include <glib.h>
#include <stdio.h>
#include <string.h>

#include "common/name.h"
#include "listing.h"
#include "output/output.h"

static const char *reported_host_name(const struct inspected *host)
{
    return judge_get_text_or_dash(judge_get_host_topic_facts(host, "names"), "name");
}

bool judge_is_valid_node_name(const char *name)
{
    return name_valid(name) && !g_str_has_prefix(name, "localhost");
}

static void judge_host_name(const struct inspection *in, const struct inspected *host, struct findings *f)
{
    struct json_object *facts = judge_get_host_topic_facts(host, "names");
    const char *name = reported_host_name(host);
    char remedy[200];

    if (!judge_is_valid_node_name(name)) {
        findings_add(f, FAILED, host->host, "name",
                     "set a host name of at most 63 letters, digits, '.', '-' and '_' that does not begin "
                     "with 'localhost': hostnamectl set-hostname NAME",
                     "host name '%s' is not a valid node name", name);
        return;
    }
    for (const struct inspected *other = in->host; other < host; other++) {
        if (judge_get_host_topic_facts(other, "names") != NULL &&
            strcmp(reported_host_name(other), name) == 0) {
            findings_add(f, FAILED, host->host, "name",
                         "give this host a unique name: hostnamectl set-hostname NAME",
                         "%s has the same host name, '%s'", other->host, name);
            return;
        }
    }
    if (!out_is_null(facts, "unknown")) {
        (void)snprintf(remedy, sizeof remedy, "echo '127.0.1.1 %s' >>/etc/hosts", name);
        findings_add(f, WARNING, host->host, "name", remedy,
                     "the host cannot resolve its own name '%s' (%s), which delays libvirt and sudo", name,
                     judge_get_text_or_dash(facts, "unknown"));
    }
}

/* ---- name resolution on the other hosts ---- */

static bool has_address(const struct inspected *host, const char *address)
{
    struct json_object *list = out_get(judge_get_host_topic_facts(host, "network"), "addresses");

    for (size_t i = 0; i < out_length(list); i++) {
        if (strcmp(judge_get_text_or_dash(json_object_array_get_idx(list, i), "address"), address) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns an address that the host's name resolves to but that the host does not have, or NULL. */
static const char *wrong_resolved_address(const struct inspected *host, struct json_object *resolution_result)
{
    struct json_object *list = out_get(resolution_result, "addresses");

    for (size_t i = 0; judge_get_host_topic_facts(host, "network") != NULL && i < out_length(list); i++) {
        const char *address = text_at(list, i);

        if (!has_address(host, address)) {
            return address;
        }
    }
    return NULL;
}

/* Returns an address of the host that the others can reach, for the suggested /etc/hosts line. */
static const char *reachable_host_address(const struct inspected *host)
{
    struct json_object *list = out_get(judge_get_host_topic_facts(host, "network"), "addresses");

    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *a = json_object_array_get_idx(list, i);

        if (!out_bool(a, "inner")) {
            return judge_get_text_or_dash(a, "address");
        }
    }
    return "ADDRESS";
}

/* Checks that the other hosts resolve this host's name to its own addresses. A problem fails the test only
 * if the host has no certificate, because migrations then connect to it by name. */
static void judge_name_resolution(const struct inspection *in, const struct inspected *host,
                                  struct findings *f)
{
    bool by_name = in->status != NULL && !out_bool(judge_get_host_topic_facts(host, "names"), "certificate");
    struct listing unknown = LISTING_INIT, wrong = LISTING_INIT;
    char remedy[300];

    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *names = out_get(in->host[i].probed, "names");

        for (size_t k = 0; k < out_length(names); k++) {
            struct json_object *n = json_object_array_get_idx(names, k);
            const char *other = wrong_resolved_address(host, n);

            if (strcmp(judge_get_text_or_dash(n, "host"), host->host) != 0) {
                continue;
            }
            if (other != NULL) {
                listing_add(&wrong, "%s resolves '%s' to %s", in->host[i].host,
                            judge_get_text_or_dash(n, "name"), other);
            } else if (!out_is_null(n, "error")) {
                listing_add(&unknown, "%s", in->host[i].host);
            }
        }
    }
    (void)snprintf(remedy, sizeof remedy, "add this entry to DNS, or to /etc/hosts on those hosts: %s %s",
                   reachable_host_address(host), reported_host_name(host));
    if (wrong.n > 0) {
        findings_add(f, by_name ? FAILED : WARNING, host->host, "known", remedy,
                     "the host name resolves to a wrong address: %s", listing_text(&wrong));
    }
    if (unknown.n > 0 && by_name) {
        findings_add(f, FAILED, host->host, "known", remedy,
                     "%s cannot resolve this host's name, and so cannot migrate VMs to this host",
                     listing_text(&unknown));
    } else if (unknown.n > 0) {
        findings_add(
            f, PASSED, host->host, "known", NULL,
            "%s cannot resolve this host's name; this is harmless, because the cluster uses IP addresses",
            listing_text(&unknown));
    }
}

void judge_names(const struct inspection *in, struct findings *f)
{
    struct listing all = LISTING_INIT;
    unsigned before = f->count[WARNING] + f->count[FAILED];

    for (unsigned i = 0; i < in->hosts; i++) {
        if (judge_get_host_topic_facts(&in->host[i], "names") != NULL) {
            judge_host_name(in, &in->host[i], f);
            judge_name_resolution(in, &in->host[i], f);
            judge_dependence_on_dns(in, &in->host[i], f);
            listing_add(&all, "%s", reported_host_name(&in->host[i]));
        }
    }
    if (all.n > 0 && f->count[WARNING] + f->count[FAILED] == before) {
        findings_add(f, PASSED, NULL, "names", NULL, "%s", listing_text(&all));
    }
}
