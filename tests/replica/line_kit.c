#include "line_kit.h"

#include <stdarg.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include <arpa/inet.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/rc.h"

static void write_file(const char *folder, const char *name, const char *text)
{
    char path[200];
    FILE *f;

    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    f = fopen(path, "w");
    assert_non_null(f);
    assert_true(fputs(text, f) >= 0);
    assert_int_equal(fclose(f), 0);
}

void make_host(char *folder, const struct pki_pair *ca, const char *shown)
{
    struct err e = ERR_INIT;
    struct pki_pair host;

    assert_non_null(mkdtemp(folder));
    assert_int_equal(pki_issue_host_certificate(ca, "node1", NULL, 0, &host, &e), RC_OK);
    write_file(folder, "ca.pem", shown);
    write_file(folder, "host.pem", host.cert);
    write_file(folder, "host.key", host.key);
    pki_fini(&host);
}

void remove_host(const char *folder)
{
    const char *const name[] = {"ca.pem", "host.pem", "host.key"};

    for (unsigned i = 0; i < 3; i++) {
        char path[200];

        (void)snprintf(path, sizeof path, "%s/%s", folder, name[i]);
        (void)unlink(path);
    }
    (void)rmdir(folder);
}

/* ---- a listener, and a relay before it ---- */

int listen_somewhere(int *port)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof a;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    assert_true(fd >= 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&a, sizeof a), 0);
    assert_int_equal(listen(fd, 4), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&a, &size), 0);
    *port = ntohs(a.sin_port);
    return fd;
}

int connect_to(int port)
{
    struct sockaddr_in a = {
        .sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_port = htons((uint16_t)port)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    return fd >= 0 && connect(fd, (struct sockaddr *)&a, sizeof a) == 0 ? fd : -1;
}

/* Passes on what has come; false: the line ends. */
static bool pass(struct relay *r, int from, int to, size_t *passed)
{
    char data[65536];
    ssize_t n = read(from, data, r->piece > 0 ? r->piece : sizeof data);
    bool harmed;

    if (n <= 0) {
        return false;
    }
    *passed += (size_t)n;
    harmed = *passed > r->after;
    if (harmed && r->harm == CUTS) {
        return false;
    }
    if (harmed && r->harm == SWALLOWS) {
        return true;
    }
    if (harmed && r->harm == CORRUPTS) {
        data[n / 2] ^= 1;
    }
    if (r->piece > 0) {
        (void)usleep(1000);
    }
    return send(to, data, (size_t)n, MSG_NOSIGNAL) == n;
}

static void *run_relay(void *arg)
{
    struct relay *r = arg, harmless = {.harm = NONE};
    int client = accept(r->listener, NULL, NULL), server = connect_to(r->to);
    size_t passed = 0, back = 0;
    bool open = client >= 0 && server >= 0;

    while (open) {
        struct pollfd p[2] = {{client, POLLIN, 0}, {server, POLLIN, 0}};

        (void)poll(p, 2, -1);
        open = p[0].revents == 0 || pass(r, client, server, &passed);
        open = open && (p[1].revents == 0 || pass(&harmless, server, client, &back));
    }
    (void)close(client);
    (void)close(server);
    return NULL;
}

void begin_relay(struct relay *r, int to)
{
    r->listener = listen_somewhere(&r->port);
    r->to = to;
    assert_int_equal(pthread_create(&r->thread, NULL, run_relay, r), 0);
}

void end_relay(struct relay *r)
{
    (void)pthread_join(r->thread, NULL);
    (void)close(r->listener);
}
