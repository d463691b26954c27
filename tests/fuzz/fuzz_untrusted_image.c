/* Any bytes as a stranger's image. QEMU may be given only files of the import, and may find no others. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "disk/image_neighbours.h"
#include "disk/untrusted_image.h"

static char directory[] = "/tmp/fuzz-image-XXXXXX";
static int directory_fd = -1;

static void write_file(const char *name, const void *data, size_t size)
{
    AUTO_CLOSE int fd = openat(directory_fd, name, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

    if (fd < 0 || write(fd, data, size) != (ssize_t)size) {
        abort();
    }
}

static void remove_directory(void)
{
    (void)unlinkat(directory_fd, "image", 0);
    (void)unlinkat(directory_fd, "base", 0);
    (void)unlinkat(directory_fd, "link", 0);
    (void)rmdir(directory);
}

static void create_directory(void)
{
    static const uint8_t zeros[4096];

    if (mkdtemp(directory) == NULL) {
        abort();
    }
    directory_fd = open(directory, O_DIRECTORY | O_CLOEXEC);
    write_file("base", zeros, sizeof zeros);
    if (symlinkat("base", directory_fd, "link") != 0 || atexit(remove_directory) != 0) {
        abort();
    }
}

/* Scans a descriptor as loosely as QEMU does. */
static void assert_extents_are_inside(const char *text)
{
    for (; text != NULL; text = strchr(text, '\n'), text = text != NULL ? text + 1 : NULL) {
        char access[11], type[11], name[512];
        int64_t sectors;

        if (sscanf(text, "%10s %" SCNd64 " %10s \"%511[^\n\r\"]", access, &sectors, type, name) == 4 &&
            strcmp(access, "RW") == 0) {
            const char *plain = name + (strncmp(name, "./", 2) == 0 ? 2 : 0);

            assert(strcmp(plain, "base") == 0 || strcmp(plain, "image") == 0);
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    CLEANUP(untrusted_image_fini) struct untrusted_image image = {0};
    struct err e = ERR_INIT;
    char path[64];

    if (directory_fd < 0) {
        create_directory();
    }
    write_file("image", data, size);
    (void)snprintf(path, sizeof path, "%s/base", directory);
    (void)image_neighbours_examine(path, NULL);
    (void)snprintf(path, sizeof path, "%s/image", directory);
    if (untrusted_image_check(path, &image, &e) != RC_OK) {
        assert(e.msg[0] != '\0' && image.source == NULL);
        return 0;
    }
    for (const char *at = image.source; (at = strstr(at, "\"filename\":\"")) != NULL;) {
        at += strlen("\"filename\":\"");
        assert(strncmp(at, directory, strlen(directory)) == 0);
        at += strlen(directory);
        assert(strncmp(at, "/image\"", 7) == 0 || strncmp(at, "/base\"", 6) == 0);
    }
    if (strcmp(image.format, "vmdk") == 0 && memcmp(data, "KDMV", 4) != 0) {
        char *text = strndup((const char *)data, size);

        assert_extents_are_inside(text);
        free(text);
    }
    return 0;
}
