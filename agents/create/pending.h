/*
 * pending.h - the record of disks that are being created, by which they are deleted after a failure (D14).
 *
 * The record is VOLUME/.clusterd/new-disks/ID.json. It is durable before the first disk exists, and is
 * removed when a VM uses the disks or the last one is deleted. Every node looks for such records.
 *
 *   "id", "uuid"     of the creation and of the VM
 *   "node", "boot"   the ID of the node that creates the disks, and its host's boot ID
 *   "index"          that node's journal index when it began
 *   "files"          paths relative to the record's volume
 *   "devices"        logical volumes or Ceph images
 *   "reads_vm"       optional: the UUID of a VM that is read at a point in time, ...
 *   "scratch"        ... and the directory for that, relative to the record's volume
 */
#ifndef CLUSTERD_CREATE_PENDING_H
#define CLUSTERD_CREATE_PENDING_H

#include <json-c/json.h>

#include "common/err.h"

/* `volume` is always the path of the record's volume. */

/* Keeps the cleanup away for as long as this process, or a program that it runs, exists. */
int pending_lock(const char *id, struct err *e);
int pending_write(const char *volume, struct json_object *record, struct err *e);
/* Removes the record, and leaves its disks alone. */
int pending_remove(const char *volume, const char *id, struct err *e);
/* Deletes the record's disks, then the record. Call target_set_access() first. */
int pending_delete_disks(const char *volume, struct json_object *record, struct err *e);
/* Whether the record is complete, and names only files and devices that its creation can have made. */
bool pending_is_valid(struct json_object *record);
/* Passes "storage", "secret" and "lock_volume" from an answer of clusterd to target_set_access(). */
void pending_set_storage_access(struct json_object *answer);

/* Ends a point-in-time read that a killed process on this host has left in the VM's QEMU. */
typedef int pending_end_read(const char *vm_uuid, const char *scratch_dir, struct err *e);

/* Finishes a creation: keeps its disks if a VM uses them, and otherwise deletes them. Returns RC_BUSY if it
 * may still be running, or if this node cannot tell yet. */
int pending_settle(const char *volume, const char *id, pending_end_read *end_read, struct err *e);
/* Calls pending_settle() for each record on this node's volumes. Returns the last error other than RC_BUSY.
 */
int pending_settle_all(pending_end_read *end_read, struct err *e);

#endif
