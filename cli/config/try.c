/*
 * try.c - finds the configuration changes that the cluster would refuse, by running them on a trial
 * cluster state inside clusterctl.
 */
#include "config/diff.h"

#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "request/client.h"
#include "common/secret.h"
#include "core/state.h"
#include "output/output.h"
#include "request/query.h"
#include "service/trial.h"

struct attempt {
    struct trial *trial;
    bool real; /* the trial state is a copy of the cluster's state; otherwise it was built from a
                  configuration */
    struct json_object *failed; /* keyed by the objects whose change failed, e.g. "VM 'web1'" */
};

/* Whether the error merely says that an object does not exist, after the change that adds that object has
 * failed. */
static bool is_caused_by_earlier_failure(const struct attempt *a, const struct err *err)
{
    const char *end = strstr(err->msg, "' does not exist");

    for (const char *at = err->msg; end != NULL && at < end; at++) {
        if (out_get(a->failed, cli_format("%.*s'", (int)(end - at), at).text) != NULL) {
            return true;
        }
    }
    return false;
}

/* Runs one change on the trial state. Returns false, and records the reason in `x`, if the change is
 * refused. */
static bool try_change_on_trial_state(struct attempt *a, struct change *x)
{
    struct errs all;

    /* Only a file that is tried without a cluster can still have the mask. */
    if (!a->real && g_strcmp0(get_text(x->args, "webhook"), SECRET_MASK) == 0) {
        put_text(x->args, "webhook", "https://omitted.invalid/");
    }
    if (trial_run_command(a->trial, x->command, x->args, &all) == 0) {
        return true;
    }
    for (unsigned i = 0; i < all.n; i++) {
        size_t len = strlen(x->refusal);

        if (is_caused_by_earlier_failure(a, &all.v[i])) {
            continue;
        }
        (void)snprintf(x->refusal + len, sizeof x->refusal - len, "%s%s", len > 0 ? "; " : "", all.v[i].msg);
        /* Keep the first error's hint, unless it is about conflicting placement rules: that hint names a
         * rule ID that only the trial state has. */
        if (len == 0 && (strcmp(x->object, "rule") != 0 || all.v[i].rc != RC_REFUSED)) {
            (void)snprintf(x->hint, sizeof x->hint, "%s", all.v[i].hint);
        }
    }
    return false;
}

static void try_all_changes(struct attempt *a, struct changes *d)
{
    for (unsigned i = 0; i < d->n; i++) {
        struct change *x = &d->v[i];
        struct cli_text object = cli_format("%s '%s'", x->object, x->name);
        bool rule = strcmp(x->object, "rule") == 0;

        /* Skip a change to an object whose earlier change failed. If the trial state was built from a
         * configuration, also skip:
         * - starting, stopping or saving a VM (sign '>'), because that state has no running VMs;
         * - removing a rule or editing a VM, because that state has different rule IDs and domain XML. */
        if (out_get(a->failed, object.text) != NULL ||
            (!a->real && (x->sign == '>' || (rule && x->sign == '-') || diff_edits_vm(x)))) {
            continue;
        }
        if ((x->refusal[0] != '\0' || !try_change_on_trial_state(a, x)) && !rule && x->sign != '~') {
            put_bool(a->failed, object.text, true);
        }
    }
}

/* Fills the empty trial state with the configuration `model`, by running the changes that create it.
 * Returns those changes in `d`. */
static void build_trial_state(struct attempt *a, struct json_object *model, struct changes *d)
{
    AUTO_JSON struct json_object *empty = config_new();

    if (a->trial == NULL) {
        abort();
    }
    diff_make(d, empty, model, NULL);
    diff_allow_vlan_guests(d); /* the cluster may have them already */
    try_all_changes(a, d);
}

/* ---- without a cluster ---- */

static void collect_referenced_node_names(struct json_object *names, struct json_object *objects,
                                          const char *node_list_key)
{
    JSON_EACH(objects, it)
    {
        struct json_object *nodes = out_get(json_object_iter_peek_value(&it), node_list_key);

        for (size_t i = 0; i < out_length(nodes) && out_length(names) <= NODES_MAX; i++) {
            if (!list_has(names, text_at(nodes, i))) {
                append_text(names, text_at(nodes, i));
            }
        }
    }
}

static void collect_nodes_in_zones(struct json_object *names, struct json_object *zones)
{
    JSON_EACH(zones, it)
    {
        const char *key = json_object_iter_peek_name(&it), *name = key + strlen("node ");

        if (g_str_has_prefix(key, "node ") && out_length(names) <= NODES_MAX && !list_has(names, name)) {
            append_text(names, name);
        }
    }
}

/* Only the cluster knows whether they exist. */
static void excuse_references_to_vms(struct attempt *a, struct json_object *vms)
{
    JSON_EACH(vms, it)
    {
        put_bool(a->failed, cli_format("VM '%s'", json_object_iter_peek_name(&it)).text, true);
    }
}

void config_try_alone(struct config_file *f)
{
    AUTO_JSON struct json_object *names = json_object_new_array(), *failed = json_object_new_object();
    struct attempt a = {.failed = failed};
    struct changes d;

    collect_referenced_node_names(names, out_get(f->model, "fences"), "nodes");
    collect_referenced_node_names(names, out_get(f->model, "rules"), "possible");
    collect_referenced_node_names(names, out_get(f->model, "rules"), "preferred");
    collect_nodes_in_zones(names, out_get(f->model, "zones"));
    if (out_length(names) > NODES_MAX) {
        config_fault(f, 0, "", "the file names more than %d nodes, which is the limit", NODES_MAX);
        return;
    }
    if (f->unlisted != NULL) {
        excuse_references_to_vms(&a, f->unlisted);
    }
    a.trial = trial_new_from_node_names(names, FEATURE_LEVEL, VOLUME_DIR);
    build_trial_state(&a, f->model, &d);
    for (unsigned i = 0; i < d.n; i++) {
        const struct change *x = &d.v[i];
        long line = (long)out_int(out_get(f->lines, x->object), x->key != NULL ? x->key : x->name);

        if (x->refusal[0] == '\0' || line == 0) { /* line 0: the object's error was already reported */
            continue;
        }
        if (x->tolerated) {
            append_text(f->warnings, cli_format("line %ld: %s cannot be added to a cluster: %s", line,
                                                diff_subject(x).text, x->refusal)
                                         .text);
        } else {
            config_fault(f, line, x->hint, "%s: %s", diff_subject(x).text, x->refusal);
        }
    }
    diff_fini(&d);
    trial_free(a.trial);
}

/* ---- with a cluster ---- */

/* Returns a shallow copy of the configuration `current_model` without the placement rules that the changes
 * `d` remove. */
static struct json_object *copy_model_without_removed_rules(struct json_object *current_model,
                                                            const struct changes *d)
{
    struct json_object *model = json_object_new_object(), *rules = json_object_new_object();

    JSON_EACH(current_model, it)
    {
        put_json(model, json_object_iter_peek_name(&it), json_object_get(json_object_iter_peek_value(&it)));
    }
    JSON_EACH(out_get(current_model, "rules"), it)
    {
        put_json(rules, json_object_iter_peek_name(&it), json_object_get(json_object_iter_peek_value(&it)));
    }
    for (unsigned i = 0; i < d->n; i++) {
        if (d->v[i].key != NULL && d->v[i].sign == '-') {
            json_object_object_del(rules, d->v[i].key);
        }
    }
    put_json(model, "rules", rules);
    return model;
}

/* Builds the trial state from the cluster's node list and current configuration. This is needed when the
 * state is too large for a reply. */
static int build_trial_state_from_cluster_config(struct cli *c, struct attempt *a,
                                                 struct json_object *current_model, const struct changes *d)
{
    AUTO_JSON struct json_object *quorum = NULL, *list = NULL, *names = json_object_new_array();
    AUTO_JSON struct json_object *model = copy_model_without_removed_rules(current_model, d);
    struct changes existing;
    int rc = query_get(c, "quorum", NULL, &quorum, "read the cluster's feature level");

    rc = rc != 0 ? rc : query_get(c, "node list", NULL, &list, "list the nodes");
    if (rc != 0) {
        return rc;
    }
    for (size_t i = 0; i < out_length(out_get(list, "nodes")); i++) {
        append_text(names, out_text(json_object_array_get_idx(out_get(list, "nodes"), i), "name"));
    }
    a->trial = trial_new_from_node_names(names, (unsigned)out_int(quorum, "feature_level"), VOLUME_DIR);
    build_trial_state(a, model, &existing);
    diff_fini(&existing);
    return 0;
}

int config_try(struct cli *c, struct json_object *now, struct changes *d)
{
    AUTO_JSON struct json_object *copy = NULL, *failed = json_object_new_object();
    struct attempt a = {.failed = failed};
    struct err err = ERR_INIT;
    int rc = 0;

    if (client_call(c, "state copy", NULL, &copy, &err) == 0) {
        a.trial = trial_new_from_state_copy(copy, VOLUME_DIR);
    }
    a.real = a.trial != NULL;
    if (!a.real) {
        rc = build_trial_state_from_cluster_config(c, &a, now, d);
    }
    if (rc == 0) {
        try_all_changes(&a, d);
    }
    trial_free(a.trial);
    return rc;
}
