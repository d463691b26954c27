/* Fuzzes a volume's nonce, owner and heartbeat files. An accepted owner is well-formed, and a flipped bit
 * invalidates a nonce. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "agents/volume/down_notice.h"
#include "agents/volume/volume_id.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t block[NONCE_BLOCK + 1] = {0};
    struct volume_owner owner;

    memcpy(block, data, size < NONCE_BLOCK ? size : NONCE_BLOCK);
    if (owner_parse_file_text((const char *)block, &owner)) {
        assert(strlen(owner.id) == 32 && strlen(owner.name) < sizeof owner.name);
        assert(strpbrk(owner.name, "\n\033") == NULL);
    }
    if (down_notice_matches((const char *)block, "3 100 boot3")) {
        assert(strstr((const char *)block, " boot3") != NULL);
        assert(!down_notice_matches((const char *)block, "0 100 boot3"));
    }
    if (nonce_decode(block) != 0) {
        block[8] ^= 1; /* a torn write never gives another valid nonce */
        assert(nonce_decode(block) == 0);
    }
    return 0;
}
