/* noted.h - a small map from VM UUID to a nonzero number, in which modules keep per-VM records. */
#ifndef CLUSTERD_SHELL_NOTED_H
#define CLUSTERD_SHELL_NOTED_H

#include <stdint.h>

struct noted {
    struct noted_vm {
        char uuid[40];
        uint64_t value; /* never 0 */
    } * vm;             /* owned */
    unsigned vms;
};

void noted_fini(struct noted *n);
/* Returns 0 if the VM has no entry. */
uint64_t noted_get_vm_value(const struct noted *n, const char *uuid);
/* Sets the VM's value. Does nothing if memory runs out. */
void noted_set_vm_value(struct noted *n, const char *uuid, uint64_t value);
void noted_remove_vm(struct noted *n, const char *uuid);

#endif
