/*
 * backup.h - backs up a VM's disks, definition and firmware state to a directory DIR/NAME-UUID.
 *
 * A backup is a replication cycle (cycle.h) whose target is that directory instead of another site.
 * It stores the data like a replica (store.h). An interrupted backup therefore leaves the last complete
 * recovery point intact, and the next backup resumes it.
 *
 * These functions are actions of the program `disks`.
 */
#ifndef CLUSTERD_BACKUP_H
#define CLUSTERD_BACKUP_H

#include <json-c/json.h>

#include "common/err.h"
#include "replica/send/send.h"

#define BACKUP_KEEP 7 /* default number of recovery points for a new backup */

/*
 * Backs up a VM. The request has "name", "uuid", "settings", "quiet" and:
 * - "volume": the volume for the spool;
 * - "dir": the directory in which the backup's own directory is created;
 * - "keep": the number of recovery points to keep, or 0 for no change except a rise to "keep_at_least";
 * - "keep_weekly", "keep_monthly" (no change if missing) and "by_operator": see retention.h;
 * - "request": present if the replication service runs the backup (runner.h), which also gets "list";
 * - "definition": the domain XML, if the VM is stopped;
 * - "pending": the pending changes of a running VM, which the warning of a scheduled backup names;
 * - "off_since": the value of that name in clusterd's answer to `replica scratch`; it changes if the
 *   stopped VM is started or modified;
 * - "xml", and "writer" from clusterd's answer: they identify the VM (history.h);
 * - "verify": also verify the history, unless that was done within a week;
 * - "wait_ms": how long to wait for other operations on the VM.
 *
 * The result has "folder", "time_ms", "quiesced", "points" (their number), "deleted_ms", and "copied", which
 * is true if the disks were read in full. It may have "warning" and "damage" (struct history_choice).
 */
int backup_create(struct json_object *request, struct json_object *result, struct err *e);
/* Makes the VM the writer of the history in "dir". The request is otherwise that of backup_create(). */
int backup_hand_over(struct json_object *request, struct json_object *result, struct err *e);
/* If the request's "dir" is itself a backup, lists that one; otherwise lists all backups in its
 * subdirectories. The result is {"backups": [{"vm", "uuid", "folder", "disk", "points": [{"point",
 * "time_ms", "quiesced", "checksums", "images"}…]}…]}, plus the members of history_describe(). A backup whose
 * index cannot be read has "error". */
int backup_list(struct json_object *request, struct json_object *result, struct err *e);
/* Verifies the backup in "folder". The result is {"backup"} as in the list, with "damaged" for each point.
 * Damage is not an error. */
int backup_verify(struct json_object *request, struct json_object *result, struct err *e);
/*
 * Restores a recovery point with new_disks_run_request(), whose request and result have more members here.
 * - Request: "folder" (the backup), "point", "force" (continue after damage), "unencrypted" (consent to a
 *   plain disk), and "copy", which is true if "uuid" is not the original's. The disks are those of
 *   the point.
 * - Result: "xml", "settings", "said" (messages for the operator),
 *   "verified", and "damage": [{"disk", "offset", "length"}…].
 */
int backup_restore(struct json_object *request, struct json_object *result, struct err *e);

/* Opens a backup to read its recovery points. Also works on a read-only file system. */
int backup_open_for_reading(struct store *s, const char *folder, struct err *e);

#endif
