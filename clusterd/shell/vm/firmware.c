#include "shell/vm/firmware.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define GATHER_MS 30000 /* timeout for copying half a MiB to a possibly slow volume */

void firmware_fini(struct firmware *f)
{
    noted_fini(&f->looked);
}

/* Returns true if the VM has a directory for its UEFI variables and TPM state: one of its paths contains
 * "/firmware/" and its UUID. */
static bool has_firmware_dir(const struct vm *vm)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        const char *at = strstr(vm->disk[i], "/firmware/");

        if (at != NULL && strstr(at, vm->uuid) != NULL) {
            return true;
        }
    }
    return false;
}

bool firmware_copy_is_pending(struct firmware *f, const struct vm *vm)
{
    struct params param = {0};
    struct run *r;

    /* Once the cluster has started a VM, its volume has the current state and the hosts' copies are older. */
    if (vm->abroad != ABROAD_NO || vm->owner != 0 || vm->claims != 0 || !has_firmware_dir(vm) ||
        noted_get_vm_value(&f->looked, vm->uuid) != 0) {
        return false;
    }
    r = runs_might_have_changed_vm(f->runs, vm->uuid) ? NULL : run_new(f->runs, RUN_FIRMWARE);
    if (r != NULL) {
        if (run_vm_agent(f->runs, r, vm, "firmware", GATHER_MS, &param) != 0) {
            run_free(f->runs, r);
        }
    }
    return true;
}

/* Forgets which VMs' firmware state was copied, for VMs that were removed or that this node has since
 * reported on. */
static void forget_copies_of_reported_vms(struct firmware *f)
{
    for (unsigned i = f->looked.vms; i-- > 0;) {
        const struct vm *vm = state_vm_by_uuid(f->local->st, f->looked.vm[i].uuid);

        if (vm == NULL || (vm->unseen & NODE_BIT(f->base->cfg.self)) == 0) {
            f->looked.vm[i] = f->looked.vm[--f->looked.vms];
        }
    }
}

void firmware_on_copy_done(struct firmware *f, struct run *r, const struct run_result *res)
{
    if (!res->started || res->timed_out || res->code != 0) {
        base_log(f->base, LOG_L_WARNING,
                 "VM %s cannot start yet: copying its UEFI variables and TPM state from this host to its "
                 "volume failed: %s",
                 r->uuid, res->reason);
    } else {
        forget_copies_of_reported_vms(f);
        noted_set_vm_value(&f->looked, r->uuid, 1);
    }
    run_free(f->runs, r);
}
