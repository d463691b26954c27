/* The replica site sanitizes the domain XML that it receives from another site, so that a replicated VM
 * cannot access arbitrary host files, devices or programs. Disk paths are replaced with the paths of the
 * replicated images. Other host paths are removed, except for firmware and kernels under /usr/share. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agents/replica/store/store_impl.h"
#include "common/rc.h"

static const struct placed_disk disks[] = {{"vda", "/vol/r/vda.3.qcow2"}, {"sdb", "/vol/r/sdb.4.qcow2"}};

/* The definition that becomes of devices and of other elements. */
static char *define(const char *devices, const char *others)
{
    static char out[16384];
    char xml[8192], *made = NULL;
    struct err e = ERR_INIT;

    (void)snprintf(xml, sizeof xml,
                   "<domain type='kvm' id='7' xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>"
                   "<name>web1</name><uuid>0b1c2d3e-0001-4a5b-8c6d-7e8f90a1b2c3</uuid>"
                   "<memory unit='MiB'>512</memory><vcpu>2</vcpu>%s<devices>%s</devices></domain>",
                   others, devices);
    if (store_sanitize_definition(xml, disks, 2, &made, &e) != RC_OK) {
        fail_msg("%s", e.msg);
    }
    (void)snprintf(out, sizeof out, "%s", made);
    free(made);
    return out;
}

static void has(const char *xml, const char *words)
{
    if (strstr(xml, words) == NULL) {
        fail_msg("'%s' is not in %s", words, xml);
    }
}

static void lacks(const char *xml, const char *words)
{
    if (strstr(xml, words) != NULL) {
        fail_msg("'%s' is in %s", words, xml);
    }
}

static void disk_sources_are_replaced_by_the_replicas_images(void **unused)
{
    const char *x = define(
        "<disk type='block' device='lun'><driver name='qemu' type='raw' cache='none' discard='unmap'/>"
        "<source dev='/dev/sda'/><backingStore type='file'><source file='/etc/shadow'/></backingStore>"
        "<mirror type='file' file='/m'/><target dev='vda' bus='virtio'/><boot order='1'/></disk>"
        "<disk type='network' device='disk'><source protocol='rbd' name='p/i'/><auth username='u'/>"
        "<target dev='sdb' bus='scsi'/></disk>"
        "<disk type='file' device='disk'><source file='/etc/passwd'/><target dev='vdc'/></disk>"
        "<disk type='file' device='cdrom'><source file='/iso/x.iso'/><target dev='hda' bus='ide'/></disk>",
        "");

    (void)unused;
    has(x, "<driver name=\"qemu\" type=\"qcow2\" cache=\"none\" discard=\"unmap\"/>");
    has(x, "<source file=\"/vol/r/vda.3.qcow2\"/>");
    has(x, "<source file=\"/vol/r/sdb.4.qcow2\"/>");
    has(x, "<boot order=\"1\"/>");
    has(x, "cdrom");
    lacks(x, "/etc/");
    lacks(x, "/dev/sda");
    lacks(x, "vdc");
    lacks(x, ".iso");
    lacks(x, "mirror");
    lacks(x, "rbd");
    lacks(x, "id=\"7\"");
}

static void host_devices_are_removed_from_a_replicas_domain_xml(void **unused)
{
    const char *x = define(
        "<emulator>/tmp/mine</emulator>"
        "<hostdev mode='subsystem' type='pci'><source><address domain='0' bus='1' slot='0' "
        "function='0'/></source></hostdev>"
        "<filesystem type='mount'><source dir='/root'/><target dir='r'/></filesystem>"
        "<interface type='bridge'><source bridge='br7'/><mac address='52:54:00:00:00:07'/>"
        "<script path='/tmp/up'/><model type='virtio'/></interface>"
        "<interface type='ethernet'><target dev='tap9'/></interface>"
        "<serial type='file'><source path='/root/.ssh/authorized_keys'/><log file='/root/log'/>"
        "<target port='0'/></serial>"
        "<channel type='unix'><source mode='bind' path='/run/x'/>"
        "<target type='virtio' name='org.qemu.guest_agent.0'/></channel>"
        "<channel type='tcp'><source mode='connect' host='h' service='1'/></channel>"
        "<graphics type='vnc' port='5901' listen='10.0.0.1' passwd='p'><listen type='address'/></graphics>"
        "<rng model='virtio'><backend model='random'>/dev/sda</backend></rng>"
        "<rng model='virtio'><rate bytes='77'/><backend model='random'>/dev/urandom</backend></rng>"
        "<tpm model='tpm-crb'><backend type='emulator' version='2.0'><source type='dir' path='/t'/></backend>"
        "</tpm><tpm><backend type='passthrough'><device path='/dev/tpm0'/></backend></tpm>"
        "<input type='evdev'><source dev='/dev/input/event1'/></input><input type='tablet' bus='usb'/>"
        "<audio id='1' type='file' path='/a'/><shmem name='s'/><memballoon model='virtio'/>",
        "<qemu:commandline><qemu:arg value='-chardev'/></qemu:commandline>");

    (void)unused;
    has(x, "br7");
    has(x, "52:54:00:00:00:07");
    has(x, "<serial type=\"pty\"><target port=\"0\"/></serial>");
    has(x, "org.qemu.guest_agent.0");
    has(x, "passwd=\"p\" autoport=\"yes\"");
    has(x, "/dev/urandom");
    has(x, "<backend type=\"emulator\" version=\"2.0\"/>");
    has(x, "tablet");
    has(x, "memballoon");
    for (const char *const *word =
             (const char *const[]){"emulator>", "hostdev", "filesystem", "script", "tap9", "/root", "/run",
                                   "tcp", "10.0.0.1", "/dev/sda", "path=", "tpm0", "evdev", "audio", "shmem",
                                   "commandline", "chardev", NULL};
         *word != NULL; word++) {
        lacks(x, *word);
    }
}

static void a_replicas_xml_may_name_only_firmware_and_kernels_from_host_packages(void **unused)
{
    const char *x = define(
        "", "<os><type arch='x86_64' machine='q35'>hvm</type><kernel>/usr/share/k/vmlinuz</kernel>"
            "<initrd>/usr/share/../../etc/shadow</initrd><dtb>/etc/secret</dtb>"
            "<cmdline>quiet</cmdline><loader readonly='yes' type='pflash'>/usr/share/OVMF/CODE.fd</loader>"
            "<nvram template='/usr/share/OVMF/VARS.fd'>/vol/firmware/web1/variables.fd</nvram></os>"
            "<sysinfo type='fwcfg'><entry name='opt/x' file='/etc/secret'/></sysinfo>");

    (void)unused;
    has(x, "<kernel>/usr/share/k/vmlinuz</kernel>");
    has(x, "<cmdline>quiet</cmdline>");
    has(x, "<nvram template=\"/usr/share/OVMF/VARS.fd\"/>");
    has(x, "CODE.fd");
    lacks(x, "/etc/");
    lacks(x, "variables.fd");
    lacks(x, "fwcfg");
}

static void duplicate_xml_elements_cannot_smuggle_a_host_path_past_the_sanitizer(void **unused)
{
    const char *x = define("<rng><backend model='builtin'/><backend model='random'>/etc/a</backend></rng>"
                           "<tpm><backend type='emulator'/><backend><device path='/etc/b'/></backend></tpm>",
                           "<os><kernel/><kernel>/etc/c</kernel><nvram/><nvram>/etc/d</nvram></os>"
                           "<os><initrd>/etc/e</initrd></os>"
                           "<sysinfo type='smbios'/><sysinfo type='fwcfg'><entry file='/etc/f'/></sysinfo>");

    (void)unused;
    lacks(x, "/etc/");
    lacks(define("<disk><source file='/etc/g'/></disk>", "<devices/>"), "/etc/");
}

static void xml_that_is_not_a_valid_domain_is_refused(void **unused)
{
    static const char *const bad[] = {"", "<domain>", "<network/>",
                                      "<!DOCTYPE x [<!ENTITY a 'b'>]><domain/>"};
    struct err e = ERR_INIT;
    char *out;

    (void)unused;
    for (unsigned i = 0; i < sizeof bad / sizeof *bad; i++) {
        assert_int_equal(store_sanitize_definition(bad[i], disks, 2, &out, &e), RC_BAD_INPUT);
        assert_null(out);
    }
    assert_int_equal(store_sanitize_definition(NULL, disks, 2, &out, &e), RC_NOT_FOUND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(disk_sources_are_replaced_by_the_replicas_images),
        cmocka_unit_test(host_devices_are_removed_from_a_replicas_domain_xml),
        cmocka_unit_test(a_replicas_xml_may_name_only_firmware_and_kernels_from_host_packages),
        cmocka_unit_test(duplicate_xml_elements_cannot_smuggle_a_host_path_past_the_sanitizer),
        cmocka_unit_test(xml_that_is_not_a_valid_domain_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
