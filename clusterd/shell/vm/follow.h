/*
 * follow.h - the definitions of the VMs that run here follow them. A running VM is changed by a snapshot, a
 * blockcopy, an attached device, and libvirt tells nobody. The definition that the cluster starts it from has
 * to follow, or the next cold start begins with the old disk, without all that was written since.
 *
 * The inventory says a word (rev) for each VM that is another one whenever this may have happened. Then the
 * agent compares (`disks`), and what it finds becomes a fact. What ends a VM compares as well, for nobody can
 * afterwards.
 */
#ifndef CLUSTERD_SHELL_FOLLOW_H
#define CLUSTERD_SHELL_FOLLOW_H

#include "shell/vm/listing.h"
#include "shell/vm/noted.h"
#include "shell/consensus/proposals.h"
#include "shell/run/runs.h"

struct follow {
    struct base *base;
    struct replica *replica;
    struct proposals *proposals;
    struct runs *runs;
    /* Of each VM that is as its definition says: the inventory's word for it, and that definition. */
    struct noted settled;
};

void follow_fini(struct follow *d);
/* Has those VMs compared of which the inventory says that they may have been changed. */
void follow_consider(struct follow *d, const struct listing *list);
/* What an agent has said of its VM's definition becomes a fact. 0, RC_NOT_FOUND when it has said nothing of
 * that, or why it cannot. */
int follow_told(struct follow *d, struct run *r, const char *output);
void follow_done(struct follow *d, struct run *r, const struct run_result *res);

#endif
