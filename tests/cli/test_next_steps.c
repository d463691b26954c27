/* `cluster setup` and `cluster join` end with the commands that add what the cluster still lacks. These tests
 * supply the replies of the hosts and the daemon. The lab test cli-setup-next-steps runs the commands. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <glib.h>
#include <stdio.h>
#include <string.h>

#include "output/output.h"
#include "setup/next.h"

#define HOSTS_MAX 6

#define FENCES  "fences: {fences: [{nodes: ['node1', 'node2', 'node3', 'node4', 'node5', 'node6']}]}"
#define VOLUME  "{name: 'nas', type: 'directory', source: '/mnt/nas'}"
#define STATUS  "status: {vms: [{}], volumes: [" VOLUME "]}"
#define WITNESS "quorum: {witness: {volume: 'nas'}}"
#define ALERT   "alerts: {alerts: [{name: 'ops'}]}"
#define OPTIONS(schedule, to)                                                                                \
    "options: {options: [{key: 'backup', value: '" schedule "'}, {key: 'backup_to', value: '" to "'}]}"
#define PROTECTED FENCES ", " STATUS ", " WITNESS ", " ALERT ", " OPTIONS("every 4h", "/mnt/safe")

#define FENCE_ADD(node, address)                                                                             \
    "fence add ipmi-" node " --agent fence_ipmilan --nodes " node " lanplus=1 cipher=3 ip=" address          \
    " username=USER --from-file password=-\n"

/* Parses members whose keys have no quotes. A later member replaces an earlier one. */
static struct json_object *parse(const char *members)
{
    g_autoptr(GRegex) key = g_regex_new("(\\w+): ", 0, 0, NULL);
    g_autofree char *quoted = g_regex_replace(key, members, -1, 0, "'\\1': ", 0, NULL);
    g_autofree char *text = g_strdelimit(g_strdup_printf("{%s}", quoted), "'", '"');
    struct json_object *o = json_tokener_parse(text);

    assert_non_null(o);
    return o;
}

/* Returns the proposed commands without the program's name, one in each line. All hosts have the same facts.
 */
static char *propose(unsigned nodes, const char *host_members, const char *reply_members)
{
    AUTO_JSON struct json_object *facts = parse(host_members), *replies = parse(reply_members);
    const struct next_facts cluster = {.status = out_get(replies, "status"),
                                       .quorum = out_get(replies, "quorum"),
                                       .fences = out_get(replies, "fences"),
                                       .alerts = out_get(replies, "alerts"),
                                       .options = out_get(replies, "options"),
                                       .backups = out_get(replies, "backups")};
    static struct setup_plan plan;
    struct inspected host[HOSTS_MAX];
    GString *commands = g_string_new("");
    g_autofree char *text = NULL;
    g_auto(GStrv) lines = NULL;
    size_t size;
    FILE *original = stdout;

    plan.nodes = nodes;
    for (unsigned i = 0; i < nodes; i++) {
        (void)snprintf(plan.node[i].name, sizeof plan.node[i].name, "node%u", i + 1);
        plan.node[i].host = plan.node[i].name;
        host[i] = (struct inspected){.host = plan.node[i].name, .facts = facts};
    }
    stdout = open_memstream(&text, &size);
    next_print_steps(&plan, &(struct inspection){.host = host, .hosts = nodes}, &cluster);
    (void)fclose(stdout);
    stdout = original;
    lines = g_strsplit(text, "\n   clusterctl ", -1);
    for (unsigned i = 1; lines[i] != NULL; i++) {
        g_string_append_printf(commands, "%.*s\n", (int)strcspn(lines[i], "\n"), lines[i]);
    }
    return g_string_free(commands, false);
}

static void expect(unsigned nodes, const char *host_members, const char *reply_members, const char *expected)
{
    g_autofree char *commands = propose(nodes, host_members, reply_members);

    assert_string_equal(commands, expected);
}

static void a_new_cluster_gets_all_steps(void **)
{
    expect(2, "offers: {folders: ['/mnt/Backups', '/mnt/nas']}", OPTIONS("none", "none"),
           FENCE_ADD("node1", "ADDRESS") FENCE_ADD("node2", "ADDRESS") /* in this order: */
           "volume add vol1 --source /mnt/nas\n"
           "quorum witness add vol1\n"
           "vm create web1 --image debian.qcow2 --ssh-key ~/.ssh/id_ed25519.pub --start\n"
           "alert add oncall --mail admin@example.org\n"
           "alert test oncall\n"
           "option set backup='daily 02:00' backup_to=/mnt/Backups\n");
}

static void a_protected_cluster_gets_none(void **)
{
    expect(2, "", PROTECTED, "");
    expect(2, "offers: {bmc: '10.0.1.12'}", PROTECTED ", fences: {fences: [{nodes: ['node1']}]}",
           FENCE_ADD("node2", "10.0.1.12"));
}

static void a_witness_is_proposed_where_it_helps(void **)
{
    const char *add = "quorum witness add nas\n";

    expect(1, "", PROTECTED ", quorum: {}", "cluster join HOST\n");
    expect(2, "", PROTECTED ", quorum: {}", add);
    expect(3, "", PROTECTED ", quorum: {}", add);
    expect(4, "", PROTECTED ", quorum: {}", add);
    expect(5, "", PROTECTED ", quorum: {}", "");
    expect(6, "", PROTECTED ", quorum: {}", add);
    expect(2, "membership: {corosync: {qnetd: 'third'}}", PROTECTED ", quorum: {}", "");
}

static void the_witness_needs_a_directory_volume_or_a_lun(void **)
{
    expect(2, "", PROTECTED ", quorum: {}, status: {vms: [{}], volumes: [{type: 'exclusive'}, " VOLUME "]}",
           "quorum witness add nas\n");
    expect(2, "", PROTECTED ", quorum: {}, status: {vms: [{}], volumes: [{type: 'device'}]}",
           "quorum witness add /dev/disk/by-id/LUN\n");
}

static void the_backup_step_keeps_what_is_set(void **)
{
    expect(2, "", PROTECTED ", " OPTIONS("none", "/mnt/safe"), "option set backup='daily 02:00'\n");
    expect(2, "", PROTECTED ", " OPTIONS("every 4h", "none"), "option set backup_to=/mnt/backups\n");
    expect(2, "", PROTECTED ", options: {}, backups: {vms: [{backup: {schedule: 'every 4h', to: '/a'}}]}",
           "");
    expect(2, "", PROTECTED ", options: {}, backups: {vms: [{backup: {to: '/a'}}]}",
           "option set backup='daily 02:00' backup_to=/mnt/backups\n");
}

static void neither_a_volume_nor_an_unrelated_share_is_proposed_for_backups(void **)
{
    expect(2, "offers: {folders: ['/home', '/mnt/old-backups', '/mnt/my backups']}",
           PROTECTED ", options: {}, status: {vms: [{}], volumes: [{source: '/mnt/old-backups'}]}",
           "option set backup='daily 02:00' backup_to=/mnt/backups\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_cluster_gets_all_steps),
        cmocka_unit_test(a_protected_cluster_gets_none),
        cmocka_unit_test(a_witness_is_proposed_where_it_helps),
        cmocka_unit_test(the_witness_needs_a_directory_volume_or_a_lun),
        cmocka_unit_test(the_backup_step_keeps_what_is_set),
        cmocka_unit_test(neither_a_volume_nor_an_unrelated_share_is_proposed_for_backups),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
