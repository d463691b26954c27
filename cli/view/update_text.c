#include "update_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/units.h"
#include "output/output.h"

static void print_host_update_table(struct json_object *plan, struct json_object *packages_by_host)
{
    static const char *const titles[] = {"ORDER", "NODE", "PACKAGES", "MIGRATIONS", "DURATION", ""};
    struct json_object *hosts = out_get(plan, "hosts");
    struct table *t = table_new(6);

    for (size_t i = 0; i < sizeof titles / sizeof *titles; i++) {
        table_cell(t, "%s", titles[i]);
    }
    for (size_t i = 0; i < out_length(hosts); i++) {
        struct json_object *o = json_object_array_get_idx(hosts, i);
        struct json_object *found = out_get(packages_by_host, out_text(o, "node"));

        table_cell(t, "%zu", i + 1);
        table_cell(t, "%s", out_text(o, "node"));
        table_cell(t, "%s",
                   out_is_null(found, "packages")
                       ? "-"
                       : cli_format("%zu", out_length(out_get(found, "packages"))).text);
        table_cell(t, "%" PRId64, out_int(o, "migrations"));
        table_cell(t, "%s", duration_text(out_int(o, "duration_ms")).text);
        table_cell(t, "%s",
                   out_bool(o, "late")               ? "will not fit into the maintenance window"
                   : out_bool(o, "asleep")           ? "asleep; the update wakes it and lists its packages"
                   : out_bool(found, "needs_reboot") ? "already needs a reboot"
                                                     : "");
    }
    table_print(t, 0);
}

/* Prints one row per package change, with the hosts that get it. */
static void print_package_changes(struct json_object *packages_by_host)
{
    AUTO_JSON struct json_object *changes = json_object_new_object();
    struct table *t;

    JSON_EACH(packages_by_host, it)
    {
        struct json_object *list = out_get(json_object_iter_peek_value(&it), "packages");

        for (size_t i = 0; i < out_length(list); i++) {
            struct json_object *o = json_object_array_get_idx(list, i);
            struct cli_text key =
                cli_format("%s %s -> %s", out_text(o, "name"),
                           out_is_null(o, "from") ? "(new)" : out_text(o, "from"), out_text(o, "to"));

            if (out_get(changes, key.text) == NULL) {
                put_json(changes, key.text, json_object_new_array());
            }
            append_text(out_get(changes, key.text), json_object_iter_peek_name(&it));
        }
    }
    if (json_object_object_length(changes) == 0) {
        return;
    }
    t = table_new(2);
    table_cell(t, "PACKAGE");
    table_cell(t, "NODES");
    JSON_EACH(changes, it)
    {
        struct json_object *nodes = json_object_iter_peek_value(&it);

        table_cell(t, "%s", json_object_iter_peek_name(&it));
        table_cell(t, "%s",
                   out_length(nodes) == (size_t)json_object_object_length(packages_by_host) &&
                           out_length(nodes) > 1
                       ? "all"
                       : out_join(nodes));
    }
    printf("\n");
    table_print(t, 0);
}

void update_print_planned_vm_moves(struct json_object *moves)
{
    static const char *const titles[] = {"VM", "FROM", "TO", "METHOD", "DOWNTIME", ""};
    struct table *t = table_new(6);

    for (size_t i = 0; i < sizeof titles / sizeof *titles; i++) {
        table_cell(t, "%s", titles[i]);
    }
    for (size_t i = 0; i < out_length(moves); i++) {
        struct json_object *o = json_object_array_get_idx(moves, i);
        bool stays_off = strcmp(out_text(o, "how"), "stop") == 0 && out_is_null(o, "to");

        table_cell(t, "%s", out_text(o, "vm"));
        table_cell(t, "%s", out_text(o, "from"));
        table_cell(t, "%s", out_text(o, "to"));
        table_cell(t, "%s", out_bool(o, "refused") ? "blocked" : out_text(o, "how"));
        table_cell(t, "%s",
                   !out_is_null(o, "still_ms") ? duration_text(out_int(o, "still_ms")).text
                   : stays_off                 ? "until the host is back"
                   : !out_is_null(o, "to")     ? "a restart"
                                               : "-");
        table_cell(t, "%s", out_is_null(o, "why") ? "" : out_text(o, "why"));
    }
    printf("\n");
    table_print(t, 0);
}

static void print_journal_replay_result(struct json_object *replay)
{
    struct json_object *list = out_get(replay, "differences");

    printf("\nclusterd %s ", out_text(replay, "version"));
    if (!out_is_null(replay, "error")) {
        printf("could not replay the journal: %s\n", out_text(replay, "error"));
        return;
    }
    printf("has replayed %" PRId64 " journal entries, and ", out_int(replay, "entries"));
    if (out_length(list) == 0) {
        printf("decides the same as the running version\n");
    } else {
        printf("differs from the running version (differences: %" PRId64 "):\n",
               out_int(replay, "differing"));
    }
    for (size_t i = 0; i < out_length(list); i++) {
        printf("  running: %s\n", out_text(json_object_array_get_idx(list, i), "running"));
        printf("  new:     %s\n", out_text(json_object_array_get_idx(list, i), "new"));
    }
}

static const char *warning_label(void)
{
    static char label[32];

    (void)snprintf(label, sizeof label, "%swarning%s", colour(COLOUR_YELLOW), colour(COLOUR_NONE));
    return label;
}

/* Returns whether any host has such packages. */
static bool warn_of_kept_back_packages(struct json_object *packages_by_host)
{
    bool some = false;

    JSON_EACH(packages_by_host, it)
    {
        struct json_object *names = out_get(json_object_iter_peek_value(&it), "kept_back");

        if (out_length(names) > 0) {
            printf("%s: apt keeps back these updates on node '%s': %s\n", warning_label(),
                   json_object_iter_peek_name(&it), out_join(names));
            some = true;
        }
    }
    return some;
}

static void warn_of_unknown_reboot_need(struct json_object *packages_by_host)
{
    AUTO_JSON struct json_object *hosts = json_object_new_array();

    JSON_EACH(packages_by_host, it)
    {
        if (out_bool(json_object_iter_peek_value(&it), "reboot_unknown")) {
            append_text(hosts, json_object_iter_peek_name(&it));
        }
    }
    if (out_length(hosts) > 0) {
        printf("%s: needrestart is missing or cannot check %s, so every installation there counts as "
               "needing a reboot\nhint: on those hosts, run: apt-get install needrestart; needrestart -b\n",
               warning_label(), out_join(hosts));
    }
}

static void print_update_plan_notes(struct json_object *packages_by_host)
{
    int64_t dry_run_ms = 0, newer = 0;

    JSON_EACH(packages_by_host, it)
    {
        struct json_object *found = json_object_iter_peek_value(&it);

        dry_run_ms = out_int(found, "dry_run_ms") > dry_run_ms ? out_int(found, "dry_run_ms") : dry_run_ms;
        newer = out_int(found, "newer") > newer ? out_int(found, "newer") : newer;
        if (!out_is_null(found, "replay")) {
            print_journal_replay_result(out_get(found, "replay"));
        }
    }
    if (dry_run_ms != 0) {
        printf("the packages are those of the dry run %s ago\n",
               duration_text((int64_t)time(NULL) * 1000 - dry_run_ms).text);
    }
    if (newer != 0) {
        printf("%" PRId64
               " newer updates are left out; to include them, repeat: clusterctl update --dry-run\n",
               newer);
    }
    if (warn_of_kept_back_packages(packages_by_host)) {
        printf("hint: these packages are on hold or need a removal; to install them, drain the node and run "
               "there: "
               "apt-mark unhold PACKAGE; apt-get dist-upgrade\n");
    }
    warn_of_unknown_reboot_need(packages_by_host);
}

void update_print_plan(struct json_object *plan, struct json_object *packages_by_host)
{
    struct json_object *hosts = out_get(plan, "hosts"), *risks = out_get(plan, "risks");

    if (out_length(hosts) == 0) {
        printf("nothing to install, and no host is rebooted\n");
        print_update_plan_notes(packages_by_host);
        return;
    }
    print_host_update_table(plan, packages_by_host);
    print_package_changes(packages_by_host);
    if (out_length(out_get(plan, "moves")) > 0) {
        update_print_planned_vm_moves(out_get(plan, "moves"));
    }
    print_update_plan_notes(packages_by_host);
    printf("\nestimated duration %s%s; %" PRId64 " migrations\n",
           duration_text(out_int(plan, "duration_ms")).text,
           out_bool(json_object_array_get_idx(hosts, 0), "guess") ? " (no update has been timed yet)" : "",
           out_int(plan, "migrations"));
    for (size_t i = 0; i < out_length(risks); i++) {
        printf("%s: %s\n", warning_label(), text_at(risks, i));
    }
    (void)fflush(stdout);
}

void update_print_outcome(struct json_object *op)
{
    struct json_object *u = out_get(op, "update");
    struct table *t = table_new(3);

    table_cell(t, "%s", "");
    table_cell(t, "PLANNED");
    table_cell(t, "ACTUAL");
    table_cell(t, "duration");
    table_cell(t, "%s", duration_text(out_int(u, "planned_ms")).text);
    table_cell(t, "%s", out_lasted(out_text(op, "started"), out_text(op, "ended")));
    table_cell(t, "migrations");
    table_cell(t, "%" PRId64, out_int(u, "planned_migrations"));
    table_cell(t, "%" PRId64, out_int(u, "migrations"));
    table_cell(t, "longest downtime");
    table_cell(t, "%s", duration_text(out_int(u, "planned_downtime_ms")).text);
    if (out_is_null(u, "longest_downtime_vm")) {
        table_cell(t, "-");
    } else {
        table_cell(t, "%s (%s)", duration_text(out_int(u, "longest_downtime_ms")).text,
                   out_text(u, "longest_downtime_vm"));
    }
    printf("\nupdated: %s\n", out_join(out_get(u, "updated")));
    printf("rebooted: %s\n", out_join(out_get(u, "rebooted")));
    table_print(t, 0);
}
