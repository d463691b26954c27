#include "replica/address.h"

#include <libxml/tree.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/guest_address.h"
#include "common/rc.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"
#include "base/files.h"
#include "replica/adapt.h"
#include "replica/fat.h"

#define X(text) ((const xmlChar *)(text))

/* The guest is no new one: cloud-init leaves its keys, users and name as they are. */
static const char user_data[] = "#cloud-config\n"
                                "ssh_deletekeys: false\n"
                                "ssh_genkeytypes: []\n"
                                "preserve_hostname: true\n"
                                "disable_root: false\n"
                                "users: []\n";

struct text {
    char data[2048];
    size_t len;
};

static void add(struct text *t, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
static void add(struct text *t, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    t->len += (size_t)vsnprintf(t->data + t->len, sizeof t->data - t->len, fmt, ap);
    t->len = t->len < sizeof t->data ? t->len : sizeof t->data - 1;
    va_end(ap);
}

/* All of one kind, as a list of netplan's. */
static void add_list(struct text *t, const char *address, enum guest_address_kind kind, const char *head,
                     const char *indent)
{
    struct guest_address one;
    bool any = false;

    while (guest_address_next(&address, &one)) {
        if (one.kind == kind) {
            add(t, "%s%s- '%s'\n", any ? "" : head, indent, one.text);
            any = true;
        }
    }
}

/* cloud-init's version 2, which is netplan's. */
static void network_config(struct text *t, const char *mac, const char *address)
{
    struct guest_address one;
    const char *at = address;
    bool any = false;

    add(t, "version: 2\nethernets:\n  card0:\n    match: {macaddress: '%s'}\n", mac);
    add_list(t, address, GUEST_ADDRESS, "    addresses:\n", "    ");
    while (guest_address_next(&at, &one)) {
        if (one.kind == GUEST_GATEWAY) {
            add(t, "%s    - {to: '%s', via: '%s'}\n", any ? "" : "    routes:\n",
                one.six ? "::/0" : "0.0.0.0/0", one.text);
            any = true;
        }
    }
    add_list(t, address, GUEST_DNS, "    nameservers:\n      addresses:\n", "      ");
}

static int make_disk(const char *path, const char *mac, const char *address, struct err *err)
{
    struct text network = {.len = 0}, meta = {.len = 0};
    uint8_t *image = malloc(FAT_BYTES);
    int rc;

    if (image == NULL) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    network_config(&network, mac, address);
    add(&meta, "instance-id: clusterd-%lld\n", (long long)time(NULL)); /* another one: what follows is read */
    rc = fat_make(image, "CIDATA",
                  (const struct fat_file[]){
                      {"meta-data", meta.data}, {"user-data", user_data}, {"network-config", network.data}},
                  3);
    rc = rc == 0 ? files_replace(path, image, FAT_BYTES, 0644, err) : err_set(err, RC_BAD_INPUT, "too long");
    free(image);
    return rc;
}

/* ---- the definition ---- */

static xmlNode *first(const xmlNode *devices, const char *name)
{
    xmlNode *n = devices != NULL ? devices->children : NULL;

    while (n != NULL && (n->type != XML_ELEMENT_NODE || strcmp((const char *)n->name, name) != 0)) {
        n = n->next;
    }
    return n;
}

static void attribute(const xmlNode *n, const char *name, char out[64])
{
    xmlChar *value = n != NULL ? xmlGetNoNsProp(n, X(name)) : NULL;

    (void)snprintf(out, 64, "%s", value != NULL ? (const char *)value : "");
    xmlFree(value);
}

/* On the bus of the first disk, for which the guest has a driver; behind all others. */
static void add_disk(xmlNode *devices, const char *path)
{
    xmlNode *disk = first(devices, "disk"), *n, *part;
    char bus[64];

    attribute(disk != NULL ? xml_child(disk, "target", true) : NULL, "bus", bus);
    n = xmlNewChild(devices, NULL, X("disk"), NULL);
    (void)xmlSetProp(n, X("type"), X("file"));
    (void)xmlSetProp(n, X("device"), X("disk"));
    part = xmlNewChild(n, NULL, X("driver"), NULL);
    (void)xmlSetProp(part, X("name"), X("qemu"));
    (void)xmlSetProp(part, X("type"), X("raw"));
    (void)xmlSetProp(xmlNewChild(n, NULL, X("source"), NULL), X("file"), X(path));
    part = xmlNewChild(n, NULL, X("target"), NULL);
    (void)xmlSetProp(part, X("dev"),
                     X(strcmp(bus, "virtio") == 0 ? "vdz"
                       : strcmp(bus, "ide") == 0  ? "hdd"
                                                  : "sdz"));
    if (bus[0] != '\0') {
        (void)xmlSetProp(part, X("bus"), X(bus));
    }
    (void)xmlNewChild(n, NULL, X("readonly"), NULL);
}

char *address_give(const char *xml, const char *address, const char *path, struct err *err)
{
    xmlDoc *doc = xml_read(xml, strlen(xml), "the VM's definition", err);
    xmlNode *root = doc != NULL ? xmlDocGetRootElement(doc) : NULL,
            *devices = xml_child(root, "devices", true);
    const xmlNode *card = first(devices, "interface");
    char mac[64], *out = NULL;

    attribute(card != NULL ? xml_child(card, "mac", true) : NULL, "address", mac);
    if (mac[0] == '\0' || strspn(mac, "0123456789abcdefABCDEF:") != strlen(mac)) {
        (void)err_set(err, RC_REFUSED, "the VM has no network card that could get the address %s", address);
    } else if (make_disk(path, mac, address, err) == RC_OK) {
        add_disk(devices, path);
        out = adapt_text(doc, err);
    }
    xmlFreeDoc(doc);
    return out;
}
