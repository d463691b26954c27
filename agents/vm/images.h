/*
 * images.h - compares the image files of a VM with the cluster's record of them (D10, D11).
 *
 * The parameter `images` names a file with that record (common/image_list.h), and `image_check` says what to
 * check. Without `image_check` nothing is checked. A new record is printed as lines "record: ENTRY", followed
 * by "recorded: running" or "recorded: stopped".
 */
#ifndef CLUSTERD_AGENTS_IMAGES_H
#define CLUSTERD_AGENTS_IMAGES_H

/* D10, before a launch: OCF_SUCCESS, or fails because a disk is not the VM's newest state. */
int images_check_start(void);

/* D11, before a stop or save: OCF_SUCCESS, or fails because the running VM has the last copy of a disk. */
int images_guard(void);
/* After a stop: prints the record with the final times of the files. */
void images_seal(void);

#endif
