/*
 * pin_image.h - keeps a running VM on the image file that its QEMU has open (D11).
 *
 * An image has no writer while it is below an overlay, and for a moment when a block copy ends without a
 * pivot. With libvirt's option auto-read-only, QEMU then opens a raw image again by its path. If that path
 * now names another file, the guest would continue on that file, and its own data would be lost.
 *
 * A pin is an unused copy-on-read node, which counts as a writer but conflicts with nobody. blockdev-reopen
 * cannot turn the option off instead, because QEMU 7.2 opens the path again after that command too.
 */
#ifndef CLUSTERD_AGENTS_PIN_IMAGE_H
#define CLUSTERD_AGENTS_PIN_IMAGE_H

#include <libvirt/libvirt.h>

#include "common/err.h"
#include "domain/domain.h"

/* Call this before a block copy or an overlay. `disk` is from the live XML, and may need no pin. */
int pin_image(virDomainPtr dom, const struct domain_disk *disk, struct err *e);
/* Removes all pins, also those of a killed agent, unless a block copy is still running. */
void unpin_images(virDomainPtr dom);

#endif
