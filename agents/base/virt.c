#include "base/virt.h"

#include <glib.h>
#include <libvirt/virterror.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/files.h"
#include "base/ocf.h"
#include "base/pause.h"
#include "base/qemu.h"
#include "common/rc.h"
#include "common/libvirt_status.h"

#define STATUS_FILE_MAX (16 << 20)

static const struct {
    const char *word;
    int rc;
} states[] = {
#define X(name, word, rc) [name] = {word, rc},
    VIRT_STATES(X)
#undef X
};

const char *virt_state_word(enum virt_state s)
{
    return states[s].word;
}

int virt_state_rc(enum virt_state s)
{
    return states[s].rc;
}

enum virt_state virt_state_from(const char *word)
{
    for (size_t i = 0; i < sizeof states / sizeof *states; i++) {
        if (strcmp(states[i].word, word) == 0) {
            return (enum virt_state)i;
        }
    }
    return VIRT_UNKNOWN;
}

static void quiet(void *unused, virErrorPtr err)
{
    (void)unused;
    (void)err; /* by default libvirt prints each error on stderr; ours go into the exit reason */
}

int virt_open(const char *uri, bool readonly, virConnectPtr *conn, struct err *e)
{
    virSetErrorFunc(NULL, quiet);
    *conn = readonly ? virConnectOpenReadOnly(uri) : virConnectOpen(uri);
    if (*conn) {
        return RC_OK;
    }
    (void)err_set(e, RC_UNREACHABLE, "cannot connect to libvirt at '%s': %s", uri, virt_why());
    err_hint(e, "check that libvirtd is running: systemctl status libvirtd");
    return RC_UNREACHABLE;
}

static void *run_events(void *unused)
{
    (void)unused;
    while (virEventRunDefaultImpl() == 0) {
    }
    return NULL;
}

int virt_run_events(void)
{
    static bool running;
    pthread_t thread;

    if (!running) {
        if (virEventRegisterDefaultImpl() < 0 || pthread_create(&thread, NULL, run_events, NULL) != 0) {
            return RC_FAILED;
        }
        (void)pthread_detach(thread);
        running = true;
    }
    return RC_OK;
}

const char *virt_why(void)
{
    const char *s = virGetLastErrorMessage();

    return s ? s : "no reason given";
}

int virt_find(virConnectPtr conn, const char *uuid, virDomainPtr *dom)
{
    int active;

    *dom = virDomainLookupByUUIDString(conn, uuid);
    if (!*dom) {
        return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN ? 0 : RC_FAILED;
    }
    active = virDomainIsActive(*dom);
    if (active != 1) {
        bool gone = active == 0 || virGetLastErrorCode() == VIR_ERR_NO_DOMAIN;

        (void)virDomainFree(*dom);
        *dom = NULL;
        return gone ? 0 : RC_FAILED;
    }
    return 1;
}

virDomainPtr virt_beside(virDomainPtr dom)
{
    AUTO_FREE char *uri = virConnectGetURI(virDomainGetConnect(dom));
    char uuid[VIR_UUID_STRING_BUFLEN];
    virConnectPtr conn = NULL;
    virDomainPtr beside = NULL;

    if (uri != NULL && virDomainGetUUIDString(dom, uuid) == 0 &&
        virt_open(uri, false, &conn, NULL) == RC_OK) {
        beside = virDomainLookupByUUIDString(conn, uuid);
        if (beside == NULL) {
            (void)virConnectClose(conn);
        }
    }
    return beside != NULL ? beside : dom;
}

/*
 * Both ends of a live migration are "paused, migrating": the target all along, the source in its last
 * moments, or when its libvirtd restarted in them. The target's libvirt refuses to show its job; that is how
 * it is told from the source.
 */
static bool is_incoming(virDomainPtr dom)
{
    int operation = virt_job_operation(dom);

    return operation == VIR_DOMAIN_JOB_OPERATION_MIGRATION_IN ||
           operation == VIR_DOMAIN_JOB_OPERATION_UNKNOWN;
}

static enum virt_state paused(virDomainPtr dom, int reason)
{
    if (reason == VIR_DOMAIN_PAUSED_MIGRATION && is_incoming(dom)) {
        return VIRT_INCOMING;
    }
    return pause_reason_find(reason)->state;
}

static bool is_failed_guest_being_dumped(virDomainPtr dom, int state, int reason)
{
    CLEANUP(buf_fini) struct buf status = BUF_INIT;

    return (state == VIR_DOMAIN_CRASHED ||
            (state == VIR_DOMAIN_PAUSED && reason == VIR_DOMAIN_PAUSED_WATCHDOG)) &&
           libvirt_status_has_job(virt_read_status_file(virDomainGetName(dom), &status), "dump");
}

enum virt_state virt_state_of(virDomainPtr dom, int state, int reason)
{
    /* The cluster would restart a paused or crashed guest, and so cut the dump short. */
    if (is_failed_guest_being_dumped(dom, state, reason)) {
        return VIRT_RUNNING;
    }
    switch (state) {
    case VIR_DOMAIN_RUNNING:
        return reason == VIR_DOMAIN_RUNNING_POSTCOPY_FAILED ? VIRT_CRASHED /* it lacks a part of its memory */
                                                            : VIRT_RUNNING;
    case VIR_DOMAIN_BLOCKED:
    case VIR_DOMAIN_PMSUSPENDED:
        return VIRT_RUNNING;
    case VIR_DOMAIN_PAUSED:
        return paused(dom, reason);
    case VIR_DOMAIN_SHUTDOWN:
        return VIRT_STOPPING;
    case VIR_DOMAIN_CRASHED:
        return VIRT_CRASHED;
    case VIR_DOMAIN_SHUTOFF:
        return VIRT_ABSENT;
    default:
        return VIRT_UNKNOWN;
    }
}

#define MARK_URI "https://clusterd.invalid/xml/mark/1" /* a name, not an address */

#define HALT_URI "https://clusterd.invalid/xml/halted/1"

bool virt_note_halt(virDomainPtr dom, bool halted)
{
    return virDomainSetMetadata(dom, VIR_DOMAIN_METADATA_ELEMENT, halted ? "<halted/>" : NULL,
                                halted ? "clusterd-halt" : NULL, HALT_URI, VIR_DOMAIN_AFFECT_LIVE) == 0;
}

static bool has_note(virDomainPtr dom, const char *uri)
{
    AUTO_FREE char *note =
        virDomainGetMetadata(dom, VIR_DOMAIN_METADATA_ELEMENT, uri, VIR_DOMAIN_AFFECT_LIVE);

    return note != NULL;
}

bool virt_is_halted(virDomainPtr dom)
{
    return virt_state(dom) == VIRT_PAUSED && has_note(dom, HALT_URI);
}

void virt_mark(virDomainPtr dom)
{
    if (virDomainSetMetadata(dom, VIR_DOMAIN_METADATA_ELEMENT, "<mark/>", "clusterd", MARK_URI,
                             VIR_DOMAIN_AFFECT_LIVE) < 0) {
        ocf_say("note: cannot mark the VM as managed by clusterd in its libvirt metadata: %s", virt_why());
    }
}

bool virt_is_marked(virDomainPtr dom)
{
    return has_note(dom, MARK_URI);
}

bool virt_is_by_hand(int state, int reason)
{
    return state == VIR_DOMAIN_PAUSED && reason == VIR_DOMAIN_PAUSED_USER;
}

bool virt_has_io_error(virDomainPtr dom)
{
    int state, reason;

    return virDomainGetState(dom, &state, &reason, 0) == 0 && state == VIR_DOMAIN_PAUSED &&
           reason == VIR_DOMAIN_PAUSED_IOERROR;
}

bool virt_is_sleeping(virDomainPtr dom)
{
    int state;

    return virDomainGetState(dom, &state, NULL, 0) == 0 && state == VIR_DOMAIN_PMSUSPENDED;
}

bool virt_is_held(virDomainPtr dom)
{
    int state, reason;

    return virDomainGetState(dom, &state, &reason, 0) == 0 && state == VIR_DOMAIN_PAUSED &&
           pause_reason_find(reason)->held;
}

bool virt_never_switched(const char *why)
{
    /*
     * The source's libvirt gives a migration up when a disk's error pauses the VM
     * (VIR_MIGRATE_ABORT_ON_ERROR); the target's would say "migration in". Its reason is replaced by that of
     * the target's QEMU where that has ended first, for want of the rest. A text that is translated proves
     * nothing.
     */
    return (strstr(why, "migration out") != NULL && g_str_has_suffix(why, "failed due to I/O error")) ||
           strstr(why, QEMU_LOAD_FAILED) != NULL;
}

bool virt_may_have_moved(virDomainPtr dom)
{
    int state, reason;

    return virDomainGetState(dom, &state, &reason, 0) < 0 ||
           (state == VIR_DOMAIN_PAUSED && pause_reason_find(reason)->may_have_moved);
}

enum virt_state virt_state(virDomainPtr dom)
{
    int state, reason;

    if (virDomainGetState(dom, &state, &reason, 0) < 0) {
        return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN ? VIRT_ABSENT : VIRT_UNKNOWN;
    }
    return virt_state_of(dom, state, reason);
}

/* ---- jobs ---- */

int virt_job_operation(virDomainPtr dom)
{
    virTypedParameterPtr params = NULL;
    int n = 0, type = VIR_DOMAIN_JOB_NONE, operation = VIR_DOMAIN_JOB_OPERATION_UNKNOWN;

    if (virDomainGetJobStats(dom, &type, &params, &n, 0) < 0) {
        return VIR_DOMAIN_JOB_OPERATION_UNKNOWN;
    }
    (void)virTypedParamsGetInt(params, n, VIR_DOMAIN_JOB_OPERATION, &operation);
    virTypedParamsFree(params, n);
    return type == VIR_DOMAIN_JOB_NONE ? VIRT_NO_JOB : operation;
}

bool virt_abort_job(virDomainPtr dom, int operation)
{
    return virt_job_operation(dom) == operation && virDomainAbortJob(dom) == 0;
}

int virt_check_no_job(virDomainPtr dom, struct err *e)
{
    static const char *const names[] = {
        [VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT] = "migration",
        [VIR_DOMAIN_JOB_OPERATION_SAVE] = "save",
        [VIR_DOMAIN_JOB_OPERATION_SNAPSHOT] = "snapshot",
        [VIR_DOMAIN_JOB_OPERATION_DUMP] = "memory dump",
        [VIR_DOMAIN_JOB_OPERATION_BACKUP] = "backup",
    };
    int operation = virt_job_operation(dom);
    bool has_name = operation > 0 && (size_t)operation < sizeof names / sizeof *names;

    if (operation == VIRT_NO_JOB || operation == VIR_DOMAIN_JOB_OPERATION_UNKNOWN) {
        return RC_OK;
    }
    return err_set(e, RC_BUSY,
                   "libvirt is running another program's %s on it; try again when that has ended "
                   "(virsh domjobinfo %s)",
                   has_name && names[operation] != NULL ? names[operation] : "job", virDomainGetName(dom));
}

/* ---- the guest agent ---- */

/* Codes of libvirt 11.2. The daemon may be newer than the headers of this build. */
#define ERR_AGENT_COMMAND_TIMEOUT 112
#define ERR_AGENT_COMMAND_FAILED  113

/* "cannot acquire state change lock (held by agent=...)": an earlier request has waited for 30 s or more. */
static bool is_queued(const virError *error)
{
    return error->message != NULL && strstr(error->message, "agent=") != NULL;
}

enum guest_agent_failure guest_agent_failure(const virError *error)
{
    switch (error != NULL ? error->code : VIR_ERR_OK) {
    case ERR_AGENT_COMMAND_FAILED:
        return GUEST_AGENT_REFUSED;
    case VIR_ERR_INTERNAL_ERROR:
        return error->domain == VIR_FROM_QEMU ? GUEST_AGENT_REFUSED : GUEST_AGENT_NOT_KNOWN;
    case ERR_AGENT_COMMAND_TIMEOUT:
    case VIR_ERR_AGENT_UNRESPONSIVE:
    case VIR_ERR_AGENT_UNSYNCED:
        return GUEST_AGENT_NO_REPLY;
    case VIR_ERR_OPERATION_TIMEOUT:
        return is_queued(error) ? GUEST_AGENT_NO_REPLY : GUEST_AGENT_NOT_KNOWN;
    default:
        return GUEST_AGENT_NOT_KNOWN;
    }
}

uint64_t virt_memory_stat(virDomainPtr dom, int tag)
{
    virDomainMemoryStatStruct stats[VIR_DOMAIN_MEMORY_STAT_NR];
    int n = virDomainMemoryStats(dom, stats, VIR_DOMAIN_MEMORY_STAT_NR, 0);

    for (int i = 0; i < n; i++) {
        if (stats[i].tag == tag) {
            return stats[i].val;
        }
    }
    return 0;
}

const char *virt_read_status_file(const char *name, struct buf *out)
{
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/%s.xml", ocf_get("libvirt_run_dir"), name);
    if (files_read(path, STATUS_FILE_MAX, out, NULL) != RC_OK || out->len == 0) {
        return "";
    }
    return (const char *)out->data;
}
