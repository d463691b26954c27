/*
 * update.h - the part of the program `host` that updates this host (N8).
 *
 *   update.c          the actions
 *   update_task.c     runs long work in a process that outlives clusterd
 *   update_apt.c      lists, downloads and installs packages
 *   update_list.c     reads apt's list of packages
 *   update_replay.c   compares the decisions of two versions of clusterd
 *   update_verify.c   compares the host with its state before the update
 *
 * Their files are in UPDATE_DIR. Functions that return an int return 0, or a code of rc.h with err set.
 */
#ifndef CLUSTERD_AGENTS_HOST_UPDATE_H
#define CLUSTERD_AGENTS_HOST_UPDATE_H

#include "host/host.h"

#define UPDATE_DIR CLUSTERD_STATE_DIR "/update"

/* ---- update.c ---- */

/*
 * The action `packages`, which clusterctl repeats while the result is {"pending": true}:
 * {"list": NUMBER, "dry_run": BOOL, "replay": BOOL, "program": PATH or none}:
 * {"packages": [{"name", "from", "to"}…], "needs_reboot", "dry_run_ms", "newer", "replay"}
 * A dry run stores its list. Otherwise that stored list, or a new one, is kept for the update with this
 * number.
 */
int update_packages(struct json_object *request, struct json_object *result, struct err *err);
/*
 * `host update-STEP`, a job of clusterd. It reads one line, "ID LIST CHANGED PATIENCE_MS [PROGRAM]": the
 * update, its list of packages, and 1 if an installation has begun here and was not verified. Returns the
 * exit status.
 */
int update_step(const char *step);
/* `host update-task NAME`, the process that task_await() starts. Returns the exit status. */
int update_task(const char *name);

/* ---- update_task.c ---- */

typedef int task_work(struct json_object *request, struct json_object *result, struct err *err);

/* A file in UPDATE_DIR. The caller owns the result; NULL: there is no such file. */
struct json_object *update_load(const char *name);
int update_save(const char *name, struct json_object *value, struct err *err);
void update_remove(const char *name);

/*
 * Starts the task, unless it was started with this id before, and adds its result to `result`. RC_BUSY: it is
 * still running after wait_ms. A task that was interrupted fails; it never runs twice.
 */
int task_await(const char *name, const char *id, struct json_object *request, long wait_ms,
               struct json_object *result, struct err *err);
int task_serve(const char *name, task_work *work);
/* Within a task: runs a program, whose output goes to the task's log. */
int task_program(const char *const *args, struct err *err);

/* ---- update_list.c ---- */

/* [{"name", "from", "to"}…] from the output of `apt-get --simulate`; a new package has no "from". The caller
 * owns it. NULL: a line about a package is malformed. */
struct json_object *apt_read_list(const char *text);
bool apt_list_has(struct json_object *list, struct json_object *package);

/* ---- update_apt.c; the caller owns the lists ---- */

/* What an upgrade would install. refresh: the package indexes are downloaded first. */
int apt_list(bool refresh, struct json_object **list, struct err *err);
/* What remains to be installed of the list. Fails if that would need a package that is not listed. */
int apt_remaining(struct json_object *list, struct json_object **remaining, struct err *err);
int apt_install(struct json_object *list, bool download_only, struct err *err);
/* Fails if a package is half installed. */
int apt_audit(struct err *err);
bool host_needs_reboot(void);

/* ---- update_replay.c ---- */

/* {"entries": N, "differing": N, "differences": [{"running", "new"}…]} or {"error"}; the caller owns it. */
struct json_object *replay_compare(const char *version);

/* ---- update_verify.c ---- */

/* keep: an earlier record counts, because the host has not passed its checks since. */
int verify_record(bool keep, struct err *err);
/* Repeats the comparison for up to patience_ms, because a host needs some time after a boot. */
int verify_compare(long patience_ms, struct err *err);

#endif
