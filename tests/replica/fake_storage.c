#include "fake_storage.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/move/target.h"
#include "common/cleanup.h"
#include "common/json_access.h"
#include "common/rc.h"

#define EXTENT (768 << 10)

static const char *path_of(const char *disk)
{
    return disk + strlen(FAKE_STORAGE);
}

static int get_size(const char *disk, uint64_t *bytes, struct err *e)
{
    struct stat st;

    (void)e;
    *bytes = stat(path_of(disk), &st) == 0 ? (uint64_t)st.st_size : 0;
    return RC_OK;
}

static int grow(const char *disk, uint64_t bytes, struct err *e)
{
    static char old_data[EXTENT];
    AUTO_CLOSE int fd = open(path_of(disk), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    uint64_t has;

    memset(old_data, 'x', sizeof old_data);
    for ((void)get_size(disk, &has, e); has < bytes; has += EXTENT) {
        if (write(fd, old_data, EXTENT) != EXTENT) {
            return err_set(e, RC_IO, "cannot write '%s'", disk);
        }
    }
    return RC_OK;
}

static int create(const char *disk, const char *vm_uuid, uint64_t bytes, uint64_t data, struct err *e)
{
    (void)vm_uuid;
    (void)data;
    return grow(disk, bytes, e);
}

static int remove_disk(const char *disk, const char *vm_uuid, struct err *e)
{
    (void)vm_uuid;
    return unlink(path_of(disk)) == 0 || errno == ENOENT ? RC_OK
                                                         : err_set(e, RC_IO, "cannot remove '%s'", disk);
}

static int check_space(const char *disk, uint64_t bytes, uint64_t data, struct err *e)
{
    (void)disk;
    (void)bytes;
    (void)data;
    (void)e;
    return RC_OK;
}

static int describe(const char *disk, xmlNode *source, struct err *e)
{
    (void)e;
    (void)xmlSetProp(source, (const xmlChar *)"dev", (const xmlChar *)disk);
    return RC_OK;
}

static void locate(const char *disk, json_object *options)
{
    put_text(options, "driver", "file");
    put_text(options, "filename", path_of(disk));
}

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker's names */
const struct target_driver *__wrap_target_find_driver_for_disk(const char *disk);

const struct target_driver *__wrap_target_find_driver_for_disk(const char *disk)
{
    static const struct target_driver fake = {.prefix = FAKE_STORAGE,
                                              .xml_type = "block",
                                              .create = create,
                                              .remove = remove_disk,
                                              .describe = describe,
                                              .locate = locate,
                                              .check_space = check_space,
                                              .get_size = get_size,
                                              .grow = grow};

    return strncmp(disk, FAKE_STORAGE, strlen(FAKE_STORAGE)) == 0 ? &fake : NULL;
}
/* NOLINTEND(bugprone-reserved-identifier) */
