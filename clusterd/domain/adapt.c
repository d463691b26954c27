#include "domain/adapt.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <libxml/tree.h>

#include "domain/mac.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"

#define X(text)   ((const xmlChar *)(text))
#define PATH_SIZE 256
#define LINE_SIZE 1024

void adapt_report_change(struct buf *change_log, const char *fmt, ...)
{
    char line[LINE_SIZE];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(line, sizeof line, fmt, ap);
    va_end(ap);
    xml_printable(line);
    buf_raw(change_log, line, strlen(line));
    buf_raw(change_log, "\n", 1);
}

static bool attribute_equals(const xmlNode *n, const char *attribute, const char *value)
{
    xmlChar *text = n ? xmlGetNoNsProp(n, X(attribute)) : NULL;
    bool same = text != NULL && strcmp((const char *)text, value) == 0;

    xmlFree(text);
    return same;
}

/* ---- splitting a text into XML documents ---- */

static bool starts_with_markup(const char *p, const char *end, const char *prefix)
{
    return (size_t)(end - p) >= strlen(prefix) && memcmp(p, prefix, strlen(prefix)) == 0;
}

static const char *skip_whitespace(const char *p, const char *end)
{
    while (p < end && (*p == ' ' || *p == '\t' || *p == '\r' || *p == '\n')) {
        p++;
    }
    return p;
}

unsigned adapt_split_documents(const char *text, size_t len, struct document documents[ADAPT_DOCUMENTS_MAX])
{
    const char *end = text + len, *p = memchr(text, '<', len);
    unsigned depth = 0, n = 0;

    while (p != NULL && p < end && *p == '<' && (depth > 0 || !starts_with_markup(p, end, "</"))) {
        bool is_element =
            depth > 0 || (!starts_with_markup(p, end, "<!") && !starts_with_markup(p, end, "<?"));

        if (depth == 0 && is_element && n++ < ADAPT_DOCUMENTS_MAX) {
            documents[n - 1].begin = (size_t)(p - text);
        }
        p = xml_skip_markup(p, end, &depth);
        if (p != NULL && depth == 0 && is_element && n <= ADAPT_DOCUMENTS_MAX) {
            documents[n - 1].end = (size_t)(p - text);
        }
        if (p != NULL) {
            p = depth > 0 ? memchr(p, '<', (size_t)(end - p)) : skip_whitespace(p, end);
        }
    }
    if (p != end && n > 0 && n <= ADAPT_DOCUMENTS_MAX) {
        documents[n - 1].end = len; /* malformed text: include the rest, so that the parser reports it */
    }
    return n > 0 ? n : 1;
}

/* ---- disks ---- */

static void describe_disk(const struct domain_disk *k, char out[PATH_SIZE])
{
    (void)snprintf(out, PATH_SIZE, "disk '%.200s'", k->target[0] != '\0' ? k->target : k->source);
}

void adapt_set_missing_cache_modes_to_none(struct domain *d, struct buf *change_log)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        const struct domain_disk *k = &d->disks[i];
        xmlNode *driver = xml_child(k->node, "driver", true);
        char name[PATH_SIZE];

        if (!k->writable || k->source[0] == '\0' ||
            (k->cache[0] != '\0' && strcmp(k->cache, "default") != 0) ||
            (strcmp(k->type, "file") != 0 && strcmp(k->type, "block") != 0 &&
             strcmp(k->type, "network") != 0)) {
            continue;
        }
        if (driver == NULL && (driver = xmlNewDocNode(d->tree, NULL, X("driver"), NULL)) != NULL) {
            (void)xmlSetProp(driver, X("name"), X("qemu"));
            /* The disk has a <source>, so `children` is not NULL. */
            (void)xmlAddPrevSibling(k->node->children, driver);
        }
        (void)xmlSetProp(driver, X("cache"), X("none"));
        describe_disk(k, name);
        adapt_report_change(
            change_log,
            "%s had no cache mode and now has cache='none', so that its writes survive a host crash", name);
    }
}

/* Normalises '//' and '/./' in a path. Returns false if the path is relative, too long, ends in '/' or
 * contains '..'. */
static bool normalize_absolute_path(const char *path, char out[PATH_SIZE])
{
    size_t len = 0, n;

    if (path[0] != '/' || strlen(path) >= PATH_SIZE || path[strlen(path) - 1] == '/') {
        return false;
    }
    for (; *path != '\0'; path += n) {
        path += strspn(path, "/");
        n = strcspn(path, "/");
        if (n == 2 && memcmp(path, "..", 2) == 0) {
            return false;
        }
        if (n > 0 && (n > 1 || path[0] != '.')) {
            out[len++] = '/';
            memcpy(out + len, path, n);
            len += n;
        }
    }
    out[len] = '\0';
    return len > 0;
}

/* Returns the rest of path after the directory, starting with a slash, or NULL if path is not inside the
 * directory. */
static const char *path_suffix_below_dir(const char *path, const char *dir)
{
    size_t len = strcmp(dir, "/") == 0 ? 0 : strlen(dir);

    return strncmp(path, dir, len) == 0 && path[len] == '/' && path[len + 1] != '\0' ? path + len : NULL;
}

const struct domain_volume *
adapt_find_volume_of_block_device(const char *path, const struct domain_volume *volume, unsigned volume_count)
{
    char clean[PATH_SIZE];

    for (unsigned i = 0; i < volume_count && normalize_absolute_path(path, clean) && strcmp(path, clean) == 0;
         i++) {
        if (volume[i].devices && path_suffix_below_dir(path, volume[i].source) != NULL) {
            return &volume[i];
        }
    }
    return NULL;
}

const struct domain_volume *
adapt_find_volume_of_net_disk(const char *disk, const struct domain_volume *volume, unsigned volume_count)
{
    /* Reject non-canonical GlusterFS paths, which would give one image many names. */
    bool winds = strncmp(disk, "gluster:", 8) == 0 &&
                 (strstr(disk, "//") != NULL || strstr(disk, "/./") != NULL || strstr(disk, "/../") != NULL);

    for (unsigned i = 0; i < volume_count && !winds; i++) {
        size_t len = strlen(volume[i].source);

        if (volume[i].devices && strncmp(disk, volume[i].source, len) == 0 && disk[len] == '/') {
            return &volume[i]; /* also matches an unnamed NBD export */
        }
    }
    return NULL;
}

bool adapt_map_path_to_volume(const char *path, const char *volume_dir, const struct domain_volume *volume,
                              unsigned volume_count, char out[PATH_SIZE])
{
    const struct domain_volume *nearest = NULL;
    char clean[PATH_SIZE];
    const char *rest = NULL, *shorter;

    if (!normalize_absolute_path(path, clean)) {
        return false;
    }
    if (path_suffix_below_dir(clean, volume_dir) != NULL) {
        memcpy(out, clean, sizeof clean);
        return strcmp(path, clean) != 0;
    }
    for (unsigned i = 0; i < volume_count; i++) {
        shorter = volume[i].devices ? NULL : path_suffix_below_dir(clean, volume[i].source);
        if (shorter != NULL && (rest == NULL || shorter > rest)) {
            rest = shorter;
            nearest = &volume[i];
        }
    }
    return nearest != NULL &&
           (size_t)snprintf(out, PATH_SIZE, "%s/%s%s", volume_dir, nearest->name, rest) < PATH_SIZE;
}

/* Changes a block device's type from 'file' to 'block', because QEMU needs another driver for it and
 * libvirt checks it differently. */
static void change_disk_type_to_block(const struct domain_disk *k, struct buf *change_log)
{
    char name[PATH_SIZE], path[PATH_SIZE];

    describe_disk(k, name);
    (void)snprintf(path, sizeof path, "%s", k->file);
    (void)xmlSetProp(k->node, X("type"), X("block"));
    (void)xmlUnsetProp(k->source_node, X("file"));
    (void)xmlSetProp(k->source_node, X("dev"), X(path));
    adapt_report_change(change_log, "%s now has type='block' because '%s' is a block device", name, path);
}

void adapt_map_disk_paths_to_volumes(struct domain *d, const char *volume_dir,
                                     const struct domain_volume *volume, unsigned volume_count,
                                     struct buf *change_log)
{
    char to[PATH_SIZE], name[PATH_SIZE];

    for (size_t i = 0; i <= d->n_disks; i++) {
        const struct domain_disk *k = i < d->n_disks ? &d->disks[i] : &d->nvram;
        bool is_text = k == &d->nvram && k->file[0] == '\0'; /* <nvram>PATH</nvram> */
        const char *path = is_text ? d->nvram_text : k->file[0] != '\0' ? k->file : k->dev;

        if (adapt_find_volume_of_block_device(path, volume, volume_count) != NULL) {
            if (i < d->n_disks && k->below == 0 && k->file[0] != '\0') {
                change_disk_type_to_block(k, change_log);
            }
            continue;
        }
        if (!adapt_map_path_to_volume(path, volume_dir, volume, volume_count, to)) {
            continue;
        }
        describe_disk(k, name);
        adapt_report_change(change_log, ADAPT_NEW_PATH,
                            k == &d->nvram ? "the UEFI variables file"
                            : k->below > 0 ? "a backing file"
                                           : name,
                            to, path);
        if (is_text) {
            xmlNodeSetContent(k->node, NULL);
            xmlNodeAddContent(k->node, X(to));
        } else {
            (void)xmlSetProp(k->source_node, X(k->file[0] != '\0' ? "file" : "dev"), X(to));
        }
    }
}

/* ---- reboot action and MAC addresses ---- */

void adapt_set_reboot_action_to_restart(struct domain *d, struct buf *change_log)
{
    xmlNode *n = xml_child(xmlDocGetRootElement(d->tree), "on_reboot", true);
    xmlChar *text = n ? xmlNodeGetContent(n) : NULL;
    const char *word = text ? (const char *)text + strspn((const char *)text, " \t\r\n") : "";

    if (strncmp(word, "destroy", 7) == 0 && word[7 + strspn(word + 7, " \t\r\n")] == '\0') {
        xmlNodeSetContent(n, X("restart"));
        adapt_report_change(
            change_log,
            "changed on_reboot from 'destroy' (used for installation) to 'restart'; otherwise a guest "
            "reboot would stop the VM");
    }
    xmlFree(text);
}

void adapt_drop_page_reporting_of_pinned_memory(struct domain *d, struct buf *change_log)
{
    const xmlNode *root = xmlDocGetRootElement(d->tree);
    const xmlNode *backing = xml_child(root, "memoryBacking", true),
                  *devices = xml_child(root, "devices", true);
    xmlNode *balloon = backing != NULL && devices != NULL ? xml_child(devices, "memballoon", true) : NULL;
    xmlChar *reporting = balloon != NULL ? xmlGetProp(balloon, X("freePageReporting")) : NULL;

    if (xmlStrEqual(reporting, X("on")) &&
        (xml_child(backing, "hugepages", true) != NULL || xml_child(backing, "locked", true) != NULL)) {
        (void)xmlUnsetProp(balloon, X("freePageReporting"));
        adapt_report_change(change_log,
                            "removed freePageReporting, because huge pages and locked memory must "
                            "stay with the VM");
    }
    xmlFree(reporting);
}

static bool mac_is_in_use(const char *mac, const struct domain *d, const char *const *other_xmls,
                          unsigned other_count)
{
    for (unsigned i = 0; i < other_count; i++) {
        if (strcasestr(other_xmls[i], mac) != NULL) {
            return true;
        }
    }
    for (size_t i = 0; i < d->n_devices; i++) {
        char own[MAC_SIZE];

        if (mac_of_card(&d->devices[i], own) && strcmp(own, mac) == 0) {
            return true;
        }
    }
    return false;
}

void adapt_set_interface_mac(xmlNode *nic, const char *address)
{
    xmlNode *mac = xml_child(nic, "mac", true);

    if (mac == NULL && (mac = xmlNewDocNode(nic->doc, NULL, X("mac"), NULL)) != NULL) {
        (void)(nic->children ? xmlAddPrevSibling(nic->children, mac) : xmlAddChild(nic, mac));
    }
    (void)xmlSetProp(mac, X("address"), X(address));
}

/* Without a MAC address in the XML, libvirt would generate a new one at each start, and the guest and DHCP
 * would see a different interface. */
void adapt_assign_missing_macs(struct domain *d, const char *const *other_xmls, unsigned other_count,
                               const uint32_t *random_start, struct buf *change_log)
{
    uint32_t next = random_start ? *random_start : 0;
    unsigned card = 0;

    for (size_t i = 0; i < d->n_devices; i++) {
        xmlNode *nic = d->devices[i].node, *mac = xml_child(nic, "mac", true);
        char address[24];

        if (strcmp(d->devices[i].kind, "interface") != 0) {
            continue;
        }
        card++;
        if (mac != NULL && xmlHasProp(mac, X("address")) != NULL) {
            continue;
        }
        if (random_start == NULL) {
            adapt_report_change(
                change_log, "network card %u has no MAC address and will be assigned a permanent one", card);
            continue;
        }
        do { /* terminates: a cluster has fewer than 2^24 interfaces */
            (void)snprintf(address, sizeof address, "52:54:00:%02x:%02x:%02x", next >> 16 & 0xff,
                           next >> 8 & 0xff, next & 0xff);
            next++;
        } while (mac_is_in_use(address, d, other_xmls, other_count));
        adapt_set_interface_mac(nic, address);
        adapt_report_change(change_log,
                            "network card %u had no MAC address and was assigned the permanent address %s",
                            card, address);
    }
}

/* ---- the XML of a running domain ---- */

/* Removes the device's <alias> if libvirt generated it. User-defined aliases begin with "ua-". */
static void drop_generated_device_alias(xmlNode *device)
{
    xmlNode *alias = xml_child(device, "alias", true);
    xmlChar *name = alias ? xmlGetNoNsProp(alias, X("name")) : NULL;

    if (name != NULL && strncmp((const char *)name, "ua-", 3) != 0) {
        xml_remove_element(alias);
    }
    xmlFree(name);
}

/* Returns true for a security label that libvirt generated at the start. A user's label is static, or has
 * a <baselabel>. */
static bool is_generated_security_label(const xmlNode *n)
{
    return n->type == XML_ELEMENT_NODE && xmlStrEqual(n->name, X("seclabel")) &&
           attribute_equals(n, "type", "dynamic") && xml_child(n, "baselabel", true) == NULL;
}

static unsigned drop_generated_security_labels(xmlNode *root)
{
    unsigned dropped = 0;

    for (xmlNode *n = root->children, *next; n != NULL; n = next) {
        next = n->next;
        if (is_generated_security_label(n)) {
            xml_remove_element(n);
            dropped++;
        }
    }
    return dropped;
}

/* Removes <os><firmware>, the criteria by which libvirt chose a firmware file, because libvirt rejects XML
 * that has both the criteria and the chosen file. Returns the number of elements removed. */
static unsigned drop_firmware_criteria(xmlNode *os)
{
    xmlNode *choice =
        os != NULL && xmlHasProp(os, X("firmware")) == NULL ? xml_child(os, "firmware", true) : NULL;

    if (choice != NULL) {
        xml_remove_element(choice);
    }
    return choice != NULL;
}

/* Removes a disk's <backingStore>. libvirt then reads the backing chain from the image at each start, so
 * the definition cannot become outdated. Returns the number of elements removed. */
static unsigned drop_backing_chain(xmlNode *disk)
{
    xmlNode *source = xml_child(disk, "source", true), *chain = xml_child(disk, "backingStore", true);

    if (source != NULL) {
        (void)xmlUnsetProp(source, X("index"));
    }
    if (chain != NULL) {
        xml_remove_element(chain);
    }
    return chain != NULL;
}

/* Removes an interface's network port ID, and the name of its tap device on the host. */
static unsigned drop_interface_port_and_tap(xmlNode *nic)
{
    xmlNode *source = xml_child(nic, "source", true), *target = xml_child(nic, "target", true);
    xmlChar *dev = target ? xmlGetNoNsProp(target, X("dev")) : NULL;
    bool port =
        source != NULL && attribute_equals(nic, "type", "network") && xmlHasProp(source, X("portid")) != NULL;

    if (port) {
        (void)xmlUnsetProp(source, X("portid"));
        (void)xmlUnsetProp(source, X("bridge"));
    }
    if (dev != NULL && strncmp((const char *)dev, "vnet", 4) == 0) {
        xml_remove_element(target);
    }
    xmlFree(dev);
    return port;
}

static unsigned drop_device_runtime_data(xmlNode *device)
{
    drop_generated_device_alias(device);
    if (xmlStrEqual(device->name, X("disk"))) {
        return drop_backing_chain(device);
    }
    return xmlStrEqual(device->name, X("interface")) ? drop_interface_port_and_tap(device) : 0;
}

void adapt_strip_runtime_data(struct domain *d, struct buf *change_log)
{
    xmlNode *root = xmlDocGetRootElement(d->tree), *devices = xml_child(root, "devices", true);
    xmlNode *cpu = xml_child(root, "cpu", true);
    unsigned dropped;

    if (xmlHasProp(root, X("id")) == NULL) {
        return;
    }
    (void)xmlUnsetProp(root, X("id"));
    dropped = drop_generated_security_labels(root) + drop_firmware_criteria(xml_child(root, "os", true));
    if (attribute_equals(cpu, "check",
                         "full")) { /* set by libvirt at run time; would require an identical CPU */
        (void)xmlUnsetProp(cpu, X("check"));
        dropped++;
    }
    for (xmlNode *n = devices ? devices->children : NULL; n != NULL; n = n->next) {
        dropped += n->type == XML_ELEMENT_NODE ? drop_device_runtime_data(n) : 0;
    }
    if (dropped > 0) {
        adapt_report_change(
            change_log,
            "removed libvirt's runtime data from the domain XML, such as security labels and backing "
            "chains; libvirt detects these at each start");
    }
}

/* ---- host-local media ---- */

static bool has_writable_disk(const struct domain *d)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        if (d->disks[i].writable && d->disks[i].source[0] != '\0' &&
            strcmp(d->disks[i].device, "floppy") != 0) {
            return true;
        }
    }
    return false;
}

void adapt_make_local_media_optional(struct domain *d, const char *volume_dir, struct buf *change_log)
{
    size_t dir = strlen(volume_dir);

    for (size_t i = 0; i < d->n_disks && has_writable_disk(d); i++) {
        const struct domain_disk *k = &d->disks[i];
        bool drive = strcmp(k->device, "cdrom") == 0 || strcmp(k->device, "floppy") == 0;

        if (!drive || k->below > 0 || k->file[0] != '/' ||
            xmlHasProp(k->source_node, X("startupPolicy")) != NULL ||
            (strncmp(k->file, volume_dir, dir) == 0 && k->file[dir] == '/')) {
            continue;
        }
        (void)xmlSetProp(k->source_node, X("startupPolicy"), X("optional"));
        adapt_report_change(
            change_log,
            "drive '%s' now has startupPolicy='optional' because '%s' is local to one host; on hosts without "
            "it, the VM starts with an empty drive",
            k->target, k->file);
    }
}
