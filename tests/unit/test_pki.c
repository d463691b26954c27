/*
 * Tests the TLS certificates that the cluster's CA issues for libvirt and QEMU. GnuTLS must accept a host's
 * certificate for that host's names and addresses. It must reject revoked certificates and those from another
 * CA.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <gnutls/x509.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "pki/revoke.h"
#include "common/rc.h"

/* Somebody's own authority, which happens to be named for clusterd. */
#define FOREIGN                                                                                              \
    "-----BEGIN CERTIFICATE-----\n"                                                                          \
    "MIIBXDCCAQKgAwIBAgIUc3r91RDdgZo02K/vX6s5+BvMP4AwCgYIKoZIzj0EAwIw\n"                                     \
    "EzERMA8GA1UEAxMIY2x1c3RlcmQwIBcNMjYxMjIxMTcwMTI5WhgPMjEyNjExMjcx\n"                                     \
    "NzAxMjlaMBMxETAPBgNVBAMTCGNsdXN0ZXJkMFkwEwYHKoZIzj0CAQYIKoZIzj0D\n"                                     \
    "AQcDQgAEGSSjurNS023fAmdi4S/yzox9AlJxOX2SAidmTmAV6tz4VuelLELJD58s\n"                                     \
    "Js7UXRhmzjaPGO+Pe0GTRWOcoSBk9aMyMDAwDwYDVR0TAQH/BAUwAwEB/zAdBgNV\n"                                     \
    "HQ4EFgQUfpEWgAzD17iEm8jLo3B6YN1AssUwCgYIKoZIzj0EAwIDSAAwRQIgE1eD\n"                                     \
    "oBom7mEorYUuXkihuh0HuHT8Eqqif7n9BHH3afQCIQCyBKG8i6f5j5s+Gx/8OfTR\n"                                     \
    "R7JVIFImfQ8s0ajEtgwA3g==\n"                                                                             \
    "-----END CERTIFICATE-----\n"

static struct pki_pair ca, other, host;

static int make(void **unused)
{
    static const char *const also[] = {"10.78.0.1", "fd00::1", "node1.example.org"};
    struct err e = ERR_INIT;

    (void)unused;
    assert_int_equal(pki_make_ca("Büro, Köln", &ca, &e), RC_OK);
    assert_int_equal(pki_make_ca("Büro, Köln", &other, &e), RC_OK);
    assert_int_equal(pki_issue_host_certificate(&ca, "node1", also, 3, &host, &e), RC_OK);
    return 0;
}

static int drop(void **unused)
{
    (void)unused;
    pki_fini(&ca);
    pki_fini(&other);
    pki_fini(&host);
    pki_fini(&host);
    assert_null(host.key);
    return 0;
}

static gnutls_x509_crt_t parse(char *pem)
{
    gnutls_datum_t d = {(unsigned char *)pem, (unsigned)strlen(pem)};
    gnutls_x509_crt_t c;

    assert_int_equal(gnutls_x509_crt_init(&c), 0);
    assert_int_equal(gnutls_x509_crt_import(c, &d, GNUTLS_X509_FMT_PEM), 0);
    return c;
}

/* What a peer that trusts `trusted` makes of the host's certificate. */
static unsigned verify(const struct pki_pair *trusted, const char *name, const char *purpose)
{
    gnutls_x509_crt_t cert = parse(host.cert), root = parse(trusted->cert);
    unsigned char *asked[] = {(unsigned char *)strdup(name), (unsigned char *)strdup(purpose)};
    gnutls_typed_vdata_st data[] = {{GNUTLS_DT_DNS_HOSTNAME, asked[0], 0},
                                    {GNUTLS_DT_KEY_PURPOSE_OID, asked[1], 0}};
    gnutls_x509_trust_list_t list;
    unsigned status = 0;

    assert_int_equal(gnutls_x509_trust_list_init(&list, 0), 0);
    assert_int_equal(gnutls_x509_trust_list_add_cas(list, &root, 1, 0), 1);
    assert_int_equal(gnutls_x509_trust_list_verify_crt2(list, &cert, 1, data, 2, 0, &status, NULL), 0);
    gnutls_x509_trust_list_deinit(list, 1);
    gnutls_x509_crt_deinit(cert);
    free(asked[0]);
    free(asked[1]);
    return status;
}

static void a_certificate_is_valid_for_its_hosts_names_and_addresses(void **unused)
{
    static const char *const names[] = {"node1", "node1.example.org", "10.78.0.1", "fd00::1"};

    (void)unused;
    for (unsigned i = 0; i < sizeof names / sizeof *names; i++) {
        assert_int_equal(verify(&ca, names[i], GNUTLS_KP_TLS_WWW_SERVER), 0);
        assert_int_equal(verify(&ca, names[i], GNUTLS_KP_TLS_WWW_CLIENT), 0);
    }
    assert_true(verify(&ca, "node2", GNUTLS_KP_TLS_WWW_SERVER) & GNUTLS_CERT_UNEXPECTED_OWNER);
    assert_true(verify(&ca, "10.78.0.2", GNUTLS_KP_TLS_WWW_SERVER) & GNUTLS_CERT_UNEXPECTED_OWNER);
}

static void a_certificate_from_another_cluster_with_the_same_name_is_not_trusted(void **unused)
{
    (void)unused;
    assert_true(verify(&other, "node1", GNUTLS_KP_TLS_WWW_SERVER) & GNUTLS_CERT_INVALID);
}

/* libvirt and QEMU check these, and refuse to start without them. */
static void certificates_have_the_extensions_that_libvirt_requires(void **unused)
{
    gnutls_x509_crt_t root = parse(ca.cert), cert = parse(host.cert);
    unsigned usage = 0;
    char dn[256];
    size_t size = sizeof dn;

    (void)unused;
    assert_int_equal(gnutls_x509_crt_get_ca_status(root, NULL), 1);
    assert_int_equal(gnutls_x509_crt_get_key_usage(root, &usage, NULL), 0);
    assert_true(usage & GNUTLS_KEY_KEY_CERT_SIGN);
    assert_int_equal(gnutls_x509_crt_get_ca_status(cert, NULL), 0);
    assert_int_equal(gnutls_x509_crt_get_key_usage(cert, &usage, NULL), 0);
    assert_true(usage & GNUTLS_KEY_DIGITAL_SIGNATURE);
    assert_true(usage & GNUTLS_KEY_KEY_ENCIPHERMENT);
    assert_int_equal(gnutls_x509_crt_get_dn(cert, dn, &size), 0);
    assert_string_equal(dn, "O=Büro\\, Köln,CN=node1");
    assert_true(gnutls_x509_crt_get_activation_time(cert) < time(NULL));
    assert_true(gnutls_x509_crt_get_expiration_time(cert) < gnutls_x509_crt_get_expiration_time(root));
    gnutls_x509_crt_deinit(root);
    gnutls_x509_crt_deinit(cert);
}

static void an_invalid_ca_cannot_issue_a_certificate(void **unused)
{
    char cert[] = "-----BEGIN CERTIFICATE-----\n", key[] = "";
    struct pki_pair none = {cert, key}, made = {NULL, NULL};
    struct err e = ERR_INIT;

    (void)unused;
    assert_int_equal(pki_issue_host_certificate(&none, "node1", NULL, 0, &made, &e), RC_FAILED);
    assert_null(made.cert);
    assert_non_null(strstr(e.msg, "cannot create a host certificate: "));
}

static void valid_dh_parameters_are_provided_for_qemu(void **unused)
{
    char *pem = pki_dh_params();
    gnutls_datum_t d = {(unsigned char *)pem, pem != NULL ? (unsigned)strlen(pem) : 0};
    gnutls_dh_params_t params;

    (void)unused;
    assert_int_equal(gnutls_dh_params_init(&params), 0);
    assert_int_equal(gnutls_dh_params_import_pkcs3(params, &d, GNUTLS_X509_FMT_PEM), 0);
    gnutls_dh_params_deinit(params);
    free(pem);
}

/* An attacker who escapes from a guest can read QEMU's certificate. */
static void the_qemu_certificate_is_not_valid_for_libvirt(void **unused)
{
    struct pki_pair whole = host;

    (void)unused;
    host.cert = pki_extract_libvirt_or_qemu_pem(whole.cert, PKI_QEMU);
    assert_true(verify(&ca, "node1", GNUTLS_KP_TLS_WWW_CLIENT) & GNUTLS_CERT_INVALID);
    free(host.cert);
    host = whole;
}

static void a_host_certificate_with_the_wrong_ca_or_private_key_is_refused(void **unused)
{
    struct pki_pair second, mixed;
    struct err e = ERR_INIT;

    (void)unused;
    assert_int_equal(pki_verify_host_certificate(ca.cert, &host, &e), RC_OK);
    assert_int_equal(pki_verify_host_certificate(other.cert, &host, &e), RC_BAD_INPUT);
    assert_non_null(strstr(e.msg, "a different certificate authority"));
    assert_int_equal(pki_issue_host_certificate(&ca, "node1", NULL, 0, &second, &e), RC_OK);
    mixed = (struct pki_pair){host.cert, second.key};
    assert_int_equal(pki_verify_host_certificate(ca.cert, &mixed, &e), RC_BAD_INPUT);
    assert_non_null(strstr(e.msg, "private key does not match"));
    pki_fini(&second);
}

static void subject_alt_names_and_remaining_validity_are_read_from_a_certificate(void **unused)
{
    static const char *const names[] = {"node1", "10.78.0.1", "fd00::1", "node1.example.org"};
    char name[256];

    (void)unused;
    for (unsigned i = 0; i < 4; i++) {
        assert_true(pki_subject_alt_name(host.cert, i, name));
        assert_string_equal(name, names[i]);
    }
    assert_false(pki_subject_alt_name(host.cert, 4, name));
    assert_false(pki_subject_alt_name("no certificate", 0, name));
    assert_in_range(pki_validity_left_percent(host.cert), 99, 100);
    assert_int_equal(pki_validity_left_percent("no certificate"), 0);
}

static time_t clock_error_s;

/* Replaces the C library's. */
time_t time(time_t *out)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_REALTIME, &now);
    now.tv_sec += clock_error_s;
    if (out != NULL) {
        *out = now.tv_sec;
    }
    return now.tv_sec;
}

static void a_certificate_issued_with_a_clock_ahead_is_valid_after_the_correction(void **unused)
{
    struct pki_pair renewed;

    (void)unused;
    clock_error_s = 15 * 365 * 86400L;
    assert_int_equal(pki_issue_host_certificate(&ca, "node1", NULL, 0, &renewed, NULL), RC_OK);
    assert_in_range(pki_validity_left_percent(renewed.cert), 99, 100);
    clock_error_s = 0;
    assert_int_equal(pki_verify_host_certificate(ca.cert, &renewed, NULL), RC_OK);
    pki_fini(&renewed);
}

static void certificates_issued_by_clusterd_are_recognized(void **unused)
{
    (void)unused;
    assert_true(pki_issued_by_clusterd(ca.cert));
    assert_true(pki_issued_by_clusterd(host.cert));
    assert_false(pki_issued_by_clusterd(FOREIGN));
    assert_false(pki_issued_by_clusterd("no certificate"));
}

/* What a peer that has this list makes of the first part of a certificate. */
static unsigned verify_by(const char *crl, char *pem)
{
    gnutls_x509_crt_t cert = parse(pem), root = parse(ca.cert);
    gnutls_datum_t d = {(unsigned char *)(uintptr_t)crl, (unsigned)strlen(crl)};
    gnutls_x509_trust_list_t list;
    gnutls_x509_crl_t read;
    unsigned status = 0;

    assert_int_equal(gnutls_x509_crl_init(&read), 0);
    assert_int_equal(gnutls_x509_crl_import(read, &d, GNUTLS_X509_FMT_PEM), 0);
    assert_int_equal(gnutls_x509_trust_list_init(&list, 0), 0);
    assert_int_equal(gnutls_x509_trust_list_add_cas(list, &root, 1, 0), 1);
    assert_int_equal(gnutls_x509_trust_list_add_crls(list, &read, 1, GNUTLS_TL_VERIFY_CRL, 0), 1);
    assert_int_equal(gnutls_x509_trust_list_verify_crt2(list, &cert, 1, NULL, 0, 0, &status, NULL), 0);
    gnutls_x509_trust_list_deinit(list, 1);
    gnutls_x509_crt_deinit(cert);
    return status;
}

static void revocation_rejects_only_the_listed_certificate(void **unused)
{
    char serials[PKI_SERIALS_SIZE], list[2 * PKI_SERIALS_SIZE + 10], *crl = NULL;
    struct pki_pair gone;
    struct err e = ERR_INIT;

    (void)unused;
    assert_int_equal(pki_issue_host_certificate(&ca, "node2", NULL, 0, &gone, &e), RC_OK);
    assert_true(pki_format_certificate_serials(gone.cert, serials));
    assert_int_equal(strlen(serials), 65);
    (void)snprintf(list, sizeof list, "0badc0de nonsense %s", serials);
    assert_true(pki_is_revoked(gone.cert, list));
    assert_false(pki_is_revoked(host.cert, list));
    assert_false(pki_is_revoked(gone.cert, ""));
    assert_int_equal(pki_create_revocation_list(&ca, list, &crl, &e), RC_OK);
    assert_true(verify_by(crl, gone.cert) & GNUTLS_CERT_REVOKED);
    assert_int_equal(verify_by(crl, host.cert), 0);
    free(crl);
    assert_int_equal(pki_create_revocation_list(&ca, "", &crl, &e), RC_OK);
    assert_int_equal(verify_by(crl, gone.cert), 0);
    free(crl);
    pki_fini(&gone);
    assert_false(pki_format_certificate_serials("no certificate", serials));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_certificate_is_valid_for_its_hosts_names_and_addresses),
        cmocka_unit_test(a_certificate_from_another_cluster_with_the_same_name_is_not_trusted),
        cmocka_unit_test(certificates_have_the_extensions_that_libvirt_requires),
        cmocka_unit_test(an_invalid_ca_cannot_issue_a_certificate),
        cmocka_unit_test(valid_dh_parameters_are_provided_for_qemu),
        cmocka_unit_test(the_qemu_certificate_is_not_valid_for_libvirt),
        cmocka_unit_test(a_host_certificate_with_the_wrong_ca_or_private_key_is_refused),
        cmocka_unit_test(subject_alt_names_and_remaining_validity_are_read_from_a_certificate),
        cmocka_unit_test(a_certificate_issued_with_a_clock_ahead_is_valid_after_the_correction),
        cmocka_unit_test(certificates_issued_by_clusterd_are_recognized),
        cmocka_unit_test(revocation_rejects_only_the_listed_certificate),
    };

    return cmocka_run_group_tests(tests, make, drop);
}
