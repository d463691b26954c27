#include "common/subnet.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Clears all bits after the prefix. */
static void clear_host_bits(unsigned char *bytes, unsigned size, unsigned prefix)
{
    for (unsigned i = 0; i < size; i++) {
        unsigned bits = prefix > i * 8 ? prefix - i * 8 : 0;

        bytes[i] = (unsigned char)(bits >= 8 ? bytes[i] : bytes[i] & (0xff00u >> bits));
    }
}

bool subnet_parse(const char *text, struct subnet *out)
{
    size_t len = strcspn(text, "/"), digits;
    char address[SUBNET_ADDRESS];

    memset(out, 0, sizeof *out);
    if (text[len] != '/' || len >= sizeof address) {
        return false;
    }
    (void)snprintf(address, sizeof address, "%.*s", (int)len, text);
    text += len + 1;
    digits = strspn(text, "0123456789");
    out->six = strchr(address, ':') != NULL;
    out->prefix = digits > 0 && digits <= 3 && text[digits] == '\0' ? (unsigned)strtol(text, NULL, 10) : 999;
    if (out->prefix > (out->six ? 128 : 32) ||
        inet_pton(out->six ? AF_INET6 : AF_INET, address, out->bytes) != 1) {
        return false;
    }
    clear_host_bits(out->bytes, out->six ? 16 : 4, out->prefix);
    return true;
}

void subnet_format(const struct subnet *s, char out[SUBNET_SIZE])
{
    char address[SUBNET_ADDRESS] = "";

    (void)inet_ntop(s->six ? AF_INET6 : AF_INET, s->bytes, address, sizeof address);
    (void)snprintf(out, SUBNET_SIZE, "%s/%u", address, s->prefix);
}

bool subnet_contains(const struct subnet *s, bool is_ipv6, const void *address)
{
    unsigned char bytes[SUBNET_BYTES_MAX] = {0};
    unsigned size = is_ipv6 ? 16 : 4;

    memcpy(bytes, address, size);
    clear_host_bits(bytes, size, s->prefix);
    return is_ipv6 == s->six && memcmp(bytes, s->bytes, size) == 0;
}

bool subnet_contains_text(const struct subnet *s, const char *address)
{
    bool six = strchr(address, ':') != NULL;
    unsigned char bytes[SUBNET_BYTES_MAX];

    return inet_pton(six ? AF_INET6 : AF_INET, address, bytes) == 1 && subnet_contains(s, six, bytes);
}
