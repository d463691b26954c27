/* serve_nic.c - handles `vm nic add`, `link` and `remove`, so that their callers need no domain XML. */
#include "service/serve_vm_edit.h"

#include <glib.h>
#include <string.h>

#include "common/cleanup.h"
#include "domain/nic.h"
#include "service/access.h"
#include "service/vlan_guests.h"

static bool is_typed_network(const char *network)
{
    return (g_str_has_prefix(network, "bridge:") || g_str_has_prefix(network, "network:")) &&
           name_valid(strchr(network, ':') + 1);
}

static int add_interface(struct call *c, const struct domain *d, struct xml_edit *text)
{
    struct spec_nic nic = {
        .network = arg_text(c, "network"), .mac = arg_text(c, "mac"), .model = arg_text(c, "model")};

    if (nic.network == NULL || !is_typed_network(nic.network)) {
        return err_set(c->err, RC_USAGE, "a network interface needs a bridge or network");
    }
    if (owner_check_network(c, nic.network) != 0 || vlan_guests_check_network(c, nic.network, c->err) != 0 ||
        (nic.mac != NULL && nic_check_mac(d, nic.mac, c->err) != 0)) {
        return c->err->rc;
    }
    if (nic.mac == NULL && c->event.kind == EV_NONE) { /* a dry run only prints it */
        nic.mac = "with a generated address";
    }
    return nic_add(d, nic, text, c->err);
}

static int change_interface(struct call *c, const struct domain *d, bool removes, struct xml_edit *text)
{
    const char *name = arg_text(c, "interface");
    const struct domain_device *nic = nic_find(d, name != NULL ? name : "", c->err);
    g_autofree char *network = nic != NULL ? g_strdup_printf("%s:%s", nic->type, nic->source) : NULL;

    if (nic == NULL || owner_check_network(c, network) != 0) {
        return c->err->rc;
    }
    if (removes) {
        xml_edit_remove(text, nic->node);
    } else {
        nic_set_link(nic, g_strcmp0(arg_text(c, "state"), "up") == 0, text);
    }
    return 0;
}

/* Returns the new domain XML, which the caller frees, or NULL with c->err set. */
static char *edit_interfaces(struct call *c, const struct vm *vm, const char *action)
{
    const char *xml = edit_get_definition(vm);
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    CLEANUP(xml_edit_fini) struct xml_edit text;
    char *edited;
    int rc;

    xml_edit_init(&text, xml, strlen(xml));
    rc = domain_load(xml, strlen(xml), "the VM's domain XML", &d, c->err);
    if (rc == 0) {
        rc = strcmp(action, "add") == 0 ? add_interface(c, &d, &text)
                                        : change_interface(c, &d, strcmp(action, "remove") == 0, &text);
    }
    edited = rc == 0 ? xml_edit_apply(&text) : NULL;
    if (rc == 0 && edited == NULL) {
        (void)err_set(c->err, RC_NO_MEMORY, "out of memory");
    }
    return edited;
}

static int handle_nic_request(struct call *c, struct json_object **result)
{
    const struct vm *vm = state_vm(c->view.s, arg_text(c, "vm"));
    const char *planned = arg_text(c, "action");
    AUTO_FREE char *xml = NULL;

    if (vm == NULL) {
        return refuse_unknown(c, "VM", arg_text(c, "vm"));
    }
    xml = edit_interfaces(c, vm, planned != NULL ? planned : c->command->name + strlen("vm nic "));
    if (xml == NULL) {
        return c->err->rc;
    }
    if (planned == NULL) {
        return edit_fill_event(c, vm, xml);
    }
    *result = answer_wrap("planned", edit_list_changes(edit_get_definition(vm), xml));
    return 0;
}

const struct handler nic_handlers[] = {
    {"vm nic add", EV_CMD_VM_EDIT, handle_nic_request},
    {"vm nic link", EV_CMD_VM_EDIT, handle_nic_request},
    {"vm nic remove", EV_CMD_VM_EDIT, handle_nic_request},
    {"vm nic plan", EV_NONE, handle_nic_request},
    {.name = NULL},
};
