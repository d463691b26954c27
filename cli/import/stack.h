/*
 * stack.h - finds the Pacemaker resources that a disk or a file system depends on. Resources are borrowed
 * from the facts (cib.h).
 */
#ifndef CLI_IMPORT_STACK_H
#define CLI_IMPORT_STACK_H

#include "import.h"

#define STACK_PATH_SIZE 512

bool stack_is_mount(struct json_object *r);
/* Writes the path of the block device that a Filesystem resource mounts. Returns false if it mounts
 * something else. */
bool stack_device(struct json_object *mount, char out[STACK_PATH_SIZE]);
/* stack_lvm() returns the resource that activates a device's volume group, or NULL. stack_group() returns
 * that group's name. */
struct json_object *stack_lvm(struct import *im, const char *device);
const char *stack_group(struct json_object *lvm);
/* Whether the block device of a Filesystem resource is DRBD, or depends on it. */
bool stack_on_drbd(struct import *im, struct json_object *mount);

/* Returns 0 if a block device of the VM resource `vm` can be on a volume of type device. */
int stack_check_device(struct import *im, const char *device, const char *vm, struct err *err);
/* Returns 0 if the file system can become an exclusive volume. `chain` then has the resources that the
 * volume replaces, and `words` has the volume's agents. `disks` is as for import_volumes(). Error messages
 * call the file system "it". */
int stack_exclusive(struct import *im, struct json_object *mount, struct json_object *disks,
                    struct json_object *chain, struct json_object *words, struct err *err);

#endif
