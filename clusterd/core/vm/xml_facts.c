#include "core/vm/xml_facts.h"

#include <string.h>

#include "common/xml_scan.h"

bool xml_contains(const char *xml, const char *text)
{
    return xml != NULL && strstr(xml, text) != NULL;
}

bool xml_uses_huge_pages(const char *xml, bool parse)
{
    return xml_contains(xml, "<hugepages") &&
           (!parse || xml_scan_has(xml, "/domain/memoryBacking/hugepages", NULL));
}

bool xml_uses_small_pages(const char *xml)
{
    if (!xml_contains(xml, "<memoryBacking") || xml_uses_huge_pages(xml, true)) {
        return false;
    }
    return xml_scan_has(xml, "/domain/memoryBacking/source@type", "memfd") ||
           xml_scan_has(xml, "/domain/memoryBacking/source@type", "file") ||
           xml_scan_has(xml, "/domain/memoryBacking/access@mode", "shared");
}

bool xml_preallocates_memory(const char *xml)
{
    if (!xml_contains(xml, "<memoryBacking") && !xml_contains(xml, "hostdev")) {
        return false;
    }
    return xml_uses_huge_pages(xml, true) || xml_scan_has(xml, "/domain/memoryBacking/locked", NULL) ||
           xml_scan_has(xml, "/domain/memoryBacking/allocation@mode", "immediate") ||
           xml_scan_has(xml, "/domain/devices/hostdev", NULL) ||
           xml_scan_has(xml, "/domain/devices/interface@type", "hostdev");
}

bool xml_has_emulated_tpm(const char *xml)
{
    return xml_contains(xml, "<tpm") && xml_scan_has(xml, "/domain/devices/tpm/backend@type", "emulator");
}

bool xml_uses_host_cpu(const char *xml, bool parse)
{
    if (!xml_contains(xml, "host-passthrough") && !xml_contains(xml, "'maximum'") &&
        !xml_contains(xml, "\"maximum\"")) {
        return false;
    }
    return !parse || xml_scan_has(xml, "/domain/cpu@mode", "host-passthrough") ||
           xml_scan_has(xml, "/domain/cpu@mode", "maximum");
}

bool xml_has_shareable_disk(const char *xml, bool parse)
{
    return xml_contains(xml, "<shareable") &&
           (!parse || xml_scan_has(xml, "/domain/devices/disk/shareable", NULL));
}

/* ---- paths ---- */

/* Whether the path at `at` in a domain XML belongs to an element that names a file other than a disk. */
static bool is_non_disk_path(const char *xml, const char *at)
{
    static const char *const tags[] = {"<kernel", "<initrd", "<dtb", "<loader",  "<table",
                                       "<entry",  "<rom",    "<log", "<qemu:arg"};

    if (at - xml > 6 && strncmp(at - 6, "path=", 5) == 0) { /* the <source> of a serial port */
        return true;
    }
    while (at > xml && *at != '<') {
        at--;
    }
    for (size_t i = 0; i < sizeof tags / sizeof *tags; i++) {
        if (strncmp(at, tags[i], strlen(tags[i])) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_annotation(const char *path)
{
    static const char *const elements[] = {"/domain/title", "/domain/description", "/domain/metadata"};

    for (size_t i = 0; i < sizeof elements / sizeof *elements; i++) {
        if (strncmp(path, elements[i], strlen(elements[i])) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether this position in the text belongs to a value that libvirt acts on. Positions must not decrease. */
static bool is_in_setting(struct xml_scan *scan, const char *position)
{
    while (scan->value == NULL || scan->value + scan->length <= position) {
        if (!xml_scan_next(scan)) {
            scan->value = NULL;
            return false;
        }
    }
    return scan->value <= position && !is_annotation(scan->path);
}

static bool names_file_in(const char *xml, const char *directory, bool parse, bool disks_too)
{
    struct xml_scan scan = {.at = xml};
    size_t length = strlen(directory);

    for (const char *at = xml; length > 0 && at != NULL && (at = strstr(at, directory)) != NULL;
         at += length) {
        if (at[length] == '/' && (!parse || is_in_setting(&scan, at)) &&
            (disks_too || is_non_disk_path(xml, at))) {
            return true;
        }
    }
    return false;
}

bool xml_names_file_in(const char *xml, const char *directory, bool parse)
{
    return names_file_in(xml, directory, parse, true);
}

bool xml_names_non_disk_file_in(const char *xml, const char *directory, bool parse)
{
    return names_file_in(xml, directory, parse, false);
}
