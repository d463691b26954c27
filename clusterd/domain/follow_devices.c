/*
 * follow_devices.c - updates a definition for attached or detached devices other than disks and network
 * interfaces.
 *
 * Few of these devices have a stable name, so they are counted first. If the running VM and the definition
 * have the same number of devices of a kind, those are assumed to be the same devices.
 */
#include "domain/follow_impl.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "domain/xml_read.h"

#define X(text)  ((const xmlChar *)(text))
#define KEY_SIZE 256

/* The hot-pluggable devices other than disks and interfaces, with the values that identify a device of
 * each kind. */
static const struct kind {
    const char *element, *for_people;
    const char *key[6]; /* paths of the identifying values: "child@attribute", "@attribute" or "child" */
} kinds[] = {
    {"memory", "memory module", {"@model", "target/size", "target/node"}},
    {"redirdev", "redirected USB device", {"@bus", "@type"}},
    {"rng", "random number generator", {"@model", "backend"}},
    {"watchdog", "watchdog", {"@model"}},
    {"input", "input device", {"@type", "@bus"}},
    {"channel", "channel", {"target@name", "@type"}},
    {"filesystem", "shared directory", {"target@dir"}},
    {"shmem", "shared memory", {"@name"}},
    {"vsock", "vsock", {NULL}},
    {"lease", "lease", {"lockspace", "key"}},
    {"hostdev",
     "host device",
     {"@type", "source/vendor@id", "source/product@id", "source/address@bus", "source/address@slot",
      "source/address@device"}},
};

static bool element_is_device_of_kind(const xmlNode *n, const struct kind *kind)
{
    xmlChar *which;
    bool is;

    if (n->type != XML_ELEMENT_NODE || !xmlStrEqual(n->name, X(kind->element))) {
        return false;
    }
    /* Ignore PS/2 inputs and the iTCO watchdog, which libvirt adds to every PC. */
    which = follow_get_attribute(n, strcmp(kind->element, "input") == 0 ? "bus" : "model");
    is = which == NULL || (!xmlStrEqual(which, X("ps2")) && !xmlStrEqual(which, X("itco")));
    xmlFree(which);
    return is;
}

static const xmlNode *first_device_node(const struct domain *d)
{
    const xmlNode *devices = xml_child(xmlDocGetRootElement(d->tree), "devices", false);

    return devices ? devices->children : NULL;
}

static unsigned count_devices(const struct domain *d, const struct kind *kind)
{
    unsigned count = 0;

    for (const xmlNode *n = first_device_node(d); n != NULL; n = n->next) {
        count += element_is_device_of_kind(n, kind);
    }
    return count;
}

static void build_device_identity_key(const xmlNode *n, const struct kind *kind, char key[KEY_SIZE])
{
    size_t len = 0;

    key[0] = '\0';
    for (size_t i = 0; i < sizeof kind->key / sizeof *kind->key && kind->key[i] != NULL; i++) {
        bool size = strcmp(kind->key[i], "target/size") == 0;
        xmlChar *value = size ? NULL : xml_value_at_path(n, kind->key[i]);
        char text[80];

        (void)snprintf(text, sizeof text, "%s", value ? (const char *)value : "");
        if (size) {
            (void)snprintf(text, sizeof text, "%" PRIu64 " MiB", follow_memory_module_size_mib(n));
        }
        len += (size_t)snprintf(key + len, KEY_SIZE - len, "%s%s", len > 0 && *text ? " " : "", text);
        xmlFree(value);
    }
    xml_printable(key);
}

/* Returns the nth device (from 0) of this kind with this key, or NULL. */
static const xmlNode *find_nth_device(const struct domain *d, const struct kind *kind, const char *key,
                                      unsigned nth)
{
    char other[KEY_SIZE];

    for (const xmlNode *n = first_device_node(d); n != NULL; n = n->next) {
        if (element_is_device_of_kind(n, kind)) {
            build_device_identity_key(n, kind, other);
            if (strcmp(key, other) == 0 && nth-- == 0) {
                return n;
            }
        }
    }
    return NULL;
}

/* Returns the device of d that corresponds to n, a device of another domain XML, or NULL. Stores the text
 * that identifies n, made of the values in kind->key, in `key`. */
static const xmlNode *find_matching_device(const struct domain *d, const xmlNode *n, const struct kind *kind,
                                           char key[KEY_SIZE])
{
    char other[KEY_SIZE];
    unsigned before = 0;

    build_device_identity_key(n, kind, key);
    for (const xmlNode *p = n->prev; p != NULL; p = p->prev) {
        if (element_is_device_of_kind(p, kind)) {
            build_device_identity_key(p, kind, other);
            before += strcmp(key, other) == 0;
        }
    }
    return find_nth_device(d, kind, key, before);
}

/* ---- attaching and detaching ---- */

/* Adds a device to the definition. A memory module's address is dropped, because libvirt assigns it at
 * each start. */
static void add_device_to_definition(struct follow_context *c, const xmlNode *live_device,
                                     const struct kind *kind, const char *identity_key)
{
    xmlNode *copy = follow_copy_without_runtime_data(live_device),
            *address = copy ? xml_child(copy, "address", false) : NULL;

    if (address != NULL && strcmp(kind->element, "memory") == 0) {
        xml_remove_element(address);
    }
    follow_report_change(c, "%s attached: %s", kind->for_people, identity_key);
    follow_append_device(c, copy);
    xmlFreeNode(copy);
}

/* Adds to the definition up to `max_to_add` devices of this kind that only the running VM has, taking the
 * last in its XML first. */
static void add_new_devices_to_definition(struct follow_context *c, const struct kind *kind,
                                          unsigned max_to_add)
{
    const xmlNode *n = first_device_node(c->now);
    char key[KEY_SIZE];

    while (n != NULL && n->next != NULL) {
        n = n->next;
    }
    for (; n != NULL && max_to_add > 0; n = n->prev) {
        if (!element_is_device_of_kind(n, kind) || find_matching_device(c->was, n, kind, key) != NULL) {
            continue;
        }
        max_to_add--;
        if (strcmp(kind->element, "hostdev") == 0) {
            follow_report_host_local_device(c, kind->for_people, key);
        } else if (find_matching_device(c->into, n, kind, key) == NULL) {
            add_device_to_definition(c, n, kind, key);
        }
    }
}

static void remove_detached_devices(struct follow_context *c, const struct kind *kind, unsigned max_to_remove)
{
    char key[KEY_SIZE];

    for (const xmlNode *n = first_device_node(c->was); n != NULL && max_to_remove > 0; n = n->next) {
        const xmlNode *into;

        /* Skip devices with a startupPolicy: libvirt omits them at the start if this host lacks them. */
        if (!element_is_device_of_kind(n, kind) || find_matching_device(c->now, n, kind, key) != NULL ||
            xmlHasProp(xml_child(n, "source", false), X("startupPolicy")) != NULL) {
            continue;
        }
        max_to_remove--;
        into = find_matching_device(c->into, n, kind, key);
        if (into != NULL) {
            follow_report_change(c, "%s detached: %s", kind->for_people, key);
            xml_edit_remove(&c->edit, into);
        }
    }
}

void follow_live_other_device_changes(struct follow_context *c)
{
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        unsigned was = count_devices(c->was, &kinds[i]), now = count_devices(c->now, &kinds[i]);

        if (now > was) {
            add_new_devices_to_definition(c, &kinds[i], now - was);
        } else if (was > now) {
            remove_detached_devices(c, &kinds[i], was - now);
        }
    }
}
