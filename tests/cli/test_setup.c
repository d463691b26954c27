/* `cluster setup` and `cluster join` inspect the hosts, and then plan the nodes, corosync settings and
 * certificates. These tests supply prepared inspection results and check the plan. Unsuitable hosts, such as
 * members of another cluster, are refused. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "cli/setup/address.h"
#include "cli/setup/decide.h"
#include "cli/setup/secrets.h"
#include "common/cleanup.h"
#include "common/rc.h"

#define HOSTS 4

static struct inspected host[HOSTS];
static struct setup_plan plan;
static struct errs all;

#define NO_CONF     ""
#define SAMPLE      ", \"corosync\": {\"cluster\": \"debian\", \"free\": true, \"nodes\": []}"
#define NODE(n, a)  "{\"name\": \"" n "\", \"id\": " a ", \"addresses\": [\"10.0.0.1" a "\"]}"
#define CONF(c, ns) ", \"corosync\": {\"cluster\": \"" c "\", \"free\": false, \"nodes\": [" ns "]}"
#define TWO         NODE("node1", "1") ", " NODE("node2", "2")

/* A host node1 to node4 with the address 10.0.0.1N, libvirt's own bridge, and whatever else it says. */
static void add_host(unsigned i, const char *more)
{
    static const char *const names[HOSTS] = {"node1", "node2", "node3", "node4"};
    char text[2048];

    (void)snprintf(text, sizeof text,
                   "{\"system\": {\"name\": \"%s\"}, \"membership\": {\"addresses\": ["
                   "{\"interface\": \"virbr0\", \"address\": \"192.168.122.1\", \"prefix\": 24},"
                   "{\"interface\": \"eth0\", \"address\": \"10.0.0.1%u\", \"prefix\": 24}]%s}}",
                   names[i], i + 1, more);
    json_object_put(host[i].facts);
    host[i] = (struct inspected){.host = names[i], .facts = json_tokener_parse(text)};
    assert_non_null(host[i].facts);
}

static int decide(unsigned hosts, const char *networks)
{
    const struct inspection in = {.host = host, .hosts = hosts};

    all = (struct errs){.n = 0};
    return setup_plan_cluster("prod", networks, &in, 0, &plan, &all);
}

static int free_fixture(void **unused)
{
    (void)unused;
    for (unsigned i = 0; i < HOSTS; i++) {
        json_object_put(host[i].facts);
        host[i] = (struct inspected){.host = NULL};
    }
    return 0;
}

static void setup_plans_a_new_cluster_and_its_corosync_conf_for_unconfigured_hosts(void **unused)
{
    struct buf b = BUF_INIT;

    (void)unused;
    add_host(0, SAMPLE);
    add_host(1, NO_CONF);
    assert_int_equal(decide(2, NULL), 0);
    assert_false(plan.exists || plan.has_ca || plan.node[1].member);
    assert_int_equal(plan.links, 1);
    assert_string_equal(plan.node[1].address[0], "10.0.0.12");
    setup_generate_corosync_conf(&plan, &b);
    buf_u8(&b, '\0');
    assert_non_null(strstr((char *)b.data, "cluster_name: prod\n"));
    assert_non_null(strstr((char *)b.data, "    name: node2\n    nodeid: 2\n    ring0_addr: 10.0.0.12\n"));
    assert_null(strstr((char *)b.data, "linknumber: 1"));
    assert_non_null(strstr((char *)b.data, "knet_ping_timeout: 2000\n"));

    plan.links = 2; /* a dead link is given up before the token is lost */
    buf_reset(&b);
    setup_generate_corosync_conf(&plan, &b);
    buf_u8(&b, '\0');
    assert_non_null(strstr((char *)b.data, "knet_ping_timeout: 400\n"));
    assert_null(strstr((char *)b.data, "knet_ping_timeout: 2000\n"));
    buf_fini(&b);
}

#define NETWORK(us, loss, bytes)                                                                             \
    {                                                                                                        \
        .round_trip_us = (us), .loss_percent = (loss), .mtu = (bytes)                                        \
    }
#define SECTION(link, timeout, pongs)                                                                        \
    " interface { linknumber: " #link " knet_ping_interval: 200 knet_ping_timeout: " #timeout                \
    " knet_pong_count: " #pongs " }"
#define LINK(timeout)      SECTION(0, timeout, 1)
#define TWO_LINKS(timeout) SECTION(0, timeout, 45) SECTION(1, timeout, 45)
#define SAFE               " knet_mtu: 1280"
#define LARGE(join)        " join: " #join " send_join: 40"

static void totem_settings_are_derived_from_network_measurements_and_node_count(void **unused)
{
    static const struct {
        unsigned nodes, links;
        struct totem_network network;
        unsigned timeout_ms;
        const char *text;
    } rows[] = {
        {1, 1, NETWORK(0, 0, 0), 1000, " token: 1000 token_coefficient: 20" SAFE LINK(2000)},
        {2, 1, NETWORK(200, 0, 1500), 1000, " token: 1000 token_coefficient: 20" SAFE LINK(2000)},
        {3, 2, NETWORK(200, 0, 9000), 1020, " token: 1000 token_coefficient: 20" SAFE TWO_LINKS(400)},
        {16, 1, NETWORK(200, 0, 1500), 1280, " token: 1000 token_coefficient: 20" SAFE LINK(2000)},
        {32, 1, NETWORK(200, 0, 1500), 1600, " token: 1000 token_coefficient: 20" LARGE(130) SAFE LINK(2000)},
        {64, 2, NETWORK(200, 0, 1500), 2240,
         " token: 1000 token_coefficient: 20" LARGE(130) SAFE TWO_LINKS(400)},
        {3, 1, NETWORK(5000, 0, 1500), 1030, " token: 1000 token_coefficient: 30" SAFE LINK(2000)},
        {64, 2, NETWORK(5000, 0, 1500), 2860,
         " token: 1000 token_coefficient: 30" LARGE(130) SAFE TWO_LINKS(400)},
        {2, 2, NETWORK(50000, 0, 1500), 1250,
         " token: 1250 token_coefficient: 140 join: 100" SAFE TWO_LINKS(500)},
        {16, 1, NETWORK(50000, 0, 1500), 3210,
         " token: 1250 token_coefficient: 140 join: 100" SAFE LINK(2000)},
        {64, 1, NETWORK(50000, 0, 1500), 9930,
         " token: 1250 token_coefficient: 140" LARGE(180) SAFE LINK(2000)},
        {3, 1, NETWORK(200, 0, 1280), 1020,
         " token: 1000 token_coefficient: 20 knet_mtu: 1280 netmtu: 54240" LINK(2000)},
        {3,
         1,
         {.round_trip_us = 200, .uses_lacp = true},
         3020,
         " token: 3000 token_coefficient: 20" SAFE LINK(2000)},
        {3,
         2,
         {.round_trip_us = 200, .uses_lacp = true},
         1020,
         " token: 1000 token_coefficient: 20" SAFE TWO_LINKS(400)},
        {2, 1, {.bond_delay_ms = 3000}, 4500, " token: 4500 token_coefficient: 20" SAFE LINK(2000)},
        {2, 2, {.bond_delay_ms = 3000}, 1000, " token: 1000 token_coefficient: 20" SAFE TWO_LINKS(400)},
        {3, 2, NETWORK(200, 2, 9000), 2520,
         " token: 2500 token_coefficient: 20 token_retransmits_before_loss_const: 14"
         " knet_mtu: 1280 netmtu: 1130 window_size: 226 max_messages: 75" TWO_LINKS(1000)},
        {3, 1, NETWORK(200, 60, 68), 2520,
         " token: 2500 token_coefficient: 20 token_retransmits_before_loss_const: 30"
         " knet_mtu: 576 netmtu: 426 window_size: 300 max_messages: 100" LINK(2000)},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct totem t = totem_derive_settings(rows[i].nodes, rows[i].links, &rows[i].network);
        struct buf b = BUF_INIT;
        char text[512] = "";

        totem_write_settings(&t, rows[i].links, &b);
        buf_u8(&b, '\0');
        for (char *word = strtok((char *)b.data, " \n"); word != NULL; word = strtok(NULL, " \n")) {
            (void)snprintf(text + strlen(text), sizeof text - strlen(text), " %s", word);
        }
        assert_string_equal(text, rows[i].text);
        assert_int_equal(t.timeout_ms, rows[i].timeout_ms);
        buf_fini(&b);
    }
}

static void the_corosync_token_timeout_stays_in_the_recommended_range_as_nodes_are_added(void **unused)
{
    static const struct totem_network networks[] = {NETWORK(200, 0, 1500), NETWORK(5000, 3, 1280),
                                                    NETWORK(50000, 0, 1500), NETWORK(900000, 0, 0)};

    (void)unused;
    for (size_t i = 0; i < sizeof networks / sizeof *networks; i++) {
        struct totem first = totem_derive_settings(3, 2, &networks[i]);

        for (unsigned nodes = 2; nodes <= SETUP_NODES; nodes++) {
            struct totem grown = totem_derive_settings(nodes, 2, &networks[i]);

            assert_in_range(first.token + (nodes - 2) * first.token_coefficient, grown.least_ms,
                            grown.most_ms);
            assert_true(2 * grown.knet_ping_timeout <= grown.timeout_ms);
            assert_int_equal(first.netmtu, grown.netmtu);
        }
    }
}

static void measure(unsigned received, unsigned full_received)
{
    const struct inspection in = {.host = host, .hosts = 2};
    char text[512];

    (void)snprintf(text, sizeof text,
                   "{'peers': [{'address': '10.0.0.12', 'sent': 40, 'received': %u, 'median_us': 300, "
                   "'mtu': 9000, 'full_received': %u}, "
                   "{'address': '10.9.0.12', 'sent': 40, 'received': 20, 'median_us': 90000, 'mtu': 600}]}",
                   received, full_received);
    host[0].probed = json_tokener_parse(text);
    setup_summarize_link_measurements(&plan, &in);
    json_object_put(host[0].probed);
}

static void setup_takes_latency_loss_and_mtu_only_from_the_corosync_links(void **unused)
{
    (void)unused;
    add_host(0, NO_CONF);
    add_host(1, NO_CONF);
    assert_int_equal(decide(2, NULL), 0);
    measure(39, 5);
    assert_int_equal(plan.network.round_trip_us, 300);
    assert_int_equal(plan.network.loss_percent, 0);
    assert_int_equal(plan.network.mtu, 9000);
    measure(38, 0);
    assert_int_equal(plan.network.loss_percent, 5);
    assert_int_equal(plan.network.mtu, 1280);
    measure(0, 0); /* a firewall drops pings */
    assert_int_equal(plan.network.round_trip_us + plan.network.loss_percent + plan.network.mtu, 0);
}

static void an_interrupted_setup_is_resumed(void **unused)
{
    (void)unused;
    add_host(0,
             CONF("prod",
                  TWO) ", \"key\": \"aa\", \"ca\": \"bb\", \"ca_cluster\": \"prod\", \"certificate\": true");
    add_host(1, SAMPLE ", \"key\": \"of the package\"");
    assert_int_equal(decide(2, NULL), 0);
    assert_true(plan.exists && plan.has_ca && plan.node[0].member && plan.node[0].certified);
    assert_false(plan.node[1].member || plan.node[1].certified);
    assert_string_equal(plan.node[1].address[0], "10.0.0.12");
}

#define OF_CA(ca)                                                                                            \
    CONF("prod", TWO)                                                                                        \
    ", \"key\": \"aa\", \"ca\": \"" ca "\", \"ca_cluster\": \"prod\", \"certificate\": "                     \
    "true"

/* An interrupted renewal continues with the CA that this host already has. */
static void resuming_an_interrupted_ca_renewal_does_not_generate_another_ca(void **unused)
{
    (void)unused;
    add_host(0, OF_CA("bb"));
    add_host(1, OF_CA("bb"));
    assert_int_equal(decide(2, NULL), 0);
    assert_false(plan.two);
    assert_true(setup_plan_ca_renewal(&plan));
    assert_false(plan.has_ca || plan.node[0].certified || plan.node[1].certified);
    add_host(0, OF_CA("cc") ", \"other_ca\": true");
    assert_int_equal(decide(2, NULL), 0);
    assert_false(setup_plan_ca_renewal(&plan));
    assert_true(plan.two && plan.has_ca && plan.node[0].certified && !plan.node[1].certified);
}

static void the_ca_of_an_earlier_cluster_is_not_used(void **unused)
{
    (void)unused;
    add_host(0, NO_CONF ", \"ca\": \"bb\", \"ca_cluster\": \"old\", \"certificate\": true");
    assert_int_equal(decide(1, NULL), 0);
    assert_false(plan.has_ca || plan.node[0].certified);
}

static void a_host_of_another_cluster_is_refused(void **unused)
{
    (void)unused;
    add_host(0, NO_CONF);
    add_host(1, CONF("other", TWO) ", \"key\": \"aa\", \"journal\": \"11\"");
    add_host(2, ", \"journal\": \"22\"");
    assert_int_equal(decide(3, NULL), RC_REFUSED);
    assert_int_equal(all.n, 2); /* all at once */
    assert_non_null(strstr(all.v[0].msg, "node2 already belongs to cluster 'other'"));
    assert_non_null(strstr(all.v[0].hint, "node remove"));
    assert_non_null(
        strstr(all.v[1].msg, "node3 still holds the journal (stored cluster state) of another cluster"));
    add_host(1, CONF("other", TWO) ", \"key\": \"aa\"");
    assert_int_equal(decide(2, NULL), RC_REFUSED);
    assert_non_null(strstr(all.v[0].hint, "unfinished setup"));
}

static void a_host_of_a_different_cluster_with_the_same_name_is_refused(void **unused)
{
    (void)unused;
    add_host(0, CONF("prod", TWO) ", \"key\": \"aa\", \"journal\": \"11\"");
    add_host(1, CONF("prod", TWO) ", \"key\": \"bb\", \"journal\": \"22\"");
    assert_int_equal(decide(2, NULL), RC_REFUSED);
    assert_non_null(strstr(all.v[0].msg, "its corosync key differs"));
    add_host(0, NO_CONF);
    assert_int_equal(decide(2, NULL), RC_REFUSED); /* its key is there, not here */
    assert_non_null(strstr(all.v[0].msg, "was started on node2"));
}

static void rerunning_setup_does_not_reinitialize_an_existing_cluster(void **unused)
{
    (void)unused;
    add_host(0, CONF("prod", TWO) ", \"key\": \"aa\"");
    add_host(1, CONF("prod", TWO) ", \"key\": \"aa\", \"journal\": \"22\"");
    assert_int_equal(decide(2, NULL), 0);
    assert_false(plan.empty); /* so no second cluster is created */
    add_host(0, CONF("prod", TWO) ", \"key\": \"aa\", \"journal\": \"11\"");
    assert_int_equal(decide(2, NULL), RC_REFUSED);
    assert_non_null(strstr(all.v[0].msg, "node2 still holds the journal"));
}

static void setup_cannot_change_an_existing_clusters_nodes(void **unused)
{
    (void)unused;
    add_host(0, CONF("prod", TWO) ", \"key\": \"aa\", \"journal\": \"11\"");
    add_host(1, NO_CONF);
    add_host(2, NO_CONF);
    assert_int_equal(decide(3, NULL), RC_REFUSED);
    assert_non_null(strstr(all.v[0].msg, "node3 is not one of its nodes"));
    assert_non_null(strstr(all.v[0].hint, "cluster join"));
    assert_int_equal(decide(1, NULL), RC_REFUSED);
    assert_non_null(strstr(all.v[0].msg, "also includes node 'node2'"));
}

static void a_subnet_given_to_setup_must_be_valid_and_exist_on_the_hosts(void **unused)
{
    (void)unused;
    add_host(0, NO_CONF);
    add_host(1, NO_CONF);
    assert_int_equal(decide(2, "10.0.0.0/24"), 0);
    assert_string_equal(plan.node[0].address[0], "10.0.0.11");
    assert_int_equal(decide(2, "10.9.0.0/24"), RC_NOT_FOUND);
    assert_int_equal(decide(2, "10.0.0.0"), RC_BAD_INPUT);
    assert_int_equal(decide(2, "10.0.0.0/33"), RC_BAD_INPUT);
    assert_int_equal(decide(2, "10.0.0.0/24x"), RC_BAD_INPUT);
}

#define SECOND(n)                                                                                            \
    ", \"reached_at\": \"10.1.0." n                                                                          \
    "\", \"addresses\": [{\"interface\": \"eth0\", \"address\": \"10.0.0.1" n                                \
    "\", \"prefix\": 24}, {\"interface\": \"eth1\", \"address\": \"10.1.0." n "\", \"prefix\": 24}]"

static void a_second_shared_network_becomes_a_second_corosync_link(void **unused)
{
    (void)unused;
    add_host(0, SECOND("1"));
    add_host(1, SECOND("2"));
    assert_int_equal(decide(2, NULL), 0);
    assert_int_equal(plan.links, 2);
    assert_string_equal(plan.node[1].address[0], "10.1.0.2"); /* that by which the hosts were reached */
    assert_string_equal(plan.node[1].address[1], "10.0.0.12");
    assert_int_equal(decide(2, "10.0.0.0/24"), 0);
    assert_int_equal(plan.links, 1);
}

static int join(const char *address)
{
    const struct inspection in = {.host = host, .hosts = 2};

    all = (struct errs){.n = 0};
    return setup_plan_host_join(address, &in, &plan, &all);
}

static void a_new_host_joins_an_existing_cluster(void **unused)
{
    (void)unused;
    add_host(0, CONF("prod", TWO) ", \"key\": \"aa\", \"journal\": \"11\"");
    add_host(2, SAMPLE);
    host[1] = host[2];
    host[2].facts = NULL;
    assert_int_equal(join(NULL), 0);
    assert_int_equal(plan.nodes, 3);
    assert_string_equal(plan.node[2].name, "node3");
    assert_string_equal(plan.node[2].address[0], "10.0.0.13");
    assert_int_equal(plan.node[2].id, 0); /* the cluster gives it one */
    assert_true(plan.node[2].certified);  /* nobody there has a certificate */
    assert_int_equal(join("10.0.0.99"), 0);
    assert_string_equal(plan.node[2].address[0], "10.0.0.99");
    assert_int_equal(join("10.0.0.99,10.1.0.99"), RC_BAD_INPUT);
    assert_int_equal(join("node3"), RC_BAD_INPUT);
    add_host(0, CONF("prod", TWO ", " NODE("node3", "3")) ", \"key\": \"aa\", \"journal\": \"11\"");
    assert_int_equal(join(NULL), 0); /* it was interrupted behind `node add` */
    assert_int_equal(plan.node[2].id, 3);
    add_host(0, SAMPLE);
    assert_int_equal(join(NULL), RC_REFUSED);
    assert_non_null(strstr(all.v[0].msg, "does not belong to a cluster"));
}

static void duplicate_host_names_and_unresponsive_hosts_are_refused(void **unused)
{
    (void)unused;
    add_host(0, NO_CONF);
    add_host(1, NO_CONF);
    (void)json_object_object_add(json_object_object_get(host[1].facts, "system"), "name",
                                 json_object_new_string("node1"));
    assert_int_equal(decide(2, NULL), RC_BAD_INPUT);
    assert_non_null(strstr(all.v[0].msg, "node1 and node2 have the same host name, 'node1'"));
    (void)json_object_object_add(json_object_object_get(host[1].facts, "system"), "name",
                                 json_object_new_string("localhost"));
    assert_int_equal(decide(2, NULL), RC_BAD_INPUT);
    assert_non_null(strstr(all.v[0].msg, "node2 has the host name 'localhost'"));
    (void)json_object_object_add(host[1].facts, "system", json_tokener_parse("{\"error\": \"too late\"}"));
    assert_int_equal(decide(2, NULL), RC_FAILED);
    assert_int_equal(all.n, 1);
    assert_string_equal(all.v[0].msg, "timed out waiting for node2 to report its host name");
    json_object_put(host[1].facts);
    host[1].facts = NULL;
    (void)err_set(&host[1].err, RC_UNREACHABLE, "node2 cannot be reached");
    assert_int_equal(decide(2, NULL), RC_UNREACHABLE);
}

static const char *address_refusal(const char *address)
{
    struct inspection in = {.host = host, .hosts = 2};
    static struct err err;

    return setup_address_check(address, &in, &err) == 0 ? "" : err.msg;
}

static void the_cluster_ip_address_must_be_unused_and_in_a_subnet_of_every_host(void **unused)
{
    (void)unused;
    add_host(0, "");
    add_host(1, "");
    assert_string_equal(address_refusal(NULL), "");
    assert_string_equal(address_refusal("none"), "");
    assert_string_equal(address_refusal("10.0.0.10"), "");
    assert_string_equal(address_refusal("10.0.0.12"), "10.0.0.12 is already an address of host 'node2'");
    assert_string_equal(address_refusal("10.0.1.10"), "10.0.1.10 is not in any subnet of host 'node1'");
    assert_non_null(strstr(address_refusal("192.168.122.9"), "does not connect the hosts"));
    assert_non_null(strstr(address_refusal("prod.example.org"), "expected one IPv4 or IPv6 address"));
}

static void setup_sends_the_list_of_migration_networks_to_each_host(void **unused)
{
    AUTO_JSON struct json_object *networks =
        json_tokener_parse("[{\"subnet\": \"10.8.0.0/24\", \"roles\": [\"clients\"]},"
                           " {\"subnet\": \"10.9.0.0/24\", \"roles\": [\"storage\", \"migration\"]}]");
    AUTO_JSON struct json_object *request = NULL;
    const struct inspection in = {.host = host, .hosts = 2, .networks = networks};
    const struct secrets secrets = {.conf = NULL};

    (void)unused;
    add_host(0, NO_CONF);
    add_host(1, NO_CONF);
    all = (struct errs){.n = 0};
    assert_int_equal(setup_plan_cluster("prod", NULL, &in, 0, &plan, &all), 0);
    request = secrets_build_configure_request(&secrets, &plan, &plan.node[1]);
    assert_int_equal(list_length(get_json(request, "migration_networks")), 1);
    assert_string_equal(text_at(get_json(request, "migration_networks"), 0), "10.9.0.0/24");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(the_cluster_ip_address_must_be_unused_and_in_a_subnet_of_every_host,
                                  free_fixture),
        cmocka_unit_test_teardown(setup_sends_the_list_of_migration_networks_to_each_host, free_fixture),
        cmocka_unit_test_teardown(setup_plans_a_new_cluster_and_its_corosync_conf_for_unconfigured_hosts,
                                  free_fixture),
        cmocka_unit_test(totem_settings_are_derived_from_network_measurements_and_node_count),
        cmocka_unit_test(the_corosync_token_timeout_stays_in_the_recommended_range_as_nodes_are_added),
        cmocka_unit_test_teardown(setup_takes_latency_loss_and_mtu_only_from_the_corosync_links,
                                  free_fixture),
        cmocka_unit_test_teardown(an_interrupted_setup_is_resumed, free_fixture),
        cmocka_unit_test_teardown(resuming_an_interrupted_ca_renewal_does_not_generate_another_ca,
                                  free_fixture),
        cmocka_unit_test_teardown(the_ca_of_an_earlier_cluster_is_not_used, free_fixture),
        cmocka_unit_test_teardown(a_host_of_another_cluster_is_refused, free_fixture),
        cmocka_unit_test_teardown(a_host_of_a_different_cluster_with_the_same_name_is_refused, free_fixture),
        cmocka_unit_test_teardown(rerunning_setup_does_not_reinitialize_an_existing_cluster, free_fixture),
        cmocka_unit_test_teardown(setup_cannot_change_an_existing_clusters_nodes, free_fixture),
        cmocka_unit_test_teardown(a_subnet_given_to_setup_must_be_valid_and_exist_on_the_hosts, free_fixture),
        cmocka_unit_test_teardown(a_second_shared_network_becomes_a_second_corosync_link, free_fixture),
        cmocka_unit_test_teardown(a_new_host_joins_an_existing_cluster, free_fixture),
        cmocka_unit_test_teardown(duplicate_host_names_and_unresponsive_hosts_are_refused, free_fixture),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
