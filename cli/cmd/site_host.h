/* site_host.h - `site accept --directory`, which makes a host that is in no cluster a replica site. */
#ifndef CLI_CMD_SITE_HOST_H
#define CLI_CMD_SITE_HOST_H

#include "cli.h"
#include "common/name.h"

/* Makes this host a cluster unless it is in one, and makes `directory` a volume unless it is one. Gets that
 * volume's name. Safe to repeat. Returns 0, or the code of the printed error. */
int site_host_prepare(struct cli *c, const char *directory, char volume[NAME_SIZE]);

#endif
