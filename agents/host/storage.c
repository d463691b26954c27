/* storage.c - the action `storage`, which asks Ceph, DRBD and the site's program about this host (N10). */
#include "host/storage.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/program.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "host/guest_luns.h"
#include "host/read.h"

#define PROGRAM_S 20

struct request {
    uint32_t expected;
    bool uses_ceph;
    enum noout_order noout;
    char witness[256];
};

static bool read_request(struct request *r)
{
    char line[512], expected[16], uses_ceph[2], noout[8];

    if (fgets(line, sizeof line, stdin) == NULL ||
        sscanf(line, "%15s %1s %7s %255[^\n]", expected, uses_ceph, noout, r->witness) < 3) {
        return false;
    }
    r->expected = (uint32_t)strtoul(expected, NULL, 10);
    r->uses_ceph = uses_ceph[0] == '1';
    r->noout = strcmp(noout, "set") == 0     ? NOOUT_DO_SET
               : strcmp(noout, "clear") == 0 ? NOOUT_DO_CLEAR
                                             : NOOUT_KEEP;
    return true;
}

static void ask_ceph(const struct request *r, struct host_storage *report)
{
    char hostname[HOST_NAME_MAX + 1] = "";
    struct ceph_query query = {
        .hostname = hostname, .runs_daemon = storage_runs_ceph_daemon(""), .noout = r->noout};
    struct err err = ERR_INIT;
    int rc = rados_open(&query, &err);

    (void)gethostname(hostname, sizeof hostname - 1);
    if (rc == 0) {
        storage_check_ceph(&query, report);
    } else if ((report->serves & SERVES_CEPH) != 0) {
        storage_note_no_answer(report, err.msg);
    } else if (rc != RC_NOT_FOUND) { /* a mere client needs no keyring, because libvirt has the key */
        storage_note(report, STORAGE_UNKNOWN, "%s", err.msg);
    }
    rados_close();
}

static void ask_drbd(struct host_storage *report)
{
    static const char *const args[] = {"drbdsetup", "events2", "--now", "all", NULL};
    CLEANUP(buf_fini) struct buf out = BUF_INIT;

    if (read_program_output(args, &out)) {
        storage_check_drbd((const char *)out.data, report);
    } else {
        storage_note_no_answer(report, "'drbdsetup events2 --now all' has failed or timed out");
    }
}

static bool program_agrees(const char *question, struct err *err)
{
    return program_run_with_timeout((const char *const[]){STORAGE_PROGRAM, question, NULL}, PROGRAM_S, err) ==
           0;
}

static void ask_program(const struct request *r, struct host_storage *report)
{
    struct err err = ERR_INIT;
    bool can_stop = program_agrees("can-stop", &err);

    if (!can_stop) {
        storage_note(report, STORAGE_NEEDS_HOST, "%s", err.msg);
    }
    storage_limit_tolerance(report, can_stop ? 1 : 0);
    if (r->expected != 0 && !program_agrees("is-current", &err)) {
        storage_note(report, STORAGE_OUTDATED, "%s", err.msg);
    }
}

static void check_witness(const char *path, struct host_storage *report)
{
    AUTO_JSON struct json_object *request = json_object_new_object(), *facts = json_object_new_object();

    put_text(request, "path", path);
    inspect_witness(request, facts);
    if (get_bool(facts, "own")) {
        storage_note(report, STORAGE_HAS_WITNESS, "the node serves the storage of '%s'", path);
    }
}

static void print_findings(const struct host_storage *report)
{
    static const char *const keys[STORAGE_FINDINGS] = {
        [STORAGE_STOPPED] = "io_stopped",      [STORAGE_DEGRADED] = "degraded",
        [STORAGE_NEARLY_FULL] = "nearly_full", [STORAGE_UNKNOWN] = "unknown_health",
        [STORAGE_NEEDS_HOST] = "needed",       [STORAGE_OUTDATED] = "outdated",
        [STORAGE_HAS_WITNESS] = "has_witness"};

    printf("tolerance: %u\n", report->tolerance);
    printf("noout: %u\n", report->noout);
    for (unsigned i = 0; i < STORAGE_FINDINGS; i++) {
        if (report->finding[i][0] != '\0') {
            printf("%s: %s\n", keys[i], report->finding[i]);
        }
    }
}

int storage_run_check(void)
{
    struct host_storage report = {.tolerance = TOLERANCE_UNLIMITED};
    struct request r = {0};

    if (!read_request(&r)) {
        (void)fprintf(stderr, "ocf-exit-reason:invalid request\n");
        return 1;
    }
    storage_find_servers("", r.expected, &report);
    printf("serves: %u\n", report.serves);
    printf("servers: %s\n", report.servers);
    guest_luns_print_problem();
    (void)fflush(stdout); /* clusterd needs these even if the rest hangs */
    if ((report.serves & SERVES_DRBD) != 0) {
        ask_drbd(&report);
    }
    if ((report.serves & SERVES_BY_PROGRAM) != 0) {
        ask_program(&r, &report);
    }
    if ((report.serves & SERVES_UNCHECKED) != 0) {
        storage_limit_tolerance(&report, TOLERANCE_UNKNOWN);
    }
    if ((report.serves & SERVES_CEPH) != 0 || r.uses_ceph) {
        ask_ceph(&r, &report);
    }
    if (r.witness[0] != '\0') {
        check_witness(r.witness, &report);
    }
    print_findings(&report);
    return fflush(stdout) != 0;
}
