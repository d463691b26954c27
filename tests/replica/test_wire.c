/* The TLS connection between two replication sites is established only with the paired cluster. Corrupted
 * data, a peer that stops responding and a broken connection are all detected. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include <gnutls/gnutls.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "common/rc.h"
#include "pki/pki.h"
#include "line_kit.h"
#include "replica/protocol/wire.h"

#define DEADLINE_MS 5000
#define YEARS       (11L * 365 * 86400)

/* ---- hosts of two clusters ---- */

static char paris[] = "/tmp/test_wire_paris.XXXXXX", berlin[] = "/tmp/test_wire_berlin.XXXXXX",
            liar[] = "/tmp/test_wire_liar.XXXXXX";
static char paris_ca[WIRE_FINGERPRINT], berlin_ca[WIRE_FINGERPRINT];

static int make_hosts(void **state)
{
    struct err e = ERR_INIT;
    struct pki_pair p, b;

    (void)state;
    assert_int_equal(pki_make_ca("paris", &p, &e), RC_OK);
    assert_int_equal(pki_make_ca("berlin", &b, &e), RC_OK);
    make_host(paris, &p, p.cert);
    make_host(berlin, &b, b.cert);
    make_host(liar, &p, b.cert);
    assert_true(pki_fingerprint(p.cert, paris_ca));
    assert_true(pki_fingerprint(b.cert, berlin_ca));
    assert_string_not_equal(paris_ca, berlin_ca);
    pki_fini(&p);
    pki_fini(&b);
    return 0;
}

static int remove_hosts(void **state)
{
    (void)state;
    remove_host(paris);
    remove_host(berlin);
    remove_host(liar);
    return 0;
}

/* ---- the site that answers ---- */

struct site {
    const char *pki;
    int listener, port, rc;
    unsigned busy_ms;   /* it works so long on each answer */
    unsigned good, bad; /* messages whose data were as sent, and others */
    char peer[WIRE_FINGERPRINT];
    struct err e;
    pthread_t thread;
};

static void fill(uint8_t *data, size_t len, unsigned seed)
{
    for (size_t i = 0; i < len; i++) {
        seed = seed * 1103515245u + 12345u;
        data[i] = (uint8_t)(seed >> 16);
    }
}

/* Answers each message with its number, and counts those whose data are not what fill() makes. */
static int answer(struct site *s, struct wire *w, uint8_t *data, uint8_t *wanted)
{
    struct json_object *m = NULL, *back;
    size_t len = 0;
    int rc = wire_receive(w, &m, data, &len, DEADLINE_MS, &s->e);

    if (rc != RC_OK) {
        return rc;
    }
    fill(wanted, len, (unsigned)message_get_number(m, "seed"));
    *(memcmp(data, wanted, len) == 0 ? &s->good : &s->bad) += 1;
    back = message_new("done");
    message_put_number(back, "seed", message_get_number(m, "seed"));
    json_object_put(m);
    if (s->busy_ms > 0) {
        assert_int_equal(wire_start_keepalive(w, NULL), RC_OK);
        (void)usleep(s->busy_ms * 1000);
        wire_stop_keepalive(w);
    }
    return wire_send(w, back, NULL, &s->e);
}

static void *run_site(void *arg)
{
    struct site *s = arg;
    uint8_t *data = malloc(MESSAGE_DATA_MAX), *wanted = malloc(MESSAGE_DATA_MAX);
    struct wire *w = NULL;

    s->rc = wire_accept(&w, s->pki, accept(s->listener, NULL, NULL), s->peer, DEADLINE_MS, &s->e);
    while (s->rc == RC_OK) {
        s->rc = answer(s, w, data, wanted);
    }
    wire_close(w);
    free(data);
    free(wanted);
    return NULL;
}

static void begin_site(struct site *s)
{
    s->pki = s->pki != NULL ? s->pki : berlin;
    s->listener = listen_somewhere(&s->port);
    assert_int_equal(pthread_create(&s->thread, NULL, run_site, s), 0);
}

static void end_site(struct site *s)
{
    (void)pthread_join(s->thread, NULL);
    (void)close(s->listener);
}

/* ---- the site that asks ---- */

static int open_line(struct wire **w, const char *pki, int port, const char *peer, struct err *e)
{
    char address[40];

    (void)snprintf(address, sizeof address, "127.0.0.1:%d", port);
    return wire_connect(w, pki, address, peer, DEADLINE_MS, e);
}

/* One message with so many bytes of data, and its answer. */
static int ask(struct wire *w, unsigned seed, size_t len, long ms, struct err *e)
{
    struct json_object *m = message_new("data");
    uint8_t *data = malloc(len + 1);
    int rc;

    message_put_number(m, "seed", seed);
    message_put_number(m, "bytes", len);
    put_text(m, "later", "a member of a newer version");
    fill(data, len, seed);
    rc = wire_send(w, m, data, e);
    free(data);
    m = NULL;
    rc = rc == RC_OK ? wire_receive(w, &m, NULL, NULL, ms, e) : rc;
    if (rc == RC_OK) {
        assert_true(message_has_type(m, "done"));
        assert_int_equal(message_get_number(m, "seed"), seed);
    }
    json_object_put(m);
    return rc;
}

static void paired_sites_authenticate_and_exchange_data(void **state)
{
    struct site s = {0};
    struct err e = ERR_INIT;
    struct wire *w = NULL;

    (void)state;
    begin_site(&s);
    assert_int_equal(open_line(&w, paris, s.port, berlin_ca, &e), RC_OK);
    for (unsigned seed = 1; seed <= 5; seed++) {
        assert_int_equal(ask(w, seed, (seed - 1) * (MESSAGE_DATA_MAX / 4), DEADLINE_MS, &e), RC_OK);
    }
    wire_close(w);
    end_site(&s);
    assert_string_equal(s.peer, paris_ca);
    assert_int_equal(s.good, 5);
    assert_int_equal(s.bad, 0);
    assert_int_equal(s.rc, RC_UNREACHABLE); /* it was closed */
}

/* ---- who is not believed ---- */

static void a_connection_to_a_cluster_other_than_the_paired_one_is_refused(void **state)
{
    struct site s = {0};
    struct err e = ERR_INIT;
    struct wire *w = NULL;

    (void)state;
    begin_site(&s);
    assert_int_equal(open_line(&w, paris, s.port, paris_ca, &e), RC_DENIED);
    assert_null(w);
    assert_non_null(strstr(e.msg, "differs from the one recorded when"));
    end_site(&s);
}

/* The peer presents Berlin's CA certificate, which is public, with a host certificate from Paris's CA. */
static void a_certificate_from_another_ca_is_refused(void **state)
{
    struct site s = {.pki = liar}, t = {0};
    struct json_object *m = NULL;
    struct err e = ERR_INIT;
    struct wire *w = NULL;

    (void)state;
    begin_site(&s);
    assert_int_equal(open_line(&w, paris, s.port, berlin_ca, &e), RC_DENIED);
    end_site(&s);
    assert_non_null(strstr(e.msg, "not signed by the certificate authority"));

    /* As a client it hears so. */
    begin_site(&t);
    assert_int_equal(open_line(&w, liar, t.port, berlin_ca, &e), RC_OK);
    assert_int_equal(wire_receive(w, &m, NULL, NULL, DEADLINE_MS, &e), RC_OK);
    assert_int_equal(message_extract_error(m, &e), RC_DENIED);
    assert_non_null(strstr(e.msg, "not signed by the certificate authority"));
    json_object_put(m);
    wire_close(w);
    end_site(&t);
    assert_int_equal(t.rc, RC_DENIED);
    assert_string_equal(t.peer, "");
}

static time_t in_eleven_years(time_t *out)
{
    struct timespec t;

    (void)clock_gettime(CLOCK_REALTIME, &t);
    t.tv_sec += YEARS;
    if (out != NULL) {
        *out = t.tv_sec;
    }
    return t.tv_sec;
}

static void an_expired_certificate_is_refused(void **state)
{
    struct site s = {0};
    struct err e = ERR_INIT;
    struct wire *w = NULL;

    (void)state;
    begin_site(&s);
    gnutls_global_set_time_function(in_eleven_years);
    assert_int_equal(open_line(&w, paris, s.port, berlin_ca, &e), RC_DENIED);
    end_site(&s);
    gnutls_global_set_time_function(time);
    assert_non_null(strstr(e.msg, "has expired"));
}

static void a_client_without_tls_is_refused(void **state)
{
    struct site s = {0};
    int fd;

    (void)state;
    begin_site(&s);
    fd = connect_to(s.port);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, "GET / HTTP/1.0\r\n\r\n", 18), 18);
    (void)close(fd);
    end_site(&s);
    assert_int_equal(s.rc, RC_UNREACHABLE);
    assert_string_equal(s.peer, "");
}

/* ---- bad lines ---- */

static int over(struct relay *r, size_t len, long ms, struct site *s, struct err *e)
{
    struct wire *w = NULL;
    int rc;

    begin_site(s);
    begin_relay(r, s->port);
    rc = open_line(&w, paris, r->port, berlin_ca, e);
    rc = rc == RC_OK ? ask(w, 7, len, ms, e) : rc;
    wire_close(w);
    end_relay(r);
    end_site(s);
    assert_int_equal(s->bad, 0);
    return rc;
}

static void a_message_arrives_intact_over_a_slow_link(void **state)
{
    struct relay r = {.piece = 1000};
    struct site s = {0};
    struct err e = ERR_INIT;

    (void)state;
    assert_int_equal(over(&r, 300000, DEADLINE_MS, &s, &e), RC_OK);
    assert_int_equal(s.good, 1);
}

static void corrupted_data_is_never_delivered(void **state)
{
    struct site s;
    struct err e;

    (void)state;
    for (size_t after = 5000; after < 300000; after += 90001) {
        struct relay r = {.harm = CORRUPTS, .after = after};

        s = (struct site){0};
        e = (struct err)ERR_INIT;
        assert_int_equal(over(&r, 300000, DEADLINE_MS, &s, &e), RC_UNREACHABLE);
        assert_int_equal(s.good, 0);
    }
}

static void a_broken_connection_is_detected(void **state)
{
    struct relay r = {.harm = CUTS, .after = 100000};
    struct site s = {0};
    struct err e = ERR_INIT;

    (void)state;
    assert_int_equal(over(&r, 300000, DEADLINE_MS, &s, &e), RC_UNREACHABLE);
    assert_int_equal(s.good, 0);
}

static void a_silent_connection_times_out(void **state)
{
    struct relay r = {.harm = SWALLOWS, .after = 100000};
    struct site s = {0};
    struct err e = ERR_INIT;

    (void)state;
    assert_int_equal(over(&r, 300000, 500, &s, &e), RC_TIMED_OUT);
    assert_int_equal(s.good, 0);
}

/* The reply takes longer than the timeout for a silent connection. */
static void a_connection_does_not_time_out_while_the_peer_works_on_a_slow_request(void **state)
{
    struct site s = {.busy_ms = 7500};
    struct err e = ERR_INIT;
    struct wire *w = NULL;

    (void)state;
    begin_site(&s);
    assert_int_equal(open_line(&w, paris, s.port, berlin_ca, &e), RC_OK);
    assert_int_equal(ask(w, 3, 10, 6000, &e), RC_OK);
    wire_close(w);
    end_site(&s);
}

static void a_missing_host_certificate_is_reported(void **state)
{
    struct site s = {0};
    struct err e = ERR_INIT;
    struct wire *w = NULL;

    (void)state;
    begin_site(&s);
    assert_int_equal(open_line(&w, "/nowhere", s.port, berlin_ca, &e), RC_NOT_FOUND);
    assert_non_null(strstr(e.msg, "has no cluster certificate"));
    end_site(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(paired_sites_authenticate_and_exchange_data),
        cmocka_unit_test(a_connection_to_a_cluster_other_than_the_paired_one_is_refused),
        cmocka_unit_test(a_certificate_from_another_ca_is_refused),
        cmocka_unit_test(an_expired_certificate_is_refused),
        cmocka_unit_test(a_client_without_tls_is_refused),
        cmocka_unit_test(a_message_arrives_intact_over_a_slow_link),
        cmocka_unit_test(corrupted_data_is_never_delivered),
        cmocka_unit_test(a_broken_connection_is_detected),
        cmocka_unit_test(a_silent_connection_times_out),
        cmocka_unit_test(a_connection_does_not_time_out_while_the_peer_works_on_a_slow_request),
        cmocka_unit_test(a_missing_host_certificate_is_reported),
    };

    return cmocka_run_group_tests(tests, make_hosts, remove_hosts);
}
