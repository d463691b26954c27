/* access_owner.c - checks a request that only a role with the level own could allow (docs/roles.md). */
#include "service/access.h"

#include <glib.h>
#include <string.h>

#include "commands/owner.h"
#include "core/op/op.h"
#include "core/vm/backup_op.h"
#include "core/vm/template.h"

#define SEE_ROLES "to see what you may use: clusterctl role mine"

/* ---- the caller's roles ---- */

static bool is_owning_role(const struct call *c, const struct role *r, const char *vm)
{
    return r->level == ROLE_LEVEL_OWN && caller_has_role(c, r) && (vm == NULL || role_covers_vm(r, vm));
}

bool owner_has_vm(const struct call *c, const char *vm)
{
    for (unsigned i = 0; i < c->view.s->roles; i++) {
        if (is_owning_role(c, c->view.s->role[i], vm)) {
            return true;
        }
    }
    return false;
}

/* Joins one list, such as the templates, of the roles that own the request's VM. The caller frees it. */
static char *join_lists(const struct call *c, size_t offset)
{
    GString *all = g_string_new(NULL);

    for (unsigned i = 0; i < c->view.s->roles; i++) {
        const char *list = (const char *)c->view.s->role[i] + offset;

        if (list[0] != '\0' && is_owning_role(c, c->view.s->role[i], arg_text(c, "vm"))) {
            g_string_append_printf(all, "%s%s", all->len > 0 ? "," : "", list);
        }
    }
    return g_string_free(all, FALSE);
}

static int refuse_unlisted(struct call *c, const char *kind, const char *name)
{
    (void)err_set(c->err, RC_DENIED, "your role does not include the %s '%.63s'", kind, name);
    err_hint(c->err, SEE_ROLES);
    return RC_DENIED;
}

/* ---- networks and volumes ---- */

static const char *without_type(const char *network)
{
    return strchr(network, ':') != NULL ? strchr(network, ':') + 1 : network;
}

/* Either may have a type, as in "bridge:br0". */
static bool is_same_network(const char *a, const char *b)
{
    return strcmp(a, b) == 0 || strcmp(without_type(a), b) == 0 || strcmp(a, without_type(b)) == 0;
}

static bool find_network(const char *list, const char *network, char listed[NAME_SIZE])
{
    while (list_next(&list, listed)) {
        if (is_same_network(listed, network)) {
            return true;
        }
    }
    return false;
}

int owner_check_network(struct call *c, const char *network)
{
    g_autofree char *networks = c->as_owner ? join_lists(c, offsetof(struct role, networks)) : NULL;
    char listed[NAME_SIZE];

    return !c->as_owner || find_network(networks, network, listed) ? 0
                                                                   : refuse_unlisted(c, "network", network);
}

/* Without a list, the VM keeps the template's networks. Else the first one listed is the default. */
static int choose_network(struct call *c, const struct vm *template)
{
    g_autofree char *networks = join_lists(c, offsetof(struct role, networks));
    const char *given = arg_text(c, "network"), *first = networks;
    char listed[NAME_SIZE];

    for (unsigned i = 1; networks[0] != '\0' && i < template->networks; i++) {
        if (owner_check_network(c, template->network[i]) != 0) {
            return RC_DENIED;
        }
    }
    if (given == NULL) {
        if (template->networks > 0 && !find_network(networks, template->network[0], listed) &&
            list_next(&first, listed)) {
            put_text(c->args, "network", listed);
        }
        return 0;
    }
    if (strcmp(given, "none") == 0) {
        return 0;
    }
    if (!find_network(networks, given, listed)) {
        return refuse_unlisted(c, "network", given);
    }
    put_text(c->args, "network", listed);
    return 0;
}

/* Without a list, new disks go beside those of `near`. Else the first one listed is the default. */
static int choose_volume(struct call *c, const struct vm *near)
{
    g_autofree char *volumes = join_lists(c, offsetof(struct role, volumes));
    const struct volume *beside = near->disks > 0 ? vm_volume(c->view.s, near->disk[0]) : NULL;
    const char *given = arg_text(c, "volume"), *first = volumes;
    char listed[NAME_SIZE];

    if (given != NULL) {
        return list_contains(volumes, given) ? 0 : refuse_unlisted(c, "volume", given);
    }
    if (list_next(&first, listed)) {
        put_text(c->args, "volume",
                 beside != NULL && list_contains(volumes, beside->name) ? beside->name : listed);
    }
    return 0;
}

/* ---- names, tags and settings ---- */

static int check_name(struct call *c, const char *kind, const char *name)
{
    if (owner_has_vm(c, name)) {
        return 0;
    }
    (void)err_set(c->err, RC_DENIED, "the %s '%s' does not match the patterns of your role", kind, name);
    err_hint(c->err, SEE_ROLES);
    return RC_DENIED;
}

/* Checks the tags that `except` lacks. `tags` may be NULL. */
static int check_tags(struct call *c, const char *tags, const char *except)
{
    char tag[NAME_SIZE];

    while (tags != NULL && list_next(&tags, tag)) {
        if (strcmp(tag, "none") != 0 && !list_contains(except, tag) && check_name(c, "tag", tag) != 0) {
            return RC_DENIED;
        }
    }
    return 0;
}

/* The other kinds of check make the host connect to an address. */
static int check_runs_in_guest(struct call *c, const char *key, const char *value)
{
    if (value[0] == '\0' || strcmp(value, "none") == 0 || g_str_has_prefix(value, "agent:")) {
        return 0;
    }
    return err_set(c->err, RC_DENIED, "the level own allows only %s=agent:PROGRAM and %s=none", key, key);
}

static int check_setting(struct call *c, const struct vm *vm, const char *key, const char *value)
{
    if (!setting_allows_owner(key)) {
        (void)err_set(c->err, RC_DENIED, "the level own does not allow the setting '%s'", key);
        err_hint(c->err, "ask an administrator to change it");
        return RC_DENIED;
    }
    if (strcmp(key, "tags") == 0) { /* an administrator's tags must stay */
        return check_tags(c, value, vm->set.tags) != 0 ? RC_DENIED : check_tags(c, vm->set.tags, value);
    }
    if (g_str_has_suffix(key, "_tags")) {
        return check_tags(c, value, "");
    }
    if (strcmp(key, "hook") == 0 && vm->set.on_hook_failed == HOOK_REFUSE) {
        (void)err_set(c->err, RC_DENIED,
                      "the hook of VM '%s' can block its migration, so only an admin may change it",
                      vm->name);
        err_hint(c->err, "ask an administrator to run: clusterctl vm set %s on_hook_failed=continue",
                 vm->name);
        return RC_DENIED;
    }
    return strcmp(key, "check") == 0 || strcmp(key, "hook") == 0 ? check_runs_in_guest(c, key, value) : 0;
}

static int check_settings(struct call *c)
{
    const struct vm *vm = state_vm(c->view.s, arg_text(c, "vm"));
    struct json_object *settings = arg_get(c, "set");

    if (settings == NULL) {
        return 0;
    }
    JSON_EACH(settings, it)
    {
        if (check_setting(c, vm, json_object_iter_peek_name(&it),
                          json_object_get_string(json_object_iter_peek_value(&it))) != 0) {
            return RC_DENIED;
        }
    }
    return 0;
}

/* ---- the requests ---- */

static int require_vm_of_owner(struct call *c, const char *name, bool must_exist)
{
    if (owner_has_vm(c, name)) {
        return !must_exist || state_vm(c->view.s, name) != NULL ? 0 : refuse_unknown(c, "VM", name);
    }
    if (c->view.sight != NULL) {
        return refuse_unknown(c, "VM", name);
    }
    return err_set(c->err, RC_DENIED, "none of your roles allows this for VM '%s'", name);
}

static int check_creation(struct call *c)
{
    const char *name = arg_text(c, "vm"), *template_name = arg_text(c, "template");
    g_autofree char *templates = join_lists(c, offsetof(struct role, templates));
    const struct vm *template;

    if (arg_flag(c, "add_disk") || template_name == NULL) {
        return require_vm_of_owner(c, name, true) != 0 ? c->err->rc
                                                       : choose_volume(c, state_vm(c->view.s, name));
    }
    if (check_name(c, "name", name) != 0 || check_tags(c, arg_text(c, "tags"), "") != 0) {
        return RC_DENIED;
    }
    if (!list_contains(templates, template_name)) {
        return refuse_unlisted(c, "template", template_name);
    }
    template = state_vm(c->view.s, template_name);
    if (template == NULL || !vm_is_template(template)) {
        (void)err_set(c->err, RC_NOT_FOUND, "template '%s' does not exist", template_name);
        err_hint(c->err, "ask an administrator to correct the role");
        return RC_NOT_FOUND;
    }
    return choose_network(c, template) != 0 ? RC_DENIED : choose_volume(c, template);
}

static int check_rename(struct call *c)
{
    return check_name(c, "name", arg_text(c, "to"));
}

/* Disks that stayed behind would no longer count against the quota. */
static int check_removal(struct call *c)
{
    if (arg_flag(c, "disks")) {
        return 0;
    }
    (void)err_set(c->err, RC_DENIED, "the level own allows removing a VM only with its disks");
    err_hint(c->err, "clusterctl vm remove %s --disks", arg_text(c, "vm"));
    return RC_DENIED;
}

static int check_disk_plan(struct call *c)
{
    return strcmp(arg_text(c, "action"), "resize") != 0
               ? 0
               : err_set(c->err, RC_DENIED, "the level own does not allow 'vm disk resize'");
}

static int check_load(struct call *c)
{
    return arg_get(c, "vm") != NULL
               ? 0
               : err_set(c->err, RC_DENIED, "the level own allows 'load' only with --vm");
}

static int check_operation(struct call *c)
{
    const struct op *o = state_op(c->view.s, arg_number(c, "op", 0));
    const struct vm *vm = NULL;

    if (o != NULL
            ? (o->kind == OP_CREATE || op_row(o->kind)->subject == OF_VM) && owner_has_vm(c, o->subject)
            : backup_op_find(c->view.s, arg_number(c, "op", 0), &vm) != NULL && owner_has_vm(c, vm->name)) {
        return 0;
    }
    return c->view.sight != NULL ? refuse_unknown_operation(c)
                                 : err_set(c->err, RC_DENIED, "the operation is not about one of your VMs");
}

static int check_cancellation(struct call *c)
{
    const struct op *o = state_op(c->view.s, arg_number(c, "op", 0));

    if (check_operation(c) != 0) {
        return c->err->rc;
    }
    return o != NULL && access_is_requester(c, o->by)
               ? 0
               : err_set(c->err, RC_DENIED, "the level own allows cancelling only your own operations");
}

static int check_start(struct call *c)
{
    if (access_check_start_displaces_nothing(c) != RC_DENIED) {
        return c->err->rc;
    }
    (void)err_set(c->err, RC_BUSY, "the free capacity is reserved for a queued restart or migration");
    err_hint(c->err, "try again in a moment");
    return RC_BUSY;
}

static int refuse_command(struct call *c, const char *key)
{
    const struct command_arg *a = key != NULL ? command_key(c->command, key) : NULL;

    if (strcmp(c->command->name, "creation plan") == 0) { /* clusterctl asks first if it needs a file */
        (void)err_set(c->err, RC_DENIED,
                      "the level own creates only VMs from its templates, and empty disks");
        err_hint(c->err, SEE_ROLES);
        return RC_DENIED;
    }
    if (key == NULL) {
        (void)err_set(c->err, RC_DENIED, "the level own does not allow '%s'", c->command->name);
    } else if (a != NULL && strcmp(key, "xml") == 0) { /* many commands fetch it, without any option */
        (void)err_set(c->err, RC_DENIED, "the level own does not allow access to domain XML");
    } else if (a != NULL && a->option != NULL) {
        (void)err_set(c->err, RC_DENIED, "the level own does not allow --%s", a->option);
    } else {
        (void)err_set(c->err, RC_DENIED, "the level own does not allow the argument '%.63s' of '%s'", key,
                      c->command->name);
    }
    err_hint(c->err, "ask an administrator");
    return RC_DENIED;
}

static int check_command_and_arguments(struct call *c)
{
    if (!command_allows_owner(c->command, NULL)) {
        return refuse_command(c, NULL);
    }
    JSON_EACH(c->args, it)
    {
        const struct command_arg *a = command_key(c->command, json_object_iter_peek_name(&it));

        if (a == NULL || !command_allows_owner(c->command, a)) {
            return refuse_command(c, json_object_iter_peek_name(&it));
        }
    }
    return request_check(c);
}

static int require_named_vms(struct call *c)
{
    const bool must_exist = strcmp(c->command->name, "events") != 0;
    int rc = 0;

    EACH_ARG(c->command, a)
    {
        struct json_object *value = a->key != NULL ? arg_get(c, a->key) : NULL;

        for (size_t i = 0; a->type == ARG_VMS && i < list_length(value) && rc == 0; i++) {
            rc = require_vm_of_owner(c, text_at(value, i), must_exist);
        }
        if (a->type == ARG_VM && value != NULL && rc == 0) {
            rc = require_vm_of_owner(c, json_object_get_string(value), must_exist);
        }
    }
    return rc;
}

int access_check_owner(struct call *c)
{
    static const struct {
        const char *command;
        int (*check)(struct call *c);
    } further[] = {
        {"creation request", check_creation},
        {"creation order", check_creation},
        {"vm set", check_settings},
        {"vm set plan", check_settings},
        {"vm rename", check_rename},
        {"vm remove", check_removal},
        {"vm disk plan", check_disk_plan},
        {"vm start", check_start},
        {"ops show", check_operation},
        {"ops cancel", check_cancellation},
        {"load", check_load},
    };

    if (c->view.sight == NULL && !command_allows_owner(c->command, NULL)) {
        return RC_DENIED; /* the refusal for the caller's other roles stays */
    }
    *c->err = (struct err)ERR_INIT;
    c->as_owner = true;
    if (check_command_and_arguments(c) != 0 || require_named_vms(c) != 0) {
        return c->err->rc;
    }
    for (size_t i = 0; i < G_N_ELEMENTS(further); i++) {
        if (strcmp(further[i].command, c->command->name) == 0) {
            return further[i].check(c);
        }
    }
    return 0;
}
