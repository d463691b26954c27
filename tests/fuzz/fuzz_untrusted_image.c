/* Fuzzes the checks of an imported disk image. An accepted image cannot make QEMU open a file outside the
 * import. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <fcntl.h>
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

/* A quote ends the path. */
static bool is_inside(const char *path)
{
    size_t len = strlen(directory);

    return strncmp(path, directory, len) == 0 &&
           (strncmp(path + len, "/image\"", 7) == 0 || strncmp(path + len, "/base\"", 6) == 0);
}

/* Scans a descriptor as loosely as QEMU does. */
static void assert_extents_are_inside(const char *quoted_path)
{
    char *path = strndup(quoted_path, strcspn(quoted_path, "\""));
    AUTO_FCLOSE FILE *descriptor = fopen(path, "re");
    char line[1024];

    assert(strncmp(path, "/proc/", 6) == 0 && descriptor != NULL);
    free(path);
    while (fgets(line, sizeof line, descriptor) != NULL) {
        assert(strstr(line, "RW") == NULL || is_inside(strchr(line, '"') + 1));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    CLEANUP(untrusted_image_fini) struct untrusted_image image = {0};
    struct untrusted_files files = {0};
    struct untrusted_file base, file;
    struct err e = ERR_INIT;
    int first_free_fd;

    if (directory_fd < 0) {
        create_directory();
    }
    write_file("image", data, size);
    first_free_fd = dup(directory_fd);
    memcpy(files.path, directory, sizeof directory);
    if (untrusted_files_find(&files, "base", &base, NULL) != RC_OK ||
        untrusted_files_find(&files, "image", &file, NULL) != RC_OK) {
        abort();
    }
    (void)image_neighbours_examine(&files, &base, NULL);
    if (untrusted_image_check_file(&files, &file, &image, &e) != RC_OK) {
        assert(e.msg[0] != '\0' && image.source == NULL);
    }
    for (const char *at = image.source; at != NULL && (at = strstr(at, "\"filename\":\"")) != NULL;) {
        at += strlen("\"filename\":\"");
        if (!is_inside(at)) {
            assert_extents_are_inside(at);
        }
    }
    closefrom(first_free_fd); /* the rewritten descriptors */
    return 0;
}
