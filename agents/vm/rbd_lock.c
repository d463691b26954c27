#include "vm/rbd_lock.h"

#include <string.h>

#include "base/ocf.h"
#include "common/buf.h"
#include "common/clock.h"
#include "common/json.h"
#include "common/rc.h"
#include "disk/rbd_image.h"
#include "volume/ceph_blocklist.h"

#define LIST_S   10
#define ATTEMPTS 4
#define AUTO     "auto " /* ID prefix of the locks that QEMU takes; other locks are ignored */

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

static int blocklist_disk_lock_holders(const struct domain_disk *k, struct err *e)
{
    const char *image = rbd_image_name(k);
    const char *const args[] = {"rbd", "lock", "ls", "--format", "json", "--", image, NULL};
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    CLEANUP(buf_fini) struct buf clients = BUF_INIT;
    char user[CEPH_USER_SIZE];
    int rc;

    rbd_image_get_user(k, user);
    rc = ceph_tool_run(args, &(struct ceph_call){.user = user, .timeout_s = LIST_S, .out = &out}, e);
    if (rc == RC_OK && !rbd_parse_lock_holders((const char *)out.data, &clients)) {
        return err_set(e, RC_BAD_INPUT, "cannot parse the output of 'rbd lock ls %s --format json'", image);
    }
    for (size_t at = 0; rc == RC_OK && at < clients.len; at += strlen((const char *)clients.data + at) + 1) {
        rc = ceph_blocklist_add(user, (const char *)clients.data + at, e);
    }
    return rc;
}

/* If the dead host also ran a monitor or an OSD, Ceph answers only after it has noticed that. */
static int blocklist_with_retries(const struct domain_disk *k, long retry_until_ms, struct err *e)
{
    int rc, attempts = 0;

    do {
        rc = blocklist_disk_lock_holders(k, e);
    } while (rc == RC_TIMED_OUT && ++attempts < ATTEMPTS && monotonic_ms() < retry_until_ms);
    return rc;
}

int rbd_locks_break(const struct domain *d, long retry_ms, struct err *e)
{
    long retry_until_ms = monotonic_ms() + retry_ms;
    int rc = RC_OK;

    for (size_t i = 0; i < d->n_disks && rc == RC_OK; i++) {
        const struct domain_disk *k = &d->disks[i];

        if (k->writable && !k->shareable && disk_is_rbd(k)) {
            rc = blocklist_with_retries(k, retry_until_ms, e);
        }
    }
    return rc;
}
