#include "volume/server.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/ocf.h"

static bool await(int fd, short events, long until)
{
    struct pollfd p = {fd, events, 0};
    long left = until - ocf_now_ms();
    int n = left > 0 ? poll(&p, 1, (int)left) : 0;

    if (n == 0) {
        errno = ETIMEDOUT;
    }
    return n > 0;
}

/* A connection, or -1 with errno. */
static int dial(const struct addrinfo *to, long until)
{
    int fd = socket(to->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), error = 0;
    socklen_t size = sizeof error;

    if (fd < 0) {
        return -1;
    }
    if (connect(fd, to->ai_addr, to->ai_addrlen) < 0 &&
        (errno != EINPROGRESS || !await(fd, POLLOUT, until) ||
         getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) < 0 || error != 0)) {
        error = error != 0 ? error : errno;
        (void)close(fd);
        errno = error;
        return -1;
    }
    return fd;
}

/* It may come in parts. */
static bool greets(int fd, const char *greeting, long until, char why[256])
{
    size_t len = strlen(greeting), have = 0;
    char said[64];

    while (have < len) {
        ssize_t n = await(fd, POLLIN, until) ? read(fd, said + have, len - have) : -1;

        if (n <= 0) {
            (void)snprintf(why, 256,
                           "it takes the connection and says nothing: does it serve as many clients?");
            return false;
        }
        have += (size_t)n;
    }
    if (memcmp(said, greeting, len) != 0) {
        (void)snprintf(why, 256, "another kind of server answers there");
        return false;
    }
    return true;
}

bool server_answers(const char *host, const char *port, const char *greeting, long ms, char why[256])
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_ADDRCONFIG}, *all = NULL;
    long until = ocf_now_ms() + ms;
    int rc = getaddrinfo(host, port, &hints, &all), fd = -1;
    bool good;

    if (rc != 0) {
        (void)snprintf(why, 256, "%s", gai_strerror(rc));
        return false;
    }
    for (const struct addrinfo *to = all; to != NULL && fd < 0; to = to->ai_next) {
        fd = dial(to, until);
    }
    (void)snprintf(why, 256, "%s", strerror(errno));
    freeaddrinfo(all);
    if (fd < 0) {
        return false;
    }
    good = greeting == NULL || greets(fd, greeting, until, why);
    (void)close(fd);
    return good;
}
