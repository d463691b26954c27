/*
 * machine.h - QEMU's machine types. An alias, such as 'q35', stands for the newest type of that family on
 * the host that starts the VM. The VM can then migrate only to hosts that have exactly that type.
 */
#ifndef CLUSTERD_DOMAIN_MACHINE_H
#define CLUSTERD_DOMAIN_MACHINE_H

#include "domain/features.h"

/* Copies the machine type that the XML requests. If it names none, the result is libvirt's default on x86,
 * and "" elsewhere. */
void machine_get_type_from_xml(const struct _xmlDoc *domain, char type[OFFER_SIZE]);
/* Returns the alias of the type's family, such as "q35" for "pc-q35-7.2" or "q35". Returns NULL for an
 * unknown family. */
const char *machine_get_family_alias(const char *type);
bool machine_is_alias(const char *type);
/* Finds the newest machine type of the alias's family that all these hosts offer. Ignores a host whose
 * list of machine types is missing, or is for another architecture or QEMU binary than the domain's.
 * Returns false if there is no such type. */
bool machine_find_newest_common_type(const struct domain *d, const char *alias,
                                     const char *const *offers_per_host, unsigned host_count,
                                     char type[OFFER_SIZE]);
/* Sets the machine type in the XML tree, without updating any struct domain read from it. Returns false if
 * there is no <os><type>, or if out of memory. */
bool machine_set_type_in_xml(struct _xmlDoc *domain, const char *type);
/* If the machine type in `new_xml` is an alias such as "q35", and `stored_xml` has a versioned type of that
 * family, copies that type to `new_xml`, so that the two definitions do not differ in it. */
void machine_resolve_alias_as_in_stored_xml(struct _xmlDoc *new_xml, const struct _xmlDoc *stored_xml);

#endif
