#include "console/relay.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/clock.h"
#include "common/rc.h"

#define CONNECT_MS     4000  /* for each address */
#define CONNECT_ALL_MS 16000 /* no further address is tried after this time */
#define HANDSHAKE_MS   10000
#define SETUP_COMMAND  "clusterctl cluster setup NAME HOST..."

/* ---- the user's node ---- */

static int connect_to_node(struct tls *t, const struct relay_target *to, struct err *e)
{
    int64_t deadline = monotonic_ms() + CONNECT_ALL_MS;
    const char *why = "it has no address";
    char host[256], port[8];

    (void)snprintf(port, sizeof port, "%u", to->port);
    for (const char *at = to->addresses; *at != '\0' && t->fd < 0 && monotonic_ms() < deadline;
         at += strspn(at, ",")) {
        size_t len = strcspn(at, ",");

        (void)snprintf(host, sizeof host, "%.*s", (int)len, at);
        t->fd = tls_connect_socket(host, port, CONNECT_MS, &why);
        at += len;
    }
    if (t->fd >= 0) {
        return RC_OK;
    }
    (void)err_set(e, RC_UNREACHABLE, "cannot connect to TCP port %u on node '%s': %s", to->port, to->node,
                  why);
    err_hint(e, "open that port between the nodes; for ufw and firewalld, repeat: " SETUP_COMMAND);
    return RC_UNREACHABLE;
}

static int shake_hands_with_node(struct tls *t, const char *pki_dir, const char *node, struct err *e)
{
    int rc = tls_handshake(t, pki_dir, monotonic_ms() + HANDSHAKE_MS, e);

    if (rc == RC_NOT_FOUND) { /* this host has no certificate */
        err_hint(e, "run the command on node '%s', or issue the certificates: " SETUP_COMMAND, node);
        return rc;
    }
    rc = rc == RC_OK ? tls_verify_peer_is_member(t, pki_dir, e) : rc;
    if (rc != RC_OK) {
        err_wrap(e, "TLS to node '%s' failed", node);
        err_hint(e,
                 "check the certificates (clusterctl validate), and that node's log: journalctl -u clusterd");
    }
    return rc;
}

int relay_connect(struct tls *t, const char *pki_dir, const struct relay_target *to,
                  const struct console_request *r, struct err *e)
{
    char line[CONSOLE_LINE_SIZE];

    *t = (struct tls){.fd = -1, .peer = "the VM's node"};
    console_format_request(r, line);
    if (connect_to_node(t, to, e) != RC_OK || shake_hands_with_node(t, pki_dir, to->node, e) != RC_OK ||
        tls_send_all(t, line, strlen(line), e) != RC_OK) {
        e->rc = RC_UNREACHABLE;
        return RC_UNREACHABLE;
    }
    return RC_OK;
}

/* ---- the VM's node ---- */

/* Reads single bytes, because the stream follows the line. */
static int receive_request(struct tls *t, int64_t deadline_ms, struct console_request *r, struct err *e)
{
    char line[CONSOLE_LINE_SIZE] = "";

    for (size_t n = 0; n + 1 < sizeof line && (n == 0 || line[n - 1] != '\n'); n++) {
        int rc = tls_receive_all(t, &line[n], 1, deadline_ms - monotonic_ms(), e);

        if (rc != RC_OK) {
            return rc;
        }
    }
    return console_parse_request(line, r, e);
}

int relay_accept(struct tls *t, const char *pki_dir, int fd, struct console_request *r, struct err *e)
{
    int64_t deadline = monotonic_ms() + HANDSHAKE_MS;
    struct err refusal;
    int rc;

    *t = (struct tls){.fd = fd, .is_server = true, .peer = "the connecting node"};
    rc = tls_handshake(t, pki_dir, deadline, e);
    if (rc != RC_OK) {
        return rc;
    }
    rc = tls_verify_peer_is_member(t, pki_dir, e);
    rc = rc == RC_OK ? receive_request(t, deadline, r, e) : rc;
    if (rc != RC_OK) {
        (void)err_set(&refusal, RC_UNREACHABLE, "the VM's node refused the connection: %s", e->msg);
        err_hint(&refusal, "check the certificates: clusterctl validate");
        (void)relay_send_reply(t, &refusal);
    }
    return rc;
}

int relay_send_reply(struct tls *t, const struct err *result)
{
    char line[CONSOLE_LINE_SIZE];

    console_format_reply(result, line);
    return tls_send_all(t, line, strlen(line), NULL);
}

/* ---- the stream ---- */

static ssize_t set_errno_from_result(ssize_t result)
{
    if (result >= 0) {
        return result;
    }
    errno = gnutls_error_is_fatal((int)result) ? ECONNRESET : EAGAIN;
    return -1;
}

static ssize_t read_record(const struct pump_end *end, void *data, size_t size)
{
    return set_errno_from_result(gnutls_record_recv(((struct tls *)end->ctx)->session, data, size));
}

static ssize_t write_record(const struct pump_end *end, const void *data, size_t size)
{
    return set_errno_from_result(gnutls_record_send(((struct tls *)end->ctx)->session, data, size));
}

static bool has_decrypted_data(const struct pump_end *end)
{
    return gnutls_record_check_pending(((struct tls *)end->ctx)->session) > 0;
}

struct pump_end relay_pump_end(struct tls *t)
{
    return (struct pump_end){.in = t->fd,
                             .out = t->fd,
                             .read = read_record,
                             .write = write_record,
                             .has_input = has_decrypted_data,
                             .ctx = t};
}
