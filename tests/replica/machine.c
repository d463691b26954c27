#include "tests/replica/machine.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/rc.h"

/* ---- its monitor ---- */

/* The next line of the monitor, owned by the caller. */
static char *read_line(struct monitor *m)
{
    char *end, *line;

    while ((end = memchr(m->unread, '\n', m->unread_len)) == NULL) {
        ssize_t n = read(m->fd, m->unread + m->unread_len, sizeof m->unread - m->unread_len);

        if (n <= 0) {
            return NULL;
        }
        m->unread_len += (size_t)n;
    }
    line = strndup(m->unread, (size_t)(end - m->unread));
    m->unread_len -= (size_t)(end + 1 - m->unread);
    memmove(m->unread, end + 1, m->unread_len);
    return line;
}

static int send_command(void *ctx, const char *command, char **answer, struct err *e)
{
    struct monitor *m = ctx;

    *answer = NULL;
    if (m->fd < 0 || dprintf(m->fd, "%s\n", command) < 0) {
        return err_set(e, RC_NOT_FOUND, "QEMU has gone");
    }
    while ((*answer = read_line(m)) != NULL && strstr(*answer, "\"event\": ") != NULL) {
        free(*answer);
    }
    return *answer != NULL ? RC_OK : err_set(e, RC_NOT_FOUND, "QEMU has gone");
}

void machine_connect(const struct machine *m, int number, struct monitor *to)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    char *hello;

    (void)snprintf(address.sun_path, sizeof address.sun_path, "%s/qmp%d", m->folder, number);
    to->unread_len = 0;
    to->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    for (int i = 0; connect(to->fd, (struct sockaddr *)&address, sizeof address) < 0; i++) {
        assert_true(i < 3000);
        (void)usleep(10000);
    }
    hello = read_line(to);
    assert_non_null(hello);
    free(hello);
    to->qmp = (struct qmp){send_command, to};
    assert_int_equal(qmp_call(&to->qmp, "qmp_capabilities", NULL, NULL, NULL), RC_OK);
}

/* ---- its life ---- */

static void run(const char *const *args)
{
    pid_t pid = fork();
    int status;

    if (pid == 0) {
        (void)execvp(args[0], (char *const *)(uintptr_t)args);
        _exit(127);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
}

void machine_make(struct machine *m, const char *where, const char *size)
{
    char path[128];

    memset(m, 0, sizeof *m);
    m->disk[0] = "vda";
    m->format[0] = "raw";
    m->disk[1] = "vdb";
    m->format[1] = "qcow2";
    (void)snprintf(m->size, sizeof m->size, "%s", size);
    (void)snprintf(m->folder, sizeof m->folder, "%s/replica.XXXXXX", where);
    assert_non_null(mkdtemp(m->folder));
    for (int i = 0; i < MACHINE_DISKS; i++) {
        const char *const args[] = {"qemu-img", "create", "-q", "-f", m->format[i], path, size, NULL};

        (void)snprintf(path, sizeof path, "%s/%s.%s", m->folder, m->disk[i], m->format[i]);
        run(args);
    }
}

void machine_start(struct machine *m)
{
    char monitor[MACHINE_MONITORS][128], drive[MACHINE_DISKS][256], device[MACHINE_DISKS][128];
    pid_t parent = getpid();

    for (int i = 0; i < MACHINE_MONITORS; i++) {
        (void)snprintf(monitor[i], sizeof monitor[i], "unix:%s/qmp%d,server=on,wait=off", m->folder, i);
    }
    for (int i = 0; i < MACHINE_DISKS; i++) {
        (void)snprintf(drive[i], sizeof drive[i],
                       "{\"driver\": \"%s\", \"node-name\": \"%s-node\", \"file\": {\"driver\": \"file\", "
                       "\"filename\": \"%s/%s.%s\"}}",
                       m->format[i], m->disk[i], m->folder, m->disk[i], m->format[i]);
        (void)snprintf(device[i], sizeof device[i], "virtio-blk-pci,drive=%s-node,id=%s,share-rw=on",
                       m->disk[i], m->disk[i]);
    }
    m->pid = fork();
    if (m->pid == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
        /* There qemu-io speaks, and QEMU of connections that are cut. */
        if (getppid() == parent && freopen("/dev/null", "w", stdout) != NULL && dup2(1, 2) == 2) {
            (void)execlp("qemu-system-x86_64", "qemu-system-x86_64", "-S", "-display", "none", "-nodefaults",
                         "-m", "16", "-accel", "tcg,tb-size=1", "-qmp", monitor[0], "-qmp", monitor[1],
                         "-blockdev", drive[0], "-device", device[0], "-blockdev", drive[1], "-device",
                         device[1], (char *)NULL);
        }
        _exit(127);
    }
    machine_connect(m, 0, &m->monitor);
    m->qmp = m->monitor.qmp;
}

void machine_stop(struct machine *m, bool kill_it)
{
    if (m->pid > 0) {
        if (kill_it || qmp_call(&m->qmp, "quit", NULL, NULL, NULL) != RC_OK) {
            (void)kill(m->pid, SIGKILL);
        }
        (void)waitpid(m->pid, NULL, 0);
        (void)close(m->monitor.fd);
        m->monitor.fd = -1;
        m->pid = 0;
    }
}

void machine_drop(struct machine *m)
{
    const char *const args[] = {"rm", "-rf", m->folder, NULL};

    machine_stop(m, true);
    run(args);
}

void machine_source(const struct machine *m, struct source *s, struct monitor *monitor, const char *folder)
{
    machine_connect(m, 1, monitor);
    memset(s, 0, sizeof *s);
    s->qmp = monitor->qmp;
    s->xml = strdup("<domain/>");
    for (int i = 0; i < MACHINE_DISKS; i++) {
        struct mark_disk *d = &s->disks.disk[s->disks.disks++];

        (void)snprintf(d->name, sizeof d->name, "%s", m->disk[i]);
        (void)snprintf(d->device, sizeof d->device, "%s", m->disk[i]);
    }
    (void)snprintf(s->socket, sizeof s->socket, "%s/nbd", m->folder);
    s->capture = (struct capture){.qmp = &s->qmp, .disks = &s->disks, .socket = s->socket, .folder = folder};
    s->capture.uid = getuid();
    s->capture.gid = getgid();
}

void machine_io(struct machine *m, const char *disk, const char *command)
{
    struct json_object *said;
    char line[200];

    (void)snprintf(line, sizeof line, "qemu-io -d /machine/peripheral/%s/virtio-backend \"%s\"", disk,
                   command);
    assert_int_equal(
        qmp_call(&m->qmp, "human-monitor-command", qmp_build_object("command-line:s", line), &said, NULL),
        RC_OK);
    if (strstr(json_object_get_string(said), "rror") != NULL) {
        fail_msg("%s: %s", line, json_object_get_string(said));
    }
    (void)json_object_put(said);
}
