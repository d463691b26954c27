/* Fuzzes the parsers of a guest agent's answers. Each result is one bounded line without control characters,
 * and each address is valid. */
#include "tests/fuzz/fuzz.h"

#include <arpa/inet.h>
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "agents/vm/guest_info.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *reply = malloc(size + 1), os[GUEST_OS_SIZE];
    struct guest_addresses addresses;
    struct in6_addr parsed;

    assert(reply != NULL);
    memcpy(reply, data, size);
    reply[size] = '\0';
    guest_info_parse_os(reply, os);
    for (const char *at = os; *at != '\0'; at++) {
        assert((unsigned char)*at >= ' ' && at < os + sizeof os - 1);
    }
    guest_info_parse_addresses(reply, "<interface><mac address='52:54:00:00:00:01'/></interface>",
                               &addresses);
    assert(addresses.n <= GUEST_ADDRESSES_MAX);
    for (size_t i = 0; i < addresses.n; i++) {
        assert(inet_pton(strchr(addresses.text[i], ':') != NULL ? AF_INET6 : AF_INET, addresses.text[i],
                         &parsed) == 1);
    }
    free(reply);
    return 0;
}
