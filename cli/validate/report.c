#include "config.h"

#include "report.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "request/client.h"
#include "output/output.h"

struct json_object *report_build_json(const struct validation *v)
{
    const struct findings *f = &v->findings;
    struct json_object *o = client_args("verdict", verdict_word(findings_overall_verdict(f)), NULL),
                       *hosts = json_object_new_array();
    time_t now = time(NULL);
    struct tm tm;
    char text[32];

    (void)strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S.000Z", gmtime_r(&now, &tm));
    for (unsigned i = 0; i < v->in.hosts; i++) {
        append_json(hosts, findings_sanitized_json_string(v->in.host[i].host));
    }
    put_int(o, "passed", f->count[PASSED]);
    put_int(o, "warnings", f->count[WARNING]);
    put_int(o, "failures", f->count[FAILED]);
    put_json(o, "cluster", json_object_get(out_get(out_get(v->in.status, "cluster"), "name")));
    put_text(o, "time", text);
    put_text(o, "version", PACKAGE_VERSION);
    put_json(o, "hosts", hosts);
    put_json(o, "topics", json_object_get(f->topics));
    return o;
}

/* ---- text ---- */

static bool json_members_are_equal(struct json_object *a, struct json_object *b, const char *key)
{
    return strcmp(out_text(a, key), out_text(b, key)) == 0;
}

/* Whether two per-host results are identical apart from the host, so that they can be merged. */
static bool is_same_result(struct json_object *a, struct json_object *b)
{
    return !out_is_null(a, "host") && !out_is_null(b, "host") && json_members_are_equal(a, b, "result") &&
           json_members_are_equal(a, b, "test") && json_members_are_equal(a, b, "seen") &&
           json_members_are_equal(a, b, "remedy");
}

/* Prints the start of the report line for test i, with the hosts of all tests that have the same result,
 * such as " ! node1, node2: ". Returns false, and prints nothing, if an earlier line already included this
 * test. */
static bool print_hosts_with_same_result(struct json_object *tests, size_t test_index,
                                         enum colour marker_colour)
{
    struct json_object *t = json_object_array_get_idx(tests, test_index);

    for (size_t k = 0; k < test_index; k++) {
        if (is_same_result(json_object_array_get_idx(tests, k), t)) {
            return false;
        }
    }
    printf("  %s%s%s ", colour(marker_colour), marker_colour == COLOUR_GREEN ? "+" : "!",
           colour(COLOUR_NONE));
    for (size_t k = test_index; k < out_length(tests) && !out_is_null(t, "host"); k++) {
        struct json_object *other = json_object_array_get_idx(tests, k);

        if (is_same_result(t, other)) {
            printf("%s%s", k == test_index ? "" : ", ", out_text(other, "host"));
        }
    }
    printf("%s", out_is_null(t, "host") ? "" : ": ");
    return true;
}

static void print_topic_tests_with_result(struct json_object *tests, const char *result,
                                          enum colour marker_colour)
{
    for (size_t i = 0; i < out_length(tests); i++) {
        struct json_object *t = json_object_array_get_idx(tests, i);

        if (strcmp(out_text(t, "result"), result) == 0 &&
            print_hosts_with_same_result(tests, i, marker_colour)) {
            printf("%s: %s\n", out_text(t, "title"), out_text(t, "seen"));
            if (!out_is_null(t, "remedy")) {
                printf("      hint: %s\n", out_text(t, "remedy"));
            }
        }
    }
}

static void print_tests_with_result(const char *title, struct json_object *topics, const char *result,
                                    enum colour marker_colour, int64_t test_count)
{
    if (test_count > 0) {
        printf("\n%s%s%s\n", colour(COLOUR_BOLD), title, colour(COLOUR_NONE));
    }
    for (size_t i = 0; test_count > 0 && i < out_length(topics); i++) {
        print_topic_tests_with_result(out_get(json_object_array_get_idx(topics, i), "tests"), result,
                                      marker_colour);
    }
}

static void print_validation_summary_line(struct json_object *document)
{
    int64_t failures = out_int(document, "failures"), warnings = out_int(document, "warnings"),
            passed = out_int(document, "passed");

    if (!out_is_null(document, "cluster")) {
        printf("cluster %s, ", out_text(document, "cluster"));
    }
    printf("%s: ", out_join(out_get(document, "hosts")));
    if (failures + warnings == 0) {
        printf("%sall %" PRId64 " tests passed%s\n", colour(COLOUR_GREEN), passed, colour(COLOUR_NONE));
        return;
    }
    if (failures > 0) {
        printf("%s%" PRId64 " failed%s, ", colour(COLOUR_RED), failures, colour(COLOUR_NONE));
    }
    if (warnings > 0) {
        printf("%" PRId64 " warning%s, ", warnings, warnings == 1 ? "" : "s");
    }
    printf("%" PRId64 " passed\n", passed);
}

void report_print(struct json_object *document, bool include_passed)
{
    struct json_object *topics = out_get(document, "topics");

    print_validation_summary_line(document);
    print_tests_with_result("failed", topics, "failed", COLOUR_RED, out_int(document, "failures"));
    print_tests_with_result("warnings", topics, "warning", COLOUR_YELLOW, out_int(document, "warnings"));
    print_tests_with_result("passed", topics, "passed", COLOUR_GREEN,
                            include_passed ? out_int(document, "passed") : 0);
}
