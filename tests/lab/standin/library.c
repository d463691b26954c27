/*
 * lab-libvirt: replaces libvirt.so and libvirt-qemu.so on a stand-in host. It passes each call to
 * lab-libvirtd on a connection of its own, so threads and forked children share nothing. A program that calls
 * a function that is missing here exits with "undefined symbol".
 */
#include <errno.h>
#include <libvirt/libvirt-qemu.h>
#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "wire.h"

/* libvirt's API has parameters that a stand-in does not need. */
#pragma GCC diagnostic ignored "-Wunused-parameter"

struct _virConnect { /* NOLINT(bugprone-reserved-identifier): libvirt's name */
    atomic_int references;
    char uri[512];
};

struct _virDomain { /* NOLINT(bugprone-reserved-identifier): libvirt's name */
    virConnectPtr conn;
    unsigned id;
    char uuid[VIR_UUID_STRING_BUFLEN], name[256];
};

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

struct digits {
    char text[24];
};

static struct digits digits(unsigned long long number)
{
    struct digits d;

    (void)snprintf(d.text, sizeof d.text, "%llu", number);
    return d;
}

static void *allocate(size_t count, size_t size)
{
    void *memory = calloc(count, size);

    if (memory == NULL) {
        abort();
    }
    return memory;
}

/* ---- errors ---- */

static thread_local virError last_error;
static thread_local char last_message[1024];

static int fail(int code, const char *message)
{
    (void)snprintf(last_message, sizeof last_message, "%s", message);
    last_error = (virError){.code = code, .domain = VIR_FROM_QEMU, .message = last_message};
    return -1;
}

static int unsupported(void)
{
    return fail(VIR_ERR_NO_SUPPORT, "this function is not supported by the lab's stand-in for libvirt");
}

void virSetErrorFunc(void *data, virErrorFunc handler)
{
}

virErrorPtr virGetLastError(void)
{
    return last_error.code != VIR_ERR_OK ? &last_error : NULL;
}

int virGetLastErrorCode(void)
{
    return last_error.code;
}

const char *virGetLastErrorMessage(void)
{
    return last_error.code != VIR_ERR_OK ? last_message : "no error";
}

/* ---- calls ---- */

static int call(virConnectPtr conn, const char *const *words, struct message *reply)
{
    AUTO_MESSAGE struct message request = {0};
    int fd = wire_connect(conn->uri), code;
    char text[700];
    bool answered;

    if (fd < 0) {
        (void)snprintf(text, sizeof text, "Failed to connect socket to '%s': %s", conn->uri, strerror(errno));
        return fail(VIR_ERR_SYSTEM_ERROR, text);
    }
    for (; *words != NULL; words++) {
        message_add(&request, *words);
    }
    answered = wire_send(fd, &request) && wire_receive(fd, reply);
    (void)close(fd);
    if (!answered) {
        return fail(VIR_ERR_SYSTEM_ERROR, "End of file while reading data: Input/output error");
    }
    code = (int)message_next_number(reply);
    last_error.code = VIR_ERR_OK;
    return code == VIR_ERR_OK ? 0 : fail(code, message_next(reply));
}

static int call_only(virConnectPtr conn, const char *const *words)
{
    AUTO_MESSAGE struct message reply = {0};

    return call(conn, words, &reply);
}

static char *call_for_text(virConnectPtr conn, const char *const *words)
{
    AUTO_MESSAGE struct message reply = {0};

    return call(conn, words, &reply) == 0 ? strdup(message_next(&reply)) : NULL;
}

/* ---- typed parameters ---- */

static virTypedParameterPtr append(virTypedParameterPtr *params, int *n, const char *name, int type)
{
    virTypedParameterPtr all = reallocarray(*params, (size_t)*n + 1, sizeof *all);

    if (all == NULL) {
        abort();
    }
    *params = all;
    all[*n] = (virTypedParameter){.type = type};
    (void)snprintf(all[*n].field, sizeof all->field, "%s", name);
    return &all[(*n)++];
}

static virTypedParameterPtr find(virTypedParameterPtr params, int n, const char *name)
{
    for (int i = 0; i < n; i++) {
        if (strcmp(params[i].field, name) == 0) {
            return &params[i];
        }
    }
    return NULL;
}

int virTypedParamsAddInt(virTypedParameterPtr *params, int *nparams, int *maxparams, const char *name,
                         int value)
{
    append(params, nparams, name, VIR_TYPED_PARAM_INT)->value.i = value;
    return 0;
}

int virTypedParamsAddULLong(virTypedParameterPtr *params, int *nparams, int *maxparams, const char *name,
                            unsigned long long value)
{
    append(params, nparams, name, VIR_TYPED_PARAM_ULLONG)->value.ul = value;
    return 0;
}

int virTypedParamsAddString(virTypedParameterPtr *params, int *nparams, int *maxparams, const char *name,
                            const char *value)
{
    append(params, nparams, name, VIR_TYPED_PARAM_STRING)->value.s = strdup(value);
    return 0;
}

int virTypedParamsGetInt(virTypedParameterPtr params, int nparams, const char *name, int *value)
{
    virTypedParameterPtr p = find(params, nparams, name);

    if (p != NULL) {
        *value = p->value.i;
    }
    return p != NULL;
}

int virTypedParamsGetULLong(virTypedParameterPtr params, int nparams, const char *name,
                            unsigned long long *value)
{
    virTypedParameterPtr p = find(params, nparams, name);

    if (p != NULL) {
        *value = p->value.ul;
    }
    return p != NULL;
}

void virTypedParamsFree(virTypedParameterPtr params, int nparams)
{
    for (int i = 0; i < nparams; i++) {
        if (params[i].type == VIR_TYPED_PARAM_STRING) {
            free(params[i].value.s);
        }
    }
    free(params);
}

/* ---- the host ---- */

virConnectPtr virConnectOpen(const char *name)
{
    virConnectPtr conn = allocate(1, sizeof *conn);

    conn->references = 1;
    (void)snprintf(conn->uri, sizeof conn->uri, "%s", name != NULL ? name : "qemu:///system");
    if (call_only(conn, WORDS("version")) < 0) {
        free(conn);
        return NULL;
    }
    return conn;
}

virConnectPtr virConnectOpenReadOnly(const char *name)
{
    return virConnectOpen(name);
}

int virConnectClose(virConnectPtr conn)
{
    if (conn != NULL && --conn->references == 0) {
        free(conn);
    }
    return 0;
}

char *virConnectGetURI(virConnectPtr conn)
{
    return strdup(conn->uri);
}

int virConnectGetLibVersion(virConnectPtr conn, unsigned long *libVer)
{
    AUTO_MESSAGE struct message reply = {0};
    int rc = call(conn, WORDS("version"), &reply);

    *libVer = rc == 0 ? message_next_number(&reply) : 0;
    return rc;
}

/* Every definition is valid. */
char *virConnectDomainXMLToNative(virConnectPtr conn, const char *nativeFormat, const char *domainXml,
                                  unsigned int flags)
{
    return strdup("lab-qemu");
}

char *virConnectGetCapabilities(virConnectPtr conn)
{
    return call_for_text(conn, WORDS("recorded", "capabilities.xml"));
}

char *virConnectGetDomainCapabilities(virConnectPtr conn, const char *emulatorbin, const char *arch,
                                      const char *machine, const char *virttype, unsigned int flags)
{
    return call_for_text(conn, WORDS("recorded", "domain-capabilities.xml"));
}

char *virConnectBaselineHypervisorCPU(virConnectPtr conn, const char *emulator, const char *arch,
                                      const char *machine, const char *virttype, const char **xmlCPUs,
                                      unsigned int ncpus, unsigned int flags)
{
    return call_for_text(conn, WORDS("cpu-features", xmlCPUs[0]));
}

int virConnectListAllNetworks(virConnectPtr conn, virNetworkPtr **nets, unsigned int flags)
{
    if (nets != NULL) {
        *nets = NULL;
    }
    return 0;
}

virNetworkPtr virNetworkLookupByName(virConnectPtr conn, const char *name)
{
    (void)fail(VIR_ERR_NO_NETWORK, "Network not found");
    return NULL;
}

/* ---- finding domains ---- */

static virDomainPtr next_domain(virConnectPtr conn, struct message *reply)
{
    virDomainPtr dom = allocate(1, sizeof *dom);

    conn->references++;
    dom->conn = conn;
    (void)snprintf(dom->uuid, sizeof dom->uuid, "%s", message_next(reply));
    (void)snprintf(dom->name, sizeof dom->name, "%s", message_next(reply));
    dom->id = (unsigned)message_next_number(reply);
    return dom;
}

static virDomainPtr call_for_domain(virConnectPtr conn, const char *const *words)
{
    AUTO_MESSAGE struct message reply = {0};

    return call(conn, words, &reply) == 0 ? next_domain(conn, &reply) : NULL;
}

virDomainPtr virDomainLookupByUUIDString(virConnectPtr conn, const char *uuid)
{
    return call_for_domain(conn, WORDS("lookup", uuid));
}

int virDomainFree(virDomainPtr domain)
{
    if (domain != NULL) {
        (void)virConnectClose(domain->conn);
        free(domain);
    }
    return 0;
}

int virConnectGetAllDomainStats(virConnectPtr conn, unsigned int stats, virDomainStatsRecordPtr **retStats,
                                unsigned int flags)
{
    AUTO_MESSAGE struct message reply = {0};
    int n;

    if (call(conn, WORDS("list"), &reply) < 0) {
        return -1;
    }
    n = (int)message_next_number(&reply);
    *retStats = allocate((size_t)n + 1, sizeof(virDomainStatsRecordPtr));
    for (int i = 0; i < n; i++) {
        virDomainStatsRecordPtr r = (*retStats)[i] = allocate(1, sizeof *r);

        r->dom = next_domain(conn, &reply);
        (void)virTypedParamsAddInt(&r->params, &r->nparams, NULL, "state.state",
                                   (int)message_next_number(&reply));
        (void)virTypedParamsAddInt(&r->params, &r->nparams, NULL, "state.reason",
                                   (int)message_next_number(&reply));
    }
    return n;
}

void virDomainStatsRecordListFree(virDomainStatsRecordPtr *stats)
{
    for (size_t i = 0; stats != NULL && stats[i] != NULL; i++) {
        (void)virDomainFree(stats[i]->dom);
        virTypedParamsFree(stats[i]->params, stats[i]->nparams);
        free(stats[i]);
    }
    free(stats);
}

/* Every domain is active and transient. */
int virConnectListAllDomains(virConnectPtr conn, virDomainPtr **domains, unsigned int flags)
{
    const unsigned others = VIR_CONNECT_LIST_DOMAINS_PERSISTENT | VIR_CONNECT_LIST_DOMAINS_AUTOSTART;
    virDomainStatsRecordPtr *records = NULL;
    int n = (flags & others) != 0 || flags == VIR_CONNECT_LIST_DOMAINS_INACTIVE
                ? 0
                : virConnectGetAllDomainStats(conn, 0, &records, 0);

    if (n >= 0 && domains != NULL) {
        *domains = allocate((size_t)n + 1, sizeof(virDomainPtr));
        for (int i = 0; i < n; i++) {
            (*domains)[i] = records[i]->dom;
            records[i]->dom = NULL;
        }
    }
    virDomainStatsRecordListFree(records);
    return n;
}

/* ---- a domain's properties ---- */

const char *virDomainGetName(virDomainPtr domain)
{
    return domain->name;
}

unsigned int virDomainGetID(virDomainPtr domain)
{
    return domain->id;
}

virConnectPtr virDomainGetConnect(virDomainPtr domain)
{
    return domain->conn;
}

int virDomainGetUUIDString(virDomainPtr domain, char *buf)
{
    memcpy(buf, domain->uuid, sizeof domain->uuid);
    return 0;
}

/* Returns 0 if the domain still exists. That is also the answer to each question about what it never has. */
static int check(virDomainPtr dom)
{
    return call_only(dom->conn, WORDS("lookup", dom->uuid));
}

int virDomainIsActive(virDomainPtr dom)
{
    return check(dom) == 0 ? 1 : -1;
}

int virDomainIsPersistent(virDomainPtr dom)
{
    return check(dom);
}

int virDomainGetAutostart(virDomainPtr domain, int *autostart)
{
    *autostart = 0;
    return check(domain);
}

int virDomainHasManagedSaveImage(virDomainPtr dom, unsigned int flags)
{
    return check(dom);
}

int virDomainListAllSnapshots(virDomainPtr domain, virDomainSnapshotPtr **snaps, unsigned int flags)
{
    return check(domain);
}

int virDomainListAllCheckpoints(virDomainPtr domain, virDomainCheckpointPtr **checkpoints, unsigned int flags)
{
    return check(domain);
}

int virDomainGetState(virDomainPtr domain, int *state, int *reason, unsigned int flags)
{
    AUTO_MESSAGE struct message reply = {0};

    if (call(domain->conn, WORDS("state", domain->uuid), &reply) < 0) {
        return -1;
    }
    *state = (int)message_next_number(&reply);
    if (reason != NULL) {
        *reason = (int)message_next_number(&reply);
    }
    return 0;
}

char *virDomainGetXMLDesc(virDomainPtr domain, unsigned int flags)
{
    return call_for_text(domain->conn, WORDS("xml", domain->uuid));
}

char *virDomainGetMetadata(virDomainPtr domain, int type, const char *uri, unsigned int flags)
{
    return call_for_text(domain->conn, WORDS("get-metadata", domain->uuid, uri));
}

int virDomainSetMetadata(virDomainPtr domain, int type, const char *metadata, const char *key,
                         const char *uri, unsigned int flags)
{
    return call_only(domain->conn, WORDS("set-metadata", domain->uuid, uri, metadata, key));
}

unsigned long virDomainGetMaxMemory(virDomainPtr domain)
{
    AUTO_MESSAGE struct message reply = {0};

    return call(domain->conn, WORDS("memory", domain->uuid), &reply) == 0 ? message_next_number(&reply) : 0;
}

/* The guest uses all of its memory. */
int virDomainMemoryStats(virDomainPtr dom, virDomainMemoryStatPtr stats, unsigned int nr_stats,
                         unsigned int flags)
{
    unsigned long kib = virDomainGetMaxMemory(dom);

    if (kib == 0 || nr_stats < 2) {
        return -1;
    }
    stats[0] = (virDomainMemoryStatStruct){VIR_DOMAIN_MEMORY_STAT_ACTUAL_BALLOON, kib};
    stats[1] = (virDomainMemoryStatStruct){VIR_DOMAIN_MEMORY_STAT_RSS, kib};
    return 2;
}

/* The guest does no I/O. */
int virDomainBlockStats(virDomainPtr dom, const char *disk, virDomainBlockStatsPtr stats, size_t size)
{
    *stats = (virDomainBlockStatsStruct){0};
    return 0;
}

/* ---- a domain's life ---- */

virDomainPtr virDomainCreateXML(virConnectPtr conn, const char *xmlDesc, unsigned int flags)
{
    return call_for_domain(conn, WORDS("create", xmlDesc));
}

int virDomainDestroy(virDomainPtr domain)
{
    return call_only(domain->conn, WORDS("destroy", domain->uuid));
}

int virDomainShutdownFlags(virDomainPtr domain, unsigned int flags)
{
    return call_only(domain->conn, WORDS("shutdown", domain->uuid));
}

int virDomainSuspend(virDomainPtr domain)
{
    return call_only(domain->conn, WORDS("suspend", domain->uuid));
}

int virDomainResume(virDomainPtr domain)
{
    return call_only(domain->conn, WORDS("resume", domain->uuid));
}

int virDomainReset(virDomainPtr domain, unsigned int flags)
{
    return check(domain);
}

/* The agent takes the addresses of these three, so it cannot be loaded without them. */
int virDomainAttachDeviceFlags(virDomainPtr domain, const char *xml, unsigned int flags)
{
    return unsupported();
}

int virDomainDetachDeviceFlags(virDomainPtr domain, const char *xml, unsigned int flags)
{
    return unsupported();
}

int virDomainUpdateDeviceFlags(virDomainPtr domain, const char *xml, unsigned int flags)
{
    return unsupported();
}

int virDomainSaveFlags(virDomainPtr domain, const char *to, const char *dxml, unsigned int flags)
{
    return unsupported();
}

int virDomainGetControlInfo(virDomainPtr domain, virDomainControlInfoPtr info, unsigned int flags)
{
    return unsupported();
}

int virDomainQemuMonitorCommand(virDomainPtr domain, const char *cmd, char **result, unsigned int flags)
{
    return unsupported();
}

char *virDomainQemuAgentCommand(virDomainPtr domain, const char *cmd, int timeout, unsigned int flags)
{
    (void)fail(VIR_ERR_ARGUMENT_UNSUPPORTED, "argument unsupported: QEMU guest agent is not configured");
    return NULL;
}

/* ---- live migration ---- */

/* The agents ask for this event only about a migration that they make themselves. */
static virConnectDomainEventJobCompletedCallback on_completed;
static void *on_completed_data;

int virEventRegisterDefaultImpl(void)
{
    return 0;
}

int virEventRunDefaultImpl(void)
{
    (void)pause();
    return 0;
}

int virConnectDomainEventRegisterAny(virConnectPtr conn, virDomainPtr dom, int eventID,
                                     virConnectDomainEventGenericCallback cb, void *opaque,
                                     virFreeCallback freecb)
{
    if (eventID != VIR_DOMAIN_EVENT_ID_JOB_COMPLETED) {
        return unsupported();
    }
    on_completed = (virConnectDomainEventJobCompletedCallback)(void (*)(void))cb;
    on_completed_data = opaque;
    return 0;
}

static void read_statistics(struct message *reply, virTypedParameterPtr *params, int *n)
{
    *params = NULL;
    *n = 0;
    while (message_has_more(reply)) {
        const char *name = message_next(reply);
        unsigned long long value = message_next_number(reply);

        (void)(strcmp(name, VIR_DOMAIN_JOB_OPERATION) == 0
                   ? virTypedParamsAddInt(params, n, NULL, name, (int)value)
                   : virTypedParamsAddULLong(params, n, NULL, name, value));
    }
}

int virDomainGetJobStats(virDomainPtr domain, int *type, virTypedParameterPtr *params, int *nparams,
                         unsigned int flags)
{
    AUTO_MESSAGE struct message reply = {0};

    if (call(domain->conn, WORDS("job", domain->uuid, digits(flags).text), &reply) < 0) {
        return -1;
    }
    *type = (int)message_next_number(&reply);
    read_statistics(&reply, params, nparams);
    return 0;
}

int virDomainGetJobInfo(virDomainPtr dom, virDomainJobInfoPtr info)
{
    virTypedParameterPtr params = NULL;
    int n = 0, rc;

    *info = (virDomainJobInfo){0};
    rc = virDomainGetJobStats(dom, &info->type, &params, &n, 0);
    (void)virTypedParamsGetULLong(params, n, VIR_DOMAIN_JOB_MEMORY_PROCESSED, &info->memProcessed);
    virTypedParamsFree(params, n);
    return rc;
}

int virDomainAbortJob(virDomainPtr dom)
{
    return call_only(dom->conn, WORDS("abort", dom->uuid));
}

int virDomainMigrateSetMaxDowntime(virDomainPtr domain, unsigned long long downtime, unsigned int flags)
{
    return call_only(domain->conn, WORDS("max-downtime", domain->uuid, digits(downtime).text));
}

int virDomainMigrateSetMaxSpeed(virDomainPtr domain, unsigned long bandwidth, unsigned int flags)
{
    return call_only(domain->conn, WORDS("max-speed", domain->uuid, digits(bandwidth).text));
}

int virDomainMigrateStartPostCopy(virDomainPtr domain, unsigned int flags)
{
    return unsupported();
}

int virDomainMigrateToURI3(virDomainPtr domain, const char *dconnuri, virTypedParameterPtr params,
                           unsigned int nparams, unsigned int flags)
{
    AUTO_MESSAGE struct message reply = {0};
    virTypedParameterPtr statistics;
    int n;

    if (find(params, (int)nparams, VIR_MIGRATE_PARAM_DEST_XML) != NULL) {
        return unsupported();
    }
    if (call(domain->conn, WORDS("migrate", domain->uuid, dconnuri, digits(flags).text), &reply) < 0) {
        return -1;
    }
    read_statistics(&reply, &statistics, &n);
    if (on_completed != NULL) {
        on_completed(domain->conn, domain, statistics, n, on_completed_data);
    }
    virTypedParamsFree(statistics, n);
    return 0;
}
