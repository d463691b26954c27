/* backup_settings.c - a VM's backup schedule and directory, from its settings and the cluster's defaults. */
#include "core/vm/backup.h"

#include <stdlib.h>
#include <string.h>

#include "common/drill_canary.h"
#include "core/op/op.h"
#include "core/site/site.h"

#define POINTS_MAX 255

static const char *schedule_from(const struct options *o, const struct vm_settings *set)
{
    if (set->backup[0] == '\0') {
        return o->backup;
    }
    return strcmp(set->backup, "none") == 0 ? "" : set->backup;
}

static const char *directory_from(const struct options *o, const struct vm_settings *set)
{
    return set->backup_to[0] != '\0' ? set->backup_to : o->backup_to;
}

static bool has_data_to_back_up(const struct vm *vm)
{
    return vm->disks > 0 && vm->abroad == ABROAD_NO && !vm_may_be_at_site(vm) &&
           strcmp(vm->uuid, DRILL_CANARY_UUID) != 0;
}

const char *backup_schedule_text(const struct state *s, const struct vm *vm)
{
    return vm->set.backup[0] != '\0' || has_data_to_back_up(vm) ? schedule_from(&s->opt, &vm->set) : "";
}

const char *backup_directory(const struct state *s, const struct vm *vm)
{
    return directory_from(&s->opt, &vm->set);
}

static bool lacks_directory(const struct options *o, const struct vm_settings *set)
{
    return schedule_from(o, set)[0] != '\0' && directory_from(o, set)[0] == '\0';
}

int backup_check_count(struct apply *a, const struct vm_settings *set, uint32_t keep)
{
    uint32_t older = set->backup_keep_weekly + set->backup_keep_monthly;

    if (older == 0 || keep + older <= POINTS_MAX) {
        return 0;
    }
    return reject(a, RC_USAGE,
                  "%u recent, %u weekly and %u monthly recovery points exceed the limit of %d in all", keep,
                  set->backup_keep_weekly, set->backup_keep_monthly, POINTS_MAX);
}

int backup_check_settings(struct apply *a, const struct vm_settings *set)
{
    if (!lacks_directory(&a->s->opt, set)) {
        return backup_check_count(a, set, set->backup_keep);
    }
    (void)reject(a, RC_USAGE, "a backup schedule needs a directory in the setting backup_to");
    advise(a, "set both: clusterctl vm set %s backup='daily 02:00' backup_to=DIR", a->e->subject);
    return RC_USAGE;
}

int backup_check_options(struct apply *a, const struct options *o)
{
    const struct vm_settings defaults = {.backup_keep_weekly = o->backup_keep_weekly,
                                         .backup_keep_monthly = o->backup_keep_monthly};

    if (backup_check_count(a, &defaults, o->backup_keep) != 0) {
        return a->out->rc;
    }
    if (o->backup[0] != '\0' && o->backup_to[0] == '\0') {
        (void)reject(a, RC_USAGE, "a backup schedule needs a directory in the option backup_to");
        advise(a, "set both: clusterctl option set backup='daily 02:00' backup_to=DIR");
        return RC_USAGE;
    }
    for (unsigned i = 0; i < a->s->vms; i++) {
        const struct vm *vm = a->s->vm[i];

        if (lacks_directory(o, &vm->set)) {
            (void)reject(a, RC_REFUSED, "the backup schedule of VM '%s' needs the default directory",
                         vm->name);
            advise(a, "first give the VM its own: clusterctl vm set %s backup_to=DIR", vm->name);
            return RC_REFUSED;
        }
    }
    return 0;
}

void backup_note_new_vm(const struct apply *a, struct vm *vm)
{
    vm->backup.writer = LEGACY_BELOW(a->s, 10) ? 0 : a->index;
    vm->backup.since_ms = backup_directory(a->s, vm)[0] != '\0' ? a->e->time_ms : 0;
}

static void note_change(const struct apply *a, struct vm *vm, const struct options *o,
                        const struct vm_settings *set)
{
    struct vm_backup *b = &vm->backup;
    bool moved = strcmp(directory_from(o, set), backup_directory(a->s, vm)) != 0;

    if (moved) {
        memset(b->damage, 0, sizeof b->damage);
        memset(b->shortcomings, 0, sizeof b->shortcomings);
        free(b->points);
        b->points = NULL;
        b->done_ms = 0;
    }
    if (moved || strcmp(schedule_from(o, set), schedule_from(&a->s->opt, &vm->set)) != 0) {
        b->since_ms = a->e->time_ms;
        b->failed_ms = b->skipped_ms = 0;
        b->overdue = false;
        memset(b->error, 0, sizeof b->error);
    }
}

uint32_t backup_least_points(const struct state *s, const struct vm *vm)
{
    bool is_raised =
        !backup_retention_is_chosen(vm, RETENTION_RECENT) && s->opt.backup_keep > vm->set.backup_keep;

    return is_raised ? s->opt.backup_keep : vm->set.backup_keep;
}

bool backup_retention_is_chosen(const struct vm *vm, enum retention_setting setting)
{
    const bool differs[RETENTION_SETTINGS] = {vm->set.backup_keep != BACKUP_KEEP_DEFAULT,
                                              vm->set.backup_keep_weekly != 0,
                                              vm->set.backup_keep_monthly != 0};

    return differs[setting] || (vm->backup.chosen_retention & 1u << setting) != 0;
}

void backup_note_settings(const struct apply *a, struct vm *vm, const struct vm_settings *set)
{
    static const char *const keys[RETENTION_SETTINGS] = {"backup_keep", "backup_keep_weekly",
                                                         "backup_keep_monthly"};

    for (unsigned i = 0; i < RETENTION_SETTINGS && !LEGACY_BELOW(a->s, 10); i++) {
        if (event_get(a->e, keys[i]) != NULL) {
            vm->backup.chosen_retention |= 1u << i;
        }
    }
    note_change(a, vm, &a->s->opt, set);
}

void backup_note_options(const struct apply *a, const struct options *o)
{
    for (unsigned i = 0; i < a->s->vms; i++) {
        note_change(a, a->s->vm[i], o, &a->s->vm[i]->set);
    }
}
