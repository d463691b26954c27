#include "host/scsi_keys.h"

#include <endian.h>
#include <errno.h>
#include <scsi/scsi.h>
#include <scsi/sg.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>

/* As for ordinary I/O. A timeout starts the kernel's error recovery, which can reset the LUN. */
#define TIMEOUT_MS 30000
#define TRIES      8 /* each pending unit attention fails one command */
#define KEYS_MAX   1023

#define STATUS_CHECK_CONDITION      0x02
#define STATUS_RESERVATION_CONFLICT 0x18
#define ASC_LUN_NOT_SUPPORTED       0x25

enum { READ_KEYS = 0, REPORT_CAPABILITIES = 2 };             /* PERSISTENT RESERVE IN */
enum { REGISTER = 0, REGISTER_AND_IGNORE_EXISTING_KEY = 6 }; /* PERSISTENT RESERVE OUT */

struct sense {
    unsigned key, code, qualifier;
};

static struct sense read_sense(const uint8_t *data)
{
    bool has_descriptors = (data[0] & 0x7f) >= 0x72;

    return has_descriptors ? (struct sense){data[1] & 0xfU, data[2], data[3]}
                           : (struct sense){data[2] & 0xfU, data[12], data[13]};
}

static struct scsi_result judge(const struct sg_io_hdr *io, struct sense sense)
{
    struct scsi_result r = {SCSI_NO_ANSWER, "no answer"};

    if (io->status == STATUS_RESERVATION_CONFLICT) {
        return (struct scsi_result){SCSI_CONFLICT, "reservation conflict"};
    }
    if (io->status != STATUS_CHECK_CONDITION) {
        return (io->info & SG_INFO_OK_MASK) == SG_INFO_OK ? (struct scsi_result){SCSI_GOOD, ""} : r;
    }
    if (sense.key == RECOVERED_ERROR) {
        return (struct scsi_result){SCSI_GOOD, ""};
    }
    if (sense.key != NOT_READY && sense.key != UNIT_ATTENTION && sense.code != ASC_LUN_NOT_SUPPORTED) {
        r.outcome = SCSI_REFUSED;
    }
    (void)snprintf(r.text, sizeof r.text, "SCSI sense key %x, additional sense %02x/%02x", sense.key,
                   sense.code, sense.qualifier);
    return r;
}

static struct scsi_result send_command(int fd, uint8_t opcode, uint8_t action, void *data, uint16_t size)
{
    uint8_t command[10] = {opcode, action, [7] = (uint8_t)(size >> 8), (uint8_t)size};

    for (unsigned tries = 1;; tries++) {
        uint8_t sense[32] = {0};
        struct sg_io_hdr io = {.interface_id = 'S',
                               .dxfer_direction =
                                   opcode == PERSISTENT_RESERVE_IN ? SG_DXFER_FROM_DEV : SG_DXFER_TO_DEV,
                               .cmdp = command,
                               .cmd_len = sizeof command,
                               .dxferp = data,
                               .dxfer_len = size,
                               .sbp = sense,
                               .mx_sb_len = sizeof sense,
                               .timeout = TIMEOUT_MS};

        if (ioctl(fd, SG_IO, &io) != 0) {
            struct scsi_result r = {errno == EPERM ? SCSI_REFUSED : SCSI_NO_ANSWER, ""};

            (void)snprintf(r.text, sizeof r.text, "%s", strerror(errno));
            return r;
        }
        if (io.status != STATUS_CHECK_CONDITION || read_sense(sense).key != UNIT_ATTENTION ||
            tries == TRIES) {
            return judge(&io, read_sense(sense));
        }
    }
}

struct scsi_result scsi_count_key(int fd, uint64_t key, unsigned *count)
{
    struct {
        uint32_t generation, size;
        uint64_t key[KEYS_MAX];
    } list = {0};
    struct scsi_result r = send_command(fd, PERSISTENT_RESERVE_IN, READ_KEYS, &list, sizeof list);

    *count = 0;
    for (size_t i = 0; r.outcome == SCSI_GOOD && i < KEYS_MAX && i < be32toh(list.size) / sizeof key; i++) {
        *count += be64toh(list.key[i]) == key;
    }
    return r;
}

/* Each registration sets whether all of the LUN's keys survive a power failure (APTPL), so this repeats the
 * current setting. */
static struct scsi_result send_registration(int fd, uint8_t action, uint64_t old_key, uint64_t key)
{
    uint8_t capabilities[8] = {0};
    struct scsi_result r =
        send_command(fd, PERSISTENT_RESERVE_IN, REPORT_CAPABILITIES, capabilities, sizeof capabilities);
    struct {
        uint64_t old_key, key;
        uint8_t obsolete[4], aptpl, reserved[3];
    } parameters = {htobe64(old_key), htobe64(key),
                    .aptpl = r.outcome == SCSI_GOOD && (capabilities[3] & 1) != 0};

    if (r.outcome == SCSI_NO_ANSWER) {
        return r;
    }
    return send_command(fd, PERSISTENT_RESERVE_OUT, action, &parameters, sizeof parameters);
}

/* The list of keys does not name their paths. But only a registered path can replace its key with itself. */
struct scsi_result scsi_test_registration(int fd, uint64_t key)
{
    return send_registration(fd, REGISTER, key, key);
}

struct scsi_result scsi_register(int fd, uint64_t key)
{
    return send_registration(fd, REGISTER_AND_IGNORE_EXISTING_KEY, 0, key);
}
