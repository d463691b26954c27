/*
 * source.h - a VM that runs on this host and is to be replicated, as a cycle needs it.
 */
#ifndef CLUSTERD_REPLICA_SOURCE_H
#define CLUSTERD_REPLICA_SOURCE_H

#include "replica/capture.h"

struct source {
    virConnectPtr conn;
    virDomainPtr dom;
    struct qmp qmp;
    struct mark_disks disks;
    struct capture capture;
    char socket[128], uuid[40];
    char *xml;            /* its definition; owned */
    bool agent;           /* the guest has one that answers */
    virConnectPtr keeper; /* rest.h: its QEMU ends with this; else NULL */
    struct rest *rest;    /* rest.h: what rest_close() needs; owned */
};

/*
 * uuid: of the VM. only: the targets of its disks that are wanted, as in "vda vdb"; "": all that it writes
 * to. folder: the spool's, for what QEMU puts aside. leaving: the agent that is at work on the VM waits for
 * this (agents/move/save.h). RC_OK; RC_NOT_FOUND: it does not run here; RC_BUSY: an
 * agent is at work on it; RC_REFUSED: a disk of it cannot be replicated. source_close() in any case.
 */
int source_open(struct source *s, const char *uuid, const char *only, const char *folder, bool leaving,
                struct err *e);
void source_close(struct source *s);

#endif
