#include "replica/failover/boot_test.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/files.h"
#include "common/buf.h"
#include "common/cleanup.h"
#include "common/json.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "common/clock.h"
#include "replica/send/tasks.h"
#include "replica/store/definition.h"
#include "replica/store/firmware_disks.h"
#include "replica/protocol/notes.h"
#include "replica/store/store.h"

#define UUID_LENGTH 36
#define CONSOLE     "console.log"
#define CONSOLE_MAX (4u << 20) /* most bytes of console log to read; virtlogd rotates it earlier */
#define END_LOOKS   60         /* most attempts to remove the test VM, and then its files */
#define PATH        4096

/* One boot test: the replica, and the temporary copy of it that is started. */
struct copy {
    const struct boot_tester *p;
    const struct work_site *site;
    char replica[PATH], folder[PATH];
    char name[NAME_SIZE]; /* the name of the test VM */
};

/* ---- choosing a replica ---- */

/* Fills `c` for the replica whose directory is named `replica_dir_name`. Returns false if that name does not
 * have the form NAME-UUID. */
static bool init_test_copy(struct copy *c, const struct boot_tester *p, const struct work_site *site,
                           const char *replica_dir_name)
{
    size_t len = strlen(replica_dir_name);

    *c = (struct copy){.p = p, .site = site};
    if (replica_dir_name[0] == '.' || len < UUID_LENGTH + 2) {
        return false;
    }
    (void)snprintf(c->name, sizeof c->name, "%.*s-proof",
                   (int)(len - UUID_LENGTH - 1 < NAME_SIZE - 7 ? len - UUID_LENGTH - 1 : NAME_SIZE - 7),
                   replica_dir_name);
    return snprintf(c->replica, PATH, "%s/replicas/%s/%s", site->folder, site->name, replica_dir_name) <
               PATH &&
           snprintf(c->folder, PATH, "%s/replica-proofs/%s/%s", site->folder, site->name, replica_dir_name) <
               PATH;
}

/* True if the replica has a complete recovery point and has not failed over. */
static bool is_testable_replica(const char *folder)
{
    CLEANUP(store_close) struct store s = STORE_INIT;

    return store_open_readonly(&s, folder, NULL) == RC_OK && s.state == STORE_RECEIVING && s.points > 0;
}

static int64_t next_test_due_ms(const struct boot_test_result *p)
{
    if (p->tried_ms == 0 ||
        p->tried_ms > realtime_ms() + BOOT_TEST_RETRY_MS) { /* never, or by a wrong clock */
        return 0;
    }
    return p->tried_ms +
           (p->error[0] != '\0' || p->waits[0] != '\0' ? BOOT_TEST_RETRY_MS : BOOT_TEST_EVERY_MS);
}

static DIR *open_per_site_subdirectory(const struct work_site *site, const char *subdirectory)
{
    char path[PATH];

    return snprintf(path, sizeof path, "%s/%s/%s", site->folder, subdirectory, site->name) < PATH
               ? opendir(path)
               : NULL;
}

/* Finds the replica whose test is most overdue. Returns false if none is due. */
static bool find_replica_due_for_boot_test(const struct boot_tester *p, const struct work_site *site,
                                           struct copy *found)
{
    int64_t first = realtime_ms() + 1;
    AUTO_CLOSEDIR DIR *d = open_per_site_subdirectory(site, "replicas");
    const struct dirent *f;
    struct boot_test_result proof;
    struct copy c;
    bool any = false;

    while (d != NULL && (f = readdir(d)) != NULL) {
        if (init_test_copy(&c, p, site, f->d_name)) {
            boot_test_result_read(&proof, c.replica);
            if (next_test_due_ms(&proof) < first && is_testable_replica(c.replica)) {
                first = next_test_due_ms(&proof);
                *found = c;
                any = true;
            }
        }
    }
    return any;
}

/* ---- the test VM in the cluster ---- */

static int run_cluster_command_for_test_vm(const struct copy *c, const char *command,
                                           struct json_object *args, struct json_object **answer,
                                           struct err *e)
{
    AUTO_JSON struct json_object *any = NULL;

    put_text(args, "vm", c->name);
    return c->p->daemon->call(c->p->daemon->ctx, command, args, answer != NULL ? answer : &any, e);
}

/* Returns the output of `vm show` for the test VM, owned by the caller. Returns NULL if no VM of that name
 * uses this test's images. */
static struct json_object *fetch_test_vm_status(const struct copy *c)
{
    AUTO_JSON struct json_object *vm = NULL;
    struct json_object *disks;

    if (run_cluster_command_for_test_vm(c, "vm show", json_object_new_object(), &vm, NULL) != RC_OK) {
        return NULL;
    }
    disks = get_json(vm, "disks");
    for (size_t i = 0; i < list_length(disks); i++) { /* the list begins with any firmware state */
        if (strncmp(text_at(disks, i), c->folder, strlen(c->folder)) == 0) {
            return STEAL(vm);
        }
    }
    return NULL;
}

static bool vm_has_active_operation(struct json_object *vm)
{
    return get_json(vm, "operation") != NULL;
}

static int add_test_vm(const struct copy *c, const char *xml, struct err *e)
{
    struct json_object *args = json_object_new_object(), *set = json_object_new_object();

    put_text(args, "name", c->name);
    put_text(args, "xml", xml);
    put_text(set, "priority", "none");
    put_json(args, "set", set);
    return daemon_run_command(c->p->daemon, "vm add", args, e);
}

/* ---- cleanup ---- */

static void delete_console_logs(const struct copy *c)
{
    AUTO_CLOSEDIR DIR *d = opendir(c->folder);
    const struct dirent *f;
    char path[PATH + 256];

    while (d != NULL && (f = readdir(d)) != NULL) {
        if (strncmp(f->d_name, CONSOLE, strlen(CONSOLE)) == 0) {
            (void)snprintf(path, sizeof path, "%s/%s", c->folder, f->d_name);
            (void)unlink(path);
        }
    }
}

static int stop_and_remove_test_vm(const struct copy *c, struct err *e)
{
    struct json_object *vm = fetch_test_vm_status(c);
    AUTO_JSON struct json_object *args = json_object_new_object();
    AUTO_JSON struct json_object *disks = json_object_get(get_json(vm, "disks"));
    int rc = RC_OK;

    put_bool(args, "force", true);
    if (vm != NULL) { /* the stop is refused, harmlessly, if the VM is already stopped */
        (void)run_cluster_command_for_test_vm(c, "vm stop", json_object_get(args), NULL, NULL);
    }
    for (unsigned i = 0; vm != NULL && i < END_LOOKS; i++) {
        rc = vm_has_active_operation(vm)
                 ? RC_BUSY
                 : run_cluster_command_for_test_vm(c, "vm remove", json_object_new_object(), NULL, e);
        if (rc == RC_OK) {
            break;
        }
        c->p->rest();
        json_object_put(vm);
        vm = fetch_test_vm_status(c);
    }
    if (vm == NULL || rc == RC_OK) {
        delete_test_copy_firmware(disks);
    }
    json_object_put(vm);
    return vm == NULL || rc == RC_OK ? RC_OK : err_set(e, rc, "cannot stop and remove test VM '%s'", c->name);
}

/* Removes the test VM and all its files. */
static int delete_test_vm_and_its_files(const struct copy *c, struct err *e)
{
    struct store s;
    int rc = stop_and_remove_test_vm(c, e);

    for (unsigned i = 0; rc == RC_OK && i < END_LOOKS; i++) {
        delete_console_logs(c);
        rc = store_open(&s, c->replica, false, e);
        if (rc == RC_OK) {
            rc = store_delete_test_copy(&s, c->folder, e);
            store_close(&s);
        }
        if (rc != RC_BUSY) {
            break;
        }
        c->p->rest();
        rc = i + 1 < END_LOOKS ? RC_OK : rc;
    }
    (void)rmdir(c->folder);
    return rc;
}

/* Removes test copies left by a killed process, or by another node that ran the tests before. */
static int delete_leftover_test_copies(const struct boot_tester *p, const struct work_site *site,
                                       struct err *e)
{
    AUTO_CLOSEDIR DIR *d = open_per_site_subdirectory(site, "replica-proofs");
    const struct dirent *f;
    struct copy c;
    int rc = RC_OK;

    while (d != NULL && rc == RC_OK && (f = readdir(d)) != NULL) {
        rc = init_test_copy(&c, p, site, f->d_name) ? delete_test_vm_and_its_files(&c, e) : RC_OK;
    }
    return rc;
}

/* ---- watching the boot ---- */

static int create_test_images_and_add_vm(const struct copy *c, struct err *e)
{
    AUTO_FREE char *xml = NULL;
    AUTO_FREE char *adapted = NULL;
    char console[PATH + 16];
    struct store s;
    int rc = store_open(&s, c->replica, false, e);

    if (rc == RC_OK) {
        s.on_progress = task_reset_hang_timer;
        rc = store_create_test_copy(&s, 0, c->folder, &xml, e);
        store_close(&s);
    }
    (void)snprintf(console, sizeof console, "%s/" CONSOLE, c->folder);
    if (rc == RC_OK) {
        adapted = adapt_definition_for_boot_test(xml, console, e);
        rc = adapted != NULL ? add_test_vm(c, adapted, e) : RC_BAD_INPUT;
    }
    return rc;
}

/* Returns true if the console shows a login prompt. `last_line` receives the last line, without control
 * characters. */
static bool console_shows_login_prompt(const struct copy *c, char last_line[200])
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    char path[PATH + 16];
    bool login = false;
    size_t n = 0;

    last_line[0] = '\0';
    (void)snprintf(path, sizeof path, "%s/" CONSOLE, c->folder);
    if (files_read(path, CONSOLE_MAX, &b, NULL) == RC_OK) {
        login = memmem(b.data, b.len, "login:", 6) != NULL;
        for (size_t i = 0; i < b.len; i++) {
            bool end = b.data[i] == '\n' || b.data[i] == '\r';

            n = end && i + 1 < b.len && b.data[i + 1] >= ' ' ? 0 : n; /* start over if another line follows */
            if (b.data[i] >= ' ' && b.data[i] < 0x7f && n < 199) {
                last_line[n++] = (char)b.data[i];
                last_line[n] = '\0';
            }
        }
    }
    return login;
}

/* Asks clusterd whether boot tests are still allowed, and counts consecutive refusals in
 * *consecutive_refusals. Returns true from the second refusal on. One is not enough, so that the test is not
 * aborted when another VM waits only briefly for capacity. */
static bool must_postpone_boot_test(const struct copy *c, unsigned *consecutive_refusals)
{
    CLEANUP(work_fini) struct work w = {.sites = 0};
    const struct work_site *site;

    if (work_fetch_list_from_daemon(c->p->daemon, &w, NULL) == RC_OK) {
        site = work_find_site_by_name(&w, c->site->name);
        *consecutive_refusals = site != NULL && site->prove ? 0 : *consecutive_refusals + 1;
    }
    return *consecutive_refusals > 1;
}

/* Records the result for a test VM that has stopped or never started. */
static void record_result_of_stopped_vm(struct json_object *vm, bool was_seen_running,
                                        struct boot_test_result *proof)
{
    const char *error = message_get_text(vm, "error");
    struct json_object *ended = get_json(vm, "ended");

    if (was_seen_running) {
        (void)snprintf(
            proof->error, sizeof proof->error, "the test VM stopped before it finished booting%s%s",
            message_get_text(ended, "text")[0] != '\0' ? ": " : "", message_get_text(ended, "text"));
    } else if (message_get_number(vm, "tries") > 0) {
        (void)snprintf(proof->error, sizeof proof->error, "the test VM failed to start: %s", error);
    } else {
        (void)snprintf(proof->waits, sizeof proof->waits, "%s", error);
    }
}

/* Checks the test VM once. Returns true if the result is now known. */
static bool poll_whether_boot_result_is_known(const struct copy *c, struct json_object *vm,
                                              bool *was_seen_running, struct boot_test_result *proof)
{
    bool runs = strcmp(message_get_text(vm, "state"), "running") == 0;
    char last[200];

    if (vm == NULL) {
        (void)snprintf(proof->waits, sizeof proof->waits, "the test VM was removed during the test");
        return true;
    }
    if (runs && strcmp(message_get_text(vm, "guest"), "answers") == 0) {
        (void)snprintf(proof->by, sizeof proof->by, "its guest agent");
        return true;
    }
    if (runs && console_shows_login_prompt(c, last)) {
        (void)snprintf(proof->by, sizeof proof->by, "its console");
        return true;
    }
    *was_seen_running = *was_seen_running || runs;
    if (!runs && !vm_has_active_operation(vm)) {
        record_result_of_stopped_vm(vm, *was_seen_running, proof);
        return true;
    }
    return false;
}

static void record_boot_timeout(const struct copy *c, struct boot_test_result *proof)
{
    char last[200];

    (void)console_shows_login_prompt(c, last);
    (void)snprintf(proof->error, sizeof proof->error,
                   "neither the guest agent nor the serial console showed a completed boot within %d "
                   "minutes; last console output: %s",
                   BOOT_TEST_POLLS * BOOT_TEST_POLL_S / 60, last[0] != '\0' ? last : "none");
}

static void watch_boot(const struct copy *c, struct boot_test_result *proof)
{
    unsigned needed = 0;
    bool ran = false, known = false;

    for (unsigned i = 0; i < BOOT_TEST_POLLS && !known; i++) {
        AUTO_JSON struct json_object *vm = NULL;

        c->p->rest();
        if (must_postpone_boot_test(c, &needed)) {
            (void)snprintf(proof->waits, sizeof proof->waits,
                           "the boot test was postponed because the cluster is busy (a node is lost or "
                           "draining, or another VM is waiting to start)");
            return;
        }
        vm = fetch_test_vm_status(c);
        known = poll_whether_boot_result_is_known(c, vm, &ran, proof);
    }
    if (!known) {
        record_boot_timeout(c, proof);
    }
}

static void run_boot_test(const struct copy *c, struct boot_test_result *proof)
{
    int64_t begin = realtime_ms();
    struct err e = ERR_INIT;
    int rc = create_test_images_and_add_vm(c, &e);

    proof->by[0] = proof->waits[0] = '\0';
    if (rc == RC_OK) {
        rc = run_cluster_command_for_test_vm(c, "vm start", json_object_new_object(), NULL, &e);
        if (rc != RC_OK) { /* postpone the test: the cluster has no spare capacity */
            (void)snprintf(proof->waits, sizeof proof->waits, "%s", e.msg);
        } else {
            watch_boot(c, proof);
        }
    } else if (rc == RC_BUSY || rc == RC_UNREACHABLE || rc == RC_TIMED_OUT || rc == RC_NO_QUORUM) {
        (void)snprintf(proof->waits, sizeof proof->waits, "%s", e.msg);
    } else {
        (void)snprintf(proof->error, sizeof proof->error, "%s", e.msg);
    }
    proof->tried_ms = realtime_ms();
    if (proof->by[0] != '\0') {
        proof->proven_ms = proof->tried_ms;
        proof->took_ms = proof->tried_ms - begin;
        proof->error[0] = '\0';
    }
}

/* ---- reporting to clusterd ---- */

static void report_test_results(const struct boot_tester *p, const struct work_site *site)
{
    struct json_object *args = json_object_new_object();
    AUTO_CLOSEDIR DIR *d = open_per_site_subdirectory(site, "replicas");
    int64_t proven_ms = realtime_ms(), tried_ms = 0;
    unsigned replicas = 0, unproven = 0;
    const struct dirent *f;
    char text[700] = "";
    struct boot_test_result proof;
    struct copy c;

    while (d != NULL && (f = readdir(d)) != NULL) {
        if (!init_test_copy(&c, p, site, f->d_name) || !is_testable_replica(c.replica)) {
            continue;
        }
        boot_test_result_read(&proof, c.replica);
        replicas++;
        proven_ms = proof.proven_ms < proven_ms ? proof.proven_ms : proven_ms;
        if (proof.error[0] != '\0') {
            unproven++;
            if (proof.tried_ms > tried_ms) {
                (void)snprintf(text, sizeof text, "VM '%.*s': %s", (int)(strlen(f->d_name) - UUID_LENGTH - 1),
                               f->d_name, proof.error);
                tried_ms = proof.tried_ms;
            }
        }
    }
    put_text(args, "site", site->name);
    message_put_number(args, "replicas", replicas);
    message_put_number(args, "unproven", unproven);
    message_put_number(args, "proven", (uint64_t)proven_ms);
    put_text(args, "text", text);
    /* If this fails, the results are sent again after the next test. */
    (void)daemon_run_command(p->daemon, "site report", args, NULL);
}

int boot_test_run_next_due(const struct boot_tester *p, const struct work_site *site, struct err *e)
{
    struct boot_test_result proof;
    struct copy c;
    int rc = delete_leftover_test_copies(p, site, e);

    if (rc != RC_OK || !find_replica_due_for_boot_test(p, site, &c)) {
        return rc;
    }
    boot_test_result_read(&proof, c.replica);
    run_boot_test(&c, &proof);
    rc = delete_test_vm_and_its_files(&c, e);
    boot_test_result_write(&proof, c.replica);
    report_test_results(p, site);
    return rc == RC_OK ? 1 : rc;
}
