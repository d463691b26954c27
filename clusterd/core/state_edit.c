/* state_edit.c - adds objects to the cluster state, and removes them. */
#include "core/volume/default_volume.h"
#include "core/state_edit.h"
#include "core/vm/backup_result.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void text_copy(char *out, size_t size, const char *text)
{
    size_t len = text != NULL ? strnlen(text, size - 1) : 0;

    if (text != NULL) {
        memcpy(out, text, len);
    }
    memset(out + len, 0, size - len);
}

void text_format(char *out, size_t size, const char *fmt, ...)
{
    va_list ap;

    memset(out, 0, size);
    va_start(ap, fmt);
    (void)vsnprintf(out, size, fmt, ap);
    va_end(ap);
}

void text_append(char *out, size_t size, const char *fmt, ...)
{
    size_t len = strlen(out);
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(out + len, size - len, fmt, ap);
    va_end(ap);
}

void fence_forget(struct fence_device *f, const char *node)
{
    unsigned kept = 0;

    for (unsigned i = 0; i < f->params; i++) {
        const char *dot = strchr(f->param[i].key, '.');

        if (dot != NULL && strcmp(dot + 1, node) == 0) {
            free(f->param[i].key);
            free(f->param[i].value);
        } else {
            f->param[kept++] = f->param[i];
        }
    }
    f->params = kept;
}

int fence_rename(struct fence_device *f, const char *node, const char *name)
{
    for (unsigned i = 0; i < f->params; i++) {
        const char *key = f->param[i].key, *dot = strchr(key, '.');
        char text[2 * NAME_SIZE], *copy;

        if (dot == NULL || strcmp(dot + 1, node) != 0) {
            continue;
        }
        text_format(text, sizeof text, "%.*s.%s", (int)(dot - key), key, name);
        copy = strdup(text);
        if (copy == NULL) {
            return RC_NO_MEMORY;
        }
        free(f->param[i].key);
        f->param[i].key = copy;
    }
    return 0;
}

/* ---- lists ---- */

/* Ensures capacity for one more element in an array of n pointers. The capacity is not stored: the array
 * is doubled whenever n is a power of two. */
int list_reserve(void ***array, unsigned n)
{
    void **grown;

    if ((n & (n - 1)) != 0) {
        return 0;
    }
    grown = realloc(*array, (n ? 2 * n : 1) * sizeof *grown);
    if (grown == NULL) {
        return RC_NO_MEMORY;
    }
    *array = grown;
    return 0;
}

/* Inserts `object` into an array of n pointers that is sorted by the string at `offset` in each object. */
int list_insert(void ***array, unsigned n, size_t offset, void *object)
{
    bool found;
    unsigned at;

    if (list_reserve(array, n) != 0) {
        return RC_NO_MEMORY;
    }
    at = list_position(*array, n, offset, (const char *)object + offset, &found);
    memmove(*array + at + 1, *array + at, (n - at) * sizeof **array);
    (*array)[at] = object;
    return 0;
}

void list_drop(void **array, unsigned n, const void *object)
{
    for (unsigned i = 0; i < n; i++) {
        if (array[i] == object) {
            memmove(array + i, array + i + 1, (n - i - 1) * sizeof *array);
            return;
        }
    }
}

int state_add_vm(struct state *s, struct vm *vm)
{
    if (list_insert((void ***)(void *)&s->vm, s->vms, offsetof(struct vm, name), vm) != 0) {
        return RC_NO_MEMORY;
    }
    if (list_insert((void ***)(void *)&s->by_uuid, s->vms, offsetof(struct vm, uuid), vm) != 0) {
        list_drop((void **)s->vm, s->vms + 1, vm);
        return RC_NO_MEMORY;
    }
    s->vms++;
    return 0;
}

static int compare_vm_names(const void *a, const void *b)
{
    return strcmp((*(struct vm *const *)a)->name, (*(struct vm *const *)b)->name);
}

void state_rename_vm(struct state *s, struct vm *vm, const char *name)
{
    text_copy(vm->name, sizeof vm->name, name);
    qsort(s->vm, s->vms, sizeof(struct vm *), compare_vm_names);
    for (unsigned i = 0; i < vm->rules; i++) {
        qsort(vm->rule[i]->vm, vm->rule[i]->vms, sizeof(struct vm *), compare_vm_names);
    }
    s->touches = s->looks = 0;
    s->touched_all = s->lists_invalid = true; /* the derived lists are sorted by name too */
}

void state_remove_vm(struct state *s, struct vm *vm)
{
    list_drop((void **)s->vm, s->vms, vm);
    list_drop((void **)s->by_uuid, s->vms, vm);
    s->vms--;
    state_unrule_vm(s, vm);
    order_forget(s, vm->name);
    state_account_gone(s, vm);
    backup_results_keep_directories(s, vm);
    vm_free(vm);
}

/* ---- rules ---- */

int state_add_rule(struct state *s, struct rule *r)
{
    unsigned i;

    if (list_reserve((void ***)(void *)&s->rule, s->rules) != 0) {
        return RC_NO_MEMORY;
    }
    for (i = 0; i < r->vms; i++) {
        if (list_reserve((void ***)(void *)&r->vm[i]->rule, r->vm[i]->rules) != 0) {
            return RC_NO_MEMORY;
        }
    }
    for (i = 0; i < r->vms; i++) {
        r->vm[i]->rule[r->vm[i]->rules++] = r;
    }
    s->rule[s->rules++] = r; /* IDs increase, so appending keeps the order */
    return 0;
}

void state_remove_rule(struct state *s, struct rule *r)
{
    for (unsigned i = 0; i < r->vms; i++) {
        list_drop((void **)r->vm[i]->rule, r->vm[i]->rules--, r);
    }
    list_drop((void **)s->rule, s->rules--, r);
    rule_free(r);
}

void state_unrule_vm(struct state *s, struct vm *vm)
{
    while (vm->rules > 0) {
        struct rule *r = vm->rule[vm->rules - 1];

        if (r->vms <= 2) {
            state_remove_rule(s, r);
            continue;
        }
        list_drop((void **)r->vm, r->vms--, vm);
        list_drop((void **)vm->rule, vm->rules--, r);
    }
}

int state_add_volume(struct state *s, struct volume *v)
{
    if (list_insert((void ***)(void *)&s->volume, s->volumes, offsetof(struct volume, name), v) != 0) {
        return RC_NO_MEMORY;
    }
    s->volumes++;
    return 0;
}

void state_remove_volume(struct state *s, struct volume *v)
{
    default_volume_clear_references(s, v->name);
    list_drop((void **)s->volume, s->volumes--, v);
    free(v);
}

int state_add_fence(struct state *s, struct fence_device *f)
{
    if (list_insert((void ***)(void *)&s->fence, s->fences, offsetof(struct fence_device, name), f) != 0) {
        return RC_NO_MEMORY;
    }
    s->fences++;
    return 0;
}

void state_remove_fence(struct state *s, struct fence_device *f)
{
    list_drop((void **)s->fence, s->fences--, f);
    fence_free(f);
}

int state_add_site(struct state *s, struct site *site)
{
    if (list_insert((void ***)(void *)&s->site, s->sites, offsetof(struct site, name), site) != 0) {
        return RC_NO_MEMORY;
    }
    s->sites++;
    return 0;
}

void state_remove_site(struct state *s, struct site *site)
{
    list_drop((void **)s->site, s->sites--, site);
    free(site);
}

int state_add_network(struct state *s, struct network *n)
{
    if (list_insert((void ***)(void *)&s->network, s->networks, offsetof(struct network, name), n) != 0) {
        return RC_NO_MEMORY;
    }
    s->networks++;
    return 0;
}

void state_remove_network(struct state *s, struct network *n)
{
    list_drop((void **)s->network, s->networks--, n);
    free(n);
}

int state_add_alert(struct state *s, struct alert *al)
{
    if (list_insert((void ***)(void *)&s->alert, s->alerts, offsetof(struct alert, name), al) != 0) {
        return RC_NO_MEMORY;
    }
    s->alerts++;
    return 0;
}

void state_remove_alert(struct state *s, struct alert *al)
{
    list_drop((void **)s->alert, s->alerts--, al);
    alert_free(al);
}

int state_add_notice(struct state *s, struct notice *n)
{
    if (list_reserve((void ***)(void *)&s->notice, s->notices) != 0) {
        return RC_NO_MEMORY;
    }
    s->notice[s->notices++] = n;
    return 0;
}

/* Drops the oldest finished operations beyond OPS_KEPT. They are at or near the front of the array. */
static void drop_oldest_finished_ops(struct state *s)
{
    unsigned excess = s->ended > OPS_KEPT ? s->ended - OPS_KEPT : 0, dropped = 0, end = 0, to;

    for (; dropped < excess && end < s->ops; end++) {
        dropped += s->op[end].state >= OPS_DONE;
    }
    for (to = end; end-- > 0;) { /* move the unfinished ones over the dropped ones */
        if (s->op[end].state < OPS_DONE) {
            memmove(&s->op[--to], &s->op[end], sizeof *s->op);
        }
    }
    if (dropped > 0) {
        s->op += dropped;
        s->ops -= dropped;
        s->ended -= dropped;
    }
}

struct op *state_append_op(struct state *s, uint64_t id, enum op_kind kind)
{
    size_t gone = s->ops ? (size_t)(s->op - s->op_store) : 0; /* unused slots before the first operation */
    struct op *o;

    if (gone == 0) {
        s->op = s->op_store; /* an empty array starts at the front again */
    }
    if (gone + s->ops == s->ops_cap && gone > 0 && gone >= s->ops) {
        memcpy(s->op_store, s->op, s->ops * sizeof *s->op);
        s->op = s->op_store;
    } else if (gone + s->ops == s->ops_cap) {
        unsigned cap = s->ops_cap ? 2 * s->ops_cap : 16;
        struct op *grown = realloc(s->op_store, cap * sizeof *grown);

        if (grown == NULL) {
            return NULL;
        }
        s->op_store = grown;
        s->op = grown + gone;
        s->ops_cap = cap;
    }
    o = &s->op[s->ops++]; /* IDs increase, so appending keeps the order */
    memset(o, 0, sizeof *o);
    o->id = id;
    o->kind = kind;
    s->node_ops += op_row(kind)->subject != OF_VM;
    return o;
}

struct op *state_add_op(struct state *s, uint64_t id, enum op_kind kind)
{
    drop_oldest_finished_ops(s);
    return state_append_op(s, id, kind);
}

struct job *state_add_job(struct state *s, uint64_t id, enum job_kind kind)
{
    struct job *j;

    if (s->jobs == s->jobs_cap) {
        unsigned cap = s->jobs_cap ? 2 * s->jobs_cap : 16;
        struct job *grown = realloc(s->job, cap * sizeof *grown);

        if (grown == NULL) {
            return NULL;
        }
        s->job = grown;
        s->jobs_cap = cap;
    }
    j = &s->job[s->jobs++];
    memset(j, 0, sizeof *j);
    j->id = id;
    j->kind = kind;
    return j;
}

void state_remove_job(struct state *s, struct job *j)
{
    size_t at = (size_t)(j - s->job);

    s->room += job_row(j->kind)->leaves; /* so that VMs waiting for capacity are tried again */
    memmove(j, j + 1, (s->jobs - at - 1) * sizeof *j);
    s->jobs--;
}
