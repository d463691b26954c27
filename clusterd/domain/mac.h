/* mac.h - the MAC addresses of a domain's network cards. */
#ifndef CLUSTERD_DOMAIN_MAC_H
#define CLUSTERD_DOMAIN_MAC_H

#include "domain/domain.h"

#define MAC_SIZE 18

/* Writes the card's address in lower case, with two digits in each group. Returns false if the device has no
 * address that libvirt can read. */
bool mac_of_card(const struct domain_device *card, char out[MAC_SIZE]);
/* Whether a domain XML may have this address. Faster than parsing, but it also finds one in a comment. */
bool mac_in_text(const char *xml, const char *mac);
/* A Bloom filter of the addresses that mac_in_text() would find. Two domains share an address only if their
 * summaries meet. */
uint64_t mac_summary(const char *xml);
bool mac_summaries_meet(uint64_t a, uint64_t b);
/* Rewrites addresses that are written as Windows or switches show them. See adapt.h. */
void mac_adapt(struct domain *d, struct buf *said);
/* Refuses an address that libvirt would refuse at the VM's start. */
int mac_check(const struct domain_device *card, struct err *err);

#endif
