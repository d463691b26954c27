/* clone_links.h - keeps a clone from using the original's IP addresses. */
#ifndef CLI_CLONE_LINKS_H
#define CLI_CLONE_LINKS_H

#include "cli.h"
#include "domain/domain.h"

/* Sets the links of the clone's interfaces to down, with a warning. The first one stays connected if it
 * `gets_address`, or is on another network than the original's. Call domain_renew() afterwards. */
void clone_disconnect_interfaces(struct cli *c, const struct domain *original, struct domain *clone,
                                 bool gets_address);

#endif
