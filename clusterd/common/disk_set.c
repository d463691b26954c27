#include "common/disk_set.h"

#include <stdio.h>
#include <string.h>

#include "common/xml_scan.h"

void disk_set_read_id(const char *xml, char id[DISK_SET_ID_SIZE])
{
    struct xml_scan scan = {.at = xml};

    memset(id, 0, DISK_SET_ID_SIZE);
    if (xml == NULL || strstr(xml, DISK_SET_URI) == NULL) { /* most VMs need no scan */
        return;
    }
    while (xml_scan_next(&scan)) {
        if (strcmp(scan.path, "/domain/metadata/" DISK_SET_PREFIX ":set@id") == 0 &&
            scan.length == DISK_SET_ID_SIZE - 1 && strspn(scan.value, "0123456789abcdef") == scan.length) {
            memcpy(id, scan.value, scan.length);
            return;
        }
    }
}

int disk_set_format_firmware_dir(char *out, size_t size, const char *volume_path, const char *xml,
                                 const char *vm_name, const char *uuid)
{
    char id[DISK_SET_ID_SIZE];

    disk_set_read_id(xml, id);
    return snprintf(out, size, "%s/firmware/%s-%s%s%s", volume_path, vm_name, id, id[0] != '\0' ? "-" : "",
                    uuid);
}
