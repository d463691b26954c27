/* mac.h - the MAC addresses of a domain's network cards. */
#ifndef CLUSTERD_DOMAIN_MAC_H
#define CLUSTERD_DOMAIN_MAC_H

#include "domain/domain.h"

#define MAC_SIZE 18

/* Writes the card's address in lower case, with two digits in each group. Returns false if the device has no
 * address that libvirt can read. */
bool mac_of_card(const struct domain_device *card, char out[MAC_SIZE]);
/* Returns true if the domain XML may contain this address. Faster than parsing, but also matches inside
 * XML comments. */
bool mac_in_text(const char *xml, const char *mac);
/* Returns a Bloom filter of the addresses that mac_in_text() would find. Two domains can share an address
 * only if mac_summaries_overlap() is true for their filters. */
uint64_t mac_summary(const char *xml);
bool mac_summaries_overlap(uint64_t a, uint64_t b);
/* Converts addresses in the notation of Windows or network switches to libvirt's. See adapt.h. */
void mac_adapt(struct domain *d, struct buf *said);
/* Refuses an address that libvirt would refuse at the VM's start. */
int mac_check(const struct domain_device *card, struct err *err);

#endif
