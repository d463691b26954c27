/* save.c - the first half of a quick migration (C6, S7); restore.c has the other one. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/buf.h"
#include "common/rc.h"
#include "common/units.h"
#include "base/bounded.h"
#include "base/files.h"
#include "base/job.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "base/virt.h"
#include "volume/volume.h"
#include "disk/image_set.h"
#include "disk/state.h"
#include "vm/action.h"
#include "vm/blockers.h"
#include "vm/definition.h"
#include "vm/snapshots.h"
#include "vm/vm.h"
#include "move/growing.h"
#include "move/last_cycle.h"
#include "move/media.h"
#include "move/precopy.h"
#include "move/save_files.h"
#include "move/warm.h"

#define ABORTED_MS  200 /* libvirt goes back to what was before */
#define CALL_OFF_MS 5000
#define LOOK_MS     10

/* ---- saving ---- */

static struct save_files files;

static struct {
    virConnectPtr conn; /* not_saved() may replace it */
    virDomainPtr dom;
    struct domain live; /* its XML as it runs: with the images below each disk */
    struct state state;
    struct warm warm;
    bool followed; /* the target reads its memory meanwhile */
    long save_ms, fsync_ms, checksum_ms;
    char why[512];
    bool stored;        /* store_state() has run */
    const char *failed; /* the file that has the memory, if store_state() failed */
    struct err error;
} s;

/* The memory is sent to another site while the guest runs (precopy.h). */
static bool is_precopy(void)
{
    return ocf_bool("warm") && *ocf_get("last_cycle") != '\0';
}

static int save_call(void *unused)
{
    int rc = virDomainSaveFlags(s.dom, files.tmp, NULL, 0);

    (void)unused;
    if (rc < 0) {
        (void)snprintf(s.why, sizeof s.why, "%s", virt_why());
    }
    return rc;
}

static void tell_target(bool whole)
{
    if (s.followed) {
        warm_tell(files.told, whole ? GROWING_WHOLE : GROWING_GIVEN_UP, whole ? &s.state : NULL);
    }
    s.followed = false;
}

/* Nothing was lost: libvirt let the VM go on, or we do. */
static int fail_running(enum job_end end, enum virt_state state)
{
    if (state == VIRT_RUNNING || state == VIRT_PAUSED) {
        (void)unlink(files.tmp); /* else it may be all that is left of its memory */
    }
    tell_target(false);
    return ocf_fail(OCF_ERR_GENERIC, "cannot save VM '%s': %s; its state on this host is now %s", vm.name,
                    end == JOB_TIMED_OUT   ? "the save timed out and was aborted"
                    : end == JOB_CANCELLED ? "the operation was cancelled"
                                           : s.why,
                    virt_state_word(state));
}

/* By the connection that is open now; the save may have begun with an earlier one. */
static bool resume(void)
{
    AUTO_DOMAIN virDomainPtr dom = NULL;

    return virt_find(s.conn, vm.uuid, &dom) > 0 && !(is_precopy() && precopy_is_suspended(dom)) &&
           virDomainResume(dom) == 0;
}

/* The VM runs again, so a later pause is not ours (W5). */
static void forget_halt(void)
{
    AUTO_DOMAIN virDomainPtr dom = NULL;

    if (virt_find(s.conn, vm.uuid, &dom) > 0) {
        (void)virt_note_halt(dom, false);
    }
}

/* S7: what runs on has no saved state, whenever its host dies. */
static bool take_name_away(void)
{
    struct err e = ERR_INIT;

    return (unlink(files.meta) == 0 || errno == ENOENT || errno == EISDIR) &&
           files_sync_folder(files.meta, &e) == RC_OK;
}

/*
 * QEMU has ended and something after it went wrong: the VM comes back from the file that it has just written,
 * here, under the same lock and claim. This is the one restore of that state; the file is gone afterwards. It
 * runs on only if nobody has cancelled the save: that may have been the end of its node's quorum (S2). Else
 * it stands paused, and the cluster resumes it by its own decision.
 */
static int fail_ended(const struct err *e, const char *file)
{
    bool runs = s.state.was_running;

    tell_target(false);
    if (virDomainRestoreFlags(s.conn, file, NULL, VIR_DOMAIN_SAVE_PAUSED) < 0) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "cannot save VM '%s': %s; restarting it from its saved memory also failed: %s; the "
                        "saved memory in '%s' may be damaged; inspect that file, or cold boot the VM",
                        vm.name, e->msg, virt_why(), file);
    }
    runs = take_name_away() && runs && !bounded_cancelled() && resume();
    (void)unlink(file);
    return ocf_fail(OCF_ERR_GENERIC, "cannot save VM '%s': %s; the VM is %s%s", vm.name, e->msg,
                    runs ? "running" : "paused", runs == s.state.was_running ? " as before" : "");
}

static int sync_file(const char *path, struct err *e)
{
    AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);

    return fd >= 0 && fsync(fd) == 0 ? RC_OK
                                     : err_set(e, RC_IO, "cannot sync '%s': %s", path, strerror(errno));
}

static int not_cancelled(struct err *e)
{
    return bounded_cancelled() ? err_set(e, RC_FAILED, "the operation was cancelled or timed out") : RC_OK;
}

/* Everything about the saved file that can be known before it gets its name. */
static int harden(struct err *e)
{
    long t = ocf_now_ms();
    int rc = sync_file(files.tmp, e);

    s.fsync_ms = ocf_now_ms() - t;
    t = ocf_now_ms();
    if (s.warm.summed) { /* while it was written */
        s.state.bytes = s.warm.bytes;
        s.state.checksum = s.warm.sum;
    } else if (rc == RC_OK) {
        rc = state_checksum(files.tmp, &s.state.bytes, &s.state.checksum, e);
    }
    s.checksum_ms = ocf_now_ms() - t;
    if (rc == RC_OK && qemu_wait_end(vm.uuid, ocf_left_ms()) != 0) {
        rc = err_set(e, RC_FAILED, "the QEMU process has not exited (C4)");
    }
    if (rc == RC_OK) {
        s.state.n_disks = 0;
        rc = state_look_at_disks(&s.live, &s.state, e);
    }
    return rc == RC_OK ? not_cancelled(e) : rc;
}

static int write_meta(struct err *e)
{
    time_t now = time(NULL);
    struct tm tm;

    (void)strftime(s.state.time, sizeof s.state.time, "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&now, &tm));
    (void)snprintf(s.state.tag, sizeof s.state.tag, "%s", files.tag);
    memcpy(s.state.uuid, vm.uuid, sizeof s.state.uuid);
    return state_write(files.meta, &s.state, e);
}

/*
 * First the state gets its name, then the meta file; files_replace() syncs the folder, and with it both
 * names. A crash in between leaves a pair that does not fit, which restore refuses.
 */
static void store_state(void)
{
    long t;

    s.stored = true;
    s.failed = files.tmp;
    if (harden(&s.error) != RC_OK) {
        return;
    }
    t = ocf_now_ms();
    if (rename(files.tmp, files.file) < 0) {
        (void)err_set(&s.error, RC_IO, "cannot rename '%s': %s", files.tmp, strerror(errno));
        return;
    }
    s.failed = files.file;
    /* The storage may have stalled for long: who was to hear of this state may be gone since (S7). */
    if (write_meta(&s.error) != RC_OK || not_cancelled(&s.error) != RC_OK) {
        return;
    }
    s.failed = NULL;
    tell_target(true);
    s.fsync_ms += ocf_now_ms() - t;
}

/* libvirt has finished with the VM. */
static int publish(void)
{
    char still[40];

    if (!s.stored) {
        store_state();
    }
    if (s.failed != NULL) {
        return fail_ended(&s.error, s.failed);
    }
    (void)snprintf(still, sizeof still, " still_ms=%ld", ocf_now_ms() - s.warm.stopped);
    ocf_say("saved: bytes=%llu save_ms=%ld fsync_ms=%ld checksum_ms=%ld%s", (unsigned long long)s.state.bytes,
            s.save_ms, s.fsync_ms, s.checksum_ms, s.warm.stopped != 0 ? still : "");
    return OCF_SUCCESS;
}

/*
 * libvirt has reported no success. It may have gone on without us, though (vm_state_afterwards()): the VM is
 * saved then, and has not run since (S7), if that is the last that its log says.
 */
static int not_saved(enum job_end end, time_t since)
{
    AUTO_DOMAIN virDomainPtr defined = NULL;
    enum virt_state state;
    virConnectPtr conn;
    bool saved;

    if (s.state.was_running && virt_state(s.dom) == VIRT_PAUSED && !bounded_cancelled()) {
        (void)virDomainResume(s.dom);
        (void)virt_note_halt(s.dom, false);
    }
    state = vm_state_afterwards();
    /* A restarted libvirtd logs another reason after the real one. */
    saved = s.warm.complete ||
            ending_was(virDomainGetName(s.dom), s.warm.until != 0 ? "from snapshot" : "saved", since);
    if (state != VIRT_ABSENT || !saved || vm_open(&conn) != OCF_SUCCESS) {
        return fail_running(end, state);
    }
    (void)virConnectClose(s.conn);
    s.conn = conn;
    defined = virDomainLookupByUUIDString(conn, vm.uuid);
    if (defined != NULL) { /* S1: the temporary definition of a warm save */
        (void)vm_adopt(defined);
    }
    return publish();
}

/* ---- a save whose agent was killed, with all its processes ---- */

/* It has told of its save, and the tag is of this very job. */
static bool was_begun(void)
{
    struct growing g;

    return growing_ask(files.told, &g, NULL) == RC_OK && strcmp(g.tag, files.tag) == 0;
}

/* Its state has its name already. */
static bool was_published(void)
{
    return state_read(files.meta, &s.state, NULL) == RC_OK && strcmp(s.state.tag, files.tag) == 0 &&
           strcmp(s.state.uuid, vm.uuid) == 0;
}

static bool was_completed(void)
{
    struct growing g;

    return is_precopy() ? growing_ask(files.told, &g, NULL) == RC_OK && g.is == GROWING_WHOLE
                        : ending_was(s.live.name, "from snapshot", 0) || ending_was(s.live.name, "saved", 0);
}

/* libvirt marks a file that is not whole, and does not read it then; and it notes how a QEMU has ended. */
static int read_saved_xml(struct err *e)
{
    AUTO_FREE char *xml = NULL;
    int rc;

    if (access(files.tmp, F_OK) < 0) {
        (void)rename(files.file, files.tmp); /* it was about to get its name */
    }
    xml = virDomainSaveImageGetXMLDesc(s.conn, files.tmp, VIR_DOMAIN_SAVE_IMAGE_XML_SECURE);
    if (xml == NULL) {
        return err_set(e, RC_FAILED, "%s", virt_why());
    }
    rc = domain_parse(xml, strlen(xml), "the domain XML in the saved state", &s.live, e);
    if (rc == RC_OK && !was_completed()) {
        rc = err_set(e, RC_REFUSED, "the QEMU log does not show that the save completed");
    }
    return rc == RC_OK ? chain_name(&s.live) : rc;
}

static int take_up_ended(void)
{
    struct err e = ERR_INIT;

    if (was_published()) { /* the target may have all of it, so this cannot be called off any more */
        tell_target(true);
        ocf_say("saved: an earlier attempt had already saved the VM before the agent was killed");
        return OCF_SUCCESS;
    }
    if (read_saved_xml(&e) != RC_OK) {
        tell_target(false);
        return ocf_fail(OCF_ERR_GENERIC,
                        "cannot save VM '%s': the agent was killed and left an incomplete saved state: %s",
                        vm.name, e.msg);
    }
    s.state.was_running = ocf_bool("warm"); /* else the cluster knows it, and lets it go on */
    return publish();
}

/* Called off, or done: what libvirt was asked for is over. */
static void end_job(virDomainPtr dom)
{
    long until = ocf_now_ms() + ocf_left_ms() / 2;
    virDomainJobInfo job;

    while (virDomainGetJobInfo(dom, &job) == 0 && job.type != VIR_DOMAIN_JOB_NONE && ocf_now_ms() < until) {
        (void)virDomainAbortJob(dom);
        ocf_sleep_ms(LOOK_MS);
    }
    if (is_precopy()) { /* last, because a libvirt job blocks monitor commands */
        precopy_cancel(dom);
    }
}

/* The VM is there: it goes on, and nothing is left of the save. */
static int take_up_running(enum virt_state state)
{
    bool runs =
        take_name_away() && (state == VIRT_RUNNING || (ocf_bool("warm") && !bounded_cancelled() && resume()));

    (void)unlink(files.tmp);
    (void)unlink(files.file);
    tell_target(false);
    if (runs && is_precopy()) {
        forget_halt();
    }
    return ocf_fail(OCF_ERR_GENERIC,
                    "cannot save VM '%s': the agent was killed; the VM's state on this host is now %s",
                    vm.name, runs ? "running, as before" : virt_state_word(state));
}

/* libvirt has gone on with the save. A guest that still runs simply goes on; else what was saved counts. */
static int take_up(void)
{
    AUTO_DOMAIN virDomainPtr dom = virDomainLookupByUUIDString(s.conn, vm.uuid);
    enum virt_state state = VIRT_ABSENT;

    s.followed = ocf_bool("warm");
    if (dom != NULL) { /* also a definition that was to go (S1) */
        end_job(dom);
        state = vm_state_afterwards();
        (void)vm_adopt(dom);
    }
    if (state == VIRT_ABSENT) {
        return take_up_ended();
    }
    return state == VIRT_RUNNING || state == VIRT_PAUSED
               ? take_up_running(state)
               : ocf_fail(OCF_ERR_GENERIC,
                          "cannot save VM '%s': the agent was killed; the VM's state on this host is now %s",
                          vm.name, virt_state_word(state));
}

/* ---- save, from its beginning ---- */

static unsigned long long memory(void)
{
    int pid = qemu_find(vm.uuid);
    unsigned long long used = pid > 0 ? qemu_memory(pid) : 0;

    return used != 0 ? used : virDomainGetMaxMemory(s.dom) * 1024ull;
}

/* A save that fills its volume would pause every VM that writes there. What cannot be known refuses nothing.
 */
static bool has_room(unsigned long long need, unsigned long long *room)
{
    char folder[PATH_MAX];

    (void)snprintf(folder, sizeof folder, "%.*s", (int)(strrchr(files.file, '/') - files.file) + 1,
                   files.file);
    return volume_check_space(folder, need, room) != RC_REFUSED;
}

static int check_room(void)
{
    unsigned long long need = memory(), room = 0;

    return has_room(need, &room)
               ? OCF_SUCCESS
               : ocf_fail(OCF_ERR_GENERIC,
                          "cannot save VM '%s': its memory needs %s, but '%.*s' has %s free, including %s "
                          "reserved for running VMs; free some space, or use live migration",
                          vm.name, size_text(need).text, (int)(strrchr(files.file, '/') - files.file) + 1,
                          files.file, size_text(room).text, size_text(VOLUME_RESERVE).text);
}

/* Then the file may have the only copy of the memory. */
static bool may_have_exited(void)
{
    enum virt_state state = virt_state(s.dom);

    return state == VIRT_ABSENT || state == VIRT_UNKNOWN;
}

/*
 * The memory is written while the guest runs. False: it has to be done as ever, and the VM is as it was.
 */
static bool save_warm(enum job_end *end)
{
    unsigned long long used = memory(), room = 0;
    struct err e = ERR_INIT;
    int rc = warm_check(&s.live, &e);

    s.warm = (struct warm){.file = files.tmp, .most = used + used / 2, .saved = store_state};
    s.warm.until = ocf_now_ms() + ocf_left_ms() / 2; /* the rest is for the other way */
    if (rc == RC_OK && !has_room(s.warm.most, &room)) {
        rc = err_set(&e, RC_REFUSED,
                     "the VM must be paused while its memory is saved, because the volume has too little "
                     "free space for a live save");
    }
    if (rc == RC_OK) {
        *end = warm_save(s.dom, &s.live, &s.warm);
        (void)snprintf(s.why, sizeof s.why, "%s", s.warm.why);
        if (*end != JOB_FAILED || s.warm.complete || may_have_exited()) {
            return true;
        }
        (void)err_set(&e, RC_FAILED, "%s", s.warm.why);
    }
    ocf_say("cold: %s", e.msg);
    s.warm.until = 0; /* not_saved() must look for the log line of a cold save */
    tell_target(false);
    (void)unlink(files.tmp);
    return false;
}

/* S7: what runs has no saved state. Whoever comes after an agent that was killed knows then whose the files
 * are. */
static void begin_files(void)
{
    (void)unlink(files.tmp); /* left by a save whose host died */
    (void)unlink(files.file);
    (void)unlink(files.meta);
    warm_tell(files.told, GROWING_ON, NULL);
    s.followed = ocf_bool("warm");
}

static int flush_disks(struct err *e)
{
    return last_cycle_flush(ocf_get("last_cycle"), files.tag, e);
}

/* RC_OK: QEMU has exited, and files.tmp has the VM's memory. */
static int run_precopy(struct precopy *p, struct err *e)
{
    const char *folder = ocf_get("last_cycle");
    int rc = precopy_announce(p, e);

    rc = rc == RC_OK ? last_cycle_catch_up(folder, ocf_now_ms() + ocf_left_ms() / 3, e) : rc;
    rc = rc == RC_OK ? last_cycle_mark(folder, "0", e) : rc; /* H1: only QEMU's own pause is final */
    rc = rc == RC_OK ? precopy_run(p, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    s.warm = (struct warm){.stopped = p->stopped, .summed = true, .bytes = p->bytes, .sum = p->sum};
    warm_tell(files.told, GROWING_WHOLE, NULL); /* for take_up(), if this process is killed */
    s.followed = false;
    if (virDomainDestroy(s.dom) < 0) {
        rc = err_set(e, RC_FAILED, "cannot stop QEMU: %s", virt_why());
    }
    return rc != RC_OK && qemu_wait_end(vm.uuid, CALL_OFF_MS) != 0 ? rc : RC_OK;
}

static int save_precopy(time_t since)
{
    struct precopy p = {.dom = s.dom,
                        .live = &s.live,
                        .file = files.tmp,
                        .tag = strtoull(files.tag, NULL, 10),
                        .until = ocf_now_ms() + ocf_left_ms() * 9 / 10,
                        .flush_disks = flush_disks};
    long began = ocf_now_ms();
    struct err e = ERR_INIT;
    int rc = run_precopy(&p, &e);

    precopy_end(&p);
    s.save_ms = ocf_now_ms() - began;
    if (rc == RC_OK) {
        return publish();
    }
    (void)snprintf(s.why, sizeof s.why, "%s", e.msg);
    (void)unlink(files.tmp);
    if (virt_state(s.dom) == VIRT_RUNNING) {
        forget_halt();
    }
    s.state.was_running = !precopy_is_suspended(s.dom);
    return not_saved(JOB_FAILED, since);
}

static int save_domain(void)
{
    enum virt_state state = virt_state(s.dom);
    struct err e = ERR_INIT;
    long began = ocf_now_ms();
    time_t since = time(NULL);
    long long remaining;
    enum job_end end;
    int rc;

    if (state != VIRT_RUNNING && state != VIRT_PAUSED) {
        return ocf_fail(OCF_ERR_GENERIC, "cannot save VM '%s' in state %s", vm.name, virt_state_word(state));
    }
    if (is_precopy() && state == VIRT_PAUSED) { /* recovery from a pre-copy would resume it */
        return ocf_fail(OCF_ERR_GENERIC, "cannot move VM '%s' live to the other site: the VM is paused",
                        vm.name);
    }
    s.state.was_running = state == VIRT_RUNNING;
    /* A disk whose changes could not be told later is found before the VM stops. */
    if (vm_parse_live(s.dom, &s.live, &e) != RC_OK || state_look_at_disks(&s.live, &s.state, &e) != RC_OK ||
        snapshots_keep(s.dom, &e) != RC_OK) {
        err_wrap(&e, "cannot save VM '%s'", vm.name);
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    rc = vm_check_blockers(&s.live); /* S7: never write a state that no node can restore */
    rc = rc == OCF_SUCCESS ? check_room() : rc;
    if (rc != OCF_SUCCESS) {
        return rc;
    }
    begin_files();
    if (is_precopy()) {
        return save_precopy(since);
    }
    if (*ocf_get("last_cycle") && last_cycle_run(s.dom, ocf_get("last_cycle"), files.tag, &e) != RC_OK) {
        err_wrap(&e, "cannot move VM '%s' to the other site", vm.name);
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    (void)snprintf(s.why, sizeof s.why, "cannot start a thread");
    if (!ocf_bool("warm") || !s.state.was_running || !save_warm(&end)) {
        s.warm.stopped = s.state.was_running ? ocf_now_ms() : 0;
        end = job_run(s.dom, save_call, NULL, ocf_now_ms() + ocf_left_ms() * 3 / 4, &remaining);
    }
    s.save_ms = ocf_now_ms() - began;
    return end == JOB_DONE ? publish() : not_saved(end, since);
}

/* Only the target of a warm save reads the progress file after a failure. */
static void drop_progress_file(void)
{
    if (!ocf_bool("warm") || is_precopy()) {
        (void)unlink(files.told);
    }
}

static int save_or_take_up(struct action *a)
{
    if (was_begun()) {
        return take_up();
    }
    if (a->dom == NULL) {
        return action_unmet(a, UNMET_RUNNING);
    }
    if (ocf_bool("again")) { /* C2 */
        return ocf_fail(OCF_ERR_GENERIC, "cannot save VM '%s': the agent was killed before the save started",
                        vm.name);
    }
    (void)vm_adopt(s.dom);
    vm_tell_last_changes(s.dom);
    media_make_optional(s.dom);
    return save_domain();
}

static int save(struct action *a)
{
    int rc;

    s.conn = a->conn;
    s.dom = a->dom;
    rc = save_or_take_up(a);
    a->conn = s.conn;
    if (rc == OCF_SUCCESS) {
        vm_say_gone(a->conn);
    } else {
        drop_progress_file();
    }
    domain_fini(&s.live);
    state_fini(&s.state);
    return rc;
}

static int unmet_save(struct action *a, enum action_unmet what)
{
    int rc = action_unmet(a, what);

    if (what == UNMET_LOOKUP) {
        drop_progress_file();
    }
    return rc;
}

/*
 * libvirt goes on with what it was asked for when the one who asked is killed, and the VM would end with its
 * memory in a file that nobody knows (S7). So that is called off, and the VM runs on.
 */
static int call_off(void)
{
    AUTO_CONNECTION virConnectPtr conn = NULL;
    AUTO_DOMAIN virDomainPtr dom = NULL;

    if (vm_open(&conn) != OCF_SUCCESS) {
        return OCF_ERR_GENERIC;
    }
    if (virt_find(conn, vm.uuid, &dom) > 0) {
        if (virDomainAbortJob(dom) == 0) {
            ocf_sleep_ms(ABORTED_MS);
        } else if (is_precopy()) {
            precopy_cancel(dom);
        }
        (void)vm_adopt(dom);
    }
    return OCF_SUCCESS;
}

static void finish_save(struct action *a, int rc)
{
    CLEANUP(buf_fini) struct buf said = BUF_INIT;

    (void)a;
    if (rc != OCF_SUCCESS && ocf_bool("warm")) {
        (void)bounded_ask(call_off, CALL_OFF_MS, &said);
    }
}

static int prepare_save(struct action *a)
{
    (void)a;
    return save_files_find(&files);
}

/* S7, NEEDS_LAUNCHER: a state whose end nobody hears of would never be restored: without its daemon the save
 * is cancelled, and the VM goes on. */
const struct action_row action_save = {
    .name = "save",
    .timeout_s = 600,
    .description =
        "writes the VM's memory to state_file and stops the VM. After a failure the VM keeps running. "
        "Refused if the file would fill the volume, because that would pause all VMs on it.",
    .needs = NEEDS_IMAGE_GUARD | NEEDS_UUID | NEEDS_LAUNCHER | NEEDS_NO_PENDING_STOP | NEEDS_LOCK |
             NEEDS_DOMAIN | NEEDS_LIVE_NAME,
    .params = {"state_file", "tag"},
    .prepare = prepare_save,
    .unmet = unmet_save,
    .run = save,
    .finish = finish_save,
};
