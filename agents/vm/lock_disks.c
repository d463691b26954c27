/*
 * lock_disks.c - locks a VM's block devices and network disks against use on other hosts (C7). See
 * disk_keeper.h.
 */
#include <stdio.h>
#include <string.h>

#include "disk/disk_keeper.h"
#include "vm/action.h"
#include "vm/rbd_lock.h"
#include "volume/imagelock.h"

/* Returns the disk that the keeper's error quotes, or "". */
static const char *find_locked_disk(const struct err *e)
{
    for (size_t i = 0; i < vm.domain.n_disks; i++) {
        char quoted[sizeof e->msg];

        (void)snprintf(quoted, sizeof quoted, "'%s'", vm.domain.disks[i].source);
        if (strstr(e->msg, quoted) != NULL) {
            return vm.domain.disks[i].source;
        }
    }
    return "";
}

static int lock_disks(enum disk_use use)
{
    struct err e = ERR_INIT;

    if (disk_keeper_start(&vm.domain, use, ocf_get("nodes_off"), &e) == RC_OK) {
        return OCF_SUCCESS;
    }
    ocf_say("conflict: disk-lock %s", find_locked_disk(&e));
    return ocf_fail(OCF_ERR_GENERIC,
                    "VM '%s': %s; stop the VM that uses the disk; if its host crashed, wait for the file "
                    "server to release the lock (C7)",
                    vm.name, e.msg);
}

/* Breaks the Ceph locks of a powered-off host. A failure does not prevent the start, because Ceph releases
 * such locks later. */
static void break_stale_ceph_locks(void)
{
    struct err e = ERR_INIT;

    /* The rest of the time is for the last attempt and for QEMU. */
    if (rbd_locks_break(&vm.domain, ocf_left_ms() / 3, &e) != RC_OK) {
        (void)ocf_fail(OCF_SUCCESS,
                       "cannot add the host that last used the disk to the Ceph blocklist; if that host "
                       "crashed, the VM's first writes may stall for 30 s: %s%s%s",
                       e.msg, e.hint[0] != '\0' ? "; " : "", e.hint);
    }
}

int vm_lock_disks(void)
{
    int rc;

    disk_keeper_stop(vm.uuid); /* a lock holder might be left from the VM's previous run here */
    rc = lock_disks(DISK_STARTS);
    if (rc == OCF_SUCCESS && *ocf_get("nodes_off") != '\0') {
        break_stale_ceph_locks();
    }
    return rc;
}

void vm_keep_disks(void)
{
    (void)disk_keeper_start(&vm.domain, DISK_RUNS, NULL, NULL);
}

/* An unreadable definition is not an error here, because libvirt reports such problems itself. */
static int run_lock_disks(struct action *a)
{
    if (vm_definition(&vm.domain, &a->error) != RC_OK) {
        ocf_say("note: %s", a->error.msg);
        return OCF_SUCCESS;
    }
    (void)snprintf(vm.name, sizeof vm.name, "%s", vm.domain.name);
    return lock_disks(ocf_bool("arrives") ? DISK_ARRIVES : DISK_STARTS) == OCF_SUCCESS ? OCF_SUCCESS
                                                                                       : OCF_ERR_PERM;
}

const struct action_row action_lock_disks = {
    .name = "lock-disks",
    .timeout_s = 20,
    .description = "locks the VM's block devices until its QEMU process exits. Fails if another host is "
                   "using one of them. Called by the libvirt hook before each start.",
    .hangs = "the VM's storage",
    .run = run_lock_disks,
};

static int run_test_locks(struct action *a)
{
    for (size_t i = 0; i < a->paths.n; i++) {
        const char *disk = a->paths.v[i];
        bool is_file = disk[0] == '/' && strncmp(disk, "/dev/", strlen("/dev/")) != 0;
        struct err e = ERR_INIT;

        if (is_file ? imagelock_admits_writer(disk) : disk_keeper_check_disk_unlocked(disk, &e) == RC_OK) {
            ocf_say("unlocked: %s", disk);
        }
    }
    return OCF_SUCCESS;
}

const struct action_row action_test_locks = {
    .name = "test-locks",
    .timeout_s = 10,
    .description =
        "prints 'unlocked: PATH' for each of the listed disks that no lock keeps a VM from writing to.",
    .needs = NEEDS_PATHS,
    .hangs = "the storage",
    .run = run_test_locks,
};
