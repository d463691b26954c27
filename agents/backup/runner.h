/*
 * runner.h - the part of the replicator that makes this node's scheduled and requested backups.
 *
 * clusterd's answer to `replica work` has "backups", a list of:
 *   "name", "uuid", "dir", "volume", "keep", "off_since", "must_be_mounted"   for `disks backup`
 *   "request"    the ID of the operator's request, or 0 for a scheduled backup
 *   "begin"      the backup should begin now
 *   "running"    clusterd believes that this node is making it
 *   "scheduled"  the VM has a schedule, and its scheduled backup was not cancelled
 *   "changed"    increases with each operation on the VM
 *   "obstacle"   why the backup must fail, if it must
 * "local_backups" lists those that clusterctl is making on this node, with "name", "uuid" and "request".
 * Reports are the command `backup report` (core/vm/backup.h).
 *
 * A backup is interrupted when its VM leaves this node, or is no longer stopped. It is then still due, and
 * the VM's node continues it.
 */
#ifndef CLUSTERD_BACKUP_RUNNER_H
#define CLUSTERD_BACKUP_RUNNER_H

#include "replica/protocol/work.h"
#include "replica/send/tasks.h"

#define BACKUPS_MAX 16 /* on one node */

struct backup_run {
    struct json_object *work; /* owned; its entry of "backups" when it began; NULL: this slot is free */
    struct task *task;        /* NULL once it has ended */
    int answer;               /* the file that receives the program's output */
    bool is_interrupted;
    struct err end; /* why the program ended, if it could not print that */
};

struct backup_runner {
    struct tasks *tasks;
    const struct daemon *daemon;
    struct backup_run run[BACKUPS_MAX];
};

/* Reports finished backups, interrupts those that are no longer this node's, and begins the due ones. Returns
 * true if it has begun or finished one, so that another may be waiting. */
bool backup_runner_update(struct backup_runner *r, const struct work *w);
/* Must be called when a TASK_BACKUP has ended, before its slot is freed. */
void backup_runner_handle_task_end(struct backup_runner *r, const struct task *t);

#endif
