/*
 * receive.h - the replica site's end of a connection: answers one site's requests until it disconnects.
 *
 * Each connection runs in its own process, so that a hang, such as on a disk, blocks nothing else.
 */
#ifndef CLUSTERD_REPLICA_RECEIVE_H
#define CLUSTERD_REPLICA_RECEIVE_H

#include "replica/protocol/work.h"

/*
 * Serves the accepted socket `fd` and takes ownership of it. Returns RC_OK if the peer has disconnected or
 * was idle for too long. Otherwise e names the site and the error.
 */
int receive_serve_site_connection(int fd, const struct daemon *daemon, const char *pki_dir, struct err *e);

#endif
