#include "console/device.h"

#include <errno.h>
#include <fcntl.h>
#include <libvirt/virterror.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "base/virt.h"
#include "common/clock.h"
#include "common/rc.h"

#define OPEN_S     20
#define CLOSE_MS   2000
#define CHUNK_SIZE 4096

/* ---- the serial port: libvirt's event thread copies between its stream and a socket ---- */

static struct {
    virStreamPtr stream;
    int fd;
} serial;

/* The other end of the socket then reads the remaining output, and the end of the stream. */
static void end_serial(void)
{
    (void)virStreamEventRemoveCallback(serial.stream);
    (void)shutdown(serial.fd, SHUT_RDWR);
}

/* Output that does not fit into the socket is dropped, so that a stalled viewer cannot stall the guest. */
static void on_guest_output(virStreamPtr stream, int events, void *unused)
{
    char data[CHUNK_SIZE];
    int n;

    (void)unused;
    while ((n = virStreamRecv(stream, data, sizeof data)) > 0) {
        (void)send(serial.fd, data, (size_t)n, MSG_DONTWAIT | MSG_NOSIGNAL);
    }
    if (n != -2 || (events & (VIR_STREAM_EVENT_ERROR | VIR_STREAM_EVENT_HANGUP)) != 0) { /* -2: no data yet */
        end_serial();
    }
}

static void on_user_input(int watch, int fd, int events, void *unused)
{
    char data[CHUNK_SIZE];
    ssize_t n = recv(fd, data, sizeof data, MSG_DONTWAIT);

    (void)events;
    (void)unused;
    if (n > 0 ? virStreamSend(serial.stream, data, (size_t)n) == n : n < 0 && errno == EAGAIN) {
        return;
    }
    (void)virEventRemoveHandle(watch);
    (void)virStreamFinish(serial.stream);
    end_serial();
}

static void on_libvirt_lost(virConnectPtr conn, int reason, void *unused)
{
    (void)conn;
    (void)reason;
    (void)unused;
    (void)shutdown(serial.fd, SHUT_RDWR);
}

static int refuse_serial(const struct console_request *r, struct err *e)
{
    if (strstr(virt_why(), "Active console session") == NULL) {
        return err_set(e, RC_FAILED, "%s", virt_why());
    }
    (void)err_set(e, RC_FAILED, "another session is using the serial console");
    err_hint(e, "to disconnect that session: clusterctl vm console %s --force", r->vm);
    return RC_FAILED;
}

/* The stream and its connection stay open until the process exits. */
static int open_serial(virDomainPtr dom, const struct console_request *r, int *fd, struct err *e)
{
    virConnectPtr conn = virDomainGetConnect(dom);
    int pair[2];

    serial.stream = virStreamNew(conn, VIR_STREAM_NONBLOCK);
    if (serial.stream == NULL ||
        virDomainOpenConsole(dom, NULL, serial.stream, r->force ? VIR_DOMAIN_CONSOLE_FORCE : 0) < 0) {
        return refuse_serial(r, e);
    }
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) != 0) {
        return err_set(e, RC_FAILED, "cannot create a socket: %s", strerror(errno));
    }
    serial.fd = pair[0];
    *fd = pair[1];
    if (virConnectRegisterCloseCallback(conn, on_libvirt_lost, NULL, NULL) < 0 ||
        virStreamEventAddCallback(
            serial.stream, VIR_STREAM_EVENT_READABLE | VIR_STREAM_EVENT_ERROR | VIR_STREAM_EVENT_HANGUP,
            on_guest_output, NULL, NULL) < 0 ||
        virEventAddHandle(serial.fd, VIR_EVENT_HANDLE_READABLE, on_user_input, NULL, NULL) < 0) {
        return err_set(e, RC_FAILED, "%s", virt_why());
    }
    return RC_OK;
}

/* ---- the screen ---- */

/* Returns what the VM is doing, if libvirt would not connect to its display until that is over. */
static const char *find_blocking_job(virDomainPtr dom)
{
    virTypedParameterPtr stats = NULL;
    int type = VIR_DOMAIN_JOB_NONE, n = 0, operation = VIR_DOMAIN_JOB_OPERATION_UNKNOWN;

    if (virDomainGetJobStats(dom, &type, &stats, &n, 0) == 0) {
        (void)virTypedParamsGetInt(stats, n, VIR_DOMAIN_JOB_OPERATION, &operation);
        virTypedParamsFree(stats, n);
    }
    return operation == VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT ? "migrated"
           : operation == VIR_DOMAIN_JOB_OPERATION_SAVE        ? "saved"
                                                               : NULL;
}

/*
 * libvirt hands QEMU one end of a socket pair. Connecting to the VNC socket's path instead would be unsafe,
 * because a compromised QEMU could replace it with a link to any other socket.
 */
static int open_screen(virDomainPtr dom, const struct console_request *r, int *fd, struct err *e)
{
    const char *job = find_blocking_job(dom);

    if (job != NULL) {
        (void)err_set(e, RC_BUSY, "the VM is being %s, and libvirt accepts no new viewer meanwhile", job);
        err_hint(e, "try again when the operation has finished: clusterctl ops list");
        return RC_BUSY;
    }
    *fd = virDomainOpenGraphicsFD(dom, r->display, VIR_DOMAIN_OPEN_GRAPHICS_SKIPAUTH);
    return *fd >= 0 ? RC_OK : err_set(e, RC_FAILED, "%s", virt_why());
}

/* ---- opening, in a thread because libvirt may hang ---- */

struct opening {
    const char *hypervisor;
    struct console_request request;
    int fd;
    struct err err;
};

static int open_in_libvirt(virConnectPtr conn, const struct console_request *r, int *fd, struct err *e)
{
    virDomainPtr dom = NULL;
    int found = virt_find(conn, r->uuid, &dom), rc;

    if (found < 0) {
        return err_set(e, RC_FAILED, "%s", virt_why());
    }
    if (found == 0) {
        (void)err_set(e, RC_BUSY, "the VM is not running on the node where the cluster last saw it");
        err_hint(e, "check its state, then try again: clusterctl vm show %s", r->vm);
        return RC_BUSY;
    }
    rc = r->kind == CONSOLE_SCREEN ? open_screen(dom, r, fd, e) : open_serial(dom, r, fd, e);
    (void)virDomainFree(dom);
    return rc;
}

static void *run_opening(void *data)
{
    struct opening *o = data;
    virConnectPtr conn = NULL;

    if (o->request.kind == CONSOLE_SERIAL && virt_run_events() != RC_OK) {
        (void)err_set(&o->err, RC_FAILED, "cannot start libvirt's event loop");
    } else if (virt_open(o->hypervisor, false, &conn, &o->err) == RC_OK &&
               (open_in_libvirt(conn, &o->request, &o->fd, &o->err) != RC_OK ||
                o->request.kind == CONSOLE_SCREEN)) {
        (void)virConnectClose(conn);
    }
    return NULL;
}

int device_open(const char *hypervisor, const struct console_request *r, int *fd, struct err *e)
{
    static struct opening o;
    struct timespec deadline;
    pthread_t thread;

    o = (struct opening){.hypervisor = hypervisor, .request = *r, .fd = -1};
    (void)clock_gettime(CLOCK_MONOTONIC, &deadline);
    deadline.tv_sec += OPEN_S;
    if (pthread_create(&thread, NULL, run_opening, &o) != 0) {
        return err_set(e, RC_NO_MEMORY, "cannot start a thread");
    }
    if (pthread_clockjoin_np(thread, NULL, CLOCK_MONOTONIC, &deadline) != 0) {
        (void)err_set(e, RC_FAILED, "libvirt on the VM's node did not respond within %d s", OPEN_S);
        err_hint(e, "check what the VM is doing: clusterctl explain vm %s", r->vm);
        return RC_FAILED;
    }
    *e = o.err;
    *fd = o.fd;
    if (e->rc == RC_OK) {
        (void)fcntl(*fd, F_SETFL, fcntl(*fd, F_GETFL) | O_NONBLOCK);
    }
    return e->rc;
}

void device_close(int fd)
{
    struct pollfd p = {.fd = fd, .events = POLLIN};
    int64_t deadline = monotonic_ms() + CLOSE_MS, left;
    char rest[CHUNK_SIZE];

    (void)shutdown(fd, SHUT_WR);
    while ((left = deadline - monotonic_ms()) > 0 && poll(&p, 1, (int)left) > 0 &&
           read(fd, rest, sizeof rest) > 0) {
    }
    (void)close(fd);
}
