#include "apparmor.h"

#include <string.h>
#include <unistd.h>

#include "common/buf.h"
#include "common/rc.h"
#include "base/files.h"

#define FOLDER    "/etc/apparmor.d/"
#define RULES_MAX (1 << 20)

const struct apparmor_rule apparmor_rules[] = {
    /* libvirt builds a VM's profile before it knows what its images are called */
    {FOLDER "usr.lib.libvirt.virt-aa-helper", FOLDER "local/usr.lib.libvirt.virt-aa-helper",
     "/var/lib/clusterd/volumes/** r,"},
    {FOLDER "usr.sbin.libvirtd", FOLDER "local/abstractions/libvirt-qemu", "/run/clusterd/tpm/*.sock rw,"},
    /* what QEMU puts aside while a VM is replicated, and the socket through which it is read */
    {FOLDER "usr.sbin.libvirtd", FOLDER "local/abstractions/libvirt-qemu",
     "/var/lib/clusterd/volumes/*/.clusterd/replica/** rwk,"},
    {FOLDER "usr.sbin.libvirtd", FOLDER "local/abstractions/libvirt-qemu", "/run/clusterd/replica/** rw,"},
    {FOLDER "usr.sbin.libvirtd", FOLDER "local/usr.sbin.libvirtd", CLUSTERD_OCF_DIR "/VirtualMachine PUx,"},
    {NULL, NULL, NULL},
};

bool apparmor_lacks(const struct apparmor_rule *r)
{
    struct buf b = BUF_INIT;
    bool lacks = access(r->profile, F_OK) == 0 && (files_read(r->file, RULES_MAX, &b, NULL) != RC_OK ||
                                                   strstr((const char *)b.data, r->rule) == NULL);

    buf_fini(&b);
    return lacks;
}

bool apparmor_is_on(void)
{
    return access("/sys/kernel/security/apparmor/profiles", F_OK) == 0;
}
