/* availability_text.c - the availability report's words, and its text for a terminal. */
#include "view/availability.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "output/output.h"

#define OUTAGES_SHOWN 40
#define GAPS_SHOWN    10

/* ---- words ---- */

static const char *const causes[][2] = {
#define X(name, key, is_planned, text) {key, text},
    DOWNTIME_CAUSE_LIST(X)
#undef X
};
static const char *const gap_causes[][2] = {
#define X(name, key, text) {key, text},
    RECORD_GAP_LIST(X)
#undef X
};

/* A newer daemon may know more causes. */
const char *downtime_cause_key(enum downtime_cause cause)
{
    return causes[cause < DOWNTIME_CAUSES ? cause : DOWNTIME_NONE][0];
}

const char *downtime_cause_text(enum downtime_cause cause)
{
    return causes[cause < DOWNTIME_CAUSES ? cause : DOWNTIME_NONE][1];
}

const char *record_gap_key(enum record_gap cause)
{
    return gap_causes[cause < RECORD_GAPS ? cause : GAP_NOT_WRITTEN][0];
}

const char *record_gap_text(enum record_gap cause)
{
    return gap_causes[cause < RECORD_GAPS ? cause : GAP_NOT_WRITTEN][1];
}

const char *availability_state_key(enum availability_state state)
{
    static const char *const keys[] = {"off", "up", "unknown", "planned", "unplanned", "absent"};

    return keys[state];
}

struct unit_text availability_format_time(int64_t ms)
{
    const time_t seconds = (time_t)(ms / 1000);
    struct unit_text out = {""};
    struct tm tm;

    if (localtime_r(&seconds, &tm) != NULL) {
        (void)strftime(out.text, sizeof out.text, "%Y-%m-%d %H:%M:%S", &tm);
    }
    return out;
}

const char *const figure_headings[FIGURE_COLUMNS] = {"Available", "Unplanned", "Planned",    "Unknown",
                                                     "Failures",  "Longest",   "Backup age", "Replica age"};

int64_t figures_get_percentage(const struct figures *f)
{
    const int64_t counted_ms = f->ms[AVAILABILITY_UP] + f->ms[AVAILABILITY_UNPLANNED];

    return counted_ms > 0 ? f->ms[AVAILABILITY_UP] * 100000 / counted_ms : -1;
}

struct unit_text figures_format(const struct figures *f, unsigned column)
{
    const int64_t values[FIGURE_COLUMNS] = {figures_get_percentage(f),
                                            f->ms[AVAILABILITY_UNPLANNED],
                                            f->ms[AVAILABILITY_PLANNED],
                                            f->ms[AVAILABILITY_UNKNOWN],
                                            f->unplanned_outages,
                                            f->longest_recovery_ms,
                                            f->backup_age_ms,
                                            f->replica_age_ms};
    const int64_t value = values[column];
    struct unit_text out = {"-"};

    if (column == 0 && value >= 0) {
        (void)snprintf(out.text, sizeof out.text, "%s%d.%03d%%", f->is_approximate ? "~" : "",
                       (int)(value / 1000), (int)(value % 1000));
    } else if (column == 4) {
        (void)snprintf(out.text, sizeof out.text, "%" PRId64, value);
    } else if (value > 0) {
        out = duration_text(value);
    }
    return out;
}

char *figures_describe_name(const struct figures *f)
{
    GString *text = g_string_new(f->is_removed ? "removed" : "");

    for (guint i = 0; f->uuid != NULL && i < f->related->len; i++) {
        g_string_append_printf(text, "%s%s%s", text->len > 0 ? ", " : "", i == 0 ? "formerly " : "",
                               (const char *)f->related->pdata[i]);
    }
    return g_string_free(text, FALSE);
}

char *outage_describe_cause(const struct stretch *outage)
{
    GString *text = g_string_new(NULL);

    if (outage->count > 1) {
        g_string_printf(text, "%" PRId64 " outages; the first: ", outage->count);
    }
    g_string_append(text, downtime_cause_text(outage->cause));
    if (outage->detail[0] != '\0') {
        g_string_append_printf(text, ": %s", outage->detail);
    }
    g_string_append(text, outage->is_ongoing ? " (not over)" : "");
    return g_string_free(text, FALSE);
}

/* ---- the text ---- */

static void print_figures(const char *heading, const GPtrArray *list)
{
    struct table *t;

    if (list->len == 0) {
        return;
    }
    t = table_new(FIGURE_COLUMNS + 2);
    table_cell(t, "%s", heading);
    for (unsigned column = 0; column < FIGURE_COLUMNS; column++) {
        g_autofree char *capitals = g_ascii_strup(figure_headings[column], -1);

        table_cell(t, "%s", capitals);
    }
    table_cell(t, "%s", "");
    for (guint i = 0; i < list->len; i++) {
        const struct figures *f = list->pdata[i];
        g_autofree char *remark = figures_describe_name(f);

        table_cell(t, "%s", f->name);
        for (unsigned column = 0; column < FIGURE_COLUMNS; column++) {
            table_cell(t, "%s", figures_format(f, column).text);
        }
        table_cell(t, "%s", remark);
    }
    printf("\n");
    table_print(t, 0);
}

static gint compare_by_time(gconstpointer a, gconstpointer b)
{
    const struct stretch *x = *(const struct stretch *const *)a, *y = *(const struct stretch *const *)b;

    return (x->begin_ms > y->begin_ms) - (x->begin_ms < y->begin_ms);
}

static gint compare_by_weight(gconstpointer a, gconstpointer b)
{
    const struct stretch *x = *(const struct stretch *const *)a, *y = *(const struct stretch *const *)b;

    return x->state != y->state ? (int)y->state - (int)x->state : (y->ms > x->ms) - (y->ms < x->ms);
}

static void print_outage_table(const GPtrArray *outages)
{
    static const char *const headings[] = {"BEGAN", "DOWN", "KIND", "VM", "NODE", "CAUSE"};
    struct table *t = table_new(G_N_ELEMENTS(headings));

    for (size_t i = 0; i < G_N_ELEMENTS(headings); i++) {
        table_cell(t, "%s", headings[i]);
    }
    for (guint i = 0; i < outages->len; i++) {
        const struct stretch *outage = outages->pdata[i];
        g_autofree char *cause = outage_describe_cause(outage);

        table_cell(t, "%s", availability_format_time(outage->begin_ms).text);
        table_cell(t, "%s", duration_text(outage->ms).text);
        table_cell(t, "%s", availability_state_key(outage->state));
        table_cell(t, "%s", outage->vm);
        table_cell(t, "%s", outage->node[0] != '\0' ? outage->node : "-");
        table_cell(t, "%s", cause);
    }
    table_print(t, 0);
}

static void print_outages(const struct availability_report *r)
{
    g_autoptr(GPtrArray) outages = g_ptr_array_new();
    guint total;

    for (guint i = 0; i < r->vms->len; i++) {
        const GArray *of_vm = ((const struct figures *)r->vms->pdata[i])->outages;

        for (guint k = 0; k < of_vm->len; k++) {
            g_ptr_array_add(outages, &g_array_index(of_vm, struct stretch, k));
        }
    }
    total = outages->len;
    if (total == 0) {
        printf("\n%s\n", r->vms->len > 0 ? "no outage was recorded" : "no VM was recorded");
        return;
    }
    g_ptr_array_sort(outages, compare_by_weight);
    g_ptr_array_set_size(outages, (gint)MIN(total, OUTAGES_SHOWN));
    g_ptr_array_sort(outages, compare_by_time);
    printf("\n");
    print_outage_table(outages);
    if (total > OUTAGES_SHOWN) {
        printf("%u shorter or planned outages are not shown; --html and --json have all\n",
               total - OUTAGES_SHOWN);
    }
}

static void print_gaps(const GArray *gaps)
{
    for (guint i = 0; i < MIN(gaps->len, GAPS_SHOWN); i++) {
        const struct report_gap *gap = &g_array_index(gaps, struct report_gap, i);

        printf("unknown from %s until %s: %s\n", availability_format_time(gap->begin_ms).text,
               availability_format_time(gap->end_ms).text, record_gap_text(gap->cause));
    }
    if (gaps->len > GAPS_SHOWN) {
        printf("%u later gaps are not shown; --html and --json have all\n", gaps->len - GAPS_SHOWN);
    }
}

void availability_print(const struct availability_report *r)
{
    printf("availability from %s until %s, as recorded by %s\n", availability_format_time(r->since_ms).text,
           availability_format_time(r->until_ms).text, r->node);
    print_gaps(r->gaps);
    print_figures("TAG", r->tags);
    print_figures("VM", r->vms);
    print_outages(r);
}
