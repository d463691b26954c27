/* mac.h - the MAC addresses of a domain's network cards. */
#ifndef CLUSTERD_DOMAIN_MAC_H
#define CLUSTERD_DOMAIN_MAC_H

#include "domain/domain.h"

#define MAC_SIZE 18

/* Writes the card's address in lower case, with two digits in each group. Returns false if the device has no
 * address that libvirt can read. */
bool mac_of_card(const struct domain_device *card, char out[MAC_SIZE]);
/* Returns true if the address occurs in a <mac> tag in the XML text. Faster than parsing, but also matches
 * inside XML comments. */
bool mac_occurs_in_xml_text(const char *xml, const char *mac);
/* Returns a Bloom filter of the addresses that mac_occurs_in_xml_text() would find. Two domains can share an
 * address only if mac_bloom_filters_overlap() is true for their filters. */
uint64_t mac_build_bloom_filter(const char *xml);
bool mac_bloom_filters_overlap(uint64_t a, uint64_t b);
/* Rewrites MAC addresses such as 52-54-00-AA-BB-01 or 5254.00aa.bb01 in libvirt's notation, and appends a
 * line to `change_log` for each. After a change, the caller must call domain_renew(). */
void mac_normalize_notation(struct domain *d, struct buf *change_log);
/* Refuses an address that libvirt would refuse at the VM's start. */
int mac_check_is_valid_unicast(const struct domain_device *card, struct err *err);

#endif
