/*
 * Tests how `clusterctl vm add` classifies each device and setting in a libvirt domain XML. It accepts the
 * item, refuses it, or records something that a host must provide to run the VM, such as a bridge. The test
 * tables below have one row for each kind of device or setting.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "common/rc.h"
#include "domain/admit.h"
#include "domain/blockers.h"
#include "domain/needs.h"

#define VOLUMES "/var/lib/clusterd/volumes"
#define HEAD                                                                                                 \
    "<domain type='kvm'><name>web1</name><uuid>6695eb01-f6a4-8304-79aa-97f2502e193f</uuid>"                  \
    "<memory unit='MiB'>256</memory>"
#define V(file) "<driver cache='none'/><source file='" VOLUMES "/vol1/" file "'/>"
#define MAC     "<mac address='52:54:00:00:00:01'/>"

/* Accepted: nothing of it is the host's alone. */
#define FINE ""
/* Accepted, and tied to hosts that have it, which is said with these words. */
#define TIED(words) "+" words
/* Accepted, and changed, which is said with these words. */
#define CHANGED(words) "~" words
/* Refused with these words, and a way out. */
#define REFUSED(words) "-" words

static const struct {
    const char *device, *outcome;
} table[] = {
    /* disks */
    {"<disk type='file'>" V("a") "<target dev='vda' bus='virtio'/></disk>", FINE},
    {"<disk type='file'>" V("a") "<target dev='sda' bus='scsi'/></disk>", FINE},
    {"<disk type='file'>" V("a") "<target dev='sda' bus='sata'/></disk>", FINE},
    {"<disk type='file'>" V("a") "<target dev='hda' bus='ide'/></disk>", FINE},
    {"<disk type='file'>" V("a") "<target dev='sda' bus='usb'/></disk>", FINE},
    {"<disk type='file'><driver cache='none'/><source file='/srv/a.img'/></disk>",
     REFUSED("not on a shared volume")},
    {"<disk type='file'>" V("a") "<backingStore type='file'><source file='/srv/base'/></backingStore></disk>",
     TIED("the VM's backing file '/srv/base' is local to the host")},
    {"<disk type='file'><source file='/srv/seed.img'/><target dev='vdb'/><readonly/></disk>",
     TIED("the VM's disk '/srv/seed.img'")},
    {"<disk type='block'><driver cache='none'/><source dev='/dev/vg/web5'/></disk>",
     REFUSED("block device '/dev/vg/web5' does not belong")},
    {"<disk type='block' device='lun'><driver cache='none'/><source dev='/dev/sdb'/></disk>",
     REFUSED("block device '/dev/sdb' does not belong")},
    {"<disk type='volume'><source pool='default' volume='a'/></disk>", REFUSED("storage pool")},
    {"<disk type='network'><source protocol='rbd' name='vms/a'/></disk>",
     REFUSED("network disk 'rbd:vms/a' does not belong to any cluster volume")},
    {"<disk type='file' device='cdrom'>" V("a.iso") "<target dev='sda'/><readonly/></disk>", FINE},
    {"<disk type='file' device='cdrom'><source file='/srv/a.iso'/><target dev='sda'/><readonly/></disk>",
     TIED("the VM's CD image '/srv/a.iso'")},
    {"<disk type='file'>" V("a") "</disk><disk type='file' device='cdrom'><source file='/srv/a.iso'/>"
                                 "<target dev='sda'/></disk>",
     CHANGED("drive 'sda' now has startupPolicy='optional'")},
    {"<disk type='file' device='floppy'><target dev='fda'/></disk>", FINE},
    /* network cards */
    {"<interface type='network'>" MAC "<source network='default'/></interface>", FINE},
    {"<interface type='bridge'>" MAC "<source bridge='br0'/></interface>", FINE},
    {"<interface type='direct'>" MAC "<source dev='eth0' mode='bridge'/></interface>", FINE},
    {"<interface type='user'>" MAC "</interface>", FINE},
    {"<interface type='ethernet'>" MAC "<target dev='tap7'/></interface>", FINE},
    {"<interface type='ethernet'>" MAC "<script path='/etc/qemu-ifup-mine'/></interface>",
     TIED("the VM's network script")},
    {"<interface type='vhostuser'>" MAC
     "<source type='unix' path='/run/vhost1.sock' mode='client'/></interface>",
     TIED("the VM's vhost-user socket")},
    {"<interface type='hostdev'>" MAC "<source><address type='pci' domain='0' bus='0x3b' slot='0x10' "
     "function='2'/></source></interface>",
     TIED("the VM's PCI device '0000:3b:10.2'")},
    {"<interface type='hostdev' managed='yes'>" MAC "</interface>",
     REFUSED("PCI passthrough with managed='yes'")},
    {"<interface type='vdpa'>" MAC "<source dev='/dev/vhost-vdpa-0'/></interface>",
     TIED("the VM's vDPA device")},
    /* devices of the host */
    {"<hostdev mode='subsystem' type='pci' managed='no'><source><address domain='0' bus='1' slot='0' "
     "function='0'/></source></hostdev>",
     TIED("cannot be live-migrated or saved")},
    {"<hostdev mode='subsystem' type='pci' managed='yes'/>", REFUSED("PCI passthrough with managed='yes'")},
    {"<hostdev mode='subsystem' type='usb'><source><vendor id='0x1050'/><product "
     "id='0x407'/></source></hostdev>",
     TIED("the VM's USB device '1050:0407'")},
    {"<hostdev mode='subsystem' type='usb'><source startupPolicy='optional'><vendor id='0x1050'/>"
     "<product id='0x407'/></source></hostdev>",
     TIED("can also start on hosts that do not have it")},
    {"<hostdev mode='subsystem' type='usb'><source><address bus='1' device='4'/></source></hostdev>",
     TIED("USB device with the bus address")},
    {"<hostdev mode='subsystem' type='scsi'><source><adapter name='scsi_host0'/><address bus='0' target='0' "
     "unit='0'/></source></hostdev>",
     REFUSED("a different disk on another host")},
    {"<hostdev mode='subsystem' type='scsi'><source protocol='iscsi' name='iqn.2026-01.a:b/1'/></hostdev>",
     FINE},
    {"<hostdev mode='subsystem' type='mdev' model='vfio-pci'><source><address "
     "uuid='c2177883-f1bb-47f0-914d-32a22e3a8804'/></source></hostdev>",
     TIED("the VM's mediated device")},
    {"<redirdev bus='usb' type='spicevmc'/>", FINE},
    {"<smartcard mode='passthrough' type='spicevmc'/>", FINE},
    {"<smartcard mode='passthrough' type='unix'><source mode='connect' path='/srv/card'/></smartcard>",
     TIED("the VM's character device socket")},
    {"<smartcard mode='host'/>", TIED("the VM's smartcard reader")},
    {"<smartcard "
     "mode='host-certificates'><certificate>a</certificate><database>/srv/nssdb</database></smartcard>",
     TIED("the VM's smartcard certificate database")},
    /* parts of the machine */
    {"<rng model='virtio'><backend model='random'>/dev/urandom</backend></rng>", FINE},
    {"<rng model='virtio'><backend model='random'>/dev/hwrng</backend></rng>",
     TIED("the VM's random number source")},
    {"<panic model='isa'/><watchdog model='i6300esb' action='reset'/><memballoon model='virtio'/>", FINE},
    {"<sound model='ich9'/><audio id='1' type='alsa'/>", FINE},
    {"<video><model type='virtio' heads='1'><acceleration accel3d='yes'/></model></video>", FINE},
    {"<iommu model='intel'/><crypto model='virtio' type='qemu'><backend model='builtin' "
     "queues='1'/></crypto>",
     FINE},
    {"<vsock model='virtio'><cid auto='no' address='7'/></vsock>", FINE},
    {"<shmem name='a' role='master'><model type='ivshmem-plain'/><size unit='M'>4</size></shmem>", FINE},
    {"<shmem name='a'><model type='ivshmem-plain'/></shmem>", TIED("because it shares memory with its host")},
    {"<disk type='file'>" V("a") "<target dev='vda'/><transient/></disk>", TIED("it has a transient disk")},
    {"<shmem name='a'><model type='ivshmem-doorbell'/><server path='/run/shmem.sock'/></shmem>",
     TIED("the VM's shared memory server")},
    {"<memory model='dimm'><target><size unit='MiB'>64</size><node>0</node></target></memory>", FINE},
    {"<memory model='nvdimm'><source><path>/srv/nv</path></source></memory>", REFUSED("NVDIMM")},
    {"<input type='tablet' bus='usb'/>", FINE},
    {"<input type='passthrough' bus='virtio'><source evdev='/dev/input/event1'/></input>",
     TIED("the VM's input device")},
    {"<input type='evdev'><source dev='/dev/input/event1'/></input>", TIED("the VM's input device")},
    /* displays */
    {"<graphics type='vnc' port='-1' autoport='yes' listen='127.0.0.1'/>", FINE},
    {"<graphics type='vnc'><listen type='address' address='192.0.2.7'/></graphics>",
     TIED("the VM's display listen address '192.0.2.7'")},
    {"<graphics type='vnc' socket='/run/web1.vnc'/>", FINE},
    {"<graphics type='spice'><listen type='none'/><gl enable='yes' "
     "rendernode='/dev/dri/renderD128'/></graphics>",
     TIED("the VM's graphics card")},
    /* lines */
    {"<serial type='pty'><source path='/dev/pts/3'/><target port='0'/></serial>", FINE},
    {"<serial type='file'><source path='/var/log/web1.log'/></serial>", FINE},
    {"<serial type='dev'><source path='/dev/ttyS0'/></serial>",
     TIED("the VM's serial port device '/dev/ttyS0'")},
    {"<parallel type='dev'><source path='/dev/parport0'/></parallel>", TIED("the VM's serial port device")},
    {"<serial type='tcp'><source mode='bind' host='0.0.0.0' service='4555'/><protocol type='raw'/></serial>",
     FINE},
    {"<console type='pty'/><channel type='spicevmc'/>", FINE},
    {"<channel type='unix'><source mode='bind' path='/var/lib/libvirt/qemu/channel/target/domain-3-web1/a'/>"
     "<target type='virtio' name='org.qemu.guest_agent.0'/></channel>",
     FINE},
    {"<channel type='unix'><source mode='connect' path='/run/app.sock'/></channel>",
     TIED("the VM's character device socket")},
    /* shared folders */
    {"<filesystem type='mount' accessmode='passthrough'><driver type='virtiofs'/><source dir='/srv/share'/>"
     "<target dir='share'/></filesystem>",
     TIED("the VM's shared directory '/srv/share'")},
    {"<filesystem type='mount'><source dir='" VOLUMES "/vol1/share'/><target dir='share'/></filesystem>",
     TIED("cannot be live-migrated or saved because it shares a directory with its host")},
};

#define HYPERV(inner)   "<features><hyperv>" inner "</hyperv></features>"
#define INVTSC(policy)  "<feature " policy " name='invtsc'/>"
#define TSC(attributes) "<clock offset='utc'><timer name='tsc' " attributes "/></clock>"
#define FREQUENCY       TSC("frequency='2400000000'")
#define ON(name)        "<" name " state='on'/>"

/* The same for elements outside <devices>. */
static const struct {
    const char *elements, *outcome;
} settings[] = {
    {"<features><hyperv mode='passthrough'/></features>" FREQUENCY, TIED("it uses Hyper-V passthrough")},
    {HYPERV(ON("reenlightenment")), TIED("reenlightenment without a TSC frequency (remove")},
    {HYPERV(ON("reenlightenment")) TSC("present='yes' mode='native'"), TIED("reenlightenment without")},
    {HYPERV(ON("reenlightenment")) TSC("frequency='0'"), TIED("reenlightenment without")},
    {HYPERV(ON("reenlightenment")) FREQUENCY, FINE},
    {HYPERV("<reenlightenment state='off'/>"), FINE},
    {"<cpu mode='host-model'>" INVTSC("policy='require'") "</cpu>", TIED("invtsc without a TSC frequency")},
    {"<cpu mode='host-model'>" INVTSC("") "</cpu>", TIED("invtsc without a TSC frequency")},
    {"<cpu mode='host-model'>" INVTSC("policy='require'") "</cpu>" FREQUENCY, FINE},
    {"<cpu mode='host-model'>" INVTSC("policy='disable'") "</cpu>", FINE},
    {"<cpu mode='host-passthrough' migratable='off'/>", TIED("migratable='off', which enables invtsc")},
    {"<cpu mode='maximum' migratable='off'/>", TIED("migratable='off', which enables invtsc")},
    {"<cpu mode='host-passthrough' migratable='off'/>" FREQUENCY, FINE},
    {"<cpu mode='host-passthrough' migratable='off'>" INVTSC("policy='disable'") "</cpu>", FINE},
    {"<os><type arch='aarch64'>hvm</type></os><cpu mode='host-passthrough' migratable='off'/>", FINE},
    {"<launchSecurity type='sev'><policy>3</policy></launchSecurity>", TIED("its memory is encrypted")},
    /* All that virt-install 5 may enable for Windows. */
    {HYPERV(ON("relaxed") ON("vapic") "<spinlocks state='on' retries='8191'/>" ON("vpindex") ON("runtime")
                ON("synic") "<stimer state='on'><direct state='on'/></stimer>" ON("frequencies")
                    ON("tlbflush") ON("ipi") ON("evmcs")
                        ON("avic")) "<cpu mode='host-passthrough'/><clock offset='localtime'><timer "
                                    "name='hypervclock' present='yes'/></clock>",
     FINE},
};

static void check(const char *elements, const char *device, const char *outcome)
{
    const struct admission in = {.volume_dir = VOLUMES};
    struct buf said = BUF_INIT;
    struct domain_needs needs;
    struct domain_vm d;
    struct errs all;
    char xml[4096];
    const char *adapted;

    (void)snprintf(xml, sizeof xml, HEAD "%s<devices>%s</devices></domain>", elements, device);
    (void)domain_admit(&d, xml, strlen(xml), &in, &all);
    (void)domain_check_devices(&d.domain, &all);
    assert_int_equal(domain_needs(&d.domain, &needs), RC_OK);
    domain_report_host_dependencies(&needs, &in, &said);
    buf_u8(&said, 0);
    buf_u8(&d.adapted, 0);
    adapted = (const char *)d.adapted.data;
    if (*outcome == '-' ? all.n != 1 || strstr(all.v[0].msg, outcome + 1) == NULL || all.v[0].hint[0] == '\0'
        : all.n != 0    ? true
        : *outcome == '+' ? strstr((const char *)said.data, outcome + 1) == NULL
        : *outcome == '~' ? strstr(adapted, outcome + 1) == NULL
                          : said.len > 1 || adapted[0] != '\0') {
        fail_msg("%s%s: expected '%s'; refused: '%s'; said: '%s'; adapted: '%s'", elements, device, outcome,
                 all.n > 0 ? all.v[0].msg : "", (const char *)said.data, adapted);
    }
    domain_needs_fini(&needs);
    buf_fini(&said);
    domain_vm_fini(&d);
}

static void each_vm_device_type_is_accepted_refused_or_recorded_as_a_host_dependency(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        check("", table[i].device, table[i].outcome);
    }
}

static void each_domain_setting_is_accepted_refused_or_recorded_as_a_host_dependency(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++) {
        check(settings[i].elements, "", settings[i].outcome);
    }
}

#define QEMU_ARG(value)                                                                                      \
    "<commandline xmlns='http://libvirt.org/schemas/domain/qemu/1.0'><arg value='" value "'/></commandline>"

static void only_vms_with_possibly_unmigratable_devices_need_a_qemu_migration_check(void **unused)
{
    static const struct {
        const char *xml;
        bool queried;
    } cases[] = {
        {HEAD "<devices><sound model='ich9'/><input type='tablet'/></devices></domain>", false},
        {HEAD "<devices><sound model='usb'/></devices></domain>", true},
        {HEAD "<devices><interface type='vhostuser'/></devices></domain>", true},
        {HEAD QEMU_ARG("-fw_cfg") "</domain>", false},
        {HEAD QEMU_ARG("-device") "</domain>", true},
        {HEAD QEMU_ARG("--cpu") "</domain>", true},
    };
    struct domain d;

    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(domain_load(cases[i].xml, strlen(cases[i].xml), "the XML", &d, NULL), RC_OK);
        assert_int_equal(domain_qemu_might_block_migration(&d), cases[i].queried);
        domain_fini(&d);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_vm_device_type_is_accepted_refused_or_recorded_as_a_host_dependency),
        cmocka_unit_test(each_domain_setting_is_accepted_refused_or_recorded_as_a_host_dependency),
        cmocka_unit_test(only_vms_with_possibly_unmigratable_devices_need_a_qemu_migration_check)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
