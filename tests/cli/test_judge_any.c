/* `clusterctl validate` collects a JSON report from each host, and must not crash if a report is malformed.
 * The test replaces each value in a sample report with non-null values of other JSON types. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>

#include "common/json.h"
#include "output/output.h"
#include "validate/judge.h"

#ifndef FACTS
#define FACTS "tests/cli/facts.json"
#endif

static const char *const others[] = {"true", "-7", "\"text\"", "[]", "{}", "[7, {\"name\": 7}]"};

static struct json_object *all; /* facts.json */
static unsigned judged;

static void judge_all(void)
{
    struct inspected host[8];
    struct inspection in = {.host = host,
                            .status = out_get(all, "status"),
                            .fences = out_get(all, "fences"),
                            .plans = out_get(all, "plans"),
                            .models = out_get(all, "models"),
                            .stops = out_get(all, "stops"),
                            .options = out_get(all, "options")};
    struct findings f;

    JSON_EACH(out_get(all, "hosts"), it)
    {
        struct json_object *o = json_object_iter_peek_value(&it);

        host[in.hosts++] = (struct inspected){.host = json_object_iter_peek_name(&it),
                                              .facts = out_get(o, "facts"),
                                              .probed = out_get(o, "probed")};
    }
    findings_init(&f);
    judge_all_topics(&in, &f);
    judged += f.count[FAILED] > 0;
    findings_fini(&f);
}

static void replace(struct json_object *parent, const char *key, size_t index, struct json_object *by)
{
    if (key != NULL) {
        (void)json_object_object_add(parent, key, by);
    } else {
        (void)json_object_array_put_idx(parent, index, by);
    }
}

static void walk(struct json_object *parent);

static void change(struct json_object *parent, const char *key, size_t index)
{
    struct json_object *was =
        json_object_get(key != NULL ? out_get(parent, key) : json_object_array_get_idx(parent, index));

    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        replace(parent, key, index, json_tokener_parse(others[i]));
        judge_all();
    }
    replace(parent, key, index, was);
    walk(was);
}

static void walk(struct json_object *parent)
{
    for (size_t i = 0; i < out_length(parent); i++) {
        change(parent, NULL, i);
    }
    JSON_EACH(parent, it)
    {
        change(parent, json_object_iter_peek_name(&it), 0);
    }
}

static void test_validate_does_not_crash_on_json_values_of_the_wrong_type(void **state)
{
    (void)state;
    all = json_object_from_file(FACTS);
    assert_non_null(all);
    walk(all);
    assert_true(judged > 1000);
    json_object_put(all);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_validate_does_not_crash_on_json_values_of_the_wrong_type)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
