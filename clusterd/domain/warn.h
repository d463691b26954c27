/*
 * warn.h - warns about problems in a domain XML that do not make the cluster refuse it, because the VM can
 * still run.
 *
 * Each warning is one line for the operator, and includes the remedy.
 */
#ifndef CLUSTERD_DOMAIN_WARN_H
#define CLUSTERD_DOMAIN_WARN_H

#include "domain/admit.h"

/* Returns why QEMU can neither migrate nor save a VM with an image in this format, or NULL if it can. */
const char *why_image_format_blocks_migration(const char *format);
/* Returns the reason from why_image_format_blocks_migration() for the domain's first image whose format
 * blocks migration, or NULL. */
const char *domain_why_disk_format_blocks_migration(const struct domain *d);

/* Appends warnings to vm->adapted about image formats that block migration, disks in <qemu:commandline>,
 * and MAC addresses or disks that the VM shares with the other VMs in in->other. */
void domain_collect_warnings(struct domain_vm *vm, const struct admission *in);
/* Appends the warning about a MAC address that the VM named `other_vm_name` also has. */
void domain_warn_duplicate_mac(const char *vm_name, const char *mac, const char *other_vm_name,
                               struct buf *warnings);

#endif
