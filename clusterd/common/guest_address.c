#include "common/guest_address.h"

#include <arpa/inet.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"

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

/* ---- whether the items can work ---- */

struct binary_address {
    unsigned char byte[16];
    unsigned bits, prefix;
};

static struct binary_address to_binary(struct guest_address item)
{
    struct binary_address a = {.bits = item.six ? 128 : 32};
    char *slash = strchr(item.text, '/');

    a.prefix = a.bits;
    if (slash != NULL) {
        *slash = '\0';
        a.prefix = (unsigned)strtol(slash + 1, NULL, 10);
    }
    (void)inet_pton(item.six ? AF_INET6 : AF_INET, item.text, a.byte);
    return a;
}

static bool bit_of(const struct binary_address *a, unsigned i)
{
    return (a->byte[i / 8] >> (7 - i % 8) & 1) != 0;
}

static unsigned count_common_bits(const struct binary_address *a, const struct binary_address *b)
{
    unsigned n = 0;

    while (n < a->bits && bit_of(a, n) == bit_of(b, n)) {
        n++;
    }
    return n;
}

/* Whether `a` is the network or broadcast address of an IPv4 subnet with this prefix length. */
static bool is_edge_of_subnet(const struct binary_address *a, unsigned prefix)
{
    unsigned ones = 0;

    for (unsigned i = prefix; i < a->bits; i++) {
        ones += bit_of(a, i);
    }
    return a->bits == 32 && prefix < 31 && (ones == 0 || ones == 32 - prefix);
}

/* Ordered by how well the guest reaches the gateway. */
enum gateway_place { NO_OWN_ADDRESS, OUTSIDE_SUBNET, BESIDE_SINGLE_ADDRESS, ON_SUBNET, RESERVED_ADDRESS };

static enum gateway_place place_relative_to(const struct binary_address *own,
                                            const struct binary_address *gateway)
{
    const unsigned common = count_common_bits(own, gateway);

    if (own->bits != gateway->bits) {
        return NO_OWN_ADDRESS;
    }
    if (common < own->prefix) {
        return own->prefix == own->bits ? BESIDE_SINGLE_ADDRESS : OUTSIDE_SUBNET;
    }
    return common == own->bits || is_edge_of_subnet(gateway, own->prefix) ? RESERVED_ADDRESS : ON_SUBNET;
}

static enum gateway_place locate_gateway(const char *list, struct guest_address item)
{
    const struct binary_address gateway = to_binary(item);
    enum gateway_place best = NO_OWN_ADDRESS;

    if (item.six && gateway.byte[0] == 0xfe && (gateway.byte[1] & 0xc0) == 0x80) { /* link-local */
        return ON_SUBNET;
    }
    while (guest_address_parse_next_item(&list, &item)) {
        const struct binary_address own = to_binary(item);

        if (item.kind == GUEST_ADDRESS && place_relative_to(&own, &gateway) > best) {
            best = place_relative_to(&own, &gateway);
        }
    }
    return best;
}

static int check_item(const char *list, struct guest_address item, struct err *err)
{
    static const char *const obstacles[] = {
        [NO_OWN_ADDRESS] = "is of an IP version for which the guest gets no address",
        [OUTSIDE_SUBNET] = "is outside the guest's subnet",
        [RESERVED_ADDRESS] = "is the guest's own address, or its subnet's network or broadcast address"};
    const struct binary_address a = to_binary(item);
    const enum gateway_place place = item.kind == GUEST_GATEWAY ? locate_gateway(list, item) : ON_SUBNET;

    if (item.kind == GUEST_ADDRESS && is_edge_of_subnet(&a, a.prefix)) {
        return err_set(err, RC_USAGE, "%s is its subnet's network or broadcast address", item.text);
    }
    if (obstacles[place] == NULL) {
        return 0;
    }
    (void)err_set(err, RC_USAGE, "gateway %s %s", item.text, obstacles[place]);
    if (place == OUTSIDE_SUBNET) {
        err_hint(err, "if that is intended, as at some hosting providers, give the address the prefix /%u",
                 a.bits);
    }
    return RC_USAGE;
}

int guest_address_check_list(const char *text, struct err *err)
{
    struct guest_address item;

    if (!guest_address_list_is_valid(text)) {
        return err_set(err, RC_USAGE, "'%.200s' is not a valid guest address", text);
    }
    for (const char *at = text; guest_address_parse_next_item(&at, &item);) {
        if (check_item(text, item, err) != 0) {
            return RC_USAGE;
        }
    }
    return 0;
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

/* cloud-init passes `on-link` only to netplan. For a gateway outside the subnet, ifupdown needs the key
 * gateway4 or gateway6, and systemd-networkd a direct route. Those keys are deprecated, and can occur only
 * once, so all other gateways get a default route. */
static void append_gateways(char *out, const char *list)
{
    char routes[GUEST_NETWORK_CONFIG_SIZE] = "";
    bool has_key[2] = {false, false};
    struct guest_address one;

    for (const char *at = list; guest_address_parse_next_item(&at, &one);) {
        const char *any = one.six ? "::" : "0.0.0.0";
        const bool is_outside = one.kind == GUEST_GATEWAY && locate_gateway(list, one) < ON_SUBNET;

        if (is_outside) { /* cloud-init fails on a route without `via` */
            append_format(routes, "    - {to: '%s/%d', via: '%s', scope: link}\n", one.text,
                          one.six ? 128 : 32, any);
        }
        if (is_outside && !has_key[one.six]) {
            append_format(out, "    gateway%d: '%s'\n", one.six ? 6 : 4, one.text);
            has_key[one.six] = true;
        } else if (one.kind == GUEST_GATEWAY) {
            append_format(routes, "    - {to: '%s/0', via: '%s'}\n", any, one.text);
        }
    }
    if (routes[0] != '\0') {
        append_format(out, "    routes:\n%s", routes);
    }
}

void guest_address_format_network_config(const char *list, const char *mac,
                                         char out[GUEST_NETWORK_CONFIG_SIZE])
{
    out[0] = '\0';
    append_format(out, "version: 2\nethernets:\n  card0:\n    match: {macaddress: '%s'}\n", mac);
    append_netplan_list(out, list, GUEST_ADDRESS, "    addresses:\n", "    ");
    append_gateways(out, list);
    append_netplan_list(out, list, GUEST_DNS, "    nameservers:\n      addresses:\n", "      ");
}
