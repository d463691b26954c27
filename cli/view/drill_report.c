#include "drill_report.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/units.h"
#include "config.h"
#include "output/output.h"
#include "view/update_text.h"

static const struct column {
    const char *title, *key, *meaning;
} columns[] = {
    {"DETECTION", "detection_ms", "from the order to crash until the cluster declared the node lost"},
    {"FENCING", "fence_ms", "from then until a fence device confirmed that the host was off"},
    {"RESTART", "restart_ms", "from then until the canary's QEMU ran on another node"},
    {"LIVE", "live_ms", "the canary's live migration, in the slower direction"},
    {"DOWNTIME", "live_downtime_ms", NULL},
    {"QUICK", "quick_ms", "the canary's quick migration, in the slower direction"},
    {"DOWNTIME", "quick_downtime_ms", NULL},
};
#define COLUMNS (sizeof columns / sizeof *columns)

void drill_print_plan(struct json_object *plan)
{
    static const char *const titles[] = {"ORDER", "NODE", "MIGRATIONS", "DURATION"};
    struct json_object *hosts = out_get(plan, "hosts"), *risks = out_get(plan, "risks");
    struct table *t = table_new(4);

    for (size_t i = 0; i < sizeof titles / sizeof *titles; i++) {
        table_cell(t, "%s", titles[i]);
    }
    for (size_t i = 0; i < out_length(hosts); i++) {
        struct json_object *o = json_object_array_get_idx(hosts, i);

        table_cell(t, "%zu", i + 1);
        table_cell(t, "%s", out_text(o, "node"));
        table_cell(t, "%" PRId64, out_int(o, "migrations"));
        table_cell(t, "%s%s", duration_text(out_int(o, "duration_ms")).text,
                   out_bool(o, "guess") ? " (guess)" : "");
    }
    table_print(t, 0);
    if (out_length(out_get(plan, "moves")) > 0) {
        update_print_planned_vm_moves(out_get(plan, "moves"));
    }
    printf("\nthe canary's disk will be on volume '%s'\n", out_text(plan, "volume"));
    for (size_t i = 0; i < out_length(risks); i++) {
        printf("%swarning%s: %s\n", colour(COLOUR_YELLOW), colour(COLOUR_NONE), text_at(risks, i));
    }
    (void)fflush(stdout);
}

static struct cli_text time_text(struct json_object *result, const struct column *column)
{
    return cli_format(
        "%s", out_is_null(result, column->key) ? "-" : duration_text(out_int(result, column->key)).text);
}

/* Returns "" if no storage server had locks of the node. */
static struct cli_text lock_release_text(struct json_object *result)
{
    if (out_is_null(result, "lock_release")) {
        return cli_format("%s", "");
    }
    return cli_format("%s: %s", out_text(result, "node"), out_text(out_get(result, "lock_release"), "text"));
}

void drill_print_report(struct json_object *op)
{
    struct json_object *results = out_get(out_get(op, "drill"), "results");
    struct table *t = table_new(2 + COLUMNS);

    table_cell(t, "NODE");
    table_cell(t, "RESULT");
    for (size_t k = 0; k < COLUMNS; k++) {
        table_cell(t, "%s", columns[k].title);
    }
    for (size_t i = 0; i < out_length(results); i++) {
        struct json_object *o = json_object_array_get_idx(results, i);

        table_cell(t, "%s", out_text(o, "node"));
        table_cell(t, "%s", out_text(o, "result"));
        for (size_t k = 0; k < COLUMNS; k++) {
            table_cell(t, "%s", time_text(o, &columns[k]).text);
        }
    }
    printf("\n");
    table_print(t, 0);
    for (size_t i = 0; i < out_length(results); i++) {
        struct cli_text locks = lock_release_text(json_object_array_get_idx(results, i));

        printf("%s%s", locks.text, locks.text[0] != '\0' ? "\n" : "");
    }
}

/* ---- HTML ---- */

static void put_element(FILE *f, const char *tag, const char *text)
{
    (void)fprintf(f, "<%s>", tag);
    for (; *text != '\0'; text++) {
        if (strchr("<>&", *text) != NULL) {
            (void)fprintf(f, "&#%d;", *text);
        } else {
            (void)fputc(*text, f);
        }
    }
    (void)fprintf(f, "</%s>\n", tag);
}

static void put_results(FILE *f, struct json_object *results)
{
    (void)fputs("<table>\n<tr><th>NODE</th><th>RESULT</th><th>PASSED AT</th>\n", f);
    for (size_t k = 0; k < COLUMNS; k++) {
        put_element(f, "th", columns[k].title);
    }
    for (size_t i = 0; i < out_length(results); i++) {
        struct json_object *o = json_object_array_get_idx(results, i);

        (void)fputs("</tr>\n<tr>", f);
        put_element(f, "td", out_text(o, "node"));
        put_element(f, "td", out_text(o, "result"));
        put_element(f, "td", out_text(o, "passed"));
        for (size_t k = 0; k < COLUMNS; k++) {
            put_element(f, "td", time_text(o, &columns[k]).text);
        }
    }
    (void)fputs("</tr>\n</table>\n<dl>\n", f);
    for (size_t k = 0; k < COLUMNS; k++) {
        if (columns[k].meaning != NULL) {
            put_element(f, "dt", columns[k].title);
            put_element(f, "dd", columns[k].meaning);
        }
    }
    (void)fputs("</dl>\n", f);
    for (size_t i = 0; i < out_length(results); i++) {
        struct cli_text locks = lock_release_text(json_object_array_get_idx(results, i));

        if (locks.text[0] != '\0') {
            put_element(f, "p", locks.text);
        }
    }
}

static void put_page(FILE *f, struct json_object *op)
{
    struct json_object *drill = out_get(op, "drill");
    const char *state = out_text(op, "state");
    struct cli_text title = cli_format("Failover drill of cluster %s: %s", out_text(drill, "cluster"),
                                       strcmp(state, "done") == 0 ? "passed" : state);

    (void)fputs("<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n"
                "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src "
                "'unsafe-inline'\">\n"
                "<style>body { font: 15px/1.5 system-ui, sans-serif; max-width: 70em; margin: 2em auto; } "
                "table { border-collapse: collapse; } "
                "th, td { padding: .3em .8em; border-bottom: 1px solid #bbb; text-align: left; }</style>\n",
                f);
    put_element(f, "title", title.text);
    (void)fputs("</head>\n<body>\n", f);
    put_element(f, "h1", title.text);
    if (!out_is_null(op, "error")) {
        put_element(f, "p", out_text(op, "error"));
    }
    put_results(f, out_get(drill, "results"));
    put_element(f, "p",
                "A node passes if: its VMs left by live migration; only its own power devices changed to OFF "
                "when it shut down; a canary VM migrated away and back, live and quick; after a crash, the "
                "host was fenced and the canary restarted elsewhere with every acknowledged write; and the "
                "host passed its checks after it was powered on.");
    put_element(f, "footer",
                cli_format("Operation %" PRId64
                           " by %s on volume %s, from %s to %s; clusterd " PACKAGE_VERSION,
                           out_int(op, "id"), out_text(op, "by"), out_text(drill, "volume"),
                           out_text(op, "started"), out_text(op, "ended"))
                    .text);
    (void)fputs("</body>\n</html>\n", f);
}

int drill_write_html_report(struct cli *c, struct json_object *op, const char *path)
{
    FILE *f = fopen(path, "we");
    bool good = f != NULL;

    if (good) {
        put_page(f, op);
        good = ferror(f) == 0;
        good = fclose(f) == 0 && good;
    }
    return good ? 0
                : cli_refuse(c, RC_IO, "write the report again: clusterctl drill --report --html FILE",
                             "cannot write '%s': %s", path, strerror(errno));
}
