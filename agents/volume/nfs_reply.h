/* nfs_reply.h - parses a server's reply to an NFS 4 COMPOUND call (RFC 5531 and RFC 8881). */
#ifndef CLUSTERD_AGENTS_NFS_REPLY_H
#define CLUSTERD_AGENTS_NFS_REPLY_H

#include <stddef.h>
#include <stdint.h>

#define RPC_LAST_FRAGMENT 0x80000000u
#define NFS_REPLY_MAX     8192

enum nfs_operation {
    NFS_NO_OPERATION = 0,
    NFS_SETCLIENTID = 35,
    NFS_SETCLIENTID_CONFIRM = 36,
    NFS_EXCHANGE_ID = 42,
    NFS_CREATE_SESSION = 43,
    NFS_DESTROY_SESSION = 44,
    NFS_SEQUENCE = 53,
    NFS_DESTROY_CLIENTID = 57,
    NFS_RECLAIM_COMPLETE = 58,
};

enum nfs_reply_kind { NFS_REPLY_INCOMPLETE, NFS_REPLY_INVALID, NFS_REPLY_DENIED, NFS_REPLY_VALID };

struct nfs_reply {
    uint32_t status;    /* nfsstat4 */
    uint32_t result[4]; /* if it is 0: how the result of SETCLIENTID, EXCHANGE_ID or CREATE_SESSION begins */
};

/* `stream` is what has arrived over TCP since call `xid`, whose first operation was `operation`. */
enum nfs_reply_kind nfs_reply_parse(const uint8_t *stream, size_t len, uint32_t xid,
                                    enum nfs_operation operation, struct nfs_reply *out);

#endif
