/* The agent creates, extends and removes LVM logical volumes for VM disks. It tags each new volume with the
 * VM's UUID, and removes only volumes with that tag (D3, D6). Scripts replace the commands of LVM 2.03.16 and
 * record their arguments. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agents/volume/lvm.h"
#include "common/rc.h"
#include "shell.h"

#define UUID "0f0e0d0c-0b0a-0908-0706-050403020100"
#define PATH "/dev/vg_san/vm-web1.m3-47"

static char dir[] = "/tmp/lvm_make.XXXXXX";

static int set_up(void **unused)
{
    char path[4096];

    (void)unused;
    assert_non_null(mkdtemp(dir));
    (void)snprintf(path, sizeof path, "%s:%s", dir, getenv("PATH"));
    assert_int_equal(setenv("D", dir, 1), 0);
    make("for p in lvcreate lvextend lvremove lvchange; do printf '#!/bin/sh\\necho ${0##*/} $* "
         ">>$D/said\\n' >$D/$p; "
         "done;"
         "printf '#!/bin/sh\\necho \"  8589934592|4294967296||/dev/sdb\"\\n' >$D/vgs; chmod +x $D/*");
    return setenv("PATH", path, 1);
}

static int clean(void **unused)
{
    (void)unused;
    make("rm -rf $D");
    return 0;
}

/* What lvs finds there. */
static void there_is(const char *row)
{
    assert_int_equal(setenv("ROW", row, 1), 0);
    make("printf '#!/bin/sh\\necho \"%s\"\\n' \"$ROW\" >$D/lvs; chmod +x $D/lvs; : >$D/said");
}

static void assert_said(const char *wants)
{
    assert_int_equal(setenv("WANTS", wants, 1), 0);
    make("[ \"$(cat $D/said)\" = \"$WANTS\" ] || { cat $D/said; false; }");
}

static void only_paths_of_the_form_dev_vg_lv_are_taken_for_logical_volumes(void **unused)
{
    (void)unused;
    assert_true(lvm_is_volume_path(PATH));
    assert_false(lvm_is_volume_path("/dev/vg_san"));
    assert_false(lvm_is_volume_path("/dev/vg_san/"));
    assert_false(lvm_is_volume_path("/dev/mapper/web1"));
    assert_false(lvm_is_volume_path("/dev/disk/by-id/wwn-7"));
    assert_false(lvm_is_volume_path("/var/lib/clusterd/volumes/vol1/web1.img"));
    assert_false(lvm_is_volume_path("nbd:storage/web1"));
    assert_false(lvm_is_volume_path("web1"));
}

static void a_new_logical_volume_is_tagged_with_the_uuid_of_its_vm(void **unused)
{
    struct err e = ERR_INIT;

    (void)unused;
    there_is("");
    assert_int_equal(lvm_volume_create(PATH, UUID, 5000000, &e), RC_OK);
    assert_said("lvcreate --yes --type linear --name vm-web1.m3-47 --size 4883k --zero n --wipesignatures n "
                "--activate n --setautoactivation n --addtag clusterd-" UUID " -- vg_san");
}

static void creating_a_volume_in_a_full_vg_fails_and_states_the_free_and_needed_space(void **unused)
{
    struct err e = ERR_INIT;

    (void)unused;
    there_is("");
    assert_int_equal(lvm_volume_create(PATH, UUID, (4ull << 30) + 1, &e), RC_REFUSED);
    assert_non_null(strstr(e.msg, "has only 4 GiB free, but 4 GiB are needed (1 B short)"));
    assert_said("");
}

static void a_logical_volume_is_removed_only_if_unused_and_tagged_with_the_vms_uuid(void **unused)
{
    struct err e = ERR_INIT;

    (void)unused;
    there_is("  vm-web1.m3-47 clusterd-" UUID "     ");
    assert_int_equal(lvm_volume_remove(PATH, UUID, &e), RC_OK);
    assert_said("lvremove --yes -- vg_san/vm-web1.m3-47");
    there_is("  vm-web1.m3-47 clusterd-" UUID " open");
    assert_int_equal(lvm_volume_remove(PATH, UUID, &e), RC_BUSY);
    assert_said("");
    there_is("  vm-web1.m3-47 clusterd-ffffffff-0b0a-0908-0706-050403020100 ");
    assert_int_equal(lvm_volume_remove(PATH, UUID, &e), RC_REFUSED);
    assert_said("lvchange --activate n vg_san/vm-web1.m3-47");
    there_is("");
    assert_int_equal(lvm_volume_remove(PATH, UUID, &e), RC_OK);
    assert_said("");
    make("printf '#!/bin/sh\\nexit 5\\n' >$D/lvs"); /* nobody knows */
    assert_int_equal(lvm_volume_remove(PATH, UUID, &e), RC_FAILED);
    assert_said("");
}

static void a_logical_volume_can_be_extended_under_a_shared_lvmlockd_lock(void **unused)
{
    struct err e = ERR_INIT;

    (void)unused;
    there_is("  4194304");
    assert_int_equal(lvm_volume_grow(PATH, 8 << 20, &e), RC_OK);
    assert_said("lvextend --size 8192k -- vg_san/vm-web1.m3-47");
    make("sed -i '1a case $* in *vg_lock_type*) echo \"  sanlock\"; exit; esac' $D/vgs; : >$D/said");
    assert_int_equal(lvm_volume_grow(PATH, 8 << 20, &e), RC_OK);
    assert_said("lvextend --lockopt shupdate,norefresh --size 8192k -- vg_san/vm-web1.m3-47");
    make("sed -i 2d $D/vgs");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_paths_of_the_form_dev_vg_lv_are_taken_for_logical_volumes),
        cmocka_unit_test(a_logical_volume_can_be_extended_under_a_shared_lvmlockd_lock),
        cmocka_unit_test(a_new_logical_volume_is_tagged_with_the_uuid_of_its_vm),
        cmocka_unit_test(creating_a_volume_in_a_full_vg_fails_and_states_the_free_and_needed_space),
        cmocka_unit_test(a_logical_volume_is_removed_only_if_unused_and_tagged_with_the_vms_uuid),
    };

    return cmocka_run_group_tests(tests, set_up, clean);
}
