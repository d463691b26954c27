/*
 * follow_cards.c - updates a definition for network interfaces that were attached, detached, moved to
 * another network, or changed their link state.
 */
#include "domain/follow_impl.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "domain/xml_read.h"

#define X(text)  ((const xmlChar *)(text))
#define NET_SIZE 200

static bool is_network_interface(const struct domain_device *dev)
{
    return strcmp(dev->kind, "interface") == 0;
}

static bool interfaces_have_same_mac(const struct domain_device *a, const struct domain_device *b)
{
    xmlChar *x = follow_get_attribute(xml_child(a->node, "mac", false), "address");
    xmlChar *y = follow_get_attribute(xml_child(b->node, "mac", false), "address");
    bool same = x != NULL && y != NULL && strcasecmp((const char *)x, (const char *)y) == 0;

    xmlFree(x);
    xmlFree(y);
    return same;
}

static const struct domain_device *find_interface_with_same_mac(const struct domain *d,
                                                                const struct domain_device *card)
{
    for (size_t i = 0; i < d->n_devices; i++) {
        if (is_network_interface(&d->devices[i]) && interfaces_have_same_mac(&d->devices[i], card)) {
            return &d->devices[i];
        }
    }
    return NULL;
}

/* Returns true if an interface has no MAC address. libvirt generates a new one at each start, so that
 * interface cannot be matched. */
static bool has_card_without_mac(const struct domain *d)
{
    for (size_t i = 0; i < d->n_devices; i++) {
        if (is_network_interface(&d->devices[i]) &&
            !interfaces_have_same_mac(&d->devices[i], &d->devices[i])) {
            return true;
        }
    }
    return false;
}

/* Describes the interface's connection, such as "network lan", "bridge br0" or "user". Prefers the
 * network's name, because the live XML shows a bridged network as a bridge with a `network` attribute. */
static void describe_interface_connection(const struct domain_device *card, char out[NET_SIZE])
{
    xmlChar *network = follow_get_attribute(xml_child(card->node, "source", false), "network");

    if (network != NULL) {
        (void)snprintf(out, NET_SIZE, "network %.150s", (const char *)network);
    } else {
        (void)snprintf(out, NET_SIZE, "%.40s%s%.150s", card->type, *card->source ? " " : "", card->source);
    }
    xmlFree(network);
}

static bool interface_link_is_down(const struct domain_device *card)
{
    xmlChar *state = follow_get_attribute(xml_child(card->node, "link", false), "state");
    bool down = state != NULL && xmlStrEqual(state, X("down"));

    xmlFree(state);
    return down;
}

static const char *get_interface_mac(const struct domain_device *card, char out[24])
{
    xmlChar *mac = follow_get_attribute(xml_child(card->node, "mac", false), "address");

    (void)snprintf(out, 24, "%s", mac ? (const char *)mac : "");
    xmlFree(mac);
    return out;
}

/* Copies a live interface without libvirt's runtime data: the port ID, the network's bridge and the host's
 * tap device. */
static xmlNode *copy_interface_without_runtime_data(const struct domain_device *live_card)
{
    static const char *const noted[] = {"bridge", "dev", "mode"};
    xmlNode *copy = follow_copy_without_runtime_data(live_card->node),
            *source = copy ? xml_child(copy, "source", false) : NULL;
    xmlNode *target = copy ? xml_child(copy, "target", false) : NULL;
    xmlChar *dev = follow_get_attribute(target, "dev");

    if (source != NULL && xmlHasProp(source, X("network")) != NULL) {
        (void)xmlSetProp(copy, X("type"), X("network"));
        for (size_t i = 0; i < sizeof noted / sizeof *noted; i++) {
            (void)xmlUnsetProp(source, X(noted[i]));
        }
    }
    if (dev != NULL &&
        (strncmp((const char *)dev, "vnet", 4) == 0 || strncmp((const char *)dev, "macvtap", 7) == 0)) {
        xml_remove_element(target);
    }
    xmlFree(dev);
    return copy;
}

/* Updates the interface's source and link state, the only parts that can change while it is attached. */
static void update_interface_source_and_link(struct follow_context *c,
                                             const struct domain_device *card_to_update,
                                             const struct domain_device *live_card, bool network_changed)
{
    xmlNode *copy = copy_interface_without_runtime_data(live_card);
    xmlChar *type = follow_get_attribute(copy, "type");

    c->edit.failed |= copy == NULL;
    if (copy != NULL && network_changed) {
        if (type != NULL && strcmp(card_to_update->type, (const char *)type) != 0) {
            xml_edit_set_attribute(&c->edit, card_to_update->node, "type", (const char *)type);
        }
        follow_replace_child_with_live(c, card_to_update->node, copy, "source");
    }
    if (copy != NULL && interface_link_is_down(card_to_update) != interface_link_is_down(live_card)) {
        follow_replace_child_with_live(c, card_to_update->node, copy, "link");
    }
    xmlFree(type);
    xmlFreeNode(copy);
}

static void update_card_from_live(struct follow_context *c, const struct domain_device *baseline_card,
                                  const struct domain_device *card_to_update)
{
    const struct domain_device *now = find_interface_with_same_mac(c->now, baseline_card);
    char was[NET_SIZE], is[NET_SIZE], mac[24];

    describe_interface_connection(baseline_card, was);
    if (now == NULL) {
        follow_report_change(c, "network card %s detached: %s", get_interface_mac(baseline_card, mac), was);
        xml_edit_remove(&c->edit, card_to_update->node);
        return;
    }
    describe_interface_connection(now, is);
    if (strcmp(was, is) != 0) {
        follow_report_change(c, "network card %s: %s -> %s", get_interface_mac(baseline_card, mac), was, is);
    }
    if (interface_link_is_down(baseline_card) != interface_link_is_down(now)) {
        follow_report_change(c, "network card %s: link is %s", get_interface_mac(baseline_card, mac),
                             interface_link_is_down(now) ? "down" : "up");
    }
    if (strcmp(was, is) != 0 || interface_link_is_down(baseline_card) != interface_link_is_down(now)) {
        update_interface_source_and_link(c, card_to_update, now, strcmp(was, is) != 0);
    }
}

static void add_interface_to_definition(struct follow_context *c, const struct domain_device *live_card)
{
    char net[NET_SIZE], mac[24];
    xmlNode *copy = copy_interface_without_runtime_data(live_card);

    describe_interface_connection(live_card, net);
    follow_report_change(c, "network card %s attached: %s", get_interface_mac(live_card, mac), net);
    follow_append_device(c, copy);
    xmlFreeNode(copy);
}

void follow_live_interface_changes(struct follow_context *c)
{
    for (size_t i = 0; i < c->was->n_devices; i++) {
        const struct domain_device *card = &c->was->devices[i];
        const struct domain_device *into =
            is_network_interface(card) ? find_interface_with_same_mac(c->into, card) : NULL;

        if (into != NULL && strcmp(into->source, card->source) == 0) {
            update_card_from_live(c, card, into);
        }
    }
    for (size_t i = 0; i < c->now->n_devices && !has_card_without_mac(c->was); i++) {
        const struct domain_device *now = &c->now->devices[i];

        char mac[24];

        if (!is_network_interface(now) || find_interface_with_same_mac(c->was, now) != NULL) {
            continue;
        }
        if (strcmp(now->type, "hostdev") == 0) {
            follow_report_host_local_device(c, "passthrough network card", get_interface_mac(now, mac));
        } else if (find_interface_with_same_mac(c->into, now) == NULL) {
            add_interface_to_definition(c, now);
        }
    }
}
