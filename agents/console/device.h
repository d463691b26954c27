/* device.h - connects to the VNC display or the serial port of a VM on this host, through libvirt. */
#ifndef CLUSTERD_AGENTS_CONSOLE_DEVICE_H
#define CLUSTERD_AGENTS_CONSOLE_DEVICE_H

#include "common/console.h"

/*
 * Gets a non-blocking socket that carries the raw stream. The VNC server asks for no password on it.
 * Returns RC_BUSY if the VM is leaving this host, or does not run here. Call it once in a process, because
 * a call to libvirt that timed out stays behind in a thread.
 */
int device_open(const char *hypervisor, const struct console_request *r, int *fd, struct err *e);
/* Waits briefly until the VM has received what was written, and closes the socket. */
void device_close(int fd);

#endif
