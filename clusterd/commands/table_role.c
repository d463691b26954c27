/* table_role.c - the commands for access rights. */
#include "commands/table.h"

#include "core/role.h"

/* clang-format off */

const struct command role_commands[] = {
    {.name = "role list", .level = ACCESS_VIEW, .summary = "list the roles"},
    {.name = "role mine", .level = ACCESS_VIEW, .summary = "show your own roles on this node"},
    {.name = "role add",
     .summary = "give the members of a group an access level",
     .details = "The level view shows everything except domain XML and secrets. The level operate also starts, "
                "stops, resets and migrates VMs, adds and lists snapshots, opens consoles, and makes backups to "
                "backup_to. The level admin may do everything, and amounts to root on every node. See "
                "docs/roles.md.\n\n"
                "clusterctl role add web --group webops --level operate --vms 'web*,db1'",
     .arg = {{.word = "NAME", .type = ARG_NAME, .key = "role", .needed = ALWAYS},
             {.fields = &role_type},
             {.option = "replace", .key = "replace", .help = "replace the existing role with this name"}}},
    {.name = "role remove",
     .summary = "remove a role",
     .details = "Its members lose their rights immediately, and its tokens are revoked. Operations that they "
                "have begun continue.",
     .arg = {{.word = "NAME", .type = ARG_ROLE, .key = "role", .needed = ALWAYS}}},
    {.name = NULL},
};
