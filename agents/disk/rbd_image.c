#include "disk/rbd_image.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/bounded.h"
#include "base/ocf.h"
#include "common/clock.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "domain/xml_read.h"

#define PREFIX        "rbd:"
#define ANSWER_S      90    /* a change first waits until the lock of a dead client has expired */
#define CLIENT_END_MS 45000 /* Ceph drops a dead client after osd_client_watch_timeout, by default 30 s */
#define MIRRORS_S     10
#define POLL_MS       1000

bool disk_is_rbd(const struct domain_disk *disk)
{
    return strncmp(disk->source, PREFIX, strlen(PREFIX)) == 0;
}

const char *rbd_image_name(const struct domain_disk *disk)
{
    return disk->source + strlen(PREFIX);
}

void rbd_image_get_user(const struct domain_disk *disk, char out[CEPH_USER_SIZE])
{
    AUTO_XML_TEXT xmlChar *in_source = xml_value_at_path(disk->source_node, "auth@username");
    AUTO_XML_TEXT xmlChar *in_disk = xml_value_at_path(disk->node, "auth@username"); /* the older syntax */
    const char *user = (const char *)(in_source != NULL ? in_source : in_disk);

    (void)snprintf(out, CEPH_USER_SIZE, "%s", user != NULL && strchr(user, '/') == NULL ? user : "admin");
}

bool rbd_host_lacks_access(int rc)
{
    return rc == RC_NOT_FOUND || rc == RC_DENIED;
}

static int run_on_image(const struct domain_disk *disk, const char *const *args, struct ceph_call *call,
                        struct err *e)
{
    char user[CEPH_USER_SIZE];
    int rc;

    rbd_image_get_user(disk, user);
    call->user = user;
    rc = ceph_tool_run(args, call, e);
    call->user = NULL;
    if (rc != RC_OK) {
        err_wrap(e, "disk %s", disk->target);
    }
    return rc;
}

static int change_image(const struct domain_disk *disk, const char *const *args, struct err *e)
{
    return run_on_image(disk, args, &(struct ceph_call){.timeout_s = ANSWER_S}, e);
}

/* The caller owns *answer, which has the given type. An object is empty if there is no output or no image. */
static int query_image(const struct domain_disk *disk, const char *const *args, enum json_type type,
                       struct json_object **answer, struct err *e)
{
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    struct ceph_call call = {.timeout_s = ANSWER_S, .out = &out};
    int rc = run_on_image(disk, args, &call, e);
    bool is_empty = rc == RC_OK ? out.len == 1 : call.status == ENOENT;

    *answer = rc == RC_OK ? json_tokener_parse((const char *)out.data) : NULL;
    if (is_empty && type == json_type_object) {
        *answer = json_object_new_object();
        return RC_OK;
    }
    if (rc == RC_OK && !json_object_is_type(*answer, type)) {
        json_object_put(STEAL(*answer));
        return err_set(e, RC_BAD_INPUT, "cannot parse the output of 'rbd %s' for '%s'", args[1],
                       rbd_image_name(disk));
    }
    return rc;
}

/* ---- metadata ---- */

int rbd_image_read_metadata(const struct domain_disk *disk, struct json_object **out, struct err *e)
{
    const char *image = rbd_image_name(disk);
    const char *const args[] = {"rbd", "image-meta", "list", "--format", "json", "--", image, NULL};

    return query_image(disk, args, json_type_object, out, e);
}

int rbd_image_set_metadata(const struct domain_disk *disk, const char *key, const char *value, struct err *e)
{
    const char *const args[] = {
        "rbd", "image-meta", value != NULL ? "set" : "remove", "--", rbd_image_name(disk), key, value, NULL};

    return change_image(disk, args, e);
}

/* ---- snapshots ---- */

int rbd_image_has_snapshot(const struct domain_disk *disk, const char *name, bool *out, struct err *e)
{
    const char *const args[] = {"rbd", "snap", "ls", "--format", "json", "--", rbd_image_name(disk), NULL};
    AUTO_JSON struct json_object *snapshots = NULL;
    int rc = query_image(disk, args, json_type_array, &snapshots, e);

    *out = false;
    for (size_t i = 0; i < list_length(snapshots) && !*out; i++) {
        const char *found = get_text(json_object_array_get_idx(snapshots, i), "name");

        *out = found != NULL && strcmp(found, name) == 0;
    }
    return rc;
}

static int run_snapshot_command(const struct domain_disk *disk, const char *command, const char *name,
                                int timeout_s, struct err *e)
{
    const char *const args[] = {
        "rbd", "snap", command, "--no-progress", "--snap", name, "--", rbd_image_name(disk), NULL};

    return run_on_image(disk, args, &(struct ceph_call){.timeout_s = timeout_s}, e);
}

int rbd_image_create_snapshot(const struct domain_disk *disk, const char *name, struct err *e)
{
    return run_snapshot_command(disk, "create", name, ANSWER_S, e);
}

int rbd_image_remove_snapshot(const struct domain_disk *disk, const char *name, struct err *e)
{
    return run_snapshot_command(disk, "rm", name, ANSWER_S, e);
}

int rbd_image_roll_back(const struct domain_disk *disk, const char *name, struct err *e)
{
    long left_s = ocf_left_ms() / 1000;

    return run_snapshot_command(disk, "rollback", name, left_s > 1 ? (int)left_s : 1, e);
}

/* ---- clients ---- */

/* rbd-mirror watches each mirrored image, but does not use it. As in librbd, it is recognized by also
 * watching the object rbd_mirroring. After a failure, `out` is empty. */
static void list_mirror_daemons(const struct domain_disk *disk, struct buf *out)
{
    char pool[PATH_MAX], *image, *space;

    (void)snprintf(pool, sizeof pool, "%s", rbd_image_name(disk));
    image = strrchr(pool, '/');
    if (image == NULL) {
        return;
    }
    *image = '\0';
    space = strchr(pool, '/'); /* POOL/NAMESPACE/IMAGE */
    if (space != NULL) {
        *space++ = '\0';
    }
    const char *const args[] = {
        "rados", "listwatchers", "rbd_mirroring", "--pool", pool, "--namespace", space != NULL ? space : "",
        NULL};

    if (run_on_image(disk, args, &(struct ceph_call){.timeout_s = MIRRORS_S, .out = out},
                     &(struct err)ERR_INIT) != RC_OK) {
        out->len = 0;
    }
}

static size_t count_mirror_daemons(const struct domain_disk *disk, struct json_object *watchers)
{
    CLEANUP(buf_fini) struct buf mirrors = BUF_INIT;
    size_t count = 0;

    list_mirror_daemons(disk, &mirrors);
    for (size_t i = 0; i < list_length(watchers) && mirrors.len > 0; i++) {
        const char *address = get_text(json_object_array_get_idx(watchers, i), "address");
        char entry[128];

        (void)snprintf(entry, sizeof entry, "watcher=%s ", address != NULL ? address : "");
        count += strstr((const char *)mirrors.data, entry) != NULL;
    }
    return count;
}

int rbd_image_wait_for_clients(const struct domain_disk *disk, size_t allowed, struct err *e)
{
    const char *const args[] = {"rbd", "status", "--format", "json", "--", rbd_image_name(disk), NULL};
    long until = monotonic_ms() + CLIENT_END_MS;

    for (;;) {
        AUTO_JSON struct json_object *status = NULL;
        int rc = query_image(disk, args, json_type_object, &status, e);
        struct json_object *watchers = get_json(status, "watchers");
        size_t clients = list_length(watchers);

        if (rc != RC_OK || clients <= allowed || clients - count_mirror_daemons(disk, watchers) <= allowed) {
            return rc;
        }
        if (monotonic_ms() >= until || bounded_cancelled()) {
            (void)err_set(e, RC_BUSY, "another Ceph client has the image of disk %s open", disk->target);
            err_hint(e, "find the client and stop it: rbd status %s", rbd_image_name(disk));
            return RC_BUSY;
        }
        ocf_sleep_ms(POLL_MS);
    }
}
