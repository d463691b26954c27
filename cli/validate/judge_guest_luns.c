/* judge_guest_luns.c - checks that the hosts leave the LVM and RAID on the VMs' LUNs alone. */
#include "judge.h"

#include "output/output.h"

#define TEST "guest LUNs"

void judge_guest_luns(const struct inspected *host, struct findings *f)
{
    struct json_object *luns = out_get(judge_get_host_topic_facts(host, "volumes"), "guest_luns");
    struct json_object *problems = out_get(luns, "problems");

    for (size_t i = 0; i < out_length(problems); i++) {
        struct json_object *problem = json_object_array_get_idx(problems, i);

        findings_add(f, WARNING, host->host, TEST, judge_get_text_or_dash(problem, "remedy"), "%s",
                     judge_get_text_or_dash(problem, "seen"));
    }
    if (luns != NULL && out_length(problems) == 0) {
        findings_add(f, PASSED, host->host, TEST, NULL,
                     "LUNs that are filtered from the host's LVM and RAID: %s",
                     judge_get_text_or_dash(luns, "count"));
    }
}
