#include "replica/protocol/work.h"

#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/json.h"
#include "common/json_access.h"
#include "common/rc.h"

/* Copies a string member. Returns false if it does not fit, because a truncated name would refer to
 * something else. */
static bool copy_json_string_member(struct json_object *o, const char *key, char *out, size_t size)
{
    const char *value = message_get_text(o, key);

    if (strlen(value) >= size) {
        return false;
    }
    (void)snprintf(out, size, "%s", value);
    return true;
}

static bool parse_site_entry(struct json_object *o, struct work_site *s)
{
    memset(s, 0, sizeof *s);
    s->share = message_get_number(o, "share");
    s->hears = message_get_bool(o, "hears");
    s->prove = message_get_bool(o, "prove");
    s->moves = message_get_bool(o, "moves");
    return copy_json_string_member(o, "name", s->name, sizeof s->name) && name_valid(s->name) &&
           copy_json_string_member(o, "addresses", s->addresses, sizeof s->addresses) &&
           copy_json_string_member(o, "peer", s->peer, sizeof s->peer) &&
           copy_json_string_member(o, "secret", s->secret, sizeof s->secret) &&
           copy_json_string_member(o, "secret_hash", s->secret_hash, sizeof s->secret_hash) &&
           copy_json_string_member(o, "storage", s->storage, sizeof s->storage) &&
           copy_json_string_member(o, "storage_secret", s->storage_secret, sizeof s->storage_secret) &&
           copy_json_string_member(o, "folder", s->folder, sizeof s->folder);
}

static bool parse_vm_entry(struct json_object *o, struct work_vm *v)
{
    memset(v, 0, sizeof *v);
    v->running = message_get_bool(o, "running");
    v->suspended = message_get_bool(o, "suspended");
    v->no_freeze = message_get_bool(o, "no_freeze");
    v->freeze_windows = message_get_bool(o, "freeze_windows");
    (void)snprintf(v->shortcomings, sizeof v->shortcomings, "%s", message_get_text(o, "shortcomings"));
    (void)snprintf(v->accepted, sizeof v->accepted, "%s", message_get_text(o, "accepted"));
    v->off = message_get_bool(o, "off");
    v->paused = message_get_bool(o, "paused");
    v->sync = message_get_number(o, "sync");
    v->asked = message_get_number(o, "asked");
    v->busy = message_get_bool(o, "busy");
    v->ran = message_get_bool(o, "ran");
    v->leaving = message_get_bool(o, "leaving");
    v->memory_tag = message_get_number(o, "memory_tag");
    (void)snprintf(v->error, sizeof v->error, "%s", message_get_text(o, "error"));
    v->wish = message_get_number(o, "wish");
    v->changed = message_get_number(o, "changed");
    v->every_ms = (uint32_t)message_get_number(o, "every_ms");
    v->points = (uint32_t)message_get_number(o, "points");
    v->limit = message_get_number(o, "limit");
    v->begin_ms = (int64_t)message_get_number(o, "begin_ms");
    v->proven_ms = (int64_t)message_get_number(o, "proven_ms");
    v->acknowledged = message_get_bool(o, "acknowledged");
    (void)copy_json_string_member(o, "known_as", v->known_as, sizeof v->known_as);
    if (!copy_json_string_member(o, "name", v->name, sizeof v->name) || !name_valid(v->name)) {
        return false;
    }
    if (!copy_json_string_member(o, "priority", v->priority, sizeof v->priority)) {
        return false;
    }
    if (!copy_json_string_member(o, "uuid", v->uuid, sizeof v->uuid) || v->uuid[0] == '\0') {
        return false;
    }
    if (!copy_json_string_member(o, "site", v->site, sizeof v->site) ||
        !copy_json_string_member(o, "hours", v->hours, sizeof v->hours) ||
        !copy_json_string_member(o, "address", v->address, sizeof v->address)) {
        return false;
    }
    return copy_json_string_member(o, "memory", v->memory, sizeof v->memory) &&
           copy_json_string_member(o, "disks", v->disks, sizeof v->disks) &&
           copy_json_string_member(o, "folder", v->folder, sizeof v->folder);
}

int work_parse_list(struct work *w, struct json_object *answer, struct err *e)
{
    struct json_object *sites = get_json(answer, "sites"), *vms = get_json(answer, "vms");
    uint64_t port = message_get_number(answer, "port");

    memset(w, 0, sizeof *w);
    (void)copy_json_string_member(answer, "cluster", w->cluster, sizeof w->cluster);
    w->encrypts = message_get_bool(answer, "encrypts");
    w->port = port > 0 && port <= UINT16_MAX ? (uint16_t)port : WIRE_PORT;
    for (size_t i = 0; i < list_length(sites) && w->sites < WORK_SITES_MAX; i++) {
        w->sites += parse_site_entry(json_object_array_get_idx(sites, i), &w->site[w->sites]);
    }
    w->vm = calloc(list_length(vms) + 1, sizeof *w->vm);
    if (w->vm == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    w->backups = json_object_get(get_typed(answer, "backups", json_type_array));
    w->local_backups = json_object_get(get_typed(answer, "local_backups", json_type_array));
    for (size_t i = 0; i < list_length(vms); i++) {
        w->vms += parse_vm_entry(json_object_array_get_idx(vms, i), &w->vm[w->vms]);
    }
    return RC_OK;
}

void work_fini(struct work *w)
{
    free(w->vm);
    json_object_put(w->backups);
    json_object_put(w->local_backups);
    memset(w, 0, sizeof *w);
}

const struct work_site *work_find_site_by_name(const struct work *w, const char *name)
{
    for (unsigned i = 0; i < w->sites; i++) {
        if (strcmp(w->site[i].name, name) == 0) {
            return &w->site[i];
        }
    }
    return NULL;
}

const struct work_site *work_find_site_by_ca_fingerprint(const struct work *w, const char *ca_fingerprint)
{
    for (unsigned i = 0; i < w->sites && ca_fingerprint[0] != '\0'; i++) {
        if (strcmp(w->site[i].peer, ca_fingerprint) == 0) {
            return &w->site[i];
        }
    }
    return NULL;
}

const struct work_site *work_find_unpaired_site_by_secret(const struct work *w, const char *secret)
{
    g_autofree char *hash = g_compute_checksum_for_string(G_CHECKSUM_SHA256, secret, -1);

    if (secret[0] == '\0') {
        return NULL;
    }
    for (unsigned i = 0; i < w->sites; i++) {
        if (w->site[i].peer[0] == '\0' && strcmp(w->site[i].secret_hash, hash) == 0) {
            return &w->site[i];
        }
    }
    return NULL;
}

int daemon_run_command(const struct daemon *d, const char *command, struct json_object *args, struct err *e)
{
    AUTO_JSON struct json_object *answer = NULL;

    return d->call(d->ctx, command, args, &answer, e);
}

struct json_object *daemon_fetch_vm_details(const struct daemon *d, const char *name, struct err *e)
{
    struct json_object *args = json_object_new_object(), *vm = NULL;

    put_text(args, "vm", name);
    put_bool(args, "xml", true);
    return d->call(d->ctx, "vm show", args, &vm, e) == RC_OK ? vm : NULL;
}

int work_fetch_list_from_daemon(const struct daemon *d, struct work *w, struct err *e)
{
    AUTO_JSON struct json_object *answer = NULL;
    struct work next;
    int rc = d->call(d->ctx, "replica work", NULL, &answer, e);

    if (rc == RC_OK) {
        rc = work_parse_list(&next, answer, e);
        if (rc == RC_OK) {
            work_fini(w);
            *w = next;
        }
    }
    return rc;
}
