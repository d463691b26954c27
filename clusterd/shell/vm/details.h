/*
 * details.h - what operators see of a VM besides its state: the guest's addresses and operating system, and
 * its use of memory and disk space.
 *
 * The VM's node runs the agent's action `details` and multicasts its lines, and every node keeps the latest
 * ones. They come partly from the guest, so they stay out of the journal, and no decision reads them.
 */
#ifndef CLUSTERD_SHELL_DETAILS_H
#define CLUSTERD_SHELL_DETAILS_H

#include "shell/base/outbox.h"
#include "shell/host/probe.h"

struct vm_details {
    char uuid[40];
    char *lines; /* owned, or NULL: "KEY VALUE" lines, as described in agents/details.c */
    uint64_t received_ms;
    /* Of a VM that this node reports on. */
    uint64_t circumstances, due_ms;
    uint32_t interval_ms;
};

struct details {
    struct runs *runs;
    struct outbox *outbox;
    struct vm_details **vm; /* owned; sorted by UUID */
    unsigned vms;
    uint64_t scan_ms, scanned_ms; /* the next and the last search for VMs that are due */
};

extern const struct probe details_probe;

/* Handles a SHELL_DETAILS message. Returns false if it is malformed. */
bool details_on_message(struct details *d, struct rd *r);
/* Returns the VM's lines (borrowed), or NULL. *is_recent says whether they describe a running guest. */
const char *details_find(const struct details *d, const struct vm *vm, bool *is_recent);

#endif
