/* serve_backup.c - `vm backup` through the cluster, and the requests of the service that makes backups. */
#include "service/backup.h"

#include <inttypes.h>
#include <string.h>

#include "common/clock.h"
#include "core/shutdown/shutdown.h"
#include "core/guest/hook.h"
#include "core/site/site.h"
#include "core/state_edit.h"
#include "core/vm/backup.h"
#include "core/vm/images.h"
#include "service/access.h"
#include "service/handler.h"
#include "service/view_impl.h"

/* ---- this node's work ---- */

/* Returns why the VM cannot be backed up until an operator acts, or NULL. */
static const char *find_lasting_obstacle(const struct vm *vm)
{
    if (vm->claims != 0 || vm->op != 0) {
        return NULL;
    }
    if (vm->reverting[0] != '\0') {
        return "a revert to a snapshot did not finish, so the VM's disks may not match each other (D15)";
    }
    if (vm_is_saved(vm) && vm->wanted != WANT_RUNNING) {
        return "the VM is saved, and its disks are consistent only together with its saved memory";
    }
    return NULL;
}

static bool can_begin(const struct view *v, const struct vm *vm)
{
    const struct claim *c = vm_claim(vm, v->world.self);
    bool is_active = vm->claims == 1 && c != NULL && (c->obs == OBS_RUNNING || c->obs == OBS_PAUSED);

    return (is_active && vm->op == 0 && vm->job == 0) || vm_readable_while_off_since(v, vm) != 0 ||
           find_lasting_obstacle(vm) != NULL;
}

static bool is_cancelled(const struct backup_op *op)
{
    return op != NULL && op->state == OPS_CANCELLED;
}

void backup_put_writer(const struct view *v, const struct vm *vm, struct json_object *answer)
{
    struct json_object *o = json_object_new_object();
    struct journal_status status;
    char id[40] = "";

    if (v->journal != NULL) {
        journal_status(v->journal, &status);
        text_format(id, sizeof id, "%016" PRIx64 "%016" PRIx64, status.cluster.hi, status.cluster.lo);
    }
    put_text(o, "cluster", v->cluster);
    put_text(o, "cluster_id", id);
    view_put_int(o, "added", vm->backup.writer);
    put_int(o, "scheduled_ms", vm->backup.done_ms);
    put_text(o, "backup_to", backup_directory(v->s, vm));
    put_bool(o, "takes_reports", view_allows_work(v));
    put_bool(o, "encrypts", v->s->level >= SHORTCOMINGS_LEVEL);
    put_bool(o, "cancelled", is_cancelled(vm->backup.op[BACKUP_LOCAL]) || shutdown_is_active(v->s));
    put_json(answer, "writer", o);
}

/* Returns 0 if the history keeps its own count. */
static uint32_t chosen_count(const struct vm *vm)
{
    return backup_retention_is_chosen(vm, RETENTION_RECENT) ? vm->set.backup_keep : 0;
}

/* The cluster's defaults only raise the counts of a history. */
static void put_retention_of_backup_to(const struct state *s, const struct vm *vm, struct json_object *o)
{
    view_put_int(o, "keep_at_least", backup_least_points(s, vm));
    view_put_int(o, "keep_weekly_at_least", s->opt.backup_keep_weekly);
    view_put_int(o, "keep_monthly_at_least", s->opt.backup_keep_monthly);
    if (backup_retention_is_chosen(vm, RETENTION_WEEKLY)) {
        view_put_int(o, "keep_weekly", vm->set.backup_keep_weekly);
    }
    if (backup_retention_is_chosen(vm, RETENTION_MONTHLY)) {
        view_put_int(o, "keep_monthly", vm->set.backup_keep_monthly);
    }
}

static void append_work(const struct view *v, const struct vm *vm, bool begin, struct json_object *list)
{
    const struct backup_request *r = backup_open_request(vm);
    const char *dir = r != NULL ? r->to : backup_directory(v->s, vm);
    struct json_object *o = json_object_new_object();

    put_text(o, "name", vm->name);
    put_text(o, "uuid", vm->uuid);
    put_text(o, "dir", dir);
    put_text(o, "volume", vm_replication_scratch_dir(v->s, vm, v->world.self));
    put_text(o, "obstacle", find_lasting_obstacle(vm));
    view_put_int(o, "request", r != NULL ? r->id : 0);
    view_put_int(o, "keep", r != NULL ? r->keep : chosen_count(vm));
    view_put_int(o, "off_since", vm_readable_while_off_since(v, vm));
    view_put_int(o, "changed", vm->changed);
    view_put_bool(o, "must_be_mounted", strcmp(dir, backup_directory(v->s, vm)) == 0);
    view_put_bool(o, "scheduled",
                  backup_schedule_text(v->s, vm)[0] != '\0' &&
                      (begin || !is_cancelled(vm->backup.op[BACKUP_SCHEDULED])));
    view_put_bool(o, "by_operator", r != NULL && r->by_operator);
    view_put_bool(o, "override_hook", r != NULL && r->overrides_hook);
    if (strcmp(dir, backup_directory(v->s, vm)) == 0) {
        put_retention_of_backup_to(v->s, vm, o);
    }
    view_put_bool(o, "running", vm->backup.node == v->world.self);
    view_put_bool(o, "begin", begin);
    backup_put_writer(v, vm, o);
    append_json(list, o);
}

/* Lists this node's backups that are running or requested, and the scheduled one that has waited longest. */
static void list_work(const struct view *v, int64_t now_ms, struct json_object *list)
{
    const struct vm *first = NULL;
    int64_t first_due = INT64_MAX;

    for (unsigned i = 0; i < v->s->vms; i++) {
        const struct vm *vm = v->s->vm[i];
        bool is_running = vm->backup.node == v->world.self, is_requested = backup_open_request(vm) != NULL;
        int64_t due;

        if ((!is_running && !is_requested && backup_schedule_text(v->s, vm)[0] == '\0') ||
            vm_replicating_node(v->s, vm) != v->world.self) {
            continue;
        }
        if (is_running || is_requested) {
            append_work(v, vm, !is_running && can_begin(v, vm), list);
            continue;
        }
        due = backup_attempt_time(v->s, vm, now_ms);
        if (due <= now_ms && due < first_due && can_begin(v, vm)) {
            first = vm;
            first_due = due;
        }
    }
    if (first != NULL && backup_free_slots(v->s, now_ms) > 0) {
        append_work(v, first, true, list);
    }
}

static struct json_object *list_local_backups(const struct view *v)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < v->s->vms; i++) {
        const struct backup_op *op = v->s->vm[i]->backup.op[BACKUP_LOCAL];

        if (op != NULL && op->state == OPS_RUNNING && op->node == v->world.self) {
            struct json_object *o = json_object_new_object();

            put_text(o, "name", v->s->vm[i]->name);
            put_text(o, "uuid", v->s->vm[i]->uuid);
            view_put_int(o, "request", op->id);
            append_json(list, o);
        }
    }
    return list;
}

void backup_put_work(const struct view *v, struct json_object *answer)
{
    struct json_object *list = json_object_new_array();

    if (view_allows_work(v)) {
        if (!shutdown_is_active(v->s)) { /* the hosts may be running on a battery */
            list_work(v, realtime_ms(), list);
        }
        view_put(answer, "local_backups", list_local_backups(v));
    }
    view_put(answer, "backups", list);
}

/* ---- overdue backups ---- */

#define OVERDUE_REPORTS_MAX 8 /* at a time, so that they do not delay commands */

/* The coordinator reports too, because the VM's node may be down. */
static bool must_report_overdue(const struct view *v, const struct vm *vm)
{
    return !vm->backup.overdue &&
           (v->s->coordinator == v->world.self || vm_replicating_node(v->s, vm) == v->world.self) &&
           backup_is_overdue(v->s, vm, v->world.self, realtime_ms());
}

void backup_report_overdue(struct shell *shell)
{
    struct event reports[OVERDUE_REPORTS_MAX];
    unsigned n = 0;
    struct view v;

    view_init(&v, shell);
    for (unsigned i = 0; view_allows_work(&v) && i < v.s->vms && n < OVERDUE_REPORTS_MAX; i++) {
        const struct vm *vm = v.s->vm[i];

        if (must_report_overdue(&v, vm)) {
            struct event *e = &reports[n++];

            event_init(e, EV_CMD_BACKUP_REPORT);
            text_copy(e->subject, sizeof e->subject, vm->name);
            text_format(e->by, sizeof e->by, "root@%s", v.s->node[v.world.self].name);
            e->id = (uint64_t)vm->backup.done_ms;
            (void)event_put(e, "state", "overdue"); /* after a failure, the next call repeats the report */
        }
    }
    for (unsigned i = 0; i < n; i++) { /* only now, because a command may change the state */
        shell_command(shell, 0, &reports[i]);
    }
}

/* ---- requests ---- */

static int fill_flag(struct call *c, const char *arg)
{
    return arg_flag(c, arg) ? event_put(&c->event, arg, "yes") : 0;
}

static int fill_directory(struct call *c)
{
    return arg_text(c, "to") != NULL ? event_put(&c->event, "dir", arg_text(c, "to")) : 0;
}

static int fill_audit_text(struct call *c)
{
    AUTO_JSON struct json_object *points = view_backup_points(arg_text(c, "deleted"));
    char text[2 * EVENT_VALUE_MAX] = "deleted recovery points:", when[32];

    for (size_t i = 0; i < list_length(points); i++) {
        size_t len = strlen(text);

        if (view_local_time(json_object_get_int64(get_json(json_object_array_get_idx(points, i), "time_ms")),
                            when)) {
            text_format(text + len, sizeof text - len, "%s %s", i > 0 ? "," : "", when);
        }
    }
    return list_length(points) > 0 ? event_set_text(&c->event, text) : 0;
}

static int fill_clock(struct call *c)
{
    char now[24];

    text_format(now, sizeof now, "%" PRId64, realtime_ms());
    return event_put(&c->event, "clock_ms", now);
}

static int fill_details(struct call *c)
{
    static const struct {
        const char *key;
        int (*fill)(struct call *c, const char *key);
    } details[] = {{"warning", fill_word},     {"damage", fill_word},    {"list", fill_word},
                   {"deleted", fill_word},     {"percent", fill_number}, {"local", fill_flag},
                   {"by_operator", fill_flag}, {"refused", fill_flag}};

    for (size_t i = 0; i < sizeof details / sizeof *details; i++) {
        int rc = details[i].fill(c, details[i].key);

        if (rc != 0) {
            return rc;
        }
    }
    if (c->view.s->level >= SHORTCOMINGS_LEVEL && fill_word(c, "shortcomings") != 0) {
        return RC_NO_MEMORY;
    }
    return fill_clock(c) != 0 ? RC_NO_MEMORY : fill_audit_text(c);
}

static int handle_backup_report(struct call *c, struct json_object **result)
{
    int rc = fill_subject(c, result);

    if (arg_flag(c, "refused") && c->view.s->level < BACKUP_RESULTS_LEVEL) {
        return err_set(c->err, RC_REFUSED, "refused backups are recorded only after all nodes are upgraded");
    }
    c->event.id = arg_number(c, "id", 0);
    rc = rc != 0 ? rc : fill_word(c, "state");
    rc = rc != 0 ? rc : fill_directory(c);
    rc = rc != 0 ? rc : fill_word(c, "folder");
    rc = rc != 0 ? rc : fill_number(c, "time_ms");
    rc = rc != 0 ? rc : fill_number(c, "points");
    rc = rc != 0 ? rc : fill_flag(c, "quiesced");
    rc = rc != 0 ? rc : fill_flag(c, "copied");
    rc = rc != 0 ? rc : fill_details(c);
    return rc != 0 || arg_text(c, "text") == NULL ? rc : event_set_text(&c->event, arg_text(c, "text"));
}

static int handle_backup_hook(struct call *c, struct json_object **result)
{
    int rc = fill_subject(c, result);

    c->event.id = arg_number(c, "id", 0);
    return rc != 0 ? rc : fill_flag(c, "captured");
}

/* Tells a backup whether to call the hook, and how its call `id` has ended (agents/backup/hook.h). */
static int handle_backup_hook_state(struct call *c, struct json_object **result)
{
    const struct vm *vm = state_vm(c->view.s, arg_text(c, "vm"));
    bool is_own_call;

    if (vm == NULL) {
        return refuse_unknown(c, "VM", arg_text(c, "vm"));
    }
    is_own_call = vm->hook.work == HOOK_BACKUP && vm->hook.serves == arg_number(c, "id", 0);
    *result = json_object_new_object();
    view_put_bool(*result, "applies", vm->set.hook[0] != '\0' && hook_guest_is_callable(vm));
    view_put_bool(*result, "busy", vm->op != 0 || hook_is_active(vm));
    view_put_bool(*result, "refuses", vm->set.on_hook_failed == HOOK_REFUSE);
    view_put_int(*result, "timeout_ms", vm->set.hook_timeout_ms);
    view_put_bool(*result, "running", is_own_call && vm->hook.step == HOOK_BEFORE);
    view_put_text(*result, "failure",
                  is_own_call ? vm->hook.failure : "the call of the hook was interrupted");
    return 0;
}

/* Checks the arguments like the settings that they replace. */
static int check_backup_arguments(struct call *c)
{
    const char *to = arg_text(c, "to");
    char keep[24];
    struct vm_settings set;

    text_format(keep, sizeof keep, "%" PRIu64, arg_number(c, "keep", 1));
    if (to != NULL && (to[0] != '/' || strlen(to) >= PATH_SIZE)) {
        return err_set(c->err, RC_USAGE, "the directory must be an absolute path of at most %d bytes",
                       PATH_SIZE - 1);
    }
    return vm_settings_set(&set, c->view.s->level, "backup_keep", keep, c->err);
}

/* Without a count in the event, the core would use backup_keep even if that is only the default. */
static int fill_count(struct call *c)
{
    const struct vm *vm = state_vm(c->view.s, arg_text(c, "vm"));

    if (vm != NULL && chosen_count(vm) == 0 && arg_get(c, "keep") == NULL && !arg_flag(c, "cancel")) {
        return event_put(&c->event, "keep", "0");
    }
    return fill_number(c, "keep");
}

const struct backup_op *backup_to_cancel(const struct state *s, const char *vm_name)
{
    const struct vm *vm = state_vm(s, vm_name);
    const struct backup_op *op = vm != NULL ? backup_op_unfinished(s, vm) : NULL;

    return op != NULL && op != vm->backup.op[BACKUP_SCHEDULED] ? op : NULL;
}

static int handle_vm_backup(struct call *c, struct json_object **result)
{
    const struct backup_op *op =
        arg_flag(c, "cancel") ? backup_to_cancel(c->view.s, arg_text(c, "vm")) : NULL;
    int rc = check_backup_arguments(c);

    c->event.id = op != NULL ? op->id : 0;
    rc = rc != 0 ? rc : fill_subject(c, result);
    rc = rc != 0 ? rc : fill_directory(c);
    rc = rc != 0 ? rc : fill_count(c);
    if (rc == 0 && !access_allows(c, ACCESS_ADMIN, NULL)) {
        rc = event_put(&c->event, "by_operator", "yes");
    }
    return rc != 0 ? rc : fill_flag(c, "cancel");
}

/* Whether clusterctl makes the backup itself, which works even without quorum. A backup to backup_to goes
 * through the cluster, so that it counts for the schedule. */
static bool is_local_backup(const struct view *v, const struct vm *vm, const char *to)
{
    node_set able = vm->claims != 0 ? vm_claim_set(vm) : vm_nodes_with_volumes_online(v->s, vm);

    if (to == NULL) {
        return false;
    }
    if (!view_allows_work(v)) {
        return true;
    }
    return strcmp(to, backup_directory(v->s, vm)) != 0 &&
           (able == 0 || (able & NODE_BIT(v->world.self)) != 0);
}

static int handle_backup_plan(struct call *c, struct json_object **result)
{
    const struct view *v = &c->view;
    const struct vm *vm = state_vm(v->s, arg_text(c, "vm"));
    const char *to = arg_text(c, "to");
    bool is_local;
    uint32_t node;

    if (vm == NULL) {
        return refuse_unknown(c, "VM", arg_text(c, "vm"));
    }
    if (to == NULL && backup_directory(v->s, vm)[0] == '\0') {
        (void)err_set(c->err, RC_USAGE, "VM '%s' has no backup directory", vm->name);
        err_hint(c->err, "add --to DIR, or set a directory: clusterctl vm set %s backup_to=DIR", vm->name);
        return RC_USAGE;
    }
    is_local = c->ctx->uid == 0 && is_local_backup(v, vm, to);
    node = is_local ? v->world.self : vm_replicating_node(v->s, vm);
    *result = answer_wrap("vm", json_object_new_string(vm->name));
    view_put(*result, "node", view_node_name(v, node));
    view_put_text(*result, "to", to != NULL ? to : backup_directory(v->s, vm));
    view_put_bool(*result, "local", is_local);
    view_put_text(*result, "scratch", node != 0 ? vm_replication_scratch_dir(v->s, vm, node) : NULL);
    return 0;
}

/* Answers from the state, because operators cannot read the backup directory. */
static int handle_backup_points(struct call *c, struct json_object **result)
{
    const struct vm *vm = state_vm(c->view.s, arg_text(c, "vm"));

    if (vm == NULL) {
        return refuse_unknown(c, "VM", arg_text(c, "vm"));
    }
    *result = answer_wrap("points", view_backup_points(vm->backup.points));
    return 0;
}

static int handle_backup_overview(struct call *c, struct json_object **result)
{
    *result = view_backup_overview(&c->view);
    return 0;
}

static int handle_backup_writers(struct call *c, struct json_object **result)
{
    *result = view_backup_writers(&c->view, arg_text(c, "to"));
    return 0;
}

static int handle_backup_writer(struct call *c, struct json_object **result)
{
    const struct vm *vm = state_vm_by_uuid(c->view.s, arg_text(c, "uuid"));

    if (vm == NULL) {
        return err_set(c->err, RC_NOT_FOUND, "no VM has this UUID");
    }
    *result = answer_wrap("name", json_object_new_string(vm->name));
    put_text(*result, "xml", vm->xml);
    backup_put_writer(&c->view, vm, *result);
    return 0;
}

const struct handler backup_handlers[] = {
    {"vm backup points", EV_NONE, handle_backup_points},
    {"vm backup overview", EV_NONE, handle_backup_overview},
    {"backup directory", EV_NONE, handle_backup_writers},
    {"backup writer", EV_NONE, handle_backup_writer},
    {"vm backup", EV_CMD_VM_BACKUP, handle_vm_backup},
    {"vm backup plan", EV_NONE, handle_backup_plan},
    {"backup hook", EV_CMD_BACKUP_HOOK, handle_backup_hook},
    {"backup hook state", EV_NONE, handle_backup_hook_state},
    {"backup report", EV_CMD_BACKUP_REPORT, handle_backup_report},
    {.name = NULL},
};
