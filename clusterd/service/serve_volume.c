/* serve_volume.c - handles the `volume` requests. */
#include "service/handler.h"

#include <inttypes.h>
#include <string.h>

#include "common/json_access.h"
#include "common/ocf_agents.h"
#include "common/rate.h"
#include "core/node/zone.h"
#include "core/op/op.h"
#include "core/site/site.h"
#include "core/storage_move/copy.h"
#include "core/volume/volume_identity.h"
#include "domain/domain.h"

static bool vm_has_files_on_volume(const struct state *s, const struct vm *vm, const struct volume *v)
{
    bool has = vm_uses_volume(vm, v) || (vm->copy != NULL && copy_involves_volume(vm->copy, v));

    for (unsigned i = 0; vm->next != NULL && i < vm->next->disks; i++) {
        has = has || vm_volume(s, vm->next->disk[i]) == v;
    }
    return has || vm_home_volume(s, vm) == v;
}

static bool volume_is_unused(const struct state *s, const struct volume *v)
{
    bool used = v->removing || strcmp(s->witness.volume, v->name) == 0;

    used = used || site_storing_replicas_on_volume(s, v->name) != NULL;
    for (unsigned i = 0; i < s->vms && !used; i++) {
        used = vm_has_files_on_volume(s, s->vm[i], v);
    }
    return !used;
}

static void append_disk(void *list, const char *path, const char *user)
{
    (void)user;
    append_text(list, path);
}

/* Adds what `volume list --available` needs to know of the cluster. */
static void put_storage_use(const struct state *s, struct json_object *result)
{
    static const struct vm no_vm; /* so that no VM's storage migration is left out */
    struct json_object *volumes = json_object_new_array(), *disks = json_object_new_array();

    for (unsigned i = 0; i < s->volumes; i++) {
        if (volume_is_unused(s, s->volume[i])) {
            append_text(volumes, s->volume[i]->name);
        }
    }
    copy_for_each_disk_user(s, &no_vm, append_disk, disks);
    put_json(result, "unused_volumes", volumes);
    put_json(result, "used_disks", disks);
}

static int handle_volume_list(struct call *c, struct json_object **result)
{
    *result = answer_wrap("volumes", view_volumes(&c->view));
    if (arg_flag(c, "available")) {
        put_storage_use(c->view.s, *result);
    }
    return 0;
}

static int handle_volume_show(struct call *c, struct json_object **result)
{
    const struct volume *vol = state_volume(c->view.s, arg_text(c, "volume"));

    if (vol == NULL) {
        return refuse_unknown(c, "volume", arg_text(c, "volume"));
    }
    *result = view_volume(&c->view, vol, true);
    return 0;
}

/* Accepts only a normalized absolute path. With ".." or "//", one directory could be added as two volumes,
 * or a volume could contain clusterd's own files. */
static bool path_is_normalized(const char *path)
{
    size_t len = strlen(path);

    if (path[0] != '/' || len <= 1 || len >= PATH_SIZE || path[len - 1] == '/') {
        return false;
    }
    if (strstr(path, "//") != NULL || strstr(path, "/./") != NULL || strstr(path, "/../") != NULL) {
        return false;
    }
    if (len >= 3 && strcmp(path + len - 3, "/..") == 0) {
        return false;
    }
    return strcmp(path + len - 2, "/.") != 0;
}

/* Adds the secret's UUID to the event, in libvirt's canonical form. */
static int add_secret_uuid_to_event(struct call *c)
{
    const char *given = arg_text(c, "secret");
    char uuid[40];

    if (given == NULL || domain_uuid(given, uuid)) {
        return given == NULL ? 0 : event_put(&c->event, "secret", uuid);
    }
    (void)err_set(c->err, RC_USAGE, "'%.60s' is not a valid libvirt secret UUID", given);
    err_hint(c->err, "to list the libvirt secrets of a host: virsh secret-list");
    return RC_USAGE;
}

/* Adds to the event the OCF resource agents that mount an exclusive volume, as a text with one agent name
 * or parameter per line (D5; common/ocf_agents.h). */
static int add_volume_agents_to_event(struct call *c)
{
    struct json_object *words = arg_get(c, "agents");
    struct buf b = BUF_INIT;
    int rc;

    for (size_t i = 0; words != NULL && i < json_object_array_length(words); i++) {
        const char *word = text_at(words, i);

        buf_raw(&b, word, strlen(word));
        buf_u8(&b, '\n');
    }
    buf_u8(&b, 0);
    rc = b.failed        ? err_set(c->err, RC_NO_MEMORY, "out of memory")
         : words == NULL ? 0
                         : ocf_agents_validate_list((const char *)b.data, c->err);
    rc = rc != 0 || words == NULL ? rc : event_put(&c->event, "agents", (const char *)b.data);
    buf_fini(&b);
    return rc;
}

static int refuse_source_path(struct call *c, const char *source)
{
    (void)err_set(c->err, RC_USAGE,
                  "the source '%.255s' of volume '%s' must be a normalized absolute path of at most %d bytes",
                  source, c->event.subject, PATH_SIZE - 1);
    err_hint(c->err, "give the directory where each node mounts the shared file system, such as "
                     "/srv/vms, without '.', '..' or '//'");
    return RC_USAGE;
}

static int handle_volume_add(struct call *c, struct json_object **result)
{
    const char *source = arg_text(c, "source");
    int rc;

    (void)fill_subject(c, result);
    if (strcmp(arg_text(c, "type"), "network") != 0 && !path_is_normalized(source)) {
        return refuse_source_path(c, source);
    }
    c->event.flags |= arg_flag(c, "force") ? EVF_FORCE : 0;
    rc = fill_fields(c, &volume_type);
    rc = rc != 0 ? rc : add_secret_uuid_to_event(c);
    rc = rc != 0 ? rc : add_volume_agents_to_event(c);
    return rc != 0 ? rc : event_putf(&c->event, "path", "%s/%s", c->ctx->volume_dir, c->event.subject);
}

static int add_source_to_event(struct call *c, const char *source)
{
    return path_is_normalized(source) ? event_put(&c->event, "source", source)
                                      : refuse_source_path(c, source);
}

static int add_setting_to_event(struct call *c, const char *key, const char *value)
{
    uint64_t limit;

    if (strcmp(key, "source") == 0) {
        return add_source_to_event(c, value);
    }
    if (strcmp(key, "zone") == 0) {
        return event_put(&c->event, key, value);
    }
    if (strcmp(key, "limit") != 0) {
        (void)err_set(c->err, RC_USAGE, "'%s' is not a volume setting", key);
        err_hint(c->err, "the volume settings are 'limit', 'source' and 'zone'");
        return RC_USAGE;
    }
    if (!rate_parse(value, &limit)) {
        (void)err_set(c->err, RC_USAGE, "'%.63s' is not a valid rate for 'limit'", value);
        err_hint(c->err, RATE_HELP);
        return RC_USAGE;
    }
    return event_putf(&c->event, "limit", "%" PRIu64, limit);
}

static int handle_volume_set(struct call *c, struct json_object **result)
{
    (void)fill_subject(c, result);
    if (state_volume(c->view.s, c->event.subject) == NULL) {
        return refuse_unknown(c, "volume", c->event.subject);
    }
    JSON_EACH(arg_get(c, "set"), it)
    {
        int rc = add_setting_to_event(c, json_object_iter_peek_name(&it),
                                      json_object_get_string(json_object_iter_peek_value(&it)));

        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

static int handle_volume_accept(struct call *c, struct json_object **result)
{
    const struct node *n = arg_node(c, "node");

    c->event.to = n != NULL ? n->id : 0;
    return fill_subject(c, result);
}

const struct handler volume_handlers[] = {
    {"volume list", EV_NONE, handle_volume_list},
    {"volume show", EV_NONE, handle_volume_show},
    {"volume add", EV_CMD_VOLUME_ADD, handle_volume_add},
    {"volume set", EV_CMD_VOLUME_SET, handle_volume_set},
    {"volume accept", EV_CMD_VOLUME_ACCEPT, handle_volume_accept},
    {"volume remove", EV_CMD_VOLUME_REMOVE, fill_subject},
    {.name = NULL},
};
