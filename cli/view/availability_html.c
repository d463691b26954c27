/* availability_html.c - the availability report as a page without scripts. It is written directly, because
 * the style sheet of the other reports would need a tree of every outage in memory. */
#include "view/availability.h"

#define GAP_WIDTH_MIN 50 /* as a position; a narrower gap is only listed */

static const char style[] =
    ":root{color-scheme:light dark;--up:#bde5b8;--unplanned:#c9190b;--planned:#06c;--unknown:#8a8d90;"
    "--off:#e4e4e4;--absent:Canvas}"
    "@media(prefers-color-scheme:dark){:root{--up:#27501f;--unplanned:#ff6b5e;--planned:#73bcf7;--off:#333}}"
    "body{font:15px/1.5 system-ui,sans-serif;max-width:90rem;margin:1.5rem auto;padding:0 1rem;"
    "print-color-adjust:exact}"
    ".wide{overflow-x:auto}table{border-collapse:collapse;width:100%}"
    "th,td{padding:.25rem .75rem .25rem 0;text-align:left;border-bottom:1px solid #8884;white-space:nowrap}"
    "td:last-child{width:100%;min-width:16rem;white-space:normal}small{font-weight:400}"
    ".axis{display:flex;justify-content:space-between;gap:1rem;font-weight:400;font-size:.85em}"
    ".line{position:relative;height:1rem;background:var(--up)}"
    ".line i{position:absolute;height:100%}.line .planned,.line .unplanned{min-width:2px}"
    ".line .unplanned{z-index:1}.key i{display:inline-block;width:1.2em;height:.8em;margin:0 .4em 0 1em}"
    ".up{background:var(--up)}.off{background:var(--off)}.absent{background:var(--absent)}"
    ".planned{background:var(--planned)}.unplanned{background:var(--unplanned)}"
    ".unknown{background:repeating-linear-gradient(135deg,var(--unknown) 0 2px,Canvas 2px 5px)}";

/* Escapes the arguments. */
static void G_GNUC_PRINTF(2, 3) add(GString *html, const char *format, ...)
{
    g_autofree char *text = NULL;
    va_list arguments;

    va_start(arguments, format);
    text = g_markup_vprintf_escaped(format, arguments);
    va_end(arguments);
    g_string_append(html, text);
}

/* Thousandths of a percent of the period. */
static int get_position(const struct availability_report *r, int64_t time_ms)
{
    return (int)((time_ms - r->since_ms) * 100000 / MAX(r->until_ms - r->since_ms, 1));
}

/* `title` needs no escaping. */
static void add_bar(GString *html, const struct availability_report *r, const struct stretch *s,
                    const char *title)
{
    const int left = get_position(r, s->begin_ms), width = get_position(r, s->end_ms) - left;

    g_string_append_printf(
        html, "<i class=%s style=\"left:%d.%03d%%;width:%d.%03d%%\" title=\"%s, %s: %s\"></i>",
        availability_state_key(s->state), left / 1000, left % 1000, width / 1000, width % 1000,
        availability_format_time(s->begin_ms).text, duration_text(s->end_ms - s->begin_ms).text, title);
}

static void add_timeline(GString *html, const struct availability_report *r, const struct figures *f,
                         const char *gap_bars)
{
    g_string_append(html, "<td><div class=line role=img aria-label=timeline>");
    for (guint i = 0; i < f->periods->len; i++) {
        const struct stretch *period = &g_array_index(f->periods, struct stretch, i);

        add_bar(html, r, period, availability_state_key(period->state));
    }
    for (guint i = 0; i < f->outages->len; i++) {
        const struct stretch *outage = &g_array_index(f->outages, struct stretch, i);

        add_bar(html, r, outage, downtime_cause_text(outage->cause));
    }
    g_string_append(html, gap_bars);
    g_string_append(html, "</div></td>");
}

static void add_figures(GString *html, const struct availability_report *r, const char *kind,
                        const GPtrArray *list, const char *gap_bars)
{
    add(html, "<h2>%ss</h2><div class=wide><table><thead><tr><th>%s</th>", kind, kind);
    for (unsigned column = 0; column < FIGURE_COLUMNS; column++) {
        add(html, "<th>%s</th>", figure_headings[column]);
    }
    add(html, "<th><div class=axis><span>%s</span><span>%s</span></div></th></tr></thead>\n",
        availability_format_time(r->since_ms).text, availability_format_time(r->until_ms).text);
    for (guint i = 0; i < list->len; i++) {
        const struct figures *f = list->pdata[i];
        g_autofree char *remark = figures_describe_name(f);

        add(html, "<tr><th scope=row>%s <small>%s</small></th>", f->name, remark);
        for (unsigned column = 0; column < FIGURE_COLUMNS; column++) {
            g_string_append_printf(html, "<td>%s</td>", figures_format(f, column).text);
        }
        add_timeline(html, r, f, gap_bars);
        g_string_append(html, "</tr>\n");
    }
    g_string_append(html, "</table></div>\n");
}

static void add_text_cell(GString *html, const char *text)
{
    g_autofree char *escaped = g_markup_escape_text(text, -1);

    g_string_append_printf(html, "<td>%s", escaped);
}

static void add_outages(GString *html, const char *kind, const struct figures *f, bool is_open)
{
    if (f->outages->len == 0) {
        return;
    }
    add(html,
        "<details%s><summary>%s %s (%u)</summary><div class=wide><table><thead><tr><th>Began<th>Down<th>Kind"
        "<th>VM<th>Node<th>Cause</thead>\n",
        is_open ? " open" : "", kind, f->name, f->outages->len);
    for (guint i = 0; i < f->outages->len; i++) {
        const struct stretch *outage = &g_array_index(f->outages, struct stretch, i);
        g_autofree char *cause = outage_describe_cause(outage);

        g_string_append_printf(html, "<tr><td>%s<td>%s<td>%s",
                               availability_format_time(outage->begin_ms).text,
                               duration_text(outage->ms).text, availability_state_key(outage->state));
        add_text_cell(html, outage->vm);
        add_text_cell(html, outage->node);
        add_text_cell(html, cause);
        g_string_append_c(html, '\n');
    }
    g_string_append(html, "</table></div></details>\n");
}

/* Lists the gaps, and returns their bars. */
static char *add_gaps(GString *html, const struct availability_report *r)
{
    GString *bars = g_string_new(NULL);

    for (guint i = 0; i < r->gaps->len; i++) {
        const struct report_gap *gap = &g_array_index(r->gaps, struct report_gap, i);
        const struct stretch bar = {
            .begin_ms = gap->begin_ms, .end_ms = gap->end_ms, .state = AVAILABILITY_UNKNOWN};

        add(html, "<p role=note>Unknown from %s until %s: %s.</p>\n",
            availability_format_time(gap->begin_ms).text, availability_format_time(gap->end_ms).text,
            record_gap_text(gap->cause));
        if (get_position(r, gap->end_ms) - get_position(r, gap->begin_ms) >= GAP_WIDTH_MIN) {
            add_bar(bars, r, &bar, "unknown");
        }
    }
    return g_string_free(bars, FALSE);
}

GString *availability_to_html(const struct availability_report *r)
{
    g_autoptr(GDateTime) end = g_date_time_new_from_unix_local(r->until_ms / 1000);
    GString *html = g_string_new(NULL);
    g_autofree char *gap_bars = NULL;

    add(html,
        "<!DOCTYPE html>\n<html lang=en><head><meta charset=utf-8><title>Availability of %s</title>"
        "<meta name=viewport content=\"width=device-width, initial-scale=1\"><style>",
        r->cluster);
    g_string_append(html, style);
    add(html,
        "</style></head><body>\n<h1>Availability of cluster %s</h1><p>From %s until %s (%s), as recorded by "
        "%s. "
        "A tag is down while any of its VMs is. The percentage counts only time that was up, or down "
        "unplanned.</p>\n",
        r->cluster, availability_format_time(r->since_ms).text, availability_format_time(r->until_ms).text,
        end != NULL ? g_date_time_get_timezone_abbreviation(end) : "local time", r->node);
    gap_bars = add_gaps(html, r);
    g_string_append(html,
                    "<p class=key><i class=up></i>up<i class=unplanned></i>unplanned<i class=planned></i>"
                    "planned<i class=unknown></i>unknown<i class=off></i>meant to be off</p>\n");
    if (r->tags->len > 0) {
        add_figures(html, r, "Tag", r->tags, gap_bars);
    }
    add_figures(html, r, "VM", r->vms, gap_bars);
    g_string_append(html, "<h2>Outages</h2>\n");
    for (guint i = 0; i < r->tags->len; i++) {
        add_outages(html, "Tag", r->tags->pdata[i], r->tag != NULL);
    }
    for (guint i = 0; i < r->vms->len; i++) {
        add_outages(html, "VM", r->vms->pdata[i], false);
    }
    return g_string_append(html, "</body></html>\n");
}
