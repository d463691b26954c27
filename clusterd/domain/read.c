#include "domain/domain.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libxml/tree.h>
#include <libxml/dict.h>

#include "common/net_disk.h"
#include "common/rc.h"
#include "domain/xml_read.h"

#define BLANKS  " \t\r\n"
#define X(text) ((const xmlChar *)(text))

struct reader {
    struct domain *d;
    bool tidy;
    bool failed; /* out of memory */
};

/* ---- reading elements and attributes ---- */

static xmlNode *find_child(const struct reader *r, const xmlNode *parent, const char *name)
{
    return xml_child(parent, name, r->tidy);
}

/* Stores a libxml2 string in the domain's dictionary, and frees the original. NULL becomes "". */
static const char *intern_string(struct reader *r, xmlChar *text)
{
    const char *from = text ? (const char *)text : "";
    const xmlChar *kept;
    size_t len;

    from += r->tidy ? strspn(from, BLANKS) : 0;
    len = strlen(from);
    while (r->tidy && len > 0 && strchr(BLANKS, from[len - 1]) != NULL) {
        len--;
    }
    kept = xmlDictLookup(r->d->texts, X(from), (int)len);
    xmlFree(text);
    r->failed |= kept == NULL;
    return kept ? (const char *)kept : "";
}

static const char *read_attribute(struct reader *r, const xmlNode *n, const char *name)
{
    return intern_string(r, n ? xmlGetNoNsProp(n, X(name)) : NULL);
}

static const char *read_content(struct reader *r, const xmlNode *n)
{
    return intern_string(r, n ? xmlNodeGetContent(n) : NULL);
}

static struct domain_text read_text_element(struct reader *r, const xmlNode *parent, const char *name)
{
    xmlNode *n = find_child(r, parent, name);

    return (struct domain_text){n, read_content(r, n)};
}

/* Returns the element and its contents as XML text. */
static const char *serialize_element(struct reader *r, const xmlNode *n)
{
    xmlBuffer *b = n ? xmlBufferCreate() : NULL;
    const char *text = "";

    if (b != NULL && xmlNodeDump(b, n->doc, (xmlNode *)(size_t)n, 0, 0) > 0) {
        text = intern_string(r, xmlBufferDetach(b));
    } else if (n != NULL) {
        r->failed = true;
    }
    xmlBufferFree(b);
    return text;
}

/* Grows an array of n items to hold one more. Returns the array, or NULL if out of memory. */
static void *grow_array(struct reader *r, void *items, size_t n, size_t size)
{
    void *more = (n & (n - 1)) != 0 ? items : realloc(items, (n > 0 ? 2 * n : 1) * size);

    r->failed |= more == NULL;
    return more;
}

/* ---- disks ---- */

static const char *read_source_location(struct reader *r, const xmlNode *source)
{
    static const char *const names[] = {"file", "dev", "volume", "name", "dir"};

    for (size_t i = 0; source != NULL && i < sizeof names / sizeof *names; i++) {
        if (xmlHasProp(source, X(names[i])) != NULL) {
            return read_attribute(r, source, names[i]);
        }
    }
    return "";
}

/* Returns a network disk's name in the format of net_disk.h, or "" if it has none. A UNIX socket is left
 * out of the name, because other hosts cannot reach it. */
static const char *network_disk_name(struct reader *r, const xmlNode *source)
{
    const xmlNode *host = find_child(r, source, "host");
    const char *protocol = read_attribute(r, source, "protocol"), *name = read_attribute(r, source, "name");
    bool lun = strcmp(protocol, "iscsi") != 0 || strchr(name, '/') != NULL;
    char whole[NET_DISK_SIZE], text[NET_DISK_SIZE];

    if (snprintf(whole, sizeof whole, "%s%s", name, lun ? "" : "/0") >= (int)sizeof whole ||
        !net_disk_format_name(protocol, read_attribute(r, host, "name"), read_attribute(r, host, "port"),
                              whole, text)) {
        return "";
    }
    return intern_string(r, xmlStrdup(X(text)));
}

static struct domain_disk read_disk_image_element(struct reader *r, xmlNode *n, const char *target_dev,
                                                  unsigned backing_depth)
{
    const xmlNode *driver = find_child(r, n, "driver");
    struct domain_disk k = {
        .node = n, .source_node = find_child(r, n, "source"), .target = target_dev, .below = backing_depth};

    k.device = read_attribute(r, n, "device");
    k.type = read_attribute(r, n, "type");
    k.file = read_attribute(r, k.source_node, "file");
    k.dev = read_attribute(r, k.source_node, "dev");
    k.source = strcmp(k.type, "network") == 0 ? network_disk_name(r, k.source_node)
                                              : read_source_location(r, k.source_node);
    k.format = read_attribute(r, driver, "type");
    k.cache = read_attribute(r, driver, "cache");
    k.writable = backing_depth == 0 && find_child(r, n, "readonly") == NULL && strcmp(k.device, "cdrom") != 0;
    k.shareable = find_child(r, n, "shareable") != NULL;
    k.reservations = find_child(r, find_child(r, n, "source"), "reservations") != NULL;
    k.transient = find_child(r, n, "transient") != NULL;
    return k;
}

static void read_disk_and_backing_files(struct reader *r, xmlNode *disk)
{
    const char *target = read_attribute(r, find_child(r, disk, "target"), "dev");
    unsigned below = 0;

    /* The XML lists backing files if it is from a running domain, or if the owner wrote them. */
    for (xmlNode *n = disk; n != NULL; n = find_child(r, n, "backingStore"), below++) {
        struct domain_disk *all;

        if (below > 0 && find_child(r, n, "source") == NULL) {
            continue;
        }
        all = grow_array(r, r->d->disks, r->d->n_disks, sizeof *all);
        if (all == NULL) {
            return;
        }
        all[r->d->n_disks++] = read_disk_image_element(r, n, target, below);
        r->d->disks = all;
    }
}

/* ---- other devices ---- */

static const char *read_interface_network_name(struct reader *r, const xmlNode *interface, const char *type)
{
    return read_attribute(r, find_child(r, interface, "source"), strcmp(type, "direct") == 0 ? "dev" : type);
}

static void read_interface_hostdev_or_tpm(struct reader *r, xmlNode *n)
{
    bool tpm = strcmp((const char *)n->name, "tpm") == 0;
    const xmlNode *backend = tpm ? find_child(r, n, "backend") : n;
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): it overlooks that domain_fini() leaves an empty struct. */
    struct domain_device *all = grow_array(r, r->d->devices, r->d->n_devices, sizeof *all), *dev;

    if (all == NULL) {
        return;
    }
    r->d->devices = all;
    dev = &all[r->d->n_devices++];
    *dev = (struct domain_device){.node = n, .kind = (const char *)n->name};
    dev->type = read_attribute(r, backend, "type");
    dev->source = strcmp(dev->kind, "interface") == 0 ? read_interface_network_name(r, n, dev->type)
                  : tpm ? read_attribute(r, find_child(r, backend, "source"), "path")
                        : "";
    dev->managed = read_attribute(r, n, "managed");
    dev->kept = read_attribute(r, backend, "persistent_state");
}

static void read_devices(struct reader *r, const xmlNode *devices)
{
    r->d->emulator = read_content(r, find_child(r, devices, "emulator"));
    for (xmlNode *n = devices ? devices->children : NULL; n != NULL && !r->failed; n = n->next) {
        if (n->type != XML_ELEMENT_NODE || (r->tidy && n->ns != NULL)) {
            continue;
        }
        if (xmlStrEqual(n->name, X("disk"))) {
            read_disk_and_backing_files(r, n);
        } else if (xmlStrEqual(n->name, X("interface")) || xmlStrEqual(n->name, X("hostdev")) ||
                   xmlStrEqual(n->name, X("tpm"))) {
            read_interface_hostdev_or_tpm(r, n);
        }
    }
}

/* ---- the whole domain ---- */

/* Returns true if raw QEMU arguments (<qemu:commandline>) could force image sharing or disable image
 * locking (S8). */
static bool qemu_args_might_disable_image_locks(struct reader *r, const xmlNode *root)
{
    static const char *const words[] = {"force-share", "share-rw", "locking"};
    const xmlNode *commandline = xml_child(root, "commandline", false);

    for (const xmlNode *n = commandline ? commandline->children : NULL; n != NULL; n = n->next) {
        const char *value = n->type == XML_ELEMENT_NODE && xmlStrEqual(n->name, X("arg"))
                                ? read_attribute(r, n, "value")
                                : "";

        for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
            if (strstr(value, words[i]) != NULL) {
                return true;
            }
        }
    }
    return false;
}

static void read_os(struct reader *r, xmlNode *os)
{
    const xmlNode *loader = find_child(r, os, "loader");
    struct domain_text nvram = read_text_element(r, os, "nvram");

    r->d->os = os;
    r->d->arch = read_attribute(r, find_child(r, os, "type"), "arch");
    r->d->firmware = read_attribute(r, os, "firmware");
    r->d->loader_type = read_attribute(r, loader, "type");
    r->d->stateless = read_attribute(r, loader, "stateless");
    r->d->nvram_text = nvram.text;
    r->d->nvram = read_disk_image_element(r, nvram.node, "", 0);
}

int domain_read(struct domain *d, struct _xmlDoc *tree, bool tidy)
{
    const xmlNode *root = xmlDocGetRootElement(tree), *cpu;
    struct reader r = {d, tidy, false};

    *d = (struct domain){.tree = tree, .texts = xmlDictCreate(), .tidy = tidy};
    if (d->texts == NULL) {
        return RC_NO_MEMORY;
    }
    d->root = (const char *)root->name;
    d->type = read_attribute(&r, root, "type");
    d->name = read_content(&r, find_child(&r, root, "name"));
    d->uuid_text = read_text_element(&r, root, "uuid");
    (void)domain_uuid(d->uuid_text.text, d->uuid);
    /* <memory> is the maximum; <currentMemory> is the balloon's size. */
    d->memory = read_text_element(&r, root, find_child(&r, root, "memory") ? "memory" : "currentMemory");
    d->memory_unit = read_attribute(&r, d->memory.node, "unit");
    d->vcpu = read_text_element(&r, root, "vcpu");
    cpu = find_child(&r, root, "cpu");
    d->cpu = read_content(&r, find_child(&r, cpu, "model"));
    d->cpu_xml = serialize_element(&r, cpu);
    d->unlocked = qemu_args_might_disable_image_locks(&r, root);
    read_os(&r, find_child(&r, root, "os"));
    read_devices(&r, find_child(&r, root, "devices"));
    return r.failed ? RC_NO_MEMORY : RC_OK;
}

int domain_renew(struct domain *d)
{
    xmlDoc *tree = d->tree;
    xmlChar *mem = NULL;
    bool tidy = d->tidy;
    int size, rc;

    d->tree = NULL;
    domain_fini(d);
    rc = domain_read(d, tree, tidy);
    xmlDocDumpMemoryEnc(tree, &mem, &size, "UTF-8");
    d->xml = mem ? strdup((const char *)mem) : NULL;
    xmlFree(mem);
    return d->xml ? rc : RC_NO_MEMORY;
}

void domain_fini(struct domain *d)
{
    free(d->disks);
    free(d->devices);
    free(d->xml);
    xmlDictFree(d->texts);
    xmlFreeDoc(d->tree);
    *d = (struct domain){.tree = NULL};
}

bool domain_uuid(const char *text, char out[40])
{
    size_t n = 0;

    for (; *text != '\0'; text++) {
        char c = *text;

        if (strchr("- \t\r\n", c) != NULL) {
            continue;
        }
        if (c >= 'A' && c <= 'F') {
            c = (char)(c - 'A' + 'a');
        }
        if (strchr("0123456789abcdef", c) == NULL || n >= 36) {
            break;
        }
        if (n == 8 || n == 13 || n == 18 || n == 23) {
            out[n++] = '-';
        }
        out[n++] = c;
    }
    out[*text == '\0' && n == 36 ? n : 0] = '\0';
    return out[0] != '\0';
}

const struct domain_disk *domain_disk(const struct domain *d, const char *target)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        if (d->disks[i].below == 0 && strcmp(d->disks[i].target, target) == 0) {
            return &d->disks[i];
        }
    }
    return NULL;
}

bool domain_disk_is_removable(const struct domain_disk *disk)
{
    return strcmp(disk->device, "cdrom") == 0 || strcmp(disk->device, "floppy") == 0;
}
