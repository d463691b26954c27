/*
 * drill.h - the part of the program `host` that carries out the steps of a drill (N9).
 *
 *     drill.c         the actions
 *     drill_host.c    checks that this host may go down, and crashes its kernel
 *     drill_canary.c  creates, reads and deletes the canary's disk
 *     drill_guest.c   the program that runs in the canary
 *
 * Functions of type int return 0, or a code of rc.h with err set. `root` is "" except in tests, where it is
 * a directory that stands in for /.
 */
#ifndef CLUSTERD_AGENTS_HOST_DRILL_H
#define CLUSTERD_AGENTS_HOST_DRILL_H

#include <stddef.h>
#include <stdint.h>

#include "common/drill_canary.h"
#include "common/err.h"

/*
 * clusterd runs `host drill-STEP` as a job. It reads four lines: the path of the canary's disk, how often
 * the canary should have booted, the UUIDs of the VMs that may run on this host, and the storage servers that
 * the cluster has taken into account (enum storage_server). Returns the exit status.
 */
int drill_run_named_step(const char *step);

/* ---- drill_host.c ---- */

/* Fails if the host runs a QEMU whose UUID is not in `allowed_uuids`, a storage server that is not in
 * `known_servers`, or a quorum device. */
int drill_check_host_is_idle(const char *root, const char *allowed_uuids, uint32_t known_servers,
                             struct err *err);
/* Fails in a container, whose kernel belongs to another machine. */
int drill_check_kernel_is_own(const char *root, struct err *err);
/* Makes the kernel panic, if drill_check_kernel_is_own() allows it. */
int drill_crash_kernel(const char *root, struct err *err);

/* ---- drill_canary.c ---- */

#define CANARY_RECORD_SECTOR 8

/* What the guest writes to that sector, again and again. */
struct canary_record {
    uint32_t counter;
    uint32_t boots;
    uint32_t counter_at_boot; /* as the guest found it on its disk */
};

int canary_create_disk(const char *disk, struct err *err);
int canary_delete_disk(const char *disk, struct err *err);
/* Reads the counter in the last complete line of a serial log. Returns false if that line has none. */
bool canary_parse_acknowledgement(const char *log, size_t len, uint32_t *counter);
/* Stores the last acknowledgement in the serial log next to the disk, where the other nodes can read it. */
int canary_store_acknowledgement(const char *disk, const char *serial_log, struct err *err);
/* Waits for at most wait_ms until the canary has booted `boots` times and writes. After a second boot, it
 * must have found the stored acknowledgement on its disk. */
int canary_check(const char *disk, uint32_t boots, long wait_ms, struct err *err);

/* ---- drill_guest.c ---- */

/* Returns the code of the canary's boot sector (static storage), or NULL on other architectures than x86. */
const unsigned char *canary_boot_code(size_t *size);

#endif
