/* load.c - the commands `load` and `balance`: show the measured load, and balance it. */
#include "load.h"
#include "cmd/make_room.h"

#include "request/client.h"
#include "common/units.h"
#include "output/output.h"
#include "request/query.h"
#include "request/wait.h"

#include <inttypes.h>
#include <stdio.h>

static double get_double(struct json_object *o, const char *key)
{
    return json_object_get_double(out_get(o, key));
}

static struct unit_text format_kib_member_as_size(struct json_object *o, const char *key)
{
    return size_text((uint64_t)get_double(o, key) * 1024);
}

static void print_load_line(const char *label, struct json_object *load)
{
    printf("  %-12s %.2f CPUs in use, %.2f vCPUs waiting, %s swapped out", label, get_double(load, "cpu"),
           get_double(load, "cpu_ready"), mib_text((uint64_t)get_double(load, "swap_mib")).text);
    if (!out_is_null(load, "memory_stall")) {
        printf(", memory stalls %.0f %%", 100 * get_double(load, "memory_stall"));
    }
    printf(", disk %s/s, network %s/s\n", format_kib_member_as_size(load, "disk_kib_s").text,
           format_kib_member_as_size(load, "network_kib_s").text);
}

void load_print_current_and_long_term(struct json_object *vm_or_node)
{
    if (!out_is_null(vm_or_node, "load")) {
        print_load_line("load", out_get(vm_or_node, "load"));
        print_load_line("long-term", out_get(vm_or_node, "load_long_term"));
    }
}

/* `first_column_title` is the title of the first column, which shows each row's name or time. */
static void print_load_table(const char *first_column_title, struct json_object *rows)
{
    struct json_object *sample = json_object_array_get_idx(rows, 0);
    bool stalls = !out_is_null(sample, "memory_stall"), nodes = !out_is_null(sample, "node");
    const char *const titles[] = {first_column_title,
                                  nodes ? "NODE" : NULL,
                                  "CPUS USED",
                                  "VCPUS WAITING",
                                  stalls ? "MEMORY STALLS" : NULL,
                                  "SWAP",
                                  "DISK",
                                  "NETWORK"};
    struct table *t = table_new(6u + nodes + stalls);

    for (size_t i = 0; i < sizeof titles / sizeof *titles; i++) {
        if (titles[i] != NULL) {
            table_cell(t, "%s", titles[i]);
        }
    }
    for (size_t i = 0; i < out_length(rows); i++) {
        struct json_object *o = json_object_array_get_idx(rows, i);

        table_cell(t, "%s", out_is_null(o, "time") ? out_text(o, "name") : out_when(out_text(o, "time")));
        if (nodes) {
            table_cell(t, "%s", out_text(o, "node"));
        }
        if (out_is_null(o, "cpus")) {
            table_cell(t, "%.2f", get_double(o, "cpu"));
        } else {
            table_cell(t, "%.2f of %" PRId64, get_double(o, "cpu"), out_int(o, "cpus"));
        }
        table_cell(t, "%.2f", get_double(o, "cpu_ready"));
        if (stalls) {
            table_cell(t, "%.0f %%", 100 * get_double(o, "memory_stall"));
        }
        table_cell(t, "%s", mib_text((uint64_t)get_double(o, "swap_mib")).text);
        table_cell(t, "%s/s", format_kib_member_as_size(o, "disk_kib_s").text);
        table_cell(t, "%s/s", format_kib_member_as_size(o, "network_kib_s").text);
    }
    table_print(t, 0);
}

static void print_loads(struct json_object *document)
{
    struct json_object *history = out_get(document, "history"), *vms = out_get(document, "vm_loads");

    if (out_length(history) > 0) {
        print_load_table("FROM", history);
    } else if (out_length(out_get(document, "node_loads")) == 0) {
        printf("the load is not measured yet\n");
    } else {
        print_load_table("NODE", out_get(document, "node_loads"));
    }
    if (out_length(vms) > 0) {
        printf("\n");
        print_load_table("VM", vms);
    }
}

static int run_show_load(struct cli *c)
{
    const char *vm = cli_value(c, "vm"), *node = cli_value(c, "node");
    struct json_object *args;

    if (vm != NULL && node != NULL) {
        return cli_refuse(c, RC_USAGE, NULL, "--vm cannot be combined with --node");
    }
    if (cli_flag(c, "hour") && vm == NULL && node == NULL) {
        return cli_refuse(c, RC_USAGE, NULL, "--hour requires --vm or --node");
    }
    args = client_args("vm", vm, "node", node, NULL);
    if (cli_flag(c, "hour")) {
        put_bool(args, "hour", true);
    }
    return query_print(c, "load", args, NULL, print_loads, "show the load");
}

static int run_balance_load(struct cli *c)
{
    AUTO_JSON struct json_object *document = NULL;
    int rc = query_get(c, "balance plan", NULL, &document, "balance the load");
    struct json_object *plan = out_get(document, "balance");
    bool moves = !out_is_null(plan, "vm") && !cli_flag(c, "dry-run");
    struct batch b;

    if (rc != 0 || (!moves && output_document(c, document, NULL))) {
        return rc;
    }
    if (!c->json && !c->xml) {
        printf("%s\n", out_text(plan, "why"));
    }
    if (!moves) {
        return 0;
    }
    batch_init(&b, c, "migrate VM");
    (void)batch_send(&b, "balance", out_text(plan, "vm"), json_object_new_object());
    rc = batch_finish(&b, false, NULL);
    batch_fini(&b);
    return rc;
}

const struct cli_handler cmd_load[] = {
    {"load", run_show_load},
    {"balance", run_balance_load},
    {"make-room", run_make_room},
    {NULL, NULL},
};
