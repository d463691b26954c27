/* serve_storage.c - handles requests that move disks to other volumes. */
#include "service/handler.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/json.h"
#include "common/rate.h"
#include "core/storage_move/copy.h"
#include "core/state_edit.h"
#include "domain/domain.h"

/* ---- selecting disks and targets ---- */

/* Lists the VM's disks that are on cluster volumes, such as "vda, vdb". */
static void list_disk_names(const struct vm *vm, const struct domain *d, char *out, size_t size)
{
    size_t len = 0;

    out[0] = '\0';
    for (size_t i = 0; i < d->n_disks && len < size; i++) {
        if (d->disks[i].below == 0 && disks_have(vm->disk, vm->disks, d->disks[i].source)) {
            len += (size_t)snprintf(out + len, size - len, "%s%s", len ? ", " : "", d->disks[i].target);
        }
    }
}

/* Adds the disk's image and its backing files to the event. A backing file that other VMs also use, such
 * as a template, is not moved. */
static int add_disk_files_to_event(struct call *c, const struct vm *vm, const struct domain *d,
                                   const char *target_dev)
{
    char known[160];
    bool found = false;
    int rc = 0;

    for (size_t i = 0; i < d->n_disks && rc == 0; i++) {
        const struct domain_disk *k = &d->disks[i];

        if (strcmp(k->target, target_dev) == 0 && disks_have(vm->disk, vm->disks, k->source) &&
            (k->below == 0 || copy_find_other_vm_using_disk(c->view.s, vm, k->source) == NULL)) {
            rc = event_put(&c->event, "disk", k->source);
            found = found || k->below == 0;
        }
    }
    if (rc == 0 && !found) {
        rc = err_set(c->err, RC_NOT_FOUND, "VM '%s' has no disk '%.63s' on a cluster volume", vm->name,
                     target_dev);
        list_disk_names(vm, d, known, sizeof known);
        if (vm_next_counts(vm)) {
            err_hint(c->err, "the VM's disks are: %s; these changes are still pending: %s", known,
                     vm->next->left);
        } else if (known[0] != '\0') {
            err_hint(c->err, "the VM's disks are: %s", known);
        }
    }
    return rc;
}

/* Adds a target volume to the event, with the space needed there if the client measured it. */
static int add_target_volume_to_event(struct call *c, const char *volume_name)
{
    struct json_object *bytes;
    int rc = event_put(&c->event, "volume", volume_name);

    return rc == 0 && json_object_object_get_ex(arg_get(c, "bytes"), volume_name, &bytes)
               ? event_put(&c->event, "bytes", json_object_get_string(bytes))
               : rc;
}

static int check_volume_exists(struct call *c, const char *name)
{
    return state_volume(c->view.s, name) != NULL ? 0 : refuse_unknown(c, "volume", name);
}

/* Parses a disk's destination and adds it to the event. It is "VOLUME", or "VOLUME:DEVICE" to copy into an
 * existing disk. DEVICE is either the disk's full path or its name within the volume. */
static int parse_disk_target_into_event(struct call *c, const char *text)
{
    const char *device = strchr(text, ':');
    const struct volume *v;
    char name[NAME_SIZE + 1];
    int rc;

    (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(text, ":"), text);
    rc = check_volume_exists(c, name);
    if (rc != 0 || device == NULL) {
        return rc != 0 ? rc : add_target_volume_to_event(c, name);
    }
    if (strlen(++device) >= PATH_SIZE) {
        return err_set(c->err, RC_USAGE, "the name of the target disk on volume '%s' is too long", name);
    }
    v = state_volume(c->view.s, name);
    rc = event_put(&c->event, "volume", name);
    if (rc == 0 && (device[0] == '/' || path_is_below(device, v->path))) {
        return event_put(&c->event, "target", device);
    }
    return rc != 0 ? rc : event_putf(&c->event, "target", "%s/%s", v->path, device);
}

/* For each pair such as "vda=fast", adds the target volume followed by the disk's files. */
static int add_disk_moves_to_event(struct call *c, const struct vm *vm,
                                   struct json_object *destination_by_disk)
{
    struct domain d;
    int rc = domain_load(vm->xml, strlen(vm->xml), "the VM's domain XML", &d, c->err);

    if (rc != 0) {
        return rc;
    }
    JSON_EACH(destination_by_disk, it)
    {
        const char *to = json_object_get_string(json_object_iter_peek_value(&it));

        rc = rc != 0 ? rc : parse_disk_target_into_event(c, to);
        rc = rc != 0 ? rc : add_disk_files_to_event(c, vm, &d, json_object_iter_peek_name(&it));
    }
    domain_fini(&d);
    return rc;
}

/* Adds the copy's rate limit to the event. An explicit 0 (unlimited) is stored as an unreachably high
 * rate, because an event without a limit gets the volume's or cluster's limit. */
static int add_rate_limit_to_event(struct call *c)
{
    uint64_t limit = arg_number(c, "limit", 0);

    return arg_get(c, "limit") == NULL
               ? 0
               : event_putf(&c->event, "limit", "%" PRIu64, limit != 0 ? limit : UINT64_C(1) << 40);
}

int storage_add_media_to_event(struct event *e, const char *xml)
{
    struct err ignored = ERR_INIT;
    struct domain d;
    bool removable = false;
    int rc = domain_load(xml, strlen(xml), "the VM's domain XML", &d, &ignored);

    if (rc != 0) {
        return rc == RC_NO_MEMORY ? rc : 0; /* the agent refuses unreadable XML before it copies anything */
    }
    for (size_t i = 0; i < d.n_disks && rc == 0; i++) {
        const struct domain_disk *k = &d.disks[i];

        if (k->below == 0) {
            removable = domain_disk_is_removable(k);
        }
        if (removable && k->source[0] != '\0' && strlen(k->source) < PATH_SIZE) {
            rc = event_put(e, "medium", k->source);
        }
    }
    domain_fini(&d);
    return rc;
}

int fill_storage(struct call *c, const char *name)
{
    const struct vm *vm = state_vm(c->view.s, name);
    const struct node *to = arg_node(c, "to");
    const char *all = arg_text(c, "storage");
    struct json_object *disks = arg_get(c, "disks");
    int rc = 0;

    if (vm == NULL) {
        return refuse_unknown(c, "VM", name);
    }
    if (all != NULL && disks != NULL) {
        return err_set(c->err, RC_USAGE, "--storage and --disk cannot be used together");
    }
    c->event.to = to != NULL ? to->id : 0;
    (void)snprintf(c->event.subject, sizeof c->event.subject, "%s", name);
    if (all != NULL) {
        rc = check_volume_exists(c, all);
        rc = rc != 0 ? rc : add_target_volume_to_event(c, all);
    } else {
        rc = add_disk_moves_to_event(c, vm, disks);
    }
    rc = rc != 0 ? rc : storage_add_media_to_event(&c->event, vm->xml);
    rc = rc != 0 ? rc : fill_word(c, "mode");
    if (rc == 0 && arg_flag(c, "keep")) {
        rc = event_put(&c->event, "keep", "yes");
    }
    if (rc == 0 && arg_flag(c, "reuse")) {
        rc = c->view.s->level < REUSE_LEVEL ? refuse_level(c->err, "--reuse", REUSE_LEVEL, c->view.s->level)
                                            : event_put(&c->event, "reuse", "yes");
    }
    return rc != 0 ? rc : add_rate_limit_to_event(c);
}

/* ---- volumes ---- */

static int handle_volume_drain(struct call *c, struct json_object **result)
{
    int rc = fill_subject(c, result);

    rc = rc != 0 ? rc : check_volume_exists(c, c->event.subject);
    rc = rc != 0 ? rc : check_volume_exists(c, arg_text(c, "to"));
    rc = rc != 0 ? rc : fill_word(c, "to");
    return rc != 0 ? rc : add_rate_limit_to_event(c);
}

const struct handler storage_handlers[] = {
    {"volume drain", EV_CMD_VOLUME_DRAIN, handle_volume_drain},
    {.name = NULL},
};
