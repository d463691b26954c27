/* vm_snapshot.c - `vm snapshot add|list|revert|remove` and `vm disk resize`. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "cli.h"
#include "output/output.h"
#include "request/client.h"
#include "request/query.h"
#include "vm/disk_change.h"

/* ---- vm snapshot list ---- */

static int fetch_snapshots(struct cli *c, struct json_object **answer)
{
    int rc = query_get(c, "vm snapshot list", client_args("vm", c->arg[0], NULL), answer,
                       cli_format("list the snapshots of VM '%.64s'", c->arg[0]).text);

    if (rc == 0 && !out_is_null(*answer, "warning")) {
        cli_warn(c, "%s: warning: %s", c->arg[0], out_text(*answer, "warning"));
        json_object_object_del(*answer, "warning");
    }
    return rc;
}

static struct cli_text format_time(int64_t ms)
{
    time_t seconds = (time_t)(ms / 1000);
    struct cli_text t = {"-"};
    struct tm tm;

    if (ms != 0 && localtime_r(&seconds, &tm) != NULL) {
        (void)strftime(t.text, sizeof t.text, "%Y-%m-%d %H:%M:%S", &tm);
    }
    return t;
}

static void print_snapshots(struct json_object *snapshots)
{
    static const char *const heads[] = {"NAME", "CREATED", "CONTENTS", "PARENT", "DESCRIPTION"};
    struct table *t = table_new(sizeof heads / sizeof *heads);

    for (size_t i = 0; i < sizeof heads / sizeof *heads; i++) {
        table_cell(t, "%s", heads[i]);
    }
    for (size_t i = 0; i < out_length(snapshots); i++) {
        struct json_object *o = json_object_array_get_idx(snapshots, i);

        table_cell(t, "%s%s", out_text(o, "name"), out_bool(o, "current") ? " (current)" : "");
        table_cell(t, "%s", format_time(out_int(o, "time_ms")).text);
        table_cell(t, "%s%s", out_bool(o, "memory") ? "disks, memory" : "disks",
                   strcmp(out_text(o, "kind"), "external") == 0 ? " (external)" : "");
        table_cell(t, "%s", out_text(o, "parent"));
        table_cell(t, "%s", out_text(o, "description"));
    }
    table_print(t, 0);
}

static int run_list(struct cli *c)
{
    AUTO_JSON struct json_object *answer = NULL;
    int rc = fetch_snapshots(c, &answer);

    if (rc != 0 || output_document(c, answer, NULL)) {
        return rc;
    }
    if (out_length(out_get(answer, "snapshots")) == 0) {
        printf("%s: no snapshots\n", c->arg[0]);
    } else {
        print_snapshots(out_get(answer, "snapshots"));
    }
    return 0;
}

/* ---- vm snapshot add, revert, remove ---- */

static int run_add(struct cli *c)
{
    static const struct disk_change_command command = {"snapshot-add", "take a snapshot of VM", NULL};

    return disk_change_run(c, &command,
                           client_args("vm", c->arg[0], "name", c->args > 1 ? c->arg[1] : NULL, "description",
                                       cli_value(c, "description"), NULL));
}

/* Finds the snapshot that the command names, or else the current one. Returns NULL after printing an error.
 */
static struct json_object *find_snapshot(struct cli *c, struct json_object *snapshots)
{
    struct cli_text hint = cli_format("list the snapshots: clusterctl vm snapshot list %s", c->arg[0]);

    for (size_t i = 0; i < out_length(snapshots); i++) {
        struct json_object *o = json_object_array_get_idx(snapshots, i);

        if (c->args > 1 ? strcmp(out_text(o, "name"), c->arg[1]) == 0 : out_bool(o, "current")) {
            return o;
        }
    }
    if (c->args > 1) {
        (void)cli_refuse(c, RC_NOT_FOUND, hint.text, "VM '%s' has no snapshot '%.100s'", c->arg[0],
                         c->arg[1]);
    } else {
        (void)cli_refuse(c, RC_NOT_FOUND, hint.text, "VM '%s' has no current snapshot", c->arg[0]);
    }
    return NULL;
}

static int confirm_revert(struct cli *c, struct json_object *plan)
{
    return cli_confirm(c, "This %sreverts VM '%s' to snapshot '%s'. All data written since then is lost.",
                       out_is_null(plan, "node") ? "" : "powers off and ", c->arg[0], out_text(plan, "name"));
}

static int run_revert(struct cli *c)
{
    static const struct disk_change_command command = {"snapshot-revert", "revert VM", confirm_revert};
    AUTO_JSON struct json_object *answer = NULL;
    int rc = fetch_snapshots(c, &answer);
    struct json_object *snapshot = rc == 0 ? find_snapshot(c, out_get(answer, "snapshots")) : NULL;

    if (snapshot == NULL) {
        return rc != 0 ? rc : RC_NOT_FOUND;
    }
    return disk_change_run(c, &command,
                           client_args("vm", c->arg[0], "name", get_text(snapshot, "name"), NULL));
}

static int confirm_remove(struct cli *c, struct json_object *plan)
{
    bool gives_up = !out_is_null(plan, "unfinished_revert") &&
                    strcmp(out_text(plan, "unfinished_revert"), out_text(plan, "name")) == 0;

    return cli_confirm(
        c, "This permanently deletes snapshot '%s' of VM '%s'.%s", out_text(plan, "name"), c->arg[0],
        gives_up ? " The revert to it did not finish, so the VM will start from partly reverted disks." : "");
}

static int run_remove(struct cli *c)
{
    static const struct disk_change_command command = {"snapshot-remove", "remove a snapshot of VM",
                                                       confirm_remove};

    return disk_change_run(c, &command, client_args("vm", c->arg[0], "name", c->arg[1], NULL));
}

/* ---- vm disk resize ---- */

static int run_resize(struct cli *c)
{
    static const struct disk_change_command command = {"resize", "resize a disk of VM", NULL};
    bool relative = c->arg[2][0] == '+';
    struct json_object *args;

    args = client_args("vm", c->arg[0], "name", c->arg[1], NULL);
    put_int(args, "bytes", cli_number(c, "SIZE"));
    put_bool(args, "relative", relative);
    return disk_change_run(c, &command, args);
}

const struct cli_handler cmd_vm_disks[] = {
    {"vm snapshot add", run_add},       {"vm snapshot list", run_list}, {"vm snapshot revert", run_revert},
    {"vm snapshot remove", run_remove}, {"vm disk resize", run_resize}, {NULL, NULL},
};
