/*
 * Tests `clusterctl quorum force`, which lets a minority of nodes continue by evicting the unreachable nodes.
 * The operator must confirm each eviction. An evicted node may rejoin only after it has rebooted. See rule
 * A16 in docs/dev/rules.md.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "journal/internal.h"
#include "tests/unit/shell_kit.h"

/* A16: node 3 had no vote, but may have received one since, and could then decide alone. */
static void forcing_quorum_needs_confirmation_even_for_an_absent_non_voting_node(void **state)
{
    struct journal_load l = kit_stored(3, FEATURE_LEVEL);
    struct err err = ERR_INIT;
    struct kit k;

    (void)state;
    l.snapshot.members.v[0].votes = l.snapshot.members.v[2].votes = 0;
    assert_int_equal(kit_start_as(&k, 0, &l, NULL), 0);
    shell_view(k.sh, 1, 1, false, 2);
    kit_pass(&k, 1000);
    assert_int_equal(shell_force(k.sh, NODE_BIT(2), 0, "root", &err), RC_REFUSED);
    assert_non_null(strstr(err.msg, "is absent, but you did not confirm"));
    assert_int_equal(shell_force(k.sh, NODE_BIT(2) | NODE_BIT(3), 0, "root", &err), 0);
    kit_close(&k);
}

/* A16: the other nodes' decisions after that index are lost. */
static void forcing_quorum_records_the_index_of_the_last_known_journal_entry(void **state)
{
    struct journal_load l = kit_stored(2, FEATURE_LEVEL);
    const struct journal_entry *entry;
    struct err err = ERR_INIT;
    unsigned found = 0;
    struct kit k;

    (void)state;
    assert_int_equal(kit_start_as(&k, 0, &l, NULL), 0);
    shell_view(k.sh, 1, 1, false, 2);
    kit_pass(&k, 1000);
    assert_int_equal(shell_force(k.sh, NODE_BIT(2), 0, "root", &err), 0);
    kit_pass(&k, 1000);
    for (uint64_t i = 2; (entry = journal_entry_at(k.sh->replica.j, i)) != NULL; i++) {
        struct event e;

        if (entry->kind == JOURNAL_DATA && event_decode(&e, entry->payload, entry->len, NULL) == 0) {
            found += e.kind == EV_QUORUM_FORCED && e.index == 1;
            event_fini(&e);
        }
    }
    assert_int_equal(found, 1);
    kit_close(&k);
}

/* A16: below level 7 the claims of an evicted node would be released although it is alive. */
static void evicting_a_running_node_by_forced_quorum_waits_for_the_upgrade(void **state)
{
    struct journal_load l = kit_stored(2, 6);
    struct err err = ERR_INIT;
    struct kit k;

    (void)state;
    assert_int_equal(kit_start_as(&k, 0, &l, NULL), 0);
    shell_view(k.sh, 1, 1, false, 2);
    kit_pass(&k, 1000);
    assert_int_equal(shell_force(k.sh, NODE_BIT(2), NODE_BIT(2), "root", &err), RC_REFUSED);
    assert_non_null(strstr(err.msg, "requires cluster feature level 10"));
    assert_int_equal(shell_force(k.sh, NODE_BIT(2), 0, "root", &err), 0);
    kit_close(&k);
}

/* A16: with its old boot it would be fenced, and its vote would take the quorum with it. */
static void an_evicted_node_cannot_rejoin_until_it_has_rebooted(void **state)
{
    struct journal_load l = kit_stored(2, FEATURE_LEVEL);
    struct err err = ERR_INIT;
    struct kit k;

    (void)state;
    assert_int_equal(kit_start_as(&k, 0, &l, NULL), 0);
    k.sh->replica.st->node[2] = (struct node){.id = 2, .name = "other", .feature_level = FEATURE_LEVEL};
    shell_view(k.sh, 1, 1, false, 2);
    kit_pass(&k, 1000);
    assert_int_equal(shell_force(k.sh, NODE_BIT(2), NODE_BIT(2), "root", &err), 0);
    shell_view(k.sh, 1, 1, true, 3);
    kit_pass(&k, 1000);
    assert_int_equal(k.sh->replica.j->admitted & 3, NODE_BIT(1));
    k.sh->replica.st->node[2].outcast = false; /* as the announcement of a new boot does */
    kit_pass(&k, 1000);
    assert_int_equal(k.sh->replica.j->admitted & 3, 3);
    kit_close(&k);
}

static void forcing_quorum_can_evict_a_node_with_the_maximum_node_id(void **state)
{
    struct journal_load l = kit_stored(3, FEATURE_LEVEL);
    struct err err = ERR_INIT;
    struct kit k;

    (void)state;
    l.snapshot.members.v[2].node = NODES_MAX;
    assert_int_equal(kit_start_as(&k, 0, &l, NULL), 0);
    shell_view(k.sh, 1, 1, false, 2);
    kit_pass(&k, 1000);
    assert_int_equal(shell_force(k.sh, NODE_BIT(2) | NODE_BIT(NODES_MAX), 0, "root", &err), 0);
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(forcing_quorum_needs_confirmation_even_for_an_absent_non_voting_node),
        cmocka_unit_test(forcing_quorum_records_the_index_of_the_last_known_journal_entry),
        cmocka_unit_test(evicting_a_running_node_by_forced_quorum_waits_for_the_upgrade),
        cmocka_unit_test(an_evicted_node_cannot_rejoin_until_it_has_rebooted),
        cmocka_unit_test(forcing_quorum_can_evict_a_node_with_the_maximum_node_id),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
