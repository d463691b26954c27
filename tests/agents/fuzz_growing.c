/* Fuzzes the progress block of a memory file that is being saved. An accepted block encodes to the same
 * bytes. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "agents/move/growing.h"
#include "common/rc.h"

static void parse(const uint8_t block[GROWING_BLOCK])
{
    uint8_t again[GROWING_BLOCK];
    struct growing g;

    if (growing_parse_progress(block, &g) == RC_OK) {
        assert(state_tag_ok(g.tag) && g.is <= GROWING_GIVEN_UP);
        growing_format_progress(&g, again);
        assert(memcmp(again, block, sizeof again) == 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct hash none = {0, 0};
    uint8_t block[GROWING_BLOCK] = {0};
    size_t text = size < GROWING_BLOCK - 33 ? size : GROWING_BLOCK - 33;

    assert(growing_save_file_header_size(data, size) < (size_t)65 << 20);
    memcpy(block, data, text);
    parse(block);
    hash_hex(hash_bytes(none, block, text), (char *)block + text); /* or nothing behind it is ever read */
    parse(block);
    return 0;
}
