#include "domain/nic.h"

#include <glib.h>
#include <string.h>

#include "common/rc.h"
#include "domain/xml_read.h"

#define X(text) ((const xmlChar *)(text))

static bool is_interface(const struct domain_device *device)
{
    return strcmp(device->kind, "interface") == 0;
}

bool nic_matches(const struct domain_device *device, const char *name)
{
    AUTO_XML_TEXT xmlChar *mac = xml_value_at_path(device->node, "mac@address");
    g_autofree char *network = g_strdup_printf("%s:%s", device->type, device->source);

    return is_interface(device) && (xmlStrcasecmp(mac, X(name)) == 0 || strcmp(device->source, name) == 0 ||
                                    strcmp(network, name) == 0);
}

static void suggest_addresses(const struct domain *d, struct err *err)
{
    g_autoptr(GString) all = g_string_new(NULL);

    for (const struct domain_device *nic = d->devices; nic < d->devices + d->n_devices; nic++) {
        AUTO_XML_TEXT xmlChar *mac = xml_value_at_path(nic->node, "mac@address");

        if (is_interface(nic)) {
            g_string_append_printf(all, "%s%s (%s)", all->len > 0 ? ", " : "", mac != NULL ? (char *)mac : "",
                                   nic->source[0] != '\0' ? nic->source : nic->type);
        }
    }
    if (all->len > 0) {
        err_hint(err, "name one by its MAC address: %s", all->str);
    }
}

const struct domain_device *nic_find(const struct domain *d, const char *name, struct err *err)
{
    const struct domain_device *found = NULL;
    unsigned matches = 0;

    for (size_t i = 0; i < d->n_devices; i++) {
        if (nic_matches(&d->devices[i], name)) {
            found = &d->devices[i];
            matches++;
        }
    }
    if (matches == 1) {
        return found;
    }
    (void)err_set(err, matches > 1 ? RC_USAGE : RC_NOT_FOUND, "the VM has %s '%.64s'",
                  matches > 1 ? "several network interfaces on" : "no network interface", name);
    suggest_addresses(d, err);
    return NULL;
}

static bool is_unicast_mac(const char *text)
{
    static const char digits[] = "0123456789abcdefABCDEF";

    for (size_t i = 0; i < 6; i++) {
        if (strspn(text + 3 * i, digits) != 2 || text[3 * i + 2] != (i < 5 ? ':' : '\0')) {
            return false;
        }
    }
    return strchr("02468aceACE", text[1]) != NULL;
}

int nic_check_mac(const struct domain *d, const char *mac, struct err *err)
{
    if (!is_unicast_mac(mac)) {
        (void)err_set(err, RC_USAGE, "'%.64s' is not a unicast MAC address", mac);
        err_hint(err, "for example: 52:54:00:12:34:56");
        return RC_USAGE;
    }
    for (size_t i = 0; i < d->n_devices; i++) {
        if (nic_matches(&d->devices[i], mac)) {
            return err_set(err, RC_REFUSED, "the VM already has an interface with address %s", mac);
        }
    }
    return 0;
}

int nic_add(const struct domain *d, struct spec_nic nic, struct xml_edit *text, struct err *err)
{
    const xmlNode *devices = xml_child(xmlDocGetRootElement(d->tree), "devices", true);
    AUTO_XML_TEXT xmlChar *known_model = NULL; /* the guest has a driver for it */
    xmlNode *draft;

    if (devices == NULL) {
        return err_set(err, RC_REFUSED, "the VM's definition has no <devices>");
    }
    for (size_t i = 0; i < d->n_devices && known_model == NULL; i++) {
        known_model =
            is_interface(&d->devices[i]) ? xml_value_at_path(d->devices[i].node, "model@type") : NULL;
    }
    if (nic.model == NULL) {
        nic.model = known_model != NULL ? (const char *)known_model : "virtio";
    }
    draft = xmlNewDocNode(d->tree, NULL, X("devices"), NULL);
    spec_append_nic(draft, &nic);
    xml_edit_append(text, devices, xmlFirstElementChild(draft));
    xmlFreeNode(draft);
    return 0;
}

void nic_set_link(const struct domain_device *nic, bool is_up, struct xml_edit *text)
{
    const xmlNode *old = xml_child(nic->node, "link", true);
    xmlNode *link;

    if (old != NULL) {
        xml_edit_set_attribute(text, old, "state", is_up ? "up" : "down");
    } else if (!is_up) {
        link = xmlNewDocNode(nic->node->doc, NULL, X("link"), NULL);
        (void)xmlSetProp(link, X("state"), X("down"));
        xml_edit_append(text, nic->node, link);
        xmlFreeNode(link);
    }
}
