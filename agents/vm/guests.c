/*
 * guests.c - pings the guest agents of VMs. If an agent does not respond, also reports the guest's other
 * activity. A hung guest takes five seconds to time out, so several guests are pinged in parallel.
 */
#include <inttypes.h>
#include <libvirt/libvirt-qemu.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/hash.h"
#include "vm/action.h"
#include "vm/clock.h"

#define PING_THREADS 5
#define ANSWER_S     5

struct ping_queue {
    const char *at; /* the unprocessed part of the UUID list */
    pthread_mutex_t mutex;
};

/* Counts the guest's disk requests and sent packets. Received packets do not count, because they show no
 * activity of the guest. */
static void count_guest_io(virDomainPtr dom, uint64_t *disk_requests, uint64_t *sent_packets)
{
    virDomainPtr doms[] = {dom, NULL};
    virDomainStatsRecordPtr *recs = NULL;
    int n = virDomainListGetStats(doms, VIR_DOMAIN_STATS_BLOCK | VIR_DOMAIN_STATS_INTERFACE, &recs, 0);

    for (int i = 0; n > 0 && i < recs[0]->nparams; i++) {
        const virTypedParameter *p = &recs[0]->params[i];
        const char *dot = strrchr(p->field, '.');
        bool disk = strncmp(p->field, "block.", 6) == 0 && dot != NULL && strcmp(dot, ".reqs") == 0;
        bool net = strncmp(p->field, "net.", 4) == 0 && strstr(p->field, ".tx.pkts") != NULL;

        if (p->type == VIR_TYPED_PARAM_ULLONG) {
            *disk_requests += disk ? p->value.ul : 0;
            *sent_packets += net ? p->value.ul : 0;
        }
    }
    if (n > 0) {
        virDomainStatsRecordListFree(recs);
    }
}

static int hash_stream_chunk(virStreamPtr stream, const char *data, size_t len, void *hash)
{
    struct hash *h = hash;

    (void)stream;
    *h = hash_bytes(*h, data, len);
    return (int)len;
}

/* Returns a checksum of a screenshot, or 0 if the VM has no display. */
static uint64_t screen_checksum(virConnectPtr conn, virDomainPtr dom)
{
    virStreamPtr stream = virStreamNew(conn, 0);
    struct hash h = {0, 0};
    char *type = stream != NULL ? virDomainScreenshot(dom, stream, 0, 0) : NULL;

    if (type != NULL && virStreamRecvAll(stream, hash_stream_chunk, &h) == 0) {
        (void)virStreamFinish(stream);
    }
    free(type);
    if (stream != NULL) {
        (void)virStreamFree(stream);
    }
    return h.lo;
}

/* Pings the guest agent. Returns "answers" if it replies, even with an error; "silent" if the guest has
 * the channel open but does not reply; "closed" if the channel is not open; or NULL if unknown. */
static const char *ping_guest_agent(virDomainPtr dom)
{
    /* Send a raw agent command, which takes a timeout. libvirt's dedicated calls, such as
     * virDomainGetTime(), wait forever for a hung agent that has answered before. */
    AUTO_FREE char *reply = virDomainQemuAgentCommand(dom, "{\"execute\":\"guest-ping\"}", ANSWER_S, 0);
    AUTO_FREE char *xml = NULL;

    if (reply != NULL) {
        return "answers";
    }
    switch (guest_agent_failure(virGetLastError())) {
    case GUEST_AGENT_REFUSED:
        return "answers";
    case GUEST_AGENT_NO_REPLY:
        xml = virDomainGetXMLDesc(dom, 0);
        return xml == NULL ? NULL : strstr(xml, GUEST_AGENT_CONNECTED) != NULL ? "silent" : "closed";
    case GUEST_AGENT_NOT_KNOWN:
        break;
    }
    return NULL;
}

static void ping_guest_and_print_status(struct ping_queue *a, virConnectPtr conn, const char *uuid)
{
    AUTO_DOMAIN virDomainPtr dom = virDomainLookupByUUIDString(conn, uuid);
    const char *word = dom != NULL && virt_state(dom) == VIRT_RUNNING ? ping_guest_agent(dom) : NULL;
    bool silent = word != NULL && strcmp(word, "silent") == 0;
    uint64_t disks = 0, sent = 0, picture = silent ? screen_checksum(conn, dom) : 0;

    if (word != NULL && strcmp(word, "answers") != 0) {
        count_guest_io(dom, &disks, &sent);
    }
    if (word != NULL) {
        (void)pthread_mutex_lock(&a->mutex);
        printf("guest %s %s %" PRIu64 " %" PRIu64 " %" PRIu64 "\n", uuid, word, disks, sent, picture);
        (void)fflush(stdout); /* so that finished results survive a timeout of the action */
        (void)pthread_mutex_unlock(&a->mutex);
    }
    if (word != NULL && strcmp(word, "answers") == 0) { /* most pauses come without notice */
        clock_note_offset(dom);
    }
}

/* Pings guests until the list is empty. Each thread has its own libvirt connection, because calls on a
 * shared one can hang (see virt_beside()). Returns false if libvirtd is unreachable. */
static bool ping_queued_guests(struct ping_queue *a)
{
    AUTO_CONNECTION virConnectPtr conn = NULL;
    char word[QEMU_UUID_SIZE], uuid[QEMU_UUID_SIZE];
    int n = 0;

    if (virt_open(ocf_get("hypervisor"), false, &conn, NULL) != RC_OK) {
        return false;
    }
    for (bool more = true; more;) {
        (void)pthread_mutex_lock(&a->mutex);
        more = sscanf(a->at, " %36s%n", word, &n) == 1;
        a->at += more ? n : 0;
        (void)pthread_mutex_unlock(&a->mutex);
        if (more && qemu_uuid(word, uuid)) {
            ping_guest_and_print_status(a, conn, uuid);
        }
    }
    return true;
}

static void *run_ping_thread(void *queue)
{
    (void)ping_queued_guests(queue);
    return NULL;
}

/* Runs in a child process, and prints "guest UUID answers|silent|closed DISKS SENT PICTURE" for each
 * guest. For a silent guest, the last three are its disk requests, its sent packets and a checksum of its
 * screen; otherwise they are 0. */
static int ping_all_guests(void)
{
    struct ping_queue a = {.at = ocf_get("guests"), .mutex = PTHREAD_MUTEX_INITIALIZER};
    pthread_t thread[PING_THREADS];
    size_t guests = strlen(a.at) / QEMU_UUID_SIZE;
    unsigned n = 0;
    bool reached;

    while (n < PING_THREADS - 1 && n + 1 < guests &&
           pthread_create(&thread[n], NULL, run_ping_thread, &a) == 0) {
        n++;
    }
    reached = ping_queued_guests(&a);
    while (n > 0) {
        (void)pthread_join(thread[--n], NULL);
    }
    return reached ? OCF_SUCCESS : OCF_ERR_GENERIC;
}

static int run_ping_guests_action(struct action *a)
{
    int rc = bounded_print(ping_all_guests);

    (void)a;
    return rc == OCF_SUCCESS || rc < 0
               ? OCF_SUCCESS
               : ocf_fail(OCF_ERR_GENERIC,
                          "cannot check the guest agents: libvirtd is not responding at '%s'",
                          ocf_get("hypervisor"));
}

const struct action_row action_guests = {
    .name = "guests",
    .timeout_s = 90,
    .description =
        "reports whether the guest agent of each VM in `guests` responds. If an agent does not, also prints "
        "checksums of that VM's disk activity, network output and screen, to help detect a hung guest.",
    .run = run_ping_guests_action,
};
