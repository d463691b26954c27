#include "domain/mac.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/hash.h"
#include "common/rc.h"
#include "domain/adapt.h"
#include "domain/xml_read.h"

#define DIGITS "0123456789abcdefABCDEF"

static xmlChar *copy_mac_address_attribute(const struct domain_device *card)
{
    return xmlGetNoNsProp(xml_child(card->node, "mac", true), (const xmlChar *)"address");
}

/* Parses six groups of one or two hexadecimal digits, as libvirt does. Returns the end of the address, or
 * NULL. */
static const char *parse_mac(const char *text, char out[MAC_SIZE])
{
    for (size_t i = 0; i < 6; i++) {
        size_t n = strspn(text, DIGITS);

        if (n < 1 || n > 2 || (i < 5 && text[n] != ':')) {
            return NULL;
        }
        out[3 * i] = (char)(n == 2 ? text[0] | 0x20 : '0'); /* lower case */
        out[3 * i + 1] = (char)(text[n - 1] | 0x20);
        out[3 * i + 2] = i < 5 ? ':' : '\0';
        text += n + (i < 5);
    }
    return text;
}

bool mac_of_card(const struct domain_device *card, char out[MAC_SIZE])
{
    AUTO_XML_TEXT xmlChar *text = copy_mac_address_attribute(card);
    const char *end = text != NULL ? parse_mac((const char *)text, out) : NULL;

    return end != NULL && *end == '\0';
}

/* Finds the next MAC address inside a <mac> tag in XML text. *in_tag keeps the scan's state between calls,
 * and must be false on the first. Returns the position at which to continue, or NULL if there are no more
 * addresses. */
static const char *next_mac_in_text(const char *xml, bool *in_tag, char found[MAC_SIZE])
{
    while (*in_tag || (xml = strstr(xml, "<mac")) != NULL) {
        xml += strcspn(xml, "'\">");
        *in_tag = *xml != '\0' && *xml != '>';
        if (*in_tag && parse_mac(++xml, found) != NULL) {
            return xml;
        }
    }
    return NULL;
}

bool mac_occurs_in_xml_text(const char *xml, const char *mac)
{
    char found[MAC_SIZE];
    bool in_tag = false;

    while ((xml = next_mac_in_text(xml, &in_tag, found)) != NULL) {
        if (strcmp(found, mac) == 0) {
            return true;
        }
    }
    return false;
}

uint64_t mac_build_bloom_filter(const char *xml)
{
    char found[MAC_SIZE];
    uint64_t summary = 0;
    bool in_tag = false;

    while ((xml = next_mac_in_text(xml, &in_tag, found)) != NULL) {
        struct hash h = hash_bytes((struct hash){0, 0}, found, MAC_SIZE);

        summary |= UINT64_C(1) << (h.lo % 32) | UINT64_C(1) << (32 + h.hi % 32);
    }
    return summary;
}

bool mac_bloom_filters_overlap(uint64_t a, uint64_t b)
{
    return (uint32_t)(a & b) != 0 && (a & b) >> 32 != 0;
}

/* Parses other notations: 52-54-00-AA-BB-01, 5254.00aa.bb01 or 525400aabb01. */
static bool parse_nonstandard_mac(const char *text, char out[MAC_SIZE])
{
    for (size_t i = 0; i < 6; i++) {
        if (strspn(text, DIGITS) < 2) {
            return false;
        }
        out[3 * i] = (char)(text[0] | 0x20);
        out[3 * i + 1] = (char)(text[1] | 0x20);
        out[3 * i + 2] = i < 5 ? ':' : '\0';
        text += 2 + strspn(text + 2, "-.: ");
    }
    return *text == '\0';
}

void mac_normalize_notation(struct domain *d, struct buf *change_log)
{
    for (size_t i = 0; i < d->n_devices; i++) {
        const struct domain_device *card = &d->devices[i];
        AUTO_XML_TEXT xmlChar *text = copy_mac_address_attribute(card);
        char mac[MAC_SIZE];

        if (text != NULL && !mac_of_card(card, mac) && parse_nonstandard_mac((const char *)text, mac)) {
            (void)xmlSetProp(xml_child(card->node, "mac", true), (const xmlChar *)"address",
                             (const xmlChar *)mac);
            adapt_report_change(change_log,
                                "MAC address '%s' is now written as %s, the form that libvirt accepts",
                                (const char *)text, mac);
        }
    }
}

int mac_check_is_valid_unicast(const struct domain_device *card, struct err *err)
{
    AUTO_XML_TEXT xmlChar *text = copy_mac_address_attribute(card);
    char mac[MAC_SIZE];
    bool readable = mac_of_card(card, mac);

    if (text == NULL || (readable && (strtoul(mac, NULL, 16) & 1) == 0)) {
        return 0;
    }
    xml_printable((char *)text);
    (void)err_set(err, RC_REFUSED, "line %ld of the domain XML: MAC address '%.40s' is %s",
                  xmlGetLineNo(xml_child(card->node, "mac", true)), (const char *)text,
                  readable ? "a multicast address (its first byte is odd), which a network card cannot have"
                           : "not six pairs of hexadecimal digits");
    err_hint(err, "correct the address, or remove the <mac> element to have a new address generated");
    return RC_REFUSED;
}
