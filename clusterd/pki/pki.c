/* pki.c - creates certificates with GnuTLS. */
#include "pki/pki.h"

#include <arpa/inet.h>
#include <gnutls/crypto.h>
#include <gnutls/x509.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/rc.h"
#include "pki/certificate.h"

#define DAY     86400L
#define CA_DAYS 10950L /* 30 years, because a new CA needs new certificates on all hosts */
/* Ten years. Hosts renew their certificates long before they expire (agents/host/certificates.c). */
#define HOST_DAYS 3650L

#define END        "-----END "
#define END_OF_END "-----\n"

/* The CAs' common names, which identify a certificate as issued by clusterd. */
static const char *const authority[PKI_PARTS] = {"clusterd hosts CA", "clusterd migrations CA"};

int set_creation_error(struct err *err, const char *object_name, int gnutls_rc)
{
    return err_set(err, gnutls_rc == GNUTLS_E_MEMORY_ERROR ? RC_NO_MEMORY : RC_FAILED, "cannot create %s: %s",
                   object_name, gnutls_strerror(gnutls_rc));
}

static int set_subject_name_field(gnutls_x509_crt_t cert, const char *oid, const char *text)
{
    return gnutls_x509_crt_set_dn_by_oid(cert, oid, 0, text, (unsigned)strlen(text));
}

int init_certificate(struct cert_and_key *out, const char *org, const char *common_name, time_t from,
                     time_t until)
{
    unsigned char serial[SERIAL_BYTES] = {0};
    int rc = gnutls_x509_crt_init(&out->cert);

    rc = rc == 0 ? gnutls_rnd(GNUTLS_RND_NONCE, serial, sizeof serial) : rc;
    /* Makes the serial number positive, and of constant length. */
    serial[0] = (unsigned char)((serial[0] & 0x3f) | 0x40);
    rc = rc == 0 ? gnutls_x509_crt_set_version(out->cert, 3) : rc;
    rc = rc == 0 ? gnutls_x509_crt_set_serial(out->cert, serial, sizeof serial) : rc;
    rc = rc == 0 ? gnutls_x509_crt_set_key(out->cert, out->key) : rc;
    rc = rc == 0 ? gnutls_x509_crt_set_activation_time(out->cert, from) : rc;
    rc = rc == 0 ? gnutls_x509_crt_set_expiration_time(out->cert, until) : rc;
    rc = rc == 0 ? set_subject_name_field(out->cert, GNUTLS_OID_X520_ORGANIZATION_NAME, org) : rc;
    return rc == 0 ? set_subject_name_field(out->cert, GNUTLS_OID_X520_COMMON_NAME, common_name) : rc;
}

int generate_key_and_init_certificate(struct cert_and_key *out, const char *org, const char *common_name,
                                      long valid_days)
{
    const time_t now = time(NULL);
    int rc = gnutls_x509_privkey_init(&out->key);

    rc = rc == 0 ? gnutls_x509_privkey_generate(out->key, GNUTLS_PK_ECDSA,
                                                GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0)
                 : rc;
    /* Backdated, so that hosts with slow clocks accept the certificate immediately. */
    return rc == 0 ? init_certificate(out, org, common_name, now - DAY, now + valid_days * DAY) : rc;
}

int set_key_identifiers(gnutls_x509_crt_t cert, gnutls_x509_crt_t issuer)
{
    unsigned char id[64];
    size_t size = sizeof id;
    int rc = gnutls_x509_crt_get_key_id(cert, GNUTLS_KEYID_USE_SHA256, id, &size);

    rc = rc == 0 ? gnutls_x509_crt_set_subject_key_id(cert, id, size) : rc;
    size = sizeof id;
    rc = rc == 0 ? gnutls_x509_crt_get_key_id(issuer, GNUTLS_KEYID_USE_SHA256, id, &size) : rc;
    return rc == 0 ? gnutls_x509_crt_set_authority_key_id(cert, id, size) : rc;
}

static void wipe_and_free(char *secret)
{
    if (secret != NULL) {
        gnutls_memset(secret, 0, strlen(secret));
    }
    free(secret);
}

/* Appends `pem` to *text, then wipes and frees `pem`. */
static int append_pem(char **text, gnutls_datum_t *pem)
{
    size_t len = *text != NULL ? strlen(*text) : 0;
    char *all = malloc(len + pem->size + 1);

    if (all != NULL) {
        memcpy(all, *text != NULL ? *text : "", len);
        memcpy(all + len, pem->data, pem->size);
        all[len + pem->size] = '\0';
        wipe_and_free(*text);
        *text = all;
    }
    gnutls_memset(pem->data, 0, pem->size);
    gnutls_free(pem->data);
    return all != NULL ? 0 : GNUTLS_E_MEMORY_ERROR;
}

int export_pem(const struct cert_and_key *m, struct pki_pair *out)
{
    gnutls_datum_t pem;
    int rc = gnutls_x509_crt_export2(m->cert, GNUTLS_X509_FMT_PEM, &pem);

    rc = rc == 0 ? append_pem(&out->cert, &pem) : rc;
    rc = rc == 0
             ? gnutls_x509_privkey_export2_pkcs8(m->key, GNUTLS_X509_FMT_PEM, NULL, GNUTLS_PKCS_PLAIN, &pem)
             : rc;
    return rc == 0 ? append_pem(&out->key, &pem) : rc;
}

void cert_and_key_fini(struct cert_and_key *m)
{
    gnutls_x509_crt_deinit(m->cert);
    gnutls_x509_privkey_deinit(m->key);
}

static int create_ca(const char *cluster_name, const char *common_name, struct pki_pair *ca)
{
    struct cert_and_key m = {NULL, NULL};
    int rc = generate_key_and_init_certificate(&m, cluster_name, common_name, CA_DAYS);

    rc = rc == 0 ? gnutls_x509_crt_set_basic_constraints(m.cert, 1, 0) : rc;
    rc = rc == 0 ? gnutls_x509_crt_set_key_usage(m.cert, GNUTLS_KEY_KEY_CERT_SIGN | GNUTLS_KEY_CRL_SIGN) : rc;
    rc = rc == 0 ? set_key_identifiers(m.cert, m.cert) : rc;
    rc = rc == 0 ? gnutls_x509_crt_sign2(m.cert, m.cert, m.key, GNUTLS_DIG_SHA256, 0) : rc;
    rc = rc == 0 ? export_pem(&m, ca) : rc;
    cert_and_key_fini(&m);
    return rc;
}

int pki_make_ca(const char *cluster, struct pki_pair *ca, struct err *err)
{
    int rc = 0;

    *ca = (struct pki_pair){NULL, NULL};
    for (unsigned i = 0; i < PKI_PARTS && rc == 0; i++) {
        rc = create_ca(cluster, authority[i], ca);
    }
    if (rc != 0) {
        pki_fini(ca);
    }
    return rc == 0 ? RC_OK : set_creation_error(err, "the cluster's certificate authority (CA)", rc);
}

/* ---- host certificates ---- */

int load_libvirt_or_qemu_cert_and_key(const char *cert, const char *key, enum pki_part part,
                                      struct cert_and_key *m)
{
    char *c = pki_extract_libvirt_or_qemu_pem(cert, part),
         *k = key != NULL ? pki_extract_libvirt_or_qemu_pem(key, part) : NULL;
    gnutls_datum_t cd = {(unsigned char *)c, c != NULL ? (unsigned)strlen(c) : 0};
    gnutls_datum_t kd = {(unsigned char *)k, k != NULL ? (unsigned)strlen(k) : 0};
    int rc = gnutls_x509_privkey_init(&m->key);

    rc = rc == 0 ? gnutls_x509_crt_init(&m->cert) : rc;
    rc = rc == 0 ? gnutls_x509_crt_import(m->cert, &cd, GNUTLS_X509_FMT_PEM) : rc;
    rc = rc == 0 && key != NULL ? gnutls_x509_privkey_import(m->key, &kd, GNUTLS_X509_FMT_PEM) : rc;
    free(c);
    wipe_and_free(k);
    return rc;
}

/* Adds a subject alternative name of the right type, because libvirt matches IP addresses and DNS names
 * separately. */
int add_subject_alt_name(gnutls_x509_crt_t cert, const char *name)
{
    unsigned char a[sizeof(struct in6_addr)];
    unsigned size = 0;

    if (inet_pton(AF_INET, name, a) == 1) {
        size = sizeof(struct in_addr);
    } else if (inet_pton(AF_INET6, name, a) == 1) {
        size = sizeof(struct in6_addr);
    }
    return size > 0
               ? gnutls_x509_crt_set_subject_alt_name(cert, GNUTLS_SAN_IPADDRESS, a, size, GNUTLS_FSAN_APPEND)
               : gnutls_x509_crt_set_subject_alt_name(cert, GNUTLS_SAN_DNSNAME, name, (unsigned)strlen(name),
                                                      GNUTLS_FSAN_APPEND);
}

/* Sets the key usage. libvirtd refuses to start without the key encipherment bit, although an ECDSA key
 * never uses it. */
static int set_key_usage(gnutls_x509_crt_t cert)
{
    int rc = gnutls_x509_crt_set_basic_constraints(cert, 0, -1);

    rc = rc == 0
             ? gnutls_x509_crt_set_key_usage(cert, GNUTLS_KEY_DIGITAL_SIGNATURE | GNUTLS_KEY_KEY_ENCIPHERMENT)
             : rc;
    rc = rc == 0 ? gnutls_x509_crt_set_key_purpose_oid(cert, GNUTLS_KP_TLS_WWW_SERVER, 0) : rc;
    return rc == 0 ? gnutls_x509_crt_set_key_purpose_oid(cert, GNUTLS_KP_TLS_WWW_CLIENT, 0) : rc;
}

/* Uses the raw value, because GnuTLS escapes special characters in formatted names. */
int read_cluster_name(gnutls_x509_crt_t ca, char *out, size_t size)
{
    gnutls_x509_dn_t dn;
    gnutls_x509_ava_st org;
    int rc = gnutls_x509_crt_get_subject(ca, &dn);

    rc = rc == 0 ? gnutls_x509_dn_get_rdn_ava(dn, 0, 0, &org) : rc;
    if (rc == 0) {
        (void)snprintf(out, size, "%.*s", (int)org.value.size, (const char *)org.value.data);
    }
    return rc;
}

static int issue_host_certificate_from_one_ca(const struct cert_and_key *issuer, const char *host_name,
                                              const char *const *alt_names, unsigned alt_name_count,
                                              struct pki_pair *host)
{
    struct cert_and_key m = {NULL, NULL};
    char org[256] = "";
    int rc = read_cluster_name(issuer->cert, org, sizeof org);

    rc = rc == 0 ? generate_key_and_init_certificate(&m, org, host_name, HOST_DAYS) : rc;
    /* If this host's clock is ahead, the certificate must still be valid once the clock has been corrected.
     */
    rc = rc == 0
             ? gnutls_x509_crt_set_activation_time(m.cert, gnutls_x509_crt_get_activation_time(issuer->cert))
             : rc;
    rc = rc == 0 ? set_key_usage(m.cert) : rc;
    rc = rc == 0 ? add_subject_alt_name(m.cert, host_name) : rc;
    for (unsigned i = 0; i < alt_name_count && rc == 0; i++) {
        rc = strcmp(alt_names[i], host_name) != 0 ? add_subject_alt_name(m.cert, alt_names[i]) : 0;
    }
    rc = rc == 0 ? set_key_identifiers(m.cert, issuer->cert) : rc;
    rc = rc == 0 ? gnutls_x509_crt_sign2(m.cert, issuer->cert, issuer->key, GNUTLS_DIG_SHA256, 0) : rc;
    rc = rc == 0 ? export_pem(&m, host) : rc;
    cert_and_key_fini(&m);
    return rc;
}

int pki_issue_host_certificate(const struct pki_pair *ca, const char *host_name, const char *const *alt_names,
                               unsigned alt_name_count, struct pki_pair *host, struct err *err)
{
    int rc = 0;

    *host = (struct pki_pair){NULL, NULL};
    for (enum pki_part part = 0; part < PKI_PARTS && rc == 0; part++) {
        struct cert_and_key by = {NULL, NULL};

        rc = load_libvirt_or_qemu_cert_and_key(ca->cert, ca->key, part, &by);
        rc = rc == 0 ? issue_host_certificate_from_one_ca(&by, host_name, alt_names, alt_name_count, host)
                     : rc;
        cert_and_key_fini(&by);
    }
    if (rc != 0) {
        pki_fini(host);
    }
    return rc == 0 ? RC_OK : set_creation_error(err, "a host certificate", rc);
}

void pki_fini(struct pki_pair *pair)
{
    free(pair->cert);
    wipe_and_free(pair->key);
    *pair = (struct pki_pair){NULL, NULL};
}

char *pki_dh_params(void)
{
    gnutls_dh_params_t params = NULL;
    gnutls_datum_t pem;
    char *text = NULL;
    int rc = gnutls_dh_params_init(&params);

    rc = rc == 0
             ? gnutls_dh_params_import_raw2(params, &gnutls_ffdhe_2048_group_prime,
                                            &gnutls_ffdhe_2048_group_generator, gnutls_ffdhe_2048_key_bits)
             : rc;
    rc = rc == 0 ? gnutls_dh_params_export2_pkcs3(params, GNUTLS_X509_FMT_PEM, &pem) : rc;
    if (rc == 0) {
        (void)append_pem(&text, &pem);
    }
    gnutls_dh_params_deinit(params);
    return text;
}

/* ---- reading certificates ---- */

char *pki_extract_libvirt_or_qemu_pem(const char *pem, enum pki_part part)
{
    for (;; part--) {
        const char *last = strstr(pem, END), *next = last != NULL ? strstr(last, END_OF_END) : NULL;

        if (next == NULL) {
            return NULL;
        }
        next += sizeof END_OF_END - 1;
        if (part == 0) {
            return strndup(pem, (size_t)(next - pem));
        }
        pem = next;
    }
}

static const char *invalid_cert_reason(const struct cert_and_key *ca, const struct cert_and_key *host)
{
    unsigned char a[64], b[64];
    size_t an = sizeof a, bn = sizeof b;
    unsigned status = 0;

    if (gnutls_x509_crt_get_key_id(host->cert, GNUTLS_KEYID_USE_SHA256, a, &an) != 0 ||
        gnutls_x509_privkey_get_key_id(host->key, GNUTLS_KEYID_USE_SHA256, b, &bn) != 0 || an != bn ||
        memcmp(a, b, an) != 0) {
        return "the private key does not match the certificate";
    }
    if (gnutls_x509_crt_verify(host->cert, &ca->cert, 1, 0, &status) != 0) {
        return "it cannot be verified";
    }
    return status & GNUTLS_CERT_NOT_ACTIVATED ? "it is not valid yet according to this host's clock"
           : status & GNUTLS_CERT_EXPIRED     ? "it has expired according to this host's clock"
           : status != 0                      ? "it was issued by a different certificate authority (CA)"
                                              : NULL;
}

int pki_verify_host_certificate(const char *ca, const struct pki_pair *host, struct err *err)
{
    const char *why = NULL;

    for (enum pki_part part = 0; part < PKI_PARTS && why == NULL; part++) {
        struct cert_and_key by = {NULL, NULL}, m = {NULL, NULL};
        int rc = load_libvirt_or_qemu_cert_and_key(ca, NULL, part, &by);

        rc = rc == 0 ? load_libvirt_or_qemu_cert_and_key(host->cert, host->key, part, &m) : rc;
        why = rc != 0 ? gnutls_strerror(rc) : invalid_cert_reason(&by, &m);
        cert_and_key_fini(&m);
        cert_and_key_fini(&by);
    }
    return why == NULL ? RC_OK : err_set(err, RC_BAD_INPUT, "this host's certificate is invalid: %s", why);
}

bool pki_subject_alt_name(const char *cert, unsigned i, char out[256])
{
    struct cert_and_key m = {NULL, NULL};
    char san[256];
    size_t size = sizeof san;
    int type = load_libvirt_or_qemu_cert_and_key(cert, NULL, 0, &m);

    out[0] = '\0';
    type = type == 0 ? gnutls_x509_crt_get_subject_alt_name(m.cert, i, san, &size, NULL) : type;
    if (type == GNUTLS_SAN_DNSNAME) {
        (void)snprintf(out, 256, "%.*s", (int)size, san);
    } else if (type == GNUTLS_SAN_IPADDRESS) {
        (void)inet_ntop(size == sizeof(struct in_addr) ? AF_INET : AF_INET6, san, out, 256);
    }
    cert_and_key_fini(&m);
    return out[0] != '\0';
}

int pki_validity_left_percent(const char *cert)
{
    struct cert_and_key m = {NULL, NULL};
    time_t now = time(NULL), from, to;
    int percent = 0;

    if (load_libvirt_or_qemu_cert_and_key(cert, NULL, 0, &m) == 0) {
        from = gnutls_x509_crt_get_activation_time(m.cert);
        to = gnutls_x509_crt_get_expiration_time(m.cert);
        if (gnutls_x509_crt_get_ca_status(m.cert, NULL) <= 0 && to - from > (HOST_DAYS + 1) * DAY) {
            from = to - (HOST_DAYS + 1) * DAY; /* it is backdated to its CA */
        }
        percent = now < to && from < to ? (int)((to - now) * 100 / (to - from)) : 0;
    }
    cert_and_key_fini(&m);
    return percent;
}

bool pki_fingerprint(const char *pem, char out[PKI_FINGERPRINT])
{
    struct cert_and_key m = {NULL, NULL};
    unsigned char sum[32];
    size_t size = sizeof sum;
    bool is = load_libvirt_or_qemu_cert_and_key(pem, NULL, 0, &m) == 0 &&
              gnutls_x509_crt_get_fingerprint(m.cert, GNUTLS_DIG_SHA256, sum, &size) == 0;

    out[0] = '\0';
    is = is && gnutls_hex_encode(&(gnutls_datum_t){sum, sizeof sum}, out, &(size_t){PKI_FINGERPRINT}) == 0;
    cert_and_key_fini(&m);
    return is;
}

bool pki_issued_by_clusterd(const char *pem)
{
    struct cert_and_key m = {NULL, NULL};
    char by[64] = "";
    size_t size = sizeof by;
    bool is = false;

    if (load_libvirt_or_qemu_cert_and_key(pem, NULL, 0, &m) == 0 &&
        gnutls_x509_crt_get_issuer_dn_by_oid(m.cert, GNUTLS_OID_X520_COMMON_NAME, 0, 0, by, &size) == 0) {
        for (unsigned i = 0; i < PKI_PARTS; i++) {
            is = is || strcmp(by, authority[i]) == 0;
        }
    }
    cert_and_key_fini(&m);
    return is;
}
