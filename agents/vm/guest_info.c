#include "vm/guest_info.h"

#include <arpa/inet.h>
#include <libxml/xmlstring.h>
#include <stdio.h>
#include <string.h>

#include "common/json_access.h"
#include "domain/mac.h"

#define REPLY_MAX (1u << 20)

static struct json_object *parse_reply(const char *reply)
{
    return reply != NULL && strlen(reply) <= REPLY_MAX ? json_tokener_parse(reply) : NULL;
}

/* Returns "" unless the member is a string. */
static const char *string_member(struct json_object *o, const char *key)
{
    struct json_object *value = get_typed(o, key, json_type_string);

    return value != NULL ? json_object_get_string(value) : "";
}

/* ---- addresses ---- */

static bool is_reachable_address(int family, const struct in6_addr *address)
{
    const unsigned char *b = address->s6_addr;

    if (family == AF_INET) {
        return b[0] != 0 && b[0] != 127 && b[0] < 224 && !(b[0] == 169 && b[1] == 254);
    }
    return !IN6_IS_ADDR_UNSPECIFIED(address) && !IN6_IS_ADDR_LOOPBACK(address) &&
           !IN6_IS_ADDR_LINKLOCAL(address) && !IN6_IS_ADDR_MULTICAST(address) &&
           !IN6_IS_ADDR_V4MAPPED(address);
}

static void add_address(struct guest_addresses *out, int family, const char *text)
{
    struct in6_addr address;

    if (out->n == GUEST_ADDRESSES_MAX || inet_pton(family, text, &address) != 1 ||
        !is_reachable_address(family, &address) ||
        inet_ntop(family, &address, out->text[out->n], sizeof out->text[out->n]) == NULL) {
        return;
    }
    for (size_t i = 0; i < out->n; i++) {
        if (strcmp(out->text[i], out->text[out->n]) == 0) {
            return;
        }
    }
    out->n++;
}

static bool is_in_definition(struct json_object *interface, const char *domain_xml)
{
    const char *mac = string_member(interface, "hardware-address");

    return strlen(mac) == MAC_SIZE - 1 && mac_occurs_in_xml_text(domain_xml, mac);
}

/* A NULL definition selects all interfaces. */
static void add_addresses(struct guest_addresses *out, struct json_object *interfaces, int family,
                          const char *domain_xml)
{
    for (size_t i = 0; i < list_length(interfaces); i++) {
        struct json_object *interface = json_object_array_get_idx(interfaces, i);
        struct json_object *list = get_json(interface, "ip-addresses");

        if (domain_xml != NULL && !is_in_definition(interface, domain_xml)) {
            continue;
        }
        for (size_t k = 0; k < list_length(list); k++) {
            add_address(out, family, string_member(json_object_array_get_idx(list, k), "ip-address"));
        }
    }
}

void guest_info_parse_addresses(const char *reply, const char *domain_xml, struct guest_addresses *out)
{
    AUTO_JSON struct json_object *answer = parse_reply(reply);
    struct json_object *interfaces = get_json(answer, "return");

    out->n = 0;
    add_addresses(out, interfaces, AF_INET, domain_xml);
    add_addresses(out, interfaces, AF_INET6, domain_xml);
    add_addresses(out, interfaces, AF_INET, NULL);
    add_addresses(out, interfaces, AF_INET6, NULL);
}

/* ---- the operating system ---- */

/* Also true for the characters that reverse the direction of the text around them. */
static bool is_control_character(int c)
{
    return c < 0x20 || (c >= 0x7f && c < 0xa0) || (c >= 0x2028 && c <= 0x202e) ||
           (c >= 0x2066 && c <= 0x2069);
}

void guest_info_parse_os(const char *reply, char out[GUEST_OS_SIZE])
{
    AUTO_JSON struct json_object *answer = parse_reply(reply);
    struct json_object *os = get_json(answer, "return");
    const char *at = string_member(os, string_member(os, "pretty-name")[0] != '\0' ? "pretty-name" : "name");
    const char *end = at + strlen(at);
    size_t len = 0;

    while (at < end) {
        int bytes = (int)(end - at), c = xmlGetUTF8Char((const xmlChar *)at, &bytes);
        const bool is_valid = c >= 0 && !is_control_character(c);

        bytes = c >= 0 ? bytes : 1;
        if (len + (size_t)bytes >= GUEST_OS_SIZE) {
            break;
        }
        memcpy(out + len, is_valid ? at : "?", is_valid ? (size_t)bytes : 1);
        len += is_valid ? (size_t)bytes : 1;
        at += bytes;
    }
    out[len] = '\0';
}
