/* serve_features.c - compares a VM's definition with the host features that the nodes have reported. */
#include "service/serve_features.h"

#include <stdio.h>
#include <string.h>

#include "common/ipc.h"
#include "core/vm/processor.h"
#include "domain/adapt.h"
#include "domain/machine.h"
#include "service/view_impl.h"

struct reports {
    const char *offers[NODES_MAX]; /* by node ID - 1; "" if there is no report */
    node_set nodes, reported;
};

static struct reports collect_feature_reports(const struct state *s)
{
    struct reports r = {.nodes = 0};

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        r.offers[id - 1] = node_reported_host_features(s, id);
        r.nodes |= state_node(s, id) != NULL ? NODE_BIT(id) : 0;
        r.reported |= r.offers[id - 1][0] != '\0' ? NODE_BIT(id) : 0;
    }
    return r;
}

/* ---- machine types ---- */

static int replace_machine_type(struct call *c, struct domain_vm *d, const char *type)
{
    return machine_set_type_in_xml(d->domain.tree, type) && domain_renew(&d->domain) == 0
               ? 0
               : err_set(c->err, RC_NO_MEMORY, "out of memory");
}

static int resolve_machine_type_alias(struct call *c, struct domain_vm *d, const struct reports *r,
                                      const char *alias)
{
    char type[OFFER_SIZE], names[400];

    if (!machine_find_newest_common_type(&d->domain, alias, r->offers, NODES_MAX, type)) {
        return 0;
    }
    if (r->reported != r->nodes) { /* the type might be too new for nodes that have not reported */
        adapt_report_change(
            &d->adapted,
            "machine type '%s' stays an alias, because the machine types of %s are not known yet; "
            "to choose a type later: clusterctl vm set %s machine=cluster",
            alias, view_names_text(&c->view, r->nodes & ~r->reported, names, sizeof names), d->name);
        return 0;
    }
    adapt_report_change(&d->adapted, "machine type '%s' is now '%s', the newest that all nodes have", alias,
                        type);
    return replace_machine_type(c, d, type);
}

/* Gives a code to the line of d->adapted that begins at `offset`, if one was added. */
static void set_warning_code(struct call *c, const struct domain_vm *d, size_t offset, const char *code)
{
    struct json_object *o;

    if (d->adapted.len <= offset) {
        return;
    }
    if (c->warnings == NULL) {
        c->warnings = json_object_new_array();
    }
    o = answer_wrap("code", json_object_new_string(code));
    put_json(o, "message",
             json_object_new_string_len((const char *)d->adapted.data + offset,
                                        (int)(d->adapted.len - offset - 1)));
    append_json(c->warnings, o);
}

/* Replaces a machine type that no node supports, so that a replica or backup can start at a site with a
 * different QEMU version. */
static int replace_unsupported_machine_type(struct call *c, struct domain_vm *d, const struct reports *r,
                                            const char *current_type)
{
    size_t offset = d->adapted.len;
    char type[OFFER_SIZE];

    for (unsigned i = 0; i < NODES_MAX; i++) {
        if (offers_contain_key_value(r->offers[i], "machine", current_type)) {
            return 0;
        }
    }
    if (!machine_find_newest_common_type(&d->domain, machine_get_family_alias(current_type), r->offers,
                                         NODES_MAX, type)) {
        return 0;
    }
    adapt_report_change(
        &d->adapted,
        "machine type '%s' is not available on any node, so the VM now has '%s'; the guest may detect "
        "new hardware",
        current_type, type);
    set_warning_code(c, d, offset, IPC_WARNING_HOSTS_LACK);
    return replace_machine_type(c, d, type);
}

int features_resolve_machine_type(struct call *c, struct domain_vm *d)
{
    const struct reports r = collect_feature_reports(c->view.s);
    bool has_memory = d->runs || arg_get(c, "from_uri") != NULL || arg_number(c, "saved", 0) != 0;
    char type[OFFER_SIZE];

    machine_get_type_from_xml(d->domain.tree, type);
    if (has_memory || machine_get_family_alias(type) == NULL ||
        strlen(d->domain.xml) + NAME_SIZE > ADMIT_XML_MAX) {
        return 0;
    }
    /* A VM from a replica or backup (the request has "saved") keeps a machine type alias such as 'q35',
     * because it might return to its original site. */
    if (arg_get(c, "saved") != NULL) {
        return machine_is_alias(type) ? 0 : replace_unsupported_machine_type(c, d, &r, type);
    }
    return machine_is_alias(type) ? resolve_machine_type_alias(c, d, &r, type) : 0;
}

int features_set_machine_type(struct call *c, struct domain *d, const char *value)
{
    const struct reports r = collect_feature_reports(c->view.s);
    bool cluster = strcmp(value, "cluster") == 0;
    char type[OFFER_SIZE];
    const char *alias;

    machine_get_type_from_xml(d->tree, type);
    alias = machine_get_family_alias(type);
    if (!cluster && (machine_get_family_alias(value) == NULL || strlen(value) >= NAME_SIZE)) {
        return err_set(
            c->err, RC_USAGE,
            "'%.40s' is not a valid value for machine: use 'cluster', or a type such as pc-q35-7.2", value);
    }
    if (alias == NULL) {
        (void)err_set(c->err, RC_REFUSED, "the VM's machine type%s%.64s%s has no versions to choose from",
                      type[0] != '\0' ? " '" : "", type, type[0] != '\0' ? "'" : "");
        err_hint(c->err, "to use another type, change <type machine=...>: clusterctl vm edit %s", d->name);
        return RC_REFUSED;
    }
    if (!cluster && strcmp(machine_get_family_alias(value), alias) != 0) {
        (void)err_set(c->err, RC_REFUSED,
                      "machine type '%.64s' has a different chipset from the VM's type '%.64s'", value, type);
        err_hint(c->err,
                 "another chipset needs other devices; change <type machine=...>: clusterctl vm edit %s",
                 d->name);
        return RC_REFUSED;
    }
    if (!cluster && !machine_is_alias(value)) {
        (void)snprintf(type, sizeof type, "%s", value);
    } else if (!machine_find_newest_common_type(d, alias, r.offers, NODES_MAX, type)) {
        (void)err_set(c->err, RC_REFUSED,
                      r.reported == 0 ? "no node has reported its versions of machine type '%s' yet"
                                      : "no version of machine type '%s' is known to work on all nodes",
                      alias);
        err_hint(c->err,
                 "choose one from 'virsh capabilities' on the hosts: clusterctl vm set %s machine=TYPE",
                 d->name);
        return RC_REFUSED;
    }
    return machine_set_type_in_xml(d->tree, type) ? 0 : err_set(c->err, RC_NO_MEMORY, "out of memory");
}

/* ---- missing features ---- */

bool features_lack_itco(const struct state *s)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (offers_contain_key_value(node_reported_host_features(s, id), "itco", "no")) {
            return true;
        }
    }
    return false;
}

void features_warn_missing(struct call *c, struct domain_vm *d)
{
    const struct reports r = collect_feature_reports(c->view.s);

    for (enum feature f = 0; f < FEATURES; f++) {
        struct missing_feature m;
        node_set lacking = 0;
        size_t offset = d->adapted.len;
        char names[400];

        for (uint32_t id = 1; id <= NODES_MAX; id++) {
            if ((r.reported & NODE_BIT(id)) != 0 && feature_is_missing(&d->domain, f, r.offers[id - 1], &m)) {
                lacking |= NODE_BIT(id);
            }
        }
        if (lacking == r.nodes && lacking != 0) {
            adapt_report_change(&d->adapted, "%s is not available on any node, so the VM cannot start; %s",
                                m.what, m.remedy);
        } else if (lacking != 0) {
            adapt_report_change(&d->adapted, "%s is not available on %s, so the VM cannot run there; %s",
                                m.what, view_names_text(&c->view, lacking, names, sizeof names), m.remedy);
        }
        set_warning_code(c, d, offset, IPC_WARNING_HOSTS_LACK);
    }
}

int features_add_missing_per_node_to_event(struct call *c, const struct domain *d)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const char *offers = node_reported_host_features(c->view.s, id);
        char why[TEXT_SIZE];

        if (offers[0] != '\0' && features_describe_first_missing(d, offers, why, sizeof why) &&
            event_putf(&c->event, "lacks", "%u %s", id, why) != 0) {
            return err_set(c->err, RC_NO_MEMORY, "out of memory");
        }
    }
    return 0;
}
