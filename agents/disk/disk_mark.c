#include "disk/disk_mark.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <linux/fs.h>

#include "common/buf.h"
#include "common/hash.h"
#include "common/net_disk.h"
#include "common/rc.h"
#include "base/program.h"

#define BEGINNING (4u << 20)
#define BLOCK     4096u
#define BLOCKS    64u        /* besides */
#define SERVED    (1u << 20) /* of a server's disk, which is read as text */

/* As much as there is. */
static int add(int fd, void *buffer, size_t size, uint64_t at, struct hash *sum)
{
    ssize_t n = pread(fd, buffer, size, (off_t)at);

    if (n > 0) {
        *sum = hash_bytes(*sum, buffer, (size_t)n);
    }
    return n < 0 ? errno : 0;
}

int disk_mark(const char *path, uint64_t *bytes, uint64_t *mark)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_DIRECT); /* another host has written there, not this one */
    struct hash sum = {0, 0};
    void *buffer = NULL;
    int why = 0;

    if (fd < 0 || ioctl(fd, BLKGETSIZE64, bytes) < 0) {
        why = errno;
    } else if (posix_memalign(&buffer, BLOCK, BEGINNING) != 0) {
        why = ENOMEM;
    } else {
        why = add(fd, buffer, BEGINNING, 0, &sum);
    }
    for (uint64_t i = 1; i <= BLOCKS && why == 0; i++) {
        why = add(fd, buffer, BLOCK, *bytes / BLOCK * i / (BLOCKS + 1) * BLOCK, &sum);
    }
    *mark = sum.lo;
    free(buffer);
    if (fd >= 0) {
        (void)close(fd);
    }
    return why;
}

/* ---- at a server ---- */

static int read_size(const char *url, uint64_t *bytes, struct err *e)
{
    const char *const args[] = {"qemu-img", "info", "--force-share", "--output=json", "-f", "raw", url, NULL};
    static const char key[] = "\"virtual-size\": ";
    struct buf out = BUF_INIT;
    int rc = program_read(args, &out, e);
    const char *at;

    buf_u8(&out, 0);
    at = rc == RC_OK && !out.failed ? strstr((const char *)out.data, key) : NULL;
    if (rc == RC_OK && (at == NULL || sscanf(at + sizeof key - 1, "%" SCNu64, bytes) != 1)) {
        rc = err_set(e, RC_FAILED, "qemu-img does not say its size");
    }
    buf_fini(&out);
    return rc;
}

/* Lines "OFFSET:  BYTES…"; those with the times that it took are other ones each time. */
static uint64_t sum_dump(const char *text)
{
    struct hash sum = {0, 0};

    for (size_t len; *text != '\0'; text += len + (text[len] == '\n')) {
        size_t digits = strspn(text, "0123456789abcdef");

        len = strcspn(text, "\n");
        if (digits >= 8 && text[digits] == ':') {
            sum = hash_bytes(sum, text, len);
        }
    }
    return sum.lo;
}

int disk_mark_served(const char *disk, uint64_t *bytes, uint64_t *mark, struct err *e)
{
    const char *args[2 * (BLOCKS + 1) + 7] = {"qemu-io", "-r", "-U", "-f", "raw"};
    char url[NET_DISK_SIZE + 8] = "", read[BLOCKS + 1][64];
    struct buf out = BUF_INIT;
    size_t n = 5;
    int rc =
        net_disk_url(disk, url) ? read_size(url, bytes, e) : err_set(e, RC_BAD_INPUT, "it is at no server");

    for (uint64_t i = 0; i <= BLOCKS && rc == RC_OK; i++) {
        uint64_t at = *bytes / BLOCK * i / (BLOCKS + 1) * BLOCK, left = *bytes - at,
                 most = i == 0 ? SERVED : BLOCK;

        (void)snprintf(read[i], sizeof read[i], "read -v %" PRIu64 " %" PRIu64, at,
                       left < most ? left : most);
        args[n++] = "-c";
        args[n++] = read[i];
    }
    args[n++] = url;
    rc = rc == RC_OK ? program_read(args, &out, e) : rc;
    buf_u8(&out, 0);
    if (rc == RC_OK && !out.failed) {
        *mark = sum_dump((const char *)out.data);
    }
    buf_fini(&out);
    if (rc != RC_OK) {
        err_wrap(e, "cannot read disk '%s'", disk);
        err_hint(e, "the host itself has to reach it without a secret: only so it is seen whether it was "
                    "written since");
    }
    return rc == RC_OK ? RC_OK : RC_IO;
}
