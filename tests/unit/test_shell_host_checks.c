/* A node checks whether its host has what each VM needs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "core/vm/processor.h"
#include "tests/unit/shell_kit.h"

static bool has_bridge;

static bool has(void *ctx, const char *name)
{
    (void)ctx;
    return has_bridge || strcmp(name, "bridge:br9") != 0;
}

/* REQ-L10: this needs no action on the VM. */
static void a_removed_bridge_is_detected(void **state)
{
    struct kit k;

    (void)state;
    has_bridge = true;
    kit_open(&k);
    k.sh->base.cfg.networks.has = has;
    assert_int_equal(kit_command(&k, EV_CMD_VM_ADD, "web", "<domain/>", "uuid", UUID, "memory_mib", "64",
                                 "network", "network:office", "network", "bridge:br9", NULL),
                     0);
    kit_pass(&k, 15000);
    assert_int_equal(kit_web(&k)->lacks, 0);
    has_bridge = false;
    k.needs = "lacks: its bridge 'br9' is not there\nneeds: 1\n";
    kit_pass(&k, 11000);
    assert_int_equal(kit_web(&k)->lacks, NODE_BIT(1));
    assert_string_equal(kit_web(&k)->lacks_what, "its bridge 'br9' is not there");
    has_bridge = true;
    k.needs = NULL;
    kit_pass(&k, 11000);
    assert_int_equal(kit_web(&k)->lacks, 0);
    kit_close(&k);
}

/* A daemon relies on the reports of its predecessor, unless that has run below feature level 10. */
static void vms_are_checked_again_after_an_upgrade(void **state)
{
    for (unsigned level = 9; level <= 10; level++) {
        struct kit k;

        (void)state;
        kit_open(&k);
        assert_int_equal(
            kit_command(&k, EV_CMD_VM_ADD, "web", "<domain/>", "uuid", UUID, "memory_mib", "64", NULL), 0);
        kit_pass(&k, 20000);
        k.needs = "blocker: it has invtsc\nneeds: 1\n";
        k.sh->places.began = false; /* as after a restart */
        k.sh->replica.st->level = level;
        places_probe.applied(&k.sh->places, &(struct event){.kind = EV_NODE_UP});
        k.sh->replica.st->level = FEATURE_LEVEL; /* as by a snapshot */
        kit_pass(&k, 5000);
        assert_string_equal(kit_web(&k)->fixed, level == 9 ? "it has invtsc" : "");
        kit_close(&k);
    }
}

/* A host's report is hourly, but not while it keeps a VM off the host. */
static void a_repaired_host_is_soon_reported(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    k.processors = "offers: cpus=0-3\noffers: hugepages=2048/0\nend: yes\n";
    kit_pass(&k, 10000);
    assert_string_equal(node_reported_host_features(k.sh->replica.st, 1), "cpus=0-3 hugepages=2048/0");
    k.needs = "feature: yes\nlacks: huge pages\nneeds: 1\n";
    assert_int_equal(
        kit_command(&k, EV_CMD_VM_ADD, "web", "<domain/>", "uuid", UUID, "memory_mib", "64", NULL), 0);
    kit_pass(&k, 200000);
    assert_int_equal(kit_web(&k)->lacks_feature, NODE_BIT(1));
    k.needs = NULL; /* a check would now clear it, but none is due while the offers stay the same */
    kit_pass(&k, 120000);
    assert_int_equal(kit_web(&k)->lacks_feature, NODE_BIT(1));
    k.processors = "offers: cpus=0-3 hugepages=2048/64\nend: yes\n";
    kit_pass(&k, 61000);
    assert_string_equal(node_reported_host_features(k.sh->replica.st, 1), "cpus=0-3 hugepages=2048/64");
    kit_pass(&k, 1000);
    assert_int_equal(kit_web(&k)->lacks | kit_web(&k)->lacks_feature, 0);
    kit_close(&k);
}

/* cpu=cluster gets the flags that protect a guest, but no other features beyond its model. */
static void cpus_are_reported(void **state)
{
    char flags[CPU_FLAGS_SIZE];
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    k.processors = "features: avx2 md-clear\nfeatures: mds-no phys-bits=46 vmx\nhost: yes\nend: yes\n"
                   "features: avx2 phys-bits=46\nhost_cpu: yes\nvm: " UUID "\nend: yes\n";
    kit_pass(&k, 10000);
    assert_true(kit_web(&k)->has_host_cpu);
    assert_string_equal(processor_find(k.sh->replica.st, kit_web(&k)->processor)->features,
                        "avx2 phys-bits=46");
    cluster_cpu_flags(k.sh->replica.st, flags);
    assert_string_equal(flags, "md-clear mds-no phys-bits=46");
    kit_close(&k);
}

#define MANY_UUID "00000000-0000-4000-8000-0000000000"

static void add_vms(struct kit *k, unsigned first, unsigned end)
{
    char name[NAME_SIZE], uuid[48];

    for (unsigned i = first; i < end; i++) {
        snprintf(name, sizeof name, "vm%u", i);
        snprintf(uuid, sizeof uuid, MANY_UUID "%u", i % 100);
        assert_int_equal(kit_command(k, EV_CMD_VM_ADD, name, name, "uuid", uuid, "memory_mib", "64", NULL),
                         0);
    }
}

static void answer_inventories(struct kit *k)
{
    for (kit_pass(k, 200); kit_find(k, "inventory") != NULL; kit_pass(k, 200)) {
        kit_end(k, kit_find(k, "inventory"), 0, RUNS);
    }
}

/* Until the additions pause, or another command needs the result. */
static void checks_wait_while_many_vms_are_added(void **state)
{
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    add_vms(&k, 10, 30);
    answer_inventories(&k);
    add_vms(&k, 30, 40);
    kit_pass(&k, 500);
    assert_null(kit_find(&k, "inventory"));
    assert_null(kit_find(&k, "needs-many"));
    assert_int_equal(kit_command(&k, EV_CMD_VM_START, "vm39", NULL, NULL), 0);
    assert_non_null(kit_find(&k, "inventory"));
    assert_non_null(kit_find(&k, "needs-many"));
    answer_inventories(&k);

    add_vms(&k, 40, 60);
    answer_inventories(&k);
    add_vms(&k, 60, 61);
    assert_true(inventory_has_unseen_vms(&k.sh->inventory));
    kit_pass(&k, 3000);
    answer_inventories(&k);
    assert_false(inventory_has_unseen_vms(&k.sh->inventory));
    kit_close(&k);
}

/* Each VM gets its own part of the output; one whose part is missing or cut off is checked alone. */
static void one_agent_checks_many_vms(void **state)
{
    char name[NAME_SIZE], output[2048] = "";
    struct kit k;

    (void)state;
    kit_run_vm(&k);
    add_vms(&k, 10, 30);
    kit_pass(&k, 4000);
    k.needs = "lacks: checked alone\nneeds: 1\n";
    for (unsigned i = 10; i < 30; i++) {
        size_t len = strlen(output);

        snprintf(name, sizeof name, "vm%u", i);
        places_recheck_vm(&k.sh->places, state_vm(shell_state(k.sh), name));
        if (i != 11) {
            snprintf(output + len, sizeof output - len, "vm: " MANY_UUID "%u\n%s", i,
                     i == 12   ? "lacks: half a result\n"
                     : i == 13 ? "lacks: a bridge\nneeds: 1\n"
                               : "needs: 1\n");
        }
    }
    kit_pass(&k, 50);
    kit_end(&k, kit_find(&k, "needs-many"), 0, output);
    kit_pass(&k, 1000);
    assert_null(kit_find(&k, "needs-many"));
    for (unsigned i = 10; i < 30; i++) {
        snprintf(name, sizeof name, "vm%u", i);
        assert_string_equal(state_vm(shell_state(k.sh), name)->lacks_what, i == 11 || i == 12
                                                                               ? "checked alone"
                                                                           : i == 13 ? "a bridge"
                                                                                     : "");
    }
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_removed_bridge_is_detected),
        cmocka_unit_test(vms_are_checked_again_after_an_upgrade),
        cmocka_unit_test(a_repaired_host_is_soon_reported),
        cmocka_unit_test(cpus_are_reported),
        cmocka_unit_test(checks_wait_while_many_vms_are_added),
        cmocka_unit_test(one_agent_checks_many_vms),
    };

    return cmocka_run_group_tests_name("shell_host_checks", tests, NULL, NULL);
}
