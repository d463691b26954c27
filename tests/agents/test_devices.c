/* Every host computes the same ID for a shared block device, logical volume or DRBD disk. clusterd's libvirt
 * hook activates and locks these disks before a VM starts. The tests simulate sysfs, and replace the commands
 * of LVM 2.03.16 with scripts. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <glib.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "common/rc.h"
#include "agents/volume/block_paths.h"
#include "agents/volume/disk_id.h"
#include "agents/volume/drbd.h"
#include "agents/volume/lvm.h"
#include "shell.h"

static char dir[] = "/tmp/devices.XXXXXX", sys[64];
static char id[DISK_ID_SIZE], other[DISK_ID_SIZE];
static const char *disk; /* a block device that this machine really has */

/* A LUN on two paths, with a partition of it by the kernel and by kpartx; a mirror; a disk without a name. */
static const char make_sys[] =
    "cd $D/sys && mkdir -p dev/block sda/sda1 sdb sdc md/slaves mp/slaves part/slaves mp/dm part/dm "
    "lv/slaves lv/dm && "
    "echo naa.600b | tee sda/wwid >sdb/wwid && echo 1 >sda/sda1/partition && "
    "echo mpath-3600b >mp/dm/uuid && echo part1-mpath-3600b >part/dm/uuid && echo LVM-x >lv/dm/uuid && "
    "ln -s ../../sda mp/slaves/ && ln -s ../../sdb mp/slaves/ && ln -s ../../mp part/slaves/ && "
    "ln -s ../../sda md/slaves/ && ln -s ../../sda lv/slaves/ && "
    "ln -s ../../sda dev/block/8:0 && ln -s ../../sda/sda1 dev/block/8:1 && ln -s ../../sdc dev/block/8:32 "
    "&& "
    "ln -s ../../mp dev/block/253:0 && ln -s ../../part dev/block/253:1 && ln -s ../../lv dev/block/253:2 && "
    "ln -s ../../md dev/block/9:0";

static int set_up(void **unused)
{
    static const char *const known[] = {"/dev/loop0", "/dev/vda", "/dev/sda", "/dev/nvme0n1", "/dev/xvda"};
    char path[4096];
    struct stat st;

    (void)unused;
    for (size_t i = 0; i < sizeof known / sizeof *known && disk == NULL; i++) {
        disk = stat(known[i], &st) == 0 ? known[i] : NULL;
    }
    assert_non_null(mkdtemp(dir));
    assert_int_equal(setenv("D", dir, 1), 0);
    make("mkdir $D/sys $D/bin");
    make(make_sys);
    (void)snprintf(sys, sizeof sys, "%s/sys", dir);
    (void)snprintf(path, sizeof path, "%s/bin:%s", dir, getenv("PATH"));
    return setenv("PATH", path, 1);
}

static int clean(void **unused)
{
    (void)unused;
    make("rm -rf $D");
    return 0;
}

static void a_block_device_is_identified_by_its_wwid(void **unused)
{
    (void)unused;
    assert_true(disk_id_of_block_device(sys, makedev(8, 0), id));
    assert_string_equal(id, "naa.600b");
    assert_true(disk_id_of_block_device(sys, makedev(253, 0), other)); /* another host has it by multipath */
    assert_string_equal(other, id);
    assert_true(disk_id_of_block_device(sys, makedev(8, 1), id));
    assert_string_equal(id, "naa.600b part 1");
    assert_true(disk_id_of_block_device(sys, makedev(253, 1), other));
    assert_string_equal(other, id);
    assert_false(disk_id_of_block_device(sys, makedev(8, 32), id));  /* nobody has given it a name */
    assert_false(disk_id_of_block_device(sys, makedev(9, 0), id));   /* a mirror that this host has made */
    assert_false(disk_id_of_block_device(sys, makedev(253, 2), id)); /* LVM's: lvm_disk_id() */
    assert_false(disk_id_of_block_device(sys, makedev(7, 9), id));
}

static void append_lun(void *ctx, const char *path, dev_t dev)
{
    g_string_append_printf(ctx, "%s %u:%u;", path, major(dev), minor(dev));
}

static void assert_luns(dev_t dev, const char *expected)
{
    g_autoptr(GString) luns = g_string_new("");

    block_for_each_lun(sys, "/dev/top", dev, append_lun, luns);
    assert_string_equal(luns->str, expected);
}

static void only_logical_volumes_and_partition_maps_are_resolved_to_their_luns(void **unused)
{
    (void)unused;
    make("cd $D/sys && echo 8:0 >sda/dev && echo 253:0 >mp/dev");
    assert_luns(makedev(253, 2), "/dev/sda 8:0;");
    assert_luns(makedev(253, 1), "/dev/mp 253:0;");
    assert_luns(makedev(253, 0), "/dev/top 253:0;");
    assert_luns(makedev(9, 0), "/dev/top 9:0;");
    assert_luns(makedev(7, 9), "/dev/top 7:9;"); /* absent from sysfs */
}

static void a_map_with_a_vanishing_slave_has_no_id(void **unused)
{
    (void)unused;
    make("ln -s ../../gone $D/sys/mp/slaves/");
    assert_false(disk_id_of_block_device(sys, makedev(253, 0), id));
    make("rm $D/sys/mp/slaves/gone");
}

static void write_file(const char *name, const char *text)
{
    char path[128];
    FILE *f;

    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    f = fopen(path, "w");
    assert_non_null(f);
    assert_int_not_equal(fputs(text, f), EOF);
    assert_int_equal(fclose(f), 0);
}

/* A program that prints `text` when it is asked about `about`, and else fails as LVM does. */
static void stand_in(const char *program, const char *about, const char *text)
{
    char path[128];
    FILE *f;

    (void)snprintf(path, sizeof path, "%s/bin/%s", dir, program);
    f = fopen(path, "w");
    assert_non_null(f);
    (void)fprintf(
        f,
        "#!/bin/sh\nfor about; do :; done\n[ \"$about\" = '%s' ] || { echo 'Failed to find it' >&2; "
        "exit 5; }\ncat <<'E'\n%s\nE\n",
        about, text);
    assert_int_equal(fclose(f), 0);
    assert_int_equal(chmod(path, 0755), 0);
}

static void the_size_and_disks_of_a_volume_group_are_parsed_from_vgs_output(void **unused)
{
    struct err e = ERR_INIT;
    struct lvm_group g;

    (void)unused;
    stand_in("vgs", "vg_san", "  411041792|339738624||/dev/sdb\n  411041792|339738624||/dev/sdc");
    assert_int_equal(lvm_group_read("vg_san", &g, &e), RC_OK);
    assert_int_equal(g.size_bytes, 411041792);
    assert_int_equal(g.free_bytes, 339738624);
    assert_false(g.by_itself);
    assert_int_equal(g.disks.len, 18);
    assert_memory_equal(g.disks.data, "/dev/sdb\0/dev/sdc", 18);
    lvm_group_fini(&g);
    stand_in("vgs", "vg_san", "  411041792|339738624|enabled|/dev/sdb");
    assert_int_equal(lvm_group_read("vg_san", &g, &e), RC_OK);
    assert_true(g.by_itself);
    lvm_group_fini(&g);
    assert_int_equal(lvm_group_read("vg_other", &g, &e), RC_FAILED);
    assert_non_null(strstr(e.msg, "Failed to find it"));
    lvm_group_fini(&g);
}

/* D1: the LVM UUID alone is not enough, because hosts installed from the same image share it. */
static void the_id_of_a_logical_volume_includes_the_ids_of_its_physical_volumes(void **unused)
{
    char text[256], command[512];
    struct err e = ERR_INIT;
    struct stat st;

    (void)unused;
    if (disk == NULL || stat(disk, &st) < 0) {
        skip();
        return;
    }
    (void)snprintf(text, sizeof text, "  aaaaaa-1|-wi-a-----|%s(0)\n  aaaaaa-1|-wi-a-----|%s(70),%s(90)",
                   disk, disk, disk);
    stand_in("lvs", "/dev/vg_san/web1", text);
    assert_int_equal(lvm_disk_id(sys, "/dev/vg_san/web1", id, &e), RC_NOT_FOUND);
    assert_string_equal(id, "LVM aaaaaa-1");
    (void)snprintf(command, sizeof command, "ln -s ../../sda $D/sys/dev/block/%u:%u", major(st.st_rdev),
                   minor(st.st_rdev));
    if (major(st.st_rdev) != 8) {
        make(command);
    }
    assert_int_equal(lvm_disk_id(sys, "/dev/vg_san/web1", id, &e), RC_OK);
    assert_string_equal(id, "LVM aaaaaa-1 naa.600b");
    (void)snprintf(text, sizeof text, "  aaaaaa-1|owi-a-s---|%s(0)", disk);
    stand_in("lvs", "/dev/vg_san/web1", text);
    assert_int_equal(lvm_disk_id(sys, "/dev/vg_san/web1", id, &e), RC_REFUSED);
    assert_non_null(strstr(e.msg, "owi-a-s---"));
    assert_int_equal(lvm_disk_id(sys, "/dev/vg_san/db1", id, &e), RC_FAILED);
}

/* What `drbdsetup show` prints of two resources: DRBD 8.4's, whose second volume outdates no peer. */
static const char drbd8[] =
    "resource r0 {\n    options {\n    }\n    net {\n        allow-two-primaries\tyes;\n    }\n"
    "    _remote_host {\n        address\t\t\tipv4 10.77.0.2:7789;\n    }\n"
    "    _this_host {\n        address\t\t\tipv4 10.77.0.1:7789;\n"
    "        volume 0 {\n            device\t\t\tminor 0;\n            disk\t\t\t\"/dev/vdb\";\n"
    "            meta-disk\t\t\tinternal;\n            disk {\n"
    "                resync-rate     \t10240k; # bytes/second\n"
    "                fencing         \tresource-and-stonith;\n            }\n        }\n"
    "        volume 1 {\n            device\t\t\tminor 1;\n            disk\t\t\t\"/dev/vdc\";\n"
    "            meta-disk\t\t\tinternal;\n        }\n    }\n}\n\n"
    "resource alone {\n    options {\n    }\n    _this_host {\n        volume 0 {\n"
    "            device\t\t\tminor 7;\n        }\n    }\n}\n";

/* The same resource on its other host, by DRBD 9. */
static const char drbd9[] =
    "resource \"r0\" {\n    options {\n        quorum          \tmajority;\n    }\n"
    "    _this_host {\n        node-id\t\t\t1;\n        volume 0 {\n"
    "            device\t\t\tminor 3;\n            disk\t\t\t\"/dev/vg {/r0\";\n"
    "            meta-disk\t\t\tinternal;\n        }\n    }\n    connection {\n"
    "        _peer_node_id 0;\n        path {\n            _this_host ipv4 10.77.0.2:7789;\n"
    "            _remote_host ipv4 10.77.0.1:7789;\n        }\n        net {\n"
    "            fencing         \tresource-and-stonith;\n            _name           \t\"node1\";\n"
    "        }\n    }\n}\n";

/* Both hosts compute the same ID, even if the device's minor number differs. */
static void a_drbd_disk_is_identified_by_its_resource_and_peer_addresses(void **unused)
{
    bool fenced = false;

    (void)unused;
    assert_true(drbd_find_resource_by_minor(drbd8, 0, id, &fenced));
    assert_string_equal(id, "DRBD r0/0 10.77.0.1:7789 10.77.0.2:7789");
    assert_true(fenced);
    assert_true(drbd_find_resource_by_minor(drbd9, 3, other, &fenced));
    assert_string_equal(other, id);
    assert_true(fenced);
    assert_true(drbd_find_resource_by_minor(drbd8, 1, id, &fenced));
    assert_string_equal(id, "DRBD r0/1 10.77.0.1:7789 10.77.0.2:7789");
    assert_false(fenced); /* nobody would know that its peer is old */
    assert_false(drbd_find_resource_by_minor(drbd8, 7, id, &fenced)); /* it has no peer */
    assert_false(drbd_find_resource_by_minor(drbd8, 2, id, &fenced));
    assert_false(drbd_find_resource_by_minor("resource r0 {", 0, id, &fenced));
    assert_false(drbd_find_resource_by_minor("", 0, id, &fenced));
}

/* D6: a VM that started on the outdated copy would lose its latest writes. */
static void an_outdated_drbd_disk_is_refused(void **unused)
{
    static const char drbdsetup[] =
        "printf '#!/bin/sh\\ncat $D/$1\\n' >$D/bin/drbdsetup && chmod +x $D/bin/drbdsetup";
    const dev_t dev = makedev(147, 0);
    struct err e = ERR_INIT;
    int rc;

    (void)unused;
    assert_false(drbd_identify_and_check_if_drbd(makedev(8, 0), id, &rc, &e));
    make(drbdsetup);
    write_file("show", drbd8);
    write_file("dstate", "UpToDate/DUnknown\n");
    assert_true(drbd_identify_and_check_if_drbd(dev, id, &rc, &e));
    assert_int_equal(rc, RC_OK);
    assert_string_equal(id, "DRBD r0/0 10.77.0.1:7789 10.77.0.2:7789");
    write_file("dstate", "Consistent/DUnknown\n");
    assert_true(drbd_identify_and_check_if_drbd(dev, id, &rc, &e));
    assert_int_equal(rc, RC_REFUSED);
    assert_non_null(strstr(e.msg, "has DRBD state Consistent instead of UpToDate"));
    write_file("dstate", "UpToDate/UpToDate\n");
    assert_true(drbd_identify_and_check_if_drbd(makedev(147, 1), id, &rc, &e));
    assert_int_equal(rc, RC_REFUSED);
    assert_non_null(strstr(e.msg, "resource-and-stonith"));
    assert_true(drbd_identify_and_check_if_drbd(makedev(147, 5), id, &rc, &e));
    assert_int_equal(rc, RC_REFUSED);
}

/* drbdadm 9 refuses the minor number of a volume; drbdadm 8.4 refuses to name its resource. */
static void the_drbd_role_is_set_with_drbdadm_8_and_9(void **unused)
{
    (void)unused;
    write_file("bin/drbdadm",
               "#!/bin/sh\ncase $1 in sh-resource) cat $D/$2 ;; *) echo $* >>$D/roles ;; esac\n");
    write_file("minor-9", "web1\n");
    make("chmod +x $D/bin/drbdadm");
    assert_int_equal(drbd_set_role(9, "primary"), RC_OK);
    assert_int_equal(drbd_set_role(8, "secondary"), RC_OK);
    make("printf 'primary web1\\nsecondary minor-8\\n' | diff - $D/roles");
}

/* libvirt's hook activates them on the VM's host, and only in the cluster's volume groups. */
static void the_libvirt_hook_activates_logical_volumes_before_their_vm_starts(void **unused)
{
    static const char hook[] =
        "cd $D && mkdir -p run/groups && touch run/groups/vg_san && printf '#!/bin/sh\\necho $* "
        ">>$D/said\\n' "
        ">bin/lvchange && "
        "chmod +x bin/lvchange && echo \"<disk type='block'><source dev='/dev/vg_san/web1' "
        "index='2'/></disk>\n"
        "<source dev='/dev/vg_own/x'/> <source file='/dev/vg_san/a'/>\n<source dev='/dev/vg_san/data-2'/>\" "
        ">xml && "
        "export CLUSTERD_RUN=$D/run && for event in 'prepare begin' 'start begin' 'release end'; do "
        "sh $HOOK web1 $event - <xml; done && CLUSTERD_RUN=$D/none sh $HOOK web1 prepare begin - <xml && "
        "printf '%s\\n' '--activate y vg_san/data-2' '--activate y vg_san/web1' '--activate n vg_san/data-2' "
        "'--activate n vg_san/web1' | diff said -";
    const char *src = getenv("srcdir");
    char path[4096], hook_path[PATH_MAX];

    (void)unused;
    (void)snprintf(path, sizeof path, "%s/agents/qemu.d/clusterd", src != NULL ? src : "../..");
    assert_non_null(realpath(path, hook_path));
    assert_int_equal(setenv("HOOK", hook_path, 1), 0);
    make(hook);
}

/* With lvmlockd "y" takes an exclusive lock, and the target of a live migration could not get one. */
static void volumes_in_an_lvmlockd_volume_group_are_activated_in_shared_mode(void **unused)
{
    (void)unused;
    stand_in("vgs", "vg_san", "  sanlock ");
    assert_string_equal(lvm_group_activation_mode("vg_san"), "sy");
    make("cd $D && rm said && CLUSTERD_RUN=$D/run sh $HOOK web1 prepare begin - <xml && "
         "printf '%s\\n' '--activate sy vg_san/data-2' '--activate sy vg_san/web1' | diff said -");
    stand_in("vgs", "vg_san", "  ");
    assert_string_equal(lvm_group_activation_mode("vg_san"), "y");
}

/* C7: a missing, unexecutable or failing agent must not prevent any VM from starting. */
static void the_libvirt_hook_refuses_a_vm_start_only_if_a_disk_is_in_use(void **unused)
{
    (void)unused;
    make("cd $D && mkdir -p run/stamps ocf/resource.d/clusterd && rm -rf run/groups && export "
         "CLUSTERD_RUN=$D/run "
         "OCF_ROOT=$D/ocf && begin() { sh $HOOK web1 prepare begin - <$1; } && begin xml && "
         "printf '#!/bin/sh\n[ \"$1\" = lock-disks ] && grep -q vg_san $OCF_RESKEY_config && exit $CODE\n' "
         ">ocf/resource.d/clusterd/VirtualMachine && chmod +x ocf/resource.d/clusterd/VirtualMachine && "
         "for CODE in 0 1 126; do export CODE && begin xml || exit; done && export CODE=4 && ! begin xml && "
         "echo \"<source file='/x'/>\" >other && begin other && [ -z \"$(ls run/hook.* 2>&-)\" ]");
}

/* C7: the agent below refuses every VM that is not an incoming migration. */
static void the_libvirt_hook_admits_a_vm_with_locked_disks_only_while_it_migrates_in(void **unused)
{
    (void)unused;
    write_file("ocf/resource.d/clusterd/VirtualMachine",
               "#!/bin/sh\n[ \"$OCF_RESKEY_arrives\" = 1 ] || exit 4\n");
    make("cd $D && export CLUSTERD_RUN=$D/run OCF_ROOT=$D/ocf && begin() { sh $HOOK $1 $2 begin - <xml; } && "
         "begin web1 migrate && ! begin web2 prepare && begin web1 prepare && ! begin web1 prepare && "
         "begin web1 migrate && touch -d '3 minutes ago' run/arriving.web1 && ! begin web1 prepare && "
         "[ ! -e run/arriving.web1 ]");
}

static void a_volume_group_name_is_taken_only_from_a_path_directly_under_dev(void **unused)
{
    (void)unused;
    assert_string_equal(lvm_group_name("/dev/vg_san"), "vg_san");
    assert_null(lvm_group_name("/dev/mapper"));
    assert_null(lvm_group_name("/dev/disk/by-id"));
    assert_null(lvm_group_name("/srv"));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_block_device_is_identified_by_its_wwid),
        cmocka_unit_test(only_logical_volumes_and_partition_maps_are_resolved_to_their_luns),
        cmocka_unit_test(a_map_with_a_vanishing_slave_has_no_id),
        cmocka_unit_test(the_size_and_disks_of_a_volume_group_are_parsed_from_vgs_output),
        cmocka_unit_test(the_id_of_a_logical_volume_includes_the_ids_of_its_physical_volumes),
        cmocka_unit_test(a_drbd_disk_is_identified_by_its_resource_and_peer_addresses),
        cmocka_unit_test(an_outdated_drbd_disk_is_refused),
        cmocka_unit_test(the_drbd_role_is_set_with_drbdadm_8_and_9),
        cmocka_unit_test(the_libvirt_hook_activates_logical_volumes_before_their_vm_starts),
        cmocka_unit_test(volumes_in_an_lvmlockd_volume_group_are_activated_in_shared_mode),
        cmocka_unit_test(the_libvirt_hook_refuses_a_vm_start_only_if_a_disk_is_in_use),
        cmocka_unit_test(the_libvirt_hook_admits_a_vm_with_locked_disks_only_while_it_migrates_in),
        cmocka_unit_test(a_volume_group_name_is_taken_only_from_a_path_directly_under_dev),
    };

    return cmocka_run_group_tests(tests, set_up, clean);
}
