/* update.c - the actions that list, install and verify an update of this host. */
#include "host/update.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "host/read.h"

#define DRY_RUN      "dry-run" /* DRY_RUN and PLANNED name the package lists stored in UPDATE_DIR */
#define PLANNED      "planned"
#define ANSWER_MS    12000 /* wait for the package list; clusterd gives the action `packages` 24 s */
#define STEP_MS      (115L * 60 * 1000) /* slightly less than clusterd's timeout for a step */
#define INHIBIT_MS   300000L /* how long an installation then waits for programs that block a shutdown */
#define DRY_RUN_DAYS 14      /* a dry run keeps newer updates out for this long */

/* ---- the tasks, which run in a separate process (update_task.c) ---- */

static int check_program_is_executable(const char *program, struct err *err)
{
    return program[0] == '/' && access(program, X_OK) == 0
               ? 0
               : err_set(err, RC_NOT_FOUND, "'%s' is not the absolute path of an executable file", program);
}

static int64_t count_upgrades_missing_from_plan(struct json_object *upgrades, struct json_object *planned)
{
    int64_t n = 0;

    for (size_t i = 0; i < list_length(upgrades); i++) {
        n += !apt_list_has_package(planned, json_object_array_get_idx(upgrades, i));
    }
    return n;
}

/* Checks that apt can install the packages in `stored`, removes those that are no longer due, and downloads
 * the rest. */
static int check_and_download_packages(struct json_object *stored, struct err *err)
{
    struct json_object *remaining = NULL;
    int rc = apt_list_packages_left_to_install(get_json(stored, "packages"), &remaining, err);

    put_json(stored, "packages", remaining);
    return rc != 0 ? rc : apt_install(remaining, true, err);
}

static int plan_all_upgrades(struct json_object *stored, struct json_object *upgrades, struct err *err)
{
    int rc;

    update_remove_state_file(DRY_RUN); /* its indexes are about to be replaced */
    put_int(stored, "time_ms", (int64_t)time(NULL) * 1000);
    put_json(stored, "packages", json_object_get(upgrades));
    rc = apt_copy_host_indexes(err);
    return rc != 0 ? rc : check_and_download_packages(stored, err);
}

static int plan_upgrades_of_dry_run(struct json_object *stored, struct json_object *upgrades,
                                    struct json_object *result, struct err *err)
{
    int64_t age_ms = (int64_t)time(NULL) * 1000 - json_object_get_int64(get_json(stored, "time_ms"));
    struct err cause = ERR_INIT;

    /* Do not plan again instead: that would install packages that nobody has reviewed. */
    if (age_ms > DRY_RUN_DAYS * INT64_C(86400000) &&
        count_upgrades_missing_from_plan(upgrades, get_json(stored, "packages")) > 0) {
        return err_set(err, RC_FAILED,
                       "the last dry run is more than %d days old, and lacks newer updates; repeat it: "
                       "clusterctl update --dry-run",
                       DRY_RUN_DAYS);
    }
    if (check_and_download_packages(stored, &cause) != 0) {
        return err_set(err, RC_FAILED,
                       "the last dry run is outdated; repeat it: clusterctl update --dry-run; cause: %.200s",
                       cause.msg);
    }
    put_json(result, "dry_run_ms", json_object_get(get_json(stored, "time_ms")));
    put_int(result, "newer", count_upgrades_missing_from_plan(upgrades, get_json(stored, "packages")));
    return 0;
}

static void put_reboot_need(struct json_object *result)
{
    enum reboot_need need = host_reboot_need();

    put_bool(result, "needs_reboot", need == REBOOT_NEEDED);
    put_bool(result, "reboot_unknown", need == REBOOT_UNKNOWN);
}

static int list_upgradable_packages(struct json_object *request, struct json_object *result, struct err *err)
{
    bool dry_run = get_bool(request, "dry_run");
    AUTO_JSON struct json_object *stored = dry_run ? NULL : update_load_state_file(DRY_RUN);
    AUTO_JSON struct json_object *upgrades = NULL, *kept_back = NULL;
    struct json_object *list;
    int rc = apt_refresh_host_indexes(err);

    rc = rc != 0 ? rc : apt_list_upgrades(&upgrades, &kept_back, err);
    if (rc == 0 && stored != NULL) {
        rc = plan_upgrades_of_dry_run(stored, upgrades, result, err);
    } else if (rc == 0) {
        stored = json_object_new_object();
        rc = plan_all_upgrades(stored, upgrades, err);
    }
    if (rc != 0) {
        return rc;
    }
    list = get_json(stored, "packages");
    put_json(result, "packages", json_object_get(list));
    put_json(result, "kept_back", STEAL(kept_back));
    put_reboot_need(result);
    for (size_t i = 0; i < list_length(list) && get_bool(request, "replay"); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        if (strcmp(get_text(o, "name"), "clusterd") == 0) {
            put_json(result, "replay", replay_journal_and_compare_versions(get_text(o, "to")));
        }
    }
    if (!dry_run && list_length(list) == 0) { /* nothing to install, so no later step would remove these */
        update_remove_state_file(DRY_RUN);
        apt_discard_indexes_and_downloads();
    }
    put_text(stored, "list", get_text(request, "list"));
    return update_save_state_file(dry_run ? DRY_RUN : PLANNED, stored, err);
}

/* Downloads or installs what remains of the planned packages. */
static int download_or_install_planned_packages(struct json_object *request, bool download_only,
                                                struct json_object *result, struct err *err)
{
    AUTO_JSON struct json_object *planned = update_load_state_file(PLANNED), *remaining = NULL;
    const char *list = get_text(planned, "list");
    int rc;

    if (list == NULL || strcmp(list, get_text(request, "list")) != 0) {
        return err_set(err, RC_NOT_FOUND, "the host no longer has the list of packages for this update");
    }
    /* Delete the package list of the dry run now, so that the next update makes a new list even if apt can
     * no longer install this one. */
    update_remove_state_file(DRY_RUN);
    rc = apt_list_packages_left_to_install(get_json(planned, "packages"), &remaining, err);
    put_int(result, "packages", (int64_t)list_length(remaining));
    rc = rc != 0 ? rc : apt_install(remaining, download_only, err);
    if (rc == 0 && (!download_only || list_length(remaining) == 0)) {
        apt_discard_indexes_and_downloads();
    }
    return rc != 0 ? rc : apt_check_no_partial_installs(err);
}

static int download_planned_packages(struct json_object *request, struct json_object *result, struct err *err)
{
    return download_or_install_planned_packages(request, true, result, err);
}

static int install_packages_or_run_custom_updater(struct json_object *request, struct json_object *result,
                                                  struct err *err)
{
    const char *program = get_text(request, "program");

    return program != NULL ? task_run_program((const char *const[]){program, NULL}, err)
                           : download_or_install_planned_packages(request, false, result, err);
}

int update_run_named_task(const char *name)
{
    task_work *work = strcmp(name, "list") == 0       ? list_upgradable_packages
                      : strcmp(name, "download") == 0 ? download_planned_packages
                      : strcmp(name, "install") == 0  ? install_packages_or_run_custom_updater
                                                      : NULL;

    return work != NULL ? task_run_and_save_result(name, work) : 2;
}

/* ---- the action that clusterctl runs ---- */

int update_list_planned_packages(struct json_object *request, struct json_object *result, struct err *err)
{
    int rc;

    if (get_text(request, "program") != NULL) {
        put_bool(result, "reboot_unknown", !read_is_program_installed("needrestart"));
        return check_program_is_executable(get_text(request, "program"), err);
    }
    if (get_text(request, "list") == NULL) {
        return err_set(err, RC_USAGE, "the request has no member 'list'");
    }
    rc = task_start_and_await_result("list", get_text(request, "list"), request, ANSWER_MS, result, err);
    if (rc == RC_BUSY) {
        put_bool(result, "pending", true);
    }
    return rc == RC_BUSY ? 0 : rc;
}

/* ---- the steps that clusterd runs ---- */

struct step {
    char id[64];
    bool changed;
    long patience_ms;
    struct json_object *request; /* for the background task: {"list", "program"} */
};

static int run_download_step(const struct step *s, struct err *err)
{
    AUTO_JSON struct json_object *result = json_object_new_object();
    int rc;

    if (get_text(s->request, "program") != NULL) {
        return check_program_is_executable(get_text(s->request, "program"), err);
    }
    rc = task_start_and_await_result("download", s->id, s->request, STEP_MS, result, err);
    if (rc == 0 && json_object_get_int(get_json(result, "packages")) == 0 &&
        host_reboot_need() != REBOOT_NEEDED) {
        printf("update: none\n");
    }
    return rc;
}

static int run_record_host_state_step(const struct step *s, struct err *err)
{
    return verify_save_pre_update_state(s->changed, err);
}

static int run_install_step(const struct step *s, struct err *err)
{
    AUTO_JSON struct json_object *result = json_object_new_object();
    int rc = task_start_and_await_result("install", s->id, s->request, STEP_MS, result, err);

    if (rc != 0) {
        return rc;
    }
    /* Wait here and not in the reboot step, so that the cluster is checked again before the reboot (N8). */
    power_await_inhibitors(s->patience_ms < INHIBIT_MS ? s->patience_ms : INHIBIT_MS);
    if (host_reboot_need() != REBOOT_NOT_NEEDED) {
        printf("update: reboot\n");
    }
    return 0;
}

static int run_reboot_step(const struct step *s, struct err *err)
{
    return power_shut_down("reboot", s->patience_ms, err);
}

static int run_verify_host_state_step(const struct step *s, struct err *err)
{
    return verify_host_has_not_regressed(s->patience_ms, err);
}

static bool read_step_parameters_from_stdin(struct step *s)
{
    char line[512], list[32], changed[2], patience[16], program[256] = "";

    if (fgets(line, sizeof line, stdin) == NULL ||
        sscanf(line, "%63s %31s %1s %15s %255[^\n]", s->id, list, changed, patience, program) < 4) {
        return false;
    }
    s->changed = changed[0] == '1';
    s->patience_ms = strtol(patience, NULL, 10);
    put_text(s->request, "list", list);
    put_text(s->request, "program", program[0] != '\0' ? program : NULL);
    return true;
}

int update_run_named_step(const char *step)
{
    static const struct {
        const char *name;
        int (*run)(const struct step *s, struct err *err);
    } steps[] = {{"prepare", run_download_step},
                 {"record", run_record_host_state_step},
                 {"install", run_install_step},
                 {"reboot", run_reboot_step},
                 {"verify", run_verify_host_state_step}};
    AUTO_JSON struct json_object *request = json_object_new_object();
    struct step s = {.request = request};
    struct err err = ERR_INIT;
    int rc = err_set(&err, RC_USAGE, "invalid step or request");

    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        if (strcmp(step, steps[i].name) == 0 && read_step_parameters_from_stdin(&s)) {
            rc = steps[i].run(&s, &err);
        }
    }
    if (rc != 0) {
        (void)fprintf(stderr, "ocf-exit-reason:%s\n", err.msg);
    }
    return rc != 0;
}
