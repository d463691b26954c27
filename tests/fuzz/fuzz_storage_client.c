/* Fuzzes the parsers of a recorded storage client and of a CephFS client's status. No name is ever
 * truncated. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "volume/ceph_blocklist.h"

static bool ends_with(const char *text, const char *end)
{
    return strcmp(text + strlen(text) - strlen(end), end) == 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = strndup((const char *)data, size);
    char line[STORAGE_CLIENT_SIZE], address[CEPH_ADDRESS_SIZE];
    struct storage_client client, again;

    if (text != NULL && storage_client_parse(text, &client)) {
        storage_client_format(&client, line);
        assert(ends_with(text, client.name) && strchr(line, '\n') == NULL);
        assert(storage_client_parse(line, &again) && memcmp(&client, &again, sizeof again) == 0);
    }
    if (text != NULL && ceph_parse_client_status(text, address)) {
        assert(ends_with(text, address) && address[0] != '-' && !ends_with(address, "/0"));
    }
    free(text);
    return 0;
}
