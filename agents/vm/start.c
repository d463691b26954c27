#include "vm/start.h"

#include <libvirt/libvirt.h>
#include <string.h>

#include "common/state_files.h"
#include "disk/disk_keeper.h"
#include "domain/address_width.h"
#include "vm/action.h"
#include "vm/cpu_cluster.h"
#include "vm/definition.h"
#include "vm/disk_defaults.h"
#include "vm/firmware.h"
#include "vm/images.h"
#include "vm/installer_key.h"
#include "vm/tpm.h"

#define OWNER_RESTORED_MS 500

void start_delete_spent_state(void)
{
    if (*ocf_get("state_file") == '/') {
        (void)state_files_delete(ocf_get("state_file"));
    }
}

/*
 * D16: libvirt starts the vCPUs last, just before it calls the hook "started". So after any other error, the
 * guest has not run. That the connection still answers proves that the error came from libvirtd.
 */
static int fail_creation(virConnectPtr conn)
{
    bool is_late = strstr(virt_why(), " started begin") != NULL;
    int rc = vm_fail_start("start");

    if (!is_late && vm_is_gone(conn) == 1) {
        ocf_say("ran: no");
    }
    return rc;
}

/* Adapts vm.domain to this host and the cluster's settings, and takes what its QEMU needs. */
static int prepare_launch(virConnectPtr conn)
{
    const char *cpu_model = ocf_get("cpu_model");
    int rc = vm_check_needs();

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    if (disk_defaults_apply(&vm.domain) != RC_OK ||
        (*cpu_model != '\0' &&
         cpu_use_cluster_model(conn, &vm.domain, cpu_model, ocf_get("cpu_flags")) != RC_OK) ||
        domain_widen_addresses_for_memory(&vm.domain) != RC_OK) {
        return ocf_fail(OCF_ERR_GENERIC, "VM '%s': out of memory", vm.name);
    }
    rc = vm_lock_disks();
    return rc == OCF_SUCCESS ? firmware_prepare_start(&vm.domain) : rc;
}

/*
 * A backup or replication of the stopped VM ends for this start. Its libvirt, on another host, gives the
 * images back to their owner just after QEMU has released their locks, and can so undo what this host's
 * libvirt has set. The second attempt sets the owner again.
 */
static virDomainPtr create_domain(virConnectPtr conn)
{
    virDomainPtr dom = virDomainCreateXML(conn, vm.domain.xml, 0);

    if (dom != NULL || strstr(virt_why(), "Could not open") == NULL ||
        strstr(virt_why(), "Permission denied") == NULL) {
        return dom;
    }
    ocf_sleep_ms(OWNER_RESTORED_MS);
    return virDomainCreateXML(conn, vm.domain.xml, 0);
}

static int start(struct action *a)
{
    int found, rc = vm_refuse_other_starters(a->conn);
    bool needs_key = false;
    enum virt_state state;
    AUTO_DOMAIN virDomainPtr dom = NULL;

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    found = vm_find_before_launch(a->conn, &dom);
    if (found < 0) {
        return vm_fail("query libvirt for");
    }
    if (!found) {
        tpm_stop_if_unused(vm.uuid); /* that of a start that was given up */
    }
    if (!found && qemu_find(vm.uuid) != 0) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "cannot start VM '%s': it already has a QEMU process that libvirt does not manage; "
                        "stop that process first (S1)",
                        vm.name);
    }
    if (!found) {
        rc = prepare_launch(a->conn);
        if (rc != OCF_SUCCESS) {
            ocf_say("ran: no");
            disk_keeper_stop(vm.uuid);
            return rc;
        }
        needs_key = installer_key_is_needed(&vm.domain);
        action_record_action_in_lock_file();
        dom = create_domain(a->conn);
        if (!dom) {
            rc = fail_creation(a->conn);
            tpm_stop_if_unused(vm.uuid);
            disk_keeper_stop(vm.uuid);
            return rc;
        }
        firmware_mark_started();
        virt_mark(dom);
        vm_take_images(dom);
    }
    if (needs_key) {
        installer_key_press(dom, &vm.domain);
    }
    if (bounded_cancelled()) {
        /* Nobody waits for it any more: what comes this late, after a hang of libvirtd, may have been decided
         * otherwise. */
        action_roll_back_launch(dom);
        return ocf_fail(OCF_ERR_GENERIC, "VM '%s': the start was cancelled and rolled back", vm.name);
    }
    state = virt_state(dom);
    ocf_say("state: %s", virt_state_word(state));
    if (state != VIRT_RUNNING) {
        /* C5, S7: a paused half or a restored state is resumed by its own decision, never by a start. */
        return ocf_fail(
            OCF_ERR_GENERIC,
            "cannot start VM '%s': it already exists on this host in state %s; resume or stop it first",
            vm.name, virt_state_word(state));
    }
    start_delete_spent_state();
    vm_report_assigned_values(dom, false);
    return OCF_SUCCESS;
}

const struct action_row action_start = {
    .name = "start",
    .timeout_s = 60,
    .needs = NEEDS_SAFE_DEFINITION | NEEDS_LOCK | NEEDS_LIBVIRT,
    .unmet = action_report_launch_not_possible,
    .run = start,
};
