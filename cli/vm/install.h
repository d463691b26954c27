/*
 * install.h - decides, on this host, whether a VM from `virt-install --print-xml` still needs its
 * installation.
 *
 * virt-install can print two XML documents: the first for the installation, and the second for all later
 * starts.
 */
#ifndef CLI_INSTALL_H
#define CLI_INSTALL_H

#include <stddef.h>

/* Whether the VM's first start should use the installation XML, the first of the two documents in `xml`.
 * It should if all installation files exist, and the VM has an empty disk or a cloud-init drive. Otherwise
 * `why` has the reason, which is empty if there is only one document. */
bool install_is_needed(const char *xml, size_t len, char *why, size_t size);

#endif
