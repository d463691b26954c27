/* state.c - allocates and frees the state and its objects. */
#include "core/defaults.h"
#include "core/guest/guest.h"
#include "core/vm/images.h"
#include "core/vm/processor.h"
#include "core/state.h"

#include <stdlib.h>

#include "core/state_edit.h"
#include "core/volume/luns.h"

struct state *state_new(void)
{
    struct state *s = calloc(1, sizeof *s);

    if (s != NULL) {
        s->level = 1;
        s->look_all = true;
        s->room = 1;
        defaults_init_first_level(&s->opt);
    }
    return s;
}

void next_free(struct vm_next *d)
{
    if (d != NULL) {
        free(d->xml);
        free(d->disk);
        free(d->network);
        free(d);
    }
}

void copy_free(struct vm_copy *c)
{
    if (c != NULL) {
        free(c->file);
        free(c);
    }
}

void vm_free(struct vm *vm)
{
    if (vm != NULL) {
        next_free(vm->next);
        next_free(vm->last_run.definition);
        copy_free(vm->copy);
        free(vm->away);
        free(vm->replica);
        free(vm->backup.request);
        free(vm->backup.points);
        free(vm->backup.deleted);
        free(vm->backup.result);
        for (unsigned i = 0; i < BACKUP_ORIGINS; i++) {
            free(vm->backup.op[i]);
        }
        free(vm->files);
        for (uint32_t id = 1; id <= NODES_MAX && vm->lacks_why != NULL; id++) {
            free(vm->lacks_why[id]);
        }
        free(vm->lacks_why);
        for (unsigned i = 0; i < START_FINDINGS; i++) {
            free(vm->readiness.finding[i]);
        }
        free(vm->readiness.host_backing);
        luns_fini(&vm->luns);
        free(vm->images.record);
        free(vm->xml);
        free(vm->disk);
        free(vm->network);
        free(vm->rule);
        free(vm);
    }
}

void fence_free(struct fence_device *f)
{
    if (f == NULL) {
        return;
    }
    for (unsigned i = 0; i < f->params; i++) {
        free(f->param[i].key);
        free(f->param[i].value);
    }
    free(f->param);
    free(f);
}

void alert_free(struct alert *al)
{
    if (al == NULL) {
        return;
    }
    for (unsigned i = 0; i < al->params; i++) {
        free(al->param[i].key);
        free(al->param[i].value);
    }
    free(al->param);
    free(al);
}

void rule_free(struct rule *r)
{
    if (r != NULL) {
        free(r->vm);
        free(r);
    }
}

void state_free(struct state *s)
{
    if (s == NULL) {
        return;
    }
    for (unsigned i = 0; i < s->rules; i++) {
        rule_free(s->rule[i]);
    }
    free(s->rule);
    free(s->touched);
    free(s->look);
    for (unsigned i = 0; i < START_RANKS; i++) {
        free(s->start_queue[i].start);
    }
    for (unsigned i = 0; i < VM_SUBSETS; i++) {
        free(s->subset[i].vm);
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        free(s->on[id].vm);
    }
    for (unsigned i = 0; i < s->vms; i++) {
        vm_free(s->vm[i]);
    }
    for (unsigned i = 0; i < s->volumes; i++) {
        free(s->volume[i]);
    }
    for (unsigned i = 0; i < s->fences; i++) {
        fence_free(s->fence[i]);
    }
    for (unsigned i = 0; i < s->alerts; i++) {
        alert_free(s->alert[i]);
    }
    for (unsigned i = 0; i < s->notices; i++) {
        free(s->notice[i]);
    }
    for (unsigned i = 0; i < s->sites; i++) {
        free(s->site[i]);
    }
    for (unsigned i = 0; i < s->networks; i++) {
        free(s->network[i]);
    }
    for (unsigned i = 0; i < s->roles; i++) {
        free(s->role[i]);
    }
    for (unsigned i = 0; i < s->tokens; i++) {
        free(s->token[i]);
    }
    for (unsigned i = 0; i < s->vlans; i++) {
        free(s->vlan[i]);
    }
    processors_free(s);
    images_free_removed_vm_records(s);
    free(s->alert);
    free(s->notice);
    free(s->site);
    free(s->network);
    free(s->role);
    free(s->token);
    free(s->vlan);
    free(s->vm);
    free(s->by_uuid);
    free(s->volume);
    free(s->fence);
    free(s->op_store);
    free(s->job);
    free(s);
}
