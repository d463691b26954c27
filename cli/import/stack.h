/* stack.h - the Pacemaker resources below a disk or a file system. Resources are those of cib.h, borrowed. */
#ifndef CLI_IMPORT_STACK_H
#define CLI_IMPORT_STACK_H

#include "import.h"

#define STACK_PATH_SIZE 512

bool stack_is_mount(struct json_object *r);
/* The path of the block device that a Filesystem resource mounts; false: it mounts something else. */
bool stack_device(struct json_object *mount, char out[STACK_PATH_SIZE]);
/* The resource that activates the volume group of a device (NULL: none), and the name of its group. */
struct json_object *stack_lvm(struct import *im, const char *device);
const char *stack_group(struct json_object *lvm);
/* Whether the block device of a Filesystem resource is DRBD, or depends on it. */
bool stack_on_drbd(struct import *im, struct json_object *mount);

/* 0 if the block device of the VM resource `vm` can be on a volume of type device. */
int stack_check_device(struct import *im, const char *device, const char *vm, struct err *err);
/* 0 if the file system can be an exclusive volume. Then chain has the resources that the volume replaces,
 * and words has its agents. disks: as for import_volumes(). An error calls the file system "it". */
int stack_exclusive(struct import *im, struct json_object *mount, struct json_object *disks,
                    struct json_object *chain, struct json_object *words, struct err *err);

#endif
