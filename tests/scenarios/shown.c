#include "shown.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/hash.h"

/* A VM as people saw it. */
static struct seen {
    char name[NAME_SIZE];
    struct hash what;
} * seen;
static unsigned n;
static uint64_t at;

/* What service/view_object.c shows of it in a list. */
static struct hash hash_vm_view(const struct state *s, const struct vm *vm)
{
    char why[TEXT_SIZE] = "", text[6 * TEXT_SIZE];
    struct hash none = {0, 0};
    node_set to = 0;
    bool tied = vm_is_tied(s, vm, &to, why);
    int len = snprintf(
        text, sizeof text, "%s %u %u %s %d %llu %u %llu|%s|%s|%d %d|%lld %u %s %s|%s|%llx %s",
        vm_state_key(s, vm), vm_where(s, vm), vm->owner, vm_wanted_key(vm->wanted), (int)vm->set.priority,
        (unsigned long long)vm->memory_mib, vm->cpus, (unsigned long long)vm->op, vm->error, vm->restart,
        vm->found, vm->suspended, (long long)vm->end.time_ms, vm->end.node, vm->end.cause, vm->end.text,
        vm->next != NULL ? vm->next->left : "", tied ? (unsigned long long)to : 0, tied ? why : "");

    return hash_bytes(none, text, (size_t)len < sizeof text ? (size_t)len : sizeof text);
}

void shown_before(const struct state *s)
{
    seen = calloc(s->vms + 1, sizeof *seen);
    for (n = 0; seen != NULL && n < s->vms; n++) {
        memcpy(seen[n].name, s->vm[n]->name, NAME_SIZE);
        seen[n].what = hash_vm_view(s, s->vm[n]);
    }
    at = s->index;
}

const char *shown_after(const struct state *s)
{
    static char wrong[2 * NAME_SIZE];

    wrong[0] = '\0';
    for (unsigned i = 0; i < n && !state_all_touched_since(s, at); i++) {
        const struct vm *vm = state_vm(s, seen[i].name);

        if (vm == NULL || (!vm_is_touched_since(vm, at) && !hash_eq(hash_vm_view(s, vm), seen[i].what))) {
            (void)snprintf(wrong, sizeof wrong, "VM '%s' has changed, and was not touched", seen[i].name);
        }
    }
    free(seen);
    return wrong[0] != '\0' ? wrong : NULL;
}
