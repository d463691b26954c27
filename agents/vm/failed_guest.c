#include "vm/failed_guest.h"

#include <string.h>
#include <sys/stat.h>

#include "base/qemu.h"
#include "base/qmp.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "vm/action.h"
#include "vm/cause.h"

const struct run_state *guest_run_state(virDomainPtr dom)
{
    AUTO_JSON struct json_object *status = NULL;
    struct qmp qmp;

    qmp_init_for_domain(&qmp, dom);
    (void)qmp_call(&qmp, "query-status", NULL, &status, NULL);
    return qemu_run_state_find(qmp_get_member_text(status, "status"));
}

bool guest_has_failed(virDomainPtr dom)
{
    int state, reason;

    return virDomainGetState(dom, &state, &reason, 0) == 0 && state == VIR_DOMAIN_PAUSED &&
           pause_reason_find(reason)->unexplained && guest_run_state(dom)->fatal;
}

/* Fails if one of the VM's images was deleted or replaced, because only this QEMU process still has its
 * data (D11). */
static int check_disk_images_still_exist(virDomainPtr dom)
{
    CLEANUP(domain_fini) struct domain live = {.n_disks = 0};
    struct err e = ERR_INIT;
    pid_t qemu = qemu_find(vm.uuid);

    if (vm_parse_live(dom, &live, &e) != RC_OK) {
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    for (size_t i = 0; i < live.n_disks; i++) {
        const struct domain_disk *disk = &live.disks[i];
        bool is_image =
            strcmp(disk->type, "file") == 0 && strcmp(disk->device, "disk") == 0 && disk->source[0] != '\0';
        struct stat st;

        if (is_image && (stat(disk->source, &st) < 0 || qemu_has_open(qemu, &st) != 1)) {
            return ocf_fail(
                OCF_ERR_GENERIC,
                "VM '%s' has crashed with a KVM internal error, but is not stopped, because its QEMU "
                "process may have the only copy of image '%s' (D11)",
                vm.name, disk->source);
        }
    }
    return OCF_SUCCESS;
}

/* Stops QEMU instead of resetting the guest. A reset would keep the broken state of KVM and of host
 * devices, and would not count against restart_limit. */
int failed_guest_stop(virDomainPtr dom)
{
    if (check_disk_images_still_exist(dom) != OCF_SUCCESS) {
        return OCF_ERR_GENERIC;
    }
    action_record_vm_stop_cause(cause_keyword(CAUSE_INTERNAL_ERROR));
    if (virDomainDestroy(dom) < 0) {
        return vm_fail("stop crashed");
    }
    return ocf_fail(OCF_ERR_GENERIC,
                    "VM '%s' has crashed with a KVM internal error and cannot continue, so its QEMU process "
                    "was stopped",
                    vm.name);
}
