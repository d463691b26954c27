/* rule.c - rules of placement: which VMs stay apart or together, and which nodes may have a VM. */
#include "cli.h"
#include "request/client.h"
#include "common/units.h"
#include "output/output.h"
#include "request/names.h"
#include "request/query.h"
#include "request/tags.h"
#include "request/value.h"

#include <stdio.h>
#include <string.h>

static void print_violation(struct json_object *rule)
{
    if (!out_is_null(rule, "violation")) {
        printf("warning: rule %s is violated: %s\nhint: %s\n", out_text(rule, "id"),
               out_text(rule, "violation"), out_text(rule, "hint"));
    }
}

static void put_nodes_cell(struct table *t, struct json_object *rule, const char *key)
{
    struct json_object *nodes = out_get(rule, key);
    const char *zone = get_text(rule, cli_format("%s_zone", key).text);

    if (zone != NULL) {
        table_cell(t, "zone %s (%s)", zone, out_join(nodes));
    } else {
        table_cell(t, "%s", out_length(nodes) > 0 ? out_join(nodes) : "");
    }
}

static void print_list(struct json_object *document)
{
    struct json_object *list = out_get(document, "rules");
    struct table *t = table_new(5);

    table_cell(t, "RULE");
    table_cell(t, "KIND");
    table_cell(t, "VMS");
    table_cell(t, "POSSIBLE NODES");
    table_cell(t, "PREFERRED NODES");
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        table_cell(t, "%s", out_text(o, "id"));
        if (strcmp(out_text(o, "kind"), "guests") == 0) {
            table_cell(t, "guests (heartbeat %s)",
                       duration_text(json_object_get_int64(out_get(o, "heartbeat_ms"))).text);
        } else {
            table_cell(t, "%s", out_text(o, "kind"));
        }
        table_cell(t, "%s", out_join(out_get(o, "vms")));
        put_nodes_cell(t, o, "possible");
        put_nodes_cell(t, o, "preferred");
    }
    table_print(t, 0);
    for (size_t i = 0; i < out_length(list); i++) {
        print_violation(json_object_array_get_idx(list, i));
    }
}

static int run_list(struct cli *c)
{
    return query_print(c, "rule list", NULL, NULL, print_list, "list the rules");
}

/* The newest rule of that kind, as `rule list` has it; owned by the caller. */
static struct json_object *newest(struct cli *c, const char *kind)
{
    struct json_object *document, *list, *rule = NULL;

    if (query_get(c, "rule list", NULL, &document, "list the rules") != 0) {
        return NULL;
    }
    list = out_get(document, "rules");
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        rule = strcmp(out_text(o, "kind"), kind) == 0 ? o : rule;
    }
    rule = json_object_get(rule);
    json_object_put(document);
    return rule;
}

static int request_rule(struct cli *c, const char *what)
{
    AUTO_JSON struct json_object *result = NULL;
    struct json_object *args = client_args("kind", c->arg[0], NULL);

    put_json(args, "vms", query_words(c, 1));
    query_fields(c, &rule_type, args);
    return query_get(c, "rule add", args, &result, what);
}

static int add_rule(struct cli *c)
{
    int rc = request_rule(c, "add the rule");
    AUTO_JSON struct json_object *rule = rc == 0 ? newest(c, c->arg[0]) : NULL;

    if (rule != NULL) {
        AUTO_JSON struct json_object *document = json_object_new_object();

        put_json(document, "rule", json_object_get(rule));
        if (!output_document(c, document, NULL)) {
            printf("rule %s: added\n", out_text(rule, "id"));
            value_print_options(c, cli_format("rule %s", out_text(rule, "id")).text);
            print_violation(rule);
        }
    }
    return rc;
}

static int add_rule_for_one_of_several_vms(struct cli *c)
{
    int rc = request_rule(c, cli_format("add the rule for VM '%.64s'", c->arg[1]).text);

    if (rc == 0 && !c->json && !c->xml) {
        printf("%s: rule added\n", c->arg[1]);
    }
    return rc;
}

/* Each VM gets a rule of its own. */
static int add_owners_rules(struct cli *c)
{
    const unsigned vms = c->args - 1;
    int rc = names_check_vms_exist(c, 1, vms, "add the rule for VM");

    if (rc != 0) {
        return rc;
    }
    return tags_run_for_each(c, 1, vms, NULL, vms == 1 ? add_rule : add_rule_for_one_of_several_vms);
}

static int run_add(struct cli *c)
{
    bool selects = cli_flag(c, "tag") || cli_flag(c, "all");

    if (strcmp(c->arg[0], "owners") == 0) {
        return add_owners_rules(c);
    }
    if (selects || c->args < 2) {
        return cli_refuse(c, RC_USAGE, NULL, "name the VMs of the rule; only 'owners' takes --tag or --all");
    }
    return add_rule(c);
}

static int run_remove(struct cli *c)
{
    struct json_object *result, *document;
    char what[128];
    int rc;

    (void)snprintf(what, sizeof what, "remove rule '%.64s'", c->arg[0]);
    rc = query_get(c, "rule remove", client_args("rule", c->arg[0], NULL), &result, what);
    json_object_put(result);
    if (rc == 0) {
        document = client_args("removed", c->arg[0], NULL);
        if (!output_document(c, document, NULL)) {
            printf("rule %s: removed\n", c->arg[0]);
        }
        json_object_put(document);
    }
    return rc;
}

const struct cli_handler cmd_rule[] = {
    {"rule list", run_list},
    {"rule add", run_add},
    {"rule remove", run_remove},
    {NULL, NULL},
};
