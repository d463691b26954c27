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
#include <sys/param.h>
#include <unistd.h>

#include "common/rc.h"
#include "domain/firmware.h"
#include "domain/xpath.h"
#include "domain/xml_read.h"
#include "base/bounded.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "base/virt.h"
#include "vm/vm.h"
#include "move/growing.h"
#include "move/save_limit.h"
#include "move/save_pace.h"
#include "move/save_watch.h"

#define X(s)    ((const xmlChar *)(s))
#define POLL_MS 10
#define EXIT_MS 2000 /* how long to wait for QEMU to exit if libvirtd died after signalling it */

#define PAUSED_BACKLOG  (96u << 20)
#define SLOW_MIB_S      32
#define UNLIMITED_MIB_S ((unsigned long)(INT64_MAX >> 20)) /* libvirt's maximum */
/* The save is slowed for at most this long while it waits for the target's reply, because a target that
 * runs an older release never replies. */
#define SLOW_MAX_MS      3000
#define TARGET_SILENT_MS 3000 /* a target that loads nothing for this long no longer slows the save */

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
    int told;
    struct growing g;
    struct save_watch watch;
    atomic_bool failed;  /* reporting progress to the target failed; the save continues */
    atomic_long stopped; /* ocf_now_ms() when the guest paused; 0: it runs */
    int qemu;            /* a pidfd */

    /* For the thread that sets the speed. */
    atomic_uint pass; /* QEMU's pass over the memory; 0 before the first */
    atomic_bool target_loads;
    bool replied, suspended;
    uint64_t loaded; /* bytes that the target has loaded, or 0 if unknown */
    unsigned downtime_ms;
    long began, copying_since, target_active_at;
    unsigned long speed; /* the current limit in MiB/s */
    struct save_pace pace;
} t = {.told = -1, .qemu = -1, .speed = UNLIMITED_MIB_S};

/* QEMU aborts if it saves this controller while the completion of a request is still queued. A live migration
 * is safe, because libvirt has QEMU wait between the pause and the save. A live save has no such step. */
static bool has_pvscsi(const struct domain *live)
{
    AUTO_XPATH xmlXPathObject *found =
        xpath_evaluate(live->tree, "boolean(/domain/devices/controller[@model='vmpvscsi'])");

    return found == NULL || found->boolval != 0;
}

int warm_check_live_save_possible(const struct domain *live, struct err *e)
{
    if (has_pvscsi(live)) {
        return err_set(e, RC_REFUSED,
                       "the VM must be paused while its memory is saved, because it has a pvscsi controller");
    }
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

static void write_save_progress(enum growing_status status)
{
    struct err e = ERR_INIT;

    t.g.is = status;
    t.g.beat++;
    if (growing_write_progress(t.told, &t.g, &e) != RC_OK) {
        t.failed = true;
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
    (void)arg;
    t.pass = (unsigned)iteration;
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

static void finish_save_file_checksum(void)
{
    t.w->summed = save_watch_finish(&t.watch, &t.w->bytes, &t.w->sum);
}

static void *run_save_progress_thread(void *unused)
{
    while (!t.ended) {
        bool advanced = save_watch_advance(&t.watch, t.stopped != 0);

        t.begun = t.begun || t.watch.file >= 0;
        if (!t.failed && t.watch.failed) {
            t.failed = true;
            write_save_progress(GROWING_GIVEN_UP);
        } else if (!t.failed) {
            t.g.bytes = t.watch.bytes;
            t.g.sum = growing_checksum_value(t.watch.sum);
            write_save_progress(GROWING_ON);
        }
        if (await_save_completion(advanced ? 0 : POLL_MS) && t.target_loads && !t.failed) {
            finish_save_file_checksum();
            t.w->saved();
            break;
        }
    }
    return unused;
}

/* ---- the speed ---- */

/* Makes the save finish even if the guest dirties memory faster than the storage writes it: raises the
 * downtime limit, and finally pauses the guest. */
static void force_save_to_converge(uint64_t written)
{
    unsigned downtime_ms = save_pace_choose_downtime(&t.pace, t.pass, written);
    /* The first pass always makes progress, and a pause would not shorten it. */
    bool late = t.pass > 1 && ocf_now_ms() > t.began + (t.w->until - t.began) / 4;

    if (!t.suspended && (written > t.w->most || late)) {
        t.suspended = virDomainSuspend(t.beside) == 0;
    } else if (downtime_ms != t.downtime_ms &&
               virDomainMigrateSetMaxDowntime(t.beside, downtime_ms, 0) == 0) {
        t.downtime_ms = downtime_ms;
    }
}

static void read_target_reply(int progress_fd)
{
    struct growing reply;

    if (!growing_read_reply(progress_fd, ocf_get("tag"), &reply)) {
        return;
    }
    if (reply.bytes != t.loaded || reply.bytes + GROWING_HELD + GROWING_BLOCK >= t.watch.stored) {
        t.target_active_at = ocf_now_ms();
    }
    t.replied = true;
    t.loaded = reply.bytes;
    t.target_loads = reply.is == GROWING_ON;
}

/* Returns how much of the file the guest's pause would no longer have to wait for. */
static uint64_t consumed_bytes(void)
{
    bool target_counts = t.loaded != 0 && ocf_now_ms() - t.target_active_at < TARGET_SILENT_MS;

    return target_counts ? MIN(t.watch.stored, t.loaded + GROWING_HELD) : t.watch.stored;
}

static unsigned long choose_speed(uint64_t written)
{
    unsigned long speed;

    if (t.failed || t.pass == 0) { /* libvirt clears a limit that is set before the copy */
        return UNLIMITED_MIB_S;
    }
    if (t.stopped != 0) { /* the progress would otherwise wait behind all the unwritten memory */
        return written > t.watch.stored + PAUSED_BACKLOG ? SLOW_MIB_S : UNLIMITED_MIB_S;
    }
    t.copying_since = t.copying_since != 0 ? t.copying_since : ocf_now_ms();
    speed = save_pace_choose_speed(&t.pace, ocf_now_ms(), written, consumed_bytes());
    /* A small VM would be saved before the target has started QEMU, and would stay paused until it has. */
    return t.replied || ocf_now_ms() - t.copying_since > SLOW_MAX_MS ? speed : MIN(speed, SLOW_MIB_S);
}

static void set_speed(unsigned long speed)
{
    if (speed != t.speed && virDomainMigrateSetMaxSpeed(t.beside, speed, 0) == 0) {
        t.speed = speed;
    }
}

/* A thread of its own, because the progress thread waits for the storage. It has its own descriptor for the
 * progress file, because that thread closes t.told when the save is complete. */
static void *run_speed_thread(void *progress_fd)
{
    while (!t.ended) {
        uint64_t written = save_watch_written(&t.watch);

        read_target_reply(*(int *)progress_fd);
        set_speed(choose_speed(written));
        if (!t.w->pause_first) {
            force_save_to_converge(written);
        }
        ocf_sleep_ms(t.stopped != 0 || t.pass == 0 ? POLL_MS : SAVE_PACE_MS);
    }
    set_speed(UNLIMITED_MIB_S);
    return NULL;
}

/* ---- libvirt calls ---- */

static int take_memory_snapshot(void *unused)
{
    unsigned flags = VIR_DOMAIN_SNAPSHOT_CREATE_HALT | VIR_DOMAIN_SNAPSHOT_CREATE_NO_METADATA |
                     (t.w->pause_first ? 0 : VIR_DOMAIN_SNAPSHOT_CREATE_LIVE);
    virDomainSnapshotPtr s = virDomainSnapshotCreateXML(t.dom, t.xml, flags);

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
    save_watch_init(&t.watch, t.w->file);
    (void)snprintf(t.w->why, sizeof t.w->why, "%s",
                   t.told < 0 ? "the volume does not support direct I/O" : "out of memory");
    return t.told >= 0 && t.xml != NULL && !t.watch.failed && define_domain_temporarily() == 0;
}

enum job_end warm_save_running_vm_memory(virDomainPtr dom, const struct domain *live, struct warm *w)
{
    AUTO_CLOSE int replies = fcntl(t.told, F_DUPFD_CLOEXEC, 0);
    pthread_t teller, pacer, undefiner;
    enum job_end end = JOB_FAILED;
    bool told, paced, undefined;

    t.dom = dom;
    t.w = w;
    t.began = ocf_now_ms();
    t.downtime_ms = SAVE_PACE_FIRST_DOWNTIME_MS;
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
    (void)virDomainMigrateSetMaxDowntime(dom, t.downtime_ms, 0);
    told = pthread_create(&teller, NULL, run_save_progress_thread, NULL) == 0;
    paced = pthread_create(&pacer, NULL, run_speed_thread, &replies) == 0;
    undefined = pthread_create(&undefiner, NULL, run_undefine_domain_thread, NULL) == 0;
    (void)snprintf(w->why, sizeof w->why, "cannot start a thread");
    if (told && paced && undefined) {
        t.stopped = w->pause_first ? ocf_now_ms() : 0;
        end = save_limit_run(dom, take_memory_snapshot, w->until);
    }
    t.ended = true;
    if (told) {
        (void)pthread_join(teller, NULL);
    }
    if (paced) {
        (void)pthread_join(pacer, NULL);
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
    save_watch_fini(&t.watch);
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
