/* availability_json.c - the availability report as JSON (xml/output/availability.schema). */
#include "view/availability.h"

#include <stdio.h>
#include <time.h>

/* A report can have a million members, so their constant keys are not copied. */
static void put(struct json_object *o, const char *key, struct json_object *value)
{
    (void)json_object_object_add_ex(o, key, value,
                                    JSON_C_OBJECT_ADD_KEY_IS_NEW | JSON_C_OBJECT_KEY_IS_CONSTANT);
}

static struct json_object *new_time(int64_t ms)
{
    const time_t seconds = (time_t)(ms / 1000);
    char text[32] = "";
    struct tm tm;
    const size_t len = gmtime_r(&seconds, &tm) != NULL ? strftime(text, 24, "%Y-%m-%dT%H:%M:%S", &tm) : 0;

    (void)snprintf(text + len, sizeof text - len, ".%03dZ", (int)(ms % 1000));
    return json_object_new_string(text);
}

static struct json_object *new_period(int64_t begin_ms, int64_t end_ms)
{
    struct json_object *o = json_object_new_object();

    put(o, "from", new_time(begin_ms));
    put(o, "until", new_time(end_ms));
    return o;
}

static struct json_object *text_or_null(const char *text)
{
    return text[0] != '\0' ? json_object_new_string(text) : NULL;
}

static struct json_object *count_or_null(int64_t number)
{
    return number >= 0 ? json_object_new_int64(number) : NULL;
}

static struct json_object *outage_to_json(const struct stretch *outage)
{
    struct json_object *o = new_period(outage->begin_ms, outage->end_ms);

    put(o, "down_ms", json_object_new_int64(outage->ms));
    put(o, "planned", json_object_new_boolean(outage->state == AVAILABILITY_PLANNED));
    put(o, "ongoing", json_object_new_boolean(outage->is_ongoing));
    put(o, "cause", json_object_new_string(downtime_cause_key(outage->cause)));
    put(o, "vm", json_object_new_string(outage->vm));
    put(o, "node", text_or_null(outage->node));
    put(o, "detail", text_or_null(outage->detail));
    put(o, "count", json_object_new_int64(outage->count));
    return o;
}

static void put_timeline(struct json_object *o, const struct figures *f)
{
    struct json_object *outages = put_list(o, "outages"), *periods = put_list(o, "periods");

    for (guint i = 0; i < f->outages->len; i++) {
        append_json(outages, outage_to_json(&g_array_index(f->outages, struct stretch, i)));
    }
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

static struct json_object *figures_to_json(const struct figures *f)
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
    put(o, "percent", percentage_to_json(figures_get_percentage(f)));
    put_int(o, "up_ms", f->ms[AVAILABILITY_UP]);
    put_int(o, "planned_ms", f->ms[AVAILABILITY_PLANNED]);
    put_int(o, "unplanned_ms", f->ms[AVAILABILITY_UNPLANNED]);
    put_int(o, "unknown_ms", f->ms[AVAILABILITY_UNKNOWN]);
    put_int(o, "off_ms", f->ms[AVAILABILITY_OFF]);
    put_bool(o, "approximate", f->is_approximate);
    put_int(o, "failures", f->unplanned_outages);
    put(o, "longest_recovery_ms", count_or_null(f->longest_recovery_ms));
    put(o, "backup_age_ms", count_or_null(f->backup_age_ms));
    put(o, "replica_age_ms", count_or_null(f->replica_age_ms));
    put_timeline(o, f);
    return o;
}

static void put_figures(struct json_object *document, const char *key, const GPtrArray *all)
{
    struct json_object *list = put_list(document, key);

    for (guint i = 0; i < all->len; i++) {
        append_json(list, figures_to_json(all->pdata[i]));
    }
}

struct json_object *availability_to_json(const struct availability_report *r)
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
    put_figures(document, "tags", r->tags);
    put_figures(document, "vms", r->vms);
    return document;
}
