/* migrate_to (on the source) and migrate_from (on the target): live migration, libvirtd to libvirtd (peer to
 * peer). */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/rc.h"
#include "common/units.h"
#include "base/job.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "vm/action.h"
#include "vm/blockers.h"
#include "vm/cpu.h"
#include "vm/definition.h"
#include "vm/failed_guest.h"
#include "vm/firmware_dir.h"
#include "vm/snapshots.h"
#include "vm/vm.h"
#include "move/copying.h"
#include "move/live_switch.h"
#include "move/media.h"
#include "move/placeholder.h"

#define ARRIVE_LOOK_MS 50
#define FAILURE_SIZE   600

/*
 * Peer to peer: the source's libvirtd drives the migration and holds a connection to the target's, so the
 * death of this agent leaves nothing half done, and the death of either libvirtd ends the incoming half.
 */
static struct {
    virDomainPtr dom;
    char uri[512];    /* where there is no better route */
    char *xml;        /* owned: what the target makes of it; NULL: the same */
    struct copying c; /* of its memory */
} m;

/* Node names go into a URI that libvirt may hand to ssh. */
static bool is_node_name(const char *s)
{
    size_t n = strlen(s);

    for (const char *c = s; *c; c++) {
        if (!isalnum((unsigned char)*c) && !strchr("-._:", *c)) {
            return false;
        }
    }
    return n > 0 && n < 256 && *s != '-';
}

int migrate_fill_uri(const char *param, const char *node, char *out, size_t size)
{
    const char *t = ocf_get(param), *s = strstr(t, "%s");

    if (!s || strchr(s + 2, '%') || memchr(t, '%', (size_t)(s - t)) ||
        snprintf(out, size, "%.*s%s%s", (int)(s - t), t, node, s + 2) >= (int)size) {
        return ocf_fail(
            OCF_ERR_CONFIGURED,
            "invalid parameter '%s' ('%.100s'): expected a URI with one %%s for the name of the target node",
            param, t);
    }
    return OCF_SUCCESS;
}

/* Checks the ends that OCF names. */
static int check_ends(struct action *a)
{
    const char *source = ocf_meta("migrate_source"), *target = ocf_meta("migrate_target");
    char here[256] = "";

    (void)a;
    (void)gethostname(here, sizeof here - 1);
    if (!is_node_name(source) || !is_node_name(target)) {
        return ocf_fail(
            OCF_ERR_ARGS,
            "cannot migrate VM '%s' from '%.100s' to '%.100s': OCF_RESKEY_CRM_meta_migrate_source and "
            "OCF_RESKEY_CRM_meta_migrate_target must be node names",
            vm.name, source, target);
    }
    if (strcasecmp(source, target) == 0 ||
        (strcmp(ocf_action(), "migrate_to") == 0 && strcasecmp(target, here) == 0)) {
        return ocf_fail(OCF_ERR_ARGS,
                        "cannot migrate VM '%s' to '%s': the VM is already on that node; choose another node",
                        vm.name, target);
    }
    return OCF_SUCCESS;
}

/* `what` completes the sentence "The live migration ...". */
static void describe_failure(enum job_end end, const char *faults, long long remaining, const char *target,
                             char what[FAILURE_SIZE])
{
    if (faults[0] != '\0') {
        (void)snprintf(what, FAILURE_SIZE, "failed (%.80s): %s", end == JOB_TIMED_OUT ? "timed out" : m.c.why,
                       faults);
    } else if (end == JOB_TIMED_OUT && m.c.steer.why[0] != '\0') {
        (void)snprintf(what, FAILURE_SIZE, "was aborted: %s", m.c.steer.why);
    } else if (end == JOB_TIMED_OUT) { /* it has only been too slow */
        (void)snprintf(what, FAILURE_SIZE, "timed out after %s (memory left to copy: %s)",
                       duration_text(ocf_timeout_ms()).text,
                       remaining < 0 ? "unknown" : size_text((uint64_t)remaining).text);
    } else if (end == JOB_CANCELLED) {
        (void)snprintf(what, FAILURE_SIZE, "was cancelled");
    } else if (strstr(m.c.why, "features: ht") != NULL) { /* libvirt 11.10 ignores this difference */
        (void)snprintf(what, FAILURE_SIZE,
                       "failed: %.120s (QEMU 7.2 and 10 describe a socket with several vCPUs differently, so "
                       "the VM needs a restart: "
                       "clusterctl vm stop %.64s && clusterctl vm start %.64s --node %.64s)",
                       m.c.why, vm.name, vm.name, target);
    } else {
        (void)snprintf(what, FAILURE_SIZE, "failed: %s", m.c.why);
    }
}

/*
 * S6: after a failure the VM runs on at its source. libvirt sees to it; nothing is resumed here, because a
 * source that libvirt left paused may have a target that runs (C5): that is the cluster's to decide, and it
 * is told what is known.
 */
static int fail(enum job_end end, enum virt_state here, const char *source, const char *target,
                long long remaining)
{
    enum virt_state there;
    char what[FAILURE_SIZE], faults[200] = "";
    int pid;

    if (here == VIRT_RUNNING && end != JOB_CANCELLED && m.c.steer.why[0] == '\0') {
        copying_describe_network_faults(&m.c, faults, sizeof faults);
    }
    describe_failure(end, faults, remaining, target, what);
    vm_recheck_blockers_after_failed_move(m.dom, m.c.why);
    if (end == JOB_TIMED_OUT || end == JOB_CANCELLED) {
        pace_say_tried(&m.c.steer.pace, m.c.link_rate, method_compresses_all_pages(m.c.method));
    }
    if (here == VIRT_RUNNING) {
        bool busy =
            end == JOB_TIMED_OUT && m.c.steer.pace.pass > 0 && !m.c.steer.network_failed && faults[0] == '\0';

        ocf_say("stayed: yes");
        if (end != JOB_FAILED || faults[0] != '\0') {
            ocf_say("method_only: yes"); /* not so if a QEMU or the target has refused the VM */
        }
        if (busy && ocf_int("heartbeat_ms") != 0) {
            ocf_say("busy: yes");
            return ocf_fail(
                OCF_ERR_GENERIC,
                "live migration %s, but the guest cluster allows %s; the VM is still running; use a "
                "faster migration network or post_copy=yes, or stop the VM and start it on %s",
                what, duration_text(m.c.steer.stop_max_ms).text, target);
        }
        if (busy) {
            ocf_say("busy: yes"); /* nothing was wrong but that */
        }
        return ocf_fail(OCF_ERR_GENERIC,
                        "live migration of VM '%s' from %s to %s %s; the VM is still running on %s", vm.name,
                        source, target, what, source);
    }
    if (here == VIRT_PAUSED && virt_never_switched(m.c.why)) {
        ocf_say("switched: no"); /* C5: its memory here is the only one, and can go on */
        return ocf_fail(OCF_ERR_GENERIC,
                        "live migration of VM '%s' from %s to %s %s; the VM is still on %s and is %s; check "
                        "whether its volume is full or unreachable",
                        vm.name, source, target, what, source, virt_state_word(here));
    }
    there = vm_state_at(m.c.route.uri);
    if (m.c.stands_still && here == VIRT_PAUSED && there == VIRT_ABSENT) {
        return ocf_fail(
            OCF_ERR_GENERIC,
            "live migration of VM '%s' from %s to %s %s; the VM is still on %s, paused by a disk I/O error",
            vm.name, source, target, what, source);
    }
    pid = qemu_find(vm.uuid);
    if (here == VIRT_ABSENT && there == VIRT_ABSENT && pid == 0) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "live migration of VM '%s' from %s to %s %s; the VM stopped during the migration "
                        "(the guest may have shut down) and runs on neither node",
                        vm.name, source, target, what);
    }
    return ocf_fail(OCF_ERR_GENERIC,
                    "live migration of VM '%s' from %s to %s %s; the VM's state on %s is %s (QEMU pid %d), "
                    "and on %s it is %s; find out which copy is current before resuming either",
                    vm.name, source, target, what, source, virt_state_word(here), pid, target,
                    virt_state_word(there));
}

/* What an abort, and saying what came of it, may take at the end. */
static long reserve_ms(void)
{
    long ms = ocf_timeout_ms() / 5;

    return ms > 8000 ? 8000 : ms;
}

/*
 * Asks the target first, in a child that can be killed: this host's libvirtd, once it waits for a target that
 * hangs, can be called back by nobody, and the VM's lock would be held for as long.
 */
static int check_target(const char *source, const char *target)
{
    enum virt_state there;
    struct err e = ERR_INIT;

    m.c.channel = channel_parse(ocf_get("migrate_transport"));
    if (m.c.channel == CHANNEL_COUNT) {
        ocf_say("begun: no");
        return ocf_fail(OCF_ERR_CONFIGURED, "invalid parameter 'migrate_transport' ('%.100s'): expected %s",
                        ocf_get("migrate_transport"), CHANNEL_WORDS);
    }
    if (route_find_reachable(m.c.channel, ocf_get("node_addresses"), m.uri, ocf_left_ms() / 3, &m.c.route,
                             &there, &e) != RC_OK) {
        route_say_closed(&e);
        ocf_say("begun: no");
        ocf_say("method_only: yes");
        return ocf_fail(OCF_ERR_GENERIC, "cannot migrate VM '%s': %s; the VM is still running on %s; %s",
                        vm.name, e.msg, source, e.hint);
    }
    if (there != VIRT_ABSENT) {
        return ocf_fail(
            OCF_ERR_GENERIC,
            "cannot migrate VM '%s': it already exists on target node %s (state: %s); stop that copy first",
            vm.name, target, virt_state_word(there));
    }
    return OCF_SUCCESS;
}

static int compare_target_cpu(void)
{
    AUTO_CONNECTION virConnectPtr conn = NULL;
    struct err e = ERR_INIT;

    if (virt_open(m.c.route.uri, false, &conn, &e) == RC_OK &&
        cpu_check_host_has_features(conn, ocf_get("cpu_features"), &e) == RC_OK) {
        return OCF_SUCCESS;
    }
    printf("%s", e.msg);
    return OCF_ERR_GENERIC;
}

/* REQ-L9: the target may have rebooted with another CPU or microcode, and not have reported that yet. */
static int check_target_cpu(const char *target)
{
    CLEANUP(buf_fini) struct buf why = BUF_INIT;
    int code;

    if (*ocf_get("cpu_features") == '\0') {
        return OCF_SUCCESS;
    }
    code = bounded_ask(compare_target_cpu, ocf_left_ms() / 3, &why);
    if (code == OCF_SUCCESS) {
        return OCF_SUCCESS;
    }
    buf_u8(&why, 0);
    ocf_say("begun: no");
    return ocf_fail(OCF_ERR_GENERIC, "cannot migrate VM '%s' to %s: %s", vm.name, target,
                    code < 0 || why.failed ? "its libvirt did not report its CPU in time"
                                           : (const char *)why.data);
}

/*
 * C4: a VM that was started outside of the cluster may write through this host's page cache. Its definition
 * says otherwise, but only from the next start on. D1: so may its disks be others than their names say.
 */
static int check_running(void)
{
    struct err e = ERR_INIT;
    CLEANUP(domain_fini) struct domain d = {.n_disks = 0};
    int rc = vm_load_live(m.dom, &d, &e);
    int moves = OCF_SUCCESS;

    if (rc == RC_OK) {
        moves = vm_check_no_migration_blockers(&d);
        moves = moves == OCF_SUCCESS ? vm_check_moves(&d) : moves;
        d.may_share = ocf_bool("shared_disks");
        rc = domain_safe(&d, &e);
    }
    if (moves == OCF_SUCCESS && rc != RC_REFUSED) {
        return OCF_SUCCESS; /* libvirt tells why it cannot be read, if that stays so */
    }
    ocf_say("begun: no");
    if (moves != OCF_SUCCESS) {
        return moves;
    }
    ocf_say("method_only: yes");
    return ocf_fail(OCF_ERR_GENERIC, "%s; stop and start the VM to make live migration possible", e.msg);
}

static int prepare_transfer(void)
{
    struct err e = ERR_INIT;

    if (copying_prepare(&m.c, m.dom, &e) == RC_OK) {
        return OCF_SUCCESS;
    }
    ocf_say("begun: no");
    if (e.rc != RC_BUSY) { /* another program's job prevents a save too */
        ocf_say("method_only: yes");
    }
    return ocf_fail(OCF_ERR_GENERIC, "cannot migrate VM '%s': %s%s%s", vm.name, e.msg,
                    e.hint[0] != '\0' ? "; " : "", e.hint);
}

/* D13. *xml is the caller's. */
static int plan_placeholders(const char *target, char **xml)
{
    struct err e = ERR_INIT;

    if (placeholder_build_migration_xml(m.dom, xml, &e) == RC_OK) {
        return OCF_SUCCESS;
    }
    ocf_say("begun: no");
    ocf_say("method_only: yes");
    /* Keep this short: an event's text is limited, and the command at its end must not be cut off. */
    return ocf_fail(
        OCF_ERR_GENERIC, "cannot move its exclusive volume: %s; %s: clusterctl vm migrate %s --quick --to %s",
        e.msg, e.rc == RC_BUSY && e.hint[0] != '\0' ? e.hint : "for quick migration, run", vm.name, target);
}

/* libvirt moves no VM that has snapshots or checkpoints. */
static int take_snapshots(void)
{
    struct err e = ERR_INIT;

    if (snapshots_save_and_unload(m.dom, &e) == RC_OK) {
        return OCF_SUCCESS;
    }
    ocf_say("begun: no");
    return ocf_fail(OCF_ERR_GENERIC,
                    "cannot live-migrate VM '%s' because its snapshots would be lost: %s; fix that error, or "
                    "delete the snapshots (virsh snapshot-list %s)",
                    vm.name, e.msg, vm.name);
}

/* D4: what its firmware keeps goes where its disks are already. */
static int take_firmware(void)
{
    struct err e = ERR_INIT;

    if (firmware_move_begin(m.dom, &m.xml, &e) == RC_OK) {
        return OCF_SUCCESS;
    }
    snapshots_reload_into_libvirt(m.dom);
    ocf_say("begun: no");
    return ocf_fail(OCF_ERR_GENERIC,
                    "cannot live-migrate VM '%s': cannot move its firmware state (UEFI variables, TPM) to "
                    "the volume of its disks: %s",
                    vm.name, e.msg);
}

/* D2: the VM resumes only after this is committed, for it arrives paused. */
static int say_firmware(void)
{
    struct err e = ERR_INIT;
    int rc;

    /* A failure here would have the VM stopped, although QEMU rewrites the file when the VM resumes. */
    if (firmware_move_finish(&e) != RC_OK) {
        ocf_say("note: the new copy of the UEFI variables may be outdated until the VM resumes: %s", e.msg);
    }
    rc = m.xml != NULL ? vm_report_changes_from_xml(m.xml, &e) : RC_OK;
    if (m.xml != NULL && rc == RC_OK) {
        ocf_say("settled: yes");
    }
    free(m.xml);
    m.xml = NULL;
    return rc == RC_OK
               ? OCF_SUCCESS
               : ocf_fail(OCF_ERR_GENERIC,
                          "VM '%s' was migrated, but its updated domain XML cannot be passed to clusterd: %s",
                          vm.name, e.msg);
}

static int finish_arrival(const char *source, const char *target, long began)
{
    struct err e = ERR_INIT;
    int left;

    if (copying_await_resume(&e) != RC_OK) {
        return ocf_fail(OCF_ERR_GENERIC, "VM '%s' was migrated to %s, but may still be paused there: %s",
                        vm.name, target, e.msg);
    }
    left = qemu_wait_end(vm.uuid, ocf_left_ms());
    if (left != 0) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "VM '%s' was migrated to %s, but its old QEMU process %d on %s has not exited (C4)",
                        vm.name, target, left, source);
    }
    copying_print_stats(&m.c, began);
    return say_firmware();
}

static int refuse_state(enum virt_state state)
{
    const char *remedy = "";

    if (virt_has_io_error(m.dom)) { /* a save would write to the same storage */
        remedy = "; check whether its volume is full or unreachable";
    } else if (state == VIRT_PAUSED) {
        remedy = "; use quick migration (save and restore) instead";
    }
    return ocf_fail(OCF_ERR_GENERIC, "cannot live-migrate VM '%s' in state %s%s", vm.name,
                    virt_state_word(state), remedy);
}

static int migrate_dom(const char *source, const char *target)
{
    enum virt_state state = virt_state(m.dom);
    long began = monotonic_ms();
    time_t since = time(NULL);
    AUTO_FREE char *on_placeholders = NULL;
    long long remaining;
    enum job_end end;
    int rc;

    if (guest_has_failed(m.dom)) {
        ocf_say("begun: no");
        return failed_guest_stop(m.dom);
    }
    /* D8: its disk fails on this host alone. Its memory goes as it is, and finds the disk at the other one.
     */
    m.c.stands_still = ocf_bool("migrate_paused") && virt_has_io_error(m.dom);
    if (state != VIRT_RUNNING && !m.c.stands_still) {
        if (!virt_may_have_moved(m.dom)) {
            ocf_say("begun: no"); /* C5: paused by a full volume, or by hand, it can go on here */
        }
        return refuse_state(state);
    }
    rc = check_running();
    rc = rc == OCF_SUCCESS ? check_target(source, target) : rc;
    rc = rc == OCF_SUCCESS ? check_target_cpu(target) : rc;
    rc = rc == OCF_SUCCESS ? prepare_transfer() : rc;
    if (rc == OCF_SUCCESS) {
        media_make_optional(m.dom);
        rc = plan_placeholders(target, &on_placeholders);
    }
    rc = rc == OCF_SUCCESS ? take_snapshots() : rc;
    rc = rc == OCF_SUCCESS ? take_firmware() : rc;
    if (rc != OCF_SUCCESS) {
        return rc;
    }
    m.c.xml = on_placeholders != NULL ? on_placeholders : m.xml;
    end = copying_migrate_with_retries(&m.c, m.dom, target, monotonic_ms() + ocf_left_ms() - reserve_ms(),
                                       &remaining);
    if (end != JOB_DONE) {
        enum virt_state here = vm_state_afterwards();

        if (here == VIRT_CRASHED && m.c.steer.switched) {
            copying_destroy_vm_on_both_hosts(&m.c);
            return ocf_fail(OCF_ERR_GENERIC,
                            "VM '%s' crashed during post-copy migration: it was already running on %s, but "
                            "its remaining memory could not be copied from %s: %s",
                            vm.name, target, source, m.c.why);
        }
        /* libvirt may have gone on without us. It says "migrated" only once the target has confirmed it. */
        if (here != VIRT_ABSENT || !ending_was(vm.name, "migrated", since)) {
            if (here != VIRT_ABSENT && here != VIRT_UNKNOWN) {
                snapshots_reload_into_libvirt(m.dom);
                firmware_move_undo();
            }
            return fail(end, here, source, target, remaining);
        }
    }
    return finish_arrival(source, target, began);
}

static int prepare_migrate_to(struct action *a)
{
    const char *target = ocf_meta("migrate_target");
    int rc = check_ends(a);

    if (rc == OCF_SUCCESS) {
        rc = migrate_fill_uri("migration_uri", target, m.uri, sizeof m.uri);
    }
    if (rc == OCF_SUCCESS && *ocf_get("migration_data_uri")) {
        rc = migrate_fill_uri("migration_data_uri", target, m.c.data_uri, sizeof m.c.data_uri);
    }
    return rc;
}

/* C1: a VM that is not here may be at the target, so its absence does not release the target's claim. */
static int unmet_migrate_to(struct action *a, enum action_unmet what)
{
    if (what == UNMET_RUNNING) {
        return ocf_fail(OCF_ERR_GENERIC, "cannot migrate VM '%s': it is not running on %s", vm.name,
                        ocf_meta("migrate_source"));
    }
    if (what == UNMET_LIBVIRT || what == UNMET_CAPTURE) {
        ocf_say("begun: no");
    }
    return action_report_unmet_precondition(a, what);
}

static int migrate_to(struct action *a)
{
    int rc;

    m.dom = a->dom;
    (void)vm_adopt(m.dom);
    rc = migrate_dom(ocf_meta("migrate_source"), ocf_meta("migrate_target"));
    live_switch_abandon();
    if (rc == OCF_SUCCESS) {
        vm_say_gone(a->conn);
    }
    return rc;
}

const struct action_row action_migrate_to = {
    .name = "migrate_to",
    .timeout_s = 600,
    .needs = NEEDS_IMAGE_WATCH | NEEDS_UUID | NEEDS_NO_PENDING_STOP | NEEDS_AWAKE_GUEST | NEEDS_LOCK |
             NEEDS_RUNNING | NEEDS_LIVE_NAME | NEEDS_NO_CAPTURE,
    .passes_files_on = true,
    .prepare = prepare_migrate_to,
    .unmet = unmet_migrate_to,
    .run = migrate_to,
};

/* libvirt's own figures of the migration that brought the VM here, if it still has them. */
static void say_figures(virDomainPtr dom)
{
    virTypedParameterPtr params = NULL;
    unsigned long long total = 0, down = 0;
    int n = 0, type;

    if (virDomainGetJobStats(dom, &type, &params, &n, VIR_DOMAIN_JOB_STATS_COMPLETED) < 0) {
        return;
    }
    if (virTypedParamsGetULLong(params, n, VIR_DOMAIN_JOB_TIME_ELAPSED, &total) == 1 &&
        virTypedParamsGetULLong(params, n, VIR_DOMAIN_JOB_DOWNTIME, &down) == 1) {
        ocf_say("migrated: total_ms=%llu downtime_ms=%llu", total, down);
    }
    virTypedParamsFree(params, n);
}

/* Waits for an incoming half to become something else; what it is by then. *dom is the caller's unless absent
 * or unknown. */
static enum virt_state arrival(virConnectPtr conn, virDomainPtr *dom)
{
    long until = monotonic_ms() + ocf_left_ms() / 2;

    for (;;) {
        int found = virt_find(conn, vm.uuid, dom);
        enum virt_state state = found > 0 ? virt_state(*dom) : found == 0 ? VIRT_ABSENT : VIRT_UNKNOWN;

        if (state != VIRT_INCOMING || monotonic_ms() >= until) {
            return state;
        }
        (void)virDomainFree(*dom);
        ocf_sleep_ms(ARRIVE_LOOK_MS);
    }
}

static int migrate_from(struct action *a)
{
    enum virt_state wanted = ocf_bool("migrate_paused") ? VIRT_PAUSED : VIRT_RUNNING;
    AUTO_DOMAIN virDomainPtr dom = NULL;
    enum virt_state state = arrival(a->conn, &dom);

    ocf_say("state: %s", virt_state_word(state));
    if (state != wanted) {
        return ocf_fail(
            OCF_ERR_GENERIC,
            "VM '%s' has not arrived from %s (state on this host: %s); check whether it still runs on the "
            "source node. To remove a copy left on this host, run this agent's stop action with force=1",
            vm.name, ocf_meta("migrate_source"), virt_state_word(state));
    }
    say_figures(dom);
    return state == VIRT_RUNNING ? vm_check_exclusive(dom) : OCF_SUCCESS;
}

/* It changes nothing, so it takes no lock. */
const struct action_row action_migrate_from = {
    .name = "migrate_from",
    .timeout_s = 60,
    .needs = NEEDS_UUID | NEEDS_LIBVIRT,
    .hangs = "libvirtd or the VM's storage",
    .prepare = check_ends,
    .run = migrate_from,
};
