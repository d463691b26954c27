/* Fuzzes ARP and neighbor discovery packets. A packet claims an address only if it contains that address. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "adapters/net/neighbors.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint8_t four[4] = {10, 0, 0, 10}, six[16] = {0xfd, [15] = 0x10};
    struct ether_addr owner;

    if (neighbors_packet_claims_address(data, size, false, four, &owner)) {
        assert(memmem(data, size, four, sizeof four) != NULL &&
               memmem(data, size, &owner, sizeof owner) != NULL);
    }
    if (neighbors_packet_claims_address(data, size, true, six, &owner)) {
        assert(memmem(data, size, six, sizeof six) != NULL);
    }
    return 0;
}
