#include "shell/vm/stalls.h"

#include <stdlib.h>
#include <string.h>

void stalls_fini(struct stalls *stalls)
{
    free(stalls->vm);
    *stalls = (struct stalls){0};
}

static const struct stalled_vm *find_stalled_vm(const struct stalls *stalls, const char *uuid)
{
    for (unsigned i = 0; i < stalls->n; i++) {
        if (strcmp(stalls->vm[i].uuid, uuid) == 0) {
            return &stalls->vm[i];
        }
    }
    return NULL;
}

static struct stalled_vm next_record(const struct stalled_vm *last, const struct listed_vm *listed,
                                     uint64_t now_ms)
{
    struct stalled_vm next = {.progress = listed->progress, .since_ms = now_ms, .progressed = last != NULL};

    memcpy(next.uuid, listed->uuid, sizeof next.uuid);
    return last != NULL && last->progress == listed->progress ? *last : next;
}

void stalls_update(struct stalls *stalls, const struct listing *list, uint64_t now_ms)
{
    struct stalls next = {0};
    unsigned blocked = 0;

    for (unsigned i = 0; i < list->n; i++) {
        blocked += list->vm[i].blocked;
    }
    next.vm = blocked > 0 ? calloc(blocked, sizeof *next.vm) : NULL;
    for (unsigned i = 0; i < list->n && next.vm != NULL; i++) {
        if (list->vm[i].blocked) {
            next.vm[next.n++] = next_record(find_stalled_vm(stalls, list->vm[i].uuid), &list->vm[i], now_ms);
        }
    }
    stalls_fini(stalls);
    *stalls = next;
}

static bool stall_is_freeze(const struct stalled_vm *stall, const struct vm *vm, uint64_t now_ms)
{
    /* A daemon that has just started keeps its predecessor's verdict. */
    return now_ms - stall->since_ms >= STALL_FROZEN_MS ||
           (vm->condition == CONDITION_BLOCKED && !stall->progressed);
}

enum vm_condition stalls_condition_of_vm(const struct stalls *stalls, const struct listing *list,
                                         const struct vm *vm, uint64_t now_ms)
{
    const struct listed_vm *listed = listing_find_vm(list, vm->uuid);
    const struct stalled_vm *stall = find_stalled_vm(stalls, vm->uuid);

    if (listed == NULL) {
        return CONDITION_NORMAL;
    }
    if (listed->stopped) {
        return CONDITION_STOPPED;
    }
    if (stall != NULL && stall_is_freeze(stall, vm, now_ms)) {
        return CONDITION_BLOCKED;
    }
    return listed->sleeping ? CONDITION_SLEEPING : CONDITION_NORMAL;
}
