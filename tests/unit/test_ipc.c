/*
 * test_ipc.c - the clients' door with real libqb clients, each a process of its own.
 */
#include "service/ipc.h"
#include "common/call.h"
#include "common/ipc.h"
#include "common/rc.h"

#include <errno.h>
#include <glib.h>
#include <grp.h>
#include <malloc.h>
#include <poll.h>
#include <qb/qbipcc.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#define LOOKERS 54321 /* a group of which this machine need not know */

static char name[64];
static struct ipc *ipc;
static unsigned handled;

/* Echoes; "who" is answered with what the client may do; "later" is answered after 50 ms, "long N" with N
 * bytes, "never" not at all. */
static gboolean answer_later(gpointer data)
{
    uint64_t request = GPOINTER_TO_SIZE(data);

    ipc_answer(ipc, request, "came later");
    ipc_answer(ipc, request, "nobody waits for this");
    ipc_answer(ipc, 123456, "nor for this");
    return G_SOURCE_REMOVE;
}

static void on_request(void *ctx, const char *data, size_t len, uint64_t request, const struct ipc_peer *peer)
{
    bool longer = len > 5 && memcmp(data, "long ", 5) == 0;
    size_t n = longer ? (size_t)strtoul(data + 5, NULL, 10) : len;
    char *answer;

    (void)ctx;
    handled++;
    if (len == 3 && memcmp(data, "who", 3) == 0) {
        ipc_answer(ipc, request, peer->uid != 0 ? "looks" : "root");
        return;
    }
    if (len == 4 && memcmp(data, "user", 4) == 0) {
        ipc_answer(ipc, request, peer->login);
        return;
    }
    if (len == 5 && memcmp(data, "later", 5) == 0) {
        (void)g_timeout_add(50, answer_later, GSIZE_TO_POINTER(request));
        return;
    }
    if (len == 5 && memcmp(data, "never", 5) == 0) {
        return;
    }
    answer = malloc(n + 1);
    memset(answer, 'x', n);
    if (!longer) {
        memcpy(answer, data, n);
    }
    answer[n] = '\0';
    ipc_answer(ipc, request, answer);
    free(answer);
}

static int admit(void *ctx, const struct ipc_peer *peer)
{
    (void)ctx;
    for (size_t i = 0; i < peer->groups; i++) {
        if (peer->group[i] == LOOKERS) {
            return 0;
        }
    }
    return -EACCES;
}

static int setup(void **state)
{
    struct ipc_config c = {.name = name, .admit = admit, .handle = on_request};
    struct err err = ERR_INIT;

    (void)state;
    (void)snprintf(name, sizeof name, "clusterd-test-%d", (int)getpid());
    ipc = ipc_new(&c, &err);
    return ipc ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    ipc_free(ipc);
    ipc = NULL;
    return 0;
}

/* ---- in the client's process ---- */

static char answer_buf[4000000];

static qb_ipcc_connection_t *connect_here(void)
{
    return qb_ipcc_connect(name, IPC_MESSAGE_MAX);
}

static ssize_t send_request(qb_ipcc_connection_t *c, const char *data, size_t len)
{
    struct qb_ipc_request_header head = {.id = IPC_REQUEST_ID, .size = (int32_t)(sizeof head + len)};
    struct iovec iov[2] = {{&head, sizeof head}, {(void *)(uintptr_t)data, len}};

    return qb_ipcc_sendv(c, iov, 2);
}

/* Puts the pieces together. None is larger than a kernel takes at once, whatever net.core.wmem_max is. */
static const char *ask(qb_ipcc_connection_t *c, const char *data, size_t len, size_t *got)
{
    static union {
        struct qb_ipc_response_header head;
        char bytes[IPC_PIECE_MAX];
    } piece;
    ssize_t n = send_request(c, data, len);

    *got = 0;
    do {
        n = n >= 0 ? qb_ipcc_recv(c, &piece, sizeof piece, 5000) : n;
        if (n < (ssize_t)sizeof piece.head || piece.head.size != n || *got + (size_t)n > sizeof answer_buf) {
            (void)fprintf(stderr, "client: %zd (%s)\n", n, n < 0 ? strerror((int)-n) : "");
            return NULL;
        }
        memcpy(answer_buf + *got, piece.bytes + sizeof piece.head, (size_t)n - sizeof piece.head);
        *got += (size_t)n - sizeof piece.head;
    } while (piece.head.id == IPC_MORE_ID);
    return piece.head.id == IPC_ANSWER_ID ? answer_buf : NULL;
}

static int talk(void)
{
    qb_ipcc_connection_t *c = connect_here();
    const char *a;
    size_t n = 0, big = IPC_MESSAGE_MAX - 64;
    char *data = malloc(big);

    if (!c || !(a = ask(c, "{\"v\": 1}", 8, &n)) || n != 8 || memcmp(a, "{\"v\": 1}", 8) != 0) {
        return 1;
    }
    if (!(a = ask(c, "later", 5, &n)) || n != 10 || memcmp(a, "came later", 10) != 0) {
        return 2;
    }
    memset(data, 'y', big);
    if (!(a = ask(c, data, big, &n)) || n != big || memcmp(a, data, big) != 0) {
        return 3;
    }
    if (!(a = ask(c, "long 65520", 10, &n)) || n != 65520 || !(a = ask(c, "long 65521", 10, &n)) ||
        n != 65521 || !(a = ask(c, "long 3000000", 12, &n)) || n != 3000000 || a[n - 1] != 'x') {
        return 4;
    }
    free(data);
    data = calloc(1, IPC_MESSAGE_MAX + 1);
    if (send_request(c, data, IPC_MESSAGE_MAX) != -EMSGSIZE) {
        return 6;
    }
    free(data);
    qb_ipcc_disconnect(c);
    return 0;
}

static int not_root(void)
{
    if (setgroups(0, NULL) < 0 || setgid(65534) < 0 || setuid(65534) < 0) {
        return 1;
    }
    errno = 0;
    return connect_here() == NULL && errno == EACCES ? 0 : 2;
}

static bool answers(const char *question, const char *expected)
{
    qb_ipcc_connection_t *c = connect_here();
    size_t n = 0;
    const char *a = c ? ask(c, question, strlen(question), &n) : NULL;

    return a != NULL && n == strlen(expected) && memcmp(a, expected, n) == 0;
}

static bool is(const char *who)
{
    return answers("who", who);
}

static const char *login_uid, *login_name;

/* Does what pam_loginuid does at a login, and stays root, as after sudo. */
static int logs_in(void)
{
    FILE *f = fopen("/proc/self/loginuid", "w");

    if (f == NULL || fputs(login_uid, f) < 0 || fclose(f) != 0) {
        return 1;
    }
    return answers("user", login_name) ? 0 : 2;
}

/* Not his first group, as it is for a user of a system's group. */
static int member(void)
{
    const gid_t groups[] = {65533, LOOKERS};

    if (!is("root") || setgroups(2, groups) < 0 || setgid(65534) < 0 || setuid(65534) < 0) {
        return 1;
    }
    return is("looks") ? 0 : 2;
}

static int leaves_early(void)
{
    qb_ipcc_connection_t *c = connect_here();

    if (!c || send_request(c, "later", 5) < 0) {
        return 1;
    }
    _exit(0); /* without a goodbye */
}

static int there[2]; /* a pipe: the client says that it is connected */

/* Ctrl-C: nobody is there when the first request is read. */
static int is_gone_at_once(void)
{
    qb_ipcc_connection_t *c = connect_here();

    if (!c || write(there[1], "c", 1) != 1) {
        return 1;
    }
    for (int i = 0; i < 3; i++) {
        if (send_request(c, "answer", 6) < 0) {
            return 2;
        }
    }
    _exit(0);
}

static int asks_for_too_much(void)
{
    qb_ipcc_connection_t *c = connect_here();
    size_t n = 0;
    const char *a = c ? ask(c, "long 68000000", 13, &n) : NULL;

    return a && n < 300 && memcmp(a, "{\"rc\": -1,", 10) == 0 ? 0 : 1;
}

static int asks_too_much(void)
{
    qb_ipcc_connection_t *c = connect_here();

    for (int i = 0; c && i < 30; i++) {
        if (send_request(c, "never", 5) < 0) {
            return 0; /* dropped */
        }
        (void)usleep(20000);
    }
    return 1;
}

static int never_fetches(void)
{
    qb_ipcc_connection_t *c = connect_here();

    for (int i = 0; c && i < 12; i++) {
        if (send_request(c, "long 900000", 11) < 0) {
            return 0;
        }
        (void)usleep(5000);
    }
    (void)sleep(1);
    return 0;
}

static int sends_garbage_frames(void)
{
    qb_ipcc_connection_t *c = connect_here();
    struct qb_ipc_request_header head = {.id = 77, .size = sizeof head};

    if (!c || qb_ipcc_send(c, &head, sizeof head) < 0) {
        return 1;
    }
    return qb_ipcc_recv(c, answer_buf, sizeof answer_buf, 2000) < 0 ? 0 : 2;
}

/* Bytes on the abstract socket that are no libqb at all. */
static int sends_noise(void)
{
    struct sockaddr_un sa = {.sun_family = AF_UNIX};
    char noise[5000];

    (void)snprintf(sa.sun_path + 1, sizeof sa.sun_path - 1, "%s", name);
    memset(noise, 0xa5, sizeof noise);
    for (size_t len = 1; len < sizeof noise; len = len * 3 + 1) {
        int fd = socket(AF_UNIX, SOCK_STREAM, 0);

        if (connect(fd, (struct sockaddr *)&sa, sizeof sa) < 0) {
            return 1;
        }
        (void)send(fd, noise, len, MSG_NOSIGNAL);
        (void)usleep(10000);
        (void)close(fd);
    }
    return 0;
}

/* Any local user may connect; whoever says nothing holds a descriptor here for as long as he likes. */
static int strangers_keep_silent(void)
{
    struct sockaddr_un sa = {.sun_family = AF_UNIX};
    struct pollfd p[40];
    int refused = 0;

    if (setgid(65534) < 0 || setuid(65534) < 0) {
        return 1;
    }
    (void)snprintf(sa.sun_path + 1, sizeof sa.sun_path - 1, "%s", name);
    for (int i = 0; i < 40; i++) {
        p[i] = (struct pollfd){.fd = socket(AF_UNIX, SOCK_STREAM, 0), .events = POLLIN};
        if (connect(p[i].fd, (struct sockaddr *)&sa, sizeof sa) < 0) {
            return 2;
        }
    }
    (void)poll(&p[39], 1, -1); /* the server closes the last one last */
    (void)poll(p, 40, 0);
    for (int i = 0; i < 40; i++) {
        refused += p[i].revents != 0;
    }
    return refused >= 20 && refused < 40 ? 0 : 3;
}

static bool become(uid_t uid, gid_t gid)
{
    return seteuid(0) == 0 && setgroups(0, NULL) == 0 && setgid(gid) == 0 && setresuid(uid, uid, 0) == 0;
}

/* Opens sockets without a handshake, and leaves them open. Returns the last one, or -1. */
static int hold_sockets(uid_t uid, gid_t gid, int n)
{
    struct sockaddr_un sa = {.sun_family = AF_UNIX};
    int fd = -1;

    if (!become(uid, gid)) {
        return -1;
    }
    (void)snprintf(sa.sun_path + 1, sizeof sa.sun_path - 1, "%s", name);
    for (int i = 0; i < n; i++) {
        fd = socket(AF_UNIX, SOCK_STREAM, 0);
        if (connect(fd, (struct sockaddr *)&sa, sizeof sa) < 0) {
            return -1;
        }
    }
    return fd;
}

/* The server accepts sockets in order, so its listen queue is empty once it has closed the last one. A
 * full queue would refuse the next client, whatever the limits are. */
static bool server_closes(int fd)
{
    struct pollfd p = {.fd = fd, .events = POLLRDHUP};

    return fd >= 0 && poll(&p, 1, -1) == 1;
}

/* Strangers and one member use up their sockets, and then many members use up those of all users. */
static int crowds_leave_room(void)
{
    for (uid_t uid = 60000; uid < 60010; uid++) {
        if (!server_closes(hold_sockets(uid, 65534, 20))) {
            return 1;
        }
    }
    if (!server_closes(hold_sockets(61000, LOOKERS, 20)) || is("looks")) {
        return 2;
    }
    if (!become(61001, LOOKERS) || !is("looks")) {
        return 3;
    }
    for (uid_t uid = 62000; uid < 62010; uid++) {
        if (!server_closes(hold_sockets(uid, LOOKERS, 17))) {
            return 4;
        }
    }
    if (!become(61002, LOOKERS) || is("looks")) {
        return 5;
    }
    return become(0, 0) && is("root") ? 0 : 6;
}

/* In a network namespace of its own, because call_send_request() uses the daemon's socket name. */
static int times_out_while_connecting(void)
{
    struct sockaddr_un sa = {.sun_family = AF_UNIX, .sun_path = "\0" IPC_NAME};
    struct pollfd peer = {.events = POLLRDHUP};
    struct client *client = NULL;
    struct err err = ERR_INIT;
    int fd = unshare(CLONE_NEWNET) == 0 ? socket(AF_UNIX, SOCK_STREAM, 0) : -1;

    if (fd < 0 || bind(fd, (struct sockaddr *)&sa, sizeof sa) < 0 || listen(fd, 1) < 0) {
        return 1;
    }
    if (call_send_request(&client, "status", NULL, &err) != RC_UNREACHABLE ||
        strstr(err.msg, strerror(ETIMEDOUT)) == NULL) {
        return 2;
    }
    call_free_client(client);
    peer.fd = accept(fd, NULL, NULL);
    return poll(&peer, 1, 0) == 1 ? 0 : 3;
}

/* Retries as clusterctl does. */
static bool is_soon(const char *who)
{
    for (int ms = 0; ms < 3 * IPC_IDLE_MS; ms += 100) {
        if (is(who)) {
            return true;
        }
        (void)usleep(100000);
    }
    return false;
}

static bool is_connected(qb_ipcc_connection_t *c)
{
    size_t n;

    return ask(c, "who", 3, &n) != NULL;
}

/* Takes all of this user's connections. The first waits for the daemon, and the others send `request`, or
 * nothing if it is NULL. */
static int stuck_clients_make_room(const char *who, const char *request)
{
    qb_ipcc_connection_t *waiting = connect_here(), *stuck = NULL, *next;

    if (waiting == NULL || send_request(waiting, "never", 5) < 0) {
        return 1;
    }
    while ((next = connect_here()) != NULL) {
        stuck = next;
        if (request != NULL && send_request(stuck, request, strlen(request)) < 0) {
            return 2;
        }
    }
    if (stuck == NULL || !is_soon(who)) {
        return 3;
    }
    (void)qb_ipcc_recv(waiting, answer_buf, sizeof answer_buf, 100);
    return qb_ipcc_is_connected(waiting) ? 0 : 4;
}

static int idle_roots(void)
{
    return stuck_clients_make_room("root", NULL);
}

static int roots_that_fetch_nothing(void)
{
    return stuck_clients_make_room("root", "long 3000000");
}

static int idle_users(void)
{
    return become(61000, LOOKERS) ? stuck_clients_make_room("looks", NULL) : 9;
}

static int idles_while_there_is_room(void)
{
    qb_ipcc_connection_t *c = connect_here();

    (void)usleep((IPC_IDLE_MS + 200) * 1000);
    return c != NULL && is("root") && is_connected(c) ? 0 : 1;
}

/* ---- here: the server's loop while the client runs ---- */

static pid_t begin(int (*client)(void))
{
    pid_t pid = fork();

    if (pid == 0) {
        (void)alarm(20);
        _exit(client());
    }
    return pid;
}

static gboolean on_exit_of(GPid pid, gint status, gpointer data)
{
    (void)pid;
    *(gint *)data = WIFEXITED(status) ? WEXITSTATUS(status) : 100 + WTERMSIG(status);
    return G_SOURCE_REMOVE;
}

static void finish(pid_t pid)
{
    gint code = -1;

    (void)g_child_watch_add(pid, (GChildWatchFunc)(void (*)(void))on_exit_of, &code);
    while (code < 0) {
        (void)g_main_context_iteration(NULL, TRUE);
    }
    assert_int_equal(code, 0);
}

static void requests_are_answered(void **state)
{
    (void)state;
    finish(begin(talk));
}

static void only_root_and_members_may_connect(void **state)
{
    (void)state;
    finish(begin(not_root));
    finish(begin(member));
}

static void who_left_is_nobodys_concern(void **state)
{
    unsigned before = handled;

    (void)state;
    finish(begin(leaves_early));
    for (int i = 0; i < 12; i++) {
        (void)usleep(10000);
        while (g_main_context_iteration(NULL, FALSE)) {
        }
    }
    assert_int_equal(handled, before + 1);
    finish(begin(talk)); /* the server is as it was */
}

/* libqb would wait a second for each of them, and the daemon with it. */
static void who_is_gone_at_once_holds_up_nobody(void **state)
{
    struct pollfd p = {.events = POLLIN};
    unsigned before = handled;
    gint64 start;
    pid_t pid;
    char c;

    (void)state;
    assert_int_equal(pipe(there), 0);
    p.fd = there[0];
    for (int i = 0; i < 3; i++) {
        pid = begin(is_gone_at_once);
        while (poll(&p, 1, 1) == 0) {
            (void)g_main_context_iteration(NULL, FALSE);
        }
        assert_int_equal(read(there[0], &c, 1), 1);
        assert_int_equal(waitpid(pid, NULL, 0), pid);
    }
    start = g_get_monotonic_time();
    while (g_main_context_iteration(NULL, FALSE)) {
    }
    assert_in_range(g_get_monotonic_time() - start, 0, 900000);
    assert_in_range(handled, before + 1, before + 9);
    finish(begin(talk));
    (void)close(there[0]);
    (void)close(there[1]);
}

static void the_login_user_is_known(void **state)
{
    static const char *const cases[][2] = {
        {"0", "root"}, {"4294967295", "root"}, {"1", "daemon"}, {"1999999", "uid-1999999"}};

    (void)state;
    if (access("/proc/self/loginuid", W_OK) != 0) {
        skip();
    }
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        login_uid = cases[i][0];
        login_name = cases[i][1];
        finish(begin(logs_in));
    }
}

static void bounds_hold(void **state)
{
    (void)state;
    finish(begin(asks_for_too_much));
    finish(begin(asks_too_much));
    finish(begin(never_fetches));
    finish(begin(sends_garbage_frames));
    finish(begin(sends_noise));
    finish(begin(strangers_keep_silent));
    finish(begin(talk));
}

static void users_lock_out_neither_each_other_nor_root(void **state)
{
    (void)state;
    finish(begin(crowds_leave_room));
}

static void stuck_clients_are_evicted_only_to_make_room(void **state)
{
    (void)state;
    finish(begin(idle_roots));
    finish(begin(roots_that_fetch_nothing));
    finish(begin(idle_users));
    finish(begin(idles_while_there_is_room));
}

static void many_at_once(void **state)
{
    pid_t pid[20];

    (void)state;
    for (int i = 0; i < 20; i++) {
        pid[i] = begin(talk);
    }
    for (int i = 0; i < 20; i++) {
        finish(pid[i]);
    }
}

static void a_timed_out_connection_is_closed(void **state)
{
    (void)state;
    finish(begin(times_out_while_connecting));
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(requests_are_answered),
        T(only_root_and_members_may_connect),
        T(who_left_is_nobodys_concern),
        T(who_is_gone_at_once_holds_up_nobody),
        T(the_login_user_is_known),
        T(bounds_hold),
        T(users_lock_out_neither_each_other_nor_root),
        T(stuck_clients_are_evicted_only_to_make_room),
        T(many_at_once),
        T(a_timed_out_connection_is_closed),
    };

    if (geteuid() != 0) {
        puts("skipped: the clients must run as root and as other users");
        return 77;
    }
    (void)signal(SIGPIPE, SIG_IGN);
    (void)mallopt(M_PERTURB, 0xa5); /* what is read after it was freed is nonsense */
    return cmocka_run_group_tests(tests, NULL, NULL);
}
