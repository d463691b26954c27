#include "core/vm/rename.h"

#include <stdlib.h>
#include <string.h>

#include "core/op/op.h"
#include "core/site/site.h"
#include "core/vm/backup.h"
#include "core/vm/backup_op.h"
#include "core/vm/backup_result.h"

#define ANNOUNCEMENT_MS 300000 /* afterwards, the site gets the VM's own name again */

const char *rename_name_for_replica(const struct vm *vm, int64_t now_ms)
{
    const struct vm_replica *r = vm->replica;

    return r->new_name[0] != '\0' && now_ms - r->new_name_ms < ANNOUNCEMENT_MS ? r->new_name : vm->name;
}

/* ---- checks ---- */

static int check_name_is_free(struct apply *a, const char *name)
{
    if (state_vm(a->s, name) != NULL) {
        return reject(a, RC_REFUSED, "VM '%s' already exists", name);
    }
    for (unsigned i = 0; i < a->s->ops; i++) {
        const struct op *o = &a->s->op[i];
        bool has_name = strcmp(o->subject, name) == 0 || strcmp(o->subject, a->e->subject) == 0;

        if (o->kind == OP_CREATE && o->state < OPS_DONE && has_name) {
            return reject(a, RC_REFUSED, "operation %llu is creating disks for VM '%s'",
                          (unsigned long long)o->id, o->subject);
        }
    }
    return 0;
}

static int check_vm_is_at_rest(struct apply *a, const struct vm *vm)
{
    if (check_vm_not_busy(a, vm) != 0) {
        return a->out->rc;
    }
    if (vm->claims != 0 || vm->job != 0 || vm->saved.tag != 0 || vm->wanted != WANT_STOPPED) {
        (void)reject(a, RC_REFUSED, "VM '%s' is %s and should be %s; only a stopped VM can be renamed",
                     vm->name, vm_state_text(a->s, vm), vm_wanted_key(vm->wanted));
        advise(a, "%s: clusterctl vm stop %s",
               vm->saved.tag != 0 ? "start the VM, and shut it down" : "shut the VM down", vm->name);
        return RC_REFUSED;
    }
    if (vm->backup.node != 0 || backup_open_request(vm) != NULL ||
        (a->s->level >= BACKUP_RESULTS_LEVEL && backup_op_unfinished(a->s, vm) != NULL)) {
        (void)reject(a, RC_REFUSED, "a backup of VM '%s' is in progress", vm->name);
        advise(a, "wait for it, or cancel it: clusterctl ops list");
        return RC_REFUSED;
    }
    if (vm->next != NULL || vm->copy != NULL || vm_might_exist_elsewhere(vm)) {
        (void)reject(a, RC_REFUSED, "VM '%s' %s", vm->name,
                     vm->next != NULL   ? "has changes that wait for its next start"
                     : vm->copy != NULL ? "has files left from a storage migration"
                                        : "might run on a node, host or site that has not reported yet");
        advise(a, "for details: clusterctl explain vm %s", vm->name);
        return RC_REFUSED;
    }
    return 0;
}

/* Returns false if the list would become too long. */
static bool replace_in_list(const char *list, const char *old_name, const char *new_name,
                            char out[OPTION_TEXT_SIZE])
{
    char item[NAME_SIZE];

    memset(out, 0, OPTION_TEXT_SIZE);
    while (list_next(&list, item)) {
        const char *name = strcmp(item, old_name) == 0 ? new_name : item;
        size_t len = strlen(out);

        if (len + 1 + strlen(name) >= OPTION_TEXT_SIZE) {
            return false;
        }
        text_format(out + len, OPTION_TEXT_SIZE - len, "%s%s", len > 0 ? "," : "", name);
    }
    return true;
}

static int check_dependents(struct apply *a, const struct vm *vm, const char *name)
{
    char list[OPTION_TEXT_SIZE];

    for (unsigned i = 0; i < a->s->vms; i++) {
        const struct vm *other = a->s->vm[i];

        if (list_contains(other->set.start_after, vm->name) &&
            !replace_in_list(other->set.start_after, vm->name, name, list)) {
            return reject(a, RC_REFUSED, "the setting start_after of VM '%s' would exceed %d characters",
                          other->name, OPTION_TEXT_SIZE - 1);
        }
    }
    return 0;
}

/* ---- the replica ---- */

/* An empty name withdraws the announcement. */
static void announce_name(struct apply *a, struct vm_replica *r, const char *name)
{
    text_copy(r->new_name, sizeof r->new_name, name);
    r->new_name_ms = a->e->time_ms;
    r->new_name_acknowledged = false;
    r->sync = a->index;
}

static int check_site_acknowledged(struct apply *a, const struct vm *vm, const char *name)
{
    const struct vm_replica *r = vm->replica;

    if (r->new_name_acknowledged && strcmp(rename_name_for_replica(vm, a->e->time_ms), name) == 0) {
        return 0;
    }
    (void)reject(a, RC_BUSY, "replica site '%s' has not acknowledged the new name", r->site);
    advise(a, "the site must be reachable and upgraded; check the replication: clusterctl replica show %s",
           vm->name);
    return RC_BUSY;
}

/* ---- the command ---- */

static void rename_in_state(struct state *s, struct vm *vm, const char *name)
{
    char list[OPTION_TEXT_SIZE];

    for (unsigned i = 0; i < s->vms; i++) {
        struct vm_settings *set = &s->vm[i]->set;

        if (list_contains(set->start_after, vm->name) &&
            replace_in_list(set->start_after, vm->name, name, list)) {
            text_copy(set->start_after, sizeof set->start_after, list);
        }
    }
    vm_clear_failed_nodes(s, vm); /* the next VM with the old name has not failed anywhere */
    state_rename_vm(s, vm, name);
}

static int commit_rename(struct apply *a, struct vm *vm, const char *name)
{
    char *xml;

    if (a->e->text == NULL || a->e->num != vm->xml_hash.lo) {
        return reject(a, RC_REFUSED, "the definition of VM '%s' has just changed; repeat the command",
                      vm->name);
    }
    xml = strdup(a->e->text);
    if (xml == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    free(vm->xml);
    vm->xml = xml;
    vm->xml_hash = hash_bytes((struct hash){0, 0}, xml, strlen(xml));
    vm->changed = a->index;
    if (vm->replica != NULL) {
        announce_name(a, vm->replica, "");
    }
    rename_in_state(a->s, vm, name);
    return 0;
}

int apply_vm_rename(struct apply *a)
{
    const char *name = event_get(a->e, "to");
    const bool announces = event_get(a->e, "announce") != NULL;
    struct vm *vm = require_vm(a);

    if (vm == NULL) {
        return a->out->rc;
    }
    if (name == NULL || !name_valid(name)) {
        return reject(a, RC_USAGE, "VM '%s' needs a valid new name", vm->name);
    }
    if (announces && vm->replica != NULL && strcmp(name, vm->name) == 0) {
        announce_name(a, vm->replica, "");
        return 0;
    }
    if (check_name_is_free(a, name) != 0 || check_vm_is_at_rest(a, vm) != 0 ||
        check_dependents(a, vm, name) != 0) {
        return a->out->rc;
    }
    if (vm->replica != NULL && vm->replica->paused) {
        (void)reject(a, RC_REFUSED, "replication is paused, so site '%s' cannot acknowledge the new name",
                     vm->replica->site);
        advise(a, "resume it: clusterctl replica resume %s", vm->name);
        return RC_REFUSED;
    }
    if (announces && vm->replica != NULL) {
        announce_name(a, vm->replica, name);
    }
    if (announces || (vm->replica != NULL && check_site_acknowledged(a, vm, name) != 0)) {
        return a->out->rc;
    }
    return commit_rename(a, vm, name);
}
