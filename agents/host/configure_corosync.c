/* configure_corosync.c - the cluster's configuration and key, on a host that has none. */
#include "configure.h"

#include <gnutls/gnutls.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "corosync_conf.h"
#include "base/files.h"

static const char *text_of(struct json_object *o, const char *key)
{
    return json_object_get_string(json_object_object_get(o, key));
}

/* Whether the host has a cluster's configuration; one of another cluster is refused. */
static int look(const char *cluster, bool *member, struct err *err)
{
    struct corosync_conf *conf = calloc(1, sizeof *conf);
    struct buf text = BUF_INIT;
    int rc = files_read(COROSYNC_CONF, COROSYNC_MAX, &text, err);

    if (conf == NULL) {
        abort();
    }
    *member = false;
    if (rc == RC_OK) {
        corosync_conf_read((const char *)text.data, conf);
        *member = !corosync_conf_is_free(conf);
        if (*member && strcmp(conf->cluster, cluster) != 0) {
            rc = err_set(err, RC_REFUSED, "this host belongs to cluster '%s'", conf->cluster);
            err_hint(err, "take it out there first: clusterctl node remove");
        }
    }
    buf_fini(&text);
    free(conf);
    return rc == RC_NOT_FOUND ? RC_OK : rc;
}

/* The host's own key; a member that has another one belongs to another cluster of the same name. */
static int put_key(const char *base64, bool member, bool *changed, struct err *err)
{
    gnutls_datum_t in = {(unsigned char *)(uintptr_t)base64, (unsigned)strlen(base64)}, key = {NULL, 0};
    struct buf old = BUF_INIT;
    int rc = files_read(COROSYNC_KEY, COROSYNC_MAX, &old, err);

    if (rc != RC_OK && rc != RC_NOT_FOUND) {
        return rc;
    }
    if (gnutls_base64_decode2(&in, &key) != 0 || key.size < 128) {
        rc = err_set(err, RC_BAD_INPUT, "the key for corosync is none");
    } else if (rc == RC_OK && old.len == key.size && memcmp(old.data, key.data, key.size) == 0) {
        rc = RC_OK;
    } else if (rc == RC_OK && member) {
        rc = err_set(err, RC_REFUSED, "this host has the key of another cluster of the same name");
    } else {
        rc = files_replace(COROSYNC_KEY, key.data, key.size, 0400, err);
        *changed = rc == RC_OK;
    }
    buf_fini(&old);
    gnutls_free(key.data);
    return rc;
}

int configure_allowed(struct json_object *request, struct err *err)
{
    const char *cluster = text_of(request, "cluster");
    bool member;

    return cluster == NULL ? err_set(err, RC_BAD_INPUT, "the request names no cluster")
                           : look(cluster, &member, err);
}

int configure_corosync(struct json_object *request, struct json_object *result, bool *changed,
                       struct err *err)
{
    const char *cluster = text_of(request, "cluster"), *conf = text_of(request, "corosync_conf"),
               *key = text_of(request, "authkey");
    bool member = false;
    int rc = look(cluster, &member, err);

    rc = rc != RC_OK || key == NULL ? rc : files_mkdirs(COROSYNC_DIR, 0755, err);
    rc = rc != RC_OK || key == NULL ? rc : put_key(key, member, changed, err);
    if (rc == RC_OK && *changed) {
        configure_done(result, "the cluster's key is in " COROSYNC_KEY);
    }
    if (rc == RC_OK && conf != NULL && !member) { /* a member's own is clusterd's, and the operator's */
        rc = files_replace(COROSYNC_CONF, conf, strlen(conf), 0644, err);
        *changed = true;
        if (rc == RC_OK) {
            configure_done(result, COROSYNC_CONF " has cluster '%s'", cluster);
        }
    }
    return rc;
}
