#include "new_disks.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/new_disks.h"
#include "common/units.h"
#include "domain/clone.h"
#include "output/output.h"
#include "replica/replica_runner.h"
#include "request/client.h"
#include "worker.h"

static int fail(const struct new_disks *n, const struct err *err)
{
    const char *vm = out_text(n->request, "vm"), *option = strstr(err->hint, "--storage");
    struct err reworded = *err;

    if (!n->is_restore) {
        return cli_fail(n->c, err, "cannot create disks for VM '%s'", vm);
    }
    if (option != NULL) { /* `vm restore` has another name for it */
        err_hint(&reworded, "%.*s--volume%s", (int)(option - err->hint), err->hint,
                 option + strlen("--storage"));
    }
    return cli_fail(n->c, &reworded, "cannot restore VM '%s'", vm);
}

static int ask_for_place(struct new_disks *n, const char *volume, const char *near_vm, struct err *err)
{
    struct json_object *args =
        client_args("volume", volume, "near", near_vm, "near_disk", n->near_disk, NULL);

    return client_call(n->c, "disks target", args, &n->place, err);
}

static int name_vm_of_operation(struct cli *c, const char *vm_name, struct err *err)
{
    AUTO_JSON struct json_object *answer = NULL;

    if (c->worker == NULL || c->worker->op == 0 || strcmp(out_text(c->worker->order, "vm"), vm_name) == 0) {
        return 0;
    }
    return client_call(c, "creation name", client_args("vm", vm_name, NULL), &answer, err);
}

int new_disks_init(struct new_disks *n, struct cli *c, const char *vm_name, const char *uuid,
                   const char *volume, const char *near_vm)
{
    char id[40];
    struct err err = ERR_INIT;

    n->c = c;
    if (uuid != NULL) {
        (void)snprintf(n->uuid, sizeof n->uuid, "%s", uuid);
    } else {
        clone_generate_uuid(n->uuid);
    }
    clone_generate_uuid(id);
    id[NEW_DISKS_ID_LENGTH] = '\0';
    id[0] = id[0] == '0' ? 'f' : id[0]; /* a small number would look like a replica's (common/store_path.h) */
    n->request = client_args("id", id, "vm", vm_name, "uuid", n->uuid, NULL);
    put_bool(n->request, "quiet", c->json || c->xml);
    put_bool(n->request, "dry_run", cli_flag(c, "dry-run"));
    put_json(n->request, "disks", json_object_new_array());
    if (ask_for_place(n, volume, near_vm, &err) != 0 || name_vm_of_operation(c, vm_name, &err) != 0) {
        return fail(n, &err);
    }
    put_json(n->request, "place", json_object_get(n->place));
    return 0;
}

struct json_object *new_disks_add(struct new_disks *n, const struct disk_request *disk)
{
    struct json_object *o = client_args("kind", disk->kind, "target", disk->target, "source", disk->source,
                                        "format", disk->format, NULL);

    put_int(o, "size", (int64_t)disk->size);
    append_json(get_json(n->request, "disks"), o);
    return o;
}

static int take_lock(struct new_disks *n, struct err *err)
{
    const struct cli_text path = cli_format(NEW_DISKS_LOCK, out_text(n->request, "id"));

    (void)mkdir("/run/clusterd", 0755); /* clusterd may use another run_dir */
    n->lock = open(path.text, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    return n->lock >= 0 && flock(n->lock, LOCK_SH | LOCK_NB) == 0
               ? 0
               : err_set(err, RC_IO, "cannot lock '%s': %s", path.text, strerror(errno));
}

static void print_plan(const struct new_disks *n)
{
    struct json_object *disks = out_get(n->result, "disks");
    const char *vm = out_text(n->request, "vm");

    for (size_t i = 0; i < out_length(disks); i++) {
        struct json_object *o = json_object_array_get_idx(disks, i);
        uint64_t size = (uint64_t)out_int(o, "size");

        printf("%s: would create %s%s\n", vm, out_text(o, "path"),
               size > 0 ? cli_format(" (%s)", size_text(size).text).text : "");
    }
    printf("%s: needs up to %s now, which volume '%s' has\n", vm,
           size_text((uint64_t)out_int(n->result, "bytes")).text, out_text(n->place, "volume"));
}

/* A role's quota must be able to refuse the disks before they take any space. */
static int report_size_to_cluster(struct new_disks *n, struct err *err)
{
    AUTO_JSON struct json_object *plan = NULL;
    AUTO_JSON struct json_object *answer = NULL;
    struct json_object *args;
    int64_t bytes = 0;
    int rc;

    if (n->c->worker == NULL || !get_bool(n->c->worker->order, "typed")) {
        return 0;
    }
    put_bool(n->request, "dry_run", true);
    rc = replica_runner_run_action(n->c, "create-disks", n->request, NULL, &plan, err);
    put_bool(n->request, "dry_run", false);
    if (rc != 0) {
        return rc;
    }
    for (size_t i = 0; i < out_length(out_get(plan, "disks")); i++) {
        const char *kind = out_text(json_object_array_get_idx(out_get(n->request, "disks"), i), "kind");

        if (strcmp(kind, "file") != 0 && strcmp(kind, "cloud-init") != 0) {
            bytes += out_int(json_object_array_get_idx(out_get(plan, "disks"), i), "size");
        }
    }
    args = client_args("vm", out_text(n->request, "vm"), NULL);
    put_int(args, "disk_bytes", bytes);
    return client_call(n->c, "creation name", args, &answer, err);
}

int new_disks_create(struct new_disks *n)
{
    bool is_dry_run = out_bool(n->request, "dry_run");
    struct err err = ERR_INIT;

    if (out_length(out_get(n->request, "disks")) == 0 && !n->is_restore) {
        return 0;
    }
    if ((!is_dry_run && (report_size_to_cluster(n, &err) != 0 || take_lock(n, &err) != 0)) ||
        replica_runner_run_action(n->c, n->is_restore ? "restore" : "create-disks", n->request, NULL,
                                  &n->result, &err) != 0) {
        return fail(n, &err);
    }
    if (is_dry_run && !out_bool(n->request, "quiet")) {
        print_plan(n);
    }
    return 0;
}

bool new_disks_describe(const struct new_disks *n, struct spec_drive *drive)
{
    struct json_object *o = out_find(out_get(n->result, "disks"), "target", drive->target);

    if (o != NULL) {
        drive->file = get_text(o, "path");
        drive->format = get_text(o, "format");
        drive->source_xml = get_text(o, "source_xml");
    }
    return o != NULL;
}

struct json_object *new_disks_list_paths(const struct new_disks *n)
{
    struct json_object *disks = out_get(n->result, "disks"), *paths = json_object_new_array();

    for (size_t i = 0; i < out_length(disks); i++) {
        append_text(paths, get_text(json_object_array_get_idx(disks, i), "path"));
    }
    return paths;
}

static int run_settle_action(const struct new_disks *n, bool keep, struct err *err)
{
    AUTO_JSON struct json_object *result = NULL;
    AUTO_JSON struct json_object *request =
        client_args("home", get_text(n->place, "home"), "id", get_text(n->request, "id"), NULL);

    put_bool(request, "keep", keep);
    return replica_runner_run_action(n->c, "settle-disks", request, NULL, &result, err);
}

int new_disks_keep(struct new_disks *n)
{
    struct err err = ERR_INIT;

    return n->lock < 0 || run_settle_action(n, true, &err) == 0 ? 0 : fail(n, &err);
}

void new_disks_fini(struct new_disks *n)
{
    struct err err = ERR_INIT;

    if (n->lock >= 0 && close(n->lock) == 0 && run_settle_action(n, false, &err) != 0) {
        cli_note(n->c, "%s: %s; the cluster deletes them later unless a VM uses them",
                 out_text(n->request, "vm"), out_clean(err.msg));
    }
    json_object_put(n->place);
    json_object_put(n->request);
    json_object_put(n->result);
    *n = (struct new_disks)NEW_DISKS_INIT;
}
