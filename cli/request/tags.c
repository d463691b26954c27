#include "tags.h"

#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "output/output.h"
#include "request/client.h"
#include "request/query.h"

static bool has_all_tags(struct json_object *vm, struct json_object *tags)
{
    for (size_t i = 0; i < out_length(tags); i++) {
        if (!list_has(out_get(vm, "tags"), text_at(tags, i))) {
            return false;
        }
    }
    return true;
}

/* clusterd checks each request again. */
static bool may_operate(struct json_object *grants, const char *vm)
{
    for (size_t i = 0; i < out_length(grants); i++) {
        struct json_object *grant = json_object_array_get_idx(grants, i);

        if (strcmp(out_text(grant, "level"), "view") != 0 && query_role_covers(grant, vm)) {
            return true;
        }
    }
    return false;
}

/* Returns false if the user's roles exclude all VMs that have the tags. */
static bool keep_selected(struct cli *c, struct json_object *list, struct json_object *grants)
{
    AUTO_JSON struct json_object *tags = cli_flag(c, "tag") ? query_split(cli_value(c, "tag")) : NULL;
    AUTO_JSON struct json_object *denied = json_object_new_array();
    struct json_object *vms = out_get(list, "vms"), *kept = json_object_new_array();

    for (size_t i = 0; i < out_length(vms); i++) {
        struct json_object *vm = json_object_array_get_idx(vms, i);

        if (!has_all_tags(vm, tags)) {
            continue;
        }
        if (c->command->level == ACCESS_VIEW || may_operate(grants, out_text(vm, "name"))) {
            append_json(kept, json_object_get(vm));
        } else {
            append_text(denied, out_text(vm, "name"));
        }
    }
    if (out_length(denied) > 0 && out_length(kept) > 0) {
        cli_warn(c, "skipping VMs outside your roles: %s", out_join(denied));
    }
    put_json(list, "vms", kept);
    return out_length(denied) == 0 || out_length(kept) > 0;
}

int tags_keep_selected_vms(struct cli *c, struct json_object *list)
{
    AUTO_JSON struct json_object *mine = NULL;
    int rc;

    if (!cli_flag(c, "tag")) {
        return 0;
    }
    if (cli_value(c, "tag")[strspn(cli_value(c, "tag"), ", ")] ==
        '\0') { /* such as an unset shell variable */
        return cli_refuse(c, RC_USAGE, NULL, "--tag needs the name of a tag");
    }
    rc = query_get(c, "role mine", NULL, &mine, "read your roles");
    if (rc != 0) {
        return rc;
    }
    if (!keep_selected(c, list, out_get(mine, "grants"))) {
        return cli_refuse(c, RC_DENIED, "use sudo; to see your rights: clusterctl role mine",
                          "you have no role with the level operate for any VM with the tag '%.100s'",
                          out_clean(cli_value(c, "tag")));
    }
    if (out_length(out_get(list, "vms")) > 0 || c->command->level == ACCESS_VIEW) {
        return 0;
    }
    return cli_refuse(c, RC_NOT_FOUND, "list the VMs and their tags: clusterctl vm list",
                      "no VM has the tag '%.100s'", out_clean(cli_value(c, "tag")));
}

int tags_list_vms(struct cli *c, struct json_object **list)
{
    /* For the other commands, --node is a destination. */
    const char *node = strcmp(c->command->name, "vm list") == 0 ? cli_value(c, "node") : NULL;
    int rc = query_get(c, "vm list", client_args("node", node, NULL), list, "list the VMs");

    return rc != 0 ? rc : tags_keep_selected_vms(c, *list);
}

int tags_check_selection(struct cli *c)
{
    const char *name = c->command->name;
    const bool has_all = cli_option(c, "all") != NULL;

    if (cli_flag(c, "tag") && (c->args > 0 || cli_flag(c, "all"))) {
        return cli_refuse(c, RC_USAGE, NULL, "--tag cannot be combined with VM names%s",
                          has_all ? " or --all" : "");
    }
    if (c->args > 0 && cli_flag(c, "all")) {
        return cli_refuse(c, RC_USAGE, NULL, "'%s' takes VM names or --all, not both", name);
    }
    if (c->args == 0 && !cli_flag(c, "all") && !cli_flag(c, "tag")) {
        return cli_refuse(c, RC_USAGE, NULL, "'%s' requires a VM name%s or --tag", name,
                          has_all ? ", --all" : "");
    }
    return 0;
}

static int list_vms_within_roles(struct cli *c, struct json_object **list)
{
    AUTO_JSON struct json_object *mine = NULL;
    int rc = tags_list_vms(c, list);

    if (rc != 0 || cli_flag(c, "tag")) {
        return rc;
    }
    rc = query_get(c, "role mine", NULL, &mine, "read your roles");
    if (rc == 0 && !keep_selected(c, *list, out_get(mine, "grants"))) {
        return cli_refuse(c, RC_DENIED, "use sudo; to see your rights: clusterctl role mine",
                          "you have no role with the level operate for any VM");
    }
    return rc;
}

/* Appends the `count` arguments from `first` on to `names`, or else the VMs of --tag or --all that are not on
 * the node `except_node`. */
static int select_vms(struct cli *c, unsigned first, unsigned count, const char *except_node,
                      struct json_object *names)
{
    AUTO_JSON struct json_object *list = NULL;
    const unsigned args = c->args;
    int rc;

    c->args = count;
    rc = tags_check_selection(c);
    c->args = args;
    if (rc != 0 || (count == 0 && (rc = list_vms_within_roles(c, &list)) != 0)) {
        return rc;
    }
    for (unsigned i = 0; i < count; i++) {
        append_text(names, c->arg[first + i]);
    }
    for (size_t i = 0; i < out_length(out_get(list, "vms")); i++) {
        struct json_object *vm = json_object_array_get_idx(out_get(list, "vms"), i);

        if (except_node == NULL || strcmp(out_text(vm, "owner"), except_node) != 0) {
            append_text(names, get_text(vm, "name"));
        }
    }
    return 0;
}

static int run_with_arguments(struct cli *c, char **words, unsigned count, int (*run)(struct cli *c))
{
    char **const arg = c->arg;
    const unsigned args = c->args;
    int rc;

    c->arg = words;
    c->args = count;
    rc = run(c);
    c->arg = arg;
    c->args = args;
    return rc;
}

int tags_run_for_selection(struct cli *c, const char *except_node, int (*run)(struct cli *c))
{
    AUTO_JSON struct json_object *names = json_object_new_array();
    AUTO_FREE char **words = NULL;
    int rc = select_vms(c, 0, c->args, except_node, names);

    if (rc != 0) {
        return rc;
    }
    words = calloc(out_length(names) + 1, sizeof *words);
    if (words == NULL) {
        return cli_refuse(c, RC_NO_MEMORY, NULL, "out of memory");
    }
    for (size_t i = 0; i < out_length(names); i++) {
        words[i] = (char *)(uintptr_t)text_at(names, i);
    }
    return run_with_arguments(c, words, (unsigned)out_length(names), run);
}

/* ---- one VM at a time ---- */

static int run_and_collect(struct cli *c, char **words, unsigned count, const char *key,
                           int (*run)(struct cli *c), struct json_object *result)
{
    AUTO_JSON struct json_object *printed = json_object_new_array();
    int rc;

    c->collected = c->json || c->xml ? printed : NULL;
    rc = run_with_arguments(c, words, count, run);
    c->collected = NULL;
    if (rc != 0) {
        put_json(result, "error", json_object_get(out_get(json_object_array_get_idx(printed, 0), "error")));
    } else if (key != NULL) {
        put_json(result, key, json_object_get(json_object_array_get_idx(printed, 0)));
    }
    return rc;
}

/* One error is easily overlooked among the other VMs' results. */
static void summarize_failures(const struct cli *c, struct json_object *failed, size_t tried)
{
    if (out_length(failed) > 0 && tried > 1) {
        cli_note(c, "clusterctl: the command failed for %zu of %zu VMs: %s", out_length(failed), tried,
                 out_join(failed));
    }
}

int tags_run_for_each(struct cli *c, unsigned first, unsigned count, const char *key,
                      int (*run)(struct cli *c))
{
    AUTO_JSON struct json_object *names = json_object_new_array(), *document = json_object_new_object();
    AUTO_JSON struct json_object *failed = json_object_new_array();
    char **words;
    struct json_object *results = put_list(document, "results");
    const unsigned args = c->args;
    int first_failure = select_vms(c, first, count, NULL, names);

    if (first_failure != 0 || count == 1) {
        return first_failure != 0 ? first_failure : run(c);
    }
    words = calloc(args + 1, sizeof *words);
    if (words == NULL) {
        return cli_refuse(c, RC_NO_MEMORY, NULL, "out of memory");
    }
    for (unsigned i = 0; i < args - count; i++) {
        words[i < first ? i : i + 1] = c->arg[i < first ? i : i + count];
    }
    for (size_t i = 0; i < out_length(names) && !client_was_interrupted(); i++) {
        struct json_object *result = client_args("vm", text_at(names, i), NULL);
        int rc;

        words[first] = (char *)(uintptr_t)text_at(names, i);
        rc = run_and_collect(c, words, args - count + 1, key, run, result);
        first_failure = first_failure != 0 ? first_failure : rc;
        append_json(results, result);
        if (rc != 0) {
            append_text(failed, text_at(names, i));
        }
    }
    free(words);
    summarize_failures(c, failed, out_length(results));
    (void)output_document(c, document, NULL);
    return first_failure;
}
