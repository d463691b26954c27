/* Fuzzes cloud-init user data and SSH keys. An accepted key is printable ASCII, which is safe in YAML, and
 * never a private key. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "vm/ssh_keys.h"
#include "vm/user_data.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = calloc(1, size + 1);
    struct err err = ERR_INIT;
    AUTO_JSON struct json_object *keys = json_object_new_array();
    int rc;

    assert(text != NULL);
    memcpy(text, data, size);
    (void)user_data_check(text, NULL);
    rc = ssh_keys_parse(text, size, keys, &err);
    assert(rc == err.rc);
    assert(rc != 0 || (list_length(keys) > 0 && strstr(text, "PRIVATE KEY") == NULL));
    for (size_t i = 0; i < list_length(keys); i++) {
        for (const char *at = text_at(keys, i); *at != '\0'; at++) {
            assert(*at >= ' ' && *at <= '~');
        }
    }
    free(text);
    return 0;
}
