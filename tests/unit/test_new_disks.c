/*
 * Tests the cleanup after the creation of a VM's disks was interrupted. The leftover disks may be deleted
 * only if no VM uses them and the process that created them is known to be dead. See rule D14 in
 * docs/dev/rules.md.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/creation.h"
#include "core/vm/new_disks.h"

static struct state cluster;

static void a_peer_is_assumed_to_be_still_creating_disks_until_fenced_or_rebooted(void **unused)
{
    const struct disk_creator creator = {.node = 2, .boot = "first", .index = 100};
    struct node *n = &cluster.node[2];

    (void)unused;
    cluster.index = 100;
    *n = (struct node){.id = 2, .boot = "first"};
    for (n->state = 0; n->state < NODE_STATES; n->state++) {
        assert_false(new_disks_creator_has_ended(&cluster, &creator, 1));
    }
    assert_true(new_disks_creator_has_ended(&cluster, &creator, 2));
    *n = (struct node){.id = 2, .boot = "first", .state = NODE_OFFLINE, .fenced = true};
    assert_true(new_disks_creator_has_ended(&cluster, &creator, 1));
    *n = (struct node){.id = 2, .state = NODE_OFFLINE}; /* removed, and added again */
    assert_false(new_disks_creator_has_ended(&cluster, &creator, 1));
    *n = (struct node){.id = 2, .boot = "second", .state = NODE_ONLINE};
    assert_true(new_disks_creator_has_ended(&cluster, &creator, 1));
    cluster.index = 99; /* "second" is then an earlier boot */
    assert_false(new_disks_creator_has_ended(&cluster, &creator, 1));
}

static void a_disk_is_in_use_if_a_current_pending_or_removed_vm_definition_needs_it(void **unused)
{
    static char now[][PATH_SIZE] = {"/v/now"}, next[][PATH_SIZE] = {"/v/next"};
    static char record[] = "backing,vda,1,1,/v/backing;", xml[] = "<source file='/v/kept'/>";
    static struct vm_next pending = {.disk = next, .disks = 1};
    static struct vm vm = {.uuid = "a", .disk = now, .disks = 1, .next = &pending, .images.record = record};
    static struct vm *vms[] = {&vm};

    (void)unused;
    cluster.vm = cluster.by_uuid = vms;
    cluster.vms = 1;
    cluster.removed[cluster.removeds++] = (struct removed_vm){.uuid = "b", .xml = xml};
    assert_true(new_disk_is_used(&cluster, "other", "/v/now"));
    assert_true(new_disk_is_used(&cluster, "a", "/v/next"));
    assert_true(new_disk_is_used(&cluster, "a", "/v/backing"));
    assert_true(new_disk_is_used(&cluster, "b", "/v/kept"));
    assert_false(new_disk_is_used(&cluster, "a", "/v/new"));
}

static void credentials_in_urls_are_masked_in_errors(void **unused)
{
    static const char *const cases[][2] = {
        {"cannot read 'a.ova'", "cannot read 'a.ova'"},
        {"http://host/a.ova failed", "http://host/a.ova failed"},
        {"https://bob:p@ss/w@host/a?token=1 or ssh://root@esx",
         "https://********@host/a?******** or ssh://********@esx"},
        {"https://host/a?user=bob@example&token=1 failed", "https://******** failed"},
    };
    char masked[100];

    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        creation_mask_urls(cases[i][0], masked, sizeof masked);
        assert_string_equal(masked, cases[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_peer_is_assumed_to_be_still_creating_disks_until_fenced_or_rebooted),
        cmocka_unit_test(a_disk_is_in_use_if_a_current_pending_or_removed_vm_definition_needs_it),
        cmocka_unit_test(credentials_in_urls_are_masked_in_errors)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
