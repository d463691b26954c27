/*
 * images.h - compares the image files of a VM with the cluster's record of them (D10, D11).
 *
 * The parameter `images` names a file with that record (common/image_list.h), and `image_check` says what to
 * check. Without `image_check` nothing is checked. A new record is printed as lines "record: ENTRY", followed
 * by "recorded: running" or "recorded: stopped".
 */
#ifndef CLUSTERD_AGENTS_IMAGES_H
#define CLUSTERD_AGENTS_IMAGES_H

/* Before a start, fails if an image might not hold the VM's latest data, because it was replaced or
 * modified, or has a newer overlay (D10) or a marker (image_marks.h). Returns an OCF code. */
int images_check_before_vm_start(void);

/* The same for the disks that are about to be hot-plugged, which are the only disks in `added`. */
struct domain;
int images_check_before_hotplug(const struct domain *added);
/* Before a stop or save, fails if an image was deleted or replaced, so that only the running QEMU still
 * has its data (D11). Returns an OCF code. */
int images_refuse_stop_if_image_deleted(void);
/* Whether the cluster has asked for that check. */
bool images_are_guarded(void);
/* That check, for a child process: it overwrites `vm`, and hangs if the storage does. Prints a new record if
 * an image is lost. The caller frees `checked`, which gets the files as they were before the check. */
struct image_set;
bool images_report_if_lost(struct image_set *checked);
/* With image_check=running, prints a new record of the VM's images, unless its storage is slow to answer. */
void images_record_running_vm(void);
/* After a stop, prints a new record of the VM's images for the cluster, with their final modification
 * times. */
void images_record_after_vm_stop(void);

#endif
