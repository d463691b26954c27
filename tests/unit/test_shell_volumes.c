/* A node activates and monitors its volumes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "tests/unit/shell_kit.h"

/* A host that cannot start a process has learned nothing about the storage. */
static void a_monitor_that_cannot_start_fails_no_volume(void **state)
{
    static const struct run_result none = {.code = -1, .reason = "not started", .output = ""};
    struct kit_run *r;
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    for (int i = 0; i < 3; i++) {
        kit_pass(&k, 90000);
        r = kit_find(&k, "monitor");
        assert_non_null(r);
        r->over = true;
        shell_run_done(k.sh, r->id, &none);
        kit_pass(&k, 100);
        assert_int_equal(state_volume(shell_state(k.sh), "v")->online, 1);
    }
    kit_close(&k);
}

/* All nodes see the same free space, so one report is enough. */
static void only_the_first_node_with_a_volume_reports_its_free_space(void **state)
{
    static const struct run_result less = {.started = true, .output = "size_bytes: 10\nfree_bytes: 1\n"};

    (void)state;
    for (int first = 0; first < 2; first++) {
        struct run *r;
        struct kit k;

        kit_add_vm(&k);
        k.sh->base.cfg.self = 2; /* as that node sees it */
        state_volume(k.sh->replica.st, "v")->online = first ? 6 : 7;
        r = run_new(&k.sh->runs, RUN_VOLUME);
        assert_non_null(r);
        snprintf(r->job.subject, sizeof r->job.subject, "v");
        volumes_on_monitor_done(&k.sh->volumes, r, &less);
        assert_int_equal(proposal_waits(&k.sh->proposals, EV_VOLUME_SEEN), first);
        kit_close(&k);
    }
}

/* Ends each activation and each mount check with these exit codes. Returns the number of activations. */
static unsigned count_activations(struct kit *k, unsigned seconds, int start, int mount)
{
    unsigned starts = 0;

    for (unsigned s = 0; s < seconds; s++) {
        struct kit_run *r = kit_find(k, "start");

        starts += r != NULL;
        kit_end(k, r, start, "size_bytes: 10\nfree_bytes: 5\n");
        kit_end(k, kit_find(k, "mount"), mount, "");
        kit_pass(k, 1000);
    }
    return starts;
}

/* Each attempt adds three events on every node. */
static void unreachable_storage_is_retried_rarely(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_int_equal(kit_command(&k, EV_CMD_VOLUME_ADD, "v", NULL, "type", "directory", "source", "/s", NULL),
                     0);
    assert_in_range(count_activations(&k, 60, 5, 5), 2, 4);
    assert_in_range(count_activations(&k, 1200, 5, 5), 8, 14);
    assert_int_equal(state_volume(shell_state(k.sh), "v")->online, 0);
    /* The storage is back, so the node does not wait for the next retry. */
    assert_int_equal(count_activations(&k, 13, 0, 0), 1);
    assert_int_equal(state_volume(shell_state(k.sh), "v")->online, 1);
    kit_close(&k);
}

/* The activation fails for another reason, so a successful mount check is no reason to retry sooner. */
static void storage_that_stayed_reachable_does_not_hasten_retries(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_int_equal(kit_command(&k, EV_CMD_VOLUME_ADD, "v", NULL, "type", "directory", "source", "/s", NULL),
                     0);
    assert_in_range(count_activations(&k, 1200, 1, 0), 9, 16);
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_monitor_that_cannot_start_fails_no_volume),
        cmocka_unit_test(only_the_first_node_with_a_volume_reports_its_free_space),
        cmocka_unit_test(unreachable_storage_is_retried_rarely),
        cmocka_unit_test(storage_that_stayed_reachable_does_not_hasten_retries),
    };

    return cmocka_run_group_tests_name("shell_volumes", tests, NULL, NULL);
}
