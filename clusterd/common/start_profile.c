#include "common/start_profile.h"

#include <string.h>

#include "common/hash.h"
#include "common/xml_scan.h"

/* An element is included with its text, and so are the elements above each row. */
static const char *const paths[] = {
    "/domain@type",
    "/domain/os@firmware",
    "/domain/os/type@arch",
    "/domain/os/type@machine",
    "/domain/os/firmware/feature@name",
    "/domain/os/firmware/feature@enabled",
    "/domain/os/loader@type",
    "/domain/os/loader@format",
    "/domain/os/loader@readonly",
    "/domain/os/loader@secure",
    "/domain/os/loader@stateless",
    "/domain/os/nvram@template",
    "/domain/os/nvram@templateFormat",
    "/domain/os/nvram@format",
    "/domain/features/acpi",
    "/domain/features/smm@state",
    "/domain/devices/emulator",
    "/domain/devices/graphics@type",
    "/domain/devices/video/model@type",
    "/domain/devices/video/model@primary",
    "/domain/devices/tpm@model",
    "/domain/devices/tpm/backend@type",
    "/domain/devices/tpm/backend@version",
};

bool start_profile_includes(const char *path)
{
    const size_t length = strlen(path);

    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++) {
        if (strncmp(paths[i], path, length) == 0 && strchr("/@", paths[i][length]) != NULL) {
            return true;
        }
    }
    return false;
}

uint32_t start_profile_of(const char *xml)
{
    uint64_t sum = 0; /* so that the order of the items does not matter */

    for (struct xml_scan scan = {.at = xml}; xml_scan_next(&scan);) {
        /* The text of <nvram> is the VM's own file. */
        if (start_profile_includes(scan.path) && strcmp(scan.path, "/domain/os/nvram") != 0) {
            struct hash path = hash_bytes((struct hash){0, 0}, scan.path, strlen(scan.path));

            sum += hash_bytes(path, scan.value, scan.length).lo;
        }
    }
    return (uint32_t)sum | 1;
}
