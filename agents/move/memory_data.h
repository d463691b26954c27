/*
 * memory_data.h - estimates how much of a VM's memory is not empty.
 *
 * QEMU's resident size cannot tell: huge pages are allocated in advance, and Windows writes zeros to all
 * memory.
 */
#ifndef CLUSTERD_AGENTS_MEMORY_DATA_H
#define CLUSTERD_AGENTS_MEMORY_DATA_H

#include <stdint.h>
#include <sys/types.h>

/* Returns the bytes of the process's non-empty pages, judged from a few thousand samples. Reads only resident
 * pages, so the process does not grow. Returns UINT64_MAX if its memory cannot be read. */
uint64_t memory_data_of_process(pid_t pid);

/* The same for the QEMU of the agent's VM. Only the first call takes samples. */
uint64_t memory_data_of_vm(const char *uuid);

#endif
