/* judge_processors.c - checks that KVM works, and that the CPUs allow live migration between all hosts. */
#include "judge.h"

#include <stdio.h>
#include <string.h>

#include "compare.h"
#include "output/output.h"

#define NAMES_MAX 12 /* most CPU flags to name in a finding; any others are only counted */

static bool has_kvm(const struct inspected *host)
{
    return strcmp(judge_get_text_or_dash(judge_get_host_topic_facts(host, "processors"), "kvm"), "works") ==
           0;
}

/* Returns the CPU models and features that a host offers to guests. Returns NULL, to leave the host out of
 * CPU comparisons, if it lacks KVM while another host has it: it cannot run that host's VMs anyway. */
static struct json_object *host_guest_cpu_capabilities(const struct inspection *in, unsigned host_index)
{
    for (unsigned i = 0; i < in->hosts && !has_kvm(&in->host[host_index]); i++) {
        if (has_kvm(&in->host[i])) {
            return NULL;
        }
    }
    return out_get(judge_get_host_topic_facts(&in->host[host_index], "processors"), "guests");
}

static const char *kvm_remedy(struct json_object *facts)
{
    if (strcmp(judge_get_text_or_dash(facts, "kvm"), "hangs") == 0) {
        return "reboot the host and check the kernel log (dmesg); if the host is itself a VM, nested "
               "virtualization may not work";
    }
    return out_bool(facts, "virtualization") ? "load the kernel module (modprobe kvm_intel or modprobe "
                                               "kvm_amd); if that fails, dmesg shows why"
                                             : "enable virtualization (VT-x, SVM) in the host's firmware, or "
                                               "nested virtualization if the host is itself a VM";
}

static void check_kvm_works(const struct inspection *in, struct findings *f)
{
    unsigned works = 0, known = 0;

    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *facts = judge_get_host_topic_facts(&in->host[i], "processors");

        if (facts == NULL) {
            continue;
        }
        known++;
        if (has_kvm(&in->host[i])) {
            works++;
        } else {
            findings_add(f, FAILED, in->host[i].host, "KVM", kvm_remedy(facts), "%s%s",
                         strcmp(judge_get_text_or_dash(facts, "kvm"), "absent") == 0
                             ? "/dev/kvm does not exist"
                         : strcmp(judge_get_text_or_dash(facts, "kvm"), "hangs") == 0
                             ? "a minimal test guest hangs"
                             : judge_get_text_or_dash(facts, "kvm"),
                         "; KVM guests cannot run");
        }
    }
    if (works > 0 && works == known) {
        findings_add(f, PASSED, NULL, "KVM", NULL, "KVM works on %s", works > 1 ? "all hosts" : "the host");
    }
}

/* Whether every inspected host can run the CPU model. Lowers *min_feature_count to the smallest number of CPU
 * features that any host reports for this model. */
static bool all_hosts_support_cpu_model(const struct inspection *in, const char *model,
                                        int64_t *min_feature_count)
{
    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *models = out_get(host_guest_cpu_capabilities(in, i), "models");

        if (models != NULL && out_is_null(models, model)) {
            return false;
        }
        if (models != NULL && out_int(models, model) < *min_feature_count) {
            *min_feature_count = out_int(models, model);
        }
    }
    return true;
}

/* Returns the model with the most features that all hosts can run, or NULL. Sets *reporting_hosts_out to the
 * number of hosts that reported their models. */
static const char *best_common_cpu_model(const struct inspection *in, unsigned *reporting_hosts_out)
{
    struct json_object *models = NULL;
    const char *best = NULL;
    int64_t most = 0;

    *reporting_hosts_out = 0;
    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *m = out_get(host_guest_cpu_capabilities(in, i), "models");

        models = models == NULL ? m : models;
        *reporting_hosts_out += m != NULL;
    }
    if (models == NULL) {
        return NULL;
    }
    JSON_EACH(models, it)
    {
        const char *name = json_object_iter_peek_name(&it);
        int64_t features = INT64_MAX;

        if (all_hosts_support_cpu_model(in, name, &features) && features > most) {
            best = name;
            most = features;
        }
    }
    return best;
}

/* Returns {"FLAG": true, …} with every flag that any host has. */
static struct json_object *collect_cpu_flags_of_all_hosts(const struct inspection *in)
{
    struct json_object *all = json_object_new_object();

    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *flags = out_get(host_guest_cpu_capabilities(in, i), "features");

        for (size_t k = 0; k < out_length(flags); k++) {
            put_bool(all, text_at(flags, k), true);
        }
    }
    return all;
}

/* Lists the flags of `all_flags` that are not in `host_flags`, and returns their number. */
static unsigned list_missing_flags(struct json_object *all_flags, struct json_object *host_flags, char *out,
                                   size_t size)
{
    unsigned n = 0;
    size_t len = 0;

    JSON_EACH(all_flags, it)
    {
        const char *flag = json_object_iter_peek_name(&it);

        if (!list_has(host_flags, flag) && n++ < NAMES_MAX && len < size) {
            len += (size_t)snprintf(out + len, size - len, "%s%s", n > 1 ? ", " : "", flag);
        }
    }
    if (n > NAMES_MAX && len < size) {
        (void)snprintf(out + len, size - len, " and %u more", n - NAMES_MAX);
    }
    return n;
}

static void report_missing_cpu_flags(const struct inspection *in, const char *common_model_to_suggest,
                                     struct findings *f)
{
    AUTO_JSON struct json_object *all = collect_cpu_flags_of_all_hosts(in);
    char names[600], remedy[300];

    (void)snprintf(remedy, sizeof remedy,
                   "for VMs that must live migrate, use a CPU model that all hosts support instead of "
                   "host-model or host-passthrough: <cpu mode='custom'><model>%s</model></cpu>",
                   common_model_to_suggest);
    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *flags = out_get(host_guest_cpu_capabilities(in, i), "features");

        if (flags != NULL && list_missing_flags(all, flags, names, sizeof names) > 0) {
            findings_add(f, WARNING, in->host[i].host, "flags", remedy,
                         "the CPU lacks flags that other hosts have: %s", names);
        }
    }
}

void judge_processors(const struct inspection *in, struct findings *f)
{
    char vendors[900], models[900];
    unsigned known, n = compare_fact_across_hosts(in, "processors", "vendor", vendors, sizeof vendors);
    const char *model = best_common_cpu_model(in, &known);

    check_kvm_works(in, f);
    if (n > 1) {
        findings_add(f, FAILED, NULL, "vendor",
                     "use a separate cluster for each CPU vendor: VMs cannot live migrate between vendors",
                     "%s", vendors);
    } else if (n == 1) {
        (void)compare_fact_across_hosts(in, "processors", "model", models, sizeof models);
        findings_add(f, PASSED, NULL, "vendor", NULL, "%s", models);
    }
    if (model != NULL) {
        findings_add(f, PASSED, NULL, "newest common model", NULL, "%s", model);
        report_missing_cpu_flags(in, model, f);
    } else if (known > 0) {
        findings_add(
            f, FAILED, NULL, "newest common model",
            "split the hosts into several clusters, so that the CPUs within each cluster are compatible",
            "no CPU model is supported by all hosts, so VMs cannot live migrate between them");
    }
}
