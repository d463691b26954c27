/* guest_writes.h - tells whether a guest that was asked to shut down is still writing to its disks. */
#ifndef CLUSTERD_AGENTS_GUEST_WRITES_H
#define CLUSTERD_AGENTS_GUEST_WRITES_H

#include <libvirt/libvirt.h>

/* Reads the write counters of the agent's VM. dom is NULL if libvirt does not answer. */
void guest_writes_sample(virDomainPtr dom);
/* Takes another sample. Returns false only if the samples show no write within the last minute. */
bool guest_may_be_writing(virDomainPtr dom);

#endif
