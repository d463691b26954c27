/*
 * generation_id.h - the VM generation ID, <genid>. A new ID notifies the guest that its disks went back in
 * time. A Windows domain controller that misses this corrupts directory replication.
 */
#ifndef CLUSTERD_DOMAIN_GENERATION_ID_H
#define CLUSTERD_DOMAIN_GENERATION_ID_H

#include "domain/domain.h"

/* Returns the <genid> element, or NULL. */
struct _xmlNode *generation_id_find(const struct _xmlDoc *domain);
/* Gets the ID in its canonical form, or "" if it is missing or left to libvirt. */
void generation_id_get(const struct _xmlDoc *domain, char id[40]);
/* Replaces the ID with a random one, if the domain has a <genid>. Call domain_renew() afterwards. */
void generation_id_renew(struct _xmlDoc *domain);
/* If an edit has a <genid> without the VM's current ID, returns the edited XML with that ID, which the caller
 * frees. Otherwise returns NULL. */
char *generation_id_keep(const char *old_xml, const char *new_xml);

#endif
