/* zones.c - the zones of a configuration: reads them from the cluster, and finds the commands that set them.
 */
#include "config/diff.h"

#include <glib.h>
#include <stdio.h>
#include <string.h>

#include "output/output.h"
#include "request/client.h"
#include "request/query.h"

struct cli_text config_zone_key(const char *kind, const char *name)
{
    return cli_format("%s%s%s", kind, name != NULL ? " " : "", name != NULL ? name : "");
}

static int fetch_labels(struct cli *c, struct json_object *zones, const char *kind)
{
    AUTO_JSON struct json_object *result = NULL;
    int rc =
        query_get(c, cli_format("%s list", kind).text, NULL, &result, "read the cluster's configuration");
    struct json_object *list = out_get(result, cli_format("%ss", kind).text);

    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        if (!out_is_null(o, "zone")) {
            put_text(zones, config_zone_key(kind, out_text(o, "name")).text, out_text(o, "zone"));
        }
    }
    return rc;
}

int config_fetch_zones(struct cli *c, struct json_object *model)
{
    int rc = fetch_labels(c, out_get(model, "zones"), "node");

    return rc != 0 ? rc : fetch_labels(c, out_get(model, "zones"), "volume");
}

static void set_label(struct changes *d, const char *key, const char *from, const char *to)
{
    const char *name = strchr(key, ' ');
    struct json_object *args = json_object_new_object();
    struct change *x;

    put_json(args, "set", client_args("zone", to, NULL));
    if (name == NULL) {
        x = diff_change(d, '~', "witness", "zone", "quorum witness set", args);
    } else if (g_str_has_prefix(key, "node ")) {
        put_text(args, "node", name + 1);
        x = diff_change(d, '~', "node", name + 1, "node set", args);
    } else {
        put_text(args, "volume", name + 1);
        x = diff_change(d, '~', "volume", name + 1, "volume set", args);
    }
    (void)snprintf(x->text, sizeof x->text, "zone: %s -> %s", from, to);
    x->lowers_protection = strcmp(from, "none") != 0;
}

/* A witness that is moved, and a volume that is removed, lose their labels. */
static bool keeps_label(const char *key, struct json_object *now, struct json_object *wanted)
{
    if (strcmp(key, "witness") == 0) {
        return json_object_equal(out_get(now, "witness"), out_get(wanted, "witness"));
    }
    return !g_str_has_prefix(key, "volume ") ||
           out_get(out_get(wanted, "volumes"), key + strlen("volume ")) != NULL;
}

void diff_zones(struct changes *d, struct json_object *now, struct json_object *wanted)
{
    struct json_object *old_zones = out_get(now, "zones"), *new_zones = out_get(wanted, "zones");

    JSON_EACH(new_zones, it)
    {
        const char *key = json_object_iter_peek_name(&it), *to = out_text(new_zones, key);
        const char *from = keeps_label(key, now, wanted) ? get_text(old_zones, key) : NULL;

        if (from == NULL || strcmp(from, to) != 0) {
            set_label(d, key, from != NULL ? from : "none", to);
        }
    }
    JSON_EACH(old_zones, it)
    {
        const char *key = json_object_iter_peek_name(&it);

        if (out_get(new_zones, key) == NULL && keeps_label(key, now, wanted)) {
            set_label(d, key, out_text(old_zones, key), "none");
        }
    }
}
