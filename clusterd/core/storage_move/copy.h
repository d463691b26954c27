/*
 * copy.h - the files of a VM that move to other volumes (struct vm_copy): their new names, and which of them
 * are to be deleted (D3).
 */
#ifndef CLUSTERD_CORE_COPY_H
#define CLUSTERD_CORE_COPY_H

#include "common/buf.h"
#include "core/state.h"

#define COPY_TAG_SIZE 64
#define TARGETS_LEVEL 7 /* disks can move to Ceph and to named targets */

/*
 * D3: what is in a copy's name, and in no other's: the term and index of its command. After a forced quorum
 * (A16) indices repeat, terms do not. again: of several files that would get one name; 0: the first.
 */
void copy_tag(uint64_t term, uint64_t index, unsigned again, char out[COPY_TAG_SIZE]);
/*
 * The path of a copy of `from`, which lies below the volume path `volume`, on another volume: the same one
 * with ".m" and the tag before the extension, in the place of that which a move before has left there. False:
 * it is too long.
 */
bool copy_name(const char *from, const char *volume, const char *to_volume, const char *tag,
               char out[PATH_SIZE]);
/* The folder of what the VM's firmware keeps (domain/firmware.h), on that volume. False: it is too long. */
bool copy_folder(const struct vm *vm, const char *volume, char out[PATH_SIZE]);

/* Appends FROM and TO of each file that a job of that kind is about, a path a line: JOB_MIRROR,
 * JOB_MAKE_DISKS: those that have not moved yet; JOB_COPY, JOB_MIGRATE: also those that follow later;
 * JOB_SETTLE: also those that have moved. */
void copy_list(const struct vm_copy *c, enum job_kind kind, struct buf *b);
/* It has files that move, and none of them waits for anything: all are copied, or follow later. */
bool copy_is_done(const struct vm_copy *c);
/* It has such that follow when the VM is off. */
bool copy_has_later(const struct vm_copy *c);
/* D3: appends what JOB_DELETE is to delete, a path a line: what no definition in the cluster names. Returns
 * how many; b may be NULL. */
unsigned copy_waste(const struct state *s, const struct vm *vm, struct buf *b);
/* Another VM that has that file, too: a template below several VMs' disks, or a disk that they share; NULL:
 * none. */
const struct vm *copy_shared_with(const struct state *s, const struct vm *vm, const char *path);
/* The list of disks has the path, or what is below it. */
bool copy_names(char (*disk)[PATH_SIZE], unsigned disks, const char *path);
/* Some definition, or a next one, names the path or what is below it. */
bool copy_is_named(const struct state *s, const char *path);
/* It is of no more use there, and can be deleted: not a host's own, and no disk that an operator
 * created. Such a logical volume is listed, but only deactivated. */
bool copy_is_waste(const struct state *s, const char *path);
/* D1: on that node its devices are the disks that it has: it runs, or nodes have said so. */
bool copy_finds_devices(const struct state *s, const struct vm *vm, uint32_t node);
/* There is something to do for its files now, without an operation: clear up, delete, bring after. */
bool copy_is_due(const struct state *s, const struct vm *vm);
/* Something of it lies on the volume, or is to. */
bool copy_is_on(const struct vm_copy *c, const struct volume *v);
/* D5: the VM's QEMU or an agent may have a file of its storage migration open on that volume and node. */
bool copy_uses(const struct state *s, const struct vm *vm, const struct volume *v, uint32_t node);
/* Bytes a second that the copy may write; 0: any. */
uint64_t copy_limit(const struct state *s, const struct vm_copy *c);

/* ---- copy_group.c ---- */

/* RC_OK, or RC_REFUSED where no file can be made. */
int volume_takes_files(const struct volume *v, struct err *e);
/* Something of it is in a group, or is to come to one. */
bool copy_has_group(const struct state *s, const struct vm_copy *c);
/* Disks are to move to targets that are not files, which JOB_MAKE_DISKS creates or checks. */
bool copy_needs_disks(const struct state *s, const struct vm_copy *c);
/* D6: such a job may change what LVM groups have. */
bool copy_changes_groups(enum job_kind kind);
/* A group that both VMs' files are in, or are to come to; NULL: none. */
const struct volume *copy_same_group(const struct state *s, const struct vm *a, const struct vm *b);
/* D6: a group of the VM's files is being changed for another VM. */
bool copy_group_is_busy(const struct state *s, const struct vm *vm, char why[TEXT_SIZE]);

/* ---- copy_target.c ---- */

/* user: for messages, such as "VM 'web1'". */
typedef void disk_user_fn(void *ctx, const char *path, const char *user);
/* D3, D12: visits each block device and network disk that the cluster uses, except the VM's own targets, and
 * each file in use on a volume of the VM's storage migration. */
void copy_disk_users(const struct state *s, const struct vm *vm, disk_user_fn *visit, void *ctx);
/* D12: something has begun to use one of the VM's named targets since its command. */
bool copy_target_is_used(const struct state *s, const struct vm *vm, char why[TEXT_SIZE]);
/* D12: a repeated command may no longer overwrite that target. False: it could not before, either. */
bool copy_forget_target(struct vm *vm, const char *path);

#endif
