#include "common/libvirt_status.h"

#include <stdio.h>
#include <string.h>

#include "common/hash.h"

bool libvirt_status_says_running(const char *status)
{
    return strstr(status, "<domstatus state='running'") != NULL;
}

bool libvirt_status_has_job(const char *status, const char *job)
{
    char attribute[64];

    (void)snprintf(attribute, sizeof attribute, " async='%s'", job);
    return strstr(status, attribute) != NULL;
}

bool libvirt_status_has_custom_monitor(const char *status)
{
    return strstr(status, "<taint flag='custom-monitor'/>") != NULL;
}

uint64_t libvirt_status_hash_definition(const char *status)
{
    const char *from = strstr(status, "<nodename ");

    if (from == NULL) {
        from = strstr(status, "<domain ");
    }
    return from != NULL ? hash_bytes((struct hash){0, 0}, from, strlen(from)).lo : 0;
}

uint64_t libvirt_status_hash_disks(const char *status)
{
    const char *at = strstr(status, "<domain "); /* a migration's job lists disks too */
    struct hash sum = {0, 0};

    for (const char *end; at != NULL && (at = strstr(at, "<disk ")) != NULL; at = end) {
        end = at + strlen("<disk ");
        end = strstr(end, "</disk>") != NULL ? strstr(end, "</disk>") : end;
        sum = hash_bytes(sum, at, (size_t)(end - at));
    }
    return sum.lo;
}
