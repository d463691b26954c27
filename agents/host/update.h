/*
 * update.h - the part of the program `host` that updates this host (N8).
 *
 *     update.c         the actions
 *     update_task.c    runs long tasks in a process that outlives clusterd
 *     update_apt.c     lists, downloads and installs packages
 *     update_list.c    parses apt's list of packages
 *     update_reboot.c  finds out whether the host needs a reboot
 *     update_replay.c  compares the decisions of two versions of clusterd
 *     update_verify.c  compares the host with its state before the update
 *
 * All state files are in UPDATE_DIR. Functions of type int return 0, or a code of rc.h with err set.
 */
#ifndef CLUSTERD_AGENTS_HOST_UPDATE_H
#define CLUSTERD_AGENTS_HOST_UPDATE_H

#include "host/host.h"

#define UPDATE_DIR CLUSTERD_STATE_DIR "/update"

/* ---- update.c ---- */

/*
 * The action `packages` lists the pending upgrades. clusterctl repeats it while the result is {"pending":
 * true}.
 * - Request: {"list": NUMBER, "dry_run": BOOL, "replay": BOOL, "program": optional PATH}
 * - Result: {"packages": [{"name", "from", "to"}…], "kept_back": [NAME…], "needs_reboot", "reboot_unknown",
 *   "dry_run_ms", "newer", "replay"}
 *
 * A dry run stores the packages that it has found. A real run reuses those if they exist, and otherwise
 * lists them again. It stores them as the plan, which the later steps refer to by the number in "list". Both
 * download the packages.
 */
int update_list_planned_packages(struct json_object *request, struct json_object *result, struct err *err);
/*
 * clusterd runs `host update-STEP` as a job. It reads one line, "ID LIST CHANGED PATIENCE_MS [PROGRAM]".
 * ID identifies the update, and LIST its package list. CHANGED is 1 if an installation has begun on this
 * host and was not verified. PATIENCE_MS is how long a step retries at most. PROGRAM is run instead of
 * apt. Returns the exit status.
 */
int update_run_named_step(const char *step);
/* `host update-task NAME`, the process that task_start_and_await_result() starts. Returns the exit status. */
int update_run_named_task(const char *name);

/* ---- update_task.c ---- */

typedef int task_work(struct json_object *request, struct json_object *result, struct err *err);

/* Loads a JSON file from UPDATE_DIR. The caller owns the result. Returns NULL if there is no such file. */
struct json_object *update_load_state_file(const char *name);
int update_save_state_file(const char *name, struct json_object *value, struct err *err);
void update_remove_state_file(const char *name);

/*
 * Starts the task `name` ("list", "download" or "install") in a separate process, unless it was already
 * started with this id, and adds its result to `result`. Returns RC_BUSY if it is still running after
 * wait_ms. An interrupted task fails; it never runs twice.
 */
int task_start_and_await_result(const char *name, const char *id, struct json_object *request, long wait_ms,
                                struct json_object *result, struct err *err);
int task_run_and_save_result(const char *name, task_work *work);
/* Runs a program from within a task. The output goes to the task's log. */
int task_run_program(const char *const *args, struct err *err);

/* ---- update_list.c ---- */

/* Parses the output of `apt-get --simulate` into [{"name", "from", "to"}…]; a new package has no "from".
 * The caller owns the result. Returns NULL if a package line is malformed. */
struct json_object *apt_parse_package_list(const char *text);
/* Parses the names of the packages that `apt-get upgrade` keeps back. The caller owns the result. */
struct json_object *apt_parse_kept_back(const char *text);
bool apt_list_has_package(struct json_object *list, struct json_object *package);

/* ---- update_apt.c; the caller owns the lists ---- */

int apt_refresh_host_indexes(struct err *err);
/* Lists the packages that an upgrade would install with the host's indexes, and the names of those that it
 * would keep back. */
int apt_list_upgrades(struct json_object **list, struct json_object **kept_back, struct err *err);
/* Replaces the update's own copy of the indexes, which the following functions use. */
int apt_copy_host_indexes(struct err *err);
void apt_discard_indexes_and_downloads(void);
int apt_download_package(const char *name, const char *version, const char *directory, struct err *err);
/* Lists the packages of `planned` that are not yet installed. Fails if apt would also have to install a
 * package that is not in `planned`. */
int apt_list_packages_left_to_install(struct json_object *planned, struct json_object **remaining,
                                      struct err *err);
int apt_install(struct json_object *list, bool download_only, struct err *err);
/* Fails if a package is half installed. */
int apt_check_no_partial_installs(struct err *err);

/* ---- update_reboot.c ---- */

enum reboot_need {
    REBOOT_NOT_NEEDED,
    REBOOT_NEEDED,
    REBOOT_UNKNOWN /* needrestart is missing, has failed or cannot find the kernel */
};
enum reboot_need host_reboot_need(void);
/* Compares two kernel releases, as `uname -r` prints them. */
bool is_newer_kernel(const char *release, const char *than);

/* ---- update_replay.c ---- */

/* Replays the journal with the installed clusterd and with `new_version`. Returns {"entries": N, "differing":
 * N, "differences": [{"running", "new"}…]} or {"error"}, owned by the caller. */
struct json_object *replay_journal_and_compare_versions(const char *new_version);

/* ---- update_verify.c ---- */

/* Records the host's state before an update. With `keep_existing_record`, an existing record is not replaced:
 * an earlier installation was never verified, so the current state might already be broken. */
int verify_save_pre_update_state(bool keep_existing_record, struct err *err);
/* Compares the host with the state that verify_save_pre_update_state() has recorded. Retries for up to
 * retry_for_ms, because a host needs time to settle after a boot, but tries at least three times. */
int verify_host_has_not_regressed(long retry_for_ms, struct err *err);

#endif
