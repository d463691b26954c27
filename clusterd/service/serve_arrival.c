/* serve_arrival.c - handles a `vm add` request that imports a VM from an external host (H1). */
#include "service/handler.h"

#include <glib.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/random.h>

#include "common/json.h"
#include "common/json_access.h"
#include "core/op/op.h"
#include "core/storage_move/copy.h"
#include "core/volume/default_volume.h"
#include "core/volume/storage_driver.h"

/* Refuses a source host that is a node of this cluster, because its VMs can be added without a migration. */
static int check_host_is_external(struct call *c, const char *uri)
{
    g_autofree char *host = NULL;

    (void)g_uri_split(uri, G_URI_FLAGS_PARSE_RELAXED | G_URI_FLAGS_ENCODED, NULL, NULL, &host, NULL, NULL,
                      NULL, NULL, NULL);
    for (uint32_t id = 1; host != NULL && id <= NODES_MAX; id++) {
        const struct node *n = state_node(c->view.s, id);

        if (n != NULL && strcasecmp(n->name, host) == 0) {
            (void)err_set(
                c->err, RC_REFUSED,
                "'%s' is node '%s' of this cluster, but the source must be a host outside the cluster", uri,
                n->name);
            err_hint(c->err,
                     "to add the VM from that node: clusterctl vm add --from %s VM; to move its disks "
                     "afterwards: clusterctl vm migrate VM --storage VOLUME",
                     n->name);
            return RC_REFUSED;
        }
    }
    return 0;
}

static int read_network_mappings(struct arriving *import, struct call *c)
{
    struct json_object *pairs = arg_get(c, "networks");
    struct domain_network *list;
    unsigned n = 0;

    if (pairs == NULL) {
        return 0;
    }
    list = calloc((size_t)json_object_object_length(pairs) + 1, sizeof *list);
    if (list == NULL) {
        return err_set(c->err, RC_NO_MEMORY, "out of memory");
    }
    JSON_EACH(pairs, it)
    {
        list[n++] = (struct domain_network){json_object_iter_peek_name(&it),
                                            json_object_get_string(json_object_iter_peek_value(&it))};
    }
    import->arrival.network = list;
    import->arrival.networks = n;
    return 0;
}

/* Returns the path on a cluster volume that the client gave for an image of the imported VM, or NULL if
 * the image must be copied. The request's "shared" argument has the form {"vda.0": PATH, "vda.1": PATH of
 * its backing file}. The node that imports the VM verifies these paths. */
static const char *find_image_path_on_cluster_volume(void *call, const struct domain_disk *image)
{
    struct call *c = call;
    const struct volume *v;
    const char *path;
    char key[NAME_SIZE];

    (void)snprintf(key, sizeof key, "%.40s.%u", image->target, image->below);
    path = get_text(arg_get(c, "shared"), key);
    v = path != NULL ? vm_volume(c->view.s, path) : NULL;
    return v != NULL && storage_has_capabilities(v, STORAGE_FILES | STORAGE_TWO_HOSTS) && !v->removing &&
                   v->drains_to[0] == '\0'
               ? path
               : NULL;
}

int arriving_init(struct arriving *from, struct call *c, struct admission *in)
{
    const char *uri = arg_text(c, "from_uri"), *volume = arg_text(c, "storage");
    const struct node *to =
        arg_text(c, "to") != NULL ? state_node_by_name(c->view.s, arg_text(c, "to")) : NULL;

    if (uri == NULL) {
        return 0;
    }
    volume = volume != NULL ? volume : default_volume_for_files(c->view.s, to != NULL ? to->id : 0);
    if (volume == NULL) {
        (void)err_set(c->err, RC_USAGE, "no target volume was given for the VM's disks");
        err_hint(c->err, "add --storage VOLUME, or set the option default_volume; to list the volumes: "
                         "clusterctl volume list");
        return RC_USAGE;
    }
    if (state_volume(c->view.s, volume) == NULL) {
        return refuse_unknown(c, "volume", volume);
    }
    if (volume_check_can_store_files(state_volume(c->view.s, volume), c->err) != RC_OK) {
        return c->err->rc;
    }
    (void)snprintf(from->folder, sizeof from->folder, "%s", state_volume(c->view.s, volume)->path);
    from->arrival.folder = from->folder;
    from->arrival.host_cache = in->host_cache;
    if (getrandom(&from->arrival.chance, sizeof from->arrival.chance, 0) !=
        (ssize_t)sizeof from->arrival.chance) {
        return err_set(
            c->err, RC_IO,
            "cannot generate unique file names for the VM's disks: the kernel returned no random numbers");
    }
    if (arg_get(c, "shared") != NULL) {
        from->arrival.shared = find_image_path_on_cluster_volume;
        from->arrival.context = c;
    }
    in->arrival = &from->arrival;
    return check_host_is_external(c, uri) != 0 ? c->err->rc : read_network_mappings(from, c);
}

void arriving_fini(struct arriving *from)
{
    free((void *)(uintptr_t)from->arrival.network);
}

int fill_unencrypted(struct call *c)
{
    if (!arg_flag(c, "unencrypted")) {
        return 0;
    }
    if (c->view.s->level < UNENCRYPTED_LEVEL) {
        return refuse_level(c->err, "--unencrypted", UNENCRYPTED_LEVEL, c->view.s->level);
    }
    return event_put(&c->event, "unencrypted", "yes") == 0 ? 0
                                                           : err_set(c->err, RC_NO_MEMORY, "out of memory");
}

int fill_arrival(struct call *c, const struct domain_vm *d)
{
    const struct node *to = arg_node(c, "to");
    uint64_t limit = arg_number(c, "limit", 0);
    int rc = fill_word(c, "from_uri");

    if (fill_unencrypted(c) != 0) {
        return c->err->rc;
    }
    c->event.to = to != NULL ? to->id : 0;
    rc = rc != 0 || limit == 0 ? rc : event_putf(&c->event, "limit", "%" PRIu64, limit);
    return rc != 0 || d->runs ? rc : event_put(&c->event, "off", "1");
}
