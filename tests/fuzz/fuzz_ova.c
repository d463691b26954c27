/* Fuzzes archives, compressed files and OVF manifests. Each member lies inside its archive, and its name has
 * no slash. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "import/archives.h"
#include "import/manifest.h"
#include "import/unpack.h"
#include "tests/fuzz/fuzz_file.h"

#define TAR_BLOCK    512
#define UNPACKED_MAX (1 << 20)

/* libarchive reserves as much memory as a 7z header states, and never touches it. ASAN would. */
/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
const char *__asan_default_options(void);
const char *__asan_default_options(void)
{
    return "max_allocation_size_mb=256:allocator_may_return_null=1";
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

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
    static struct member_list list;
    struct untrusted_file file = {.size = size, .is_scratch = true};
    int fd = fuzz_file(data, size, file.path);
    int rc = unpack_decompress(&file, UNPACKED_MAX, NULL);
    enum packing packing = archives_detect(&file);

    if (rc == RC_OK && (packing == PACKING_TAR || packing == PACKING_ARCHIVE) &&
        archives_list(&file, UNPACKED_MAX, &list, NULL) == RC_OK) {
        for (const struct archive_member *m = list.member; m < list.member + list.count; m++) {
            assert(m->scratch[0] != '\0' || (m->offset <= file.size && m->size <= file.size - m->offset));
            assert(strchr(m->name, '/') == NULL);
        }
    }
    closefrom(fd); /* and the scratch files */
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    AUTO_FREE uint8_t *copy = calloc(1, size + 1);
    const char *text = (const char *)copy;
    struct manifest_entry entry;

    assert(copy != NULL);
    memcpy(copy, data, size);
    (void)manifest_parse_checksum(text, &entry, NULL);
    while (manifest_next(&text, &entry, NULL) == 1) {
        assert(strlen(entry.digest) >= 32);
    }
    repair_checksums(copy, size);
    list_members(copy, size);
    return 0;
}
