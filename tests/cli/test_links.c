/* Tests how clusterctl plans corosync links. It prefers a direct cable for the second link, refuses to add an
 * unreliable link, and never removes the only working link. It proposes shorter failover timeouts only if two
 * independent links work. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "cli/setup/advice.h"
#include "cli/setup/link_plan.h"
#include "cli/setup/links.h"

/* '#' is the host's number, and '@' its peer's. The IPv6 subnet shares the first link's port. */
#define ADDRESSES                                                                                            \
    "'addresses': [{'address': '10.0.0.#', 'prefix': 24, 'default_route': true, 'ports': ['eno1'], "         \
    "'ports_complete': true},"                                                                               \
    "{'address': 'fd00::#', 'prefix': 64, 'default_route': true, 'ports': ['eno1'], 'ports_complete': "      \
    "true},"                                                                                                 \
    "{'address': '10.0.2.#', 'prefix': 24, 'ports': ['eno2'], 'ports_complete': true}]"
#define FIRST(up)  "{'link': 0, 'address': '10.0.0.@', 'connected': " #up "}"
#define SECOND(up) ", {'link': 1, 'address': '10.0.2.@', 'connected': " #up "}"
#define FACTS(links, more)                                                                                   \
    "{'membership': {" ADDRESSES "}, 'network': {" ADDRESSES ", 'links': [" links "]}" more "}"
#define TOKEN(ms) ", 'timing': {'token_ms': " #ms "}"
#define PROBE(received, full)                                                                                \
    "{'peers': [{'address': '10.0.2.@', 'sent': 50, 'received': " #received                                  \
    ", 'full_sent': 5, 'full_received': " #full "}]}"

static struct inspected host[2];
static const struct inspection in = {.host = host, .hosts = 2};
static struct link_plan plan;
static struct err err;

static struct json_object *parse(const char *pattern, unsigned index)
{
    char text[2048];

    (void)snprintf(text, sizeof text, "%s", pattern);
    for (char *c = text; (c = strpbrk(c, "#@")) != NULL;) {
        *c = "12"[*c == '#' ? index : 1 - index];
    }
    return json_tokener_parse(text);
}

static int free_hosts(void **unused)
{
    (void)unused;
    for (unsigned i = 0; i < 2; i++) {
        json_object_put(host[i].facts);
        json_object_put(host[i].probed);
    }
    return 0;
}

static void given(const char *facts, const char *probe, const char *networks)
{
    (void)free_hosts(NULL);
    for (unsigned i = 0; i < 2; i++) {
        host[i] = (struct inspected){.host = "node", .facts = parse(facts, i), .probed = parse(probe, i)};
        assert_non_null(host[i].facts);
    }
    plan = (struct link_plan){.cluster.nodes = 2};
    assert_int_equal(setup_choose_corosync_links(&plan.cluster, networks, &in, 0, &err), 0);
}

/* `refusal` is part of the expected error, or NULL. */
static void change(const char *subnet, bool remove, const char *refusal)
{
    bool accepted;

    assert_true(subnet_parse(subnet, &plan.subnet));
    plan.remove = remove;
    accepted = link_plan_choose_link(&plan, &in, &err) == 0 && link_plan_derive_timers(&plan, &in, &err) == 0;
    assert_int_equal(accepted, refusal == NULL);
    assert_true(refusal == NULL || strstr(err.msg, refusal) != NULL);
}

static void setup_prefers_a_direct_cable_for_the_second_corosync_link(void **unused)
{
    (void)unused;
    given(FACTS("", ""), "{}", NULL);
    assert_int_equal(plan.cluster.links, 2);
    assert_string_equal(plan.cluster.node[1].address[1], "10.0.2.2");
}

static void a_new_corosync_link_is_refused_if_it_shares_a_port_or_loses_packets(void **unused)
{
    static const char *const rows[][4] = {
        {FACTS(FIRST(true), TOKEN(1000)), PROBE(50, 5), "fd00::/64", "share port eno1"},
        {FACTS(FIRST(true), TOKEN(1000)), PROBE(50, 5), "10.0.0.0/8", "link 0 already"},
        {FACTS(FIRST(true), TOKEN(1000)), PROBE(50, 0), "10.0.2.0/24", "full-size"},
        {FACTS(FIRST(true), TOKEN(1000)), PROBE(45, 5), "10.0.2.0/24", "packet loss: 10 %"},
        {FACTS(FIRST(true), TOKEN(300)), PROBE(50, 5), "10.0.2.0/24", "too short"},
        {FACTS(FIRST(true), TOKEN(1000)), PROBE(50, 5), "10.0.2.0/24", NULL},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        given(rows[i][0], rows[i][1], "10.0.0.0/24");
        change(rows[i][2], false, rows[i][3]);
    }
    assert_int_equal(plan.ping_timeout, 400);
}

static void removing_the_only_working_corosync_link_is_refused(void **unused)
{
    (void)unused;
    given(FACTS(FIRST(false) SECOND(true), TOKEN(1000)), "{}", NULL);
    change("10.0.2.0/24", true, "on link 0");
    given(FACTS(FIRST(true) SECOND(false), TOKEN(1000)), "{}", NULL);
    change("10.0.2.0/24", true, NULL);
    assert_int_equal(plan.ping_timeout, 2000);
}

static bool proposes(const char *quorum_text, const struct forecast *f, struct short_timeouts *out)
{
    AUTO_JSON struct json_object *quorum = parse(quorum_text, 0);

    return advice_choose_short_timeouts(&plan.cluster, &in, f, quorum, out);
}

static void faster_failover_is_suggested_only_with_two_links_and_a_fast_quorum_witness(void **unused)
{
    const char *fast = "{'witness': {'state': 'votes', 'latency_ms': 5}}";
    struct forecast f = {.detection_ms = 2200, .takeover_ms = 42915, .keeps_vms = true};
    struct short_timeouts t = {0};

    (void)unused;
    given(FACTS(FIRST(true) SECOND(false), ""), "{}", NULL);
    assert_false(proposes(fast, &f, &t));
    given(FACTS(FIRST(true) SECOND(true), ""), "{}", "10.0.0.0/24,fd00::/64");
    assert_false(proposes(fast, &f, &t));
    given(FACTS(FIRST(true) SECOND(true), ""), "{}", NULL);
    assert_false(proposes("{}", &f, &t));
    assert_false(proposes("{'witness': {'state': 'votes', 'latency_ms': 300}}", &f, &t));
    assert_true(proposes(fast, &f, &t));
    assert_int_equal(t.no_quorum_ms, 12000);
    assert_int_equal(t.watchdog_ms, 5000);

    given(FACTS(FIRST(true) SECOND(true), ", 'watchdog': {'devices': [{'identity': 'iTCO_wdt'}]}"), "{}",
          NULL);
    assert_true(proposes(fast, &f, &t));
    assert_in_range(forecast_failover_ms(&f, t.takeover_ms), 20000, 25000);
    f.keeps_vms = false;
    assert_false(proposes(fast, &f, &t));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(setup_prefers_a_direct_cable_for_the_second_corosync_link),
        cmocka_unit_test(a_new_corosync_link_is_refused_if_it_shares_a_port_or_loses_packets),
        cmocka_unit_test(removing_the_only_working_corosync_link_is_refused),
        cmocka_unit_test(faster_failover_is_suggested_only_with_two_links_and_a_fast_quorum_witness)};

    return cmocka_run_group_tests(tests, NULL, free_hosts);
}
