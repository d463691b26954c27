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

/* Returns CAUSE_PANICKED, CAUSE_WATCHDOG or CAUSE_UNKNOWN. */
static enum cause_kind ask_libvirt_for_failure(virDomainPtr dom)
{
    int state, reason;

    if (virDomainGetState(dom, &state, &reason, 0) < 0 || virt_state_of(dom, state, reason) == VIRT_RUNNING) {
        return CAUSE_UNKNOWN;
    }
    if (state == VIR_DOMAIN_CRASHED || (state == VIR_DOMAIN_PAUSED && reason == VIR_DOMAIN_PAUSED_CRASHED)) {
        return CAUSE_PANICKED;
    }
    return state == VIR_DOMAIN_PAUSED && reason == VIR_DOMAIN_PAUSED_WATCHDOG ? CAUSE_WATCHDOG
                                                                              : CAUSE_UNKNOWN;
}

bool guest_is_halted_by_failure(virDomainPtr dom)
{
    return ask_libvirt_for_failure(dom) != CAUSE_UNKNOWN;
}

bool guest_has_failed(virDomainPtr dom)
{
    int state, reason;

    if (guest_is_halted_by_failure(dom)) {
        return true;
    }
    return virDomainGetState(dom, &state, &reason, 0) == 0 && state == VIR_DOMAIN_PAUSED &&
           pause_reason_find(reason)->unexplained && guest_run_state(dom)->fatal;
}

/* Fails if one of the VM's images was deleted or replaced, because only this QEMU process still has its
 * data (D11). */
static int check_disk_images_still_exist(virDomainPtr dom, struct err *e)
{
    CLEANUP(domain_fini) struct domain live = {.n_disks = 0};
    pid_t qemu = qemu_find(vm.uuid);
    int rc = vm_parse_live(dom, &live, e);

    for (size_t i = 0; rc == RC_OK && i < live.n_disks; i++) {
        const struct domain_disk *disk = &live.disks[i];
        bool is_image =
            strcmp(disk->type, "file") == 0 && strcmp(disk->device, "disk") == 0 && disk->source[0] != '\0';
        struct stat st;

        if (is_image && (stat(disk->source, &st) < 0 || qemu_has_open(qemu, &st) != 1)) {
            rc = err_set(e, RC_REFUSED, "its QEMU process may have the only copy of image '%s' (D11)",
                         disk->source);
        }
    }
    return rc;
}

bool failed_guest_may_stop(virDomainPtr dom)
{
    return check_disk_images_still_exist(dom, &(struct err)ERR_INIT) == RC_OK;
}

/* Stops QEMU instead of resetting the guest. A reset would keep the broken state of KVM and of host
 * devices, and would not count against restart_limit. */
int failed_guest_stop(virDomainPtr dom)
{
    static const char *const failures[CAUSE_KINDS] = {
        [CAUSE_PANICKED] = "has crashed with a kernel panic",
        [CAUSE_WATCHDOG] = "was paused by its watchdog",
        [CAUSE_INTERNAL_ERROR] = "has crashed with a KVM internal error",
    };
    enum cause_kind known = ask_libvirt_for_failure(dom);
    enum cause_kind cause = known != CAUSE_UNKNOWN ? known : CAUSE_INTERNAL_ERROR;
    struct err e = ERR_INIT;

    if (check_disk_images_still_exist(dom, &e) != RC_OK) {
        return ocf_fail(OCF_ERR_GENERIC, "VM '%s' %s, but is not stopped, because %s", vm.name,
                        failures[cause], e.msg);
    }
    action_record_vm_stop_cause(cause_keyword(cause));
    if (virDomainDestroy(dom) < 0) {
        return vm_fail("stop crashed");
    }
    return ocf_fail(OCF_ERR_GENERIC, "VM '%s' %s and cannot continue, so its QEMU process was stopped",
                    vm.name, failures[cause]);
}
