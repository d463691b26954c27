/* availability_json.c - the availability report as JSON (xml/output/availability.schema). */
#include "view/availability.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

static struct unit_text format_time(int64_t ms)
{
    const time_t seconds = (time_t)(ms / 1000);
    struct unit_text out = {""};
    struct tm tm;
    const size_t len = gmtime_r(&seconds, &tm) != NULL ? strftime(out.text, 24, "%Y-%m-%dT%H:%M:%S", &tm) : 0;

    (void)snprintf(out.text + len, sizeof out.text - len, ".%03dZ", (int)(ms % 1000));
    return out;
}

static struct json_object *new_period(int64_t begin_ms, int64_t end_ms)
{
    struct json_object *o = json_object_new_object();

    put_text(o, "from", format_time(begin_ms).text);
    put_text(o, "until", format_time(end_ms).text);
    return o;
}

static struct json_object *count_or_null(int64_t number)
{
    return number >= 0 ? json_object_new_int64(number) : NULL;
}

/* ---- outages, which are written as text, because json-c takes seconds for the objects of a large year ----
 */

/* The report's texts have no control characters. */
static void append_text_or_null(GString *json, const char *key, const char *text)
{
    g_string_append(json, key);
    if (text[0] == '\0') {
        g_string_append(json, "null");
        return;
    }
    g_string_append_c(json, '"');
    for (; *text != '\0'; text++) {
        if (*text == '"' || *text == '\\') {
            g_string_append_c(json, '\\');
        }
        g_string_append_c(json, *text);
    }
    g_string_append_c(json, '"');
}

static void append_outage(GString *json, const struct stretch *outage)
{
    char text[256];

    (void)snprintf(text, sizeof text,
                   "{\"from\": \"%s\", \"until\": \"%s\", \"down_ms\": %" PRId64
                   ", \"planned\": %s, \"ongoing\": %s,"
                   " \"count\": %" PRId64 ", \"cause\": \"%s\"",
                   format_time(outage->begin_ms).text, format_time(outage->end_ms).text, outage->ms,
                   outage->state == AVAILABILITY_PLANNED ? "true" : "false",
                   outage->is_ongoing ? "true" : "false", outage->count, downtime_cause_key(outage->cause));
    g_string_append(json, text);
    append_text_or_null(json, ", \"vm\": ", outage->vm);
    append_text_or_null(json, ", \"node\": ", outage->node);
    append_text_or_null(json, ", \"detail\": ", outage->detail);
    g_string_append_c(json, '}');
}

static struct json_object *outages_to_json(const GArray *outages, bool is_only_printed)
{
    g_autoptr(GString) json = g_string_new("[");
    struct json_object *list;

    for (guint i = 0; i < outages->len; i++) {
        g_string_append(json, i > 0 ? ",\n        " : "\n        ");
        append_outage(json, &g_array_index(outages, struct stretch, i));
    }
    g_string_append(json, outages->len > 0 ? "\n      ]" : "]");
    if (!is_only_printed) {
        return json_tokener_parse(json->str);
    }
    list = json_object_new_array();
    json_object_set_serializer(list, json_object_userdata_to_json_string,
                               g_string_free(g_steal_pointer(&json), FALSE), json_object_free_userdata);
    return list;
}

/* ---- the rest ---- */

static void put_periods(struct json_object *o, const struct figures *f)
{
    struct json_object *periods = put_list(o, "periods");

    for (guint i = 0; i < f->periods->len; i++) {
        const struct stretch *p = &g_array_index(f->periods, struct stretch, i);
        struct json_object *period = new_period(p->begin_ms, p->end_ms);

        put_text(period, "state", availability_state_key(p->state));
        append_json(periods, period);
    }
}

static struct json_object *percentage_to_json(int64_t thousandths)
{
    char text[32];

    (void)snprintf(text, sizeof text, "%d.%03d", (int)(thousandths / 1000), (int)(thousandths % 1000));
    return thousandths >= 0 ? json_object_new_double_s((double)thousandths / 1000, text) : NULL;
}

static struct json_object *figures_to_json(const struct figures *f, bool is_only_printed)
{
    struct json_object *o = json_object_new_object(), *related;

    put_text(o, "name", f->name);
    if (f->uuid != NULL) {
        put_text(o, "uuid", f->uuid);
        put_bool(o, "removed", f->is_removed);
    }
    related = put_list(o, f->uuid != NULL ? "former_names" : "vms");
    for (guint i = 0; i < f->related->len; i++) {
        append_text(related, f->related->pdata[i]);
    }
    put_json(o, "percent", percentage_to_json(figures_get_percentage(f)));
    put_int(o, "up_ms", f->ms[AVAILABILITY_UP]);
    put_int(o, "planned_ms", f->ms[AVAILABILITY_PLANNED]);
    put_int(o, "unplanned_ms", f->ms[AVAILABILITY_UNPLANNED]);
    put_int(o, "unknown_ms", f->ms[AVAILABILITY_UNKNOWN]);
    put_int(o, "off_ms", f->ms[AVAILABILITY_OFF]);
    put_bool(o, "approximate", f->is_approximate);
    put_int(o, "failures", f->unplanned_outages);
    put_json(o, "longest_recovery_ms", count_or_null(f->longest_recovery_ms));
    put_json(o, "backup_age_ms", count_or_null(f->backup_age_ms));
    put_json(o, "replica_age_ms", count_or_null(f->replica_age_ms));
    put_json(o, "outages", outages_to_json(f->outages, is_only_printed));
    put_periods(o, f);
    return o;
}

static void put_figures(struct json_object *document, const char *key, const GPtrArray *all,
                        bool is_only_printed)
{
    struct json_object *list = put_list(document, key);

    for (guint i = 0; i < all->len; i++) {
        append_json(list, figures_to_json(all->pdata[i], is_only_printed));
    }
}

struct json_object *availability_to_json(const struct availability_report *r, bool is_only_printed)
{
    struct json_object *document = new_period(r->since_ms, r->until_ms), *gaps;

    put_text(document, "node", r->node);
    gaps = put_list(document, "gaps");
    for (guint i = 0; i < r->gaps->len; i++) {
        const struct report_gap *gap = &g_array_index(r->gaps, struct report_gap, i);
        struct json_object *o = new_period(gap->begin_ms, gap->end_ms);

        put_text(o, "cause", record_gap_key(gap->cause));
        put_text(o, "text", record_gap_text(gap->cause));
        append_json(gaps, o);
    }
    put_figures(document, "tags", r->tags, is_only_printed);
    put_figures(document, "vms", r->vms, is_only_printed);
    return document;
}
