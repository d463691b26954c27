/* role.c - the `role` commands, which manage who may do what. */
#include <grp.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli.h"
#include "common/ipc.h"
#include "common/units.h"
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

static struct cli_text format_size_and_quota(struct json_object *role, const char *key)
{
    const uint64_t quota = (uint64_t)out_int(role, key);

    return cli_format("%s%s%s", size_text((uint64_t)out_int(out_get(role, "used"), key)).text,
                      quota != 0 ? " of " : "", quota != 0 ? size_text(quota).text : "");
}

static void add_quotas(struct table *t, const char *name, struct json_object *role)
{
    static const char *const lists[] = {"templates", "networks", "volumes"};
    const long long cpus = out_int(role, "cpus");

    table_cell(t, "%s", name);
    table_cell(t, "%s", format_size_and_quota(role, "memory").text);
    table_cell(t, "%lld%s", (long long)out_int(out_get(role, "used"), "cpus"),
               cpus != 0 ? cli_format(" of %lld", cpus).text : "");
    table_cell(t, "%s", format_size_and_quota(role, "disk").text);
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        table_cell(t, "%s", out_is_null(role, lists[i]) ? "-" : out_join(out_get(role, lists[i])));
    }
}

/* Prints a second table for the roles with the level own, if there are any. */
static void print_quotas(struct json_object *roles, const char *name_key)
{
    static const char *const heads[] = {"ROLE",      "MEMORY",   "VCPUS",  "DISK",
                                        "TEMPLATES", "NETWORKS", "VOLUMES"};
    struct table *t;

    if (out_find(roles, "level", "own") == NULL) {
        return;
    }
    t = table_new(sizeof heads / sizeof *heads);
    for (size_t i = 0; i < sizeof heads / sizeof *heads; i++) {
        table_cell(t, "%s", heads[i]);
    }
    for (size_t i = 0; i < out_length(roles); i++) {
        struct json_object *role = json_object_array_get_idx(roles, i);

        if (!out_is_null(role, "used")) {
            add_quotas(t, out_text(role, name_key), role);
        }
    }
    printf("\n");
    table_print(t, 0);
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
        table_cell(t, "%s", out_text(role, "group")[0] != '\0' ? out_text(role, "group") : "-");
        add_level_and_vms(t, role);
    }
    table_print(t, 0);
    print_quotas(roles, "name");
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
    print_quotas(grants, "role");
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
