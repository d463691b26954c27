#include "pki/api_ca.h"

#include <glib.h>
#include <gnutls/abstract.h>
#include <gnutls/crypto.h>
#include <nettle/bignum.h>
#include <nettle/ecc-curve.h>
#include <nettle/ecc.h>

#include "common/cleanup.h"
#include "pki/certificate.h"

/* Changing this text would replace the CA that clients trust. */
#define CA_NAME "clusterd API CA"

#define SERVER_DAYS 90
#define P256_BYTES  32

/* Uses Nettle, because GnuTLS has no such function. Returns false if `secret` is too large for a private key,
 * which has a probability of 2^-32. */
static bool compute_public_key(const uint8_t secret[P256_BYTES], uint8_t x[P256_BYTES], uint8_t y[P256_BYTES])
{
    struct ecc_scalar scalar;
    struct ecc_point point;
    mpz_t number, point_x, point_y;
    bool is_valid;

    ecc_scalar_init(&scalar, nettle_get_secp_256r1());
    ecc_point_init(&point, nettle_get_secp_256r1());
    mpz_inits(number, point_x, point_y, NULL);
    nettle_mpz_set_str_256_u(number, P256_BYTES, secret);
    is_valid = ecc_scalar_set(&scalar, number) != 0;
    if (is_valid) {
        ecc_point_mul_g(&point, &scalar);
        ecc_point_get(&point, point_x, point_y);
        nettle_mpz_get_str_256(P256_BYTES, x, point_x);
        nettle_mpz_get_str_256(P256_BYTES, y, point_y);
    }
    mpz_clears(number, point_x, point_y, NULL);
    ecc_point_clear(&point);
    ecc_scalar_clear(&scalar);
    return is_valid;
}

static int derive_key(gnutls_x509_privkey_t cluster_key, gnutls_x509_privkey_t key)
{
    uint8_t secret[P256_BYTES], x[P256_BYTES], y[P256_BYTES];
    gnutls_datum_t seed = {NULL, 0};
    int rc = gnutls_x509_privkey_export_ecc_raw(cluster_key, NULL, NULL, NULL, &seed);

    rc = rc == 0
             ? gnutls_hmac_fast(GNUTLS_MAC_SHA256, seed.data, seed.size, CA_NAME, sizeof CA_NAME - 1, secret)
             : rc;
    while (rc == 0 && !compute_public_key(secret, x, y)) {
        secret[0] = 0;
    }
    rc = rc == 0 ? gnutls_x509_privkey_import_ecc_raw(
                       key, GNUTLS_ECC_CURVE_SECP256R1, &(gnutls_datum_t){x, sizeof x},
                       &(gnutls_datum_t){y, sizeof y}, &(gnutls_datum_t){secret, sizeof secret})
                 : rc;
    gnutls_free(seed.data);
    return rc;
}

/* Every field comes from the cluster's CA, so each node writes the same bytes. */
static int make_ca(const struct cert_and_key *cluster, const char *cluster_name, struct cert_and_key *ca)
{
    unsigned char serial[SERIAL_BYTES];
    size_t size = sizeof serial;
    int rc = gnutls_x509_privkey_init(&ca->key);

    rc = rc == 0 ? derive_key(cluster->key, ca->key) : rc;
    rc = rc == 0
             ? init_certificate(ca, cluster_name, CA_NAME, gnutls_x509_crt_get_activation_time(cluster->cert),
                                gnutls_x509_crt_get_expiration_time(cluster->cert))
             : rc;
    rc = rc == 0 ? gnutls_x509_crt_get_serial(cluster->cert, serial, &size) : rc;
    rc = rc == 0 ? gnutls_x509_crt_set_serial(ca->cert, serial, size) : rc;
    rc = rc == 0 ? gnutls_x509_crt_set_basic_constraints(ca->cert, 1, 0) : rc;
    rc = rc == 0 ? gnutls_x509_crt_set_key_usage(ca->cert, GNUTLS_KEY_KEY_CERT_SIGN) : rc;
    rc = rc == 0 ? set_key_identifiers(ca->cert, ca->cert) : rc;
    return rc == 0 ? gnutls_x509_crt_sign2(ca->cert, ca->cert, ca->key, GNUTLS_DIG_SHA256,
                                           GNUTLS_PRIVKEY_FLAG_REPRODUCIBLE)
                   : rc;
}

static int make_server(const struct cert_and_key *ca, const char *cluster_name, const char *const *names,
                       struct cert_and_key *server)
{
    int rc = generate_key_and_init_certificate(server, cluster_name, "clusterd API", SERVER_DAYS);

    rc = rc == 0 ? gnutls_x509_crt_set_basic_constraints(server->cert, 0, -1) : rc;
    rc = rc == 0 ? gnutls_x509_crt_set_key_usage(server->cert, GNUTLS_KEY_DIGITAL_SIGNATURE) : rc;
    rc = rc == 0 ? gnutls_x509_crt_set_key_purpose_oid(server->cert, GNUTLS_KP_TLS_WWW_SERVER, 0) : rc;
    for (; *names != NULL && rc == 0; names++) {
        rc = add_subject_alt_name(server->cert, *names);
    }
    rc = rc == 0 ? set_key_identifiers(server->cert, ca->cert) : rc;
    return rc == 0 ? gnutls_x509_crt_sign2(server->cert, ca->cert, ca->key, GNUTLS_DIG_SHA256, 0) : rc;
}

int api_ca_issue(const struct pki_pair *cluster_ca, const char *const *names, char **api_ca,
                 struct pki_pair *server, struct err *err)
{
    CLEANUP(cert_and_key_fini) struct cert_and_key cluster = {}, ca = {}, issued = {};
    char cluster_name[256] = "";
    gnutls_datum_t pem = {};
    int rc = load_libvirt_or_qemu_cert_and_key(cluster_ca->cert, cluster_ca->key, PKI_LIBVIRT, &cluster);

    *server = (struct pki_pair){};
    rc = rc == 0 ? read_cluster_name(cluster.cert, cluster_name, sizeof cluster_name) : rc;
    rc = rc == 0 ? make_ca(&cluster, cluster_name, &ca) : rc;
    rc = rc == 0 ? make_server(&ca, cluster_name, names, &issued) : rc;
    rc = rc == 0 ? gnutls_x509_crt_export2(ca.cert, GNUTLS_X509_FMT_PEM, &pem) : rc;
    *api_ca = g_strndup((const char *)pem.data, pem.size);
    gnutls_free(pem.data);
    rc = rc == 0 ? export_pem(&issued, server) : rc;
    return rc == 0 ? 0 : set_creation_error(err, "the API's certificate", rc);
}
