#include "service/definition_check.h"

#include <string.h>

#include "common/cleanup.h"
#include "common/units.h"
#include "core/state_edit.h"
#include "core/vm/images.h"
#include "core/vm/last_run.h"
#include "domain/adapt.h"
#include "service/vlan_guests.h"

#define CHECK_MS 15000
#define BRIDGE   "bridge:"

/* ---- capacity ---- */

/* Whether the node could run d in addition to its other VMs, or, with `alone`, without them. */
static bool has_capacity(const struct state *s, const struct node *n, const struct vm *vm,
                         const struct domain_vm *d, bool alone)
{
    uint64_t mib = d->memory_mib + s->opt.vm_overhead_mib, cpus = d->cpus;
    bool is_here = vm != NULL && (vm->reserved_on & NODE_BIT(n->id)) != 0;

    if (!alone) {
        mib += node_memory_used_mib(s, n->id) - (is_here ? vm->reserved_mib : 0);
        cpus += node_vcpus_used(s, n->id) - (is_here ? vm->reserved_cpus : 0);
    }
    return mib <= node_memory_mib(s, n) && cpus <= node_vcpus(s, n);
}

void definition_warn_about_capacity(const struct call *c, const struct vm *vm, struct domain_vm *d)
{
    const struct state *s = c->view.s;
    bool fits_alone = false;

    if (c->ctx->shell == NULL || (vm != NULL && d->memory_mib <= vm->memory_mib && d->cpus <= vm->cpus) ||
        (vm == NULL && d->runs)) {
        return;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(s, id);

        if (n != NULL && n->state == NODE_ONLINE && has_capacity(s, n, vm, d, false)) {
            return;
        }
        fits_alone = fits_alone || (n != NULL && has_capacity(s, n, vm, d, true));
    }
    adapt_report_change(
        &d->adapted,
        "warning: the VM cannot start with %s of memory and %u vCPU%s, because %s; to see the "
        "capacity: clusterctl node list",
        mib_text(d->memory_mib).text, d->cpus, d->cpus == 1 ? "" : "s",
        fits_alone ? "no online node has that much free" : "no node is large enough");
}

/* ---- VLANs ---- */

static unsigned count_interfaces(const struct domain *d, const struct domain_device *like)
{
    unsigned count = 0;

    for (unsigned i = 0; i < d->n_devices; i++) {
        const struct domain_device *dev = &d->devices[i];

        count += strcmp(dev->kind, like->kind) == 0 && strcmp(dev->type, like->type) == 0 &&
                 strcmp(dev->source, like->source) == 0;
    }
    return count;
}

static unsigned count_stored_interfaces(const char *xml, const struct domain_device *like)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};

    return domain_load(xml, strlen(xml), "the VM's domain XML", &d, NULL) == 0 ? count_interfaces(&d, like)
                                                                               : 0;
}

static bool had_interfaces(const struct vm *vm, const struct domain_device *like, unsigned count)
{
    return vm != NULL && (count <= count_stored_interfaces(vm->xml, like) ||
                          (vm->next != NULL && count <= count_stored_interfaces(vm->next->xml, like)));
}

int definition_check_vlans(struct call *c, const struct vm *vm, const struct domain *d, struct err *err)
{
    for (unsigned i = 0; i < d->n_devices && c->view.s->vlans > 0; i++) {
        const struct domain_device *dev = &d->devices[i];
        char network[NAME_SIZE];

        if (strcmp(dev->kind, "interface") != 0 || had_interfaces(vm, dev, count_interfaces(d, dev))) {
            continue;
        }
        text_format(network, sizeof network, "%s:%s", dev->type, dev->source);
        if (vlan_guests_check_network(c, network, err) != 0) {
            return err->rc;
        }
    }
    return 0;
}

/* ---- asking a node ---- */

/* Prefers the VM's node, which sees its exclusive volumes. */
static uint32_t choose_node(const struct view *v, const struct vm *vm)
{
    const struct node *n = vm != NULL ? state_node(v->s, vm->owner) : NULL;

    if (n != NULL && n->state == NODE_ONLINE &&
        (vm_nodes_with_volumes_online(v->s, vm) & NODE_BIT(n->id)) != 0) {
        return n->id;
    }
    return v->world.self;
}

static bool is_new_file_on_node(const struct state *s, const struct vm *vm, const char *path, uint32_t node)
{
    const struct volume *v = vm_volume(s, path);

    return !disks_have(vm->disk, vm->disks, path) && !path_is_firmware_state(path) && v != NULL &&
           volume_has_files(v) && (v->online & NODE_BIT(node)) != 0;
}

static const char *request_text(struct json_object *request)
{
    return json_object_to_json_string_ext(request, JSON_C_TO_STRING_PLAIN | JSON_C_TO_STRING_NOSLASHESCAPE);
}

static int ask(struct call *c, uint32_t node, struct json_object *request)
{
    if (state_node(c->view.s, node) == NULL) {
        return err_set(c->err, RC_REFUSED, "this node has not joined the cluster");
    }
    put_text(request, "node", c->view.s->node[node].name);
    if (strlen(request_text(request)) > EVENT_TEXT_MAX) {
        json_object_object_del(request, "old_xml");
    }
    shell_ask(c->ctx->shell, c->request, node, "check-domain", request_text(request), CHECK_MS);
    return REQUEST_DEFERRED;
}

int definition_ask_node(struct call *c, const struct vm *vm)
{
    AUTO_JSON struct json_object *request = json_object_new_object();
    struct json_object *files = json_object_new_array(), *bridges = json_object_new_array();
    const uint32_t node = choose_node(&c->view, vm);

    /* All nodes report what a new VM lacks, but none looks at a pending definition. */
    for (unsigned i = 0; vm != NULL && i < c->event.kvs; i++) {
        const struct kv *kv = &c->event.kv[i];

        if (strcmp(kv->key, "disk") == 0 && is_new_file_on_node(c->view.s, vm, kv->value, node)) {
            append_text(files, kv->value);
        } else if (strcmp(kv->key, "network") == 0 && strncmp(kv->value, BRIDGE, strlen(BRIDGE)) == 0) {
            append_text(bridges, kv->value + strlen(BRIDGE));
        }
    }
    put_json(request, "files", files);
    put_json(request, "bridges", bridges);
    put_text(request, "xml", c->event.text);
    put_text(request, "old_xml", vm != NULL ? vm->xml : NULL);
    return ask(c, node, request);
}

int definition_ask_node_for_next_start(struct call *c, const struct vm *vm)
{
    const struct vm_next *next = vm_next_counts(vm) ? vm->next : NULL;
    char(*network)[NAME_SIZE] = next != NULL ? next->network : vm->network;
    int rc = event_set_text(&c->event, next != NULL ? next->xml : vm->xml);

    for (unsigned i = 0; next != NULL && i < next->disks && rc == 0; i++) {
        rc = event_put(&c->event, "disk", next->disk[i]);
    }
    for (unsigned i = 0; i < (next != NULL ? next->networks : vm->networks) && rc == 0; i++) {
        rc = event_put(&c->event, "network", network[i]);
    }
    return rc == 0 ? definition_ask_node(c, vm) : err_set(c->err, rc, "out of memory");
}

int definition_ask_node_for_old_disks(struct call *c, const struct vm *vm)
{
    AUTO_JSON struct json_object *request = json_object_new_object();
    struct json_object *files = json_object_new_array();
    const struct vm_next *last = vm->last_run.definition;
    const uint32_t node = choose_node(&c->view, vm);

    for (unsigned i = 0; last != NULL && i < last->disks; i++) {
        if (is_new_file_on_node(c->view.s, vm, last->disk[i], node)) {
            append_text(files, last->disk[i]);
        }
    }
    put_json(request, "files", files);
    return ask(c, node, request);
}
