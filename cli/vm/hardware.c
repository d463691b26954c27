#include "hardware.h"

#define MIB (UINT64_C(1) << 20)

struct hardware hardware_from_options(const struct cli *c)
{
    return (struct hardware){.disk_bytes = (uint64_t)cli_number(c, "disk"),
                             .memory_mib = ((uint64_t)cli_number(c, "memory") + MIB - 1) / MIB,
                             .cpus = (unsigned)cli_number(c, "cpus")};
}
