#include "backup/report.h"

#include <string.h>
#include <sys/stat.h>

#include "common/call.h"
#include "common/clock.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "backup/history.h"
#include "replica/protocol/message.h"

#define POLL_MS      2000
#define PERCENT_STEP 10

/* Takes `args`, which may be NULL. Returns the answer, which the caller owns, or NULL. */
static struct json_object *ask_about_vm(const char *command, const char *vm, struct json_object *args)
{
    struct json_object *answer = NULL;
    struct client *client = NULL;
    struct err e = ERR_INIT;

    args = args != NULL ? args : json_object_new_object();
    put_text(args, "vm", vm);
    (void)call_clusterd(&client, command, args, &answer, &e);
    call_free_client(client);
    return answer;
}

static void send_state(const char *vm, const char *state, struct json_object *report)
{
    put_text(report, "state", state);
    json_object_put(ask_about_vm("backup report", vm, report));
}

void backup_report_put_text(struct json_object *report, const char *key, const char *text)
{
    char line[1024];

    (void)snprintf(line, sizeof line, "%.1023s", text);
    for (char *at = line; *at != '\0'; at++) {
        *at = (unsigned char)*at < ' ' || *at == 0x7f ? ' ' : *at;
    }
    put_text(report, key, line);
}

static bool takes_reports(struct json_object *answer)
{
    return get_bool(get_json(answer, "writer"), "takes_reports");
}

static bool is_local(struct json_object *request)
{
    return get_json(request, "request") == NULL;
}

static struct json_object *new_report(struct json_object *request)
{
    struct json_object *report = json_object_new_object();

    put_bool(report, "local", is_local(request));
    message_put_number(report, "id", message_get_number(request, "request"));
    return report;
}

/* Takes `report`. */
static void send_local_state(struct json_object *request, const char *state, struct json_object *report)
{
    if (!is_local(request) || !takes_reports(request)) {
        json_object_put(report);
        return;
    }
    backup_report_put_text(report, "to", message_get_text(request, "dir"));
    send_state(get_text(request, "name"), state, report);
}

void backup_report_local_start(struct json_object *request)
{
    send_local_state(request, "running", new_report(request));
}

void backup_report_local_success(struct json_object *request, struct json_object *result)
{
    struct json_object *report = new_report(request);

    message_put_number(report, "time_ms", message_get_number(result, "time_ms"));
    send_local_state(request, "done", report);
}

void backup_report_local_failure(struct json_object *request, bool has_begun, const char *error)
{
    struct json_object *report = new_report(request);

    backup_report_put_text(report, "text", error);
    if (!has_begun) {
        put_bool(report, "refused", true);
    }
    send_local_state(request, "failed", report);
}

static int fail_if_cancelled(struct json_object *request, struct json_object *answer, struct err *e)
{
    return is_local(request) && get_bool(get_json(answer, "writer"), "cancelled")
               ? err_set(e, RC_FAILED, "the backup was cancelled")
               : RC_OK;
}

int backup_check_cancellation(struct json_object *request, struct err *e)
{
    AUTO_JSON struct json_object *answer =
        takes_reports(request) && is_local(request)
            ? ask_about_vm("replica scratch", get_text(request, "name"), NULL)
            : NULL;

    return fail_if_cancelled(request, answer, e);
}

int backup_report_progress(struct json_object *request, unsigned percent, struct err *e)
{
    static int64_t polled_ms;
    static unsigned reported;
    AUTO_JSON struct json_object *answer = NULL;

    if (!takes_reports(request) || monotonic_ms() - polled_ms < POLL_MS) {
        return RC_OK;
    }
    answer = ask_about_vm("replica scratch", get_text(request, "name"), NULL);
    if (fail_if_cancelled(request, answer, e) != RC_OK) {
        return RC_FAILED;
    }
    if (takes_reports(answer) && polled_ms != 0 && percent >= reported + PERCENT_STEP) {
        struct json_object *report = new_report(request);

        reported = percent;
        put_int(report, "percent", percent);
        send_state(get_text(request, "name"), "progress", report);
    }
    polled_ms = monotonic_ms();
    return RC_OK;
}

/* ---- damage ---- */

static bool is_in_directory(const char *folder, const char *dir)
{
    char parent[STORE_PATH];
    struct stat a, b;

    store_site_dir(folder, parent);
    return stat(parent, &a) == 0 && stat(dir, &b) == 0 && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

void backup_report_damage(const char *folder, const char *damage)
{
    CLEANUP(store_close) struct store s = STORE_INIT;
    AUTO_JSON struct json_object *vm = NULL;
    struct json_object *args = json_object_new_object(), *report;
    struct history_writer writer;
    char text[600];
    const char *dir;

    (void)store_open_readonly(&s, folder, NULL); /* gets the UUID even without an index */
    put_text(args, "uuid", s.uuid);
    vm = ask_about_vm("backup writer", NULL, args);
    dir = message_get_text(get_json(vm, "writer"), "backup_to");
    if (!takes_reports(vm) || !is_in_directory(folder, dir) ||
        strstr(store_history_suffix(folder), STORE_DAMAGED) != NULL) {
        return;
    }
    history_identify_writer(vm, &writer);
    if (history_check_writer(folder, &writer, NULL) != RC_OK) {
        return;
    }
    (void)snprintf(text, sizeof text, "its backups are damaged: %.512s", damage);
    report = json_object_new_object();
    put_text(report, "to", dir);
    backup_report_put_text(report, "damage", text);
    send_state(writer.name, "damaged", report);
}
