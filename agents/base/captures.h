/*
 * captures.h - keeps captures and the actions that conflict with them apart.
 *
 * A backup, clone or replication reads a running VM's disks in a capture (replica/send/capture.h). QEMU
 * hangs, or fails the migration, if a migration or save completes during one. It also refuses to mirror or
 * snapshot a disk that is being captured.
 *
 * Each VM has two locks for this. A capture takes the first, and ends as soon as the second is held. An
 * action takes the second, and then waits until the first is free. Their paths are fixed, because a
 * capture does not know the agents' parameter lock_dir.
 */
#ifndef CLUSTERD_AGENTS_CAPTURES_H
#define CLUSTERD_AGENTS_CAPTURES_H

#include <libvirt/libvirt.h>

#include "base/qmp.h"
#include "common/err.h"

#define CAPTURE_LOCKS   "/run/clusterd/captures"
#define CAPTURE_WAIT_MS 60000 /* the longest wait for a capture to end */
/* Contains the directory UUID, in which QEMU creates the socket "nbd". AppArmor allows that only here. */
#define CAPTURE_SOCKETS "/run/clusterd/replica"
/* Name prefix of the jobs, exports and nodes that a capture creates in QEMU. The disk's name follows it. */
#define CAPTURE_PREFIX "clusterd-replica-"

/*
 * Makes the VM's current capture end, and removes from QEMU what a killed one has left. No other capture
 * begins until the returned descriptor is closed. Returns RC_BUSY if the capture has not ended after
 * wait_ms.
 */
int captures_block(virDomainPtr dom, const char *uuid, long wait_ms, struct err *e);
/* Returns RC_BUSY if captures_block() is in effect for the VM. */
int captures_check_not_blocked(const char *uuid, struct err *e);

/* A clone cannot resume, so an action that is not urgent lets it finish. The clone calls this before its
 * capture, and closes the returned descriptor afterwards. */
int captures_mark_as_clone(const char *uuid);
bool captures_is_clone_running(const char *uuid);

/* Cancels the block jobs of a capture, and waits until they have ended. */
int captures_cancel_jobs(const struct qmp *q, struct err *e);
/* A socket file alone might be left from an earlier QEMU process. */
bool captures_is_socket_listening(const char *path);

#endif
