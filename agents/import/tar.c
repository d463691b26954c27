#include "import/tar.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "import/foreign_vm.h"

#define NAME_LEN      100
#define SIZE_AT       124
#define SIZE_LEN      12
#define CHECKSUM_AT   148
#define CHECKSUM_LEN  8
#define TYPE_AT       156
#define MAGIC_AT      257
#define PREFIX_AT     345
#define PREFIX_LEN    155
#define EXTENSION_MAX 16384
#define HEADERS_MAX   (3 * TAR_MEMBERS_MAX)

/* A member. GNU and pax headers before it can set its name and size. */
struct entry {
    char name[PATH_MAX];
    uint64_t size;
    bool has_size, sparse;
};

/* A number is octal, or binary if its first bit is set, as for a size from 8 GiB on. */
static bool parse_number(const uint8_t *field, size_t len, uint64_t *out)
{
    size_t at = 0;

    *out = 0;
    if (*field == 0x80) {
        for (at = 1; at < len && *out >> 55 == 0; at++) {
            *out = *out << 8 | field[at];
        }
        return at == len;
    }
    while (at < len && field[at] == ' ') {
        at++;
    }
    for (; at < len && field[at] >= '0' && field[at] <= '7'; at++) {
        *out = *out * 8 + (uint64_t)(field[at] - '0');
    }
    return at == len || field[at] == ' ' || field[at] == '\0';
}

bool tar_is_header(const uint8_t block[TAR_BLOCK])
{
    uint64_t sum = 0, stored;

    for (size_t i = 0; i < TAR_BLOCK; i++) {
        sum += i >= CHECKSUM_AT && i < CHECKSUM_AT + CHECKSUM_LEN ? ' ' : block[i];
    }
    return parse_number(block + CHECKSUM_AT, CHECKSUM_LEN, &stored) && stored == sum;
}

static int damaged(const char *how, struct err *e)
{
    (void)err_set(e, RC_BAD_INPUT, "the archive %s", how);
    err_hint(e, "copy or export it again");
    return RC_BAD_INPUT;
}

/* Each record is "LENGTH KEY=VALUE\n". */
static bool parse_pax_records(char *text, size_t len, struct entry *next)
{
    for (size_t at = 0, length; at < len; at += length) {
        char *key;

        length = strtoul(text + at, &key, 10);
        if (length > len - at || *key != ' ' || key >= text + at + length - 1 ||
            text[at + length - 1] != '\n') {
            return false;
        }
        text[at + length - 1] = '\0';
        if (strncmp(key, " path=", 6) == 0) {
            (void)snprintf(next->name, sizeof next->name, "%s", key + 6);
        } else if (strncmp(key, " size=", 6) == 0) {
            next->has_size = foreign_parse_number(key + 6, INT64_MAX, &next->size);
        } else if (strncmp(key, " GNU.sparse.", 12) == 0) {
            next->sparse = true;
        }
    }
    return true;
}

static int read_extension(const struct untrusted_file *archive, uint64_t at, uint64_t size, bool is_pax,
                          struct entry *next, struct err *e)
{
    char text[EXTENSION_MAX + 1] = "";
    int rc = size <= EXTENSION_MAX ? untrusted_file_read(archive, at, text, size, e)
                                   : damaged("has an extended header that is too large", e);

    if (rc != RC_OK) {
        return rc;
    }
    if (!is_pax) {
        (void)snprintf(next->name, sizeof next->name, "%.*s", PATH_MAX - 1, text);
        return RC_OK;
    }
    return parse_pax_records(text, size, next) ? RC_OK : damaged("has a damaged extended header", e);
}

static bool leaves_directory(const char *path)
{
    return *path == '/' || strncmp(path, "../", 3) == 0 || strstr(path, "/../") != NULL;
}

static int describe_member(const uint8_t *header, struct entry *entry, struct archive_member *out,
                           struct err *e)
{
    const char *text = (const char *)header, *slash;
    bool has_prefix = memcmp(text + MAGIC_AT, "ustar", 6) == 0 && text[PREFIX_AT] != '\0';

    if (entry->name[0] == '\0') {
        (void)snprintf(entry->name, sizeof entry->name, "%.*s%s%.*s", has_prefix ? PREFIX_LEN : 0,
                       text + PREFIX_AT, has_prefix ? "/" : "", NAME_LEN, text);
    }
    slash = strrchr(entry->name, '/');
    if (leaves_directory(entry->name)) {
        return err_set(e, RC_REFUSED, "the archive's member '%s' has a path outside the archive",
                       printable(entry->name).text);
    }
    if (entry->sparse || text[TYPE_AT] == 'S') {
        (void)err_set(e, RC_BAD_INPUT, "the archive stores a sparse file, which cannot be read in place");
        err_hint(e, "unpack the archive with tar, and import the .ovf file");
        return RC_BAD_INPUT;
    }
    (void)snprintf(out->name, sizeof out->name, "%.*s", NAME_MAX, slash != NULL ? slash + 1 : entry->name);
    out->regular = text[TYPE_AT] == '0' || text[TYPE_AT] == '\0' || text[TYPE_AT] == '7';
    return RC_OK;
}

int tar_list(const struct untrusted_file *archive, struct archive_member *members, size_t *count,
             struct err *e)
{
    static const uint8_t end_of_archive[TAR_BLOCK];
    struct entry entry = {0};
    uint64_t at = 0, size;

    *count = 0;
    for (unsigned headers = 0; headers < HEADERS_MAX && *count < TAR_MEMBERS_MAX; headers++) {
        uint8_t header[TAR_BLOCK];
        int rc = untrusted_file_read(archive, at, header, sizeof header, e);

        if (rc != RC_OK || memcmp(header, end_of_archive, sizeof header) == 0) {
            return rc;
        }
        if (!tar_is_header(header) || !parse_number(header + SIZE_AT, SIZE_LEN, &size)) {
            return damaged("has a damaged header", e);
        }
        at += TAR_BLOCK;
        size = entry.has_size ? entry.size : size;
        if (at > archive->size || size > archive->size - at) {
            return damaged("is incomplete", e);
        }
        if (header[TYPE_AT] == 'x' || header[TYPE_AT] == 'L') {
            rc = read_extension(archive, at, size, header[TYPE_AT] == 'x', &entry, e);
        } else if (header[TYPE_AT] != 'g' && header[TYPE_AT] != 'K') {
            members[*count] = (struct archive_member){.offset = at, .size = size};
            rc = describe_member(header, &entry, &members[*count], e);
            *count += header[TYPE_AT] != '5';
            memset(&entry, 0, sizeof entry);
        }
        if (rc != RC_OK) {
            return rc;
        }
        at += (size + TAR_BLOCK - 1) / TAR_BLOCK * TAR_BLOCK;
    }
    return err_set(e, RC_BAD_INPUT, "the archive has more than %d members", TAR_MEMBERS_MAX - 1);
}
