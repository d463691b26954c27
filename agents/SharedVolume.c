/*
 * SharedVolume: a folder of the host (a mounted NFS, GlusterFS, OCFS2, … or a part of one) at the volume's
 * path, the same on each node; whether this node can really write there; and whether QEMU's image locks hold
 * between two nodes. Or block devices, or disks at a server, which are only looked at.
 * Each type has a driver (volume/driver.h).
 *
 * Everything that touches the storage runs in a child (bounded.h), because a storage path that went away
 * hangs whoever touches it. Actions on one volume take turns by a lock, so one that hangs is named by the
 * next.
 */
#include <glib.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/bounded.h"
#include "base/files.h"
#include "base/ocf.h"
#include "base/program.h"
#include "common/rc.h"
#include "disk/disk_keeper.h"
#include "volume/driver.h"
#include "volume/lvm.h"
#include "volume/mounts.h"

#define STORAGE      "the volume's storage"
#define LOCK_WAIT_MS 2000

static const struct volume_driver *const drivers[] = {&directory_driver, &device_driver, &network_driver,
                                                      &exclusive_driver};

static struct volume v = {.join_locks = disk_keeper_add_volume, .leave_locks = disk_keeper_remove_volume};
static const struct volume_driver *driver;
static volume_operation *child_operation;

static bool is_word(const char *s)
{
    size_t n = strlen(s);

    return n > 0 && n < 64 && *s != '.' &&
           strspn(s, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-") == n;
}

static bool is_path(const char *s)
{
    size_t n = strlen(s);

    return n > 2 && n < PATH_MAX - 64 && *s == '/' && s[n - 1] != '/' && !strstr(s, "//") &&
           !strstr(s, "/../") && !strstr(s, "/./");
}

/* NULL if the parameter `type` names no driver. */
static const struct volume_driver *find_driver(void)
{
    for (size_t i = 0; i < sizeof drivers / sizeof drivers[0]; i++) {
        if (strcmp(ocf_get("type"), drivers[i]->type) == 0) {
            return drivers[i];
        }
    }
    return NULL;
}

/* Reads the parameters. */
static int identify(void)
{
    char path[PATH_MAX];
    int rc = ocf_need("name");

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    v.name = ocf_get("name");
    driver = find_driver();
    v.source = ocf_get("source");
    v.agents = ocf_get("agents");
    v.location = *v.source != '\0' ? v.source : ocf_get("path");
    if (gethostname(v.node, sizeof v.node - 1) < 0 || *ocf_get("node")) {
        (void)snprintf(v.node, sizeof v.node, "%s", ocf_get("node"));
    }
    if (!is_word(v.name) || !is_word(v.node)) {
        return ocf_fail(OCF_ERR_CONFIGURED,
                        "invalid volume name '%.64s' or node name '%.64s': use 1 to 63 letters, digits, '.', "
                        "'_' or '-', and do not start with '.'",
                        v.name, v.node);
    }
    if (driver != NULL && driver->remote) {
        return OCF_SUCCESS; /* it is at no path */
    }
    (void)snprintf(path, sizeof path, "/var/lib/clusterd/volumes/%s", v.name);
    if (*ocf_get("path")) {
        if (!is_path(ocf_get("path"))) {
            return ocf_fail(
                OCF_ERR_CONFIGURED,
                "volume '%s': invalid parameter 'path' ('%.200s'): expected an absolute path without '..'",
                v.name, ocf_get("path"));
        }
        (void)snprintf(path, sizeof path, "%s", ocf_get("path"));
    }
    mounts_resolve(path, v.path, sizeof v.path);
    (void)snprintf(v.stamp, sizeof v.stamp, "%s/.clusterd/%s.stamp", v.path, v.node);
    return OCF_SUCCESS;
}

static int need_source(void)
{
    int rc = ocf_need("source");

    if (rc == OCF_SUCCESS && !driver->remote && !is_path(v.source)) {
        rc = ocf_fail(
            OCF_ERR_CONFIGURED,
            "volume '%s': invalid parameter 'source' ('%.200s'): expected an absolute path without '..'",
            v.name, v.source);
    }
    return rc;
}

/* Reads the parameters of an action that needs a driver. */
static int prepare(bool needs_source)
{
    int rc;

    if (find_driver() == NULL) {
        return ocf_fail(
            OCF_ERR_CONFIGURED,
            "invalid parameter 'type' ('%.64s'): expected directory, device, network or exclusive",
            ocf_get("type"));
    }
    rc = identify();
    return rc == OCF_SUCCESS && (needs_source || driver->needs_source) ? need_source() : rc;
}

static int child_main(void)
{
    return child_operation(&v);
}

static int run_in_child(volume_operation *operation, enum bounded_late late)
{
    child_operation = operation;
    return bounded_run(child_main, late, STORAGE, NULL);
}

/* A check that could not finish does not show that a mounted volume is broken. */
static void say_unfinished(volume_operation *operation)
{
    if (operation == exclusive_driver.monitor && mounts_at(v.path) == 1) {
        ocf_say("unfinished: yes");
    }
}

/* One action on the volume at a time; the lock goes on for as long as a child of ours hangs. */
static int locked(volume_operation *operation, enum bounded_late late)
{
    long wait_ms = ocf_left_ms() / 2 < LOCK_WAIT_MS ? ocf_left_ms() / 2 : LOCK_WAIT_MS;
    struct err e = ERR_INIT;
    int fd = lock_take(ocf_get("lock_dir"), v.name, wait_ms, &e), rc;

    if (fd == RC_BUSY) {
        say_unfinished(operation);
    }
    if (fd < 0) {
        err_wrap(&e, "%s of volume '%s' on %s failed", ocf_action(), v.name, v.node);
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    lock_note(fd, ocf_action());
    /* C3: between the daemon's fork and our lock nobody can see us: its successor may have found nothing
     * mounted. */
    if (late == BOUNDED_LEAVE && ocf_int("launcher") != 0 && getppid() != ocf_int("launcher")) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "%s of volume '%s' was skipped because the calling process (pid %ld) has exited",
                        ocf_action(), v.name, ocf_int("launcher"));
    }
    program_inherit_fd(fd);
    rc = run_in_child(operation, late);
    if (rc != OCF_SUCCESS && ocf_left_ms() <= 0) {
        say_unfinished(operation);
    }
    return rc;
}

/* ---- actions ---- */

static int start(void)
{
    int rc = prepare(true);

    return rc == OCF_SUCCESS ? locked(driver->start, driver->late) : rc;
}

static int monitor(void)
{
    int rc = prepare(false);

    if (rc == OCF_SUCCESS && driver->before_monitor != NULL) {
        rc = driver->before_monitor(&v);
    }
    return rc == OCF_SUCCESS ? locked(driver->monitor, driver->late) : rc;
}

static int stop(void)
{
    int rc = prepare(false);

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    if (driver->stop != NULL) {
        return locked(driver->stop, driver->late);
    }
    return driver->detach != NULL ? driver->detach(&v) : OCF_SUCCESS;
}

static int validate(void)
{
    int rc = prepare(true);

    return rc == OCF_SUCCESS ? run_in_child(driver->validate, BOUNDED_KILL) : rc;
}

static int mount_source(void)
{
    int rc = prepare(true);

    return rc == OCF_SUCCESS ? locked(driver->mount, BOUNDED_KILL) : rc;
}

/* ---- the nonce (D9) ---- */

static int do_verify(void)
{
    if (mounts_at(v.path) != 1) {
        return ocf_fail(OCF_ERR_GENERIC, "nothing is mounted at '%s'", v.path);
    }
    return verify_nonce(v.path);
}

/* It takes turns with its predecessor alone, so that a write that hangs is never overtaken. */
static int verify(void)
{
    char name[NAME_MAX];
    struct err e = ERR_INIT;
    int rc = identify();

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    (void)snprintf(name, sizeof name, ".verify-%s", v.name);
    return lock_take(ocf_get("lock_dir"), name, LOCK_WAIT_MS, &e) < 0
               ? ocf_fail_err(OCF_ERR_GENERIC, &e)
               : bounded_run(do_verify, BOUNDED_KILL, STORAGE, NULL);
}

/* ---- proofs of image locks (C5) ---- */

static int proof(volume_operation *operation)
{
    int rc = identify(), mounted;

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    if (!is_word(ocf_get("proof"))) {
        return ocf_fail(
            OCF_ERR_CONFIGURED,
            "invalid parameter 'proof' ('%.64s'): expected 1 to 63 letters, digits, '.', '_' or '-'",
            ocf_get("proof"));
    }
    mounted = mounts_at(v.path);
    if (mounted != 1) {
        return mounted < 0
                   ? filesystem_fail_reading_mountinfo(&v)
                   : ocf_fail(OCF_ERR_GENERIC, "volume '%s' is not mounted on %s; run the start action first",
                              v.name, v.node);
    }
    return run_in_child(operation, BOUNDED_KILL); /* no turns: holding and trying overlap on purpose */
}

static int lock_hold(void)
{
    return proof(filesystem_hold_test_lock);
}

static int lock_try(void)
{
    return proof(filesystem_try_test_lock);
}

/* ---- the locks of a fenced host (C8) ---- */

static int check_watched_node(void)
{
    int rc = identify();

    return rc == OCF_SUCCESS ? release_check_node_is_silent(&v, ocf_get("watch_node"), ocf_int("watch_ms"))
                             : rc;
}

/* The release runs in this process, so that no request is sent after the agent has exited. */
static int release_locks(void)
{
    int rc = ocf_need("clients");

    if (rc == OCF_SUCCESS && *ocf_get("watch_node") != '\0') {
        rc = check_watched_node();
    }
    return rc == OCF_SUCCESS ? release_locks_of_clients(ocf_get("clients")) : rc;
}

/* ---- for libvirt's hook ---- */

static int print_lvm_config(void)
{
    g_autofree char *config = lvm_config_without_dead_maps();

    return config == NULL || puts(config) >= 0 ? OCF_SUCCESS : OCF_ERR_GENERIC;
}

static const struct ocf_param params[] = {VOLUME_AGENT_PARAMS(OCF_PARAM) OCF_PARAMS_END};

static const struct ocf_action actions[] = {
    {"start", 30, 0, start, NULL},
    {"stop", 30, 0, stop, NULL},
    {"monitor", 20, 10, monitor, NULL},
    {"validate-all", 20, 0, validate, NULL},
    {"mount", 30, 0, mount_source,
     "mounts the source directory as listed in /etc/fstab, if it is not mounted yet. Then runs the same "
     "checks as the validate-all action."},
    {"verify", 10, 0, verify,
     "prints the volume's marker, a number that identifies its storage. The read bypasses the cache. If "
     "write_nonce is set, first writes that value as the new marker."},
    {"lock-hold", 30, 0, lock_hold,
     "takes QEMU's image lock on a test file on the volume and prints 'lock: held' or 'lock: refused'. Holds "
     "the lock until standard input (if a pipe) closes or hold_ms expires."},
    {"lock-try", 10, 0, lock_try,
     "tests whether this node can take QEMU's image lock on the volume's test file, then releases the lock. "
     "Prints 'lock: granted' or 'lock: refused'."},
    {"release-locks", 30, 0, release_locks,
     "makes NFS 4 and CephFS servers drop the locks of the given clients. Their host must be powered off."},
    {"lvm-config", 10, 0, print_lvm_config,
     "prints an argument for LVM's option --config that hides multipath maps without a path, if there are "
     "any."},
    {NULL, 0, 0, NULL, NULL},
};

static const struct ocf_agent agent = {
    "SharedVolume",
    "A directory on shared storage, mounted at the same path on every node",
    "Bind-mounts a directory on shared storage at the volume's path. Verifies that this node can write to "
    "the volume by writing a small test file and reading it back. A full volume causes a warning, not a "
    "failure. Runs on every node (a clone). If the storage hangs, the action fails within its timeout.",
    params,
    actions,
};

int main(int argc, char **argv)
{
    return ocf_main(&agent, argc, argv);
}
