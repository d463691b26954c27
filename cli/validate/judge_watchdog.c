/* judge_watchdog.c - reports each host's watchdog device, which can reset a host that hangs. */
#include "judge.h"

#include <stdio.h>

#include "compare.h"
#include "output/output.h"

/* Describes the host's first watchdog device, which is the first that the kernel registered. */
static const char *describe_watchdog(const struct inspected *host, const void *unused)
{
    static char text[2][200];
    static unsigned next;
    struct json_object *devices = out_get(judge_get_host_topic_facts(host, "watchdog"), "devices"), *d;

    (void)unused;
    if (devices == NULL) {
        return NULL;
    }
    if (out_length(devices) == 0) {
        return "none";
    }
    d = json_object_array_get_idx(devices, 0);
    next = (next + 1) % 2;
    if (out_is_null(d, "identity")) {
        (void)snprintf(text[next], sizeof text[next], "/dev/%s, unknown driver",
                       judge_get_text_or_dash(d, "device"));
    } else { /* ipmi_watchdog reports its action, but no state */
        bool ipmi = !out_is_null(d, "action");

        (void)snprintf(text[next], sizeof text[next], "%s, %s s, %s%s", judge_get_text_or_dash(d, "identity"),
                       judge_get_text_or_dash(d, "timeout"), ipmi ? "action " : "",
                       judge_get_text_or_dash(d, ipmi ? "action" : "state"));
    }
    return text[next];
}

/* Reports each host's watchdog device, for information only. This test always passes, because a watchdog
 * is optional: without one, the other nodes fence a hung host. */
void judge_watchdog(const struct inspection *in, struct findings *f)
{
    char all[900];

    if (compare_value_across_hosts(in, describe_watchdog, NULL, all, sizeof all) > 0) {
        findings_add(f, PASSED, NULL, "watchdog", NULL,
                     "%s; clusterd uses a watchdog only on hosts where it is configured in clusterd.conf",
                     all);
    }
}
