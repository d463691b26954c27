/* recoveries.c - keeps the recoveries, and passes each row to the code for its kind. */
#include "recoveries/impl.h"

#include "common/why.h"
#include "output/output.h"
#include "recoveries/old_rows.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

static const char *member_text_or_empty(struct json_object *e, const char *key)
{
    struct json_object *value = out_get(e, key);

    return value != NULL ? json_object_get_string(value) : "";
}

const char *row_field(const struct row *e, const char *key, const char *otherwise)
{
    const char *value = get_text(e->fields, key);

    return value != NULL ? value : otherwise;
}

bool row_has_field(const struct row *e, const char *key)
{
    return get_json(e->fields, key) != NULL;
}

bool row_has_action(const struct row *e, const char *action)
{
    return strcmp(row_field(e, "action", ""), action) == 0;
}

/* If `text` begins with a safety rule citation such as " (S3)" or " (C5, S6)", followed by ';' or the end
 * of the text, returns the citation's length. Otherwise returns 0. */
static size_t rule_citation_length(const char *text)
{
    const char *at = text;

    while (strncmp(at, at == text ? " (" : ", ", 2) == 0 && isupper((unsigned char)at[2]) &&
           isdigit((unsigned char)at[3])) {
        at += 3 + strspn(at + 3, "0123456789");
    }
    return at != text && at[0] == ')' && (at[1] == '\0' || at[1] == ';') ? (size_t)(at + 1 - text) : 0;
}

/* The numbers appear as "text (S3)", or as "S3: text" in older versions. */
void recovery_copy_reason(char out[RECOVERY_TEXT], const char *why)
{
    size_t n = 0;

    for (const char *at = why_strip_rule_prefix(why);
         *(at += rule_citation_length(at)) != '\0' && n + 1 < RECOVERY_TEXT; at++) {
        out[n++] = *at;
    }
    out[n] = '\0';
}

static void *find_or_add(GHashTable *table, const char *name, size_t size)
{
    void *record = g_hash_table_lookup(table, name);

    if (record == NULL) {
        record = g_malloc0(size);
        g_hash_table_insert(table, g_strdup(name), record);
    }
    return record;
}

struct known_vm *recoveries_known_vm(struct recoveries *r, const char *name)
{
    struct known_vm *vm = find_or_add(r->vms, name, sizeof *vm);

    (void)g_strlcpy(vm->name, name, sizeof vm->name);
    return vm;
}

struct known_node *recoveries_known_node(struct recoveries *r, const char *name)
{
    return find_or_add(r->nodes, name, sizeof(struct known_node));
}

struct recovery *recoveries_add(struct recoveries *r, const char *node, const struct row *e)
{
    struct recovery *v = g_new0(struct recovery, 1);

    (void)g_strlcpy(v->node, node, sizeof v->node);
    v->lost_ms = e->ms;
    v->lists_vms = e->tracks_vms;
    v->vms = g_ptr_array_new_with_free_func(g_free);
    v->displaced = g_ptr_array_new_with_free_func(g_free);
    g_ptr_array_add(r->all, v);
    return v;
}

/* Whatever was in progress may have ended in the gap, so later rows do not continue it. */
static void record_gap(struct recoveries *r, struct json_object *event, int64_t ms)
{
    struct known_node *node;
    struct known_vm *vm;
    GHashTableIter each;

    g_hash_table_iter_init(&each, r->vms);
    while (g_hash_table_iter_next(&each, NULL, (void **)&vm)) {
        vms_close(vm, CLOSED_UNKNOWN);
    }
    g_hash_table_iter_init(&each, r->nodes);
    while (g_hash_table_iter_next(&each, NULL, (void **)&node)) {
        if (node->loss != NULL && node->loss->how == HOW_OPEN) {
            node->loss->incomplete = true;
        }
    }
    g_hash_table_remove_all(r->vms);
    g_hash_table_remove_all(r->nodes);
    r->gap_ms = ms;
    json_object_object_del(event, "fields");
    append_json(r->gaps, json_object_get(event));
}

static void record_row(struct recoveries *r, const struct row *e)
{
    nodes_record_declared_off(r, e);
    if (row_has_action(e, "fence")) {
        nodes_record_fencing(r, e);
    } else if (e->vm[0] != '\0') {
        vms_record_row(r, e);
    } else if (e->node[0] != '\0') {
        nodes_record_row(r, e);
    } else if (strcmp(e->kind, "shutdown-step") == 0) {
        r->shutdown_ms = e->ms;
    }
}

void recoveries_add_row(struct recoveries *r, struct json_object *event)
{
    struct row e = {.kind = member_text_or_empty(event, "kind"),
                    .node = member_text_or_empty(event, "node"),
                    .vm = member_text_or_empty(event, "vm"),
                    .fields = out_get(event, "fields"),
                    .why = member_text_or_empty(event, "why"),
                    .ms = out_time_ms(member_text_or_empty(event, "time")),
                    .index = (uint64_t)out_int(event, "index"),
                    .op = strtoull(member_text_or_empty(event, "op"), NULL, 10)};
    AUTO_JSON struct json_object *parsed = NULL;

    if (strcmp(e.kind, "missing") == 0) {
        record_gap(r, event, e.ms);
        return;
    }
    if (e.fields == NULL || old_row_is_watchdog_takeover(e.kind, e.fields, e.why)) { /* LEGACY */
        parsed = old_row_parse_fields(e.kind, member_text_or_empty(event, "text"), e.why);
        e.fields = parsed;
    }
    e.tracks_vms = row_has_field(&e, "tracks_vms") || strcmp(e.kind, "vm-change") == 0;
    if (strcmp(row_field(&e, "result", ""), "rejected") != 0) {
        record_row(r, &e);
    }
}

static void free_recovery(void *recovery)
{
    struct recovery *v = recovery;

    g_ptr_array_unref(v->vms);
    g_ptr_array_unref(v->displaced);
    g_free(v);
}

struct recoveries *recoveries_new(bool older_rows_omitted)
{
    struct recoveries *r = g_new(struct recoveries, 1);

    *r = (struct recoveries){.all = g_ptr_array_new_with_free_func(free_recovery),
                             .vms = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free),
                             .nodes = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free),
                             .gaps = json_object_new_array(),
                             .cut = older_rows_omitted};
    return r;
}

void recoveries_free(struct recoveries *r)
{
    g_ptr_array_unref(r->all);
    g_hash_table_unref(r->vms);
    g_hash_table_unref(r->nodes);
    json_object_put(r->gaps);
    g_free(r);
}
