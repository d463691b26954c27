/* serve_vm_edit.c - handles `vm edit`, `vm rename` and `vm set`, which change a VM's definition and settings.
 */
#include "service/serve_vm_edit.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/json.h"
#include "common/json_access.h"
#include "core/placement/placement.h"
#include "core/vm/last_run.h"
#include "domain/addresses.h"
#include "domain/change.h"
#include "domain/generation_id.h"
#include "domain/per_host.h"
#include "domain/restore.h"
#include "domain/size.h"
#include "service/plan.h"
#include "service/serve_features.h"
#include "service/definition_check.h"

/* ---- editing the definition ---- */

const char *edit_get_definition(const struct vm *vm)
{
    return vm_next_counts(vm) ? vm->next->xml : vm->xml;
}

/* Returns the number of further changes, which the list of texts has no space for. */
static unsigned append_changes(const char *old_xml, const char *new_xml, struct json_object *texts)
{
    AUTO_FREE struct domain_changes *all = calloc(1, sizeof *all);
    CLEANUP(domain_fini) struct domain a = {.n_disks = 0};
    CLEANUP(domain_fini) struct domain b = {.n_disks = 0};

    if (all == NULL || domain_load(old_xml, strlen(old_xml), "the VM's domain XML", &a, NULL) != 0 ||
        domain_load(new_xml, strlen(new_xml), "the VM's domain XML", &b, NULL) != 0) {
        return 0;
    }
    domain_list_changes(&a, &b, all);
    for (unsigned i = 0; i < all->n; i++) {
        append_text(texts, all->v[i].text);
    }
    return all->more;
}

struct json_object *edit_list_changes(const char *old_xml, const char *new_xml)
{
    struct json_object *texts = json_object_new_array();

    (void)append_changes(old_xml, new_xml, texts);
    return texts;
}

static void list_domain_xml_changes(const char *old_xml, const char *new_xml, struct change_list *list)
{
    AUTO_JSON struct json_object *texts = json_object_new_array();
    const unsigned more = append_changes(old_xml, new_xml, texts);

    for (size_t i = 0; i < list_length(texts); i++) {
        change_list_add(list, text_at(texts, i), "");
    }
    change_list_append_omitted_count(list, more);
}

static uint64_t current_memory_mib(const char *xml)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};

    if (domain_load(xml, strlen(xml), "the VM's domain XML", &d, NULL) != 0) {
        return 0;
    }
    return domain_get_memory_and_vcpus(&d).current_mib;
}

/* A typo must not crash the guest. Refuses a tiny size, and marks a large reduction as unconfirmed. */
static int check_memory_reduction(struct call *c, const struct vm *vm)
{
    uint64_t old_mib = current_memory_mib(vm->xml), new_mib = current_memory_mib(c->event.text);
    bool was_confirmed =
        vm_next_counts(vm) && !vm->pending.unconfirmed && current_memory_mib(vm->next->xml) == new_mib;

    if (new_mib < old_mib && new_mib < SIZE_MEMORY_MIB_MIN) {
        (void)err_set(c->err, RC_USAGE, "%" PRIu64 " MiB of memory is less than the minimum of %d MiB",
                      new_mib, SIZE_MEMORY_MIB_MIN);
        err_hint(c->err, "check the unit; for example: clusterctl vm set %s memory=4G", vm->name);
        return RC_USAGE;
    }
    if (2 * new_mib >= old_mib || (vm->claims == 0 && vm->saved.tag == 0) || arg_flag(c, "confirm_memory") ||
        was_confirmed) {
        return 0;
    }
    return event_put(&c->event, "unconfirmed", "1") == 0 ? 0 : err_set(c->err, RC_NO_MEMORY, "out of memory");
}

/* An operator's own XML file usually has no addresses, and must not move the devices. */
static int keep_device_addresses(struct call *c, const struct vm *vm)
{
    AUTO_FREE char *xml = NULL;

    if (addresses_inherit(c->event.text, vm->xml, &xml) != 0 ||
        (xml != NULL && event_set_text(&c->event, xml) != 0)) {
        return err_set(c->err, RC_BAD_INPUT, "the domain XML of VM '%s' is too large", vm->name);
    }
    return 0;
}

/* An old or hand-written XML file must not change the values that the cluster owns. Returns the XML with
 * those values, which the caller frees, or NULL if it already has them. */
static char *keep_cluster_values(const struct vm *vm, const char *xml)
{
    static char *(*const keepers[])(const char *old_xml, const char *new_xml) = {
        restore_keep_disk_set_id, restore_keep_id, generation_id_keep};
    char *result = NULL;

    for (size_t i = 0; i < sizeof keepers / sizeof *keepers; i++) {
        char *kept = keepers[i](vm->xml, result != NULL ? result : xml);

        if (kept != NULL) {
            free(result);
            result = kept;
        }
    }
    return result;
}

static void note_kept_generation_id(struct call *c, const struct vm *vm, const char *xml)
{
    AUTO_FREE char *kept = generation_id_keep(vm->xml, xml);

    if (kept == NULL) {
        return;
    }
    if (c->adapted == NULL) {
        c->adapted = json_object_new_array();
    }
    append_text(c->adapted, "the VM keeps its current generation ID, because the cluster manages <genid>");
}

/* Validates the edited domain XML `xml`, and adds it to the event with a list of its changes. `base_xml_hash`
 * is the hash of the definition that the edit started from. */
static int add_edited_definition_to_event(struct call *c, const struct vm *vm, const char *xml, size_t len,
                                          const char *base_xml_hash)
{
    struct change_list list = {.more = 0};
    AUTO_FREE char *kept = keep_cluster_values(vm, xml);
    int rc = kept != NULL ? fill_definition(c, vm, kept, strlen(kept)) : fill_definition(c, vm, xml, len);

    if (rc == 0) {
        rc = keep_device_addresses(c, vm);
    }
    if (rc == 0) {
        rc = check_memory_reduction(c, vm);
    }
    if (rc != 0) {
        return rc;
    }
    if (arg_flag(c, "check")) {
        return definition_ask_node(c, vm);
    }
    note_kept_generation_id(c, vm, xml);
    list_domain_xml_changes(vm->xml, c->event.text, &list);
    rc = event_put(&c->event, "was", base_xml_hash);
    rc = rc != 0 ? rc : event_put(&c->event, "left", list.text);
    return rc != 0 ? err_set(c->err, rc, "the domain XML of VM '%s' is too large", vm->name) : 0;
}

int edit_fill_event(struct call *c, const struct vm *vm, const char *xml)
{
    char was[33];

    hash_hex(vm_next_counts(vm) ? vm->next->xml_hash : vm->xml_hash, was);
    return add_edited_definition_to_event(c, vm, xml, strlen(xml), was);
}

static int handle_vm_edit(struct call *c, struct json_object **result)
{
    const struct vm *vm = state_vm(c->view.s, arg_text(c, "vm"));
    struct json_object *xml = arg_get(c, "xml");

    (void)result;
    if (vm == NULL) {
        return refuse_unknown(c, "VM", arg_text(c, "vm"));
    }
    return add_edited_definition_to_event(c, vm, json_object_get_string(xml),
                                          (size_t)json_object_get_string_len(xml), arg_text(c, "was"));
}

static int handle_vm_discard(struct call *c, struct json_object **result)
{
    const struct vm *vm = state_vm(c->view.s, arg_text(c, "vm"));

    if (vm == NULL) {
        return refuse_unknown(c, "VM", arg_text(c, "vm"));
    }
    return arg_flag(c, "check") ? definition_ask_node_for_old_disks(c, vm) : fill_subject(c, result);
}

static int handle_vm_rename(struct call *c, struct json_object **result)
{
    const struct vm *vm = state_vm(c->view.s, arg_text(c, "vm"));
    AUTO_FREE char *xml = NULL;

    if (vm == NULL) {
        return refuse_unknown(c, "VM", arg_text(c, "vm"));
    }
    if (fill_subject(c, result) != 0 || fill_word(c, "to") != 0) {
        return c->err->rc;
    }
    if (arg_flag(c, "announce")) {
        return event_put(&c->event, "announce", "yes");
    }
    xml = restore_rename_definition(vm->xml, arg_text(c, "to"));
    if (xml == NULL || event_set_text(&c->event, xml) != 0) {
        return err_set(c->err, RC_BAD_INPUT, "the domain XML of VM '%s' is too large", vm->name);
    }
    c->event.num = vm->xml_hash.lo;
    return 0;
}

/* ---- settings ---- */

/* The settings that are stored in the domain XML. */
static const char *const domain_keys[] = {"memory", "cpus", "machine", "per_host_files"};

static bool has_domain_key(struct json_object *settings)
{
    for (size_t i = 0; i < sizeof domain_keys / sizeof *domain_keys; i++) {
        if (json_object_object_get_ex(settings, domain_keys[i], NULL)) {
            return true;
        }
    }
    return false;
}

static int apply_setting_to_domain_xml(struct call *c, struct domain *d, const char *key, const char *value)
{
    bool memory = strcmp(key, "memory") == 0;
    uint64_t n;

    if (strcmp(key, "machine") == 0) {
        return features_set_machine_type(c, d, value);
    }
    if (strcmp(key, "per_host_files") == 0) {
        return c->view.s->level < PER_HOST_FILES_LEVEL
                   ? refuse_level(c->err, key, PER_HOST_FILES_LEVEL, c->view.s->level)
                   : per_host_set_files(d, value != NULL ? value : "", c->err);
    }
    if (memory && !size_parse_memory(value, &n)) {
        return err_set(
            c->err, RC_USAGE,
            "'%.40s' is not a valid memory size: use a value such as 4G or 4096M, or a number of MiB", value);
    }
    if (!memory && !size_parse_number(value, SIZE_CPUS_MAX, &n)) {
        return err_set(c->err, RC_USAGE,
                       "'%.40s' is not a valid value for cpus: use a whole number from 1 to %d", value,
                       SIZE_CPUS_MAX);
    }
    return memory ? domain_set_memory(d, n, c->err) : domain_set_cpus(d, (uint32_t)n, c->err);
}

/* Removes the keys that belong to the domain XML from `settings`, and turns them into an edit of the VM's
 * definition. The keys that remain in `settings` are the VM's cluster settings. */
static int convert_settings_to_xml_edit(struct call *c, const struct vm *vm, struct json_object *settings)
{
    const char *xml = edit_get_definition(vm);
    struct domain d;
    int rc = domain_load(xml, strlen(xml), "the VM's domain XML", &d, c->err);

    if (rc != 0) {
        return rc;
    }
    for (size_t i = 0; i < sizeof domain_keys / sizeof *domain_keys && rc == 0; i++) {
        struct json_object *value;

        if (json_object_object_get_ex(settings, domain_keys[i], &value)) {
            rc = apply_setting_to_domain_xml(c, &d, domain_keys[i], json_object_get_string(value));
            json_object_object_del(settings, domain_keys[i]);
        }
    }
    if (rc == 0 && domain_renew(&d) != 0) {
        rc = err_set(c->err, RC_NO_MEMORY, "out of memory");
    }
    rc = rc != 0 ? rc : edit_fill_event(c, vm, d.xml);
    domain_fini(&d);
    return rc;
}

static int handle_vm_set(struct call *c, struct json_object **result)
{
    const struct vm *vm = state_vm(c->view.s, arg_text(c, "vm"));
    struct json_object *set = arg_get(c, "set");

    if (vm != NULL && set != NULL && has_domain_key(set)) {
        c->event.kind = EV_CMD_VM_EDIT;
        return convert_settings_to_xml_edit(c, vm, set);
    }
    if (arg_flag(c, "check")) {
        return err_set(c->err, RC_USAGE, "the request changes no definition that could be checked");
    }
    (void)fill_subject(c, result);
    return fill_pairs(c, "set", "");
}

static int handle_vm_set_dry_run(struct call *c, struct json_object **result)
{
    struct plan p;
    int rc;

    c->event.kind = EV_CMD_VM_SET;
    rc = handle_vm_set(c, result);
    if (rc != 0) {
        return rc;
    }
    rc = plan_init(&p, &c->view, c->err);
    if (rc == 0) {
        rc = plan_command(&p, &c->event, c->err);
    }
    plan_fini(&p);
    return rc;
}

const struct handler vm_edit_handlers[] = {
    {"vm edit", EV_CMD_VM_EDIT, handle_vm_edit},       {"vm discard", EV_CMD_VM_DISCARD, handle_vm_discard},
    {"vm rename", EV_CMD_VM_RENAME, handle_vm_rename}, {"vm set", EV_CMD_VM_SET, handle_vm_set},
    {"vm set plan", EV_NONE, handle_vm_set_dry_run},   {.name = NULL},
};
