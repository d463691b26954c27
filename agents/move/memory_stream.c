#include "move/memory_stream.h"

#include <errno.h>
#include <fcntl.h>
#include <libvirt/libvirt-qemu.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/ocf.h"
#include "base/qmp.h"
#include "base/virt.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/json.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "move/growing.h"

#define FD_NAME   "clusterd-memory"
#define POLL_MS   50
#define CANCEL_MS 3000

int memory_stream_build_header(virDomainPtr dom, const struct domain *live, struct buf *out, struct err *e)
{
    AUTO_FREE char *xml =
        virDomainGetXMLDesc(dom, VIR_DOMAIN_XML_SECURE | VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_MIGRATABLE);

    if (xml == NULL) {
        return err_set(e, RC_FAILED, "cannot get the domain XML from libvirt: %s", virt_why());
    }
    growing_build_save_file_header(xml, live->cpu_xml, out);
    return out->failed ? err_set(e, RC_NO_MEMORY, "out of memory") : RC_OK;
}

static int set_waits_when_paused(virDomainPtr dom, bool waits, struct err *e)
{
    struct json_object *list = json_object_new_array();

    (void)json_object_array_add(list,
                                qmp_build_object("capability:s state:b", "pause-before-switchover", waits));
    return qmp_call_domain(dom, "migrate-set-capabilities", qmp_build_object("capabilities:o", list), NULL,
                           e);
}

/* QEMU cannot close a disk on which a block job works. */
static int check_no_block_job(virDomainPtr dom, struct err *e)
{
    AUTO_JSON struct json_object *jobs = NULL;
    int rc = qmp_call_domain(dom, "query-block-jobs", NULL, &jobs, e);

    if (rc != RC_OK || list_length(jobs) == 0) {
        return rc;
    }
    return err_set(e, RC_BUSY, "a block job (%s) is running on its disks; see virsh blockjob",
                   qmp_get_member_text(json_object_array_get_idx(jobs, 0), "type"));
}

/* Returns the reading end of a pipe whose only writer is QEMU, or an error code. */
static int pass_pipe_to_qemu(virDomainPtr dom, struct err *e)
{
    static const char command[] = "{\"execute\":\"getfd\",\"arguments\":{\"fdname\":\"" FD_NAME "\"}}";
    AUTO_FREE char *answer = NULL;
    int ends[2], rc;

    if (pipe2(ends, O_CLOEXEC) < 0) {
        return err_set(e, RC_IO, "cannot create a pipe: %s", strerror(errno));
    }
    (void)fcntl(ends[0], F_SETPIPE_SZ, GROWING_CHUNK);
    rc = virDomainQemuMonitorCommandWithFiles(dom, command, 1, &ends[1], NULL, NULL, &answer, 0);
    (void)close(ends[1]);
    if (rc < 0) {
        (void)close(ends[0]);
        return err_set(e, RC_FAILED, "cannot pass a pipe to QEMU: %s", virt_why());
    }
    return ends[0];
}

int memory_stream_begin(virDomainPtr dom, bool waits_when_paused, struct err *e)
{
    int fd;

    if (check_no_block_job(dom, e) != RC_OK || set_waits_when_paused(dom, waits_when_paused, e) != RC_OK) {
        return e->rc;
    }
    fd = pass_pipe_to_qemu(dom, e);
    if (fd < 0) {
        return fd;
    }
    if (qmp_call_domain(dom, "migrate", qmp_build_object("uri:s", "fd:" FD_NAME), NULL, e) != RC_OK) {
        (void)qmp_call_domain(dom, "closefd", qmp_build_object("fdname:s", FD_NAME), NULL, NULL);
        (void)close(fd);
        return e->rc;
    }
    return fd;
}

int memory_stream_get_status(virDomainPtr dom, char status[MEMORY_STREAM_STATUS_SIZE], struct err *e)
{
    AUTO_JSON struct json_object *answer = NULL;
    int rc = qmp_call_domain(dom, "query-migrate", NULL, &answer, e);

    (void)snprintf(status, MEMORY_STREAM_STATUS_SIZE, "%s", qmp_get_member_text(answer, "status"));
    return rc;
}

bool memory_stream_has_ended(const char *status)
{
    return *status == '\0' || strcmp(status, "completed") == 0 || strcmp(status, "failed") == 0 ||
           strcmp(status, "cancelled") == 0;
}

int memory_stream_check_complete(virDomainPtr dom, struct err *e)
{
    char status[MEMORY_STREAM_STATUS_SIZE];
    int rc = memory_stream_get_status(dom, status, e);

    if (rc != RC_OK || strcmp(status, "completed") == 0) {
        return rc;
    }
    return err_set(e, RC_FAILED, "QEMU did not send all of the memory (migration status '%s')", status);
}

void memory_stream_cancel(virDomainPtr dom)
{
    long until = monotonic_ms() + CANCEL_MS;
    char status[MEMORY_STREAM_STATUS_SIZE];

    while (qmp_call_domain(dom, "migrate_cancel", NULL, NULL, NULL) == RC_OK &&
           memory_stream_get_status(dom, status, NULL) == RC_OK && !memory_stream_has_ended(status) &&
           monotonic_ms() < until) {
        ocf_sleep_ms(POLL_MS);
    }
    (void)set_waits_when_paused(dom, false, NULL);
}

/* Reports QEMU's statistics under the names that libvirt would give them. */
static int get_statistics(virDomainPtr dom, virTypedParameterPtr *params, int *n)
{
    static const struct {
        const char *qemu, *libvirt;
    } names[] = {
        {"total-time", VIR_DOMAIN_JOB_TIME_ELAPSED},
        {"ram.total", VIR_DOMAIN_JOB_MEMORY_TOTAL},
        {"ram.transferred", VIR_DOMAIN_JOB_MEMORY_PROCESSED},
        {"ram.remaining", VIR_DOMAIN_JOB_MEMORY_REMAINING},
        {"ram.duplicate", VIR_DOMAIN_JOB_MEMORY_CONSTANT},
        {"ram.dirty-pages-rate", VIR_DOMAIN_JOB_MEMORY_DIRTY_RATE},
        {"ram.page-size", VIR_DOMAIN_JOB_MEMORY_PAGE_SIZE},
        {"ram.dirty-sync-count", VIR_DOMAIN_JOB_MEMORY_ITERATION},
    };
    AUTO_JSON struct json_object *answer = NULL;
    double mbit_s;
    int max = 0;

    if (qmp_call_domain(dom, "query-migrate", NULL, &answer, NULL) != RC_OK) {
        return -1;
    }
    if (strcmp(qmp_get_member_text(answer, "status"), "active") != 0) {
        return 0; /* the figures may be those of an earlier migration */
    }
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        (void)virTypedParamsAddULLong(params, n, &max, names[i].libvirt,
                                      json_object_get_uint64(qmp_get_member(answer, names[i].qemu)));
    }
    mbit_s = json_object_get_double(qmp_get_member(answer, "ram.mbps"));
    return virTypedParamsAddULLong(params, n, &max, VIR_DOMAIN_JOB_MEMORY_BPS,
                                   mbit_s > 0 ? (unsigned long long)(mbit_s * 1e6 / 8) : 0);
}

const struct job_driver memory_stream_driver = {.get_statistics = get_statistics,
                                                .abort = memory_stream_cancel};
