/* cluster.c - reads the configuration of the running cluster. */
#include "config/model.h"

#include <stdio.h>
#include <string.h>

#include "request/client.h"
#include "core/defaults.h"
#include "output/output.h"
#include "request/query.h"

#define WHAT "read the cluster's configuration"

/* An upgraded cluster has some earlier defaults until the new ones apply (K1). */
static void note_earlier_default(struct json_object *model, struct json_object *option)
{
    struct options built_in;
    char text[OPTION_TEXT_SIZE];
    const struct option_row *row = option_find(out_text(option, "key"));

    if (row == NULL) {
        return;
    }
    options_init(&built_in);
    option_text(row, &built_in, text, sizeof text);
    if (strcmp(text, out_text(option, "default")) != 0) {
        put_json(out_get(model, "earlier_defaults"), row->key, json_object_get(option));
    }
}

static int fetch_nondefault_options(struct cli *c, struct json_object *model)
{
    AUTO_JSON struct json_object *result = NULL;
    int rc = query_get(c, "option list", NULL, &result, WHAT);
    struct json_object *list = out_get(result, "options");

    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        /* Where releases differ in the default, the file must name the operator's choice to preserve it. */
        if (strcmp(out_text(o, "value"), out_text(o, "default")) != 0 ||
            (out_bool(o, "explicit") && defaults_differ_by_level(out_text(o, "key")))) {
            put_text(out_get(model, "options"), out_text(o, "key"), out_text(o, "value"));
        }
        note_earlier_default(model, o);
    }
    return rc;
}

/* Copies one field into the configuration object `config_object` from `reply_entry`, an entry in the daemon's
 * reply to a command such as `volume list`. */
static void copy_field_from_list_reply(struct json_object *config_object, const struct field *f,
                                       struct json_object *reply_entry)
{
    const char *name = field_name(f);
    struct json_object *value = out_get(reply_entry, name);

    if (f->element != NULL) {
        config_put_list(config_object, f, value != NULL ? json_object_get(value) : json_object_new_array());
    } else if (json_object_is_type(value, json_type_array)) {
        AUTO_JSON struct json_object *words = config_join(value);

        config_put_value(config_object, f, json_object_get_string(words));
    } else if (f->storage == STORED_BOOL) {
        config_put_value(config_object, f, json_object_get_boolean(value) ? "yes" : NULL);
    } else if (value != NULL) {
        config_put_value(config_object, f, out_text(reply_entry, name));
    }
}

static void omit_nodes_of_zone(struct json_object *rule, const char *nodes_key, const char *zone_key)
{
    if (!out_is_null(rule, zone_key)) {
        put_json(rule, nodes_key, json_object_new_array());
    }
}

static void copy_object_from_list_reply(struct json_object *config_section, const struct config_part *part,
                                        struct json_object *reply_entry)
{
    struct json_object *o = json_object_new_object();

    EACH_FIELD(part->type, f)
    {
        if ((f->use & IN_CONFIG) != 0) {
            copy_field_from_list_reply(o, f, reply_entry);
        }
    }
    if (part == &config_rules) {
        omit_nodes_of_zone(o, "possible", "possible_zone");
        omit_nodes_of_zone(o, "preferred", "preferred_zone");
        put_json(o, "id", json_object_get(out_get(reply_entry, "id")));
        (void)config_put_rule(config_section, o);
    } else if (part == &config_replicas) {
        if (strcmp(out_text(reply_entry, "state"), "paused") == 0) {
            put_text(o, "paused", "yes");
        }
        (void)config_limit_points(o);
        put_json(config_section, out_text(reply_entry, "vm"), o);
    } else {
        put_json(config_section, out_text(reply_entry, "name"), o);
    }
}

static int fetch_config_section(struct cli *c, struct json_object *model, const struct config_part *part)
{
    AUTO_JSON struct json_object *result = NULL;
    struct json_object *args = json_object_new_object(), *list;
    char command[NAME_SIZE];
    int rc;

    (void)snprintf(command, sizeof command, "%s list", part->group != NULL ? part->group : part->element);
    if (part->secrets) {
        put_bool(args, "secrets", true);
    }
    rc = query_get(c, command, args, &result, WHAT);
    if (rc != 0) {
        return rc;
    }
    list = out_get(result, part->list);
    for (size_t i = 0; i < out_length(list); i++) {
        copy_object_from_list_reply(out_get(model, part->list), part, json_object_array_get_idx(list, i));
    }
    return 0;
}

/* Adds the witness's location to the configuration, unless the witness is being removed. */
static int fetch_witness_into_model(struct cli *c, struct json_object *model)
{
    AUTO_JSON struct json_object *result = NULL;
    int rc = query_get(c, "quorum", NULL, &result, WHAT);
    struct json_object *w = out_get(result, "witness");

    if (w != NULL && strcmp(out_text(w, "state"), "removing") != 0) {
        put_text(model, "witness", out_text(w, out_is_null(w, "volume") ? "device" : "volume"));
        if (!out_is_null(w, "zone")) {
            put_text(out_get(model, "zones"), "witness", out_text(w, "zone"));
        }
    }
    return rc;
}

/* Returns the settings that differ from their defaults. */
static struct json_object *nondefault_vm_settings(struct json_object *settings)
{
    struct json_object *changed = json_object_new_object();
    struct vm_settings dflt;
    char text[OPTION_TEXT_SIZE];
    unsigned n;
    const struct option_row *rows = vm_setting_rows(&n);

    vm_settings_init(&dflt);
    for (unsigned i = 0; i < n; i++) {
        if (out_get(settings, rows[i].key) == NULL) {
            continue;
        }
        option_text(&rows[i], &dflt, text, sizeof text);
        if (strcmp(out_text(settings, rows[i].key), text) != 0) {
            put_text(changed, rows[i].key, out_text(settings, rows[i].key));
        }
    }
    return changed;
}

/* `vm` is from the reply to `vm definitions` or `vm show`. */
static void add_vm_to_model(struct json_object *model, struct json_object *vm,
                            struct json_object *vm_states_out)
{
    struct json_object *o = json_object_new_object();

    put_text(o, "wanted", out_text(vm, "wanted"));
    put_json(o, "settings", nondefault_vm_settings(out_get(vm, "settings")));
    put_text(o, "xml", get_text(vm, out_is_null(vm, "next_xml") ? "xml" : "next_xml"));
    if (out_bool(vm, "lacks_itco")) {
        put_bool(o, "lacks_itco", true);
    }
    put_json(out_get(model, "vms"), get_text(vm, "name"), o);
    if (vm_states_out != NULL) {
        put_text(vm_states_out, get_text(vm, "name"), out_text(vm, "state"));
    }
}

/* For a daemon of release 1.2, which lacks `vm definitions`. */
static int fetch_vms_one_by_one(struct cli *c, struct json_object *model, struct json_object *vm_states_out)
{
    AUTO_JSON struct json_object *result = NULL;
    int rc = query_get(c, "vm list", NULL, &result, WHAT);
    struct json_object *list = out_get(result, "vms");

    for (size_t i = 0; rc == 0 && i < out_length(list); i++) {
        struct json_object *args =
            client_args("vm", get_text(json_object_array_get_idx(list, i), "name"), NULL);
        AUTO_JSON struct json_object *vm = NULL;

        put_bool(args, "xml", true);
        put_bool(args, "brief", true);
        rc = query_get(c, "vm show", args, &vm, WHAT);
        if (rc == 0) {
            add_vm_to_model(model, vm, vm_states_out);
        }
    }
    return rc;
}

static int fetch_vms_into_model(struct cli *c, struct json_object *model, struct json_object *vm_states_out)
{
    AUTO_JSON struct json_object *page = NULL;

    do {
        struct json_object *args = client_args("from", get_text(page, "more"), NULL);
        struct err err = ERR_INIT;
        int rc;

        json_object_put(STEAL(page));
        rc = client_call(c, "vm definitions", args, &page, &err);
        if (rc == RC_USAGE) {
            return fetch_vms_one_by_one(c, model, vm_states_out);
        }
        if (rc != 0) {
            return cli_fail(c, &err, "cannot " WHAT);
        }
        for (size_t i = 0; i < out_length(out_get(page, "vms")); i++) {
            add_vm_to_model(model, json_object_array_get_idx(out_get(page, "vms"), i), vm_states_out);
        }
    } while (!out_is_null(page, "more"));
    return 0;
}

int config_from_cluster(struct cli *c, struct json_object *states, struct json_object **model)
{
    static const struct config_part *const later_parts[] = {&config_rules,    &config_alerts,   &config_sites,
                                                            &config_replicas, &config_networks, &config_vlans,
                                                            &config_roles};
    AUTO_JSON struct json_object *m = config_new();
    int rc = fetch_nondefault_options(c, m);

    rc = rc != 0 ? rc : fetch_config_section(c, m, &config_volumes);
    rc = rc != 0 ? rc : fetch_witness_into_model(c, m);
    rc = rc != 0 ? rc : fetch_config_section(c, m, &config_fences);
    rc = rc != 0 ? rc : fetch_vms_into_model(c, m, states);
    for (size_t i = 0; i < sizeof later_parts / sizeof later_parts[0] && rc == 0; i++) {
        rc = fetch_config_section(c, m, later_parts[i]);
    }
    if (rc == 0) {
        rc = config_fetch_zones(c, m);
    }
    *model = rc == 0 ? STEAL(m) : NULL;
    return rc;
}
