/*
 * reach.h - how this host reaches libvirt on another node of the cluster.
 */
#ifndef CLUSTERD_AGENTS_REACH_H
#define CLUSTERD_AGENTS_REACH_H

#include "move/channel.h"
#include "base/virt.h"

struct way {
    char uri[512];     /* libvirt's */
    char data_uri[80]; /* of a migration's memory; "": libvirt decides */
    bool tls;          /* by the cluster's own certificates, which QEMU has, too */
    bool tunnelled;    /* the memory goes the same way, in libvirt's own connection */
};

/*
 * The way to the node that has these `addresses` (with commas; "": not known): TLS to one of them where both
 * hosts have a certificate, else `uri`; only such as the channel allows. It is tried, within ms, by asking
 * for this process's VM: *state. RC_OK; RC_REFUSED: this host cannot go that way; or RC_UNREACHABLE and err
 * has each way with its reason.
 */
int reach(enum channel channel, const char *addresses, const char *uri, long ms, struct way *way,
          enum virt_state *state, struct err *err);
/* The action: prints that URI. */
int run_reach(void);

#endif
