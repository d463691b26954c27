/*
 * addresses.h - keeps each device at the address where the guest has seen it.
 *
 * At each start, libvirt gives the first free address to a device that has none. Adding or removing one
 * device would therefore move others, and rename the guest's network interfaces. So the definition stores
 * the assigned addresses, and the devices that libvirt adds, such as controllers. Drive addresses are not
 * stored, because libvirt derives them from the target name.
 *
 * Both functions return RC_OK or RC_NO_MEMORY. They set *result to the new XML text, which the caller frees,
 * or to NULL if nothing changes. The rest of the text is preserved.
 */
#ifndef CLUSTERD_DOMAIN_ADDRESSES_H
#define CLUSTERD_DOMAIN_ADDRESSES_H

#include "domain/domain.h"

/* Copies the addresses of the running VM to d, which is the VM's definition `current` or an edit of it. The
 * edit's own changes are kept. */
int addresses_copy_from_live(const struct domain *d, const struct domain *current, const struct domain *live,
                             char **result);
/* Completes an operator's XML with the addresses that it omits and that the stored definition has. Malformed
 * XML is not changed. */
int addresses_inherit(const char *xml, const char *stored_xml, char **result);

#endif
