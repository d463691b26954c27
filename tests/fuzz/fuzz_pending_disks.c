/* Fuzzes the record of disks that are being created. A valid record names only files of its own creation or
 * VM, and no path contains "..". */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "common/json_access.h"
#include "create/pending.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = strndup((const char *)data, size);
    AUTO_JSON struct json_object *record = json_tokener_parse(text);
    struct json_object *files = pending_is_valid(record) ? get_json(record, "files") : NULL;

    free(text);
    for (size_t i = 0; i < list_length(files); i++) {
        const char *path = text_at(files, i);

        assert(strstr(path, get_text(record, "id")) != NULL ||
               strstr(path, get_text(record, "uuid")) != NULL);
        for (const char *part = path; *part != '\0'; part += strspn(part, "/")) {
            size_t length = strcspn(part, "/");

            assert(length != 2 || strncmp(part, "..", 2) != 0);
            part += length;
        }
    }
    return 0;
}
