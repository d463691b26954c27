/* serve_console.c - opens a VM's screen or serial console for `vm screen` and `vm console`. */
#include "service/handler.h"

#include <stdio.h>
#include <string.h>

#include "domain/consoles.h"

/* Sets r->display. */
static int find_device(const struct vm *vm, struct console_request *r, struct err *err)
{
    const struct domain_consoles has = domain_find_consoles(vm->xml);

    if (r->kind == CONSOLE_SCREEN && has.vnc_display < 0) {
        (void)err_set(err, RC_REFUSED, "VM '%s' has no VNC display", vm->name);
        err_hint(err,
                 "add <graphics type='vnc'><listen type='socket'/></graphics> to <devices> (clusterctl vm "
                 "edit %s), then stop and start the VM",
                 vm->name);
        return RC_REFUSED;
    }
    if (r->kind == CONSOLE_SERIAL && !has.has_serial) {
        (void)err_set(err, RC_REFUSED, "VM '%s' has no serial console", vm->name);
        err_hint(err,
                 "add <serial type='pty'/> to <devices> (clusterctl vm edit %s), then stop and start the VM; "
                 "the guest must use ttyS0",
                 vm->name);
        return RC_REFUSED;
    }
    r->display = r->kind == CONSOLE_SCREEN ? (unsigned)has.vnc_display : 0;
    return 0;
}

/* Returns RC_UNREACHABLE if connecting to that node's relay cannot succeed. */
static int check_other_node(const struct state *s, const struct node *n, struct err *err)
{
    if ((n->state != NODE_ONLINE && n->state != NODE_JOINING) || n->address[0] == '\0') {
        (void)err_set(err, RC_UNREACHABLE, "clusterd on the VM's node '%s' is unreachable (the node is %s)",
                      n->name, node_state_key(s, n));
        err_hint(err, "to see what the cluster is waiting for: clusterctl explain node %s", n->name);
        return RC_UNREACHABLE;
    }
    return 0;
}

/* Needs no quorum: the node opens the VM by its UUID, and refuses if the VM does not run there. */
static int handle_console_open(struct call *c, struct json_object **result)
{
    const struct state *s = c->view.s;
    const struct vm *vm = state_vm(s, arg_text(c, "vm"));
    const struct node *node = vm != NULL ? state_node(s, vm_where(s, vm)) : NULL;
    bool is_screen = strcmp(arg_text(c, "kind"), console_kind_key(CONSOLE_SCREEN)) == 0;
    struct console_order order = {
        .request = {.kind = is_screen ? CONSOLE_SCREEN : CONSOLE_SERIAL, .force = arg_flag(c, "force")},
        .uid = c->ctx->uid};
    char socket_name[CONSOLE_SOCKET_SIZE];
    bool is_here;

    if (vm == NULL) {
        return refuse_unknown(c, "VM", arg_text(c, "vm"));
    }
    if (node == NULL) {
        (void)err_set(c->err, RC_REFUSED, "the VM is %s", vm_state_key(s, vm));
        err_hint(c->err, "start the VM first: clusterctl vm start %s", vm->name);
        return RC_REFUSED;
    }
    is_here = node->id == c->view.world.self;
    if (find_device(vm, &order.request, c->err) != 0 ||
        (!is_here && check_other_node(s, node, c->err) != 0)) {
        return c->err->rc;
    }
    if (c->ctx->console.open == NULL) {
        return err_set(c->err, RC_REFUSED, "a simulated cluster has no consoles");
    }
    (void)snprintf(order.request.vm, sizeof order.request.vm, "%s", vm->name);
    (void)snprintf(order.request.uuid, sizeof order.request.uuid, "%s", vm->uuid);
    (void)snprintf(order.request.by, sizeof order.request.by, "%s", c->ctx->by);
    order.node = node->name;
    order.addresses = is_here ? "" : node->address;
    if (c->ctx->console.open(c->ctx->console.ctx, &order, socket_name, c->err) != 0) {
        return c->err->rc;
    }
    *result = answer_wrap("socket", json_object_new_string(socket_name));
    put_text(*result, "node", node->name);
    return 0;
}

const struct handler console_handlers[] = {
    {"vm console open", EV_NONE, handle_console_open},
    {.name = NULL},
};
