/* availability.c - the downtime of VMs and tags. */
#include "cli.h"
#include "output/output.h"
#include "request/query.h"
#include "view/availability.h"
#include "write_file.h"

#include <time.h>

/* Counts the months from January 1900, in local time. */
static int64_t get_month_start_ms(int month)
{
    struct tm tm = {.tm_mon = month % 12, .tm_year = month / 12, .tm_mday = 1, .tm_isdst = -1};

    return (int64_t)mktime(&tm) * 1000;
}

static int get_current_month(void)
{
    const time_t now = time(NULL);
    struct tm tm = {};

    (void)localtime_r(&now, &tm);
    return tm.tm_year * 12 + tm.tm_mon;
}

static bool parse_month(const char *text, int *month)
{
    struct tm tm = {};
    const char *rest = strptime(text, "%Y-%m", &tm);

    if (strcmp(text, "last") == 0) {
        *month = get_current_month() - 1;
        return true;
    }
    *month = tm.tm_year * 12 + tm.tm_mon;
    return rest != NULL && *rest == '\0' && tm.tm_year > 70;
}

static int put_period(struct cli *c, struct json_object *args)
{
    const char *text = cli_value(c, "month");
    int month = get_current_month();

    if (cli_flag(c, "since") && text != NULL) {
        return cli_refuse(c, RC_USAGE, NULL, "--month and --since cannot be combined");
    }
    if (text != NULL && !parse_month(text, &month)) {
        return cli_refuse(c, RC_USAGE, "give the year and the month, such as 2026-01, or 'last'",
                          "'%s' is not a valid month", text);
    }
    if (cli_flag(c, "since")) {
        put_int(args, "since_ms", MAX(cli_number(c, "since"), 0));
    } else {
        put_int(args, "since_ms", get_month_start_ms(month));
    }
    if (text != NULL) {
        put_int(args, "until_ms", get_month_start_ms(month + 1));
    }
    if (out_int(args, "since_ms") > g_get_real_time() / 1000) {
        return cli_refuse(c, RC_USAGE, NULL, "cannot report the availability: the period has not begun");
    }
    return 0;
}

/* The daemon answers with a few VMs at a time, so that its journal never waits long for the store. */
static int read_record(struct cli *c, struct json_object *args, struct availability_report *report)
{
    do {
        AUTO_JSON struct json_object *page = NULL;
        int rc = query_get(c, "availability", json_object_get(args), &page, "report the availability");

        if (rc != 0) {
            return rc;
        }
        availability_report_add_page(report, page);
        put_int(args, "until_ms", report->until_ms);
        put_int(args, "after", out_int(page, "more"));
    } while (out_int(args, "after") != 0);
    availability_report_finish(report);
    return 0;
}

static int write_html(struct cli *c, const struct availability_report *report, const char *path)
{
    g_autoptr(GString) html = availability_to_html(report);

    return write_private_file(c, path, html->str, html->len);
}

static int show_report(struct cli *c, const struct availability_report *report)
{
    AUTO_JSON struct json_object *document = NULL;
    int rc;

    if (report->tag != NULL && report->tags->len == 0) {
        return cli_refuse(c, RC_NOT_FOUND, "to see all tags: clusterctl availability",
                          "this node has recorded no VM with the tag '%s' in that period", report->tag);
    }
    rc = cli_flag(c, "html") ? write_html(c, report, cli_value(c, "html")) : 0;
    if (rc == 0 && (c->json || c->xml)) {
        document = availability_to_json(report, c->json);
        (void)output_document(c, document, "availability");
    } else if (rc == 0) {
        availability_print(report);
    }
    return rc;
}

static int run_availability(struct cli *c)
{
    AUTO_JSON struct json_object *args = json_object_new_object();
    struct availability_report report;
    int rc = put_period(c, args);

    if (rc != 0) {
        return rc;
    }
    availability_report_init(&report, out_int(args, "since_ms"), cli_value(c, "tag"));
    rc = read_record(c, args, &report);
    rc = rc != 0 ? rc : show_report(c, &report);
    availability_report_clear(&report);
    return rc;
}

const struct cli_handler cmd_availability[] = {
    {"availability", run_availability},
    {NULL, NULL},
};
