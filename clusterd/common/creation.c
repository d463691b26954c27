#include "common/creation.h"

#include <stdio.h>
#include <string.h>

#include "common/secret.h"

static const char digits[] = "0123456789abcdef";

bool creation_id_is_valid(const char *id)
{
    return id != NULL && strlen(id) == CREATION_ID_LENGTH && strspn(id, digits) == CREATION_ID_LENGTH;
}

bool creation_passes_variable(const char *variable)
{
    static const char *const allowed[] = {
        "TZ=",          "TMPDIR=",    "http_proxy=", "https_proxy=",   "all_proxy=",      "no_proxy=",
        "HTTPS_PROXY=", "ALL_PROXY=", "NO_PROXY=",   "SSL_CERT_FILE=", "CURL_CA_BUNDLE=", "VIRTIO_WIN="};

    for (size_t i = 0; i < sizeof allowed / sizeof *allowed; i++) {
        if (strncmp(variable, allowed[i], strlen(allowed[i])) == 0) {
            return true;
        }
    }
    return false;
}

void creation_encode(const void *data, size_t length, char *out)
{
    const uint8_t *bytes = data;

    for (size_t i = 0; i < length; i++) {
        *out++ = digits[bytes[i] >> 4];
        *out++ = digits[bytes[i] & 15];
    }
    *out = '\0';
}

static int value_of(char digit)
{
    return digit <= '9' ? digit - '0' : digit - 'a' + 10;
}

bool creation_decode(const char *text, struct buf *out)
{
    if (text == NULL || text[strspn(text, digits)] != '\0' || strlen(text) % 2 != 0) {
        return false;
    }
    for (; *text != '\0'; text += 2) {
        buf_u8(out, (uint8_t)(value_of(text[0]) * 16 + value_of(text[1])));
    }
    return !out->failed;
}

static void append(char *out, size_t size, const char *text, size_t length, const char *suffix)
{
    size_t used = strlen(out);

    (void)snprintf(out + used, size - used, "%.*s%s", (int)length, text, suffix);
}

void creation_mask_urls(const char *text, char *out, size_t size)
{
    const char *scheme_end;

    out[0] = '\0';
    while ((scheme_end = strstr(text, "://")) != NULL) {
        const char *host = scheme_end + strlen("://"), *end = host + strcspn(host, " ");
        const char *query = host + strcspn(host, "? "), *at = NULL;

        for (const char *p = host; p < end; p++) {
            if (*p == '@') {
                at = p;
            }
        }
        append(out, size, text, (size_t)(host - text), at != NULL ? SECRET_MASK : "");
        if (at != NULL) {
            host = at;
        }
        if (host < query) { /* otherwise the password and the query cannot be told apart */
            append(out, size, host, (size_t)(query - host), query < end ? "?" SECRET_MASK : "");
        }
        text = end;
    }
    append(out, size, text, strlen(text), "");
}
