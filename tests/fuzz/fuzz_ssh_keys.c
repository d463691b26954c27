/* Any bytes as a file of SSH keys. What is accepted must be printable ASCII, which is safe in YAML. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "vm/cloud_init.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = calloc(1, size + 1);
    struct err err = ERR_INIT;
    AUTO_JSON struct json_object *keys = NULL;

    assert(text != NULL);
    memcpy(text, data, size);
    keys = cloud_init_parse_ssh_keys(text, size, &err);
    assert((keys == NULL) == (err.rc != 0));
    assert(keys == NULL || strstr(text, "PRIVATE KEY") == NULL);
    for (size_t i = 0; i < list_length(keys); i++) {
        for (const char *at = text_at(keys, i); *at != '\0'; at++) {
            assert(*at >= ' ' && *at <= '~');
        }
    }
    free(text);
    return 0;
}
