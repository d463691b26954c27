#include "replica/protocol/wire.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/abstract.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "common/rc.h"
#include "replica/protocol/clock.h"

/* ---- TCP connections ---- */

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

/* Returns a connected socket, or -1 with errno set. */
static int connect_with_timeout(const struct addrinfo *to, long timeout_ms)
{
    int fd = socket(to->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), error = 0;
    struct pollfd p = {fd, POLLOUT, 0};
    socklen_t size = sizeof error;

    if (fd < 0) {
        return -1;
    }
    if (connect(fd, to->ai_addr, to->ai_addrlen) < 0) {
        error = errno;
    }
    if (error == EINPROGRESS) {
        error = ETIMEDOUT;
        if (poll(&p, 1, timeout_ms > 0 ? (int)timeout_ms : 0) > 0) {
            (void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size);
        }
    }
    if (error != 0) {
        (void)close(fd);
        errno = error;
        return -1;
    }
    return fd;
}

/*
 * Resolves an address (see split_host_port()) and connects to it. Returns a socket owned by the caller, or
 * -1 with the reason in *why. The timeout `timeout_ms` does not apply to name resolution.
 */
static int connect_to_address(const char *address, long timeout_ms, const char **why)
{
    const struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    struct addrinfo *list = NULL;
    char host[256], port[8];
    int rc, fd = -1;

    if (!split_host_port(address, strlen(address), host, port)) {
        *why = "invalid address";
        return -1;
    }
    rc = getaddrinfo(host, port, &hints, &list);
    *why = rc != 0 ? gai_strerror(rc) : NULL;
    for (const struct addrinfo *to = list; rc == 0 && to != NULL && fd < 0; to = to->ai_next) {
        fd = connect_with_timeout(to, timeout_ms);
        *why = strerror(errno);
    }
    if (rc == 0) {
        freeaddrinfo(list);
    }
    return fd;
}

/* ---- this host's certificate ---- */

/* Reads a certificate or key file, which holds one PEM block for libvirt and one for QEMU, and returns
 * libvirt's block. The caller frees it. */
static char *read_libvirt_pem(const char *pki_dir, const char *file_name, struct err *e)
{
    char path[4200];
    gnutls_datum_t all;
    char *text, *part = NULL;

    (void)snprintf(path, sizeof path, "%s/%s", pki_dir, file_name);
    if (gnutls_load_file(path, &all) == 0) {
        text = strndup((const char *)all.data, all.size);
        part = text != NULL ? pki_extract_libvirt_or_qemu_pem(text, PKI_LIBVIRT) : NULL;
        gnutls_memset(text, 0, text != NULL ? strlen(text) : 0);
        gnutls_memset(all.data, 0, all.size);
        gnutls_free(all.data);
        free(text);
    }
    if (part == NULL) {
        (void)err_set(e, RC_NOT_FOUND, "this host has no cluster certificate: cannot read '%s'", path);
        err_hint(e, "issue the certificates: clusterctl cluster setup NAME HOST...");
    }
    return part;
}

/* Sets the certificate chain and key without checking that the chain is consistent. If it is not, the peer
 * then reports that. */
static int set_tls_credentials(gnutls_certificate_credentials_t cred, const char *chain_pem,
                               const char *private_key_pem)
{
    gnutls_datum_t c = {(unsigned char *)(uintptr_t)chain_pem, (unsigned)strlen(chain_pem)};
    gnutls_datum_t k = {(unsigned char *)(uintptr_t)private_key_pem, (unsigned)strlen(private_key_pem)};
    gnutls_pcert_st cert[2];
    gnutls_privkey_t key = NULL;
    unsigned n = 2;
    int rc = gnutls_pcert_list_import_x509_raw(cert, &n, &c, GNUTLS_X509_FMT_PEM, 0);

    if (rc < 0) {
        return rc;
    }
    rc = gnutls_privkey_init(&key);
    rc = rc == 0 ? gnutls_privkey_import_x509_raw(key, &k, GNUTLS_X509_FMT_PEM, NULL, 0) : rc;
    rc = rc == 0 ? gnutls_certificate_set_key(cred, NULL, 0, cert, (int)n, key) : rc; /* takes ownership */
    if (rc < 0) {
        gnutls_privkey_deinit(key);
        for (unsigned i = 0; i < n; i++) {
            gnutls_pcert_deinit(&cert[i]);
        }
    }
    return rc;
}

/* Returns the host's certificate followed by the CA's, owned by the caller. */
static char *read_certificate_chain(const char *pki_dir, struct err *e)
{
    char *host = read_libvirt_pem(pki_dir, "host.pem", e),
         *ca = host != NULL ? read_libvirt_pem(pki_dir, "ca.pem", e) : NULL;
    char *chain = NULL;

    if (ca != NULL && asprintf(&chain, "%s%s", host, ca) < 0) {
        chain = NULL;
        (void)err_set(e, RC_NO_MEMORY, "out of memory");
    }
    free(host);
    free(ca);
    return chain;
}

/* Loads this host's libvirt certificate, its key and the CA certificate from the directory `pki_dir`. They
 * are read again for each connection, because hosts renew their certificates. */
static int load_host_tls_credentials(gnutls_certificate_credentials_t *out, const char *pki_dir,
                                     struct err *e)
{
    struct pki_pair host = {read_certificate_chain(pki_dir, e), NULL};
    int rc;

    *out = NULL;
    host.key = host.cert != NULL ? read_libvirt_pem(pki_dir, "host.key", e) : NULL;
    if (host.key == NULL) {
        pki_fini(&host);
        return RC_NOT_FOUND;
    }
    rc = gnutls_certificate_allocate_credentials(out);
    rc = rc >= 0 ? set_tls_credentials(*out, host.cert, host.key) : rc;
    pki_fini(&host);
    if (rc < 0) {
        gnutls_certificate_free_credentials(*out);
        *out = NULL;
        return err_set(e, RC_FAILED, "cannot use this host's certificate in '%s': %s", pki_dir,
                       gnutls_strerror(rc));
    }
    return RC_OK;
}

/* ---- the peer's certificate ---- */

static const char *cert_status_text(unsigned status)
{
    return status & GNUTLS_CERT_NOT_ACTIVATED ? "is not valid yet according to this host's clock"
           : status & GNUTLS_CERT_EXPIRED
               ? "has expired according to this host's clock"
               : "was not signed by the certificate authority (CA) that the same host presented";
}

static int verify_peer_cert(gnutls_x509_crt_t host, gnutls_x509_crt_t ca, struct err *e)
{
    unsigned status = 0;
    int rc = gnutls_x509_crt_verify(host, &ca, 1, 0, &status);

    if (rc == 0 && status == 0) {
        return RC_OK;
    }
    (void)err_set(e, RC_DENIED, "the certificate of the other site's host %s",
                  rc != 0 ? "cannot be verified" : cert_status_text(status));
    err_hint(e, "check that the clocks of both hosts are correct; to renew an expired certificate, restart "
                "clusterd on that host");
    return RC_DENIED;
}

/*
 * Verifies the peer's certificate after the handshake, and gets the fingerprint of the CA certificate that
 * came with it. Returns RC_DENIED if the peer presented no certificate, if it is not valid by this host's
 * clock, or if that CA did not issue it.
 */
static int verify_peer_and_get_ca(gnutls_session_t tls, char ca_fingerprint[PKI_FINGERPRINT], struct err *e)
{
    unsigned n = 0;
    const gnutls_datum_t *chain = gnutls_certificate_get_peers(tls, &n);
    gnutls_x509_crt_t host = NULL, ca = NULL;
    gnutls_datum_t pem = {NULL, 0};
    int rc = RC_DENIED;

    ca_fingerprint[0] = '\0';
    if (chain == NULL || n != 2) {
        return err_set(e, RC_DENIED,
                       "the remote host did not present a cluster certificate; check that it runs clusterd");
    }
    if (gnutls_x509_crt_init(&host) != 0 || gnutls_x509_crt_init(&ca) != 0) {
        (void)err_set(e, RC_NO_MEMORY, "out of memory");
    } else if (gnutls_x509_crt_import(host, &chain[0], GNUTLS_X509_FMT_DER) != 0 ||
               gnutls_x509_crt_import(ca, &chain[1], GNUTLS_X509_FMT_DER) != 0 ||
               gnutls_x509_crt_export2(ca, GNUTLS_X509_FMT_PEM, &pem) != 0) {
        (void)err_set(e, RC_DENIED, "cannot read the certificate of the other site's host");
    } else {
        rc = verify_peer_cert(host, ca, e);
    }
    if (rc == RC_OK && !pki_fingerprint((const char *)pem.data, ca_fingerprint)) {
        rc = err_set(e, RC_DENIED, "cannot read the CA certificate of the other site's host");
    }
    gnutls_free(pem.data);
    gnutls_x509_crt_deinit(host);
    gnutls_x509_crt_deinit(ca);
    return rc;
}

/* ---- TLS connections ---- */

/* Allow only TLS 1.3, which encrypts the certificates too. Older versions are not needed, because both
 * peers run this program. */
#define PRIORITY  "NORMAL:-VERS-ALL:+VERS-TLS1.3"
#define BUSY_S    (WIRE_SILENT_MS / 1000 / 4)
#define BUSY_MAX  (600 / BUSY_S) /* "busy" messages in 10 minutes; with more, the peer counts as hung */
#define LINGER_MS 5000

struct wire {
    int fd;
    gnutls_certificate_credentials_t cred;
    gnutls_session_t tls;
    uint8_t *out; /* buffer for one outgoing message */
    char *text;   /* buffer for the JSON of an incoming message */
    pthread_t busy;
    pthread_mutex_t mutex;
    pthread_cond_t idle;
    bool is_busy, answers; /* is_busy: the keepalive thread runs; answers: this is the server */
};

/* ---- waiting for I/O ---- */

static int fail_connection_lost(struct err *e, const char *why)
{
    return err_set(e, RC_UNREACHABLE, "lost the connection to the other site: %s", why);
}

/* Waits until the socket is ready. Returns RC_TIMED_OUT at the deadline. */
static int wait_for_socket(int fd, short events, int64_t deadline_ms)
{
    struct pollfd p = {fd, events, 0};
    int64_t left = deadline_ms - monotonic_ms();
    int rc = poll(&p, 1, left > 0 ? (int)left : 0);

    return rc > 0 || (rc < 0 && errno == EINTR) ? RC_OK : rc == 0 ? RC_TIMED_OUT : RC_IO;
}

/* Handles the result `gnutls_result` of a GnuTLS call that did not complete, and waits for the socket if
 * necessary. Returns RC_OK if the call should be retried. */
static int wait_before_retry(struct wire *w, ssize_t gnutls_result, int64_t deadline_ms, struct err *e)
{
    int waited;

    if (gnutls_result == GNUTLS_E_INTERRUPTED || gnutls_result == GNUTLS_E_WARNING_ALERT_RECEIVED) {
        return RC_OK;
    }
    if (gnutls_result != GNUTLS_E_AGAIN) {
        return fail_connection_lost(e, gnutls_result == 0 || gnutls_result == GNUTLS_E_PREMATURE_TERMINATION
                                           ? "closed by the remote host"
                                           : gnutls_strerror((int)gnutls_result));
    }
    waited = wait_for_socket(w->fd, gnutls_record_get_direction(w->tls) == 1 ? POLLOUT : POLLIN, deadline_ms);
    return waited == RC_OK          ? RC_OK
           : waited == RC_TIMED_OUT ? err_set(e, RC_TIMED_OUT, "timed out waiting for the other site")
                                    : fail_connection_lost(e, strerror(errno));
}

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

static int create_tls_connection(struct wire **out, const char *pki_dir, int fd, unsigned client_or_server,
                                 struct err *e)
{
    struct wire *w = calloc(1, sizeof *w);
    int rc;

    *out = w;
    if (w == NULL) {
        (void)close(fd);
        (void)err_set(e, RC_NO_MEMORY, "out of memory");
        return RC_NO_MEMORY;
    }
    w->fd = fd;
    w->answers = client_or_server == GNUTLS_SERVER;
    init_keepalive_state(w);
    w->out = malloc(MESSAGE_HEAD + MESSAGE_MAX + MESSAGE_DATA_MAX);
    w->text = malloc(MESSAGE_MAX);
    if (w->out == NULL || w->text == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    rc = load_host_tls_credentials(&w->cred, pki_dir, e);
    if (rc != RC_OK) {
        return rc;
    }
    rc = gnutls_init(&w->tls, client_or_server | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL | GNUTLS_NO_TICKETS |
                                  GNUTLS_FORCE_CLIENT_CERT);
    rc = rc == 0 ? gnutls_priority_set_direct(w->tls, PRIORITY, NULL) : rc;
    rc = rc == 0 ? gnutls_credentials_set(w->tls, GNUTLS_CRD_CERTIFICATE, w->cred) : rc;
    if (rc != 0) {
        return err_set(e, RC_FAILED, "cannot set up TLS: %s", gnutls_strerror(rc));
    }
    gnutls_transport_set_int(w->tls, fd);
    return RC_OK;
}

static int tls_handshake(struct wire *w, int64_t deadline_ms, struct err *e)
{
    int rc = RC_OK, tls = gnutls_handshake(w->tls);

    while (tls != 0 && rc == RC_OK) {
        rc = wait_before_retry(w, tls, deadline_ms, e);
        tls = rc == RC_OK ? gnutls_handshake(w->tls) : tls;
    }
    return rc;
}

/* Enables TCP keepalive, so that the kernel detects a dead connection even while it is idle. */
static void set_keepalive_and_nonblocking(int fd)
{
    static const struct {
        int level, name, value;
    } option[] = {{SOL_SOCKET, SO_KEEPALIVE, 1},
                  {IPPROTO_TCP, TCP_KEEPIDLE, WIRE_SILENT_MS / 2000},
                  {IPPROTO_TCP, TCP_KEEPINTVL, WIRE_SILENT_MS / 8000},
                  {IPPROTO_TCP, TCP_KEEPCNT, 4},
                  {IPPROTO_TCP, TCP_USER_TIMEOUT, WIRE_SILENT_MS},
                  {IPPROTO_TCP, TCP_NODELAY, 1}};

    for (size_t i = 0; i < sizeof option / sizeof option[0]; i++) {
        (void)setsockopt(fd, option[i].level, option[i].name, &option[i].value, sizeof option[i].value);
    }
    (void)fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
}

/* Performs the client's handshake and verifies that the server is the paired site. */
static int client_handshake(struct wire **out, const char *pki_dir, int fd,
                            const char *expected_ca_fingerprint, int64_t deadline_ms, struct err *e)
{
    char authority[WIRE_FINGERPRINT];
    int rc = create_tls_connection(out, pki_dir, fd, GNUTLS_CLIENT, e);

    set_keepalive_and_nonblocking(fd);
    rc = rc == RC_OK ? tls_handshake(*out, deadline_ms, e) : rc;
    rc = rc == RC_OK ? verify_peer_and_get_ca((*out)->tls, authority, e) : rc;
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
    const char *why = NULL;
    int fd = connect_to_address(address, timeout_ms, &why);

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
    int rc = create_tls_connection(out, pki_dir, fd, GNUTLS_SERVER, e);

    peer_ca_fingerprint[0] = '\0';
    set_keepalive_and_nonblocking(fd);
    if (rc == RC_OK) {
        gnutls_certificate_server_set_request((*out)->tls, GNUTLS_CERT_REQUEST);
        rc = tls_handshake(*out, monotonic_ms() + timeout_ms, e);
    }
    if (rc == RC_OK) {
        rc = verify_peer_and_get_ca((*out)->tls, peer_ca_fingerprint, e);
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

/* Drains the input before closing. Unread input would cause a reset, which discards data that the peer has
 * not yet read. */
static void drain_before_close(int fd)
{
    char rest[4096];
    int64_t until = monotonic_ms() + LINGER_MS;

    (void)shutdown(fd, SHUT_WR);
    while (wait_for_socket(fd, POLLIN, until) == RC_OK && read(fd, rest, sizeof rest) > 0 &&
           monotonic_ms() < until) {
    }
}

void wire_close(struct wire *w)
{
    if (w == NULL) {
        return;
    }
    wire_stop_keepalive(w);
    if (w->tls != NULL) {
        (void)gnutls_bye(w->tls, GNUTLS_SHUT_WR);
        if (w->answers) {
            drain_before_close(w->fd);
        }
        gnutls_deinit(w->tls);
    }
    if (w->cred != NULL) {
        gnutls_certificate_free_credentials(w->cred);
    }
    (void)close(w->fd);
    (void)pthread_cond_destroy(&w->idle);
    (void)pthread_mutex_destroy(&w->mutex);
    free(w->out);
    free(w->text);
    free(w);
}

/* ---- messages ---- */

/* Sends all of `data`. Fails if the peer accepts nothing for WIRE_SILENT_MS. */
static int send_all(struct wire *w, const uint8_t *data, size_t len, struct err *e)
{
    while (len > 0) {
        int64_t until = monotonic_ms() + WIRE_SILENT_MS;
        ssize_t n = gnutls_record_send(w->tls, data, len);
        int rc;

        while (n < 0) {
            rc = wait_before_retry(w, n, until, e);
            if (rc != RC_OK) {
                return rc == RC_TIMED_OUT ? fail_connection_lost(e, "timed out while sending") : rc;
            }
            n = gnutls_record_send(w->tls, data, len);
        }
        data += n;
        len -= (size_t)n;
    }
    return RC_OK;
}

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
    return send_all(w, w->out, MESSAGE_HEAD + len + bytes, e);
}

/* Receives exactly `len` bytes. `first_byte_timeout_ms` is the timeout in milliseconds for the first byte;
 * after that, the peer can be silent for at most WIRE_SILENT_MS at a time. */
static int receive_all(struct wire *w, void *to, size_t len, int64_t first_byte_timeout_ms, struct err *e)
{
    uint8_t *data = to;
    int64_t until = monotonic_ms() + first_byte_timeout_ms;
    bool begun = false;

    while (len > 0) {
        ssize_t n = gnutls_record_recv(w->tls, data, len);
        int rc = n > 0 ? RC_OK : wait_before_retry(w, n, until, e);

        if (rc != RC_OK) {
            return rc == RC_TIMED_OUT && begun
                       ? fail_connection_lost(e, "timed out while receiving a message")
                       : rc;
        }
        if (n > 0) {
            data += n;
            len -= (size_t)n;
            begun = true;
            until = monotonic_ms() + WIRE_SILENT_MS;
        }
    }
    return RC_OK;
}

static int receive_one_message(struct wire *w, struct json_object **message, void *data, size_t *len,
                               int64_t first_byte_timeout_ms, struct err *e)
{
    uint8_t head[MESSAGE_HEAD];
    size_t text = 0;
    int rc = receive_all(w, head, sizeof head, first_byte_timeout_ms, e);

    rc = rc == RC_OK ? message_decode_length_prefix(head, &text, e) : rc;
    rc = rc == RC_OK ? receive_all(w, w->text, text, WIRE_SILENT_MS, e) : rc;
    rc = rc == RC_OK ? message_parse(w->text, text, message, len, e) : rc;
    if (rc == RC_OK && *len > 0) {
        rc = data != NULL ? receive_all(w, data, *len, WIRE_SILENT_MS, e)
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
    return gnutls_record_check_pending(w->tls) > 0 || wait_for_socket(w->fd, POLLIN, 0) == RC_OK;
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
