/* vm_rename.c - `vm rename` (core/vm/rename.h). */
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "common/clock.h"
#include "cli.h"
#include "output/output.h"
#include "request/client.h"
#include "request/query.h"

#define SITE_WAIT_MS 60000
#define POLL_MS      1000

static int send_rename(struct cli *c, const char *name, bool announces, struct err *err)
{
    AUTO_JSON struct json_object *answer = NULL;
    struct json_object *args = client_args("vm", c->arg[0], "to", name, NULL);

    if (announces) {
        put_bool(args, "announce", true);
    }
    *err = (struct err)ERR_INIT;
    return client_call(c, "vm rename", args, &answer, err);
}

static bool has_site_acknowledged(struct cli *c)
{
    AUTO_JSON struct json_object *replica = NULL;

    (void)client_call(c, "replica show", client_args("vm", c->arg[0], NULL), &replica, &(struct err)ERR_INIT);
    return !out_is_null(replica, "acknowledged_name");
}

static int rename_with_replica(struct cli *c, struct err *err)
{
    const int64_t until_ms = monotonic_ms() + (c->timeout_ms >= 0 ? c->timeout_ms : SITE_WAIT_MS);
    int rc = send_rename(c, c->arg[1], true, err);

    if (rc != 0) {
        return rc;
    }
    cli_note(c, "%s: waiting for the replica site to acknowledge the new name", c->arg[0]);
    client_catch_signal(SIGINT);
    while (!client_was_interrupted() && monotonic_ms() < until_ms && !has_site_acknowledged(c)) {
        client_pause(c, POLL_MS);
    }
    rc = client_was_interrupted() ? err_set(err, RC_FAILED, "interrupted")
                                  : send_rename(c, c->arg[1], false, err);
    if (rc != 0) {
        (void)send_rename(c, c->arg[0], true, &(struct err)ERR_INIT);
    }
    return rc;
}

/* Lists the roles that cover the name `with`, but not the name `without`. */
static struct json_object *list_roles(struct json_object *roles, const char *with, const char *without)
{
    struct json_object *names = json_object_new_array();

    for (size_t i = 0; i < out_length(roles); i++) {
        struct json_object *role = json_object_array_get_idx(roles, i);

        if (query_role_covers(role, with) && !query_role_covers(role, without)) {
            append_text(names, out_text(role, "name"));
        }
    }
    return names;
}

static void print_result(struct cli *c, struct json_object *roles)
{
    AUTO_JSON struct json_object *result = client_args("vm", c->arg[1], "was", c->arg[0], NULL);
    struct json_object *gaining = list_roles(roles, c->arg[1], c->arg[0]);
    struct json_object *losing = list_roles(roles, c->arg[0], c->arg[1]);

    put_json(result, "gaining_roles", gaining);
    put_json(result, "losing_roles", losing);
    if (output_document(c, result, "renamed")) {
        return;
    }
    printf("%s: renamed to '%s'\n", c->arg[0], c->arg[1]);
    if (out_length(gaining) > 0) {
        printf("%s: these roles may now operate the VM: %s\n", c->arg[1], out_join(gaining));
    }
    if (out_length(losing) > 0) {
        printf("%s: these roles may no longer operate the VM: %s\n", c->arg[1], out_join(losing));
    }
}

static int run_rename(struct cli *c)
{
    const struct cli_text what = cli_format("rename VM '%.64s'", c->arg[0]);
    AUTO_JSON struct json_object *vm = NULL, *roles = NULL;
    struct err err = ERR_INIT;
    int rc = query_get(c, "vm show", client_args("vm", c->arg[0], NULL), &vm, what.text);

    if (rc != 0) {
        return rc;
    }
    rc = client_call(c, "role list", NULL, &roles, &err);
    if (rc != 0 && rc != RC_DENIED) { /* an owner sees no other roles */
        return cli_fail(c, &err, "cannot %s", what.text);
    }
    if (out_is_null(vm, "replica") || strcmp(c->arg[0], c->arg[1]) == 0) {
        rc = send_rename(c, c->arg[1], false, &err);
    } else {
        rc = rename_with_replica(c, &err);
    }
    if (rc != 0) {
        return cli_fail(c, &err, "cannot %s", what.text);
    }
    print_result(c, out_get(roles, "roles"));
    return 0;
}

const struct cli_handler cmd_vm_rename[] = {
    {"vm rename", run_rename},
    {NULL, NULL},
};
