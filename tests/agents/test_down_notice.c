/* A host believes that it was declared down only if a trusted node's heartbeat file has a current notice
 * (K4). */
#include "tests/agents/folder.h"

#include "volume/down_notice.h"

#define STAMP "node2 1700000000.000000000\n"

static void only_a_current_notice_of_a_trusted_node_matches(void **state)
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

static void all_heartbeat_files_are_read(void **state)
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
        cmocka_unit_test(only_a_current_notice_of_a_trusted_node_matches),
        cmocka_unit_test(all_heartbeat_files_are_read),
    };

    return cmocka_run_group_tests_name("down notice", tests, folder_make, folder_remove);
}
