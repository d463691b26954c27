/* A host that has lost its network can learn through shared storage that the cluster has declared it down
 * (K4). The other nodes write a notice into their heartbeat files on that storage. The host must find a valid
 * notice, and must ignore one that is outdated, incomplete or from a node that was itself evicted. */
#include "tests/agents/folder.h"

#include "volume/down_notice.h"

#define STAMP "node2 1700000000.000000000\n"

static void a_host_ignores_an_outdated_or_invalid_notice_that_it_was_declared_down(void **state)
{
    (void)state;
    assert_true(down_notice_matches(STAMP "down 2 101 other mine\n", "3 100 mine"));
    assert_true(down_notice_matches(STAMP "down 64 101 mine\n", "9223372036854775808 100 mine"));
    assert_false(down_notice_matches(STAMP "down 2 100 mine\n", "3 100 mine")); /* it has rejoined since */
    assert_false(down_notice_matches(STAMP "down 2 101 mine\n", "5 100 mine")); /* node 2 was evicted */
    assert_false(down_notice_matches(STAMP "down 2 101 mine2 min\n", "3 100 mine"));
    assert_false(
        down_notice_matches(STAMP "down 2 101 mine", "3 100 mine")); /* the rest is not written yet */
    assert_false(down_notice_matches(STAMP "down 66 101 mine\n", "3 100 mine"));
    assert_false(down_notice_matches(STAMP, "3 100 mine"));
}

static void a_host_learns_that_it_was_declared_down_from_the_heartbeat_file_of_a_peer(void **state)
{
    (void)state;
    assert_false(down_notice_is_on_volume(dir, "3 100 mine"));
    put(".clusterd/node1.stamp", STAMP);
    put(".clusterd/node3.stamp", "");
    put(".clusterd/node2.stamp.orig", STAMP "down 2 101 mine\n");
    assert_false(down_notice_is_on_volume(dir, "3 100 mine"));
    put(".clusterd/node2.stamp", STAMP "down 2 101 mine\n");
    assert_true(down_notice_is_on_volume(dir, "3 100 mine"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_host_ignores_an_outdated_or_invalid_notice_that_it_was_declared_down),
        cmocka_unit_test(a_host_learns_that_it_was_declared_down_from_the_heartbeat_file_of_a_peer),
    };

    return cmocka_run_group_tests_name("down notice", tests, folder_make, folder_remove);
}
