#include "volume_agents.h"

#include <stdio.h>
#include <string.h>

#include "common/ocf_agents.h"
#include "fence_agent.h"
#include "output/output.h"

/* Checks one agent's parameters against the metadata of the agent installed on this host. */
static void check_agent_parameters(struct cli *c, const char *agent_name, struct json_object *parameters,
                                   struct errs *errors)
{
    struct err err = ERR_INIT;
    struct errs odd = {0};
    struct json_object *agent = fence_agent_describe(agent_name, &err);

    if (agent == NULL) {
        if (fence_agent_suggest_similar_name(agent_name, &err)) {
            *errs_next(errors) = err;
            (void)errs_keep(errors, RC_USAGE);
        } else if (err.rc == RC_NOT_FOUND) { /* not an error: other nodes might have the agent */
            cli_note(c, "%s, so the agent's parameters were not checked (%s)", err.msg, err.hint);
        }
        return;
    }
    /* The cluster passes the volume's mount point as `directory`, so that parameter is not missing. */
    put_text(parameters, "directory", "/");
    fence_agent_check_parameters(agent, parameters, errors, &odd);
    for (unsigned i = 0; i < odd.n && errors->n == 0; i++) {
        if (strstr(odd.v[i].msg, "'directory'") == NULL) {
            cli_note(c, "%s%s%s%s", odd.v[i].msg, odd.v[i].hint[0] ? " (" : "", odd.v[i].hint,
                     odd.v[i].hint[0] ? ")" : "");
        }
    }
    json_object_put(agent);
}

int volume_agents_check_parameters(struct cli *c, struct json_object *agents_with_parameters)
{
    struct json_object *pairs = json_object_new_object();
    struct errs wrong = {0};
    const char *name = NULL;

    for (size_t i = 0; i <= out_length(agents_with_parameters); i++) {
        const char *word = i < out_length(agents_with_parameters) ? text_at(agents_with_parameters, i) : NULL;
        const char *value = word != NULL ? strchr(word, '=') : NULL;
        char key[128];

        if (word != NULL && !ocf_agents_line_is_agent_name(
                                word)) { /* a parameter; one without '=' is left for the daemon to refuse */
            (void)snprintf(key, sizeof key, "%.*s", (int)strcspn(word, "="), word);
            put_text(pairs, key, value != NULL ? value + 1 : "");
            continue;
        }
        if (name != NULL) {
            check_agent_parameters(c, name, pairs, &wrong);
        }
        json_object_put(pairs);
        pairs = json_object_new_object();
        name = word;
    }
    json_object_put(pairs);
    return wrong.n > 0 ? cli_fail_errs(c, &wrong, "cannot add volume '%.64s'", c->arg[0]) : 0;
}
