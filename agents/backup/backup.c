#include "backup/backup.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/files.h"
#include "common/call.h"
#include "common/cleanup.h"
#include "common/json.h"
#include "common/json_access.h"
#include "common/progress_line.h"
#include "common/rc.h"
#include "common/shortcomings_json.h"
#include "common/units.h"
#include "common/clock.h"
#include "backup/history.h"
#include "backup/hook.h"
#include "backup/report.h"
#include "backup/retention.h"
#include "backup/verify.h"
#include "replica/send/cycle.h"
#include "replica/protocol/message.h"
#include "replica/send/source.h"
#include "replica/store/store.h"
#include "replica/store/store_impl.h"
#include "volume/mounts.h"

struct backup {
    struct sender to; /* first, because the target's functions get only this member */
    struct work work;
    struct work_site site;
    struct work_vm vm;
    struct json_object *request;
    struct history_writer writer;
    struct history_choice history;
    struct backup_hook hook;
    bool by_operator;
    struct json_object *deleted_ms; /* the times of the deleted points; borrowed from the result */
    int64_t wait_ms;
};

/* ---- the backup directory as the target of a cycle ---- */

#define COPY_CHUNK (4u << 20)

static void set_count(uint32_t *count, struct json_object *request, const char *key, const char *default_key)
{
    uint32_t at_least = (uint32_t)message_get_number(request, default_key);

    if (get_json(request, key) != NULL) {
        *count = (uint32_t)message_get_number(request, key);
    } else if (*count < at_least) {
        *count = at_least;
    }
}

/* A count that the request does not name stays as it is. */
static void set_retention(struct store *store, struct json_object *request)
{
    uint32_t keep = (uint32_t)message_get_number(request, "keep");
    uint32_t at_least = (uint32_t)message_get_number(request, "keep_at_least");

    if (keep > 0) {
        store->keep = keep;
    } else if (store->keep < at_least) {
        store->keep = at_least;
    } else if (store->keep == 0) {
        store->keep = BACKUP_KEEP;
    }
    set_count(&store->has->keep_weekly, request, "keep_weekly", "keep_weekly_at_least");
    set_count(&store->has->keep_monthly, request, "keep_monthly", "keep_monthly_at_least");
}

static int open_store(const struct sender *s, bool create_if_missing, struct store *store, struct err *e)
{
    const struct backup *b = (const struct backup *)s;
    int rc = store_open(store, s->site->folder, create_if_missing, e);

    if (rc != RC_OK) {
        return rc;
    }
    store->each = true;
    set_retention(store, b->request);
    store->on_progress = s->alive;
    /* The backup keeps only the VM's current cluster settings, not one set per recovery point. */
    json_object_put(store->has->settings);
    store->has->settings = json_object_get(get_json(b->request, "settings"));
    rc = history_check_writer(store->folder, &b->writer, e);
    return rc == RC_OK ? store_set_name(store, s->vm->name, e) : rc;
}

static int get_state(struct sender *s, struct replica_state *out, struct err *e)
{
    CLEANUP(store_close) struct store store = STORE_INIT;
    const struct layer *newest;
    int rc = open_store(s, false, &store, e);

    memset(out, 0, sizeof *out);
    if (rc != RC_OK) {
        return rc == RC_NOT_FOUND ? RC_OK : rc;
    }
    rc = store_flush(&store, e); /* what an interrupted backup has left */
    newest = store_find_layer_for_point(&store, 0);
    *out = (struct replica_state){.there = true,
                                  .must_compare = !backup_has_checksums(newest),
                                  .taken_over = store.state == STORE_TAKEN_OVER,
                                  .newest = store.newest,
                                  .coming = store.coming,
                                  .parts = store.parts};
    for (unsigned i = 0; newest != NULL && i < newest->disks; i++) {
        out->disk_size[i] = newest->disk[i].size;
    }
    return rc != RC_OK ? rc : store_get_disk_keys(&store, &out->keys, e);
}

/* Copies the delta file open as `source_fd` to `destination_path`, resuming at offset `resume_offset`. */
static int copy_rest_of_delta_file(const struct sender *s, int source_fd, const char *destination_path,
                                   uint64_t resume_offset, uint64_t total_size, struct err *e)
{
    AUTO_CLOSE int to = open(destination_path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    off_t next = (off_t)resume_offset;
    ssize_t n = 1;

    if (to >= 0 && lseek(to, next, SEEK_SET) == next) {
        while ((uint64_t)next < total_size && (n = sendfile(to, source_fd, &next, COPY_CHUNK)) > 0) {
            s->alive();
        }
    }
    if (to < 0 || n < 0 || (uint64_t)next < total_size) {
        (void)err_set(e, RC_IO, "cannot write '%s': %s", destination_path,
                      n == 0 ? "the source data is truncated" : strerror(errno));
    }
    return to >= 0 && (uint64_t)next >= total_size ? RC_OK : RC_IO;
}

static int store_delta(struct sender *s, int fd, const struct delta_head *head,
                       void (*progress)(void *ctx, uint64_t bytes), void *ctx, struct err *e)
{
    off_t size = lseek(fd, 0, SEEK_END);
    CLEANUP(store_close) struct store store = STORE_INIT;
    char path[4096];
    uint64_t at = 0;
    int rc = head->last ? backup_check_cancellation(((struct backup *)s)->request, e) : RC_OK;

    (void)progress;
    (void)ctx;
    rc = rc == RC_OK ? open_store(s, true, &store, e) : rc;
    if (rc == RC_OK && head->last && ((struct backup *)s)->by_operator) {
        store.has->operator_point = head->point;
        rc = store_save_index(&store, e);
    }
    if (rc != RC_OK) {
        return rc;
    }
    rc =
        store_prepare_delta_upload(&store, head->point, head->base, head->part, (uint64_t)size, path, &at, e);
    if (rc == RC_OK && at < (uint64_t)size) {
        rc = copy_rest_of_delta_file(s, fd, path, at, (uint64_t)size, e);
    }
    rc = rc == RC_OK ? store_commit_delta(&store, head->point, head->part, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    /* No delta stays pending, because its loss would go unnoticed. */
    store.is_compared = s->compares_all;
    return store_flush(&store, e);
}

static int get_checksums(struct sender *s, const char *disk, uint64_t first, size_t n, struct block_sum *out,
                         struct err *e)
{
    CLEANUP(store_close) struct store store = STORE_INIT;
    int rc = open_store(s, false, &store, e);

    return rc == RC_OK ? store_compute_block_checksums(&store, disk, first, n, out, e) : rc;
}

static const struct sender_target backup_directory = {get_state, store_delta, get_checksums};

#define FULL_BYTES (1u << 30) /* with less free space, a lack of it may be why a backup was refused */
#define AGAIN_S    2
#define PRUNE_S    86400 /* merging recovery points reports no progress */

/* ---- progress output ---- */

static struct {
    struct cycle_status news;
    const char *name;
    bool quiet;
    struct progress_line line;
    unsigned hang_s; /* SIGALRM ends the process after this long without progress; 0: never */
} now;               /* global, because the callback sender.alive() that prints it takes no argument */

static void show_progress(void)
{
    (void)alarm(now.hang_s);
    if (!now.quiet && now.news.copying && progress_line_is_due(&now.line)) {
        progress_line_show(&now.line, "%s: read %s of %s from the disks", now.name,
                           size_text(now.news.bytes).text, size_text(now.news.of).text);
    }
}

/* Reports that the VM is busy and pauses before a retry. Returns false once the deadline has passed. */
static bool wait_before_busy_vm_retry(const struct err *busy_error, int64_t deadline_ms,
                                      char last_printed_message[512])
{
    progress_line_erase(&now.line);
    if (!now.quiet && strcmp(last_printed_message, busy_error->msg) != 0) {
        (void)fprintf(stderr, "%s: waiting: %s\n", now.name, busy_error->msg);
        (void)snprintf(last_printed_message, 512, "%s", busy_error->msg);
    }
    (void)sleep(AGAIN_S);
    return monotonic_ms() < deadline_ms;
}

/* ---- creating a backup ---- */

static void copy_json_string_member(char *out, size_t size, struct json_object *o, const char *key)
{
    (void)snprintf(out, size, "%s", message_get_text(o, key));
}

/* True if clusterd confirms that the VM is stopped, and that nothing has acted on it since the backup was
 * requested. */
static bool has_vm_stayed_off(const struct sender *to)
{
    struct json_object *args = json_object_new_object();
    AUTO_JSON struct json_object *answer = NULL;
    struct client *client = NULL;
    struct err e = ERR_INIT;
    int rc;

    put_text(args, "vm", to->vm->name);
    rc = call_clusterd(&client, "replica scratch", args, &answer, &e);
    call_free_client(client);
    return rc == RC_OK && to->vm->changed != 0 && message_get_number(answer, "off_since") == to->vm->changed;
}

static int check_vm_stayed_off(const struct backup *b, struct err *e)
{
    if (b->to.stayed_off == NULL || has_vm_stayed_off(&b->to)) {
        return RC_OK;
    }
    (void)err_set(e, RC_BUSY,
                  "this node cannot confirm that the VM stays stopped while its block devices or network "
                  "disks are read: the VM was started or changed, or the node has no quorum");
    err_hint(e, "check the cluster and the VM, then repeat the backup: clusterctl status");
    return RC_BUSY;
}

/* Backups to an empty mount point would fill the host's system disk, and be scattered over the nodes. */
static bool is_on_root_mount(const char *dir)
{
    struct statx here, root;

    return statx(AT_FDCWD, dir, 0, STATX_MNT_ID, &here) == 0 &&
           statx(AT_FDCWD, "/", 0, STATX_MNT_ID, &root) == 0 &&
           (here.stx_mask & root.stx_mask & STATX_MNT_ID) != 0 && here.stx_mnt_id == root.stx_mnt_id;
}

static int report_progress(struct sender *to, struct err *e)
{
    uint64_t percent = now.news.bytes * 100 / (now.news.of + 1);

    return backup_report_progress(((struct backup *)to)->request, (unsigned)percent, e);
}

static int call_hook_before(struct sender *to, struct err *e)
{
    return backup_hook_before(&((struct backup *)to)->hook, e);
}

static int call_hook_after(struct sender *to, struct err *e)
{
    return backup_hook_after(&((struct backup *)to)->hook, e);
}

static void set_up_hook(struct backup *b)
{
    struct json_object *settings = get_json(b->request, "settings");
    const char *program = message_get_text(settings, "hook");

    if (b->to.definition != NULL || program[0] == '\0' || strcmp(program, "none") == 0) {
        return;
    }
    b->hook =
        (struct backup_hook){.vm = b->vm.name,
                             .is_overridden = get_bool(b->request, "override_hook"),
                             .alive = show_progress,
                             .shortcomings = now.news.shortcomings,
                             .refuses = strcmp(message_get_text(settings, "on_hook_failed"), "refuse") == 0};
    b->to.before_capture = call_hook_before;
    b->to.after_capture = call_hook_after;
}

/* A cluster without a default directory would refuse to restore a VM that has only a schedule. */
static void complete_settings(struct json_object *request)
{
    struct json_object *settings = get_json(request, "settings");
    const char *schedule = message_get_text(settings, "backup");

    if (schedule[0] != '\0' && strcmp(schedule, "none") != 0) {
        put_text(settings, "backup_to", get_text(get_json(request, "writer"), "backup_to"));
    }
}

static int parse_backup_request(struct backup *b, struct json_object *request, struct err *e)
{
    const char *dir = message_get_text(request, "dir");
    struct stat st;

    b->request = request;
    copy_json_string_member(b->vm.name, sizeof b->vm.name, request, "name");
    copy_json_string_member(b->vm.uuid, sizeof b->vm.uuid, request, "uuid");
    copy_json_string_member(b->vm.folder, sizeof b->vm.folder, request, "volume");
    b->vm.no_freeze = strcmp(message_get_text(get_json(request, "settings"), "freeze"), "no") == 0;
    b->vm.freeze_windows = strcmp(message_get_text(get_json(request, "settings"), "freeze"), "yes") == 0;
    b->wait_ms = (int64_t)message_get_number(request, "wait_ms");
    b->to = (struct sender){.target = &backup_directory,
                            .work = &b->work,
                            .site = &b->site,
                            .vm = &b->vm,
                            .backup = true,
                            .alive = show_progress,
                            .between_batches = report_progress};
    b->to.is_scheduled = get_json(request, "request") != NULL && message_get_number(request, "request") == 0;
    b->work.encrypts = message_get_bool(get_json(request, "writer"), "encrypts");
    copy_json_string_member(b->vm.accepted, sizeof b->vm.accepted, get_json(request, "settings"),
                            "accept_shortcomings");
    b->by_operator = get_bool(request, "by_operator");
    complete_settings(request);
    b->to.definition = message_get_text(request, "definition");
    b->to.definition = b->to.definition[0] != '\0' ? b->to.definition : NULL;
    b->to.is_template = strcmp(message_get_text(get_json(request, "settings"), "template"), "yes") == 0;
    set_up_hook(b);
    now.name = b->vm.name;
    now.quiet = message_get_bool(request, "quiet");
    now.hang_s = (unsigned)message_get_number(request, "hang_s");
    (void)alarm(now.hang_s);
    if (dir[0] == '/' && mounts_check_fstab(dir, e) != RC_OK) {
        return e->rc;
    }
    if (dir[0] != '/' || stat(dir, &st) < 0 || !S_ISDIR(st.st_mode)) {
        (void)err_set(e, RC_NOT_FOUND, "directory '%s' does not exist on this host", dir);
        err_hint(e, "mount the backup storage first; clusterd does not create this directory");
        return RC_NOT_FOUND;
    }
    if (message_get_bool(request, "must_be_mounted") && is_on_root_mount(dir)) {
        (void)err_set(e, RC_NOT_FOUND, "no file system is mounted at '%s' on this host", dir);
        err_hint(e, "mount the backup storage on every node");
        return RC_NOT_FOUND;
    }
    if (b->to.definition != NULL && source_image_locks_cannot_block_start(b->to.definition)) {
        b->vm.changed = message_get_number(request, "off_since");
        b->to.stayed_off = has_vm_stayed_off;
    }
    return RC_OK;
}

static int choose_history_and_run_cycle(struct backup *b, struct err *e)
{
    if (b->site.folder[0] == '\0') {
        int rc = history_choose(message_get_text(b->request, "dir"), &b->writer, &b->history, e);

        if (rc != RC_OK) {
            return rc;
        }
        memcpy(b->site.folder, b->history.folder, sizeof b->site.folder);
    }
    return cycle_run(&b->to, &now.news, e);
}

/* Runs the backup cycle, and retries for up to b->wait_ms while another operation uses the VM. That time
 * starts again whenever an attempt has read some data. */
static int run_backup_cycle(struct backup *b, struct err *e)
{
    char said[512] = "";
    int64_t until = monotonic_ms() + b->wait_ms;
    int rc = check_vm_stayed_off(b, e);

    if (rc != RC_OK) {
        return rc;
    }
    do {
        uint64_t before = now.news.bytes;

        *e = (struct err)ERR_INIT;
        now.news = (struct cycle_status){.may_copy = true};
        rc = backup_report_progress(b->request, 0, e); /* it may have been cancelled while it waited */
        rc = rc != RC_OK ? rc : choose_history_and_run_cycle(b, e);
        until = now.news.bytes > before ? monotonic_ms() + b->wait_ms : until;
    } while (rc == RC_BUSY && check_vm_stayed_off(b, e) == RC_OK &&
             wait_before_busy_vm_retry(e, until, said));
    progress_line_erase(&now.line);
    return rc;
}

static int prune(const struct backup *b, struct store *s, struct err *e)
{
    size_t before = list_length(b->deleted_ms), expired;
    int64_t jump_ms = s->has->after_jump_ms;

    retention_expire_points(s, b->by_operator, b->deleted_ms);
    expired = list_length(b->deleted_ms) - before;
    if ((expired > 0 || jump_ms != s->has->after_jump_ms) && store_save_index(s, e) != RC_OK) {
        (void)json_object_array_del_idx(b->deleted_ms, before, expired);
        return e->rc;
    }
    if (!now.quiet && expired > 0) {
        (void)fprintf(stderr, "%s: removing old recovery points\n", now.name);
    }
    s->on_progress = NULL; /* it would shorten the deadline */
    (void)alarm(now.hang_s != 0 ? PRUNE_S : 0);
    return store_merge_unneeded_layers(s, e);
}

/* Points are otherwise deleted only after a success, so a lower count could never free a full directory. */
static bool free_space_by_pruning(const struct backup *b)
{
    CLEANUP(store_close) struct store s = STORE_INIT;
    struct err e = ERR_INIT;

    return open_store(&b->to, false, &s, &e) == RC_OK &&
           store_check_volume_space(&s, FULL_BYTES, &e) == RC_REFUSED && prune(b, &s, &e) == RC_OK &&
           list_length(b->deleted_ms) > 0;
}

static void log_deleted_points(const struct backup *b)
{
    for (size_t i = 0; i < list_length(b->deleted_ms); i++) {
        time_t seconds = (time_t)(json_object_get_int64(json_object_array_get_idx(b->deleted_ms, i)) / 1000);
        struct tm tm = {.tm_year = 0};
        char when[64];

        (void)localtime_r(&seconds, &tm);
        (void)strftime(when, sizeof when, "%F %T", &tm);
        (void)fprintf(stderr, "%s: deleted the recovery point of %s\n", now.name, when);
    }
}

/* core/vm/backup.h has the format. */
static void put_point_list(const struct store *s, struct json_object *result)
{
    char list[STORE_POINTS_MAX * 24] = "";
    size_t len = 0;

    for (const struct store_point *p = s->point; p < s->point + s->points; p++) {
        len += (size_t)snprintf(list + len, sizeof list - len, "%lld%s%s ", (long long)p->time_ms,
                                p->quiesced ? "q" : "",
                                store_find_layer_for_point(s, p->point)->by_operator ? "o" : "");
    }
    put_text(result, "list", list);
}

static int prune_and_describe(const struct backup *b, struct json_object *result, struct err *e)
{
    CLEANUP(store_close) struct store s = STORE_INIT;

    if (open_store(&b->to, false, &s, e) != RC_OK || store_flush(&s, e) != RC_OK ||
        prune(b, &s, e) != RC_OK) {
        return e->rc;
    }
    if (s.points == 0) {
        return err_set(e, RC_IO, "the new recovery point is missing from '%s'", s.folder);
    }
    put_text(result, "folder", s.folder);
    put_int(result, "time_ms", s.point[s.points - 1].time_ms);
    put_bool(result, "quiesced", s.point[s.points - 1].quiesced);
    put_bool(result, "copied", now.news.copying);
    put_int(result, "points", s.points);
    if (get_json(b->request, "request") != NULL) {
        put_point_list(&s, result);
    }
    return RC_OK;
}

static void append_sentence(char *text, size_t size, const char *prefix, const char *detail)
{
    size_t len = strlen(text);

    if (detail[0] != '\0') {
        (void)snprintf(text + len, size - len, "%s%s%s", len > 0 ? "; " : "", prefix, detail);
    }
}

/* clusterctl names pending changes beforehand, but nobody sees that for a scheduled backup. */
static void put_warning(const struct backup *b, struct json_object *result)
{
    const char *accepted = b->vm.accepted;
    char text[1024] = "", shortcomings[SHORTCOMINGS_SIZE];

    shortcomings_put_json(result, now.news.shortcomings, accepted, now.name);
    if (get_json(b->request, "request") != NULL && now.news.shortcomings[0] != '\0') {
        put_text(result, "shortcoming_list", now.news.shortcomings);
    }
    shortcomings_describe(now.news.shortcomings, accepted, shortcomings);
    append_sentence(text, sizeof text, "the backup has shortcomings: ", shortcomings);
    append_sentence(text, sizeof text, "encryption is impossible, because ", now.news.why_plain);
    append_sentence(text, sizeof text, "", b->history.warning);
    if (b->to.is_scheduled) {
        append_sentence(text, sizeof text, "the backup omits the VM's pending changes: ",
                        message_get_text(b->request, "pending"));
    }
    if (text[0] != '\0') {
        backup_report_put_text(result, "warning", text);
    } else {
        put_text(result, "warning", NULL);
    }
}

static int add_recovery_point(struct backup *b, struct json_object *result, struct err *e)
{
    int rc;

    history_identify_writer(b->request, &b->writer);
    b->site.folder[0] = '\0';
    rc = run_backup_cycle(b, e);
    if (rc == RC_REFUSED && free_space_by_pruning(b)) {
        rc = run_backup_cycle(b, e);
    }
    if (rc != RC_OK) {
        history_remove_if_empty(b->site.folder);
        return rc;
    }
    rc = prune_and_describe(b, result, e);
    if (rc != RC_OK) {
        return rc;
    }
    put_warning(b, result);
    put_text(result, "damage", b->history.damage[0] != '\0' ? b->history.damage : NULL);
    return RC_OK;
}

static int extend_deadline(double fraction, struct err *e)
{
    (void)fraction;
    (void)e;
    (void)alarm(now.hang_s);
    return RC_OK;
}

/* Does without the store's lock, which would block restores for hours. Only this VM's backups change the
 * recovery points, and the caller holds their lock. */
static int verify_history(const char *folder, struct err *e)
{
    CLEANUP(store_close) struct store s = STORE_INIT;
    bool damaged[STORE_LAYERS_MAX];
    int rc = store_open_readonly(&s, folder, e);

    if (rc == RC_OK) {
        rc = backup_verify_points(&s, extend_deadline, damaged, e);
    }
    if (rc == RC_OK || rc == RC_CORRUPT) {
        history_record_check(folder, rc == RC_CORRUPT ? e->msg : NULL);
    }
    return rc;
}

/* Runs the weekly verification. It also follows an I/O error, whose cause may be a damaged image. If it
 * cannot finish, it stays due. */
static bool is_history_found_damaged(const struct backup *b, int backup_rc)
{
    struct err e = ERR_INIT;

    return (backup_rc == RC_OK || backup_rc == RC_IO) && message_get_bool(b->request, "verify") &&
           b->site.folder[0] != '\0' && history_is_verification_due(b->site.folder) &&
           verify_history(b->site.folder, &e) == RC_CORRUPT;
}

int backup_create(struct json_object *request, struct json_object *result, struct err *e)
{
    AUTO_FREE struct backup *b = calloc(1, sizeof *b);
    AUTO_CLOSE int lock = -1;
    int rc;

    if (b == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    (void)signal(SIGPIPE, SIG_IGN); /* the reader of the progress may have gone */
    rc = parse_backup_request(b, request, e);
    /* Two backups would disturb each other's dirty bitmaps. */
    lock = rc == RC_OK ? lock_take(BACKUP_LOCKS, b->vm.uuid, b->wait_ms, e) : -1;
    if (lock < 0) {
        backup_report_local_failure(request, false, e->msg);
        return rc != RC_OK ? rc : lock;
    }
    b->deleted_ms = json_object_new_array();
    put_json(result, "deleted_ms", b->deleted_ms);
    backup_report_local_start(request);
    rc = add_recovery_point(b, result, e);
    if (is_history_found_damaged(b, rc)) {
        rc = add_recovery_point(b, result, e);
    }
    if (rc != RC_OK) {
        log_deleted_points(b);
        backup_report_local_failure(request, true, e->msg);
        return rc;
    }
    if (get_json(request, "request") != NULL) {
        log_deleted_points(b); /* in the service's log */
    }
    backup_report_local_success(request, result);
    return RC_OK;
}

int backup_hand_over(struct json_object *request, struct json_object *result, struct err *e)
{
    struct history_writer writer;

    history_identify_writer(request, &writer);
    put_text(result, "vm", writer.name);
    put_text(result, "folder", message_get_text(request, "dir"));
    return history_hand_over(message_get_text(request, "dir"), &writer, e);
}
