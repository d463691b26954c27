#include "wire.h"

#include <argz.h>
#include <errno.h>
#include <netdb.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <unistd.h>

#define MESSAGE_MAX (16u << 20)

void message_clear(struct message *m)
{
    free(m->data);
    *m = (struct message){0};
}

void message_add(struct message *m, const char *text)
{
    if (argz_add(&m->data, &m->size, text) != 0) {
        abort();
    }
}

void message_add_number(struct message *m, unsigned long long number)
{
    char text[24];

    (void)snprintf(text, sizeof text, "%llu", number);
    message_add(m, text);
}

bool message_has_more(const struct message *m)
{
    return m->read < m->size;
}

const char *message_next(struct message *m)
{
    const char *text = "";

    if (message_has_more(m)) {
        text = m->data + m->read;
        m->read += strlen(text) + 1;
    }
    return text;
}

unsigned long long message_next_number(struct message *m)
{
    return strtoull(message_next(m), NULL, 10);
}

bool wire_send(int fd, const struct message *m)
{
    uint32_t size = (uint32_t)m->size;
    struct iovec parts[] = {{&size, sizeof size}, {m->data, m->size}};
    struct msghdr header = {.msg_iov = parts, .msg_iovlen = 2};

    return TEMP_FAILURE_RETRY(sendmsg(fd, &header, MSG_NOSIGNAL)) == (ssize_t)(sizeof size + m->size);
}

static bool receive_all(int fd, void *data, size_t size)
{
    for (size_t done = 0; done < size;) {
        ssize_t n = TEMP_FAILURE_RETRY(recv(fd, (char *)data + done, size - done, 0));

        if (n <= 0) {
            return false;
        }
        done += (size_t)n;
    }
    return true;
}

bool wire_receive(int fd, struct message *m)
{
    uint32_t size;

    message_clear(m);
    if (!receive_all(fd, &size, sizeof size) || size > MESSAGE_MAX) {
        return false;
    }
    m->data = calloc(1, (size_t)size + 1);
    if (m->data == NULL || !receive_all(fd, m->data, size)) {
        return false;
    }
    m->size = size;
    return true;
}

void wire_set_timeout(int fd)
{
    struct timeval limit = {.tv_sec = WIRE_TIMEOUT_S};

    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
}

static int connect_to(const struct sockaddr *address, socklen_t size)
{
    int fd = socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd >= 0 && address->sa_family != AF_UNIX) {
        wire_set_timeout(fd);
    }
    if (fd >= 0 && connect(fd, address, size) < 0) {
        int error = errno;

        (void)close(fd);
        errno = error;
        return -1;
    }
    return fd;
}

int wire_connect(const char *uri)
{
    const struct sockaddr_un local = {.sun_family = AF_UNIX, .sun_path = WIRE_SOCKET};
    struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM}, *found;
    char host[256];
    int fd;

    if (sscanf(uri, "%*[^:]://%255[^/]", host) != 1) {
        return connect_to((const struct sockaddr *)&local, sizeof local);
    }
    if (getaddrinfo(host, WIRE_PORT, &hints, &found) != 0) {
        errno = EHOSTUNREACH;
        return -1;
    }
    fd = connect_to(found->ai_addr, found->ai_addrlen);
    freeaddrinfo(found);
    return fd;
}
