/* ceph_blocklist.h - evicts a client from Ceph, which releases its locks on RBD and CephFS. */
#ifndef CLUSTERD_AGENTS_CEPH_BLOCKLIST_H
#define CLUSTERD_AGENTS_CEPH_BLOCKLIST_H

#include "common/err.h"
#include "common/storage_client.h"

#define CEPH_ADDRESS_SIZE 80

/* `client` is ADDRESS:PORT/NONCE. Returns as ceph_tool_run(). */
int ceph_blocklist_add(const char *user, const char *client, struct err *e);
/* Gets that address from the first line of a kernel client's `status` in debugfs. */
bool ceph_parse_client_status(const char *line, char address[CEPH_ADDRESS_SIZE]);
/* The CephFS client must be fenced (C8). Returns RC_OK, RC_REFUSED if another attempt would not help, or
 * RC_IO. */
int ceph_release_client(const struct storage_client *client, struct err *e);

#endif
