/*
 * switches.h - detects that a running VM has switched a disk to another image, and marks the old image as
 * left (left_images.h, D19).
 *
 * The action `switches` compares a VM's domain XML with the last one that it has seen. clusterd runs it for
 * all VMs whenever libvirt rewrites a status file, and the libvirt hook runs it when a VM stops. It needs
 * neither quorum nor an answer from libvirtd. It keeps these files in /run/clusterd/switches:
 *
 * - NAME.xml: the last XML, plus the left disks that have no marker. The hook writes the first one.
 * - NAME.seen: a checksum of the disks in the status file, once nothing is left to do for them.
 * - NAME.left: the left disks that have no marker, for the cluster (unmarked.h). It outlasts the VM.
 * - NAME.own: exists while a storage migration switches the disks of the paused VM.
 */
#ifndef CLUSTERD_AGENTS_SWITCHES_H
#define CLUSTERD_AGENTS_SWITCHES_H

#include <libvirt/libvirt.h>

/* The paused VM is about to switch to identical copies (D2). Until it runs, it may still start from its old
 * images. */
void switches_begin_own(virDomainPtr dom);
/* The VM has stayed on its images, or the cluster has stored the new ones. Call this before resuming it. */
void switches_end_own(virDomainPtr dom);

#endif
