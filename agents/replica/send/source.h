/* source.h - a VM on this host that is to be replicated, as a cycle needs it. */
#ifndef CLUSTERD_REPLICA_SOURCE_H
#define CLUSTERD_REPLICA_SOURCE_H

#include <stdbool.h>
#include <sys/types.h>

#include "replica/send/capture.h"

struct source {
    virConnectPtr conn;
    virDomainPtr dom;
    struct qmp qmp;
    struct mark_disks disks;
    struct capture capture;
    char socket[128], uuid[40];
    char *xml;               /* its definition; owned */
    bool agent;              /* the guest has one that answers */
    virConnectPtr keeper;    /* of a VM that is off: its QEMU ends with this; else NULL */
    struct offline *offline; /* likewise: what source_close() needs; owned */
};

/*
 * uuid: of the VM. only: the targets of its disks that are wanted, as in "vda vdb"; "": all that it writes
 * to. folder: the spool's, for what QEMU puts aside. leaving: the agent that is at work on the VM waits for
 * this (agents/move/last_cycle.h). RC_OK; RC_NOT_FOUND: it does not run here; RC_BUSY: an
 * agent is at work on it; RC_REFUSED: a disk of it cannot be replicated. source_close() in any case.
 */
int source_open(struct source *s, const char *uuid, const char *only, const char *folder, bool leaving,
                struct err *e);
void source_close(struct source *s);
/* RC_REFUSED: a wanted disk is missing from s->disks, because the guest sends its SCSI commands directly. */
int source_check_passthrough(const struct source *s, const char *only, struct err *e);

/* ---- a VM that is off ---- */

/*
 * A VM that is off, as a cycle needs it: what it has written before its end has to get to the other
 * site, too.
 *
 * Its disks are in a QEMU of their own, which stands paused from its start to its end, so no guest runs. It
 * holds their image locks: whoever starts the VM meanwhile is refused by them for a moment (C7), until the
 * replicator has heard of that and ends the cycle. Block devices and network disks may have no such lock, so
 * that QEMU never writes to them, and the cycle is discarded if the VM has started (sender.stayed_off).
 */

/* True if no image lock is known to keep the VM off, so that the cycle needs sender.stayed_off. */
bool source_may_start_while_open(const char *definition);
/* As source_open(), by the VM's definition. source_close() in any case: its QEMU ends with the connection. */
int source_open_offline(struct source *s, const char *definition, const char *only, const char *folder,
                        struct err *e);

/* ---- freezing the guest ---- */

/*
 * A guest holds its file systems still for the moment of a recovery point, by its agent.
 *
 * A guest that stays frozen is as good as dead. So a process of its own thaws it: when it is told to, when
 * whoever asked has died, or after some seconds. It repeats the request until the guest is thawed.
 */

struct freeze {
    const char *uuid; /* of the VM */
    bool held;        /* it was still at the last moment */
    pid_t pid;
    int until; /* closed: it may go on */
};

/* hold: the guest is still when this returns, if its agent could do it (held); else it goes on. ctx is a
 * struct freeze: see struct capture. */
void freeze_guest(void *ctx, bool hold);

#endif
