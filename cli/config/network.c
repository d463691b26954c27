#include "config/network.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libxml/tree.h>

#include "client.h"
#include "common/json.h"
#include "config/model.h"
#include "output/output.h"

#define X(text) ((const xmlChar *)(text))

static const char *const members[] = {"subnet", "roles", "order", "limit"};
#define MEMBERS (sizeof members / sizeof members[0])

/* What is not set is left out. */
static void put(struct json_object *o, const char *key, const char *value)
{
    if (value != NULL && value[0] != '\0' && strcmp(value, "0") != 0) {
        config_put_text(o, key, value);
    }
}

static void put_roles(struct json_object *o, struct json_object *roles)
{
    char text[256] = "";
    size_t len = 0;

    for (size_t i = 0; i < out_length(roles) && len < sizeof text; i++) {
        len += (size_t)snprintf(text + len, sizeof text - len, "%s%s", i > 0 ? "," : "",
                                json_object_get_string(json_object_array_get_idx(roles, i)));
    }
    put(o, "roles", text);
}

int config_get_networks(struct cli *c, struct json_object *model)
{
    struct json_object *result = NULL, *list;
    struct err err = ERR_INIT;
    int rc = client_call(c, "network list", NULL, &result, &err);

    if (rc != 0 && rc != RC_USAGE) { /* a daemon that does not know them yet has none */
        return cli_fail(c, &err, "cannot read the cluster's configuration");
    }
    list = out_get(result, "networks");
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *from = json_object_array_get_idx(list, i), *o = json_object_new_object();

        put(o, "subnet", out_text(from, "subnet"));
        put_roles(o, out_get(from, "roles"));
        put(o, "order", out_text(from, "order"));
        put(o, "limit", out_text(from, "limit"));
        config_put(out_get(model, "networks"), out_text(from, "name"), o);
    }
    json_object_put(result);
    return 0;
}

/* Older versions know no such list, so an empty one is left out. */
void config_add_networks(xmlNode *root, struct json_object *model)
{
    struct json_object *networks = out_get(model, "networks");
    xmlNode *list =
        json_object_object_length(networks) > 0 ? xmlNewChild(root, NULL, X("networks"), NULL) : NULL;

    JSON_EACH(networks, it)
    {
        struct json_object *o = json_object_iter_peek_value(&it);
        xmlNode *n = xmlNewChild(list, NULL, X("network"), NULL);

        if (n == NULL) {
            abort();
        }
        (void)xmlNewProp(n, X("name"), X(json_object_iter_peek_name(&it)));
        for (size_t i = 0; i < MEMBERS; i++) {
            if (!out_is_null(o, members[i])) {
                (void)xmlNewProp(n, X(members[i]), X(out_text(o, members[i])));
            }
        }
    }
}

void config_read_network(struct json_object *o, xmlNode *n)
{
    for (size_t i = 0; i < MEMBERS; i++) {
        char *value = (char *)xmlGetNoNsProp(n, X(members[i]));

        put(o, members[i], value);
        xmlFree(value);
    }
}

static const char *value(struct json_object *o, const char *key, const char *otherwise)
{
    return out_is_null(o, key) ? otherwise : out_text(o, key);
}

static bool differs(struct json_object *a, struct json_object *b)
{
    for (size_t i = 0; i < MEMBERS; i++) {
        if (strcmp(value(a, members[i], ""), value(b, members[i], "")) != 0) {
            return true;
        }
    }
    return false;
}

void diff_networks(struct changes *d, struct json_object *now, struct json_object *wanted)
{
    JSON_EACH(out_get(now, "networks"), it)
    {
        const char *name = json_object_iter_peek_name(&it);

        if (out_get(out_get(wanted, "networks"), name) == NULL) {
            (void)diff_change(d, '-', "network", name, "network remove", client_args("network", name, NULL));
        }
    }
    JSON_EACH(out_get(wanted, "networks"), it)
    {
        const char *name = json_object_iter_peek_name(&it);
        struct json_object *w = json_object_iter_peek_value(&it),
                           *n = out_get(out_get(now, "networks"), name);
        struct change *c;

        if (n != NULL && !differs(n, w)) {
            continue;
        }
        c = diff_change(d, n != NULL ? '~' : '+', "network", name, "network add",
                        client_args("network", name, "subnet", value(w, "subnet", ""), "roles",
                                    value(w, "roles", ""), "order", value(w, "order", "0"), "limit",
                                    value(w, "limit", "0"), NULL));
        (void)snprintf(c->text, sizeof c->text, "%s for %s", value(w, "subnet", ""), value(w, "roles", ""));
    }
}
