/* app_checks.c - probes the applications in guests, several guests in parallel (common/app_check.h). */
#include <errno.h>
#include <libvirt/libvirt-qemu.h>
#include <limits.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/files.h"
#include "common/app_check.h"
#include "common/json_access.h"
#include "vm/action.h"
#include "vm/app_answer.h"

#define THREADS  16
#define SPARE_MS 300
#define POLL_MS  100

enum verdict { PASSED, FAILED, UNKNOWN };

struct result {
    enum verdict verdict;
    char text[160];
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
    for (char *c = r.text; *c != '\0'; c++) { /* guest data could be unprintable */
        *c = (char)(*c >= ' ' && *c <= '~' ? *c : '?');
    }
    return r;
}

/* ---- over the network ---- */

/* Waits for the events on the socket, up to the deadline `deadline_ms`. Returns 0 or an errno value. */
static int await_socket(int fd, short events, long deadline_ms)
{
    struct pollfd p = {.fd = fd, .events = events};
    long ms = deadline_ms - ocf_now_ms();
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
    long until = ocf_now_ms() + APP_CHECK_MS;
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
    error = error == EINPROGRESS ? await_socket(fd, POLLOUT, until) : error;
    if (error != 0) {
        return make_result(FAILED, "cannot connect to %s: %s", where, strerror(error));
    }
    return check->kind == APP_CHECK_HTTP ? probe_http(fd, check, where, until)
                                         : make_result(PASSED, "%s accepted a connection", where);
}

/* Gets the path of the file with the address at which the check last passed. That address is used if the
 * guest agent hangs along with the application. */
static void last_address_file_path(const char *uuid, char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%s/%s.address", ocf_get("lock_dir"), uuid);
}

static void save_last_working_address(const char *uuid, const char *address)
{
    char path[PATH_MAX];
    AUTO_FCLOSE FILE *f = NULL;

    last_address_file_path(uuid, path);
    f = fopen(path, "we");
    if (f != NULL) {
        (void)fputs(address, f);
    }
}

static unsigned load_last_working_address(const char *uuid, char address[SUBNET_ADDRESS])
{
    char path[PATH_MAX];
    AUTO_FCLOSE FILE *f = NULL;

    last_address_file_path(uuid, path);
    f = fopen(path, "re");
    return f != NULL && fgets(address, SUBNET_ADDRESS, f) != NULL;
}

static struct result probe_guest_addresses(virDomainPtr dom, const char *uuid, const struct app_check *check)
{
    AUTO_FREE char *reply = virDomainQemuAgentCommand(dom, "{\"execute\":\"guest-network-get-interfaces\"}",
                                                      APP_CHECK_MS / 1000, 0);
    AUTO_FREE char *xml = reply != NULL ? virDomainGetXMLDesc(dom, 0) : NULL;
    char address[APP_ADDRESSES_MAX][SUBNET_ADDRESS];
    unsigned n = xml != NULL ? app_parse_guest_addresses(reply, xml, address) : 0;
    struct result best =
        make_result(UNKNOWN, "the guest agent reports no address; start it, or add one to the check");

    n = n > 0 ? n : load_last_working_address(uuid, address[0]);
    for (unsigned i = 0; i < n && best.verdict != PASSED; i++) {
        struct result r = probe_address(check, address[i]);

        best = i == 0 || r.verdict < best.verdict ? r : best;
        if (r.verdict == PASSED) {
            save_last_working_address(uuid, address[i]);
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
    AUTO_JSON json_object *request = json_object_new_object();
    AUTO_JSON json_object *answer = NULL;
    AUTO_FREE char *reply = NULL;

    put_text(request, "execute", command);
    put_json(request, "arguments", arguments);
    reply = virDomainQemuAgentCommand(dom, json_object_to_json_string(request), APP_CHECK_MS / 1000, 0);
    if (reply == NULL) {
        enum guest_agent_failure why = guest_agent_failure(virGetLastError());
        AUTO_FREE char *xml = NULL;

        *failure = make_result(UNKNOWN, "the guest agent did not run the program: %s", virt_why());
        xml = why == GUEST_AGENT_NO_REPLY ? virDomainGetXMLDesc(dom, 0) : NULL;
        /* Count this as a failure only if the guest agent is still connected. A disconnected one was
         * stopped cleanly. */
        if (xml != NULL && strstr(xml, GUEST_AGENT_CONNECTED) != NULL) {
            *failure = make_result(FAILED, "the guest agent does not respond");
        }
        return NULL;
    }
    answer = json_tokener_parse(reply);
    *failure = make_result(UNKNOWN, "the guest agent sent an invalid reply");
    return json_object_get(json_object_object_get(answer, "return"));
}

static json_object *build_guest_exec_arguments(const char *command)
{
    json_object *arguments = json_object_new_object(), *words = json_object_new_array();
    char copy[APP_CHECK_SIZE], *rest = NULL;

    (void)snprintf(copy, sizeof copy, "%s", command);
    put_text(arguments, "path", strtok_r(copy, " ", &rest));
    for (const char *word; (word = strtok_r(NULL, " ", &rest)) != NULL;) {
        append_text(words, word);
    }
    put_json(arguments, "arg", words);
    return arguments;
}

static struct result run_check_program_in_guest(virDomainPtr dom, const struct app_check *check)
{
    long until = ocf_now_ms() + APP_CHECK_MS;
    struct result failure;
    AUTO_JSON json_object *started =
        run_guest_agent_command(dom, "guest-exec", build_guest_exec_arguments(check->target), &failure);

    while (started != NULL && ocf_now_ms() < until) {
        json_object *pid = json_object_new_object(), *code = NULL;
        AUTO_JSON json_object *status = NULL;

        ocf_sleep_ms(POLL_MS);
        put_json(pid, "pid", json_object_get(json_object_object_get(started, "pid")));
        status = run_guest_agent_command(dom, "guest-exec-status", pid, &failure);
        if (status == NULL) {
            return failure;
        }
        if (json_object_object_get_ex(status, "exitcode", &code)) {
            return make_result(json_object_get_int(code) == 0 ? PASSED : FAILED,
                               "the program exited with status %d", json_object_get_int(code));
        }
        if (json_object_get_boolean(json_object_object_get(status, "exited"))) {
            return make_result(FAILED, "the program was terminated by a signal");
        }
    }
    return started != NULL ? make_result(FAILED, "the program did not exit within %d s", APP_CHECK_MS / 1000)
                           : failure;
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
    r = check->kind == APP_CHECK_AGENT ? run_check_program_in_guest(dom, check)
        : check->address[0] != '\0'    ? probe_address(check, check->address)
                                       : probe_guest_addresses(dom, uuid, check);
    return r.verdict == FAILED && virt_state(dom) != VIRT_RUNNING
               ? make_result(UNKNOWN, "the VM is not running")
               : r;
}

/* A worker thread that runs checks until none are left. Each thread has its own libvirt connection,
 * because calls on a shared one can hang (see virt_beside()). */
static void *run_app_check_worker(void *arg)
{
    static const char *const words[] = {"passed", "failed", "unknown"};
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
    CLEANUP(buf_fini) struct buf b = BUF_INIT;

    (void)a;
    (void)bounded_ask(probe_all_applications, ocf_left_ms() - SPARE_MS, &b);
    if (b.len > 0) {
        (void)fwrite(b.data, 1, b.len, stdout);
    }
    return OCF_SUCCESS;
}

const struct action_row action_checks = {
    .name = "checks",
    .timeout_s = 90,
    .description =
        "probes the applications of the VMs in `checks`, and prints for each whether it has passed.",
    .run = run_application_checks,
};
