#include "adapters/runner/run_secrets.h"

#include <glib.h>
#include <string.h>

/* Returns true for a parameter that clusterd adds to describe the event or job, and that is therefore not
 * a secret. Returns false for an alert's recipient, which may be a secret such as a webhook URL. */
static bool is_public_clusterd_parameter(const struct run_spec *spec, const char *key)
{
    if (strcmp(key, "CLUSTERD_RECIPIENT") == 0 && spec->program != NULL) {
        return spec->program[0] == '\0';
    }
    return g_str_has_prefix(key, "CLUSTERD_") || g_str_has_prefix(key, "CRM_alert_") ||
           g_str_has_prefix(key, "CRM_meta_");
}

void run_secrets_collect_from_params(const struct run_spec *spec, struct buf *list)
{
    for (unsigned i = 0; i < spec->params; i++) {
        const char *key = spec->param[i].key, *value = spec->param[i].value;

        if ((spec->fence || spec->program != NULL) && !is_public_clusterd_parameter(spec, key)) {
            secret_collect_from_param(list, spec->fence ? SECRET_FENCE : SECRET_ALERT, key, value);
        } else if (strcmp(key, "agents") == 0) {
            secret_collect_from_agents(list, value);
        }
    }
}
