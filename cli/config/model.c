/* model.c - builds a configuration in memory. */
#include "config/model.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/network/vlan.h"
#include "core/role.h"
#include "core/state_edit.h"
#include "output/output.h"
#include "replica/replica_runner.h"

#define RULE_TEXT_MAX 65536 /* 256 VMs and 128 nodes, 64 bytes each */

const struct config_part config_volumes = {&volume_type, "volumes", "volume", .first = "type,source,secret"};
const struct config_part config_fences = {&fence_type, "fences", "fence", .secrets = true};
const struct config_part config_rules = {&rule_type, "rules", "rule", .optional = false};
const struct config_part config_alerts = {&alert_type, "alerts", "alert", .optional = true, .secrets = true};
const struct config_part config_sites = {&site_type, "sites", "site", .optional = true, .first = "authority"};
const struct config_part config_replicas = {&replica_type, "replicas", "replica", .optional = true,
                                            .first = "site,every_ms,points,limit,disks,paused"};
const struct config_part config_networks = {&network_type, "networks", "network", .optional = true};
const struct config_part config_vlans = {&vlan_type, "vlans", "vlan", .optional = true,
                                         .group = "network vlan"};
const struct config_part config_roles = {&role_type, "roles", "role", .optional = true};

struct json_object *config_new(void)
{
    static const char *const parts[] = {"options", "volumes", "fences",          "vms",      "rules",
                                        "alerts",  "sites",   "replicas",        "networks", "vlans",
                                        "roles",   "zones",   "earlier_defaults"};
    struct json_object *model = json_object_new_object();

    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        put_json(model, parts[i], json_object_new_object());
    }
    return model;
}

/* Adds the cluster's entries that `wanted` lacks to one of its parts. */
static void keep_missing_entries(struct json_object *now, struct json_object *wanted, const char *part)
{
    struct json_object *entries = out_get(now, part);

    JSON_EACH(entries, it)
    {
        const char *key = json_object_iter_peek_name(&it);

        if (out_get(out_get(wanted, part), key) == NULL) {
            put_json(out_get(wanted, part), key, json_object_get(json_object_iter_peek_value(&it)));
        }
    }
}

void config_complete_import(struct json_object *wanted, struct json_object *now)
{
    if (out_get(wanted, "origin") != NULL) {
        keep_missing_entries(now, wanted, "options");
        keep_missing_entries(now, wanted, "networks");
        keep_missing_entries(now, wanted, "vlans");
        keep_missing_entries(now, wanted, "zones");
    }
}

static void append_names(char *out, size_t size, const char *before, struct json_object *names)
{
    for (size_t i = 0; i < out_length(names); i++) {
        size_t len = strlen(out);

        (void)snprintf(out + len, size - len, "%s%s", i ? " " : before, text_at(names, i));
    }
}

static int by_text(const void *a, const void *b)
{
    return strcmp(json_object_get_string(*(struct json_object *const *)a),
                  json_object_get_string(*(struct json_object *const *)b));
}

/* Sorts names, and leaves each once: the order of a rule's or a fence device's means nothing. */
static void sort_names(struct json_object *names)
{
    json_object_array_sort(names, by_text);
    for (size_t i = out_length(names); i > 1; i--) {
        if (json_object_equal(json_object_array_get_idx(names, i - 1),
                              json_object_array_get_idx(names, i - 2))) {
            (void)json_object_array_del_idx(names, i - 1, 1);
        }
    }
}

/* A rule has no name: what it says is its name, whatever the order of what it names. */
char *config_rule_name(struct json_object *rule)
{
    static const char *const lists[] = {"vms", "possible", "preferred"};
    unsigned long heartbeat_ms = strtoul(out_text(rule, "heartbeat_ms"), NULL, 10);
    char *name = malloc(RULE_TEXT_MAX);

    if (name == NULL) {
        abort();
    }
    (void)snprintf(name, RULE_TEXT_MAX, "%s", out_text(rule, "kind"));
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        sort_names(out_get(rule, lists[i]));
        append_names(name, RULE_TEXT_MAX,
                     i == 0   ? " "
                     : i == 1 ? ", possible on "
                              : ", preferably on ",
                     out_get(rule, lists[i]));
    }
    if (!out_is_null(rule, "possible_zone")) {
        text_append(name, RULE_TEXT_MAX, ", possible in zone %s", out_text(rule, "possible_zone"));
    }
    if (!out_is_null(rule, "preferred_zone")) {
        text_append(name, RULE_TEXT_MAX, ", preferably in zone %s", out_text(rule, "preferred_zone"));
    }
    if (heartbeat_ms != 0 && heartbeat_ms != 1000) { /* the default */
        (void)snprintf(name + strlen(name), RULE_TEXT_MAX - strlen(name), ", heartbeat %lu ms", heartbeat_ms);
    }
    return name;
}

bool config_put_rule(struct json_object *rules, struct json_object *rule)
{
    char *name = config_rule_name(rule);
    bool is_new = out_get(rules, name) == NULL;

    if (is_new) {
        put_json(rules, name, rule);
    } else {
        json_object_put(rule);
    }
    free(name);
    return is_new;
}

struct json_object *config_join(struct json_object *words)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;

    for (size_t i = 0; i < out_length(words); i++) {
        const char *word = text_at(words, i);

        if (i > 0) {
            buf_u8(&b, ',');
        }
        buf_raw(&b, word, strlen(word));
    }
    buf_u8(&b, 0);
    if (b.failed) {
        abort();
    }
    return json_object_new_string((const char *)b.data);
}

static bool is_default(const struct field *f, const char *text)
{
    if (f->arg.needed != 0) {
        return false;
    }
    if (f->arg.type == ARG_WORD && !f->arg.many && f->storage != STORED_TEXT) {
        return choices_parse(f->arg.choices, text) == 1; /* the first choice */
    }
    return field_is_number(f) ? strcmp(text, "0") == 0
                              : (f->arg.type == ARG_WORD || f->min > 0) && text[0] == '\0';
}

void config_put_value(struct json_object *o, const struct field *f, const char *text)
{
    if (text != NULL && !is_default(f, text)) {
        put_text(o, field_name(f), text);
    }
}

bool config_limit_points(struct json_object *replica)
{
    bool above = strtoul(out_text(replica, "points"), NULL, 10) > POINTS_KEPT_MAX;

    if (above) {
        put_text(replica, "points", cli_format("%d", POINTS_KEPT_MAX).text);
    }
    return above;
}

void config_put_list(struct json_object *o, const struct field *f, struct json_object *items)
{
    if (f->arg.type != ARG_PAIRS && f->arg.type != ARG_TEXTS) {
        sort_names(items);
    }
    put_json(o, field_name(f), items);
}
