/*
 * watchdog.h - holds and feeds the host's watchdog device (W6). A separate thread feeds the device,
 * because the main loop may stall. The thread knows only when its lease expires (W1).
 *
 * The lease is also stored in a file in the run directory. A daemon that restarts within the lease
 * continues feeding. A daemon that starts later does not open the device, because opening also feeds it.
 *
 * A FIFO can stand in for a device: each byte feeds it, ',' feeds it for half the timeout, and 'V' disarms
 * it.
 */
#ifndef CLUSTERD_ADAPTERS_WATCHDOG_H
#define CLUSTERD_ADAPTERS_WATCHDOG_H

#include "adapters/conf.h"
#include "ports/ports.h"

struct watchdog_device;

/* Returns the timeout to set on the device when the lease has left_ms remaining. The kernel feeds a
 * watchdog once more when the process that has it open exits or crashes, possibly after the lease has
 * expired. Near the end of the lease the timeout is therefore halved, so that the reset still happens
 * within the time that the other nodes expect (W1). */
static inline uint32_t watchdog_wait_ms(uint32_t timeout_ms, uint64_t left_ms)
{
    return left_ms >= timeout_ms ? timeout_ms : timeout_ms / 2;
}

/* Returns NULL if the host has no watchdog (err->rc is 0) or the device is unusable (err says why). `boot_id`
 * is this host's boot ID. */
struct watchdog_device *watchdog_open(const struct conf *conf, const char *boot_id, struct err *err);
/* Fills `out` with this watchdog's callbacks and settings. Leaves it unchanged if w is NULL. */
void watchdog_init_port_callbacks(struct watchdog_device *w, struct watchdog_port *out);
/* Stops feeding the watchdog. Unless it was disarmed before, it resets the host if no new daemon starts in
 * time. */
void watchdog_close(struct watchdog_device *w);

#endif
