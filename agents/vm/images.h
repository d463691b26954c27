/*
 * images.h - compares the image files of a VM with the cluster's record of them (D10, D11).
 *
 * The parameter `images` names a file with that record (common/image_list.h), and `image_check` says what to
 * check. Without `image_check` nothing is checked. A new record is printed as lines "record: ENTRY", followed
 * by "recorded: running" or "recorded: stopped".
 */
#ifndef CLUSTERD_AGENTS_IMAGES_H
#define CLUSTERD_AGENTS_IMAGES_H

/* Before a launch, fails if a disk is not the VM's newest state (D10). Returns an OCF code. */
int images_check_before_vm_start(void);

/* Before a stop or save, fails if the running VM holds the last copy of a disk (D11). Returns an OCF code. */
int images_refuse_stop_if_image_deleted(void);
/* After a stop, prints the record with the files' final modification times. */
void images_record_after_vm_stop(void);

#endif
