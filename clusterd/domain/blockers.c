#include "domain/blockers.h"

#include "domain/xpath.h"

#define WITHOUT_FREQUENCY "/domain[not(clock/timer[@name='tsc']/@frequency > 0)]"
#define X86_KVM           "[@type='kvm'][not(os/type/@arch[.!='x86_64' and .!='i686'])]"
#define INVTSC            "feature[@name='invtsc']"
#define TURNED_OFF        "@policy='disable' or @policy='forbid'"
#define OR_SET_FREQUENCY  ", or add <timer name='tsc' frequency='HZ'/> to <clock>)"
#define DEVICE_OPTIONS    "' -blockdev -cpu -device -drive -global -netdev -set -usbdevice -virtfs '"

static const struct {
    const char *path; /* XPath */
    const char *text;
} blockers[] = {
    {"/domain/features/hyperv[@mode='passthrough']",
     "it uses Hyper-V passthrough (remove mode='passthrough' from <hyperv>, and list the enlightenments)"},
    /* QEMU reports no error when it saves a VM that has Hyper-V reenlightenment but no TSC frequency. Yet
     * if the guest has enabled reenlightenment, no QEMU can load the saved state, and there is no way to
     * tell beforehand whether it has. */
    {WITHOUT_FREQUENCY "/features/hyperv/reenlightenment[@state='on']",
     "it has Hyper-V reenlightenment without a TSC frequency (remove <reenlightenment>" OR_SET_FREQUENCY},
    {WITHOUT_FREQUENCY "/cpu/" INVTSC "[not(" TURNED_OFF ")]",
     "it has the CPU feature invtsc without a TSC frequency (remove the feature" OR_SET_FREQUENCY},
    /* With migratable='off', the guest inherits the host's invtsc (invariant TSC) feature, which blocks
     * migration. Every current x86 CPU has it. */
    {WITHOUT_FREQUENCY X86_KVM "/cpu[@migratable='off'][not(" INVTSC ")]",
     "its CPU has migratable='off', which enables invtsc (set migratable='on'" OR_SET_FREQUENCY},
    {"/domain/launchSecurity", "its memory is encrypted (remove <launchSecurity>)"},
    {"/domain/devices/shmem[not(@role='master')]",
     "it shares memory with its host (remove <shmem>, or set role='master' to migrate a copy)"},
    {"/domain/devices/disk/transient", "it has a transient disk (remove <transient/>)"},
};

static bool domain_matches_xpath(const struct domain *d, const char *path)
{
    AUTO_XPATH xmlXPathObject *found = xpath_evaluate(d->tree, path);

    return found != NULL && xmlXPathCastToBoolean(found);
}

const char *domain_find_migration_blocker(const struct domain *d)
{
    for (size_t i = 0; i < sizeof blockers / sizeof *blockers; i++) {
        if (domain_matches_xpath(d, blockers[i].path)) {
            return blockers[i].text;
        }
    }
    return NULL;
}

bool domain_qemu_might_block_migration(const struct domain *d)
{
    return domain_matches_xpath(
        d, "/domain/*[local-name()='commandline']/*/@value[contains(" DEVICE_OPTIONS ", "
           "concat(' -', translate(., '-', ''), ' '))] | "
           "/domain/*[local-name()='override'] | "
           "/domain/devices/*[@type='vhostuser' or @type='vhostvdpa' or driver/@name='vhostuser'] | "
           "/domain/devices/crypto | "
           "/domain/devices/disk[@type='dir' or target/@bus='nvme'] | "
           "/domain/devices/hostdev[@type='scsi_host'] | "
           "/domain/devices/input[@type='passthrough'] | "
           "/domain/devices/interface[model/@type='usb-net'] | "
           "/domain/devices/iommu[@model='amd'] | "
           "/domain/devices/serial[target/@type='usb-serial'] | "
           "/domain/devices/sound[@model='usb' or @model='virtio'] | "
           "/domain/devices/video[model/acceleration/@accel3d='yes']");
}
