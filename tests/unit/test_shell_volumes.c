/* A node activates and monitors its volumes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "core/state_edit.h"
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

/* What is there without its storage is a folder of the host: only a volume's first start may begin on such a
 * one. */
static void a_volume_is_made_once(void **state)
{
    struct kit k;
    struct kit_run *r;

    (void)state;
    kit_run_vm(&k);
    state_volume(k.sh->replica.st, "v")->online = 0; /* as after a boot */
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "starts_per_node", "9", NULL), 0);
    r = kit_find(&k, "start");
    assert_string_equal(r->agent, "SharedVolume");
    assert_string_equal(event_get(&r->param, "known"), "1");
    kit_close(&k);
}

/* D9: a migration from node 2 is unresolved, and may still deliver the VM here. */
static void a_volume_start_holds_late_arrivals(void **state)
{
    struct kit k;
    struct volume *v;

    (void)state;
    for (uint32_t from = 0; from <= 2; from += 2) {
        struct params param = {0};

        kit_add_vm(&k);
        v = state_volume(k.sh->replica.st, "v");
        v->id.has_nonce = true;
        kit_web(&k)->claim[0].from = from;
        volume_checks_put_params(k.sh->volumes.checks, v, NULL, &param);
        assert_int_equal(params_has(&param, "hold_arrivals"), from != 0);
        params_fini(&param);
        kit_close(&k);
    }
}

static const struct volume *volume(const struct kit *k)
{
    return state_volume(shell_state(k->sh), "v");
}

static void a_volume_that_has_died_is_started_anew(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    kit_pass(&k, 90000);
    r = kit_find(&k, "monitor");
    assert_string_equal(r->agent, "SharedVolume");
    assert_null(event_get(&r->param, "source"));
    kit_pass(&k, 90000);
    r->over = true;
    assert_null(kit_find(&k, "monitor")); /* never two at once */
    kit_end(&k, r, 1, "");
    assert_int_equal(volume(&k)->online, 1); /* once is nothing yet */
    kit_end(&k, kit_find(&k, "monitor"), 1, "");
    assert_int_equal(volume(&k)->online, 0);
    r = kit_find(&k, "start");
    assert_string_equal(event_get(&r->param, "source"), "/s");
    kit_end(&k, r, 0, "");
    assert_int_equal(volume(&k)->online, 1);
    kit_close(&k);
}

/* At rest nothing fills the journal. */
static void the_room_on_a_volume_is_told_when_it_has_changed(void **state)
{
    uint64_t applied;
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    kit_pass(&k, 90000);
    applied = k.sh->replica.applied;
    kit_end(&k, kit_find(&k, "monitor"), 0, "size_bytes: 10\nfree_bytes: 5\n");
    assert_int_equal(k.sh->replica.applied, applied);
    kit_pass(&k, 90000);
    kit_end(&k, kit_find(&k, "monitor"), 0, "size_bytes: 10\nfree_bytes: 4\n");
    assert_int_equal(volume(&k)->free_bytes, 4);
    kit_close(&k);
}

/* Of 1000 GiB: far from the end some gigabytes are no news, near it 200 MiB are. */
static void near_its_end_a_volume_tells_more(void **state)
{
    static const struct {
        unsigned mib;
        bool told;
    } looks[] = {{10300, true}, {10250, false}, {10200, true}, {10250, false}, {9500, true},
                 {300, true},   {200, false},   {100, true},   {0, false},     {20000, true}};
    unsigned known = 0;
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    for (unsigned i = 0; i < sizeof looks / sizeof looks[0]; i++) {
        char text[80];

        (void)snprintf(text, sizeof text, "size_bytes: %llu\nfree_bytes: %llu\n", 1000ULL << 30,
                       (unsigned long long)looks[i].mib << 20);
        kit_pass(&k, 90000);
        kit_end(&k, kit_find(&k, "monitor"), 0, text);
        known = looks[i].told ? looks[i].mib : known;
        assert_int_equal(volume(&k)->free_bytes >> 20, known);
    }
    kit_close(&k);
}

static void a_start_that_fails_casts_doubt_on_its_volume(void **state)
{
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    kit_end(&k, kit_find(&k, "start"), 1, "");
    assert_non_null(kit_find(&k, "monitor"));
    shell_leave(k.sh); /* and holds up nobody */
    assert_true(kit_find(&k, "monitor")->cancelled);
    kit_end(&k, kit_find(&k, "monitor"), 1, "");
    assert_null(kit_find(&k, "monitor")); /* nor does it look again */
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_monitor_that_cannot_start_fails_no_volume),
        cmocka_unit_test(only_the_first_node_with_a_volume_reports_its_free_space),
        cmocka_unit_test(unreachable_storage_is_retried_rarely),
        cmocka_unit_test(storage_that_stayed_reachable_does_not_hasten_retries),
        cmocka_unit_test(a_volume_is_made_once),
        cmocka_unit_test(a_volume_start_holds_late_arrivals),
        cmocka_unit_test(a_volume_that_has_died_is_started_anew),
        cmocka_unit_test(the_room_on_a_volume_is_told_when_it_has_changed),
        cmocka_unit_test(near_its_end_a_volume_tells_more),
        cmocka_unit_test(a_start_that_fails_casts_doubt_on_its_volume),
    };

    return cmocka_run_group_tests_name("shell_volumes", tests, NULL, NULL);
}
