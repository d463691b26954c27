/*
 * nfs_release.h - tells an NFS 4 server that a client has restarted. The server then drops the client's
 * locks, opens and delegations (RFC 8881 section 8.4.1; RFC 7530 section 9.6.1).
 */
#ifndef CLUSTERD_AGENTS_NFS_RELEASE_H
#define CLUSTERD_AGENTS_NFS_RELEASE_H

#include "common/err.h"
#include "common/storage_client.h"

/*
 * The client must be fenced (C8): the server does not check that, and also accepts an unknown name. Returns
 * RC_OK, RC_REFUSED if another attempt would not help, or RC_IO.
 */
int nfs_release_client(const struct storage_client *client, long timeout_ms, struct err *e);

#endif
