/* drill_canary.c - creates, reads and deletes the disk of a drill's canary (N9). */
#include "host/drill.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "common/rc.h"

#define SECTOR     512
#define BLOCK      4096 /* O_DIRECT works with this size on all storage */
#define DISK_BYTES (1 << 20)
#define LABEL      "clusterd drill canary" /* in the second sector */
#define ACK_SUFFIX ".acknowledged"
#define ACK_DIGITS 8
#define LOG_MAX    (16 << 20)
#define POLL_MS    100

static_assert(CANARY_RECORD_SECTOR * SECTOR % BLOCK == 0, "alignment");

/* Reads past the page cache, because another host may have written the block. Sets errno on failure. */
static bool read_block(const char *disk, off_t offset, unsigned char out[BLOCK])
{
    static alignas(BLOCK) unsigned char block[BLOCK];
    AUTO_CLOSE int fd = files_open(disk, O_RDONLY | O_DIRECT | O_NOFOLLOW | O_CLOEXEC);

    memset(block, 0, sizeof block);
    if (fd < 0 || pread(fd, block, sizeof block, offset) < 0) {
        return false;
    }
    memcpy(out, block, sizeof block);
    return true;
}

static int remove_file(const char *path, struct err *err)
{
    return unlink(path) == 0 || errno == ENOENT
               ? 0
               : err_set(err, RC_IO, "cannot delete '%s': %s", path, strerror(errno));
}

int canary_delete_disk(const char *disk, struct err *err)
{
    const char *name = strrchr(disk, '/');
    char acknowledged[PATH_MAX], saved_state[PATH_MAX];
    unsigned char first[BLOCK];
    int rc;

    if (read_block(disk, 0, first)) {
        if (memcmp(first + SECTOR, LABEL, sizeof LABEL) != 0) {
            return err_set(err, RC_REFUSED, "'%s' is not the disk of a canary; rename that file", disk);
        }
    } else if (errno != ENOENT) {
        return err_set(err, RC_IO, "cannot read '%s': %s", disk, strerror(errno));
    }
    (void)snprintf(acknowledged, sizeof acknowledged, "%s" ACK_SUFFIX, disk);
    (void)snprintf(saved_state, sizeof saved_state, "%.*s/.clusterd/" DRILL_CANARY_UUID ".save",
                   name != NULL ? (int)(name - disk) : 0, disk);
    files_look_anew(disk);
    rc = remove_file(acknowledged, err);
    rc = rc != 0 ? rc : remove_file(saved_state, err);
    return rc != 0 ? rc : remove_file(disk, err);
}

int canary_create_disk(const char *disk, struct err *err)
{
    static unsigned char image[DISK_BYTES];
    size_t size;
    const unsigned char *code = canary_boot_code(&size);

    if (code == NULL) {
        return err_set(err, RC_REFUSED, "the canary runs only on x86-64 hosts");
    }
    if (canary_delete_disk(disk, err) != 0) {
        return err->rc;
    }
    memcpy(image, code, size);
    image[SECTOR - 2] = 0x55;
    image[SECTOR - 1] = 0xaa;
    memcpy(image + SECTOR, LABEL, sizeof LABEL);
    return files_replace(disk, image, sizeof image, 0600, err);
}

bool canary_parse_acknowledgement(const char *log, size_t len, uint32_t *counter)
{
    const char *end = len > 0 ? memrchr(log, '\n', len) : NULL;
    char digits[ACK_DIGITS + 1] = "";

    if (end == NULL || end - log < ACK_DIGITS) {
        return false;
    }
    memcpy(digits, end - ACK_DIGITS, ACK_DIGITS);
    *counter = (uint32_t)strtoul(digits, NULL, 16);
    return strspn(digits, "0123456789abcdef") == ACK_DIGITS;
}

static int read_last_acknowledgement(const char *path, uint32_t *counter, struct err *err)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    int rc = files_read(path, LOG_MAX, &text, err);

    if (rc == 0 && !canary_parse_acknowledgement((const char *)text.data, text.len, counter)) {
        return err_set(err, RC_FAILED, "'%s' has no acknowledgement of the canary", path);
    }
    return rc;
}

int canary_store_acknowledgement(const char *disk, const char *serial_log, struct err *err)
{
    char path[PATH_MAX], line[ACK_DIGITS + 2];
    uint32_t counter = 0;
    int rc = read_last_acknowledgement(serial_log, &counter, err);

    (void)snprintf(path, sizeof path, "%s" ACK_SUFFIX, disk);
    (void)snprintf(line, sizeof line, "%08" PRIx32 "\n", counter);
    return rc != 0 ? rc : files_replace(path, line, strlen(line), 0600, err);
}

static int check_no_write_is_lost(const char *disk, const struct canary_record *record, struct err *err)
{
    struct err cause = ERR_INIT;
    char path[PATH_MAX];
    uint32_t acknowledged = 0;

    (void)snprintf(path, sizeof path, "%s" ACK_SUFFIX, disk);
    files_look_anew(path);
    if (read_last_acknowledgement(path, &acknowledged, &cause) != 0) {
        return err_set(err, RC_FAILED,
                       "the storage has lost a file that was flushed before the crash: %.250s", cause.msg);
    }
    if (record->counter_at_boot < acknowledged) {
        return err_set(err, RC_FAILED,
                       "the storage has lost flushed writes: the canary had acknowledged write %" PRIu32
                       ", but found only write %" PRIu32 " after its restart",
                       acknowledged, record->counter_at_boot);
    }
    return 0;
}

static int read_record(const char *disk, struct canary_record *record, struct err *err)
{
    unsigned char block[BLOCK];

    if (!read_block(disk, (off_t)CANARY_RECORD_SECTOR * SECTOR, block)) {
        return err_set(err, RC_IO, "cannot read '%s': %s", disk, strerror(errno));
    }
    memcpy(record, block, sizeof *record);
    return 0;
}

int canary_check(const char *disk, uint32_t boots, long wait_ms, struct err *err)
{
    struct canary_record first = {0}, now = {0};
    int rc = read_record(disk, &first, err);

    now = first;
    for (long ms = 0; rc == 0 && now.counter == first.counter && ms < wait_ms; ms += POLL_MS) {
        (void)usleep(POLL_MS * 1000);
        rc = read_record(disk, &now, err);
    }
    if (rc != 0) {
        return rc;
    }
    if (now.counter == first.counter) {
        return err_set(err, RC_FAILED, "the canary does not write to its disk");
    }
    if (now.boots != boots) {
        return err_set(err, RC_FAILED, "the canary's disk records %" PRIu32 " boots instead of %" PRIu32,
                       now.boots, boots);
    }
    return boots > 1 ? check_no_write_is_lost(disk, &now, err) : 0;
}
