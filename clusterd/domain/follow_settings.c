/*
 * follow_settings.c - copies the running VM's devices and settings to a definition, by a three-way merge.
 *
 * Each function gets the same element in three documents: `was` in the current definition, `now` in the
 * running VM, and `into` in the definition to update. If that is the pending one, and its owner has edited
 * the same value, the edit wins.
 */
#include "domain/follow_impl.h"

#include "domain/change.h"
#include "domain/xml_read.h"

static void merge_element(struct follow_context *c, xmlNode *was, xmlNode *now, xmlNode *into);
static void merge_children(struct follow_context *c, xmlNode *was, xmlNode *now, xmlNode *into);

static bool is_device(const xmlNode *n)
{
    return xml_is_named(n->parent, "devices");
}

static bool has_same_setting(struct follow_context *c, xmlNode *parent, xmlNode *now)
{
    for (xmlNode *n = xmlFirstElementChild(parent); n != NULL; n = xmlNextElementSibling(n)) {
        if (follow_is_same_setting(c, n, now)) {
            return true;
        }
    }
    return false;
}

/* Returns true if the element must not be stored, and reports it unless the owner has already added it. */
static bool refuse_to_store(struct follow_context *c, xmlNode *now)
{
    xmlNode *pending = c->f->admitted != NULL ? follow_devices_element(c->f->admitted) : NULL;
    const char *why;

    if (follow_is_marked(now, MARK_HOST_DEVICE)) {
        follow_describe_device(&c->f->apart, ", ", now);
        why = "would tie the VM to this host";
    } else if (follow_is_marked(now, MARK_TEMPORARY)) {
        why = "has a temporary image";
    } else if (xml_is_named(now, "devices")) {
        why = "are missing from the definition";
    } else {
        return false;
    }
    if (!has_same_setting(c, pending, now)) {
        follow_describe_device(&c->f->unstored, "; ", now);
        follow_append_text(&c->f->unstored, " ", "%s", why);
    }
    return true;
}

/* Replaces the element `old` with a copy of `now`. Without `old`, adds the copy to `parent`. */
static void store_copy(struct follow_context *c, const xmlNode *parent, const xmlNode *old,
                       const xmlNode *now)
{
    xmlNode *copy = follow_copy_without_runtime_data(now);

    if (copy == NULL) {
        c->edit.failed = true;
        return;
    }
    if (is_device(now) && xml_is_named(now, "disk")) {
        follow_adapt_attached_disk(c, copy, now);
    }
    if (old != NULL) {
        xml_edit_replace(&c->edit, old, copy);
    } else {
        xml_edit_append(&c->edit, parent, copy);
    }
    xmlFreeNode(copy);
}

/* `edits` pairs the children of `was` with those of `into`. */
static xmlNode *find_added_by_owner(struct follow_context *c, const struct follow_pairs *edits, xmlNode *now)
{
    for (size_t i = 0; i < edits->n; i++) {
        if (edits->v[i].defined == NULL && follow_is_same_setting(c, edits->v[i].other, now)) {
            return edits->v[i].other;
        }
    }
    return NULL;
}

static xmlNode *find_counterpart(const struct follow_pairs *edits, const xmlNode *was)
{
    const struct follow_pair *edit = follow_find_pair(edits, was);

    return edit != NULL ? edit->other : NULL;
}

/* Returns the device as the pending definition has it, if the running VM has exactly that device, or else
 * `now`. What libvirt and the agent have filled in at the hot-plug would look like a pending change. */
static const xmlNode *as_its_owner_wrote_it(struct follow_context *c, xmlNode *now)
{
    CLEANUP(follow_pairs_fini) struct follow_pairs devices = {.n = 0};

    if (c->f->admitted == NULL || !is_device(now)) {
        return now;
    }
    follow_pair_children(c, follow_devices_element(c->f->admitted), now->parent, &devices);
    for (size_t i = 0; i < devices.n; i++) {
        const struct follow_pair *p = &devices.v[i];

        if (p->other == now && p->defined != NULL && !p->differs &&
            domain_has_device(c->now, p->defined, true)) {
            return p->defined;
        }
    }
    return now;
}

static void add_element(struct follow_context *c, xmlNode *now, const xmlNode *parent,
                        const struct follow_pairs *edits)
{
    xmlNode *own = find_added_by_owner(c, edits, now);

    if (refuse_to_store(c, now)) {
        return;
    }
    follow_report_element(c, now, CHANGE_ADDED);
    if (own == NULL) {
        store_copy(c, parent, NULL, as_its_owner_wrote_it(c, now));
    } else if (xml_is_named(now->parent, "domain")) { /* such as two different parts of <cputune> */
        merge_children(c, NULL, now, own);
    }
}

static void remove_element(struct follow_context *c, xmlNode *was, xmlNode *into)
{
    if (is_device(was) && follow_disk_was_omitted_at_start(c, was)) {
        return;
    }
    follow_report_element(c, was, CHANGE_REMOVED);
    if (follow_are_identical(was, into) ||
        (is_device(was) && !follow_is_marked(was, MARK_ATOMIC) && domain_has_device(c->into, was, true))) {
        xml_edit_remove(&c->edit, into);
    }
}

static void change_element(struct follow_context *c, xmlNode *was, xmlNode *now, xmlNode *into)
{
    if (!follow_is_marked(now, MARK_ATOMIC) && !follow_text_differs(c, was, now)) {
        merge_element(c, was, now, into);
    } else if (!refuse_to_store(c, now) && follow_are_identical(was, into)) {
        follow_report_element(c, now, CHANGE_MODIFIED);
        store_copy(c, NULL, into, now);
    }
}

static void merge_children(struct follow_context *c, xmlNode *was, xmlNode *now, xmlNode *into)
{
    CLEANUP(follow_pairs_fini) struct follow_pairs changes = {.n = 0};
    CLEANUP(follow_pairs_fini) struct follow_pairs edits = {.n = 0};

    follow_pair_children(c, was, now, &changes);
    if (into != was) {
        follow_pair_children(c, was, into, &edits);
    }
    for (size_t i = 0; i < changes.n; i++) {
        const struct follow_pair *p = &changes.v[i];
        xmlNode *target;

        if (!p->differs || follow_is_marked(p->defined, MARK_UNCHANGED)) {
            continue;
        }
        if (p->defined == NULL) {
            add_element(c, p->other, into, &edits);
            continue;
        }
        target = into == was ? p->defined : find_counterpart(&edits, p->defined);
        if (target != NULL && p->other != NULL) {
            change_element(c, p->defined, p->other, target);
        } else if (target != NULL) {
            remove_element(c, p->defined, target);
        }
    }
}

static void merge_attribute(struct follow_context *c, const xmlNode *was, const xmlNode *now,
                            const xmlNode *into, const xmlChar *name)
{
    AUTO_XML_TEXT xmlChar *old = xmlGetProp(was, name);
    AUTO_XML_TEXT xmlChar *edited = xmlGetProp(into, name);
    AUTO_XML_TEXT xmlChar *value = xmlGetProp(now, name);

    if (follow_attribute_differs(c, was, now, name) && xmlStrEqual(old, edited)) {
        follow_report_element(c, now, CHANGE_MODIFIED);
        xml_edit_set_attribute(&c->edit, into, (const char *)name, (const char *)value);
    }
}

static void merge_element(struct follow_context *c, xmlNode *was, xmlNode *now, xmlNode *into)
{
    for (const xmlAttr *a = was->properties; a != NULL; a = a->next) {
        merge_attribute(c, was, now, into, a->name);
    }
    for (const xmlAttr *a = now->properties; a != NULL; a = a->next) {
        if (xmlHasProp(was, a->name) == NULL) {
            merge_attribute(c, was, now, into, a->name);
        }
    }
    merge_children(c, was, now, into);
}

void follow_live_setting_changes(struct follow_context *c)
{
    merge_children(c, xmlDocGetRootElement(c->was->tree), xmlDocGetRootElement(c->now->tree),
                   xmlDocGetRootElement(c->into->tree));
}
