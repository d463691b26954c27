/* Fuzzes the masking of logs and domain XML for `clusterctl report`. The input's first line is a secret,
 * which never appears in the masked log. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "host/report/definition.h"
#include "host/report/log.h"

static bool could_arise_from_masking(const char *secret)
{
    return strlen(secret) < 3 || strpbrk(secret, "*?") != NULL || !g_str_is_ascii(secret);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    g_autofree char *input = g_strndup(size > 0 ? (const char *)data : "", size);
    g_autofree char *secret = g_strndup(input, strcspn(input, "\n"));
    const char *text = input + strlen(secret) + (input[strlen(secret)] != '\0');
    AUTO_MASK struct mask *mask = mask_new();
    CLEANUP(log_fini) struct log log;

    mask_add_secret(mask, secret, strlen(secret));
    g_free(definition_remove_secrets(text, mask));
    log_init(&log, 0, 4096);
    for (enum log_format format = LOG_FORMAT_PLAIN; format <= LOG_FORMAT_QEMU; format++) {
        log_add_text(&log,
                     &(struct log_text){.text = text, .format = format, .written_us = 1800000000000000});
    }
    for (unsigned i = 0; i < log.entries->len; i++) {
        g_autofree char *masked = mask_text(mask, g_array_index(log.entries, struct log_entry, i).text);

        assert(g_utf8_validate(masked, -1, NULL));
        assert(could_arise_from_masking(secret) || strstr(masked, secret) == NULL);
    }
    return 0;
}
