/* Fuzzes the parser of `rbd lock ls --format json`. It never returns an empty client address. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "agents/vm/rbd_lock.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = malloc(size + 1);
    struct buf clients = BUF_INIT;

    assert(text != NULL);
    memcpy(text, data, size);
    text[size] = '\0';
    (void)rbd_parse_lock_holders(text, &clients);
    for (size_t at = 0; at < clients.len; at += strlen((const char *)clients.data + at) + 1) {
        assert(clients.data[at] != '\0');
    }
    buf_fini(&clients);
    free(text);
    return 0;
}
