/* A daemon finds a cluster below the previous release's feature level. See rule A13 in docs/dev/rules.md. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "journal/internal.h"
#include "tests/unit/shell_kit.h"

#define BOTH (NODE_BIT(1) | NODE_BIT(2))

/* Node 2 is online and runs an older daemon. It has no vote, so that node 1 is a majority. */
static const struct state *start_beside_older_daemon(struct kit *k)
{
    struct journal_load load = kit_stored(2, OLDEST_LEVEL - 1);

    load.snapshot.members.v[1].votes = 0;
    assert_int_equal(kit_start_as(k, 0, &load, NULL), 0);
    k->sh->replica.st->node[2] = (struct node){
        .id = 2, .name = "old", .state = NODE_ONLINE, .session = 72, .feature_level = OLDEST_LEVEL - 1};
    shell_view(k->sh, BOTH, BOTH, true, 2);
    kit_pass(k, 1000);
    return shell_state(k->sh);
}

static void pass_seconds(struct kit *k, unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        kit_pass(k, 1000);
    }
}

static void nothing_happens_while_an_older_daemon_runs(void **state)
{
    struct kit k;
    const struct state *s = start_beside_older_daemon(&k);
    uint64_t index = s->index;

    (void)state;
    pass_seconds(&k, 700); /* longer than every grace period */
    assert_int_equal(kit_command(&k, EV_CMD_DISARM, "", NULL, NULL), RC_BUSY);
    assert_non_null(strstr(k.answer_err.msg, "an older clusterd runs on old."));
    assert_int_equal(s->node[1].state, NODE_JOINING);
    assert_int_equal(s->index, index);
    assert_int_equal(k.runs, 0);
    kit_close(&k);
}

static void the_level_rises_without_an_absent_member_and_is_followed_by_a_snapshot(void **state)
{
    struct kit k;
    const struct state *s = start_beside_older_daemon(&k);
    uint64_t index = s->index;

    (void)state;
    shell_view(k.sh, NODE_BIT(1), BOTH, true, 3);
    kit_settle(&k);
    assert_int_equal(s->level, FEATURE_LEVEL);
    assert_int_equal(k.sh->replica.j->snapshot.index, index + 1);
    assert_int_equal(s->node[1].state, NODE_ONLINE);
    kit_close(&k);
}

static void a_node_that_missed_the_upgrade_is_only_lost_when_its_corosync_is_gone(void **state)
{
    struct kit k;
    const struct state *s = start_beside_older_daemon(&k);

    (void)state;
    shell_view(k.sh, NODE_BIT(1), BOTH, true, 3);
    kit_settle(&k);
    pass_seconds(&k, 700);
    assert_int_equal(s->node[2].state, NODE_GRACE);
    shell_view(k.sh, NODE_BIT(1), NODE_BIT(1), true, 4);
    pass_seconds(&k, 60);
    assert_int_equal(s->node[2].state, NODE_UNCLEAN);
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nothing_happens_while_an_older_daemon_runs),
        cmocka_unit_test(the_level_rises_without_an_absent_member_and_is_followed_by_a_snapshot),
        cmocka_unit_test(a_node_that_missed_the_upgrade_is_only_lost_when_its_corosync_is_gone),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
