#include "judge.h"

#include <string.h>

#include "output/output.h"

static const struct {
    const char *topic, *title;
    void (*judge)(const struct inspection *in, struct findings *f);
} topics[] = {
    {"cluster", "Cluster", judge_cluster},    {"system", "System and versions", judge_system},
    {"processors", "CPUs", judge_processors}, {"memory", "Memory and limits", judge_memory},
    {"names", "Host names", judge_names},     {"clocks", "Clocks", judge_clocks},
    {"network", "Network", judge_network},    {"libvirt", "libvirt and QEMU", judge_libvirt},
    {"watchdog", "Watchdog", judge_watchdog}, {"certificates", "Certificates", judge_certificates},
    {"volumes", "Storage", judge_volumes},    {"vms", "VMs", judge_vms},
    {"timing", "Timing", judge_timing},
};

struct json_object *judge_get_host_topic_facts(const struct inspected *host, const char *topic)
{
    struct json_object *facts = out_get(host->facts, topic);

    return out_get(facts, "error") == NULL ? facts : NULL;
}

const char *judge_get_text_or_dash(struct json_object *o, const char *key)
{
    const char *text = get_text(o, key);

    return text != NULL ? text : "-";
}

static void judge_topic_at_index(const struct inspection *in, struct findings *f, size_t i)
{
    findings_begin_topic(f, topics[i].topic, topics[i].title);
    for (unsigned k = 0; k < in->hosts; k++) {
        struct json_object *facts = out_get(in->host[k].facts, topics[i].topic);

        if (facts != NULL && out_get(facts, "error") != NULL) {
            findings_add(
                f, FAILED, in->host[k].host, topics[i].topic,
                "check that host for a hung libvirtd or a hung mount, and read its kernel log (dmesg)", "%s",
                out_text(facts, "error"));
            findings_set_last_test_title(f, topics[i].title);
        }
        if (out_length(out_get(facts, "slow_programs")) > 0) {
            findings_add(f, WARNING, in->host[k].host, topics[i].topic,
                         "check the load on that host, then run again: clusterctl validate",
                         "some results may be incomplete, because these programs did not respond in time: %s",
                         out_join(out_get(facts, "slow_programs")));
            findings_set_last_test_title(f, topics[i].title);
        }
    }
    topics[i].judge(in, f);
}

void judge_topic(const struct inspection *in, struct findings *f, const char *topic)
{
    for (size_t i = 0; i < sizeof topics / sizeof *topics; i++) {
        if (strcmp(topics[i].topic, topic) == 0) {
            judge_topic_at_index(in, f, i);
        }
    }
}

void judge_all_topics(const struct inspection *in, struct findings *f)
{
    for (size_t i = 0; i < sizeof topics / sizeof *topics; i++) {
        judge_topic_at_index(in, f, i);
    }
}
