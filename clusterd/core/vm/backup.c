#include "core/vm/backup.h"

#include <stdlib.h>
#include <string.h>

#include "core/age.h"
#include "core/op/op.h"
#include "core/site/site.h"
#include "core/vm/backup_op.h"
#include "core/vm/backup_result.h"

/* A backup counts against parallel_backups for this long, so a node that never reports blocks no others. */
#define SLOT_MS   (INT64_C(6) * 3600000)
#define CANCELLED "cancelled by the operator"

const struct backup_request *backup_open_request(const struct vm *vm)
{
    return vm->backup.request != NULL && !vm->backup.request->finished ? vm->backup.request : NULL;
}

uint32_t backup_running_on(const struct state *s, const struct vm *vm)
{
    return vm->backup.node != 0 && vm->backup.node == vm_replicating_node(s, vm) ? vm->backup.node : 0;
}

unsigned backup_free_slots(const struct state *s, int64_t now_ms)
{
    unsigned used = 0;

    for (unsigned i = 0; i < s->vms; i++) {
        used += backup_running_on(s, s->vm[i]) != 0 && age_ms(s, now_ms, s->vm[i]->backup.began_ms) < SLOT_MS;
    }
    return used < s->opt.parallel_backups ? s->opt.parallel_backups - used : 0;
}

static bool has_flag(const struct apply *a, const char *key)
{
    return !LEGACY_BELOW(a->s, 9) && event_get(a->e, key) != NULL;
}

/* ---- `vm backup` ---- */

static int cancel_op(struct apply *a, struct vm *vm, struct backup_op *o)
{
    backup_op_finish(a, o, OPS_CANCELLED, CANCELLED);
    return o != NULL ? backup_result_record(a, vm, o->directory, OPS_CANCELLED, NULL) : 0;
}

static int cancel_request(struct apply *a, struct vm *vm)
{
    if (backup_open_request(vm) == NULL) {
        return reject(a, RC_REFUSED, "no requested backup of VM '%s' is in progress", vm->name);
    }
    vm->backup.request->finished = true;
    text_copy(vm->backup.request->error, sizeof vm->backup.request->error, CANCELLED);
    return cancel_op(a, vm, vm->backup.op[BACKUP_REQUESTED]);
}

static bool is_unfinished(const struct backup_op *o, uint64_t id)
{
    return o != NULL && o->id == id && o->state < OPS_DONE;
}

/* `ops cancel`. A scheduled backup is skipped until its next time. */
static int cancel_by_id(struct apply *a, struct vm *vm)
{
    struct vm_backup *b = &vm->backup;

    if (is_unfinished(b->op[BACKUP_REQUESTED], a->e->id)) {
        return cancel_request(a, vm);
    }
    if (is_unfinished(b->op[BACKUP_LOCAL], a->e->id)) {
        return cancel_op(a, vm, b->op[BACKUP_LOCAL]);
    }
    if (!is_unfinished(b->op[BACKUP_SCHEDULED], a->e->id)) {
        return reject(a, RC_REFUSED, "operation %llu has already finished", (unsigned long long)a->e->id);
    }
    b->skipped_ms = a->e->time_ms;
    return cancel_op(a, vm, b->op[BACKUP_SCHEDULED]);
}

static int record_request(struct apply *a, struct vm *vm, const char *to)
{
    bool is_backup_to = strcmp(to, backup_directory(a->s, vm)) == 0;
    uint32_t keep = (uint32_t)event_get_u64(a->e, "keep", is_backup_to ? vm->set.backup_keep : 0);
    struct backup_request *r;

    if ((is_backup_to && backup_check_count(a, &vm->set, keep) != 0) ||
        backup_op_begin(a, vm, BACKUP_REQUESTED, to) != 0) {
        return a->out->rc;
    }
    r = calloc(1, sizeof *r);
    if (r == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    r->id = a->index;
    text_copy(r->by, sizeof r->by, a->e->by);
    text_copy(r->to, sizeof r->to, to);
    r->keep = keep;
    r->by_operator = has_flag(a, "by_operator");
    r->overrides_hook = a->s->level >= HOOK_LEVEL && (a->e->flags & EVF_OVERRIDE_HOOK) != 0;
    free(vm->backup.request);
    free(vm->backup.deleted);
    vm->backup.request = r;
    vm->backup.deleted = NULL;
    return 0;
}

int cmd_vm_backup(struct apply *a)
{
    struct vm *vm = require_vm(a);
    const char *to = event_get(a->e, "dir");

    if (vm == NULL) {
        return a->out->rc;
    }
    if (has_flag(a, "cancel") && a->e->id != 0) {
        return cancel_by_id(a, vm);
    }
    if (event_get(a->e, "cancel") != NULL) {
        return cancel_request(a, vm);
    }
    if (backup_open_request(vm) != NULL) {
        (void)reject(a, RC_BUSY, "a backup of VM '%s' has already been requested", vm->name);
        advise(a, "wait for it, or cancel it: clusterctl vm backup %s --cancel", vm->name);
        return RC_BUSY;
    }
    if (to == NULL && backup_directory(a->s, vm)[0] == '\0') {
        (void)reject(a, RC_USAGE, "VM '%s' has no backup directory", vm->name);
        advise(a, "add --to DIR, or set a directory: clusterctl vm set %s backup_to=DIR", vm->name);
        return RC_USAGE;
    }
    return record_request(a, vm, to != NULL ? to : backup_directory(a->s, vm));
}

/* ---- reports ---- */

static int record_start(struct apply *a, struct vm *vm)
{
    const struct backup_request *r = backup_open_request(vm);

    if (a->e->origin != vm_replicating_node(a->s, vm) || a->e->id != (r != NULL ? r->id : 0)) {
        return reject(a, RC_BUSY, "this backup of VM '%s' is no longer due on this node", vm->name);
    }
    if (r == NULL && backup_free_slots(a->s, a->e->time_ms) == 0) {
        return reject(a, RC_BUSY, "the limit of simultaneous backups is reached (parallel_backups)");
    }
    vm->backup.node = a->e->origin;
    vm->backup.began_ms = a->e->time_ms;
    return backup_op_apply_report(a, vm, "running");
}

static const char *reported_shortcomings(const struct apply *a)
{
    return a->s->level >= SHORTCOMINGS_LEVEL ? event_get(a->e, "shortcomings") : NULL;
}

static void record_request_result(const struct apply *a, struct backup_request *r, const char *error)
{
    const struct event *e = a->e;

    r->finished = true;
    text_copy(r->error, sizeof r->error, error);
    text_copy(r->folder, sizeof r->folder, event_get(e, "folder"));
    r->time_ms = (int64_t)event_get_u64(e, "time_ms", 0);
    r->points = (uint32_t)event_get_u64(e, "points", 0);
    r->quiesced = event_get(e, "quiesced") != NULL;
    r->copied = event_get(e, "copied") != NULL;
    text_copy(r->shortcomings, sizeof r->shortcomings, reported_shortcomings(a));
}

static bool is_about_backup_to(const struct apply *a, const struct vm *vm)
{
    const char *to = event_get(a->e, "dir");

    return to != NULL && strcmp(to, backup_directory(a->s, vm)) == 0;
}

static int replace_list(struct apply *a, char **list, const char *key)
{
    const char *text = event_get(a->e, key);

    free(*list);
    *list = text != NULL ? strdup(text) : NULL;
    return text != NULL && *list == NULL ? reject(a, RC_NO_MEMORY, "out of memory") : 0;
}

static int record_warnings_and_points(struct apply *a, struct vm *vm)
{
    const char *damage = event_get(a->e, "damage");
    struct vm_backup *b = &vm->backup;

    if (backup_open_request(vm) != NULL && b->request->id == a->e->id) {
        text_copy(b->request->warning, sizeof b->request->warning,
                  damage != NULL ? damage : event_get(a->e, "warning"));
        if (replace_list(a, &b->deleted, "deleted") != 0) {
            return a->out->rc;
        }
    }
    if (!is_about_backup_to(a, vm)) {
        return 0;
    }
    text_copy(b->damage, sizeof b->damage, damage);
    return replace_list(a, &b->points, "list");
}

/* Returns the time of the report on its sender's clock. The event's own time is the coordinator's. The sender
 * decides when the next backup is due, so another node's wrong clock neither delays nor repeats it. */
static int64_t time_of_report(const struct apply *a)
{
    uint64_t ms = LEGACY_BELOW(a->s, 10) ? 0 : event_get_u64(a->e, "clock_ms", 0);

    return ms != 0 && ms < INT64_MAX / 2 ? (int64_t)ms : a->e->time_ms;
}

/* `error` is NULL after a success. A backup to backup_to counts for the schedule even if it was requested,
 * but only its user learns that a requested one failed. One by the level `operate` replaces no scheduled one.
 */
static void record_result(struct apply *a, struct vm *vm, const char *error)
{
    struct vm_backup *b = &vm->backup;

    if (backup_open_request(vm) != NULL && b->request->id == a->e->id) {
        record_request_result(a, b->request, error);
    }
    if (!is_about_backup_to(a, vm) || has_flag(a, "by_operator") || (error != NULL && a->e->id != 0)) {
        return;
    }
    text_copy(b->error, sizeof b->error, error);
    b->failed_ms = error != NULL ? time_of_report(a) : 0;
    if (error == NULL) {
        /* Not earlier than its start, or a node with a slow clock would repeat the backup immediately. */
        int64_t point_ms = (int64_t)event_get_u64(a->e, "time_ms", 0);
        int64_t began_ms = b->began_ms + (time_of_report(a) - a->e->time_ms);

        b->done_ms = point_ms > began_ms ? point_ms : began_ms;
        if (!LEGACY_BELOW(a->s, 10) && b->done_ms > time_of_report(a)) { /* the clock was set back */
            b->done_ms = time_of_report(a);
        }
        b->overdue = false;
        text_copy(b->shortcomings, sizeof b->shortcomings, reported_shortcomings(a));
    }
}

static const char *describe_failure(const struct apply *a, const char *reason, char out[TEXT_SIZE])
{
    text_format(out, TEXT_SIZE, "on node '%s': %s", a->s->node[a->e->origin].name,
                reason != NULL ? reason : NO_REASON(a->s));
    return out;
}

/* Whether a backup by clusterctl has failed before it began. */
static bool is_refusal(const struct apply *a)
{
    return a->s->level >= BACKUP_RESULTS_LEVEL && has_flag(a, "refused");
}

/* A cancelled backup may still add its recovery point, but it does not fail. Nobody continues an interrupted
 * backup by clusterctl. */
static int record_in_directory(struct apply *a, struct vm *vm, const char *state)
{
    const struct backup_op *o = backup_op_of_report(a->e, vm);
    const char *directory = event_get(a->e, "dir");
    char error[TEXT_SIZE];

    if (strcmp(state, "done") == 0) {
        return backup_result_record(a, vm, directory, OPS_DONE, NULL);
    }
    if (strcmp(state, "failed") == 0 && (o != NULL || is_refusal(a))) {
        return backup_result_record(a, vm, directory, OPS_FAILED, describe_failure(a, a->e->text, error));
    }
    if (strcmp(state, "interrupted") == 0 && o != NULL && o == vm->backup.op[BACKUP_LOCAL]) {
        return backup_result_record(a, vm, o->directory, OPS_FAILED,
                                    describe_failure(a, "the backup was interrupted", error));
    }
    return 0;
}

int cmd_backup_report(struct apply *a)
{
    struct vm *vm = require_vm(a);
    const char *state = event_get(a->e, "state");
    char error[TEXT_SIZE];

    if (vm == NULL) {
        return a->out->rc;
    }
    state = state != NULL ? state : "";
    if (record_in_directory(a, vm, state) != 0) {
        return a->out->rc;
    }
    if (is_refusal(a)) {
        return 0;
    }
    if (has_flag(a, "local") || has_flag(a, "percent")) {
        return backup_op_apply_report(a, vm, state);
    }
    if (has_flag(a, "damage") && strcmp(state, "damaged") == 0) {
        if (is_about_backup_to(a, vm)) {
            text_copy(vm->backup.damage, sizeof vm->backup.damage, event_get(a->e, "damage"));
        }
        return 0;
    }
    if (strcmp(state, "running") == 0) {
        return record_start(a, vm);
    }
    if (strcmp(state, "overdue") == 0) {
        if (vm->backup.overdue || backup_schedule_text(a->s, vm)[0] == '\0' ||
            a->e->id != (uint64_t)vm->backup.done_ms) {
            return reject(a, RC_BUSY, "the report on the overdue backup of VM '%s' is out of date", vm->name);
        }
        vm->backup.overdue = true;
        return 0;
    }
    if (strcmp(state, "done") == 0) {
        if (!LEGACY_BELOW(a->s, 9) && record_warnings_and_points(a, vm) != 0) {
            return a->out->rc;
        }
        record_result(a, vm, NULL);
    } else if (strcmp(state, "failed") == 0) {
        record_result(a, vm, describe_failure(a, a->e->text, error));
    }
    vm->backup.node = vm->backup.node == a->e->origin ? 0 : vm->backup.node; /* also if "interrupted" */
    return backup_op_apply_report(a, vm, state);
}
