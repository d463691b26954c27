#include "move/receive.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/rc.h"
#include "base/files.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "vm/action.h"
#include "vm/cpu.h"
#include "vm/vm.h"
#include "move/growing.h"
#include "move/restore_pipe.h"
#include "move/save_files.h"

#define POLL_MS   10
#define REPLY_MS  25
#define BEAT_MS   500
#define SILENT_MS 30000 /* timeout for new data; long, because the source's sync can be slow */
#define READ_MS   2000  /* how long data that the source reports as written can stay unreadable */
#define FAILED    "failed: "

static struct save_files f;

static struct {
    int data;
    struct growing_sum *sum;
    uint8_t *chunk;
    _Atomic uint64_t at; /* bytes of the save file read so far */
    struct state state;  /* once the source has completed it */
    pthread_mutex_t replying;
    struct growing reply; /* the last one */
} r = {.data = -1, .replying = PTHREAD_MUTEX_INITIALIZER};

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

bool receive_has_loaded_state(const struct state *st)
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
    long until = monotonic_ms() + READ_MS;
    ssize_t n;

    while ((n = pread(r.data, r.chunk, whole, (off_t)r.at)) < (ssize_t)want) {
        if (n < 0 || monotonic_ms() > until) {
            return err_set(e, RC_IO, "cannot read the saved memory: %s",
                           n < 0 ? strerror(errno)
                                 : "this node can read only part of the data that the source node wrote to "
                                   "the memory file");
        }
        ocf_sleep_ms(POLL_MS);
    }
    if (r.at == 0 && !growing_mark_header_complete(r.chunk, want)) {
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
 * the file is complete, its last chunk is not passed on: it stays in r.chunk, and *last_chunk_len gets its
 * length. */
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
            rc = restore_pipe_write(r.chunk, (size_t)n, e);
        }
    }
    return rc == RC_OK && g->bytes > 0 ? verify_saved_memory_checksum(g, e) : rc;
}

/* Checks that the metadata matches the received state and that the disks are unchanged (S7). Then sends
 * the last chunk to QEMU. */
static int finish_receiving_memory(const struct growing *g, ssize_t last_chunk_len, struct err *e)
{
    struct state *st = &r.state;
    int rc = state_read(f.meta, st, e);

    if (rc == RC_OK && (strcmp(st->tag, g->tag) != 0 || strcmp(st->uuid, vm.uuid) != 0 ||
                        st->bytes != g->bytes || !hash_eq(st->checksum, g->sum) || last_chunk_len == 0)) {
        rc = err_set(e, RC_CORRUPT, "the VM's saved memory does not match its metadata file '%s'", f.meta);
    }
    rc = rc == RC_OK ? state_check_disks(st, e) : rc;
    return rc == RC_OK ? restore_pipe_write(r.chunk, (size_t)last_chunk_len, e) : rc;
}

static int follow_save_file(struct err *e)
{
    long heard = monotonic_ms();
    uint64_t beat = 0;
    struct growing g;
    ssize_t last = 0;
    int rc = RC_OK;

    while (rc == RC_OK) {
        int known = growing_read_progress(f.told, &g, e);
        uint64_t before = r.at;

        if (known == RC_OK && strcmp(g.tag, f.tag) == 0) {
            heard = g.beat != beat ? monotonic_ms() : heard;
            beat = g.beat;
            rc = g.is == GROWING_GIVEN_UP
                     ? err_set(
                           e, RC_REFUSED,
                           "the source node aborted the live save (saving the VM's memory while the VM runs)")
                     : feed_available_memory_to_libvirt(&g, &last, e);
            if (rc == RC_OK && g.is == GROWING_WHOLE) {
                return finish_receiving_memory(&g, last, e);
            }
        }
        if (rc == RC_OK && r.at == before) {
            rc = monotonic_ms() - heard > SILENT_MS
                     ? err_set(e, RC_UNREACHABLE,
                               "the source node stopped reporting its progress in saving the VM's memory")
                     : restore_pipe_check(e);
            ocf_sleep_ms(POLL_MS);
        }
    }
    return rc;
}

/* ---- replies to the source ---- */

/* Returns false if the final reply has already been given. */
static bool reply(enum growing_status status, uint64_t loaded, const char *refusal)
{
    bool is_open;

    (void)pthread_mutex_lock(&r.replying);
    is_open = r.reply.is == GROWING_ON;
    if (is_open) {
        r.reply = (struct growing){.is = status, .beat = r.reply.beat + 1, .bytes = loaded};
        (void)snprintf(r.reply.tag, sizeof r.reply.tag, "%s", f.tag);
        growing_write_reader_reply(f.told, &r.reply, refusal);
    }
    (void)pthread_mutex_unlock(&r.replying);
    return is_open;
}

/* Tells the source that this agent is alive, and how much QEMU has loaded, so that the source does not run
 * ahead. This is a thread of its own, because the write can wait behind the source's. */
static void *run_reply_thread(void *unused)
{
    uint64_t replied = 0;
    long due = 0;

    for (;; ocf_sleep_ms(REPLY_MS)) {
        uint64_t loaded = restore_pipe_is_being_read() ? r.at : 0;

        if (loaded == replied && monotonic_ms() < due) {
            continue;
        }
        if (!reply(GROWING_ON, loaded, NULL)) {
            return unused;
        }
        replied = loaded;
        due = monotonic_ms() + BEAT_MS;
    }
}

/* ---- the action ---- */

/* A reply would be lost before the source has created the progress file. clusterd cancels this action if the
 * save fails before that. */
static int await_progress_file(struct err *e)
{
    struct growing g;

    while (growing_read_progress(f.told, &g, NULL) != RC_OK || strcmp(g.tag, f.tag) != 0) {
        if (restore_pipe_check(e) != RC_OK) {
            return e->rc;
        }
        ocf_sleep_ms(POLL_MS);
    }
    return RC_OK;
}

static int receive_memory(virConnectPtr conn, struct err *e)
{
    pthread_t replier;
    bool refused;

    if (await_progress_file(e) != RC_OK ||
        cpu_check_host_has_features(conn, ocf_get("cpu_features"), e) != RC_OK) {
        return e->rc;
    }
    r.sum = growing_checksum_new();
    r.chunk = aligned_alloc(GROWING_BLOCK, GROWING_CHUNK);
    if (r.sum == NULL || r.chunk == NULL || pthread_create(&replier, NULL, run_reply_thread, NULL) != 0) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    (void)pthread_detach(replier);
    return restore_pipe_run(conn, NULL, follow_save_file, &refused, e);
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

static int check_vm_absent(virConnectPtr conn)
{
    virDomainPtr dom;
    int found = vm_find_before_launch(conn, &dom);

    if (found > 0) {
        (void)virDomainFree(dom);
    }
    return found == 0 && qemu_find(vm.uuid) == 0
               ? vm_refuse_other_starters(conn)
               : ocf_fail(OCF_ERR_GENERIC,
                          "cannot preload the memory of VM '%s' for quick migration: the VM may already "
                          "exist on this host",
                          vm.name);
}

static int run_receive_memory_action(struct action *a)
{
    AUTO_DOMAIN virDomainPtr dom = NULL;
    struct err e = ERR_INIT;
    int rc = check_vm_absent(a->conn);

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    action_record_action_in_lock_file();
    rc = receive_memory(a->conn, &e);
    if (rc == RC_OK && write_received_state_record(&r.state, NULL, &e) == RC_OK) {
        (void)reply(GROWING_WHOLE, r.at, NULL); /* C6: the source may now stop its QEMU */
        return OCF_SUCCESS;
    }
    if (rc == RC_OK && virt_find(a->conn, vm.uuid, &dom) > 0) {
        action_roll_back_launch(dom);
    }
    (void)write_received_state_record(&r.state, e.msg, NULL);
    (void)reply(GROWING_GIVEN_UP, 0, e.msg);
    return ocf_fail(OCF_ERR_GENERIC,
                    "cannot pre-copy the memory of running VM '%s' from the source node to this node: %s",
                    vm.name, e.msg);
}

static int prepare_receive_memory_action(struct action *a)
{
    (void)a;
    return save_files_init(&f);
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
