/*
 * report.h - what the program `disks` itself reports to clusterd (core/vm/backup.h). A report that
 * fails is dropped, because backups and restores work without the cluster.
 *
 * `request` is that of backup_create().
 */
#ifndef CLUSTERD_BACKUP_REPORT_H
#define CLUSTERD_BACKUP_REPORT_H

#include <json-c/json.h>

#include "common/err.h"

#define BACKUP_LOCKS "/run/clusterd/backups" /* a VM's lock is held while this host backs it up */

/* Adds a member with a text that clusterd accepts: control characters become spaces. */
void backup_report_put_text(struct json_object *report, const char *key, const char *text);
/* These report on a backup that clusterctl has started. The replication service reports the others. */
void backup_report_local_start(struct json_object *request);
void backup_report_local_success(struct json_object *request, struct json_object *result);
void backup_report_local_failure(struct json_object *request, bool has_begun, const char *error);
/* Reports in large steps, because each is an event. Fails if a backup by clusterctl has been cancelled. */
int backup_report_progress(struct json_object *request, unsigned percent, struct err *e);
/* Only that check, which backup_report_progress() makes too seldom for a short backup. */
int backup_check_cancellation(struct json_object *request, struct err *e);
/* Reports damage, if `folder` is the history of one of this cluster's VMs in its backup_to. */
void backup_report_damage(const char *folder, const char *damage);

#endif
