/* fence_agents.c - `fence agents` and `fence describe`: list the fence agents and their parameters. */
#include "cli.h"
#include "request/client.h"
#include "fence_agent.h"
#include "output/output.h"

#include <stdio.h>
#include <string.h>

static int run_list_fence_agents(struct cli *c)
{
    struct err err = ERR_INIT;
    struct json_object *agents = fence_agents_list(&err), *document;

    if (agents == NULL) {
        return cli_fail(c, &err, "cannot list the fence agents");
    }
    document = json_object_new_object();
    put_json(document, "agents", agents);
    if (!output_document(c, document, NULL)) {
        for (size_t i = 0; i < out_length(agents); i++) {
            printf("%s\n", out_clean(text_at(agents, i)));
        }
        if (out_length(agents) == 0) {
            cli_note(c, "no fence agents are installed on this host: install the package fence-agents");
        }
    }
    json_object_put(document);
    return 0;
}

/* Whether to hide a parameter: clusterd sets it, it is deprecated, or it only controls the agent's output. */
static bool is_hidden_parameter(struct json_object *parameter)
{
    static const char *const names[] = {"action",  "debug_file",    "help",   "quiet",
                                        "verbose", "verbose_level", "version"};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (strcmp(out_text(parameter, "name"), names[i]) == 0) {
            return true;
        }
    }
    return out_bool(parameter, "deprecated");
}

static const char *allowed_values_text(struct json_object *parameter)
{
    const char *type = out_text(parameter, "type");

    return out_length(out_get(parameter, "choices")) > 0 ? out_join(out_get(parameter, "choices"))
           : strcmp(type, "boolean") == 0                ? "1 or 0"
           : strcmp(type, "integer") == 0                ? "number"
           : strcmp(type, "second") == 0                 ? "seconds"
                                                         : "text";
}

static void print_agent_parameters(struct json_object *agent)
{
    struct json_object *list = out_get(agent, "parameters");
    struct table *t = table_new(4);

    printf("%s: %s\n\n", out_text(agent, "agent"), out_clean(out_text(agent, "summary")));
    table_cell(t, "PARAMETER");
    table_cell(t, "TYPE");
    table_cell(t, "DEFAULT");
    table_cell(t, "DESCRIPTION");
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *p = json_object_array_get_idx(list, i);

        if (!is_hidden_parameter(p)) {
            table_cell(t, "%s", out_clean(out_text(p, "name")));
            table_cell(t, "%s", out_clean(allowed_values_text(p)));
            table_cell(t, "%s", out_bool(p, "required") ? "(required)" : out_clean(out_text(p, "default")));
            table_cell(t, "%s", out_clean(out_text(p, "summary")));
        }
    }
    table_print(t, 0);
    printf("\nto add a device: clusterctl fence add NAME --agent %s --nodes NODE PARAMETER=VALUE…\n",
           out_text(agent, "agent"));
}

static int run_describe_fence_agent(struct cli *c)
{
    struct err err = ERR_INIT;
    struct json_object *agent = fence_agent_describe(c->arg[0], &err);

    if (agent == NULL) {
        (void)fence_agent_suggest_similar_name(c->arg[0], &err);
        return cli_fail(c, &err, "cannot describe fence agent '%.64s'", c->arg[0]);
    }
    if (!output_document(c, agent, "agent")) {
        print_agent_parameters(agent);
    }
    json_object_put(agent);
    return 0;
}

const struct cli_handler cmd_fence_agents[] = {
    {"fence agents", run_list_fence_agents},
    {"fence describe", run_describe_fence_agent},
    {NULL, NULL},
};
