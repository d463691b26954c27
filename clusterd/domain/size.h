/* size.h - reads and changes a domain's memory size and vCPU count. */
#ifndef CLUSTERD_DOMAIN_SIZE_H
#define CLUSTERD_DOMAIN_SIZE_H

#include <stdint.h>

#include "domain/domain.h"

#define SIZE_MEMORY_MIB_MIN 16                   /* for a new size; anything smaller is a typo */
#define SIZE_MEMORY_MIB_MAX (UINT64_C(64) << 20) /* 64 TiB; anything larger is a typo */
#define SIZE_CPUS_MAX       4096

/* A VM's memory and vCPUs: the maximum (memory_mib, cpus) and the amount in use (current_*). */
struct domain_size {
    uint64_t memory_mib, current_mib; /* rounded up */
    uint32_t cpus, current_cpus;
};

/* Parses an integer from 1 to max. Returns false for any other text. */
bool size_parse_number(const char *text, uint64_t max, uint64_t *out);
/* Returns the number of bytes in a libvirt memory unit ("" means KiB), or 0 for an unknown unit. */
uint64_t size_bytes_per_unit(const char *unit);
/* Parses a memory size as users write it: "4G", "4GiB", "4096M", or MiB without a unit. Returns false if
 * it is invalid. */
bool size_parse_memory(const char *text, uint64_t *mib);

/* Returns the memory size and vCPU count of a domain that has passed domain_admit(). */
struct domain_size domain_get_memory_and_vcpus(const struct domain *d);
/*
 * These two functions set the domain's current memory size or vCPU count. The maximum changes too, but
 * only if it is too small or was equal to the old current amount. Related elements are kept consistent:
 * <currentMemory>, <maxMemory>, the NUMA cell and the topology. Both return 0, or RC_REFUSED with a hint.
 * The caller must then call domain_renew().
 */
int domain_set_memory(struct domain *d, uint64_t mib, struct err *err);
int domain_set_cpus(struct domain *d, uint32_t cpus, struct err *err);

#endif
