/* Any bytes as a block of a volume's nonce file, and as its owner file. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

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
    if (nonce_decode(block) != 0) {
        block[8] ^= 1; /* a torn write never gives another valid nonce */
        assert(nonce_decode(block) == 0);
    }
    return 0;
}
