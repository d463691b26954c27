/* Tests the diff between two successive JSON outputs of `clusterctl status`. The diff contains exactly the
 * items, such as VMs and operations, that were added, changed or removed. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include "cli/cmd/changes.h"

static struct json_object *known;

static int begin(void **unused)
{
    (void)unused;
    known = json_object_new_object();
    return 0;
}

static int end(void **unused)
{
    (void)unused;
    json_object_put(known);
    return 0;
}

/* The document is taken; what it changes has to be this text ("": nothing). */
static void expect(const char *status, bool some_vms, const char *wanted)
{
    struct json_object *document = json_tokener_parse(status);
    struct json_object *changes = changes_since_last_status(known, document, some_vms);

    assert_non_null(document);
    json_object_put(document); /* nothing of it is borrowed */
    assert_string_equal(changes ? json_object_to_json_string_ext(changes, JSON_C_TO_STRING_PLAIN) : "",
                        wanted);
    json_object_put(changes);
}

static void a_status_diff_contains_only_new_changed_and_removed_items(void **unused)
{
    (void)unused;
    (void)changes_since_last_status(known, NULL, false); /* no document, no change */
    expect("{\"cluster\":{\"index\":1},\"problems\":[],\"vms\":[{\"name\":\"a\",\"node\":\"n1\"},{\"name\":"
           "\"b\"}]}",
           false,
           "{\"cluster\":{\"index\":1},\"problems\":[],\"vms\":{\"set\":[{\"name\":\"a\",\"node\":\"n1\"},{"
           "\"name\":\"b\"}],\"gone\":[]}}");
    expect("{\"cluster\":{\"index\":1},\"problems\":[],\"vms\":[{\"name\":\"b\"},{\"name\":\"a\",\"node\":"
           "\"n1\"}]}",
           false, "");
    expect("{\"cluster\":{\"index\":2},\"problems\":[{\"text\":\"x\"}],\"vms\":[{\"name\":\"a\",\"node\":"
           "null},{\"name\":\"c\"}]}",
           false,
           "{\"cluster\":{\"index\":2},\"problems\":[{\"text\":\"x\"}],"
           "\"vms\":{\"set\":[{\"name\":\"a\",\"node\":null},{\"name\":\"c\"}],\"gone\":[\"b\"]}}");
}

static void a_status_diff_matches_operations_by_their_id(void **unused)
{
    (void)unused;
    expect("{\"operations\":[{\"id\":\"7\",\"progress\":0.10}]}", false,
           "{\"operations\":{\"set\":[{\"id\":\"7\",\"progress\":0.10}],\"gone\":[]}}");
    expect("{\"operations\":[{\"id\":\"7\",\"progress\":0.20}]}", false,
           "{\"operations\":{\"set\":[{\"id\":\"7\",\"progress\":0.20}],\"gone\":[]}}");
    expect("{\"operations\":[]}", false, "{\"operations\":{\"set\":[],\"gone\":[\"7\"]}}");
}

static void vms_omitted_from_a_partial_status_are_not_reported_as_removed(void **unused)
{
    (void)unused;
    expect("{\"vms\":[{\"name\":\"a\"},{\"name\":\"b\"}],\"volumes\":[{\"name\":\"v\"}]}", false,
           "{\"vms\":{\"set\":[{\"name\":\"a\"},{\"name\":\"b\"}],\"gone\":[]},"
           "\"volumes\":{\"set\":[{\"name\":\"v\"}],\"gone\":[]}}");
    expect("{\"vms\":[{\"name\":\"b\",\"error\":\"x\"},{\"name\":\"c\"}],\"volumes\":[]}", true,
           "{\"vms\":{\"set\":[{\"name\":\"b\",\"error\":\"x\"},{\"name\":\"c\"}],\"gone\":[]},"
           "\"volumes\":{\"set\":[],\"gone\":[\"v\"]}}");
    expect("{\"vms\":[{\"name\":\"c\"}],\"volumes\":[]}", false,
           "{\"vms\":{\"set\":[],\"gone\":[\"a\",\"b\"]}}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_status_diff_contains_only_new_changed_and_removed_items, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_status_diff_matches_operations_by_their_id, begin, end),
        cmocka_unit_test_setup_teardown(vms_omitted_from_a_partial_status_are_not_reported_as_removed, begin,
                                        end),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
