/* `vm import` reads valid VMX, OVF and OVA files, and refuses faulty ones. The samples come from the fuzzers'
 * corpus. */
#include "tests/agents/folder.h"

#include <string.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "import/ovf.h"
#include "import/package.h"
#include "import/vmx.h"
#include "tests/agents/shell.h"
#include "tests/agents/vmdk_stream.h"

#ifndef SAMPLES
#define SAMPLES "tests/fuzz/corpus"
#endif

typedef int parser(const char *text, size_t len, struct foreign_vm *out, struct err *e);

static struct foreign_vm vm;
static struct package package;
static struct err error;
static bool ignores_snapshots;

static void shell(const char *command)
{
    assert_int_equal(setenv("COMMAND", command, 1), 0);
    make("cd $T; eval \"$COMMAND\"");
}

/* Parses a sample after a shell filter has changed it. */
static int parse_sample(parser *parse, const char *sample, const char *filter)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    char command[1024];

    (void)snprintf(command, sizeof command, "(%s) <'" SAMPLES "/%s' >sample", filter, sample);
    shell(command);
    assert_int_equal(files_read(in_dir("sample"), 1 << 20, &text, NULL), RC_OK);
    return parse((const char *)text.data, text.len, &vm, &error);
}

static void assert_fails(int rc, const char *input, const char *message)
{
    if (rc == RC_OK || strstr(error.msg, message) == NULL) {
        fail_msg("%s: expected '%s', got '%s'", input, message, rc == RC_OK ? "success" : error.msg);
    }
}

struct refusal {
    const char *change, *message;
};

/* ---- VMX ---- */

static void a_vmx_is_parsed_regardless_of_encoding_line_endings_and_case(void **state)
{
    static const char *const filters[] = {
        "cat",
        "sed 's/$/\r/'",
        "tr '\\n' '\\r'",
        "printf '\\357\\273\\277'; cat",
        "iconv -f UTF-8 -t UTF-16",
        "(printf '\\357\\273\\277'; cat) | iconv -f UTF-8 -t UTF-16BE",
        "sed s/UTF-8/windows-1252/ | iconv -f UTF-8 -t windows-1252",
        "sed s/UTF-8/windows-1252/",
        "cat; head -c 9 /dev/zero",
        "sed 's/^[^=]*/\\U&/; s/TRUE/true/; s/ = /=/'",
        "sed 's/\"\\([0-9]*\\)\"$/\\1 # unquoted/; s/^/ \t/'",
        "echo '#!/usr/bin/vmware'; echo 'numvcpus = \"1\"'; echo; cat",
    };

    (void)state;
    for (size_t i = 0; i < sizeof filters / sizeof *filters; i++) {
        if (parse_sample(vmx_parse, "vmx/esxi", filters[i]) != RC_OK) {
            fail_msg("%s: %s", filters[i], error.msg);
        }
        assert_string_equal(vm.name.text, "erp \"1\" / test");
        assert_true(vm.cpus == 4 && vm.memory_mib == 8192 && vm.firmware == FOREIGN_SECURE_BOOT);
        assert_true(vm.has_tpm && vm.has_cdrom && vm.disks == 3 && vm.nics == 2 && vm.notes == 2 &&
                    vm.media == 1);
        assert_string_equal(vm.disk[0].file, "erp.vmdk");
        assert_string_equal(vm.disk[2].file, "erp_2.vmdk");
        assert_true(vm.disk[0].on_pvscsi && !vm.disk[0].boots && vm.disk[1].boots && !vm.disk[2].boots);
        assert_string_equal(vm.nic[0].network.text, "B\xc3\xbcro");
        assert_string_equal(vm.nic[0].mac, "00:50:56:9b:5f:0d");
        assert_string_equal(vm.nic[1].mac, "00:50:56:00:00:01");
        assert_string_equal(vm.nic[1].network.text, "dvportgroup-12");
        assert_true(vm.nic[0].slot == 161 && vm.nic[1].slot == 192);
        assert_true(!vm.nic[0].disconnected && vm.nic[1].disconnected);
    }
}

static void a_vmx_is_decoded_in_its_declared_encoding_unless_it_is_already_utf8(void **state)
{
    static const char *const filters[] = {"cat", "iconv -f GBK -t UTF-8",
                                          "iconv -f GBK -t SJIS | sed s/GBK/Shift_JIS/"};

    (void)state;
    for (size_t i = 0; i < sizeof filters / sizeof *filters; i++) {
        assert_int_equal(parse_sample(vmx_parse, "vmx/workstation", filters[i]), RC_OK);
        assert_string_equal(vm.disk[0].file, "Linux 64 \xe4\xbd\x8d.vmdk");
    }
}

static void an_imported_uuid_has_the_byte_order_that_the_guest_saw_on_vmware(void **state)
{
    static const char stated[] = "564d0203-0405-0607-0809-0a0b0c0d0e0f",
                      swapped[] = "03024d56-0504-0706-0809-0a0b0c0d0e0f";
    static const struct {
        const char *change, *uuid;
    } cases[] = {
        {"cat", swapped},
        {"sed s/19/11/", stated},
        {"sed 's/19/11/; s/debian12/windows9/'", swapped},
        {"cat; echo acpi.smbiosVersion2.7=FALSE", stated},
        {"sed 's/ 0f//'", ""},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(parse_sample(vmx_parse, "vmx/workstation", cases[i].change), RC_OK);
        assert_string_equal(vm.uuid, cases[i].uuid);
    }
}

static void a_faulty_vmx_is_refused(void **state)
{
    static const struct refusal cases[] = {
        {"sed 's/\"8192\"/\"8 GB\"/'", "memSize is '8 GB'"},
        {"sed 's/\"4\"/\"0\"/'", "numvcpus is '0'"},
        {"sed 's/\"19\"/\"19/; s/$/\r/'", "line 3 "},
        {"sed 's/00-50-56-00/01-50-56-00/'", "not a unicast MAC"},
        {"grep -v '^scsi0:0.fileName'", "scsi0:0 has no fileName"},
        {"sed '20s/$/@/' | tr @ '\\0'", "NUL byte"},
        {"grep -v '^scsi'", "has no disk"},
        {"echo 'encryption.data = \"x\"'", "is encrypted"},
        {"sed s/debian12/arm-debian12/", "ARM"},
        {"seq 0 40 | sed 's/.*/nvme0:&.present=1\\nnvme0:&.fileName=a/'", "more than 40 disks"},
        {"seq 0 10 | sed 's/.*/ethernet&.present=1/'", "more than 10 network adapters"},
        {"yes a=b | head -9000", "more than 8192 settings"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_fails(parse_sample(vmx_parse, "vmx/esxi", cases[i].change), cases[i].change, cases[i].message);
    }
}

/* ---- OVF ---- */

static int parse_ovf(const char *text, size_t len, struct foreign_vm *out, struct err *e)
{
    CLEANUP(buf_fini) struct buf environment = BUF_INIT;

    return ovf_parse(text, len, &(struct ovf_choices){0}, out, &environment, e);
}

static void an_ovf_is_parsed_regardless_of_encoding_line_endings_and_case(void **state)
{
    static const char *const filters[] = {
        "cat",
        "sed 's/$/\r/'",
        "printf '\\357\\273\\277'; cat",
        "iconv -f UTF-8 -t UTF-16",
        "sed s/UTF-8/ISO-8859-1/ | iconv -f UTF-8 -t ISO-8859-1",
        "sed 's/VmxNet3/VMXNET3/; s/InstanceID/InstanceId/g; s/<\\(\\/*\\)Item/<\\1ovf:Item/g'",
        ("sed 's/<VirtualSystem /<VirtualSystemCollection>&/; "
         "s/<.VirtualSystem>/&<\\/VirtualSystemCollection>/'"),
    };

    (void)state;
    for (size_t i = 0; i < sizeof filters / sizeof *filters; i++) {
        if (parse_sample(parse_ovf, "ovf/vsphere", filters[i]) != RC_OK) {
            fail_msg("%s: %s", filters[i], error.msg);
        }
        assert_string_equal(vm.name.text, "erp & crm");
        assert_string_equal(vm.os.text, "debian11_64Guest");
        assert_true(vm.cpus == 8 && vm.memory_mib == 4096 && vm.firmware == FOREIGN_UEFI && vm.has_tpm);
        assert_true(vm.disks == 2 && vm.nics == 2);
        assert_string_equal(vm.disk[0].file, "erp-1.vmdk");
        assert_true(vm.disk[0].boots && vm.disk[0].on_pvscsi && vm.disk[0].gzip);
        assert_true(vm.disk[0].capacity == UINT64_C(16) << 30 && vm.disk[0].chunk_size == 65536);
        assert_true(vm.disk[1].file[0] == '\0' && vm.disk[1].capacity == 100 << 20);
        assert_string_equal(vm.nic[0].network.text, "B\xc3\xbcro");
        assert_string_equal(vm.nic[0].model, "vmxnet3");
        assert_string_equal(vm.nic[1].mac, "00:50:56:aa:bb:cc");
        assert_true(vm.nic[0].slot == 192 && vm.nic[1].slot == 33);
    }
}

static void an_imported_nic_gets_the_first_pcie_slot_if_the_vm_has_no_pvscsi(void **state)
{
    (void)state;
    assert_int_equal(parse_sample(parse_ovf, "ovf/vsphere", "sed s/VirtualSCSI/lsilogic/"), RC_OK);
    assert_int_equal(vm.nic[0].slot, 160);
}

static void an_ovf_disk_that_is_attached_to_no_device_is_reported(void **state)
{
    unsigned notes;

    (void)state;
    assert_int_equal(parse_sample(parse_ovf, "ovf/vsphere", "cat"), RC_OK);
    notes = vm.notes;
    assert_int_equal(
        parse_sample(parse_ovf, "ovf/vsphere", "sed 's/<.DiskSection>/<Disk fileRef=\"other\"\\/>&/'"),
        RC_OK);
    assert_int_equal(vm.notes, notes + 1);
    assert_non_null(memmem(vm.note, sizeof vm.note, "2 disk images", strlen("2 disk images")));
}

static void a_virtualbox_ovf_of_version_0_9_is_parsed(void **state)
{
    (void)state;
    assert_int_equal(parse_sample(parse_ovf, "ovf/virtualbox-0.9", "cat"), RC_OK);
    assert_string_equal(vm.name.text, "old");
    assert_true(vm.memory_mib == 384 && vm.disks == 1 && vm.disk[0].bus == FOREIGN_IDE);
    assert_true(vm.nic[0].slot == 0 && vm.nic[0].pci_device == 3);
    assert_string_equal(vm.nic[0].model, "e1000");
}

static void a_faulty_ovf_is_refused(void **state)
{
    static const struct refusal cases[] = {
        {"head -20", "malformed"},
        {"sed '1a <!DOCTYPE Envelope [<!ENTITY a SYSTEM \"data\">]>'", "DOCTYPE"},
        {"echo '<domain/>'", "root element is <domain>"},
        {"sed 's/<.VirtualSystem>/&<VirtualSystem\\/>/'", "several VMs"},
        {"sed 's/2^20/2^70/'", "memory size is invalid"},
        {"sed 's/\"100\"/\"99999999999\"/'", "capacity is invalid"},
        {"sed 's/disk.data/disk\\/other/'", "does not describe the disk 'other'"},
        {"sed 's/fileRef=\"file1/&0/'", "does not name the file 'file10'"},
        {"sed 's/ovf:fileRef/ovf:parentRef=\"data\" &/'", "only the changes"},
        {"echo '<a'; seq -f 'a%g=\">\"' 9999; echo '/>'", "more than 128 attributes"},
        {"sed s/gzip/xz/", "compression 'xz'"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_fails(parse_sample(parse_ovf, "ovf/vsphere", cases[i].change), cases[i].change,
                     cases[i].message);
    }
}

/* ---- packages ---- */

/* Starts from vm.ovf, vm.vmx and disk.vmdk, which holds ../data. */
static int open_package(const char *command, const char *file)
{
    char all[2048], path[64];

    (void)snprintf(all, sizeof all,
                   "rm -rf p; mkdir p; cd p; cp ../disk.vmdk .; cp '" SAMPLES "/ovf/virtualbox-0.9' vm.ovf;"
                   "printf 'scsi0:0.present=TRUE\\nscsi0:0.fileName=disk.vmdk' >vm.vmx; %s",
                   command);
    shell(all);
    (void)snprintf(path, sizeof path, "p/%s", file);
    package_fini(&package);
    memset(&package, 0, sizeof package);
    package.ignores_snapshots = ignores_snapshots;
    return package_open(&package, in_dir(path), &error);
}

#define MANIFEST    "sha256sum --tag vm.ovf disk.vmdk >vm.mf; "
#define OVA         "tar -cf vm.ova vm.ovf disk.vmdk"
#define SNAPSHOT    "qemu-img create -q -f vmdk -F vmdk -b disk.vmdk newer.vmdk"
#define RENAME(new) "sed -i 's|disk.vmdk|" new "|' vm.ovf vm.vmx"

static void a_disk_imported_from_a_vmx_ovf_or_ova_package_has_its_original_contents(void **state)
{
    static const struct {
        const char *file, *command;
    } cases[] = {
        {"disk.vmdk", ":"},
        {"disk.vmdk", VMDK_AS_VMWARE_WRITES_IT("disk.vmdk")},
        {"vm.vmx", RENAME("DISK.VMDK")},
        {"vm.ovf", MANIFEST},
        {"vm.ovf", "mv disk.vmdk 'a b.vmdk'; " RENAME("a%20b.vmdk")},
        {"vm.ovf", "gzip disk.vmdk; " RENAME("disk.vmdk.gz\" compression=\"gzip")},
        {"vm.ovf",
         "gzip <disk.vmdk | split -d -a9 -b1M - d.; " RENAME("d\" compression=\"gzip\" chunkSize=\"1")},
        {"vm.ovf", "sha1sum vm.ovf >vm.mf; md5sum -b disk.vmdk >>vm.mf"},
        {"vm.ovf", RENAME("disk.vmdk\" size=\"99999999")},
        {"vm.vmx", RENAME("/vmfs/volumes/other/vm/disk.vmdk")},
        {"latest", "ln -s ../disk.vmdk latest"},
        {"vm.ova", "echo >x; " OVA " x -b1; truncate -s -1535 vm.ova"},
        {"vm.box", "tar -czf vm.box vm.ovf disk.vmdk"},
        {"vm.tar", "tar -cf vm.tar disk.vmdk"},
        {"vm.tar", OVA "; tar -cf vm.tar vm.ova"},
        {"vm.ova",
         "qemu-img convert -O vmdk -o subformat=monolithicFlat ../data disk.vmdk; " OVA " disk-flat.vmdk"},
        {"vm.tar", "qemu-img convert -O vmdk -o subformat=twoGbMaxExtentSparse ../data disk.vmdk; tar -cf "
                   "vm.tar *.vm*"},
        {"vm.ova", MANIFEST OVA " vm.mf"},
        {"vm.ova", "cp ../data disk.vmdk; " OVA},
        {"vm.ova", "gzip <../data >disk.vmdk; " OVA},
        {"vm.ova",
         "mkdir d; mv vm.ovf d/VM.OVF; mv disk.vmdk d; touch d/._VM.OVF; tar --format=pax -cf vm.ova ./d"},
        {"vm.ova",
         "n=$(printf %0120d 0); mv disk.vmdk $n; sed -i s/disk.vmdk/$n/ vm.ovf; tar -cf vm.ova $n vm.ovf"},
        {"vm.ova", "python3 -c \"import tarfile; t = tarfile.open('vm.ova', 'w'); t.add('vm.ovf');"
                   "i = t.gettarinfo('disk.vmdk'); i.pax_headers = {'size': str(i.size)}; i.size = 0;"
                   "t.addfile(i); t.fileobj.write(open('disk.vmdk', 'rb').read()); t.close()\""},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        if (open_package(cases[i].command, cases[i].file) != RC_OK ||
            package_verify(&package, &error) != RC_OK) {
            fail_msg("%s: %s", cases[i].command, error.msg);
        }
        assert_true(package.vm.disks == 1 && package.size[0] == 5 << 20);
        assert_int_equal(setenv("SOURCE", package.image[0].source, 1), 0);
        shell("qemu-img convert -O raw \"$SOURCE\" copy; cmp copy data >&2");
    }
}

static void unsafe_or_incomplete_vmx_ovf_and_ova_packages_are_refused(void **state)
{
    static const struct {
        const char *file, *command, *message;
    } cases[] = {
        {"vm.vmx", RENAME("../disk.vmdk"), "is a path"},
        {"vm.vmx", "sed -i \"s|disk.vmdk|$T/&|\" vm.vmx", "is a path"},
        {"vm.vmx", "mkdir vm.vmx.lck", "in use"},
        {"vm.vmx", "truncate -s 2M vm.vmx", "larger than 1"},
        {"vm.ovf", "truncate -s 5M vm.ovf", "larger than 4"},
        {"vm.ovf", "head -c 512K ../data >disk.vmdk", "of the capacity that the OVF states"},
        {"disk.vmdk", "truncate -s 4M disk.vmdk", "incomplete"},
        {"disk.vmdk", SNAPSHOT, "newer.vmdk"},
        {"disk.vmdk", VMDK_AS_VMWARE_WRITES_IT("disk.vmdk") "; truncate -s -512 disk.vmdk",
         "footer is missing"},
        {"vm.vmx", SNAPSHOT, "newer.vmdk"},
        {"100.conf", "echo 'cores: 4' >100.conf", "Proxmox"},
        {"vm.VMRS", "cp ../data vm.VMRS", "Hyper-V"},
        {"vm.ovf", RENAME("..%2fdisk.vmdk"), "hidden file"},
        {"vm.ovf", RENAME("a%2f..%2f..%2fdisk.vmdk"), "is a path"},
        {"vm.ovf", RENAME("file:disk.vmdk"), "is a path or URL"},
        {"vm.ovf", "ln -sf ../disk.vmdk .", "symbolic link"},
        {"vm.ovf", "cp ../data disk.vmdk; " RENAME("disk.vmdk\" size=\"99999999"), "incomplete"},
        {"vm.ovf", "gzip <../data | head -c 1M >disk.vmdk", "incomplete"},
        {"vm.ovf", "split -d -a9 -b1M ../data d.; rm d.*3; " RENAME("d\" size=\"5242880\" chunkSize=\"1"),
         "d.000000003"},
        {"vm.ovf", MANIFEST "echo >>vm.ovf", "'vm.ovf' does not match"},
        {"vm.ovf", "echo 'MD5(vm.ovf)= 00' >vm.mf", "invalid line"},
        {"vm.ova", OVA "; truncate -s 1M vm.ova", "incomplete"},
        {"vm.ova", OVA "; tar -rf vm.ova disk.vmdk", "twice"},
        {"vm.ova", OVA " -P ../data", "outside the archive"},
        {"vm.ova", "ln -sf ../disk.vmdk .; " OVA, "not a regular file"},
        {"vm.ova", "tar -cf vm.ova vm.ovf", "does not contain 'disk.vmdk'"},
        {"vm.ovf", "sha1sum vm.ovf >vm.mf; echo >>vm.ovf", "'vm.ovf' does not match"},
        {"vm.vmx", "printf '\\nscsi0:1.present=TRUE\\nscsi0:1.fileName=/other/disk.vmdk' >>vm.vmx",
         "same file name"},
        {"vm.tar", SNAPSHOT "; tar -cf vm.tar *.vmdk", "several files"},
        {"vm.tar", SNAPSHOT "; tar -cf vm.tar *.vm*", "newer.vmdk"},
        {"vm.tar", "mkdir vm.vmx.lck; tar -cf vm.tar *.vm*", "in use"},
        {"vm.tar", "tar -b1 -cf vm.tar disk.vmdk; truncate -s -1024 vm.tar", "end marker"},
        {"a.vma.gz", "echo | gzip >a.vma.gz", "Proxmox"},
        {"a", "echo | gzip | gzip | gzip | gzip | gzip >a", "packed more than"},
        {"vm.ova", "qemu-img create -q -f qcow2 -F raw -b ../data disk.vmdk; " OVA, "backing file"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_fails(open_package(cases[i].command, cases[i].file), cases[i].command, cases[i].message);
    }
}

static void a_truncated_vmdk_is_refused_even_when_snapshots_are_ignored(void **state)
{
    (void)state;
    ignores_snapshots = true;
    assert_int_equal(open_package(SNAPSHOT, "disk.vmdk"), RC_OK);
    assert_non_null(strstr(package.vm.note[0], "newer.vmdk"));
    assert_fails(open_package(SNAPSHOT "; truncate -s 4M disk.vmdk", "newer.vmdk"), "cut", "incomplete");
    ignores_snapshots = false;
}

static void a_damaged_disk_in_an_ova_fails_the_manifest_checksum(void **state)
{
    (void)state;
    assert_int_equal(open_package("cp ../data disk.vmdk; " MANIFEST
                                  "echo damaged | dd of=disk.vmdk conv=notrunc;" OVA " vm.mf",
                                  "vm.ova"),
                     RC_OK);
    assert_fails(package_verify(&package, &error), "damage", "'disk.vmdk' does not match");
}

static void the_partition_table_reveals_the_firmware_type_and_a_windows_guest(void **state)
{
    static const struct {
        const char *table;
        enum foreign_firmware firmware;
        bool is_windows;
    } cases[] = {
        {"label:gpt\n,1M,U\n,1M,L", FOREIGN_UEFI, false},
        {"label:gpt\n,1M,U\n,1M,21686148-6449-6E6F-744E-656564454649", FOREIGN_FIRMWARE_UNKNOWN, false},
        {"label:gpt\n,1M,U\n,1M,E3C9E316-0B5C-4DB8-817D-F92DF00215AE", FOREIGN_UEFI, true},
        {"label:dos\n,1M,7", FOREIGN_BIOS, true},
        {"label:dos\n,1M,7\n,1M,L", FOREIGN_BIOS, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(setenv("TABLE", cases[i].table, 1), 0);
        assert_int_equal(
            open_package("truncate -s 8M raw; echo \"$TABLE\" | /sbin/sfdisk -q --no-tell-kernel raw;"
                         "qemu-img convert -O vhdx raw disk.vhdx",
                         "disk.vhdx"),
            RC_OK);
        assert_int_equal(package.vm.firmware, cases[i].firmware);
        assert_int_equal(package.vm.guest == FOREIGN_WINDOWS, cases[i].is_windows);
    }
}

static int setup(void **state)
{
    if (folder_make(state) != 0 || setenv("T", dir, 1) != 0 || setenv("TMPDIR", dir, 1) != 0) {
        return -1;
    }
    shell("head -c 5M /dev/urandom >data; qemu-img convert -O vmdk -o subformat=streamOptimized data "
          "disk.vmdk");
    return 0;
}

static int teardown(void **state)
{
    package_fini(&package);
    return folder_remove(state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_vmx_is_parsed_regardless_of_encoding_line_endings_and_case),
        cmocka_unit_test(a_vmx_is_decoded_in_its_declared_encoding_unless_it_is_already_utf8),
        cmocka_unit_test(an_imported_uuid_has_the_byte_order_that_the_guest_saw_on_vmware),
        cmocka_unit_test(a_faulty_vmx_is_refused),
        cmocka_unit_test(an_ovf_is_parsed_regardless_of_encoding_line_endings_and_case),
        cmocka_unit_test(an_imported_nic_gets_the_first_pcie_slot_if_the_vm_has_no_pvscsi),
        cmocka_unit_test(an_ovf_disk_that_is_attached_to_no_device_is_reported),
        cmocka_unit_test(a_virtualbox_ovf_of_version_0_9_is_parsed),
        cmocka_unit_test(a_faulty_ovf_is_refused),
        cmocka_unit_test(a_disk_imported_from_a_vmx_ovf_or_ova_package_has_its_original_contents),
        cmocka_unit_test(unsafe_or_incomplete_vmx_ovf_and_ova_packages_are_refused),
        cmocka_unit_test(a_truncated_vmdk_is_refused_even_when_snapshots_are_ignored),
        cmocka_unit_test(a_damaged_disk_in_an_ova_fails_the_manifest_checksum),
        cmocka_unit_test(the_partition_table_reveals_the_firmware_type_and_a_windows_guest),
    };

    return cmocka_run_group_tests(tests, setup, teardown);
}
