#include "backup/runner.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/files.h"
#include "common/process.h"
#include "common/rc.h"
#include "backup/report.h"
#include "replica/protocol/message.h"

#define WAIT_MS 600000 /* for another operation or backup to release the VM */

/* ---- in the child process ---- */

struct launch {
    const struct backup_runner *runner;
    const struct backup_run *run;
};

static int add_vm_details(const struct daemon *daemon, struct json_object *request, struct err *e)
{
    AUTO_JSON struct json_object *vm = daemon_fetch_vm_details(daemon, message_get_text(request, "name"), e);
    const char *next = message_get_text(vm, "next_xml");

    if (vm == NULL) {
        return e->rc;
    }
    if (message_get_number(request, "off_since") != 0) { /* libvirt does not know a stopped VM */
        put_text(request, "definition", next[0] != '\0' ? next : message_get_text(vm, "xml"));
    } else {
        put_text(request, "pending", get_text(vm, "next"));
    }
    put_text(request, "xml", message_get_text(vm, "xml"));
    put_json(request, "settings", json_object_get(get_json(vm, "settings")));
    return RC_OK;
}

/* The backup is another program, the same one that clusterctl runs. */
static int execute_backup(struct task *t, void *ctx)
{
    const struct launch *l = ctx;
    struct json_object *request = l->run->work;
    const char *obstacle = message_get_text(request, "obstacle");
    const char *text;
    int input;

    if (obstacle[0] != '\0') {
        return err_set(&t->news.err, RC_REFUSED, "%s", obstacle);
    }
    if (add_vm_details(l->runner->daemon, request, &t->news.err) != RC_OK) {
        return t->news.err.rc;
    }
    put_bool(request, "quiet", true);
    put_bool(request, "verify", message_get_number(request, "request") == 0); /* a scheduled backup */
    put_int(request, "wait_ms", WAIT_MS);
    put_int(request, "hang_s", WAIT_MS / 1000 + TASK_SILENT_S);
    text = json_object_to_json_string(request);
    input = process_input_file(text, strlen(text));
    if (input >= 0 && dup2(input, STDIN_FILENO) >= 0 && dup2(l->run->answer, STDOUT_FILENO) >= 0) {
        (void)execl(CLUSTERD_DISKS_PROGRAM, CLUSTERD_DISKS_PROGRAM, "backup", (char *)NULL);
    }
    return err_set(&t->news.err, RC_FAILED, "cannot run '%s': %s", CLUSTERD_DISKS_PROGRAM, strerror(errno));
}

/* ---- reports ---- */

static struct json_object *build_report(struct json_object *work, const char *state)
{
    struct json_object *report = json_object_new_object();

    put_text(report, "vm", message_get_text(work, "name"));
    put_text(report, "state", state);
    put_text(report, "to", message_get_text(work, "dir"));
    message_put_number(report, "id", message_get_number(work, "request"));
    return report;
}

/* A lost report is harmless: the backup stays due, or is reported as interrupted later. */
static bool send_report(const struct backup_runner *r, struct json_object *report)
{
    struct err e = ERR_INIT;

    return daemon_run_command(r->daemon, "backup report", report, &e) == RC_OK;
}

static void put_deleted_points(struct json_object *report, struct json_object *times)
{
    char list[4096] = "";
    size_t len = 0;

    for (size_t i = 0; i < list_length(times) && len < sizeof list; i++) {
        len += (size_t)snprintf(list + len, sizeof list - len, "%s ", text_at(times, i));
    }
    put_text(report, "deleted", len > 0 ? list : NULL);
}

static struct json_object *build_success_report(struct json_object *work, struct json_object *result)
{
    static const char *const members[] = {"folder", "time_ms", "points", "quiesced", "copied"};
    struct json_object *report = build_report(work, "done");

    for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
        if (get_json(result, members[i]) != NULL) {
            put_json(report, members[i], json_object_get(get_json(result, members[i])));
        }
    }
    put_text(report, "warning", get_text(result, "warning"));
    put_text(report, "damage", get_text(result, "damage"));
    put_text(report, "shortcomings", get_text(result, "shortcoming_list"));
    put_text(report, "list", get_text(result, "list"));
    put_deleted_points(report, get_json(result, "deleted_ms"));
    put_bool(report, "by_operator", get_bool(work, "by_operator"));
    return report;
}

static struct json_object *build_failure_report(const struct backup_run *run, struct json_object *error)
{
    struct json_object *report = build_report(run->work, "failed");
    const char *hint = message_get_text(error, "hint");
    char text[1024];

    (void)snprintf(text, sizeof text, "%s%s%s",
                   error != NULL ? message_get_text(error, "message") : run->end.msg,
                   hint[0] != '\0' ? "; " : "", hint);
    backup_report_put_text(report, "text",
                           text[0] != '\0' ? text : "the backup program exited without a result");
    return report;
}

/* `work` is the VM's current entry, or NULL. A failure counts only if no operation may have caused it. */
static void report_end(const struct backup_runner *r, const struct backup_run *run, struct json_object *work)
{
    AUTO_JSON struct json_object *answer =
        lseek(run->answer, 0, SEEK_SET) == 0 ? json_object_from_fd(run->answer) : NULL;

    if (get_json(answer, "result") != NULL) {
        (void)send_report(r, build_success_report(run->work, get_json(answer, "result")));
    } else if (run->is_interrupted || work == NULL ||
               message_get_number(work, "changed") != message_get_number(run->work, "changed")) {
        (void)send_report(r, build_report(run->work, "interrupted"));
    } else {
        (void)send_report(r, build_failure_report(run, get_json(answer, "error")));
    }
}

/* ---- supervision ---- */

static bool is_same_vm(struct json_object *a, struct json_object *b)
{
    return strcmp(message_get_text(a, "uuid"), message_get_text(b, "uuid")) == 0;
}

static struct json_object *find_work(const struct work *w, const struct backup_run *run)
{
    for (size_t i = 0; i < list_length(w->backups); i++) {
        if (is_same_vm(json_object_array_get_idx(w->backups, i), run->work)) {
            return json_object_array_get_idx(w->backups, i);
        }
    }
    return NULL;
}

/* Finds the run for the VM of this entry or, if `work` is NULL, a free slot. */
static struct backup_run *find_run(struct backup_runner *r, struct json_object *work)
{
    for (struct backup_run *run = r->run; run < r->run + BACKUPS_MAX; run++) {
        if (work == NULL ? run->work == NULL : run->work != NULL && is_same_vm(run->work, work)) {
            return run;
        }
    }
    return NULL;
}

static bool may_continue(const struct backup_run *run, struct json_object *work)
{
    uint64_t request = message_get_number(run->work, "request");

    if (work == NULL || message_get_number(work, "off_since") != message_get_number(run->work, "off_since")) {
        return false;
    }
    return request != 0 ? message_get_number(work, "request") == request
                        : message_get_bool(work, "scheduled");
}

/* A stopped VM's images must be free for its start immediately. In a running VM, the program first has to
 * remove its capture from QEMU. */
static void interrupt(struct backup_run *run)
{
    run->is_interrupted = true;
    (void)kill(run->task->pid, message_get_number(run->work, "off_since") != 0 ? SIGKILL : SIGTERM);
}

static void free_run(struct backup_run *run)
{
    json_object_put(run->work);
    (void)close(run->answer);
    *run = (struct backup_run){.work = NULL};
}

static bool begin_backup(struct backup_runner *r, struct json_object *work)
{
    struct backup_run *run = find_run(r, NULL);
    int answer = run != NULL ? memfd_create("answer", MFD_CLOEXEC) : -1;

    if (answer < 0) {
        return false;
    }
    *run = (struct backup_run){.work = json_object_get(work), .answer = answer};
    if (!send_report(r, build_report(work, "running"))) {
        free_run(run);
        return false;
    }
    run->task = tasks_allocate_slot(r->tasks, TASK_BACKUP);
    if (run->task == NULL) {
        (void)err_set(&run->end, RC_BUSY, "the node's replication service has too many tasks");
    } else if (tasks_run_in_child(run->task, execute_backup, &(struct launch){r, run}, &run->end) != RC_OK) {
        run->task = NULL;
    }
    return true;
}

void backup_runner_handle_task_end(struct backup_runner *r, const struct task *t)
{
    for (struct backup_run *run = r->run; run < r->run + BACKUPS_MAX; run++) {
        if (run->task == t) {
            run->task = NULL;
            (void)err_set(&run->end, t->rc, "%s",
                          t->rc == RC_TIMED_OUT ? "the backup made no progress; its storage may be hanging"
                                                : t->news.err.msg);
        }
    }
}

static void report_killed_local_backups(const struct backup_runner *r, struct json_object *backups)
{
    for (size_t i = 0; i < list_length(backups); i++) {
        struct json_object *work = json_object_array_get_idx(backups, i), *report;

        if (lock_held(BACKUP_LOCKS, message_get_text(work, "uuid")) == 0) {
            report = build_report(work, "interrupted");
            put_bool(report, "local", true);
            (void)send_report(r, report);
        }
    }
}

bool backup_runner_update(struct backup_runner *r, const struct work *w)
{
    bool has_changed = false;

    for (size_t i = 0; i < list_length(w->backups); i++) {
        struct json_object *work = json_object_array_get_idx(w->backups, i);

        if (find_run(r, work) == NULL && message_get_bool(work, "running")) { /* this service has restarted */
            (void)send_report(r, build_report(work, "interrupted"));
        }
    }
    for (struct backup_run *run = r->run; run < r->run + BACKUPS_MAX; run++) {
        if (run->work != NULL && run->task == NULL) {
            report_end(r, run, find_work(w, run));
            free_run(run);
            return true; /* the list is outdated now */
        }
        if (run->work != NULL && !may_continue(run, find_work(w, run))) {
            interrupt(run);
        }
    }
    for (size_t i = 0; i < list_length(w->backups); i++) {
        struct json_object *work = json_object_array_get_idx(w->backups, i);

        if (find_run(r, work) == NULL && message_get_bool(work, "begin")) {
            has_changed = begin_backup(r, work) || has_changed;
        }
    }
    report_killed_local_backups(r, w->local_backups);
    return has_changed;
}
