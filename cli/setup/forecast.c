#include "forecast.h"

#include <stdio.h>
#include <string.h>

#include "host/ask.h"
#include "request/client.h"
#include "common/clock.h"
#include "common/units.h"
#include "output/output.h"
#include "validate/cluster.h"
#include "validate/timing.h"

#define START_MS   700 /* time for libvirt to start QEMU (tests/bench/README.md) */
#define INSPECT_MS 20000
/* How long to wait for watchdogs; a node announces its own about 2 s after joining. */
#define ARMING_MS 5000
#define POLL_MS   300

/* Reads corosync's current timeouts. The values from the validation before the setup are outdated, because
 * corosync has since been started or gained a node. */
static void read_corosync_timeouts(struct forecast *f)
{
    AUTO_JSON struct json_object *request = json_tokener_parse("{\"topics\": [\"timing\"]}");
    struct asked here = {.host = "this host", .way = ASK_HERE, .request = request};

    ask_hosts_in_parallel("inspect", &here, 1, INSPECT_MS);
    f->token_ms = out_int(out_get(here.result, "timing"), "token_ms");
    f->detection_ms = f->token_ms + out_int(out_get(here.result, "timing"), "consensus_ms");
    json_object_put(here.result);
}

static void find_slowest_power_fence_device(struct forecast *f, struct cli *c)
{
    AUTO_JSON struct json_object *fences = cluster_test_fences(c);

    for (size_t i = 0; i < out_length(fences); i++) {
        struct json_object *fence = json_object_array_get_idx(fences, i);
        bool works = strcmp(judge_get_text_or_dash(out_get(fence, "test"), "state"), "done") == 0;
        bool cuts_power = out_is_null(out_get(fence, "parameters"), "devices");

        if (works && cuts_power && timing_estimate_fencing_ms(fence) > f->fence_ms) {
            f->fence_ms = timing_estimate_fencing_ms(fence);
            (void)snprintf(f->fence, sizeof f->fence, "%s", judge_get_text_or_dash(fence, "name"));
        }
    }
}

static bool host_has_watchdog_configured(const struct inspection *in, const char *node)
{
    for (unsigned i = 0; i < in->hosts; i++) {
        if (strcmp(judge_get_text_or_dash(judge_get_host_topic_facts(&in->host[i], "system"), "name"),
                   node) == 0) {
            return !out_is_null(judge_get_host_topic_facts(&in->host[i], "timing"), "watchdog");
        }
    }
    return false;
}

/* Records the longest time that the cluster waits for a lost node's watchdog to reset it, and which nodes
 * have no watchdog. Returns false if the caller should retry: the query failed, or a node has a watchdog
 * configured but has not announced it yet. */
static bool read_watchdog_reset_wait_times(struct forecast *f, struct cli *c, const struct inspection *in)
{
    AUTO_JSON struct json_object *status = cluster_fetch_status(c);
    struct json_object *nodes = out_get(status, "nodes");
    bool complete = status != NULL;

    cluster_fetch_watchdog_wait_times(c, nodes);
    f->unguarded = (struct listing)LISTING_INIT;
    for (size_t i = 0; i < out_length(nodes); i++) {
        struct json_object *node = json_object_array_get_idx(nodes, i);
        int64_t ms = out_int(node, "takeover_ms");

        f->takeover_ms = ms > f->takeover_ms ? ms : f->takeover_ms;
        if (ms == 0) {
            listing_add(&f->unguarded, "%s", judge_get_text_or_dash(node, "name"));
            complete = complete && !host_has_watchdog_configured(in, judge_get_text_or_dash(node, "name"));
        }
    }
    return complete;
}

void forecast_init(struct forecast *f, struct cli *c, const struct inspection *in)
{
    AUTO_JSON struct json_object *answer = NULL;
    int64_t until = monotonic_ms() + ARMING_MS, no_quorum_ms;

    *f = (struct forecast){.quorum = {.holds = true}};
    read_corosync_timeouts(f);
    find_slowest_power_fence_device(f, c);
    while (!read_watchdog_reset_wait_times(f, c, in) && monotonic_ms() < until) {
        client_pause(c, POLL_MS);
    }
    (void)client_call(c, "option list", NULL, &answer, NULL);
    f->keeps_vms =
        strcmp(out_text(out_find(out_get(answer, "options"), "key", "no_quorum"), "value"), "keep") == 0;
    no_quorum_ms = timing_get_option_value(out_get(answer, "options"), "no_quorum_timeout_ms");
    if (no_quorum_ms != 0 && f->detection_ms != 0) {
        timing_check_no_quorum_timeout(&f->quorum, no_quorum_ms, f->detection_ms);
    }
}

int64_t forecast_failover_ms(const struct forecast *f, int64_t confirm_off_ms)
{
    return f->detection_ms + confirm_off_ms + START_MS;
}

static void put_duration_or_null(struct json_object *o, const char *key, bool known, int64_t ms)
{
    put_json(o, key, known ? json_object_new_int64(ms) : NULL);
}

struct json_object *forecast_to_json(const struct forecast *f)
{
    struct json_object *o = json_object_new_object();
    bool known = f->detection_ms != 0;

    put_duration_or_null(o, "detection_ms", known, f->detection_ms);
    put_duration_or_null(o, "fence_ms", f->fence_ms != 0, f->fence_ms);
    put_duration_or_null(o, "failover_ms", known, forecast_failover_ms(f, f->fence_ms));
    put_duration_or_null(o, "watchdog_failover_ms", known && f->takeover_ms != 0,
                         forecast_failover_ms(f, f->takeover_ms));
    return o;
}

static void print_watchdog_failover_time(struct forecast *f)
{
    printf("\nIf a BMC loses power with its host, only the host's watchdog allows an automatic failover.\n");
    if (f->takeover_ms != 0) {
        printf("With the watchdog, the first VM runs on another host after about %s.\n",
               duration_text(forecast_failover_ms(f, f->takeover_ms)).text);
    }
    if (f->unguarded.n > 0) {
        printf("There is no usable watchdog on %s; to enable one, see docs/fencing.md.\n"
               "Without it, the host's VMs stay off until you run: clusterctl node confirm-down NODE\n",
               out_clean(listing_text(&f->unguarded)));
    }
}

void forecast_print_failover_time(struct forecast *f)
{
    if (f->detection_ms == 0) {
        return;
    }
    printf("\nExpected failover time, from a host's failure until its first VM runs on another host:\n\n");
    printf("   detection   %s (corosync's token timeout is %s)\n", duration_text(f->detection_ms).text,
           duration_text(f->token_ms).text);
    if (f->fence_ms != 0) {
        printf("   fencing     %s (estimated from a status query of the slowest device, '%s')\n",
               duration_text(f->fence_ms).text, out_clean(f->fence));
    } else {
        printf(
            "   fencing     unknown; after you add the fence devices, run: clusterctl validate --timing\n");
    }
    printf("   VM start    %s (typical; waiting for NFS locks and the guest's boot are additional)\n",
           duration_text(START_MS).text);
    printf("   total       about %s%s\n", duration_text(forecast_failover_ms(f, f->fence_ms)).text,
           f->fence_ms != 0 ? "" : " plus fencing");
    print_watchdog_failover_time(f);
    if (!f->quorum.holds) {
        printf("\nWARNING: with this detection time, %s must be %s. Run:\n\n   %s\n", f->quorum.name,
               f->quorum.bound, f->quorum.remedy);
    }
}
