/* site_key.c - what another cluster needs to know this one, and to be accepted by it. */
#include "host.h"

#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <stdio.h>

#include "common/rc.h"
#include "base/files.h"
#include "network.h"
#include "pki/pki.h"

#define PEM_MAX      65536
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

/* A new one, and its hash, which is all that this cluster keeps of it. */
static int put_secret(struct json_object *result, struct err *err)
{
    unsigned char made[SECRET_BYTES], hash[HASH_BYTES];
    const char *text;

    if (gnutls_rnd(GNUTLS_RND_KEY, made, sizeof made) != 0) {
        return err_set(err, RC_FAILED, "cannot make a secret");
    }
    put_hex(result, "secret", made, sizeof made);
    text = json_object_get_string(json_object_object_get(result, "secret"));
    if (gnutls_hash_fast(GNUTLS_DIG_SHA256, text, 2 * sizeof made, hash) != 0) {
        return err_set(err, RC_FAILED, "cannot make a secret");
    }
    put_hex(result, "hash", hash, sizeof hash);
    return RC_OK;
}

int site_key(struct json_object *request, struct json_object *result, struct err *err)
{
    char authority[PKI_FINGERPRINT];
    struct buf ca = BUF_INIT;
    int rc = files_read(PKI_DIR "/ca.pem", PEM_MAX, &ca, err);

    (void)request;
    if (rc == RC_OK && !pki_fingerprint((const char *)ca.data, authority)) {
        rc = err_set(err, RC_CORRUPT, "'" PKI_DIR "/ca.pem' has no certificate");
    }
    if (rc != RC_OK) {
        err_hint(err, "clusterctl cluster setup gives the cluster its certificates");
    } else {
        put_text(result, "authority", authority);
        (void)json_object_object_add(result, "firewalls", network_firewalls());
        rc = put_secret(result, err);
    }
    buf_fini(&ca);
    return rc;
}
