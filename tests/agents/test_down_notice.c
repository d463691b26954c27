/* When the cluster declares an isolated host down, nodes with quorum write a notice into their heartbeat
 * files on shared storage (K4). The isolated host reads all these files. It ignores notices that are
 * outdated, incomplete or written by an evicted node. */
#include "tests/agents/folder.h"

#include "volume/down_notice.h"

#define STAMP "node2 1700000000.000000000\n"

static void a_declared_down_notice_is_accepted_only_if_current_and_from_a_trusted_node(void **state)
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

static void every_nodes_heartbeat_file_is_searched_for_a_declared_down_notice(void **state)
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
        cmocka_unit_test(a_declared_down_notice_is_accepted_only_if_current_and_from_a_trusted_node),
        cmocka_unit_test(every_nodes_heartbeat_file_is_searched_for_a_declared_down_notice),
    };

    return cmocka_run_group_tests_name("down notice", tests, folder_make, folder_remove);
}
