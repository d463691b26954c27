/*
 * places.h - checks the VMs' host dependencies: files outside volumes, directories and devices (D1). Only
 * each host knows what a definition's paths refer to there, and that can change.
 *
 * A node checks a VM when it is added or its definition changes, when one of its networks appears or
 * disappears, and when this host's features change (processors.h). VMs with host dependencies are also
 * checked once a minute. Changes are proposed. If many VMs are due, one agent checks a batch of them.
 *
 * Running VMs also get a routine check once a minute, to see that they could restart here. In a large
 * cluster, the nodes share that work: each VM has one standby node, and the others check it when that node's
 * result differs from theirs. No check opens the images of a VM that runs on another node.
 */
#ifndef CLUSTERD_SHELL_PLACES_H
#define CLUSTERD_SHELL_PLACES_H

#include "shell/host/bridges.h"
#include "shell/host/probe.h"
#include "shell/host/processors.h"
#include "shell/vm/images.h"

/* Maximum number of agents that run these checks simultaneously. They do not block other work. */
#define PLACES_AT_ONCE 2

/* A batch: VMs whose host dependencies a single agent checks, which is done when many VMs are due. */
struct places_batch {
    const struct run *run; /* NULL if this batch is unused */
    unsigned n;
    struct {
        char uuid[40];
        struct hash xml_hash;
    } vm[DEFINITIONS_MAX];
};

struct places {
    struct base *base;
    struct local_state *local;
    struct proposals *proposals;
    struct runs *runs;
    struct processors *processors;
    struct image_watch *images;
    uint64_t look_ms; /* the next periodic check of VMs with host dependencies */
    unsigned rounds;  /* number of periodic checks so far */
    char (*due)[40];  /* owned; UUIDs of the VMs waiting to be checked */
    unsigned dues, cap;
    uint64_t *known; /* owned; hash set of the definitions already checked; 0 is a free slot */
    unsigned knowns, known_cap;
    struct places_batch batch[PLACES_AT_ONCE];
    /* Number of VMs that a batch failed to check, and that are now checked by one agent each. */
    unsigned singly;
    struct places_batch routine;
    unsigned routine_left; /* how many of the state's VMs this minute's routine check has yet to consider */
    struct bridges bridges;
    bool began;           /* the definitions that existed at startup have been added to `known` */
    bool has_old_reports; /* LEGACY: this daemon has found VMs below feature level 10 */
};

extern const struct probe places_probe;

/* Checks the VM's host dependencies again, after it failed to start here. */
void places_recheck_vm(struct places *p, const struct vm *vm);

#endif
