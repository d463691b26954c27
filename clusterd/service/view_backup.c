/* view_backup.c - when scheduled backups are due, and how `vm show` and `status` present them. */
#include "service/backup.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/clock.h"
#include "common/shortcomings_json.h"
#include "common/units.h"
#include "core/site/site.h"
#include "core/state_edit.h"
#include "core/vm/backup.h"
#include "service/view_impl.h"

#define MINUTE_MS   INT64_C(60000)
#define RETRY_MS    (10 * MINUTE_MS)
#define OVERDUE_MS  (360 * MINUTE_MS)
#define SKEW_MS     (5 * MINUTE_MS) /* between the clocks of two nodes that are both about right */
#define ZONE_WEST_H (-12)
#define ZONE_EAST_H 14

static struct tm local_time(int64_t ms)
{
    time_t seconds = (time_t)(ms / 1000);
    struct tm tm = {.tm_gmtoff = 0};

    (void)localtime_r(&seconds, &tm);
    return tm;
}

/* Does without mktime(), which checks the time zone's file at each call: this runs for every VM. */
int64_t backup_next_time(const struct backup_schedule *schedule, int64_t after_ms)
{
    struct tm tm = local_time(after_ms);
    int64_t minutes = schedule->minute - (tm.tm_hour * 60 + tm.tm_min);
    int64_t at = after_ms - after_ms % 1000 - tm.tm_sec * INT64_C(1000) + minutes * MINUTE_MS;

    if (schedule->minute < 0) {
        return after_ms + schedule->period_ms;
    }
    for (int day = tm.tm_wday;; day = (day + 1) % 7, at += DAY_MS) {
        int64_t shifted = at + (tm.tm_gmtoff - local_time(at).tm_gmtoff) * 1000; /* daylight saving time */

        if ((schedule->weekdays & 1u << day) != 0 && at > after_ms && shifted > after_ms) {
            return shifted;
        }
    }
}

static bool read_schedule(const struct state *s, const struct vm *vm, struct backup_schedule *schedule)
{
    return backup_schedule_parse(backup_schedule_text(s, vm), schedule);
}

/* The stored times of a VM's schedule; 0 for none. */
struct schedule_times {
    int64_t since_ms, done_ms, skipped_ms, failed_ms;
};

/* A time in the future comes from a wrong clock. Waiting for it would stop the backups. */
static int64_t unless_in_future(int64_t ms, int64_t now_ms)
{
    return ms > now_ms + SKEW_MS ? 0 : ms;
}

static struct schedule_times read_past_times(const struct vm_backup *b, int64_t now_ms)
{
    return (struct schedule_times){.since_ms = unless_in_future(b->since_ms, now_ms),
                                   .done_ms = unless_in_future(b->done_ms, now_ms),
                                   .skipped_ms = unless_in_future(b->skipped_ms, now_ms),
                                   .failed_ms = unless_in_future(b->failed_ms, now_ms)};
}

static int64_t later(int64_t a_ms, int64_t b_ms)
{
    return a_ms > b_ms ? a_ms : b_ms;
}

/* `ahead_ms` is how far the time zone in question is ahead of this host's. Returns 0 if all times are 0. */
static int64_t due_time(const struct schedule_times *t, const struct backup_schedule *schedule,
                        int64_t ahead_ms)
{
    int64_t last_ms = later(t->done_ms, t->skipped_ms);

    if (last_ms == 0 && (schedule->minute < 0 || t->since_ms == 0)) {
        return t->since_ms;
    }
    if (schedule->minute < 0) {
        return later(backup_next_time(schedule, last_ms), t->since_ms);
    }
    return backup_next_time(schedule, later(last_ms, t->since_ms) + ahead_ms) - ahead_ms;
}

static int64_t at_most_one_period(const struct backup_schedule *schedule, int64_t ms)
{
    return ms < schedule->period_ms ? ms : schedule->period_ms;
}

int64_t backup_attempt_time(const struct state *s, const struct vm *vm, int64_t now_ms)
{
    struct backup_schedule schedule;
    struct schedule_times t;
    int64_t due_ms;

    if (!read_schedule(s, vm, &schedule)) {
        return 0;
    }
    t = read_past_times(&vm->backup, now_ms);
    if (t.failed_ms > t.skipped_ms) {
        return t.failed_ms + at_most_one_period(&schedule, RETRY_MS);
    }
    due_ms = due_time(&t, &schedule, 0);
    return due_ms != 0 ? due_ms : now_ms;
}

static bool is_late_in_every_zone(const struct schedule_times *t, const struct backup_schedule *schedule,
                                  int64_t limit_ms)
{
    int64_t own_offset_ms = local_time(limit_ms).tm_gmtoff * INT64_C(1000);

    for (int hours = ZONE_WEST_H; hours <= ZONE_EAST_H; hours++) {
        if (due_time(t, schedule, 60 * MINUTE_MS * hours - own_offset_ms) >= limit_ms) {
            return false;
        }
    }
    return true;
}

bool backup_is_overdue(const struct state *s, const struct vm *vm, uint32_t self, int64_t now_ms)
{
    struct schedule_times t = read_past_times(&vm->backup, now_ms);
    struct backup_schedule schedule;
    int64_t limit_ms;

    if (!read_schedule(s, vm, &schedule)) {
        return false;
    }
    if (t.done_ms != vm->backup.done_ms) { /* the coordinator's clock has timed its start */
        t.done_ms = unless_in_future(vm->backup.began_ms, now_ms);
    }
    limit_ms = now_ms - at_most_one_period(&schedule, OVERDUE_MS);
    if (due_time(&t, &schedule, 0) >= limit_ms) {
        return false;
    }
    /* Only the VM's node knows the time zone of the schedule. */
    return vm->backup.overdue || vm_replicating_node(s, vm) == self ||
           is_late_in_every_zone(&t, &schedule, limit_ms);
}

/* ---- the summary ---- */

const char *backup_state_key(enum backup_state state)
{
    static const char *const keys[BACKUP_STATES] = {
        [BACKUP_DAMAGED] = "damaged",
        [BACKUP_IN_PROGRESS] = "in-progress",
        [BACKUP_FAILED] = "failed",
        [BACKUP_OVERDUE] = "overdue",
        [BACKUP_SHORTCOMINGS] = "shortcomings",
        [BACKUP_NEVER] = "never",
        [BACKUP_NOT_SCHEDULED] = "not-scheduled",
        [BACKUP_OK] = "ok",
    };

    return keys[state];
}

/* Returns the error of the last attempt that was not cancelled, or NULL. */
static const char *find_last_error(const struct backup_result *results, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        if (results[i].state != OPS_CANCELLED) {
            return results[i].state == OPS_FAILED ? results[i].error : NULL;
        }
    }
    return NULL;
}

static void find_newest_point(const struct backup_result *results, unsigned n, struct backup_summary *out)
{
    for (unsigned i = 0; i < n; i++) {
        if (results[i].point_ms > out->newest_ms) {
            out->newest_ms = results[i].point_ms;
            text_copy(out->newest_in, sizeof out->newest_in, results[i].directory);
        }
    }
}

void backup_summarize(const struct state *s, const struct vm *vm, uint32_t self, int64_t now_ms,
                      struct backup_summary *out)
{
    const struct vm_backup *b = &vm->backup;
    struct backup_result results[BACKUP_RESULTS_KEPT];
    unsigned n = backup_results_get(s, vm, results);
    const char *error = find_last_error(results, n);

    *out =
        (struct backup_summary){.op = backup_op_unfinished(s, vm), .has_schedule_failed = b->failed_ms != 0};
    out->is_known = n > 0 || out->op != NULL || b->request != NULL || backup_directory(s, vm)[0] != '\0';
    find_newest_point(results, n, out);
    out->applies[BACKUP_DAMAGED] = b->damage[0] != '\0';
    out->applies[BACKUP_IN_PROGRESS] = out->op != NULL;
    out->applies[BACKUP_FAILED] = error != NULL || out->has_schedule_failed;
    out->applies[BACKUP_OVERDUE] = backup_is_overdue(s, vm, self, now_ms);
    out->applies[BACKUP_SHORTCOMINGS] = shortcomings_any_open(b->shortcomings, vm->set.accept_shortcomings);
    out->applies[BACKUP_NEVER] = out->newest_ms == 0;
    out->applies[BACKUP_NOT_SCHEDULED] = backup_schedule_text(s, vm)[0] == '\0';
    out->applies[BACKUP_OK] = true;
    while (!out->applies[out->state]) {
        out->state++;
    }
    if (out->state == BACKUP_DAMAGED) {
        text_copy(out->reason, sizeof out->reason, b->damage);
    } else if (out->state == BACKUP_FAILED) {
        text_copy(out->reason, sizeof out->reason, error != NULL ? error : b->error);
    } else if (out->state == BACKUP_SHORTCOMINGS) {
        shortcomings_describe(b->shortcomings, vm->set.accept_shortcomings, out->reason);
    }
}

bool backup_is_good(const struct state *s, const struct vm *vm, uint32_t self, int64_t now_ms)
{
    struct backup_summary summary;

    backup_summarize(s, vm, self, now_ms, &summary);
    return !summary.has_schedule_failed && !summary.applies[BACKUP_OVERDUE] &&
           !summary.applies[BACKUP_SHORTCOMINGS];
}

/* ---- documents ---- */

struct json_object *view_backup_points(const char *list)
{
    struct json_object *points = json_object_new_array();

    for (const char *end; list != NULL && (end = strchr(list, ' ')) != NULL; list = end + 1) {
        struct json_object *o = json_object_new_object();

        view_put_int(o, "time_ms", strtoull(list, NULL, 10));
        view_put_bool(o, "quiesced", memchr(list, 'q', (size_t)(end - list)) != NULL);
        view_put_bool(o, "by_operator", memchr(list, 'o', (size_t)(end - list)) != NULL);
        append_json(points, o);
    }
    return points;
}

static struct json_object *view_point_times(const char *list)
{
    AUTO_JSON struct json_object *points = view_backup_points(list);
    struct json_object *times = json_object_new_array();

    for (size_t i = 0; i < list_length(points); i++) {
        append_json(times, json_object_get(get_json(json_object_array_get_idx(points, i), "time_ms")));
    }
    return times;
}

static struct json_object *view_backup_request(const struct vm *vm)
{
    const struct backup_request *r = vm->backup.request;
    struct json_object *o = json_object_new_object();

    view_put_id(o, "id", r->id);
    view_put_text(o, "to", r->to);
    view_put_bool(o, "finished", r->finished);
    view_put_text(o, "error", r->error);
    view_put_text(o, "folder", r->folder);
    view_put_int(o, "time_ms", (uint64_t)r->time_ms);
    view_put_bool(o, "quiesced", r->quiesced);
    view_put_bool(o, "copied", r->copied);
    view_put_int(o, "points", r->points);
    view_put(o, "deleted_ms", view_point_times(vm->backup.deleted));
    put_text(o, "warning", r->warning[0] != '\0' ? r->warning : NULL);
    shortcomings_put_json(o, r->shortcomings, vm->set.accept_shortcomings, vm->name);
    return o;
}

static struct json_object *summary_to_json(const struct view *v, const struct vm *vm,
                                           const struct backup_summary *summary)
{
    const struct vm_backup *b = &vm->backup;
    struct json_object *o = json_object_new_object();

    view_put_text(o, "state", backup_state_key(summary->state));
    view_put_text(o, "reason", summary->reason);
    view_put_time(o, "newest", summary->newest_ms);
    view_put_text(o, "newest_in", summary->newest_in);
    view_put_text(o, "schedule", backup_schedule_text(v->s, vm));
    view_put_text(o, "to", backup_directory(v->s, vm));
    view_put_int(o, "keep_at_least", backup_least_points(v->s, vm));
    view_put_time(o, "last", b->done_ms);
    view_put_time(o, "next", backup_attempt_time(v->s, vm, realtime_ms()));
    view_put(o, "node", view_node_name(v, backup_running_on(v->s, vm)));
    view_put_bool(o, "overdue", summary->applies[BACKUP_OVERDUE]);
    view_put_text(o, "error", b->error);
    put_text(o, "damage", b->damage[0] != '\0' ? b->damage : NULL);
    shortcomings_put_json(o, b->shortcomings, vm->set.accept_shortcomings, vm->name);
    if (b->request != NULL) {
        view_put(o, "request", view_backup_request(vm));
    }
    if (summary->op != NULL) {
        view_put(o, "operation", view_backup_op(v, vm, summary->op));
    }
    view_put(o, "directories", view_backup_results(v, vm));
    return o;
}

struct json_object *view_backup(const struct view *v, const struct vm *vm)
{
    struct backup_summary summary;

    backup_summarize(v->s, vm, v->world.self, realtime_ms(), &summary);
    return summary.is_known ? summary_to_json(v, vm, &summary) : NULL;
}

struct json_object *view_backup_overview(const struct view *v)
{
    struct json_object *answer = json_object_new_object(), *vms = put_list(answer, "vms");

    for (unsigned i = 0; i < v->s->vms; i++) {
        struct json_object *o = json_object_new_object();
        struct backup_summary summary;

        backup_summarize(v->s, v->s->vm[i], v->world.self, realtime_ms(), &summary);
        view_put_text(o, "name", v->s->vm[i]->name);
        view_put(o, "backup", summary_to_json(v, v->s->vm[i], &summary));
        append_json(vms, o);
    }
    view_put(answer, "directories", view_backup_directories(v));
    return answer;
}

/* ---- problems ---- */

static void report_backup_problem(const struct vm *vm, const struct backup_summary *summary,
                                  struct problems *list)
{
    char hint[TEXT_SIZE], last[32] = "";
    bool has_one = view_local_time(summary->newest_ms, last);

    if (summary->has_schedule_failed) {
        text_format(hint, sizeof hint,
                    "the backup is retried automatically; to retry now: clusterctl vm backup %s", vm->name);
        view_put_problem(list, PROBLEM_BACKUP_FAILED, vm->name, hint,
                         "the scheduled backup of VM '%s' failed: %s", vm->name, vm->backup.error);
        return;
    }
    text_format(hint, sizeof hint,
                "check that clusterd-replica.service runs on the VM's node, and that the option "
                "parallel_backups is high enough; to back up now: clusterctl vm backup %s",
                vm->name);
    view_put_problem(list, PROBLEM_BACKUP_OVERDUE, vm->name, hint,
                     "the scheduled backup of VM '%s' is overdue; %s%s", vm->name,
                     has_one ? "its last backup is from " : "it has no backup yet", has_one ? last : "");
}

static void report_damaged_backups(const struct view *v, struct problems *list)
{
    unsigned n = 0;

    for (unsigned i = 0; i < v->s->vms; i++) {
        const struct vm *vm = v->s->vm[i];

        if (vm->backup.damage[0] != '\0' && ++n <= VM_PROBLEMS_MAX) {
            view_put_problem(
                list, PROBLEM_BACKUP_DAMAGED, vm->name,
                "check the backup storage, and see which recovery points are usable (clusterctl vm restore "
                "DIR --verify); the next backup starts a new history, and clears this problem once the "
                "damaged one is moved or deleted",
                "VM '%s' may lack recovery points, because %s", vm->name, vm->backup.damage);
        }
    }
    if (n > VM_PROBLEMS_MAX) {
        view_put_problem(list, PROBLEM_BACKUP_DAMAGED, NULL, NULL, "%u more VMs have damaged backups",
                         n - VM_PROBLEMS_MAX);
    }
}

static const char *shortcomings_of(const struct vm *vm, enum problem code)
{
    if (code == PROBLEM_BACKUP_SHORTCOMING) {
        return vm->backup.shortcomings;
    }
    return vm->replica != NULL && !vm->replica->taken_over ? vm->replica->shortcomings : "";
}

static void report_shortcomings(const struct view *v, enum problem code, const char *copy,
                                struct problems *list)
{
    char text[SHORTCOMINGS_SIZE], hint[SHORTCOMINGS_SIZE];
    unsigned n = 0;

    for (unsigned i = 0; i < v->s->vms; i++) {
        const struct vm *vm = v->s->vm[i];
        const char *found = shortcomings_of(vm, code), *accepted = vm->set.accept_shortcomings;

        if (shortcomings_any_open(found, accepted) && ++n <= VM_PROBLEMS_MAX) {
            shortcomings_describe(found, accepted, text);
            shortcomings_advise(found, accepted, vm->name, hint);
            view_put_problem(list, code, vm->name, hint, "the %s of VM '%s' has shortcomings: %s", copy,
                             vm->name, text);
        }
    }
    if (n > VM_PROBLEMS_MAX) {
        view_put_problem(list, code, NULL, NULL, "the %s of %u more VMs has shortcomings", copy,
                         n - VM_PROBLEMS_MAX);
    }
}

void view_backup_problems(const struct view *v, struct problems *list)
{
    int64_t now_ms = realtime_ms();
    unsigned n = 0;

    report_damaged_backups(v, list);
    report_shortcomings(v, PROBLEM_BACKUP_SHORTCOMING, "last backup", list);
    report_shortcomings(v, PROBLEM_REPLICA_SHORTCOMING, "replica", list);
    for (unsigned i = 0; i < v->s->vms; i++) {
        const struct vm *vm = v->s->vm[i];
        struct backup_summary summary;

        backup_summarize(v->s, vm, v->world.self, now_ms, &summary);
        if ((summary.has_schedule_failed || summary.applies[BACKUP_OVERDUE]) && ++n <= VM_PROBLEMS_MAX) {
            report_backup_problem(vm, &summary, list);
        }
    }
    if (n > VM_PROBLEMS_MAX) {
        view_put_problem(list, PROBLEM_BACKUP_OVERDUE, NULL, NULL,
                         "the backups of %u more VMs have failed or are overdue", n - VM_PROBLEMS_MAX);
    }
}
