/* diff_edit.c - finds the VMs whose domain XML differs in a file, and the `vm edit` that changes each. */
#include "config/diff.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libxml/tree.h>

#include "common/hash.h"
#include "domain/addresses.h"
#include "domain/change.h"
#include "domain/firmware.h"
#include "domain/generation_id.h"
#include "domain/restore.h"
#include "output/output.h"
#include "request/client.h"

/* The cluster has a domain as the file does, or as `vm add` would make it of that. */
static bool same_domain(struct json_object *now, struct json_object *wanted)
{
    const char *const forms[] = {"xml", "fitted", "fitted_earlier",
                                 out_bool(now, "lacks_itco") ? "fitted_without_itco" : NULL};
    bool same = false;

    if (out_get(wanted, "unchanged") == NULL) { /* each rule and each start order asks again */
        for (size_t i = 0; i < sizeof forms / sizeof *forms && forms[i] != NULL && !same; i++) {
            same = out_get(wanted, forms[i]) != NULL &&
                   config_same_domain(get_text(now, "xml"), get_text(wanted, forms[i]));
        }
        put_bool(wanted, "unchanged", same);
    }
    return out_bool(wanted, "unchanged");
}

bool diff_is_same_vm(struct json_object *now, struct json_object *wanted)
{
    if (now == NULL || wanted == NULL) {
        return false;
    }
    if (out_get(wanted, "same_uuid") == NULL) {
        put_bool(wanted, "same_uuid",
                 same_domain(now, wanted) || config_same_uuid(get_text(now, "xml"), get_text(wanted, "xml")));
    }
    return out_bool(wanted, "same_uuid");
}

bool diff_edits_vm(const struct change *x)
{
    return x->command != NULL && strcmp(x->command, "vm edit") == 0;
}

/* Loads a domain XML without the values that an edit cannot change. */
static bool load_editable_part(const char *xml, struct domain *d)
{
    if (domain_load(xml, strlen(xml), "the definition", d, NULL) != 0) {
        return false;
    }
    xmlNodeSetContent(generation_id_find(d->tree), NULL);
    restore_set_id(d->tree, "");
    firmware_strip_assigned_paths(d->tree);
    return domain_renew(d) == 0;
}

/* The removal of a disk or an interface, and another image, take something away from the guest. */
static void describe_changes(struct change *c, const struct domain *stored, const struct domain *edited)
{
    AUTO_FREE struct domain_changes *all = calloc(1, sizeof *all);
    struct change_list list = {.more = 0};

    if (all == NULL) {
        abort();
    }
    domain_list_changes(stored, edited, all);
    for (unsigned i = 0; i < all->n; i++) {
        const struct domain_change *v = &all->v[i];

        change_list_add(&list, v->text, "");
        c->lowers_protection |= (v->part == CHANGE_DISK || v->part == CHANGE_CARD) && v->is == NULL;
        c->replaces_image |= v->part == CHANGE_DISK && v->was != NULL && v->is != NULL &&
                             !domain_has_device(stored, v->is, true);
    }
    change_list_append_omitted_count(&list, all->more);
    c->lowers_protection |= c->replaces_image || all->more > 0;
    if (all->n > 0) {
        (void)snprintf(c->text, sizeof c->text, "%s", list.text);
    }
}

/* `fitted` is the file's domain XML with the changes that the cluster makes to it. */
static void describe_edit(struct change *c, const char *stored_xml, const char *fitted)
{
    CLEANUP(domain_fini) struct domain stored = {.tree = NULL};
    CLEANUP(domain_fini) struct domain edited = {.tree = NULL};
    AUTO_FREE char *complete = config_complete_domain(fitted, stored_xml);
    AUTO_FREE char *with_addresses = NULL;

    (void)snprintf(c->text, sizeof c->text, "domain XML changed");
    (void)addresses_inherit(complete, stored_xml, &with_addresses);
    if (load_editable_part(stored_xml, &stored) &&
        load_editable_part(with_addresses != NULL ? with_addresses : complete, &edited)) {
        describe_changes(c, &stored, &edited);
    }
}

static void add_edit(struct changes *d, const char *name, const char *stored_xml, struct json_object *wanted)
{
    AUTO_FREE char *xml = config_complete_domain(get_text(wanted, "xml"), stored_xml);
    char hash[33];
    struct change *c;

    hash_hex(hash_bytes((struct hash){0, 0}, stored_xml, strlen(stored_xml)), hash);
    c = diff_change(d, '~', "VM", name, "vm edit", client_args("vm", name, "was", hash, "xml", xml, NULL));
    describe_edit(c, stored_xml, get_text(wanted, out_is_null(wanted, "fitted") ? "xml" : "fitted"));
}

/* A VM may get the disk that another one releases. So removals come first, and then replacements. */
static int edit_rank(const struct change *c)
{
    if (c->replaces_image) {
        return 1;
    }
    return c->lowers_protection ? 0 : 2;
}

static void sort_in_last_edit(struct changes *d, unsigned first)
{
    const struct change last = d->v[d->n - 1];
    unsigned at = d->n - 1;

    for (; at > first && edit_rank(&d->v[at - 1]) > edit_rank(&last); at--) {
        d->v[at] = d->v[at - 1];
    }
    d->v[at] = last;
}

void diff_edits(struct changes *d, struct json_object *now, struct json_object *wanted)
{
    const unsigned first = d->n;

    JSON_EACH(wanted, it)
    {
        const char *name = json_object_iter_peek_name(&it);
        struct json_object *w = json_object_iter_peek_value(&it), *n = out_get(now, name);

        if (diff_is_same_vm(n, w) && !same_domain(n, w)) {
            add_edit(d, name, get_text(n, "xml"), w);
            sort_in_last_edit(d, first);
        }
    }
}
