#include "choices.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "common/cleanup.h"
#include "common/units.h"
#include "common/uploads.h"
#include "output/output.h"
#include "request/client.h"
#include "request/query.h"
#include "request/vm_subset.h"
#include "vm/new_vm.h"

#define IMAGES_MAX 1000

static void add_templates(struct json_object *vms, struct json_object *list)
{
    for (size_t i = 0; i < out_length(vms); i++) {
        struct json_object *vm = json_object_array_get_idx(vms, i);

        if (out_bool(vm, "template")) {
            append_text(list, out_text(vm, "name"));
        }
    }
}

static void add_image(const char *directory, const char *name, struct json_object *list)
{
    const char *suffix = strrchr(name, '.');
    char path[PATH_MAX + NAME_MAX + 2];
    struct json_object *image;
    struct stat st;

    (void)snprintf(path, sizeof path, "%s/%s", directory, name);
    if (name[0] == '.' || out_length(list) == IMAGES_MAX || stat(path, &st) < 0 || !S_ISREG(st.st_mode)) {
        return;
    }
    image = client_args("path", path, "kind",
                        suffix != NULL && strcasecmp(suffix, ".iso") == 0 ? "iso" : "image", NULL);
    put_int(image, "bytes", st.st_size);
    append_json(list, image);
}

static void add_images(struct json_object *volume, const char *node, struct json_object *list)
{
    struct dirent **entries = NULL;
    char directory[PATH_MAX];
    int n;

    if (strcmp(out_text(volume, "type"), "directory") != 0 || !list_has(out_get(volume, "nodes"), node)) {
        return; /* a volume that this node has lost might hang */
    }
    (void)snprintf(directory, sizeof directory, "%s/" IMAGES_DIRECTORY, out_text(volume, "path"));
    n = scandir(directory, &entries, NULL, alphasort);
    for (int i = 0; i < n; i++) {
        add_image(directory, entries[i]->d_name, list);
        free(entries[i]);
    }
    free(entries);
}

static void print_choices(struct json_object *o)
{
    struct json_object *images = out_get(o, "images");

    printf("templates  %s\n", out_join(out_get(o, "templates")));
    printf("networks   %s\n", out_join(out_get(o, "networks")));
    printf("defaults   network %s, volume %s\n", out_text(o, "network"), out_text(o, "volume"));
    printf("images     %s",
           out_length(images) == 0 ? "none; add one with: clusterctl volume upload FILE\n" : "");
    for (size_t i = 0; i < out_length(images); i++) {
        struct json_object *image = json_object_array_get_idx(images, i);

        printf("%*s%s (%s)\n", i == 0 ? 0 : (int)strlen("images     "), "", out_text(image, "path"),
               size_text((uint64_t)out_int(image, "bytes")).text);
    }
}

int choices_print(struct cli *c)
{
    AUTO_JSON struct json_object *vms = NULL, *volumes = NULL, *place = NULL, *o = json_object_new_object();
    struct json_object *all, *images = put_list(o, "images");
    char network[NEW_VM_NETWORK_SIZE];
    struct err err = ERR_INIT;
    const char *volume;

    if (vm_subset_fetch(c, "templates", &vms, &err) != 0) {
        (void)cli_fail(c, &err, "cannot list the templates");
        return RC_FAILED;
    }
    if (query_get(c, "volume list", NULL, &volumes, "list the volumes") != 0) {
        return RC_FAILED;
    }
    all = out_get(volumes, "volumes");
    (void)client_call(c, "disks target", json_object_new_object(), &place, &(struct err)ERR_INIT);
    volume = get_text(place, "volume");
    for (size_t i = 0; place == NULL && i < out_length(all); i++) { /* there is no default volume */
        (void)client_call(c, "disks target",
                          client_args("volume", out_text(json_object_array_get_idx(all, i), "name"), NULL),
                          &place, &(struct err)ERR_INIT);
    }
    for (size_t i = 0; i < out_length(all); i++) {
        add_images(json_object_array_get_idx(all, i), out_text(place, "node_name"), images);
    }
    add_templates(out_get(vms, "vms"), put_list(o, "templates"));
    put_json(o, "networks", new_vm_list_networks(place));
    put_text(o, "network", new_vm_find_default_network(place, network) ? network : NULL);
    put_text(o, "volume", volume);
    if (!output_document(c, o, "choices")) {
        print_choices(o);
    }
    return 0;
}
