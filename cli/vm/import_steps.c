#include "import_steps.h"

#include <ctype.h>
#include <string.h>

#include "output/output.h"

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

void import_request_disks(struct vm_import *im)
{
    struct json_object *disks = get_json(im->foreign, "disks");

    for (size_t i = 0; i < out_length(disks); i++) {
        struct json_object *o = json_object_array_get_idx(disks, i);
        const struct new_disk disk = {.kind = get_text(o, "source") != NULL ? "image" : "empty",
                                      .target = im->devices.spec.drive[i].target,
                                      .source = get_text(o, "source"),
                                      .format = get_text(o, "format"),
                                      .size = (uint64_t)out_int(o, "size")};

        (void)new_disks_add(&im->disks, &disk);
    }
}

int import_add_vm(struct vm_import *im)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    int rc = new_vm_define(&im->disks, &im->devices.spec, &d);

    if (rc == 0 && vmware_place_devices(&d, &im->devices.spec, im->devices.place) != 0) {
        return cli_refuse(im->c, RC_NO_MEMORY, NULL, "out of memory");
    }
    return rc != 0 ? rc : new_vm_add_defined(&im->disks, &d);
}
