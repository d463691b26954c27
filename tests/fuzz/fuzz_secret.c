/* Fuzzes the masking of agent messages and commands. The input's first line is a secret, which never appears
 * in the masked text. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "common/creation.h"
#include "common/secret.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char value[2048] = "", text[400], *rest;
    struct buf list = BUF_INIT;

    if (size > 0) {
        memcpy(value, data, size < sizeof value ? size : sizeof value - 1);
    }
    rest = value + strcspn(value, "\n");
    if (*rest != '\0') {
        *rest++ = '\0';
    }
    (void)snprintf(text, sizeof text, "%.399s", rest);
    secret_mask_command(text, sizeof text);
    secret_collect_from_param(&list, SECRET_FENCE, "password", value);
    secret_collect_from_agents(&list, rest);
    secret_mask_listed_values(&list, text, sizeof text);
    assert(strlen(value) < 3 || strchr(value, '*') != NULL || strstr(text, value) == NULL);
    creation_mask_urls(rest, text, sizeof text);
    assert(strstr(rest, "://") != NULL || strncmp(text, rest, sizeof text - 1) == 0);
    buf_reset(&list);
    assert(!creation_decode(rest, &list) || 2 * list.len == strlen(rest));
    buf_fini(&list);
    return 0;
}
