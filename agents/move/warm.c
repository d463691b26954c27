#include "move/warm.h"

#include <errno.h>
#include <fcntl.h>
#include <libxml/tree.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/rc.h"
#include "domain/firmware.h"
#include "domain/xml_read.h"
#include "base/bounded.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "base/virt.h"
#include "vm/vm.h"
#include "move/growing.h"

#define X(s)      ((const xmlChar *)(s))
#define POLL_MS   10
#define PAUSE_MS  100   /* initial downtime limit */
#define SLOWER_MS 10000 /* double the downtime limit after this long */
#define PAUSE_MAX 1000
#define EXIT_MS   2000 /* how long to wait for QEMU to exit if libvirtd died after signalling it */

#define SLOW_MIB_S      32
#define UNLIMITED_MIB_S ((unsigned long)(INT64_MAX >> 20)) /* libvirt's maximum */
/* The save is slowed for at most this long while it waits for the target's reply, because a target that
 * runs an older release never replies. */
#define SLOW_MAX_MS 3000

#if LIBVIR_CHECK_VERSION(8, 9, 0)
#define UNDEFINE                                                                                             \
    (VIR_DOMAIN_UNDEFINE_KEEP_NVRAM | VIR_DOMAIN_UNDEFINE_KEEP_TPM |                                         \
     VIR_DOMAIN_UNDEFINE_SNAPSHOTS_METADATA | VIR_DOMAIN_UNDEFINE_CHECKPOINTS_METADATA)
#else
#define UNDEFINE                                                                                             \
    (VIR_DOMAIN_UNDEFINE_KEEP_NVRAM | VIR_DOMAIN_UNDEFINE_SNAPSHOTS_METADATA |                               \
     VIR_DOMAIN_UNDEFINE_CHECKPOINTS_METADATA)
#endif

static struct {
    virDomainPtr dom, beside, undefined; /* the domain, on one connection per thread (virt_beside()) */
    struct warm *w;
    char *xml; /* the snapshot's XML */
    atomic_bool begun, ended;
    int file, told;
    struct growing g;
    struct growing_sum *sum;
    uint8_t *chunk;
    uint8_t head[GROWING_BLOCK]; /* the file's first block, as it was added to the checksum */
    bool failed;                 /* reporting progress to the target failed; the save continues */
    bool suspended;
    atomic_long stopped; /* ocf_now_ms() when the guest paused; 0: it runs */
    uint64_t seen;
    long began, pause_ms;
    atomic_bool copying; /* QEMU has begun to write the memory */
    long slowed_at;      /* ocf_now_ms() when the save was slowed for the target; 0: not yet */
    bool slow, replied, target_loads;
    int qemu; /* a pidfd */
} t = {.file = -1, .told = -1, .qemu = -1};

int warm_check_live_save_possible(const struct domain *live, struct err *e)
{
    if (firmware_find_emulated_tpm(live) != NULL) {
        return err_set(e, RC_REFUSED,
                       "the VM must be paused while its memory is saved, because only one host at a time can "
                       "open its TPM");
    }
    for (size_t i = 0; i < live->n_disks; i++) {
        if (live->disks[i].writable && strcmp(live->disks[i].type, "file") != 0) {
            return err_set(
                e, RC_REFUSED,
                "the VM must be paused while its memory is saved, because disk %s is not an image file",
                live->disks[i].target);
        }
    }
    return RC_OK;
}

/* ---- reporting progress to the target ---- */

static bool checksum_save_file_up_to(uint64_t end_offset)
{
    while (t.g.bytes < end_offset) {
        uint64_t left = end_offset - t.g.bytes;
        ssize_t n = pread(t.file, t.chunk, left < GROWING_CHUNK ? left : GROWING_CHUNK, (off_t)t.g.bytes);

        if (n <= 0) {
            return false;
        }
        if (t.g.bytes == 0) {
            if (n < GROWING_BLOCK || !growing_mark_header_complete(t.chunk, (size_t)n)) {
                return false;
            }
            memcpy(t.head, t.chunk, sizeof t.head);
        }
        growing_checksum_add_data(t.sum, t.chunk, (size_t)n);
        t.g.bytes += (uint64_t)n;
    }
    t.g.sum = growing_checksum_value(t.sum);
    return true;
}

/* Syncs the save file and adds its new data to the checksum. Unless the file is complete (`file_complete`),
 * leaves out its last GROWING_HELD bytes, so that the target does not load them yet. Returns false on
 * failure. */
static bool sync_and_checksum_save_file(bool file_complete)
{
    uint64_t upto;
    struct stat st;

    if (t.file < 0) {
        t.file = open(t.w->file, O_RDONLY | O_CLOEXEC);
    }
    if (t.file < 0) {
        return !file_complete && errno == ENOENT;
    }
    if (fstat(t.file, &st) < 0 || fdatasync(t.file) < 0) {
        return false;
    }
    t.seen = (uint64_t)st.st_size;
    upto = file_complete            ? t.seen
           : t.seen <= GROWING_HELD ? 0
                                    : (t.seen - GROWING_HELD) / GROWING_BLOCK * GROWING_BLOCK;
    return upto <= t.g.bytes ? upto == t.g.bytes || !file_complete : checksum_save_file_up_to(upto);
}

static void write_save_progress(enum growing_status status)
{
    struct err e = ERR_INIT;

    t.g.is = status;
    t.g.beat++;
    if (growing_write_progress(t.told, &t.g, &e) != RC_OK) {
        t.failed = true;
    }
}

/* Makes the save finish even if the guest dirties memory faster than the storage writes it: raises the
 * downtime limit, and finally pauses the guest. */
static void force_save_to_converge(void)
{
    long now = ocf_now_ms();

    if (!t.suspended && (t.seen > t.w->most || now > t.began + (t.w->until - t.began) / 2)) {
        t.suspended = virDomainSuspend(t.beside) == 0;
    } else if (now > t.began + SLOWER_MS && t.pause_ms < PAUSE_MAX) {
        t.pause_ms *= 2;
        t.began = now; /* restart the interval */
        (void)virDomainMigrateSetMaxDowntime(t.beside, (unsigned long long)t.pause_ms, 0);
    }
}

static int on_lifecycle_event(virConnectPtr conn, virDomainPtr dom, int event, int detail, void *arg)
{
    (void)conn;
    (void)dom;
    (void)detail;
    (void)arg;
    if (event == VIR_DOMAIN_EVENT_SUSPENDED || event == VIR_DOMAIN_EVENT_RESUMED) {
        t.stopped = event == VIR_DOMAIN_EVENT_SUSPENDED ? ocf_now_ms() : 0;
    }
    return 0;
}

static void on_migration_iteration(virConnectPtr conn, virDomainPtr dom, int iteration, void *arg)
{
    (void)conn;
    (void)dom;
    (void)iteration;
    (void)arg;
    t.copying = true;
}

/* Opens a connection for each thread, and subscribes to the events for the guest's pause and the start of
 * the copy. */
static void open_libvirt_connection_per_thread(virDomainPtr dom)
{
    (void)virt_run_events();
    t.beside = virt_beside(dom);
    t.undefined = virt_beside(dom);
    (void)virConnectDomainEventRegisterAny(
        virDomainGetConnect(t.beside), t.beside, VIR_DOMAIN_EVENT_ID_LIFECYCLE,
        VIR_DOMAIN_EVENT_CALLBACK((void (*)(void))on_lifecycle_event), NULL, NULL);
    (void)virConnectDomainEventRegisterAny(
        virDomainGetConnect(t.beside), t.beside, VIR_DOMAIN_EVENT_ID_MIGRATION_ITERATION,
        VIR_DOMAIN_EVENT_CALLBACK((void (*)(void))on_migration_iteration), NULL, NULL);
}

static void remove_speed_limit(void)
{
    t.slow = t.slow && virDomainMigrateSetMaxSpeed(t.beside, UNLIMITED_MIB_S, 0) < 0;
}

/*
 * Slows the save until the target reports that its QEMU is loading the memory. Otherwise a small VM would
 * be saved before the target has started QEMU, and would stay paused until it has. The speed limit is set
 * only after the copy has begun, because libvirt clears any earlier limit.
 */
static void throttle_until_target_ready(void)
{
    enum growing_status reply;

    if (!t.replied && growing_read_reply(t.told, t.g.tag, &reply)) {
        t.replied = true;
        t.target_loads = reply == GROWING_ON;
    }
    if (t.replied || t.failed || t.stopped != 0 ||
        (t.slowed_at != 0 && ocf_now_ms() - t.slowed_at > SLOW_MAX_MS)) {
        remove_speed_limit();
    } else if (t.copying && t.slowed_at == 0) {
        t.slowed_at = ocf_now_ms();
        t.slow = virDomainMigrateSetMaxSpeed(t.beside, SLOW_MIB_S, 0) == 0;
    }
}

/* Waits up to `timeout_ms` milliseconds for QEMU to exit. Returns true if it has exited after a complete
 * save; later calls then return false. */
static bool await_save_completion(int timeout_ms)
{
    struct pollfd p = {t.qemu, POLLIN, 0};

    if (poll(&p, 1, timeout_ms) <= 0) {
        return false;
    }
    (void)close(t.qemu);
    t.qemu = -1;
    /* libvirt logs the exit reason "from snapshot" only if the file is complete and the guest has not run
     * since (S7). */
    t.w->complete = ending_was(virDomainGetName(t.dom), "from snapshot", 0);
    return t.w->complete;
}

/* Completes the checksum of the finished file. The checksum is valid only if the header, which libvirt
 * rewrites at the end, matches the one that was checksummed. */
static void finish_save_file_checksum(void)
{
    uint8_t head[GROWING_BLOCK];

    t.w->summed = !t.failed && sync_and_checksum_save_file(true) &&
                  pread(t.file, head, sizeof head, 0) == (ssize_t)sizeof head &&
                  memcmp(head, t.head, sizeof head) == 0;
    t.w->bytes = t.g.bytes;
    t.w->sum = t.g.sum;
}

static void *run_save_progress_thread(void *unused)
{
    uint64_t before = 0;

    while (!t.ended) {
        throttle_until_target_ready();
        if (!t.failed && !sync_and_checksum_save_file(false)) {
            t.failed = true;
            write_save_progress(GROWING_GIVEN_UP);
        }
        t.begun = t.begun || t.file >= 0;
        if (!t.failed) {
            write_save_progress(GROWING_ON);
        }
        force_save_to_converge();
        if (await_save_completion(t.seen == before ? POLL_MS : 0) && t.target_loads && !t.failed) {
            finish_save_file_checksum();
            t.w->saved();
            return unused;
        }
        before = t.seen;
    }
    remove_speed_limit();
    return unused;
}

/* ---- libvirt calls ---- */

static int take_memory_snapshot(void *unused)
{
    virDomainSnapshotPtr s =
        virDomainSnapshotCreateXML(t.dom, t.xml,
                                   VIR_DOMAIN_SNAPSHOT_CREATE_LIVE | VIR_DOMAIN_SNAPSHOT_CREATE_HALT |
                                       VIR_DOMAIN_SNAPSHOT_CREATE_NO_METADATA);

    (void)unused;
    if (s == NULL) {
        (void)snprintf(t.w->why, sizeof t.w->why, "%s", virt_why());
        return -1;
    }
    (void)virDomainSnapshotFree(s);
    return 0;
}

/*
 * A thread that undefines the domain, which was defined only so that the snapshot could start (S1).
 * libvirt queues the call until the snapshot ends, and then runs it even if the caller has died. The call
 * times out after 30 s, so it is repeated.
 */
static void *run_undefine_domain_thread(void *unused)
{
    while (!t.begun && !t.ended) {
        ocf_sleep_ms(POLL_MS);
    }
    while (virDomainUndefineFlags(t.undefined, UNDEFINE) < 0 && !t.ended) {
        ocf_sleep_ms(POLL_MS);
    }
    return unused;
}

static int define_domain_temporarily(void)
{
    AUTO_FREE char *xml = virDomainGetXMLDesc(t.dom, VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE);
    AUTO_DOMAIN virDomainPtr defined =
        xml != NULL ? virDomainDefineXML(virDomainGetConnect(t.dom), xml) : NULL;

    if (defined == NULL) {
        (void)snprintf(t.w->why, sizeof t.w->why, "%s", virt_why());
        return -1;
    }
    return 0;
}

/* Returns the XML for a snapshot of the memory only, without disks. Returns NULL if out of memory. */
static char *build_memory_snapshot_xml(const struct domain *live, const char *file)
{
    AUTO_XML_DOC xmlDoc *doc = xmlNewDoc(X("1.0"));
    xmlNode *root = xmlNewNode(NULL, X("domainsnapshot")), *memory, *disks;
    AUTO_XML_TEXT xmlChar *text = NULL;
    int len;

    (void)xmlDocSetRootElement(doc, root);
    memory = xmlNewChild(root, NULL, X("memory"), NULL);
    (void)xmlNewProp(memory, X("snapshot"), X("external"));
    (void)xmlNewProp(memory, X("file"), X(file));
    disks = xmlNewChild(root, NULL, X("disks"), NULL);
    for (size_t i = 0; i < live->n_disks; i++) {
        xmlNode *disk = xmlNewChild(disks, NULL, X("disk"), NULL);

        (void)xmlNewProp(disk, X("name"), X(live->disks[i].target));
        (void)xmlNewProp(disk, X("snapshot"), X("no"));
    }
    xmlDocDumpMemory(doc, &text, &len);
    return text != NULL ? strdup((const char *)text) : NULL;
}

static bool prepare_warm_save(const struct domain *live)
{
    t.xml = build_memory_snapshot_xml(live, t.w->file);
    t.sum = growing_checksum_new();
    t.chunk = aligned_alloc(GROWING_BLOCK, GROWING_CHUNK);
    (void)snprintf(t.w->why, sizeof t.w->why, "%s",
                   t.told < 0 ? "the volume does not support direct I/O" : "out of memory");
    return t.told >= 0 && t.xml != NULL && t.sum != NULL && t.chunk != NULL &&
           define_domain_temporarily() == 0;
}

enum job_end warm_save_running_vm_memory(virDomainPtr dom, const struct domain *live, struct warm *w)
{
    pthread_t teller, undefiner;
    enum job_end end = JOB_FAILED;
    long long remaining;
    bool told, undefined;

    t.dom = dom;
    t.w = w;
    t.began = ocf_now_ms();
    t.pause_ms = PAUSE_MS;
    if (!prepare_warm_save(live)) {
        return JOB_FAILED;
    }
    open_libvirt_connection_per_thread(dom);
    /* Watch for QEMU's exit, unless the QEMU log already ends with "from snapshot". Such a line is stale
     * and would be mistaken for this save's: libvirtd died after logging it in an earlier save, and QEMU
     * kept running (S7). */
    if (!ending_was(virDomainGetName(dom), "from snapshot", 0)) {
        t.qemu = bounded_pidfd(qemu_find(vm.uuid));
    }
    (void)virDomainMigrateSetMaxDowntime(dom, PAUSE_MS, 0);
    told = pthread_create(&teller, NULL, run_save_progress_thread, NULL) == 0;
    undefined = pthread_create(&undefiner, NULL, run_undefine_domain_thread, NULL) == 0;
    (void)snprintf(w->why, sizeof w->why, "cannot start a thread");
    if (told && undefined) {
        end = job_run(dom, take_memory_snapshot, NULL, w->until, &remaining);
    }
    t.ended = true;
    if (told) {
        (void)pthread_join(teller, NULL);
    }
    if (undefined) {
        (void)pthread_join(undefiner, NULL);
    } else {
        (void)virDomainUndefineFlags(dom, UNDEFINE);
    }
    if (end != JOB_DONE && t.qemu >= 0 && ending_was(virDomainGetName(dom), "from snapshot", 0)) {
        (void)await_save_completion(EXIT_MS);
    }
    cleanup_close(&t.qemu);
    w->stopped = t.stopped;
    if (end == JOB_DONE && !w->summed) {
        finish_save_file_checksum();
    } else if (end != JOB_DONE && t.suspended) {
        (void)virDomainResume(dom); /* undo our pause, which would look like an operator's */
    }
    return end;
}

void warm_write_save_status(const char *progress_path, enum growing_status status, const struct state *st)
{
    struct err e = ERR_INIT;

    (void)snprintf(t.g.tag, sizeof t.g.tag, "%s", ocf_get("tag"));
    if (st != NULL) {
        t.g.bytes = st->bytes;
        t.g.sum = st->checksum;
    }
    t.told = t.told < 0 ? growing_create_progress_file(progress_path, &e) : t.told;
    if (t.told >= 0) {
        write_save_progress(status);
    }
    if (t.told >= 0 && status != GROWING_ON) {
        (void)close(t.told);
        t.told = -1;
    }
}
