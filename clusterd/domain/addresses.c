#include "domain/addresses.h"

#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "domain/follow_impl.h"
#include "domain/machine.h"
#include "domain/xml_read.h"

#define X(text) ((const xmlChar *)(text))

/* A device of the source, which is the XML that provides the addresses. */
struct source_device {
    const xmlNode *node;
    const xmlNode *match[2]; /* the same device in each `enum side`, or NULL */
};

enum side { TARGET, CURRENT };

struct address_copy {
    xmlNode *devices; /* the target's <devices> */
    struct source_device *source;
    size_t count;
    struct xml_edit edit;
};

static xmlNode *devices_of(const struct domain *d)
{
    return xml_child(xmlDocGetRootElement(d->tree), "devices", true);
}

/* ---- comparing ---- */

static bool has_value(const xmlNode *n, const char *path)
{
    AUTO_XML_TEXT xmlChar *value = xml_value_at_path(n, path);

    return value != NULL;
}

/* Numbers are equal in any notation, and a missing value counts as 0. */
static bool values_are_equal(const xmlNode *a, const xmlNode *b, const char *path)
{
    AUTO_XML_TEXT xmlChar *x = xml_value_at_path(a, path);
    AUTO_XML_TEXT xmlChar *y = xml_value_at_path(b, path);
    char *x_end, *y_end;
    unsigned long x_number = strtoul(x != NULL ? (const char *)x : "0", &x_end, 0);
    unsigned long y_number = strtoul(y != NULL ? (const char *)y : "0", &y_end, 0);

    return *x_end == '\0' && *y_end == '\0' ? x_number == y_number : xmlStrcasecmp(x, y) == 0;
}

/* Whether the device has a complete PCI, USB, virtio-serial or CCW address. */
static bool has_address(const xmlNode *device)
{
    /* A <console> repeats the first <serial>, and the slot of a memory module is not on a bus. */
    if (device == NULL || xml_is_named(device, "console") || xml_value_is(device, "address@type", "dimm")) {
        return false;
    }
    return has_value(device, "address@slot") || has_value(device, "address@port") ||
           has_value(device, "address@devno");
}

static bool have_same_address(const xmlNode *a, const xmlNode *b)
{
    static const char *const parts[] = {"address@bus",        "address@slot", "address@function",
                                        "address@port",       "address@type", "address@domain",
                                        "address@controller", "address@devno"};

    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        if (!values_are_equal(a, b, parts[i])) {
            return false;
        }
    }
    return has_address(a) && has_address(b);
}

/* Whether `source` has all the identifying values that `device` specifies. libvirt fills in the others. */
static bool could_be_same_device(const xmlNode *device, const xmlNode *source)
{
    static const char *const of_disk[] = {"target@dev", "target@bus", "@model", NULL};
    static const char *const of_interface[] = {"mac@address", "model@type", NULL};
    static const char *const of_others[] = {"@index",
                                            "@type",
                                            "@model",
                                            "@bus",
                                            "@name",
                                            "model@type",
                                            "model@primary",
                                            "target@type",
                                            "target@name",
                                            "target@dir",
                                            "source/vendor@id",
                                            "source/product@id",
                                            "source/address@bus",
                                            "source/address@slot",
                                            "source/address@function",
                                            "source/address@uuid",
                                            NULL};
    const char *const *path = of_others;

    if (!xmlStrEqual(device->name, source->name)) {
        return false;
    }
    if (xml_is_named(device, "disk")) {
        path = of_disk;
    } else if (xml_is_named(device, "interface")) {
        path = of_interface;
    }
    for (; *path != NULL; path++) {
        if (has_value(device, *path) && !values_are_equal(device, source, *path)) {
            return false;
        }
    }
    return true;
}

/* ---- matching the devices of two documents ---- */

enum match_by { BY_IDENTITY, BY_ADDRESS, BY_ORDER, MATCH_PASSES };

static const struct source_device *find_source_of(const struct address_copy *c, enum side side,
                                                  const xmlNode *device)
{
    for (size_t i = 0; i < c->count; i++) {
        if (c->source[i].match[side] == device) {
            return &c->source[i];
        }
    }
    return NULL;
}

static bool has_identity(const xmlNode *device)
{
    return xml_is_named(device, "disk") || has_value(device, "mac@address") || has_value(device, "@index") ||
           has_value(device, "model@primary");
}

static void match_device(struct address_copy *c, enum side side, const xmlNode *device, enum match_by by)
{
    if (find_source_of(c, side, device) != NULL || (by == BY_IDENTITY) != has_identity(device)) {
        return;
    }
    for (struct source_device *s = c->source; s < c->source + c->count; s++) {
        if (s->match[side] == NULL && could_be_same_device(device, s->node) &&
            (by != BY_ADDRESS || have_same_address(device, s->node))) {
            s->match[side] = device;
            return;
        }
    }
}

static void match_devices(struct address_copy *c, enum side side, xmlNode *devices)
{
    for (enum match_by by = BY_IDENTITY; by < MATCH_PASSES; by++) {
        for (xmlNode *n = xmlFirstElementChild(devices); n != NULL; n = xmlNextElementSibling(n)) {
            match_device(c, side, n, by);
        }
    }
}

/* ---- copying addresses ---- */

/* Whether the target's device has no address, or an outdated one that no edit has chosen. */
static bool needs_address(const struct source_device *s)
{
    const xmlNode *device = s->match[TARGET];

    if (device == NULL || !has_address(s->node) || have_same_address(device, s->node)) {
        return false;
    }
    if (has_address(device)) {
        return have_same_address(device, s->match[CURRENT]);
    }
    return !has_value(device, "address@type") || values_are_equal(device, s->node, "address@type");
}

static bool address_is_free(const struct address_copy *c, const xmlNode *source)
{
    for (xmlNode *n = xmlFirstElementChild(c->devices); n != NULL; n = xmlNextElementSibling(n)) {
        if (have_same_address(n, source)) {
            const struct source_device *holder = find_source_of(c, TARGET, n);

            return holder != NULL && needs_address(holder);
        }
    }
    return true;
}

/* Other devices' addresses refer to a controller by its index. */
static void copy_controller_index(struct address_copy *c, const struct source_device *s)
{
    AUTO_XML_TEXT xmlChar *index = xml_value_at_path(s->node, "@index");

    if (index != NULL && s->match[TARGET] != NULL && !has_value(s->match[TARGET], "@index")) {
        xml_edit_set_attribute(&c->edit, s->match[TARGET], "index", (const char *)index);
    }
}

static void copy_address(struct address_copy *c, const struct source_device *s)
{
    const xmlNode *old = xml_child(s->match[TARGET], "address", true);
    const xmlNode *address = xml_child(s->node, "address", false);

    if (old != NULL) {
        xml_edit_replace(&c->edit, old, address);
    } else {
        xml_edit_append(&c->edit, s->match[TARGET], address);
    }
}

/* ---- devices that libvirt adds ---- */

static bool is_pci_controller(const xmlNode *n)
{
    return xml_is_named(n, "controller") && xml_value_is(n, "@type", "pci");
}

/* Whether the target has another model in the place of the source's controller. */
static bool controller_is_replaced(const struct address_copy *c, const xmlNode *source)
{
    for (xmlNode *n = xmlFirstElementChild(c->devices); n != NULL; n = xmlNextElementSibling(n)) {
        if (!xml_is_named(n, "controller") || find_source_of(c, TARGET, n) != NULL ||
            !values_are_equal(n, source, "@type")) {
            continue;
        }
        if (has_value(n, "@index") ? values_are_equal(n, source, "@index") : !is_pci_controller(n)) {
            return true;
        }
    }
    return false;
}

/* Whether the target omits the device only because libvirt adds it anyway. */
static bool is_implicit_device(const struct address_copy *c, const struct source_device *s)
{
    if (s->match[TARGET] != NULL || s->match[CURRENT] != NULL ||
        !(has_address(s->node) || is_pci_controller(s->node))) {
        return false;
    }
    if (xml_is_named(s->node, "controller")) {
        return !controller_is_replaced(c, s->node);
    }
    if (xml_is_named(s->node, "video")) {
        return xml_child(c->devices, "video", true) == NULL &&
               xml_child(c->devices, "graphics", true) != NULL;
    }
    return xml_is_named(s->node, "hub") ||
           (xml_is_named(s->node, "memballoon") && xml_child(c->devices, "memballoon", true) == NULL);
}

static void add_implicit_device(struct address_copy *c, const xmlNode *source)
{
    xmlNode *copy = follow_copy_without_runtime_data(source);

    if (copy == NULL) {
        c->edit.failed = true;
        return;
    }
    xml_edit_append(&c->edit, c->devices, copy);
    xmlFreeNode(copy);
}

/* An operator who edits the stored text keeps its addresses and PCI root, and omits a device on purpose. */
static bool is_edit_of_stored_text(const struct address_copy *c)
{
    bool has_pci_root = false;

    for (const struct source_device *s = c->source; s < c->source + c->count; s++) {
        if (needs_address(s)) {
            return false;
        }
        has_pci_root = has_pci_root || (is_pci_controller(s->node) && s->match[TARGET] != NULL);
    }
    return has_pci_root;
}

/* ---- the whole definition ---- */

static bool have_same_chipset(const struct domain *a, const struct domain *b)
{
    char type_a[OFFER_SIZE], type_b[OFFER_SIZE];

    machine_get_type_from_xml(a->tree, type_a);
    machine_get_type_from_xml(b->tree, type_b);
    return type_a[0] == '\0' ||
           xmlStrEqual(X(machine_get_family_alias(type_a)), X(machine_get_family_alias(type_b)));
}

static bool has_other_pci_buses(const struct address_copy *c)
{
    for (const struct source_device *s = c->source; s < c->source + c->count; s++) {
        if (is_pci_controller(s->node) && controller_is_replaced(c, s->node)) {
            return true;
        }
    }
    return false;
}

static void queue_edits(struct address_copy *c, bool adds_implicit_devices)
{
    for (const struct source_device *s = c->source; s < c->source + c->count; s++) {
        copy_controller_index(c, s);
        if (needs_address(s) && address_is_free(c, s->node)) {
            copy_address(c, s);
        } else if (adds_implicit_devices && is_implicit_device(c, s) && address_is_free(c, s->node)) {
            add_implicit_device(c, s->node);
        }
    }
}

/* `current` is NULL unless the source is the running VM. */
static int copy_addresses(const struct domain *target, const struct domain *current,
                          const struct domain *source, char **result)
{
    struct source_device *all = calloc(xmlChildElementCount(devices_of(source)) + 1, sizeof *all);
    struct address_copy c = {.devices = devices_of(target), .source = all};
    int rc = RC_OK;

    *result = NULL;
    if (all == NULL) {
        return RC_NO_MEMORY;
    }
    for (xmlNode *n = xmlFirstElementChild(devices_of(source)); n != NULL; n = xmlNextElementSibling(n)) {
        all[c.count++].node = n;
    }
    match_devices(&c, TARGET, c.devices);
    if (current != NULL) {
        match_devices(&c, CURRENT, devices_of(current));
    }
    xml_edit_init(&c.edit, target->xml, strlen(target->xml));
    if (xmlFirstElementChild(c.devices) != NULL && have_same_chipset(target, source) &&
        !has_other_pci_buses(&c)) {
        queue_edits(&c, current != NULL || !is_edit_of_stored_text(&c));
    }
    if (c.edit.changes > 0 || c.edit.failed) {
        *result = xml_edit_apply(&c.edit);
        rc = *result != NULL ? RC_OK : RC_NO_MEMORY;
    }
    xml_edit_fini(&c.edit);
    free(all);
    return rc;
}

int addresses_copy_from_live(const struct domain *d, const struct domain *current, const struct domain *live,
                             char **result)
{
    return copy_addresses(d, current, live, result);
}

int addresses_inherit(const char *xml, const char *stored_xml, char **result)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    CLEANUP(domain_fini) struct domain stored = {.tree = NULL};

    *result = NULL;
    if (domain_load(xml, strlen(xml), "the new definition", &d, NULL) != RC_OK ||
        domain_load(stored_xml, strlen(stored_xml), "the stored definition", &stored, NULL) != RC_OK) {
        return RC_OK;
    }
    return copy_addresses(&d, NULL, &stored, result);
}
