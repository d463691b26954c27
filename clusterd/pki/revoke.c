/* revoke.c - creates certificate revocation lists (CRLs) with GnuTLS. */
#include "pki/revoke.h"

#include <gnutls/x509.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/rc.h"

#define DAY          86400L
#define SERIAL_BYTES (PKI_SERIAL_SIZE / 2)

static int read_cert(const char *pem, enum pki_part part, gnutls_x509_crt_t *cert)
{
    char *text = pki_extract_libvirt_or_qemu_pem(pem, part);
    gnutls_datum_t d = {(unsigned char *)text, text != NULL ? (unsigned)strlen(text) : 0};
    int rc = gnutls_x509_crt_init(cert);

    rc = rc == 0 ? gnutls_x509_crt_import(*cert, &d, GNUTLS_X509_FMT_PEM) : rc;
    free(text);
    return rc;
}

bool pki_format_certificate_serials(const char *cert, char out[PKI_SERIALS_SIZE])
{
    size_t at = 0;
    bool is = true;

    for (enum pki_part part = 0; part < PKI_PARTS && is; part++) {
        gnutls_x509_crt_t c = NULL;
        unsigned char serial[SERIAL_BYTES];
        size_t size = sizeof serial;

        is = read_cert(cert, part, &c) == 0 && gnutls_x509_crt_get_serial(c, serial, &size) == 0;
        for (size_t i = 0; is && i < size; i++) {
            at += (size_t)snprintf(out + at, 3, "%02x", serial[i]);
        }
        out[at] = part + 1 < PKI_PARTS ? ' ' : '\0';
        at++;
        gnutls_x509_crt_deinit(c);
    }
    out[0] = is ? out[0] : '\0';
    return is;
}

/* Parses the next valid serial number at *cursor, and advances *cursor past it. Returns false at the end of
 * the list. */
static bool next_serial(const char **cursor, unsigned char serial[SERIAL_BYTES], size_t *size)
{
    for (;;) {
        const char *word = *cursor + strspn(*cursor, " ");
        size_t n = strcspn(word, " ");

        *cursor = word + n;
        if (n == 0) {
            return false;
        }
        *size = SERIAL_BYTES;
        if (n % 2 == 0 && n / 2 <= SERIAL_BYTES && strspn(word, "0123456789abcdef") >= n &&
            gnutls_hex2bin(word, n, serial, size) == 0) {
            return true;
        }
    }
}

bool pki_der_is_revoked(const gnutls_datum_t *der, const char *revoked_serials)
{
    unsigned char own[SERIAL_BYTES], listed[SERIAL_BYTES];
    size_t own_size = sizeof own, size = 0;
    gnutls_x509_crt_t cert = NULL;
    bool is = gnutls_x509_crt_init(&cert) != 0 ||
              gnutls_x509_crt_import(cert, der, GNUTLS_X509_FMT_DER) != 0 ||
              gnutls_x509_crt_get_serial(cert, own, &own_size) != 0;

    gnutls_x509_crt_deinit(cert);
    while (!is && next_serial(&revoked_serials, listed, &size)) {
        is = size == own_size && memcmp(own, listed, size) == 0;
    }
    return is;
}

bool pki_is_revoked(const char *cert, const char *revoked_serials)
{
    char own[PKI_SERIALS_SIZE];
    const char *at = own;

    if (!pki_format_certificate_serials(cert, own)) {
        return false;
    }
    for (size_t n; *at != '\0'; at += n + (at[n] == ' ')) {
        n = strcspn(at, " ");
        for (const char *found = revoked_serials; n > 0 && *found != '\0'; found += strspn(found, " ")) {
            size_t m = strcspn(found, " ");

            if (m == n && memcmp(found, at, n) == 0) {
                return true;
            }
            found += m;
        }
    }
    return false;
}

/* The CRL stays valid as long as the CA, because an expired CRL would invalidate all certificates. */
static int fill_crl(gnutls_x509_crl_t crl, gnutls_x509_crt_t ca, const char *revoked_serials)
{
    time_t now = time(NULL);
    unsigned char serial[SERIAL_BYTES];
    size_t size = 0;
    int rc = gnutls_x509_crl_set_version(crl, 2);

    /* backdated, so that hosts with slow clocks accept the CRL. */
    rc = rc == 0 ? gnutls_x509_crl_set_this_update(crl, now - DAY) : rc;
    rc = rc == 0 ? gnutls_x509_crl_set_next_update(crl, gnutls_x509_crt_get_expiration_time(ca)) : rc;
    while (rc == 0 && next_serial(&revoked_serials, serial, &size)) {
        rc = gnutls_x509_crl_set_crt_serial(crl, serial, size, now - DAY);
    }
    return rc;
}

static int create_libvirt_or_qemu_crl(const struct pki_pair *ca, enum pki_part part,
                                      const char *revoked_serials, gnutls_datum_t *pem)
{
    char *secret = pki_extract_libvirt_or_qemu_pem(ca->key, part);
    gnutls_datum_t d = {(unsigned char *)secret, secret != NULL ? (unsigned)strlen(secret) : 0};
    gnutls_x509_privkey_t key = NULL;
    gnutls_x509_crt_t cert = NULL;
    gnutls_x509_crl_t crl = NULL;
    int rc = read_cert(ca->cert, part, &cert);

    rc = rc == 0 ? gnutls_x509_privkey_init(&key) : rc;
    rc = rc == 0 ? gnutls_x509_privkey_import(key, &d, GNUTLS_X509_FMT_PEM) : rc;
    rc = rc == 0 ? gnutls_x509_crl_init(&crl) : rc;
    rc = rc == 0 ? fill_crl(crl, cert, revoked_serials) : rc;
    rc = rc == 0 ? gnutls_x509_crl_sign2(crl, cert, key, GNUTLS_DIG_SHA256, 0) : rc;
    rc = rc == 0 ? gnutls_x509_crl_export2(crl, GNUTLS_X509_FMT_PEM, pem) : rc;
    gnutls_x509_crl_deinit(crl);
    gnutls_x509_crt_deinit(cert);
    gnutls_x509_privkey_deinit(key);
    if (secret != NULL) {
        gnutls_memset(secret, 0, d.size);
    }
    free(secret);
    return rc;
}

int pki_create_revocation_list(const struct pki_pair *ca, const char *revoked_serials, char **crl,
                               struct err *err)
{
    gnutls_datum_t pem[PKI_PARTS] = {{NULL, 0}};
    int rc = 0;

    *crl = NULL;
    for (enum pki_part part = 0; part < PKI_PARTS && rc == 0; part++) {
        rc = create_libvirt_or_qemu_crl(ca, part, revoked_serials, &pem[part]);
    }
    if (rc == 0 && asprintf(crl, "%.*s%.*s", (int)pem[0].size, (const char *)pem[0].data, (int)pem[1].size,
                            (const char *)pem[1].data) < 0) {
        *crl = NULL;
        rc = GNUTLS_E_MEMORY_ERROR;
    }
    for (enum pki_part part = 0; part < PKI_PARTS; part++) {
        gnutls_free(pem[part].data);
    }
    return rc == 0 ? RC_OK
                   : err_set(err, RC_FAILED, "cannot create the certificate revocation list: %s",
                             gnutls_strerror(rc));
}
