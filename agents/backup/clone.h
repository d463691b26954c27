/*
 * clone.h - the actions of the program `disks` that create disks (create/new_disks.h). They are here
 * because a clone reads a VM's disks in the same way as a backup.
 */
#ifndef CLUSTERD_BACKUP_CLONE_H
#define CLUSTERD_BACKUP_CLONE_H

#include <json-c/json.h>

#include "common/err.h"

/* Like new_disks_run_request(). A disk of the kind "stream" is a copy of the disk with the same target in
 * "source_vm", which then has "uuid", the setting "freeze", and "definition" if it is stopped. All are read
 * at one point in time.
 */
int clone_create_disks(struct json_object *request, struct json_object *result, struct err *e);
/* Finishes the creation "id" on the volume "home", like pending_settle(). With "keep", the disks stay even if
 * no VM uses them. */
int clone_settle_disks(struct json_object *request, struct json_object *result, struct err *e);
/* Deletes the disks that interrupted commands have left (D14). */
int clone_settle_all_disks(struct err *e);

#endif
