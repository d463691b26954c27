#include "replica/failover/switchover.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/files.h"
#include "base/ocf.h"
#include "common/cleanup.h"
#include "common/json_access.h"
#include "common/net_disk.h"
#include "common/process.h"
#include "common/rc.h"
#include "common/state_files.h"
#include "disk/state.h"
#include "domain/encryption.h"
#include "move/precopy.h"
#include "common/clock.h"
#include "replica/protocol/notes.h"
#include "replica/send/schedule.h"
#include "replica/send/send.h"
#include "replica/store/store.h"
#include "replica/send/tasks.h"
#include "volume/lvm.h"

/* ---- planned failover: the primary site ---- */

/* The numbers of the most recently handled failover requests. They are remembered because the replica site
 * repeats each request in every poll while it is pending. */
struct handled_requests {
    uint64_t wish[FAILOVER_REQUESTS_MAX];
    unsigned next;
    bool no_quorum; /* since the last poll, a request has failed for lack of quorum or of clusterd (K4) */
};

static bool is_request_handled(const struct handled_requests *a, uint64_t request_number)
{
    for (unsigned i = 0; i < FAILOVER_REQUESTS_MAX; i++) {
        if (a->wish[i] == request_number) {
            return true;
        }
    }
    return false;
}

/* Tells the replica site why the failover request was refused or, with NULL, that it was accepted. Without
 * that, this site would count as down while a replication cycle takes long to open the VM's disks. */
static int answer_failover_request(struct sender *to, const struct failover_request *w,
                                   const struct err *refusal, struct err *e)
{
    const struct work_vm *none = to->vm;
    struct work_vm vm = *none;
    char text[FAILOVER_STATUS_SIZE] = "";
    const struct failover_report report = {.wish = w->number, .refused = refusal != NULL, .text = text};
    enum failover_outcome said;
    int rc;

    (void)snprintf(vm.uuid, sizeof vm.uuid, "%.39s", w->uuid);
    (void)snprintf(vm.name, sizeof vm.name, "%.39s", w->uuid); /* the replica site finds the VM by its UUID */
    if (refusal != NULL) {
        (void)snprintf(text, sizeof text, "%.250s%s%.130s", refusal->msg,
                       refusal->hint[0] != '\0' ? "; " : "", refusal->hint);
    }
    to->vm = &vm;
    rc = send_failover_report(to, &report, &said, e);
    to->vm = none;
    return rc == RC_BUSY && refusal == NULL ? RC_OK : rc;
}

/* Returns false if `rc` is a temporary error, such as lost quorum. The failover request then stays
 * unanswered, so that this or another node can handle it later. */
static bool is_success_or_permanent_error(int rc)
{
    return rc != RC_NO_QUORUM && rc != RC_UNREACHABLE && rc != RC_TIMED_OUT && rc != RC_BUSY;
}

static int handle_failover_request(struct sender *to, const struct daemon *daemon,
                                   struct handled_requests *handled, const struct failover_request *w,
                                   struct err *e)
{
    struct json_object *args = json_object_new_object();
    struct err why = ERR_INIT;
    int rc;

    put_text(args, "uuid", w->uuid);
    put_text(args, "site", to->site->name);
    message_put_number(args, "wish", w->number);
    put_bool(args, "memory", w->memory != FAILOVER_SHUTDOWN);
    if (w->memory == FAILOVER_PRECOPY) {
        put_bool(args, "precopy", true);
    }
    rc = daemon_run_command(daemon, "replica give", args, &why);
    if (!is_success_or_permanent_error(rc)) {
        handled->no_quorum = handled->no_quorum || rc == RC_NO_QUORUM || rc == RC_UNREACHABLE;
        return RC_OK;
    }
    handled->wish[handled->next++ % FAILOVER_REQUESTS_MAX] = w->number;
    return answer_failover_request(to, w, rc == RC_OK ? NULL : &why, e);
}

int switchover_poll_failover_requests(struct sender *to, const struct daemon *daemon, struct err *e)
{
    struct handled_requests known = {.next = 0};

    for (;;) {
        struct failover_request wish[FAILOVER_REQUESTS_MAX];
        unsigned n = 0;
        int rc = send_failover_poll(to, known.no_quorum, wish, &n, e);

        known.no_quorum = false;
        for (unsigned i = 0; i < n && rc == RC_OK; i++) {
            if (!is_request_handled(&known, wish[i].number)) {
                rc = handle_failover_request(to, daemon, &known, &wish[i], e);
            }
        }
        if (rc != RC_OK) {
            return rc;
        }
    }
}

static void read_vm_replication_stats(const struct work_vm *vm, struct replica_stats *f)
{
    char folder[4200];

    (void)snprintf(folder, sizeof folder, "%.4096s/.clusterd/replica/%s", vm->folder, vm->uuid);
    replica_stats_read(f, folder, false);
}

/* Returns how long the VM has been paused. The time is counted from the VM's newest point, because the VM
 * was already paused when that point was captured. */
static int64_t paused_duration_ms(const struct work_vm *vm)
{
    struct replica_stats f;
    int64_t ms;

    read_vm_replication_stats(vm, &f);
    ms = realtime_ms() - f.point_ms;
    return f.point_ms > 0 && ms > 0 ? ms : 0;
}

/* True if the VM's stop or save has failed, so that it stays at this site (H1). */
static bool has_vm_stop_failed(const struct work_vm *vm)
{
    return (vm->running || vm->suspended) && !vm->busy;
}

/* Returns a progress message for the operator at the replica site. */
static const char *failover_progress_message(const struct work_vm *vm, bool all_writes_sent)
{
    if (has_vm_stop_failed(vm)) {
        return vm->error[0] != '\0'
                   ? vm->error
                   : "the VM is still running at the primary site, because its stop failed or was cancelled";
    }
    if (!vm->off) {
        return vm->leaving ? "the VM keeps running at the primary site while its last changes are sent"
                           : "the VM is shutting down at the primary site";
    }
    if (!all_writes_sent) {
        return vm->memory[0] != '\0'
                   ? "the VM's memory was saved at the primary site and is being sent to the replica site"
                   : "the VM is stopped at the primary site, and its last changes are being sent";
    }
    return "all of the VM's changes have arrived at the replica site";
}

int switchover_report_failover_progress(struct sender *to, bool all_writes_sent,
                                        enum failover_outcome *outcome, struct err *e)
{
    const struct work_vm *vm = to->vm;
    const struct failover_report g = {
        .still_ms = vm->memory[0] != '\0' ? paused_duration_ms(vm) : 0,
        .wish = vm->wish,
        .whole = all_writes_sent && vm->off,
        .refused = has_vm_stop_failed(vm),
        .ran = vm->ran,
        .memory = vm->memory[0] != '\0',
        .text = to->precopy ? "the VM keeps running at the primary site while its memory is sent"
                            : failover_progress_message(vm, all_writes_sent),
    };

    int rc = send_failover_report(to, &g, outcome, e);

    /* RC_BUSY is not an error here: it means that the replica site is busy taking the VM over, or storing
     * its last changes. */
    return rc == RC_BUSY ? RC_OK : rc;
}

/* Checks that a cycle completed while the VM was paused for this save. Otherwise the replica site lacks
 * some writes. */
static int check_last_disk_writes_sent(const struct work_vm *vm, struct err *e)
{
    struct replica_stats f;

    read_vm_replication_stats(vm, &f);
    return (uint64_t)f.still == vm->memory_tag
               ? RC_OK
               : err_set(e, RC_REFUSED,
                         "the VM's memory was saved, but the replica site has not confirmed that it received "
                         "the VM's last disk writes");
}

int switchover_send_memory(struct sender *to, struct err *e)
{
    const struct work_vm *vm = to->vm;
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    char path[4200], sum[33];
    CLEANUP(state_fini) struct state st = {0};
    int rc = check_last_disk_writes_sent(vm, e);
    AUTO_CLOSE int fd = -1;

    (void)snprintf(path, sizeof path, "%.4096s.meta", vm->memory);
    rc = rc == RC_OK ? files_read(path, STATE_META_MAX, &b, e) : rc;
    rc = rc == RC_OK ? state_parse((const char *)b.data, b.len, &st, e) : rc;
    fd = rc == RC_OK ? open(vm->memory, O_RDONLY | O_CLOEXEC) : -1;
    if (rc == RC_OK && fd < 0) {
        rc = err_set(e, RC_IO, "cannot open '%s': %s", vm->memory, strerror(errno));
    }
    if (rc == RC_OK) {
        hash_hex(st.checksum, sum);
        rc = send_memory(to, fd, vm->wish, sum, e);
    }
    return rc;
}

void switchover_delete_saved_memory(const struct work_vm *vm)
{
    char path[4200];

    if (vm->memory[0] != '\0') {
        (void)state_files_delete(vm->memory);
    }
    (void)snprintf(path, sizeof path, "%.4096s/.clusterd/%s.save", vm->folder, vm->uuid);
    (void)state_files_delete_unfinished(path); /* after a host crash during the save */
}

/* ---- sending the memory of a running VM ---- */

#define PRECOPY_TURN_MS 3000 /* send memory this long, then the disks, so the final pause is short */
#define PRECOPY_POLL_MS 10
#define SAVE_END_MS     10000

/* Waits until clusterd has committed the result of the VM's save. A replication cycle that ran before then
 * would only fail because the VM is gone. */
static void await_save_end(const struct sender *to)
{
    int64_t until = monotonic_ms() + SAVE_END_MS;
    CLEANUP(work_fini) struct work now = {.port = 0};
    const struct work_vm *vm = to->vm;
    struct err e = ERR_INIT;

    while (vm != NULL && vm->leaving && monotonic_ms() < until &&
           work_fetch_list_from_daemon(to->daemon, &now, &e) == RC_OK) {
        vm = schedule_find_vm_in_work_list(&now, to->vm->uuid);
        ocf_sleep_ms(5L * PRECOPY_POLL_MS);
    }
}

/* True if the replica site has all disk writes of the paused VM (H1). From then on, QEMU might close its
 * disks at any moment. */
static bool has_sent_all_disk_writes(const struct sender *to, const struct precopy_progress *p)
{
    struct replica_stats f;

    read_vm_replication_stats(to->vm, &f);
    return (uint64_t)f.still == p->tag;
}

/* Sends the save file as the agent writes it. Returns when the agent has finished, or when a replication
 * cycle is due: after PRECOPY_TURN_MS, or once the guest is paused with disk writes still unsent
 * (`disk_writes_sent` is false). */
static int send_growing_save_file(struct sender *to, struct precopy_progress *p, int fd,
                                  bool disk_writes_sent, struct err *e)
{
    int64_t until = monotonic_ms() + PRECOPY_TURN_MS;
    int rc = RC_OK;

    while (rc == RC_OK && monotonic_ms() < until && (disk_writes_sent || !p->paused) && !p->ended) {
        uint64_t written = p->written;

        if (written == p->sent) {
            ocf_sleep_ms(PRECOPY_POLL_MS);
        } else if ((rc = send_memory_part(to, fd, to->vm->wish, written, e)) == RC_OK) {
            p->sent = written;
        }
    }
    return rc;
}

static int send_some_memory_then_run_cycle(struct sender *to, struct precopy_progress *p,
                                           struct cycle_status *status, struct err *e)
{
    AUTO_CLOSE int fd = p->written > 0 ? open(p->file, O_RDONLY | O_CLOEXEC) : -1;
    bool flushed = has_sent_all_disk_writes(to, p);
    enum failover_outcome said = OUTCOME_OPEN;
    int rc = fd >= 0 && !p->paused ? switchover_report_failover_progress(to, false, &said, e) : RC_OK;

    if (rc == RC_OK && said != OUTCOME_OPEN) {
        p->cancelled = true;
    } else if (rc == RC_OK) {
        rc = fd >= 0 ? send_growing_save_file(to, p, fd, flushed, e) : RC_OK;
        rc = rc == RC_OK && !flushed && !p->ended ? cycle_run(to, status, e) : rc;
    }
    if (p->cancelled || p->ended) {
        await_save_end(to);
    }
    return rc;
}

int switchover_replicate_vm_being_saved(struct sender *to, struct cycle_status *status, struct err *e)
{
    struct precopy_progress *p = precopy_map_progress_file(to->vm->uuid);
    int rc;

    to->precopy = p != NULL;
    rc = p != NULL ? send_some_memory_then_run_cycle(to, p, status, e) : cycle_run(to, status, e);
    precopy_unmap_progress_file(p);
    return rc;
}

/* ---- migrating a VM to the replica site on the primary site's request: the sending side ---- */

static bool is_quiet;
static struct json_object *transcript; /* all output received from the replica site */

static void print_and_record_output(const char *text)
{
    append_text(transcript, text);
    if (!is_quiet) {
        (void)fprintf(stderr, "%s\n", text);
    }
}

static int request_migration_to_site(struct json_object *request, struct err *e)
{
    struct work_vm vm = {.name = ""};
    CLEANUP(work_fini) struct work work = {.port = 0};
    struct sender to;
    int rc = work_parse_list(&work, get_json(request, "work"), e);

    if (rc == RC_OK) {
        (void)snprintf(vm.name, sizeof vm.name, "%s", message_get_text(request, "vm"));
        (void)snprintf(vm.uuid, sizeof vm.uuid, "%s", message_get_text(request, "uuid"));
        (void)snprintf(vm.site, sizeof vm.site, "%s", message_get_text(request, "site"));
        send_init_sender(&to, &work, &vm, PKI_DIR);
        rc = send_migration_request(&to, message_get_text(request, "networks"),
                                    message_get_bool(request, "dry"), message_get_bool(request, "live"),
                                    print_and_record_output, e);
        send_close_connection(&to);
    }
    return rc;
}

int switchover_migrate_to_site_main(void)
{
    AUTO_JSON struct json_object *request = json_object_from_fd(STDIN_FILENO);
    AUTO_JSON struct json_object *answer = json_object_new_object();
    struct json_object *result;
    struct err e = ERR_INIT;
    int rc;

    (void)signal(SIGPIPE, SIG_IGN);
    is_quiet = message_get_bool(request, "quiet");
    transcript = json_object_new_array();
    rc = request != NULL ? request_migration_to_site(request, &e)
                         : err_set(&e, RC_BAD_INPUT, "the request is not a JSON object");
    put_json(answer, "rc", json_object_new_int(rc));
    result = rc == RC_OK ? json_object_new_object() : message_from_error(&e);
    if (rc == RC_OK) {
        put_json(result, "said", json_object_get(transcript));
    }
    put_json(answer, rc == RC_OK ? "result" : "error", result);
    (void)puts(json_object_to_json_string_ext(answer, JSON_C_TO_STRING_PLAIN));
    json_object_put(transcript);
    return rc == RC_OK ? 0 : 1;
}

/* ---- migrating a VM to the replica site on the primary site's request: the receiving side ---- */

#define BEAT_MS   1000 /* keepalive interval, so the connection does not time out */
#define LINE_SIZE 1024
#define PROGRAM   "clusterctl: " /* prefix of clusterctl's error messages */

struct command {
    pid_t pid;
    int out;
    char line[LINE_SIZE]; /* the incomplete last line of output */
    size_t len;
    char error[400]; /* the command's last error message */
};

static int start_failover_command(struct command *c, const struct work_site *site, const struct request *q,
                                  struct err *e)
{
    const char *args[16] = {CLUSTERD_CTL_PROGRAM, "replica", "failover", "--live", "--from",
                            site->name,           q->name};
    unsigned n = 7;
    int fd[2], error;

    if (q->networks[0] != '\0') {
        args[n++] = "--network";
        args[n++] = q->networks;
    }
    if (q->kind == REQUEST_COME_LIVE) {
        args[n++] = "--pre-copy";
    }
    if (q->dry) {
        args[n++] = "--dry-run";
    }
    if (pipe2(fd, O_CLOEXEC) < 0) {
        return err_set(e, RC_FAILED, "cannot start clusterctl at the replica site: %s", strerror(errno));
    }
    *c = (struct command){.pid = -1, .out = fd[0]};
    error = process_start(
        &(struct process){.argv = args, .stdio = {PROCESS_NULL, fd[1], fd[1]}, .unblock_signals = true},
        &c->pid);
    (void)close(fd[1]);
    if (error != 0) {
        (void)close(fd[0]);
        return err_set(e, RC_FAILED, "cannot start clusterctl at the replica site: %s", strerror(error));
    }
    return RC_OK;
}

static int send_command_output(struct wire *wire, const char *text, bool vm_has_arrived, struct err *e)
{
    struct json_object *m = message_new("said");

    put_text(m, "text", text);
    put_bool(m, "came", vm_has_arrived);
    return wire_send(wire, m, NULL, e);
}

/* Forwards each complete line of the command's output to the primary site. An error message is instead
 * stored in c->error for the final reply. */
static int forward_command_output_lines(struct command *c, struct wire *wire, struct err *e)
{
    char *end;
    int rc = RC_OK;

    c->line[c->len] = '\0';
    while (rc == RC_OK && (end = strpbrk(c->line, "\r\n")) != NULL) {
        *end = '\0';
        if (strncmp(c->line, PROGRAM, strlen(PROGRAM)) == 0) {
            (void)snprintf(c->error, sizeof c->error, "%.399s", c->line + strlen(PROGRAM));
        } else {
            rc = c->line[0] != '\0' ? send_command_output(wire, c->line, false, e) : RC_OK;
        }
        c->len -= (size_t)(end + 1 - c->line);
        memmove(c->line, end + 1, c->len + 1);
    }
    c->len = c->len == LINE_SIZE - 1 ? 0 : c->len; /* discard an overlong line */
    return rc;
}

/* Forwards output until the command exits. If the connection fails, terminates the command and still waits
 * for it. */
static int forward_output_until_exit(struct command *c, struct wire *wire, struct err *e)
{
    struct pollfd p = {c->out, POLLIN, 0};
    int rc = RC_OK;
    ssize_t n = 1;

    while (n > 0) {
        task_reset_hang_timer();
        n = poll(&p, 1, BEAT_MS) == 0 ? 1 : read(c->out, c->line + c->len, LINE_SIZE - 1 - c->len);
        if (rc != RC_OK) {
            c->len = 0;
            continue;
        }
        c->len += p.revents != 0 && n > 0 ? (size_t)n : 0;
        rc = p.revents != 0 ? forward_command_output_lines(c, wire, e)
                            : send_command_output(wire, "", false, e);
        if (rc != RC_OK) {
            (void)kill(c->pid, SIGTERM);
        }
    }
    return rc;
}

int switchover_serve_migration_request(struct wire *wire, const struct work_site *site,
                                       const struct request *q, struct err *e)
{
    struct command c = {.pid = -1};
    int rc, status = 0;

    if (!site->moves) {
        (void)err_set(e, RC_DENIED, "the replica site does not allow site '%s' to migrate VMs to it",
                      site->name);
        err_hint(
            e,
            "run one of these at the replica site. To allow incoming migrations: clusterctl site accept %s "
            "--volume VOLUME --moves. To start this migration there: clusterctl replica failover --live %s",
            site->name, q->name);
        return RC_DENIED;
    }
    rc = start_failover_command(&c, site, q, e);
    if (rc != RC_OK) {
        return rc;
    }
    rc = forward_output_until_exit(&c, wire, e);
    (void)close(c.out);
    status = process_wait(c.pid);
    if (rc != RC_OK) {
        return rc;
    }
    return WIFEXITED(status) && WEXITSTATUS(status) == 0
               ? send_command_output(wire, "", true, e)
               : err_set(e, RC_REFUSED, "%s",
                         c.error[0] != '\0' ? c.error : "the failover command at the replica site failed");
}

/* ---- failback ---- */

#define COPIED "old-disks-copied"

/* Returns RC_OK if the VM is stopped here and `site` has taken it over. */
static int check_vm_taken_over_by_site(struct json_object *vm, const char *uuid, const char *site,
                                       struct err *e)
{
    struct json_object *replica = get_json(vm, "replica");
    const char *state = message_get_text(replica, "state");

    if (strcmp(message_get_text(vm, "uuid"), uuid) != 0 ||
        strcmp(message_get_text(replica, "site"), site) != 0) {
        return RC_NOT_FOUND;
    }
    if (strcmp(state, "leaving") == 0) {
        return err_set(e, RC_BUSY, "the former primary site has not yet been notified of the VM's failover");
    }
    return strcmp(state, "taken-over") == 0 && strcmp(message_get_text(vm, "state"), "stopped") == 0
               ? RC_OK
               : RC_NOT_FOUND;
}

/* True after a planned failover, in which the other site received all writes made here (H1). */
static bool was_planned_failover(struct json_object *vm)
{
    return message_get_bool(get_json(vm, "replica"), "planned");
}

/* For a failback: turns the images of a VM that ran here after a failover back into a replica. First
 * removes the VM from this cluster, so that nothing can start it from images that are being written. */
static int turn_vm_back_into_replica(const struct daemon *d, struct store *s, const char *name,
                                     struct json_object *vm, struct err *e)
{
    struct json_object *args;
    int rc = notes_save_vm_settings(s->folder, get_json(vm, "settings"), e); /* keep for the next failover */

    if (rc != RC_OK) {
        return rc;
    }
    args = json_object_new_object();
    put_text(args, "vm", name);
    rc = daemon_run_command(d, "vm remove", args, e);
    return rc == RC_OK ? store_revert_to_replica(s, e) : rc;
}

/* For a failback: copies a disk that the VM used at this site into the new replica, so that only
 * differences need to be sent. Errors are ignored, because the disk is then sent in full. */
static void seed_replica_from_old_disk(struct store *s, const struct domain_disk *disk)
{
    const char *format = disk->format[0] != '\0' ? disk->format : "raw";
    char url[NET_DISK_SIZE + 8];
    struct err e = ERR_INIT;

    if (disk->dev[0] == '/') { /* a stopped VM's logical volumes are inactive (D6) */
        bool activated = access(disk->dev, F_OK) < 0 && lvm_is_volume_path(disk->dev) &&
                         lvm_volume_activate(disk->dev, true, &e) == RC_OK;

        (void)store_seed_disk_from_trusted_file(s, disk->target, disk->dev, format, &e);
        if (activated) {
            (void)lvm_volume_activate(disk->dev, false, &e);
        }
    } else if (disk->source[0] == '/') {
        (void)store_seed_disk_from_file(s, disk->target, disk->source, &e);
    } else if (net_disk_format_url(disk->source, url)) {
        (void)store_seed_disk_from_trusted_file(s, disk->target, url, format, &e);
    }
}

static void seed_replica_from_old_disks(struct store *s, const char *xml)
{
    CLEANUP(domain_fini) struct domain dom = {.tree = NULL};
    int rc = domain_load(xml, strlen(xml), "the VM's definition", &dom, NULL);

    for (size_t i = 0; rc == RC_OK && i < dom.n_disks; i++) {
        const struct domain_disk *disk = &dom.disks[i];

        if (disk->below == 0 && disk->writable && strcmp(disk->device, "disk") == 0 &&
            !encryption_covers_disk(disk) && !store_has_disk(s, disk->target)) {
            seed_replica_from_old_disk(s, disk);
        }
    }
}

/*
 * For a failback: starts copying the disks that the VM used at this site into the new replica. That can
 * take hours, so it runs in a child process, which holds the replica's lock. Returns RC_BUSY, so that the
 * other site retries, until a marker file shows that the copy has ended.
 */
static int start_seeding_replica_from_old_disks(struct store *s, struct json_object *vm, struct err *e)
{
    char done[4200];
    pid_t pid;

    (void)snprintf(done, sizeof done, "%.4096s/" COPIED, s->folder);
    if (s->newest != 0 || access(done, F_OK) == 0) {
        return RC_OK;
    }
    pid = fork();
    if (pid == 0) {
        seed_replica_from_old_disks(s, message_get_text(vm, "xml"));
        (void)files_replace(done, "", 0, 0600, NULL);
        store_close(s);
        _exit(0);
    }
    return pid < 0 ? err_set(e, RC_FAILED,
                             "the former primary site cannot start the process that builds a replica from "
                             "the VM's old disks")
                   : err_set(e, RC_BUSY,
                             "the former primary site is still building a replica from its old copy of the "
                             "VM's disks; afterwards, only the differences will be sent to that site");
}

int switchover_prepare_failback(const struct daemon *d, const struct work_site *site, const struct request *q,
                                const char *folder, struct err *e)
{
    struct err ignored = ERR_INIT;
    AUTO_JSON struct json_object *vm = daemon_fetch_vm_details(d, q->name, &ignored);
    CLEANUP(store_close) struct store s = STORE_INIT;
    int rc = vm != NULL ? check_vm_taken_over_by_site(vm, q->vm, site->name, e) : RC_NOT_FOUND;

    rc = rc == RC_OK ? store_open(&s, folder, true, e) : rc;
    rc = rc == RC_OK ? store_choose_storage(&s, site->storage, site->storage_secret, e) : rc;
    if (rc == RC_OK) {
        s.limit = site->share;
        rc = s.state == STORE_RECEIVING ? start_seeding_replica_from_old_disks(&s, vm, e)
             : was_planned_failover(vm) ? turn_vm_back_into_replica(d, &s, q->name, vm, e)
                                        /* After an unplanned failover, do not reuse the images: they might
                                         * hold writes that exist only here. */
                                        : RC_NOT_FOUND;
    }
    return rc;
}
