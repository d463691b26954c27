#include "import_steps.h"

#include <ctype.h>
#include <string.h>

#include "domain/clone.h"
#include "output/output.h"
#include "replica/received.h"
#include "request/client.h"

void import_fini(struct vm_import *im)
{
    import_reader_fini(&im->reader);
    new_disks_fini(&im->disks);
    json_object_put(im->foreign);
}

int import_fail(const struct vm_import *im, const struct err *err)
{
    return cli_fail(im->c, err, "cannot import '%s'", import_reader_display_name(im->source).text);
}

int import_run_step(struct vm_import *im, struct json_object *request, struct json_object **result)
{
    struct json_object *received = NULL;
    struct err err = ERR_INIT;

    if (import_reader_call(&im->reader, im->c, request, &received, &err) != 0) {
        return import_fail(im, &err);
    }
    json_object_put(result != NULL ? *result : received);
    if (result != NULL) {
        *result = received;
    }
    return 0;
}

/* "Mail Server (prod)" becomes "Mail-Server-prod". */
static void derive_name(const char *display_name, char out[NAME_SIZE])
{
    bool needs_separator = false;
    size_t len = 0;

    for (const char *p = display_name; *p != '\0' && len + needs_separator + 1 < NAME_SIZE; p++) {
        if (!isalnum((unsigned char)*p) && (len == 0 || strchr("._", *p) == NULL)) {
            needs_separator = len > 0;
            continue;
        }
        if (needs_separator) {
            out[len++] = '-';
        }
        out[len++] = *p;
        needs_separator = false;
    }
    out[len] = '\0';
    if (len == 0) { /* the name has no ASCII letter or digit */
        (void)snprintf(out, NAME_SIZE, "imported-vm");
    }
}

int import_choose_name(const struct vm_import *im, char name[NAME_SIZE])
{
    const char *given = cli_value(im->c, "name");

    if (given != NULL) {
        (void)snprintf(name, NAME_SIZE, "%s", given);
    } else {
        derive_name(out_text(im->foreign, "name"), name);
    }
    if (!name_valid(given != NULL ? given : name)) {
        return cli_refuse(im->c, RC_USAGE, "use --name with up to 63 letters, digits, '.', '_' and '-'",
                          "'%s' is not a valid VM name",
                          given != NULL ? given : out_text(im->foreign, "name"));
    }
    return 0;
}

/* Describes what has this UUID already, or returns "". If clusterd does not answer, adding the VM checks it.
 */
static struct cli_text find_owner_of_uuid(struct vm_import *im, const char *uuid)
{
    struct json_object *query = client_args("uuid", uuid, NULL);
    AUTO_JSON struct json_object *known = NULL;
    AUTO_JSON struct json_object *sites = NULL;
    AUTO_JSON struct json_object *replicas = NULL;
    struct err err = ERR_INIT;

    put_bool(query, "own", true);
    if (client_call(im->c, "vm images", query, &known, &err) == 0 && get_text(known, "vm") != NULL) {
        return cli_format("VM '%s'", get_text(known, "vm"));
    }
    (void)client_call(im->c, "site list", NULL, &sites, &err);
    replicas = replicas_read_state_from_volumes(NULL, get_json(sites, "sites"));
    if (out_find(replicas, "uuid", uuid) != NULL) {
        return cli_format("the replica '%s'", out_text(out_find(replicas, "uuid", uuid), "vm"));
    }
    return (struct cli_text){""};
}

static bool warn_if_uuid_is_taken(struct vm_import *im, const char *uuid)
{
    const struct cli_text owner = find_owner_of_uuid(im, uuid);

    if (owner.text[0] != '\0') {
        cli_warn(im->c, "%s: warning: the VM gets a new UUID, because %s belongs to %s",
                 out_text(im->disks.request, "vm"), uuid, owner.text);
    }
    return owner.text[0] != '\0';
}

void import_keep_uuid(struct vm_import *im)
{
    const char *uuid = get_text(im->foreign, "uuid");

    if (uuid == NULL) {
        cli_warn(im->c, "%s: the VM gets a new UUID, because the file states none",
                 out_text(im->disks.request, "vm"));
    } else if (!warn_if_uuid_is_taken(im, uuid)) {
        (void)snprintf(im->disks.uuid, sizeof im->disks.uuid, "%s", uuid);
        put_text(im->disks.request, "uuid", uuid);
    }
}

/* `drive` is the first one after the disks. */
static void request_media(struct vm_import *im, const struct spec_drive *drive)
{
    struct json_object *media = get_json(im->foreign, "media");
    const char *environment = get_text(im->foreign, "ovf_environment");

    for (size_t i = 0; i < out_length(media); i++) {
        const struct disk_request medium = {.kind = "file",
                                            .target = drive->target,
                                            .source =
                                                get_text(json_object_array_get_idx(media, i), "source")};

        if (medium.source != NULL) {
            (void)new_disks_add(&im->disks, &medium);
            drive++;
        }
    }
    if (environment != NULL) {
        const struct disk_request image = {.kind = "cloud-init", .target = drive->target};

        put_text(new_disks_add(&im->disks, &image), "ovf_environment", environment);
    }
}

void import_request_disks(struct vm_import *im)
{
    struct json_object *disks = get_json(im->foreign, "disks");

    for (size_t i = 0; i < out_length(disks); i++) {
        struct json_object *o = json_object_array_get_idx(disks, i);
        const struct disk_request disk = {.kind = get_text(o, "source") != NULL ? "image" : "empty",
                                          .target = im->devices.spec.drive[i].target,
                                          .source = get_text(o, "source"),
                                          .format = get_text(o, "format"),
                                          .size = (uint64_t)out_int(o, "size")};

        (void)new_disks_add(&im->disks, &disk);
    }
    request_media(im, &im->devices.spec.drive[out_length(disks)]);
}

int import_add_vm(struct vm_import *im)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    int rc;

    /* Another import may have taken the UUID during the copy. Only disks on LVM and Ceph are tied to it. */
    if (out_is_null(im->disks.place, "storage") && warn_if_uuid_is_taken(im, im->disks.uuid)) {
        clone_generate_uuid(im->disks.uuid);
    }
    rc = new_vm_define(&im->disks, &im->devices.spec, &d);
    if (rc == 0 && vmware_place_devices(&d, &im->devices.spec, im->devices.networks.place) != 0) {
        return cli_refuse(im->c, RC_NO_MEMORY, NULL, "out of memory");
    }
    return rc != 0 ? rc : new_vm_add_defined(&im->disks, &d);
}
