/* Fuzzes the qcow2 metadata walk. A first and a second pass cause no memory error, and report no empty
 * range. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <sys/mman.h>
#include <unistd.h>

#include "agents/disk/qcow2_walk.h"
#include "common/rc.h"

static int visit(void *ctx, struct range part, struct err *e)
{
    (void)ctx;
    (void)e;
    assert(part.at < part.end);
    return RC_OK;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct qcow2_walk w = {.fd = memfd_create("image", MFD_CLOEXEC), .path = "image", .visit = visit};
    ssize_t written = write(w.fd, data, size);

    assert(written == (ssize_t)size);
    if (qcow2_walk_changed_ranges(&w, NULL, 0, NULL) == RC_OK) {
        (void)qcow2_walk_changed_ranges(&w, &(struct range){0, 1 << 20}, 1, NULL);
    }
    qcow2_walk_fini(&w);
    (void)close(w.fd);
    return 0;
}
