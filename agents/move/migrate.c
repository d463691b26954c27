/* migrate_to (on the source) and migrate_from (on the target): live migration, libvirtd to libvirtd (peer to
 * peer). */
#include <ctype.h>
#include <libvirt/virterror.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>
#include <unistd.h>

#include "common/rc.h"
#include "vm/firmware_move.h"
#include "move/copying.h"
#include "base/ending.h"
#include "base/ocf.h"
#include "move/reach.h"
#include "vm/snapshots.h"
#include "vm/vm.h"

#define ARRIVE_LOOK_MS 50

/*
 * Peer to peer: the source's libvirtd drives the migration and holds a connection to the target's, so the
 * death of this agent leaves nothing half done, and the death of either libvirtd ends the incoming half.
 */
static struct {
    virDomainPtr dom;
    char uri[512];    /* where there is no better way */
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

/* Puts the node's name where the template has its %s. */
static int fill(const char *param, const char *node, char *out, size_t size)
{
    const char *t = ocf_get(param), *s = strstr(t, "%s");

    if (!s || strchr(s + 2, '%') || memchr(t, '%', (size_t)(s - t)) ||
        snprintf(out, size, "%.*s%s%s", (int)(s - t), t, node, s + 2) >= (int)size) {
        return ocf_fail(OCF_ERR_CONFIGURED,
                        "parameter '%s' is '%.100s'; give a URI with one %%s for the target's name", param,
                        t);
    }
    return OCF_SUCCESS;
}

/* Checks the ends that OCF names. */
static int ends(const char **source, const char **target)
{
    char here[256] = "";

    *source = ocf_meta("migrate_source");
    *target = ocf_meta("migrate_target");
    (void)gethostname(here, sizeof here - 1);
    if (!is_node_name(*source) || !is_node_name(*target)) {
        return ocf_fail(
            OCF_ERR_ARGS,
            "VM '%s': cannot migrate it from '%.100s' to '%.100s'; set OCF_RESKEY_CRM_meta_migrate_"
            "source and _target to names of nodes",
            vm.name, *source, *target);
    }
    if (strcasecmp(*source, *target) == 0 ||
        (strcmp(ocf_action(), "migrate_to") == 0 && strcasecmp(*target, here) == 0)) {
        return ocf_fail(OCF_ERR_ARGS,
                        "VM '%s': cannot migrate it to '%s': it is there already; name another node", vm.name,
                        *target);
    }
    return OCF_SUCCESS;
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
    char what[600];
    int pid;

    if (end == JOB_TIMED_OUT && m.c.steer.why[0] != '\0') {
        (void)snprintf(what, sizeof what, "was given up: %s", m.c.steer.why);
    } else if (end == JOB_TIMED_OUT) { /* it has only been too slow */
        (void)snprintf(what, sizeof what,
                       "was not done in its time (%ld ms; %lld MiB of memory were left to copy)",
                       ocf_timeout_ms(), remaining < 0 ? -1 : remaining >> 20);
    } else if (end == JOB_CANCELLED) {
        (void)snprintf(what, sizeof what, "was cancelled");
    } else {
        (void)snprintf(what, sizeof what, "failed: %s", m.c.why);
    }
    if (end == JOB_TIMED_OUT || end == JOB_CANCELLED) {
        pace_say_tried(&m.c.steer.pace, m.c.line, m.c.packed);
    }
    if (here == VIRT_RUNNING) {
        if (end == JOB_TIMED_OUT && m.c.steer.pace.pass > 0) {
            ocf_say("busy: yes"); /* nothing was wrong but that */
        }
        return ocf_fail(OCF_ERR_GENERIC, "VM '%s': its live migration from %s to %s %s; it runs on at %s",
                        vm.name, source, target, what, source);
    }
    if (here == VIRT_PAUSED && virt_never_switched(m.c.why)) {
        ocf_say("switched: no"); /* C5: its memory here is the only one, and can go on */
        return ocf_fail(OCF_ERR_GENERIC,
                        "VM '%s': its live migration from %s to %s %s; it has never left %s, where it is %s; "
                        "is its volume full, or its storage gone?",
                        vm.name, source, target, what, source, virt_state_word(here));
    }
    there = vm_state_at(m.c.way.uri);
    if (m.c.stands_still && here == VIRT_PAUSED && there == VIRT_ABSENT) {
        return ocf_fail(
            OCF_ERR_GENERIC,
            "VM '%s': its live migration from %s to %s %s; it has never left %s, where its disk fails",
            vm.name, source, target, what, source);
    }
    pid = qemu_find(vm.uuid);
    if (here == VIRT_ABSENT && there == VIRT_ABSENT && pid == 0) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "VM '%s': its live migration from %s to %s %s; it runs on neither: it has ended "
                        "meanwhile, as when its guest shuts down",
                        vm.name, source, target, what);
    }
    return ocf_fail(OCF_ERR_GENERIC,
                    "VM '%s': its live migration from %s to %s %s; at %s it is %s (QEMU process %d), at %s "
                    "it is %s; find out where it lives before anything is resumed",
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

    m.c.channel = channel_from(ocf_get("migrate_transport"));
    if (m.c.channel == CHANNEL_COUNT) {
        ocf_say("begun: no");
        return ocf_fail(OCF_ERR_CONFIGURED, "parameter 'migrate_transport' is '%.100s'; give %s",
                        ocf_get("migrate_transport"), CHANNEL_WORDS);
    }
    if (reach(m.c.channel, ocf_get("node_addresses"), m.uri, ocf_left_ms() / 3, &m.c.way, &there, &e) !=
        RC_OK) {
        ocf_say("begun: no");
        return ocf_fail(OCF_ERR_GENERIC, "VM '%s': cannot migrate it: %s; it runs on at %s; %s", vm.name,
                        e.msg, source, e.hint);
    }
    if (there != VIRT_ABSENT) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "VM '%s': cannot migrate it: %s has it already, %s; stop that one first", vm.name,
                        target, virt_state_word(there));
    }
    return OCF_SUCCESS;
}

/*
 * C4: a VM that was started outside of the cluster may write through this host's page cache. Its definition
 * says otherwise, but only from the next start on. D1: so may its disks be others than their names say.
 */
static int check_running(void)
{
    char *live = virDomainGetXMLDesc(m.dom, 0);
    struct err e = ERR_INIT;
    struct domain d;
    int rc = live ? domain_load(live, strlen(live), "the running domain's XML", &d, &e) : RC_FAILED;
    int moves = OCF_SUCCESS;

    if (rc == RC_OK) {
        moves = vm_check_moves(&d);
        rc = domain_safe(&d, &e);
        domain_fini(&d);
    }
    free(live);
    if (moves == OCF_SUCCESS && rc != RC_REFUSED) {
        return OCF_SUCCESS; /* libvirt tells why it cannot be read, if that stays so */
    }
    ocf_say("begun: no");
    if (moves != OCF_SUCCESS) {
        return moves;
    }
    return ocf_fail(OCF_ERR_GENERIC, "%s; it moves live once it was stopped and started", e.msg);
}

static int check_method(void)
{
    struct err e = ERR_INIT;

    if (copying_check(&m.c, m.dom, &e) == RC_OK) {
        return OCF_SUCCESS;
    }
    ocf_say("begun: no");
    return ocf_fail(OCF_ERR_GENERIC, "VM '%s': cannot migrate it: %s%s%s", vm.name, e.msg,
                    e.hint[0] != '\0' ? "; " : "", e.hint);
}

/* libvirt moves no VM that has snapshots or checkpoints. */
static int take_snapshots(void)
{
    struct err e = ERR_INIT;

    if (snapshots_take(m.dom, &e) == RC_OK) {
        return OCF_SUCCESS;
    }
    ocf_say("begun: no");
    return ocf_fail(
        OCF_ERR_GENERIC,
        "VM '%s': cannot migrate it live: its snapshots would be lost: %s; make room or mend that, "
        "or delete them: virsh snapshot-list %s",
        vm.name, e.msg, vm.name);
}

/* D4: what its firmware keeps goes where its disks are already. */
static int take_firmware(void)
{
    struct err e = ERR_INIT;

    if (firmware_move_begin(m.dom, &m.xml, &e) == RC_OK) {
        return OCF_SUCCESS;
    }
    snapshots_return(m.dom);
    ocf_say("begun: no");
    return ocf_fail(OCF_ERR_GENERIC,
                    "VM '%s': cannot migrate it live: what its firmware keeps cannot follow its disks: %s",
                    vm.name, e.msg);
}

/* D2: the VM resumes only after this is committed, for it arrives paused. */
static int say_firmware(void)
{
    struct err e = ERR_INIT;
    int rc = m.xml != NULL ? vm_tell_moved(m.xml, &e) : RC_OK;

    if (m.xml != NULL && rc == RC_OK) {
        ocf_say("settled: yes");
    }
    free(m.xml);
    m.xml = NULL;
    return rc == RC_OK ? OCF_SUCCESS
                       : ocf_fail(OCF_ERR_GENERIC, "VM '%s' has moved, but its definition cannot be told: %s",
                                  vm.name, e.msg);
}

static int migrate_dom(const char *source, const char *target)
{
    enum virt_state state = virt_state(m.dom);
    long began = ocf_now_ms();
    time_t since = time(NULL);
    long long remaining;
    enum job_end end;
    int left, rc;

    /* D8: its disk fails on this host alone. Its memory goes as it is, and finds the disk at the other one.
     */
    m.c.stands_still = ocf_bool("migrate_paused") && virt_has_io_error(m.dom);
    if (state != VIRT_RUNNING && !m.c.stands_still) {
        if (!virt_may_have_moved(m.dom)) {
            ocf_say("begun: no"); /* C5: paused by a full volume, or by hand, it can go on here */
        }
        return ocf_fail(OCF_ERR_GENERIC,
                        "VM '%s': cannot migrate it live: it is %s; save and restore it instead", vm.name,
                        virt_state_word(state));
    }
    rc = check_running();
    rc = rc == OCF_SUCCESS ? check_target(source, target) : rc;
    rc = rc == OCF_SUCCESS ? check_method() : rc;
    rc = rc == OCF_SUCCESS ? take_snapshots() : rc;
    rc = rc == OCF_SUCCESS ? take_firmware() : rc;
    if (rc != OCF_SUCCESS) {
        return rc;
    }
    vm_free_media(m.dom);
    m.c.xml = m.xml;
    end = copying_run(&m.c, m.dom, target, ocf_now_ms() + ocf_left_ms() - reserve_ms(), &remaining);
    if (end != JOB_DONE) {
        enum virt_state here = vm_state_afterwards();

        if (here == VIRT_CRASHED && m.c.steer.switched) {
            copying_end_halves(&m.c);
            return ocf_fail(
                OCF_ERR_GENERIC,
                "VM '%s' has crashed: it went on at %s, and the rest of its memory could not follow "
                "from %s (post_copy): %s",
                vm.name, target, source, m.c.why);
        }
        /* libvirt may have gone on without us. It says "migrated" only once the target has confirmed it. */
        if (here != VIRT_ABSENT || !ending_was(vm.name, "migrated", since)) {
            if (here != VIRT_ABSENT && here != VIRT_UNKNOWN) {
                snapshots_return(m.dom);
                firmware_move_undo();
            }
            return fail(end, here, source, target, remaining);
        }
    }
    left = qemu_wait_end(vm.uuid, ocf_left_ms());
    if (left != 0) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "VM '%s' has moved to %s, but its QEMU process %d at %s has not ended (C4)", vm.name,
                        target, left, source);
    }
    copying_say_moved(&m.c, began);
    return say_firmware();
}

static int do_migrate_to(void)
{
    const char *source = ocf_meta("migrate_source"), *target = ocf_meta("migrate_target");
    virConnectPtr conn;
    int rc = vm_open(&conn), found;

    if (rc != OCF_SUCCESS) {
        ocf_say("begun: no"); /* C1: the target's claim can go */
        return rc;
    }
    found = virt_find(conn, vm.uuid, &m.dom);
    if (found > 0) {
        (void)snprintf(vm.name, sizeof vm.name, "%s", virDomainGetName(m.dom));
        (void)vm_adopt(m.dom);
        rc = migrate_dom(source, target);
        (void)virDomainFree(m.dom);
        if (rc == OCF_SUCCESS) {
            vm_say_gone(conn);
        }
    } else if (found == 0) {
        rc = ocf_fail(OCF_ERR_GENERIC, "VM '%s': cannot migrate it: it does not run on %s", vm.name, source);
    } else {
        rc = vm_fail("ask libvirt about it");
    }
    (void)virConnectClose(conn);
    return rc;
}

int migrate_to(void)
{
    const char *source, *target;
    int rc = vm_identify();

    if (rc == OCF_SUCCESS) {
        rc = ends(&source, &target);
    }
    if (rc == OCF_SUCCESS) {
        rc = fill("migration_uri", target, m.uri, sizeof m.uri);
    }
    if (rc == OCF_SUCCESS && *ocf_get("migration_data_uri")) {
        rc = fill("migration_data_uri", target, m.c.data_uri, sizeof m.c.data_uri);
    }
    if (rc == OCF_SUCCESS) {
        rc = vm_outlast_stop();
    }
    return rc == OCF_SUCCESS ? vm_change(do_migrate_to, NULL) : rc;
}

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
    long until = ocf_now_ms() + ocf_left_ms() / 2;

    for (;;) {
        int found = virt_find(conn, vm.uuid, dom);
        enum virt_state state = found > 0 ? virt_state(*dom) : found == 0 ? VIRT_ABSENT : VIRT_UNKNOWN;

        if (state != VIRT_INCOMING || ocf_now_ms() >= until) {
            return state;
        }
        (void)virDomainFree(*dom);
        ocf_sleep_ms(ARRIVE_LOOK_MS);
    }
}

static int do_migrate_from(void)
{
    enum virt_state wanted = ocf_bool("migrate_paused") ? VIRT_PAUSED : VIRT_RUNNING, state;
    virDomainPtr dom = NULL;
    virConnectPtr conn;
    int rc = vm_open(&conn);

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    state = arrival(conn, &dom);
    ocf_say("state: %s", virt_state_word(state));
    if (state != wanted) {
        rc = ocf_fail(
            OCF_ERR_GENERIC,
            "VM '%s' has not arrived from %s: here it is %s; does it run there? stop it here with force=1 "
            "unless it is absent",
            vm.name, ocf_meta("migrate_source"), virt_state_word(state));
    } else {
        say_figures(dom);
        rc = state == VIRT_RUNNING ? vm_check_exclusive(dom) : OCF_SUCCESS;
    }
    if (dom) {
        (void)virDomainFree(dom);
    }
    (void)virConnectClose(conn);
    return rc;
}

int migrate_from(void)
{
    const char *source, *target;
    int rc = vm_identify();

    if (rc == OCF_SUCCESS) {
        rc = ends(&source, &target);
    }
    /* It only looks: no lock, and killed when libvirtd hangs. */
    return rc == OCF_SUCCESS
               ? bounded_run(do_migrate_from, BOUNDED_KILL, "libvirtd or the disks' storage", NULL)
               : rc;
}
