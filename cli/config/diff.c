#include "config/diff.h"

#include <glib.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "request/client.h"
#include "core/alert/alert.h"
#include "core/options.h"
#include "core/network/vlan.h"
#include "core/role.h"
#include "order.h"
#include "output/output.h"

struct change *diff_change(struct changes *d, char sign, const char *object, const char *name,
                           const char *command, struct json_object *args)
{
    struct change *c;

    if (d->n == d->cap) {
        d->cap = d->cap ? 2 * d->cap : 16;
        d->v = g_renew(struct change, d->v, d->cap);
    }
    c = &d->v[d->n++];
    memset(c, 0, sizeof *c);
    c->sign = sign;
    (void)snprintf(c->object, sizeof c->object, "%s", object);
    (void)snprintf(c->name, sizeof c->name, "%s", name);
    c->command = command;
    c->args = args;
    return c;
}

void diff_fini(struct changes *d)
{
    for (unsigned i = 0; i < d->n; i++) {
        json_object_put(d->v[i].args);
        json_object_put(d->v[i].adapted);
        json_object_put(d->v[i].warnings);
        free(d->v[i].key);
    }
    g_free(d->v);
    memset(d, 0, sizeof *d);
}

struct cli_text diff_subject(const struct change *x)
{
    const char *name = x->key != NULL ? x->key : x->name;

    return cli_format("%s '%.80s%s'", x->object, name, strlen(name) > 80 ? "..." : "");
}

static void say(struct change *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
static void say(struct change *c, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(c->text, sizeof c->text, fmt, ap);
    va_end(ap);
}

static struct json_object *with_pair(struct json_object *args, const char *key, const char *value)
{
    put_json(args, "set", client_args(key, value, NULL));
    return args;
}

/* Options are set one at a time, so timeouts may be inconsistent in between. Forcing also skips the checks
 * that need a host, which a trial run does not have. `status` reports an address that cannot be assigned. */
static struct json_object *forced(void)
{
    struct json_object *args = json_object_new_object();

    put_bool(args, "force", true);
    return args;
}

/* ---- objects, by their field tables ---- */

/* The value of a field as a request has it; NULL: it is not sent. */
static struct json_object *argument(const struct field *f, struct json_object *value)
{
    if (value == NULL || (json_object_is_type(value, json_type_array) && out_length(value) == 0)) {
        return NULL;
    }
    if (f->arg.type == ARG_FLAG) {
        return json_object_new_boolean(true);
    }
    return f->element != NULL && f->arg.type == ARG_TEXT ? config_join(value) : json_object_get(value);
}

struct json_object *diff_with_fields(struct json_object *args, const struct object_type *type,
                                     const char *command, struct json_object *o)
{
    EACH_FIELD(type, f)
    {
        bool sent = (f->use & IN_CONFIG) != 0 && field_is_argument(type, f, command);
        struct json_object *value = sent ? argument(f, out_get(o, field_name(f))) : NULL;

        if (value != NULL) {
            put_json(args, f->arg.key, value);
        }
    }
    return args;
}

bool diff_settings_differ(const struct object_type *type, const char *command, struct json_object *a,
                          struct json_object *b)
{
    EACH_FIELD(type, f)
    {
        if (f->use == SETTING && field_is_argument(type, f, command) &&
            !json_object_equal(out_get(a, field_name(f)), out_get(b, field_name(f)))) {
            return true;
        }
    }
    return false;
}

/* Calls add() for each object that is new or differs. */
static void diff_added(struct changes *d, struct json_object *now, struct json_object *wanted,
                       const char *list,
                       void (*add)(struct changes *d, const char *name, struct json_object *o, bool replace))
{
    JSON_EACH(out_get(wanted, list), it)
    {
        const char *name = json_object_iter_peek_name(&it);
        struct json_object *w = json_object_iter_peek_value(&it), *n = out_get(out_get(now, list), name);

        if (n == NULL || !json_object_equal(n, w)) {
            add(d, name, w, n != NULL);
        }
    }
}

static void diff_removed(struct changes *d, struct json_object *now, struct json_object *wanted,
                         const struct config_part *part, const char *noun, const char *command)
{
    JSON_EACH(out_get(now, part->list), it)
    {
        const char *name = json_object_iter_peek_name(&it);

        if (out_get(out_get(wanted, part->list), name) == NULL) {
            (void)diff_change(d, '-', noun, name, command, client_args(part->element, name, NULL));
        }
    }
}

/* ---- options and settings ---- */

/* The backup keys are valid only together, as a schedule and its directory, so each change sets all that
 * differ. */
static struct json_object *with_related_pairs(struct json_object *args, const char *key, const char *value,
                                              struct json_object *now, struct json_object *wanted)
{
    struct json_object *set = out_get(with_pair(args, key, value), "set");
    struct vm_settings defaults;
    char dflt[OPTION_TEXT_SIZE];
    unsigned n;
    const struct option_row *rows = vm_setting_rows(&n); /* the options have the same keys and defaults */

    vm_settings_init(&defaults);
    for (unsigned i = 0; i < n && strstr(key, "backup") == key; i++) {
        const char *other = rows[i].key;

        if (strstr(other, "backup") == other && strcmp(out_text(now, other), out_text(wanted, other)) != 0) {
            option_text(&rows[i], &defaults, dflt, sizeof dflt);
            put_text(set, other, out_is_null(wanted, other) ? dflt : out_text(wanted, other));
        }
    }
    return args;
}

/* The model's settings of this VM, or its options if vm is NULL. */
static struct json_object *values_in(struct json_object *model, const char *vm)
{
    return vm != NULL ? out_get(out_get(out_get(model, "vms"), vm), "settings") : out_get(model, "options");
}

/* A VM without its own value follows the cluster option of that name, if there is one. */
static const char *value_in_effect(struct json_object *model, const char *vm, const char *key,
                                   const char *value)
{
    const char *option = get_text(values_in(model, NULL), key);

    return option != NULL && out_is_null(values_in(model, vm), key) ? option : value;
}

/* Each row's value in both; a key that a model does not have is at its default. vm NULL: the options. Some of
 * an upgraded cluster's defaults are not the built-in ones yet (K1). */
static void diff_rows(struct changes *d, const char *vm, struct json_object *now_model,
                      struct json_object *wanted_model, bool of_volumes)
{
    struct json_object *now = values_in(now_model, vm), *wanted = values_in(wanted_model, vm);
    struct json_object *earlier_defaults = vm == NULL ? out_get(now_model, "earlier_defaults") : NULL;
    struct options options;
    struct vm_settings settings;
    unsigned n;
    const struct option_row *rows = vm ? vm_setting_rows(&n) : option_rows(&n);
    char dflt[OPTION_TEXT_SIZE];

    options_init(&options);
    vm_settings_init(&settings);
    for (unsigned i = 0; i < n; i++) {
        const char *key = rows[i].key, *a, *b;
        struct json_object *earlier = out_get(earlier_defaults, key);
        bool keeps_old_value = !out_is_null(earlier, "next_default") && out_get(wanted, key) != NULL;
        struct change *c;

        if (rows[i].list || rows[i].volume != of_volumes) {
            continue; /* lists: diff_order() */
        }

        option_text(&rows[i], vm ? (const void *)&settings : &options, dflt, sizeof dflt);
        if (earlier != NULL && strcmp(out_text(now, key), dflt) != 0) {
            (void)snprintf(dflt, sizeof dflt, "%s", out_text(earlier, "default"));
        }
        a = out_get(now, key) ? out_text(now, key) : dflt;
        b = out_get(wanted, key) ? out_text(wanted, key) : dflt;
        if (strcmp(a, b) == 0 && !keeps_old_value) {
            continue;
        }
        if (vm != NULL) {
            c = diff_change(d, '~', "VM", vm, "vm set",
                            with_related_pairs(client_args("vm", vm, NULL), key, b, now, wanted));
        } else {
            c = diff_change(d, '~', "option", key, "option set",
                            with_related_pairs(forced(), key, b, now, wanted));
        }
        if (strcmp(a, b) == 0) {
            say(c, "stays %s, instead of the announced default %s", a, out_text(earlier, "next_default"));
            continue;
        }
        say(c, vm ? "%s: %s -> %s" : "%.0s%s -> %s", key, a[0] ? a : "unset", b[0] ? b : "unset");
        /* A number that the file omits is set to its default, whereas an empty text follows the option. */
        c->lowers_protection =
            option_change_is_guarded(&rows[i], value_in_effect(now_model, vm, key, a),
                                     b[0] == '\0' ? value_in_effect(wanted_model, vm, key, b) : b);
    }
}

/* ---- volumes, networks, fence devices, alerts and roles ---- */

static void volume_add(struct changes *d, const char *name, struct json_object *v)
{
    struct json_object *args =
        diff_with_fields(client_args("volume", name, NULL), &volume_type, "volume add", v);

    say(diff_change(d, '+', "volume", name, "volume add", args), "%s %s", out_text(v, "type"),
        out_text(v, "source"));
}

/* How fast disks may be copied to it; without one it is as the cluster has it. */
static void diff_limit(struct changes *d, const char *name, struct json_object *now,
                       struct json_object *wanted)
{
    const char *a = out_is_null(now, "limit") ? "0" : out_text(now, "limit");
    const char *b = out_is_null(wanted, "limit") ? "0" : out_text(wanted, "limit");

    if (strcmp(a, b) != 0) {
        say(diff_change(d, '~', "volume", name, "volume set",
                        with_pair(client_args("volume", name, NULL), "limit", b)),
            "limit: %s -> %s", a, b);
    }
}

static void diff_volumes(struct changes *d, struct json_object *now, struct json_object *wanted)
{
    JSON_EACH(wanted, it)
    {
        const char *name = json_object_iter_peek_name(&it);
        struct json_object *w = json_object_iter_peek_value(&it), *n = out_get(now, name);

        if (n == NULL) {
            volume_add(d, name, w);
        } else if (diff_settings_differ(&volume_type, "volume add", n, w)) {
            struct change *c = diff_change(d, '~', "volume", name, NULL, NULL);

            say(c, "source %s -> %s", out_text(n, "source"), out_text(w, "source"));
            (void)snprintf(
                c->refusal, sizeof c->refusal,
                "this command does not change the storage of a volume; see: clusterctl volume set --help");
        } else if (json_object_equal(out_get(n, "agents"), out_get(w, "agents")) == 0) {
            struct change *c = diff_change(d, '~', "volume", name, NULL, NULL);

            say(c, "the mount agents differ");
            (void)snprintf(
                c->refusal, sizeof c->refusal,
                "the OCF agents that mount a volume cannot be changed; remove the volume and add it again");
        }
        diff_limit(d, name, n, w);
    }
}

/* Between the volumes that come and those that go. */
static void diff_witness(struct changes *d, struct json_object *now, struct json_object *wanted)
{
    const char *a = out_is_null(now, "witness") ? "" : out_text(now, "witness");
    const char *b = out_is_null(wanted, "witness") ? "" : out_text(wanted, "witness");

    if (strcmp(a, b) != 0 && a[0] != '\0') {
        (void)diff_change(d, '-', "witness", a, "quorum witness remove", NULL);
    }
    if (strcmp(a, b) != 0 && b[0] != '\0') {
        (void)diff_change(d, '+', "witness", b, "quorum witness add",
                          client_args(b[0] == '/' ? "path" : "volume", b, NULL));
    }
}

static void network_add(struct changes *d, const char *name, struct json_object *n, bool replace)
{
    struct json_object *args = client_args("network", name, "order", "0", "limit", "0", NULL);

    (void)diff_with_fields(args, &network_type, "network add", n);
    say(diff_change(d, replace ? '~' : '+', "network", name, "network add", args), "%s for %s",
        out_text(n, "subnet"), out_text(n, "roles"));
}

/* An older file may bring back a password, a recipient or a right that was changed for a reason. */
static struct change *add_or_replace(struct changes *d, bool replace, const char *object, const char *name,
                                     const char *command, struct json_object *args)
{
    struct change *c = diff_change(d, replace ? '~' : '+', object, name, command, args);

    c->lowers_protection = replace;
    return c;
}

/* One that is there is replaced in one step: without it its nodes could not be fenced, or by half (S3). */
static void fence_add(struct changes *d, const char *name, struct json_object *f, bool replace)
{
    struct json_object *args =
        diff_with_fields(client_args("fence", name, NULL), &fence_type, "fence add", f);

    if (replace) {
        put_bool(args, "replace", true);
    }
    say(add_or_replace(d, replace, "fence device", name, "fence add", args), "%s for %s",
        out_text(f, "agent"), out_join(out_get(f, "nodes")));
}

/* In one step as well: nothing is missed, and what it has still to tell stays. */
static void alert_add(struct changes *d, const char *name, struct json_object *al, bool replace)
{
    struct json_object *args =
        diff_with_fields(client_args("alert", name, NULL), &alert_type, "alert add", al);

    put_bool(args, "replace", replace);
    say(add_or_replace(d, replace, "alert", name, "alert add", args), "%s for %s",
        out_is_null(al, "webhook") ? out_text(al, out_is_null(al, "mail") ? "program" : "mail") : "a webhook",
        out_text(args, "kinds"));
}

/* New alerts come before the old ones go, so that no event is missed, unless they need their places. */
static void diff_alerts(struct changes *d, struct json_object *now, struct json_object *wanted)
{
    int together = json_object_object_length(out_get(now, "alerts"));

    JSON_EACH(out_get(wanted, "alerts"), it)
    {
        together += out_get(out_get(now, "alerts"), json_object_iter_peek_name(&it)) == NULL;
    }
    if (together <= ALERTS_MAX) {
        diff_added(d, now, wanted, "alerts", alert_add);
    }
    diff_removed(d, now, wanted, &config_alerts, "alert", "alert remove");
    if (together > ALERTS_MAX) {
        diff_added(d, now, wanted, "alerts", alert_add);
    }
}

/* A changed VLAN is removed first, which the cluster refuses while a VM uses it. */
static void vlan_add(struct changes *d, const char *name, struct json_object *v, bool replace)
{
    struct json_object *args = client_args("vlan", name, NULL);

    if (replace) {
        (void)diff_change(d, '-', "VLAN", name, "network vlan remove", client_args("vlan", name, NULL));
    }
    (void)diff_with_fields(args, &vlan_type, vlan_type.command, v);
    say(diff_change(d, '+', "VLAN", name, vlan_type.command, args), "ID %s on %s", out_text(v, "id"),
        out_text(v, "parent"));
}

static void role_add(struct changes *d, const char *name, struct json_object *r, bool replace)
{
    struct json_object *args = diff_with_fields(client_args("role", name, NULL), &role_type, "role add", r);

    put_bool(args, "replace", replace);
    say(add_or_replace(d, replace, "role", name, "role add", args), "%s on %s for %s", out_text(r, "level"),
        out_is_null(r, "vms") ? "all VMs" : out_text(r, "vms"),
        out_is_null(r, "group") ? "its tokens" : cli_format("group %s", out_text(r, "group")).text);
}

/* ---- VMs ---- */

static bool is_off(struct json_object *states, const char *name)
{
    const char *state = out_text(states, name);

    return strcmp(state, "stopped") == 0 || strcmp(state, "failed") == 0;
}

static void vm_remove(struct changes *d, const char *name, struct json_object *states, const char *what)
{
    struct change *c = diff_change(d, '-', "VM", name, "vm remove", client_args("vm", name, NULL));

    if (!is_off(states, name)) {
        (void)snprintf(c->refusal, sizeof c->refusal,
                       "the VM is %s, and can be %s only when it is stopped: clusterctl vm stop %s",
                       out_text(states, name), what, name);
    }
}

static void vm_add(struct changes *d, const char *name, struct json_object *vm)
{
    struct json_object *args = client_args("xml", get_text(vm, "xml"), NULL);
    struct json_object *set = json_object_new_object();
    struct change *c;

    JSON_EACH(out_get(vm, "settings"), it)
    {
        if (strcmp(json_object_iter_peek_name(&it), "start_after") != 0) { /* diff_order() */
            put_json(set, json_object_iter_peek_name(&it), json_object_get(json_object_iter_peek_value(&it)));
        }
    }
    put_json(args, "set", set);
    c = diff_change(d, '+', "VM", name, "vm add", args);
    c->any_order = true;
    c->adapted = json_object_get(out_get(vm, "adapted"));
    say(c, "should be %s", out_text(vm, "wanted"));
    if (out_get(vm, "unfit") != NULL) {
        (void)snprintf(c->refusal, sizeof c->refusal, "%s", out_text(vm, "unfit"));
        c->tolerated = true;
    }
}

/* What makes a VM as it is wanted. A saved state cannot be made of a VM that is off. */
static void diff_wanted(struct changes *d, const char *name, const char *now, const char *wanted)
{
    struct json_object *args = client_args("vm", name, NULL);

    if (strcmp(now, wanted) == 0 || (strcmp(wanted, "saved") == 0 && strcmp(now, "running") != 0)) {
        json_object_put(args);
    } else if (strcmp(wanted, "running") == 0) {
        say(diff_change(d, '>', "VM", name, "vm start", args), "start");
    } else if (strcmp(wanted, "saved") == 0) {
        put_bool(args, "save", true);
        say(diff_change(d, '>', "VM", name, "vm stop", args), "save");
    } else if (strcmp(now, "running") == 0) {
        say(diff_change(d, '>', "VM", name, "vm stop", args), "stop");
    } else {
        struct change *c = diff_change(d, '>', "VM", name, NULL, args);

        say(c, "%s -> %s", now, wanted);
        (void)snprintf(c->refusal, sizeof c->refusal,
                       "the VM is saved, not shut down; start the VM, or discard its saved state: clusterctl "
                       "vm stop --force %s",
                       name);
    }
}

/* Before any is added: a VM that only gets another name has the disks of one that is there. */
static void diff_vms_removed(struct changes *d, struct json_object *now, struct json_object *wanted,
                             struct json_object *states)
{
    JSON_EACH(now, it)
    {
        const char *name = json_object_iter_peek_name(&it);
        struct json_object *n = json_object_iter_peek_value(&it), *w = out_get(wanted, name);

        if (w == NULL) {
            vm_remove(d, name, states, "removed");
        } else if (!diff_is_same_vm(n, w)) {
            vm_remove(d, name, states, "replaced");
            say(&d->v[d->n - 1],
                "the file has another UUID for this name, so the VM is replaced by a new one");
            d->v[d->n - 1].replaced = true;
        }
    }
}

/* Before the edits, because a setting such as host_cache decides which domain XML is accepted. */
static void diff_vm_settings(struct changes *d, struct json_object *now, struct json_object *wanted)
{
    JSON_EACH(out_get(wanted, "vms"), it)
    {
        const char *name = json_object_iter_peek_name(&it);

        if (!diff_vm_leaves(name, now, wanted)) {
            diff_rows(d, name, now, wanted, false);
        }
    }
}

/* After the edits, which may release their disks. */
static void diff_vms_added(struct changes *d, struct json_object *now, struct json_object *wanted)
{
    JSON_EACH(wanted, it)
    {
        const char *name = json_object_iter_peek_name(&it);
        struct json_object *w = json_object_iter_peek_value(&it);

        if (!diff_is_same_vm(out_get(now, name), w)) {
            vm_add(d, name, w);
        }
    }
}

/* What remains of a start_after list: the cluster drops each VM that is removed, even if it is added again.
 */
static struct json_object *order_left(const char *list, struct json_object *now, struct json_object *wanted)
{
    AUTO_JSON struct json_object *left = json_object_new_array();
    char name[NAME_SIZE];

    while (list_next(&list, name)) {
        if (diff_is_same_vm(out_get(now, name), out_get(wanted, name))) {
            append_text(left, name);
        }
    }
    return config_join(left);
}

/* After the VMs are there, and before they start. In their order: what each follows has its own place by
 * then, so the old order makes no circle with the new one. */
static void diff_order(struct changes *d, struct json_object *now, struct json_object *wanted)
{
    AUTO_JSON struct json_object *names = order_sort_configured_vms(wanted);

    for (size_t i = 0; i < out_length(names); i++) {
        const char *name = text_at(names, i);
        struct json_object *w = out_get(wanted, name), *n = out_get(now, name);
        AUTO_JSON struct json_object *left =
            order_left(diff_is_same_vm(n, w) ? order_after(n) : "", now, wanted);
        const char *from = json_object_get_string(left), *to = order_after(w);

        if (strcmp(from, to) != 0) {
            struct change *c = diff_change(d, '~', "VM", name, "vm set",
                                           with_pair(client_args("vm", name, NULL), "start_after", to));

            say(c, "start_after: %s -> %s", from[0] ? from : "none", to[0] ? to : "none");
        }
    }
}

/* spare: each start is checked against the capacity that the starts before it have left. */
static void diff_vms_wanted(struct changes *d, struct json_object *now, struct json_object *wanted,
                            bool spare)
{
    AUTO_JSON struct json_object *names = order_sort_configured_vms(wanted);

    for (size_t i = 0; i < out_length(names); i++) {
        const char *name = text_at(names, i);
        struct json_object *w = out_get(wanted, name), *n = out_get(now, name);
        unsigned before = d->n;

        diff_wanted(d, name, diff_is_same_vm(n, w) ? out_text(n, "wanted") : "stopped",
                    out_text(w, "wanted"));
        if (d->n > before) {
            d->v[before].any_order = !spare && order_after(w)[0] == '\0';
        }
    }
}

/* ---- rules ---- */

/* A rule that is in both, but leaves with a VM that is removed and added again. */
static bool rule_leaves(struct json_object *rule, struct json_object *now, struct json_object *wanted)
{
    struct json_object *vms = out_get(rule, "vms");

    for (size_t i = 0; i < out_length(vms); i++) {
        const char *name = text_at(vms, i);
        struct json_object *n = out_get(out_get(now, "vms"), name),
                           *w = out_get(out_get(wanted, "vms"), name);

        if (!diff_is_same_vm(n, w)) {
            return true;
        }
    }
    return false;
}

/* A `guests` rule with the same members, or more, takes its place. Removing it first might be refused (S8).
 */
static bool rule_is_superseded(struct json_object *rule, struct json_object *wanted)
{
    struct json_object *vms = out_get(rule, "vms");

    JSON_EACH(out_get(wanted, "rules"), it)
    {
        struct json_object *other = json_object_iter_peek_value(&it);
        bool has_all =
            strcmp(out_text(rule, "kind"), "guests") == 0 && strcmp(out_text(other, "kind"), "guests") == 0;

        for (size_t i = 0; i < out_length(vms) && has_all; i++) {
            has_all = list_has(out_get(other, "vms"), text_at(vms, i));
        }
        if (has_all) {
            return true;
        }
    }
    return false;
}

/* Before the VMs, with which rules leave by themselves. */
static void diff_rules_removed(struct changes *d, struct json_object *now, struct json_object *wanted)
{
    JSON_EACH(out_get(now, "rules"), it)
    {
        const char *text = json_object_iter_peek_name(&it);
        struct json_object *r = json_object_iter_peek_value(&it);
        bool stays = out_get(out_get(wanted, "rules"), text) != NULL;

        if ((!stays && !rule_is_superseded(r, wanted)) || rule_leaves(r, now, wanted)) {
            struct change *c = diff_change(d, '-', "rule", out_text(r, "id"), "rule remove",
                                           client_args("rule", out_text(r, "id"), NULL));

            say(c, "%s", text);
            c->key = strdup(text);
            c->replaced = stays;
        }
    }
}

/* After the VMs are there, and before they start. */
static void diff_rules_added(struct changes *d, struct json_object *now, struct json_object *wanted)
{
    JSON_EACH(out_get(wanted, "rules"), it)
    {
        const char *text = json_object_iter_peek_name(&it);
        struct json_object *r = json_object_iter_peek_value(&it), *args;
        struct change *c;

        if (out_get(out_get(now, "rules"), text) != NULL && !rule_leaves(r, now, wanted)) {
            continue;
        }
        args = diff_with_fields(json_object_new_object(), &rule_type, "rule add", r);
        c = diff_change(d, '+', "rule", out_text(r, "kind"), "rule add", args);
        c->key = strdup(text);
        say(c, "%s", text + strlen(out_text(r, "kind")) + 1);
    }
}

void diff_allow_vlan_guests(struct changes *d)
{
    for (unsigned i = 0; i < d->n; i++) {
        struct change *x = &d->v[i];

        if (diff_edits_vm(x) ||
            (x->sign == '+' && (strcmp(x->object, "VM") == 0 || strcmp(x->object, "VLAN") == 0))) {
            put_bool(x->args, "force", true);
        }
    }
}

bool diff_vm_leaves(const char *name, struct json_object *now, struct json_object *wanted)
{
    return !diff_is_same_vm(out_get(out_get(now, "vms"), name), out_get(out_get(wanted, "vms"), name));
}

void diff_make(struct changes *d, struct json_object *now, struct json_object *wanted,
               struct json_object *states)
{
    memset(d, 0, sizeof *d);
    diff_rows(d, NULL, now, wanted, false);
    diff_volumes(d, out_get(now, "volumes"), out_get(wanted, "volumes"));
    diff_rows(d, NULL, now, wanted, true);
    diff_witness(d, now, wanted);
    /* Networks that go come first, for another may get their subnets. */
    diff_removed(d, now, wanted, &config_networks, "network", "network remove");
    diff_added(d, now, wanted, "networks", network_add);
    diff_added(d, now, wanted, "vlans", vlan_add);
    diff_sites(d, now, wanted);
    diff_added(d, now, wanted, "fences", fence_add);
    diff_alerts(d, now, wanted);
    diff_rules_removed(d, now, wanted);
    diff_zones(d, now, wanted);
    diff_replicas_removed(d, now, wanted);
    diff_vms_removed(d, out_get(now, "vms"), out_get(wanted, "vms"), states);
    diff_vm_settings(d, now, wanted);
    diff_edits(d, out_get(now, "vms"), out_get(wanted, "vms"));
    diff_vms_added(d, out_get(now, "vms"), out_get(wanted, "vms"));
    diff_order(d, out_get(now, "vms"), out_get(wanted, "vms"));
    diff_rules_added(d, now, wanted);
    diff_replicas(d, now, wanted);
    diff_vms_wanted(d, out_get(now, "vms"), out_get(wanted, "vms"),
                    strtoul(out_text(out_get(wanted, "options"), "spare_nodes"), NULL, 10) != 0 ||
                        strcmp(out_text(out_get(wanted, "options"), "spare_zones"), "1") == 0);
    diff_removed(d, now, wanted, &config_vlans, "VLAN", "network vlan remove");
    diff_removed(d, now, wanted, &config_sites, "site", "site remove");
    diff_removed(d, now, wanted, &config_fences, "fence device", "fence remove");
    /* The VMs have left the volumes by then. */
    diff_removed(d, now, wanted, &config_volumes, "volume", "volume remove");
    /* Last, because the user who applies the file may lose the role that allows it. */
    diff_added(d, now, wanted, "roles", role_add);
    diff_removed(d, now, wanted, &config_roles, "role", "role remove");
}
