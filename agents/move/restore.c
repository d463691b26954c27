/*
 * restore.c - the target's side of a quick migration (C6, S7). The actions `receive` and `restore` read
 * the state that save.c has saved, and create a paused VM from it.
 */
#include <errno.h>
#include <fcntl.h>
#include <libvirt/libvirt-qemu.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/rc.h"
#include "common/units.h"
#include "domain/rename.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"
#include "base/files.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "volume/imagelock.h"
#include "disk/disk_keeper.h"
#include "disk/image_set.h"
#include "disk/state.h"
#include "vm/action.h"
#include "vm/cpu.h"
#include "vm/firmware.h"
#include "vm/tpm.h"
#include "vm/vm.h"
#include "move/growing.h"
#include "move/save_files.h"

#define POLL_MS   10
#define WAIT_MS   100
#define SILENT_MS 30000 /* timeout for new data; long, because the source's sync can be slow */
#define READ_MS   2000  /* how long data that the source reports as written can stay unreadable */
#define STALL_MS  60000 /* timeout for libvirt to read the pipe; long, as it starts QEMU first */
#define PIPE_SIZE (1 << 20)
#define FAILED    "failed: "

static struct save_files f;

static int init_save_file_paths(struct action *a)
{
    (void)a;
    return save_files_init(&f);
}

/* ---- receiving a save that the source writes while the guest runs (warm.h) ---- */

/*
 * The state of the action `receive`, which loads the memory into a paused VM while the source is still
 * writing the save file (warm.h).
 *
 * QEMU gets the last chunk of memory only after all of it is verified and the source's QEMU has exited
 * (C4), so it cannot open the disks earlier. The VM is never resumed here: either the action `restore`
 * later keeps it instead of loading the file again (C6), or it is destroyed (C5).
 */

static struct {
    virConnectPtr conn;
    char pipe[PATH_MAX]; /* the FIFO from which libvirt reads the memory */
    int data, out;
    struct growing_sum *sum;
    uint8_t *chunk;
    uint64_t at;      /* bytes of the save file read so far */
    struct buf head;  /* libvirt's save header, as far as it was read */
    size_t head_size; /* the full size of libvirt's save header */
    pthread_t restorer;
    bool begun, replied;
    atomic_int restored; /* libvirt's restore: 0 running, 1 done, -1 failed */
    char why[512];
} r = {.data = -1, .out = -1};

/* ---- the file that records which saved state the paused QEMU has loaded ---- */

static void received_state_record_path(char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%s/%s.received", ocf_get("lock_dir"), vm.uuid);
}

static void format_received_state_record(const struct state *st, int qemu_pid, char out[512])
{
    char sum[33];

    hash_hex(st->checksum, sum);
    (void)snprintf(out, 512, "%s %s %d\n", st->tag, sum, qemu_pid);
}

/* Returns true if this host's QEMU process for the VM has loaded all of the saved state `st`. Otherwise
 * prints why the action `receive` failed, if that is known. The caller must check that the VM is paused. */
static bool qemu_has_loaded_state(const struct state *st)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    char path[PATH_MAX], text[512];
    int pid = qemu_find(vm.uuid);
    bool is;

    received_state_record_path(path);
    format_received_state_record(st, pid, text);
    is = files_read(path, sizeof text, &b, NULL) == RC_OK && b.len == strlen(text) &&
         memcmp(b.data, text, b.len) == 0 && pid > 0;
    if (!is && b.len > 0 && b.len < sizeof text &&
        strncmp((const char *)b.data, FAILED, strlen(FAILED)) == 0) {
        ocf_say("cold: %s", (const char *)b.data + strlen(FAILED));
    }
    return is;
}

/* ---- passing the saved memory to libvirt through a FIFO ---- */

static void *restore_from_pipe(void *unused)
{
    bool done = virDomainRestoreFlags(r.conn, r.pipe, NULL, VIR_DOMAIN_SAVE_PAUSED) == 0;

    if (!done) {
        (void)snprintf(r.why, sizeof r.why, "%s", virt_why());
    }
    r.restored = done ? 1 : -1;
    return unused;
}

/*
 * Creates the FIFO and opens it before libvirt does, because opening a FIFO for reading blocks until it
 * has a writer. Closing r.out then signals end of file. First opens and closes any old FIFO, to release a
 * reader that a killed agent left blocked.
 */
static int create_restore_pipe(struct err *e)
{
    int old = open(r.pipe, O_RDWR | O_NONBLOCK | O_CLOEXEC);

    if (old >= 0) {
        (void)close(old);
    }
    (void)unlink(r.pipe);
    r.out = mkfifo(r.pipe, 0600) == 0 ? open(r.pipe, O_RDWR | O_NONBLOCK | O_CLOEXEC) : -1;
    if (r.out < 0) {
        return err_set(e, RC_IO, "cannot create '%s': %s", r.pipe, strerror(errno));
    }
    (void)fcntl(r.out, F_SETPIPE_SZ, PIPE_SIZE);
    return RC_OK;
}

static int check_restore_not_aborted(struct err *e)
{
    return bounded_cancelled() ? err_set(e, RC_FAILED, "the operation was cancelled")
           : r.restored < 0    ? err_set(e, RC_FAILED, "%s", r.why)
           : ocf_left_ms() < 0 ? err_set(e, RC_FAILED, "the operation timed out")
                               : RC_OK;
}

static int check_restore_not_stalled(long last_read_ms, struct err *e)
{
    return ocf_now_ms() - last_read_ms > STALL_MS
               ? err_set(e, RC_TIMED_OUT,
                         "the restore stalled: libvirt has not read any of the VM's saved memory for %s",
                         duration_text(STALL_MS).text)
               : check_restore_not_aborted(e);
}

static int write_pipe(const uint8_t *data, size_t len, struct err *e)
{
    long read_at = ocf_now_ms();
    int rc = RC_OK;

    while (len > 0 && rc == RC_OK) {
        struct pollfd p = {r.out, POLLOUT, 0};
        ssize_t n = poll(&p, 1, WAIT_MS) > 0 ? write(r.out, data, len) : 0;

        data += n > 0 ? n : 0;
        len -= n > 0 ? (size_t)n : 0;
        read_at = n > 0 ? ocf_now_ms() : read_at;
        rc = check_restore_not_stalled(read_at, e);
    }
    return rc;
}

/* Waits briefly, and returns true if the pipe was opened since the last call. */
static bool poll_pipe_was_opened(int inotify_fd)
{
    struct pollfd p = {inotify_fd, POLLIN, 0};
    char events[sizeof(struct inotify_event) + NAME_MAX + 1];

    return poll(&p, 1, POLL_MS) > 0 && read(inotify_fd, events, sizeof events) > 0;
}

/*
 * Starts libvirt's restore in a thread, and writes the save header to the pipe each time libvirt opens it:
 * once before libvirt 11.2, twice in later versions. libvirt then creates the domain and passes the open
 * pipe to QEMU. Only that thread uses r.conn, because calls that share a connection can hang (see
 * virt_beside()).
 */
static int begin_restore(struct err *e)
{
    AUTO_FREE char *uri = virConnectGetURI(r.conn);
    AUTO_CONNECTION virConnectPtr own = NULL;
    int rc = virt_open(uri, false, &own, e);
    AUTO_CLOSE int watch = inotify_init1(IN_CLOEXEC);
    long began = ocf_now_ms();

    if (rc != RC_OK) {
        return rc;
    }
    if (watch < 0 || inotify_add_watch(watch, r.pipe, IN_OPEN) < 0) {
        return err_set(e, RC_IO, "cannot watch '%s' with inotify: %s", r.pipe, strerror(errno));
    }
    r.begun = pthread_create(&r.restorer, NULL, restore_from_pipe, NULL) == 0;
    if (!r.begun) {
        return err_set(e, RC_NO_MEMORY, "cannot start a thread");
    }
    while (rc == RC_OK) {
        bool opened = poll_pipe_was_opened(watch);
        AUTO_DOMAIN virDomainPtr dom = NULL;

        if (virt_find(own, vm.uuid, &dom) > 0) {
            break;
        }
        rc = opened ? write_pipe(r.head.data, r.head.len, e) : check_restore_not_stalled(began, e);
    }
    return rc;
}

static int feed_memory_to_libvirt(const uint8_t *data, size_t len, struct err *e)
{
    size_t n = MIN(len, r.head_size - r.head.len);
    int rc = RC_OK;

    buf_raw(&r.head, data, n);
    if (r.head.failed) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    if (!r.begun && r.head.len == r.head_size) {
        rc = begin_restore(e);
    }
    return rc == RC_OK ? write_pipe(data + n, len - n, e) : rc;
}

/* Waits until QEMU has read everything in the pipe. This is needed because a small saved state can be
 * written to the pipe in full before QEMU starts to read. */
static int await_empty_pipe(struct err *e)
{
    long began = ocf_now_ms();
    int unread = 0, rc = RC_OK;

    while (rc == RC_OK && r.restored == 0 && ioctl(r.out, FIONREAD, &unread) == 0 && unread > 0) {
        ocf_sleep_ms(1); /* short, because the guest is paused */
        rc = check_restore_not_stalled(began, e);
    }
    return rc;
}

/* ---- reading the save file while the source is still writing it ---- */

static int open_saved_memory_file(struct err *e)
{
    if (r.data < 0) {
        r.data = files_open(f.tmp, O_RDONLY | O_DIRECT | O_CLOEXEC);
    }
    if (r.data < 0) { /* the source has already given the file its final name */
        r.data = files_open(f.file, O_RDONLY | O_DIRECT | O_CLOEXEC);
    }
    return r.data >= 0 ? RC_OK : err_set(e, RC_IO, "cannot read '%s': %s", f.tmp, strerror(errno));
}

/* Reads the next chunk, at most up to offset `end_offset`, and adds it to the checksum. Returns its length,
 * or a negative error code. */
static ssize_t read_next_memory_chunk(uint64_t end_offset, struct err *e)
{
    uint64_t left = end_offset - r.at;
    size_t want = left < GROWING_CHUNK ? (size_t)left : GROWING_CHUNK;
    size_t whole = (want + GROWING_BLOCK - 1) / GROWING_BLOCK * GROWING_BLOCK;
    long until = ocf_now_ms() + READ_MS;
    ssize_t n;

    while ((n = pread(r.data, r.chunk, whole, (off_t)r.at)) < (ssize_t)want) {
        if (n < 0 || ocf_now_ms() > until) {
            return err_set(e, RC_IO, "cannot read the saved memory: %s",
                           n < 0 ? strerror(errno)
                                 : "this node can read only part of the data that the source node wrote to "
                                   "the memory file");
        }
        ocf_sleep_ms(POLL_MS);
    }
    r.head_size = r.at == 0 ? growing_save_file_header_size(r.chunk, want) : r.head_size;
    if (r.at == 0 && (!growing_mark_header_complete(r.chunk, want) || r.head_size == 0)) {
        return err_set(e, RC_CORRUPT, "the saved memory does not start with a libvirt save header");
    }
    growing_checksum_add_data(r.sum, r.chunk, want);
    r.at += want;
    return (ssize_t)want;
}

static int verify_saved_memory_checksum(const struct growing *g, struct err *e)
{
    return hash_eq(growing_checksum_value(r.sum), g->sum)
               ? RC_OK
               : err_set(e, RC_CORRUPT,
                         "checksum mismatch: the saved VM state that this node read differs from what the "
                         "source node wrote");
}

/* Reads the save file up to the size that the source has reported in g, and passes the data to libvirt. If
 * the file is complete, its last chunk is not passed on: it stays in r.chunk, and *last gets its length. */
static int feed_available_memory_to_libvirt(const struct growing *g, ssize_t *last_chunk_len, struct err *e)
{
    int rc = r.at < g->bytes ? open_saved_memory_file(e) : RC_OK;

    *last_chunk_len = 0;
    while (rc == RC_OK && r.at < g->bytes) {
        ssize_t n = read_next_memory_chunk(g->bytes, e);

        if (n < 0) {
            rc = (int)n;
        } else if (g->is == GROWING_WHOLE && r.at == g->bytes) {
            *last_chunk_len = n;
        } else {
            rc = feed_memory_to_libvirt(r.chunk, (size_t)n, e);
        }
    }
    return rc == RC_OK && g->bytes > 0 ? verify_saved_memory_checksum(g, e) : rc;
}

/* Checks that the metadata matches the received state and that the disks are unchanged (S7). Then sends
 * the last chunk to QEMU, and waits for the restore to finish. */
static int finish_receiving_memory(const struct growing *g, ssize_t last_chunk_len, struct state *st,
                                   struct err *e)
{
    int rc = state_read(f.meta, st, e);

    if (rc == RC_OK &&
        (strcmp(st->tag, g->tag) != 0 || strcmp(st->uuid, vm.uuid) != 0 || st->bytes != g->bytes ||
         !hash_eq(st->checksum, g->sum) || last_chunk_len == 0 || st->bytes <= r.head_size)) {
        rc = err_set(e, RC_CORRUPT, "the VM's saved memory does not match its metadata file '%s'", f.meta);
    }
    rc = rc == RC_OK ? state_check_disks(st, e) : rc;
    rc = rc == RC_OK ? feed_memory_to_libvirt(r.chunk, (size_t)last_chunk_len, e) : rc;
    rc = rc == RC_OK ? await_empty_pipe(e) : rc;
    (void)close(r.out);
    r.out = -1;
    while (rc == RC_OK && r.restored == 0) {
        ocf_sleep_ms(1);
        rc = check_restore_not_aborted(e);
    }
    return rc == RC_OK ? check_restore_not_aborted(e) : rc;
}

/* ---- the action `receive` ---- */

/* Tells the source that QEMU is reading from the pipe. The source slows its save until it gets this reply. */
static void tell_source_if_qemu_is_loading(void)
{
    if (!r.replied && r.at > r.head_size + PIPE_SIZE) {
        growing_write_reader_reply(f.told, f.tag, GROWING_ON);
        r.replied = true;
    }
}

static int receive_memory(struct state *st, struct err *e)
{
    long heard = ocf_now_ms();
    uint64_t beat = 0;
    struct growing g;
    ssize_t last = 0;
    int rc = create_restore_pipe(e);

    while (rc == RC_OK) {
        int known = growing_read_progress(f.told, &g, e);
        uint64_t before = r.at;

        if (known == RC_OK && strcmp(g.tag, f.tag) == 0) {
            heard = g.beat != beat ? ocf_now_ms() : heard;
            beat = g.beat;
            rc = g.is == GROWING_GIVEN_UP
                     ? err_set(
                           e, RC_REFUSED,
                           "the source node aborted the live save (saving the VM's memory while the VM runs)")
                     : feed_available_memory_to_libvirt(&g, &last, e);
            if (rc == RC_OK && g.is == GROWING_WHOLE) {
                return finish_receiving_memory(&g, last, st, e);
            }
        }
        if (rc == RC_OK) {
            tell_source_if_qemu_is_loading();
        }
        if (rc == RC_OK && r.at == before) {
            rc = ocf_now_ms() - heard > SILENT_MS
                     ? err_set(e, RC_UNREACHABLE,
                               "the source node stopped reporting its progress in saving the VM's memory")
                     : check_restore_not_aborted(e);
            ocf_sleep_ms(POLL_MS);
        }
    }
    return rc;
}

/* Discards a partly received VM. libvirt fails the restore when the pipe ends early, but it might not have
 * opened the pipe yet, so the end of file is signalled repeatedly. */
static void discard_received_vm(void)
{
    AUTO_DOMAIN virDomainPtr dom = NULL;

    if (r.out >= 0) {
        (void)close(r.out);
    }
    while (r.begun && r.restored == 0) {
        int again = open(r.pipe, O_RDWR | O_NONBLOCK | O_CLOEXEC);

        if (again >= 0) {
            (void)close(again);
        }
        ocf_sleep_ms(POLL_MS);
    }
    if (r.restored > 0 && virt_find(r.conn, vm.uuid, &dom) > 0) {
        (void)virDomainDestroy(dom);
    }
}

/* Writes a file that records which saved state was received or, if `failure_reason` is set, why receiving
 * failed. The action `restore` reads it, because only that action can report the failure to the operator. */
static int write_received_state_record(const struct state *st, const char *failure_reason, struct err *e)
{
    char path[PATH_MAX], text[512];

    received_state_record_path(path);
    if (failure_reason != NULL) {
        (void)snprintf(text, sizeof text, FAILED "%.400s", failure_reason);
    } else {
        format_received_state_record(st, qemu_find(vm.uuid), text);
    }
    return files_replace(path, text, strlen(text), 0600, e);
}

static int check_vm_absent(void)
{
    virDomainPtr dom;
    int found = vm_find_before_launch(r.conn, &dom);

    if (found > 0) {
        (void)virDomainFree(dom);
    }
    return found == 0 && qemu_find(vm.uuid) == 0
               ? vm_refuse_other_starters(r.conn)
               : ocf_fail(OCF_ERR_GENERIC,
                          "cannot preload the memory of VM '%s' for quick migration: the VM may already "
                          "exist on this host",
                          vm.name);
}

static int run_receive_memory_action(struct action *a)
{
    struct err e = ERR_INIT;
    CLEANUP(state_fini) struct state st = {.n_disks = 0};
    int rc;

    r.conn = a->conn;
    rc = check_vm_absent();
    r.sum = growing_checksum_new();
    r.chunk = aligned_alloc(GROWING_BLOCK, GROWING_CHUNK);
    if (rc == OCF_SUCCESS && (r.sum == NULL || r.chunk == NULL)) {
        rc = ocf_fail(OCF_ERR_GENERIC, "out of memory");
    }
    if (rc == OCF_SUCCESS &&
        (cpu_check_host_has_features(a->conn, ocf_get("cpu_features"), &e) != RC_OK ||
         receive_memory(&st, &e) != RC_OK || write_received_state_record(&st, NULL, &e) != RC_OK)) {
        discard_received_vm();
        (void)write_received_state_record(&st, e.msg, NULL);
        growing_write_reader_reply(f.told, f.tag, GROWING_GIVEN_UP);
        rc = ocf_fail(OCF_ERR_GENERIC,
                      "cannot pre-copy the memory of running VM '%s' from the source node to this node: %s",
                      vm.name, e.msg);
    }
    (void)unlink(r.pipe);
    buf_fini(&r.head);
    return rc;
}

static int prepare_receive_memory_action(struct action *a)
{
    int rc = init_save_file_paths(a);

    if (rc == OCF_SUCCESS &&
        snprintf(r.pipe, sizeof r.pipe, "%s/%s.memory", ocf_get("lock_dir"), vm.uuid) >= PATH_MAX) {
        return ocf_fail(OCF_ERR_CONFIGURED, "parameter 'lock_dir' is too long");
    }
    return rc;
}

/* The action requires clusterd to stay running (NEEDS_LAUNCHER), because otherwise nothing would use the
 * received VM. */
const struct action_row action_receive = {
    .name = "receive",
    .timeout_s = 600,
    .description =
        "speeds up a quick migration. While 'save' with warm=1 writes the VM's memory on the source node, "
        "this action loads it into a paused domain here. 'restore' with warm=1 then uses that domain.",
    .needs = NEEDS_UUID | NEEDS_LAUNCHER | NEEDS_LOCK | NEEDS_LIBVIRT,
    .params = {"state_file", "tag"},
    .prepare = prepare_receive_memory_action,
    .run = run_receive_memory_action,
};

/* ---- the action `restore` ---- */

static int refuse_restore(const char *reason)
{
    return ocf_fail(OCF_ERR_GENERIC,
                    "cannot restore VM '%s' from saved state '%s': %s; nothing was started; cold boot the VM "
                    "instead (S7)",
                    vm.name, f.file, reason);
}

/* Checks that the state belongs to this VM and to the expected save. */
static int check_state_belongs_to_vm(const struct state *st, struct err *e)
{
    if (strcmp(st->uuid, vm.uuid) != 0) {
        return err_set(e, RC_REFUSED, "the saved state belongs to another VM (UUID %s)", st->uuid);
    }
    if (strcmp(st->tag, f.tag) != 0) {
        return err_set(e, RC_REFUSED,
                       "the saved state is from a different save of this VM (save ID '%s', expected '%s')",
                       st->tag, f.tag);
    }
    return RC_OK;
}

/* Checks that the disks are unchanged and that the state file is intact. The cheaper check comes first. */
static int check_saved_state_and_disks(const struct state *st, struct err *e)
{
    struct hash sum;
    uint64_t bytes;
    int rc = state_check_disks(st, e);

    if (rc == RC_OK) {
        rc = state_checksum(f.file, &bytes, &sum, e);
    }
    if (rc == RC_OK && (bytes != st->bytes || !hash_eq(sum, st->checksum))) {
        rc = err_set(e, RC_CORRUPT,
                     "the saved state is damaged: the file's %s has changed since the VM was saved",
                     bytes != st->bytes ? "size" : "checksum");
    }
    return rc == RC_OK && bounded_cancelled()
               ? err_set(e, RC_FAILED, "the operation was cancelled or timed out")
               : rc;
}

/*
 * Deals with a domain that already exists when `restore` runs. Returns true if it is paused and the action
 * `receive` has loaded state `st` into it (C6). A running domain is left alone. Any other was loaded
 * incompletely and never ran, so it is destroyed and *found is set to 0; the VM is then restored from the
 * file. Does nothing unless the parameter `warm` is set.
 */
static bool keep_preloaded_vm_or_destroy(virDomainPtr dom, const struct state *st, int *domain_exists)
{
    enum virt_state state = virt_state(dom);

    if (!ocf_bool("warm") || state == VIRT_RUNNING) {
        return false;
    }
    if (st != NULL && state == VIRT_PAUSED && qemu_has_loaded_state(st)) {
        return true;
    }
    if (virDomainDestroy(dom) == 0 && qemu_wait_end(vm.uuid, ocf_left_ms() / 2) == 0) {
        *domain_exists = 0;
    }
    return false;
}

static int check_vm_absent_or_preloaded(virConnectPtr conn, const struct state *st, bool *preloaded)
{
    virDomainPtr dom;
    int found = vm_find_before_launch(conn, &dom);

    if (found > 0) {
        *preloaded = keep_preloaded_vm_or_destroy(dom, st, &found);
        (void)virDomainFree(dom);
    } else if (found == 0 && ocf_bool("warm") && st != NULL) {
        (void)qemu_has_loaded_state(st); /* prints why `receive` failed */
    }
    if (found < 0) {
        return vm_fail("query libvirt for");
    }
    if (*preloaded) {
        return OCF_SUCCESS;
    }
    tpm_stop_if_unused(vm.uuid); /* an aborted start might have left the TPM emulator running */
    if (found > 0 || qemu_find(vm.uuid) != 0) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "cannot restore VM '%s': it already exists on this host; stop it first", vm.name);
    }
    return OCF_SUCCESS;
}

/* Fails if another QEMU has one of the disks open for writing. QEMU itself would allow a second restore of
 * a VM that is restored and paused elsewhere (S8). */
static int check_no_other_disk_writer(const struct state *st)
{
    for (size_t i = 0; i < st->n_disks; i++) {
        if (imagelock_is_written(st->disks[i].path) == 1) {
            return vm_fail_locked(st->disks[i].path);
        }
    }
    return OCF_SUCCESS;
}

/*
 * Makes QEMU lock the images now (S8). QEMU 10 locks the images of a restored VM only when the VM resumes,
 * which for a suspended VM may be days later. If this fails, resuming tries again and reports the error.
 */
static void make_qemu_lock_disk_images(virConnectPtr conn, const struct state *st)
{
    AUTO_DOMAIN virDomainPtr dom = NULL;
    AUTO_FREE char *answer = NULL;
    bool unlocked = false;

    for (size_t i = 0; i < st->n_disks && !unlocked; i++) {
        unlocked = imagelock_is_written(st->disks[i].path) == 0;
    }
    if (unlocked && virt_find(conn, vm.uuid, &dom) > 0) {
        vm_take_images(dom);
        (void)virDomainQemuMonitorCommand(
            dom, "{\"execute\":\"blockdev-set-active\",\"arguments\":{\"active\":true}}", &answer, 0);
    }
}

/* Copies the saved state's <cpu> element into the VM's local definition. A state from another site is
 * restored with the local definition, because its own XML names that site's files (H1). But libvirt
 * requires the <cpu> to be exactly as saved. */
static int copy_saved_cpu_into_definition(const char *saved_domain_xml)
{
    xmlNode *root = xmlDocGetRootElement(vm.domain.tree), *old = xml_child(root, "cpu", true), *cpu;
    CLEANUP(domain_fini) struct domain was = {.tree = NULL};
    struct err e = ERR_INIT;
    int rc = domain_load(saved_domain_xml, strlen(saved_domain_xml), "the domain XML in the saved state",
                         &was, &e);

    cpu = rc == RC_OK ? xml_child(xmlDocGetRootElement(was.tree), "cpu", true) : NULL;
    if (rc == RC_OK && old != NULL) {
        xml_remove_element(old);
    }
    if (cpu != NULL && xmlAddChild(root, xmlDocCopyNode(cpu, vm.domain.tree, 1)) == NULL) {
        rc = err_set(&e, RC_NO_MEMORY, "out of memory");
    }
    rc = rc == RC_OK ? domain_renew(&vm.domain) : rc;
    return rc == RC_OK ? OCF_SUCCESS : ocf_fail_err(OCF_ERR_GENERIC, &e);
}

/* Builds the domain XML for the restore if the disks have moved since the save. The caller frees *xml,
 * which is NULL if the saved XML needs no change. */
static int build_restore_xml(virConnectPtr conn, const struct state *st, char **xml)
{
    struct err e = ERR_INIT;
    AUTO_FREE char *saved = NULL;

    *xml = NULL;
    if (st->n_names == 0 && st->moved_ms == 0) {
        return OCF_SUCCESS;
    }
    saved = virDomainSaveImageGetXMLDesc(conn, f.file, VIR_DOMAIN_SAVE_IMAGE_XML_SECURE);
    if (saved == NULL) {
        return vm_fail("read the domain XML in the saved state of");
    }
    if (st->moved_ms != 0) {
        int rc = copy_saved_cpu_into_definition(saved);

        *xml = rc == OCF_SUCCESS ? strdup(vm.domain.xml) : NULL;
        return rc;
    }
    *xml = rename_paths_in_xml(saved, (const char *const *)st->names, st->n_names, &e);
    return *xml != NULL ? OCF_SUCCESS : ocf_fail_err(OCF_ERR_GENERIC, &e);
}

/* Restores the VM paused. It is resumed only after the journal records the saved state as consumed (C6). */
static int restore_vm_from_save_file(virConnectPtr conn, const struct state *st)
{
    char *xml;
    int rc = build_restore_xml(conn, st, &xml);

    rc = rc == OCF_SUCCESS ? firmware_build_restore_xml(conn, f.file, &xml) : rc;
    if (rc == OCF_SUCCESS && virDomainRestoreFlags(conn, f.file, xml, VIR_DOMAIN_SAVE_PAUSED) < 0) {
        rc = vm_fail_start("restore");
    }
    free(xml);
    return rc;
}

static int lock_disks_and_restore_vm(virConnectPtr conn, const struct state *st, long checksum_duration_ms)
{
    long began = ocf_now_ms();
    enum virt_state state = VIRT_UNKNOWN;
    AUTO_DOMAIN virDomainPtr dom = NULL;
    int rc = vm_lock_disks();

    rc = rc == OCF_SUCCESS ? restore_vm_from_save_file(conn, st) : rc;
    if (rc != OCF_SUCCESS) {
        tpm_stop_if_unused(vm.uuid);
        disk_keeper_stop(vm.uuid);
        return rc;
    }
    if (virt_find(conn, vm.uuid, &dom) > 0) {
        if (st->moved_ms != 0) {
            virt_mark(dom);
        }
        state = virt_state(dom);
        if (bounded_cancelled() || state != VIRT_PAUSED) {
            (void)virDomainDestroy(dom);
        }
    }
    ocf_say("state: %s", virt_state_word(state));
    if (bounded_cancelled() || state != VIRT_PAUSED) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "VM '%s': the restore %s and was rolled back; the saved state is unchanged", vm.name,
                        state != VIRT_PAUSED ? "did not leave the VM paused" : "was cancelled");
    }
    ocf_say("restored: checksum_ms=%ld restore_ms=%ld", checksum_duration_ms, ocf_now_ms() - began);
    return OCF_SUCCESS;
}

/* Prepares the local definition as for a normal start, for a saved state that came from another site (H1). */
static int prepare_local_definition(void)
{
    int rc = vm_check_needs();

    if (rc == OCF_SUCCESS && domain_add_backing_chains(&vm.domain) != RC_OK) {
        rc = ocf_fail(OCF_ERR_GENERIC, "VM '%s': out of memory", vm.name);
    }
    return rc == OCF_SUCCESS ? firmware_prepare_start(&vm.domain) : rc;
}

static int prepare_definition_and_firmware(const struct state *st)
{
    struct err e = ERR_INIT;

    if (!*ocf_get("config")) {
        return st->moved_ms != 0
                   ? refuse_restore("the saved state comes from another site, so parameter 'config' "
                                    "(the domain XML) is required")
                   : OCF_SUCCESS;
    }
    if (vm_definition(&vm.domain, &e) != RC_OK) {
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    return st->moved_ms != 0 ? prepare_local_definition() : firmware_prepare_restore(&vm.domain);
}

static int run_restore(struct action *a)
{
    struct err e = ERR_INIT;
    long began = ocf_now_ms();
    bool received = false;
    CLEANUP(state_fini) struct state st = {.n_disks = 0};
    int known = state_read(f.meta, &st, &e), rc;

    if (known == RC_OK) {
        known = check_state_belongs_to_vm(&st, &e);
    }
    rc = check_vm_absent_or_preloaded(a->conn, known == RC_OK ? &st : NULL, &received);
    if (received) {
        make_qemu_lock_disk_images(a->conn, &st);
        ocf_say("state: %s", virt_state_word(VIRT_PAUSED));
        ocf_say("restored: while it was written");
        return rc;
    }
    if (rc == OCF_SUCCESS) {
        rc = vm_refuse_other_starters(a->conn);
    }
    if (rc == OCF_SUCCESS && (known != RC_OK || check_saved_state_and_disks(&st, &e) != RC_OK)) {
        rc = refuse_restore(e.msg);
    }
    if (rc == OCF_SUCCESS && cpu_check_host_has_features(a->conn, ocf_get("cpu_features"), &e) != RC_OK) {
        rc = ocf_fail(OCF_ERR_GENERIC, "cannot restore VM '%s': %s; the saved state is unchanged", vm.name,
                      e.msg);
    }
    if (rc == OCF_SUCCESS) {
        rc = check_no_other_disk_writer(&st);
    }
    if (rc == OCF_SUCCESS) {
        rc = prepare_definition_and_firmware(&st);
    }
    if (rc == OCF_SUCCESS) {
        rc = lock_disks_and_restore_vm(a->conn, &st, ocf_now_ms() - began);
    }
    if (rc == OCF_SUCCESS) {
        make_qemu_lock_disk_images(a->conn, &st);
    }
    return rc;
}

const struct action_row action_restore = {
    .name = "restore",
    .timeout_s = 600,
    .description = "restores the VM from state_file and leaves it paused. Fails if the file's tag does not "
                   "match parameter 'tag', or if the file or a disk has changed since the VM was saved.",
    .needs = NEEDS_UUID | NEEDS_LOCK | NEEDS_LIBVIRT,
    .params = {"state_file", "tag"},
    .prepare = init_save_file_paths,
    .unmet = action_report_launch_not_possible,
    .run = run_restore,
};
