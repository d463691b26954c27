#include "domain/clone.h"

#include <libxml/tree.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "common/rc.h"
#include "domain/firmware.h"
#include "domain/restore.h"
#include "domain/spec.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"

#define X(text) ((const xmlChar *)(text))

static bool has_attribute(const xmlNode *n, const char *name, const char *value)
{
    AUTO_XML_TEXT xmlChar *text = n != NULL ? xmlGetNoNsProp(n, X(name)) : NULL;

    return xmlStrEqual(text, X(value));
}

static void set_text(xmlNode *n, const char *text)
{
    xmlNodeSetContent(n, NULL);
    xmlNodeAddContent(n, X(text));
}

/* ---- devices ---- */

/* A serial port, console or channel must not use the original's file, socket or port. */
static void detach_character_device(xmlNode *n)
{
    bool listens = !has_attribute(xml_child(n, "source", true), "mode", "connect");
    bool is_virtio_channel =
        xml_is_named(n, "channel") && has_attribute(xml_child(n, "target", true), "type", "virtio");

    xml_remove_first_child_named(n, "log");
    if (has_attribute(n, "type", "unix") && listens && is_virtio_channel) {
        xml_remove_first_child_named(n, "source"); /* libvirt chooses a path */
    } else if (has_attribute(n, "type", "file") || has_attribute(n, "type", "pipe") ||
               (listens && (has_attribute(n, "type", "unix") || has_attribute(n, "type", "tcp")))) {
        (void)xmlSetProp(n, X("type"), X("pty"));
        xml_remove_first_child_named(n, "source");
        xml_remove_first_child_named(n, "protocol");
    }
}

static void detach_display(xmlNode *n)
{
    if (xmlHasProp(n, X("port")) != NULL || xmlHasProp(n, X("tlsPort")) != NULL) {
        (void)xmlUnsetProp(n, X("port"));
        (void)xmlUnsetProp(n, X("tlsPort"));
        (void)xmlSetProp(n, X("autoport"), X("yes"));
    }
    if (xmlHasProp(n, X("websocket")) != NULL) {
        (void)xmlSetProp(n, X("websocket"), X("-1"));
    }
    if (xmlUnsetProp(n, X("socket")) == 0 && xml_child(n, "listen", true) == NULL) {
        (void)xmlSetProp(xmlNewChild(n, NULL, X("listen"), NULL), X("type"), X("socket"));
    }
    (void)xmlUnsetProp(xml_child(n, "listen", true), X("socket"));
}

static void detach_device(xmlNode *n)
{
    if (xml_is_named(n, "interface")) {
        xml_remove_first_child_named(n, "target");
        (void)xmlUnsetProp(xml_child(xml_child(n, "virtualport", true), "parameters", true),
                           X("interfaceid"));
    } else if (xml_is_named(n, "serial") || xml_is_named(n, "console") || xml_is_named(n, "channel") ||
               xml_is_named(n, "parallel")) {
        detach_character_device(n);
    } else if (xml_is_named(n, "graphics")) {
        detach_display(n);
    } else if (xml_is_named(n, "vsock") && xml_child(n, "cid", true) != NULL) {
        (void)xmlSetProp(xml_child(n, "cid", true), X("auto"), X("yes"));
        (void)xmlUnsetProp(xml_child(n, "cid", true), X("address"));
    }
}

/* ---- the VM ---- */

/* libvirt requires the UUID in the SMBIOS data to be the VM's. */
static void set_smbios_uuid(xmlNode *sysinfo, const char *uuid)
{
    xmlNode *system = xml_child(sysinfo, "system", true);

    for (xmlNode *n = system != NULL ? system->children : NULL; n != NULL; n = n->next) {
        if (xml_is_named(n, "entry") && has_attribute(n, "name", "uuid")) {
            set_text(n, uuid);
        }
    }
}

void clone_generate_uuid(char out[40])
{
    uint8_t random[16];
    char hex[2 * sizeof random + 1];

    if (getrandom(random, sizeof random, 0) != (ssize_t)sizeof random) {
        abort();
    }
    random[6] = (uint8_t)((random[6] & 0x0f) | 0x40); /* version 4 */
    random[8] = (uint8_t)((random[8] & 0x3f) | 0x80); /* variant 1 */
    for (size_t i = 0; i < sizeof random; i++) {
        (void)snprintf(hex + 2 * i, 3, "%02x", random[i]);
    }
    (void)domain_uuid(hex, out);
}

void clone_detach_from_original(xmlDoc *tree, const char *uuid)
{
    xmlNode *root = xmlDocGetRootElement(tree), *devices = xml_child(root, "devices", true);

    for (xmlNode *n = root->children; n != NULL; n = n->next) {
        if (xml_is_named(n, "uuid") || xml_is_named(n, "genid")) { /* Windows notices a new generation ID */
            set_text(n, uuid);
        } else if (xml_is_named(n, "sysinfo")) {
            set_smbios_uuid(n, uuid);
        }
    }
    for (xmlNode *n = devices != NULL ? devices->children : NULL; n != NULL; n = n->next) {
        detach_device(n);
    }
}

int clone_set_identity(struct domain *d, const char *name, const char *uuid)
{
    xmlNode *root = xmlDocGetRootElement(d->tree), *devices = xml_child(root, "devices", true);

    restore_clear_firmware_paths(d);
    restore_set_disk_set_id(d, NULL);
    set_text(xml_child(root, "name", true), name);
    clone_detach_from_original(d->tree, uuid);
    for (xmlNode *n = devices != NULL ? devices->children : NULL; n != NULL; n = n->next) {
        if (xml_is_named(n, "interface")) {
            xml_remove_first_child_named(n, "mac");
        }
    }
    return domain_renew(d);
}

int clone_set_network(struct domain *d, const char *network)
{
    xmlNode *devices = xml_child(xmlDocGetRootElement(d->tree), "devices", true), *interface;

    while ((interface = xml_child(devices, "interface", true)) != NULL && network[0] == '\0') {
        xml_remove_element(interface);
    }
    if (interface != NULL) {
        spec_set_nic_network(interface, network);
    } else if (network[0] != '\0') {
        spec_append_nic(devices, &(struct spec_nic){.network = network, .model = "virtio"});
    }
    return domain_renew(d);
}

int clone_check_disk(const struct domain_disk *disk, struct err *e)
{
    const char *why = NULL;

    if (disk->shareable) {
        why = "is shared with other VMs";
    } else if (strcmp(disk->device, "lun") == 0) {
        why = "is a passed-through LUN";
    } else if (domain_disk_is_removable(disk)) {
        why = "holds a writable medium";
    }
    return why != NULL ? err_set(e, RC_REFUSED, "drive %s %s", disk->target, why) : RC_OK;
}
