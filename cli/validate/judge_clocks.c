/* judge_clocks.c - checks that the hosts' clocks agree, and that a time service synchronizes them. */
#include "judge.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/json.h"
#include "output/output.h"
#include "common/units.h"

#define SECOND_US 1000000
#define WARN_US   SECOND_US        /* from this offset on, events of different hosts appear out of order */
#define FAIL_US   (60 * SECOND_US) /* from this offset on, certificates might seem expired or not yet valid */
#define COARSE_US (60 * SECOND_US) /* tolerance if no probe measured the offset, as replies can be slow */
#define HOSTS_MAX 64
#define NO_OFFSET INT64_MAX

/* Returns how many microseconds the clock of host `measured_host` is ahead of that of host `measuring_host`,
 * from the most precise measurement that `measuring_host` made. Returns NO_OFFSET if it made none. */
static int64_t measured_clock_offset_us(const struct inspected *measuring_host,
                                        const struct inspected *measured_host)
{
    struct json_object *list = out_get(measuring_host->probed, "peers");
    int64_t best = NO_OFFSET, error = INT64_MAX;

    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *p = json_object_array_get_idx(list, i);

        if (strcmp(judge_get_text_or_dash(p, "name"), measured_host->host) == 0 &&
            !out_is_null(p, "clock_ahead_us") && out_int(p, "clock_error_us") < error) {
            error = out_int(p, "clock_error_us");
            best = out_int(p, "clock_ahead_us");
        }
    }
    return best;
}

/* Returns how many microseconds the host's clock is ahead of the first host's. */
static int64_t clock_ahead_us(const struct inspected *reference_host, const struct inspected *host)
{
    int64_t us = measured_clock_offset_us(reference_host, host),
            back = measured_clock_offset_us(host, reference_host);
    struct json_object *a = judge_get_host_topic_facts(reference_host, "clocks"),
                       *b = judge_get_host_topic_facts(host, "clocks");

    if (us != NO_OFFSET || back != NO_OFFSET) {
        return us != NO_OFFSET ? us : -back;
    }
    us = (out_int(b, "now_ms") - out_int(a, "now_ms")) * 1000;
    return us > COARSE_US || us < -COARSE_US ? us : 0;
}

static int compare_int64_ascending(const void *a, const void *b)
{
    const int64_t *x = a, *y = b;

    return (*x > *y) - (*x < *y);
}

/* Compares each clock with the median, so that the one wrong clock is reported rather than the correct
 * ones. */
static void check_clock_offsets(const struct inspected *const *hosts, unsigned n, struct findings *f)
{
    int64_t us[HOSTS_MAX], sorted[HOSTS_MAX], worst = 0;

    for (unsigned i = 0; i < n; i++) {
        sorted[i] = us[i] = i == 0 ? 0 : clock_ahead_us(hosts[0], hosts[i]);
    }
    qsort(sorted, n, sizeof *sorted, compare_int64_ascending);
    for (unsigned i = 0; i < n; i++) {
        int64_t off = us[i] - sorted[(n - 1) / 2], size = off < 0 ? -off : off;

        worst = size > worst ? size : worst;
        if (size >= WARN_US) {
            findings_add(
                f, size >= FAIL_US ? FAILED : WARNING, hosts[i]->host, "time",
                "set the clock now (chronyc makestep), and check that all hosts use the same time server",
                "the clock is %s %s %s%s", duration_text(size / 1000).text, off > 0 ? "ahead of" : "behind",
                n == 2 ? hosts[i == 0]->host : "the other hosts' clocks", n == 2 ? "'s clock" : "");
        }
    }
    if (worst < WARN_US && n > 1) {
        findings_add(f, PASSED, NULL, "time", NULL, "all clocks agree to within %" PRId64 " ms",
                     worst / 1000 + 1);
    }
}

/* Returns the first active time service, or NULL. */
static const char *active_time_service(struct json_object *facts)
{
    struct json_object *units = out_get(facts, "services");

    if (units != NULL) {
        JSON_EACH(units, it)
        {
            if (strcmp(judge_get_text_or_dash(json_object_iter_peek_value(&it), "active"), "active") == 0) {
                return json_object_iter_peek_name(&it);
            }
        }
    }
    return NULL;
}

static void check_time_sync_service(const struct inspected *host, struct findings *f)
{
    struct json_object *facts = judge_get_host_topic_facts(host, "clocks");
    const char *unit = active_time_service(facts);

    if (out_bool(facts, "synchronized")) {
        findings_add(f, PASSED, host->host, "time service", NULL, "the clock is synchronized by %s",
                     unit != NULL ? unit : "an unknown service");
    } else if (unit != NULL) {
        findings_add(f, WARNING, host->host, "time service",
                     "check which time servers respond: chronyc sources, or timedatectl timesync-status",
                     "%s is running, but has not synchronized the clock yet", unit);
    } else {
        findings_add(f, WARNING, host->host, "time service", "install a time service: apt install chrony",
                     "no time synchronization service is running");
    }
}

void judge_clocks(const struct inspection *in, struct findings *f)
{
    const struct inspected *host[HOSTS_MAX];
    unsigned n = 0;

    for (unsigned i = 0; i < in->hosts && n < HOSTS_MAX; i++) {
        if (judge_get_host_topic_facts(&in->host[i], "clocks") != NULL) {
            host[n++] = &in->host[i];
        }
    }
    if (n > 0) {
        check_clock_offsets(host, n, f);
    }
    for (unsigned i = 0; i < n; i++) {
        check_time_sync_service(host[i], f);
    }
}
