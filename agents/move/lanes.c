#include "move/lanes.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/ocf.h"

#define ANSWER_MS 2000
#define ANY_PORT  16514 /* libvirt's for TLS. That nobody listens there is an answer, too */

/* "NAME=ADDRESS/MIB" */
static bool read_one(const char *text, size_t len, struct lane *out)
{
    char word[160], *address, *mib;

    (void)snprintf(word, sizeof word, "%.*s", (int)len, text);
    address = strchr(word, '=');
    mib = strchr(word, '/');
    if (len >= sizeof word || address == NULL || mib == NULL || mib < address) {
        return false;
    }
    *address++ = *mib++ = '\0';
    (void)snprintf(out->name, sizeof out->name, "%.63s", word);
    (void)snprintf(out->address, sizeof out->address, "%.45s", address);
    out->mib = strtoul(mib, NULL, 10);
    return out->name[0] != '\0' && out->address[0] != '\0';
}

void lanes_read(struct lanes *l, const char *text)
{
    memset(l, 0, sizeof *l);
    for (text += strspn(text, " "); *text != '\0' && l->n < LANES_MAX - 1; text += strspn(text, " ")) {
        size_t len = strcspn(text, " ");

        l->n += read_one(text, len, &l->lane[l->n]);
        text += len;
    }
    l->lane[l->n++] = (struct lane){.mib = (unsigned long)ocf_int("migrate_bandwidth")};
}

/* ---- who answers ---- */

/* A connection that is being made; -1: it cannot be. */
static int call(const struct lane *lane)
{
    bool six = strchr(lane->address, ':') != NULL;
    struct sockaddr_in6 in6 = {.sin6_family = AF_INET6, .sin6_port = htons(ANY_PORT)};
    struct sockaddr_in in = {.sin_family = AF_INET, .sin_port = htons(ANY_PORT)};
    int fd = socket(six ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (fd < 0 || inet_pton(six ? AF_INET6 : AF_INET, lane->address,
                            six ? (void *)&in6.sin6_addr : (void *)&in.sin_addr) != 1) {
        if (fd >= 0) {
            (void)close(fd);
        }
        return -1;
    }
    (void)connect(fd, six ? (struct sockaddr *)&in6 : (struct sockaddr *)&in, six ? sizeof in6 : sizeof in);
    return fd;
}

static bool has_answered(int fd)
{
    socklen_t size = sizeof(int);
    int e = 0;

    return getsockopt(fd, SOL_SOCKET, SO_ERROR, &e, &size) == 0 && (e == 0 || e == ECONNREFUSED);
}

/* Waits until the first one has answered, or all have, or the time is over. */
static void await(const struct lanes *l, struct pollfd *p, bool *answers)
{
    long until = ocf_now_ms() + ANSWER_MS;
    unsigned open = l->n - 1;

    while (open > 0 && !answers[0] && ocf_now_ms() < until) {
        if (poll(p, l->n - 1, (int)(until - ocf_now_ms())) <= 0) {
            continue;
        }
        for (unsigned i = 0; i + 1 < l->n; i++) {
            if (p[i].fd >= 0 && p[i].revents != 0) {
                answers[i] = has_answered(p[i].fd);
                (void)close(p[i].fd);
                p[i].fd = -1;
                open--;
            }
        }
    }
}

static void note(struct lanes *l, const struct lane *lane, const char *why)
{
    size_t len = strlen(l->passed);

    (void)snprintf(l->passed + len, sizeof l->passed - len, "%s%s%s%s%s", len > 0 ? "; " : "",
                   lane->name[0] != '\0' ? "network '" : "corosync's network", lane->name,
                   lane->name[0] != '\0' ? "' " : " ", why);
}

void lanes_try(struct lanes *l)
{
    bool answers[LANES_MAX] = {false};
    struct pollfd p[LANES_MAX];
    struct lanes was = *l;
    unsigned n = 0;

    if (l->n < 2) {
        return; /* there is no choice */
    }
    for (unsigned i = 0; i + 1 < l->n; i++) {
        p[i] = (struct pollfd){.fd = call(&l->lane[i]), .events = POLLOUT};
    }
    await(l, p, answers);
    for (unsigned i = 0; i + 1 < l->n; i++) {
        if (p[i].fd >= 0) {
            (void)close(p[i].fd);
        }
    }
    for (unsigned pass = 0; pass < 2 && !answers[0]; pass++) {
        for (unsigned i = 0; i + 1 < was.n; i++) {
            if (answers[i] == (pass == 0)) {
                l->lane[n++] = was.lane[i];
            }
        }
    }
    for (unsigned i = 0;
         i + 1 < was.n && !answers[i] && n > 0 && strcmp(l->lane[0].name, was.lane[i].name) != 0; i++) {
        note(l, &was.lane[i], "does not answer");
    }
}

/* ---- taking one ---- */

const struct lane *lanes_now(const struct lanes *l)
{
    return &l->lane[l->at];
}

bool lanes_uri(const struct lanes *l, char *out, size_t size)
{
    const struct lane *lane = lanes_now(l);

    if (lane->name[0] == '\0') {
        return false;
    }
    (void)snprintf(out, size, strchr(lane->address, ':') != NULL ? "tcp://[%s]" : "tcp://%s", lane->address);
    return true;
}

int lanes_put_host(const struct lanes *l, const struct way *way, virTypedParameterPtr *params, int *n,
                   int *max)
{
    const char *at = strstr(way->data_uri, "://");
    char host[sizeof way->data_uri];

    if (lanes_now(l)->name[0] == '\0' || !way->tls || at == NULL) {
        return 0;
    }
    at += 3 + (at[3] == '[');
    (void)snprintf(host, sizeof host, "%.*s", (int)strcspn(at, "]"), at);
    return virTypedParamsAddString(params, n, max, VIR_MIGRATE_PARAM_TLS_DESTINATION, host);
}

bool lanes_are_left(const struct lanes *l)
{
    return l->at + 1 < l->n;
}

bool lanes_next(struct lanes *l, const char *why)
{
    if (!lanes_are_left(l)) {
        return false;
    }
    note(l, &l->lane[l->at], why);
    l->at++;
    return true;
}

void lanes_say(const struct lanes *l)
{
    if (l->passed[0] != '\0') {
        ocf_say("network: %s", l->lane[l->at].name);
        ocf_say("passed: %s", l->passed);
    }
}
