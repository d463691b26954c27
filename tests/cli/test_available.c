/* `volume list --available` offers only storage that all nodes report as shared and unused. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include "cmd/available.h"
#include "output/output.h"

static struct json_object *merge(const char *const *storage, unsigned n, const char *volumes)
{
    static const char *const names[] = {"node1", "node2", "node3"};
    AUTO_JSON struct json_object *taken = json_tokener_parse(volumes);
    struct asked nodes[3] = {{.host = NULL}};
    struct json_object *all;

    for (unsigned i = 0; i < n; i++) {
        nodes[i].host = names[i];
        nodes[i].result =
            storage[i] != NULL
                ? json_tokener_parse(cli_format("{'available': {'storage': [%s]}}", storage[i]).text)
                : NULL;
    }
    all = available_merge_node_storage(nodes, n, taken);
    for (unsigned i = 0; i < n; i++) {
        json_object_put(nodes[i].result);
    }
    return all;
}

static struct json_object *member(struct json_object *all, size_t i, const char *key)
{
    return out_get(json_object_array_get_idx(all, i), key);
}

static void test_each_type_of_available_storage_is_listed_with_a_volume_add_command(void **state)
{
    static const char both[] = "{'id': 'a', 'kind': 'mount', 'path': '/mnt/fast'},"
                               "{'id': 'b', 'kind': 'volume-group', 'path': '/dev/vg_san'},"
                               "{'id': 'c', 'kind': 'block-device', 'path': '/dev/mapper/3600a'},"
                               "{'id': 'd', 'kind': 'block-device', 'path': '/dev/mapper/3600b'}";
    static const char *const commands[] = {"clusterctl volume add fast --source /mnt/fast",
                                           "clusterctl volume add vg_san --type device --source /dev/vg_san",
                                           "clusterctl volume add luns --type device --source /dev/mapper",
                                           "clusterctl volume add luns --type device --source /dev/mapper"};
    AUTO_JSON struct json_object *all = merge((const char *const[]){both, both}, 2, "[]");

    (void)state;
    assert_int_equal(out_length(all), 4);
    for (size_t i = 0; i < 4; i++) {
        assert_string_equal(json_object_get_string(member(all, i, "command")), commands[i]);
        assert_string_equal(out_join(member(all, i, "seen_on")), "node1, node2");
    }
}

static void test_storage_discovery_omits_local_disks_and_shows_where_a_mount_is_missing(void **state)
{
    AUTO_JSON struct json_object *all =
        merge((const char *const[]){"{'id': 'a', 'kind': 'volume-group', 'path': '/dev/vg0'},"
                                    "{'id': 'm', 'kind': 'mount', 'path': '/mnt/a'}",
                                    "{'id': 'b', 'kind': 'volume-group', 'path': '/dev/vg0'}", NULL},
              3, "[]");

    (void)state;
    assert_int_equal(out_length(all), 1);
    assert_string_equal(out_join(member(all, 0, "missing_on")), "node2");
}

static void test_a_lun_is_listed_as_unused_only_if_all_responding_nodes_agree(void **state)
{
    AUTO_JSON struct json_object *use =
        json_tokener_parse("{'volumes': [{'name': 'san', 'source': '/dev/mapper'}]}");
    AUTO_JSON struct json_object *first =
        json_tokener_parse("{'available': {'luns': [{'id': 'a', 'path': '/dev/mapper/a'}, {'id': 'b', "
                           "'path': '/dev/mapper/b'}]}}");
    AUTO_JSON struct json_object *second =
        json_tokener_parse("{'available': {'luns': [{'id': 'b', 'path': '/dev/mapper/b'}]}}");
    const struct asked nodes[] = {{.result = first}, {.result = second}, {.result = NULL}};
    AUTO_JSON struct json_object *all = available_find_unused_in_cluster(nodes, 3, use);

    (void)state;
    assert_int_equal(out_length(all), 1);
    assert_string_equal(json_object_get_string(member(all, 0, "path")), "/dev/mapper/b");
    assert_string_equal(json_object_get_string(member(all, 0, "volume")), "san");
}

static void test_suggested_volume_add_commands_use_unused_names_and_shell_escaping(void **state)
{
    AUTO_JSON struct json_object *all =
        merge((const char *const[]){"{'id': 'a', 'kind': 'mount', 'path': '/nas/vol1'},"
                                    "{'id': 'b', 'kind': 'mount', 'path': '/mnt/VM disks (new)'}"},
              1, "[{'name': 'vol1'}]");

    (void)state;
    assert_string_equal(json_object_get_string(member(all, 0, "command")),
                        "clusterctl volume add vol2 --source /nas/vol1");
    assert_string_equal(json_object_get_string(member(all, 1, "command")),
                        "clusterctl volume add vol3 --source /mnt/VM\\ disks\\ \\(new\\)");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_type_of_available_storage_is_listed_with_a_volume_add_command),
        cmocka_unit_test(test_storage_discovery_omits_local_disks_and_shows_where_a_mount_is_missing),
        cmocka_unit_test(test_a_lun_is_listed_as_unused_only_if_all_responding_nodes_agree),
        cmocka_unit_test(test_suggested_volume_add_commands_use_unused_names_and_shell_escaping),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
