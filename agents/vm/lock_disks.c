/* lock-disks: a VM's block devices and servers' disks are its own, on all hosts (C7): disk_keeper.h. */
#include <stdio.h>

#include "common/rc.h"
#include "disk/disk_keeper.h"
#include "base/ocf.h"
#include "vm/rbd_lock.h"
#include "vm/vm.h"

static int lock_disks(enum disk_use use)
{
    struct err e = ERR_INIT;

    if (disk_keeper_start(&vm.domain, use, ocf_get("nodes_off"), &e) == RC_OK) {
        return OCF_SUCCESS;
    }
    ocf_say("conflict: disk-lock");
    return ocf_fail(
        OCF_ERR_GENERIC,
        "VM '%s': %s (C7); end the VM that has it there; if that host has crashed, a file server may "
        "keep its locks for a while",
        vm.name, e.msg);
}

/* What Ceph keeps for a host that is off. It gives that up by itself later: no reason to keep the VM down. */
static void shut_out(void)
{
    struct err e = ERR_INIT;

    if (rbd_locks_break(&vm.domain, &e) != RC_OK) {
        (void)ocf_fail(OCF_SUCCESS,
                       "if a host that is off had it, its first writes may wait for half a minute: this one "
                       "cannot put that "
                       "host's client on Ceph's blocklist: %s%s%s",
                       e.msg, e.hint[0] != '\0' ? "; " : "", e.hint);
    }
}

int vm_lock_disks(void)
{
    int rc;

    disk_keeper_end(vm.uuid); /* of its last life here, which has just ended */
    rc = lock_disks(DISK_STARTS);
    if (rc == OCF_SUCCESS && *ocf_get("nodes_off") != '\0') {
        shut_out();
    }
    return rc;
}

void vm_keep_disks(void)
{
    (void)disk_keeper_start(&vm.domain, DISK_RUNS, NULL, NULL);
}

/* Whatever else may be wrong with a domain is for libvirt to say. */
static int lock_any(void)
{
    struct err e = ERR_INIT;

    if (vm_definition(&vm.domain, &e) != RC_OK) {
        ocf_say("note: %s", e.msg);
        return OCF_SUCCESS;
    }
    (void)snprintf(vm.name, sizeof vm.name, "%s", vm.domain.name);
    return lock_disks(ocf_bool("arrives") ? DISK_ARRIVES : DISK_STARTS) == OCF_SUCCESS ? OCF_SUCCESS
                                                                                       : OCF_ERR_PERM;
}

int run_lock_disks(void)
{
    return bounded_run(lock_any, BOUNDED_KILL, "its storage", NULL);
}
