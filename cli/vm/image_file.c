#include "image_file.h"

#include <fcntl.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "output/output.h"
#include "request/client.h"

#define ISO_SIGNATURE_OFFSET 32769

bool image_file_is_iso(const char *path)
{
    AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    char signature[6] = "";

    return fd >= 0 && pread(fd, signature, sizeof signature - 1, ISO_SIGNATURE_OFFSET) > 0 &&
           (strcmp(signature, "CD001") == 0 || strcmp(signature, "BEA01") == 0); /* ISO 9660 or UDF */
}

int image_file_call_reader(struct import_reader *r, struct cli *c, const char *location,
                           struct json_object *request, struct json_object **result)
{
    struct err err = ERR_INIT;

    if (import_reader_call(r, c, request, result, &err) != 0) {
        return cli_fail(c, &err, "cannot use '%s'", import_reader_display_name(location).text);
    }
    return 0;
}

int image_file_open(struct import_reader *r, struct cli *c, const char *location, struct json_object **image)
{
    struct json_object *request = import_reader_build_open(c, "open", location), *disks, *notes;
    AUTO_JSON struct json_object *verified = NULL;
    int rc;

    put_bool(request, "base_image", true);
    rc = image_file_call_reader(r, c, location, request, image);
    if (rc != 0) {
        return rc;
    }
    disks = get_json(*image, "disks");
    if (out_length(disks) != 1 || out_is_null(json_object_array_get_idx(disks, 0), "source")) {
        return cli_refuse(c, RC_BAD_INPUT, "to import the whole VM: clusterctl vm import FILE",
                          "'%s' does not have exactly one disk image",
                          import_reader_display_name(location).text);
    }
    notes = get_json(*image, "notes");
    for (size_t i = 0; i < out_length(notes); i++) {
        cli_warn(c, "%s: %s", c->arg[0], out_clean(text_at(notes, i)));
    }
    if (cli_flag(c, "dry-run")) {
        return 0;
    }
    return image_file_call_reader(r, c, location, client_args("step", "verify", NULL), &verified);
}

void image_file_add_copy(struct new_disks *n, struct json_object *image, const char *target, uint64_t size)
{
    struct json_object *disk = json_object_array_get_idx(get_json(image, "disks"), 0);

    (void)new_disks_add(n, &(struct disk_request){.kind = "image",
                                                  .target = target,
                                                  .source = get_text(disk, "source"),
                                                  .format = get_text(disk, "format"),
                                                  .size = size});
}

/* ---- attaching an image as it is ---- */

static int refuse_format(struct cli *c, const char *path, const char *what)
{
    struct cli_text hint =
        cli_format("add a converted copy: clusterctl vm disk add %s --image '%s'", c->arg[0], path);

    return cli_refuse(c, RC_REFUSED, hint.text, "cannot attach '%s': it is %s, which the VM would misread",
                      path, what);
}

static int check_suffix(struct cli *c, const char *path, const char *format)
{
    static const char *const foreign[] = {".vhdx", ".avhdx", ".vhd", ".avhd",
                                          ".vmdk", ".vdi",   ".qed", ".ova"};
    const char *suffix = strrchr(path, '.');

    if (suffix == NULL) {
        return 0;
    }
    for (size_t i = 0; i < sizeof foreign / sizeof *foreign; i++) {
        if (strcasecmp(suffix, foreign[i]) == 0) {
            return refuse_format(c, path, "named like another hypervisor's image");
        }
    }
    if (strcasecmp(suffix, ".qcow2") == 0 && format != NULL && strcmp(format, "raw") == 0) {
        return refuse_format(c, path, "named like a qcow2 image");
    }
    return 0;
}

int image_file_check_format(struct cli *c, const char *path, const char *format)
{
    CLEANUP(import_reader_fini) struct import_reader reader = {.pid = 0};
    AUTO_JSON struct json_object *found = NULL;
    int rc;

    if (path[0] != '/' || access(path, R_OK) != 0) {
        return check_suffix(c, path, format);
    }
    rc =
        image_file_call_reader(&reader, c, path, client_args("step", "identify", "file", path, NULL), &found);
    if (rc != 0) {
        return rc;
    }
    if (out_is_null(found, "format")) {
        return refuse_format(c, path, out_text(found, "what"));
    }
    if (format != NULL && strcmp(format, out_text(found, "format")) != 0) {
        return cli_refuse(
            c, RC_REFUSED,
            "correct --format, or if a guest wrote the image's header, add the disk in the XML: "
            "clusterctl vm edit VM",
            "cannot attach '%s' as %s: it is %s", path, format, out_text(found, "what"));
    }
    return 0;
}
