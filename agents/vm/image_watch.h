/*
 * image_watch.h - cancels the agent's action if one of the VM's images is deleted or replaced meanwhile
 * (D11).
 *
 * When a save or migration ends, a QEMU opens the images by their paths again, and the old one exits.
 */
#ifndef CLUSTERD_AGENTS_IMAGE_WATCH_H
#define CLUSTERD_AGENTS_IMAGE_WATCH_H

/* Does nothing unless the cluster has asked for the check. */
void image_watch_begin(void);
/* `rc` is the action's OCF code. May be called without image_watch_begin(). */
void image_watch_end(int rc);

#endif
