/* role.c - the `role` commands, which manage who may do what. */
#include <grp.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli.h"
#include "common/ipc.h"
#include "core/role.h"
#include "output/output.h"
#include "request/client.h"
#include "request/query.h"

#define LOOKUP_TIMEOUT_S 2

static void add_level_and_vms(struct table *t, struct json_object *role)
{
    table_cell(t, "%s", out_text(role, "level"));
    table_cell(t, "%s", out_is_null(role, "vms") ? "all" : out_join(out_get(role, "vms")));
}

static void print_roles(struct json_object *document)
{
    static const char *const heads[] = {"ROLE", "GROUP", "LEVEL", "VMS"};
    struct json_object *roles = out_get(document, "roles");
    struct table *t = table_new(sizeof heads / sizeof *heads);

    for (size_t i = 0; i < sizeof heads / sizeof *heads; i++) {
        table_cell(t, "%s", heads[i]);
    }
    for (size_t i = 0; i < out_length(roles); i++) {
        struct json_object *role = json_object_array_get_idx(roles, i);

        table_cell(t, "%s", out_text(role, "name"));
        table_cell(t, "%s", out_text(role, "group"));
        add_level_and_vms(t, role);
    }
    table_print(t, 0);
}

static void print_grants(struct json_object *document)
{
    static const char *const heads[] = {"USER", "ROLE", "LEVEL", "VMS"};
    struct json_object *grants = out_get(document, "grants");
    struct table *t = table_new(sizeof heads / sizeof *heads);

    for (size_t i = 0; i < sizeof heads / sizeof *heads; i++) {
        table_cell(t, "%s", heads[i]);
    }
    for (size_t i = 0; i < out_length(grants); i++) {
        struct json_object *grant = json_object_array_get_idx(grants, i);
        const char *built_in =
            strcmp(out_text(grant, "level"), "admin") == 0 ? "(root)" : "(group " IPC_LOOKERS ")";

        table_cell(t, "%s", out_text(document, "user"));
        table_cell(t, "%s", out_is_null(grant, "role") ? built_in : out_text(grant, "role"));
        add_level_and_vms(t, grant);
    }
    table_print(t, 0);
}

static int run_list(struct cli *c)
{
    return query_print(c, "role list", NULL, NULL, print_roles, "list the roles");
}

static int run_mine(struct cli *c)
{
    return query_print(c, "role mine", NULL, "access", print_grants, "show your roles");
}

/* The lookup runs in a child process, because a directory server may hang. */
static bool group_is_unknown(const char *group)
{
    pid_t child = fork();
    int status = 0;

    if (child == 0) {
        (void)alarm(LOOKUP_TIMEOUT_S);
        _exit(getgrnam(group) == NULL);
    }
    return child > 0 && waitpid(child, &status, 0) == child && WIFEXITED(status) && WEXITSTATUS(status) != 0;
}

static int run_add(struct cli *c)
{
    struct json_object *args = client_args("role", c->arg[0], NULL);
    const char *group = cli_value(c, "group");

    query_fields(c, &role_type, args);
    query_option(c, "replace", args);
    if (group != NULL && *group != '\0' && group_is_unknown(group)) {
        cli_warn(c, "warning: this host has no group '%s'; the role applies only on nodes that have it",
                 group);
    }
    return query_change(c, "role add", args, "role", NULL, cli_flag(c, "replace") ? "saved" : "added");
}

static int run_remove(struct cli *c)
{
    return query_change(c, "role remove", client_args("role", c->arg[0], NULL), "removed", NULL, "removed");
}

const struct cli_handler cmd_role[] = {
    {"role list", run_list},
    {"role mine", run_mine},
    {"role add", run_add},
    {"role remove", run_remove},
    {NULL, NULL},
};
