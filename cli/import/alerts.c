/* alerts.c - converts Pacemaker's alerts to clusterd alerts. */
#include "import.h"

#include <string.h>

#include "common/name.h"
#include "config/model.h"
#include "output/output.h"

/* Translates Pacemaker's event selectors to clusterd's event kinds. The alert agents themselves work
 * unchanged. */
static struct json_object *translate_alert_event_kinds(struct json_object *pacemaker_selectors)
{
    static const char *const kinds[][2] = {
        {"select_nodes", "node"}, {"select_fencing", "fencing"}, {"select_resources", "vm"}};
    struct json_object *list = json_object_new_array();

    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        if (out_length(pacemaker_selectors) == 0 || list_has(pacemaker_selectors, kinds[i][0])) {
            append_text(list, kinds[i][1]);
        }
    }
    return list;
}

static bool is_alert_importable(struct json_object *alert)
{
    const char *path = get_text(alert, "path"), *recipient = get_text(alert, "recipient");

    JSON_EACH(out_get(alert, "parameters"), it)
    {
        if (!name_valid(json_object_iter_peek_name(&it)) ||
            !import_text_is_valid(json_object_get_string(json_object_iter_peek_value(&it)))) {
            return false;
        }
    }
    if (path == NULL || path[0] != '/' || path[1] == '\0') {
        return false;
    }
    if (strlen(path) >= 256 || !import_text_is_valid(path)) {
        return false;
    }
    if (recipient == NULL) {
        return true;
    }
    return recipient[0] != '\0' && strlen(recipient) < 256 && import_text_is_valid(recipient);
}

static void import_one_alert(struct import *im, struct json_object *alert)
{
    struct json_object *alerts = out_get(im->model, "alerts"), *o,
                       *kinds = translate_alert_event_kinds(out_get(alert, "kinds"));
    const char *id = out_text(alert, "id");
    char name[64];

    if (out_length(kinds) == 0 || !is_alert_importable(alert)) {
        import_add_remark(im, REMARK_LEFT_OUT, id,
                          "add an alert manually: clusterctl alert add NAME --program FILE",
                          out_length(kinds) == 0
                              ? "the alert selects only node attribute events, which clusterd does not have"
                              : "clusterd cannot accept one of the alert's settings; check its program path, "
                                "recipient and parameters");
        json_object_put(kinds);
        return;
    }
    import_make_unique_name(id, alerts, name);
    o = json_object_new_object();
    put_text(o, "program", get_text(alert, "path"));
    if (get_text(alert, "recipient") != NULL) {
        put_text(o, "recipient", get_text(alert, "recipient"));
    }
    put_json(o, "kinds", kinds);
    put_json(o, "parameters", json_object_get(out_get(alert, "parameters")));
    put_json(alerts, name, o);
}

void import_alerts(struct import *im)
{
    struct json_object *alerts = out_get(im->facts, "alerts");

    for (size_t i = 0; i < out_length(alerts); i++) {
        import_one_alert(im, json_object_array_get_idx(alerts, i));
    }
}
