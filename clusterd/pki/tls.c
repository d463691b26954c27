#include "pki/tls.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/abstract.h>
#include <gnutls/x509.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/rc.h"
#include "pki/revoke.h"

/* Allow only TLS 1.3, which encrypts the certificates too. Older versions are not needed, because both
 * peers run this program. */
#define PRIORITY  "NORMAL:-VERS-ALL:+VERS-TLS1.3"
#define LINGER_MS 5000
#define PATH_SIZE 4200

/* ---- TCP connections ---- */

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

int tls_connect_socket(const char *host, const char *port, long timeout_ms, const char **why)
{
    const struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    struct addrinfo *list = NULL;
    int rc = getaddrinfo(host, port, &hints, &list), fd = -1;

    if (rc != 0) {
        *why = gai_strerror(rc);
        return -1;
    }
    for (const struct addrinfo *to = list; to != NULL && fd < 0; to = to->ai_next) {
        fd = connect_with_timeout(to, timeout_ms);
        *why = strerror(errno);
    }
    freeaddrinfo(list);
    return fd;
}

/* Enables TCP keepalive, so that the kernel detects a dead connection even while it is idle. */
static void set_keepalive_and_nonblocking(int fd)
{
    static const struct {
        int level, name, value;
    } option[] = {{SOL_SOCKET, SO_KEEPALIVE, 1},
                  {IPPROTO_TCP, TCP_KEEPIDLE, TLS_SILENT_MS / 2000},
                  {IPPROTO_TCP, TCP_KEEPINTVL, TLS_SILENT_MS / 8000},
                  {IPPROTO_TCP, TCP_KEEPCNT, 4},
                  {IPPROTO_TCP, TCP_USER_TIMEOUT, TLS_SILENT_MS},
                  {IPPROTO_TCP, TCP_NODELAY, 1}};

    for (size_t i = 0; i < sizeof option / sizeof option[0]; i++) {
        (void)setsockopt(fd, option[i].level, option[i].name, &option[i].value, sizeof option[i].value);
    }
    (void)fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
}

/* ---- this host's certificate ---- */

/* Reads a certificate or key file, which holds one PEM block for libvirt and one for QEMU, and returns
 * libvirt's block. The caller frees it. */
static char *read_libvirt_pem(const char *pki_dir, const char *file_name, struct err *e)
{
    char path[PATH_SIZE];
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

static int verify_peer_cert(const struct tls *t, gnutls_x509_crt_t host, gnutls_x509_crt_t ca, struct err *e)
{
    unsigned status = 0;
    int rc = gnutls_x509_crt_verify(host, &ca, 1, 0, &status);

    if (rc == 0 && status == 0) {
        return RC_OK;
    }
    (void)err_set(e, RC_DENIED, "the certificate of %s's host %s", t->peer,
                  rc != 0 ? "cannot be verified" : cert_status_text(status));
    err_hint(e, "check that the clocks of both hosts are correct; to renew an expired certificate, restart "
                "clusterd on that host");
    return RC_DENIED;
}

int tls_verify_peer_and_get_ca(const struct tls *t, char ca_fingerprint[PKI_FINGERPRINT], struct err *e)
{
    unsigned n = 0;
    const gnutls_datum_t *chain = gnutls_certificate_get_peers(t->session, &n);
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
        (void)err_set(e, RC_DENIED, "cannot read the certificate of %s's host", t->peer);
    } else {
        rc = verify_peer_cert(t, host, ca, e);
    }
    if (rc == RC_OK && !pki_fingerprint((const char *)pem.data, ca_fingerprint)) {
        rc = err_set(e, RC_DENIED, "cannot read the CA certificate of %s's host", t->peer);
    }
    gnutls_free(pem.data);
    gnutls_x509_crt_deinit(host);
    gnutls_x509_crt_deinit(ca);
    return rc;
}

static bool is_ca_in_file(const char *ca_fingerprint, const char *pki_dir, const char *file_name)
{
    char own[PKI_FINGERPRINT], *pem = read_libvirt_pem(pki_dir, file_name, NULL);
    bool is = pem != NULL && pki_fingerprint(pem, own) && strcmp(own, ca_fingerprint) == 0;

    free(pem);
    return is;
}

/* The peer must have presented a certificate. Also true if the list exists but cannot be read. */
static bool is_peer_revoked(const struct tls *t, const char *pki_dir)
{
    char path[PATH_SIZE];
    gnutls_datum_t list;
    unsigned n = 0;
    bool is;

    (void)snprintf(path, sizeof path, "%s/revoked", pki_dir);
    if (access(path, F_OK) != 0 && errno == ENOENT) {
        return false;
    }
    if (gnutls_load_file(path, &list) != 0) {
        return true;
    }
    is = list.size > 0 &&
         pki_der_is_revoked(gnutls_certificate_get_peers(t->session, &n), (const char *)list.data);
    gnutls_free(list.data);
    return is;
}

int tls_verify_peer_is_member(const struct tls *t, const char *pki_dir, struct err *e)
{
    char ca[PKI_FINGERPRINT];
    int rc = tls_verify_peer_and_get_ca(t, ca, e);

    if (rc != RC_OK) {
        return rc;
    }
    if (!is_ca_in_file(ca, pki_dir, "ca.pem") && !is_ca_in_file(ca, pki_dir, PKI_OTHER_CA)) {
        return err_set(e, RC_DENIED, "the certificate of %s is from a different cluster", t->peer);
    }
    if (is_peer_revoked(t, pki_dir)) {
        return err_set(e, RC_DENIED, "the certificate of %s is revoked", t->peer);
    }
    return RC_OK;
}

/* ---- waiting for I/O ---- */

static int fail_connection_lost(const struct tls *t, struct err *e, const char *why)
{
    return err_set(e, RC_UNREACHABLE, "lost the connection to %s: %s", t->peer, why);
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
static int wait_before_retry(struct tls *t, ssize_t gnutls_result, int64_t deadline_ms, struct err *e)
{
    int waited;

    if (gnutls_result == GNUTLS_E_INTERRUPTED || gnutls_result == GNUTLS_E_WARNING_ALERT_RECEIVED) {
        return RC_OK;
    }
    if (gnutls_result != GNUTLS_E_AGAIN) {
        return fail_connection_lost(t, e,
                                    gnutls_result == 0 || gnutls_result == GNUTLS_E_PREMATURE_TERMINATION
                                        ? "closed by the remote host"
                                        : gnutls_strerror((int)gnutls_result));
    }
    waited =
        wait_for_socket(t->fd, gnutls_record_get_direction(t->session) == 1 ? POLLOUT : POLLIN, deadline_ms);
    return waited == RC_OK          ? RC_OK
           : waited == RC_TIMED_OUT ? err_set(e, RC_TIMED_OUT, "timed out waiting for %s", t->peer)
                                    : fail_connection_lost(t, e, strerror(errno));
}

/* ---- opening and closing ---- */

static int create_session(struct tls *t, const char *pki_dir, struct err *e)
{
    int rc = load_host_tls_credentials(&t->cred, pki_dir, e);

    if (rc != RC_OK) {
        return rc;
    }
    rc = gnutls_init(&t->session, (t->is_server ? GNUTLS_SERVER : GNUTLS_CLIENT) | GNUTLS_NONBLOCK |
                                      GNUTLS_NO_SIGNAL | GNUTLS_NO_TICKETS | GNUTLS_FORCE_CLIENT_CERT);
    rc = rc == 0 ? gnutls_priority_set_direct(t->session, PRIORITY, NULL) : rc;
    rc = rc == 0 ? gnutls_credentials_set(t->session, GNUTLS_CRD_CERTIFICATE, t->cred) : rc;
    if (rc != 0) {
        return err_set(e, RC_FAILED, "cannot set up TLS: %s", gnutls_strerror(rc));
    }
    if (t->is_server) {
        gnutls_certificate_server_set_request(t->session, GNUTLS_CERT_REQUEST);
    }
    gnutls_transport_set_int(t->session, t->fd);
    return RC_OK;
}

int tls_handshake(struct tls *t, const char *pki_dir, int64_t deadline_ms, struct err *e)
{
    int rc = create_session(t, pki_dir, e), result;

    set_keepalive_and_nonblocking(t->fd);
    while (rc == RC_OK && (result = gnutls_handshake(t->session)) != 0) {
        rc = wait_before_retry(t, result, deadline_ms, e);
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

void tls_close(struct tls *t)
{
    if (t->session != NULL) {
        (void)gnutls_bye(t->session, GNUTLS_SHUT_WR);
        if (t->is_server) {
            drain_before_close(t->fd);
        }
        gnutls_deinit(t->session);
    }
    if (t->cred != NULL) {
        gnutls_certificate_free_credentials(t->cred);
    }
    if (t->fd >= 0) {
        (void)close(t->fd);
    }
    *t = (struct tls){.fd = -1};
}

/* ---- data ---- */

int tls_send_all(struct tls *t, const void *from, size_t len, struct err *e)
{
    const uint8_t *data = from;

    while (len > 0) {
        int64_t until = monotonic_ms() + TLS_SILENT_MS;
        ssize_t n = gnutls_record_send(t->session, data, len);
        int rc;

        while (n < 0) {
            rc = wait_before_retry(t, n, until, e);
            if (rc != RC_OK) {
                return rc == RC_TIMED_OUT ? fail_connection_lost(t, e, "timed out while sending") : rc;
            }
            n = gnutls_record_send(t->session, data, len);
        }
        data += n;
        len -= (size_t)n;
    }
    return RC_OK;
}

int tls_receive_all(struct tls *t, void *to, size_t len, int64_t first_byte_timeout_ms, struct err *e)
{
    uint8_t *data = to;
    int64_t until = monotonic_ms() + first_byte_timeout_ms;
    bool begun = false;

    while (len > 0) {
        ssize_t n = gnutls_record_recv(t->session, data, len);
        int rc = n > 0 ? RC_OK : wait_before_retry(t, n, until, e);

        if (rc != RC_OK) {
            return rc == RC_TIMED_OUT && begun
                       ? fail_connection_lost(t, e, "timed out while receiving a message")
                       : rc;
        }
        if (n > 0) {
            data += n;
            len -= (size_t)n;
            begun = true;
            until = monotonic_ms() + TLS_SILENT_MS;
        }
    }
    return RC_OK;
}

bool tls_has_input(const struct tls *t)
{
    return gnutls_record_check_pending(t->session) > 0 || wait_for_socket(t->fd, POLLIN, 0) == RC_OK;
}
