/* libvirt_status.h - reads the status file that libvirt keeps for each active domain, NAME.xml. */
#ifndef CLUSTERD_COMMON_LIBVIRT_STATUS_H
#define CLUSTERD_COMMON_LIBVIRT_STATUS_H

#include <stdint.h>

bool libvirt_status_says_running(const char *status);
/* `job` is libvirt's name of an asynchronous job, such as "migration out", "save" or "dump". */
bool libvirt_status_has_job(const char *status, const char *job);
/* Whether libvirt has passed a QMP command on to this QEMU. */
bool libvirt_status_has_custom_monitor(const char *status);
/* Hashes the domain XML, and the block nodes and block jobs before it. libvirt rewrites the rest in each
 * phase of a migration, and for each QMP command that it passes on. Returns 0 if there is no domain XML. */
uint64_t libvirt_status_hash_definition(const char *status);
/* Hashes the disks, with their backing chains. */
uint64_t libvirt_status_hash_disks(const char *status);

#endif
