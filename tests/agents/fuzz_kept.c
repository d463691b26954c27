/* Any bytes as the file of a VM's snapshots: refused with a reason, or a list that is written as the same
 * bytes. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "agents/vm/kept.h"
#include "common/hash.h"

#define HEAD 21 /* the file's first line; the hash follows */

static void parse(const uint8_t *data, size_t len)
{
    struct err e = ERR_INIT;
    struct buf b = BUF_INIT;
    struct kept k;

    if (kept_parse(data, len, &k, &e) != 0) {
        assert(e.rc != 0 && e.msg[0] != '\0' && k.n == 0 && k.item == NULL);
        return;
    }
    assert(k.n <= KEPT_MAX);
    kept_format(&k, &b);
    assert(!b.failed && b.len == len && memcmp(b.data, data, len) == 0);
    while (k.n > 0) {
        assert(kept_find(&k, k.item[0].kind, k.item[0].name) == &k.item[0]);
        kept_remove(&k, &k.item[0]);
    }
    kept_fini(&k);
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
