/*
 * backup.h - backups: a VM's disks, definition and what its firmware keeps, in a folder DIR/NAME-UUID.
 *
 * A backup is a cycle (cycle.h) that has that folder in the place of another site: backup.c answers
 * what a cycle asks, as send.c does in the replicator, and keeps the folder as a site keeps a replica
 * (store.h). So a backup that is interrupted anywhere leaves the last whole point as it was, and the next one
 * goes on.
 *
 * These are actions of the program `replicas`, which has backup.c instead of send.c.
 */
#ifndef CLUSTERD_REPLICA_BACKUP_H
#define CLUSTERD_REPLICA_BACKUP_H

#include <json-c/json.h>

#include "common/err.h"
#include "replica/send/send.h"

#define BACKUP_KEEP 7 /* points that a new folder keeps, unless somebody says otherwise */

/*
 * {"name", "uuid", "volume": for the spool, "dir": DIR, "keep": 0 as before, "settings",
 *  "definition": of a VM that is off, "off_since": from clusterd's answer to `replica scratch`,
 *  "wait_ms": for others who are at work on the VM, "quiet"}:
 * {"folder", "time_ms", "quiesced", "copied": all was read, "points"}
 */
int backup_make(struct json_object *request, struct json_object *result, struct err *e);
/* {"dir"}: {"backups": [{"vm", "uuid", "folder", "points": [{"point", "time_ms", "quiesced", "images"}…]}…]}:
 * the one that `dir` is, or all that are in it. */
int backup_look(struct json_object *request, struct json_object *result, struct err *e);
/*
 * {"folder", "point", "name", "volume": the path of one, "copy": the VM itself is there, "quiet"}:
 * {"xml", "settings", "files": [PATH…]: what was made, "said": [TEXT…]}. No file that is there is written.
 */
int backup_restore(struct json_object *request, struct json_object *result, struct err *e);

/* Opens the folder that a cycle of backup.c has: the site's. */
int backup_open(const struct sender *s, bool make, struct store *store, struct err *e);
/* Opens any backup, to read what is in its points; one on a medium that is mounted to be read is as good. */
int backup_read(struct store *s, const char *folder, struct err *e);

#endif
