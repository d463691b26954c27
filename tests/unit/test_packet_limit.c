/* test_packet_limit.c - the size of corosync's packets, the problems about it, and its line in corosync.conf.
 */
#include "adapters/corosync/packet_limit.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define PASSES(size)       .path = {PACKETS_PASS, size, size}, .answers_pings = true, .connected = true
#define DROPS(size, limit) .path = {PACKETS_LARGE_LOST, size, limit}, .answers_pings = true, .connected = true
#define FIREWALLED(data)   .path = {PACKETS_UNANSWERED, 9000, 0}, .connected = true, .knet_data = (data)
#define ABSENT(size)       .path = {PACKETS_UNANSWERED, size, 0}

static void the_size_is_safe_and_never_larger_than_a_link_or_the_operator_allows(void **unused)
{
    static const struct {
        unsigned knet_mtu, stalled_s;
        struct packet_link link;
        unsigned chosen;
    } rows[] = {
        {0, 0, {PASSES(9000)}, 1280},
        {0, 0, {PASSES(1200)}, 1200},
        {9000, 0, {PASSES(9000)}, 1280},
        {1500, 0, {PASSES(9000)}, 1500},
        {1200, 0, {PASSES(9000)}, 1200},
        {0, 0, {ABSENT(9000)}, 1280},
        {0, 0, {ABSENT(1200)}, 1200},
        {0, 0, {ABSENT(0)}, 1280},
        {0, 0, {DROPS(9000, 1500)}, 1280},
        {1280, 0, {DROPS(1500, 1024)}, 1024},
        {1280, 0, {DROPS(1500, 64)}, 576},
        {1280, 0, {DROPS(1500, 1024), .network = "fast"}, 1280},
        {0, 0, {FIREWALLED(8885)}, 1280},
        {0, 0, {FIREWALLED(1157)}, 1197}, /* knet has discovered a tunnel */
        {0, 0, {FIREWALLED(469)}, 0},     /* knet is still discovering */
        {0, 3, {FIREWALLED(469)}, 1280},
        {1280, 2, {FIREWALLED(1173)}, 1280},
        {1280, 3, {FIREWALLED(1173)}, 1024},
        {576, 3, {FIREWALLED(469)}, 576},
        {1280, 9, {FIREWALLED(1173), .answers_pings = true}, 1280}, /* a lossy link */
        {1280, 9, {PASSES(9000)}, 1280},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct packet_link links[] = {{PASSES(9000)}, rows[i].link};
        const struct packet_facts f = {.knet = true,
                                       .knet_mtu = rows[i].knet_mtu,
                                       .stalled_s = rows[i].stalled_s,
                                       .link = links,
                                       .links = 2};

        assert_int_equal(packet_limit_choose(&f), rows[i].chosen);
    }
}

static struct packet_problems problems_of(struct packet_facts f, struct packet_link link)
{
    struct packet_problems p;

    f.link = &link;
    f.links = 1;
    packet_limit_find_problems(&f, &p);
    return p;
}

static void jumbo_packets_are_reported_by_what_corosync_really_sends(void **unused)
{
    const struct packet_facts limited = {.knet = true, .knet_mtu = 1280};
    const struct packet_link ethernet = {PASSES(1500), .knet_data = 1397};
    const struct packet_link jumbo = {PASSES(9000), .knet_data = 8885};
    struct packet_problems p = problems_of(limited, jumbo);

    (void)unused;
    assert_non_null(strstr(p.unlimited.hint, "'knet_mtu: 1280'"));
    p = problems_of((struct packet_facts){.netmtu = 8982}, jumbo);
    assert_non_null(strstr(p.unlimited.hint, "'netmtu: 1280'"));
    assert_int_equal(problems_of(limited, (struct packet_link){PASSES(9000), .knet_data = 1173}).unlimited.rc,
                     0);
    assert_int_equal(problems_of((struct packet_facts){.knet = true}, ethernet).unlimited.rc, 0);
    assert_int_equal(problems_of((struct packet_facts){0}, jumbo).unlimited.rc, 0);
    assert_int_equal(problems_of((struct packet_facts){.netmtu = 8982, .waived = true}, jumbo).unlimited.rc,
                     0);
}

static void a_link_that_drops_packets_is_named_with_its_effect(void **unused)
{
    struct packet_link link = {DROPS(9000, 1500), .knet_data = 1173, .node = "node3", .address = "10.0.0.3"};
    const struct packet_facts udp = {.netmtu = 8982};
    struct packet_problems p = problems_of((struct packet_facts){.knet = true, .knet_mtu = 1280}, link);

    (void)unused;
    assert_string_equal(p.lost.msg,
                        "migrations and storage traffic can stall: the path from this host to node3 "
                        "(10.0.0.3, corosync) drops packets of 9000 bytes, but carries 1500");
    assert_non_null(strstr(p.lost.hint, "the port of node3; to test: ping -M do -s 8972 10.0.0.3"));
    assert_false(p.blocks_ring);
    assert_true(problems_of(udp, link).blocks_ring);
    memcpy(link.network, "fast", sizeof "fast");
    p = problems_of(udp, link);
    assert_non_null(strstr(p.lost.msg, "network 'fast'"));
    assert_false(p.blocks_ring);
}

static void the_file_gets_the_size_unless_it_has_a_safe_one(void **unused)
{
    static const char *const rows[][2] = {
        {"totem {\n interface {\n }\n}\nquorum {\n}\n",
         "totem {\n interface {\n }\n  knet_mtu: 1280\n}\nquorum {\n}\n"},
        {"totem {\n# knet_mtu: 1200\n}\n", "totem {\n# knet_mtu: 1200\n  knet_mtu: 1280\n}\n"},
        {"totem {\n\tknet_mtu: 0\n}\n", "totem {\n  knet_mtu: 1280\n}\n"},
        {"totem {\n\tknet_mtu: 9000\n}\n", "totem {\n  knet_mtu: 1280\n}\n"},
        {"totem {\n\tknet_mtu: 1200\n}\n", "totem {\n\tknet_mtu: 1200\n}\n"},
        {"totem {\n\tknet_mtu: 1400\n}\n", "totem {\n\tknet_mtu: 1400\n}\n"},
        {"quorum {\n}\n", NULL},
        {"totem {\n", NULL},
    };
    const struct packet_setting size = {PACKET_SAFE, PACKET_ETHERNET};

    (void)unused;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct buf out = BUF_INIT;
        struct err err = ERR_INIT;

        assert_int_equal(packet_limit_edit_conf(rows[i][0], &size, &out, &err) == 0, rows[i][1] != NULL);
        buf_u8(&out, 0);
        if (rows[i][1] != NULL) {
            assert_string_equal((const char *)out.data, rows[i][1]);
        }
        buf_fini(&out);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_size_is_safe_and_never_larger_than_a_link_or_the_operator_allows),
        cmocka_unit_test(jumbo_packets_are_reported_by_what_corosync_really_sends),
        cmocka_unit_test(a_link_that_drops_packets_is_named_with_its_effect),
        cmocka_unit_test(the_file_gets_the_size_unless_it_has_a_safe_one),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
