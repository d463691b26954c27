#include "replica/delta/cipher.h"

#include <endian.h>
#include <gnutls/crypto.h>
#include <stdio.h>
#include <string.h>

#include "common/rc.h"
#include "domain/restore.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"
#include "replica/delta/delta.h"

#define X(text)    ((const xmlChar *)(text))
#define LABEL_URI  "https://clusterd.invalid/xml/cipher/1" /* an XML namespace, never fetched */
#define ITERATIONS 4000000 /* about as costly to attack as a LUKS header of QEMU */

/* ---- keys ---- */

static bool expand_key(const gnutls_datum_t *master, const char *purpose, void *out, size_t len)
{
    const gnutls_datum_t info = {(unsigned char *)(uintptr_t)purpose, (unsigned)strlen(purpose)};

    return gnutls_hkdf_expand(GNUTLS_MAC_SHA256, master, &info, out, len) == 0;
}

int cipher_derive(const struct passphrase *p, const char *salt, struct cipher *out, struct err *e)
{
    uint8_t stretched[32], check[16];
    const gnutls_datum_t value = {(unsigned char *)(uintptr_t)p->value, (unsigned)p->len};
    const gnutls_datum_t salt_text = {(unsigned char *)(uintptr_t)salt, (unsigned)strlen(salt)};
    const gnutls_datum_t master = {stretched, sizeof stretched};
    bool ok =
        gnutls_pbkdf2(GNUTLS_MAC_SHA256, &value, &salt_text, ITERATIONS, stretched, sizeof stretched) == 0 &&
        expand_key(&master, "key", out->key, sizeof out->key) &&
        expand_key(&master, "check", check, sizeof check);

    explicit_bzero(stretched, sizeof stretched);
    if (!ok) {
        return err_set(e, RC_FAILED, "GnuTLS cannot derive a key from libvirt secret %s", p->secret);
    }
    memset(&out->label, 0, sizeof out->label);
    memcpy(out->label.secret.uuid, p->secret, sizeof p->secret);
    (void)snprintf(out->label.salt, sizeof out->label.salt, "%s", salt);
    for (size_t i = 0; i < sizeof check; i++) {
        (void)snprintf(out->label.check + 2 * i, 3, "%02x", check[i]);
    }
    return RC_OK;
}

int cipher_derive_again(const struct passphrase *p, const struct cipher_label *label, struct cipher *out,
                        struct err *e)
{
    int rc = cipher_derive(p, label->salt, out, e);

    if (rc != RC_OK || strcmp(out->label.check, label->check) == 0) {
        return rc;
    }
    (void)err_set(e, RC_DENIED, "libvirt secret %s does not hold the passphrase of this recovery point",
                  p->secret);
    err_hint(e, "give it the value that it had at that time: virsh secret-set-value");
    return RC_DENIED;
}

/* ---- blocks ---- */

bool cipher_run_xts(const uint8_t key[CIPHER_KEY_BYTES], bool encrypts, uint64_t number, uint8_t *data,
                    size_t len)
{
    uint64_t tweak[2] = {htole64(number), 0};
    const gnutls_datum_t key_datum = {(unsigned char *)(uintptr_t)key, CIPHER_KEY_BYTES};
    const gnutls_datum_t iv = {(unsigned char *)tweak, sizeof tweak};
    gnutls_cipher_hd_t handle;
    int status;

    if (gnutls_cipher_init(&handle, GNUTLS_CIPHER_AES_256_XTS, &key_datum, &iv) != 0) {
        return false;
    }
    status = encrypts ? gnutls_cipher_encrypt(handle, data, len) : gnutls_cipher_decrypt(handle, data, len);
    gnutls_cipher_deinit(handle);
    return status == 0;
}

static int transform_blocks(const struct cipher *c, bool encrypts, uint64_t offset, uint8_t *data, size_t len,
                            struct err *e)
{
    if (offset % DELTA_BLOCK != 0) {
        return err_set(e, RC_FAILED, "internal error: an encrypted range begins within a block");
    }
    for (size_t at = 0; at < len; at += DELTA_BLOCK) {
        size_t n = len - at < DELTA_BLOCK ? len - at : DELTA_BLOCK;
        bool is_zero = data[at] == 0 && memcmp(data + at, data + at + 1, n - 1) == 0;

        if (!is_zero && !cipher_run_xts(c->key, encrypts, (offset + at) / DELTA_BLOCK, data + at, n)) {
            return err_set(e, RC_FAILED, "GnuTLS cannot run AES-256-XTS");
        }
    }
    return RC_OK;
}

int cipher_encrypt(const struct cipher *c, uint64_t offset, uint8_t *data, size_t len, struct err *e)
{
    return transform_blocks(c, true, offset, data, len, e);
}

int cipher_decrypt(const struct cipher *c, uint64_t offset, uint8_t *data, size_t len, struct err *e)
{
    return transform_blocks(c, false, offset, data, len, e);
}

/* ---- labels ---- */

static xmlNode *find_labels(const xmlDoc *domain)
{
    return restore_find_metadata(domain, LABEL_URI);
}

void cipher_add_label(xmlDoc *domain, const char *disk, const struct cipher_label *label)
{
    xmlNode *all = find_labels(domain), *n;

    all = all != NULL ? all : restore_add_metadata(domain, LABEL_URI, "clusterd-cipher", "disks");
    n = xmlNewChild(all, NULL, X("disk"), NULL);
    (void)xmlSetProp(n, X("target"), X(disk));
    (void)xmlSetProp(n, X("secret"), X(label->secret.uuid));
    (void)xmlSetProp(n, X("salt"), X(label->salt));
    (void)xmlSetProp(n, X("check"), X(label->check));
}

static void copy_attribute(const xmlNode *n, const char *name, char *out, size_t size)
{
    AUTO_XML_TEXT xmlChar *value = xmlGetNoNsProp(n, X(name));

    (void)snprintf(out, size, "%s", value != NULL ? (const char *)value : "");
    xml_printable(out);
}

bool cipher_find_label(const char *xml, const char *disk, struct cipher_label *out)
{
    AUTO_XML_DOC xmlDoc *doc =
        cipher_has_labels(xml) ? xml_read(xml, strlen(xml), "the definition", NULL) : NULL;

    memset(out, 0, sizeof *out);
    for (xmlNode *n = xmlFirstElementChild(find_labels(doc)); n != NULL; n = xmlNextElementSibling(n)) {
        if (xml_value_is(n, "@target", disk)) {
            copy_attribute(n, "secret", out->secret.uuid, sizeof out->secret.uuid);
            copy_attribute(n, "salt", out->salt, sizeof out->salt);
            copy_attribute(n, "check", out->check, sizeof out->check);
            return true;
        }
    }
    return false;
}

bool cipher_has_labels(const char *xml)
{
    return xml != NULL && strstr(xml, LABEL_URI) != NULL;
}

void cipher_remove_labels(xmlDoc *domain)
{
    for (xmlNode *all; (all = find_labels(domain)) != NULL;) {
        xml_remove_element(all);
    }
}
