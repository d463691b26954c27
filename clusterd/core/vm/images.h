/*
 * images.h - the record of the image files that each VM last ran on (D10), and VMs whose QEMU holds the
 * only copy of a deleted image (D11).
 *
 * Only a node can compare files. Its agent receives the record before each start and stop, and refuses the
 * action if it would lose data. The core stores the record, and makes no decision that would destroy the
 * last copy of a disk.
 */
#ifndef CLUSTERD_CORE_IMAGES_H
#define CLUSTERD_CORE_IMAGES_H

#include "common/image_list.h"
#include "core/state.h"

#define LEFT_IMAGES_LEVEL 11 /* records can have IMAGE_LEFT and IMAGE_SUCCESSOR */

struct apply;
struct decide;

/* ---- the record of the image files that a VM last ran on ---- */

int apply_vm_images_report(struct apply *a);
void images_describe_report_event(const struct event *e, char *out, size_t size);
/* Initializes the image record of a new VM. The event can list files that look like overlays of the VM's
 * disks, but that an operator has confirmed as harmless. Returns 0, or rejects the event. */
int images_init_record_of_added_vm(struct apply *a, struct vm *vm);
/* Keeps the definition and record of a VM that is being removed, in case it is added again with older
 * disks. */
void images_keep_record_of_removed_vm(struct state *s, struct vm *vm);
/* Returns the record of the last removed VM with this UUID, or NULL. */
const struct removed_vm *images_find_removed_vm_record(const struct state *s, const char *uuid);
/* Updates the record after the VM's definition has switched to other disk files. Returns 0, or rejects the
 * event. */
int images_sync_with_definition(struct apply *a, struct vm *vm);
/* Called when an operator accepts a volume's storage as it is, as after a restore from backup (D9).
 * Removes the files on that volume from the image records, except from those of running VMs. */
void images_clear_records_on_volume(struct state *s, const struct volume *v);
/* Appends the VM's record to the image list in `out`. */
void images_list_recorded_files(const struct vm *vm, struct buf *out);
/* Returns the nodes where all of the VM's volumes are online. */
node_set vm_nodes_with_volumes_online(const struct state *s, const struct vm *vm);
/* Frees the records of all removed VMs. */
void images_free_removed_vm_records(struct state *s);

/* ---- jobs ---- */

/* Called when a job of the VM is committed. Counts the starts and restores since the image record was last
 * reported, because each might have changed the files. */
void images_count_vm_launch(const struct apply *a, struct vm *vm, enum job_kind kind);
/* Rejects a job that would destroy the last copy of a disk (D11). */
int images_check_job_keeps_last_copy(struct apply *a, const struct vm *vm, enum job_kind kind);
/* Handles a finished job of the VM. Returns true if the agent refused the job because an image file is
 * outdated or deleted, and the operation has therefore failed. */
bool images_handle_job_result(struct apply *a, struct vm *vm, const struct job *j);
/* Whether the job, if it succeeds, ends the QEMU process in which the VM runs on that node. */
bool images_job_ends_qemu(const struct vm *vm, enum job_kind kind, uint32_t node);
/* Whether the agent must leave the VM running if one of its images has been deleted or replaced (D11). */
bool images_job_needs_guard(const struct state *s, const struct vm *vm, enum job_kind kind, uint32_t node);
/* These derive vm->has_backing_files and vm->directories. */
bool images_record_has_backing_files(const struct vm *vm);
uint64_t images_directory_filter(const struct vm *vm);

/* What the caller already knows about the disks of stopped VMs. */
struct images_survey {
    uint64_t index; /* it has read those of the VMs that have not changed since this entry; 0: none */
    /* The operations with these IDs are starts by the same command, and do not count as a change. */
    uint64_t first_op, last_op;
};

/* Appends the disks of other VMs that might be overlays of this VM's disks (IMAGE_OTHER), and disks in the
 * same directories that are known not to be (IMAGE_SKIP). vm is NULL for a VM that is not added yet. With
 * `include_all_stopped_vms`, used for an operator's command, the disks of all stopped VMs count as possible
 * overlays. */
void images_list_disks_of_other_vms(const struct state *s, const struct vm *vm, uint32_t node,
                                    bool include_all_stopped_vms, struct images_survey survey,
                                    struct buf *out);

/* ---- the last copy of a deleted image (D11) ---- */

/* Whether only the VM's QEMU still has the data of an image. *lost receives the first such image; `lost`
 * may be NULL. */
bool vm_holds_last_copy_of_image(const struct state *s, const struct vm *vm, struct image_entry *lost);
/* If the VM holds the last copy of an image, writes why it must keep running and how to rescue the data,
 * and returns true. */
bool last_copy_describe_data_loss_risk(const struct state *s, const struct vm *vm, char why[TEXT_SIZE],
                                       char hint[TEXT_SIZE]);
/* Rejects an operator's command that would stop a VM which holds the last copy of an image. */
int last_copy_reject_if_held_by_vm(struct apply *a, const struct vm *vm);
/* Fails an operation that would stop a VM which holds the last copy of an image, and prevents a new such
 * operation. Returns true if the caller must decide nothing more for the VM. */
bool decide_to_protect_last_image_copy(struct decide *d, const struct vm *vm, const struct op *o);

#endif
