/* The daemon has the agent mark the disk images that its VMs have left. See rule D19 in docs/dev/rules.md. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "tests/unit/shell_kit.h"

static void a_node_without_quorum_marks_the_images_that_its_vms_have_left(void **state)
{
    struct journal_load load = kit_stored(3, FEATURE_LEVEL);
    struct kit k;

    (void)state;
    assert_int_equal(kit_start_as(&k, 0, &load, NULL), 0);
    k.sh->base.cfg.libvirt_run_dir = "/run/libvirt/qemu";
    kit_pass(&k, 1000);
    assert_false(local_state_is_current(&k.sh->replica));
    shell_look(k.sh);
    assert_non_null(kit_find(&k, "switches"));

    shell_look(k.sh); /* the agent may have missed this change */
    kit_end(&k, kit_find(&k, "switches"), 0, "");
    kit_pass(&k, 1000);
    assert_non_null(kit_find(&k, "switches"));

    kit_end(&k, kit_find(&k, "switches"), 1, "");
    kit_pass(&k, 6000);
    assert_non_null(kit_find(&k, "switches"));
    kit_end(&k, kit_find(&k, "switches"), 0, "");
    kit_pass(&k, 6000);
    assert_null(kit_find(&k, "switches"));
    kit_close(&k);
}

/* N2: if the host went off first, it would count as lost, and be fenced while it boots. */
static void a_hung_check_does_not_delay_an_empty_node_that_leaves(void **state)
{
    struct kit_run *r;
    struct kit k;

    (void)state;
    kit_open(&k);
    k.sh->base.cfg.libvirt_run_dir = "/run/libvirt/qemu";
    shell_look(k.sh);
    r = kit_find(&k, "switches");
    assert_non_null(r);
    shell_leave(k.sh);
    kit_pass(&k, 500);
    assert_true(r->cancelled);
    kit_close(&k);
}

#define LEFT "left,vda,0,0,/dev/vg/old;successor,raw,0,0,/dev/vg/new;"

static void a_vm_restarts_only_after_its_record_lists_a_left_disk_without_a_marker(void **state)
{
    static const char stopped[] =
        "libvirt: ok\nvm " UUID " absent web pid=0 lock=free\n"
        "image left,vda,0,0,/dev/vg/old;\nimage successor,raw,0,0,/dev/vg/new;\nend 1\n";
    struct kit k;

    (void)state;
    kit_add_vm(&k);
    kit_end(&k, kit_find(&k, "start"), 0, "state: running\n");
    for (int i = 0; i < 10 && kit_find(&k, "start") == NULL; i++) {
        shell_look(k.sh);
        kit_pass(&k, 1200);
        kit_end(&k, kit_find(&k, "inventory"), 0, stopped);
    }
    assert_non_null(kit_find(&k, "start"));
    assert_non_null(strstr(kit_find(&k, "start")->images, LEFT));
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_without_quorum_marks_the_images_that_its_vms_have_left),
        cmocka_unit_test(a_hung_check_does_not_delay_an_empty_node_that_leaves),
        cmocka_unit_test(a_vm_restarts_only_after_its_record_lists_a_left_disk_without_a_marker),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
