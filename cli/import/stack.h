/*
 * stack.h - finds the Pacemaker resources that a disk or a file system depends on. Resources are borrowed
 * from the facts (cib.h).
 */
#ifndef CLI_IMPORT_STACK_H
#define CLI_IMPORT_STACK_H

#include "import.h"

#define STACK_PATH_SIZE 512

bool stack_is_filesystem_resource(struct json_object *r);
/* Writes the path of the block device that a Filesystem resource mounts. Returns false if it mounts
 * something else. */
bool stack_get_mount_device_path(struct json_object *mount, char out[STACK_PATH_SIZE]);
/* stack_find_lvm_resource() returns the resource that activates a device's volume group, or NULL.
 * stack_volume_group_name() returns that group's name. */
struct json_object *stack_find_lvm_resource(struct import *im, const char *device);
const char *stack_volume_group_name(struct json_object *lvm);
/* Whether the block device of a Filesystem resource is DRBD, or depends on it. */
bool stack_is_mount_on_drbd(struct import *im, struct json_object *mount);

/* Returns 0 if `device`, a disk of the VM resource `vm`, can be imported into a volume of type `device`.
 * Otherwise sets `err`. */
int stack_check_device_importable(struct import *im, const char *device, const char *vm, struct err *err);
/* Returns 0 if the Filesystem resource `mount` can become an exclusive volume. `chain` then has the
 * Pacemaker resources that the volume replaces, and `words` has their agents, each followed by its
 * KEY=VALUE parameters. `disks` lists all VMs' disks, as for import_volumes(). The message in `err` calls
 * the file system "it", so the caller must name it first. */
int stack_build_exclusive_agent_list(struct import *im, struct json_object *mount, struct json_object *disks,
                                     struct json_object *chain, struct json_object *words, struct err *err);

#endif
