/*
 * other_disks.h - chooses the disks of other VMs that the agent checks for being overlays of a VM's disks
 * (D10).
 *
 * An operator's start checks the disks of all stopped VMs, as they are after the command. That is a survey.
 * Its result, the few disks that have a backing file, serves every start that was requested before it.
 */
#ifndef CLUSTERD_SHELL_OTHER_DISKS_H
#define CLUSTERD_SHELL_OTHER_DISKS_H

#include "shell/run/runs.h"

struct other_disks {
    const struct local_state *local;
    uint64_t surveyed;  /* the journal index after which the last survey read the disks; 0 if there is none */
    struct buf layered; /* the disks that had a backing file, as an image list */
    /* What the survey was based on: the state's generation, and the volumes that this node could read. */
    struct hash basis;
    /* The latest commands, if they were starts that one `vm start` sent: the journal index before it began,
     * or 0, and their operations. */
    uint64_t requested_at, first_op, last_op;
};

void other_disks_fini(struct other_disks *o);
/* Appends the other VMs' disks to the agent's image list, and adds the parameters that go with them. What is
 * known about a disk must be newer than journal index `requested`. That is 0 for a running VM, which needs
 * only to tell other VMs' disks from the files around its own. */
void other_disks_list(const struct other_disks *o, const struct vm *vm, bool by_operator, uint64_t requested,
                      struct run *r, struct buf *list, struct params *param);
void other_disks_on_event_applied(struct other_disks *o, const struct event *e);
/* Keeps the result of a survey, if the agent printed one. */
void other_disks_on_agent_done(struct other_disks *o, const struct run *r, const char *output);

#endif
