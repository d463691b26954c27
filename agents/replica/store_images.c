/* store_images.c - what is done to whole images: by qemu-img, in steps that may be repeated. */
#include "store_impl.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/rc.h"
#include "base/program.h"
#include "disk/image.h"

#define CLUSTER_BITS  16 /* as large as a delta's blocks: nothing is read to be written */
#define REFCOUNT_BITS 16

/* qemu-img flushes what it writes; this does not rest on its cache mode. */
int image_sync(const char *path, struct err *e)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    int rc =
        fd >= 0 && fsync(fd) == 0 ? RC_OK : err_set(e, RC_IO, "cannot sync '%s': %s", path, strerror(errno));

    if (fd >= 0) {
        (void)close(fd);
    }
    return rc;
}

int image_make(const char *path, uint64_t size, const char *below, struct err *e)
{
    struct qcow2 like = {
        .size = size, .version = 3, .cluster_bits = CLUSTER_BITS, .refcount_bits = REFCOUNT_BITS};
    int fd, rc;

    (void)unlink(path); /* of a try that has not come to its end */
    fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return err_set(e, RC_IO, "cannot make '%s': %s", path, strerror(errno));
    }
    (void)close(fd);
    rc = qcow2_make(path, &like, below, "qcow2", e);
    return rc == RC_OK ? image_sync(path, e) : rc;
}

int image_resize(const char *path, uint64_t size, struct err *e)
{
    char bytes[32];
    int rc;

    (void)snprintf(bytes, sizeof bytes, "%" PRIu64, size);
    rc = program_run(
        (const char *const[]){"qemu-img", "resize", "-q", "--shrink", "-f", "qcow2", path, bytes, NULL}, e);
    return rc == RC_OK ? image_sync(path, e) : rc;
}

int image_merge(const char *path, struct err *e)
{
    return program_run((const char *const[]){"qemu-img", "commit", "-q", "-d", "-f", "qcow2", path, NULL}, e);
}

int image_put_on(const char *path, const char *below, struct err *e)
{
    int rc = program_run((const char *const[]){"qemu-img", "rebase", "-q", "-u", "-f", "qcow2", "-F", "qcow2",
                                               "-b", below, path, NULL},
                         e);

    return rc == RC_OK ? image_sync(path, e) : rc;
}
