#include "import/scratch.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/free_space.h"
#include "common/rc.h"
#include "common/units.h"

static const char *directory(void)
{
    const char *chosen = getenv("TMPDIR");

    return chosen != NULL && *chosen != '\0' ? chosen : "/var/tmp";
}

int scratch_create(char path[PATH_MAX], struct err *e)
{
    int fd = open(directory(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);

    if (fd < 0 && errno == EOPNOTSUPP) { /* as on NFS */
        (void)snprintf(path, PATH_MAX, "%s/clusterd-import-XXXXXX", directory());
        fd = mkostemp(path, O_CLOEXEC);
        if (fd >= 0) {
            (void)unlink(path);
        }
    }
    if (fd < 0) {
        return err_set(e, RC_IO, "cannot create a temporary file in '%s': %s", directory(), strerror(errno));
    }
    (void)snprintf(path, PATH_MAX, "/proc/%d/fd/%d", (int)getpid(), fd);
    return fd;
}

int scratch_check_space(int fd, uint64_t bytes, struct err *e)
{
    struct free_space space; /* the journal may be on the same file system */

    if (!free_space_read(fd, &space)) {
        return err_set(e, RC_IO, "cannot read the free space of '%s': %s", directory(), strerror(errno));
    }
    if (space.available < bytes + space.reserve) {
        (void)err_set(e, RC_REFUSED, "'%s' has only %s free for temporary files, and %s must stay free",
                      directory(), size_text(space.available).text, size_text(space.reserve).text);
        err_hint(e, "set TMPDIR to a directory with more free space");
        return RC_REFUSED;
    }
    return RC_OK;
}

bool scratch_is_zero(const uint8_t *data, size_t len)
{
    return len == 0 || (data[0] == 0 && memcmp(data, data + 1, len - 1) == 0);
}

int scratch_write(int fd, uint64_t at, const uint8_t *data, size_t len, struct err *e)
{
    int rc;

    if (scratch_is_zero(data, len)) {
        return RC_OK;
    }
    rc = scratch_check_space(fd, len, e);
    if (rc == RC_OK && pwrite(fd, data, len, (off_t)at) != (ssize_t)len) {
        return err_set(e, RC_IO, "cannot write a temporary file: %s", strerror(errno));
    }
    return rc;
}

int scratch_begin_file(const char *name, struct untrusted_file *out, struct err *e)
{
    *out = (struct untrusted_file){.is_scratch = true};
    (void)snprintf(out->name, sizeof out->name, "%.*s", NAME_MAX, name);
    return scratch_create(out->path, e);
}

int scratch_append(int fd, struct untrusted_file *file, const void *data, size_t len, struct err *e)
{
    file->size += len;
    return scratch_write(fd, file->size - len, data, len, e);
}

int scratch_finish_file(int fd, const struct untrusted_file *file, struct err *e)
{
    if (ftruncate(fd, (off_t)file->size) != 0) {
        return err_set(e, RC_IO, "cannot write a temporary file: %s", strerror(errno));
    }
    return RC_OK;
}

void scratch_discard(const struct untrusted_file *file)
{
    if (file->is_scratch && file->offset == 0) {
        (void)!truncate(file->path, 0);
    }
}

void scratch_describe_as_member(const struct untrusted_file *file, struct archive_member *out)
{
    *out = (struct archive_member){.size = file->size, .regular = true};
    memcpy(out->name, file->name, sizeof out->name);
    memcpy(out->scratch, file->path, sizeof out->scratch - 1);
}
