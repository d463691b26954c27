/*
 * hook.h - has clusterd call the VM's hook around the instant at which a backup captures the disks (G5).
 *
 * If this process dies in between, the cluster still calls `after`.
 */
#ifndef CLUSTERD_BACKUP_HOOK_H
#define CLUSTERD_BACKUP_HOOK_H

#include <stdint.h>

#include "common/err.h"
#include "common/shortcomings.h"

struct backup_hook {
    const char *vm;
    bool is_overridden;  /* by --force */
    void (*alive)(void); /* called while the hook runs */
    char *shortcomings;  /* borrowed list, which gets a failure that does not refuse the backup */
    bool refuses;        /* on_hook_failed=refuse */
    int64_t id;          /* of the call that the cluster has accepted; 0: none */
};

/* These return RC_OK, RC_BUSY if the VM has other work, or RC_FAILED if the hook refuses the backup. After a
 * successful backup_hook_before(), call backup_hook_after() even if the capture fails; `e` may then be NULL.
 */
int backup_hook_before(struct backup_hook *h, struct err *e);
int backup_hook_after(struct backup_hook *h, struct err *e);

#endif
