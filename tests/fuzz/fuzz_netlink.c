/* Fuzzes the parser of the kernel's address list. It returns only addresses in IPv4 or IPv6 notation. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/netlink.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct netlink_dump dump = {.list = NULL};
    void *reply = malloc(size + (size == 0)); /* aligned, and no longer than the input */
    bool complete = false;
    int error;

    if (reply == NULL) {
        return 0;
    }
    memcpy(reply, data, size);
    error = netlink_parse_reply(reply, size, &dump, &complete);
    assert(error >= 0);
    for (unsigned i = 0; i < dump.n; i++) {
        assert(strpbrk(dump.list[i].address, ".:") != NULL);
        assert(!dump.list[i].floating || dump.list[i].prefix == 32 || dump.list[i].prefix == 128);
    }
    free(dump.list);
    free(reply);
    return 0;
}
