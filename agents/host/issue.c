/* issue.c - what makes hosts one cluster's: corosync's key, and certificates of the cluster's authorities. */
#include "host.h"

#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "corosync_conf.h"
#include "base/files.h"
#include "pki/pki.h"

#define PEM_MAX   65536
#define KEY_SIZE  256 /* as corosync-keygen makes it */
#define NAMES_MAX 16  /* of one host, beside its own */

static int put_authkey(bool fresh, struct json_object *result, struct err *err)
{
    unsigned char made[KEY_SIZE];
    struct buf own = BUF_INIT;
    gnutls_datum_t key = {made, sizeof made}, text = {NULL, 0};
    int rc = fresh ? RC_OK : files_read(COROSYNC_KEY, COROSYNC_MAX, &own, err);

    if (rc == RC_OK && !fresh) {
        key = (gnutls_datum_t){own.data, (unsigned)own.len};
    }
    if (rc == RC_OK && ((fresh && gnutls_rnd(GNUTLS_RND_KEY, made, sizeof made) != 0) ||
                        gnutls_base64_encode2(&key, &text) != 0)) {
        rc = err_set(err, RC_FAILED, "cannot make a key for corosync");
    }
    if (rc == RC_OK) {
        (void)json_object_object_add(result, "authkey",
                                     json_object_new_string_len((char *)text.data, (int)text.size));
    }
    gnutls_free(text.data);
    buf_fini(&own);
    return rc;
}

static int read_pem(const char *path, char **text, struct err *err)
{
    struct buf b = BUF_INIT;
    int rc = files_read(path, PEM_MAX, &b, err);

    if (rc == RC_OK && (*text = strdup((const char *)b.data)) == NULL) {
        rc = err_set(err, RC_NO_MEMORY, "there is no memory left");
    }
    buf_fini(&b);
    return rc;
}

/* One host's part of `pki`. */
static int put_host(const struct pki_pair *ca, struct json_object *host, struct json_object *all,
                    struct err *err)
{
    const char *name = json_object_get_string(json_object_object_get(host, "name")), *also[NAMES_MAX];
    struct json_object *addresses = json_object_object_get(host, "addresses"), *o;
    size_t n = json_object_is_type(addresses, json_type_array) ? json_object_array_length(addresses) : 0;
    struct pki_pair own = {NULL, NULL};
    int rc;

    if (name == NULL || n > NAMES_MAX) {
        return err_set(err, RC_BAD_INPUT, "a host has no name, or more than %d addresses", NAMES_MAX);
    }
    for (size_t i = 0; i < n; i++) {
        also[i] = json_object_get_string(json_object_array_get_idx(addresses, i));
        if (also[i] == NULL) {
            return err_set(err, RC_BAD_INPUT, "an address of '%.63s' is none", name);
        }
    }
    rc = pki_issue(ca, name, also, (unsigned)n, &own, err);
    if (rc == RC_OK) {
        o = json_object_new_object();
        put_text(o, "ca", ca->cert);
        put_text(o, "ca_key", ca->key);
        put_text(o, "cert", own.cert);
        put_text(o, "key", own.key);
        (void)json_object_object_add(all, name, o);
    }
    pki_fini(&own);
    return rc;
}

int issue(struct json_object *request, struct json_object *result, struct err *err)
{
    const char *cluster = json_object_get_string(json_object_object_get(request, "cluster"));
    struct json_object *hosts = json_object_object_get(request, "hosts"), *all = json_object_new_object();
    size_t n = json_object_is_type(hosts, json_type_array) ? json_object_array_length(hosts) : 0;
    struct pki_pair ca = {NULL, NULL};
    int rc =
        cluster != NULL
            ? put_authkey(json_object_get_boolean(json_object_object_get(request, "new_key")), result, err)
            : err_set(err, RC_BAD_INPUT, "the request names no cluster");

    (void)json_object_object_add(result, "pki", all);
    if (rc == RC_OK && n > 0 && json_object_get_boolean(json_object_object_get(request, "new_ca"))) {
        rc = pki_make_ca(cluster, &ca, err);
    } else if (rc == RC_OK && n > 0) {
        rc = read_pem(PKI_DIR "/ca.pem", &ca.cert, err);
        rc = rc == RC_OK ? read_pem(PKI_DIR "/ca.key", &ca.key, err) : rc;
    }
    for (size_t i = 0; i < n && rc == RC_OK; i++) {
        rc = put_host(&ca, json_object_array_get_idx(hosts, i), all, err);
    }
    pki_fini(&ca);
    return rc;
}
