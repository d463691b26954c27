/*
 * store_switchover.c - the replica site's part of a planned failover (H1). Records the request, and then
 * either that the primary site has given up the VM or that the request was cancelled.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/files.h"
#include "base/program.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "disk/state.h"
#include "domain/domain.h"
#include "replica/delta/disk.h"
#include "common/clock.h"
#include "replica/store/store_impl.h"

/* ---- the VM's memory ---- */

/*
 * A failover can include the VM's memory (H1). The primary site saves it to a file, and this site's agents
 * restore that file like a state that they had saved themselves (C6).
 *
 * The memory is valid only for one failover request, and only with the disks as they were when the primary
 * site gave up the VM. Cancelling the request deletes it.
 */

#define PLACE "/.clusterd" /* a volume's directory for saved states (see core/apply/job.c) */

/* Returns RC_REFUSED unless the failover request with this number is pending. */
static int check_failover_request_pending(const struct store *s, uint64_t request_number, struct err *e)
{
    if (s->wanted == WANTED_NOT || s->wish != request_number) {
        return err_set(e, RC_REFUSED, "the planned failover of VM '%s' was cancelled (H1)", s->name);
    }
    return RC_OK;
}

static void memory_file_path(const struct store *s, const char *suffix, char path[STORE_PATH])
{
    store_format_file_path(s, path, "memory.%" PRIu64 "%s", s->wish, suffix);
}

int store_prepare_memory_upload(struct store *s, uint64_t request_number, uint64_t bytes, char path[4096],
                                uint64_t *resume_offset, struct err *e)
{
    int rc = check_failover_request_pending(s, request_number, e);
    struct stat st;

    *resume_offset = 0;
    if (rc != RC_OK) {
        return rc;
    }
    memory_file_path(s, "", path);
    if (stat(path, &st) == 0) {
        *resume_offset = bytes; /* already stored; the "done" reply was lost */
        return RC_OK;
    }
    memory_file_path(s, ".part", path);
    if (lstat(path, &st) == 0 && (uint64_t)st.st_size <= bytes) {
        *resume_offset = (uint64_t)st.st_size;
    } else if (unlink(path) < 0 && errno != ENOENT) {
        return err_set(e, RC_IO, "cannot remove '%s': %s", path, strerror(errno));
    }
    return store_check_quota_and_space(s, bytes - *resume_offset, e);
}

int store_commit_received_memory(struct store *s, uint64_t request_number, const char *checksum,
                                 struct err *e)
{
    int rc = check_failover_request_pending(s, request_number, e);
    char part[STORE_PATH], path[STORE_PATH];

    if (rc == RC_OK && strlen(checksum) != sizeof s->memory - 1) {
        rc = err_set(e, RC_BAD_INPUT, "the VM's saved memory arrived without a checksum");
    }
    if (rc != RC_OK) {
        return rc;
    }
    memory_file_path(s, ".part", part);
    memory_file_path(s, "", path);
    if (rename(part, path) < 0 && (errno != ENOENT || access(path, F_OK) < 0)) {
        return err_set(e, RC_IO, "cannot store '%s': %s", path, strerror(errno));
    }
    (void)snprintf(s->memory, sizeof s->memory, "%s", checksum);
    return store_save_index(s, e);
}

/* Deletes the VM memory file that the primary site has sent. The caller must call store_save_index(). */
static void delete_received_memory(struct store *s)
{
    char path[STORE_PATH];

    s->memory[0] = '\0';
    memory_file_path(s, ".part", path);
    (void)unlink(path);
    memory_file_path(s, "", path);
    (void)unlink(path);
}

/* ---- installing the memory after a failover ---- */

/* Builds the path VOLUME/.clusterd/UUID.save, and creates its directory. */
static int prepare_saved_state_path(const struct store *s, const char *volume_path, char out[STORE_PATH],
                                    struct err *e)
{
    int rc;

    (void)snprintf(out, STORE_PATH, "%s" PLACE, volume_path);
    rc = files_mkdirs(out, 0711, e);
    (void)snprintf(out + strlen(out), STORE_PATH - strlen(out), "/%s.save", s->uuid);
    return rc;
}

/* Fills in the metadata that ties the saved state to the VM and its disks at this site. */
static int fill_saved_state_meta(const struct store *s, const char *path, const char *xml, struct state *st,
                                 struct err *e)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    time_t now = time(NULL);
    struct tm tm;
    struct stat file;
    int rc = stat(path, &file) == 0 ? RC_OK : err_set(e, RC_IO, "'%s': %s", path, strerror(errno));

    rc = rc == RC_OK ? domain_load(xml, strlen(xml), "the VM's definition", &d, e) : rc;
    (void)snprintf(st->uuid, sizeof st->uuid, "%.36s", s->uuid);
    (void)snprintf(st->tag, sizeof st->tag, "%" PRIu64, s->wish);
    (void)strftime(st->time, sizeof st->time, "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&now, &tm));
    st->was_running = true;
    st->moved_ms = s->still_ms > 0 ? s->still_ms : 1;
    st->bytes = rc == RC_OK ? (uint64_t)file.st_size : 0;
    if (rc == RC_OK && !state_hash(s->memory, &st->checksum)) {
        rc =
            err_set(e, RC_CORRUPT, "the checksum of the VM's saved memory ('%.40s') is malformed", s->memory);
    }
    return rc == RC_OK ? state_look_at_disks(&d, st, e) : rc;
}

static int write_saved_state_metadata(const struct state *st, const char *save_file_path, struct err *e)
{
    char path[STORE_PATH + 8];
    CLEANUP(buf_fini) struct buf b = BUF_INIT;

    (void)snprintf(path, sizeof path, "%s.meta", save_file_path);
    state_format(st, &b);
    return b.failed ? err_set(e, RC_NO_MEMORY, "out of memory") : files_replace(path, b.data, b.len, 0600, e);
}

/* True if the received memory is already at `save_file_path`, from where the agents restore it, and has not
 * been restored yet. */
static bool is_saved_state_installed(const struct store *s, const char *save_file_path)
{
    char path[STORE_PATH + 8];
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    CLEANUP(state_fini) struct state st = {0};

    (void)snprintf(path, sizeof path, "%s.meta", save_file_path);
    return access(save_file_path, F_OK) == 0 && files_read(path, STATE_META_MAX, &b, NULL) == RC_OK &&
           state_parse((const char *)b.data, b.len, &st, NULL) == RC_OK &&
           strtoull(st.tag, NULL, 10) == s->wish;
}

/* Renames the file, or copies it if `to` is on another volume. `to` appears only when it is complete. */
static int move_file(const char *from, const char *to, struct err *e)
{
    char copy[STORE_PATH + 8];
    int rc;

    if (rename(from, to) == 0) {
        return RC_OK;
    }
    if (errno != EXDEV) {
        return err_set(e, RC_IO, "cannot move '%s' to '%s': %s", from, to, strerror(errno));
    }
    (void)snprintf(copy, sizeof copy, "%s.tmp", to);
    rc = program_run((const char *const[]){"cp", "-p", "--reflink=auto", "--", from, copy, NULL}, e);
    rc = rc == RC_OK ? image_sync(copy, e) : rc;
    if (rc == RC_OK && (rename(copy, to) < 0 || unlink(from) < 0)) {
        rc = err_set(e, RC_IO, "cannot move '%s' to '%s': %s", from, to, strerror(errno));
    }
    (void)unlink(copy);
    return rc;
}

int store_install_received_memory(struct store *s, const char *volume_path, const char *xml,
                                  uint64_t *saved_state_tag, struct err *e)
{
    char path[STORE_PATH], place[STORE_PATH];
    CLEANUP(state_fini) struct state st = {0};
    int rc;

    *saved_state_tag = 0;
    if (s->memory[0] == '\0') {
        return RC_OK;
    }
    memory_file_path(s, "", path);
    rc = prepare_saved_state_path(s, volume_path, place, e);
    if (rc != RC_OK || access(path, F_OK) < 0) {
        *saved_state_tag = rc == RC_OK && is_saved_state_installed(s, place) ? s->wish : 0;
        return rc;
    }
    rc = fill_saved_state_meta(s, path, xml, &st, e);
    rc = rc == RC_OK ? write_saved_state_metadata(&st, place, e) : rc;
    rc = rc == RC_OK ? move_file(path, place, e) : rc;
    *saved_state_tag = rc == RC_OK ? s->wish : 0;
    return rc;
}

/* ---- the failover request ---- */

static int set_failover_state(struct store *s, enum store_failover_state wanted, struct err *e)
{
    int rc;

    s->wanted = wanted;
    rc = store_save_index(s, e);
    if (rc != RC_OK) {
        store_reload_index(s);
    }
    return rc;
}

int store_request_failover(struct store *s, struct err *e)
{
    uint64_t ms;
    int rc = store_check_writable(s, e);

    if (rc != RC_OK || s->wanted != WANTED_NOT) {
        return rc;
    }
    if (s->points == 0) {
        return err_set(e, RC_NOT_FOUND, "the replica of VM '%s' has no complete recovery point yet", s->name);
    }
    /* The primary site must not stop a VM that this site cannot start. */
    rc = store_check_can_decrypt(s, e);
    if (rc != RC_OK) {
        return rc;
    }
    ms = (uint64_t)realtime_ms();
    delete_received_memory(s);
    s->wish = ms > s->wish ? ms : s->wish + 1; /* request numbers must always increase */
    return set_failover_state(s, WANTED, e);
}

int store_record_vm_handover(struct store *s, uint64_t request_number, const struct store_release *handover,
                             struct err *e)
{
    int rc = store_check_writable(s, e);

    rc = rc == RC_OK ? check_failover_request_pending(s, request_number, e) : rc;
    if (rc != RC_OK || s->wanted == WANTED_GIVEN) {
        return rc;
    }
    if (handover->memory && s->memory[0] == '\0') {
        return err_set(e, RC_REFUSED, "the saved memory of VM '%s' has not arrived at the replica site",
                       s->name);
    }
    if (!handover->memory) { /* the primary site has discarded the VM's memory */
        delete_received_memory(s);
    }
    s->ran = handover->ran;
    s->still_ms = handover->still_ms;
    return set_failover_state(s, WANTED_GIVEN, e);
}

int store_cancel_failover(struct store *s, struct err *e)
{
    int rc = store_check_writable(s, e);

    if (rc != RC_OK || s->wanted == WANTED_NOT) {
        return rc;
    }
    delete_received_memory(s);
    return set_failover_state(s, WANTED_NOT, e);
}

int store_check_vm_handed_over(const struct store *s, uint64_t request_number, struct err *e)
{
    int rc = s->state == STORE_TAKEN_OVER ? RC_OK : check_failover_request_pending(s, request_number, e);

    if (rc == RC_OK && s->state != STORE_TAKEN_OVER && s->wanted != WANTED_GIVEN) {
        rc = err_set(e, RC_REFUSED,
                     "VM '%s' cannot start at the replica site yet: the primary site must first confirm that "
                     "the VM is stopped and handed over (H1)",
                     s->name);
    }
    return rc;
}

int store_update_settings(struct store *s, uint32_t points_to_keep, const struct store_settings *t,
                          struct err *e)
{
    bool same = s->keep == points_to_keep && strcmp(s->terms.priority, t->priority) == 0 &&
                s->terms.every_ms == t->every_ms && s->terms.limit == t->limit;

    s->keep = points_to_keep;
    s->terms = *t;
    return same ? RC_OK : store_save_index(s, e);
}
