#include "config/site.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libxml/tree.h>

#include "client.h"
#include "common/json.h"
#include "config/model.h"
#include "output/output.h"

#define X(text) ((const xmlChar *)(text))

/* What stands in a document, as texts; what is empty or 0 is left out. */
static const char *const members[] = {"authority", "addresses", "volume", "share",  "site",
                                      "every_ms",  "points",    "limit",  "disks",  "paused",
                                      "prove",     "moves",     "hours",  "address"};
#define MEMBERS (sizeof members / sizeof members[0])
static const char *const flags[] = {"prove", "moves"}; /* of a site that is accepted */

static void keep(struct json_object *to, struct json_object *from)
{
    for (size_t i = 0; i < MEMBERS; i++) {
        if (!out_is_null(from, members[i]) &&
            !json_object_is_type(out_get(from, members[i]), json_type_boolean) &&
            strcmp(out_text(from, members[i]), "0") != 0) {
            config_put_text(to, members[i], out_text(from, members[i]));
        }
    }
}

/* A daemon that knows neither yet has none. */
static int get(struct cli *c, struct json_object *model, const char *part, const char *command,
               const char *name)
{
    struct json_object *result = NULL, *list;
    struct err err = ERR_INIT;
    int rc = client_call(c, command, NULL, &result, &err);

    if (rc != 0 && rc != RC_USAGE) {
        return cli_fail(c, &err, "cannot read the cluster's configuration");
    }
    list = out_get(result, part);
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *from = json_object_array_get_idx(list, i), *o = json_object_new_object();

        keep(o, from);
        if (strcmp(out_text(from, "state"), "paused") == 0) {
            config_put_text(o, "paused", "yes");
        }
        for (size_t k = 0; k < sizeof flags / sizeof flags[0]; k++) {
            if (out_bool(from, flags[k])) {
                config_put_text(o, flags[k], "yes");
            }
        }
        config_put(out_get(model, part), out_text(from, name), o);
    }
    json_object_put(result);
    return 0;
}

int config_get_sites(struct cli *c, struct json_object *model)
{
    int rc = get(c, model, "sites", "site list", "name");

    return rc != 0 ? rc : get(c, model, "replicas", "replica list", "vm");
}

/* ---- XML ---- */

/* Older versions know no such lists, so empty ones are left out. */
static void add_part(xmlNode *root, struct json_object *objects, const char *part, const char *element)
{
    xmlNode *list = json_object_object_length(objects) > 0 ? xmlNewChild(root, NULL, X(part), NULL) : NULL;

    JSON_EACH(objects, it)
    {
        struct json_object *o = json_object_iter_peek_value(&it);
        xmlNode *n = xmlNewChild(list, NULL, X(element), NULL);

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

void config_add_sites(xmlNode *root, struct json_object *model)
{
    add_part(root, out_get(model, "sites"), "sites", "site");
    add_part(root, out_get(model, "replicas"), "replicas", "replica");
}

void config_read_site(struct json_object *o, xmlNode *n)
{
    for (size_t i = 0; i < MEMBERS; i++) {
        char *value = (char *)xmlGetNoNsProp(n, X(members[i]));

        if (value != NULL && value[0] != '\0' && strcmp(value, "0") != 0) {
            config_put_text(o, members[i], value);
        }
        xmlFree(value);
    }
}

/* ---- the difference ---- */

static const char *value(struct json_object *o, const char *key, const char *otherwise)
{
    return out_is_null(o, key) ? otherwise : out_text(o, key);
}

static bool differs(struct json_object *a, struct json_object *b, const char *key)
{
    return strcmp(value(a, key, ""), value(b, key, "")) != 0;
}

/* One of the two directions of a site: where its replicas come to, or ours go. */
static void diff_way(struct changes *d, const char *name, struct json_object *now, struct json_object *wanted,
                     const char *member, const char *command)
{
    struct change *c;
    bool accept = strcmp(member, "volume") == 0;
    bool how = accept && (differs(now, wanted, "share") || differs(now, wanted, "prove") ||
                          differs(now, wanted, "moves"));

    if (!differs(now, wanted, member) && !how) {
        return;
    }
    c = diff_change(d, now != NULL ? '~' : '+', "site", name, command,
                    client_args("site", name, member, value(wanted, member, NULL), "peer",
                                value(wanted, "authority", NULL), NULL));
    (void)snprintf(c->text, sizeof c->text, "%s %s -> %s", member, value(now, member, "none"),
                   value(wanted, member, "none"));
    if (accept) {
        (void)json_object_object_add(c->args, "share", json_object_new_string(value(wanted, "share", "0")));
    }
    for (size_t i = 0; accept && i < sizeof flags / sizeof flags[0]; i++) {
        if (!out_is_null(wanted, flags[i])) {
            (void)json_object_object_add(c->args, flags[i], json_object_new_boolean(true));
        }
    }
    if (out_is_null(wanted, member)) {
        (void)snprintf(
            c->refusal, sizeof c->refusal,
            "that cannot be taken back by itself: clusterctl site remove %s, then apply this again", name);
    } else if (out_is_null(wanted, "authority")) {
        (void)snprintf(
            c->refusal, sizeof c->refusal,
            "the document has no authority of it: make it known by a key (clusterctl site accept)");
    }
}

void diff_sites(struct changes *d, struct json_object *now, struct json_object *wanted)
{
    JSON_EACH(out_get(wanted, "sites"), it)
    {
        const char *name = json_object_iter_peek_name(&it);
        struct json_object *w = json_object_iter_peek_value(&it), *n = out_get(out_get(now, "sites"), name);

        diff_way(d, name, n, w, "addresses", "site add");
        diff_way(d, name, n, w, "volume", "site accept");
    }
}

void diff_sites_removed(struct changes *d, struct json_object *now, struct json_object *wanted)
{
    JSON_EACH(out_get(now, "sites"), it)
    {
        const char *name = json_object_iter_peek_name(&it);

        if (out_get(out_get(wanted, "sites"), name) == NULL) {
            (void)diff_change(d, '-', "site", name, "site remove", client_args("site", name, NULL));
        }
    }
}

/* What cannot be changed while it lasts. */
static bool begins_anew(struct json_object *now, struct json_object *wanted)
{
    return wanted != NULL && (differs(now, wanted, "site") || differs(now, wanted, "disks"));
}

void diff_replicas_removed(struct changes *d, struct json_object *now, struct json_object *wanted,
                           config_leaves *leaves)
{
    JSON_EACH(out_get(now, "replicas"), it)
    {
        const char *name = json_object_iter_peek_name(&it);
        struct json_object *n = json_object_iter_peek_value(&it),
                           *w = out_get(out_get(wanted, "replicas"), name);

        if (w == NULL || begins_anew(n, w) || leaves(name, now, wanted)) {
            diff_change(d, '-', "replica", name, "replica remove", client_args("vm", name, NULL))->anew =
                w != NULL;
        }
    }
}

static bool is_kept_otherwise(struct json_object *now, struct json_object *wanted)
{
    static const char *const how[] = {"every_ms", "points", "limit", "hours", "address"};

    for (size_t i = 0; i < sizeof how / sizeof how[0]; i++) {
        if (differs(now, wanted, how[i])) {
            return true;
        }
    }
    return false;
}

static void diff_paused(struct changes *d, const char *name, struct json_object *now,
                        struct json_object *wanted)
{
    if (differs(now, wanted, "paused")) {
        (void)diff_change(d, '~', "replica", name,
                          out_is_null(wanted, "paused") ? "replica resume" : "replica pause",
                          client_args("vm", name, NULL));
    }
}

void diff_replicas(struct changes *d, struct json_object *now, struct json_object *wanted,
                   config_leaves *leaves)
{
    JSON_EACH(out_get(wanted, "replicas"), it)
    {
        const char *name = json_object_iter_peek_name(&it);
        struct json_object *w = json_object_iter_peek_value(&it),
                           *n = out_get(out_get(now, "replicas"), name);
        struct json_object *args;
        struct change *c;

        if (n != NULL && (begins_anew(n, w) || leaves(name, now, wanted))) {
            n = NULL;
        }
        if (n == NULL || is_kept_otherwise(n, w)) {
            args = client_args("vm", name, "points", value(w, "points", "0"), "limit", value(w, "limit", "0"),
                               "hours", value(w, "hours", ""), "address", value(w, "address", ""), "every_ms",
                               value(w, "every_ms", NULL), NULL);
            if (n == NULL) {
                (void)json_object_object_add(args, "site", json_object_new_string(value(w, "site", "")));
            }
            if (n == NULL && !out_is_null(w, "disks")) {
                (void)json_object_object_add(args, "disks", json_object_new_string(out_text(w, "disks")));
            }
            c = diff_change(d, n == NULL ? '+' : '~', "replica", name,
                            n == NULL ? "replica add" : "replica set", args);
            (void)snprintf(c->text, sizeof c->text, "to %s every %lld s", out_text(w, "site"),
                           (long long)out_int(w, "every_ms") / 1000);
        }
        diff_paused(d, name, n, w);
    }
}
