#include "move/post_copy.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/bounded.h"
#include "common/rc.h"
#include "base/ocf.h"
#include "vm/vm.h"

#define RETRY_MS 1000
#define ASK_MS   10000

#if LIBVIR_CHECK_VERSION(8, 5, 0)
#define RESUME_FLAG VIR_MIGRATE_POSTCOPY_RESUME
#else
#define RESUME_FLAG 0
#endif

unsigned post_copy_resume_flag(void)
{
    return RESUME_FLAG;
}

/* It asks libvirt itself: QEMU may go on sending after libvirt's call has failed, or was cancelled. */
bool post_copy_stalled(void *steer)
{
    struct steer *s = steer;
    virDomainJobInfo job;

    if (!s->switched) {
        return false;
    }
    if (virDomainGetJobInfo(s->dom, &job) == 0 && job.memProcessed > s->post_copy_sent) {
        s->post_copy_sent = job.memProcessed;
        s->post_copy_moved = ocf_now_ms();
    }
    return ocf_now_ms() - s->post_copy_moved > POST_COPY_STALL_MS;
}

void post_copy_pause(void *steer)
{
    if (post_copy_stalled(steer)) {
#if LIBVIR_CHECK_VERSION(8, 5, 0)
        (void)virDomainAbortJobFlags(((struct steer *)steer)->dom, VIR_DOMAIN_ABORT_JOB_POSTCOPY);
#endif
    }
}

static const char *asked_uri;

enum { RESUMES, SILENT, CANNOT_RESUME };

static int ask_version(void)
{
    unsigned long version = 0;
    virConnectPtr conn;
    int rc;

    if (virt_open(asked_uri, true, &conn, NULL) != RC_OK) {
        return SILENT;
    }
    rc = virConnectGetLibVersion(conn, &version);
    (void)virConnectClose(conn);
    return rc < 0 ? SILENT : post_copy_version_resumes(version) ? RESUMES : CANNOT_RESUME;
}

/* In a child, because the link to that host may be the one that has failed. */
static int version_at(const char *uri)
{
    struct buf unused = BUF_INIT;
    int answer;

    asked_uri = uri;
    answer = bounded_ask(ask_version, ASK_MS, &unused);
    buf_fini(&unused);
    return answer < 0 ? SILENT : answer;
}

static bool give_up(char *why, size_t size, const char *reason)
{
    (void)snprintf(why, size, "%s", reason);
    return false;
}

/*
 * C5: a resumed migration sends only the pages that the target lacks, and the source never runs again. The
 * agent keeps the VM's lock meanwhile, so both claims stay. The daemon terminates it when the target is lost.
 */
bool post_copy_await(struct steer *s, const char *uri, char *why, size_t size)
{
    for (;;) {
        enum virt_state here;
        int local, remote;

        ocf_sleep_ms(RETRY_MS);
        here = vm_state_at(ocf_get("hypervisor"));
        if (here != VIRT_CRASHED && here != VIRT_UNKNOWN) {
            return false; /* it had not switched yet, or QEMU has finished the migration without libvirt */
        }
        if (bounded_cancelled() || ocf_now_ms() >= s->until || post_copy_stalled(s)) {
            return give_up(why, size, "the migration could not be resumed in time");
        }
        if (vm_state_at(uri) == VIRT_ABSENT) {
            return give_up(why, size, "its QEMU on the target has exited");
        }
        local = version_at(ocf_get("hypervisor"));
        remote = version_at(uri);
        if (RESUME_FLAG == 0 || local == CANNOT_RESUME || remote == CANNOT_RESUME) {
            return give_up(why, size, "libvirt before 8.5, 11.2 and 11.3 cannot resume a migration");
        }
        if (here == VIRT_CRASHED && local == RESUMES && remote == RESUMES) {
            return true;
        }
    }
}
