#include "core/vm/blocker.h"

#include "core/op/op.h"
#include "core/vm/processor.h"

const char *vm_definition_migration_blocker(const struct vm *vm)
{
    return vm->fixed_by_blocker ? "" : vm->fixed;
}

void vm_set_definition_migration_blocker(struct vm *vm, const char *text)
{
    vm->fixed_by_blocker = text[0] == '\0' && vm->blocker[0] != '\0';
    text_copy(vm->fixed, sizeof vm->fixed, vm->fixed_by_blocker ? vm->blocker : text);
}

void vm_set_runtime_migration_blocker(struct vm *vm, const char *text)
{
    text_copy(vm->blocker, sizeof vm->blocker, text);
    if (vm_definition_migration_blocker(vm)[0] == '\0') {
        vm_set_definition_migration_blocker(vm, "");
    }
}

int apply_vm_migration_blocker_report(struct apply *a)
{
    const struct event *e = a->e;
    struct vm *vm = require_vm(a);

    if (vm == NULL) {
        return a->out->rc;
    }
    if (!report_is_about_current_vm_run(e, vm)) {
        return reject(a, RC_REFUSED,
                      "the report of migration blockers is out of date: VM '%s' has stopped or is migrating",
                      vm->name);
    }
    vm_set_runtime_migration_blocker(vm, e->text);
    if (a->s->level >= DISK_JOB_LEVEL) {
        text_copy(vm->disk_job, sizeof vm->disk_job, event_get(e, "disk_job"));
    }
    return 0;
}

void vm_assume_disk_job_lasts(struct vm *vm)
{
    char reason[TEXT_SIZE];

    if (vm->disk_job[0] != '\0' && vm->fixed[0] == '\0') {
        disk_job_describe(vm->disk_job, reason, sizeof reason);
        vm_set_runtime_migration_blocker(vm, reason);
    }
}

void vm_suggest_ending_disk_job(const struct state *s, const struct vm *vm, char hint[TEXT_SIZE])
{
    char remedy[TEXT_SIZE];

    hint[0] = '\0';
    if (vm->disk_job[0] != '\0' && vm->claims != 0) {
        disk_job_remedy(vm->disk_job, vm->name, remedy, sizeof remedy);
        text_format(hint, TEXT_SIZE, "on node '%s', %s", s->node[vm->claim[0].node].name, remedy);
    }
}
