/*
 * A fenced node can leave locks on disk images at the storage server, which prevent its VMs from starting
 * elsewhere. These tests check that the daemon releases those locks only if the fenced node's heartbeats have
 * stopped. If an image stays locked, the daemon polls the lock and starts the VM when the image is free. See
 * rules C7 and C8 in docs/dev/rules.md.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "core/state_edit.h"
#include "tests/unit/shell_peer.h"

#define CLIENT "nfs4.2 none 90 10.0.0.9 2049 Linux NFSv4.2 node2"

static uint64_t node2_heartbeat_ms; /* 0 if there is no witness */
static bool witness_stalls;

/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker requires this name */
void __wrap_journal_witness_status(const struct journal *j, struct journal_witness_status *s);
void __wrap_journal_witness_status(const struct journal *j, struct journal_witness_status *s)
{
    (void)j;
    *s = (struct journal_witness_status){.here = node2_heartbeat_ms != 0, .beat_ms[2] = node2_heartbeat_ms};
    s->writing[2] = witness_stalls;
}

static void add_nfs_volume(struct kit *k, const char *name, const char *source)
{
    struct volume *v;

    assert_int_equal(
        kit_command(k, EV_CMD_VOLUME_ADD, name, NULL, "type", "directory", "source", source, NULL), 0);
    v = state_volume(k->sh->replica.st, name);
    v->clients = NODE_BIT(2);
    text_copy(v->client[2], sizeof v->client[2], CLIENT);
}

static const struct node *fence_node2(struct kit *k, const char *no_quorum, bool writes_to_witness)
{
    node2_heartbeat_ms = 0;
    two_nodes(k);
    add_device(k);
    kit_use_no_quorum_stop(k);
    assert_int_equal(
        kit_command(k, EV_CMD_OPTION_SET, "", NULL, "release_locks", "yes", "no_quorum", no_quorum, NULL), 0);
    add_nfs_volume(k, "a", "/a");
    add_nfs_volume(k, "b", "/b");
    shell_view(k->sh, 1, 1, true, 3);
    kit_pass(k, 1000);
    kit_end(k, kit_find(k, "off"), 0, "");
    assert_null(kit_find(k, "release-locks"));
    node2_heartbeat_ms = writes_to_witness ? k->now : 0;
    kit_end(k, kit_find(k, "status"), 2, "Status: OFF\n");
    return state_node(shell_state(k->sh), 2);
}

static void the_agent_that_releases_storage_locks_is_told_which_node_was_fenced(void **state)
{
    struct kit k;
    const struct node *n = fence_node2(&k, "keep", false);
    struct kit_run *r = kit_find(&k, "release-locks");

    (void)state;
    assert_string_equal(event_get(&r->param, "clients"), CLIENT "\n");
    assert_string_equal(event_get(&r->param, "watch_node"), n->name);
    assert_in_range(event_get_u64(&r->param, "watch_ms", 0), 500, 1100);
    kit_end(&k, r, 0, "");
    assert_int_equal(n->locks.state, RELEASE_DONE);
    kit_close(&k);
}

static void image_locks_are_not_released_while_the_fenced_node_still_writes_heartbeats(void **state)
{
    struct kit k;
    const struct node *n = fence_node2(&k, "stop", true);

    (void)state;
    for (unsigned ms = 0; ms < 5000; ms += 100) {
        assert_null(kit_find(&k, "release-locks"));
        node2_heartbeat_ms = k.now;
        kit_pass(&k, 100);
    }
    assert_int_equal(n->locks.state, RELEASE_FAILED);
    assert_non_null(strstr(n->locks.why, "witness"));
    kit_close(&k);
}

static void image_locks_are_released_once_the_fenced_node_stops_writing_heartbeats(void **state)
{
    struct kit k;

    (void)state;
    (void)fence_node2(&k, "stop", true);
    kit_pass(&k, 1500);
    assert_non_null(kit_find(&k, "release-locks"));
    kit_close(&k);
}

static void image_locks_of_a_fenced_node_are_not_released_while_the_witness_disk_hangs(void **state)
{
    struct kit k;

    (void)state;
    (void)fence_node2(&k, "stop", true);
    witness_stalls = true;
    kit_pass(&k, 5000);
    witness_stalls = false;
    assert_null(kit_find(&k, "release-locks"));
    kit_pass(&k, 3000);
    assert_non_null(kit_find(&k, "release-locks"));
    kit_close(&k);
}

static void releasing_the_image_locks_of_a_fenced_node_is_cancelled_when_it_rejoins(void **state)
{
    struct kit k;
    const struct node *n = fence_node2(&k, "stop", false);
    struct kit_run *r = kit_find(&k, "release-locks");

    (void)state;
    assert_false(r->cancelled);
    shell_view(k.sh, 3, 3, true, 4);
    kit_pass(&k, 10);
    assert_true(r->cancelled);
    say_as(&k, 2, EV_NODE_UP, 3);
    say_as(&k, 2, EV_INVENTORY, 4);
    assert_int_equal(n->state, NODE_JOINING);
    kit_end(&k, r, 1, "");
    assert_int_equal(n->state, NODE_ONLINE);
    kit_close(&k);
}

static void a_locked_image_is_polled_without_journal_writes_until_the_vm_can_start(void **state)
{
    uint64_t index;
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    kit_web(&k)->conflicts = 8; /* the next pause is a minute */
    kit_end(&k, kit_find(&k, "start"), 1, "conflict: image-lock /d.img\n");
    kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING);
    index = shell_state(k.sh)->index;
    kit_end(&k, kit_find(&k, "test-locks"), 0, "unlocked: /d.img2\n");
    kit_pass(&k, 2000);
    assert_int_equal(shell_state(k.sh)->index, index);
    kit_end(&k, kit_find(&k, "test-locks"), 0, "unlocked: /d.img\n");
    assert_non_null(kit_find(&k, "start"));
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_locked_image_is_polled_without_journal_writes_until_the_vm_can_start),
        cmocka_unit_test(the_agent_that_releases_storage_locks_is_told_which_node_was_fenced),
        cmocka_unit_test(image_locks_are_not_released_while_the_fenced_node_still_writes_heartbeats),
        cmocka_unit_test(image_locks_are_released_once_the_fenced_node_stops_writing_heartbeats),
        cmocka_unit_test(image_locks_of_a_fenced_node_are_not_released_while_the_witness_disk_hangs),
        cmocka_unit_test(releasing_the_image_locks_of_a_fenced_node_is_cancelled_when_it_rejoins),
    };

    return cmocka_run_group_tests_name("shell locks", tests, NULL, NULL);
}
