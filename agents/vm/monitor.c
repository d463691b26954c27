/* The actions that report which VMs run on this host: monitor and inventory. */
#include <dirent.h>
#include <limits.h>
#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/files.h"
#include "common/clock.h"
#include "common/libvirt_status.h"
#include "common/file_io.h"
#include "vm/action.h"
#include "vm/cause.h"
#include "vm/failed_guest.h"
#include "vm/inventory.h"
#include "vm/orphans.h"
#include "vm/unmarked.h"

/* What is left for libvirt to answer in; the rest is for /proc and for saying so. */
#define SPARE_MS 300
/* A VM that is just coming or going is seen by only one of libvirt and /proc; a moment later both agree. */
#define AGAIN_MS 100
/* libvirt's files of them, a folder for each VM */
#define SNAPSHOTS   "/var/lib/libvirt/qemu/snapshot"
#define CHECKPOINTS "/var/lib/libvirt/qemu/checkpoint"

static long ask_ms(void)
{
    long left = ocf_left_ms() - SPARE_MS;

    return left > 50 ? left : 50;
}

/* One look with both eyes. */
static struct inventory_seen look(void)
{
    struct inventory_seen s = {.said = VIRT_UNKNOWN};
    struct qemu q;
    int found;

    s.answered = vm_ask(ocf_get("hypervisor"), ask_ms(), &s.said, NULL) == RC_OK;
    found = qemu_get(vm.uuid, &q);
    s.pid = found > 0 ? q.pid : found;
    s.exits = found > 0 && q.exits;
    return s;
}

static int answer(struct inventory_seen s, enum virt_state state)
{
    const char *p = s.exits      ? "its QEMU process is exiting (and may be stuck on storage)"
                    : s.pid > 0  ? "its QEMU process exists"
                    : s.pid == 0 ? "it has no QEMU process"
                                 : QEMU_BLIND;

    ocf_say("state: %s", virt_state_word(state));
    if (!s.answered && s.pid > 0) {
        /* A libvirtd that restarts or hangs is not the VM's death. */
        ocf_say("note: libvirtd is not responding, but the VM's QEMU process (pid %d) exists", (int)s.pid);
        return OCF_SUCCESS;
    }
    if (!s.answered) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "cannot determine whether VM '%s' is running: libvirtd is not responding, and %s; "
                        "check or restart libvirtd",
                        vm.name, p);
    }
    if (state == VIRT_UNKNOWN) {
        return ocf_fail(
            OCF_ERR_GENERIC,
            "cannot determine whether VM '%s' is running: libvirt reports state %s, but %s; stop the VM",
            vm.name, virt_state_word(s.said), p);
    }
    if (virt_state_rc(state) == OCF_ERR_GENERIC) {
        return ocf_fail(
            OCF_ERR_GENERIC,
            "VM '%s' is in state %s on this host instead of running; run the stop action with force=1",
            vm.name, virt_state_word(state));
    }
    return virt_state_rc(state);
}

/* In a child. OCF_SUCCESS: the guest has failed. */
static int ask_failed(void)
{
    AUTO_CONNECTION virConnectPtr conn = NULL;
    AUTO_DOMAIN virDomainPtr dom = NULL;
    bool found =
        virt_open(ocf_get("hypervisor"), false, &conn, NULL) == RC_OK && virt_find(conn, vm.uuid, &dom) > 0;

    return found && guest_has_failed(dom) ? OCF_SUCCESS : OCF_ERR_GENERIC;
}

static bool has_failed(void)
{
    CLEANUP(buf_fini) struct buf unused = BUF_INIT;

    return bounded_ask(ask_failed, ask_ms(), &unused) == OCF_SUCCESS;
}

static int monitor(struct action *a)
{
    struct inventory_seen s = look();
    enum virt_state state = inventory_settle(&s);

    (void)a;
    if (s.answered && state == VIRT_UNKNOWN) {
        ocf_sleep_ms(AGAIN_MS);
        s = look();
        state = inventory_settle(&s);
    }
    return answer(s, state == VIRT_PAUSED && has_failed() ? VIRT_CRASHED : state);
}

const struct action_row action_monitor = {
    .name = "monitor",
    .timeout_s = 30,
    .interval_s = 10,
    .needs = NEEDS_UUID,
    .run = monitor,
};

/* S1: what libvirt would start by itself at this host's boot, also if it does not run now; or what anybody
 * could start here. */
static int ask_defined(virConnectPtr conn, const char *word, unsigned which)
{
    AUTO_FREE virDomainPtr *doms = NULL;
    int n = virConnectListAllDomains(conn, &doms, which);

    for (int i = 0; i < n; i++) {
        char uuid[VIR_UUID_STRING_BUFLEN];

        if (virDomainGetUUIDString(doms[i], uuid) == 0) {
            printf("%s %s - %s\n", uuid, word, virDomainGetName(doms[i]));
        }
        (void)virDomainFree(doms[i]);
    }
    return n < 0 ? OCF_ERR_GENERIC : OCF_SUCCESS;
}

static int say_active(virConnectPtr conn)
{
    virDomainStatsRecordPtr *recs = NULL;
    int n = virConnectGetAllDomainStats(conn, VIR_DOMAIN_STATS_STATE, &recs,
                                        VIR_CONNECT_GET_ALL_DOMAINS_STATS_ACTIVE),
        rc = n < 0 ? OCF_ERR_GENERIC : OCF_SUCCESS;

    for (int i = 0; i < n && rc == OCF_SUCCESS; i++) {
        char uuid[VIR_UUID_STRING_BUFLEN];
        int state = VIR_DOMAIN_NOSTATE, reason = 0;

        (void)virTypedParamsGetInt(recs[i]->params, recs[i]->nparams, "state.state", &state);
        (void)virTypedParamsGetInt(recs[i]->params, recs[i]->nparams, "state.reason", &reason);
        if (virDomainGetUUIDString(recs[i]->dom, uuid) < 0) {
            rc = OCF_ERR_GENERIC;
            continue;
        }
        printf("%s %s %s %s\n", uuid,
               ocf_bool("detail") && virt_is_by_hand(state, reason)
                   ? virt_is_halted(recs[i]->dom) ? "halted" : "suspended"
                   : virt_state_word(virt_state_of(recs[i]->dom, state, reason)),
               ocf_bool("marks") && virt_is_marked(recs[i]->dom) ? "marked" : "-",
               virDomainGetName(recs[i]->dom));
        if (state == VIR_DOMAIN_PMSUSPENDED && ocf_bool("conditions")) {
            printf("%s sleeping - %s\n", uuid, virDomainGetName(recs[i]->dom));
        }
    }
    virDomainStatsRecordListFree(recs);
    return rc;
}

/* In a child: a line "UUID STATE marked|- NAME" for each active domain, then what ask_defined() says. After a
 * failure, the last line is libvirt's error. */
static int ask_all(void)
{
    AUTO_CONNECTION virConnectPtr conn = NULL;
    int rc =
        virt_open(ocf_get("hypervisor"), true, &conn, NULL) == RC_OK ? say_active(conn) : OCF_ERR_GENERIC;

    if (rc == OCF_SUCCESS && ocf_bool("definitions")) {
        rc = ask_defined(conn, "defined",
                         VIR_CONNECT_LIST_DOMAINS_PERSISTENT | VIR_CONNECT_LIST_DOMAINS_INACTIVE);
    }
    rc = rc == OCF_SUCCESS ? ask_defined(conn, "autostart", VIR_CONNECT_LIST_DOMAINS_AUTOSTART) : rc;
    if (rc != OCF_SUCCESS) {
        printf("\n%s", virt_why());
    }
    return rc;
}

static uint64_t revision_of_file(const char *dir, const char *name, const char *ext)
{
    g_autofree char *path = g_strconcat(dir, "/", name, ext, NULL);

    return file_revision(path);
}

static uint64_t revision_of_definition(const char *name)
{
    CLEANUP(buf_fini) struct buf buffer = BUF_INIT;
    const char *status = virt_read_status_file(name, &buffer);
    uint64_t rev = libvirt_status_hash_definition(status);

    if (rev == 0) { /* where libvirt keeps no status file, each VM is worth a look once a minute */
        return (uint64_t)monotonic_ms() / 60000 + 1;
    }
    /* A command that libvirt only passes on to QEMU can plug a device. It leaves no trace in the file but its
     * modification time. A migration, which excludes such commands, rewrites the file in each phase. */
    if (libvirt_status_has_custom_monitor(status) && !libvirt_status_has_job(status, "migration out")) {
        rev += revision_of_file(ocf_get("libvirt_run_dir"), name, ".xml");
    }
    return rev;
}

static void take_revisions(struct inventory *inv)
{
    for (size_t i = 0; i < inv->n; i++) {
        struct inventory_vm *v = &inv->vms[i];

        if (v->seen.said != VIRT_ABSENT) {
            v->rev = revision_of_definition(v->name) + 3 * revision_of_file(SNAPSHOTS, v->name, "") +
                     5 * revision_of_file(CHECKPOINTS, v->name, "");
        }
    }
}

/* Locks that somebody holds. A folder that is not there has none. */
static int take_locks(struct inventory *inv)
{
    AUTO_CLOSEDIR DIR *d = opendir(ocf_get("lock_dir"));
    char uuid[QEMU_UUID_SIZE];
    struct dirent *de;
    int rc = RC_OK;

    while (d && rc == RC_OK && (de = readdir(d))) {
        if (strlen(de->d_name) != QEMU_UUID_SIZE - 1 + 5 ||
            strcmp(de->d_name + QEMU_UUID_SIZE - 1, ".lock") != 0) {
            continue;
        }
        de->d_name[QEMU_UUID_SIZE - 1] = '\0';
        if (qemu_uuid(de->d_name, uuid) && lock_held(ocf_get("lock_dir"), uuid) != 0) {
            char holder[64];

            (void)lock_last(ocf_get("lock_dir"), uuid, holder, sizeof holder, NULL);
            rc = inventory_add_lock(inv, uuid, holder); /* not readable counts as held */
        }
    }
    return rc;
}

/* Why those VMs have ended whose end is asked for; `ended` is "UUID NAME UUID NAME …". */
static int take_endings(struct inventory *inv)
{
    const char *at = ocf_get("ended");
    char word[QEMU_UUID_SIZE], uuid[QEMU_UUID_SIZE], name[256];
    int rc = RC_OK, n;

    while (rc == RC_OK && sscanf(at, " %36s %255s%n", word, name, &n) == 2) {
        struct cause c;

        if (qemu_uuid(word, uuid) && cause_find_why_vm_stopped(ocf_get("lock_dir"), uuid, name, &c)) {
            rc = inventory_add_end(inv, uuid, name, &c);
        }
        at += n;
    }
    return rc;
}

/* D19. This follows libvirt's answer, because the hook stores these lists before libvirt drops a stopped VM.
 */
static int take_unmarked_disks(struct inventory *inv)
{
    AUTO_CLOSEDIR DIR *dir = ocf_bool("unmarked") ? opendir(SWITCHES_DIR) : NULL;
    CLEANUP(buf_fini) struct buf list = BUF_INIT;
    struct dirent *de;
    int rc = RC_OK;

    while (dir != NULL && rc == RC_OK && (de = readdir(dir)) != NULL) {
        char *suffix = strrchr(de->d_name, '.');

        if (suffix != NULL && strcmp(suffix, UNMARKED_SUFFIX) == 0) {
            *suffix = '\0';
            rc = inventory_add_unmarked(inv, unmarked_read(de->d_name, &list));
        }
    }
    return rc;
}

/* Marks the VMs that libvirt is migrating without an agent. The migration is aborted only if the cluster
 * has asked about that VM, which it does when it finds the VM's state unknown. */
static void take_orphan_migrations(struct inventory *inv)
{
    for (size_t i = 0; i < inv->n; i++) {
        struct inventory_vm *v = &inv->vms[i];

        v->seen.migrates =
            v->seen.said != VIRT_ABSENT && !v->seen.locked && orphan_migration_exists(v->uuid, v->name);
        if (v->seen.migrates && strstr(ocf_get("ended"), v->uuid) != NULL) {
            orphan_migration_abort(v->uuid, ask_ms() / 3);
        }
    }
}

static void take_orphan_starts(struct inventory *inv)
{
    for (size_t i = 0; i < inv->n; i++) {
        struct inventory_vm *v = &inv->vms[i];

        if (v->seen.said == VIRT_STARTING && v->seen.pid == 0 && orphan_start_discard(v->name)) {
            inv->needs_restart = true;
            v->seen.said = VIRT_ABSENT;
        }
    }
}

static enum stall_phase expected_phase(const struct inventory_seen *seen)
{
    if (seen->said != VIRT_RUNNING && seen->said != VIRT_PAUSED) {
        return PHASE_TRANSIENT;
    }
    return seen->locked || seen->migrates ? PHASE_JOB : PHASE_IDLE;
}

/* A QEMU that exits is not sampled: freeing a large VM's memory takes minutes. */
static void take_stalls(struct inventory *inv)
{
    for (size_t i = 0; i < inv->n && ocf_bool("conditions"); i++) {
        struct inventory_vm *v = &inv->vms[i];
        char process[32];

        if (v->seen.pid > 0 && !v->seen.exits) {
            (void)snprintf(process, sizeof process, "/proc/%d", (int)v->seen.pid);
            v->stall = stall_sample(process, expected_phase(&v->seen));
        }
    }
}

static void keep_libvirt_error(struct inventory *inv, struct buf *output)
{
    const char *last_line;

    buf_u8(output, 0);
    last_line = output->failed ? NULL : strrchr((const char *)output->data, '\n');
    if (last_line != NULL) {
        (void)snprintf(inv->error, sizeof inv->error, " (%.200s)", last_line + 1);
    }
}

/*
 * The order matters (C3): locks, libvirt, /proc. An agent that outlived its daemon and ends while we look has
 * either still held its lock, or libvirt already knew what it did. Read the other way round, neither would
 * show it.
 */
static int take(struct inventory *inv)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    AUTO_FREE struct qemu *list = NULL;
    int rc = take_locks(inv), n;
    int code = bounded_ask(ask_all, ask_ms(), &b);

    inv->answered = code == OCF_SUCCESS;
    if (code > 0) {
        keep_libvirt_error(inv, &b);
    }
    if (rc == RC_OK && inv->answered) {
        rc = inventory_add_answer(inv, (const char *)b.data, b.len);
        inv->answered = rc != RC_IO; /* an answer that makes no sense is none */
        rc = rc == RC_IO ? RC_OK : rc;
        take_revisions(inv);
        take_orphan_migrations(inv);
    }
    n = qemu_scan(&list);
    if (n < 0) {
        rc = n;
    }
    for (int i = 0; rc == RC_OK && i < n; i++) {
        rc = inventory_add_qemu(inv, &list[i]);
    }
    if (rc == RC_OK) {
        take_orphan_starts(inv);
        take_stalls(inv);
        rc = take_unmarked_disks(inv);
    }
    return rc == RC_OK ? take_endings(inv) : rc;
}

static int list_inventory(struct action *a)
{
    struct inventory inv;
    int rc;

    (void)a;
    inventory_init(&inv);
    rc = take(&inv);
    if (rc == RC_OK && inventory_doubts(&inv) && inv.answered && ocf_left_ms() > SPARE_MS + AGAIN_MS) {
        ocf_sleep_ms(AGAIN_MS);
        inventory_fini(&inv);
        inventory_init(&inv);
        rc = take(&inv);
    }
    if (rc != RC_OK) {
        rc = ocf_fail(OCF_ERR_GENERIC, "cannot list the VMs on this host: %s",
                      rc == RC_NO_MEMORY ? "out of memory" : QEMU_BLIND);
    } else {
        inventory_print(&inv, ocf_bool("detail"), stdout);
        rc = inv.answered
                 ? OCF_SUCCESS
                 : ocf_fail(OCF_ERR_GENERIC,
                            "cannot list the VMs on this host: libvirtd is not responding at '%s'%s; "
                            "check or restart libvirtd",
                            ocf_get("hypervisor"), inv.error);
    }
    inventory_fini(&inv);
    return rc;
}

const struct action_row action_inventory = {
    .name = "inventory",
    .timeout_s = 5,
    .description = "prints one line for each VM on this host that libvirt lists, that has a QEMU process, or "
                   "that is locked by an agent action.",
    .run = list_inventory,
};
