#include "common/app_check.h"

#include <arpa/inet.h>
#include <string.h>

static bool skip_prefix(const char **at, const char *prefix)
{
    bool found = strncmp(*at, prefix, strlen(prefix)) == 0;

    *at += found ? strlen(prefix) : 0;
    return found;
}

/* Reads "ADDRESS:" or "[ADDRESS]:", if the text begins with one. */
static bool parse_optional_ip_address(const char **at, char out[SUBNET_ADDRESS])
{
    bool six = skip_prefix(at, "[");
    size_t len = strcspn(*at, six ? "]" : ":/");
    struct in6_addr bytes;

    if (!six && (*at)[len] != ':') {
        return true;
    }
    if (len >= SUBNET_ADDRESS) {
        return false;
    }
    memcpy(out, *at, len);
    *at += len;
    return skip_prefix(at, six ? "]:" : ":") && inet_pton(six ? AF_INET6 : AF_INET, out, &bytes) == 1;
}

static bool parse_port_number(const char **at, uint16_t *out)
{
    size_t digits = strspn(*at, "0123456789");
    unsigned port = 0;

    for (size_t i = 0; i < digits && digits <= 5; i++) {
        port = 10 * port + (unsigned)((*at)[i] - '0');
    }
    *at += digits;
    *out = (uint16_t)port;
    return port > 0 && port <= UINT16_MAX;
}

static bool is_printable(const char *text)
{
    for (; *text != '\0'; text++) {
        if (*text < ' ' || *text > '~') {
            return false;
        }
    }
    return true;
}

bool app_check_parse_setting(const char *text, struct app_check *out)
{
    *out = (struct app_check){.kind = APP_CHECK_TCP};
    if (strlen(text) >= APP_CHECK_SIZE || !is_printable(text)) {
        return false;
    }
    if (skip_prefix(&text, "agent:")) {
        out->kind = APP_CHECK_AGENT;
        memcpy(out->target, text, strlen(text));
        return *text != '\0' && *text != ' ';
    }
    if (skip_prefix(&text, "http:")) {
        out->kind = APP_CHECK_HTTP;
    } else if (!skip_prefix(&text, "tcp:")) {
        return false;
    }
    if (!parse_optional_ip_address(&text, out->address) || !parse_port_number(&text, &out->port)) {
        return false;
    }
    if (out->kind == APP_CHECK_TCP) {
        return *text == '\0';
    }
    text = *text != '\0' ? text : "/";
    memcpy(out->target, text, strlen(text));
    return *text == '/' && strchr(text, ' ') == NULL;
}
