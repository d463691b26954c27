/*
 * install.h - decides, on this host, whether a VM from `virt-install --print-xml` still needs its
 * installation.
 *
 * virt-install can print two XML documents: the first for the installation, and the second for all later
 * starts.
 */
#ifndef CLI_INSTALL_H
#define CLI_INSTALL_H

#include <stdbool.h>
#include <stddef.h>

/* Whether the VM's first start should use the first document: its disk is empty or it has a cloud-init
 * drive, and all installation files exist. Otherwise `why` has the reason, which is empty if there is only
 * one document. */
bool install_is_needed(const char *xml, size_t len, char *why, size_t size);

#endif
