/* Fuzzes the parser of `apt-get --simulate`. Each accepted package name and version is safe as an
 * argument. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "host/update.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = strndup((const char *)data, size);
    AUTO_JSON struct json_object *list = text != NULL ? apt_parse_package_list(text) : NULL;
    AUTO_JSON struct json_object *kept_back = text != NULL ? apt_parse_kept_back(text) : NULL;

    for (size_t i = 0; i < list_length(list); i++) {
        struct json_object *package = json_object_array_get_idx(list, i);
        const char *name = get_text(package, "name"), *to = get_text(package, "to");

        assert(name[0] != '\0' && name[0] != '-' && strpbrk(name, " =/\n") == NULL);
        assert(to[0] != '\0' && strpbrk(to, " =/\n") == NULL);
        assert(apt_list_has_package(list, package));
    }
    for (size_t i = 0; i < list_length(kept_back); i++) {
        assert(text_at(kept_back, i)[0] != '\0' && strpbrk(text_at(kept_back, i), " \033\n") == NULL);
    }
    free(text);
    return 0;
}
