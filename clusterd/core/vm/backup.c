#include "core/vm/backup.h"

#include <stdlib.h>
#include <string.h>

#include "core/op/op.h"
#include "core/site/site.h"

/* A backup counts against parallel_backups for this long, so a node that never reports blocks no others. */
#define SLOT_MS (INT64_C(6) * 3600000)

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
        used += backup_running_on(s, s->vm[i]) != 0 && now_ms - s->vm[i]->backup.began_ms < SLOT_MS;
    }
    return used < s->opt.parallel_backups ? s->opt.parallel_backups - used : 0;
}

/* ---- settings ---- */

int backup_check_settings(struct apply *a, const struct vm_settings *set)
{
    if (set->backup[0] == '\0' || set->backup_to[0] != '\0') {
        return 0;
    }
    (void)reject(a, RC_USAGE, "a backup schedule needs a directory in the setting backup_to");
    advise(a, "set both: clusterctl vm set %s backup='daily 02:00' backup_to=DIR", a->e->subject);
    return RC_USAGE;
}

void backup_note_settings(const struct apply *a, struct vm *vm, const struct vm_settings *set)
{
    struct vm_backup *b = &vm->backup;
    bool moved = strcmp(set->backup_to, vm->set.backup_to) != 0;

    if (moved) {
        memset(b->damage, 0, sizeof b->damage);
    }
    if (moved || strcmp(set->backup, vm->set.backup) != 0) {
        b->since_ms = a->e->time_ms;
        b->done_ms = moved ? 0 : b->done_ms;
        b->failed_ms = 0;
        b->overdue = false;
        memset(b->error, 0, sizeof b->error);
    }
}

/* ---- `vm backup` ---- */

static int cancel_request(struct apply *a, struct vm *vm)
{
    if (backup_open_request(vm) == NULL) {
        return reject(a, RC_REFUSED, "no requested backup of VM '%s' is in progress", vm->name);
    }
    vm->backup.request->finished = true;
    text_copy(vm->backup.request->error, sizeof vm->backup.request->error, "cancelled by the operator");
    return 0;
}

int cmd_vm_backup(struct apply *a)
{
    struct vm *vm = require_vm(a);
    const char *to = event_get(a->e, "dir");
    struct backup_request *r;

    if (vm == NULL) {
        return a->out->rc;
    }
    if (event_get(a->e, "cancel") != NULL) {
        return cancel_request(a, vm);
    }
    if (backup_open_request(vm) != NULL) {
        (void)reject(a, RC_BUSY, "a backup of VM '%s' has already been requested", vm->name);
        advise(a, "wait for it, or cancel it: clusterctl vm backup %s --cancel", vm->name);
        return RC_BUSY;
    }
    if (to == NULL && vm->set.backup_to[0] == '\0') {
        (void)reject(a, RC_USAGE, "VM '%s' has no backup directory", vm->name);
        advise(a, "add --to DIR, or set a directory: clusterctl vm set %s backup_to=DIR", vm->name);
        return RC_USAGE;
    }
    r = calloc(1, sizeof *r);
    if (r == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    r->id = a->index;
    text_copy(r->by, sizeof r->by, a->e->by);
    text_copy(r->to, sizeof r->to, to != NULL ? to : vm->set.backup_to);
    r->keep = (uint32_t)event_get_u64(a->e, "keep",
                                      strcmp(r->to, vm->set.backup_to) == 0 ? vm->set.backup_keep : 0);
    free(vm->backup.request);
    vm->backup.request = r;
    return 0;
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
    return 0;
}

static void record_request_result(const struct event *e, struct backup_request *r, const char *error)
{
    r->finished = true;
    text_copy(r->error, sizeof r->error, error);
    text_copy(r->folder, sizeof r->folder, event_get(e, "folder"));
    r->time_ms = (int64_t)event_get_u64(e, "time_ms", 0);
    r->points = (uint32_t)event_get_u64(e, "points", 0);
    r->quiesced = event_get(e, "quiesced") != NULL;
    r->copied = event_get(e, "copied") != NULL;
}

static void record_warnings(const struct event *e, struct vm *vm)
{
    const char *to = event_get(e, "dir"), *damage = event_get(e, "damage");
    struct vm_backup *b = &vm->backup;

    if (backup_open_request(vm) != NULL && b->request->id == e->id) {
        text_copy(b->request->warning, sizeof b->request->warning,
                  damage != NULL ? damage : event_get(e, "warning"));
    }
    if (to != NULL && strcmp(to, vm->set.backup_to) == 0) {
        text_copy(b->damage, sizeof b->damage, damage);
    }
}

/* `error` is NULL after a success. A backup to backup_to counts for the schedule even if it was requested,
 * but only the operator learns that a requested one failed. */
static void record_result(struct apply *a, struct vm *vm, const char *error)
{
    const char *to = event_get(a->e, "dir");
    struct vm_backup *b = &vm->backup;

    if (backup_open_request(vm) != NULL && b->request->id == a->e->id) {
        record_request_result(a->e, b->request, error);
    }
    if (to == NULL || strcmp(to, vm->set.backup_to) != 0 || (error != NULL && a->e->id != 0)) {
        return;
    }
    text_copy(b->error, sizeof b->error, error);
    b->failed_ms = error != NULL ? a->e->time_ms : 0;
    if (error == NULL) {
        /* Not earlier than its start, or a node with a slow clock would repeat the backup immediately. */
        int64_t point_ms = (int64_t)event_get_u64(a->e, "time_ms", 0);

        b->done_ms = point_ms > b->began_ms ? point_ms : b->began_ms;
        b->overdue = false;
    }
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
    if (strcmp(state, "running") == 0) {
        return record_start(a, vm);
    }
    if (strcmp(state, "overdue") == 0) {
        if (vm->backup.overdue || vm->set.backup[0] == '\0' || a->e->id != (uint64_t)vm->backup.done_ms) {
            return reject(a, RC_BUSY, "the report on the overdue backup of VM '%s' is out of date", vm->name);
        }
        vm->backup.overdue = true;
        return 0;
    }
    if (strcmp(state, "done") == 0) {
        if (a->s->level >= BACKUP_DAMAGE_LEVEL) {
            record_warnings(a->e, vm);
        }
        record_result(a, vm, NULL);
    } else if (strcmp(state, "failed") == 0) {
        text_format(error, sizeof error, "on node '%s': %s", a->s->node[a->e->origin].name,
                    a->e->text != NULL ? a->e->text : NO_REASON(a->s));
        record_result(a, vm, error);
    }
    vm->backup.node = vm->backup.node == a->e->origin ? 0 : vm->backup.node; /* also if "interrupted" */
    return 0;
}
