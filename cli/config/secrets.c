#include "config/secrets.h"

#include <glib.h>
#include <stdlib.h>
#include <string.h>

#include "common/ocf_agents.h"
#include "common/secret.h"
#include "core/fence/fence.h"
#include "output/output.h"

/* The members of an alert that are secrets, beside its parameters. */
static const char *const alert_secrets[] = {"webhook", "recipient"};

/* ---- masking ---- */

static void mask_parameters(struct json_object *o, enum secret_owner owner)
{
    struct json_object *masked = json_object_new_object();

    JSON_EACH(out_get(o, "parameters"), it)
    {
        const char *key = json_object_iter_peek_name(&it);

        put_text(masked, key,
                 secret_value_or_mask(owner, key, json_object_get_string(json_object_iter_peek_value(&it))));
    }
    put_json(o, "parameters", masked);
}

static void mask_fence(struct json_object *fence)
{
    mask_parameters(fence, SECRET_FENCE);
}

static void mask_alert(struct json_object *alert)
{
    mask_parameters(alert, SECRET_ALERT);
    for (size_t i = 0; i < G_N_ELEMENTS(alert_secrets); i++) {
        if (!out_is_null(alert, alert_secrets[i])) {
            put_text(alert, alert_secrets[i], SECRET_MASK);
        }
    }
}

static void mask_volume(struct json_object *volume)
{
    struct json_object *lines = out_get(volume, "agents");
    char line[OCF_AGENTS_SIZE];

    for (size_t i = 0; i < out_length(lines); i++) {
        (void)g_strlcpy(line, text_at(lines, i), sizeof line);
        secret_mask_agent_line(line, sizeof line);
        (void)json_object_array_put_idx(lines, i, json_object_new_string(line));
    }
}

static void mask_vm(struct json_object *vm)
{
    AUTO_FREE char *masked = config_mask_domain_secrets(get_text(vm, "xml"));

    if (masked != NULL) {
        put_text(vm, "xml", masked);
    }
}

/* ---- restoring; `stored` is NULL for a new object, and `missing` receives the names of what it lacks ----
 */

static void restore_member(struct json_object *o, struct json_object *stored, const char *key,
                           struct json_object *missing)
{
    if (g_strcmp0(get_text(o, key), SECRET_MASK) != 0) {
        return;
    }
    if (out_is_null(stored, key)) {
        append_text(missing, key);
    } else {
        put_text(o, key, get_text(stored, key));
    }
}

static void restore_parameters(struct json_object *o, struct json_object *stored, struct json_object *missing)
{
    JSON_EACH(out_get(o, "parameters"), it)
    {
        /* json-c replaces an existing member's value in place. */
        restore_member(out_get(o, "parameters"), out_get(stored, "parameters"),
                       json_object_iter_peek_name(&it), missing);
    }
}

static bool has_credentials(struct json_object *fence)
{
    JSON_EACH(out_get(fence, "parameters"), it)
    {
        const char *key = json_object_iter_peek_name(&it);

        if (fence_key_is_password(key) || g_str_has_prefix(key, "identity_file")) {
            return true;
        }
    }
    return false;
}

/* A device that logs in in another way than before must be able to drop its old password. */
static void restore_fence(struct json_object *fence, struct json_object *stored, struct json_object *missing)
{
    restore_parameters(fence, stored, missing);
    if (stored == NULL || has_credentials(fence)) {
        return;
    }
    JSON_EACH(out_get(stored, "parameters"), it)
    {
        const char *key = json_object_iter_peek_name(&it), *node = strchr(key, '.');

        if (fence_key_is_password(key) && (node == NULL || list_has(out_get(fence, "nodes"), node + 1))) {
            put_json(out_get(fence, "parameters"), key, json_object_get(json_object_iter_peek_value(&it)));
        }
    }
}

static void restore_alert(struct json_object *alert, struct json_object *stored, struct json_object *missing)
{
    restore_parameters(alert, stored, missing);
    for (size_t i = 0; i < G_N_ELEMENTS(alert_secrets); i++) {
        restore_member(alert, stored, alert_secrets[i], missing);
    }
}

/* A volume's agents cannot be changed, so each line has kept its position. */
static void restore_volume(struct json_object *volume, struct json_object *stored,
                           struct json_object *missing)
{
    struct json_object *lines = out_get(volume, "agents"), *stored_lines = out_get(stored, "agents");

    for (size_t i = 0; i < out_length(lines); i++) {
        const char *line = text_at(lines, i);
        const size_t key_len = strcspn(line, "=");

        if (strcmp(line + key_len, "=" SECRET_MASK) != 0) {
            continue;
        }
        if (i < out_length(stored_lines) && strncmp(line, text_at(stored_lines, i), key_len + 1) == 0) {
            (void)json_object_array_put_idx(lines, i, json_object_new_string(text_at(stored_lines, i)));
        } else {
            append_json(missing, json_object_new_string_len(line, (int)key_len));
        }
    }
}

static void restore_vm(struct json_object *vm, struct json_object *stored, struct json_object *missing)
{
    static const char *const forms[] = {"xml", "fitted", "fitted_earlier", "fitted_without_itco"};
    AUTO_JSON struct json_object *repeated = json_object_new_array();

    for (size_t i = 0; i < G_N_ELEMENTS(forms); i++) {
        AUTO_FREE char *xml =
            out_is_null(vm, forms[i])
                ? NULL
                : config_restore_domain_secrets(get_text(vm, forms[i]), get_text(stored, "xml"),
                                                i == 0 ? missing : repeated);

        if (xml != NULL) {
            put_text(vm, forms[i], xml);
        }
    }
}

/* ---- the whole configuration ---- */

static const struct {
    const char *list, *object;
    void (*mask)(struct json_object *o);
    void (*restore)(struct json_object *o, struct json_object *stored, struct json_object *missing);
} parts[] = {
    {"volumes", "volume", mask_volume, restore_volume},
    {"fences", "fence device", mask_fence, restore_fence},
    {"vms", "VM", mask_vm, restore_vm},
    {"alerts", "alert", mask_alert, restore_alert},
};

void config_mask_secrets(struct json_object *model)
{
    for (size_t i = 0; i < G_N_ELEMENTS(parts); i++) {
        JSON_EACH(out_get(model, parts[i].list), it)
        {
            parts[i].mask(json_object_iter_peek_value(&it));
        }
    }
}

void config_restore_secrets(struct config_file *f, struct json_object *now)
{
    for (size_t i = 0; i < G_N_ELEMENTS(parts); i++) {
        JSON_EACH(out_get(f->model, parts[i].list), it)
        {
            const char *name = json_object_iter_peek_name(&it);
            AUTO_JSON struct json_object *missing = json_object_new_array();

            parts[i].restore(json_object_iter_peek_value(&it), out_get(out_get(now, parts[i].list), name),
                             missing);
            if (out_length(missing) > 0) {
                (void)config_fault(f, (long)out_int(out_get(f->lines, parts[i].object), name),
                                   "apply the file once with the real values in place of " SECRET_MASK,
                                   "%s '%s': the file omits secrets that the cluster has not stored: %s",
                                   parts[i].object, name, out_join(missing));
            }
        }
    }
}
