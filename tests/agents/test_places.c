/* A VM may depend on files and devices that are local to one host, instead of on shared storage. The VM agent
 * finds these dependencies, even behind symbolic links and in qcow2 backing chains, and reports any that are
 * missing. In these tests, /dev/shm stands in for a shared storage volume. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"
#include "common/rc.h"
#include "agents/disk/image.h"
#include "agents/vm/host_checks.h"
#include "agents/vm/host_dependencies.h"
#include "agents/vm/missing_media.h"
#include "common/image_list.h"
#include "agents/vm/offers.h"
#include "agents/volume/volume.h"
#include "shell.h"

static char vol[] = "/dev/shm/places.XXXXXX", host[] = "/tmp/places.XXXXXX";
static struct host_dependencies found;
static struct host_backing backing;

static int clean(void **unused)
{
    (void)unused;
    make("rm -rf $V $H");
    buf_fini(&backing.found);
    return 0;
}

/* $V and $H in a text become the folders. */
static void expand_directories(const char *text, char *out, size_t size)
{
    size_t n = 0;

    for (; *text && n + 1 < size; text++) {
        const char *folder = strncmp(text, "$V", 2) == 0 ? vol : strncmp(text, "$H", 2) == 0 ? host : NULL;

        if (folder != NULL) {
            n += (size_t)snprintf(out + n, size - n, "%s", folder);
            text++;
        } else {
            out[n++] = *text;
        }
    }
    out[n] = '\0';
}

static void check_dependencies_with_volumes(const char *inside, const char *volume_dir)
{
    char xml[4096], sums[64];
    struct err e = ERR_INIT;
    struct domain_needs needs;
    struct domain d;

    buf_fini(&backing.found);
    buf_init(&backing.found);
    expand_directories(inside, xml, sizeof xml);
    (void)snprintf(sums, sizeof sums, "%s/sums", host);
    assert_int_equal(domain_load(xml, strlen(xml), "test", &d, &e), RC_OK);
    assert_int_equal(domain_needs(&d, &needs), RC_OK);
    if (host_dependencies_check(&needs, volume_dir, sums, 0, &backing, &found, &e) != RC_OK) {
        fail_msg("%s", e.msg);
    }
    domain_needs_fini(&needs);
    domain_fini(&d);
}

static void check_dependencies(const char *inside)
{
    check_dependencies_with_volumes(inside, "/dev");
}

static void assert_mentions(const char *text, const char *words)
{
    char want[1024];

    expand_directories(words, want, sizeof want);
    if (words[0] == '\0' ? text[0] != '\0' : strstr(text, want) == NULL) {
        fail_msg("it says '%s', not '%s'", text, want);
    }
}

#define DISK(type, path)                                                                                     \
    "<disk type='file' device='disk'><driver type='" type "'/><source file='" path "'/></disk>"
#define DOMAIN(devices) "<domain><devices>" devices "</devices></domain>"

static void the_target_of_a_symlink_decides_whether_a_disk_is_host_local(void **unused)
{
    (void)unused;
    make("echo a >$V/a; echo b >$H/b; ln -s $V/a $H/to-a; ln -s $H/b $V/to-b; ln -s $H/none $V/to-none");
    check_dependencies(DOMAIN(DISK("raw", "$V/a")));
    assert_mentions(found.own, "");
    assert_mentions(found.lacks, "");
    assert_int_equal(found.files, 0);
    check_dependencies(DOMAIN(DISK("raw", "$H/to-a")));
    assert_mentions(found.own, "");
    check_dependencies(DOMAIN(DISK("raw", "$V/to-b")));
    assert_mentions(found.own, "the VM's disk '$H/b'");
    assert_int_not_equal(found.files, 0);
    check_dependencies(DOMAIN(DISK("raw", "$V/to-none")));
    assert_mentions(found.own, "");
    assert_mentions(found.lacks,
                    "the VM's disk '$V/to-none' is a symbolic link to '$H/none', which does not exist");
}

/* Otherwise the VM would be tied to a file that disappears when its volume is mounted (D13). */
static void a_placeholder_file_in_a_mount_point_is_not_mistaken_for_a_host_local_disk(void **unused)
{
    (void)unused;
    make("mkdir $H/lun; touch $H/lun/disk; chmod 1444 $H/lun/disk");
    check_dependencies_with_volumes(DOMAIN(DISK("raw", "$H/lun/disk")), host);
    assert_mentions(found.own, "");
    assert_mentions(found.lacks, "");
    assert_int_equal(found.files, 0);
}

#define PER_HOST_DOMAIN(devices)                                                                             \
    "<domain><metadata><per-host xmlns='https://clusterd.invalid/xml/per-host/1'><file path='$H/m'/>"        \
    "</per-host></metadata><devices>" devices "</devices></domain>"
#define READ_ONLY_DISK(path) "<disk type='file'><source file='" path "'/><readonly/></disk>"

/* Hand-written metadata must not exempt a file that holds the guest's data (D1). */
static void only_a_read_only_disk_can_be_declared_to_differ_between_hosts(void **unused)
{
    (void)unused;
    check_dependencies(PER_HOST_DOMAIN(READ_ONLY_DISK("$H/m")));
    assert_mentions(found.lacks, "'$H/m' does not exist");
    make("echo m >$H/m; echo n >$H/n; echo a >$V/top");
    check_dependencies(PER_HOST_DOMAIN(READ_ONLY_DISK("$H/m")));
    assert_int_equal(found.files, 0);
    check_dependencies(PER_HOST_DOMAIN(READ_ONLY_DISK("$H/n")));
    assert_mentions(found.own, "'$H/n'");
    check_dependencies(PER_HOST_DOMAIN(DISK("raw", "$H/m")));
    assert_mentions(found.own, "'$H/m'");
    check_dependencies(PER_HOST_DOMAIN("<disk type='file'><source file='$V/top'/><backingStore type='file'>"
                                       "<source file='$H/m'/></backingStore></disk>"));
    assert_mentions(found.own, "backing file '$H/m'");
}

#define SERIAL(path) "<serial type='file'><source path='" path "'/></serial>"

static void a_file_on_an_unmounted_volume_is_missing_unless_a_disk_is_there_too(void **unused)
{
    (void)unused;
    check_dependencies_with_volumes(DOMAIN(DISK("raw", "$H/lun/disk") SERIAL("$H/lun/logs/console")), host);
    assert_mentions(found.lacks, "");
    check_dependencies_with_volumes(DOMAIN(DISK("raw", "$H/lun/disk") SERIAL("$H/lun2/logs/console")), host);
    assert_mentions(found.lacks, "'$H/lun2/logs/console' has no parent directory");
}

static bool is_host_unfit(const char *definition, const char *volume_dir)
{
    char xml[4096], why[HOST_CHECK_SIZE];
    struct err e = ERR_INIT;
    struct domain d;

    expand_directories(definition, xml, sizeof xml);
    assert_int_equal(setenv("OCF_RESKEY_volume_dir", volume_dir, 1), 0);
    assert_int_equal(domain_load(xml, strlen(xml), "test", &d, &e), RC_OK);
    assert_int_equal(host_checks_run(&d, HOST_UNFIT, "", why, &e), RC_OK);
    assert_int_equal(unsetenv("OCF_RESKEY_volume_dir"), 0);
    domain_fini(&d);
    return why[0] != '\0';
}

#define SHARE(path) "<filesystem><source dir='" path "'/></filesystem>"

static void a_host_is_fit_although_the_exclusive_volume_of_the_vm_is_mounted_elsewhere(void **unused)
{
    (void)unused;
    assert_false(is_host_unfit(DOMAIN(DISK("raw", "$H/lun/disk") SHARE("$H/lun/share")), host));
    assert_true(is_host_unfit(DOMAIN(DISK("raw", "$H/lun/disk") SHARE("$H/lun2/share")), host));
    assert_true(is_host_unfit(DOMAIN(DISK("raw", "$V/disk") SHARE("$V/absent")), "/dev"));
}

static void host_local_backing_files_are_found_at_any_depth(void **unused)
{
    (void)unused;
    make("qemu-img create -q -f qcow2 $H/base 1M; qemu-img create -q -f qcow2 -b $H/base -F qcow2 $V/mid;"
         "qemu-img create -q -f qcow2 -b mid -F qcow2 $V/top; qemu-img create -q -f qcow2 $V/alone 1M;"
         "qemu-img create -q -f qcow2 -b $V/alone -F qcow2 $V/over");
    check_dependencies(DOMAIN(DISK("qcow2", "$V/over")));
    assert_mentions(found.own, "");
    check_dependencies(DOMAIN(DISK("qcow2", "$V/top")));
    assert_mentions(found.own, "the VM's disk '$H/base'");
    check_dependencies(DOMAIN(DISK("raw", "$V/top"))); /* its content is the guest's */
    assert_mentions(found.own, "");
    make("rm $V/mid");
    check_dependencies(DOMAIN(DISK("qcow2", "$V/top")));
    assert_mentions(found.lacks, "the VM's disk '$V/mid' does not exist");
    /* The data lie in another file. */
    make("qemu-img create -q -f qcow2 -o data_file=$H/data,data_file_raw=on $V/meta 1M");
    check_dependencies(DOMAIN(DISK("qcow2", "$V/meta")));
    assert_mentions(found.own, "the VM's disk '$H/data'");
    /* A name that is no file is no matter of the host. */
    make("qemu-img create -q -u -f qcow2 -b nbd://server:10809/a -F raw $V/net 1M");
    check_dependencies(DOMAIN(DISK("qcow2", "$V/net")));
    assert_mentions(found.own, "");
    assert_mentions(found.lacks, "");
    make("qemu-img create -q -u -f qcow2 -b 'json:{\"driver\":\"qcow2\",\"file\":{\"driver\":\"file\","
         "\"filename\":\"'$H/base'\"}}' -F qcow2 $V/json 1M");
    check_dependencies(DOMAIN(DISK("qcow2", "$V/json")));
    assert_mentions(found.own, "the VM's disk '$H/base'");
}

/* Identical files on two hosts get the same fingerprint. A different file at that path does not. */
static void the_fingerprint_of_a_host_local_file_changes_when_its_contents_change(void **unused)
{
    static const char xml[] = "<domain><os><kernel>$H/vmlinuz</kernel></os></domain>";
    uint64_t first;

    (void)unused;
    make("echo one >$H/vmlinuz");
    check_dependencies(xml);
    assert_mentions(found.own, "the VM's kernel '$H/vmlinuz'");
    first = found.files;
    make("cp $H/vmlinuz $H/x; mv $H/x $H/vmlinuz"); /* another host's copy */
    check_dependencies(xml);
    assert_int_equal(found.files, first);
    make("echo two >$H/vmlinuz");
    check_dependencies(xml);
    assert_int_not_equal(found.files, first);
    /* What the guest writes to is one host's, whatever is in it. */
    make("echo same >$H/d");
    check_dependencies(DOMAIN(DISK("raw", "$H/d")));
    first = found.files;
    make("cp $H/d $H/x; mv $H/x $H/d");
    check_dependencies(DOMAIN(DISK("raw", "$H/d")));
    assert_int_not_equal(found.files, first);
}

static void a_missing_cd_image_is_reported_unless_it_is_optional(void **unused)
{
    (void)unused;
    check_dependencies(DOMAIN(
        "<disk type='file' device='cdrom'><source file='$H/no.iso' startupPolicy='optional'/></disk>"));
    assert_mentions(found.lacks, "");
    check_dependencies(DOMAIN("<disk type='file' device='cdrom'><source file='$H/no.iso'/></disk>"));
    assert_mentions(found.lacks, "the VM's CD image '$H/no.iso' does not exist");
}

static void a_disk_image_is_not_opened_if_its_backing_chain_is_already_known(void **unused)
{
    char given[1024], event[1024];
    int watch = inotify_init1(IN_NONBLOCK);
    uint64_t files;

    (void)unused;
    make("qemu-img create -q -f qcow2 $H/gold 1M; qemu-img create -q -f qcow2 -b $H/gold -F qcow2 $V/clone");
    check_dependencies(DOMAIN(DISK("qcow2", "$V/clone")));
    files = found.files;
    assert_int_not_equal(files, 0);
    (void)snprintf(given, sizeof given, "%s", image_list_text(&backing.found));
    backing.given = given;
    assert_true(inotify_add_watch(watch, vol, IN_OPEN) >= 0);
    check_dependencies(DOMAIN(DISK("qcow2", "$V/clone")));
    assert_int_equal(found.files, files);
    make("rm $H/gold");
    check_dependencies(DOMAIN(DISK("qcow2", "$V/clone")));
    assert_mentions(found.lacks, "'$H/gold' does not exist");
    assert_int_equal(read(watch, event, sizeof event), -1);
    backing.given = NULL;
    close(watch);
}

#define CD(path, inside) "<disk type='file' device='cdrom'><source file='" path "'/>" inside "</disk>"
#define SYSTEM_DISK      DISK("raw", "$V/system")

static bool ejects(const char *definition)
{
    char xml[4096], what[MISSING_MEDIA_SIZE];
    struct domain d;

    expand_directories(definition, xml, sizeof xml);
    assert_int_equal(domain_load(xml, strlen(xml), "test", &d, NULL), RC_OK);
    assert_int_equal(missing_media_eject(&d, "/dev", what), RC_OK);
    assert_int_equal(strstr(d.xml, "gone") == NULL, what[0] != '\0');
    domain_fini(&d);
    return what[0] != '\0';
}

static void a_deleted_cd_image_is_ejected_only_if_the_vm_does_not_need_it(void **unused)
{
    (void)unused;
    make("mkdir -p /dev/shm/.clusterd; touch $V/present.iso; ln -s /offline $V/library");
    assert_true(ejects(DOMAIN(SYSTEM_DISK CD("$V/gone.iso", "") CD("$V/gone/too.iso", ""))));
    assert_true(
        ejects(DOMAIN(CD("$V/gone.iso", "<boot order='1'/>") CD("$V/present.iso", "<boot order='2'/>"))));
    assert_true(ejects(DOMAIN(CD("$V/gone.iso", "") "<interface><boot order='1'/></interface>")));
    assert_false(ejects(DOMAIN(CD("$V/gone.iso", ""))));
    assert_false(ejects(DOMAIN(SYSTEM_DISK CD("$V/gone.iso", "<boot order='1'/>"))));
    assert_false(ejects(DOMAIN(SYSTEM_DISK CD("$V/gone.iso", "<serial>cloud-init</serial>"))));
    assert_false(ejects(DOMAIN(SYSTEM_DISK CD("$V/gone-cidata.iso", ""))));
    assert_false(ejects(DOMAIN(SYSTEM_DISK CD("$V/gone.iso' startupPolicy='mandatory", ""))));
    assert_false(ejects(DOMAIN(SYSTEM_DISK CD("/dev/unmounted/gone.iso", ""))));
    assert_false(ejects(DOMAIN(SYSTEM_DISK CD("$V/library/gone.iso", ""))));
    (void)rmdir("/dev/shm/.clusterd");
}

static void a_missing_host_directory_or_device_that_a_vm_needs_is_reported(void **unused)
{
    (void)unused;
    make("mkdir $H/share");
    check_dependencies(DOMAIN("<filesystem type='mount'><source dir='$H/share'/></filesystem>"));
    assert_mentions(found.lacks, "");
    check_dependencies(DOMAIN("<filesystem type='mount'><source dir='$H/none'/></filesystem>"));
    assert_mentions(found.lacks, "the VM's shared directory '$H/none' does not exist");
    check_dependencies(DOMAIN("<interface type='bridge'><source bridge='br-none'/></interface>"));
    assert_mentions(found.lacks, "the VM's bridge 'br-none' does not exist");
    check_dependencies(DOMAIN("<interface type='direct'><source dev='lo'/></interface>"));
    assert_mentions(found.lacks, "");
    check_dependencies(DOMAIN("<graphics type='vnc' listen='192.0.2.1'/>"));
    assert_mentions(found.lacks, "the VM's display listen address '192.0.2.1' is not an address of the host");
    check_dependencies(DOMAIN(
        "<hostdev type='pci'><source><address domain='0' bus='0xff' slot='0x1f' function='7'/></source>"
        "</hostdev>"));
    assert_mentions(found.lacks, "the VM's PCI device '0000:ff:1f.7' does not exist");
    check_dependencies(
        DOMAIN("<hostdev type='usb'><source><vendor id='0xdead'/><product id='0xbeef'/></source></hostdev>"));
    assert_mentions(found.lacks, "the VM's USB device 'dead:beef' is not plugged in");
    check_dependencies(DOMAIN("<serial type='file'><source path='$H/none/log'/></serial>"));
    assert_mentions(found.lacks, "the VM's serial port file '$H/none/log' has no parent directory");
}

static void a_file_is_recognized_as_on_a_shared_volume_even_via_another_mount_point(void **unused)
{
    static const char mounts[] = "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n"
                                 "2 1 0:9 /export /srv/nfs\\040vol1 rw - nfs server:/export rw\n"
                                 "3 1 0:9 /export/images /v/images rw - nfs server:/export rw\n"
                                 "4 3 8:2 / /v/images/cache rw - ext4 /dev/sdb rw\n";
    char place[PATH_MAX];
    struct volume_mounts s = {.volumes = "/v"};

    (void)unused;
    (void)snprintf(place, sizeof place, "%s/mountinfo", host);
    assert_int_equal(files_replace(place, mounts, strlen(mounts), 0600, NULL), RC_OK);
    assert_int_equal(mount_table_read(&s.table, place), RC_OK);
    assert_int_equal(unlink(place), 0);
    assert_true(mount_table_map_path_to_volume(&s, "/v/images/a", place));
    assert_true(
        mount_table_map_path_to_volume(&s, "/srv/nfs vol1/images/a/b", place)); /* by the volume's source */
    assert_false(mount_table_map_path_to_volume(&s, "/srv/nfs vol1/other/a", NULL));
    assert_false(mount_table_map_path_to_volume(&s, "/srv/nfs vol1/images2/a", NULL));
    assert_false(mount_table_map_path_to_volume(&s, "/v/images/cache/a",
                                                NULL)); /* a host's own disk lies over that folder */
    assert_false(mount_table_map_path_to_volume(&s, "/v/other/a", NULL));
    assert_false(mount_table_map_path_to_volume(&s, "/etc/passwd", NULL));
    volume_mounts_fini(&s);
}

#define QEMU_ARGS(option, value)                                                                             \
    "<domain xmlns:q='http://libvirt.org/schemas/domain/qemu/1.0'><q:commandline><q:arg value='" option      \
    "'/>"                                                                                                    \
    "<q:arg value='" value "'/></q:commandline></domain>"

static void missing_fw_cfg_and_acpi_table_files_of_a_vm_are_reported(void **unused)
{
    (void)unused;
    check_dependencies(
        "<domain><sysinfo type='smbios'/><sysinfo type='fwcfg'><entry name='opt/a'>text</entry>"
        "<entry name='opt/com.coreos/config' file='$H/worker.ign'/></sysinfo></domain>");
    assert_mentions(found.lacks, "the VM's fw_cfg file '$H/worker.ign' does not exist; copy it to this host");
    check_dependencies(QEMU_ARGS("-fw_cfg", "name=opt/org.flatcar-linux/config,file=$H/a,,b.ign"));
    assert_mentions(found.lacks, "the VM's fw_cfg file '$H/a,b.ign' does not exist");
    check_dependencies(QEMU_ARGS("--acpitable", "file=$H/slic.bin"));
    assert_mentions(found.lacks, "the VM's ACPI table '$H/slic.bin' does not exist");
    check_dependencies(QEMU_ARGS("-fw_cfg", "name=opt/x,string=a,,file=/none"));
    assert_mentions(found.lacks, "");
    make("echo {} >$H/worker.ign");
    check_dependencies(QEMU_ARGS("-fw_cfg", "opt/x,file=$H/worker.ign"));
    assert_mentions(found.lacks, "");
    assert_int_equal(found.files, 0); /* as an older node reports it */
    check_dependencies(QEMU_ARGS("-drive", "file=$H/worker.ign,format=raw,readonly=on"));
    assert_mentions(found.lacks, "");
    assert_int_equal(found.files, 0);
}

static void a_host_reports_its_machine_types_and_hardware(void **unused)
{
    static const char capabilities[] =
        "<capabilities><host><cpu><arch>x86_64</arch></cpu></host>"
        "<guest><os_type>hvm</os_type><arch name='aarch64'><machine>virt</machine><domain "
        "type='qemu'/></arch></guest>"
        "<guest><os_type>hvm</os_type><arch name='x86_64'><machine>pc-q35-7.2</machine>"
        "<machine canonical='pc-q35-7.2'>q35</machine><domain type='qemu'/><domain "
        "type='kvm'/></arch></guest>"
        "</capabilities>";
    struct buf words = BUF_INIT;

    (void)unused;
    make("cd $H && mkdir -p usr/bin sys/fs/cgroup sys/devices/system/cpu sys/devices/system/node "
         "sys/kernel/mm/hugepages/hugepages-2048kB && cp /bin/true usr/bin/kvm");
    make("cd $H/sys && echo cpuset cpu >fs/cgroup/cgroup.controllers && cd devices/system && "
         "echo 0-2,4 >cpu/online && echo 0-7 >cpu/possible && echo 0-1 >node/online");
    make("cd $H/sys/kernel/mm/hugepages/* && echo 12 >nr_hugepages && echo 2 >surplus_hugepages && "
         "echo 5 >nr_overcommit_hugepages");
    offers_collect_host_features(capabilities, host, &words);
    buf_u8(&words, 0);
    assert_string_equal(
        (const char *)words.data,
        "arch=x86_64 guest=x86_64/kvm guest=aarch64/qemu guest=x86_64/qemu machine=pc-q35-7.2 "
        "machine=q35 emulator=/usr/bin/kvm cpus=0-2,4 cpuset=0-7 numa=0-1 hugepages=2048/15 ");
    buf_fini(&words);
}

static bool offers_contain(const char *capabilities, const char *text)
{
    struct buf words = BUF_INIT;
    bool has;

    offers_collect_host_features(capabilities, host, &words);
    buf_u8(&words, 0);
    has = strstr((const char *)words.data, text) != NULL;
    buf_fini(&words);
    return has;
}

static void a_host_with_a_custom_qemu_and_hook_reports_no_machine_types_or_hugepages(void **unused)
{
    static const char local_qemu[] =
        "<capabilities><host><cpu><arch>x86_64</arch></cpu></host><guest><os_type>hvm</os_type>"
        "<arch name='x86_64'><emulator>/usr/local/bin/qemu-system-x86_64</emulator><machine>q35</machine>"
        "</arch></guest></capabilities>";

    (void)unused;
    make("cd $H && mkdir -p etc/libvirt/hooks/qemu.d sys/kernel/mm/hugepages/hugepages-2048kB && "
         "cp /bin/true etc/libvirt/hooks/qemu.d/clusterd");
    make("cd $H/sys/kernel/mm/hugepages/* && echo 1 >nr_hugepages && echo 0 >surplus_hugepages && "
         "echo 18446744073709551615 >nr_overcommit_hugepages");
    assert_false(offers_contain(local_qemu, "machine="));
    assert_true(offers_contain(local_qemu, "hugepages=2048/4294967296 "));
    make("cp /bin/true $H/etc/libvirt/hooks/qemu");
    assert_false(offers_contain(local_qemu, "hugepages="));
    make("cd $H/etc/libvirt/hooks && mv qemu qemu.d/pages");
    assert_false(offers_contain(local_qemu, "hugepages="));
    make("rm -r $H/etc/libvirt");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_target_of_a_symlink_decides_whether_a_disk_is_host_local),
        cmocka_unit_test(only_a_read_only_disk_can_be_declared_to_differ_between_hosts),
        cmocka_unit_test(a_file_on_an_unmounted_volume_is_missing_unless_a_disk_is_there_too),
        cmocka_unit_test(a_host_is_fit_although_the_exclusive_volume_of_the_vm_is_mounted_elsewhere),
        cmocka_unit_test(a_placeholder_file_in_a_mount_point_is_not_mistaken_for_a_host_local_disk),
        cmocka_unit_test(missing_fw_cfg_and_acpi_table_files_of_a_vm_are_reported),
        cmocka_unit_test(a_host_reports_its_machine_types_and_hardware),
        cmocka_unit_test(a_host_with_a_custom_qemu_and_hook_reports_no_machine_types_or_hugepages),
        cmocka_unit_test(host_local_backing_files_are_found_at_any_depth),
        cmocka_unit_test(the_fingerprint_of_a_host_local_file_changes_when_its_contents_change),
        cmocka_unit_test(a_missing_cd_image_is_reported_unless_it_is_optional),
        cmocka_unit_test(a_disk_image_is_not_opened_if_its_backing_chain_is_already_known),
        cmocka_unit_test(a_deleted_cd_image_is_ejected_only_if_the_vm_does_not_need_it),
        cmocka_unit_test(a_missing_host_directory_or_device_that_a_vm_needs_is_reported),
        cmocka_unit_test(a_file_is_recognized_as_on_a_shared_volume_even_via_another_mount_point),
    };

    if (mkdtemp(vol) == NULL || mkdtemp(host) == NULL || setenv("V", vol, 1) != 0 ||
        setenv("H", host, 1) != 0) {
        perror("a folder for the test");
        return 1;
    }
    return cmocka_run_group_tests(tests, NULL, clean);
}
