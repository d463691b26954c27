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

static bool poll_until(int fd, short events, long deadline_ms)
{
    struct pollfd p = {fd, events, 0};
    long left = deadline_ms - ocf_now_ms();
    int n = left > 0 ? poll(&p, 1, (int)left) : 0;

    if (n == 0) {
        errno = ETIMEDOUT;
    }
    return n > 0;
}

/* Connects before the deadline `deadline_ms`. Returns the socket, or -1 with errno set. */
static int connect_before_deadline(const struct addrinfo *to, long deadline_ms)
{
    int fd = socket(to->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), error = 0;
    socklen_t size = sizeof error;

    if (fd < 0) {
        return -1;
    }
    if (connect(fd, to->ai_addr, to->ai_addrlen) < 0 &&
        (errno != EINPROGRESS || !poll_until(fd, POLLOUT, deadline_ms) ||
         getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) < 0 || error != 0)) {
        error = error != 0 ? error : errno;
        (void)close(fd);
        errno = error;
        return -1;
    }
    return fd;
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

bool server_responds(const char *host, const char *port, const char *greeting, long timeout_ms, char why[256])
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_ADDRCONFIG}, *all = NULL;
    long until = ocf_now_ms() + timeout_ms;
    int rc = getaddrinfo(host, port, &hints, &all);
    AUTO_CLOSE int fd = -1;

    if (rc != 0) {
        (void)snprintf(why, 256, "%s", gai_strerror(rc));
        return false;
    }
    for (const struct addrinfo *to = all; to != NULL && fd < 0; to = to->ai_next) {
        fd = connect_before_deadline(to, until);
    }
    (void)snprintf(why, 256, "%s", strerror(errno));
    freeaddrinfo(all);
    if (fd < 0) {
        return false;
    }
    return greeting == NULL || receive_greeting(fd, greeting, until, why);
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
