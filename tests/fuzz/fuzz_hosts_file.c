/* Fuzzes the parsers of /etc/hosts and of a mount's source. A name that /etc/hosts lists needs no name
 * server. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/dns_name.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = strndup((const char *)data, size), name[DNS_NAME_SIZE];

    for (const char *cursor = text; text != NULL && dns_next_hosts_file_name(&cursor, name);) {
        assert(name[0] != '\0' && strpbrk(name, " \t\n#:") == NULL);
        assert(!dns_is_needed_for(name, text) && dns_is_needed_for(name, ""));
    }
    for (const char *cursor = dns_servers_of_mount(text); dns_next_mount_server(&cursor, name);) {
        assert(strpbrk(name, ":,/") == NULL && strlen(name) <= size);
    }
    free(text);
    return 0;
}
