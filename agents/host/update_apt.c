/* update_apt.c - lists and installs package upgrades with apt. No package is ever removed. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>

#include "base/program.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "host/update.h"

#define OPTIONS_MAX 16

static void set_noninteractive_apt_environment(void)
{
    (void)setenv("LC_ALL", "C", 1);
    (void)setenv("DEBIAN_FRONTEND", "noninteractive", 1);
    (void)setenv("APT_LISTCHANGES_FRONTEND", "none", 1);
    (void)setenv("UCF_FORCE_CONFFOLD", "1", 1);
    (void)setenv("NEEDRESTART_MODE", "l", 1); /* do not restart services; the host is rebooted instead */
}

static int run_apt_simulation(const char *const *args, struct json_object **list, struct err *err)
{
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    int rc = program_capture_output(args, &out, err);

    buf_u8(&out, '\0');
    *list = rc == 0 && !out.failed ? apt_parse_package_list((const char *)out.data) : NULL;
    if (rc == 0 && *list == NULL) {
        return err_set(err, RC_FAILED, "cannot read the list of packages that apt-get has printed");
    }
    return rc;
}

/*
 * Runs `apt-get install` with the option `apt_option`, for the listed package versions. If `would_install` is
 * not NULL, it receives the packages that would be installed. Only upgrades are named on the command line:
 * apt pulls in the new packages as dependencies, and so marks them as automatically installed.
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
                                              "--no-remove",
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
    return would_install != NULL ? run_apt_simulation(args, would_install, err) : task_run_program(args, err);
}

int apt_list_upgrades(bool refresh_indexes, struct json_object **list, struct err *err)
{
    /* By default, apt-get reports success even if it could not reach a repository. */
    static const char *const update[] = {"apt-get", "update", "--quiet", "--error-on=any", NULL};
    static const char *const upgrade[] = {"apt-get", "upgrade", "--simulate", "--with-new-pkgs", NULL};
    AUTO_JSON struct json_object *upgrades = NULL;
    int rc;

    set_noninteractive_apt_environment();
    rc = refresh_indexes ? task_run_program(update, err) : 0;
    rc = rc != 0 ? rc : run_apt_simulation(upgrade, &upgrades, err);
    return rc != 0 ? rc : run_apt_install(upgrades, "--simulate", list, err);
}

int apt_list_packages_left_to_install(struct json_object *planned, struct json_object **remaining,
                                      struct err *err)
{
    int rc = run_apt_install(planned, "--simulate", remaining, err);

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
    return run_apt_install(list, download_only ? "--download-only" : "--download", NULL, err);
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

/* True if there is a newer kernel or microcode, or if services still use replaced libraries. */
bool host_needs_reboot(void)
{
    static const char *const ask[] = {"needrestart", "-b", "-r", "l", NULL};
    static const char *const signs[] = {"NEEDRESTART-KSTA: 2", "NEEDRESTART-KSTA: 3", "NEEDRESTART-UCSTA: 2",
                                        "NEEDRESTART-SVC: "};
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    struct err ignored = ERR_INIT;
    struct utsname u = {.release = ""};

    (void)uname(&u);
    (void)program_capture_output(ask, &out, &ignored);
    buf_u8(&out, '\0');
    for (size_t i = 0; i < sizeof signs / sizeof *signs && !out.failed; i++) {
        if (strstr((const char *)out.data, signs[i]) != NULL) {
            return true;
        }
    }
    return is_reboot_due(u.release);
}
