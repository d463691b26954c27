/* `clusterctl validate` can save its results as an HTML or JSON report. The tests check that a report lists
 * the checks, suggests no fixes for healthy hosts, and escapes special characters in HTML.
 *
 * Run `test_report DIRECTORY` to save the generated HTML reports in DIRECTORY. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "validate/report.h"

#define PAGE_MAX (1024 * 1024)

static const char *folder;
static const char *const names[] = {"node1", "node2", "node3"};
static const char *const topics[][2] = {
    {"cluster", "Cluster"},
    {"system", "System and versions"},
    {"processors", "Processors"},
    {"memory", "Memory"},
    {"names", "Names"},
    {"clocks", "Clocks"},
    {"network", "Network"},
    {"volumes", "Volumes"},
    {"libvirt", "libvirt and QEMU"},
    {"watchdog", "Watchdog"},
    {"certificates", "Certificates"},
};
#define TOPICS (sizeof topics / sizeof *topics)

static void begin(struct validation *v)
{
    *v = (struct validation){.in = {.host = calloc(3, sizeof *v->in.host), .hosts = 3}};
    for (unsigned i = 0; i < 3; i++) {
        v->in.host[i].host = names[i];
    }
    findings_init(&v->findings);
}

static void make_good(struct validation *v)
{
    begin(v);
    for (unsigned i = 0; i < TOPICS; i++) {
        findings_begin_topic(&v->findings, topics[i][0], topics[i][1]);
        for (unsigned k = 0; k < 3; k++) {
            findings_add(&v->findings, PASSED, names[k], "test", NULL, "as it should be, value %u", k / 2);
        }
    }
}

/* What hosts say is hostile, long, and no UTF-8. */
static void make_bad(struct validation *v)
{
    char is_long[3000];

    memset(is_long, 'x', sizeof is_long - 1);
    is_long[sizeof is_long - 1] = '\0';
    begin(v);
    v->in.host[2].host = "no\x01"
                         "de\xff"; /* as an operator may type it */
    for (unsigned i = 0; i < TOPICS; i++) {
        findings_begin_topic(&v->findings, topics[i][0], topics[i][1]);
        findings_add(&v->findings, FAILED, names[i % 3], "one", "apt install <it> && reboot",
                     "this host alone: %s", "<script>alert(1)</script>");
        for (unsigned k = 0; k < 3; k++) {
            findings_add(&v->findings, i % 2 ? WARNING : FAILED, names[k], "all", "do 'this' & \"that\"",
                         "the same on all");
        }
        findings_add(&v->findings, WARNING, NULL, "together", NULL,
                     "\xff\xfe caf\xc3\xa9\n\x1b[31mred\xc2\x9b");
    }
    findings_add(&v->findings, FAILED, "node1", "long", NULL, "%s", is_long);
}

/* The page, owned by the caller. */
static char *page_of(const struct validation *v, const char *name)
{
    struct json_object *document = report_build_json(v);
    char path[256], *text = calloc(1, PAGE_MAX);
    struct cli c = {.json = false};
    FILE *f;

    (void)snprintf(path, sizeof path, "%s/%s.html", folder != NULL ? folder : ".", name);
    assert_int_equal(report_write_html(&c, document, path), 0);
    f = fopen(path, "re");
    assert_non_null(f);
    assert_true(fread(text, 1, PAGE_MAX - 1, f) > 0);
    (void)fclose(f);
    if (folder == NULL) {
        (void)unlink(path);
    }
    json_object_put(document);
    return text;
}

static unsigned count(const char *text, const char *what)
{
    unsigned n = 0;

    for (const char *p = text; (p = strstr(p, what)) != NULL; p++) {
        n++;
    }
    return n;
}

static void test_a_passing_validation_report_groups_hosts_and_suggests_no_fixes(void **state)
{
    struct validation v;
    char *page;

    (void)state;
    make_good(&v);
    page = page_of(&v, "good");
    assert_non_null(strstr(page, "<h1>ready for a cluster</h1>"));
    assert_null(strstr(page, "What to do"));
    assert_int_equal(count(page, ">node1, node2</span>"), TOPICS); /* who says the same stands together */
    free(page);
    validate_fini(&v);
}

static void test_the_html_report_escapes_markup_and_control_characters(void **state)
{
    struct validation v;
    char *page;

    (void)state;
    make_bad(&v);
    page = page_of(&v, "bad");
    assert_non_null(strstr(page, "<h1>not ready for a cluster</h1>"));
    assert_null(strstr(page, "<script"));
    assert_null(strstr(page, "src="));
    assert_null(strstr(page, "http:"));
    assert_null(strchr(page, 0x1b));
    assert_non_null(strstr(page, "no?de?"));
    assert_non_null(strstr(page, "?? caf\xc3\xa9 ?[31mred?"));
    assert_true(strstr(page, "this host alone") < strstr(page, "All tests"));
    assert_true(count(page, "xxxxxxxxxx") >= 2980); /* nothing is cut */
    free(page);
    validate_fini(&v);
}

static void test_the_html_report_shows_check_titles_and_the_json_report_has_check_ids(void **state)
{
    struct json_object *test;
    struct validation v;
    char *page;

    (void)state;
    begin(&v);
    findings_begin_topic(&v.findings, "libvirt", "libvirt and QEMU");
    findings_add(&v.findings, WARNING, "node1", "ports of moves", NULL, "seen");
    findings_begin_topic(&v.findings, "volumes", "Storage");
    findings_add(&v.findings, PASSED, NULL, "hook", NULL, "a volume with the name of a libvirt test");
    findings_add(&v.findings, PASSED, NULL, "some id", NULL, "seen");
    findings_set_last_test_title(&v.findings, "some title");
    test = json_object_array_get_idx(v.findings.tests, 1);
    assert_string_equal(get_text(test, "test"), "some id");
    assert_string_equal(get_text(test, "title"), "some title");
    page = page_of(&v, "titles");
    assert_int_equal(count(page, "migration ports"), 2); /* among the warnings, and among all tests */
    assert_null(strstr(page, "ports of moves"));
    assert_non_null(strstr(page, "<b>hook</b>"));
    assert_non_null(strstr(page, "<b>some title</b>"));
    free(page);
    validate_fini(&v);
}

static void test_an_unwritable_report_path_is_an_error(void **state)
{
    struct json_object *document;
    struct cli c = {.json = false};
    struct validation v;

    (void)state;
    make_good(&v);
    document = report_build_json(&v);
    assert_int_equal(report_write_html(&c, document, "/nowhere/report.html"), RC_IO);
    json_object_put(document);
    validate_fini(&v);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_passing_validation_report_groups_hosts_and_suggests_no_fixes),
        cmocka_unit_test(test_the_html_report_escapes_markup_and_control_characters),
        cmocka_unit_test(test_the_html_report_shows_check_titles_and_the_json_report_has_check_ids),
        cmocka_unit_test(test_an_unwritable_report_path_is_an_error),
    };

    folder = argc > 1 ? argv[1] : NULL;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
