/* Metrics are printed in Prometheus' text format, with special characters escaped. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>

#include "view/metrics.h"

static void prints(const char *json, const char *text)
{
    struct json_object *families = json_tokener_parse(json);
    char *printed = NULL;
    size_t len;
    FILE *out = open_memstream(&printed, &len);

    assert_non_null(families);
    assert_non_null(out);
    metrics_write(out, families);
    (void)fclose(out);
    assert_string_equal(printed, text);
    free(printed);
    json_object_put(families);
}

static void quotes_and_newlines_in_labels_are_escaped(void **unused)
{
    (void)unused;
    prints("[{\"name\": \"m\", \"type\": \"gauge\", \"help\": \"a \\\"b\\\" \\\\ c\\nd\", \"samples\": ["
           "{\"labels\": {\"cluster\": \"a\\\"} 1\\nm{x=\\\"\\\\\", \"node\": \"jörg\"}, \"value\": 2},"
           "{\"labels\": {}, \"value\": 1.25}]}]",
           "# HELP m a \"b\" \\\\ c\\nd\n"
           "# TYPE m gauge\n"
           "m{cluster=\"a\\\"} 1\\nm{x=\\\"\\\\\",node=\"jörg\"} 2\n"
           "m 1.25\n");
}

static void a_histogram_prints_its_buckets_and_sum(void **unused)
{
    (void)unused;
    prints("[{\"name\": \"t\", \"type\": \"histogram\", \"help\": \"h\", \"samples\": ["
           "{\"part\": \"_bucket\", \"labels\": {\"le\": \"+Inf\"}, \"value\": 1},"
           "{\"part\": \"_sum\", \"labels\": {}, \"value\": 2}]}]",
           "# HELP t h\n# TYPE t histogram\nt_bucket{le=\"+Inf\"} 1\nt_sum 2\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(quotes_and_newlines_in_labels_are_escaped),
        cmocka_unit_test(a_histogram_prints_its_buckets_and_sum),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
