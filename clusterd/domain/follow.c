#include "domain/follow_impl.h"

#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "domain/addresses.h"
#include "domain/generation_id.h"
#include "domain/xml_read.h"

#define X(text) ((const xmlChar *)(text))

/* ---- helpers for the follow_*.c files ---- */

xmlNode *follow_devices_element(const struct domain *d)
{
    return xml_child(xmlDocGetRootElement(d->tree), "devices", true);
}

xmlChar *follow_get_attribute(const xmlNode *n, const char *attribute)
{
    return n ? xmlGetNoNsProp(n, X(attribute)) : NULL;
}

/* Returns true for an element that libvirt adds to a running domain's XML. User-defined aliases begin with
 * "ua-". */
static bool is_filled_in_by_libvirt(const xmlNode *n)
{
    xmlChar *name = xmlStrEqual(n->name, X("alias")) ? follow_get_attribute(n, "name") : NULL;
    bool is =
        (name != NULL && strncmp((const char *)name, "ua-", 3) != 0) || xmlStrEqual(n->name, X("mirror"));

    xmlFree(name);
    return is;
}

static void strip_runtime_data(xmlNode *n)
{
    if (n->ns != NULL) { /* another tool's metadata */
        return;
    }
    if (xml_is_named(n, "source") || xml_is_named(n, "backingStore") || xml_is_named(n, "dataStore")) {
        (void)xmlUnsetProp(n, X("portid"));
        (void)xmlUnsetProp(n, X("index"));
    }
    for (xmlNode *child = n->children, *next; child != NULL; child = next) {
        next = child->next;
        if (child->type == XML_ELEMENT_NODE && child->ns == NULL && is_filled_in_by_libvirt(child)) {
            xml_remove_element(child);
        } else if (child->type == XML_ELEMENT_NODE) {
            strip_runtime_data(child);
        }
    }
}

xmlNode *follow_copy_without_runtime_data(const xmlNode *live_element)
{
    xmlNode *copy = xmlDocCopyNode((xmlNode *)(uintptr_t)live_element, live_element->doc, 1);

    if (copy != NULL) {
        strip_runtime_data(copy);
    }
    return copy;
}

void follow_replace_child_with_live(struct follow_context *c, const xmlNode *parent,
                                    const xmlNode *live_parent, const char *child_name)
{
    const xmlNode *old = xml_child(parent, child_name, false),
                  *from = xml_child(live_parent, child_name, false);
    xmlNode *copy = from ? follow_copy_without_runtime_data(from) : NULL;

    c->edit.failed |= from != NULL && copy == NULL;
    if (old != NULL && copy != NULL) {
        xml_edit_replace(&c->edit, old, copy);
    } else if (copy != NULL) {
        xml_edit_append(&c->edit, parent, copy);
    } else if (old != NULL) {
        xml_edit_remove(&c->edit, old);
    }
    xmlFreeNode(copy);
}

/* ---- updating the definitions ---- */

void follow_fini(struct follow *f)
{
    buf_fini(&f->changed);
    buf_fini(&f->images);
    buf_fini(&f->next_images);
    buf_fini(&f->apart);
    buf_fini(&f->unstored);
}

/* Queues the edits for one kind of change. */
typedef void follow_step(struct follow_context *c);

static void follow_settings(struct follow_context *c)
{
    follow_live_setting_changes(c);
    follow_live_memory_and_vcpu_changes(c);
}

static void follow_files(struct follow_context *c)
{
    follow_live_disk_changes(c);
    follow_live_firmware_path_changes(c);
}

/* Applies the differences between the definition `baseline` and the running VM's XML `live` to the definition
 * `to_update`. *text gets the resulting XML, which the caller frees, or NULL if nothing has changed. */
static bool apply_live_changes(follow_step *step, const struct domain *to_update,
                               const struct domain *baseline, const struct domain *live, struct follow *f,
                               char **text)
{
    struct follow_context c = {.into = to_update, .was = baseline, .now = live, .f = f, .said = &f->changed};
    bool failed;

    xml_edit_init(&c.edit, to_update->xml, strlen(to_update->xml));
    step(&c);
    *text = c.edit.changes > 0 ? xml_edit_apply(&c.edit) : NULL;
    failed = c.edit.failed || (c.edit.changes > 0 && *text == NULL);
    xml_edit_fini(&c.edit);
    return !failed && !f->changed.failed && !f->apart.failed && !f->unstored.failed;
}

static int replace_domain_with_parsed_xml(struct domain *d, char *text, struct err *e)
{
    int rc = RC_OK;

    if (text != NULL) {
        domain_fini(d);
        rc = domain_load(text, strlen(text), "the VM's updated definition", d, e);
        free(text);
    }
    return rc;
}

/* ---- values that libvirt assigns ---- */

/* Has the contract of addresses_copy_from_live(). */
typedef int copy_from_live(const struct domain *d, const struct domain *current, const struct domain *live,
                           char **result);

static int copy_generation_id(const struct domain *d, const struct domain *current, const struct domain *live,
                              char **result)
{
    char id[40], current_id[40], live_id[40];
    struct xml_edit edit;

    *result = NULL;
    generation_id_get(d->tree, id);
    generation_id_get(current->tree, current_id);
    generation_id_get(live->tree, live_id);
    if (generation_id_find(d->tree) == NULL || live_id[0] == '\0' || strcmp(id, live_id) == 0 ||
        strcmp(id, current_id) != 0) {
        return RC_OK;
    }
    xml_edit_init(&edit, d->xml, strlen(d->xml));
    xml_edit_replace(&edit, generation_id_find(d->tree), generation_id_find(live->tree));
    *result = xml_edit_apply(&edit);
    xml_edit_fini(&edit);
    return *result != NULL ? RC_OK : RC_NO_MEMORY;
}

static int copy_to_both_definitions(copy_from_live *copy, const char *description, struct domain *d,
                                    struct domain *pending, const struct domain *live, struct follow *f,
                                    struct err *e)
{
    AUTO_FREE char *text = NULL;
    AUTO_FREE char *pending_text = NULL;
    int rc;

    if (copy(d, d, live, &text) != RC_OK ||
        (pending != NULL && copy(pending, d, live, &pending_text) != RC_OK)) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    if (text != NULL || (pending_text != NULL && f->changed.len == 0)) {
        f->only_assigned = f->only_assigned || f->changed.len == 0;
        follow_report_change(&(struct follow_context){.said = &f->changed}, "%s", description);
    }
    rc = replace_domain_with_parsed_xml(d, STEAL(text), e);
    if (rc != RC_OK) {
        return rc;
    }
    return replace_domain_with_parsed_xml(pending, STEAL(pending_text), e);
}

int domain_store_assigned_values(struct domain *d, struct domain *pending, const struct domain *live,
                                 struct follow *f, struct err *e)
{
    int rc = RC_OK;

    if (f->addresses) {
        rc = copy_to_both_definitions(addresses_copy_from_live, "device addresses", d, pending, live, f, e);
    }
    if (rc == RC_OK && f->generation_id) {
        rc = copy_to_both_definitions(copy_generation_id, "new generation ID", d, pending, live, f, e);
    }
    return rc;
}

/* ---- all changes ---- */

static int update_both_definitions(follow_step *step, struct domain *d, struct domain *pending,
                                   const struct domain *live, struct follow *f, struct err *e)
{
    CLEANUP(follow_fini)
    struct follow unreported = {.whole = f->whole, .balloon_kib = f->balloon_kib, .same = f->same};
    AUTO_FREE char *text = NULL;
    AUTO_FREE char *pending_text = NULL;
    bool done;
    int rc;

    f->admitted = pending;
    done = apply_live_changes(step, d, d, live, f, &text) &&
           (pending == NULL || apply_live_changes(step, pending, d, live, &unreported, &pending_text));
    f->admitted = NULL;
    if (!done) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    rc = replace_domain_with_parsed_xml(d, STEAL(text), e);
    if (rc != RC_OK) {
        return rc;
    }
    return replace_domain_with_parsed_xml(pending, STEAL(pending_text), e);
}

static int update_settings(struct domain *d, struct domain *pending, const struct domain *live,
                           struct follow *f, struct err *e)
{
    CLEANUP(domain_fini) struct domain settings = {.tree = NULL};
    int rc = domain_load(f->settings_xml, strlen(f->settings_xml), "the running domain's XML", &settings, e);

    if (rc != RC_OK) {
        return rc;
    }
    if (!follow_apply_rules(&settings, live, d, pending, f)) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    return update_both_definitions(follow_settings, d, pending, &settings, f, e);
}

static int list_files_if_changed(const struct domain *d, const struct domain *pending,
                                 const struct domain *live, struct follow *f, struct err *e)
{
    if (f->changed.len == 0) {
        return RC_OK;
    }
    follow_list_files_needed_to_start(d, live, f->whole, &f->images);
    if (pending != NULL) {
        follow_list_files_needed_to_start(pending, live, f->whole, &f->next_images);
    }
    return f->images.failed || f->next_images.failed ? err_set(e, RC_NO_MEMORY, "out of memory") : RC_OK;
}

int domain_update_from_live(struct domain *d, struct domain *pending, const char *live_xml, struct follow *f,
                            struct err *e)
{
    CLEANUP(domain_fini) struct domain live = {.tree = NULL};
    int rc = domain_load(live_xml, strlen(live_xml), "the running domain's XML", &live, e);

    if (rc == RC_OK && f->settings_xml != NULL) {
        rc = update_settings(d, pending, &live, f, e);
    }
    if (rc == RC_OK) {
        rc = update_both_definitions(follow_files, d, pending, &live, f, e);
    }
    if (rc == RC_OK) {
        rc = domain_store_assigned_values(d, pending, &live, f, e);
    }
    return rc == RC_OK ? list_files_if_changed(d, pending, &live, f, e) : rc;
}
