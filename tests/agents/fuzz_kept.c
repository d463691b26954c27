/* Fuzzes the file that stores a VM's snapshot metadata. It is refused with a reason, or encodes to the same
 * bytes. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "agents/vm/snapshot_list.h"
#include "common/hash.h"

#define HEAD 21 /* the file's first line; the hash follows */

static void parse(const uint8_t *data, size_t len)
{
    struct err e = ERR_INIT;
    struct buf b = BUF_INIT;
    struct snapshot_list k;

    if (snapshot_list_parse(data, len, &k, &e) != 0) {
        assert(e.rc != 0 && e.msg[0] != '\0' && k.n == 0 && k.item == NULL);
        return;
    }
    assert(k.n <= SNAPSHOT_LIST_MAX);
    snapshot_list_serialize(&k, &b);
    assert(!b.failed && b.len == len && memcmp(b.data, data, len) == 0);
    while (k.n > 0) {
        assert(snapshot_list_find(&k, k.item[0].kind, k.item[0].name) == &k.item[0]);
        snapshot_list_remove(&k, &k.item[0]);
    }
    snapshot_list_fini(&k);
    buf_fini(&b);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct hash none = {0, 0};
    struct buf b = BUF_INIT;
    char hex[33];

    parse(data, size);
    if (size > HEAD + 32) { /* again with the hash that it has to have, or nothing behind it is ever read */
        hash_hex(hash_bytes(none, data + HEAD + 32, size - HEAD - 32), hex);
        buf_raw(&b, data, size);
        memcpy(b.data + HEAD, hex, 32);
        parse(b.data, b.len);
        buf_fini(&b);
    }
    return 0;
}
