/* serve_cluster.c - handles cluster-wide requests: status, quorum, options, arm and disarm. */
#include "service/address.h"
#include "service/handler.h"
#include "service/view_summary.h"

#include <string.h>

static int handle_status(struct call *c, struct json_object **result)
{
    *result = arg_flag(c, "summary") ? view_summary(&c->view) : view_status(&c->view);
    return 0;
}

static int handle_status_changes(struct call *c, struct json_object **result)
{
    *result = view_news(&c->view, arg_text(c, "after"));
    return 0;
}

static int handle_quorum(struct call *c, struct json_object **result)
{
    *result = view_quorum(&c->view);
    return 0;
}

/* Calls the shell directly instead of proposing an event, because the cluster has no quorum yet. */
static int handle_cluster_create(struct call *c, struct json_object **result)
{
    int rc = shell_create(c->ctx->shell, c->err);

    if (rc == 0) {
        view_init(&c->view, c->ctx->shell);
        *result = view_quorum(&c->view);
    }
    return rc;
}

static node_set parse_node_names_arg_to_set(struct call *c, const char *key)
{
    struct json_object *names = arg_get(c, key);
    node_set set = 0;

    for (size_t i = 0; names != NULL && i < json_object_array_length(names); i++) {
        set |= NODE_BIT(arg_member_id(c, text_at(names, i)));
    }
    return set;
}

/* Starts forcing quorum (A16). The client polls `quorum` for the result. */
static int handle_quorum_force(struct call *c, struct json_object **result)
{
    int rc = shell_force(c->ctx->shell, parse_node_names_arg_to_set(c, "nodes"),
                         parse_node_names_arg_to_set(c, "alive"), c->ctx->by, c->err);

    if (rc == 0) {
        view_init(&c->view, c->ctx->shell);
        *result = view_quorum(&c->view);
    }
    return rc;
}

/* ---- checking whether unreachable nodes still use the volumes, before quorum is forced (A16) ---- */

#define LIFE_MS 15000 /* timeout for `host life`, which finishes sooner even if storage hangs */
/* Limits the size of the list of images to test for locks. One locked image is enough to show that an
 * unreachable node is still running. */
#define LIFE_IMAGES_BYTES (EVENT_TEXT_MAX / 2)

/* Returns true if only `absent` nodes have a claim on the VM, and in addition: if `must_have_claim` is set,
 * one of them has one; otherwise, no node has one. */
static bool has_no_reachable_claim(node_set absent, const struct vm *vm, bool must_have_claim)
{
    for (unsigned i = 0; i < vm->claims; i++) {
        if ((absent & NODE_BIT(vm->claim[i].node)) == 0) {
            return false;
        }
    }
    return (vm->claims > 0) == must_have_claim;
}

/* Adds to `images` the VM images on the volume that no reachable node can have open, as paths relative to
 * the volume. `must_have_claim` selects the VMs that have a claim, or those that have none. *bytes_left is
 * the remaining size limit in bytes. */
static void add_images_of_unreachable_vms(const struct view *v, node_set absent, const struct volume *vol,
                                          bool must_have_claim, size_t *bytes_left,
                                          struct json_object *images)
{
    for (unsigned i = 0; i < v->s->vms; i++) {
        const struct vm *vm = v->s->vm[i];

        for (unsigned k = 0; k < vm->disks && has_no_reachable_claim(absent, vm, must_have_claim); k++) {
            size_t len = strlen(vm->disk[k]);

            if (len <= *bytes_left && vm_volume(v->s, vm->disk[k]) == vol) {
                *bytes_left -= len;
                append_text(images, vm->disk[k] + strlen(vol->path));
            }
        }
    }
}

/* Builds the request for the agent action `host life`, which looks for activity of the unreachable nodes
 * on the volumes (agents/host/host.c), or only of `only_node` if that is not NULL. The caller owns it. */
static struct json_object *build_node_activity_check_request(const struct view *v,
                                                             const struct node *only_node)
{
    struct json_object *request = json_object_new_object(), *nodes = json_object_new_array();
    struct json_object *volumes = json_object_new_array();
    node_set absent = ~v->world.ring & (only_node != NULL ? NODE_BIT(only_node->id) : ~(node_set)0);
    size_t left = LIFE_IMAGES_BYTES;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (state_node(v->s, id) != NULL && (absent & NODE_BIT(id)) != 0) {
            append_text(nodes, v->s->node[id].name);
        }
    }
    for (unsigned i = 0; i < v->s->volumes; i++) {
        const struct volume *vol = v->s->volume[i];
        struct json_object *o, *images;

        if (strcmp(vol->type, "directory") != 0) {
            continue;
        }
        o = json_object_new_object();
        images = json_object_new_array();
        add_images_of_unreachable_vms(v, absent, vol, true, &left, images);
        if (only_node == NULL) { /* a majority elsewhere might have started any VM */
            add_images_of_unreachable_vms(v, absent, vol, false, &left, images);
        }
        put_text(o, "name", vol->name);
        put_text(o, "source", vol->source);
        put_json(o, "images", images);
        append_json(volumes, o);
    }
    put_json(request, "nodes", nodes);
    put_json(request, "volumes", volumes);
    return request;
}

static int handle_unreachable_node_activity_query(struct call *c, struct json_object **result)
{
    const char *name = arg_text(c, "node");
    const struct node *only_node = name != NULL ? state_node_by_name(c->view.s, name) : NULL;
    AUTO_JSON struct json_object *request = build_node_activity_check_request(&c->view, only_node);

    (void)result;
    shell_ask(
        c->ctx->shell, c->request, c->view.world.self, "life",
        json_object_to_json_string_ext(request, JSON_C_TO_STRING_PLAIN | JSON_C_TO_STRING_NOSLASHESCAPE),
        LIFE_MS);
    return REQUEST_DEFERRED;
}

/* ---- options, arm and disarm ---- */

static int handle_option_list(struct call *c, struct json_object **result)
{
    *result = answer_wrap("options", view_options(&c->view));
    return 0;
}

static int handle_option_set(struct call *c, struct json_object **result)
{
    int rc = fill_pairs(c, "set", "");

    (void)result;
    if (rc != 0 || arg_flag(c, "force")) {
        return rc;
    }
    rc = address_check_option_is_in_host_subnet(c);
    return rc != 0 ? rc : keep_times_of_cluster(c);
}

static int handle_disarm(struct call *c, struct json_object **result)
{
    uint64_t ms = arg_number(c, "for_ms", 0);

    (void)result;
    return ms == 0 ? 0 : event_putf(&c->event, "for_ms", "%llu", (unsigned long long)ms);
}

static int handle_arm(struct call *c, struct json_object **result)
{
    (void)c, (void)result;
    return 0;
}

const struct handler cluster_handlers[] = {
    {"status", EV_NONE, handle_status},
    {"status news", EV_NONE, handle_status_changes},
    {"quorum", EV_NONE, handle_quorum},
    {"cluster create", EV_NONE, handle_cluster_create},
    {"quorum force", EV_NONE, handle_quorum_force},
    {"quorum life", EV_NONE, handle_unreachable_node_activity_query},
    {"option list", EV_NONE, handle_option_list},
    {"option set", EV_CMD_OPTION_SET, handle_option_set},
    {"disarm", EV_CMD_DISARM, handle_disarm},
    {"arm", EV_CMD_ARM, handle_arm},
    {.name = NULL},
};
