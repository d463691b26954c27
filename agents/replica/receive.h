/*
 * receive.h - the side of a line that has the replicas: answers one site until it goes.
 *
 * For a process of its own: whatever hangs here, a disk above all, holds up nothing else.
 */
#ifndef CLUSTERD_REPLICA_RECEIVE_H
#define CLUSTERD_REPLICA_RECEIVE_H

#include "replica/protocol/work.h"

/*
 * Serves the accepted connection fd, which is taken over. RC_OK: the other side has closed it, or asked
 * nothing for a while; else e says who it was and what went wrong.
 */
int receive_serve(int fd, const struct daemon *daemon, const char *pki, struct err *e);

#endif
