/*
 * install.h - `virt-install --print-xml` prints two documents: the VM is installed by the first one, and
 * starts by the second from then on. Whether there is something to install is seen on this host.
 */
#ifndef CLI_INSTALL_H
#define CLI_INSTALL_H

#include <stdbool.h>
#include <stddef.h>

/* Whether the VM's first start is to use the first of the text's documents: its disk is empty, or it has a
 * drive for cloud-init, and all that it needs is there. Else why[] says why not; it is empty where there is
 * one document. */
bool install_is_due(const char *xml, size_t len, char *why, size_t size);

#endif
