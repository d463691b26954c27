/* clone.h - gives a copy of a VM's definition its own identity. */
#ifndef CLUSTERD_DOMAIN_CLONE_H
#define CLUSTERD_DOMAIN_CLONE_H

#include "domain/domain.h"

void clone_generate_uuid(char out[40]);
/* Sets the UUID and the generation ID, and removes the fixed ports, sockets and log files, which two VMs
 * cannot share. That is enough for an isolated test copy, whose guest needs its MAC addresses. */
void clone_detach_from_original(struct _xmlDoc *tree, const char *uuid);
/* Also sets the name, and removes the MAC addresses and the paths of the firmware state. The disks stay as
 * they are. Returns RC_OK or RC_NO_MEMORY. */
int clone_set_identity(struct domain *d, const char *name, const char *uuid);
/* Connects the first interface to "bridge:NAME" or "network:NAME", adding one if necessary. For "", removes
 * all interfaces. Returns RC_OK or RC_NO_MEMORY. */
int clone_set_network(struct domain *d, const char *network);
/* Returns RC_REFUSED if the contents of this writable disk cannot be copied. */
int clone_check_disk(const struct domain_disk *disk, struct err *e);

#endif
