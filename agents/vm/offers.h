/* offers.h - the hardware and QEMU features of this host, as the words of domain/features.h. */
#ifndef CLUSTERD_AGENTS_OFFERS_H
#define CLUSTERD_AGENTS_OFFERS_H

#include "common/buf.h"

/* Appends the words, each followed by a space. capabilities: libvirt's XML. root: "" except in tests. */
void offers_collect(const char *capabilities, const char *root, struct buf *out);

#endif
