/* scsi_keys.h - the SCSI commands for persistent reservation keys (SPC-4), sent down one path. */
#ifndef CLUSTERD_AGENTS_HOST_SCSI_KEYS_H
#define CLUSTERD_AGENTS_HOST_SCSI_KEYS_H

#include <stdint.h>

enum scsi_outcome {
    SCSI_GOOD,
    SCSI_CONFLICT, /* RESERVATION CONFLICT */
    SCSI_REFUSED,  /* any other error from a LUN that is ready */
    SCSI_NO_ANSWER /* the path is down, or does not lead to a LUN that is ready */
};

struct scsi_result {
    enum scsi_outcome outcome;
    char text[64]; /* describes an outcome other than SCSI_GOOD */
};

/* Counts the LUN's registrations with this key, on any path. `fd` is a path's block device. */
struct scsi_result scsi_count_key(int fd, uint64_t key, unsigned *count);
/* Succeeds only if this path is registered with the key. It never adds or removes a registration. */
struct scsi_result scsi_test_registration(int fd, uint64_t key);
/* Registers the path, which lets this host write through it even after fencing (D20). */
struct scsi_result scsi_register(int fd, uint64_t key);

#endif
