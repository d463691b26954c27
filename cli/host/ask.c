#include "ask.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/helper_reply.h"
#include "common/process.h"
#include "request/client.h"
#include "common/buf.h"
#include "output/output.h"
#include "read_file.h"
#include "ssh.h"

#define ANSWER_MAX    (4 * 1024 * 1024)
#define SSH_FAILED    255 /* exit status when ssh itself fails */
#define NO_COMMAND    127
#define MEMBERSHIP_MS 20000

/* The process that queries one host. */
struct run {
    struct asked *asked;
    pid_t pid;
    int out, err; /* standard output (a pipe) and standard error (a memfd) */
    struct buf got;
};

static void start_host_query(struct run *r, const char *action)
{
    const char *const here[] = {r->asked->program ? r->asked->program : CLUSTERD_HOST_PROGRAM, action, NULL};
    const char *const node[] = {"/proc/self/exe", "_host", action, r->asked->host, NULL};
    const char *ssh[SSH_ARGS + 6];
    const char *const *const argv[] = {[ASK_HERE] = here, [ASK_SSH] = ssh, [ASK_CLUSTER] = node};
    unsigned words = ssh_build_base_argv(r->asked->host, ssh);
    const char *request = json_object_to_json_string_ext(r->asked->request, JSON_C_TO_STRING_PLAIN);
    int in = process_input_file(request, strlen(request)), ends[2], rc;

    ssh[words++] = "--";
    ssh[words++] = r->asked->host;
    ssh[words++] = "clusterctl";
    ssh[words++] = "_host";
    ssh[words++] = action;
    ssh[words] = NULL;
    r->err = memfd_create("reason", MFD_CLOEXEC);
    if (in < 0 || r->err < 0 || pipe2(ends, O_CLOEXEC) != 0) {
        rc = errno;
    } else {
        rc = process_start(&(struct process){.argv = argv[r->asked->way], .stdio = {in, ends[1], r->err}},
                           &r->pid);
        (void)close(ends[1]);
        r->out = ends[0];
    }
    if (in >= 0) {
        (void)close(in);
    }
    if (rc != 0) {
        (void)err_set(&r->asked->err, RC_FAILED, "cannot run '%s': %s", argv[r->asked->way][0], strerror(rc));
    }
}

static void set_error_from_exit_status(struct run *r, int status)
{
    struct err *e = &r->asked->err;
    char why[400];

    read_last_line(r->err, why, sizeof why);
    if (r->asked->way == ASK_SSH && WIFEXITED(status) && WEXITSTATUS(status) == SSH_FAILED) {
        (void)err_set(e, RC_UNREACHABLE, "cannot connect to %s over SSH: %s", r->asked->host, why);
    } else if (WIFEXITED(status) && WEXITSTATUS(status) == NO_COMMAND) {
        (void)err_set(e, RC_NOT_FOUND,
                      "clusterd is not installed on %s: install the clusterd package on that host",
                      r->asked->host);
    } else {
        (void)err_set(e, RC_FAILED, "no response from %s: %s", r->asked->host, why);
    }
}

/* Waits for the process to exit, and parses its reply. */
static void reap_query_and_parse_reply(struct run *r)
{
    int status = process_wait(r->pid);

    buf_u8(&r->got, '\0');
    if (r->got.failed || !helper_reply_parse((const char *)r->got.data, &r->asked->result, &r->asked->err)) {
        set_error_from_exit_status(r, status);
    }
}

/* Reads the available output. Returns true once the process has finished. */
static bool read_query_output(struct run *r)
{
    char text[65536];
    ssize_t n = read(r->out, text, sizeof text);

    if (n > 0 && r->got.len < ANSWER_MAX) {
        buf_raw(&r->got, text, (size_t)n);
        return false;
    }
    reap_query_and_parse_reply(r);
    return true;
}

static void clean_up_query(struct run *r)
{
    if (r->pid > 0 && r->asked->result == NULL && r->asked->err.rc == 0) {
        (void)kill(r->pid, SIGKILL);
        (void)waitpid(r->pid, NULL, WNOHANG); /* do not wait for a process that hangs on disk I/O */
        (void)err_set(&r->asked->err, RC_TIMED_OUT, "timed out waiting for a response from %s",
                      r->asked->host);
    }
    if (r->out >= 0) {
        (void)close(r->out);
    }
    if (r->err >= 0) {
        (void)close(r->err);
    }
    buf_fini(&r->got);
}

/* Opens SSH connections to those hosts that are queried over SSH (ASK_SSH). Sets `err` of each host whose
 * login fails. */
static void login_ssh_hosts(struct asked *asked, unsigned n)
{
    const char **host = calloc(n, sizeof *host);
    struct err *err = calloc(n, sizeof *err);
    unsigned hosts = 0;

    for (unsigned i = 0; host != NULL && err != NULL && i < n; i++) {
        if (asked[i].way == ASK_SSH) {
            host[hosts++] = asked[i].host;
        }
    }
    if (hosts > 0) {
        ssh_login(host, hosts, err);
    }
    for (unsigned i = n; hosts > 0 && i-- > 0;) {
        if (asked[i].way == ASK_SSH) {
            asked[i].err = err[--hosts];
        }
    }
    free(host);
    free(err);
}

void ask_hosts_in_parallel(const char *action, struct asked *asked, unsigned n, long timeout_ms)
{
    struct run *run = calloc(n, sizeof *run);
    struct pollfd *p = calloc(n, sizeof *p);
    int64_t until, left;
    unsigned open = 0;

    login_ssh_hosts(asked, n); /* first, so that typing a password does not count against the timeout */
    until = monotonic_ms() + timeout_ms;
    for (unsigned i = 0; i < n; i++) {
        if (run == NULL || p == NULL) {
            (void)err_set(&asked[i].err, RC_NO_MEMORY, "out of memory");
            continue;
        }
        run[i] = (struct run){.asked = &asked[i], .out = -1, .err = -1, .got = BUF_INIT};
        if (asked[i].err.rc == 0) {
            start_host_query(&run[i], action);
        }
        p[i] = (struct pollfd){.fd = run[i].pid > 0 ? run[i].out : -1, .events = POLLIN};
        open += run[i].pid > 0;
    }
    while (open > 0 && (left = until - monotonic_ms()) > 0) {
        if (poll(p, n, (int)left) < 0 && errno != EINTR) {
            break;
        }
        for (unsigned i = 0; i < n; i++) {
            if (p[i].fd >= 0 && p[i].revents != 0 && read_query_output(&run[i])) {
                p[i].fd = -1;
                open--;
            }
        }
    }
    for (unsigned i = 0; run != NULL && p != NULL && i < n; i++) {
        clean_up_query(&run[i]);
    }
    free(run);
    free(p);
}

struct json_object *ask_own_membership(void)
{
    AUTO_JSON struct json_object *request = json_tokener_parse("{\"topics\": [\"membership\"]}");
    struct asked own = {.host = "this host", .way = ASK_HERE, .request = request};
    struct json_object *conf;

    ask_hosts_in_parallel("inspect", &own, 1, MEMBERSHIP_MS);
    conf = out_get(out_get(own.result, "membership"), "corosync");
    conf = out_bool(conf, "free") ? NULL : json_object_get(conf);
    json_object_put(own.result);
    return conf;
}

static bool is_own_address(const char *text)
{
    struct in6_addr wanted;
    int family = strchr(text, ':') != NULL ? AF_INET6 : AF_INET;
    struct ifaddrs *all = NULL;
    bool found = false;

    if (inet_pton(family, text, &wanted) != 1) {
        return false;
    }
    (void)getifaddrs(&all);
    for (const struct ifaddrs *a = all; a != NULL && !found; a = a->ifa_next) {
        const void *own =
            a->ifa_addr == NULL || a->ifa_addr->sa_family != family ? NULL
            : family == AF_INET
                ? (const void *)&((const struct sockaddr_in *)(const void *)a->ifa_addr)->sin_addr
                : &((const struct sockaddr_in6 *)(const void *)a->ifa_addr)->sin6_addr;

        found = own != NULL && memcmp(own, &wanted, family == AF_INET ? 4 : 16) == 0;
    }
    freeifaddrs(all);
    return found;
}

bool ask_is_local_host(const char *host)
{
    char name[256] = "";
    size_t len;

    (void)gethostname(name, sizeof name - 1);
    len = strcspn(name, ".");
    return strcmp(host, name) == 0 || strcmp(host, "localhost") == 0 ||
           (strlen(host) == len && strncmp(host, name, len) == 0) || is_own_address(host);
}

enum ask_way ask_way_to_node(const char *node)
{
    return geteuid() == 0 && ask_is_local_host(node) ? ASK_HERE : ASK_CLUSTER;
}

int ask_exec_host_program(struct cli *c, const char *action)
{
    (void)execl(CLUSTERD_HOST_PROGRAM, CLUSTERD_HOST_PROGRAM, action, (char *)NULL);
    return cli_refuse(c, RC_FAILED, NULL, "cannot run '%s': %s", CLUSTERD_HOST_PROGRAM, strerror(errno));
}

int ask_relay_host_action_to_node(struct cli *c, const char *action, const char *node)
{
    struct json_object *request = json_object_from_fd(STDIN_FILENO), *result = NULL;
    struct err err = ERR_INIT;
    int rc = client_call(c, "node host",
                         client_args("node", node, "action", action, "request",
                                     json_object_to_json_string_ext(request, JSON_C_TO_STRING_PLAIN), NULL),
                         &result, &err);

    json_object_put(request);
    if (rc != 0) {
        err_wrap(&err, "no response from %s", node);
    }
    if (!helper_reply_print(rc, result, &err)) {
        rc = RC_FAILED;
    }
    json_object_put(result);
    return rc;
}
