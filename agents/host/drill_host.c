/* drill_host.c - checks that a drill may take this host down, and crashes its kernel (N9). */
#include "base/files.h"
#include "host/drill.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/qemu.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "host/storage.h"

#define INITIAL_PID_NAMESPACE "pid:[4026531836]" /* the kernel's PROC_PID_INIT_INO */
#define ARGUMENTS_MAX         (256 * 1024)

/* ---- what else depends on this host ---- */

static bool is_qemu_program(const char *name)
{
    return strncmp(name, "qemu-system", strlen("qemu-system")) == 0 || strcmp(name, "qemu-kvm") == 0 ||
           strcmp(name, "kvm") == 0;
}

/* `directory` is the process's directory in /proc. */
static int check_process(const char *directory, const char *allowed_uuids, struct err *err)
{
    static const char probe[] = "-machine\0none"; /* libvirt briefly runs such a QEMU to query its features */
    static char arguments[ARGUMENTS_MAX];
    size_t len = read_start_of_file(directory, "/cmdline", arguments, sizeof arguments);
    const char *pid = strrchr(directory, '/') + 1;
    struct qemu qemu;
    char name[32];

    (void)read_start_of_file(directory, "/comm", name, sizeof name);
    name[strcspn(name, "\n")] = '\0';
    if (len == 0) { /* a kernel thread, or a process that has exited */
        return 0;
    }
    if (strcmp(name, "corosync-qnetd") == 0) {
        return err_set(err, RC_REFUSED, "the host runs %s (process %s), which other hosts may depend on",
                       name, pid);
    }
    if (qemu_parse(arguments, len, &qemu)
            ? strstr(allowed_uuids, qemu.uuid) == NULL
            : is_qemu_program(name) && memmem(arguments, len, probe, sizeof probe - 1) == NULL) {
        return err_set(err, RC_REFUSED, "the host runs another QEMU (process %s); stop or move that VM", pid);
    }
    return 0;
}

int drill_check_host_is_idle(const char *root, const char *allowed_uuids, uint32_t known_servers,
                             struct err *err)
{
    struct host_storage storage;
    char pattern[PATH_MAX];
    glob_t processes;
    int rc;

    storage_find_servers(root, 0, &storage);
    if ((storage.serves & ~known_servers) != 0) {
        return err_set(
            err, RC_REFUSED,
            "the host runs %s, which other hosts may depend on, and which the cluster has not checked yet",
            storage.servers);
    }
    (void)snprintf(pattern, sizeof pattern, "%s/proc/[0-9]*", root);
    rc = glob(pattern, GLOB_NOSORT, NULL, &processes) == 0
             ? 0
             : err_set(err, RC_IO, "cannot list the host's processes");
    for (size_t i = 0; rc == 0 && i < processes.gl_pathc; i++) {
        rc = check_process(processes.gl_pathv[i], allowed_uuids, err);
    }
    globfree(&processes);
    return rc;
}

/* ---- the crash ---- */

static bool is_in_container(const char *root)
{
    char path[PATH_MAX], namespace[64] = "";

    (void)snprintf(path, sizeof path, "%s/proc/self/ns/pid", root);
    return readlink(path, namespace, sizeof namespace - 1) < 0 ||
           strcmp(namespace, INITIAL_PID_NAMESPACE) != 0 ||
           any_path_matches(root, "/run/systemd/container") || any_path_matches(root, "/run/.containerenv") ||
           any_path_matches(root, "/.dockerenv");
}

int drill_check_kernel_is_own(const char *root, struct err *err)
{
    char trigger[PATH_MAX];

    if (is_in_container(root)) {
        return err_set(err, RC_REFUSED,
                       "clusterd runs in a container or PID namespace, so a crash would hit another machine");
    }
    (void)snprintf(trigger, sizeof trigger, "%s/proc/sysrq-trigger", root);
    return access(trigger, W_OK) == 0
               ? 0
               : err_set(err, RC_REFUSED, "cannot crash the host through '%s': %s", trigger, strerror(errno));
}

int drill_crash_kernel(const char *root, struct err *err)
{
    char trigger[PATH_MAX];
    AUTO_CLOSE int fd = -1;

    if (drill_check_kernel_is_own(root, err) != 0) {
        return err->rc;
    }
    (void)snprintf(trigger, sizeof trigger, "%s/proc/sysrq-trigger", root);
    fd = open(trigger, O_WRONLY | O_CLOEXEC);
    return fd >= 0 && write(fd, "c", 1) == 1
               ? 0
               : err_set(err, RC_IO, "cannot crash the host through '%s': %s", trigger, strerror(errno));
}
