#include "disk_images.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "request/client.h"
#include "common/clock.h"
#include "common/image_list.h"
#include "config/model.h"
#include "domain/adapt.h"
#include "host/libvirt.h"
#include "output/output.h"
#include "request/query.h"

#define SCREEN_MIN  16 /* the minimum number of VMs for a bulk check */
#define PROGRESS_MS 5000
#define KNOWN_MAX   4000 /* max. bytes of a `vm add` request's "images"; must fit in an event */

static void rewrite_disk_paths_to_volumes(struct domain *d, struct json_object *volumes)
{
    unsigned n = (unsigned)out_length(volumes);
    struct domain_volume *volume = calloc((size_t)n + 1, sizeof *volume);
    struct buf said = {.len = 0};

    if (volume == NULL) {
        abort();
    }
    for (unsigned i = 0; i < n; i++) {
        struct json_object *v = json_object_array_get_idx(volumes, i);
        const char *type = out_text(v, "type");

        volume[i] = (struct domain_volume){out_text(v, "name"), out_text(v, "source"),
                                           strcmp(type, "device") == 0 || strcmp(type, "network") == 0};
    }
    adapt_map_disk_paths_to_volumes(d, VOLUME_DIR, volume, n, &said);
    buf_fini(&said);
    free(volume);
}

bool images_map_path_to_volume(struct json_object *volumes, const char *type, char path[PATH_MAX])
{
    for (size_t i = 0; i < out_length(volumes); i++) {
        struct json_object *o = json_object_array_get_idx(volumes, i);
        const char *roots[] = {out_text(o, "path"), out_text(o, "source")};

        for (size_t k = 0; k < 2 && strcmp(out_text(o, "type"), type) == 0; k++) {
            if (strncmp(path, roots[k], strlen(roots[k])) == 0 && path[strlen(roots[k])] == '/') {
                const struct cli_text mapped = cli_format("%s%s", roots[0], path + strlen(roots[k]));

                (void)snprintf(path, PATH_MAX, "%s", mapped.text);
                return true;
            }
        }
    }
    return false;
}

int images_rewrite_paths_to_volumes(struct cli *c, struct domain *d)
{
    AUTO_JSON struct json_object *result = NULL;
    int rc = query_get(c, "volume list", NULL, &result, "list the volumes");

    if (rc == 0) {
        rewrite_disk_paths_to_volumes(d, out_get(result, "volumes"));
    }
    return rc;
}

static void add_reason(struct json_object *reasons, const char *text)
{
    append_text(reasons, out_clean(text));
}

/* Whether one of the warnings in `reasons` already contains both paths. */
static bool some_reason_names_both_paths(struct json_object *reasons, const char *path,
                                         const char *other_path)
{
    for (size_t i = 0; i < out_length(reasons); i++) {
        const char *text = text_at(reasons, i);

        if (strstr(text, path) != NULL && strstr(text, other_path) != NULL) {
            return true;
        }
    }
    return false;
}

static void report_changed_disk_source(const struct domain_disk *new_disk,
                                       const struct domain_disk *last_used_disk, struct json_object *reasons)
{
    struct stat a, b;
    bool both = stat(new_disk->source, &a) == 0 && stat(last_used_disk->source, &b) == 0;
    const char *age = "may be older than";
    char text[1200];

    if (strcmp(new_disk->source, last_used_disk->source) == 0 ||
        (both && a.st_dev == b.st_dev && a.st_ino == b.st_ino) ||
        some_reason_names_both_paths(reasons, new_disk->source, last_used_disk->source)) {
        return;
    }
    if (both && S_ISREG(a.st_mode) && S_ISREG(b.st_mode) && a.st_mtime != b.st_mtime) {
        age = a.st_mtime < b.st_mtime ? "is older than" : "was modified later, but may have older data than";
    }
    (void)snprintf(text, sizeof text,
                   "image '%.500s' of disk %.32s %s '%.500s', the image that the VM last used",
                   new_disk->source, new_disk->target, age, last_used_disk->source);
    add_reason(reasons, text);
}

static void report_changed_disk_sources(const struct domain *new_domain, const char *last_xml,
                                        struct json_object *reasons)
{
    struct domain was;

    if (last_xml == NULL || domain_load(last_xml, strlen(last_xml), "the definition", &was, NULL) != 0) {
        return;
    }
    for (size_t i = 0; i < new_domain->n_disks; i++) {
        const struct domain_disk *disk = &new_domain->disks[i], *before = domain_disk(&was, disk->target);

        if (disk->below == 0 && disk->writable && disk->source[0] != '\0' && before != NULL &&
            before->writable && before->source[0] != '\0') {
            report_changed_disk_source(disk, before, reasons);
        }
    }
    domain_fini(&was);
}

static void parse_image_check_output(char *output, struct json_object *add_request,
                                     struct json_object *reasons)
{
    char known[KNOWN_MAX] = "", *rest = NULL;
    size_t len = 0;

    for (char *line = strtok_r(output, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest)) {
        if (strncmp(line, "stale: ", 7) == 0) {
            add_reason(reasons, line + 7);
        } else if (strncmp(line, "record: ", 8) == 0 && len + strlen(line) < sizeof known) {
            len += (size_t)snprintf(known + len, sizeof known - len, "%s", line + 8);
        }
    }
    if (len > 0) {
        put_text(add_request, "images", known);
    }
}

struct json_object *images_collect_staleness_warnings(struct cli *c, struct json_object *add_request)
{
    struct json_object *reasons = json_object_new_array(), *last = NULL;
    const char *xml = get_text(add_request, "xml");
    struct err err = ERR_INIT;
    struct domain d;
    char *output;

    if (domain_load(xml, strlen(xml), "the definition", &d, NULL) != 0) {
        return reasons;
    }
    if (geteuid() != 0) { /* the agent could not read the images */
        add_reason(reasons, "only root can check whether its disks hold the latest data");
    }
    if (client_call(c, "vm images", client_args("uuid", d.uuid, NULL), &last, &err) == 0 &&
        images_rewrite_paths_to_volumes(c, &d) == 0 && domain_renew(&d) == 0) {
        output = libvirt_check_images(c, "add", d.xml, get_text(last, "images"), out_bool(last, "sealed"));
        if (output != NULL) {
            parse_image_check_output(output, add_request, reasons);
        }
        free(output);
        report_changed_disk_sources(&d, get_text(last, "xml"), reasons);
    }
    json_object_put(last);
    domain_fini(&d);
    return reasons;
}

/* ---- checking many VMs together ---- */

/* Data that is the same for all VMs, and is fetched once. */
struct screening {
    struct json_object *volumes;
    struct json_object *others; /* the disks of the VMs already in the cluster; NULL until fetched */
};

static struct json_object *build_vm_images_request(const struct screening *s, const char *uuid)
{
    struct json_object *args = client_args("uuid", uuid, NULL);

    put_bool(args, "own", s->others != NULL);
    return args;
}

/* Appends the VM's disks to the list, with `vm_index` to identify the VM. Returns false if the VM needs its
 * own check, for example because it has run in this cluster before. */
static bool append_vm_disks_for_bulk_check(struct cli *c, struct screening *s,
                                           struct json_object *add_request, size_t vm_index, struct buf *list)
{
    AUTO_JSON struct json_object *last = NULL;
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    const char *xml = get_text(add_request, "xml");
    struct err err = ERR_INIT;

    if (domain_load(xml, strlen(xml), "the definition", &d, NULL) != 0 ||
        client_call(c, "vm images", build_vm_images_request(s, d.uuid), &last, &err) != 0 ||
        !out_is_null(last, "xml")) {
        return false;
    }
    rewrite_disk_paths_to_volumes(&d, s->volumes);
    if (domain_renew(&d) != 0) {
        return false;
    }
    s->others = s->others != NULL ? s->others : json_object_get(out_get(last, "images"));
    image_list_add_path(list, IMAGE_VM, cli_format("%zu", vm_index).text);
    for (size_t i = 0; i < d.n_disks; i++) {
        if (d.disks[i].below == 0 && d.disks[i].writable && d.disks[i].source[0] == '/') {
            image_list_add_path(list, IMAGE_DISK, d.disks[i].source);
        }
    }
    return true;
}

void images_bulk_check_for_staleness(struct cli *c, struct json_object *add_requests, bool *has_no_warnings)
{
    AUTO_JSON struct json_object *volumes = NULL;
    CLEANUP(buf_fini) struct buf list = BUF_INIT;
    struct screening s = {.others = NULL};
    struct err err = ERR_INIT;
    size_t n = out_length(add_requests);
    int64_t said_ms = monotonic_ms();
    char *output = NULL;

    if (n >= SCREEN_MIN && geteuid() == 0 && client_call(c, "volume list", NULL, &volumes, &err) == 0) {
        s.volumes = out_get(volumes, "volumes");
    }
    for (size_t i = 0; i < n && s.volumes != NULL; i++) {
        has_no_warnings[i] =
            append_vm_disks_for_bulk_check(c, &s, json_object_array_get_idx(add_requests, i), i, &list);
        if (monotonic_ms() >= said_ms + PROGRESS_MS) {
            cli_note(c, "checking the disks of new VMs: %zu of %zu", i + 1, n);
            said_ms = monotonic_ms();
        }
    }
    if (s.others != NULL) {
        buf_raw(&list, json_object_get_string(s.others), (size_t)json_object_get_string_len(s.others) + 1);
        output = list.failed ? NULL : libvirt_check_images(c, "screen", "", image_list_text(&list), false);
        json_object_put(s.others);
    }
    if (output == NULL || strstr(output, "recorded: screened\n") == NULL) {
        memset(has_no_warnings, 0, n * sizeof *has_no_warnings);
    }
    for (const char *at = output; at != NULL && (at = strstr(at, "changed: ")) != NULL; at++) {
        size_t i = strtoul(at + strlen("changed: "), NULL, 10);

        if (i < n) {
            has_no_warnings[i] = false;
        }
    }
    free(output);
}

int images_confirm_stale_disk_use(struct cli *c, const char *vm, struct json_object *reasons)
{
    struct buf b = BUF_INIT;
    int rc = 0;

    for (size_t i = 0; i < out_length(reasons); i++) {
        const char *text = text_at(reasons, i);

        buf_raw(&b, "; ", i > 0 ? 2 : 0);
        buf_raw(&b, text, strlen(text));
    }
    buf_u8(&b, 0);
    if (b.failed) {
        abort();
    }
    if (b.len > 1 && c->yes) {
        cli_warn(c, "warning: VM '%s': %s", vm, (const char *)b.data);
    } else if (b.len > 1) {
        rc = cli_confirm(c, "VM '%s': %s.", vm, (const char *)b.data);
    }
    buf_fini(&b);
    return rc;
}
