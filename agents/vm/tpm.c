#include "vm/tpm.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/files.h"
#include "base/qemu.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "domain/firmware.h"
#include "domain/xml_read.h"

#define QEMU_DIR     "/var/lib/libvirt/qemu" /* owned by the user that libvirt runs QEMU as */
#define CA_DIR       "/var/lib/swtpm-localca"
#define ARGS_MAX     24
#define CTRL_FD      3
#define LOG_FD       4 /* must match QEMU_TPM_LOG */
#define EMULATOR     "swtpm"
#define SETUP        "swtpm_setup"
#define END_MS       2000
#define QEMU_START_S 30 /* seconds to wait for an incoming VM's QEMU; it usually takes 1-2 */

void tpm_socket_path(const char *uuid, char out[TPM_SOCKET_SIZE])
{
    (void)snprintf(out, TPM_SOCKET_SIZE, TPM_DIR "/%s.sock", uuid);
}

bool tpm_is_installed(void)
{
    return access("/usr/bin/" EMULATOR, X_OK) == 0 || access("/usr/local/bin/" EMULATOR, X_OK) == 0;
}

/* ---- the emulator's user ---- */

struct owner {
    uid_t uid;
    gid_t gid;
};

/* Returns the user to run swtpm as: "tss", else "swtpm", else root. "tss" is libvirt's default, and
 * Debian's package does not create the user "swtpm". */
static struct owner find_swtpm_user(void)
{
    static const char *const names[] = {"tss", "swtpm"};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const struct passwd *p = getpwnam(names[i]);

        if (p != NULL) {
            return (struct owner){p->pw_uid, p->pw_gid};
        }
    }
    return (struct owner){0, 0};
}

/* Gives the state directory and its files to the user. This is done at each start, because user IDs may
 * differ between hosts. */
static int chown_tpm_state(const char *state_dir, struct owner to, struct err *e)
{
    AUTO_CLOSEDIR DIR *d = opendir(state_dir);
    struct dirent *de;

    if (d == NULL) {
        return err_set(e, RC_IO, "'%s': %s", state_dir, strerror(errno));
    }
    if (fchown(dirfd(d), to.uid, to.gid) < 0) {
        return err_set(e, RC_IO, "'%s': %s", state_dir, strerror(errno));
    }
    while ((de = readdir(d)) != NULL) {
        if (strcmp(de->d_name, ".") != 0 && strcmp(de->d_name, "..") != 0 &&
            fchownat(dirfd(d), de->d_name, to.uid, to.gid, AT_SYMLINK_NOFOLLOW) < 0) {
            return err_set(e, RC_IO, "'%s/%s': %s", state_dir, de->d_name, strerror(errno));
        }
    }
    return RC_OK;
}

/* ---- running swtpm and swtpm_setup ---- */

static void add_arg(const char **args, size_t *n, const char *arg)
{
    if (*n + 1 < ARGS_MAX) {
        args[(*n)++] = arg;
        args[*n] = NULL;
    }
}

/* In the child: makes `null_fd` stdin, `log_fd` stdout, stderr and LOG_FD, and `control_socket` (unless -1)
 * CTRL_FD. Closes all higher descriptors. */
static bool redirect_descriptors(int null_fd, int control_socket, int log_fd)
{
    if (dup2(null_fd, 0) < 0 || dup2(log_fd, 1) < 0 || dup2(log_fd, 2) < 0) {
        return false;
    }
    if (control_socket >= 0 && dup2(control_socket, CTRL_FD) < 0) {
        return false;
    }
    return dup2(log_fd, LOG_FD) >= 0 && close_range(LOG_FD + 1, ~0U, 0) >= 0;
}

static bool switch_user(struct owner who)
{
    return setgroups(0, NULL) >= 0 && setgid(who.gid) >= 0 && setuid(who.uid) >= 0;
}

/* In the child: switches to the user and executes the program, with only the socket and the log open. */
static void exec_as_user(const char *const *args, struct owner who, int control_socket, int log_fd)
{
    int null = open("/dev/null", O_RDWR);

    /* First move both descriptors to 10 or above, so that the dup2() calls that follow cannot overwrite
     * them. */
    control_socket = control_socket >= 0 ? fcntl(control_socket, F_DUPFD, 10) : -1;
    log_fd = fcntl(log_fd, F_DUPFD, 10);
    if (!redirect_descriptors(null, control_socket, log_fd) || chdir("/") < 0 || !switch_user(who)) {
        _exit(126);
    }
    if (setenv("LD_PRELOAD", CLUSTERD_TPM_SYNC_LIBRARY, 1) < 0) { /* tpm_sync.c */
        _exit(126);
    }
    (void)execvp(args[0], (char *const *)(uintptr_t)args);
    _exit(127);
}

static int open_swtpm_log(const char *vm_name, struct err *e)
{
    char path[PATH_MAX];
    int fd;

    (void)snprintf(path, sizeof path, TPM_LOG_DIR "/%.200s-swtpm.log", vm_name);
    if (files_mkdirs(TPM_LOG_DIR, 0711, e) != RC_OK) {
        return RC_IO;
    }
    fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0640);
    return fd >= 0 ? fd : err_set(e, RC_IO, "cannot open '%s': %s", path, strerror(errno));
}

/* Runs a program as `who`, and waits for it to exit. */
static int run_as_user(const char *const *args, struct owner who, const char *vm_name, struct err *e)
{
    int log = open_swtpm_log(vm_name, e), status = 0;
    pid_t pid = log >= 0 ? fork() : -1;

    if (pid == 0) {
        exec_as_user(args, who, -1, log);
    }
    if (log >= 0) {
        (void)close(log);
    }
    if (pid < 0) {
        return log < 0 ? RC_IO : err_set(e, RC_IO, "cannot start '%s': %s", args[0], strerror(errno));
    }
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0) {
        return RC_OK;
    }
    if (WIFEXITED(status) && WEXITSTATUS(status) == 127) {
        (void)err_set(e, RC_NOT_FOUND, "program '%s' is not installed on this host", args[0]);
        err_hint(e, "install the packages swtpm and swtpm-tools");
        return RC_NOT_FOUND;
    }
    return err_set(e, RC_FAILED, "'%s' failed; see " TPM_LOG_DIR "/%s-swtpm.log", args[0], vm_name);
}

/* Starts a program that outlives the agent: a double fork makes it a child of init. */
static int spawn_detached(const char *const *args, struct owner who, int control_socket, int log_fd,
                          struct err *e)
{
    pid_t pid = fork();
    int status = 0;

    if (pid == 0) {
        (void)setsid();
        pid = fork();
        if (pid == 0) {
            exec_as_user(args, who, control_socket, log_fd);
        }
        _exit(pid < 0);
    }
    while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    return pid > 0 && status == 0 ? RC_OK : err_set(e, RC_IO, "cannot start '%s'", args[0]);
}

/* ---- the TPM ---- */

/* The first swtpm_setup on a host creates a certificate authority, without syncing it. A power failure would
 * leave its key empty, and the host could never create a TPM again. */
static void sync_certificate_authority(void)
{
    AUTO_CLOSEDIR DIR *dir = opendir(CA_DIR);
    const struct dirent *entry;

    while (dir != NULL && (entry = readdir(dir)) != NULL) {
        AUTO_CLOSE int fd = openat(dirfd(dir), entry->d_name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

        if (fd >= 0) {
            (void)fsync(fd);
        }
    }
}

int tpm_create_state(const struct domain *d, const char *state_dir, struct err *e)
{
    static const char *const rest[] = {"--createek", "--create-ek-cert", "--create-platform-cert",
                                       "--lock-nvram", "--not-overwrite"};
    struct owner who = find_swtpm_user();
    const char *args[ARGS_MAX];
    char id[300];
    size_t n = 0;
    int rc;

    (void)snprintf(id, sizeof id, "%.200s:%s", d->name, d->uuid);
    add_arg(args, &n, SETUP);
    if (firmware_is_tpm2(firmware_find_emulated_tpm(d))) {
        add_arg(args, &n, "--tpm2");
    }
    add_arg(args, &n, "--tpm-state");
    add_arg(args, &n, state_dir);
    add_arg(args, &n, "--vmid");
    add_arg(args, &n, id);
    for (size_t i = 0; i < sizeof rest / sizeof *rest; i++) {
        add_arg(args, &n, rest[i]);
    }
    rc = chown_tpm_state(state_dir, who, e);
    rc = rc == RC_OK ? run_as_user(args, who, d->name, e) : rc;
    sync_certificate_authority();
    return rc;
}

/* Creates the emulator's listening socket, accessible only to QEMU's user. Returns its descriptor, or
 * RC_IO. */
static int listen_on_unix_socket(const char *path, struct err *e)
{
    struct sockaddr_un a = {.sun_family = AF_UNIX};
    struct stat qemu = {.st_uid = 0};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    (void)snprintf(a.sun_path, sizeof a.sun_path, "%s", path);
    (void)stat(QEMU_DIR, &qemu);
    if (files_mkdirs(TPM_DIR, 0711, e) != RC_OK) {
        (void)close(fd);
        return RC_IO;
    }
    (void)unlink(path);
    if (fd < 0 || bind(fd, (const struct sockaddr *)&a, sizeof a) < 0 || chmod(path, 0600) < 0 ||
        chown(path, qemu.st_uid, qemu.st_gid) < 0 || listen(fd, 1) < 0) {
        (void)err_set(e, RC_IO, "cannot listen on socket '%s': %s", path, strerror(errno));
        if (fd >= 0) {
            (void)close(fd);
        }
        return RC_IO;
    }
    return fd;
}

static int launch_emulator(const struct domain *d, const char *state_dir, struct owner who, struct err *e)
{
    const char *args[ARGS_MAX];
    char dir[PATH_MAX], socket[TPM_SOCKET_SIZE], name[160];
    AUTO_CLOSE int ctrl = -1;
    AUTO_CLOSE int log = -1;
    size_t n = 0;

    tpm_socket_path(d->uuid, socket);
    ctrl = listen_on_unix_socket(socket, e);
    log = ctrl >= 0 ? open_swtpm_log(d->name, e) : -1;
    (void)snprintf(dir, sizeof dir, "dir=%s,mode=0600", state_dir);
    (void)snprintf(name, sizeof name, QEMU_TPM_LOG "%s", d->uuid);
    add_arg(args, &n, EMULATOR);
    add_arg(args, &n, "socket");
    add_arg(args, &n, "--ctrl");
    add_arg(args, &n, "type=unixio,fd=3");
    add_arg(args, &n, "--tpmstate");
    add_arg(args, &n, dir);
    add_arg(args, &n, "--log");
    add_arg(args, &n, name);
    add_arg(args, &n, "--terminate");
    if (firmware_is_tpm2(firmware_find_emulated_tpm(d))) {
        add_arg(args, &n, "--tpm2");
    }
    return log >= 0 ? spawn_detached(args, who, ctrl, log, e) : RC_IO;
}

/* For an incoming migration, starts a detached process that terminates the TPM emulator if the VM's QEMU
 * does not appear in time. That happens if the migration fails early. */
static int spawn_emulator_reaper(const char *uuid, struct err *e)
{
    pid_t pid = fork();
    struct qemu q;
    int status = 0;

    if (pid == 0) {
        (void)setsid();
        pid = fork();
        if (pid != 0) {
            _exit(pid < 0);
        }
        (void)close_range(0, ~0U, 0);
        for (int s = 0; s < QEMU_START_S && !(qemu_get(uuid, &q) == 1 && !q.emulates_tpm); s++) {
            (void)sleep(1);
        }
        tpm_stop_if_unused(uuid);
        _exit(0);
    }
    while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    return pid > 0 && status == 0
               ? RC_OK
               : err_set(e, RC_IO, "cannot start the process that monitors the TPM emulator");
}

int tpm_start(const struct domain *d, const char *state_dir, bool is_incoming_migration, struct err *e)
{
    struct owner who = find_swtpm_user();
    char lock[PATH_MAX];
    struct stat st;
    int rc;

    if (!is_incoming_migration) {
        rc = chown_tpm_state(state_dir, who, e);
        return rc == RC_OK ? launch_emulator(d, state_dir, who, e) : rc;
    }
    if (stat(state_dir, &st) < 0) {
        return err_set(e, RC_NOT_FOUND, "'%s': %s", state_dir, strerror(errno));
    }
    /*
     * The source host's emulator holds swtpm's lock on the TPM state until it exits, but ours must take
     * the lock earlier, when the VM arrives. So remove the lock file, and let ours create a new one. Ours
     * does not touch the state until the guest has paused on the source (C5).
     */
    (void)snprintf(lock, sizeof lock, "%s/.lock", state_dir);
    (void)unlink(lock);
    rc = launch_emulator(d, state_dir, (struct owner){st.st_uid, st.st_gid}, e);
    return rc == RC_OK ? spawn_emulator_reaper(d->uuid, e) : rc;
}

void tpm_stop_if_unused(const char *uuid)
{
    char path[TPM_SOCKET_SIZE];
    struct qemu q;

    if (qemu_get(uuid, &q) == 1 && q.emulates_tpm) {
        qemu_signal(uuid, SIGTERM);
        (void)qemu_wait_end(uuid, END_MS);
        tpm_socket_path(uuid, path);
        (void)unlink(path);
    }
}
