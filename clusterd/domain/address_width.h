/* address_width.h - lets an x86 VM address about 1 TiB of memory or more. */
#ifndef CLUSTERD_DOMAIN_ADDRESS_WIDTH_H
#define CLUSTERD_DOMAIN_ADDRESS_WIDTH_H

#include "domain/domain.h"

/*
 * QEMU gives a named CPU model 40 physical address bits, and refuses to start a VM that needs more. This sets
 * the smallest width that is enough, which suits the most hosts. A width that the definition gives, or takes
 * from the host, stays. Returns RC_OK or RC_NO_MEMORY.
 */
int domain_widen_addresses_for_memory(struct domain *d);

#endif
