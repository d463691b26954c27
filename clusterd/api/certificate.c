#include "api/certificate.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <glib.h>
#include <gnutls/x509.h>
#include <ifaddrs.h>
#include <string.h>
#include <sys/stat.h>

#include "common/api.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "pki/api_ca.h"

/* The operator's cert.pem, key.pem and ca.pem, or further `names` for the cluster's own certificate. */
#define OPERATOR_DIR "/etc/clusterd/api"

#define CHAIN_MAX    8
#define NAMES_MAX    128
#define WARNING_DAYS 14
#define DAY_S        86400

/* ---- reading ---- */

struct credentials {
    gnutls_pcert_st *chain;
    unsigned length;
    gnutls_privkey_t key;
};

static void credentials_fini(struct credentials *c)
{
    for (unsigned i = 0; c->chain != NULL && i < c->length; i++) {
        gnutls_pcert_deinit(&c->chain[i]);
    }
    gnutls_free(c->chain);
    gnutls_privkey_deinit(c->key);
}

static gnutls_datum_t datum_of(char *text)
{
    return (gnutls_datum_t){(unsigned char *)text, (unsigned)strlen(text)};
}

int certificate_retrieve(gnutls_session_t, const struct gnutls_cert_retr_st *, gnutls_pcert_st **chain,
                         unsigned *length, gnutls_ocsp_data_st **ocsp, unsigned *ocsp_length,
                         gnutls_privkey_t *key, unsigned *flags)
{
    CLEANUP(credentials_fini) struct credentials c = {.chain = gnutls_calloc(CHAIN_MAX, sizeof *c.chain)};
    g_autofree char *text = NULL;
    unsigned count = CHAIN_MAX;
    gnutls_datum_t pem;

    if (c.chain == NULL || !g_file_get_contents(API_SERVER_FILE, &text, NULL, NULL)) {
        return -1;
    }
    pem = datum_of(text);
    if (gnutls_pcert_list_import_x509_raw(c.chain, &count, &pem, GNUTLS_X509_FMT_PEM, 0) < 0) {
        return -1;
    }
    c.length = count;
    if (gnutls_privkey_init(&c.key) < 0 ||
        gnutls_privkey_import_x509_raw(c.key, &pem, GNUTLS_X509_FMT_PEM, NULL, 0) < 0) {
        return -1;
    }
    *chain = STEAL(c.chain);
    *length = count;
    *key = STEAL(c.key);
    *ocsp = NULL;
    *ocsp_length = 0;
    *flags = GNUTLS_CERT_RETR_DEINIT_ALL;
    return 0;
}

/* ---- files ---- */

static int read_text(const char *path, char **text, struct err *err)
{
    g_autoptr(GError) error = NULL;

    return g_file_get_contents(path, text, NULL, &error) ? 0 : err_set(err, RC_IO, "%s", error->message);
}

static bool file_begins_with(const char *path, const char *prefix)
{
    g_autofree char *text = NULL;

    return read_text(path, &text, NULL) == 0 && g_str_has_prefix(text, prefix);
}

static int publish_file(const char *path, const char *text, mode_t mode, gid_t group, struct err *err)
{
    g_autofree char *fresh = g_strconcat(path, ".new", NULL);

    if (file_begins_with(path, text)) {
        return 0;
    }
    if (g_mkdir_with_parents(API_RUN_DIR, 0755) != 0 ||
        !g_file_set_contents_full(fresh, text, -1, G_FILE_SET_CONTENTS_NONE, 0600, NULL) ||
        chown(fresh, 0, group) != 0 || chmod(fresh, mode) != 0 || rename(fresh, path) != 0) {
        return err_set(err, RC_IO, "cannot write '%s': %s", path, g_strerror(errno));
    }
    return 0;
}

/* The CA comes last, because `clusterctl api ca` waits for it. */
static int publish(const char *comment, const struct pki_pair *server, const char *ca, gid_t group,
                   struct err *err)
{
    g_autofree char *text = g_strconcat(comment, server->cert, "\n", server->key, NULL);
    int rc = publish_file(API_SERVER_FILE, text, 0640, group, err);

    return rc != 0 ? rc : publish_file(API_CA_FILE, ca, 0644, group, err);
}

/* ---- the operator's certificate ---- */

/* Returns a GnuTLS code, and the time at which the certificate expires. */
static int check_pair(const struct pki_pair *pair, time_t *expiry)
{
    const gnutls_datum_t cert = datum_of(pair->cert), key = datum_of(pair->key);
    gnutls_certificate_credentials_t credentials = NULL;
    gnutls_x509_crt_t first = NULL;
    int rc = gnutls_certificate_allocate_credentials(&credentials);

    rc = rc < 0 ? rc : gnutls_certificate_set_x509_key_mem(credentials, &cert, &key, GNUTLS_X509_FMT_PEM);
    rc = rc < 0 ? rc : gnutls_x509_crt_init(&first);
    rc = rc < 0 ? rc : gnutls_x509_crt_import(first, &cert, GNUTLS_X509_FMT_PEM);
    *expiry = rc < 0 ? 0 : gnutls_x509_crt_get_expiration_time(first);
    gnutls_x509_crt_deinit(first);
    if (credentials != NULL) {
        gnutls_certificate_free_credentials(credentials);
    }
    return rc;
}

static int publish_operators(gid_t group, struct err *err)
{
    CLEANUP(pki_fini) struct pki_pair own = {};
    g_autofree char *ca = NULL;
    time_t expiry;
    int rc = read_text(OPERATOR_DIR "/cert.pem", &own.cert, err);

    rc = rc != 0 ? rc : read_text(OPERATOR_DIR "/key.pem", &own.key, err);
    if (rc != 0) {
        return rc;
    }
    rc = check_pair(&own, &expiry);
    if (rc < 0) {
        return err_set(err, RC_BAD_INPUT, "cannot use cert.pem and key.pem in " OPERATOR_DIR ": %s",
                       gnutls_strerror(rc));
    }
    (void)read_text(OPERATOR_DIR "/ca.pem", &ca, NULL);
    if (strstr(ca != NULL ? ca : own.cert, "PRIVATE KEY") != NULL) { /* every user can read that text */
        return err_set(err, RC_BAD_INPUT, "only key.pem in " OPERATOR_DIR " may contain a private key");
    }
    rc = publish("", &own, ca != NULL ? ca : own.cert, group, err);
    if (rc == 0 && expiry - time(NULL) < WARNING_DAYS * DAY_S) {
        return err_set(err, RC_FAILED, "'" OPERATOR_DIR "/cert.pem' has expired, or will within %d days",
                       WARNING_DAYS);
    }
    return rc;
}

/* ---- the cluster's own certificate ---- */

static void add_name(GPtrArray *names, const char *name)
{
    if (name[0] != '\0' && names->len < NAMES_MAX &&
        !g_ptr_array_find_with_equal_func(names, name, g_str_equal, NULL)) {
        g_ptr_array_add(names, g_strdup(name));
    }
}

static void add_words(GPtrArray *names, const char *text)
{
    g_auto(GStrv) words = g_strsplit_set(text != NULL ? text : "", " \t\r\n", 0);

    for (char **word = words; *word != NULL; word++) {
        add_name(names, *word);
    }
}

static void add_addresses(GPtrArray *names)
{
    struct ifaddrs *all = NULL;

    (void)getifaddrs(&all);
    for (const struct ifaddrs *a = all; a != NULL; a = a->ifa_next) {
        const struct sockaddr_in *v4 = (const void *)a->ifa_addr;
        const struct sockaddr_in6 *v6 = (const void *)a->ifa_addr;
        char text[INET6_ADDRSTRLEN] = "";

        if (v4 != NULL && v4->sin_family == AF_INET) {
            (void)inet_ntop(AF_INET, &v4->sin_addr, text, sizeof text);
        } else if (v6 != NULL && v6->sin6_family == AF_INET6 && !IN6_IS_ADDR_LINKLOCAL(&v6->sin6_addr)) {
            (void)inet_ntop(AF_INET6, &v6->sin6_addr, text, sizeof text);
        }
        add_name(names, text);
    }
    freeifaddrs(all);
}

/* The caller frees the result. */
static char **list_names(void)
{
    GPtrArray *names = g_ptr_array_new();
    g_autofree char *more = NULL;

    (void)read_text(OPERATOR_DIR "/names", &more, NULL);
    add_words(names, g_getenv(API_NAMES_VARIABLE));
    add_name(names, g_get_host_name());
    add_name(names, "localhost");
    add_words(names, more);
    add_addresses(names);
    g_ptr_array_add(names, NULL);
    return (char **)g_ptr_array_free(names, FALSE);
}

/* Returns the first line of the file. It changes with the CA, with the names, and every day. */
static char *describe_issue(const struct pki_pair *cluster_ca, char **names)
{
    g_autofree char *joined = g_strjoinv(" ", names);
    char fingerprint[PKI_FINGERPRINT];

    (void)pki_fingerprint(cluster_ca->cert, fingerprint);
    return g_strdup_printf("Issued on day %lld in %s for %s\n", (long long)time(NULL) / DAY_S, fingerprint,
                           joined);
}

static int publish_clusters(gid_t group, struct err *err)
{
    CLEANUP(pki_fini) struct pki_pair cluster_ca = {}, server = {};
    g_autofree char *ca = NULL;
    g_auto(GStrv) names = list_names();
    g_autofree char *comment = NULL;
    int rc = read_text(PKI_DIR "/ca.pem", &cluster_ca.cert, err);

    rc = rc != 0 ? rc : read_text(PKI_DIR "/ca.key", &cluster_ca.key, err);
    if (rc != 0) {
        return err_set(
            err, rc,
            "cannot issue a certificate, because this node lacks the cluster's CA; run 'clusterctl "
            "cluster setup NAME HOST…', or put cert.pem and key.pem into " OPERATOR_DIR);
    }
    comment = describe_issue(&cluster_ca, names);
    if (file_begins_with(API_SERVER_FILE, comment) && access(API_CA_FILE, F_OK) == 0) {
        return 0;
    }
    rc = api_ca_issue(&cluster_ca, (const char *const *)names, &ca, &server, err);
    return rc != 0 ? rc : publish(comment, &server, ca, group, err);
}

int certificate_update(gid_t group, struct err *err)
{
    return access(OPERATOR_DIR "/cert.pem", F_OK) == 0 ? publish_operators(group, err)
                                                       : publish_clusters(group, err);
}
