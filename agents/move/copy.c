/* copy: the files of a VM that is off are copied to other volumes (D2), and its definition follows. */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "move/copy_files.h"
#include "move/copy_state.h"
#include "base/ocf.h"
#include "base/paths.h"
#include "vm/vm.h"

static struct paths names; /* FROM and TO in turns */

static int fail(const struct err *e)
{
    return ocf_fail(OCF_ERR_GENERIC, "VM '%s': its disks are not copied: %s%s%s; it is as it was", vm.name,
                    e->msg, e->hint[0] ? "; " : "", e->hint);
}

/* C4: nothing writes them any more. */
static int check_off(struct err *e)
{
    int pid = qemu_find(vm.uuid);

    return pid == 0  ? RC_OK
           : pid < 0 ? err_set(e, RC_IO, "whether it runs on this host is not known: " QEMU_BLIND)
                     : err_set(e, RC_BUSY, "it runs on this host (process %d)", pid);
}

/* All that is the VM's names the copies, and nothing else does yet: so the old files count until the cluster
 * has committed the definition. */
static int copy_all(struct copy_files *c, struct err *e)
{
    struct copy_state saved;
    int rc = copy_state_read(&saved, names.v, names.n, e);

    rc = rc == RC_OK ? copy_files_run(c, e) : rc;
    rc = rc == RC_OK ? copy_state_write(&saved, names.v, names.n, e) : rc;
    rc = rc == RC_OK && bounded_cancelled() ? err_set(e, RC_FAILED, "it was cancelled") : rc;
    rc = rc == RC_OK ? vm_tell_renamed(names.v, names.n, e) : rc;
    if (rc != RC_OK) {
        copy_state_drop(&saved);
    }
    copy_state_fini(&saved);
    return rc;
}

static int do_copy(void)
{
    struct copy_files c = {.v = NULL};
    struct err e = ERR_INIT;
    long began = ocf_now_ms();
    int rc = check_off(&e);

    rc = rc == RC_OK ? copy_files_open(&c, names.v, names.n, &vm.domain, &e) : rc;
    c.pace.limit = (uint64_t)ocf_int("limit");
    rc = rc == RC_OK ? copy_all(&c, &e) : rc;
    if (rc == RC_OK) {
        ocf_say("copied: bytes=%" PRIu64 " ms=%ld shared=%" PRIu64, c.pace.copied, ocf_now_ms() - began,
                c.pace.done - c.pace.copied);
    } else {
        copy_files_drop(&c);
    }
    copy_files_fini(&c);
    return rc == RC_OK ? OCF_SUCCESS : fail(&e);
}

int run_copy(void)
{
    struct err e = ERR_INIT;
    int rc = vm_configure();

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    if (paths_read(&names, true, &e) != RC_OK) {
        return ocf_fail_err(OCF_ERR_CONFIGURED, &e);
    }
    bounded_by_silence(ocf_int("stall_ms"), "a volume that it is copied from or to");
    rc = vm_change(do_copy, NULL);
    paths_fini(&names);
    return rc;
}
