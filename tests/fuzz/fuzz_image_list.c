/* Fuzzes the parser of image lists. Each accepted entry is unchanged after it is written and parsed again. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/image_list.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = malloc(size + 1);
    struct image_entry entry, again;
    const char *at = text;

    assert(text != NULL);
    memcpy(text, data, size);
    text[size] = '\0';
    while (image_list_parse_next_entry(&at, &entry)) {
        struct buf b = BUF_INIT;
        const char *written;
        bool read;

        image_list_add(&b, &entry);
        written = image_list_text(&b);
        read = image_list_parse_next_entry(&written, &again);
        assert(read && *written == '\0' && again.kind == entry.kind && again.inode == entry.inode);
        assert(again.mtime_ns == entry.mtime_ns && strcmp(again.path, entry.path) == 0);
        assert(strcmp(again.target, entry.target) == 0);
        buf_fini(&b);
    }
    assert(image_list_is_valid(text) == (*at == '\0'));
    free(text);
    return 0;
}
