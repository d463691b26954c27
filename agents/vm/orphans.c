#include "vm/orphans.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/buf.h"
#include "common/rc.h"
#include "common/libvirt_status.h"
#include "base/bounded.h"
#include "base/files.h"
#include "base/ocf.h"
#include "base/virt.h"

static const char *uuid_to_abort;

bool orphan_migration_exists(const char *uuid, const char *name)
{
    CLEANUP(buf_fini) struct buf status = BUF_INIT;
    char last_action[128];

    if (!lock_last(ocf_get("lock_dir"), uuid, last_action, sizeof last_action, NULL) ||
        strstr(last_action, "(migrate_to)") == NULL) {
        return false;
    }
    /* A query for the job would block if QEMU hangs. */
    return libvirt_status_has_job(virt_read_status_file(name, &status), "migration out");
}

static int abort_job(void)
{
    AUTO_CONNECTION virConnectPtr conn = NULL;
    AUTO_DOMAIN virDomainPtr dom = NULL;
    bool found = virt_open(ocf_get("hypervisor"), false, &conn, NULL) == RC_OK &&
                 virt_find(conn, uuid_to_abort, &dom) > 0;

    return found && virDomainAbortJob(dom) == 0 ? OCF_SUCCESS : OCF_ERR_GENERIC;
}

void orphan_migration_abort(const char *uuid, long timeout_ms)
{
    CLEANUP(buf_fini) struct buf unused = BUF_INIT;

    uuid_to_abort = uuid;
    (void)bounded_ask(abort_job, timeout_ms, &unused);
}

static bool is_earlier(struct timespec a, struct timespec b)
{
    return a.tv_sec < b.tv_sec || (a.tv_sec == b.tv_sec && a.tv_nsec < b.tv_nsec);
}

bool orphan_start_discard(const char *name)
{
    const char *directory = ocf_get("libvirt_run_dir");
    char path[PATH_MAX], discarded[PATH_MAX];
    struct stat daemon, status;

    (void)snprintf(path, sizeof path, "%s/driver.pid", directory); /* written when libvirtd starts */
    if (stat(path, &daemon) < 0) {
        return false;
    }
    (void)snprintf(path, sizeof path, "%s/%s.xml", directory, name);
    (void)snprintf(discarded, sizeof discarded, "%s/%s.discarded", directory, name);
    if (stat(path, &status) == 0) {
        return is_earlier(status.st_mtim, daemon.st_mtim) && rename(path, discarded) == 0;
    }
    return stat(discarded, &status) == 0 && is_earlier(daemon.st_mtim, status.st_ctim);
}
