#include "hardware.h"

#include <stdlib.h>
#include <string.h>

#include "common/units.h"
#include "domain/size.h"
#include "output/output.h"

#define MIB        (UINT64_C(1) << 20)
#define DISK_MAX   (UINT64_C(1) << 50)
#define MEMORY_MAX (UINT64_C(1) << 44)
#define CPUS_MAX   255 /* more need an IOMMU in the definition */

int hardware_read_options(struct cli *c, struct hardware *out)
{
    const char *disk = cli_value(c, "disk"), *memory = cli_value(c, "memory"), *cpus = cli_value(c, "cpus");
    uint64_t memory_bytes = 0;
    char *end = NULL;
    unsigned long count = cpus != NULL ? strtoul(cpus, &end, 10) : 0;

    *out = (struct hardware){.cpus = (unsigned)count};
    if (disk != NULL && (!size_parse(disk, 1, DISK_MAX, &out->disk_bytes) || out->disk_bytes < MIB)) {
        return cli_refuse(c, RC_USAGE, "use a size with a unit, such as 20G",
                          "'%.40s' is not a valid disk size", out_clean(disk));
    }
    if (memory != NULL &&
        (!size_parse(memory, MIB, MEMORY_MAX, &memory_bytes) || memory_bytes < SIZE_MEMORY_MIB_MIN * MIB)) {
        return cli_refuse(c, RC_USAGE, "use a size of at least 16M, such as 4G",
                          "'%.40s' is not a valid memory size", out_clean(memory));
    }
    if (cpus != NULL && (*end != '\0' || count < 1 || count > CPUS_MAX)) {
        return cli_refuse(c, RC_USAGE, NULL, "--cpus must be a number from 1 to %d", CPUS_MAX);
    }
    out->memory_mib = (memory_bytes + MIB - 1) / MIB;
    return 0;
}
