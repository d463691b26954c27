/* hardware.h - reads the options --disk, --memory and --cpus of a new VM. */
#ifndef CLI_HARDWARE_H
#define CLI_HARDWARE_H

#include "cli.h"

/* A member is 0 if its option was not given. */
struct hardware {
    uint64_t disk_bytes, memory_mib;
    unsigned cpus;
};

struct hardware hardware_from_options(const struct cli *c);

#endif
