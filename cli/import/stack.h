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
bool stack_get_mount_device_path(struct json_object *filesystem_resource, char out[STACK_PATH_SIZE]);
/* stack_find_lvm_resource() returns the resource that activates a device's volume group, or NULL.
 * stack_volume_group_name() returns that group's name. */
struct json_object *stack_find_lvm_resource(struct import *im, const char *device);
const char *stack_volume_group_name(struct json_object *lvm_resource);
/* Whether the block device of a Filesystem resource is DRBD, or depends on it. */
bool stack_is_mount_on_drbd(struct import *im, struct json_object *filesystem_resource);

/* Returns 0 if `device`, a disk of the VM resource `vm_resource_id`, can be imported into a volume of type
 * `device`. Otherwise sets `err`. */
int stack_check_device_importable(struct import *im, const char *device, const char *vm_resource_id,
                                  struct err *err);
/* Returns 0 if the Filesystem resource `filesystem_resource` can become an exclusive volume.
 * `replaced_resources_out` then has the Pacemaker resources that the volume replaces, and `agent_list_out`
 * has their agents, each followed by its KEY=VALUE parameters. `vm_disks` lists all VMs' disks, as for
 * import_volumes(). The message in `err` calls the file system "it", so the caller must name it first. */
int stack_build_exclusive_volume_agents(struct import *im, struct json_object *filesystem_resource,
                                        struct json_object *vm_disks,
                                        struct json_object *replaced_resources_out,
                                        struct json_object *agent_list_out, struct err *err);

#endif
