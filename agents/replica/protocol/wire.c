#include "replica/protocol/wire.h"

#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/rc.h"

/* ---- addresses ---- */

/* Splits "HOST", "HOST:PORT", "[IPV6]:PORT" or a bare IPv6 address into host and port. */
static bool split_host_port(const char *text, size_t len, char host[256], char port[8])
{
    const char *end = text + len, *colon = memchr(text, ':', len), *from = text, *to = end;

    (void)snprintf(port, 8, "%d", WIRE_PORT);
    if (len > 0 && text[0] == '[') {
        from = text + 1;
        to = memchr(text, ']', len);
        colon = to != NULL && to + 1 < end && to[1] == ':' ? to + 1 : NULL;
        if (to == NULL || (colon == NULL && to + 1 != end)) {
            return false;
        }
    } else if (colon != NULL && memchr(colon + 1, ':', (size_t)(end - colon - 1)) != NULL) {
        colon = NULL;
    } else if (colon != NULL) {
        to = colon;
    }
    if (to <= from || to - from > 255 || (colon != NULL && (end - colon < 2 || end - colon > 6))) {
        return false;
    }
    (void)snprintf(host, 256, "%.*s", (int)(to - from), from);
    if (colon != NULL) {
        (void)snprintf(port, 8, "%.*s", (int)(end - colon - 1), colon + 1);
    }
    return true;
}

/* ---- TLS connections ---- */

#define BUSY_S   (WIRE_SILENT_MS / 1000 / 4)
#define BUSY_MAX (600 / BUSY_S) /* "busy" messages in 10 minutes; with more, the peer counts as hung */

struct wire {
    struct tls tls;
    uint8_t *out; /* buffer for one outgoing message */
    char *text;   /* buffer for the JSON of an incoming message */
    pthread_t busy;
    pthread_mutex_t mutex;
    pthread_cond_t idle;
    bool is_busy; /* the keepalive thread runs */
};

/* ---- connecting ---- */

static void init_keepalive_state(struct wire *w)
{
    pthread_condattr_t attr;

    (void)pthread_mutex_init(&w->mutex, NULL);
    (void)pthread_condattr_init(&attr);
    (void)pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    (void)pthread_cond_init(&w->idle, &attr);
    (void)pthread_condattr_destroy(&attr);
}

static int create_wire(struct wire **out, int fd, bool is_server, struct err *e)
{
    struct wire *w = calloc(1, sizeof *w);

    *out = w;
    if (w == NULL) {
        (void)close(fd);
        (void)err_set(e, RC_NO_MEMORY, "out of memory");
        return RC_NO_MEMORY;
    }
    w->tls = (struct tls){.fd = fd, .is_server = is_server, .peer = "the other site"};
    init_keepalive_state(w);
    w->out = malloc(MESSAGE_HEAD + MESSAGE_MAX + MESSAGE_DATA_MAX);
    w->text = malloc(MESSAGE_MAX);
    return w->out != NULL && w->text != NULL ? RC_OK : err_set(e, RC_NO_MEMORY, "out of memory");
}

/* Performs the client's handshake and verifies that the server is the paired site. */
static int client_handshake(struct wire **out, const char *pki_dir, int fd,
                            const char *expected_ca_fingerprint, int64_t deadline_ms, struct err *e)
{
    char authority[WIRE_FINGERPRINT];
    int rc = create_wire(out, fd, false, e);

    rc = rc == RC_OK ? tls_handshake(&(*out)->tls, pki_dir, deadline_ms, e) : rc;
    rc = rc == RC_OK ? tls_verify_peer_and_get_ca(&(*out)->tls, authority, e) : rc;
    if (rc == RC_OK && strcmp(authority, expected_ca_fingerprint) != 0) {
        rc = err_set(e, RC_DENIED,
                     "the cluster at this address is not the paired site: its certificate authority (CA) "
                     "differs from the one recorded when the sites were paired");
    }
    if (rc != RC_OK) {
        wire_close(*out);
        *out = NULL;
    }
    return rc;
}

int wire_connect(struct wire **out, const char *pki_dir, const char *address,
                 const char expected_ca_fingerprint[WIRE_FINGERPRINT], long timeout_ms, struct err *e)
{
    int64_t until = monotonic_ms() + timeout_ms;
    const char *why = "invalid address";
    char host[256], port[8];
    int fd = split_host_port(address, strlen(address), host, port)
                 ? tls_connect_socket(host, port, timeout_ms, &why)
                 : -1;

    *out = NULL;
    if (fd < 0) {
        (void)err_set(e, RC_UNREACHABLE, "%s", why);
        err_hint(e, "check the site's address (clusterctl site list), and that its firewall allows "
                    "connections from this host");
        return RC_UNREACHABLE;
    }
    return client_handshake(out, pki_dir, fd, expected_ca_fingerprint, until, e);
}

int wire_accept(struct wire **out, const char *pki_dir, int fd, char peer_ca_fingerprint[WIRE_FINGERPRINT],
                long timeout_ms, struct err *e)
{
    int rc = create_wire(out, fd, true, e);

    peer_ca_fingerprint[0] = '\0';
    rc = rc == RC_OK ? tls_handshake(&(*out)->tls, pki_dir, monotonic_ms() + timeout_ms, e) : rc;
    if (rc == RC_OK) {
        rc = tls_verify_peer_and_get_ca(&(*out)->tls, peer_ca_fingerprint, e);
        if (rc != RC_OK) {
            /* Tells the peer's operator why the certificate was refused. */
            (void)wire_send(*out, message_from_error(e), NULL, NULL);
        }
    }
    if (rc != RC_OK) {
        wire_close(*out);
        *out = NULL;
    }
    return rc;
}

void wire_close(struct wire *w)
{
    if (w == NULL) {
        return;
    }
    wire_stop_keepalive(w);
    tls_close(&w->tls);
    (void)pthread_cond_destroy(&w->idle);
    (void)pthread_mutex_destroy(&w->mutex);
    free(w->out);
    free(w->text);
    free(w);
}

/* ---- messages ---- */

int wire_send(struct wire *w, struct json_object *message, const void *data, struct err *e)
{
    size_t len = 0, bytes = (size_t)message_get_number(message, "bytes");
    const char *text = json_object_to_json_string_length(message, JSON_C_TO_STRING_PLAIN, &len);

    if (text == NULL || len > MESSAGE_MAX || bytes > MESSAGE_DATA_MAX) {
        json_object_put(message);
        return err_set(e, RC_BAD_INPUT, "a message to the other site is too long");
    }
    for (unsigned i = 0; i < MESSAGE_HEAD; i++) {
        w->out[i] = (uint8_t)(len >> (8 * (MESSAGE_HEAD - 1 - i)));
    }
    memcpy(w->out + MESSAGE_HEAD, text, len);
    if (bytes > 0) {
        memcpy(w->out + MESSAGE_HEAD + len, data, bytes);
    }
    json_object_put(message);
    return tls_send_all(&w->tls, w->out, MESSAGE_HEAD + len + bytes, e);
}

static int receive_one_message(struct wire *w, struct json_object **message, void *data, size_t *len,
                               int64_t first_byte_timeout_ms, struct err *e)
{
    uint8_t head[MESSAGE_HEAD];
    size_t text = 0;
    int rc = tls_receive_all(&w->tls, head, sizeof head, first_byte_timeout_ms, e);

    rc = rc == RC_OK ? message_decode_length_prefix(head, &text, e) : rc;
    rc = rc == RC_OK ? tls_receive_all(&w->tls, w->text, text, WIRE_SILENT_MS, e) : rc;
    rc = rc == RC_OK ? message_parse(w->text, text, message, len, e) : rc;
    if (rc == RC_OK && *len > 0) {
        rc = data != NULL ? tls_receive_all(&w->tls, data, *len, WIRE_SILENT_MS, e)
                          : err_set(e, RC_BAD_INPUT, "protocol error: the other site sent unexpected data");
    }
    if (rc != RC_OK) {
        json_object_put(*message);
        *message = NULL;
    }
    return rc;
}

int wire_receive(struct wire *w, struct json_object **message, void *data, size_t *len, long timeout_ms,
                 struct err *e)
{
    size_t none;

    *message = NULL;
    len = len != NULL ? len : &none;
    for (unsigned busy = 0; busy <= BUSY_MAX; busy++) {
        int rc = receive_one_message(w, message, data, len, timeout_ms, e);

        if (rc != RC_OK || !message_has_type(*message, "busy")) {
            return rc;
        }
        json_object_put(*message);
        *message = NULL;
    }
    return err_set(e, RC_TIMED_OUT,
                   "timed out after waiting %d minutes for the other site to complete a request",
                   BUSY_MAX * BUSY_S / 60);
}

bool wire_has_input(struct wire *w)
{
    return tls_has_input(&w->tls);
}

/* ---- keepalives during slow requests ---- */

static void *keepalive_thread(void *arg)
{
    struct wire *w = arg;
    struct timespec until;

    (void)clock_gettime(CLOCK_MONOTONIC, &until);
    (void)pthread_mutex_lock(&w->mutex);
    while (w->is_busy) {
        until.tv_sec += BUSY_S;
        while (w->is_busy && pthread_cond_timedwait(&w->idle, &w->mutex, &until) == 0) {
        }
        if (w->is_busy && wire_send(w, message_new("busy"), NULL, NULL) != RC_OK) {
            break; /* sending the reply will fail too, and that error is reported */
        }
    }
    (void)pthread_mutex_unlock(&w->mutex);
    return NULL;
}

int wire_start_keepalive(struct wire *w, struct err *e)
{
    if (w->is_busy) {
        return RC_OK;
    }
    w->is_busy = true;
    if (pthread_create(&w->busy, NULL, keepalive_thread, w) != 0) {
        w->is_busy = false;
        return err_set(e, RC_NO_MEMORY, "cannot start a thread");
    }
    return RC_OK;
}

void wire_stop_keepalive(struct wire *w)
{
    if (!w->is_busy) {
        return;
    }
    (void)pthread_mutex_lock(&w->mutex);
    w->is_busy = false;
    (void)pthread_cond_signal(&w->idle);
    (void)pthread_mutex_unlock(&w->mutex);
    (void)pthread_join(w->busy, NULL);
}
