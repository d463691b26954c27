/* app_checks.c - probes the applications in guests, several guests in parallel (common/app_check.h). */
#include <arpa/inet.h>
#include <errno.h>
#include <libvirt/libvirt-qemu.h>
#include <limits.h>
#include <linux/rtnetlink.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "base/files.h"
#include "base/qmp.h"
#include "common/app_check.h"
#include "common/clock.h"
#include "common/json_access.h"
#include "vm/action.h"
#include "vm/app_answer.h"
#include "vm/cause.h"
#include "vm/guest_exec.h"

#define THREADS 16
#define POLL_MS 100
/* A booting guest may drop packets. Waiting for it would delay the results of the other guests. */
#define BOOT_CONNECT_MS 400

/* SILENT: nothing came back through a router, so either the guest or the path to it has failed.
 * STOPPING: the check has failed, and the guest seems to be shutting down. */
enum verdict { PASSED, FAILED, SILENT, UNKNOWN, STOPPING };

struct result {
    enum verdict verdict;
    char text[160];
    long long shutdown_s; /* with STOPPING: seconds since the shutdown began */
};

static struct result make_result(enum verdict verdict, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
static struct result make_result(enum verdict verdict, const char *fmt, ...)
{
    struct result r = {.verdict = verdict};
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(r.text, sizeof r.text, fmt, ap);
    va_end(ap);
    app_make_printable(r.text);
    return r;
}

/* ---- what is remembered between checks ---- */

/* Notes are files in lock_dir, one for each VM and topic. */
static void note_path(const char *uuid, const char *topic, char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%s/%s.%s", ocf_get("lock_dir"), uuid, topic);
}

/* An empty text deletes the note. */
static void write_note(const char *uuid, const char *topic, const char *text)
{
    char path[PATH_MAX];
    AUTO_FCLOSE FILE *f = NULL;

    note_path(uuid, topic, path);
    if (text[0] == '\0') {
        (void)unlink(path);
    } else if ((f = fopen(path, "we")) != NULL) {
        (void)fputs(text, f);
    }
}

static bool read_note(const char *uuid, const char *topic, char *text, size_t size)
{
    char path[PATH_MAX];

    note_path(uuid, topic, path);
    return read_start_of_file("", path, text, size) > 0;
}

/* ---- over the network ---- */

/* Whether this host reaches the IP address through a router. */
static bool is_routed(const char *address)
{
    bool ipv6 = strchr(address, ':') != NULL;
    unsigned short size = ipv6 ? sizeof(struct in6_addr) : sizeof(struct in_addr);
    struct {
        struct nlmsghdr head;
        struct rtmsg route;
        struct rtattr attribute;
        struct in6_addr to;
    } request = {.head = {.nlmsg_len = NLMSG_LENGTH(sizeof(struct rtmsg)) + RTA_LENGTH(size),
                          .nlmsg_type = RTM_GETROUTE,
                          .nlmsg_flags = NLM_F_REQUEST},
                 .route = {.rtm_family = ipv6 ? AF_INET6 : AF_INET, .rtm_dst_len = (unsigned char)(8 * size)},
                 .attribute = {.rta_len = (unsigned short)RTA_LENGTH(size), .rta_type = RTA_DST}};
    AUTO_CLOSE int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
    char reply[1024];
    ssize_t len = -1;

    if (fd >= 0 && inet_pton(request.route.rtm_family, address, &request.to) == 1 &&
        send(fd, &request, request.head.nlmsg_len, 0) > 0) {
        len = recv(fd, reply, sizeof reply, MSG_DONTWAIT); /* the kernel has replied within send() */
    }
    return len > 0 && app_route_has_gateway(reply, (size_t)len);
}

/* Waits for the events on the socket, up to the deadline `deadline_ms`. Returns 0 or an errno value. */
static int await_socket(int fd, short events, long deadline_ms)
{
    struct pollfd p = {.fd = fd, .events = events};
    long ms = deadline_ms - monotonic_ms();
    socklen_t size = sizeof(int);
    int error = 0;

    if (ms <= 0 || poll(&p, 1, (int)ms) <= 0) {
        return ETIMEDOUT;
    }
    return getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) == 0 ? error : errno;
}

static struct result probe_http(int fd, const struct app_check *check, const char *host_and_port,
                                long deadline_ms)
{
    char text[APP_CHECK_SIZE + 200];
    int len = snprintf(text, sizeof text,
                       "GET %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: clusterd\r\nConnection: close\r\n\r\n",
                       check->target, host_and_port);
    int error = send(fd, text, (size_t)len, MSG_NOSIGNAL) == len ? 0 : EPIPE, status;
    size_t got = 0;

    for (ssize_t n = 1; error == 0 && n > 0 && got<APP_STATUS_BYTES; got += n> 0 ? (size_t)n : 0) {
        error = await_socket(fd, POLLIN, deadline_ms);
        n = error == 0 ? recv(fd, text + got, APP_STATUS_BYTES - got, 0) : 0;
    }
    text[got] = '\0';
    status = app_parse_http_status(text);
    if (status == 0) {
        return make_result(FAILED, "%s sent no HTTP response: %s", host_and_port,
                           error != 0 ? strerror(error)
                           : got == 0 ? "connection closed"
                                      : "not an HTTP status line");
    }
    return make_result(status >= 200 && status < 400 ? PASSED : FAILED, "%s answered with HTTP status %d",
                       host_and_port, status);
}

static struct result probe_address(const struct app_check *check, const char *address)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV, .ai_socktype = SOCK_STREAM};
    long until = monotonic_ms() + APP_CHECK_MS;
    long connect_until = ocf_bool("booting") ? monotonic_ms() + BOOT_CONNECT_MS : until;
    char port[8], where[SUBNET_ADDRESS + 16];
    struct addrinfo *to = NULL;
    AUTO_CLOSE int fd = -1;
    int error;

    (void)snprintf(port, sizeof port, "%u", check->port);
    (void)snprintf(where, sizeof where, strchr(address, ':') != NULL ? "[%s]:%s" : "%s:%s", address, port);
    if (getaddrinfo(address, port, &hints, &to) != 0) {
        return make_result(UNKNOWN, "'%s' is not an IP address", address);
    }
    fd = socket(to->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    error = fd >= 0 && connect(fd, to->ai_addr, to->ai_addrlen) == 0 ? 0 : errno;
    freeaddrinfo(to);
    if (error != 0 && error != EINPROGRESS &&
        error != ECONNREFUSED) { /* a local error, not the guest's fault */
        return make_result(UNKNOWN, "this host cannot connect to %s: %s", where, strerror(error));
    }
    error = error == EINPROGRESS ? await_socket(fd, POLLOUT, connect_until) : error;
    if (error != 0 && error != ECONNREFUSED && is_routed(address)) {
        return make_result(SILENT, "no answer from %s, which is behind a router: %s", where, strerror(error));
    }
    if (error != 0) {
        return make_result(FAILED, "cannot connect to %s: %s", where, strerror(error));
    }
    return check->kind == APP_CHECK_HTTP ? probe_http(fd, check, where, until)
                                         : make_result(PASSED, "%s accepted a connection", where);
}

/* The address at which the check last passed is used if the guest agent hangs along with the application. */
static struct result probe_guest_addresses(virDomainPtr dom, const char *uuid, const struct app_check *check)
{
    AUTO_FREE char *reply = virDomainQemuAgentCommand(dom, "{\"execute\":\"guest-network-get-interfaces\"}",
                                                      APP_CHECK_MS / 1000, 0);
    AUTO_FREE char *xml = reply != NULL ? virDomainGetXMLDesc(dom, 0) : NULL;
    char address[APP_ADDRESSES_MAX][SUBNET_ADDRESS];
    unsigned n = xml != NULL ? app_parse_guest_addresses(reply, xml, address) : 0;
    struct result best =
        make_result(UNKNOWN, "the guest agent reports no address; start it, or add one to the check");

    n = n > 0 ? n : read_note(uuid, "address", address[0], SUBNET_ADDRESS);
    for (unsigned i = 0; i < n && best.verdict != PASSED; i++) {
        struct result r = probe_address(check, address[i]);

        best = i == 0 || r.verdict < best.verdict ? r : best;
        if (r.verdict == PASSED) {
            write_note(uuid, "address", address[i]);
        }
    }
    return best;
}

/* ---- through the guest agent ---- */

/* Runs a guest agent command and returns its "return" value, which the caller owns. On failure, returns
 * NULL and sets *failure. */
static json_object *run_guest_agent_command(virDomainPtr dom, const char *command, json_object *arguments,
                                            struct result *failure)
{
    AUTO_JSON json_object *answer = guest_agent_request(dom, command, arguments);

    if (answer == NULL) {
        enum guest_agent_failure why = guest_agent_failure(virGetLastError());

        *failure = make_result(UNKNOWN, "the guest agent did not run the program: %s", virt_why());
        /* Count this as a failure only if the guest agent is still connected. A disconnected one was
         * stopped cleanly. */
        if (why == GUEST_AGENT_NO_REPLY && guest_agent_is_connected(dom)) {
            *failure = make_result(FAILED, "the guest agent does not respond");
        }
        return NULL;
    }
    *failure = make_result(UNKNOWN, "the guest agent sent an invalid reply");
    return json_object_get(json_object_object_get(answer, "return"));
}

/* Returns the status of a program that the guest agent has started, like run_guest_agent_command(). */
static json_object *query_program(virDomainPtr dom, long long pid, struct result *failure)
{
    return run_guest_agent_command(dom, "guest-exec-status", qmp_build_object("pid:i", (int64_t)pid),
                                   failure);
}

static bool has_exited(json_object *status)
{
    return json_object_get_boolean(json_object_object_get(status, "exited"));
}

/* The guest agent never terminates a program, so hanging ones would pile up in the guest. Returns false, and
 * sets *r, if the program of an earlier check might still be running. */
static bool earlier_program_is_gone(virDomainPtr dom, const char *uuid, const struct app_check *check,
                                    struct result *r)
{
    char note[APP_CHECK_SIZE + 32], *command = note;
    long long pid = read_note(uuid, "program", note, sizeof note) ? strtoll(note, &command, 10) : 0;
    AUTO_JSON json_object *status = NULL;

    if (pid == 0 || *command != ' ' || strcmp(command + 1, check->target) != 0) {
        return true;
    }
    status = query_program(dom, pid, r);
    if (status == NULL) {
        return r->verdict != FAILED; /* a restarted guest agent does not know the PID */
    }
    *r = make_result(FAILED, "the program of an earlier check (PID %lld in the guest) has not exited", pid);
    return has_exited(status);
}

static struct result run_check_program_in_guest(virDomainPtr dom, const char *uuid,
                                                const struct app_check *check)
{
    AUTO_JSON json_object *started = NULL;
    char note[APP_CHECK_SIZE + 32];
    struct result failure;
    long long pid;

    if (!earlier_program_is_gone(dom, uuid, check, &failure)) {
        return failure;
    }
    started = run_guest_agent_command(dom, "guest-exec", guest_exec_arguments(check->target), &failure);
    if (started == NULL) {
        return failure;
    }
    pid = json_object_get_int64(json_object_object_get(started, "pid"));
    if (pid <= 0) {
        return make_result(UNKNOWN, "the guest agent did not report the program's PID");
    }
    (void)snprintf(note, sizeof note, "%lld %s", pid, check->target);
    write_note(uuid, "program", note);
    for (long until = monotonic_ms() + APP_CHECK_MS; monotonic_ms() < until;) {
        AUTO_JSON json_object *status = NULL;
        json_object *code = NULL;

        ocf_sleep_ms(POLL_MS);
        status = query_program(dom, pid, &failure);
        if (status == NULL) {
            return failure;
        }
        if (json_object_object_get_ex(status, "exitcode", &code) || has_exited(status)) {
            write_note(uuid, "program", "");
            return code == NULL ? make_result(FAILED, "the program was terminated by a signal")
                                : make_result(json_object_get_int(code) == 0 ? PASSED : FAILED,
                                              "the program exited with status %d", json_object_get_int(code));
        }
    }
    return make_result(FAILED, "the program did not exit within %d s", APP_CHECK_MS / 1000);
}

/* ---- evidence from outside the application (G3) ---- */

/* Silence behind a router counts only if the guest agent, which needs no network, hangs too. */
static struct result judge_silence(virDomainPtr dom, struct result silence)
{
    struct result ping = {.verdict = UNKNOWN};
    AUTO_JSON json_object *pong = run_guest_agent_command(dom, "guest-ping", json_object_new_object(), &ping);

    silence.verdict = pong == NULL && ping.verdict == FAILED ? FAILED : UNKNOWN;
    return silence;
}

/* Returns when the guest agent was first seen to have disconnected, in monotonic seconds, or 0 if it is
 * connected or never was. */
static long long track_guest_agent(virDomainPtr dom, const char *uuid)
{
    char note[32];

    if (guest_agent_is_connected(dom)) {
        write_note(uuid, "agent", "connected");
        return 0;
    }
    if (!read_note(uuid, "agent", note, sizeof note)) {
        return 0;
    }
    if (strcmp(note, "connected") == 0) {
        (void)snprintf(note, sizeof note, "%lld", (long long)monotonic_ms() / 1000);
        write_note(uuid, "agent", note);
    }
    return strtoll(note, NULL, 10);
}

/*
 * Prepares to notice a shutdown, while the check passes. libvirt keeps no record of a press of the power
 * button, so QEMU is told once to log it. Any other shutdown shows when the guest agent disconnects.
 */
static void watch_for_shutdown(virDomainPtr dom, const char *uuid)
{
    CLEANUP(buf_fini) struct buf pid = BUF_INIT;
    char path[PATH_MAX], traced[32];
    struct qmp qmp;

    (void)track_guest_agent(dom, uuid);
    (void)snprintf(path, sizeof path, "%s/%s.pid", ocf_get("libvirt_run_dir"), virDomainGetName(dom));
    if (files_read(path, sizeof traced - 1, &pid, NULL) != RC_OK ||
        (read_note(uuid, "traced", traced, sizeof traced) && strcmp(traced, (const char *)pid.data) == 0)) {
        return;
    }
    qmp_init_for_domain(&qmp, dom);
    if (qmp_call(&qmp, "trace-event-set-state", qmp_build_object("name:s enable:b", POWER_BUTTON_TRACE, true),
                 NULL, NULL) == RC_OK) {
        write_note(uuid, "traced", (const char *)pid.data);
    }
}

/* Converts the log's time to monotonic seconds. That is done only once, because the wall clock may jump. */
static long long track_power_button(const char *uuid, time_t logged)
{
    long long pressed = MAX(monotonic_ms() / 1000 - MAX(time(NULL) - logged, 0), 0);
    char note[48], *rest = note;

    if (read_note(uuid, "button", note, sizeof note) && strtoll(note, &rest, 10) == logged) {
        return strtoll(rest, NULL, 10);
    }
    (void)snprintf(note, sizeof note, "%lld %lld", (long long)logged, pressed);
    write_note(uuid, "button", note);
    return pressed;
}

/* Returns for how many seconds the guest seems to have been shutting down, or -1. */
static long long seconds_in_shutdown(virDomainPtr dom, const char *uuid)
{
    long long since = track_guest_agent(dom, uuid), now = monotonic_ms() / 1000;
    char log[128];
    time_t written;

    if (ending_tail(virDomainGetName(dom), log, sizeof log, &written) &&
        strstr(log, POWER_BUTTON_TRACE) != NULL) {
        long long pressed = track_power_button(uuid, written);

        since = MAX(since, pressed);
    }
    return since == 0 || since > now ? -1 : now - since;
}

/* ---- the action ---- */

struct work {
    const char *at; /* the unprocessed part of the parameter `checks` */
    pthread_mutex_t mutex;
};

static struct result probe_vm_application(virConnectPtr *conn, const char *uuid,
                                          const struct app_check *check)
{
    AUTO_DOMAIN virDomainPtr dom = NULL;
    struct result r;

    if (*conn == NULL && virt_open(ocf_get("hypervisor"), false, conn, NULL) != RC_OK) {
        return make_result(UNKNOWN, "libvirtd is not responding");
    }
    dom = virDomainLookupByUUIDString(*conn, uuid);
    if (dom == NULL) {
        return make_result(UNKNOWN, "the VM is not running");
    }
    r = check->kind == APP_CHECK_AGENT ? run_check_program_in_guest(dom, uuid, check)
        : check->address[0] != '\0'    ? probe_address(check, check->address)
                                       : probe_guest_addresses(dom, uuid, check);
    r = r.verdict == SILENT ? judge_silence(dom, r) : r;
    if (r.verdict == PASSED) {
        watch_for_shutdown(dom, uuid);
    } else if (r.verdict == FAILED && virt_state(dom) != VIRT_RUNNING) {
        r = make_result(UNKNOWN, "the VM is not running");
    } else if (r.verdict == FAILED && (r.shutdown_s = seconds_in_shutdown(dom, uuid)) >= 0) {
        r.verdict = STOPPING;
    }
    return r;
}

/* A worker thread that runs checks until none are left. Each thread has its own libvirt connection,
 * because calls on a shared one can hang (see virt_beside()). */
static void *run_app_check_worker(void *arg)
{
    static const char *const words[] = {[PASSED] = "passed",
                                        [FAILED] = "failed",
                                        [SILENT] = "unknown",
                                        [UNKNOWN] = "unknown",
                                        [STOPPING] = "failed"};
    struct work *w = arg;
    AUTO_CONNECTION virConnectPtr conn = NULL;

    for (;;) {
        char word[QEMU_UUID_SIZE], uuid[QEMU_UUID_SIZE], text[APP_CHECK_SIZE];
        struct app_check check;
        struct result r;
        int n = 0;

        (void)pthread_mutex_lock(&w->mutex);
        (void)sscanf(w->at, " %36s %255[^\n]%n", word, text, &n);
        w->at += n;
        (void)pthread_mutex_unlock(&w->mutex);
        if (n == 0 || !qemu_uuid(word, uuid)) {
            return NULL;
        }
        r = app_check_parse_setting(text, &check) ? probe_vm_application(&conn, uuid, &check)
                                                  : make_result(UNKNOWN, "expected " APP_CHECK_FORMS);
        (void)pthread_mutex_lock(&w->mutex);
        if (r.verdict == STOPPING) {
            printf("shutdown %s %lld\n", uuid, r.shutdown_s);
        }
        printf("check %s %s %s\n", uuid, words[r.verdict], r.text);
        (void)fflush(stdout); /* so that finished results survive a timeout of the action */
        (void)pthread_mutex_unlock(&w->mutex);
    }
}

static int probe_all_applications(void)
{
    struct work w = {.at = ocf_get("checks"), .mutex = PTHREAD_MUTEX_INITIALIZER};
    pthread_t thread[THREADS];
    unsigned n = 0;

    for (const char *at = strchr(ocf_get("checks"), '\n'); at != NULL && at[1] != '\0' && n < THREADS - 1;
         at = strchr(at + 1, '\n')) {
        n += pthread_create(&thread[n], NULL, run_app_check_worker, &w) == 0;
    }
    (void)run_app_check_worker(&w);
    while (n > 0) {
        (void)pthread_join(thread[--n], NULL);
    }
    return OCF_SUCCESS;
}

static int run_application_checks(struct action *a)
{
    (void)a;
    (void)bounded_print(probe_all_applications);
    return OCF_SUCCESS;
}

const struct action_row action_checks = {
    .name = "checks",
    .timeout_s = 90,
    .description =
        "probes the applications of the VMs in `checks`, and prints for each whether it has passed.",
    .run = run_application_checks,
};
