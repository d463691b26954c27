/*
 * memory_stream.h - has QEMU send a running VM's memory to a pipe, in the format of libvirt's save file.
 *
 * libvirt's own save always stops the VM, and its memory snapshot always resumes it. After this stream, the
 * VM stays paused with its disks closed, so the caller can still choose either. libvirt has no job for the
 * stream. If the reader dies earlier, QEMU cancels it and the guest continues.
 */
#ifndef CLUSTERD_AGENTS_MEMORY_STREAM_H
#define CLUSTERD_AGENTS_MEMORY_STREAM_H

#include <libvirt/libvirt.h>

#include "base/job.h"
#include "common/buf.h"
#include "common/err.h"
#include "domain/domain.h"

#define MEMORY_STREAM_STATUS_SIZE 32

/* Appends what precedes the stream in a save file: libvirt's header and the domain XML. */
int memory_stream_build_header(virDomainPtr dom, const struct domain *live, struct buf *out, struct err *e);
/* Starts the stream, and returns the descriptor from which to read it, or an error code. With
 * `waits_when_paused`, QEMU closes the disks only after the QMP command migrate-continue. */
int memory_stream_begin(virDomainPtr dom, bool waits_when_paused, struct err *e);
/* Gets QEMU's migration status, such as "active". */
int memory_stream_get_status(virDomainPtr dom, char status[MEMORY_STREAM_STATUS_SIZE], struct err *e);
bool memory_stream_has_ended(const char *status);
/* Call this at the end of the data. Succeeds if QEMU has sent all memory and closed the disks. */
int memory_stream_check_complete(virDomainPtr dom, struct err *e);
/* QEMU then resumes the guest if the stream had paused it, unless the stream was complete. */
void memory_stream_cancel(virDomainPtr dom);

/* Lets job_run_watched() watch the stream. */
extern const struct job_driver memory_stream_driver;

#endif
