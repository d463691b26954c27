#include "adapters/runner/alert_input.h"

#include <string.h>

#define PARAM_PREFIX "CLUSTERD_"

void alert_input_append_env_vars(const struct run_spec *spec, GPtrArray *env)
{
    for (unsigned i = 0; i < spec->params; i++) {
        g_ptr_array_add(env, g_strdup_printf("%s=%s", spec->param[i].key, spec->param[i].value));
    }
}

static void append_json_string(GString *json, const char *value)
{
    char *text = g_utf8_make_valid(value, -1);

    g_string_append_c(json, '"');
    for (const char *c = text; *c != '\0'; c++) {
        if (g_ascii_iscntrl(*c)) {
            g_string_append_printf(json, "\\u%04x", (unsigned char)*c);
        } else if (*c == '"' || *c == '\\') {
            g_string_append_printf(json, "\\%c", *c);
        } else {
            g_string_append_c(json, *c);
        }
    }
    g_string_append_c(json, '"');
    g_free(text);
}

char *alert_input_format_json(const struct run_spec *spec)
{
    GString *json = g_string_new("{");

    for (unsigned i = 0; i < spec->params; i++) {
        char *key;

        if (strncmp(spec->param[i].key, PARAM_PREFIX, strlen(PARAM_PREFIX)) != 0) {
            continue;
        }
        key = g_ascii_strdown(spec->param[i].key + strlen(PARAM_PREFIX), -1);
        g_string_append_printf(json, "%s\"%s\": ", json->len > 1 ? ", " : "", key);
        if (spec->param[i].value[0] == '\0') {
            g_string_append(json, "null");
        } else {
            append_json_string(json, spec->param[i].value);
        }
        g_free(key);
    }
    g_string_append(json, "}\n");
    return g_string_free(json, FALSE);
}
