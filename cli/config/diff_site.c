/*
 * diff_site.c - computes the commands that change the current replication sites and replicas into those of
 * the wanted configuration.
 */
#include "config/diff.h"

#include <stdio.h>
#include <string.h>

#include "request/client.h"
#include "output/output.h"
#include "common/units.h"

static const char *member_text_or_default(struct json_object *o, const char *key, const char *otherwise)
{
    return out_is_null(o, key) ? otherwise : out_text(o, key);
}

static bool member_differs(struct json_object *a, struct json_object *b, const char *key)
{
    return strcmp(member_text_or_default(a, key, ""), member_text_or_default(b, key, "")) != 0;
}

/* Adds `command` to the changes if a site's settings for one direction of replication differ. `direction_key`
 * selects the direction: "volume" for receiving, "addresses" for sending. */
static void diff_site_direction(struct changes *d, const char *site_name, struct json_object *current_site,
                                struct json_object *wanted_site, const char *direction_key,
                                const char *command)
{
    struct json_object *args;
    struct change *c;

    if (!diff_settings_differ(&site_type, command, current_site, wanted_site)) {
        return;
    }
    args = client_args("site", site_name, "peer", member_text_or_default(wanted_site, "authority", NULL),
                       "share", strcmp(direction_key, "volume") == 0 ? "0" : NULL, NULL);
    c = diff_change(d, current_site != NULL ? '~' : '+', "site", site_name, command,
                    diff_with_fields(args, &site_type, command, wanted_site));
    (void)snprintf(c->text, sizeof c->text, "%s %s -> %s", direction_key,
                   member_text_or_default(current_site, direction_key, "none"),
                   member_text_or_default(wanted_site, direction_key, "none"));
    c->lowers_protection = !out_is_null(current_site, direction_key);
    if (out_is_null(wanted_site, direction_key)) {
        (void)snprintf(
            c->refusal, sizeof c->refusal,
            "the file removes one direction of replication with this site, but one direction cannot be "
            "removed alone; remove the site (clusterctl site remove %s), then apply the file again",
            site_name);
    } else if (out_is_null(wanted_site, "authority")) {
        c->tolerated = true;
        (void)snprintf(c->refusal, sizeof c->refusal,
                       "the file has no CA fingerprint ('authority') for this site; pair the sites with a "
                       "key first: clusterctl site accept NAME --volume VOLUME");
    }
}

void diff_sites(struct changes *d, struct json_object *now, struct json_object *wanted)
{
    JSON_EACH(out_get(wanted, "sites"), it)
    {
        const char *name = json_object_iter_peek_name(&it);
        struct json_object *w = json_object_iter_peek_value(&it), *n = out_get(out_get(now, "sites"), name);

        diff_site_direction(d, name, n, w, "addresses", "site add");
        diff_site_direction(d, name, n, w, "volume", "site accept");
    }
}

/* Whether the replica's site or disks differ. They cannot be changed in place, so the replica must then be
 * recreated. */
static bool replica_needs_recreation(struct json_object *current, struct json_object *wanted)
{
    return wanted != NULL &&
           (member_differs(current, wanted, "site") || member_differs(current, wanted, "disks"));
}

void diff_replicas_removed(struct changes *d, struct json_object *now, struct json_object *wanted)
{
    JSON_EACH(out_get(now, "replicas"), it)
    {
        const char *name = json_object_iter_peek_name(&it);
        struct json_object *n = json_object_iter_peek_value(&it),
                           *w = out_get(out_get(wanted, "replicas"), name);

        if (w == NULL || replica_needs_recreation(n, w) || diff_vm_leaves(name, now, wanted)) {
            diff_change(d, '-', "replica", name, "replica remove", client_args("vm", name, NULL))->replaced =
                w != NULL;
        }
    }
}

static bool replica_options_differ(struct json_object *current, struct json_object *wanted)
{
    static const char *const how[] = {"every_ms", "points", "limit", "hours", "address"};

    for (size_t i = 0; i < sizeof how / sizeof how[0]; i++) {
        if (member_differs(current, wanted, how[i])) {
            return true;
        }
    }
    return false;
}

static void diff_replica_pause_state(struct changes *d, const char *vm_name, struct json_object *current,
                                     struct json_object *wanted)
{
    bool pauses = !out_is_null(wanted, "paused");
    struct change *c;

    if (!member_differs(current, wanted, "paused")) {
        return;
    }
    c = diff_change(d, '~', "replica", vm_name, pauses ? "replica pause" : "replica resume",
                    client_args("vm", vm_name, NULL));
    (void)snprintf(c->text, sizeof c->text, "%s", pauses ? "pause" : "resume");
    c->lowers_protection = pauses && current != NULL;
}

static void note_weakening(struct change *c, struct cli_text what)
{
    size_t len = strlen(c->text);

    (void)snprintf(c->text + len, sizeof c->text - len, ", %.100s", what.text);
    c->lowers_protection = true;
}

/* Fewer recovery points, or fewer transfers. */
static void mark_weaker_replica(struct change *c, struct json_object *current, struct json_object *wanted)
{
    if (out_int(wanted, "every_ms") > out_int(current, "every_ms")) {
        note_weakening(c,
                       cli_format("instead of every %s", duration_text(out_int(current, "every_ms")).text));
    }
    if (!out_is_null(wanted, "hours") && member_differs(current, wanted, "hours")) {
        note_weakening(c, cli_format("only during %s", out_text(wanted, "hours")));
    }
    if (out_int(wanted, "points") < out_int(current, "points")) {
        note_weakening(c, cli_format("points: %s -> %s", out_text(current, "points"),
                                     member_text_or_default(wanted, "points", "0")));
    }
}

void diff_replicas(struct changes *d, struct json_object *now, struct json_object *wanted)
{
    JSON_EACH(out_get(wanted, "replicas"), it)
    {
        const char *name = json_object_iter_peek_name(&it);
        struct json_object *w = json_object_iter_peek_value(&it),
                           *n = out_get(out_get(now, "replicas"), name);
        struct json_object *args;
        struct change *c;

        if (n != NULL && (replica_needs_recreation(n, w) || diff_vm_leaves(name, now, wanted))) {
            n = NULL;
        }
        if (n == NULL || replica_options_differ(n, w)) {
            args = client_args("vm", name, "points", member_text_or_default(w, "points", "0"), "limit",
                               member_text_or_default(w, "limit", "0"), "hours",
                               member_text_or_default(w, "hours", ""), "address",
                               member_text_or_default(w, "address", ""), "every_ms",
                               member_text_or_default(w, "every_ms", NULL), NULL);
            if (n == NULL) {
                put_text(args, "site", member_text_or_default(w, "site", ""));
            }
            if (n == NULL && !out_is_null(w, "disks")) {
                put_text(args, "disks", out_text(w, "disks"));
            }
            c = diff_change(d, n == NULL ? '+' : '~', "replica", name,
                            n == NULL ? "replica add" : "replica set", args);
            (void)snprintf(c->text, sizeof c->text, "to %s every %s", out_text(w, "site"),
                           duration_text(out_int(w, "every_ms")).text);
            if (n != NULL) {
                mark_weaker_replica(c, n, w);
            }
        }
        diff_replica_pause_state(d, name, n, w);
    }
}
