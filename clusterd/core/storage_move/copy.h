/*
 * copy.h - the files of a storage migration (struct vm_copy): their new names, and which files must be
 * deleted (D3).
 */
#ifndef CLUSTERD_CORE_COPY_H
#define CLUSTERD_CORE_COPY_H

#include "common/buf.h"
#include "core/state.h"

#define COPY_TAG_SIZE 64
#define REUSE_LEVEL   11 /* of --reuse */

/* The files that a VM has on volumes, each once. */
struct vm_files {
    char path[DISKS_MAX][PATH_SIZE];
    unsigned n;
};

/* Lists the VM's disks, followed by the backing files that only their headers name. These come from the
 * record of the images that the VM last ran on (D10). */
void copy_list_vm_files(const struct state *s, const struct vm *vm, struct vm_files *out);
/* If only the header of another image names this backing file, writes that image's path and returns true. */
bool copy_find_image_naming_backing_file(const struct state *s, const struct vm *vm, const char *path,
                                         char image[PATH_SIZE]);
/* Whether copy_list_vm_files() lists the file. */
bool copy_vm_has_file(const struct state *s, const struct vm *vm, const char *path);
/* Whether copy_list_vm_files() or the pending definition has a file on the volume. */
bool copy_vm_has_files_on_volume(const struct state *s, const struct vm *vm, const struct volume *v);

/*
 * Formats the tag that makes a copy's name unique: the journal term and index of the command (D3). The
 * term is needed because indices repeat after a forced quorum (A16). If `duplicate_number` is not 0, it is
 * appended, to tell apart files that would otherwise get the same name.
 */
void copy_format_migration_tag(uint64_t term, uint64_t index, unsigned duplicate_number,
                               char out[COPY_TAG_SIZE]);
/*
 * Builds the path of a copy of `from`, a file below the volume path `from_volume_path`, on `to_volume_path`.
 * The relative path is kept, with ".m" and the tag inserted before the extension, replacing any earlier tag.
 * Returns false if the path is too long.
 */
bool copy_build_target_path(const char *from, const char *from_volume_path, const char *to_volume_path,
                            const char *tag, char out[PATH_SIZE]);
/* Builds the path of the VM's firmware directory (domain/firmware.h) on that volume. Returns false if it
 * is too long. */
bool copy_build_firmware_dir_path(const struct vm *vm, const char *volume_path, char out[PATH_SIZE]);

/* Appends the source and target path of each file that a job of this kind handles, one path per line.
 * JOB_MIRROR and JOB_MAKE_DISKS get the files that have not moved yet. JOB_COPY and JOB_MIGRATE also get
 * the postponed ones (COPIED_LATER), and JOB_SETTLE and JOB_RESUME also those that have moved. */
void copy_list_path_pairs_for_job(const struct vm_copy *c, enum job_kind kind, struct buf *b);
/* Returns the first file in that state, or NULL. */
const struct vm_copied *copy_find_file_in_state(const struct vm_copy *c, enum copied state);
/* Whether every file has been copied, or postponed until the VM gets a new QEMU process. */
bool copy_is_done(const struct vm_copy *c);
/* Whether any file is postponed until the VM gets a new QEMU process (COPIED_LATER). */
bool copy_has_postponed_files(const struct vm_copy *c);
/* Appends the files that JOB_DELETE must delete, one per line, and returns their number. No VM definition
 * in the cluster names these files (D3). b may be NULL. */
unsigned copy_list_deletable(const struct state *s, const struct vm *vm, struct buf *b);
/* Returns another VM that uses the same file, as a backing file or a shared disk, or NULL. */
const struct vm *copy_find_other_vm_using_disk(const struct state *s, const struct vm *vm, const char *path);
/* Whether the list of disks contains the path, or a path below it. */
bool disks_contain_path(char (*disk)[PATH_SIZE], unsigned disks, const char *path);
/* Whether the VM's definition contains the path, or a path below it. A TPM directory appears only in the
 * XML. */
bool copy_definition_has_path(const struct vm *vm, const char *path);
/* Whether any current or pending VM definition contains the path, or a path below it. */
bool copy_path_is_in_use(const struct state *s, const char *path);
/* Whether no VM uses the path and the cluster is allowed to delete it. It is not allowed to delete
 * host-local files, or block devices and network disks that an operator created. An operator's LVM logical
 * volume does count as deletable, but the agent only deactivates it. */
bool copy_path_is_deletable(const struct state *s, const char *path);
/* Whether the VM's block devices are known to be the right ones on that node, because the VM is running or
 * the node has identified them (D1). */
bool copy_vm_block_devices_are_identified(const struct state *s, const struct vm *vm, uint32_t node);
/* Whether a storage migration has left work for a job: finding out whether the VM uses its old or new
 * files, deleting old files, or copying files that had to wait until the VM stopped. Only the first is due
 * while the VM has an operation. */
bool copy_cleanup_is_due(const struct state *s, const struct vm *vm);
/* Returns a VM whose files a copy agent on that node may still be modifying, or NULL (D3). */
const struct vm *copy_find_vm_with_agent_on(const struct state *s, uint32_t node);
/* Whether any source or target of the copy is on the volume. */
bool copy_involves_volume(const struct vm_copy *c, const struct volume *v);
/* Whether the VM's QEMU or an agent might have a file of its storage migration open on that volume and
 * node (D5). */
bool copy_might_have_files_open_on_volume(const struct state *s, const struct vm *vm, const struct volume *v,
                                          uint32_t node);
/* Returns the copy's bandwidth limit in bytes per second, or 0 if it has none. */
uint64_t copy_bandwidth_limit(const struct state *s, const struct vm_copy *c);

/* ---- op/storage.c ---- */

/* Whether the storage migration that event e begins leaves this file of the VM where it is, although its
 * target is another volume. If so, writes the reason and the remedy. */
bool storage_leaves_file(const struct state *s, const struct event *e, const struct vm *vm, const char *path,
                         char why[TEXT_SIZE]);
/* Whether a storage migration cannot move the disk, because the VM does not have it open yet. */
bool storage_is_pending_disk(const struct state *s, const struct vm *vm, const char *path);

/* ---- copy_group.c ---- */

/* Returns RC_OK, or RC_REFUSED if the volume cannot store files. */
int volume_check_can_store_files(const struct volume *v, struct err *e);
/* Whether any source or target of the copy is in an LVM volume group. */
bool copy_uses_lvm(const struct state *s, const struct vm_copy *c);
/* Whether any target is a block device or network disk, which JOB_MAKE_DISKS must create or check. */
bool copy_needs_non_file_target_disks(const struct state *s, const struct vm_copy *c);
/* Whether a job of this kind might modify an LVM volume group (D6). */
bool copy_job_modifies_volume_groups(enum job_kind kind);
/* Returns an LVM volume that the storage migrations of both VMs use, or NULL. */
const struct volume *copy_find_common_lvm_volume(const struct state *s, const struct vm *a,
                                                 const struct vm *b);
/* Whether another VM's job might be modifying an LVM volume group that this VM's storage migration uses
 * (D6). */
bool copy_lvm_volume_group_is_busy(const struct state *s, const struct vm *vm, char why[TEXT_SIZE]);

/* ---- copy_target.c ---- */

/* The callback of copy_for_each_disk_user(). `user` names what uses the disk, for messages, such as "VM
 * 'web1'". */
typedef void disk_user_fn(void *ctx, const char *path, const char *user);
/* Calls `visit` for each disk in use that the VM's storage migration must not overwrite or delete (D3,
 * D12). These are all block devices and network disks in the cluster, except this migration's own targets,
 * and the files on the migration's volumes. */
void copy_for_each_disk_user(const struct state *s, const struct vm *vm, disk_user_fn *visit, void *ctx);
/* Whether an existing disk that the operator named as a target of the VM's storage migration has come into
 * use since the command (D12). */
bool copy_named_target_disk_is_in_use(const struct state *s, const struct vm *vm, char why[TEXT_SIZE]);
/* A VM is allowed to overwrite a target disk that holds a partial copy from its failed storage migration.
 * This withdraws that permission for `path` (D12). Returns false if the VM did not have it. */
bool copy_forbid_overwriting_target_disk(struct vm *vm, const char *path);

#endif
