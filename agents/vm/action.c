#include "vm/action.h"

#include <assert.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/captures.h"
#include "base/files.h"
#include "base/program.h"
#include "common/clock.h"
#include "vm/image_watch.h"
#include "vm/images.h"
#include "vm/ownership.h"
#include "volume/volume_id.h"

#define ROWS_MAX        64
#define LOCK_WAIT_MS    5000
#define UNLOCK_MS       2000 /* for an agent to exit after the QEMU that it waited for was killed */
#define SHUTDOWN_WAIT_S 60   /* most guests shut down within this time */
#define WAKE_MS         5000
#define POLL_MS         100

/* Global, because a process runs only one action and the callbacks of ocf.h and bounded.h take no
 * argument. */
static const struct action_row *const *all_rows;
static struct action current;
static int lock_fd = -1;

static bool action_has_requirement(const struct action *a, unsigned needs_flag)
{
    return (a->row.needs & needs_flag) == needs_flag;
}

/* ---- in the child process ---- */

int action_report_unmet_precondition(struct action *a, enum action_unmet what)
{
    switch (what) {
    case UNMET_LIBVIRT:
        return ocf_fail_err(OCF_ERR_GENERIC, &a->error);
    case UNMET_LOOKUP:
        return vm_fail("query libvirt for");
    case UNMET_RUNNING:
        return ocf_fail(OCF_ERR_GENERIC, "VM '%s': action %s failed: the VM is not running on this host",
                        vm.name, ocf_action());
    case UNMET_LIVE_XML:
    case UNMET_CAPTURE:
        return RC_FAILED;
    case UNMET_REMOTE:
        break;
    }
    return OCF_ERR_GENERIC;
}

int action_report_launch_not_possible(struct action *a, enum action_unmet what)
{
    int rc = action_report_unmet_precondition(a, what);

    if (what == UNMET_LIBVIRT && qemu_find(vm.uuid) == 0) {
        ocf_say("begun: no");
    }
    return rc;
}

static int handle_unmet_precondition(struct action *a, enum action_unmet what)
{
    int rc = a->row.unmet != NULL ? a->row.unmet(a, what) : action_report_unmet_precondition(a, what);

    assert(rc != OCF_SUCCESS);
    return rc;
}

/* A VM that is paused by an I/O error must be able to leave a host that has lost its storage (D8). */
static bool may_open_vm_files(const struct action *a)
{
    return !a->row.avoids_storage && !virt_has_io_error(a->dom);
}

static int connect_libvirt_and_find_domain(struct action *a)
{
    if (action_has_requirement(a, NEEDS_LIBVIRT) &&
        virt_open(ocf_get("hypervisor"), false, &a->conn, &a->error) != RC_OK) {
        return handle_unmet_precondition(a, UNMET_LIBVIRT);
    }
    if (action_has_requirement(a, NEEDS_DOMAIN) && virt_find(a->conn, vm.uuid, &a->dom) < 0) {
        return handle_unmet_precondition(a, UNMET_LOOKUP);
    }
    if (a->dom == NULL) {
        return action_has_requirement(a, NEEDS_RUNNING) ? handle_unmet_precondition(a, UNMET_RUNNING)
                                                        : OCF_SUCCESS;
    }
    qemu_set_likely_name(virDomainGetName(a->dom));
    if (action_has_requirement(a, NEEDS_LIVE_NAME)) {
        (void)snprintf(vm.name, sizeof vm.name, "%s", virDomainGetName(a->dom));
    }
    if (action_has_requirement(a, NEEDS_LOCK) && !a->row.passes_files_on && may_open_vm_files(a)) {
        vm_take_images(a->dom); /* most changes to the VM can make QEMU reopen its files */
    }
    if (action_has_requirement(a, NEEDS_LIVE_XML) && vm_load_live(a->dom, &a->live, &a->error) != RC_OK) {
        return handle_unmet_precondition(a, UNMET_LIVE_XML);
    }
    return OCF_SUCCESS;
}

static void close_local_libvirt(struct action *a)
{
    domain_fini(&a->live);
    cleanup_domain(&a->dom);
    cleanup_connection(&a->conn);
}

static int run_with_external_host_connection(struct action *a)
{
    int rc =
        a->row.remote->open(a) == OCF_SUCCESS ? a->row.run(a) : handle_unmet_precondition(a, UNMET_REMOTE);

    a->row.remote->close(a);
    return rc;
}

/* libvirt gives the files back to root when this host's QEMU exits. Undoes that before the action ends. */
static int run_and_pass_files_on(struct action *a)
{
    CLEANUP(domain_fini) struct domain live = {.n_disks = 0};
    struct file_user user = ownership_get_user(qemu_find(vm.uuid));
    bool has_files = vm_parse_live(a->dom, &live, NULL) == RC_OK;
    int rc;

    if (has_files) {
        ownership_repair(&live, user);
    }
    rc = a->row.run(a);
    if (rc == OCF_SUCCESS && has_files) {
        ownership_repair(&live, user);
    }
    return rc;
}

/* QEMU before 9.0 would wake the guest in the last step of a migration or save, which can then hang. */
static int wake_guest_before_transfer(virDomainPtr dom)
{
    long until = monotonic_ms() + WAKE_MS;

    if (dom == NULL || !virt_is_sleeping(dom)) {
        return OCF_SUCCESS;
    }
    if (virDomainPMWakeup(dom, 0) < 0) {
        return vm_fail("wake");
    }
    while (virt_is_sleeping(dom) && monotonic_ms() < until) {
        ocf_sleep_ms(POLL_MS);
    }
    return OCF_SUCCESS;
}

static int run_row(struct action *a)
{
    AUTO_CLOSE int no_captures = -1;

    if (action_has_requirement(a, NEEDS_NO_CAPTURE) && a->dom != NULL) {
        no_captures = captures_block(a->dom, vm.uuid, MIN(CAPTURE_WAIT_MS, ocf_left_ms() / 2), &a->error);
        if (no_captures < 0) {
            return handle_unmet_precondition(a, UNMET_CAPTURE);
        }
    }
    if (action_has_requirement(a, NEEDS_AWAKE_GUEST) && wake_guest_before_transfer(a->dom) != OCF_SUCCESS) {
        return OCF_ERR_GENERIC;
    }
    if (a->row.remote != NULL) {
        return run_with_external_host_connection(a);
    }
    return a->row.passes_files_on && may_open_vm_files(a) ? run_and_pass_files_on(a) : a->row.run(a);
}

static int report_error(const struct action *a)
{
    const struct err *e = &a->error;

    if (a->row.failure == NULL) {
        return ocf_fail_err(OCF_ERR_GENERIC, e);
    }
    return ocf_fail(OCF_ERR_GENERIC, "VM '%s': %s: %s%s%s", vm.name, a->row.failure, e->msg,
                    e->hint[0] != '\0' ? "; " : "", e->hint);
}

static int execute_action(void)
{
    struct action *a = &current;
    int rc = connect_libvirt_and_find_domain(a);

    if (rc == OCF_SUCCESS) {
        rc = run_row(a);
    }
    if (rc < 0) {
        rc = report_error(a);
    }
    close_local_libvirt(a);
    return rc;
}

/* ---- the VM's lock ---- */

void action_pass_lock_to_programs(void)
{
    (void)program_inherit_fd(lock_fd);
}

void action_close_lock_in_child(void)
{
    cleanup_close(&lock_fd);
    lock_fd = -1;
}

void action_record_action_in_lock_file(void)
{
    lock_note(lock_fd, ocf_action());
}

void action_record_stop_in_lock_file(void)
{
    lock_note(lock_fd, "stop");
}

bool action_roll_back_launch(virDomainPtr dom)
{
    if (virDomainDestroy(dom) < 0) {
        return false;
    }
    action_record_stop_in_lock_file();
    return true;
}

void action_record_vm_stop_cause(const char *cause)
{
    lock_note(lock_fd, cause);
}

/*
 * Before a migration, waits up to a minute if a cancelled stop has already asked the guest to shut down
 * (S2). The guest might still do so after the migration, and the target host would take that for a
 * deliberate shutdown by the VM's owner. Returns OCF_SUCCESS if the VM keeps running, and fails if it has
 * stopped.
 */
static int fail_if_pending_shutdown_completes(void)
{
    long until = monotonic_ms() + ocf_left_ms() / 2;
    char note[128];
    struct qemu q;
    struct lock_time noted;

    while (lock_last(ocf_get("lock_dir"), vm.uuid, note, sizeof note, &noted) && strstr(note, "(stop)") &&
           monotonic_ms() < until) {
        int found;

        if (labs(time(NULL) - noted.corrected) >= SHUTDOWN_WAIT_S) {
            break;
        }
        found = qemu_get(vm.uuid, &q);
        if (found == 0) {
            ocf_say("begun: no");
            return ocf_fail(OCF_ERR_GENERIC,
                            "VM '%s': action %s failed, because the VM has just shut down in response to an "
                            "earlier stop request",
                            vm.name, ocf_action());
        }
        if (found < 0 || qemu_began(q.pid) >= noted.corrected) {
            break; /* the stop was for an earlier QEMU process */
        }
        ocf_sleep_ms(POLL_MS);
    }
    return OCF_SUCCESS;
}

/* Checks that the volumes were not replaced since the cluster verified them (D9). A read error fails the
 * action only if the VM has no QEMU process on this host. */
static int check_volumes_not_replaced(void)
{
    struct err e = ERR_INIT;
    int rc =
        volume_id_check_listed_volumes(ocf_get("volume_dir"), ocf_get("cluster_id"), ocf_get("nonces"), &e);
    bool absent = rc != RC_OK && qemu_find(vm.uuid) == 0;

    if (rc != RC_REFUSED && !absent) {
        return OCF_SUCCESS;
    }
    if (rc == RC_REFUSED) {
        ocf_say("different: yes");
    }
    if (absent) {
        ocf_say("begun: no");
    }
    return ocf_fail_err(OCF_ERR_GENERIC, &e);
}

static int check_volumes_and_execute_action(void)
{
    int rc = check_volumes_not_replaced();

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    action_record_action_in_lock_file();
    return execute_action();
}

/*
 * Runs an action that changes the VM. Takes the VM's lock (C3), checks that the launching process is still
 * alive, and runs the action in a child. If libvirtd hangs, the child is left running and keeps the lock.
 */
static int run_action_under_vm_lock(const struct bounded_last *last_resort)
{
    long wait_ms = ocf_left_ms() / 2 < LOCK_WAIT_MS ? ocf_left_ms() / 2 : LOCK_WAIT_MS;
    struct err e = ERR_INIT;
    long launcher = ocf_int("launcher");

    lock_fd = lock_take(ocf_get("lock_dir"), vm.uuid, wait_ms, &e);
    if (lock_fd < 0 && last_resort && last_resort->without_lock) {
        int rc = last_resort->fn();

        if (rc != OCF_SUCCESS) {
            return rc;
        }
        wait_ms = ocf_left_ms() / 2 < UNLOCK_MS ? ocf_left_ms() / 2 : UNLOCK_MS;
        lock_fd = lock_take(ocf_get("lock_dir"), vm.uuid, wait_ms, &e);
    }
    if (lock_fd < 0) {
        err_wrap(&e, "action %s on VM '%s' failed", ocf_action(), vm.name);
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    lock_note(lock_fd, ocf_action());
    /*
     * Until this agent holds the VM's lock, a new clusterd cannot detect it. If clusterd died after
     * forking the agent, its successor might have found the lock free and reported the VM as absent. So
     * check the launcher only now, with the lock held (C3).
     */
    if (launcher && getppid() != launcher) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "action %s on VM '%s' was skipped because the calling process (pid %ld) has exited",
                        ocf_action(), vm.name, launcher);
    }
    return bounded_run(check_volumes_and_execute_action, BOUNDED_LEAVE, "libvirtd", last_resort);
}

/* ---- in the agent's main process ---- */

/* Reads and checks the action's parameters. Returns an OCF code, or a negative code of rc.h with a->error
 * set. */
static int read_action_parameters(struct action *a)
{
    int rc =
        action_has_requirement(a, NEEDS_IMAGE_GUARD) ? images_refuse_stop_if_image_deleted() : OCF_SUCCESS;

    if (rc == OCF_SUCCESS && action_has_requirement(a, NEEDS_DEFINITION)) {
        rc = vm_configure();
    } else if (rc == OCF_SUCCESS && action_has_requirement(a, NEEDS_UUID)) {
        rc = vm_identify();
    }
    for (size_t i = 0; rc == OCF_SUCCESS && i < ACTION_PARAMS_MAX && a->row.params[i] != NULL; i++) {
        rc = ocf_need(a->row.params[i]);
    }
    if (rc == OCF_SUCCESS && action_has_requirement(a, NEEDS_SAFE_DEFINITION)) {
        rc = domain_safe(&vm.domain, &a->error);
    }
    if (rc == OCF_SUCCESS && action_has_requirement(a, NEEDS_PATHS)) {
        rc = paths_read(&a->paths, action_has_requirement(a, NEEDS_PATH_PAIRS), &a->error);
    }
    return rc == OCF_SUCCESS && a->row.prepare != NULL ? a->row.prepare(a) : rc;
}

static int run_action_with_timeout(struct action *a)
{
    const struct action_row *row = &a->row;

    if (row->silence_ms != 0) {
        bounded_by_silence_if_long(row->silence_ms, row->hangs);
    }
    if (action_has_requirement(a, NEEDS_LOCK)) {
        return run_action_under_vm_lock(row->last_resort.fn != NULL ? &row->last_resort : NULL);
    }
    if (row->hangs != NULL) {
        return bounded_run(execute_action, BOUNDED_KILL, row->hangs, NULL);
    }
    /* Without a child, libvirt or a remote host could hang the agent. */
    assert(!action_has_requirement(a, NEEDS_LIBVIRT) && row->remote == NULL);
    return execute_action();
}

static int prepare_and_run_action(struct action *a)
{
    int rc = read_action_parameters(a);

    if (rc != OCF_SUCCESS) {
        return rc < 0 ? ocf_fail_err(OCF_ERR_CONFIGURED, &a->error) : rc;
    }
    if (action_has_requirement(a, NEEDS_LAUNCHER)) {
        (void)prctl(PR_SET_PDEATHSIG, SIGTERM);
    }
    if (action_has_requirement(a, NEEDS_NO_PENDING_STOP) &&
        fail_if_pending_shutdown_completes() != OCF_SUCCESS) {
        return OCF_ERR_GENERIC;
    }
    if (action_has_requirement(a, NEEDS_IMAGE_WATCH)) {
        image_watch_begin();
    }
    rc = run_action_with_timeout(a);
    image_watch_end(rc);
    if (a->row.finish != NULL) {
        a->row.finish(a, rc);
    }
    return rc;
}

static int dispatch_action(void)
{
    const struct action_row *const *row = all_rows;
    int rc;

    while (strcmp((*row)->name, ocf_action()) != 0) { /* ocf_main() has validated the name */
        row++;
    }
    current.row = **row;
    rc = prepare_and_run_action(&current);
    paths_fini(&current.paths);
    return rc;
}

int action_main(const struct ocf_agent *agent, const struct action_row *const *rows, size_t row_count,
                int argc, char **argv)
{
    static struct ocf_action table[ROWS_MAX + 1];
    static struct ocf_agent complete;

    assert(row_count <= ROWS_MAX);
    for (size_t i = 0; i < row_count; i++) {
        const struct action_row *row = rows[i];

        table[i] = (struct ocf_action){row->name, row->timeout_s, row->interval_s, dispatch_action,
                                       row->description};
    }
    all_rows = rows;
    complete = *agent;
    complete.actions = table;
    return ocf_main(&complete, argc, argv);
}
