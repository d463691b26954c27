/*
 * machine.h - QEMU's machine types. An alias, such as 'q35', means the newest type of its family that the
 * starting host has. A VM can migrate only to hosts that have exactly that type.
 */
#ifndef CLUSTERD_DOMAIN_MACHINE_H
#define CLUSTERD_DOMAIN_MACHINE_H

#include "domain/features.h"

/* Copies the type that the XML asks for. If it names none, that is libvirt's default on x86, and else "". */
void machine_of(const struct _xmlDoc *domain, char type[OFFER_SIZE]);
/* The alias of the type's family: "q35" for "pc-q35-7.2" and for "q35". NULL: the family is unknown. */
const char *machine_alias(const char *type);
bool machine_is_alias(const char *type);
/* The newest type of the alias's family that all these hosts offer to the domain. Hosts whose machine types
 * do not apply to the domain are skipped. False: there is no such type. */
bool machine_newest(const struct domain *d, const char *alias, const char *const *offers, unsigned hosts,
                    char type[OFFER_SIZE]);
/* Changes the tree only. False: it has no <os><type>, or out of memory. */
bool machine_set(struct _xmlDoc *domain, const char *type);
/* For comparisons: where `given` has an alias, it gets the type of that family that `stored` has. */
void machine_resolve_as(struct _xmlDoc *given, const struct _xmlDoc *stored);

#endif
