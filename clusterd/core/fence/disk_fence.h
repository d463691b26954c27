/*
 * disk_fence.h - D7: fence devices that take a node's disks away and leave its power on (fence_scsi, …).
 *
 * The node's QEMU processes run on, and cannot write there any more. So such a fence frees only VMs all of
 * whose files lie on the disks that were cut off, and only once the node has had the time in which it ends
 * its VMs itself (S2). All other claims stay until the node's power is off, or it is back.
 *
 * Which disks a volume lies on is what the node itself has said of it (volume->luns). What was not said, or
 * cannot be compared, is not cut off.
 *
 * SCSI's persistent reservations let only those write that have registered a key. So a node registers its own
 * after each boot (JOB_KEY), before it gets VMs that need it. One that was cut off does not before it has
 * booted: it may have old writes left.
 */
#ifndef CLUSTERD_CORE_DISK_FENCE_H
#define CLUSTERD_CORE_DISK_FENCE_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

/* Its agent does not switch the power off. */
bool fence_cuts_disks(const struct state *s, const struct fence_device *f);
/* … and nodes have to register a key with it. */
bool fence_has_keys(const struct state *s, const struct fence_device *f);
/* How many devices switch the node's power. */
unsigned fences_of_power(const struct state *s, uint32_t node);
/* The next device of a level that does (state_fence_next()). */
const struct fence_device *fence_power_next(const struct state *s, uint32_t node, uint32_t level,
                                            const char *after);
/* The nodes that can run its agent and those of its level, as far as they need the disks themselves. */
node_set fence_hands(const struct state *s, const struct fence_device *f, uint32_t target);
/* That level was successful, and can do no more for this loss. */
bool fence_level_is_over(const struct state *s, uint32_t node, uint32_t level);
/* Some device has cut it off since it booted. */
bool node_is_cut_off(const struct state *s, uint32_t node);

/* Nothing that runs there can write to the volume; or could once all devices had cut off what they can. */
bool volume_is_cut_off(const struct state *s, const struct volume *v, uint32_t node, bool could);
/* The rule: nothing that runs there can write to a file of the VM. */
bool vm_is_cut_off(const struct state *s, const struct vm *vm, uint32_t node);

/* A disk that the volume lies on is one that the device cuts off from this node. */
bool fence_has_volume(const struct state *s, const struct fence_device *f, const struct volume *v,
                      uint32_t node);
/* … or that some file of the VM does. */
bool vm_is_behind(const struct state *s, const struct vm *vm, const struct fence_device *f, uint32_t node);
/* The device registers keys on this block device, as far as its path or its volume shows. */
bool fence_has_disk(const struct state *s, const struct fence_device *f, const char *path);
/* What the node has said of the disks that a volume lies on; NULL or "": nothing. */
void volume_note_luns(struct volume *v, uint32_t node, const char *luns);
/* Whether that would change anything. */
bool volume_luns_differ(const struct volume *v, uint32_t node, const char *luns);

/* The device's nodes that have not tried to register their keys since they booted. */
node_set fence_awaits_keys(const struct state *s, const struct fence_device *f);
/* … of any device: until then its disks may refuse what it writes. */
bool node_awaits_keys(const struct state *s, uint32_t node);
/* The device whose key the node lacks for this VM; NULL: none. */
const struct fence_device *vm_lacks_key(const struct state *s, const struct vm *vm, uint32_t node);
/* The nodes that lack one. */
node_set vm_keyless(const struct state *s, const struct vm *vm);

/* ---- facts (apply/disk_fence.c) ---- */

/* A fence job begins: whether its target still has its keys is not known from now on. */
void disk_fence_begins(struct state *s, const struct fence_device *f, uint32_t node);
/* One has ended well. True: all that it proves is that disks were cut off. */
bool disk_fence_result(struct apply *a, struct node *n, const struct job *j);
/* A lost node has had the time in which it ends its VMs (S2). */
int deadline_ended(struct apply *a);
void disk_fence_node_up(struct state *s, uint32_t node, bool new_boot);
/* The node is no member any more. */
void disk_fence_forget(struct state *s, uint32_t node);
/* A job that registers a node's key is decided; its end; the pause after one that failed is over. */
int check_key_job(struct apply *a, const struct fence_device *f);
void key_result(struct apply *a, const struct job *j, const char *why);
int deadline_unkeyed(struct apply *a);
/* The device does not know the key of a node any more that had one: all register theirs again. */
void disk_fence_keys_lost(struct apply *a, const char *device);
/*
 * Refuses a device whose first key would shut out VMs that run on its disks now, and to lose one that still
 * keeps a node out. f: the new one, or NULL; old: the one that goes, or NULL.
 */
int check_disk_fence(struct apply *a, const struct fence_device *f, const struct fence_device *old);

/* ---- decisions (decide/fence.c) ---- */

void decide_keys(struct decide *d, const struct node *n);

#endif
