/* drill.c - the steps of a drill that run on a host (N9). */
#include "host/drill.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/program.h"
#include "base/qemu.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "host/host.h"

/* If this program exists, it is run with "shutdown" or "crash" in place of systemctl and the kernel panic. */
#define REPLACEMENT CLUSTERD_DRILL_PROGRAM
#define SHUTDOWN_MS 15000
#define CANARY_MS   120000
#define CRASH_S     60

struct request {
    const char *disk, *allowed_uuids;
    uint32_t boots, known_servers;
};

static bool has_replacement(void)
{
    struct stat st;

    return lstat(REPLACEMENT, &st) == 0;
}

static int run_replacement(const char *verb, struct err *err)
{
    return program_run((const char *const[]){REPLACEMENT, verb, NULL}, err);
}

static int check_host_may_go_down(const struct request *r, struct err *err)
{
    int rc = has_replacement() ? 0 : drill_check_kernel_is_own("", err);

    return rc != 0 ? rc : drill_check_host_is_idle("", r->allowed_uuids, r->known_servers, err);
}

static int inspect(const struct request *r, struct err *err)
{
    struct stat kvm;
    size_t size;

    if (canary_boot_code(&size) == NULL) {
        return err_set(err, RC_REFUSED, "the canary runs only on x86-64 hosts");
    }
    if (has_replacement() && access(REPLACEMENT, X_OK) != 0) {
        return err_set(err, RC_REFUSED, "'" REPLACEMENT "' is not executable");
    }
    printf("domain_type: %s\n", stat("/dev/kvm", &kvm) == 0 && S_ISCHR(kvm.st_mode) ? "kvm" : "qemu");
    return check_host_may_go_down(r, err);
}

static int shut_down(const struct request *r, struct err *err)
{
    if (check_host_may_go_down(r, err) != 0) {
        return err->rc;
    }
    return has_replacement() ? run_replacement("shutdown", err)
                             : power_shut_down("poweroff", SHUTDOWN_MS, err);
}

/* Returns only if the host has survived. The canary is frozen first, so that it acknowledges no write after
 * the one that is stored. */
static int crash(const struct request *r, struct err *err)
{
    int rc = check_host_may_go_down(r, err);

    if (rc != 0) {
        return rc;
    }
    qemu_signal(DRILL_CANARY_UUID, SIGSTOP);
    rc = canary_store_acknowledgement(r->disk, DRILL_CANARY_LOG, err);
    if (rc == 0) {
        rc = has_replacement() ? run_replacement("crash", err) : drill_crash_kernel("", err);
    }
    if (rc == 0) {
        (void)sleep(CRASH_S);
        rc = err_set(err, RC_FAILED, "the host is still running %d s after the order to crash", CRASH_S);
    }
    qemu_signal(DRILL_CANARY_UUID, SIGCONT);
    return rc;
}

static int create_disk(const struct request *r, struct err *err)
{
    return canary_create_disk(r->disk, err);
}

static int check_disk(const struct request *r, struct err *err)
{
    return canary_check(r->disk, r->boots, CANARY_MS, err);
}

static int delete_disk(const struct request *r, struct err *err)
{
    return canary_delete_disk(r->disk, err);
}

/* Returns the next line of the standard input without its newline (owned by the caller), or NULL. */
static char *read_request_line(void)
{
    char *line = NULL;
    size_t size = 0;

    if (getline(&line, &size, stdin) < 0) {
        free(line);
        return NULL;
    }
    line[strcspn(line, "\n")] = '\0';
    return line;
}

int drill_run_named_step(const char *step)
{
    static const struct {
        const char *name;
        int (*run)(const struct request *r, struct err *err);
    } steps[] = {{"inspect", inspect},  {"shutdown", shut_down}, {"create", create_disk},
                 {"check", check_disk}, {"crash", crash},        {"delete", delete_disk}};
    AUTO_FREE char *disk = read_request_line();
    AUTO_FREE char *boots = read_request_line();
    AUTO_FREE char *uuids = read_request_line();
    AUTO_FREE char *servers = read_request_line();
    bool is_complete = disk != NULL && boots != NULL && uuids != NULL && servers != NULL;
    struct err err = ERR_INIT;
    int rc = err_set(&err, RC_USAGE, "invalid step or request");

    for (size_t i = 0; i < sizeof steps / sizeof *steps && is_complete; i++) {
        if (strcmp(step, steps[i].name) == 0 && disk[0] == '/') {
            const struct request r = {disk, uuids, (uint32_t)strtoul(boots, NULL, 10),
                                      (uint32_t)strtoul(servers, NULL, 10)};

            rc = steps[i].run(&r, &err);
        }
    }
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the analyzer does not know AUTO_FREE */
    if (rc != 0) {
        (void)fprintf(stderr, "ocf-exit-reason:%s\n", err.msg);
    }
    return rc != 0;
}
