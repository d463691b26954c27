/*
 * disk_job.h - a libvirt block job or backup on a running VM's disks. libvirt neither migrates nor saves the
 * VM until the job has ended.
 *
 * Agents and the state name a job as "TYPE:DISK", with libvirt's words: "active-commit:vda".
 */
#ifndef CLUSTERD_COMMON_DISK_JOB_H
#define CLUSTERD_COMMON_DISK_JOB_H

#include <stddef.h>

#define DISK_JOB_LEVEL 11
#define DISK_JOB_SIZE  48

/* Finds the first job in the text of libvirt's status file of a domain. */
bool disk_job_find(const char *status_xml, char job[DISK_JOB_SIZE]);
/* Writes the job as a reason that can follow the word "because". */
void disk_job_describe(const char *job, char *out, size_t size);
/* Writes how to end the job. Its commands work on the VM's host. */
void disk_job_remedy(const char *job, const char *vm, char *out, size_t size);

#endif
