#include "replica/store/definition.h"

#include <libxml/tree.h>
#include <string.h>

#include "common/rc.h"
#include "domain/clone.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"
#include "replica/delta/cipher.h"
#include "replica/store/store_impl.h"

#define X(text) ((const xmlChar *)(text))

/* Replaces the interface's network or bridge with its name at this site. */
static void map_nic_network_to_local_name(xmlNode *card, struct json_object *network_name_map)
{
    static const char *const names[] = {"network", "bridge", "dev"};
    xmlNode *source = xml_child(card, "source", true);

    for (size_t i = 0; source != NULL && i < sizeof names / sizeof names[0]; i++) {
        xmlChar *old = xmlGetNoNsProp(source, X(names[i]));
        struct json_object *name = NULL;

        if (old != NULL && json_object_object_get_ex(network_name_map, (const char *)old, &name)) {
            (void)xmlSetProp(source, X(names[i]), X(json_object_get_string(name)));
        }
        xmlFree(old);
    }
}

/* Keeps a test copy's interface away from the production networks (H3). */
static void isolate_nic(xmlNode *card, const char *test_network)
{
    xmlNode *source = xml_child(card, "source", true), *link = xml_child(card, "link", true);

    if (test_network[0] == '\0') {
        link = link != NULL ? link : xmlNewChild(card, NULL, X("link"), NULL);
        (void)xmlSetProp(link, X("state"), X("down"));
        return;
    }
    if (source != NULL) {
        xml_remove_element(source);
    }
    (void)xmlSetProp(card, X("type"), X("network"));
    (void)xmlSetProp(xmlNewChild(card, NULL, X("source"), NULL), X("network"), X(test_network));
}

static void adapt_nics_to_site(xmlNode *devices, struct json_object *network_name_map, bool is_test_copy,
                               const char *test_network)
{
    for (xmlNode *n = devices != NULL ? devices->children : NULL; n != NULL; n = n->next) {
        if (n->type != XML_ELEMENT_NODE || strcmp((const char *)n->name, "interface") != 0) {
            continue;
        }
        map_nic_network_to_local_name(n, network_name_map);
        if (is_test_copy) {
            isolate_nic(n, test_network);
        }
    }
}

char *serialize_domain_xml(xmlDoc *doc, struct err *err)
{
    xmlBuffer *text = xmlBufferCreate();
    char *out = NULL;

    if (text != NULL && xmlNodeDump(text, doc, xmlDocGetRootElement(doc), 0, 0) >= 0) {
        out = strdup((const char *)xmlBufferContent(text));
    }
    if (out == NULL) {
        (void)err_set(err, RC_NO_MEMORY, "out of memory");
    }
    xmlBufferFree(text);
    return out;
}

static void give_copy_own_identity(xmlDoc *doc)
{
    char uuid[40];

    clone_generate_uuid(uuid);
    clone_detach_from_original(doc, uuid);
}

static bool is_element_named(const xmlNode *n, const char *name)
{
    return n->type == XML_ELEMENT_NODE && strcmp((const char *)n->name, name) == 0;
}

char *adapt_definition_to_site(const char *xml, struct json_object *network_name_map, bool is_test_copy,
                               const char *test_network, struct err *err)
{
    xmlDoc *doc = xml_read(xml, strlen(xml), "the VM's definition", err);
    xmlNode *root = doc != NULL ? xmlDocGetRootElement(doc) : NULL;
    char *out;

    if (root == NULL) {
        xmlFreeDoc(doc);
        return NULL;
    }
    adapt_nics_to_site(xml_child(root, "devices", true), network_name_map, is_test_copy, test_network);
    if (is_test_copy) {
        give_copy_own_identity(doc);
    }
    out = serialize_domain_xml(doc, err);
    xmlFreeDoc(doc);
    return out;
}

/* ---- a copy for a boot test ---- */

/* Turns the interface into a disconnected one that needs no host network. */
static void disconnect_nic(xmlNode *card)
{
    static const char *const gone[] = {"source", "link", "vlan", "mtu"};

    for (size_t i = 0; i < sizeof gone / sizeof gone[0]; i++) {
        xmlNode *child = xml_child(card, gone[i], true);

        if (child != NULL) {
            xml_remove_element(child);
        }
    }
    (void)xmlSetProp(card, X("type"), X("user"));
    (void)xmlSetProp(xmlNewChild(card, NULL, X("link"), NULL), X("state"), X("down"));
}

char *adapt_definition_for_boot_test(const char *xml, const char *console_log_path, struct err *err)
{
    xmlDoc *doc = xml_read(xml, strlen(xml), "the VM's definition", err);
    xmlNode *root = doc != NULL ? xmlDocGetRootElement(doc) : NULL,
            *devices = xml_child(root, "devices", true);
    xmlNode *serial;
    char *out;

    if (devices == NULL) {
        xmlFreeDoc(doc);
        (void)err_set(err, RC_BAD_INPUT, "the VM's definition has no devices");
        return NULL;
    }
    for (xmlNode *n = devices->children, *next; n != NULL; n = next) {
        next = n->next;
        if (is_element_named(n, "serial") || is_element_named(n, "console")) {
            xml_remove_element(n);
        } else if (is_element_named(n, "interface")) {
            disconnect_nic(n);
        }
    }
    give_copy_own_identity(doc);
    serial = xmlNewChild(devices, NULL, X("serial"), NULL);
    (void)xmlSetProp(serial, X("type"), X("file"));
    (void)xmlSetProp(xmlNewChild(serial, NULL, X("source"), NULL), X("path"), X(console_log_path));
    out = serialize_domain_xml(doc, err);
    xmlFreeDoc(doc);
    return out;
}

/* ---- sanitizing ---- */

/*
 * Sanitizes the definition of a VM from another site (H3).
 *
 * Only allow-listed elements that refer to nothing on the host are kept. A site that is allowed to send
 * replicas must not be able to name a file, device or program on this host. Networks are mapped later,
 * when the VM is added.
 */

typedef const char *const word_list;

static word_list of_domain[] = {
    "name",        "uuid",      "genid",     "title",   "description", "metadata", "memory", "currentMemory",
    "maxMemory",   "vcpu",      "iothreads", "sysinfo", "os",          "features", "cpu",    "clock",
    "on_poweroff", "on_reboot", "on_crash",  "pm",      "devices",     NULL};
static word_list of_os[] = {"type",  "boot",   "bootmenu", "bios",    "smbios", "firmware", "loader",
                            "nvram", "kernel", "initrd",   "cmdline", "dtb",    NULL};
static word_list of_disk[] = {"driver", "target",  "boot",    "serial",   "wwn",      "vendor", "product",
                              "alias",  "address", "blockio", "geometry", "readonly", NULL};
static word_list of_card[] = {"mac", "source", "model",  "link",  "boot", "address",
                              "mtu", "vlan",   "driver", "alias", NULL};
static word_list of_port[] = {"target", "address", "alias", NULL};
static word_list of_screen[] = {NULL};
static word_list of_tpm[] = {"backend", "address", "alias", NULL};
static word_list of_plain[] = {"model",   "driver", "target", "address", "alias",        "master",
                               "backend", "rate",   "cid",    "stats",   "acceleration", NULL};

static bool is_one_of(const char *word, word_list *list)
{
    while (*list != NULL && strcmp(word, *list) != 0) {
        list++;
    }
    return *list != NULL;
}

/* Removes all children that are not in `allowed_names`. Also removes namespaced extensions, such as QEMU
 * arguments. */
static void keep_allowed_children(xmlNode *parent, word_list *allowed_names)
{
    for (xmlNode *n = parent->children, *next; n != NULL; n = next) {
        next = n->next;
        if (n->type != XML_TEXT_NODE && (n->type != XML_ELEMENT_NODE || n->ns != NULL ||
                                         !is_one_of((const char *)n->name, allowed_names))) {
            xml_remove_element(n);
        }
    }
}

/* Keeps only the first child of each of these names, because only that one is checked. libvirt would merge
 * the others. */
static void remove_repeated_children(xmlNode *parent, word_list *names)
{
    for (xmlNode *n = parent->children, *next; n != NULL; n = next) {
        const char *name = (const char *)n->name;

        next = n->next;
        if (n->type == XML_ELEMENT_NODE && is_one_of(name, names) && xml_child(parent, name, true) != n) {
            xml_remove_element(n);
        }
    }
}

static void get_attribute(const xmlNode *n, const char *name, char out[128])
{
    xmlChar *value = n != NULL ? xmlGetNoNsProp(n, X(name)) : NULL;
    size_t len = value != NULL ? strlen((const char *)value) : 0;

    memcpy(out, value != NULL && len < 128 ? (const char *)value : "",
           value != NULL && len < 128 ? len + 1 : 1);
    xmlFree(value);
}

static bool attribute_is_one_of(const xmlNode *n, const char *name, word_list *list)
{
    char value[128];

    get_attribute(n, name, value);
    return is_one_of(value, list);
}

/* ---- firmware ---- */

/* A definition from another site is allowed to name files under /usr/share: they come from packages, so
 * they are the same at each site and are not secret. */
static bool is_under_usr_share(const char *path)
{
    return strncmp(path, "/usr/share/", strlen("/usr/share/")) == 0 && strstr(path, "..") == NULL;
}

static void sanitize_os(xmlNode *os)
{
    static word_list files[] = {"loader", "kernel", "initrd", "dtb", NULL};
    xmlNode *nvram = xml_child(os, "nvram", true);
    char template[128];

    keep_allowed_children(os, of_os);
    remove_repeated_children(os, files);
    remove_repeated_children(os, (word_list[]){"nvram", NULL});
    for (word_list *f = files; *f != NULL; f++) {
        xmlNode *n = xml_child(os, *f, true);
        xmlChar *path = n != NULL ? xmlNodeGetContent(n) : NULL;

        if (path != NULL && path[0] != '\0' && !is_under_usr_share((const char *)path)) {
            xml_remove_element(n);
        }
        xmlFree(path);
    }
    get_attribute(nvram, "template", template);
    if (nvram != NULL) { /* the path refers to a file at the source site */
        xml_remove_element(nvram);
    }
    if (is_under_usr_share(template)) {
        (void)xmlSetProp(xmlNewChild(os, NULL, X("nvram"), NULL), X("template"), X(template));
    }
}

/* ---- devices; each function returns false if the device must be removed ---- */

static bool sanitize_disk(xmlNode *n, const struct placed_disk *disk, unsigned disk_count)
{
    xmlNode *driver, *source;
    char target[128];

    get_attribute(xml_child(n, "target", true), "dev", target);
    if (attribute_is_one_of(n, "device", (word_list[]){"cdrom", "floppy", NULL})) {
        keep_allowed_children(n, of_disk); /* drops <source>, which leaves the drive empty */
        xml_remove_first_child_named(n, "driver");
        (void)xmlSetProp(n, X("type"), X("file"));
        return true;
    }
    for (unsigned i = 0; i < disk_count; i++) {
        if (strcmp(disk[i].name, target) != 0) {
            continue;
        }
        keep_allowed_children(n, of_disk);
        (void)xmlSetProp(n, X("type"), X("file"));
        (void)xmlSetProp(n, X("device"), X("disk"));
        driver = xml_child(n, "driver", true);
        driver = driver != NULL ? driver : xmlNewChild(n, NULL, X("driver"), NULL);
        (void)xmlSetProp(driver, X("name"), X("qemu"));
        (void)xmlSetProp(driver, X("type"), X("qcow2"));
        source = xmlNewChild(n, NULL, X("source"), NULL);
        (void)xmlSetProp(source, X("file"), X(disk[i].path));
        return true;
    }
    return false;
}

static bool sanitize_nic(xmlNode *n)
{
    keep_allowed_children(n, of_card);
    return attribute_is_one_of(n, "type", (word_list[]){"network", "bridge", "direct", "user", NULL});
}

static bool sanitize_char_device(xmlNode *n)
{
    bool channel = strcmp((const char *)n->name, "channel") == 0;

    keep_allowed_children(n, of_port);
    if (channel) { /* libvirt chooses the socket's path */
        return attribute_is_one_of(n, "type", (word_list[]){"unix", "spicevmc", NULL});
    }
    (void)xmlSetProp(n, X("type"), X("pty"));
    (void)xmlUnsetProp(n, X("tty"));
    return true;
}

static bool sanitize_graphics(xmlNode *n)
{
    static word_list gone[] = {"listen", "port", "tlsPort", "websocket", "socket", "display", "xauth", NULL};

    keep_allowed_children(n, of_screen);
    for (word_list *a = gone; *a != NULL; a++) {
        (void)xmlUnsetProp(n, X(*a));
    }
    (void)xmlSetProp(n, X("autoport"), X("yes"));
    return attribute_is_one_of(n, "type", (word_list[]){"vnc", "spice", NULL});
}

static bool sanitize_tpm(xmlNode *n)
{
    xmlNode *backend = xml_child(n, "backend", true);

    keep_allowed_children(n, of_tpm);
    remove_repeated_children(n, of_tpm);
    if (backend != NULL) {
        keep_allowed_children(backend, (word_list[]){NULL});
    }
    return attribute_is_one_of(backend, "type", (word_list[]){"emulator", NULL});
}

static bool sanitize_rng(xmlNode *n)
{
    xmlNode *backend = xml_child(n, "backend", true);
    xmlChar *from = backend != NULL ? xmlNodeGetContent(backend) : NULL;
    bool fine = from != NULL &&
                is_one_of((const char *)from, (word_list[]){"", "/dev/urandom", "/dev/random", NULL}) &&
                attribute_is_one_of(backend, "model", (word_list[]){"random", "builtin", NULL});

    keep_allowed_children(n, of_plain);
    remove_repeated_children(n, of_plain);
    xmlFree(from);
    return fine;
}

static bool sanitize_other_device(xmlNode *n)
{
    static word_list known[] = {"controller", "video", "sound", "memballoon", "watchdog",
                                "panic",      "iommu", "hub",   "vsock",      NULL};

    if (strcmp((const char *)n->name, "input") == 0 &&
        !attribute_is_one_of(n, "type", (word_list[]){"tablet", "mouse", "keyboard", NULL})) {
        return false;
    }
    keep_allowed_children(n, of_plain);
    return is_one_of((const char *)n->name, known) || strcmp((const char *)n->name, "input") == 0;
}

static bool sanitize_device(xmlNode *n, const struct placed_disk *disk, unsigned disk_count)
{
    const char *kind = (const char *)n->name;

    return strcmp(kind, "disk") == 0        ? sanitize_disk(n, disk, disk_count)
           : strcmp(kind, "interface") == 0 ? sanitize_nic(n)
           : strcmp(kind, "graphics") == 0  ? sanitize_graphics(n)
           : strcmp(kind, "tpm") == 0       ? sanitize_tpm(n)
           : strcmp(kind, "rng") == 0       ? sanitize_rng(n)
           : is_one_of(kind, (word_list[]){"serial", "console", "channel", NULL}) ? sanitize_char_device(n)
                                                                                  : sanitize_other_device(n);
}

/* ---- the whole domain ---- */

static void sanitize_domain(xmlNode *domain, const struct placed_disk *disk, unsigned disk_count)
{
    xmlNode *os, *devices, *sysinfo;

    keep_allowed_children(domain, of_domain);
    remove_repeated_children(domain, of_domain);
    (void)xmlUnsetProp(domain, X("id")); /* the runtime ID from the other site */
    os = xml_child(domain, "os", true);
    devices = xml_child(domain, "devices", true);
    sysinfo = xml_child(domain, "sysinfo", true);
    if (os != NULL) {
        sanitize_os(os);
    }
    if (sysinfo != NULL && !attribute_is_one_of(sysinfo, "type", (word_list[]){"smbios", NULL})) {
        xml_remove_element(sysinfo); /* types other than smbios can name host files */
    }
    for (xmlNode *n = devices != NULL ? devices->children : NULL, *next; n != NULL; n = next) {
        next = n->next;
        if (n->type != XML_TEXT_NODE &&
            (n->type != XML_ELEMENT_NODE || n->ns != NULL || !sanitize_device(n, disk, disk_count))) {
            xml_remove_element(n);
        }
    }
}

/* The secret is one that this site has used to create the image (store_cipher.c). */
static void declare_luks_copies(xmlDoc *doc, const char *received_xml)
{
    xmlNode *devices = xml_child(xmlDocGetRootElement(doc), "devices", true);
    struct cipher_label label;

    for (xmlNode *n = xmlFirstElementChild(devices); n != NULL; n = xmlNextElementSibling(n)) {
        char target[128];

        get_attribute(xml_child(n, "target", true), "dev", target);
        if (is_element_named(n, "disk") && cipher_find_label(received_xml, target, &label)) {
            encryption_set_secret(n, label.secret.uuid);
        }
    }
    cipher_remove_labels(doc);
}

int store_sanitize_definition(const char *xml, const struct placed_disk *disk, unsigned disk_count,
                              char **out, struct err *e)
{
    xmlDoc *doc = xml != NULL ? xml_read(xml, strlen(xml), "the definition from the other site", e) : NULL;
    xmlNode *root = doc != NULL ? xmlDocGetRootElement(doc) : NULL;
    xmlBuffer *text = xmlBufferCreate();
    int rc = RC_OK;

    *out = NULL;
    if (xml == NULL) {
        rc = err_set(e, RC_NOT_FOUND, "the other site has not sent the VM's definition");
    } else if (doc == NULL) {
        rc = RC_BAD_INPUT;
    } else if (root == NULL || strcmp((const char *)root->name, "domain") != 0) {
        rc = err_set(e, RC_BAD_INPUT, "the other site sent something that is not a domain XML");
    } else {
        sanitize_domain(root, disk, disk_count);
        declare_luks_copies(doc, xml);
        if (text != NULL && xmlNodeDump(text, doc, root, 0, 0) >= 0) {
            *out = strdup((const char *)xmlBufferContent(text));
        }
        rc = *out != NULL ? RC_OK : err_set(e, RC_NO_MEMORY, "out of memory");
    }
    xmlBufferFree(text);
    xmlFreeDoc(doc);
    return rc;
}
