/*
 * update_apt.c - lists and installs package upgrades with apt. No package is ever removed.
 *
 * apt can install only versions that its indexes list, and mirrors drop superseded versions. An update
 * therefore has its own copy of the indexes and its own downloads in APT_DIR, where neither `apt update` nor
 * `apt clean` affects them.
 */
#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/program.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "host/read.h"
#include "host/update.h"

#define APT_DIR     CLUSTERD_CACHE_DIR "/apt"
#define OWN_INDEXES ("-oDir::State::Lists=" APT_DIR "/lists")
/* apt's cache misses a change of the installed packages that is made within the same second. */
#define FRESH_STATUS "-oDir::Cache::pkgcache="
#define OWN_FILES                                                                                            \
    OWN_INDEXES, FRESH_STATUS, ("-oDir::Cache=" APT_DIR), ("-oDir::Cache::Archives=" APT_DIR "/archives")

#define OPTIONS_MAX  20
#define LOCK_WAIT_US INT64_C(600000000)

static void set_noninteractive_apt_environment(void)
{
    (void)setenv("LC_ALL", "C", 1);
    (void)setenv("DEBIAN_FRONTEND", "noninteractive", 1);
    (void)setenv("APT_LISTCHANGES_FRONTEND", "none", 1);
    (void)setenv("UCF_FORCE_CONFFOLD", "1", 1);
    (void)setenv("NEEDRESTART_MODE", "l", 1); /* do not restart services; the host is rebooted instead */
}

/* ---- indexes and downloads ---- */

int apt_refresh_host_indexes(struct err *err)
{
    /* By default, apt-get reports success even if it could not reach a repository. */
    static const char *const update[] = {"apt-get", "update", "--quiet", "--error-on=any", NULL};
    int64_t until_us = g_get_monotonic_time() + LOCK_WAIT_US;
    int rc;

    set_noninteractive_apt_environment();
    /* apt has no option to wait for the lock on its indexes. */
    while ((rc = task_run_program(update, err)) != 0 && strstr(err->msg, "Could not get lock") != NULL &&
           g_get_monotonic_time() < until_us) {
        (void)sleep(1);
    }
    return rc;
}

int apt_copy_host_indexes(struct err *err)
{
    static const char script[] =
        "umask 022; eval \"$(apt-config shell lists Dir::State::Lists/d)\"; mkdir -p " APT_DIR "; cd " APT_DIR
        "; rm -rf lists lists.new ./*.bin; mkdir -p lists.new/partial archives/partial; "
        "find \"$lists\" -maxdepth 1 -name '*_*' -exec cp -a -t lists.new {} +; mv lists.new lists";
    static const char *const remove_superseded[] = {"apt-get", "autoclean", "--quiet", OWN_FILES, NULL};
    int rc = task_run_program((const char *const[]){"sh", "-ec", script, NULL}, err);

    return rc != 0 ? rc : task_run_program(remove_superseded, err);
}

void apt_discard_indexes_and_downloads(void)
{
    struct err ignored = ERR_INIT;

    (void)program_run((const char *const[]){"rm", "-rf", APT_DIR, NULL}, &ignored);
}

int apt_download_package(const char *name, const char *version, const char *directory, struct err *err)
{
    char package[300];

    (void)snprintf(package, sizeof package, "%s=%s", name, version);
    return task_run_program((const char *const[]){"env", "--chdir", directory, "apt-get", "download",
                                                  "-oAPT::Sandbox::User=root", OWN_FILES, package, NULL},
                            err);
}

/* ---- lists of packages ---- */

/* `kept_back` may be NULL. */
static int run_apt_simulation(const char *const *args, struct json_object **list,
                              struct json_object **kept_back, struct err *err)
{
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    int rc;

    set_noninteractive_apt_environment();
    rc = program_capture_output(args, &out, err);
    buf_u8(&out, '\0');
    *list = rc == 0 && !out.failed ? apt_parse_package_list((const char *)out.data) : NULL;
    if (rc == 0 && *list == NULL) {
        return err_set(err, RC_FAILED, "cannot read the list of packages that apt-get has printed");
    }
    if (rc == 0 && kept_back != NULL) {
        *kept_back = apt_parse_kept_back((const char *)out.data);
    }
    return rc;
}

/*
 * Runs `apt-get install` with the option `apt_option`, for the listed package versions. If `would_install` is
 * not NULL, it receives the packages that would be installed. Only upgrades are named on the command line:
 * apt pulls in the new packages as dependencies, and so marks them as automatically installed. With
 * --mark-auto, the upgrades keep their marks.
 */
static int run_apt_install(struct json_object *packages, const char *apt_option,
                           struct json_object **would_install, struct err *err)
{
    const char *const options[OPTIONS_MAX] = {"apt-get",
                                              "install",
                                              apt_option,
                                              "--quiet",
                                              "--yes",
                                              "--only-upgrade",
                                              "--mark-auto",
                                              "--no-remove",
                                              OWN_FILES,
                                              "-oDPkg::Lock::Timeout=600",
                                              "-oDpkg::Options::=--force-confdef",
                                              "-oDpkg::Options::=--force-confold"};
    AUTO_FREE const char **args = calloc(OPTIONS_MAX + list_length(packages), sizeof *args);
    AUTO_JSON struct json_object *words = json_object_new_array();
    size_t n = 0;

    if (args == NULL) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    for (; options[n] != NULL; n++) {
        args[n] = options[n];
    }
    for (size_t i = 0; i < list_length(packages); i++) {
        struct json_object *o = json_object_array_get_idx(packages, i);
        char word[300];

        if (get_text(o, "from") != NULL) {
            (void)snprintf(word, sizeof word, "%s=%s", get_text(o, "name"), get_text(o, "to"));
            append_text(words, word);
            args[n++] = text_at(words, list_length(words) - 1);
        }
    }
    set_noninteractive_apt_environment();
    return would_install != NULL ? run_apt_simulation(args, would_install, NULL, err)
                                 : task_run_program(args, err);
}

int apt_list_upgrades(struct json_object **list, struct json_object **kept_back, struct err *err)
{
    static const char *const upgrade[] = {"apt-get",         "upgrade",    "--simulate",
                                          "--with-new-pkgs", FRESH_STATUS, NULL};

    return run_apt_simulation(upgrade, list, kept_back, err);
}

static bool has_package_named(struct json_object *list, const char *name)
{
    for (size_t i = 0; i < list_length(list); i++) {
        if (strcmp(get_text(json_object_array_get_idx(list, i), "name"), name) == 0) {
            return true;
        }
    }
    return false;
}

/* Appends the packages of `planned` to `due`, except those that were upgraded, removed or put on hold
 * since. */
static int select_packages_still_due(struct json_object *planned, struct json_object *due, struct err *err)
{
    static const char *const upgrade[] = {"apt-get",         "upgrade", "--simulate",
                                          "--with-new-pkgs", OWN_FILES, NULL};
    AUTO_JSON struct json_object *upgrades = NULL;
    int rc = access(APT_DIR "/lists", F_OK) == 0 ? 0 : apt_copy_host_indexes(err);

    rc = rc != 0 ? rc : run_apt_simulation(upgrade, &upgrades, NULL, err);
    for (size_t i = 0; rc == 0 && i < list_length(planned); i++) {
        struct json_object *o = json_object_array_get_idx(planned, i);

        if (has_package_named(upgrades, get_text(o, "name"))) {
            append_json(due, json_object_get(o));
        }
    }
    return rc;
}

int apt_list_packages_left_to_install(struct json_object *planned, struct json_object **remaining,
                                      struct err *err)
{
    AUTO_JSON struct json_object *due = json_object_new_array();
    int rc = select_packages_still_due(planned, due, err);

    rc = rc != 0 ? rc : run_apt_install(due, "--simulate", remaining, err);
    for (size_t i = 0; rc == 0 && i < list_length(*remaining); i++) {
        struct json_object *o = json_object_array_get_idx(*remaining, i);

        if (!apt_list_has_package(planned, o)) {
            rc = err_set(err, RC_REFUSED, "apt would install %s %s, which the plan does not list",
                         get_text(o, "name"), get_text(o, "to"));
        }
    }
    return rc;
}

int apt_install(struct json_object *list, bool download_only, struct err *err)
{
    return list_length(list) == 0
               ? 0
               : run_apt_install(list, download_only ? "--download-only" : "--download", NULL, err);
}

int apt_check_no_partial_installs(struct err *err)
{
    static const char *const audit[] = {"dpkg", "--audit", NULL};
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    int rc = program_capture_output(audit, &out, err);

    buf_u8(&out, '\0');
    if (rc == 0 && !out.failed && out.data[0] != '\0') {
        return err_set(err, RC_FAILED,
                       "some packages are only partly installed; run on the host: dpkg --configure -a");
    }
    return rc;
}
