#include "external.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/image_list.h"
#include "request/client.h"
#include "host/libvirt.h"
#include "output/output.h"
#include "request/query.h"
#include "request/advice.h"

void external_put_network_mapping(const struct cli *c, struct json_object *params)
{
    char *map = strdup(cli_flag(c, "network") ? cli_value(c, "network") : "");

    if (map == NULL) {
        abort();
    }
    for (char *comma = strchr(map, ','); comma != NULL; comma = strchr(comma, ',')) {
        *comma = ' ';
    }
    put_text(params, "networks", map);
    free(map);
}

/* ---- prompting for networks ---- */

static bool can_prompt_user(const struct cli *c)
{
    return !c->yes && isatty(STDIN_FILENO) && isatty(STDERR_FILENO);
}

static void set_network_mapping(struct cli *c, const char *old_network, const char *new_network)
{
    char **value = &c->value[command_arg_index(c->command, cli_option(c, "network"))];
    AUTO_JSON struct json_object *pairs = *value != NULL ? query_split(*value) : NULL;
    struct cli_text pair = cli_format("%s=%s", old_network, new_network);
    struct buf b = BUF_INIT;

    for (size_t i = 0; i < out_length(pairs); i++) {
        if (strncmp(text_at(pairs, i), pair.text, strlen(old_network) + 1) != 0) {
            buf_raw(&b, text_at(pairs, i), strlen(text_at(pairs, i)));
            buf_raw(&b, ",", 1);
        }
    }
    buf_raw(&b, pair.text, strlen(pair.text) + 1);
    free(*value);
    *value = b.failed ? NULL : strdup((const char *)b.data);
    buf_fini(&b);
    if (*value == NULL) {
        abort();
    }
}

/* Asks which network should replace `missing_network`. Returns a name from `available`, or NULL if the
 * operator skips the question. */
static const char *prompt_for_replacement_network(const char *vm, const char *missing_network,
                                                  struct json_object *available)
{
    char answer[128];

    for (;;) {
        (void)fprintf(stderr, "Connect VM '%s' to which one instead of '%s'? [number or name; Enter skips] ",
                      vm, out_clean(missing_network));
        if (fgets(answer, sizeof answer, stdin) == NULL || answer[0] == '\n') {
            return NULL;
        }
        answer[strcspn(answer, "\n")] = '\0';
        for (size_t i = 0; i < out_length(available); i++) {
            if (strcmp(answer, text_at(available, i)) == 0 ||
                (!list_has(available, answer) && strcmp(answer, cli_format("%zu", i + 1).text) == 0)) {
                return text_at(available, i);
            }
        }
        (void)fprintf(stderr, "'%s' is not in the list.\n", out_clean(answer));
    }
}

bool external_prompt_network_mapping(struct cli *c, const char *vm, struct json_object *choices)
{
    struct json_object *available = out_get(choices, "available"), *missing = out_get(choices, "missing");
    bool complete = true;

    if (!can_prompt_user(c) || out_length(available) == 0) {
        return false;
    }
    JSON_EACH(missing, it)
    {
        const char *old = json_object_iter_peek_name(&it), *new;

        (void)fprintf(stderr, "Host '%s' has no network or bridge '%s'. It has:\n", out_text(choices, "host"),
                      out_text(missing, old));
        for (size_t i = 0; i < out_length(available); i++) {
            (void)fprintf(stderr, "  %zu  %s\n", i + 1, out_clean(text_at(available, i)));
        }
        new = prompt_for_replacement_network(vm, old, available);
        if (new != NULL) {
            set_network_mapping(c, old, new);
        }
        complete = complete && new != NULL;
    }
    if (complete) {
        (void)fprintf(stderr, "Using --network %s\n", out_clean(cli_value(c, "network")));
    }
    return complete;
}

/* ---- checking the hosts before the migration ---- */

/* Returns the reply (owned by the caller), or NULL if the request fails. */
static struct json_object *request_without_printing_errors(struct cli *c, const char *command,
                                                           struct json_object *args)
{
    struct json_object *result = NULL;
    struct err err = ERR_INIT;

    if (client_call(c, command, args, &result, &err) != 0) {
        json_object_put(result);
        return NULL;
    }
    return result;
}

/* Runs the agent's action `survey`, which checks whether the destination can take the VM, and prompts for
 * missing networks. Takes ownership of `params`. Without "hypervisor" in `params`, the destination is this
 * node. */
static struct json_object *survey_migration_destination(struct cli *c, const char *vm, const char *xml,
                                                        struct json_object *params)
{
    AUTO_JSON struct json_object *how =
        request_without_printing_errors(c, "node libvirt", client_args("node", NULL, NULL));
    const struct libvirt_run run = {
        .agent = out_text(how, "agent"), .action = "survey", .params = params, .config = xml};
    struct json_object *report = NULL;
    struct err err = ERR_INIT;

    if (how != NULL && xml != NULL) {
        external_put_network_mapping(c, params);
        if (out_is_null(params, "hypervisor")) {
            put_text(params, "hypervisor", get_text(how, "uri"));
        }
        report = libvirt_run_agent_for_report(&run, &err);
    }
    (void)external_prompt_network_mapping(c, vm, out_get(report, "networks"));
    json_object_put(params);
    return report;
}

/* The cluster deletes a copied disk, but never a backing file, which could be a template (D3). */
static void name_backing_files(struct cli *c, struct json_object *vm)
{
    struct json_object *args = client_args("uuid", out_text(vm, "uuid"), NULL);
    AUTO_JSON struct json_object *record = NULL;
    struct image_entry entry;

    put_bool(args, "own", true);
    record = request_without_printing_errors(c, "vm images", args);
    for (const char *at = get_text(record, "images"); image_list_parse_next_entry(&at, &entry);) {
        if (entry.kind == IMAGE_BACKING) {
            cli_note(c,
                     "%s: the backing file '%s' is kept; delete it afterwards if no VM on any host uses it",
                     out_text(vm, "name"), out_clean(entry.path));
        }
    }
}

void external_prepare_outgoing_migration(struct cli *c)
{
    for (unsigned i = 0; i < c->args && cli_flag(c, "to-host") && !cli_flag(c, "to-site"); i++) {
        struct json_object *args = client_args("vm", c->arg[i], NULL);
        AUTO_JSON struct json_object *vm = NULL;

        put_bool(args, "xml", true);
        vm = request_without_printing_errors(c, "vm show", args);
        if (vm != NULL) {
            name_backing_files(c, vm);
            advice_print_pending_changes(c, vm, "the migration");
        }
        if (can_prompt_user(c)) {
            json_object_put(survey_migration_destination(
                c, c->arg[i], get_text(vm, "xml"), client_args("hypervisor", cli_value(c, "to-host"), NULL)));
        }
    }
}

struct json_object *external_prepare_incoming_migration(struct cli *c, const char *xml)
{
    AUTO_JSON struct json_object *list = request_without_printing_errors(c, "volume list", NULL);
    struct json_object *volumes = out_get(list, "volumes");
    char sources[4000] = "";

    for (size_t i = 0; i < out_length(volumes); i++) {
        struct json_object *v = json_object_array_get_idx(volumes, i);
        struct cli_text pair = cli_format("%s=%s ", out_text(v, "name"), out_text(v, "path"));
        size_t used = strlen(sources);

        if (out_text(v, "path")[0] == '/' && used + strlen(pair.text) < sizeof sources) {
            memcpy(sources + used, pair.text, strlen(pair.text) + 1);
        }
    }
    return survey_migration_destination(
        c, c->arg[0], xml, client_args("remote_uri", cli_value(c, "from"), "sources", sources, NULL));
}

int external_refuse_import_if_check_failed(struct cli *c, struct json_object *check_report)
{
    struct json_object *errors = out_get(check_report, "errors"), *first;

    if (out_length(errors) == 0 || cli_flag(c, "keep")) {
        return 0;
    }
    first = json_object_array_get_idx(errors, 0);
    return cli_refuse(c, RC_REFUSED, out_text(first, "hint"), "cannot import VM '%s': %s", c->arg[0],
                      out_text(first, "message"));
}
