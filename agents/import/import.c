/*
 * import.c - main() of the program `import`, which reads another hypervisor's VM for `clusterctl vm import`.
 *
 * Each line of standard input is a JSON request with a "step", and gets one result or error (report.h). The
 * program runs until its input ends, because the sources that it has named may be its scratch files.
 *
 *   open      opens the package "file" (source.h). The result is that of describe.h.
 *   medium    provides the ISO image "file" as a regular file. The result has its "path".
 *   identify  tells the "format" of the image "file", and "what" it is (untrusted_image_identify())
 *   virtio    checks that the guest can be converted, and unless "dry_run" converts it if necessary or if
 *             "force" is set. The result is that of describe.h, with "converted".
 *   verify    verifies the manifest, while clusterctl copies the disks.
 *   warm-…    the steps of warm.h
 */
#include <locale.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>

#include "common/rc.h"
#include "import/describe.h"
#include "import/report.h"
#include "import/unpack.h"
#include "import/v2v.h"
#include "import/warm.h"

static struct package package;

static int open_package(struct json_object *request, struct json_object **result, struct err *e)
{
    const char *file = get_text(request, "file");
    int rc;

    package.ignores_snapshots = get_bool(request, "ignore_snapshots");
    package.is_base_image = get_bool(request, "base_image");
    package.checksum = get_text(request, "checksum");
    package.choices.vm = get_text(request, "vm");
    package.choices.configuration = get_text(request, "configuration");
    package.choices.properties = get_json(request, "properties");
    package.boot_disk = (unsigned)json_object_get_int(get_json(request, "boot_disk"));
    rc = package_open(&package, file != NULL ? file : "", e);
    *result = rc == RC_OK ? describe_package(&package) : NULL;
    return rc;
}

static int open_medium(struct json_object *request, struct json_object **result, struct err *e)
{
    const char *location = get_text(request, "file");
    struct untrusted_file file;
    int rc = source_open(&package.source, location != NULL ? location : "", get_text(request, "checksum"),
                         SOURCE_MEDIUM, &file, e);

    if (rc == RC_OK) {
        rc = unpack_to_own_file(&file, e);
    }
    if (rc == RC_OK) {
        *result = json_object_new_object();
        put_text(*result, "path", file.path);
    }
    return rc;
}

static int identify_image(struct json_object *request, struct json_object **result, struct err *e)
{
    const char *file = get_text(request, "file"), *format, *what;
    int rc = untrusted_image_identify(file != NULL ? file : "", &format, &what, e);

    if (rc == RC_OK) {
        *result = json_object_new_object();
        put_text(*result, "format", format);
        put_text(*result, "what", what);
    }
    return rc;
}

static int prepare_for_virtio(struct json_object *request, struct json_object **result, struct err *e)
{
    bool converts;
    int rc;

    if (get_bool(request, "windows")) {
        package.vm.guest = FOREIGN_WINDOWS;
    } else if (package.vm.guest == FOREIGN_WINDOWS) { /* the operator has corrected it */
        package.vm.guest = FOREIGN_OTHER;
    }
    converts = get_bool(request, "force") || v2v_is_needed(&package);
    rc = converts ? v2v_check_installed(&package, e) : RC_OK;
    if (rc == RC_OK && converts && !get_bool(request, "dry_run")) {
        rc = v2v_convert(&package, e);
    }
    if (rc == RC_OK) {
        *result = describe_package(&package);
        put_bool(*result, "converted", converts);
    }
    return rc;
}

static int verify_package(struct json_object *request, struct json_object **result, struct err *e)
{
    (void)request;
    (void)result;
    return package_verify(&package, e);
}

static void answer(const char *line)
{
    static const struct {
        const char *name;
        int (*run)(struct json_object *request, struct json_object **result, struct err *e);
    } steps[] = {
        {"open", open_package},         {"medium", open_medium},
        {"virtio", prepare_for_virtio}, {"verify", verify_package},
        {"warm-lock", warm_lock},       {"warm-open", warm_open},
        {"warm-store", warm_store},     {"warm-copy", warm_copy},
        {"warm-finish", warm_finish},   {"warm-restore-source", warm_restore_source},
        {"warm-remove", warm_remove},   {"identify", identify_image},
    };
    AUTO_JSON struct json_object *request = json_tokener_parse(line);
    const char *step = get_text(request, "step");
    struct json_object *result = NULL;
    struct err e = ERR_INIT;
    int rc = err_set(&e, RC_USAGE, "the request has no valid step");

    for (size_t i = 0; step != NULL && i < sizeof steps / sizeof *steps; i++) {
        if (strcmp(step, steps[i].name) == 0) {
            rc = steps[i].run(request, &result, &e);
        }
    }
    if (rc == RC_OK) {
        report_result(result != NULL ? result : json_object_new_object());
    } else {
        e.rc = rc;
        report_error(&e);
    }
}

static void terminate_process_group(int number)
{
    (void)signal(number, SIG_DFL);
    (void)kill(0, number);
}

int main(void)
{
    AUTO_FREE char *line = NULL;
    size_t size = 0;
    struct rlimit files;

    (void)setlocale(LC_CTYPE, "C.UTF-8");        /* libarchive converts the members' names to this */
    if (getrlimit(RLIMIT_NOFILE, &files) == 0) { /* each unpacked member stays open */
        files.rlim_cur = files.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &files);
    }
    /* This program and those that it runs end with clusterctl. */
    if (setpgid(0, 0) == 0) {
        (void)signal(SIGTERM, terminate_process_group);
    }
    (void)prctl(PR_SET_PDEATHSIG, SIGTERM);
    while (getline(&line, &size, stdin) > 0) {
        answer(line);
    }
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the analyzer does not know AUTO_FREE */
    package_fini(&package);
    return 0;
}
