#include "dump.h"

#include <stdio.h>
#include <string.h>

#include "common/rc.h"
#include "common/secret.h"
#include "replay.h"
#include "service/view_network.h"
#include "service/view_secret.h"

#define EVENTS_MAX  20000
#define EVENTS_PAGE 1000

/* A password that was replaced, or was mistyped, may still be in a log. */
static void collect_secrets_of_event(const struct event *e, struct buf *secrets)
{
    static const char prefix[] = "param.";

    for (unsigned i = 0; i < e->kvs; i++) {
        const char *key = e->kv[i].key, *value = e->kv[i].value;

        if (strncmp(key, prefix, strlen(prefix)) == 0) {
            secret_collect_from_param(secrets, e->kind == EV_CMD_FENCE_ADD ? SECRET_FENCE : SECRET_ALERT,
                                      key + strlen(prefix), value);
        } else if (strcmp(key, "recipient") == 0) {
            secret_collect_from_param(secrets, SECRET_ALERT, key, value);
        } else if (strcmp(key, "agents") == 0) {
            secret_collect_from_agents(secrets, value);
        }
    }
}

static int apply_entries(struct state *s, const struct journal_load *load, struct buf *secrets,
                         struct err *err)
{
    int rc = 0;

    view_collect_secrets(s, secrets);
    for (unsigned i = 0; i < s->sites; i++) {
        secret_collect_from_param(secrets, SECRET_ALERT, "secret", s->site[i]->secret);
    }
    for (size_t i = 0; i < load->n_entries && rc == 0; i++) {
        const struct journal_entry *entry = &load->entries[i];
        struct applied out;
        struct event e;

        if (entry->kind != JOURNAL_OPEN && entry->kind != JOURNAL_DATA) {
            continue;
        }
        rc = replay_decode_entry(s, entry, &e, err);
        if (rc == 0) {
            collect_secrets_of_event(&e, secrets);
        }
        if (rc == 0 && entry->index > s->index) {
            core_apply(s, &e, entry->term, entry->index, &out);
        }
        event_fini(&e);
    }
    return rc == 0 && secrets->failed ? err_set(err, RC_NO_MEMORY, "out of memory") : rc;
}

static struct json_object *configuration_to_json(const struct view *v)
{
    struct json_object *o = json_object_new_object();
    struct json_object *fences = put_list(o, "fences"), *alerts = put_list(o, "alerts"),
                       *rules = put_list(o, "rules");

    put_int(o, "index", (int64_t)v->s->index);
    put_int(o, "feature_level", v->s->level);
    put_json(o, "nodes", view_nodes(v));
    put_json(o, "volumes", view_volumes(v));
    put_json(o, "networks", view_networks(v));
    put_json(o, "vlans", view_vlans(v));
    put_json(o, "sites", view_sites(v));
    put_json(o, "roles", view_roles(v));
    put_json(o, "options", view_options(v));
    for (unsigned i = 0; i < v->s->fences; i++) {
        append_json(fences, view_fence(v, v->s->fence[i], false));
    }
    for (unsigned i = 0; i < v->s->alerts; i++) {
        append_json(alerts, view_alert(v, v->s->alert[i], false));
    }
    for (unsigned i = 0; i < v->s->rules; i++) {
        append_json(rules, view_rule(v, v->s->rule[i]));
    }
    return o;
}

static void put_state(struct json_object *document, const struct state *s, const struct buf *secrets)
{
    const struct view v = {.s = s, .cluster = "", .world = replay_derive_membership(s), .read_only = true};
    struct json_object *vms = put_list(document, "vms"), *list = put_list(document, "secrets");

    put_json(document, "configuration", configuration_to_json(&v));
    for (unsigned i = 0; i < s->vms; i++) {
        struct json_object *vm = view_vm(&v, s->vm[i], true);

        put_text(vm, "xml", s->vm[i]->xml);
        put_text(vm, "next_xml", s->vm[i]->next != NULL ? s->vm[i]->next->xml : NULL);
        append_json(vms, vm);
    }
    for (size_t at = 0; at < secrets->len; at += strlen((const char *)secrets->data + at) + 1) {
        append_text(list, (const char *)secrets->data + at);
    }
}

static void put_journal(struct json_object *document, const struct journal_load *load)
{
    CLEANUP(buf_fini) struct buf secrets = BUF_INIT;
    struct err err = ERR_INIT;
    struct state *s = replay_initial_state(load, &err);

    if (s != NULL && apply_entries(s, load, &secrets, &err) == 0) {
        put_state(document, s, &secrets);
    } else {
        put_text(document, "error", err.msg);
    }
    if (s != NULL) {
        state_free(s);
    }
}

static void append_event(void *list, const struct history_row *row)
{
    append_json(list, view_event(row));
}

static void put_events(struct json_object *document, const struct store_port *port)
{
    AUTO_JSON struct json_object *pages = json_object_new_array();
    struct json_object *events = put_list(document, "events");
    uint64_t more = 0;
    int rc;

    do { /* the newest page comes first */
        const struct history_filter filter = {.before_position = more, .limit = EVENTS_PAGE, .more = &more};
        struct json_object *page = json_object_new_array();

        rc = port->history_read(port->ctx, &filter, append_event, page);
        append_json(pages, page);
    } while (rc == 0 && more > 1 && list_length(pages) < EVENTS_MAX / EVENTS_PAGE);
    put_bool(document, "has_older_events", rc == 0 && more > 1);
    for (size_t i = list_length(pages); i-- > 0;) {
        struct json_object *page = json_object_array_get_idx(pages, i);

        for (size_t k = 0; k < list_length(page); k++) {
            append_json(events, json_object_get(json_object_array_get_idx(page, k)));
        }
    }
}

int dump_journal_as_json(const char *journal_copy_dir, const char *state_dir, struct err *err)
{
    AUTO_JSON struct json_object *document = json_object_new_object();
    struct journal_copy copy;
    int rc = replay_open_copy(&copy, journal_copy_dir, state_dir, err);

    if (rc != 0) {
        return rc;
    }
    put_journal(document, &copy.load);
    put_events(document, &copy.port);
    replay_close_copy(&copy);
    if (puts(json_object_to_json_string_ext(document, JSON_C_TO_STRING_PLAIN)) < 0 || fflush(stdout) != 0) {
        return err_set(err, RC_IO, "cannot write to standard output: %s", strerror(errno));
    }
    return 0;
}
