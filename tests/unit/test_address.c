/*
 * Tests the cluster's floating IP address. The address must be a unicast address that no node uses as its
 * own. Only the coordinator (the elected leader node) holds the address, and only while it has quorum.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "common/netlink.c" /* NOLINT(bugprone-suspicious-include): the test feeds its static parser */
#include "core/network/address.h"
#include "tests/unit/shell_kit.h"

static const char *parsed(const char *text)
{
    static char address[SUBNET_ADDRESS];

    return cluster_address_parse(text, address, NULL) == 0 ? address : "invalid";
}

static void the_floating_ip_must_be_a_routable_unicast_address(void **unused)
{
    static const char *const invalid[] = {
        "10.0.0",      "10.0.0.256",  "10.0.0.5/24",     "10.0.0.5,10.0.0.6", "prod", "0.0.0.0", "127.0.0.2",
        "169.254.1.1", "224.0.0.1",   "255.255.255.255", "::ffff:10.0.0.5",   "::",   "::1",     "fe80::1",
        "ff02::1",     "fd00::5%eth0"};

    (void)unused;
    assert_string_equal(parsed("10.0.0.5"), "10.0.0.5");
    assert_string_equal(parsed("FD00:0:0::05"), "fd00::5");
    assert_string_equal(parsed("none"), "");
    assert_string_equal(parsed(""), "");
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++) {
        assert_string_equal(parsed(invalid[i]), "invalid");
    }
}

static unsigned interface_for(const char *address)
{
    static const struct host_address list[] = {{"10.0.0.1", 16, 1, false}, {"10.0.5.1", 24, 2, false},
                                               {"10.0.5.9", 32, 2, true},  {"10.0.5.7", 32, 2, false},
                                               {"10.9.0.0", 31, 3, false}, {"fd00::1", 64, 4, false},
                                               {"10.8.0.9", 32, 5, true}};
    const struct host_address *own =
        cluster_address_find_host_ip_in_subnet(address, "node1", list, sizeof list / sizeof *list, NULL);

    return own != NULL ? own->interface : 0;
}

static void the_floating_ip_uses_the_interface_with_the_smallest_matching_subnet(void **unused)
{
    (void)unused;
    assert_int_equal(interface_for("10.0.0.255"), 1);
    assert_int_equal(interface_for("10.0.5.2"), 2);
    assert_int_equal(interface_for("10.0.5.9"), 2); /* held already */
    assert_int_equal(interface_for("10.9.0.1"), 3);
    assert_int_equal(interface_for("fd00::ffff"), 4);
    assert_int_equal(interface_for("10.0.5.1"), 0);
    assert_int_equal(interface_for("10.0.5.7"), 0); /* an administrator's /32 */
    assert_int_equal(interface_for("10.0.5.0"), 0);
    assert_int_equal(interface_for("10.0.5.255"), 0);
    assert_int_equal(interface_for("fd00::"), 0);
    assert_int_equal(interface_for("fd01::5"), 0);
    assert_int_equal(interface_for("10.8.0.9"), 0); /* the host's own address in that subnet is gone */
}

/* ---- the shell, with a port that records the requests ---- */

static struct {
    char address[SUBNET_ADDRESS];
    unsigned renewals;
    enum address_state state;
} port;

static enum address_state hold(void *ctx, const char *address, struct err *err)
{
    (void)ctx;
    text_copy(port.address, sizeof port.address, address);
    port.renewals++;
    (void)err_set(err, RC_FAILED, "interface eth0 is down");
    return port.state;
}

static void release(void *ctx)
{
    (void)ctx;
    port.address[0] = '\0';
}

static int set(struct kit *k, const char *address)
{
    return kit_command(k, EV_CMD_OPTION_SET, "", NULL, "address", address, NULL);
}

static void open_with_address(struct kit *k, enum address_state state)
{
    memset(&port, 0, sizeof port);
    port.state = state;
    kit_open(k);
    k->sh->base.p.address = (struct address_port){.hold = hold, .release = release};
    assert_int_equal(set(k, "10.0.0.100"), 0);
    assert_string_equal(port.address, "10.0.0.100");
}

static void pass_seconds(struct kit *k, unsigned seconds)
{
    for (unsigned i = 0; i < seconds * 10; i++) {
        kit_pass(k, 100);
    }
}

static const char *reported(const struct kit *k)
{
    const struct address_report *r = address_current_report(shell_state(k->sh), 1);

    return r != NULL ? r->error : "nothing";
}

static void the_coordinator_renews_the_floating_ip_and_applies_a_change_or_removal(void **unused)
{
    struct kit k;

    (void)unused;
    open_with_address(&k, ADDRESS_HELD);
    port.renewals = 0;
    pass_seconds(&k, CLUSTER_ADDRESS_LIFETIME_S);
    assert_in_range(port.renewals, 2, 3);
    assert_string_equal(reported(&k), "");
    port.state = ADDRESS_PENDING;
    assert_int_equal(set(&k, "FD00::0:5"), 0);
    assert_string_equal(port.address, "fd00::5");
    assert_string_equal(reported(&k), "nothing");
    assert_int_equal(set(&k, "none"), 0);
    assert_string_equal(port.address, "");
    kit_close(&k);
}

static void the_floating_ip_is_released_when_quorum_is_lost(void **unused)
{
    struct kit k;

    (void)unused;
    open_with_address(&k, ADDRESS_HELD);
    shell_view(k.sh, 1, 1, false, 2); /* as at each membership change */
    assert_string_equal(port.address, "10.0.0.100");
    shell_view(k.sh, 1, 1, true, 3);
    pass_seconds(&k, 1);
    assert_string_equal(port.address, "10.0.0.100");
    shell_view(k.sh, 1, 1, false, 4);
    kit_pass(&k, 500);
    assert_string_equal(port.address, "");
    pass_seconds(&k, 3);
    assert_string_equal(port.address, "");
    kit_close(&k);
}

static void the_floating_ip_is_released_when_the_daemon_shuts_down(void **unused)
{
    struct kit k;

    (void)unused;
    open_with_address(&k, ADDRESS_HELD);
    shell_leave(k.sh);
    assert_string_equal(port.address, "");
    kit_close(&k);
}

static void failure_to_add_the_floating_ip_is_reported_only_after_a_grace_period(void **unused)
{
    struct kit k;

    (void)unused;
    open_with_address(&k, ADDRESS_FAILED);
    pass_seconds(&k, CLUSTER_ADDRESS_LIFETIME_S + 1);
    assert_string_equal(reported(&k), "nothing");
    pass_seconds(&k, 8);
    assert_string_equal(reported(&k), "interface eth0 is down");
    port.state = ADDRESS_HELD;
    pass_seconds(&k, 3);
    assert_string_equal(reported(&k), "");
    kit_close(&k);
}

static void the_stored_floating_ip_status_is_ignored_after_a_new_coordinator_election(void **unused)
{
    struct buf b = BUF_INIT;
    struct state *copy;
    struct kit k;

    (void)unused;
    open_with_address(&k, ADDRESS_HELD);
    pass_seconds(&k, 1);
    state_encode(shell_state(k.sh), &b);
    copy = state_decode(b.data, b.len, NULL);
    assert_string_equal(copy->opt.address, "10.0.0.100");
    assert_non_null(address_current_report(copy, 1));
    copy->term++;
    assert_null(address_current_report(copy, 1));
    state_free(copy);
    buf_fini(&b);
    kit_close(&k);
}

static void the_floating_ip_and_a_node_address_must_differ(void **unused)
{
    struct options old;
    struct event e;
    struct kit k;

    (void)unused;
    open_with_address(&k, ADDRESS_HELD);
    event_init(&e, EV_CMD_NODE_ADD);
    text_copy(e.subject, sizeof e.subject, "other");
    e.node = 2;
    assert_int_equal(event_put(&e, "address", "other.example.org,10.0.0.100"), 0);
    shell_command(k.sh, 1, &e);
    kit_pass(&k, 100);
    assert_string_equal(k.answer_err.msg, "10.0.0.100 is the cluster's floating address");
    kit_add_node(&k);
    assert_int_equal(set(&k, "10.0.0.2"), RC_REFUSED);
    assert_string_equal(k.answer_err.msg, "10.0.0.2 is already an address of node 'other'");
    assert_int_equal(options_set(&old, 6, "address", "10.0.0.9", NULL), RC_REFUSED); /* LEGACY */
    kit_close(&k);
}

/* Parses a dump of one address, which is cut after `len` bytes. */
static int read_dump(uint32_t len, uint16_t flags, size_t address_bytes, struct netlink_dump *out)
{
    static const unsigned char address[] = {10, 0, 0, 1};
    struct request r = make_request(RTM_NEWADDR, flags), done = make_request(NLMSG_DONE, 0);
    int fd[2], rc;

    r.body = (struct ifaddrmsg){.ifa_family = AF_INET, .ifa_prefixlen = 24};
    put_attribute(&r, IFA_LOCAL, address, address_bytes);
    r.head.nlmsg_len = len < r.head.nlmsg_len ? len : r.head.nlmsg_len;
    assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, fd), 0);
    assert_true(send(fd[0], &r, r.head.nlmsg_len, 0) > 0 && send(fd[0], &done, done.head.nlmsg_len, 0) > 0);
    *out = (struct netlink_dump){0};
    rc = read_reply(fd[1], out);
    free(out->list);
    (void)close(fd[0]);
    (void)close(fd[1]);
    return rc;
}

static void an_incomplete_netlink_dump_is_detected(void **unused)
{
    struct netlink_dump got;

    (void)unused;
    assert_int_equal(read_dump(UINT32_MAX, 0, 4, &got), 0);
    assert_true(got.n == 1 && !got.interrupted);
    assert_int_equal(read_dump(UINT32_MAX, NLM_F_DUMP_INTR, 4, &got), 0);
    assert_true(got.interrupted);
    assert_int_equal(read_dump(UINT32_MAX, 0, 1, &got), 0);
    assert_int_equal(got.n, 0);
    assert_int_equal(read_dump(NLMSG_LENGTH(0), 0, 4, &got), EIO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_floating_ip_must_be_a_routable_unicast_address),
        cmocka_unit_test(the_floating_ip_uses_the_interface_with_the_smallest_matching_subnet),
        cmocka_unit_test(the_coordinator_renews_the_floating_ip_and_applies_a_change_or_removal),
        cmocka_unit_test(the_floating_ip_is_released_when_quorum_is_lost),
        cmocka_unit_test(the_floating_ip_is_released_when_the_daemon_shuts_down),
        cmocka_unit_test(an_incomplete_netlink_dump_is_detected),
        cmocka_unit_test(failure_to_add_the_floating_ip_is_reported_only_after_a_grace_period),
        cmocka_unit_test(the_stored_floating_ip_status_is_ignored_after_a_new_coordinator_election),
        cmocka_unit_test(the_floating_ip_and_a_node_address_must_differ),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
