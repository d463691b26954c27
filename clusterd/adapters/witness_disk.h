/*
 * witness_disk.h - reads and writes the witness disk (A12) through a helper process.
 *
 * I/O to an unreachable disk can block uninterruptibly for hours. A blocked thread would keep the daemon's
 * process alive, and with it the lock that the next daemon needs. The helper process shares none of the
 * daemon's other descriptors, and exits as soon as it can once the daemon has closed it or exited. Until
 * then, no other helper on this host can open the disk, because a delayed write could overwrite newer
 * data.
 */
#ifndef CLUSTERD_ADAPTERS_WITNESS_DISK_H
#define CLUSTERD_ADAPTERS_WITNESS_DISK_H

#include "ports/ports.h"

struct witness_disk;

struct witness_disk_config {
    const char *program; /* borrowed; the helper's path (clusterd/witness.c) */
    /* opened() reports the result of opening the disk, and done() the result of a read or write. For the
     * arguments, see shell_witness_opened() and shell_witness_done(). */
    void (*opened)(void *ctx, uint64_t size, const struct err *err);
    void (*done)(void *ctx, const uint8_t *data, const struct err *err);
    void *ctx;
};

struct witness_disk *witness_disk_new(const struct witness_disk_config *c);
void witness_disk_free(struct witness_disk *d);
void witness_disk_init_port_callbacks(struct witness_disk *d, struct witness_port *port);

/*
 * The helper's protocol. Its arguments are WITNESS_PROTOCOL, "device" or "file", and the path. Its standard
 * input is a socket with one packet per request or reply; the first reply is the result of opening the
 * disk. Its standard output is WITNESS_PIECE bytes of shared memory that hold the data.
 */
#define WITNESS_PROTOCOL "1" /* the protocol version, which must match exactly */
struct witness_io_request {
    uint64_t offset;
    uint32_t len;
    uint32_t write; /* nonzero for a write, 0 for a read */
};
struct witness_reply {
    uint64_t size; /* the disk's size in bytes */
    struct err err;
};

#endif
