/* stalls.h - derives the condition of this node's VMs (core/vm/condition.h) from successive inventories. */
#ifndef CLUSTERD_SHELL_STALLS_H
#define CLUSTERD_SHELL_STALLS_H

#include "shell/vm/listing.h"

/* A blocked QEMU counts as frozen after this long without progress. */
#define STALL_FROZEN_MS 30000

/* The QEMU processes that were blocked in the last inventory. All zeros: none. */
struct stalls {
    struct stalled_vm {
        char uuid[40];
        uint64_t progress;
        uint64_t since_ms; /* when that value was first seen */
        bool progressed;   /* an earlier inventory had another value */
    } * vm;                /* owned */
    unsigned n;
};

void stalls_fini(struct stalls *stalls);
/* Records an inventory. If memory runs out, the measurements begin again with the next one. */
void stalls_update(struct stalls *stalls, const struct listing *list, uint64_t now_ms);
/* Returns the VM's condition according to the inventory that was recorded last. */
enum vm_condition stalls_condition_of_vm(const struct stalls *stalls, const struct listing *list,
                                         const struct vm *vm, uint64_t now_ms);

#endif
