#include "volume/nfs_reply.h"

#include <arpa/inet.h>
#include <string.h>

#include "common/buf.h"

#define RPC_REPLY 1

static uint32_t read_word(struct rd *r)
{
    uint32_t word;

    rd_raw(r, &word, sizeof word);
    return ntohl(word);
}

static void skip_opaque(struct rd *r)
{
    for (uint64_t words = ((uint64_t)read_word(r) + 3) / 4; words > 0 && !r->bad; words--) {
        (void)read_word(r);
    }
}

static enum nfs_reply_kind parse_compound(struct rd *r, enum nfs_operation operation, struct nfs_reply *out)
{
    bool has_result =
        operation == NFS_SETCLIENTID || operation == NFS_EXCHANGE_ID || operation == NFS_CREATE_SESSION;
    uint32_t count, first, first_status;

    out->status = read_word(r);
    if (out->status != 0) {
        return NFS_REPLY_VALID;
    }
    skip_opaque(r); /* the tag */
    count = read_word(r);
    first = read_word(r);
    first_status = read_word(r);
    for (size_t i = 0; has_result && i < sizeof out->result / sizeof out->result[0]; i++) {
        out->result[i] = read_word(r);
    }
    return r->bad || count == 0 || first != operation || first_status != 0 ? NFS_REPLY_INVALID
                                                                           : NFS_REPLY_VALID;
}

static enum nfs_reply_kind parse_record(struct rd *r, uint32_t xid, enum nfs_operation operation,
                                        struct nfs_reply *out)
{
    uint32_t id = read_word(r), type = read_word(r), denied = read_word(r);

    if (r->bad || id != xid || type != RPC_REPLY) {
        return NFS_REPLY_INVALID;
    }
    if (denied != 0) {
        return NFS_REPLY_DENIED;
    }
    (void)read_word(r); /* the verifier's flavor, then its body */
    skip_opaque(r);
    return read_word(r) != 0 ? NFS_REPLY_DENIED : parse_compound(r, operation, out);
}

enum nfs_reply_kind nfs_reply_parse(const uint8_t *stream, size_t len, uint32_t xid,
                                    enum nfs_operation operation, struct nfs_reply *out)
{
    uint8_t record[NFS_REPLY_MAX];
    size_t have = 0;
    uint32_t mark = 0;
    struct rd r;

    memset(out, 0, sizeof *out);
    rd_init(&r, stream, len);
    while ((mark & RPC_LAST_FRAGMENT) == 0) {
        size_t size;

        mark = read_word(&r);
        size = mark & ~RPC_LAST_FRAGMENT;
        if (size > sizeof record - have) {
            return NFS_REPLY_INVALID;
        }
        rd_raw(&r, record + have, size);
        if (r.bad) {
            return len < NFS_REPLY_MAX ? NFS_REPLY_INCOMPLETE : NFS_REPLY_INVALID;
        }
        have += size;
    }
    rd_init(&r, record, have);
    return parse_record(&r, xid, operation, out);
}
