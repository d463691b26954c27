/* serve_features.c - compares a VM's definition with the host features that the nodes have reported. */
#include "service/serve_features.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/processor.h"
#include "domain/machine.h"
#include "service/view_impl.h"

static void __attribute__((format(printf, 2, 3))) say(struct domain_vm *d, const char *format, ...)
{
    char line[1024];
    va_list ap;

    va_start(ap, format);
    (void)vsnprintf(line, sizeof line, format, ap);
    va_end(ap);
    buf_raw(&d->adapted, line, strlen(line));
    buf_raw(&d->adapted, "\n", 1);
}

struct reports {
    const char *offers[NODES_MAX]; /* by node ID - 1; "" if there is no report */
    node_set nodes, reported;
};

static struct reports reports_of(const struct state *s)
{
    struct reports r = {.nodes = 0};

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        r.offers[id - 1] = node_offers(s, id);
        r.nodes |= state_node(s, id) != NULL ? NODE_BIT(id) : 0;
        r.reported |= r.offers[id - 1][0] != '\0' ? NODE_BIT(id) : 0;
    }
    return r;
}

/* ---- machine types ---- */

int features_resolve_machine(struct call *c, struct domain_vm *d)
{
    const struct reports r = reports_of(c->view.s);
    char alias[OFFER_SIZE], type[OFFER_SIZE], names[400];

    machine_of(d->domain.tree, alias);
    if (!machine_is_alias(alias) || strlen(d->domain.xml) + NAME_SIZE > ADMIT_XML_MAX ||
        !machine_newest(&d->domain, alias, r.offers, NODES_MAX, type)) {
        return 0;
    }
    if (r.reported != r.nodes) { /* the type might be too new for them */
        say(d,
            "machine type '%s' stays an alias, because the machine types of %s are not known yet; to choose "
            "a "
            "type later: clusterctl vm set %s machine=cluster",
            alias, view_names_text(&c->view, r.nodes & ~r.reported, names, sizeof names), d->name);
        return 0;
    }
    if (!machine_set(d->domain.tree, type) || domain_renew(&d->domain) != 0) {
        return err_set(c->err, RC_NO_MEMORY, "out of memory");
    }
    say(d, "machine type '%s' is now '%s', the newest that all nodes have", alias, type);
    return 0;
}

int features_set_machine(struct call *c, struct domain *d, const char *value)
{
    const struct reports r = reports_of(c->view.s);
    bool cluster = strcmp(value, "cluster") == 0;
    char type[OFFER_SIZE];
    const char *alias;

    machine_of(d->tree, type);
    alias = machine_alias(type);
    if (!cluster && (machine_alias(value) == NULL || strlen(value) >= NAME_SIZE)) {
        return err_set(
            c->err, RC_USAGE,
            "'%.40s' is not a valid value for machine: use 'cluster', or a type such as pc-q35-7.2", value);
    }
    if (alias == NULL || (!cluster && strcmp(machine_alias(value), alias) != 0)) {
        (void)err_set(c->err, RC_REFUSED,
                      "only the version of a machine type can be set, and '%.64s' has no version '%.64s'",
                      type, value);
        err_hint(c->err,
                 "another chipset needs other devices; change <type machine=...>: clusterctl vm edit %s",
                 d->name);
        return RC_REFUSED;
    }
    if (!cluster && !machine_is_alias(value)) {
        (void)snprintf(type, sizeof type, "%s", value);
    } else if (!machine_newest(d, alias, r.offers, NODES_MAX, type)) {
        (void)err_set(c->err, RC_REFUSED,
                      r.reported == 0 ? "no node has reported its versions of machine type '%s' yet"
                                      : "no version of machine type '%s' is known to work on all nodes",
                      alias);
        err_hint(c->err,
                 "choose one from 'virsh capabilities' on the hosts: clusterctl vm set %s machine=TYPE",
                 d->name);
        return RC_REFUSED;
    }
    return machine_set(d->tree, type) ? 0 : err_set(c->err, RC_NO_MEMORY, "out of memory");
}

/* ---- what is missing ---- */

void features_tell(struct call *c, struct domain_vm *d)
{
    const struct reports r = reports_of(c->view.s);

    for (enum feature f = 0; f < FEATURES; f++) {
        struct missing_feature m;
        node_set lacking = 0;
        char names[400];

        for (uint32_t id = 1; id <= NODES_MAX; id++) {
            if ((r.reported & NODE_BIT(id)) != 0 && feature_is_missing(&d->domain, f, r.offers[id - 1], &m)) {
                lacking |= NODE_BIT(id);
            }
        }
        if (lacking == r.nodes && lacking != 0) {
            say(d, "%s is not available on any node, so the VM cannot start; %s", m.what, m.remedy);
        } else if (lacking != 0) {
            say(d, "%s is not available on %s, so the VM cannot run there; %s", m.what,
                view_names_text(&c->view, lacking, names, sizeof names), m.remedy);
        }
    }
}

int features_fill(struct call *c, const struct domain *d)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const char *offers = node_offers(c->view.s, id);
        char why[TEXT_SIZE];

        if (offers[0] != '\0' && features_missing(d, offers, why, sizeof why) &&
            event_putf(&c->event, "lacks", "%u %s", id, why) != 0) {
            return err_set(c->err, RC_NO_MEMORY, "out of memory");
        }
    }
    return 0;
}
