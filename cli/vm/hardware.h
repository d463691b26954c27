/* hardware.h - reads the options --disk, --memory and --cpus of a new VM. */
#ifndef CLI_HARDWARE_H
#define CLI_HARDWARE_H

#include "cli.h"

/* A member is 0 if its option was not given. */
struct hardware {
    uint64_t disk_bytes, memory_mib;
    unsigned cpus;
};

/* Returns 0, or the code of the printed error. */
int hardware_read_options(struct cli *c, struct hardware *out);

#endif
