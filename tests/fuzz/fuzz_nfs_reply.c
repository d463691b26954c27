/* Fuzzes the parser of NFS replies. A reply means the same however TCP splits it, and matches only its own
 * request. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "volume/nfs_reply.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const enum nfs_operation operations[] = {NFS_SETCLIENTID, NFS_EXCHANGE_ID, NFS_CREATE_SESSION,
                                                    NFS_SEQUENCE};

    size = size < NFS_REPLY_MAX ? size : NFS_REPLY_MAX;
    for (size_t i = 0; i < sizeof operations / sizeof operations[0]; i++) {
        struct nfs_reply whole, half;
        enum nfs_reply_kind kind = nfs_reply_parse(data, size, 1, operations[i], &whole);
        enum nfs_reply_kind early = nfs_reply_parse(data, size / 2, 1, operations[i], &half);

        assert(kind != NFS_REPLY_INCOMPLETE || size < NFS_REPLY_MAX);
        assert(early == NFS_REPLY_INCOMPLETE || (early == kind && memcmp(&whole, &half, sizeof half) == 0));
        assert(kind != NFS_REPLY_VALID ||
               nfs_reply_parse(data, size, 2, operations[i], &half) == NFS_REPLY_INVALID);
    }
    return 0;
}
