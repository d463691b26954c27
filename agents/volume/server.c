#include "volume/server.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/ocf.h"
#include "common/cleanup.h"
#include "common/clock.h"

#define ATTEMPTS_MAX 64

static bool poll_until(int fd, short events, long deadline_ms)
{
    struct pollfd p = {fd, events, 0};
    long left = deadline_ms - monotonic_ms();
    int n = left > 0 ? poll(&p, 1, (int)left) : 0;

    if (n == 0) {
        errno = ETIMEDOUT;
    }
    return n > 0;
}

/* Connections that are attempted simultaneously, so that a silent address does not use up the others' time.
 */
struct race {
    struct pollfd attempt[ATTEMPTS_MAX]; /* the descriptor of a finished attempt is -1 */
    nfds_t attempts, pending;
    const char *why; /* of the last failure; static storage */
};

static void race_fini(struct race *r)
{
    for (nfds_t i = 0; i < r->attempts; i++) {
        if (r->attempt[i].fd >= 0) {
            (void)close(r->attempt[i].fd);
        }
    }
}

static void race_add_address(struct race *r, const struct addrinfo *to)
{
    int fd = socket(to->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (fd >= 0 && (connect(fd, to->ai_addr, to->ai_addrlen) == 0 || errno == EINPROGRESS)) {
        r->attempt[r->attempts++] = (struct pollfd){.fd = fd, .events = POLLOUT};
        r->pending++;
        return;
    }
    r->why = strerror(errno);
    if (fd >= 0) {
        (void)close(fd);
    }
}

static void race_add_host(struct race *r, const char *host, const char *port)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_ADDRCONFIG}, *all = NULL;
    int rc = getaddrinfo(host, port, &hints, &all);

    if (rc != 0) {
        r->why = gai_strerror(rc);
        return;
    }
    for (const struct addrinfo *to = all; to != NULL && r->attempts < ATTEMPTS_MAX; to = to->ai_next) {
        race_add_address(r, to);
    }
    freeaddrinfo(all);
}

/* Returns the socket of a finished attempt, or -1 if the attempt has failed. */
static int race_take_attempt(struct race *r, struct pollfd *attempt)
{
    int fd = attempt->fd, error = 0;
    socklen_t size = sizeof error;

    attempt->fd = -1;
    r->pending--;
    if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) == 0 && error == 0) {
        return fd;
    }
    r->why = strerror(error != 0 ? error : errno);
    (void)close(fd);
    return -1;
}

/* Returns the first socket that connects, which the caller closes, or -1 with the reason in r->why. */
static int race_wait_for_winner(struct race *r, long deadline_ms)
{
    int winner = -1;

    while (winner < 0 && r->pending > 0) {
        long left = deadline_ms - monotonic_ms();

        if (poll(r->attempt, r->attempts, left > 0 ? (int)left : 0) <= 0) {
            r->why = strerror(ETIMEDOUT);
            return -1;
        }
        for (nfds_t i = 0; i < r->attempts && winner < 0; i++) {
            winner = r->attempt[i].revents != 0 ? race_take_attempt(r, &r->attempt[i]) : -1;
        }
    }
    return winner;
}

/* Whether the server sends the expected greeting, which may arrive in several parts. */
static bool receive_greeting(int fd, const char *greeting, long deadline_ms, char why[256])
{
    size_t len = strlen(greeting), have = 0;
    char said[64];

    while (have < len) {
        ssize_t n = poll_until(fd, POLLIN, deadline_ms) ? read(fd, said + have, len - have) : -1;

        if (n <= 0) {
            (void)snprintf(why, 256,
                           "the server accepted the connection but sent no greeting; it may have reached its "
                           "client limit");
            return false;
        }
        have += (size_t)n;
    }
    if (memcmp(said, greeting, len) != 0) {
        (void)snprintf(why, 256, "the server at that address uses a different protocol");
        return false;
    }
    return true;
}

/* Ends the race. The time for resolving the names does not count, because one slow name could use it up. */
static bool race_is_won(struct race *r, const char *greeting, long timeout_ms, char why[256])
{
    long until = monotonic_ms() + timeout_ms;
    AUTO_CLOSE int fd = race_wait_for_winner(r, until);

    race_fini(r); /* the other connections might occupy the server's slots for clients */
    if (fd < 0) {
        (void)snprintf(why, 256, "%s", r->why);
        return false;
    }
    return greeting == NULL || receive_greeting(fd, greeting, until, why);
}

bool server_responds(const char *host, const char *port, const char *greeting, long timeout_ms, char why[256])
{
    struct race r = {.why = "the server has no address"};

    race_add_host(&r, host, port);
    return race_is_won(&r, greeting, timeout_ms, why);
}

bool ceph_any_monitor_responds(const char *monitors, long timeout_ms, char why[256])
{
    struct race r = {.why = "no Ceph monitor responded"};
    char host[256], port[8];

    while (ceph_parse_next_monitor(&monitors, host, port)) {
        race_add_host(&r, host, port[0] != '\0' ? port : "3300");
        if (port[0] == '\0') {
            race_add_host(&r, host, "6789"); /* of the older protocol */
        }
    }
    return race_is_won(&r, NULL, timeout_ms, why);
}

/* ---- Ceph's configuration file ---- */

#define BLANKS " \t\r\n"

/* Ceph treats spaces, '_' and '-' in option names as equivalent. */
static bool ceph_option_name_matches(const char *line, size_t key_len, const char *name)
{
    size_t n = strlen(name);

    while (key_len > 0 && strchr(BLANKS, line[key_len - 1]) != NULL) {
        key_len--;
    }
    for (size_t i = 0; i < key_len && i < n; i++) {
        if (line[i] != name[i] && (name[i] != '_' || strchr(" -", line[i]) == NULL)) {
            return false;
        }
    }
    return key_len == n;
}

static bool read_ceph_option(const char *conf_path, const char *name, char *out, size_t size)
{
    char line[4096];
    AUTO_FCLOSE FILE *f = fopen(conf_path, "re");
    size_t len;

    *out = '\0';
    while (f != NULL && *out == '\0' && fgets(line, sizeof line, f) != NULL) {
        const char *from = line + strspn(line, BLANKS), *equals = strchr(from, '=');

        if (equals != NULL && ceph_option_name_matches(from, (size_t)(equals - from), name)) {
            equals += 1 + strspn(equals + 1, BLANKS);
            (void)snprintf(out, size, "%.*s", (int)strcspn(equals, "\r\n#;"), equals);
        }
    }
    for (len = strlen(out); len > 0 && strchr(BLANKS, out[len - 1]) != NULL; len--) {
        out[len - 1] = '\0';
    }
    return *out != '\0';
}

bool ceph_fsid(const char *conf_path, char *out, size_t size)
{
    return read_ceph_option(conf_path, "fsid", out, size);
}

bool ceph_cluster_id(const char *conf_path, char *out, size_t size)
{
    return ceph_fsid(conf_path, out, size) || ceph_read_monitor_list(conf_path, out, size);
}

bool ceph_read_monitor_list(const char *conf_path, char *out, size_t size)
{
    return read_ceph_option(conf_path, "mon_host", out, size);
}

/* Example list: "[v2:10.0.0.1:3300/0,v1:10.0.0.1:6789/0] 10.0.0.2, mon3:6789 [2001:db8::1]:6789" */
bool ceph_parse_next_monitor(const char **cursor, char host[256], char port[8])
{
    const char *from = *cursor + strspn(*cursor, " \t,;"), *end;
    size_t len;

    from += *from == '[' && (from[1] == 'v' || from[1] == ' '); /* brackets group one monitor's addresses */
    from += strncmp(from, "v1:", 3) == 0 || strncmp(from, "v2:", 3) == 0 ? 3 : 0;
    end = *from == '[' ? strchr(from, ']') : NULL; /* an IPv6 address */
    from += end != NULL;
    len = end != NULL ? (size_t)(end - from) : strcspn(from, ":/,; \t]");
    (void)snprintf(host, 256, "%.*s", (int)len, from);
    end = from + len + (end != NULL);
    port[0] = '\0';
    if (*end == ':') {
        (void)snprintf(port, 8, "%.*s", (int)strspn(end + 1, "0123456789"), end + 1);
    }
    *cursor = end + strcspn(end, " \t,;");
    return host[0] != '\0';
}
