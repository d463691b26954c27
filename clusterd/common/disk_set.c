#include "common/disk_set.h"

#include <stdio.h>
#include <string.h>

#include "common/xml_scan.h"

/* Leaves `out` empty if the attribute is missing or too long. */
static void read_attribute(const char *xml, const char *path, char *out, size_t size)
{
    struct xml_scan scan = {.at = xml};

    memset(out, 0, size);
    if (xml == NULL || strstr(xml, DISK_SET_URI) == NULL) { /* most VMs need no scan */
        return;
    }
    while (xml_scan_next(&scan)) {
        if (strcmp(scan.path, path) == 0 && scan.length < size) {
            memcpy(out, scan.value, scan.length);
            return;
        }
    }
}

void disk_set_read_id(const char *xml, char id[DISK_SET_ID_SIZE])
{
    read_attribute(xml, "/domain/metadata/" DISK_SET_PREFIX ":set@id", id, DISK_SET_ID_SIZE);
    if (strspn(id, "0123456789abcdef") != DISK_SET_ID_SIZE - 1) {
        memset(id, 0, DISK_SET_ID_SIZE);
    }
}

void disk_set_read_name(const char *xml, char name[NAME_SIZE])
{
    read_attribute(xml, "/domain/metadata/" DISK_SET_PREFIX ":set@name", name, NAME_SIZE);
    if (!name_valid(name)) {
        memset(name, 0, NAME_SIZE);
    }
}

int disk_set_format_firmware_dir(char *out, size_t size, const char *volume_path, const char *xml,
                                 const char *vm_name, const char *uuid)
{
    char id[DISK_SET_ID_SIZE], name[NAME_SIZE];

    disk_set_read_id(xml, id);
    disk_set_read_name(xml, name);
    return snprintf(out, size, "%s/firmware/%s-%s%s%s", volume_path, name[0] != '\0' ? name : vm_name, id,
                    id[0] != '\0' ? "-" : "", uuid);
}
