/* The daemon checks the LUNs of all VMs in batches, and reports only what has changed (D7, D8). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "core/volume/luns.h"
#include "tests/unit/shell_kit.h"

#define DISK "/dev/mapper/vm%u-%u"

static void add_vm(struct kit *k, unsigned vm, unsigned disks)
{
    struct event e;

    event_init(&e, EV_CMD_VM_ADD);
    (void)snprintf(e.subject, sizeof e.subject, "vm%u", vm);
    event_set_text(&e, "<domain/>");
    event_putf(&e, "uuid", "00000000-0000-4000-8000-%012u", vm);
    event_put(&e, "memory_mib", "64");
    for (unsigned i = 0; i < disks; i++) {
        event_putf(&e, "disk", DISK, vm, i);
    }
    shell_command(k->sh, 1, &e);
    kit_pass(k, 100);
    assert_int_equal(k->answer_rc, 0);
}

static void open_with_vms(struct kit *k, unsigned vms, unsigned disks)
{
    kit_open(k);
    assert_int_equal(
        kit_command(k, EV_CMD_VOLUME_ADD, "san", NULL, "type", "device", "source", "/dev/mapper", NULL), 0);
    kit_end(k, kit_find(k, "start"), 0, "");
    for (unsigned vm = 0; vm < vms; vm++) {
        add_vm(k, vm, disks);
    }
}

static struct kit_run *await_check(struct kit *k, unsigned seconds)
{
    for (unsigned i = 0; i < seconds && kit_find(k, "luns") == NULL; i++) {
        kit_pass(k, 1000);
    }
    return kit_find(k, "luns");
}

/* Ends the next check with the same result for all disks of these VMs. */
static void answer(struct kit *k, int code, unsigned first_vm, unsigned vms, const char *result)
{
    struct buf output = BUF_INIT;
    char head[64];

    for (unsigned vm = first_vm; vm < first_vm + vms; vm++) {
        for (unsigned i = 0; i < shell_state(k->sh)->vm[vm]->disks; i++) {
            buf_raw(&output, head,
                    (size_t)snprintf(head, sizeof head, "vm: vm%u\nlun: " DISK "\n", vm, vm, i));
            buf_raw(&output, result, strlen(result));
            buf_u8(&output, '\n');
        }
    }
    buf_u8(&output, 0);
    assert_non_null(await_check(k, 60));
    kit_end(k, kit_find(k, "luns"), code, (const char *)output.data);
    kit_pass(k, 100);
    buf_fini(&output);
}

static void many_luns_with_long_names_take_several_checks_and_entries(void **state)
{
    char result[LUN_NAMES_SIZE] = "reachable: ";
    struct kit k;

    (void)state;
    memset(result + strlen(result), 'a', 900);
    open_with_vms(&k, 3, DISKS_MAX);
    assert_non_null(await_check(&k, 11));
    assert_string_equal(k.sh->lun_watch.quick.after, "vm1");
    answer(&k, 0, 0, 2, result);
    assert_non_null(kit_find(&k, "luns"));
    answer(&k, 0, 2, 1, result);
    for (unsigned vm = 0; vm < 3; vm++) {
        const struct vm_luns *luns = &shell_state(k.sh)->vm[vm]->luns;

        assert_int_equal(luns->n, DISKS_MAX);
        assert_int_equal(luns->lun[DISKS_MAX - 1].on.named, NODE_BIT(1));
    }
    kit_close(&k);
}

static void only_a_lost_lun_is_checked_often_and_only_changes_are_reported(void **state)
{
    struct kit k;
    uint64_t changed;

    (void)state;
    open_with_vms(&k, 1, 1);
    answer(&k, 0, 0, 1, "reachable: 600a");
    assert_null(await_check(&k, 30));
    answer(&k, 0, 0, 1, "unreachable: no path");
    assert_int_equal(vm_nodes_with_failed_lun(shell_state(k.sh)->vm[0]), NODE_BIT(1));
    assert_non_null(await_check(&k, 11));
    changed = shell_state(k.sh)->index;
    answer(&k, 0, 0, 1, "unreachable: still no path");
    assert_int_equal(shell_state(k.sh)->index, changed);
    kit_close(&k);
}

/* D7: the list of WWNs might be cut short. */
static void the_output_of_a_failed_check_is_ignored(void **state)
{
    struct kit k;

    (void)state;
    open_with_vms(&k, 1, 1);
    answer(&k, 1, 0, 1, "reachable: 600a");
    assert_int_equal(shell_state(k.sh)->vm[0]->luns.n, 0);
    assert_non_null(await_check(&k, 11));
    kit_close(&k);
}

static void a_lun_that_appears_after_the_boot_is_no_longer_missing(void **state)
{
    const struct vm *vm;
    struct kit k;

    (void)state;
    open_with_vms(&k, 0, 0);
    k.needs = "lacks: its disk does not exist\nneeds: 1\n";
    add_vm(&k, 0, 1);
    vm = shell_state(k.sh)->vm[0];
    kit_pass(&k, 1000);
    assert_int_equal(vm->lacks, NODE_BIT(1));
    k.needs = NULL;
    answer(&k, 0, 0, 1, "reachable: 600a");
    kit_pass(&k, 1000);
    assert_int_equal(vm->lacks, 0);
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(many_luns_with_long_names_take_several_checks_and_entries),
        cmocka_unit_test(only_a_lost_lun_is_checked_often_and_only_changes_are_reported),
        cmocka_unit_test(the_output_of_a_failed_check_is_ignored),
        cmocka_unit_test(a_lun_that_appears_after_the_boot_is_no_longer_missing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
