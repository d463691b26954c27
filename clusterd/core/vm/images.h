/*
 * images.h - the image files that each VM last ran on (D10), and VMs whose QEMU has the only copy of one
 * (D11).
 *
 * Only a node can compare files. Its agent gets the record before each start and stop, and refuses both where
 * they would lose data. The core keeps the record, and decides nothing that ends the last copy of a disk.
 */
#ifndef CLUSTERD_CORE_IMAGES_H
#define CLUSTERD_CORE_IMAGES_H

#include "common/image_list.h"
#include "core/state.h"

#define IMAGES_LEVEL 7

struct apply;
struct decide;

/* ---- the record ---- */

int apply_vm_images(struct apply *a);
void images_describe(const struct event *e, char *out, size_t size);
/* A VM is being added: the event may name overlays that an operator has confirmed. 0, or it is rejected. */
int images_added(struct apply *a, struct vm *vm);
/* A VM is being removed: its definition and record are kept, in case it is added again with older disks. */
void images_removed(struct state *s, struct vm *vm);
/* The last VM with this UUID that was removed; NULL: none is remembered. */
const struct removed_vm *images_of_removed(const struct state *s, const char *uuid);
/* Its definition has followed the running VM, or a copy of its disks. 0, or it is rejected. */
int images_follow(struct apply *a, struct vm *vm);
/* An operator has accepted a restored volume as it is (D9), and so the images on it of VMs that do not run.
 */
void images_accept_volume(struct state *s, const struct volume *v);
/* Appends its record. */
void images_list_record(const struct vm *vm, struct buf *out);
/* The nodes where all volumes of its disks are online. */
node_set vm_volumes_online(const struct state *s, const struct vm *vm);
/* Releases what the state remembers of removed VMs. */
void images_free_removed(struct state *s);

/* ---- jobs ---- */

/* A job of the VM is committed. */
void images_job_begins(const struct apply *a, struct vm *vm, enum job_kind kind);
/* D11: rejects a job that would end the last copy of a disk. */
int images_check_job(struct apply *a, const struct vm *vm, enum job_kind kind);
/* A job of the VM has ended. True: its agent refused it because of an image, and the operation has ended. */
bool images_job_ended(struct apply *a, struct vm *vm, const struct job *j);
/* D11: this job has to leave the VM running if an image has lost its name. */
bool images_job_is_guarded(const struct state *s, const struct vm *vm, enum job_kind kind, uint32_t node);
/* Appends the disks of other VMs that may be overlays of this one's (IMAGE_OTHER), and their neighbours that
 * are not (IMAGE_SKIP). vm: NULL for one that is not added yet. thorough: an operator waits for the result.
 */
void images_list_others(const struct state *s, const struct vm *vm, uint32_t node, bool thorough,
                        struct buf *out);

/* ---- D11 ---- */

/* Only its QEMU still has the data of an image; *lost (may be NULL) gets the first such image. */
bool vm_is_last_copy(const struct state *s, const struct vm *vm, struct image_entry *lost);
/* Why such a VM keeps running, and the commands that rescue its disk. False: it is not such a VM. */
bool last_copy_say(const struct state *s, const struct vm *vm, char why[TEXT_SIZE], char hint[TEXT_SIZE]);
/* Rejects an operator's command that would end such a VM. */
int last_copy_check(struct apply *a, const struct vm *vm);
/* Fails an operation that would end such a VM, and begins none. True: nothing else is to be decided. */
bool decide_last_copy(struct decide *d, const struct vm *vm, const struct op *o);

#endif
