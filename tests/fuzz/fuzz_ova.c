/* Any bytes as an OVA, whose members must lie inside it, and as its manifest. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "import/manifest.h"
#include "import/tar.h"
#include "tests/fuzz/fuzz_file.h"

/* Mutations would otherwise never get past a header's checksum. */
static void repair_checksums(uint8_t *data, size_t size)
{
    for (uint8_t *block = data; block + TAR_BLOCK <= data + size; block += TAR_BLOCK) {
        unsigned sum = 0;

        if (memcmp(block + 257, "ustar", 5) != 0) {
            continue;
        }
        memset(block + 148, ' ', 8);
        for (size_t i = 0; i < TAR_BLOCK; i++) {
            sum += block[i];
        }
        (void)snprintf((char *)block + 148, 8, "%06o", sum & 0777777);
    }
}

static void list_members(const uint8_t *data, size_t size)
{
    static struct archive_member members[TAR_MEMBERS_MAX];
    struct untrusted_file archive = {.size = size, .is_scratch = true};
    int fd = fuzz_file(data, size, archive.path);
    size_t count;
    int rc = tar_list(&archive, members, &count, NULL);

    (void)close(fd);
    for (size_t i = 0; rc == RC_OK && i < count; i++) {
        assert(members[i].offset <= size && members[i].size <= size - members[i].offset);
        assert(strchr(members[i].name, '/') == NULL);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    AUTO_FREE uint8_t *copy = calloc(1, size + 1);
    const char *text = (const char *)copy;
    struct manifest_entry entry;

    assert(copy != NULL);
    memcpy(copy, data, size);
    while (manifest_next(&text, &entry, NULL) == 1) {
        assert(strlen(entry.digest) >= 40);
    }
    repair_checksums(copy, size);
    list_members(copy, size);
    return 0;
}
