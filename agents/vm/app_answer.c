#include "vm/app_answer.h"

#include <arpa/inet.h>
#include <glib.h>
#include <linux/rtnetlink.h>
#include <stdio.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/json_access.h"

void app_make_printable(char *text)
{
    for (char *c = text; *c != '\0'; c++) {
        *c = g_ascii_isprint(*c) ? *c : '?';
    }
}

/* Copies the last line that is not blank. Returns false if there is none. */
static bool decode_last_line(const char *base64, char line[APP_LINE_SIZE])
{
    gsize end = 0, start;
    g_autofree guchar *data = base64 != NULL ? g_base64_decode(base64, &end) : NULL;

    while (end > 0 && (g_ascii_isspace(data[end - 1]) || data[end - 1] == '\0')) {
        end--;
    }
    for (start = end; start > 0 && data[start - 1] != '\n' && data[start - 1] != '\0';) {
        start--;
    }
    while (start < end && g_ascii_isspace(data[start])) {
        start++;
    }
    if (start == end) {
        return false;
    }
    (void)snprintf(line, APP_LINE_SIZE, "%.*s", (int)MIN(end - start, APP_LINE_SIZE - 1), data + start);
    app_make_printable(line);
    return true;
}

enum app_program_state app_parse_program_status(struct json_object *status, char reason[APP_LINE_SIZE])
{
    struct json_object *code = get_typed(status, "exitcode", json_type_int);

    if (!get_bool(status, "exited")) {
        return APP_PROGRAM_RUNS;
    }
    if (code != NULL && json_object_get_int64(code) == 0) {
        return APP_PROGRAM_SUCCEEDED;
    }
    if (decode_last_line(get_text(status, "err-data"), reason) ||
        decode_last_line(get_text(status, "out-data"), reason)) {
        return APP_PROGRAM_FAILED;
    }
    if (code != NULL) {
        (void)snprintf(reason, APP_LINE_SIZE, "the program exited with status %d", json_object_get_int(code));
    } else {
        (void)snprintf(reason, APP_LINE_SIZE, "the program was terminated by a signal");
    }
    return APP_PROGRAM_FAILED;
}

int app_parse_http_status(const char *response)
{
    const char *code = response + APP_STATUS_BYTES - 3;

    if (strlen(response) < APP_STATUS_BYTES || strncmp(response, "HTTP/1.", 7) != 0 || code[-1] != ' ' ||
        strspn(code, "0123456789") < 3) {
        return 0;
    }
    return 100 * (code[0] - '0') + 10 * (code[1] - '0') + (code[2] - '0');
}

static bool is_routable_ipv4(const unsigned char *bytes)
{
    bool link_local = bytes[0] == 169 && bytes[1] == 254;

    return bytes[0] != 0 && bytes[0] != 127 && bytes[0] < 224 && !link_local;
}

static bool is_routable_ipv6(const unsigned char *bytes)
{
    bool global = (bytes[0] & 0xe0) == 0x20, unique_local = (bytes[0] & 0xfe) == 0xfc;

    return global || unique_local;
}

/* Writes the address to out in canonical form. Returns false for an invalid, loopback, link-local or
 * multicast address. */
static bool parse_unicast_address(int family, const char *text, char out[SUBNET_ADDRESS])
{
    struct in6_addr a = IN6ADDR_ANY_INIT;
    const unsigned char *b = a.s6_addr;

    if (text == NULL || inet_pton(family, text, &a) != 1) {
        return false;
    }
    if (family == AF_INET ? !is_routable_ipv4(b) : !is_routable_ipv6(b)) {
        return false;
    }
    return inet_ntop(family, &a, out, SUBNET_ADDRESS) != NULL;
}

static unsigned collect_interface_addresses(json_object *interface, int family, char (*out)[SUBNET_ADDRESS],
                                            unsigned count_so_far)
{
    json_object *all = json_object_is_type(interface, json_type_object)
                           ? json_object_object_get(interface, "ip-addresses")
                           : NULL;

    for (size_t i = 0; i < list_length(all) && count_so_far < APP_ADDRESSES_MAX; i++) {
        count_so_far += parse_unicast_address(
            family, get_text(json_object_array_get_idx(all, i), "ip-address"), out[count_so_far]);
    }
    return count_so_far;
}

unsigned app_parse_guest_addresses(const char *reply, const char *domain_xml,
                                   char out[APP_ADDRESSES_MAX][SUBNET_ADDRESS])
{
    static const int families[] = {AF_INET, AF_INET6};
    AUTO_JSON json_object *answer = json_tokener_parse(reply);
    json_object *interfaces = NULL;
    unsigned n = 0;

    (void)json_object_object_get_ex(answer, "return", &interfaces);
    for (size_t f = 0; f < sizeof families / sizeof families[0]; f++) {
        for (size_t i = 0; i < list_length(interfaces); i++) {
            json_object *interface = json_object_array_get_idx(interfaces, i);
            const char *mac = get_text(interface, "hardware-address");

            if (mac != NULL && strlen(mac) == strlen("52:54:00:12:34:56") &&
                strcasestr(domain_xml, mac) != NULL) {
                n = collect_interface_addresses(interface, families[f], out, n);
            }
        }
    }
    return n;
}

bool app_route_has_gateway(const void *reply, size_t len)
{
    struct nlmsghdr head;
    struct rtattr attribute;

    if (len < sizeof head) {
        return false;
    }
    memcpy(&head, reply, sizeof head);
    for (size_t at = NLMSG_SPACE(sizeof(struct rtmsg));
         head.nlmsg_type == RTM_NEWROUTE && at + sizeof attribute <= len;
         at += RTA_ALIGN(attribute.rta_len)) {
        memcpy(&attribute, (const char *)reply + at, sizeof attribute);
        if (attribute.rta_len < sizeof attribute) {
            return false;
        }
        if (attribute.rta_type == RTA_GATEWAY || attribute.rta_type == RTA_VIA) {
            return true;
        }
    }
    return false;
}
