/* A VM's stored definition follows changes to the running VM. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "tests/unit/shell_kit.h"

#define BASE  "/var/lib/clusterd/volumes/v/base.img"
#define MOVED "image: /var/lib/clusterd/volumes/v/new.img\nbelow: " BASE "\nxml: <new/>\ndisks: 6 bytes\n"

/* The VM may start only on nodes that have the backing file, whose volume must stay active. */
static void a_backing_file_counts_as_a_disk(void **state)
{
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    kit_take_inventory(&k, REV("1f"));
    kit_end(&k, kit_find(&k, "disks"), 0, MOVED);
    assert_string_equal(kit_web(&k)->xml, "<new/>");
    assert_int_equal(kit_web(&k)->disks, 2);
    assert_string_equal(kit_web(&k)->disk[1], BASE);
    kit_close(&k);
}

/* The VM has migrated away and back since the agent's check, so its disks may have changed. */
static void an_outdated_disk_check_is_ignored(void **state)
{
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    kit_take_inventory(&k, REV("1f"));
    assert_int_equal(kit_command(&k, EV_CMD_OPTION_SET, "", NULL, "starts_per_node", "9", NULL), 0);
    kit_web(&k)->claim[0].index = k.sh->replica.applied;
    kit_end(&k, kit_find(&k, "disks"), 0, MOVED);
    assert_string_equal(kit_web(&k)->xml, "<domain/>");
    kit_take_inventory(&k, REV("1f"));
    kit_end(&k, kit_find(&k, "disks"), 0, MOVED); /* the check was repeated */
    assert_string_equal(kit_web(&k)->xml, "<new/>");
    kit_close(&k);
}

/* The agent breaks its lines anywhere between two bytes. */
static void a_character_may_span_two_lines_of_xml(void **state)
{
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    kit_take_inventory(&k, REV("1f"));
    kit_end(&k, kit_find(&k, "disks"), 0, "image: " BASE "\nxml: <a>+%C3\nxml: %A4</a>\ndisks: 10 bytes\n");
    assert_string_equal(kit_web(&k)->xml, "<a>+\xc3\xa4</a>");
    kit_close(&k);
}

/* Hot-plugged resources enter the definition. A migration blocker is reported even without such a change. */
static void the_whole_definition_follows(void **state)
{
    static const char stuck[] = "restart: it has a host device\nstuck_live: 1\n";
    char output[512];
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    kit_take_inventory(&k, REV("1f"));
    assert_string_equal(event_get(&kit_find(&k, "disks")->param, "whole"), "1");
    (void)snprintf(output, sizeof output, "%sdisks: as defined\n", stuck);
    kit_end(&k, kit_find(&k, "disks"), 0, output);
    assert_string_equal(kit_web(&k)->restart, "it has a host device");
    assert_true(kit_web(&k)->stuck_live);
    assert_string_equal(kit_web(&k)->xml, "<domain/>");
    kit_take_inventory(&k, "libvirt: ok\nvm " UUID " running web pid=3 lock=free rev=20\nend 1\n");
    kit_end(&k, kit_find(&k, "disks"), 0,
            "image: /var/lib/clusterd/volumes/v/new.img\nmemory_mib: 300\ncpus: 3\nnetwork: bridge:br1\n"
            "xml: <new/>\ndisks: 6 bytes\n");
    assert_string_equal(kit_web(&k)->xml, "<new/>");
    assert_int_equal(kit_web(&k)->memory_mib, 300);
    assert_int_equal(kit_web(&k)->cpus, 3);
    assert_string_equal(kit_web(&k)->network[0], "bridge:br1");
    assert_string_equal(kit_web(&k)->restart, "");
    assert_false(kit_web(&k)->stuck_live);
    kit_close(&k);
}

static void a_running_blocker_comes_and_goes(void **state)
{
    static const char blocked[] = "disks: as defined\nblocker: nvme\n";
    static const char changed[] = "libvirt: ok\nvm " UUID " running web pid=3 lock=free rev=20\nend 1\n";
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    for (int i = 0; i < 2; i++) { /* the second check confirms that the state has it */
        kit_take_inventory(&k, REV("1f"));
        kit_end(&k, kit_find(&k, "disks"), 0, blocked);
        assert_string_equal(kit_web(&k)->fixed, "nvme");
    }
    kit_take_inventory(&k, REV("1f"));
    assert_null(kit_find(&k, "disks"));
    kit_take_inventory(&k, changed);
    kit_end(&k, kit_find(&k, "disks"), 0, "disks: as defined\nagain: QEMU is busy\n");
    assert_string_equal(kit_web(&k)->fixed, "nvme");
    kit_take_inventory(&k, changed);
    kit_end(&k, kit_find(&k, "disks"), 0, "disks: as defined\n");
    assert_string_equal(kit_web(&k)->fixed, "");
    kit_close(&k);
}

static void a_block_job_is_reported_but_is_not_a_blocker(void **state)
{
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    kit_take_inventory(&k, REV("1f"));
    kit_end(&k, kit_find(&k, "disks"), 0, "disks: as defined\ndisk_job: copy:vda\n");
    assert_string_equal(kit_web(&k)->disk_job, "copy:vda");
    assert_string_equal(kit_web(&k)->fixed, "");
    kit_take_inventory(&k, REV("1f"));
    kit_end(&k, kit_find(&k, "disks"), 0, "disks: as defined\n");
    assert_string_equal(kit_web(&k)->disk_job, "");
    kit_close(&k);
}

/* Simulator seed 1798650025. The new revision is chosen so that a sum of revision and level stays the same.
 */
static void a_disk_move_during_a_level_change_is_noticed(void **state)
{
    char changed[200];
    struct kit k;
    uint64_t hash;

    (void)state;
    kit_run_vm(&k);
    k.sh->replica.st->level = 10;
    kit_take_inventory(&k, REV("1f"));
    kit_end(&k, kit_find(&k, "disks"), 0, "disks: as defined\n");
    k.sh->replica.st->level = 11;
    hash = kit_web(&k)->xml_hash.lo;
    (void)snprintf(changed, sizeof changed,
                   "libvirt: ok\nvm " UUID " running web pid=3 lock=free rev=%llx\nend 1\n",
                   (unsigned long long)(((0x1f ^ hash) - 1) ^ hash));
    kit_take_inventory(&k, changed);
    assert_non_null(kit_find(&k, "disks"));
    kit_end(&k, kit_find(&k, "disks"), 0, MOVED);
    assert_string_equal(kit_web(&k)->xml, "<new/>");
    kit_close(&k);
}

/* S6: an edit that waits for the next start gets what the running VM was given, and is dropped once the VM
 * has all of it; another edit that came in between is left alone. */
static void the_next_definition_follows_too(void **state)
{
    static const char both[] =
        "moved: more\nimage: /var/lib/clusterd/volumes/v/d.img\nmemory_mib: 64\ncpus: 1\nxml: <d2/>\n"
        "disks: 5 bytes\nleft: memory\nimage: /var/lib/clusterd/volumes/v/d.img\nmemory_mib: 128\n"
        "cpus: 1\nxml: <n2/>\nnext: 5 bytes\n";
    static const char done[] =
        "moved: all\nnext_is: done\nimage: /var/lib/clusterd/volumes/v/d.img\nmemory_mib: 128\n"
        "cpus: 1\nxml: <n2/>\ndisks: 5 bytes\n";
    char hash[33];
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    hash_hex(kit_web(&k)->xml_hash, hash);
    assert_int_equal(kit_command(&k, EV_CMD_VM_EDIT, "web", "<n1/>", "uuid", UUID, "memory_mib", "128",
                                 "disk", "/var/lib/clusterd/volumes/v/d.img", "was", hash, "left", "memory",
                                 NULL),
                     0);
    kit_take_inventory(&k, REV("1f"));
    kit_end(&k, kit_find(&k, "disks"), 0, both);
    assert_string_equal(kit_web(&k)->xml, "<d2/>");
    assert_string_equal(kit_web(&k)->next->xml, "<n2/>");
    assert_true(hash_eq(kit_web(&k)->next->based_on, kit_web(&k)->xml_hash));
    assert_string_equal(kit_web(&k)->next->left, "memory");
    kit_take_inventory(&k, "libvirt: ok\nvm " UUID " running web pid=3 lock=free rev=20\nend 1\n");
    kit_end(&k, kit_find(&k, "disks"), 0, done);
    assert_string_equal(kit_web(&k)->xml, "<n2/>");
    assert_null(kit_web(&k)->next);
    assert_int_equal(kit_web(&k)->memory_mib, 128);
    kit_close(&k);
}

/* An edit is committed while the agent compares the VM: the result would drop that edit, so it is repeated.
 */
static void an_edit_during_a_comparison_is_kept(void **state)
{
    static const char moved[] =
        "moved: more\nimage: /var/lib/clusterd/volumes/v/e.img\nmemory_mib: 64\ncpus: 1\nxml: <d2/>\n"
        "disks: 5 bytes\n";
    char hash[33];
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    hash_hex(kit_web(&k)->xml_hash, hash);
    kit_take_inventory(&k, REV("1f"));
    assert_int_equal(kit_command(&k, EV_CMD_VM_EDIT, "web", "<n1/>", "uuid", UUID, "memory_mib", "128",
                                 "disk", "/var/lib/clusterd/volumes/v/d.img", "was", hash, "left", "memory",
                                 NULL),
                     0);
    kit_end(&k, kit_find(&k, "disks"), 0, moved);
    assert_string_equal(kit_web(&k)->next->left, "memory");
    assert_true(vm_next_counts(kit_web(&k)));
    assert_non_null(kit_find(&k, "disks"));
    kit_close(&k);
}

#define PIVOTED                                                                                              \
    "moved: vda: /v/a -> /v/b%%\nimage: /v/b%%\nimage: /v/a\nxml: <dom\nxml: ain>%0A%25</domain>\ndisks: "   \
    "19 bytes\n"

/* A cold start from the image of before a snapshot would lose what was written since. */
static void a_definition_follows_its_disks(void **state)
{
    const struct vm *vm;
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    kit_take_inventory(&k, RUNS); /* no word of it: an agent that does not know */
    assert_null(kit_find(&k, "disks"));
    kit_take_inventory(&k, REV("1f"));
    kit_end(&k, kit_find(&k, "disks"), 1, "");
    kit_take_inventory(&k, REV("1f")); /* it failed: once more */
    kit_end(&k, kit_find(&k, "disks"), 0, "disks: as defined\n");
    kit_take_inventory(&k, REV("1f"));
    assert_null(kit_find(&k, "disks"));
    kit_take_inventory(&k, REV("20"));
    kit_take_inventory(&k, REV("20"));
    kit_end(&k, kit_find(&k, "disks"), 0, PIVOTED);
    assert_null(kit_find(&k, "disks")); /* one at a time */
    vm = state_vm(shell_state(k.sh), "web");
    assert_string_equal(vm->xml, "<domain>\n%</domain>");
    assert_int_equal(vm->disks, 2);
    assert_string_equal(vm->disk[0], "/v/b%%");
    kit_take_inventory(&k, REV("20"));
    assert_null(kit_find(&k, "disks"));
    /* A stop also reports the disks, before the VM can start again. */
    assert_int_equal(kit_command(&k, EV_CMD_VM_STOP, "web", NULL, NULL), 0);
    kit_end(&k, kit_find(&k, "stop"), 0, "image: /v/c\nxml: <c/>\ndisks: 4 bytes\nstate: absent\n");
    kit_end(&k, kit_find(&k, "inventory"), 0, NOTHING);
    vm = state_vm(shell_state(k.sh), "web");
    assert_int_equal(vm->claims, 0);
    assert_string_equal(vm->xml, "<c/>");
    kit_close(&k);
}

/* S6: the job's report is not in the state yet, because this node cannot reach the coordinator. */
static void an_earlier_comparison_does_not_undo_the_report_of_a_job(void **state)
{
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    kit_take_inventory(&k, REV("1f"));
    assert_int_equal(kit_command(&k, EV_CMD_VM_STOP, "web", NULL, NULL), 0);
    k.sh->replica.coordinator = 0;
    kit_end(&k, kit_find(&k, "stop"), 1, "image: /v/c\nxml: <c/>\ndisks: 4 bytes\nstate: running\n");
    assert_string_equal(state_vm(shell_state(k.sh), "web")->xml, "<domain/>");
    kit_end(&k, kit_find(&k, "disks"), 0, PIVOTED);
    k.sh->replica.coordinator = 1;
    kit_pass(&k, 100);
    assert_string_equal(state_vm(shell_state(k.sh), "web")->xml, "<c/>");
    assert_non_null(kit_find(&k, "disks"));
    kit_close(&k);
}

/* The agent repeats the disks that it was given, which a job may be moving (S6). */
static void addresses_keep_the_resources_and_wait_for_jobs(void **state)
{
    const struct vm *vm;
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    kit_end(&k, kit_find(&k, "start"), 0, PIVOTED "state: running\n");
    vm = state_vm(shell_state(k.sh), "web");
    kit_take_inventory(&k, REV("1f"));
    kit_end(&k, kit_find(&k, "disks"), 0, "assigned: yes\nxml: <a/>\ndisks: 4 bytes\n");
    assert_string_equal(vm->xml, "<a/>");
    assert_int_equal(vm->disks, 2);
    kit_take_inventory(&k, REV("20"));
    assert_int_equal(kit_command(&k, EV_CMD_VM_STOP, "web", NULL, NULL), 0);
    kit_end(&k, kit_find(&k, "disks"), 0, "assigned: yes\nxml: <b/>\ndisks: 4 bytes\n");
    assert_string_equal(vm->xml, "<a/>");
    kit_close(&k);
}

static void garbage_is_no_definition(void **state)
{
    static const char *const bad[] = {"image: /v/b\nxml: <a>%0</a>\ndisks: 9 bytes\n",
                                      "image: /v/b\nxml: %00\ndisks: 1 bytes\n",
                                      "xml: <a/>\ndisks: 4 bytes\n",
                                      "image: /v/b\nxml: <a/>\n",
                                      "image: /v/b\nxml: <a/>\ndisks: 5 bytes\n",
                                      "image: /v/b\ndisks: 5 bytes\n",
                                      "nothing"};
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        char rev[] = REV("a0");

        *strstr(rev, "a0") = (char)('1' + (char)i);
        kit_take_inventory(&k, rev);
        assert_non_null(kit_find(&k, "disks"));
        kit_end(&k, kit_find(&k, "disks"), 0, bad[i]);
        assert_string_equal(state_vm(shell_state(k.sh), "web")->xml, "<domain/>");
    }
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_backing_file_counts_as_a_disk),
        cmocka_unit_test(an_outdated_disk_check_is_ignored),
        cmocka_unit_test(a_character_may_span_two_lines_of_xml),
        cmocka_unit_test(the_whole_definition_follows),
        cmocka_unit_test(a_running_blocker_comes_and_goes),
        cmocka_unit_test(a_block_job_is_reported_but_is_not_a_blocker),
        cmocka_unit_test(a_disk_move_during_a_level_change_is_noticed),
        cmocka_unit_test(the_next_definition_follows_too),
        cmocka_unit_test(an_edit_during_a_comparison_is_kept),
        cmocka_unit_test(a_definition_follows_its_disks),
        cmocka_unit_test(an_earlier_comparison_does_not_undo_the_report_of_a_job),
        cmocka_unit_test(addresses_keep_the_resources_and_wait_for_jobs),
        cmocka_unit_test(garbage_is_no_definition),
    };

    return cmocka_run_group_tests_name("shell_follow", tests, NULL, NULL);
}
