/* Fuzzes the record of the old file that `vm migrate --keep` leaves. It never names a file outside the
 * volume, and only the unchanged kept file may be overwritten. An input that begins with '/' is relative to
 * the volume. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/buf.h"
#include "common/origin.h"

static char volume[] = "/tmp/fuzz-origin-XXXXXX", kept[64], image[64], record[64];
static struct stat kept_stat;

static void write_file(const char *path, const void *data, size_t len)
{
    FILE *f = fopen(path, "we");

    if (f == NULL || (len > 0 && fwrite(data, 1, len, f) != len) || fclose(f) != 0) {
        abort();
    }
}

static void remove_volume(void)
{
    (void)unlink(kept);
    (void)unlink(record);
    (void)rmdir(volume);
}

static void make_volume(void)
{
    if (mkdtemp(volume) == NULL || atexit(remove_volume) != 0) {
        abort();
    }
    (void)snprintf(kept, sizeof kept, "%s/kept", volume);
    (void)snprintf(image, sizeof image, "%s/image", volume);
    (void)snprintf(record, sizeof record, "%s/image" ORIGIN_SUFFIX, volume);
    write_file(kept, "data", 4);
    if (stat(kept, &kept_stat) != 0) {
        abort();
    }
}

/* Returns whether the file that the record names may be overwritten. */
static bool check(const void *data, size_t len)
{
    struct origin o;

    write_file(record, data, len);
    if (!origin_find_kept_file(image, volume, &o)) {
        return false;
    }
    assert(strncmp(o.path, volume, strlen(volume)) == 0 && o.path[strlen(volume)] == '/');
    assert(strstr(o.path, "/../") == NULL && strchr(o.path, '\n') == NULL);
    assert(o.obstacle != NULL || o.st.st_ino == kept_stat.st_ino);
    return o.obstacle == NULL;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buf b = BUF_INIT;
    char valid[ORIGIN_SIZE], *path;
    bool reusable;

    if (kept[0] == '\0') {
        make_volume();
    }
    buf_raw(&b, volume, size > 0 && data[0] == '/' ? strlen(volume) : 0);
    buf_raw(&b, data, size);
    (void)check(b.data, b.len);

    /* The same path with the kept file's attributes, which a fuzzer cannot guess. */
    buf_u8(&b, 0);
    path = (char *)b.data;
    path[strcspn(path, "\n")] = '\0';
    origin_format_record(path, &kept_stat, valid);
    reusable = check(valid, strlen(valid));
    assert(reusable || strcmp(path, kept) != 0);
    buf_fini(&b);
    return 0;
}
