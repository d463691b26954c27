/* nic.h - finds, adds, removes and disconnects the network interfaces of a definition. */
#ifndef CLUSTERD_DOMAIN_NIC_H
#define CLUSTERD_DOMAIN_NIC_H

#include "domain/domain.h"
#include "domain/spec.h"
#include "domain/xml_edit.h"

/* Whether the device is an interface with this MAC address or network, also written as "bridge:NAME". */
bool nic_matches(const struct domain_device *device, const char *name);
/* Returns the only interface that matches, or NULL with err set. */
const struct domain_device *nic_find(const struct domain *d, const char *name, struct err *err);

/* Checks the MAC address of a new interface. */
int nic_check_mac(const struct domain *d, const char *mac, struct err *err);
/* These queue an edit of the text that `d` was loaded from. Without a model, the new interface gets that of
 * the first one. */
int nic_add(const struct domain *d, struct spec_nic nic, struct xml_edit *text, struct err *err);
void nic_set_link(const struct domain_device *nic, bool is_up, struct xml_edit *text);

#endif
