/*
 * v2v.h - makes a guest boot from virtio devices, with virt-v2v-in-place.
 *
 * The changes go to overlays in scratch files (scratch.h). So the originals stay as they are, and the
 * conversion does not depend on the kind of volume that the disks are copied to.
 */
#ifndef CLUSTERD_AGENTS_V2V_H
#define CLUSTERD_AGENTS_V2V_H

#include "import/package.h"

/* False for a guest that has the drivers at boot without any change. */
bool v2v_is_needed(const struct package *p);
/* Returns RC_NOT_FOUND unless this host has all that the conversion needs. */
int v2v_check_installed(const struct package *p, struct err *e);
/* Converts the guest, and replaces the sources of p's images with the overlays. */
int v2v_convert(struct package *p, struct err *e);

#endif
