/*
 * arrivals.h - keeps a late live migration off a volume that this node has not verified yet (D9).
 *
 * A migration that was interrupted can remain pending in its source's libvirt, and deliver the VM after the
 * target has rebooted and mounted the volume again. No agent runs on the target then, only libvirt's hook.
 * The hook admits a VM once the volume's nonce has advanced since the mount: the nonce of a copy does not.
 */
#ifndef CLUSTERD_AGENTS_ARRIVALS_H
#define CLUSTERD_AGENTS_ARRIVALS_H

#include "volume/volume_id.h"

/* Before the volume is mounted: refuses all VMs on it. */
int arrivals_hold(const struct volume_id *v, struct err *e);
/* A nonce was read after the mount. From the first such call on, any higher nonce ends the hold. */
void arrivals_note_nonce(const struct volume_id *v, uint64_t nonce);
void arrivals_release(const struct volume_id *v);
/* RC_OK if the VM with that XML may arrive. */
int arrivals_check(const char *xml, struct err *e);

#endif
