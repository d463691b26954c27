/* The console relay forwards a VM's console to another node over TLS. It accepts connections only from
 * current nodes of its own cluster, and forwards the data unchanged in both directions. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/rc.h"
#include "console/relay.h"
#include "pki/revoke.h"
#include "tests/replica/line_kit.h"

#define TEMPLATE   "/tmp/test_console.XXXXXX"
#define DATA_BYTES (4 << 20) /* more than all socket buffers on the way */

static const struct console_request request = {.kind = CONSOLE_SERIAL,
                                               .vm = "web1",
                                               .uuid = "0b7f2c1e-5a3d-4c8e-9f10-2a6b8d4e7c31",
                                               .by = "alice@node1",
                                               .force = true};

/* ---- hosts ---- */

static struct pki_pair own_ca, other_ca;
static char vm_node[] = TEMPLATE, member[] = TEMPLATE, other_site[] = TEMPLATE, forger[] = TEMPLATE;

static const char *path_of(const char *host, const char *name)
{
    static char path[100];

    (void)snprintf(path, sizeof path, "%s/%s", host, name);
    return path;
}

static void put_file(const char *host, const char *name, const char *text)
{
    FILE *f = fopen(path_of(host, name), "w");

    assert_non_null(f);
    assert_true(fputs(text, f) >= 0);
    assert_int_equal(fclose(f), 0);
}

static int make_hosts(void **state)
{
    (void)state;
    (void)signal(SIGPIPE, SIG_IGN);
    assert_int_equal(pki_make_ca("paris", &own_ca, NULL), RC_OK);
    assert_int_equal(pki_make_ca("paris", &other_ca, NULL), RC_OK);
    make_host(vm_node, &own_ca, own_ca.cert);
    make_host(member, &own_ca, own_ca.cert);
    make_host(other_site, &other_ca, other_ca.cert);
    make_host(forger, &other_ca, own_ca.cert);
    /* Like the forger, it trusts this cluster, so that the decision is left to the VM's node. */
    put_file(other_site, PKI_OTHER_CA, own_ca.cert);
    return 0;
}

static int remove_hosts(void **state)
{
    (void)state;
    (void)unlink(path_of(other_site, PKI_OTHER_CA));
    remove_host(vm_node);
    remove_host(member);
    remove_host(other_site);
    remove_host(forger);
    pki_fini(&own_ca);
    pki_fini(&other_ca);
    return 0;
}

/* ---- the VM's node, which pumps to `device` unless that is 0 ---- */

struct server {
    int listener, port, device, rc;
    struct console_request request;
    struct err err;
    pthread_t thread;
};

static void pump_to_socket(struct tls *tls, int fd)
{
    const struct pump_end node = relay_pump_end(tls);

    (void)pump_run(&node, &(struct pump_end){.in = fd, .out = fd});
}

static void *run_server(void *data)
{
    struct server *s = data;
    struct tls tls;

    s->rc = relay_accept(&tls, vm_node, accept(s->listener, NULL, NULL), &s->request, &s->err);
    if (s->rc == RC_OK && s->device != 0) {
        pump_to_socket(&tls, s->device);
    }
    tls_close(&tls);
    return NULL;
}

static int connect_to_server(struct server *s, const char *host, struct tls *tls, struct err *e)
{
    s->listener = listen_somewhere(&s->port);
    assert_int_equal(pthread_create(&s->thread, NULL, run_server, s), 0);
    /* The server does not listen on the first address. */
    return relay_connect(tls, host, &(struct relay_target){"node2", "127.0.0.2,127.0.0.1", (unsigned)s->port},
                         &request, e);
}

static void end_server(struct server *s, struct tls *client)
{
    tls_close(client);
    assert_int_equal(pthread_join(s->thread, NULL), 0);
    (void)close(s->listener);
}

/* Returns the server's verdict on a host that trusts the server. */
static struct server try_from(const char *host)
{
    struct server s = {.device = 0};
    struct err e = ERR_INIT;
    struct tls tls;

    assert_int_equal(connect_to_server(&s, host, &tls, &e), RC_OK);
    end_server(&s, &tls);
    return s;
}

/* ---- tests ---- */

static void test_a_console_request_from_a_cluster_member_is_accepted(void **state)
{
    const struct server s = try_from(member);

    (void)state;
    assert_int_equal(s.rc, RC_OK);
    assert_int_equal(s.request.kind, CONSOLE_SERIAL);
    assert_string_equal(s.request.uuid, request.uuid);
    assert_string_equal(s.request.by, request.by);
    assert_true(s.request.force);
}

static void test_a_console_request_from_another_cluster_is_refused(void **state)
{
    (void)state;
    assert_int_equal(try_from(other_site).rc, RC_DENIED);
    assert_int_equal(try_from(forger).rc, RC_DENIED);
}

static void test_a_second_ca_is_trusted_while_the_cluster_ca_is_being_replaced(void **state)
{
    (void)state;
    put_file(vm_node, PKI_OTHER_CA, other_ca.cert);
    assert_int_equal(try_from(other_site).rc, RC_OK);
    assert_int_equal(unlink(path_of(vm_node, PKI_OTHER_CA)), 0);
}

/* QEMU can read its certificate's key, and a guest might compromise QEMU. */
static void test_a_client_that_presents_qemus_certificate_is_refused(void **state)
{
    struct pki_pair host, qemu;
    char dir[] = TEMPLATE, *qemu_ca = pki_extract_libvirt_or_qemu_pem(own_ca.cert, PKI_QEMU);

    (void)state;
    make_host(dir, &own_ca, qemu_ca);
    assert_int_equal(pki_issue_host_certificate(&own_ca, "node1", NULL, 0, &host, NULL), RC_OK);
    qemu = (struct pki_pair){pki_extract_libvirt_or_qemu_pem(host.cert, PKI_QEMU),
                             pki_extract_libvirt_or_qemu_pem(host.key, PKI_QEMU)};
    put_file(dir, "host.pem", qemu.cert);
    put_file(dir, "host.key", qemu.key);
    put_file(dir, PKI_OTHER_CA, own_ca.cert);
    assert_int_equal(try_from(dir).rc, RC_DENIED);
    (void)unlink(path_of(dir, PKI_OTHER_CA));
    remove_host(dir);
    pki_fini(&qemu);
    pki_fini(&host);
    free(qemu_ca);
}

static void test_a_client_with_a_revoked_certificate_is_refused(void **state)
{
    char serials[PKI_SERIALS_SIZE];
    gnutls_datum_t cert;

    (void)state;
    put_file(vm_node, "revoked", "4a11 4a12");
    assert_int_equal(try_from(member).rc, RC_OK);
    assert_int_equal(gnutls_load_file(path_of(member, "host.pem"), &cert), 0);
    assert_true(pki_format_certificate_serials((const char *)cert.data, serials));
    gnutls_free(cert.data);
    put_file(vm_node, "revoked", serials);
    assert_int_equal(try_from(member).rc, RC_DENIED);
    assert_int_equal(unlink(path_of(vm_node, "revoked")), 0);
}

static void test_a_client_sends_no_console_request_to_a_relay_of_another_cluster(void **state)
{
    struct server s = {.device = 0};
    struct err e = ERR_INIT;
    char stranger[] = TEMPLATE;
    struct tls tls;

    (void)state;
    make_host(stranger, &other_ca, other_ca.cert);
    assert_int_equal(connect_to_server(&s, stranger, &tls, &e), RC_UNREACHABLE);
    assert_non_null(strstr(e.msg, "different cluster"));
    end_server(&s, &tls);
    remove_host(stranger);
}

struct client_pump {
    struct tls tls;
    int fd;
};

static void *run_client_pump(void *data)
{
    struct client_pump *p = data;

    pump_to_socket(&p->tls, p->fd);
    return NULL;
}

static uint8_t byte_at(size_t offset)
{
    return (uint8_t)(offset * 7 + offset / 251);
}

/* Sends as much as the non-blocking socket takes. */
static void send_pattern(int fd, size_t *sent)
{
    uint8_t data[5000];
    size_t len = DATA_BYTES - *sent < sizeof data ? DATA_BYTES - *sent : sizeof data;
    ssize_t n;

    for (size_t i = 0; i < len; i++) {
        data[i] = byte_at(*sent + i);
    }
    n = write(fd, data, len);
    *sent += n > 0 ? (size_t)n : 0;
}

static void receive_pattern(int fd, size_t *received)
{
    uint8_t data[1500];
    ssize_t n = read(fd, data, sizeof data);

    assert_int_not_equal(n, 0);
    for (ssize_t i = 0; i < n; i++) {
        assert_int_equal(data[i], byte_at((*received)++));
    }
}

static void test_console_data_is_relayed_in_both_directions_simultaneously(void **state)
{
    size_t sent[2] = {0, 0}, received[2] = {0, 0};
    int viewer[2], vm[2];
    struct client_pump client;
    struct err e = ERR_INIT;
    struct server s;
    pthread_t thread;

    (void)state;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, viewer), 0);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, vm), 0);
    s = (struct server){.device = vm[1]};
    client.fd = viewer[1];
    assert_int_equal(connect_to_server(&s, member, &client.tls, &e), RC_OK);
    assert_int_equal(pthread_create(&thread, NULL, run_client_pump, &client), 0);
    while (received[0] < DATA_BYTES || received[1] < DATA_BYTES) {
        send_pattern(viewer[0], &sent[0]);
        send_pattern(vm[0], &sent[1]);
        receive_pattern(vm[0], &received[0]);
        receive_pattern(viewer[0], &received[1]);
    }
    (void)close(viewer[0]); /* must end both pumps */
    assert_int_equal(pthread_join(thread, NULL), 0);
    end_server(&s, &client.tls);
    (void)close(viewer[1]);
    (void)close(vm[0]);
    (void)close(vm[1]);
}

/* A guest that reads no input must not keep the session of a viewer that has left. */
static void test_a_viewer_disconnect_is_detected_even_if_the_guest_reads_no_input(void **state)
{
    static const char block[4096];
    int viewer[2], vm[2];
    struct pump_end from;

    (void)state;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, viewer), 0);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, vm), 0);
    while (write(vm[1], block, sizeof block) > 0) {
    }
    assert_int_equal(write(viewer[0], block, sizeof block), sizeof block);
    (void)close(viewer[0]);
    from = (struct pump_end){.in = viewer[1], .out = viewer[1]};
    assert_ptr_equal(pump_run(&from, &(struct pump_end){.in = vm[1], .out = vm[1]}), &from);
    (void)close(viewer[1]);
    (void)close(vm[0]);
    (void)close(vm[1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_console_request_from_a_cluster_member_is_accepted),
        cmocka_unit_test(test_a_console_request_from_another_cluster_is_refused),
        cmocka_unit_test(test_a_second_ca_is_trusted_while_the_cluster_ca_is_being_replaced),
        cmocka_unit_test(test_a_client_that_presents_qemus_certificate_is_refused),
        cmocka_unit_test(test_a_client_with_a_revoked_certificate_is_refused),
        cmocka_unit_test(test_a_client_sends_no_console_request_to_a_relay_of_another_cluster),
        cmocka_unit_test(test_console_data_is_relayed_in_both_directions_simultaneously),
        cmocka_unit_test(test_a_viewer_disconnect_is_detected_even_if_the_guest_reads_no_input),
    };

    (void)alarm(300); /* a pump that hangs fails the test */
    return cmocka_run_group_tests(tests, make_hosts, remove_hosts);
}
