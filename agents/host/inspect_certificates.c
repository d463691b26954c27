/* inspect_certificates.c - the certificates that libvirt and QEMU take on this host, whoever has made them.
 */
#include "configure_pki.h"

#include <arpa/inet.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "common/buf.h"
#include "common/rc.h"
#include "base/files.h"
#include "pki/pki.h"

#define PEM_MAX (1 << 20)
#define DAY     86400

/* One that is read, with its authority and key. */
struct held {
    gnutls_x509_crt_t cert, ca;
    gnutls_x509_privkey_t key;
};

/* 0, or GnuTLS's code; the caller has initialised what is read into. */
static int import(const char *path, gnutls_x509_crt_t cert, gnutls_x509_privkey_t key)
{
    struct buf b = BUF_INIT;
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
    buf_fini(&b);
    return rc;
}

static bool fits(const struct held *h)
{
    unsigned char a[64], b[64];
    size_t n = sizeof a, m = sizeof b;

    return gnutls_x509_crt_get_key_id(h->cert, 0, a, &n) == 0 &&
           gnutls_x509_privkey_get_key_id(h->key, 0, b, &m) == 0 && n == m && memcmp(a, b, n) == 0;
}

/* Why nobody can use it; NULL: it is good. */
static const char *fault(const struct held *h)
{
    unsigned status = 0, usage = 0, critical;

    if (!fits(h)) {
        return "its key is another one's";
    }
    if (gnutls_x509_crt_list_verify(&h->cert, 1, &h->ca, 1, NULL, 0, 0, &status) < 0) {
        return "it cannot be checked";
    }
    if ((status & GNUTLS_CERT_EXPIRED) != 0) {
        return "it has expired";
    }
    if ((status & GNUTLS_CERT_NOT_ACTIVATED) != 0) {
        return "it is not in force yet: is the host's clock right?";
    }
    if (status != 0) {
        return "it is not from the authority that this host trusts";
    }
    if (gnutls_x509_crt_get_key_usage(h->cert, &usage, &critical) == 0 &&
        (usage & GNUTLS_KEY_KEY_ENCIPHERMENT) == 0) {
        return "its key usage lacks keyEncipherment, which libvirt and QEMU ask for";
    }
    return NULL;
}

static struct json_object *names_of(gnutls_x509_crt_t cert)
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
        (void)json_object_array_add(names, json_object_new_string(text));
    }
}

static void put_authority(struct json_object *o, gnutls_x509_crt_t ca)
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

static bool is_ours(const char *path)
{
    struct buf b = BUF_INIT;
    bool is = files_read(path, PEM_MAX, &b, NULL) == RC_OK && pki_is_ours((const char *)b.data);

    buf_fini(&b);
    return is;
}

/* Adds what is in the place of a certificate, if anything is. */
static void look(struct json_object *all, const char *use, const char *ca, const char *cert, const char *key)
{
    struct json_object *o;
    struct held h;
    struct stat st;

    if (stat(cert, &st) != 0) {
        return;
    }
    o = json_object_new_object();
    (void)gnutls_x509_crt_init(&h.cert);
    (void)gnutls_x509_crt_init(&h.ca);
    (void)gnutls_x509_privkey_init(&h.key);
    put_text(o, "use", use);
    put_text(o, "file", cert);
    put_bool(o, "ours", is_ours(cert));
    if (import(cert, h.cert, NULL) < 0) {
        put_text(o, "fault", "it cannot be read");
    } else {
        put_int(o, "days", (gnutls_x509_crt_get_expiration_time(h.cert) - time(NULL)) / DAY);
        (void)json_object_object_add(o, "names", names_of(h.cert));
        if (import(ca, h.ca, NULL) < 0 || import(key, NULL, h.key) < 0) {
            put_text(o, "fault", "its authority or its key cannot be read");
        } else {
            put_authority(o, h.ca);
            put_text(o, "fault", fault(&h));
        }
    }
    (void)json_object_array_add(all, o);
    gnutls_x509_crt_deinit(h.cert);
    gnutls_x509_crt_deinit(h.ca);
    gnutls_x509_privkey_deinit(h.key);
}

static void look_at_qemu(struct json_object *all, const char *folder, const char *end)
{
    char use[64], ca[512], cert[512], key[512];

    (void)snprintf(use, sizeof use, "QEMU's %s certificate", end);
    (void)snprintf(ca, sizeof ca, "%s/ca-cert.pem", folder);
    (void)snprintf(cert, sizeof cert, "%s/%s-cert.pem", folder, end);
    (void)snprintf(key, sizeof key, "%s/%s-key.pem", folder, end);
    look(all, use, ca, cert, key);
}

void inspect_certificates(struct json_object *request, struct json_object *facts)
{
    struct json_object *all = json_object_new_array();
    char folder[256];

    (void)request;
    look(all, "libvirt's server certificate", "/etc/pki/CA/cacert.pem", "/etc/pki/libvirt/servercert.pem",
         "/etc/pki/libvirt/private/serverkey.pem");
    look(all, "libvirt's client certificate", "/etc/pki/CA/cacert.pem", "/etc/pki/libvirt/clientcert.pem",
         "/etc/pki/libvirt/private/clientkey.pem");
    pki_qemu_folder(folder, sizeof folder);
    look_at_qemu(all, folder, "server");
    look_at_qemu(all, folder, "client");
    (void)json_object_object_add(facts, "certificates", all);
}
