/*
 * device_volume.h - a volume of type device: block devices below one path on all nodes, or an LVM group
 * there.
 *
 * Nothing is mounted, and nothing is written: what lies on the devices is the VMs'.
 */
#ifndef CLUSTERD_AGENTS_DEVICE_VOLUME_H
#define CLUSTERD_AGENTS_DEVICE_VOLUME_H

/* Whether the devices are there and answer; prints their size and what they lie on. An OCF code. */
int device_volume_look(const char *name, const char *node, const char *source);
/* From now on the group is none of the cluster's. */
void device_volume_forget(const char *source);

#endif
