/*
 * SharedVolume: a folder of the host (a mounted NFS, GlusterFS, OCFS2, … or a part of one) at the volume's
 * path, the same on each node; whether this node can really write there; and whether QEMU's image locks hold
 * between two nodes. Or block devices, or disks at a server, which are only looked at (device_volume.h,
 * network_volume.h).
 *
 * Everything that touches the storage runs in a child (bounded.h), because a storage path that went away
 * hangs whoever touches it. Actions on one volume take turns by a lock, so one that hangs is named by the
 * next.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "base/bounded.h"
#include "common/rc.h"
#include "volume/device_volume.h"
#include "disk/disk_keeper.h"
#include "volume/exclusive_volume.h"
#include "base/files.h"
#include "base/lock.h"
#include "volume/lock_proof.h"
#include "volume/disk_id.h"
#include "volume/mounts.h"
#include "volume/network_volume.h"
#include "base/ocf.h"
#include "base/program.h"
#include "volume/volume_verify.h"

#define STORAGE      "the volume's storage"
#define LOCK_WAIT_MS 2000
#define LET_GO_MS    500

static struct {
    const char *name, *source;
    char path[PATH_MAX], node[256], stamp[PATH_MAX + 300];
} v;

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

static bool is_type(const char *type)
{
    return strcmp(ocf_get("type"), type) == 0;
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
    v.source = ocf_get("source");
    if (gethostname(v.node, sizeof v.node - 1) < 0 || *ocf_get("node")) {
        (void)snprintf(v.node, sizeof v.node, "%s", ocf_get("node"));
    }
    if (!is_word(v.name) || !is_word(v.node)) {
        return ocf_fail(OCF_ERR_CONFIGURED,
                        "volume '%.64s' of node '%.64s': names have 1 to 63 letters, digits, '.', '_' or "
                        "'-', and begin with none "
                        "of '.'",
                        v.name, v.node);
    }
    if (is_type("network")) {
        return OCF_SUCCESS; /* it is at no path */
    }
    (void)snprintf(path, sizeof path, "/var/lib/clusterd/volumes/%s", v.name);
    if (*ocf_get("path")) {
        if (!is_path(ocf_get("path"))) {
            return ocf_fail(OCF_ERR_CONFIGURED,
                            "volume '%s': parameter 'path' is '%.200s'; give an absolute path without '..'",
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

    if (rc == OCF_SUCCESS && !is_type("network") && !is_path(v.source)) {
        rc = ocf_fail(OCF_ERR_CONFIGURED,
                      "volume '%s': parameter 'source' is '%.200s'; give an absolute path without '..'",
                      v.name, v.source);
    }
    return rc;
}

static int fail_errno(int rc, const char *what, const char *path)
{
    return ocf_fail(
        rc, "volume '%s' on %s: cannot %s '%s': %s; is the storage mounted there and writable for this node?",
        v.name, v.node, what, path, strerror(errno));
}

/* One action on the volume at a time; the lock goes on for as long as a child of ours hangs. */
static int locked(int (*fn)(void), enum bounded_late late)
{
    long wait_ms = ocf_left_ms() / 2 < LOCK_WAIT_MS ? ocf_left_ms() / 2 : LOCK_WAIT_MS;
    struct err e = ERR_INIT;
    int fd = lock_take(ocf_get("lock_dir"), v.name, wait_ms, &e);

    if (fd < 0) {
        err_wrap(&e, "%s of volume '%s' on %s", ocf_action(), v.name, v.node);
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    lock_note(fd, ocf_action());
    /* C3: between the daemon's fork and our lock nobody can see us: its successor may have found nothing
     * mounted. */
    if (late == BOUNDED_LEAVE && ocf_int("launcher") != 0 && getppid() != ocf_int("launcher")) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "%s of volume '%s': process %ld, which launched it, has ended; nothing was done",
                        ocf_action(), v.name, ocf_int("launcher"));
    }
    program_hold(fd);
    return bounded_run(fn, late, STORAGE, NULL);
}

/*
 * Over what stands there, so that a full volume has room for it: VMs whose images have all their blocks run
 * on such a one. Returns 0 or errno.
 */
static int write_in_place(const char *text, size_t len)
{
    int fd = open(v.stamp, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600), why = 0;
    ssize_t n = fd < 0 ? -1 : pwrite(fd, text, len, 0);

    if (n >= 0 && (size_t)n < len) {
        why = ENOSPC;
    } else if (n < 0 || ftruncate(fd, (off_t)len) < 0 || fsync(fd) < 0) {
        why = errno;
    }
    if (fd >= 0 && close(fd) < 0 && why == 0) { /* NFS may say it as late as here */
        why = errno;
    }
    return why;
}

/* Writes this node's stamp durably and reads it again: "mounted" says little, "written" says that it works.
 */
static int write_stamp(void)
{
    char folder[PATH_MAX + 16], text[400];
    struct err e = ERR_INIT;
    struct timespec now;
    struct buf b = BUF_INIT;
    int n, why, rc = RC_OK;

    (void)snprintf(folder, sizeof folder, "%s/.clusterd", v.path);
    (void)clock_gettime(CLOCK_REALTIME, &now);
    n = snprintf(text, sizeof text, "%s %lld.%09ld\n", v.node, (long long)now.tv_sec, now.tv_nsec);
    if (mkdir(folder, 0700) < 0 && errno != EEXIST) {
        rc = err_set(&e, RC_IO, "cannot make '%s': %s", folder, strerror(errno));
    } else if ((why = write_in_place(text, (size_t)n)) == ENOSPC || why == EDQUOT) {
        ocf_say("note: volume '%s' is full: its VMs pause at the next write that needs room; make some",
                v.name);
        return OCF_SUCCESS; /* the storage has answered, and what lies there can be used */
    } else if (why != 0) {
        rc = err_set(&e, RC_IO, "cannot write '%s': %s", v.stamp, strerror(why));
    } else {
        rc = files_read(v.stamp, sizeof text, &b, &e);
    }
    if (rc == RC_OK && (b.len != (size_t)n || memcmp(b.data, text, b.len) != 0)) {
        rc = err_set(&e, RC_IO, "'%s' does not read as it was written", v.stamp);
    }
    buf_fini(&b);
    if (rc != RC_OK) {
        err_wrap(&e, "volume '%s' on %s", v.name, v.node);
        err_hint(&e, "is the storage there, and writable for this node?");
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    return OCF_SUCCESS;
}

static int say_space(void)
{
    struct statvfs s;

    if (statvfs(v.path, &s) < 0) {
        return fail_errno(OCF_ERR_GENERIC, "ask for the space of", v.path);
    }
    ocf_say("free_bytes: %llu", (unsigned long long)s.f_bavail * s.f_frsize);
    ocf_say("size_bytes: %llu", (unsigned long long)s.f_blocks * s.f_frsize);
    return OCF_SUCCESS;
}

/* Which disks fence devices would have to cut off so that nothing of this host reaches the volume (D7). */
static void say_disks(void)
{
    char luns[240];
    struct stat st;

    if (stat(v.path, &st) == 0 && luns_below("/sys", st.st_dev, luns, sizeof luns)) {
        ocf_say("luns: %s", luns);
    }
}

static int works(void)
{
    int rc = write_stamp();

    if (rc == OCF_SUCCESS) {
        say_disks();
        verify_advertise();
        rc = say_space();
    }
    return rc;
}

/* Whether what is mounted at the path is the source. */
static int look_at_both(bool *same)
{
    struct stat a, b;

    if (stat(v.source, &a) < 0) {
        return fail_errno(OCF_ERR_INSTALLED, "find the folder", v.source);
    }
    if (stat(v.path, &b) < 0) {
        return fail_errno(OCF_ERR_GENERIC, "look at", v.path);
    }
    *same = a.st_dev == b.st_dev && a.st_ino == b.st_ino;
    return OCF_SUCCESS;
}

static int fail_other(void)
{
    return ocf_fail(OCF_ERR_GENERIC,
                    "volume '%s' on %s: something other than '%s' is mounted at '%s'; unmount it, or choose "
                    "another path",
                    v.name, v.node, v.source, v.path);
}

/* Who is to end, for a mount that is in use is never taken away lazily: what still writes would go on unseen
 * (S8). `what`: is mounted there. */
static int fail_in_use(const char *what)
{
    char who[1024];

    return ocf_fail(OCF_ERR_GENERIC,
                    "volume '%s' on %s: %s'%s' is in use%s%s; stop or move what uses it first", v.name,
                    v.node, what, v.path,
                    mounts_users(v.path, who, sizeof who) ? " by " : " by somebody outside of /proc", who);
}

static int fail_mounts(void)
{
    return ocf_fail(OCF_ERR_GENERIC, "volume '%s' on %s: cannot read /proc/self/mountinfo; is /proc mounted?",
                    v.name, v.node);
}

/*
 * A mount point whose storage is not mounted (yet) is a writable folder too. Only the storage has the folder
 * that the volume's first start has made there.
 */
static int check_known(void)
{
    char folder[PATH_MAX + 16];
    struct stat st;

    (void)snprintf(folder, sizeof folder, "%s/.clusterd", v.source);
    if (!ocf_bool("known") || stat(folder, &st) == 0) {
        return verify_storage(v.source);
    }
    if (errno != ENOENT) {
        return fail_errno(OCF_ERR_GENERIC, "look at", folder);
    }
    ocf_say("different: empty");
    return ocf_fail(
        OCF_ERR_INSTALLED,
        "volume '%s' on %s: '%s' is not the volume: it has no folder '.clusterd'; is the storage mounted on "
        "this host? If it is and lost that folder, make it again",
        v.name, v.node, v.source);
}

/*
 * True, with errno: this host may not write there, or cannot. Only a real write tells: an NFS client that was
 * refused once says so for minutes after the server has changed its mind. A full volume is not meant.
 */
static bool is_refused(void)
{
    char path[PATH_MAX + 300];
    int fd, why;

    (void)snprintf(path, sizeof path, "%s/.clusterd-%s.try", v.source, v.node);
    fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    why = fd < 0 || pwrite(fd, "\n", 1, 0) < 0 || fsync(fd) < 0 ? errno : 0;
    if (fd >= 0) {
        (void)close(fd);
        (void)unlink(path);
    }
    errno = why;
    return why == EACCES || why == EPERM || why == EROFS || why == EIO;
}

static int check_source(void)
{
    struct stat st;

    if (stat(v.source, &st) < 0) {
        return fail_errno(OCF_ERR_INSTALLED, "find the folder", v.source);
    }
    if (!S_ISDIR(st.st_mode)) {
        return ocf_fail(OCF_ERR_CONFIGURED, "volume '%s': source '%s' is not a folder; name one", v.name,
                        v.source);
    }
    return is_refused() ? fail_errno(OCF_ERR_PERM, "write to", v.source) : check_known();
}

/* The same, once it is mounted: the storage may come later than this host. */
static int find_source(void)
{
    struct err e = ERR_INIT;

    if (netmount_try(v.source, &e) != RC_OK) {
        err_wrap(&e, "volume '%s' on %s", v.name, v.node);
        return ocf_fail_err(OCF_ERR_INSTALLED, &e);
    }
    return check_source();
}

static int bind_source(void)
{
    struct err e = ERR_INIT;
    int rc = find_source();

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    if (files_mkdirs(v.path, 0755, &e) != RC_OK) {
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    return mount(v.source, v.path, NULL, MS_BIND, NULL) < 0
               ? fail_errno(OCF_ERR_GENERIC, "bind its folder at", v.path)
               : OCF_SUCCESS;
}

/* As umount2(). VMs' locks on block devices (disk_keeper.h) do not keep it. */
static int unmount(void)
{
    long until = ocf_now_ms() + LET_GO_MS;
    int rc = umount2(v.path, UMOUNT_NOFOLLOW);

    if (rc < 0 && errno == EBUSY) {
        disk_keeper_leave(v.name);
        while ((rc = umount2(v.path, UMOUNT_NOFOLLOW)) < 0 && errno == EBUSY && ocf_now_ms() < until) {
            (void)poll(NULL, 0, 10);
        }
    }
    return rc;
}

/* Its client has crashed (GlusterFS) or its server forgot it (NFS): nothing but mounting anew helps. */
static bool is_dead(void)
{
    struct stat st;

    return stat(v.path, &st) < 0 && (errno == ENOTCONN || errno == ESTALE);
}

/*
 * What is mounted at the path stays if it is the source. Else it goes if it is dead, or an earlier start's
 * (it has this node's stamp): the source was mounted anew since.
 */
static int keep_or_unmount(int *mounted)
{
    bool dead = is_dead(), same = false;
    int rc = dead ? OCF_SUCCESS : look_at_both(&same);

    if (rc != OCF_SUCCESS || same) {
        return rc != OCF_SUCCESS ? rc : verify_storage(v.source);
    }
    rc = find_source();
    if (rc != OCF_SUCCESS) {
        return rc;
    }
    if (!dead && access(v.stamp, F_OK) < 0) {
        return fail_other();
    }
    if (unmount() < 0) {
        bool busy = errno == EBUSY;

        if (busy && dead) {
            ocf_say("dead: yes"); /* D8: nothing of those who use it reaches the storage any more */
        }
        return busy ? fail_in_use("its storage was mounted anew, but the old mount at ")
                    : fail_errno(OCF_ERR_GENERIC, "unmount", v.path);
    }
    *mounted = mounts_at(v.path);
    return *mounted == 0 ? OCF_SUCCESS : fail_other();
}

/* It is mounted and works: VMs on block devices have locks there. */
static int works_for_all(void)
{
    int rc = works();

    if (rc == OCF_SUCCESS) {
        disk_keeper_join(v.name, v.stamp);
    }
    return rc;
}

static int do_start(void)
{
    int mounted = mounts_at(v.path), rc;

    if (mounted < 0) {
        return fail_mounts();
    }
    rc = verify_starting(v.path);
    rc = rc == OCF_SUCCESS && mounted ? keep_or_unmount(&mounted) : rc;
    if (rc == OCF_SUCCESS && !mounted) {
        rc = bind_source();
    }
    if (rc == OCF_SUCCESS) {
        rc = works_for_all();
        if (rc != OCF_SUCCESS && !mounted) {
            (void)umount2(v.path, UMOUNT_NOFOLLOW); /* a failed start leaves nothing */
        }
    }
    if (rc == OCF_SUCCESS) {
        verify_started(v.path, true);
    }
    return rc;
}

/* ---- directories ---- */

static int do_monitor(void)
{
    bool same = true;
    int rc = *v.source ? look_at_both(&same) : OCF_SUCCESS;

    if (rc == OCF_SUCCESS && !same) {
        return fail_other();
    }
    return rc == OCF_SUCCESS ? works_for_all() : rc;
}

static int do_stop(void)
{
    int mounted;

    while ((mounted = mounts_at(v.path)) == 1) {
        verify_stopping(v.path);
        if (unmount() == 0) {
            continue;
        }
        return errno == EBUSY ? fail_in_use("") : fail_errno(OCF_ERR_GENERIC, "unmount", v.path);
    }
    return mounted < 0 ? fail_mounts() : OCF_SUCCESS;
}

/* ---- what keeps its place: its path is its source ---- */

static const char *bare_path(void)
{
    return *v.source != '\0' ? v.source : ocf_get("path");
}

static int look_at_devices(void)
{
    return device_volume_look(v.name, v.node, bare_path());
}

static int forget_devices(void)
{
    device_volume_forget(bare_path());
    return OCF_SUCCESS;
}

static int look_at_server(void)
{
    return network_volume_look(v.name, v.node, bare_path());
}

static int start_server(void)
{
    int rc = look_at_server();

    return rc == OCF_SUCCESS ? network_volume_secret(v.name, v.node, ocf_get("secret")) : rc;
}

static int nothing(void)
{
    return OCF_SUCCESS;
}

/* ---- what one node mounts at a time (D5) ---- */

static struct exclusive_volume exclusive(void)
{
    return (struct exclusive_volume){v.name, v.node, v.path, v.source, ocf_get("agents")};
}

/* What a failed start leaves is stopped before another node begins. */
static int start_exclusive(void)
{
    struct exclusive_volume e = exclusive();
    int rc = exclusive_volume_start(&e);

    rc = rc == OCF_SUCCESS ? verify_storage(v.path) : rc;
    rc = rc == OCF_SUCCESS ? works() : rc;
    if (rc == OCF_SUCCESS) {
        verify_started(v.path, false);
    }
    return rc;
}

static int stop_exclusive(void)
{
    struct exclusive_volume e = exclusive();

    verify_stopping(v.path);
    return exclusive_volume_stop(&e);
}

static int monitor_exclusive(void)
{
    struct exclusive_volume e = exclusive();
    int rc = exclusive_volume_monitor(&e);

    return rc == OCF_SUCCESS ? works() : rc;
}

static int validate_exclusive(void)
{
    struct exclusive_volume e = exclusive();

    return exclusive_volume_validate(&e);
}

/* ---- actions ---- */

static const struct kind {
    const char *type;
    int (*start)(void);
    int (*monitor)(void);
    int (*stop)(void);
    int (*validate)(void);
    int (*mount)(void);
    bool bare; /* nothing is mounted */
    /* An OCF agent that is killed in the middle leaves nobody knows what: it goes on, and the lock tells of
     * it (C3). */
    enum bounded_late late;
} kinds[] = {
    {"directory", do_start, do_monitor, do_stop, check_source, find_source, false, BOUNDED_KILL},
    {"device", look_at_devices, look_at_devices, forget_devices, look_at_devices, look_at_devices, true,
     BOUNDED_KILL},
    {"network", start_server, look_at_server, nothing, start_server, start_server, true, BOUNDED_KILL},
    {"exclusive", start_exclusive, monitor_exclusive, stop_exclusive, validate_exclusive, validate_exclusive,
     false, BOUNDED_LEAVE},
};

/* Reads the parameters; NULL, and *rc says why. */
static const struct kind *kind_of(bool sourced, int *rc)
{
    const struct kind *k = NULL;

    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        k = is_type(kinds[i].type) ? &kinds[i] : k;
    }
    *rc = k == NULL ? ocf_fail(OCF_ERR_CONFIGURED,
                               "parameter 'type' is '%.64s'; it is directory, device, network or exclusive",
                               ocf_get("type"))
                    : identify();
    if (*rc == OCF_SUCCESS && (sourced || is_type("exclusive"))) {
        *rc = need_source();
    }
    return *rc == OCF_SUCCESS ? k : NULL;
}

static int start(void)
{
    int rc;
    const struct kind *k = kind_of(true, &rc);

    return k != NULL ? locked(k->start, k->late) : rc;
}

static int monitor(void)
{
    int rc, mounted;
    const struct kind *k = kind_of(false, &rc);

    if (k != NULL && k->start == do_start) {
        mounted = mounts_at(v.path);
        if (mounted <= 0) {
            return mounted < 0 ? fail_mounts() : OCF_NOT_RUNNING;
        }
    }
    return k != NULL ? locked(k->monitor, k->late) : rc;
}

static int stop(void)
{
    int rc;
    const struct kind *k = kind_of(false, &rc);

    if (k == NULL) {
        return rc;
    }
    return k->bare ? k->stop() : locked(k->stop, k->late);
}

static int validate(void)
{
    int rc;
    const struct kind *k = kind_of(true, &rc);

    return k != NULL ? bounded_run(k->validate, BOUNDED_KILL, STORAGE, NULL) : rc;
}

static int mount_source(void)
{
    int rc;
    const struct kind *k = kind_of(true, &rc);

    return k != NULL ? locked(k->mount, BOUNDED_KILL) : rc;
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

static int do_hold(void)
{
    return lock_proof_hold(v.name, v.node, v.path);
}

static int do_try(void)
{
    return lock_proof_try(v.name, v.node, v.path);
}

static int proof(int (*fn)(void))
{
    int rc = identify(), mounted;

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    if (!is_word(ocf_get("proof"))) {
        return ocf_fail(OCF_ERR_CONFIGURED,
                        "parameter 'proof' is '%.64s'; give 1 to 63 letters, digits, '.', '_' or '-'",
                        ocf_get("proof"));
    }
    mounted = mounts_at(v.path);
    if (mounted != 1) {
        return mounted < 0 ? fail_mounts()
                           : ocf_fail(OCF_ERR_GENERIC, "volume '%s' is not mounted on %s; start it first",
                                      v.name, v.node);
    }
    return bounded_run(fn, BOUNDED_KILL, STORAGE, NULL); /* no turns: holding and trying overlap on purpose */
}

static int lock_hold(void)
{
    return proof(do_hold);
}

static int lock_try(void)
{
    return proof(do_try);
}

static const struct ocf_param params[] = {
    {"name", OCF_STRING, NULL, true, true, "name of the volume",
     "Name of the volume, the same on each node."},
    {"source", OCF_STRING, NULL, true, false, "folder on this host",
     "Absolute path of the folder, on storage that all nodes share, that appears at the volume's path."},
    {"type", OCF_STRING, "directory", false, true, "directory, device, network or exclusive",
     "directory: files below the source; device: block devices there, or an LVM group's; network: disks at a "
     "server, such as rbd:vms or nbd:storage. The latter two are looked at and not changed, and the path is "
     "the source. exclusive: a file system on the block device that the source names, mounted by the agents "
     "on one node at a time."},
    {"secret", OCF_STRING, "", false, false, "UUID of libvirt's secret for the server",
     "This host's libvirt has to have it; empty: the server asks for none."},
    {"agents", OCF_STRING, "", false, false, "the OCF agents that mount it",
     "Of type exclusive: the agents in the order in which they start, a line each for the name "
     "(ocf:PROVIDER:TYPE) and, below it, for each parameter (KEY=VALUE)."},
    {"path", OCF_STRING, NULL, false, true, "path of the volume",
     "Where it appears, the same on each node; default /var/lib/clusterd/volumes/NAME."},
    {"node", OCF_STRING, NULL, false, false, "name of this node",
     "Name of this node, for its stamp file; default: the host's name."},
    {"lock_dir", OCF_STRING, "/run/clusterd/volumes", false, false, "folder of the locks",
     "Folder, local to the host, of the locks by which actions on one volume take turns."},
    {"launcher", OCF_INTEGER, "0", false, false, "pid of the process that launched the agent",
     "If that one has ended by the time the agent holds the volume's lock, a volume of type exclusive is "
     "left alone; 0: "
     "not checked."},
    {"known", OCF_BOOLEAN, "0", false, false, "the volume was started before, here or elsewhere",
     "Refuse a source without the folder '.clusterd' that the first start of the volume has made: its "
     "storage is not "
     "mounted."},
    {"cluster_id", OCF_STRING, "", false, false, "UUID of the cluster",
     "32 hexadecimal digits. Empty: the storage is not verified."},
    {"cluster", OCF_STRING, "", false, false, "name of the cluster", "Recorded on the volume as its owner."},
    {"owner", OCF_STRING, "", false, false, "check, take or release",
     "check: start refuses storage that belongs to another cluster; take: it does not; release: stop removes "
     "this cluster as the owner."},
    {"nonce", OCF_STRING, "0", false, false, "the volume's current nonce",
     "Storage with a lower nonce is a copy: start refuses it, and verify does not write to it."},
    {"write_nonce", OCF_STRING, "0", false, false, "the nonce that verify writes", "0: verify only reads."},
    {"await_nonce", OCF_STRING, "0", false, false, "the nonce that verify expects",
     "If it finds a lower one, verify reads again for 3 seconds."},
    {"hold_arrivals", OCF_BOOLEAN, "0", false, false, "refuse incoming live migrations at first",
     "After start, no VM on the volume may arrive until the volume's nonce has advanced."},
    {"node_id", OCF_INTEGER, "0", false, false, "id of this node",
     "Selects this node's blocks of the nonce file."},
    {"storage_id", OCF_STRING, "", false, false, "id of the LVM group or Ceph cluster",
     "As an earlier start has printed it. Storage with another id is refused."},
    {"proof", OCF_STRING, "proof", false, false, "name of a proof of locks",
     "Names the file .clusterd/NAME.lock of the volume on which lock-hold and lock-try meet."},
    {"hold_ms", OCF_INTEGER, "0", false, false, "how long lock-hold holds, ms",
     "How long lock-hold holds at most; 0: as long as its time-out allows."},
    {"want", OCF_STRING, "", false, false, "refused or granted: what lock-try waits for, hold_ms at most",
     "What lock-try tries again for until hold_ms are over; empty: it tries once."},
    {NULL, OCF_STRING, NULL, false, false, NULL, NULL},
};

static const struct ocf_action actions[] = {
    {"start", 30, 0, start, NULL},
    {"stop", 30, 0, stop, NULL},
    {"monitor", 20, 10, monitor, NULL},
    {"validate-all", 20, 0, validate, NULL},
    {"mount", 30, 0, mount_source,
     "mounts the source as /etc/fstab has it, if it is not mounted yet, and checks it as validate-all does."},
    {"verify", 10, 0, verify,
     "writes write_nonce if it is set, then reads the volume's nonce uncached and prints it."},
    {"lock-hold", 30, 0, lock_hold,
     "takes QEMU's image lock on a file of the volume, prints held (or refused), and keeps it until its "
     "standard input, if a "
     "pipe, closes, or hold_ms."},
    {"lock-try", 10, 0, lock_try,
     "tries that lock and gives it back: prints lock: granted or lock: refused."},
    {NULL, 0, 0, NULL, NULL},
};

static const struct ocf_agent agent = {
    "SharedVolume",
    "A folder on shared storage, at the same path on each node",
    "Binds a folder of the host, on storage that all nodes share, at the volume's path, and checks that this "
    "node can write "
    "there: by a stamp file, written durably and read again. A full volume works, with a note. Runs on each "
    "node (a clone). Storage that hangs "
    "makes an action "
    "fail in time, never hang.",
    params,
    actions,
};

int main(int argc, char **argv)
{
    return ocf_main(&agent, argc, argv);
}
