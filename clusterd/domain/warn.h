/*
 * warn.h - problems in a domain that the cluster accepts, because the VM can still run.
 *
 * Each warning is a line that is appended to `said`, and includes the remedy.
 */
#ifndef CLUSTERD_DOMAIN_WARN_H
#define CLUSTERD_DOMAIN_WARN_H

#include "domain/admit.h"

/* Returns why QEMU can neither migrate nor save a VM with an image in this format, or NULL if it can. */
const char *format_migration_blocker_reason(const char *format);
/* Returns the reason from format_migration_blocker_reason() for the domain's first image whose format
 * blocks migration, or NULL. */
const char *domain_disk_format_blocker_reason(const struct domain *d);

/* Warns about image formats, disks in <qemu:commandline>, and MAC addresses or disks that the VM shares with
 * one of in->other. */
void domain_collect_warnings(struct domain_vm *vm, const struct admission *in);
/* Appends the warning about a MAC address that the VM named `other` also has. */
void domain_warn_duplicate_mac(const char *vm, const char *mac, const char *other, struct buf *said);

#endif
