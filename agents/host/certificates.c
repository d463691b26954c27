/*
 * certificates.c - this host's certificates: inspects and renews them, and issues keys for hosts and sites.
 */
#include <arpa/inet.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>

#include "base/files.h"
#include "common/buf.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "host/configure.h"
#include "host/corosync_conf.h"
#include "host/host.h"
#include "pki/pki.h"
#include "pki/revoke.h"

/* ---- inspection ---- */

/* Inspection covers the certificates that libvirt and QEMU use on this host, whoever issued them. */

#define PEM_MAX (1 << 20)
#define DAY     86400

/* A loaded certificate, with its CA certificate and private key. */
struct loaded_cert {
    gnutls_x509_crt_t cert, ca;
    gnutls_x509_privkey_t key;
};

/* Reads a PEM file into `cert`, or into `key` if `cert` is NULL. The caller has initialized that object.
 * Returns 0 or a GnuTLS error code. */
static int import_pem(const char *path, gnutls_x509_crt_t cert, gnutls_x509_privkey_t key)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    int rc = files_read(path, PEM_MAX, &b, NULL);
    gnutls_datum_t pem = {b.data, (unsigned)b.len};

    if (rc == RC_OK) {
        rc = cert != NULL ? gnutls_x509_crt_import(cert, &pem, GNUTLS_X509_FMT_PEM)
                          : gnutls_x509_privkey_import(key, &pem, GNUTLS_X509_FMT_PEM);
    } else {
        rc = GNUTLS_E_FILE_ERROR;
    }
    if (b.data != NULL) {
        gnutls_memset(b.data, 0, b.len);
    }
    return rc;
}

static bool key_matches_cert(const struct loaded_cert *h)
{
    unsigned char a[64], b[64];
    size_t n = sizeof a, m = sizeof b;

    return gnutls_x509_crt_get_key_id(h->cert, 0, a, &n) == 0 &&
           gnutls_x509_privkey_get_key_id(h->key, 0, b, &m) == 0 && n == m && memcmp(a, b, n) == 0;
}

/* Returns why the certificate is unusable, or NULL if it is valid. */
static const char *reason_cert_is_unusable(const struct loaded_cert *h)
{
    unsigned status = 0, usage = 0, critical;

    if (!key_matches_cert(h)) {
        return "the private key does not match the certificate";
    }
    if (gnutls_x509_crt_list_verify(&h->cert, 1, &h->ca, 1, NULL, 0, 0, &status) < 0) {
        return "the certificate cannot be verified";
    }
    if ((status & GNUTLS_CERT_EXPIRED) != 0) {
        return "the certificate has expired";
    }
    if ((status & GNUTLS_CERT_NOT_ACTIVATED) != 0) {
        return "the certificate is not valid yet; check the host's clock";
    }
    if (status != 0) {
        return "the certificate was not issued by the certificate authority (CA) that this host trusts";
    }
    if (gnutls_x509_crt_get_key_usage(h->cert, &usage, &critical) == 0 &&
        (usage & GNUTLS_KEY_KEY_ENCIPHERMENT) == 0) {
        return "the certificate's key usage lacks keyEncipherment, which libvirt and QEMU require";
    }
    return NULL;
}

static struct json_object *cert_alt_names(gnutls_x509_crt_t cert)
{
    struct json_object *names = json_object_new_array();
    unsigned type;

    for (unsigned i = 0;; i++) {
        unsigned char name[256];
        size_t n = sizeof name - 1;
        int rc = gnutls_x509_crt_get_subject_alt_name2(cert, i, name, &n, &type, NULL);
        char text[256];

        if (rc == GNUTLS_E_SHORT_MEMORY_BUFFER) {
            continue;
        }
        if (rc < 0) {
            return names;
        }
        if (type == GNUTLS_SAN_IPADDRESS && (n == 4 || n == 16)) {
            (void)inet_ntop(n == 4 ? AF_INET : AF_INET6, name, text, sizeof text);
        } else {
            (void)snprintf(text, sizeof text, "%.*s", (int)n, (const char *)name);
        }
        append_text(names, text);
    }
}

static void put_ca_fingerprint(struct json_object *o, gnutls_x509_crt_t ca)
{
    unsigned char sum[32];
    size_t n = sizeof sum;
    char text[17] = "";

    if (gnutls_x509_crt_get_fingerprint(ca, GNUTLS_DIG_SHA256, sum, &n) == 0) {
        for (size_t i = 0; i < 8; i++) {
            (void)snprintf(text + 2 * i, 3, "%02x", sum[i]);
        }
        put_text(o, "authority", text);
    }
}

static bool is_cert_file_issued_by_clusterd(const char *path)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;

    return files_read(path, PEM_MAX, &b, NULL) == RC_OK && pki_issued_by_clusterd((const char *)b.data);
}

/* Appends a description of the certificate file to `descriptions`, if the file exists. */
static void inspect_certificate(struct json_object *descriptions, const char *purpose, const char *ca_path,
                                const char *cert_path, const char *key_path)
{
    struct json_object *o;
    struct loaded_cert h;
    struct stat st;

    if (stat(cert_path, &st) != 0) {
        return;
    }
    o = json_object_new_object();
    (void)gnutls_x509_crt_init(&h.cert);
    (void)gnutls_x509_crt_init(&h.ca);
    (void)gnutls_x509_privkey_init(&h.key);
    put_text(o, "use", purpose);
    put_text(o, "file", cert_path);
    put_bool(o, "ours", is_cert_file_issued_by_clusterd(cert_path));
    if (import_pem(cert_path, h.cert, NULL) < 0) {
        put_text(o, "fault", "cannot read the certificate");
    } else {
        put_int(o, "days", (gnutls_x509_crt_get_expiration_time(h.cert) - time(NULL)) / DAY);
        put_json(o, "names", cert_alt_names(h.cert));
        if (import_pem(ca_path, h.ca, NULL) < 0 || import_pem(key_path, NULL, h.key) < 0) {
            put_text(o, "fault", "cannot read the CA certificate or the private key");
        } else {
            put_ca_fingerprint(o, h.ca);
            put_text(o, "fault", reason_cert_is_unusable(&h));
        }
    }
    append_json(descriptions, o);
    gnutls_x509_crt_deinit(h.cert);
    gnutls_x509_crt_deinit(h.ca);
    gnutls_x509_privkey_deinit(h.key);
}

static void inspect_qemu_cert(struct json_object *descriptions, const char *cert_dir,
                              const char *server_or_client)
{
    char use[64], ca[512], cert[512], key[512];

    (void)snprintf(use, sizeof use, "QEMU's %s certificate", server_or_client);
    (void)snprintf(ca, sizeof ca, "%s/ca-cert.pem", cert_dir);
    (void)snprintf(cert, sizeof cert, "%s/%s-cert.pem", cert_dir, server_or_client);
    (void)snprintf(key, sizeof key, "%s/%s-key.pem", cert_dir, server_or_client);
    inspect_certificate(descriptions, use, ca, cert, key);
}

void inspect_certificates(struct json_object *request, struct json_object *facts)
{
    struct json_object *all = json_object_new_array();
    char folder[256];

    (void)request;
    inspect_certificate(all, "libvirt's server certificate", "/etc/pki/CA/cacert.pem",
                        "/etc/pki/libvirt/servercert.pem", "/etc/pki/libvirt/private/serverkey.pem");
    inspect_certificate(all, "libvirt's client certificate", "/etc/pki/CA/cacert.pem",
                        "/etc/pki/libvirt/clientcert.pem", "/etc/pki/libvirt/private/clientkey.pem");
    pki_qemu_cert_dir(folder, sizeof folder);
    inspect_qemu_cert(all, folder, "server");
    inspect_qemu_cert(all, folder, "client");
    put_json(facts, "certificates", all);
}

/* ---- renewal ---- */

/*
 * Renewal keeps this host's certificates valid, even after its address has changed. It runs when clusterd
 * starts, and then every five minutes (clusterd/shell/host/certificates.h).
 */

#define OWN_PEM_MAX 65536
#define REVOKED_MAX 65536
/* A replacement of the CA normally takes seconds. After this many seconds, it is reported as unfinished. */
#define HOUR              3600
#define SOON_DAYS         30
#define AUTHORITY_PERCENT 10

/* Lists this host's addresses from corosync.conf, and returns their number. */
static unsigned list_own_corosync_addresses(const char *node_name, const struct corosync_conf *conf,
                                            const char **out)
{
    unsigned n = 0;

    for (unsigned i = 0; i < conf->nodes; i++) {
        for (unsigned k = 0; k < COROSYNC_LINKS && strcmp(conf->node[i].name, node_name) == 0; k++) {
            if (conf->node[i].address[k][0] != '\0') {
                out[n++] = conf->node[i].address[k];
            }
        }
        if (n > 0) {
            break;
        }
    }
    return n;
}

int renew_host_cert(struct json_object *result, struct err *err)
{
    static struct corosync_conf conf;
    const char *addresses[COROSYNC_LINKS];
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    struct utsname u;
    int rc = files_read(COROSYNC_CONF, COROSYNC_MAX, &text, err);

    put_json(result, "done", json_object_new_array());
    put_json(result, "notes", json_object_new_array());
    if (rc == RC_OK && uname(&u) == 0) {
        corosync_conf_parse((const char *)text.data, &conf);
        rc = pki_renew_host_cert(u.nodename, addresses,
                                 list_own_corosync_addresses(u.nodename, &conf, addresses), result, err);
    }
    return rc;
}

/* ---- renewal when clusterd starts ---- */

static void print_text_list(struct json_object *result, const char *list_key)
{
    struct json_object *texts = get_json(result, list_key);

    for (size_t i = 0; i < json_object_array_length(texts); i++) {
        (void)fprintf(stderr, "%s\n", text_at(texts, i));
    }
}

int renew_host_cert_at_startup(void)
{
    AUTO_JSON struct json_object *result = json_object_new_object();
    struct err err = ERR_INIT;
    int rc = renew_host_cert(result, &err);

    print_text_list(result, "done");
    print_text_list(result, "notes");
    if (rc != RC_OK) {
        (void)fprintf(stderr, "cannot renew the host certificate: %s\n", err.msg);
    }
    return rc_exit_status(rc);
}

/* ---- the periodic check ---- */

/* Formats a date, such as "2031-12-22". */
static void format_date(time_t at, char out[16])
{
    struct tm tm;

    if (gmtime_r(&at, &tm) == NULL || strftime(out, 16, "%Y-%m-%d", &tm) == 0) {
        out[0] = '\0';
    }
}

/* Describes the first certificate on this host, whoever issued it, that is invalid or expires soon. The
 * text must not change from day to day, because each new text is reported to the whole cluster. */
static void find_cert_problem(char *out, size_t size)
{
    AUTO_JSON struct json_object *facts = json_object_new_object();
    struct json_object *all;

    inspect_certificates(NULL, facts);
    all = get_json(facts, "certificates");
    for (size_t i = 0; i < json_object_array_length(all) && out[0] == '\0'; i++) {
        struct json_object *c = json_object_array_get_idx(all, i), *fault = get_json(c, "fault");
        int64_t days = json_object_get_int64(get_json(c, "days"));
        const char *file = get_text(c, "file");
        char day[16];

        format_date(time(NULL) + (time_t)days * DAY, day);
        if (fault != NULL) {
            (void)snprintf(out, size, "'%s': %s", file, json_object_get_string(fault));
        } else if (days < SOON_DAYS) {
            (void)snprintf(out, size, "'%s' expires on %s", file, day);
        }
    }
}

/* Reads the revoked serial numbers, which clusterd writes to stdin as one line. */
static void read_revoked_serials_from_stdin(char *out, size_t size)
{
    out[fread(out, 1, size - 1, stdin)] = '\0';
    out[strcspn(out, "\n")] = '\0';
}

/* Writes a warning to `out`, unless that already holds one, if the cluster's CA expires soon or its
 * replacement is unfinished. All certificates expire with the CA, so an operator must install a new CA on
 * all hosts in time. */
static void warn_if_ca_expiring_or_half_replaced(char *out, size_t size)
{
    CLEANUP(buf_fini) struct buf ca = BUF_INIT;
    struct stat st;

    if (out[0] == '\0' && files_read(PKI_DIR "/ca.pem", OWN_PEM_MAX, &ca, NULL) == RC_OK &&
        pki_validity_left_percent((const char *)ca.data) < AUTHORITY_PERCENT) {
        (void)snprintf(out, size,
                       "the cluster's certificate authority (CA) expires within three years; replace it: "
                       "clusterctl cluster setup NAME HOST... --new-authority");
    }
    if (out[0] == '\0' && stat(PKI_DIR "/" PKI_OTHER_CA, &st) == 0 && time(NULL) - st.st_mtime > HOUR) {
        (void)snprintf(out, size,
                       "the replacement of the cluster's certificate authority (CA) is unfinished, so both "
                       "CAs are still trusted; complete it: clusterctl cluster setup NAME HOST...");
    }
}

int run_periodic_certificate_maintenance(void)
{
    static char revoked[REVOKED_MAX];
    AUTO_JSON struct json_object *result = json_object_new_object();
    char serials[PKI_SERIALS_SIZE] = "", trouble[1100] = "";
    struct err e = ERR_INIT;
    CLEANUP(buf_fini) struct buf own = BUF_INIT;
    int rc;

    read_revoked_serials_from_stdin(revoked, sizeof revoked);
    /* The list might include this host's own certificate, if the host was removed and re-added. Store it
     * before the renewal. */
    rc = pki_store_revoked_serials(revoked, &e);
    rc = rc == RC_OK ? renew_host_cert(result, &e) : rc;
    rc = rc == RC_OK ? pki_install_revocation_lists(result, &e) : rc;
    if (rc != RC_OK) {
        (void)snprintf(trouble, sizeof trouble, "cannot renew the certificates: %s%s%s", e.msg,
                       e.hint[0] != '\0' ? ": " : "", e.hint);
    }
    find_cert_problem(trouble, sizeof trouble);
    pki_ensure_tls_socket(result, trouble, sizeof trouble);
    warn_if_ca_expiring_or_half_replaced(trouble, sizeof trouble);
    if (files_read(PKI_DIR "/host.pem", OWN_PEM_MAX, &own, NULL) == RC_OK) {
        (void)pki_format_certificate_serials((const char *)own.data, serials);
    }
    print_text_list(result, "done");
    printf("serials: %s\ntrouble: %s\n", serials, trouble);
    return fflush(stdout) == 0 ? 0 : 1;
}

/* ---- the action `issue` ---- */

/* The action creates the credentials that a cluster's hosts need: the corosync key, and certificates from
 * the cluster's CA. */

#define KEY_SIZE  256 /* the size that corosync-keygen uses */
#define NAMES_MAX 16  /* addresses per host, besides its name */

static int put_corosync_authkey(bool generate_new, struct json_object *result, struct err *err)
{
    unsigned char made[KEY_SIZE];
    CLEANUP(buf_fini) struct buf own = BUF_INIT;
    gnutls_datum_t key = {made, sizeof made}, text = {NULL, 0};
    int rc = generate_new ? RC_OK : files_read(COROSYNC_KEY, COROSYNC_MAX, &own, err);

    if (rc == RC_OK && !generate_new) {
        key = (gnutls_datum_t){own.data, (unsigned)own.len};
    }
    if (rc == RC_OK && ((generate_new && gnutls_rnd(GNUTLS_RND_KEY, made, sizeof made) != 0) ||
                        gnutls_base64_encode2(&key, &text) != 0)) {
        rc = err_set(err, RC_FAILED, "cannot generate the corosync key");
    }
    if (rc == RC_OK) {
        put_json(result, "authkey", json_object_new_string_len((char *)text.data, (int)text.size));
    }
    gnutls_free(text.data);
    return rc;
}

static int read_pem(const char *path, char **text, struct err *err)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    int rc = files_read(path, OWN_PEM_MAX, &b, err);

    if (rc == RC_OK && (*text = strdup((const char *)b.data)) == NULL) {
        rc = err_set(err, RC_NO_MEMORY, "out of memory");
    }
    return rc;
}

/* Issues one host's certificate, and adds it to the reply's `pki` object. */
static int issue_host_cert(const struct pki_pair *ca, struct json_object *host,
                           struct json_object *certs_by_host, struct err *err)
{
    const char *name = get_text(host, "name"), *also[NAMES_MAX];
    struct json_object *addresses = get_json(host, "addresses"), *o;
    size_t n = list_length(addresses);
    CLEANUP(pki_fini) struct pki_pair own = {NULL, NULL};
    int rc;

    if (name == NULL) {
        return err_set(err, RC_BAD_INPUT, "cannot issue a certificate for a host that has no name");
    }
    if (n > NAMES_MAX) {
        return err_set(err, RC_BAD_INPUT, "cannot issue a certificate for a host with more than %d addresses",
                       NAMES_MAX);
    }
    for (size_t i = 0; i < n; i++) {
        also[i] = text_at(addresses, i);
        if (also[i] == NULL) {
            return err_set(err, RC_BAD_INPUT, "host '%.63s' has an invalid address", name);
        }
    }
    rc = pki_issue_host_certificate(ca, name, also, (unsigned)n, &own, err);
    if (rc == RC_OK) {
        o = json_object_new_object();
        put_text(o, "ca", ca->cert);
        put_text(o, "ca_key", ca->key);
        put_text(o, "cert", own.cert);
        put_text(o, "key", own.key);
        put_json(certs_by_host, name, o);
    }
    return rc;
}

int issue_credentials(struct json_object *request, struct json_object *result, struct err *err)
{
    const char *cluster = get_text(request, "cluster");
    struct json_object *hosts = get_json(request, "hosts"), *all = json_object_new_object();
    size_t n = list_length(hosts);
    struct pki_pair ca = {NULL, NULL};
    int rc = cluster != NULL
                 ? put_corosync_authkey(get_bool(request, "new_key"), result, err)
                 : err_set(err, RC_BAD_INPUT, "the setup request does not contain a cluster name");

    put_json(result, "pki", all);
    if (rc == RC_OK && n > 0 && get_bool(request, "new_ca")) {
        rc = pki_make_ca(cluster, &ca, err);
    } else if (rc == RC_OK && n > 0) {
        rc = read_pem(PKI_DIR "/ca.pem", &ca.cert, err);
        rc = rc == RC_OK ? read_pem(PKI_DIR "/ca.key", &ca.key, err) : rc;
    }
    for (size_t i = 0; i < n && rc == RC_OK; i++) {
        rc = issue_host_cert(&ca, json_object_array_get_idx(hosts, i), all, err);
    }
    pki_fini(&ca);
    return rc;
}

/* ---- the action `site-key` ---- */

/* The action returns the CA fingerprint that identifies this cluster to another site, and a secret with
 * which the two sites pair for replication. */

#define SECRET_BYTES 16
#define HASH_BYTES   32

static void put_hex(struct json_object *o, const char *key, const unsigned char *data, size_t len)
{
    char text[2 * HASH_BYTES + 1] = "";

    for (size_t i = 0; i < len && i < HASH_BYTES; i++) {
        (void)snprintf(text + 2 * i, 3, "%02x", data[i]);
    }
    put_text(o, key, text);
}

/* Generates the secret with which another site pairs with this cluster, and its hash. The cluster stores
 * only the hash. */
static int generate_site_pairing_secret(struct json_object *result, struct err *err)
{
    unsigned char made[SECRET_BYTES], hash[HASH_BYTES];
    const char *text;

    if (gnutls_rnd(GNUTLS_RND_KEY, made, sizeof made) != 0) {
        return err_set(err, RC_FAILED, "cannot generate the secret for pairing two sites");
    }
    put_hex(result, "secret", made, sizeof made);
    text = get_text(result, "secret");
    if (gnutls_hash_fast(GNUTLS_DIG_SHA256, text, 2 * sizeof made, hash) != 0) {
        return err_set(err, RC_FAILED, "cannot generate the secret for pairing two sites");
    }
    put_hex(result, "hash", hash, sizeof hash);
    return RC_OK;
}

int make_site_pairing_credentials(struct json_object *request, struct json_object *result, struct err *err)
{
    char authority[PKI_FINGERPRINT];
    CLEANUP(buf_fini) struct buf ca = BUF_INIT;
    int rc = files_read(PKI_DIR "/ca.pem", OWN_PEM_MAX, &ca, err);

    (void)request;
    if (rc == RC_OK && !pki_fingerprint((const char *)ca.data, authority)) {
        rc = err_set(err, RC_CORRUPT, "'" PKI_DIR "/ca.pem' contains no certificate");
    }
    if (rc != RC_OK) {
        err_hint(err, "create the cluster's certificates: clusterctl cluster setup NAME HOST...");
    } else {
        put_text(result, "authority", authority);
        put_json(result, "firewalls", network_list_active_firewalls());
        rc = generate_site_pairing_secret(result, err);
    }
    return rc;
}
