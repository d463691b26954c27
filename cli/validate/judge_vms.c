/* judge_vms.c - checks that each VM could run on another node, both by migration and after a crash. */
#include "judge.h"

#include <stdio.h>
#include <string.h>

#include "common/json.h"
#include "output/output.h"

#define NAMES_MAX 6 /* VMs named in a finding; the rest are only counted */

/* Whether a problem from the `status` reply is about a VM. The name in the problem does not tell, because
 * a node or a volume can have the same name as a VM. */
static bool problem_is_about_vm(struct json_object *problem)
{
    return strncmp(judge_get_text_or_dash(problem, "code"), "vm-", 3) == 0;
}

/* Reports the problems that clusterd lists for a VM: it cannot run, can run only on some nodes, or needs a
 * restart. Returns their number. */
static unsigned report_vm_problems(struct findings *f, struct json_object *problems, const char *vm)
{
    unsigned found = 0;

    for (size_t i = 0; i < out_length(problems); i++) {
        struct json_object *p = json_object_array_get_idx(problems, i);

        if (strcmp(judge_get_text_or_dash(p, "about"), vm) == 0 && problem_is_about_vm(p)) {
            findings_add(f, WARNING, NULL, "VM",
                         out_is_null(p, "hint") ? NULL : judge_get_text_or_dash(p, "hint"), "%s",
                         judge_get_text_or_dash(p, "text"));
            found++;
        }
    }
    return found;
}

/* Reports if the VM would block a drain of its node. Returns 1 in that case, else 0. */
static unsigned warn_if_vm_blocks_drain(struct findings *f, struct json_object *drain_plan, const char *vm,
                                        const char *node_name)
{
    char hint[160];

    (void)snprintf(hint, sizeof hint, "clusterctl explain vm %s", vm);
    for (size_t i = 0; i < out_length(drain_plan); i++) {
        struct json_object *row = json_object_array_get_idx(drain_plan, i);

        if (strcmp(judge_get_text_or_dash(row, "vm"), vm) == 0 && out_bool(row, "refused")) {
            findings_add(f, WARNING, NULL, "VM",
                         out_is_null(row, "hint") ? hint : judge_get_text_or_dash(row, "hint"),
                         "VM '%s' would block a drain of node '%s': %s", vm, node_name,
                         judge_get_text_or_dash(row, "why"));
            return 1;
        }
    }
    return 0;
}

/* ---- CPU models ---- */

/* Lists the hosts that do not support this CPU model, such as "node2, node3". Skips hosts whose models are
 * unknown. */
static const char *list_hosts_lacking_cpu_model(const struct inspection *in, const char *model, char out[256])
{
    size_t len = 0;

    out[0] = '\0';
    for (unsigned i = 0; i < in->hosts && len < 256; i++) {
        struct json_object *models =
            out_get(out_get(judge_get_host_topic_facts(&in->host[i], "processors"), "guests"), "models");

        if (models != NULL && out_is_null(models, model)) {
            len += (size_t)snprintf(out + len, 256 - len, "%s%s", len > 0 ? ", " : "", in->host[i].host);
        }
    }
    return out;
}

/* Whether the hosts offer different CPU features to VMs that use the host's CPU model. */
static bool cpu_features_differ_between_hosts(const struct inspection *in)
{
    struct json_object *first = NULL;

    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *features =
            out_get(out_get(judge_get_host_topic_facts(&in->host[i], "processors"), "guests"), "features");

        first = first != NULL ? first : features;
        if (features != NULL && json_object_equal(first, features) == 0) {
            return true;
        }
    }
    return false;
}

static void check_vm_cpu_models(const struct inspection *in, struct findings *f)
{
    static const char remedy[] =
        "use the newest CPU model that all nodes support: clusterctl vm set VM cpu=cluster";
    char hosts[256], names[400] = "";
    unsigned n = 0;
    size_t len = 0;

    JSON_EACH(in->models, it)
    {
        const char *vm = json_object_iter_peek_name(&it),
                   *model = json_object_get_string(json_object_iter_peek_value(&it));

        if (strncmp(model, "host-", 5) == 0) {
            if (n++ < NAMES_MAX && len < sizeof names) {
                len += (size_t)snprintf(names + len, sizeof names - len, "%s%s", len > 0 ? ", " : "", vm);
            }
        } else if (list_hosts_lacking_cpu_model(in, model, hosts)[0] != '\0') {
            findings_add(f, WARNING, NULL, "processor", remedy,
                         "VM '%s' uses CPU model %s and cannot run on %s, where that model is not supported",
                         vm, model, hosts);
        }
    }
    if (n > 0 && cpu_features_differ_between_hosts(in)) {
        findings_add(f, WARNING, NULL, "processor", remedy,
                     "%u VMs use their host's CPU model, but the hosts have different CPUs, so live "
                     "migration is not always possible: %s%s",
                     n, names, n > NAMES_MAX ? "…" : "");
    }
}

void judge_vms(const struct inspection *in, struct findings *f)
{
    struct json_object *vms = out_get(in->status, "vms"), *problems = out_get(in->status, "problems");
    size_t n = out_length(vms), bad = 0;

    for (size_t i = 0; i < n; i++) {
        struct json_object *vm = json_object_array_get_idx(vms, i);
        const char *name = judge_get_text_or_dash(vm, "name"), *owner = judge_get_text_or_dash(vm, "owner");

        if (report_vm_problems(f, problems, name) > 0) {
            bad++;
        } else if (out_length(out_get(in->status, "nodes")) > 1) {
            bad += warn_if_vm_blocks_drain(f, out_get(in->plans, owner), name, owner);
        }
    }
    if (in->models != NULL) {
        check_vm_cpu_models(in, f);
    }
    if (bad < n) {
        findings_add(f, PASSED, NULL, "VMs", NULL, "%zu of %zu VMs can run on another node", n - bad, n);
    }
}
