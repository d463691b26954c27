/*
 * device.h - whether this host has a device, an address or a folder that a VM takes from it.
 */
#ifndef CLUSTERD_AGENTS_DEVICE_H
#define CLUSTERD_AGENTS_DEVICE_H

#include "domain/needs.h"

/* Why the VM would not have it here, to go on behind its name: "is not there"; NULL: it would. For all kinds
 * but images and files. */
const char *device_missing(const struct domain_need *need);

#endif
