#include "vm/disk_change.h"

#include <stdio.h>
#include <string.h>

#include "common/buf.h"
#include "common/units.h"
#include "output/output.h"
#include "request/client.h"
#include "request/query.h"
#include "request/wait.h"

static int fetch_plan(struct cli *c, const struct disk_change_command *command, struct json_object *args,
                      struct json_object **plan)
{
    bool adds_snapshot = strcmp(command->action, "snapshot-add") == 0; /* which operators may do, too */
    struct json_object *request = client_args("action", adds_snapshot ? NULL : command->action, NULL);

    JSON_EACH(args, it)
    {
        put_json(request, json_object_iter_peek_name(&it), json_object_get(json_object_iter_peek_value(&it)));
    }
    return query_get(c, adds_snapshot ? "vm snapshot plan" : "vm disk plan", request, plan,
                     cli_format("%s '%.64s'", command->verb, c->arg[0]).text);
}

static void print_kept_images(struct cli *c, struct json_object *plan)
{
    struct json_object *kept = out_get(plan, "kept");

    for (size_t i = 0; i < out_length(kept) && !c->json && !c->xml; i++) {
        struct json_object *o = json_object_array_get_idx(kept, i);

        printf("%s: keeps '%s', because %s\n", c->arg[0], out_text(o, "path"), out_text(o, "why"));
    }
}

static int print_plan(struct cli *c, struct json_object *plan)
{
    struct json_object *disks = out_get(plan, "disks");
    bool deletes = strcmp(out_text(plan, "action"), "delete") == 0;

    if (output_document(c, plan, "disk_change")) {
        return 0;
    }
    for (size_t i = 0; i < out_length(disks); i++) {
        printf("%s: would %s '%s'\n", c->arg[0], deletes ? "delete" : "change", out_clean(text_at(disks, i)));
    }
    print_kept_images(c, plan);
    printf("%s: dry run; nothing was changed\n", c->arg[0]);
    return 0;
}

static int send_and_wait(struct cli *c, const char *verb, struct json_object *args, struct json_object *extra)
{
    struct batch b;
    int rc;

    batch_init(&b, c, verb);
    b.repeat = args;
    (void)batch_send(&b, c->command->name, c->arg[0], json_object_get(args));
    rc = batch_finish(&b, false, extra);
    batch_fini(&b);
    return rc;
}

int disk_change_run(struct cli *c, const struct disk_change_command *command, struct json_object *args)
{
    AUTO_JSON struct json_object *request = args, *plan = NULL;
    int rc = cli_flag(c, "dry-run") || command->confirm != NULL ? fetch_plan(c, command, request, &plan) : 0;

    if (rc == 0 && cli_flag(c, "dry-run")) {
        return print_plan(c, plan);
    }
    rc = rc == 0 && command->confirm != NULL ? command->confirm(c, plan) : rc;
    return rc != 0 ? rc : send_and_wait(c, command->verb, request, NULL);
}

/* ---- vm remove --disks ---- */

static int confirm_deletion(struct cli *c, struct json_object *disks, const char *also_dropped)
{
    CLEANUP(buf_fini) struct buf names = BUF_INIT;

    for (size_t i = 0; i < out_length(disks); i++) {
        buf_raw(&names, i > 0 ? ", '" : "'", i > 0 ? 3 : 1);
        buf_raw(&names, text_at(disks, i), strlen(text_at(disks, i)));
        buf_u8(&names, '\'');
    }
    buf_u8(&names, 0);
    if (names.failed) {
        return cli_refuse(c, RC_NO_MEMORY, NULL, "out of memory");
    }
    if (out_length(disks) == 0) {
        return cli_confirm(c, "This removes VM '%s' from the cluster. None of its disks can be deleted.%s",
                           c->arg[0], also_dropped);
    }
    return cli_confirm(c, "This removes VM '%s' and permanently deletes %s, with all snapshots.%s", c->arg[0],
                       (const char *)names.data, also_dropped);
}

int disk_change_remove_vm(struct cli *c, const char *also_dropped)
{
    static const struct disk_change_command command = {.action = "delete", .verb = "remove VM"};
    AUTO_JSON struct json_object *request = client_args("vm", c->arg[0], NULL), *plan = NULL;
    struct json_object *extra;
    int rc = fetch_plan(c, &command, request, &plan);

    if (rc != 0 || cli_flag(c, "dry-run")) {
        return rc != 0 ? rc : print_plan(c, plan);
    }
    print_kept_images(c, plan);
    (void)fflush(stdout);
    rc = confirm_deletion(c, out_get(plan, "disks"), also_dropped);
    if (rc != 0) {
        return rc;
    }
    if (out_length(out_get(plan, "disks")) == 0) {
        return query_change(c, "vm remove", json_object_get(request), "removed", "remove the VM",
                            "removed from the cluster; its disks were kept");
    }
    extra = json_object_new_object();
    put_json(extra, "kept", json_object_get(out_get(plan, "kept")));
    put_bool(request, "disks", true);
    return send_and_wait(c, command.verb, request, extra);
}
