#include "disk/disk_keeper.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/bounded.h"
#include "common/clock.h"
#include "common/hash.h"
#include "common/rc.h"
#include "disk/disk_lock.h"
#include "base/files.h"
#include "base/ocf.h"
#include "base/qemu.h"

#define KEEPERS     "/run/clusterd/disks" /* each keeper locks the file VM_UUID.lock here */
#define VOLUMES_MAX 64

#define ANSWER_MS     6000 /* the longest that a hung volume delays a start */
#define WAIT_MS       1500 /* time for a stopped VM's keeper to release its locks */
#define QEMU_START_MS 10000
#define QEMU_POLL_MS  100
#define END_MS        500 /* time for a keeper to exit; a hung volume can prevent that */

#define DISK_SET_HASH_SIZE 33 /* buffer size for hash_hex() */

/* The stamp files on which this process holds locks, one per volume. */
static struct {
    char link[PATH_MAX];
    int fd;
} held[VOLUMES_MAX];
static unsigned volumes;

/* ---- the keeper ---- */

/* Retries a busy lock until the deadline, because a keeper releases its locks shortly after its VM stops. */
static int take_locks_with_retry(const struct disk_locks *l, const char *stamp_path,
                                 const char *powered_off_nodes, long deadline_ms, struct err *e)
{
    int fd;

    while ((fd = disk_locks_take(l, stamp_path, powered_off_nodes, e)) == RC_BUSY &&
           monotonic_ms() < deadline_ms) {
        ocf_sleep_ms(20);
    }
    return fd;
}

/* Takes the disk locks in this node's stamp file on every usable volume. Two hosts then detect that they
 * use the same disk, as long as they have at least one volume in common. */
static int take_disk_locks_in_all_stamp_files(const struct disk_locks *l, const char *powered_off_nodes,
                                              struct err *e)
{
    long until = monotonic_ms() + WAIT_MS;
    DIR *d = opendir(DISK_KEEPER_STAMPS);
    struct dirent *entry;
    int fd = RC_OK;

    while (d != NULL && fd != RC_BUSY && volumes < VOLUMES_MAX && (entry = readdir(d)) != NULL) {
        char *link = held[volumes].link, stamp[PATH_MAX] = "";

        (void)snprintf(link, PATH_MAX, DISK_KEEPER_STAMPS "/%s", entry->d_name);
        fd = readlink(link, stamp, sizeof stamp - 1) > 0
                 ? take_locks_with_retry(l, stamp, powered_off_nodes, until, e)
                 : RC_NOT_FOUND;
        if (fd >= 0) {
            held[volumes++].fd = fd;
        }
    }
    if (d != NULL) {
        (void)closedir(d);
    }
    return fd == RC_BUSY ? fd : RC_OK;
}

/* Releases the locks on the volumes that were passed to disk_keeper_remove_volume(), because an open file
 * prevents unmounting. Returns false if no locks remain. */
static bool release_locks_on_removed_volumes(void)
{
    bool holds = false;

    for (unsigned i = 0; i < volumes; i++) {
        if (held[i].fd >= 0 && faccessat(AT_FDCWD, held[i].link, F_OK, AT_SYMLINK_NOFOLLOW) < 0) {
            (void)close(held[i].fd);
            held[i].fd = -1;
        }
        holds = holds || held[i].fd >= 0;
    }
    return holds;
}

/* Waits until the VM has no QEMU process. If QEMU has not started yet, waits for it up to the deadline
 * `start_deadline_ms`. */
static void wait_for_qemu_exit(const char *uuid, int sighup_fd, long start_deadline_ms)
{
    struct signalfd_siginfo info;
    int pid;

    while ((pid = qemu_find(uuid)) != 0 || monotonic_ms() < start_deadline_ms) {
        struct pollfd p[] = {{sighup_fd, POLLIN, 0}, {pid > 0 ? bounded_pidfd(pid) : -1, POLLIN, 0}};

        start_deadline_ms = pid > 0 ? 0 : start_deadline_ms;
        (void)poll(p, 2, p[1].fd >= 0 ? -1 : QEMU_POLL_MS);
        if (p[0].revents != 0 && read(sighup_fd, &info, sizeof info) > 0 &&
            !release_locks_on_removed_volumes()) {
            return;
        }
        if (p[1].fd >= 0) {
            (void)close(p[1].fd);
            ocf_sleep_ms(p[1].revents != 0 ? 5 : 0); /* QEMU may still be finishing writes (C4) */
        }
    }
}

/* Returns a hash that identifies this set of disks. The keeper records the hash in its lock file. */
static const char *hash_disk_set(const struct disk_locks *l, char out[DISK_SET_HASH_SIZE])
{
    struct hash sum = {0, 0};

    for (unsigned i = 0; i < l->n; i++) {
        sum = hash_bytes(sum, &l->disk[i].at, sizeof l->disk[i].at);
    }
    hash_hex(sum, out);
    return out;
}

/* The keeper's main function. `answer_fd` is a pipe to the agent: the keeper writes an error message to it if
 * the disks are in use, and otherwise just closes it. */
[[noreturn]] static void keeper_main(const char *uuid, const struct disk_locks *l, enum disk_use use,
                                     const char *powered_off_nodes, int answer_fd)
{
    struct err e = ERR_INIT;
    long until = use == DISK_RUNS ? 0 : monotonic_ms() + QEMU_START_MS; /* computed before any I/O can hang */
    char all[DISK_SET_HASH_SIZE];
    sigset_t hup;
    int hangup, own;

    (void)signal(SIGTERM, SIG_DFL);
    (void)signal(SIGPIPE, SIG_IGN);
    (void)sigemptyset(&hup);
    (void)sigaddset(&hup, SIGHUP);
    (void)sigprocmask(SIG_SETMASK, &hup, NULL);
    /* Close all descriptors inherited from the agent, especially the VM's lock (C3). */
    (void)dup2(answer_fd, 0);
    (void)close_range(1, ~0U, 0);
    hangup = signalfd(-1, &hup, SFD_CLOEXEC);
    own = lock_take(KEEPERS, uuid, 0, NULL);
    if (own < 0 || hangup < 0) {
        _exit(0); /* another keeper started first */
    }
    lock_note(own, hash_disk_set(l, all));
    if (take_disk_locks_in_all_stamp_files(l, use == DISK_STARTS ? powered_off_nodes : NULL, &e) == RC_BUSY) {
        (void)!write(0, e.msg, strlen(e.msg));
        _exit(0);
    }
    (void)close(0);
    if (volumes == 0) {
        _exit(0); /* no usable volume; a later disk_keeper_start() tries again */
    }
    wait_for_qemu_exit(uuid, hangup, until);
    _exit(0);
}

/* ---- starting and stopping a keeper ---- */

/* Forks twice, so that the keeper becomes a child of init. */
static void spawn_keeper(const char *uuid, const struct disk_locks *l, enum disk_use use,
                         const char *powered_off_nodes, int answer_fd)
{
    pid_t pid = fork();

    if (pid == 0) {
        (void)setsid();
        if (fork() == 0) {
            keeper_main(uuid, l, use, powered_off_nodes, answer_fd);
        }
        _exit(0);
    }
    while (pid > 0 && waitpid(pid, NULL, 0) < 0 && errno == EINTR) {
    }
}

/* Waits for the keeper's answer. A timeout also returns RC_OK, because a hung volume must not block the
 * VM. */
static int read_keeper_answer(int fd, struct err *e)
{
    long until = monotonic_ms() + ANSWER_MS;
    struct pollfd p = {fd, POLLIN, 0};
    char text[sizeof e->msg];
    ssize_t n = 0;

    for (long left = ANSWER_MS; left > 0 && p.revents == 0; left = until - monotonic_ms()) {
        (void)poll(&p, 1, (int)left);
    }
    if (p.revents == 0) {
        ocf_say("note: a volume that stores the lock files for the VM's disks is not responding; this does "
                "not stop the VM, but other hosts may not detect that its disks are in use");
        return RC_OK;
    }
    n = read(fd, text, sizeof text - 1);
    return n > 0 ? err_set(e, RC_BUSY, "%.*s", (int)n, text) : RC_OK;
}

/* Sends the signal to the VM's keeper, if one is running. */
static void signal_keeper(const char *uuid, int sig)
{
    char note[128];
    long pid = lock_held(KEEPERS, uuid) == 1 && lock_last(KEEPERS, uuid, note, sizeof note, NULL)
                   ? strtol(note, NULL, 10)
                   : 0;

    if (pid > 1) {
        (void)kill((pid_t)pid, sig);
    }
}

void disk_keeper_stop(const char *uuid)
{
    long until = monotonic_ms() + END_MS;

    signal_keeper(uuid, SIGTERM);
    while (lock_held(KEEPERS, uuid) == 1 && monotonic_ms() < until) {
        ocf_sleep_ms(5);
    }
}

/* Returns true if the running keeper was started for a different set of disks. */
static bool keeper_has_different_disks(const char *uuid, const struct disk_locks *l)
{
    char note[128], all[DISK_SET_HASH_SIZE];

    return lock_last(KEEPERS, uuid, note, sizeof note, NULL) && strstr(note, hash_disk_set(l, all)) == NULL;
}

int disk_keeper_start(const struct domain *d, enum disk_use use, const char *powered_off_nodes, struct err *e)
{
    bool has_keeper = lock_held(KEEPERS, d->uuid) == 1;
    struct disk_locks l;
    int way[2], rc;

    if (access(DISK_KEEPER_STAMPS, F_OK) != 0 || (has_keeper && use != DISK_RUNS)) {
        return RC_OK;
    }
    disk_locks_list_for_domain(d, &l);
    if (has_keeper && !keeper_has_different_disks(d->uuid, &l)) {
        return RC_OK;
    }
    disk_keeper_stop(d->uuid);
    if (l.n == 0 || pipe2(way, O_CLOEXEC) < 0) {
        return RC_OK;
    }
    spawn_keeper(d->uuid, &l, use, powered_off_nodes, way[1]);
    (void)close(way[1]);
    rc = read_keeper_answer(way[0], e);
    (void)close(way[0]);
    return rc;
}

int disk_keeper_check_disk_unlocked(const char *disk, struct err *e)
{
    struct domain_disk k = {.source = disk, .writable = true};
    struct disk_locks l;
    int rc;

    disk_locks_list_for_domain(&(struct domain){.disks = &k, .n_disks = 1}, &l);
    rc = take_disk_locks_in_all_stamp_files(&l, ocf_get("nodes_off"), e);
    while (volumes > 0) {
        (void)close(held[--volumes].fd);
    }
    return rc;
}

/* ---- volumes ---- */

void disk_keeper_add_volume(const char *volume, const char *stamp_path)
{
    char link[PATH_MAX], old[PATH_MAX] = "";

    (void)snprintf(link, sizeof link, DISK_KEEPER_STAMPS "/%s", volume);
    if (readlink(link, old, sizeof old - 1) > 0 && strcmp(old, stamp_path) == 0) {
        return;
    }
    (void)unlink(link);
    if (files_mkdirs(DISK_KEEPER_STAMPS, 0755, NULL) != RC_OK || symlink(stamp_path, link) < 0) {
        ocf_say("note: cannot create '%s': %s; this volume cannot store the locks that stop two hosts from "
                "using the same block device",
                link, strerror(errno));
    }
}

void disk_keeper_remove_volume(const char *volume)
{
    char link[PATH_MAX];
    struct dirent *entry;
    DIR *d;

    (void)snprintf(link, sizeof link, DISK_KEEPER_STAMPS "/%s", volume);
    d = unlink(link) == 0 ? opendir(KEEPERS) : NULL;
    while (d != NULL && (entry = readdir(d)) != NULL) {
        entry->d_name[strcspn(entry->d_name, ".")] = '\0';
        if (entry->d_name[0] != '\0') {
            signal_keeper(entry->d_name, SIGHUP);
        }
    }
    if (d != NULL) {
        (void)closedir(d);
    }
}
