/*
 * backup.h - backs up a VM's disks, definition and firmware state to a directory DIR/NAME-UUID.
 *
 * A backup is a replication cycle (cycle.h) whose target is that directory instead of another site.
 * backup.c implements the interface of send.h, and stores the data like a replica (store.h). An
 * interrupted backup therefore leaves the last complete recovery point intact, and the next backup resumes
 * it.
 *
 * These functions are actions of the program `replicas`, which links backup.c instead of send.c.
 */
#ifndef CLUSTERD_REPLICA_BACKUP_H
#define CLUSTERD_REPLICA_BACKUP_H

#include <json-c/json.h>

#include "common/err.h"
#include "replica/send/send.h"

#define BACKUP_KEEP 7 /* default number of recovery points for a new backup */

/*
 * Backs up a VM. The request has "name", "uuid", "settings", "quiet" and:
 * - "volume": the volume for the spool;
 * - "dir": the directory in which the backup's own directory is created;
 * - "keep": the number of recovery points to keep, or 0 for no change;
 * - "definition": the domain XML, if the VM is stopped;
 * - "off_since": the value of that name in clusterd's answer to `replica scratch`; it changes if the
 *   stopped VM is started or modified;
 * - "wait_ms": how long to wait for other operations on the VM.
 *
 * The result has "folder", "time_ms", "quiesced", "points" (their number), and "copied", which is true if
 * the disks were read in full.
 */
int backup_create(struct json_object *request, struct json_object *result, struct err *e);
/* If the request's "dir" is itself a backup, lists that one; otherwise lists all backups in its
 * subdirectories. The result is {"backups": [{"vm", "uuid", "folder", "disk", "points": [{"point",
 * "time_ms", "quiesced", "images"}…]}…]}. */
int backup_list(struct json_object *request, struct json_object *result, struct err *e);
/*
 * Restores a recovery point to new files. Never overwrites an existing file.
 * - Request: "folder" (the backup), "point", "name" (of the restored VM), "volume" (the destination's
 *   path), "quiet", and "copy", which is true if the original VM still exists.
 * - Result: "xml", "settings", "files" (the paths created) and "said" (messages for the operator).
 */
int backup_restore(struct json_object *request, struct json_object *result, struct err *e);

/* Opens the store that a backup cycle writes to, in the backup's directory (s->site->folder). With
 * `create_if_missing`, creates it if it is missing. */
int backup_open_store(const struct sender *s, bool create_if_missing, struct store *store, struct err *e);
/* Opens a backup to read its recovery points. Also works on a read-only file system. */
int backup_open_for_reading(struct store *s, const char *folder, struct err *e);

#endif
