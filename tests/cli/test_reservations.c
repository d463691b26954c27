/* A VM may use SCSI persistent reservations on a multipath device only if the host's qemu-pr-helper was built
 * with multipath support. The test simulates the device and qemu-pr-helper with files in a temporary
 * directory. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "vm/reservations.h"
#include "../unit/shell_command.h"

#define LUN(device, inside)                                                                                  \
    "<domain><name>db1</name><devices><disk type='block' device='lun'><source dev='" device "'>" inside      \
    "</source><target dev='sda'/></disk></devices></domain>"
#define RESERVED "<reservations managed='yes'/>"

static char root[] = "/tmp/test-reservations-XXXXXX";

static void shell(const char *script)
{
    char command[2048];

    (void)snprintf(command, sizeof command, "set -e; cd %s; %s", root, script);
    assert_int_equal(run_shell_command(command), 0);
}

static int remove_root(void **unused)
{
    (void)unused;
    shell("rm -r \"$PWD\"");
    return 0;
}

static unsigned refusals(const char *xml, const char *previous_xml)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    CLEANUP(domain_fini) struct domain previous = {.tree = NULL};
    struct errs all = {.n = 0};

    assert_int_equal(domain_load(xml, strlen(xml), "test", &d, NULL), 0);
    if (previous_xml != NULL) {
        assert_int_equal(domain_load(previous_xml, strlen(previous_xml), "test", &previous, NULL), 0);
    }
    reservations_refuse_on_multipath(root, &d, previous_xml != NULL ? &previous : NULL, &all);
    return all.n;
}

static void scsi_reservations_on_multipath_are_refused_if_qemu_pr_helper_lacks_support(void **unused)
{
    (void)unused;
    assert_non_null(mkdtemp(root));
    shell("mkdir -p dev/mapper usr/bin sys/class/block/dm-3/dm; touch dev/dm-3 dev/sdb;"
          "ln -s ../dm-3 dev/mapper/36001; echo mpath-36001 >sys/class/block/dm-3/dm/uuid;"
          "printf '\\0libc.so.6\\0' >usr/bin/qemu-pr-helper");
    assert_int_equal(refusals(LUN("/dev/mapper/36001", RESERVED), NULL), 1);
    assert_int_equal(refusals(LUN("/dev/mapper/36001", ""), NULL), 0);
    assert_int_equal(refusals(LUN("/dev/sdb", RESERVED), NULL), 0);
    assert_int_equal(refusals(LUN("/dev/mapper/36001", RESERVED), LUN("/dev/mapper/36001", "")), 1);
    assert_int_equal(refusals(LUN("/dev/mapper/36001", RESERVED), LUN("/dev/mapper/36001", RESERVED)), 0);
    assert_int_equal(reservations_check_fence_scsi(root, "/dev/sdb,/dev/absent,", NULL), 0);
    assert_int_equal(reservations_check_fence_scsi(root, "/dev/sdb, /dev/mapper/36001", NULL), RC_REFUSED);
    shell("printf 'libmpathpersist.so.0\\0' >>usr/bin/qemu-pr-helper");
    assert_int_equal(refusals(LUN("/dev/mapper/36001", RESERVED), NULL), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test_teardown(
        scsi_reservations_on_multipath_are_refused_if_qemu_pr_helper_lacks_support, remove_root)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
