/*
 * warm.h - imports a running VM from an ESXi host, for cli/vm/import_warm.c.
 *
 * Each pass takes a snapshot, which freezes all earlier layers of the disks, and copies those that are new.
 * The last pass follows the VM's shutdown, and copies the top layers too. The cluster learns of the VM only
 * after the host has unregistered it (H1).
 *
 * Users report that ESXi 7 and 8 lock the frozen layers too on VMFS, so each pass first tests one read of
 * each.
 *
 * Between commands, the import is a record on its volume:
 *
 *   "host", "vmx", "uuid", "options"   the source; the new VM's UUID; the command's options
 *   "snapshot"                         the name of all our snapshots
 *   "disks"                            each with its image's "path", and the "layers" whose copy has begun:
 *                                      {"name", "id", "copied"}
 *   "was_running", "unregistering"     set before the shutdown, and before the VM is unregistered
 *
 * These functions are the steps of import.c.
 */
#ifndef CLUSTERD_AGENTS_WARM_IMPORT_H
#define CLUSTERD_AGENTS_WARM_IMPORT_H

#include "common/json_access.h"

/* Locks the import "name" on the volume at "directory" until this process exits. The result has the "record",
 * if there is one. */
int warm_lock(struct json_object *request, struct json_object **result, struct err *e);
/* Reads the VM through the command line "ssh": the one of the record, or else the one named "vm". The result
 * is that of describe.h, with "vmx". */
int warm_open(struct json_object *request, struct json_object **result, struct err *e);
/* Stores the request's members "set" in the record, which this creates if necessary. */
int warm_store(struct json_object *request, struct json_object **result, struct err *e);
/* Makes passes until one is short. The result has "last_pass_ms". */
int warm_copy(struct json_object *request, struct json_object **result, struct err *e);
/* Shuts the VM down, completes the copy, and unregisters the VM. The result has "was_running". */
int warm_finish(struct json_object *request, struct json_object **result, struct err *e);
/* Leaves the source registered and without our snapshots. Needs "ssh", but not warm_open(). */
int warm_restore_source(struct json_object *request, struct json_object **result, struct err *e);
/* Removes the record, and with "disks" the images first. */
int warm_remove(struct json_object *request, struct json_object **result, struct err *e);

#endif
