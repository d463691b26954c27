/*
 * contact_file.h - stores this node's last contact with a majority in the run directory, so that restarting
 * clusterd does not renew the lease (S2).
 */
#ifndef CLUSTERD_ADAPTERS_CONTACT_FILE_H
#define CLUSTERD_ADAPTERS_CONTACT_FILE_H

#include <limits.h>

#include "ports/ports.h"

struct contact_file {
    char path[PATH_MAX], boot[40];
    bool failed; /* the last write failed, and that was logged */
};

/* Fills `out`, including the record that an earlier daemon of the boot `boot_id` has left. */
void contact_file_init_port(struct contact_file *f, const char *run_dir, const char *boot_id,
                            struct contact_port *out);

#endif
