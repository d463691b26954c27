#include "common/guest_address.h"

#include <arpa/inet.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool is_valid_ip_address(const char *text, bool *is_ipv6)
{
    unsigned char any[16];

    *is_ipv6 = strchr(text, ':') != NULL;
    return inet_pton(*is_ipv6 ? AF_INET6 : AF_INET, text, any) == 1;
}

/* Whether the text is a valid prefix length for the address family, such as "24". */
static bool is_valid_prefix_length(const char *text, bool is_ipv6)
{
    size_t digits = strspn(text, "0123456789");

    return digits > 0 && digits <= 3 && text[digits] == '\0' &&
           strtol(text, NULL, 10) <= (is_ipv6 ? 128 : 32);
}

bool guest_address_parse_next_item(const char **at, struct guest_address *out)
{
    static const char *const words[] = {
        [GUEST_ADDRESS] = "", [GUEST_GATEWAY] = "gateway=", [GUEST_DNS] = "dns="};
    size_t len = strcspn(*at, ",");
    const char *value = *at;
    char address[sizeof out->text], *slash;

    out->kind = GUEST_ADDRESS;
    for (int k = GUEST_GATEWAY; k <= GUEST_DNS; k++) {
        if (strncmp(*at, words[k], strlen(words[k])) == 0) {
            out->kind = (enum guest_address_kind)k;
            value = *at + strlen(words[k]);
        }
    }
    len -= (size_t)(value - *at);
    if (len == 0 || len >= sizeof address) {
        return false;
    }
    (void)snprintf(address, sizeof address, "%.*s", (int)len, value);
    memcpy(out->text, address, sizeof address);
    slash = strchr(address, '/');
    if ((slash != NULL) != (out->kind == GUEST_ADDRESS)) {
        return false;
    }
    if (slash != NULL) {
        *slash++ = '\0';
    }
    if (!is_valid_ip_address(address, &out->six) ||
        (slash != NULL && !is_valid_prefix_length(slash, out->six))) {
        return false;
    }
    *at = value + len + (value[len] == ',');
    return true;
}

bool guest_address_list_is_valid(const char *text)
{
    struct guest_address one;
    bool own = false;

    if (strlen(text) >= GUEST_ADDRESS_SIZE) {
        return false;
    }
    while (guest_address_parse_next_item(&text, &one)) {
        own = own || one.kind == GUEST_ADDRESS;
    }
    return own && *text == '\0';
}

/* ---- cloud-init ---- */

static __attribute__((format(printf, 2, 3))) void append_format(char *out, const char *fmt, ...)
{
    const size_t len = strlen(out);
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(out + len, GUEST_NETWORK_CONFIG_SIZE - len, fmt, ap);
    va_end(ap);
}

/* Appends the entries of one kind, such as the DNS servers, as a YAML list. `heading` is written first,
 * unless there are none. */
static void append_netplan_list(char *out, const char *list, enum guest_address_kind kind,
                                const char *heading, const char *indent)
{
    struct guest_address one;
    bool any = false;

    while (guest_address_parse_next_item(&list, &one)) {
        if (one.kind == kind) {
            append_format(out, "%s%s- '%s'\n", any ? "" : heading, indent, one.text);
            any = true;
        }
    }
}

void guest_address_format_network_config(const char *list, const char *mac,
                                         char out[GUEST_NETWORK_CONFIG_SIZE])
{
    struct guest_address one;
    const char *at = list;
    bool any = false;

    out[0] = '\0';
    append_format(out, "version: 2\nethernets:\n  card0:\n    match: {macaddress: '%s'}\n", mac);
    append_netplan_list(out, list, GUEST_ADDRESS, "    addresses:\n", "    ");
    while (guest_address_parse_next_item(&at, &one)) {
        if (one.kind == GUEST_GATEWAY) {
            append_format(out, "%s    - {to: '%s', via: '%s'}\n", any ? "" : "    routes:\n",
                          one.six ? "::/0" : "0.0.0.0/0", one.text);
            any = true;
        }
    }
    append_netplan_list(out, list, GUEST_DNS, "    nameservers:\n      addresses:\n", "      ");
}
