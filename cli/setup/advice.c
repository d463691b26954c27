#include "advice.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "common/units.h"
#include "common/watchdog_driver.h"
#include "output/output.h"
#include "validate/ring.h"

#define FAST_WITNESS_MS 100  /* per I/O; this leaves room for a stall of 3 s */
#define TAKEOVER_MS     3500 /* for the survivor to get the witness's vote and renew its own lease (W1) */
#define RESET_MS        5000 /* lets a crashed clusterd restart before the watchdog resets the host */
#define MARGINS_MS      2700 /* what W2 adds for the age of the last heartbeat and for clock drift */

static bool ports_are_known(const struct inspected *host, const char *address)
{
    struct json_object *own = out_get(judge_get_host_topic_facts(host, "network"), "addresses");

    return out_bool(out_find(own, "address", address), "ports_complete");
}

/* Whether each host reaches all others on its first and its last link, through different cables. */
static bool has_independent_links(const struct setup_plan *plan, const struct inspection *in)
{
    if (plan->links < 2 || in->joining != NULL) {
        return false;
    }
    for (unsigned i = 0; i < in->hosts; i++) {
        const struct inspected *host = &in->host[i];
        const char *first = plan->node[i].address[0], *last = plan->node[i].address[plan->links - 1];

        if (!ports_are_known(host, first) || !ports_are_known(host, last) ||
            ring_find_shared_port(host, first, last) != NULL ||
            ring_count_connected_peers(host, 0) + 1 < plan->nodes ||
            ring_count_connected_peers(host, plan->links - 1) + 1 < plan->nodes) {
            return false;
        }
    }
    return true;
}

static bool is_fast_witness(struct json_object *witness)
{
    return out_is_null(witness, "problem") && strcmp(out_text(witness, "state"), "votes") == 0 &&
           !out_is_null(witness, "latency_ms") && out_int(witness, "latency_ms") <= FAST_WITNESS_MS;
}

static int64_t most_expiries_until_reset(const struct inspection *in)
{
    unsigned most = 1;

    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *devices =
            out_get(judge_get_host_topic_facts(&in->host[i], "watchdog"), "devices");

        for (size_t k = 0; k < out_length(devices); k++) {
            const char *driver = judge_get_text_or_dash(json_object_array_get_idx(devices, k), "identity");

            most = MAX(most, watchdog_expiries_until_reset(driver));
        }
    }
    return most;
}

bool advice_choose_short_timeouts(const struct setup_plan *plan, const struct inspection *in,
                                  const struct forecast *f, struct json_object *quorum,
                                  struct short_timeouts *out)
{
    int64_t expiries = most_expiries_until_reset(in);

    if (!f->keeps_vms || f->detection_ms == 0 || !has_independent_links(plan, in) ||
        !is_fast_witness(out_get(quorum, "witness"))) {
        return false;
    }
    out->no_quorum_ms = howmany((f->detection_ms + TAKEOVER_MS) * 100 / BEGIN_PERCENT, 1000) * 1000;
    out->watchdog_ms = howmany(RESET_MS / expiries, 1000) * 1000;
    out->takeover_ms = out->no_quorum_ms + out->watchdog_ms * expiries + MARGINS_MS;
    return out->takeover_ms + 1000 < f->takeover_ms;
}

static void print_short_timeouts(const struct short_timeouts *t, const struct forecast *f, unsigned nodes)
{
    printf("\nThe hosts have two independent links and a fast witness, so shorter timeouts can recover a "
           "host without\npower in about %s. But if the witness stalls for a few seconds while a host fails, "
           "the surviving\nhost may then stop its VMs too. To use these timeouts, run:\n\n",
           duration_text(forecast_failover_ms(f, t->takeover_ms)).text);
    printf("   clusterctl option set no_quorum_timeout_ms=%" PRId64 "\n", t->no_quorum_ms);
    if (nodes > 2) {
        printf("   clusterctl option set outage_grace_ms=%" PRId64 "\n", t->no_quorum_ms / 2);
    }
    printf("\nThen, on one host at a time, set this in /etc/clusterd/clusterd.conf and restart clusterd:\n\n "
           "  watchdog_timeout_ms = %" PRId64 "\n",
           t->watchdog_ms);
}

static bool depends_on_one_port(const struct setup_plan *plan, const struct inspection *in)
{
    for (unsigned i = 0; plan->links == 2 && in->joining == NULL && i < in->hosts; i++) {
        if (ring_find_shared_port(&in->host[i], plan->node[i].address[0], plan->node[i].address[1]) != NULL) {
            return true;
        }
    }
    return plan->links < 2;
}

/* A new cluster has neither watchdogs nor a witness yet, so this states both outcomes. The cluster's own
 * prediction follows. */
static void print_one_link_warning(struct json_object *predictions)
{
    printf("\nONE LINK: corosync has no independent second link. A host with a watchdog must stop its VMs, "
           "or is reset,\nwhen it loses both the other hosts and the witness (K5). A switch reboot then "
           "stops all VMs, unless the\nwitness is reachable without that switch. Put the witness on a "
           "separate storage network, or connect the\nhosts with a direct cable or a second switch and "
           "run:\n\n   clusterctl cluster link add SUBNET\n");
    for (size_t i = 0; i < out_length(predictions); i++) {
        struct json_object *group = json_object_array_get_idx(predictions, i);

        printf("\nIf the cluster network fails now, on %s %s.\n", out_join(out_get(group, "nodes")),
               out_text(group, "text"));
    }
}

void advice_print_after_setup(const struct setup_plan *plan, const struct inspection *in,
                              const struct forecast *f, struct json_object *quorum)
{
    struct short_timeouts timeouts;

    if (plan->nodes > 1 && depends_on_one_port(plan, in)) {
        print_one_link_warning(out_get(quorum, "network_outage"));
    } else if (advice_choose_short_timeouts(plan, in, f, quorum, &timeouts)) {
        print_short_timeouts(&timeouts, f, plan->nodes);
    }
}
