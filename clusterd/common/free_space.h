/* free_space.h - how much a download or an upload may take of a file system that others depend on. */
#ifndef CLUSTERD_COMMON_FREE_SPACE_H
#define CLUSTERD_COMMON_FREE_SPACE_H

#include <stdint.h>
#include <sys/statvfs.h>

struct free_space {
    uint64_t available;
    uint64_t reserve; /* must stay free: 1 GiB, or a tenth of a smaller file system */
};

/* Returns false and sets errno after a failure. */
static inline bool free_space_read(int fd, struct free_space *out)
{
    const uint64_t most = UINT64_C(1) << 30;
    struct statvfs status;

    if (fstatvfs(fd, &status) < 0) {
        return false;
    }
    out->available = (uint64_t)status.f_bavail * status.f_frsize;
    out->reserve = (uint64_t)status.f_blocks * status.f_frsize / 10;
    out->reserve = out->reserve < most ? out->reserve : most;
    return true;
}

#endif
