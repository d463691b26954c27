#include "vm/rbd_lock.h"

#include <json-c/json.h>
#include <libxml/tree.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "base/program.h"
#include "common/buf.h"
#include "common/json.h"
#include "common/rc.h"
#include "volume/ceph_blocklist.h"

#define XML(text)     ((const xmlChar *)(text))
#define RBD           "rbd:"
#define CEPH_ANSWER_S "10"    /* seconds until `rbd` times out; Ceph might be unreachable */
#define AUTO          "auto " /* ID prefix of the locks that QEMU takes; other locks are ignored */

/* Gets the Ceph user from the disk's <auth username='…'>. The default is "admin", as in Ceph's tools. */
static void get_ceph_user(const struct domain_disk *k, char out[128])
{
    (void)snprintf(out, 128, "admin");
    for (xmlNode *n = k->source_node != NULL ? k->source_node->children : NULL; n != NULL; n = n->next) {
        xmlChar *name = xmlStrEqual(n->name, XML("auth")) ? xmlGetNoNsProp(n, XML("username")) : NULL;

        if (name != NULL && strchr((char *)name, '/') == NULL) {
            (void)snprintf(out, 128, "%s", (char *)name);
        }
        xmlFree(name);
    }
}

static const char *json_string_or_empty(json_object *lock, const char *key)
{
    json_object *o = NULL;

    return json_object_is_type(lock, json_type_object) && json_object_object_get_ex(lock, key, &o) &&
                   json_object_is_type(o, json_type_string)
               ? json_object_get_string(o)
               : "";
}

/* Appends the address of the lock's holder to `clients` if it is an automatic lock, the kind that QEMU
 * takes on an RBD image. Returns false if the lock has no ID or address. */
static bool append_automatic_lock_holder(const char *lock_id, json_object *lock, struct buf *clients)
{
    const char *client = json_string_or_empty(lock, "address");

    if (*lock_id == '\0' || *client == '\0') {
        return false;
    }
    if (strncmp(lock_id, AUTO, strlen(AUTO)) == 0) {
        buf_raw(clients, client, strlen(client) + 1);
    }
    return true;
}

bool rbd_parse_lock_holders(const char *text, struct buf *clients)
{
    AUTO_JSON json_object *list = json_tokener_parse(text);
    bool good = true;

    if (json_object_is_type(list, json_type_array)) {
        for (size_t i = 0; i < json_object_array_length(list); i++) {
            json_object *lock = json_object_array_get_idx(list, i);

            good = good && append_automatic_lock_holder(json_string_or_empty(lock, "id"), lock, clients);
        }
    } else if (json_object_is_type(list, json_type_object)) {
        JSON_EACH(list, it)
        {
            good = good && append_automatic_lock_holder(json_object_iter_peek_name(&it),
                                                        json_object_iter_peek_value(&it), clients);
        }
    } else {
        good = text[strspn(text, " \n")] == '\0';
    }
    return good && !clients->failed;
}

static int blocklist_disk_lock_holders(const struct domain_disk *k, const char *user, struct err *e)
{
    const char *image = k->source + strlen(RBD);
    const char *const args[] = {"timeout", "-k1", CEPH_ANSWER_S, "rbd",      "--id", user,
                                "lock",    "ls",  image,         "--format", "json", NULL};
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    CLEANUP(buf_fini) struct buf clients = BUF_INIT;
    int rc = program_capture_output(args, &out, e);

    buf_u8(&out, 0);
    if (rc == RC_OK && (out.failed || !rbd_parse_lock_holders((const char *)out.data, &clients))) {
        rc = err_set(e, RC_BAD_INPUT, "cannot parse the output of 'rbd lock ls %s --format json'", image);
    }
    for (size_t at = 0; rc == RC_OK && at < clients.len; at += strlen((const char *)clients.data + at) + 1) {
        rc = ceph_blocklist_add(user, (const char *)clients.data + at, e);
    }
    return rc;
}

static void rewrite_ceph_error_with_hint(const char *user, int rc, struct err *e)
{
    static const char failed[] = "' failed: "; /* drop the text up to here, which blames timeout(1) */
    const char *said = strstr(e->msg, failed);
    char why[sizeof e->msg];

    (void)snprintf(why, sizeof why, "%s", said != NULL ? said + strlen(failed) : e->msg);
    if (rc == RC_NOT_FOUND) {
        (void)err_set(e, rc, "program 'rbd' or 'ceph' is not installed on this host");
        err_hint(e, "apt install ceph-common");
    } else {
        (void)err_set(e, rc, "%s", why);
        err_hint(e,
                 "this host needs /etc/ceph/ceph.client.%s.keyring with the capability \"mon 'profile rbd'\"",
                 user);
    }
}

int rbd_locks_break(const struct domain *d, struct err *e)
{
    int rc = RC_OK;

    for (size_t i = 0; i < d->n_disks && rc == RC_OK; i++) {
        const struct domain_disk *k = &d->disks[i];
        char user[128];

        if (k->writable && !k->shareable && strncmp(k->source, RBD, strlen(RBD)) == 0) {
            get_ceph_user(k, user);
            rc = blocklist_disk_lock_holders(k, ceph_has_keyring(user) ? user : "admin", e);
            if (rc != RC_OK && rc != RC_BAD_INPUT) {
                rewrite_ceph_error_with_hint(user, rc, e);
            }
        }
    }
    return rc;
}
