#include "shell/vm/noted.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void noted_fini(struct noted *n)
{
    free(n->vm);
}

static struct noted_vm *find_noted_vm(const struct noted *n, const char *uuid)
{
    for (unsigned i = 0; i < n->vms; i++) {
        if (strcmp(n->vm[i].uuid, uuid) == 0) {
            return &n->vm[i];
        }
    }
    return NULL;
}

uint64_t noted_get_vm_value(const struct noted *n, const char *uuid)
{
    const struct noted_vm *vm = find_noted_vm(n, uuid);

    return vm != NULL ? vm->value : 0;
}

void noted_set_vm_value(struct noted *n, const char *uuid, uint64_t value)
{
    struct noted_vm *vm = find_noted_vm(n, uuid);

    if (vm == NULL) {
        struct noted_vm *more = realloc(n->vm, (n->vms + 1) * sizeof *more);

        if (more == NULL) {
            return;
        }
        n->vm = more;
        vm = &more[n->vms++];
        snprintf(vm->uuid, sizeof vm->uuid, "%s", uuid);
    }
    vm->value = value;
}

void noted_remove_vm(struct noted *n, const char *uuid)
{
    struct noted_vm *vm = find_noted_vm(n, uuid);

    if (vm != NULL) {
        *vm = n->vm[--n->vms];
    }
}
