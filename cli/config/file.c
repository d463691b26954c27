#include "config/model.h"

#include <glib.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libxml/tree.h>

#include "domain/admit.h"
#include "domain/xml_read.h"
#include "common/net_disk.h"
#include "common/ocf_agents.h"
#include "core/alert/alert.h"
#include "core/fence/fence.h"
#include "core/options.h"
#include "core/site/site.h"
#include "core/state.h"
#include "domain/mac.h"
#include "domain/warn.h"
#include "order.h"
#include "output/output.h"
#include "read_file.h"
#include "replica/replica_runner.h"

#define X(text) ((const xmlChar *)(text))

DEFINE_CLEANUP(cleanup_attribute, char *, xmlFree)
#define AUTO_ATTRIBUTE CLEANUP(cleanup_attribute)

struct loader {
    struct config_file *file;
    struct json_object *model, *uuids, *disks; /* of whom a UUID is, and an image that is written to */
    struct json_object *macs;                  /* for each MAC address, the first VM that has it */
    struct domain_volume *volume;              /* the model's volumes, once <vms> is reached */
    unsigned volumes;
};

static xmlNode *next_element(xmlNode *n)
{
    while (n != NULL && n->type != XML_ELEMENT_NODE) {
        n = n->next;
    }
    return n;
}

static bool is_element(const xmlNode *n, const char *name)
{
    return xmlStrEqual(n->name, X(name));
}

/* An attribute (owned by the caller, xmlFree); the schema has it that it is there. */
static char *attribute(const xmlNode *n, const char *name)
{
    return (char *)xmlGetNoNsProp(n, X(name));
}

#define fail_at(l, n, ...) ((void)config_fault((l)->file, xmlGetLineNo(n), "", __VA_ARGS__))

static void fail_with(struct loader *l, const xmlNode *n, const struct err *err)
{
    (void)config_fault(l->file, xmlGetLineNo(n), err->hint, "%s", err->msg);
}

/* Records where an object is, unless faults were added since there were `before` of them. */
static void keep_line(struct loader *l, const xmlNode *n, const char *object, const char *name, size_t before)
{
    if (out_get(l->file->lines, object) == NULL) {
        put_json(l->file->lines, object, json_object_new_object());
    }
    if (out_length(l->file->faults) == before) {
        put_int(out_get(l->file->lines, object), name, xmlGetLineNo(n));
    }
}

/* Whether the file may refer to this VM. */
static bool accept_vm_reference(struct loader *l, const xmlNode *n, const char *name)
{
    if (out_get(out_get(l->model, "vms"), name) != NULL) {
        return true;
    }
    if (l->file->unlisted != NULL && out_get(l->file->unlisted, name) == NULL) {
        put_int(l->file->unlisted, name, xmlGetLineNo(n));
    }
    return l->file->unlisted != NULL;
}

/* A new member of one part of the model, under the element's name. NULL: it is there already. */
static struct json_object *new_object(struct loader *l, const xmlNode *n, const char *part)
{
    struct json_object *objects = out_get(l->model, part), *o = NULL;
    AUTO_ATTRIBUTE char *name = attribute(n, "name");

    if (out_get(objects, name) != NULL) {
        fail_at(l, n, "duplicate name '%s' in <%s>", name, part);
    } else {
        o = json_object_new_object();
        put_json(objects, name, o);
    }
    return o;
}

/* A pair that options.h knows, written as the cluster has it ("03" is 3). A VM's setting at its default is
 * left out. An option is not, because an upgraded cluster may have another default (K1). */
static void load_option(struct loader *l, const xmlNode *n, struct json_object *pairs, bool of_vm)
{
    AUTO_ATTRIBUTE char *key = attribute(n, "name"), *value = attribute(n, "value");
    struct options options;
    struct vm_settings settings;
    const void *base = of_vm ? (const void *)&settings : &options;
    struct err err = ERR_INIT;
    char dflt[OPTION_TEXT_SIZE] = "", text[OPTION_TEXT_SIZE] = "";
    unsigned rows, i = 0;
    const struct option_row *row = of_vm ? vm_setting_rows(&rows) : option_rows(&rows);

    options_init(&options);
    vm_settings_init(&settings);
    while (i < rows && strcmp(row[i].key, key) != 0) {
        i++;
    }
    if (i < rows) {
        option_text(&row[i], base, dflt, sizeof dflt);
    }
    if ((of_vm ? vm_settings_set(&settings, FEATURE_LEVEL, key, value, &err)
               : options_set(&options, FEATURE_LEVEL, key, value, &err)) != 0) {
        fail_with(l, n, &err);
    } else if (i == rows) {
        fail_at(l, n, "'%s' describes a change, and works only with clusterctl vm set", key);
    } else if (out_get(pairs, key) != NULL) {
        fail_at(l, n, "'%s' is set more than once", key);
    } else {
        option_text(&row[i], base, text, sizeof text);
        if (!of_vm || strcmp(text, dflt) != 0) {
            put_text(pairs, key, text);
        }
    }
}

static void copy_attribute(struct json_object *o, const xmlNode *n, const char *name, const char *otherwise)
{
    AUTO_ATTRIBUTE char *value = attribute(n, name);

    put_text(o, name, value ? value : otherwise);
}

/* The names and parameters of a volume's agents, as `volume list` has them. */
static struct json_object *load_agents(xmlNode *volume)
{
    struct json_object *words = json_object_new_array();

    for (xmlNode *n = next_element(volume->children); n != NULL; n = next_element(n->next)) {
        AUTO_ATTRIBUTE char *agent = attribute(n, "name");

        append_text(words, agent != NULL ? agent : "");
        for (xmlNode *p = next_element(n->children); p != NULL; p = next_element(p->next)) {
            AUTO_ATTRIBUTE char *name = attribute(p, "name"), *value = attribute(p, "value");
            char pair[OCF_AGENTS_SIZE];

            (void)snprintf(pair, sizeof pair, "%s=%s", name != NULL ? name : "", value != NULL ? value : "");
            append_text(words, pair);
        }
    }
    return words;
}

/* The child elements of one name: their names, or pairs of name and value. */
static struct json_object *load_list(xmlNode *parent, const char *element, bool pairs)
{
    struct json_object *items = pairs ? json_object_new_object() : json_object_new_array();

    for (xmlNode *n = next_element(parent->children); n != NULL; n = next_element(n->next)) {
        AUTO_ATTRIBUTE char *name = attribute(n, "name"), *value = attribute(n, "value");

        if (is_element(n, element) && pairs) {
            put_text(items, name, value);
        } else if (is_element(n, element)) {
            append_text(items, name);
        }
    }
    return items;
}

static void load_field(struct json_object *o, const struct field *f, xmlNode *n)
{
    if (f->element == NULL) {
        AUTO_ATTRIBUTE char *value = attribute(n, field_name(f));

        config_put_value(o, f, value);
    } else if (f->arg.type == ARG_TEXTS) {
        config_put_list(o, f, load_agents(n));
    } else {
        config_put_list(o, f, load_list(n, f->element, f->arg.type == ARG_PAIRS));
    }
}

static void load_fields(struct json_object *o, const struct object_type *type, xmlNode *n)
{
    EACH_FIELD(type, f)
    {
        if ((f->use & IN_CONFIG) != 0) {
            load_field(o, f, n);
        }
    }
}

int config_check_fence(const char *agent, struct json_object *nodes, struct json_object *parameters,
                       struct err *err)
{
    g_autofree const char **node = g_new0(const char *, out_length(nodes) + 1);
    CLEANUP(event_fini) struct event e; /* for its pairs */

    event_init(&e, EV_CMD_FENCE_ADD);
    for (size_t i = 0; i < out_length(nodes); i++) {
        node[i] = text_at(nodes, i);
    }
    JSON_EACH(parameters, it)
    {
        (void)event_put(&e, json_object_iter_peek_name(&it),
                        json_object_get_string(json_object_iter_peek_value(&it)));
    }
    return fence_check(agent, node, (unsigned)out_length(nodes), e.kv, e.kvs, err);
}

static void finish_fence(struct loader *l, xmlNode *fence, struct json_object *o)
{
    struct err err = ERR_INIT;
    char level[24] = "1";

    if (!out_is_null(o, "level")) {
        (void)snprintf(level, sizeof level, "%ld", strtol(out_text(o, "level"), NULL, 10)); /* "01" is 1 */
    }
    put_text(o, "level", level);
    /* If only `fence add` refused it, nodes would be left without the device that they had. */
    if (config_check_fence(out_text(o, "agent"), out_get(o, "nodes"), out_get(o, "parameters"), &err) != 0) {
        fail_with(l, fence, &err);
    }
}

/* S8: `vm add` would refuse it, when `config apply` has taken others out to add them anew. */
static int check_disks(struct loader *l, const struct domain_vm *d, struct err *err)
{
    int rc = 0;

    for (unsigned i = 0; i < d->disks; i++) {
        const char *path = d->disk[i].path;

        if (d->disk[i].writable && rc == 0 && out_get(l->disks, path) != NULL) {
            rc = err_set(err, RC_BAD_INPUT, "disk '%s' is already used by VM '%s'", path,
                         out_text(l->disks, path));
            err_hint(err, "two VMs must not write to the same image; give each VM its own copy");
        } else if (d->disk[i].writable) {
            put_text(l->disks, path, d->name);
        }
    }
    return rc;
}

/* Conflicts with the rest of the file. */
static void check_place(struct loader *l, const struct domain_vm *d, const char *name, struct errs *all)
{
    if (d->name[0] != '\0' && strcmp(d->name, name) != 0) {
        (void)errs_keep(all, err_set(errs_next(all), RC_BAD_INPUT,
                                     "the domain XML gives the VM a different name, '%s'", d->name));
    }
    if (d->uuid[0] != '\0' && out_get(l->uuids, d->uuid) != NULL) {
        (void)errs_keep(all, err_set(errs_next(all), RC_BAD_INPUT, "VM '%s' has the same UUID",
                                     out_text(l->uuids, d->uuid)));
    }
    put_text(l->uuids, d->uuid, name);
    (void)errs_keep(all, check_disks(l, d, errs_next(all)));
}

/* What `vm add` would make of the domain. */
static void keep_fitted(const struct domain_vm *d, struct json_object *vm)
{
    struct errs unfit = {.n = 0};

    if (domain_check_devices(&d->domain, &unfit) != 0) {
        put_text(vm, "unfit", unfit.v[0].msg);
    }
    if (strcmp(d->domain.xml, get_text(vm, "xml")) != 0) {
        put_text(vm, "fitted", d->domain.xml);
    }
    if (d->adapted.len > 0) {
        put_json(vm, "adapted", json_lines(&d->adapted));
    }
}

/* Stores under `key` what another admission makes of the domain. */
static void keep_other_form(const struct admission *in, const char *text, struct json_object *vm,
                            const char *key)
{
    struct domain_vm *d = calloc(1, sizeof *d);
    struct errs all;

    if (d == NULL) {
        abort();
    }
    if (domain_admit(d, text, strlen(text), in, &all) == 0) {
        put_text(vm, key, d->domain.xml);
    }
    domain_vm_fini(d);
    free(d);
}

static void keep_other_forms(struct admission in, const char *text, struct json_object *vm)
{
    if (strstr(text, "itco") != NULL) {
        in.lacks_itco = true;
        keep_other_form(&in, text, vm, "fitted_without_itco");
    }
    if (out_get(vm, "fitted") != NULL) { /* LEGACY: the cluster may have stored the VM as 0.1.0 adapted it */
        in.as_level_6 = true;
        keep_other_form(&in, text, vm, "fitted_earlier");
    }
}

static void add_mac_warning(struct json_object *vm, const char *name, const char *mac, const char *other)
{
    CLEANUP(buf_fini) struct buf said = BUF_INIT;
    AUTO_JSON struct json_object *lines = NULL;

    domain_warn_duplicate_mac(name, mac, other, &said);
    lines = json_lines(&said);
    if (out_get(vm, "adapted") == NULL) {
        put_json(vm, "adapted", json_object_new_array());
    }
    append_text(out_get(vm, "adapted"), text_at(lines, 0));
}

/* Both VMs get the warning, because it is shown only for a VM that is added. */
static void warn_macs(struct loader *l, const struct domain_vm *d, struct json_object *vm)
{
    char mac[MAC_SIZE];

    for (size_t i = 0; i < d->domain.n_devices; i++) {
        if (!mac_of_card(&d->domain.devices[i], mac)) {
            continue;
        }
        if (out_get(l->macs, mac) == NULL) {
            put_text(l->macs, mac, d->name);
        } else if (strcmp(out_text(l->macs, mac), d->name) != 0) {
            const char *first = out_text(l->macs, mac);

            add_mac_warning(vm, d->name, mac, first);
            add_mac_warning(out_get(out_get(l->model, "vms"), first), first, mac, d->name);
        }
    }
}

/* own: the faults are in the domain itself. */
static void fail_domain(struct loader *l, const xmlNode *n, const char *name, const struct errs *all,
                        bool own)
{
    for (unsigned i = 0; i < all->n; i++) {
        put_text(config_fault(l->file, xmlGetLineNo(n), all->v[i].hint, "VM '%s': %s", name, all->v[i].msg),
                 "vm", own ? name : NULL);
    }
}

static void list_volumes(struct loader *l)
{
    struct json_object *volumes = out_get(l->model, "volumes");
    struct volume typed = {.type = ""};

    l->volume = calloc((size_t)json_object_object_length(volumes) + 1, sizeof *l->volume);
    if (l->volume == NULL) {
        abort();
    }
    JSON_EACH(volumes, it)
    {
        struct json_object *v = json_object_iter_peek_value(&it);

        (void)snprintf(typed.type, sizeof typed.type, "%s", out_text(v, "type"));
        l->volume[l->volumes++] = (struct domain_volume){json_object_iter_peek_name(&it),
                                                         get_text(v, "source"), !volume_has_files(&typed)};
    }
}

/* The domain as `vm add` would take it; its text is kept as the file has it (without a uuid, if it has none).
 */
static void check_domain(struct loader *l, const xmlNode *n, const char *name, const char *text,
                         struct json_object *vm)
{
    const char *cache = out_text(out_get(vm, "settings"), "host_cache");
    struct domain_vm *d = calloc(1, sizeof *d);
    struct admission in = {.volume_dir = VOLUME_DIR,
                           .volume = l->volume,
                           .volumes = l->volumes,
                           .host_cache = strcmp(cache, "accept") == 0,
                           .draft = true};
    struct errs all, conflicts = {.n = 0};

    if (d == NULL) {
        abort();
    }
    (void)domain_admit(d, text, strlen(text), &in, &all);
    if (d->domain.tree != NULL) {
        (void)domain_check_volumes(d, &in, &all);
        check_place(l, d, name, &conflicts);
    }
    if (all.n == 0) {
        domain_collect_warnings(d, &in);
        keep_fitted(d, vm);
        keep_other_forms(in, text, vm);
        warn_macs(l, d, vm);
    }
    fail_domain(l, n, name, &all, true);
    fail_domain(l, n, name, &conflicts, false);
    domain_vm_fini(d);
    free(d);
}

static void load_vm(struct loader *l, xmlNode *vm)
{
    struct json_object *o = new_object(l, vm, "vms"), *settings = json_object_new_object();
    AUTO_ATTRIBUTE char *name = attribute(vm, "name");
    size_t before = out_length(l->file->faults);

    if (o == NULL) {
        json_object_put(settings);
        return;
    }
    copy_attribute(o, vm, "wanted", "stopped");
    put_json(o, "settings", settings);
    for (xmlNode *n = next_element(vm->children); n != NULL; n = next_element(n->next)) {
        if (is_element(n, "setting")) {
            load_option(l, n, settings, true);
        } else {
            char *text = config_domain_text(n);

            put_text(o, "xml", text);
            check_domain(l, n, name, text, o);
            free(text);
        }
    }
    keep_line(l, vm, "VM", name, before);
}

static void load_rule(struct loader *l, xmlNode *rule)
{
    struct json_object *o = json_object_new_object();
    size_t before = out_length(l->file->faults);
    char *key;

    load_fields(o, &rule_type, rule);
    for (xmlNode *n = next_element(rule->children); n != NULL; n = next_element(n->next)) {
        AUTO_ATTRIBUTE char *name = attribute(n, "name");

        if (is_element(n, "vm") && !accept_vm_reference(l, n, name)) {
            fail_at(l, n, "VM '%s' is not defined in <vms>", name);
        }
    }
    key = config_rule_name(o);
    if (config_put_rule(out_get(l->model, "rules"), o)) {
        keep_line(l, rule, "rule", key, before);
    } else {
        fail_at(l, rule, "duplicate rule");
    }
    free(key);
}

static void load_origin(struct loader *l, xmlNode *origin)
{
    struct json_object *o = json_object_new_object();

    copy_attribute(o, origin, "manager", "");
    put_json(o, "nodes", load_list(origin, "node", false));
    put_json(o, "resources", load_list(origin, "resource", false));
    put_json(l->model, "origin", o);
}

static void finish_alert(struct loader *l, xmlNode *alert, struct json_object *o)
{
    for (xmlNode *n = next_element(alert->children); n != NULL; n = next_element(n->next)) {
        AUTO_ATTRIBUTE char *name = attribute(n, "name");
        uint32_t class = 0;

        if (is_element(n, "kind") && alert_kind(name, &class) == 0 && class == 0) {
            (void)config_fault(l->file, xmlGetLineNo(n), ALERT_KINDS_HINT, "'%s' is not a valid event kind",
                               name);
        }
    }
    if (out_length(out_get(o, "kinds")) == 0) {
        append_text(out_get(o, "kinds"), "problem");
    }
}

/* Writes the source as the cluster stores it; else it would seem to have changed. */
static void finish_volume(struct loader *l, xmlNode *n, struct json_object *o)
{
    const char *given = get_text(o, "source");
    size_t len = strlen(given);
    char served[NET_DISK_SIZE];

    (void)l, (void)n;
    if (given[0] == '/') {
        while (len > 1 && given[len - 1] == '/') {
            len--;
        }
        put_json(o, "source", json_object_new_string_len(given, (int)len));
    } else if (net_source_normalize(given, served) == NULL) {
        put_text(o, "source", served);
    }
}

static void finish_site(struct loader *l, xmlNode *n, struct json_object *o)
{
    if (!out_is_null(o, "volume") && out_get(out_get(l->model, "volumes"), out_text(o, "volume")) == NULL) {
        fail_at(l, n, "volume '%s', which is to receive replicas, is not defined in this file",
                out_text(o, "volume"));
    }
}

static void finish_replica(struct loader *l, xmlNode *n, struct json_object *o)
{
    AUTO_ATTRIBUTE char *name = attribute(n, "name");

    if (!accept_vm_reference(l, n, name)) {
        fail_at(l, n, "VM '%s', which is to be replicated, is not defined in this file", name);
    } else if (out_get(out_get(l->model, "sites"), out_text(o, "site")) == NULL) {
        fail_at(l, n, "site '%s' is not defined in this file", out_text(o, "site"));
    }
    if (strtoul(out_text(o, "points"), NULL, 10) > REPLICA_POINTS_MAX) {
        fail_at(l, n, "replica '%s': " POINTS_LIMIT_TEXT, name, POINTS_KEPT_MAX);
    } else if (config_limit_points(o)) {
        append_text(l->file->warnings, cli_format("line %ld: replica '%s': " POINTS_REDUCED_TEXT,
                                                  xmlGetLineNo(n), name, POINTS_KEPT_MAX)
                                           .text);
    }
}

/* An object that has a name and a field table. */
static void load_object(struct loader *l, xmlNode *n)
{
    static const struct {
        const struct config_part *part;
        void (*finish)(struct loader *l, xmlNode *n, struct json_object *o); /* its own defaults and checks */
        const char *object;                                                  /* as a change calls it */
    } kinds[] = {
        {&config_volumes, finish_volume, "volume"},
        {&config_fences, finish_fence, "fence device"},
        {&config_alerts, finish_alert, "alert"},
        {&config_sites, finish_site, "site"},
        {&config_replicas, finish_replica, "replica"},
        {&config_networks, NULL, "network"},
        {&config_vlans, NULL, "VLAN"},
        {&config_roles, NULL, "role"},
    };
    AUTO_ATTRIBUTE char *name = attribute(n, "name");
    size_t before = out_length(l->file->faults);

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        const struct config_part *part = kinds[i].part;
        struct json_object *o = is_element(n, part->element) ? new_object(l, n, part->list) : NULL;

        if (o == NULL) {
            continue;
        }
        load_fields(o, part->type, n);
        if (kinds[i].finish != NULL) {
            kinds[i].finish(l, n, o);
        }
        keep_line(l, n, kinds[i].object, name, before);
    }
}

static void check_order(struct loader *l, const xmlNode *vms)
{
    char why[256];

    for (xmlNode *vm = next_element(vms->children); vm != NULL; vm = next_element(vm->next)) {
        AUTO_ATTRIBUTE char *name = attribute(vm, "name");
        const char *at = order_after(out_get(out_get(l->model, "vms"), name));
        char first[NAME_SIZE];

        while (list_next(&at, first)) {
            (void)accept_vm_reference(l, vm, first);
        }
    }
    if (order_is_invalid(out_get(l->model, "vms"), l->file->unlisted, why, sizeof why)) {
        fail_at(l, vms, "start_after: %s", why);
        json_object_object_del(l->file->lines, "VM"); /* a trial would report the same again */
    }
}

static void load_witness(struct loader *l, xmlNode *witness)
{
    AUTO_ATTRIBUTE char *volume = attribute(witness, "volume"), *device = attribute(witness, "device");
    size_t before = out_length(l->file->faults);

    if (volume != NULL && out_get(out_get(l->model, "volumes"), volume) == NULL) {
        fail_at(l, witness, "the witness is on volume '%s', which is not defined in this file", volume);
    }
    put_text(l->model, "witness", volume != NULL ? volume : device);
    keep_line(l, witness, "witness", volume != NULL ? volume : device, before);
}

static void load_zone(struct loader *l, xmlNode *zone)
{
    AUTO_ATTRIBUTE char *label = attribute(zone, "name");
    struct json_object *zones = out_get(l->model, "zones");

    for (xmlNode *n = next_element(zone->children); n != NULL; n = next_element(n->next)) {
        AUTO_ATTRIBUTE char *name = attribute(n, "name");
        const struct cli_text key = config_zone_key((const char *)n->name, name);

        if (out_get(zones, key.text) != NULL) {
            fail_at(l, n, "%s is already in zone '%s'", key.text, out_text(zones, key.text));
        } else if ((is_element(n, "volume") && out_get(out_get(l->model, "volumes"), name) == NULL) ||
                   (is_element(n, "witness") && out_get(l->model, "witness") == NULL)) {
            fail_at(l, n, "%s is not defined in this file", key.text);
        } else {
            put_text(zones, key.text, label);
        }
    }
}

static void load(struct loader *l, xmlNode *root)
{
    for (xmlNode *part = next_element(root->children); part != NULL; part = next_element(part->next)) {
        if (is_element(part, "origin")) {
            load_origin(l, part);
            continue;
        }
        if (is_element(part, "witness")) {
            load_witness(l, part);
            continue;
        }
        if (is_element(part, "vms")) {
            list_volumes(l);
        }
        for (xmlNode *n = next_element(part->children); n != NULL; n = next_element(n->next)) {
            if (is_element(n, "option")) {
                load_option(l, n, out_get(l->model, "options"), false);
            } else if (is_element(n, "rule")) {
                load_rule(l, n);
            } else if (is_element(n, "zone")) {
                load_zone(l, n);
            } else if (is_element(n, "vm")) {
                load_vm(l, n);
            } else {
                load_object(l, n);
            }
        }
        if (is_element(part, "vms")) {
            check_order(l, part);
        }
    }
    free(l->volume);
}

int config_read(struct cli *c, const char *path, bool keep_unlisted, struct config_file *f)
{
    AUTO_JSON struct json_object *uuids = json_object_new_object(), *disks = json_object_new_object(),
                                 *macs = json_object_new_object();
    struct err err = ERR_INIT;
    size_t len;
    char *text = read_xml(c, path, CONFIG_FILE_MAX, "a configuration file", &len);
    xmlDoc *doc;

    *f = (struct config_file){.path = path,
                              .faults = json_object_new_array(),
                              .warnings = json_object_new_array(),
                              .lines = json_object_new_object(),
                              .unlisted = keep_unlisted ? json_object_new_object() : NULL};
    if (text == NULL) {
        return RC_BAD_INPUT;
    }
    doc = xml_read(text, len, "configuration", &err);
    free(text);
    if (doc == NULL) {
        (void)config_fault(f, 0, err.hint, "%s", err.msg);
    } else if (config_fits_schema(f, doc)) {
        f->model = config_new();
        load(&(struct loader){f, f->model, uuids, disks, macs, NULL, 0}, xmlDocGetRootElement(doc));
    }
    xmlFreeDoc(doc);
    return 0;
}

void config_file_fini(struct config_file *f)
{
    json_object_put(f->model);
    json_object_put(f->faults);
    json_object_put(f->warnings);
    json_object_put(f->lines);
    json_object_put(f->unlisted);
}

struct json_object *config_from_file(struct cli *c, const char *path)
{
    CLEANUP(config_file_fini) struct config_file f;

    return config_read(c, path, false, &f) == 0 && config_print_faults(c, &f) == 0 ? json_object_get(f.model)
                                                                                   : NULL;
}
