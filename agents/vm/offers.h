/*
 * offers.h - lists the hardware and QEMU features of this host, as the "key=value" words of
 * domain/features.h.
 */
#ifndef CLUSTERD_AGENTS_OFFERS_H
#define CLUSTERD_AGENTS_OFFERS_H

#include "common/buf.h"

/* Appends the feature words to out, each followed by a space. capabilities is libvirt's capabilities XML.
 * root is a prefix for all paths, "" except in tests. */
void offers_collect_host_features(const char *capabilities, const char *path_prefix, struct buf *out);
/* Returns a word (static storage) that changes with the host's QEMU, firmware, CPUs or huge pages. It is
 * cheap, because it needs no libvirt. */
const char *offers_host_fingerprint(void);
/* The same for the programs, firmware, settings and certificates that the start of a VM depends on. */
const char *offers_software_fingerprint(void);

#endif
