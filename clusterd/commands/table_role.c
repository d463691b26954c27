/* table_role.c - the commands for access rights. */
#include "commands/table.h"

#include <string.h>

#include "commands/owner.h"
#include "core/role.h"

/* clang-format off */

const struct command role_commands[] = {
    {.name = "role list", .level = ACCESS_VIEW, .summary = "list the roles, with their quotas"},
    {.name = "role mine", .level = ACCESS_VIEW, .summary = "show your own roles on this node"},
    {.name = "role add",
     .summary = "give the members of a group, or tokens, an access level",
     .details = "The level view shows everything except domain XML and secrets. The level operate also starts, "
                "stops, resets and migrates VMs, adds and lists snapshots, opens consoles, and makes backups to "
                "backup_to. The level admin may do everything, and amounts to root on every node.\n\n"
                "clusterctl role add web --group webops --level operate --vms 'web*,db1'\n\n"
                "The level own shows only the VMs that match --vms. It creates them from templates, and "
                "changes, powers off and removes them, within its quotas. See docs/roles.md.\n\n"
                "clusterctl role add ci --level own --vms 'ci-*' --templates debian13 --memory 64G --disk 1T",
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

#define NEW_VM_OPTIONS \
    "linked,storage,disk,memory,cpus,network,address,user,ssh-key,user-data,tag,start,idempotency-key"
#define CREATION_FIELDS \
    "vm,add_disk,clone,template,disk_bytes,key,volume,linked,memory_mib,cpus,network,address,user,ssh_keys," \
    "user_data,tags,bus,start"

/* All that the level own may use. An argument is named by its key, or else by its option; positional ones
 * without a key are included. service/access_owner.c limits the values, and service/view_owner.c the results
 * that are not about a single VM. */
static const struct {
    const char *command, *arguments;
} owner_commands[] = {
    {"status", "all,watch,changes,check,summary"},
    {"status news", "after"},
    {"node list", ""},
    {"events", "follow,since_ms,vm,search,after_index,before_index,limit"},
    {"availability", "month,since_ms,tag,html,until_ms,after"},
    {"metrics", "output"},
    {"load", "vm,hour"},
    {"explain vm", "vm"},
    {"ops list", "all"},
    {"ops show", "op"},
    {"ops wait", "all"},
    {"ops cancel", "op"},
    {"role mine", ""},
    {"commands", ""},

    {"vm list", "tag,node,only"},
    {"vm show", "vm,brief,wait-address"},
    {"vm power", "vm"},
    {"vm access", "vms,place"},
    {"vm start", "vm,all,tag"},
    {"vm stop", "vm,all,tag,force,save"},
    {"vm reboot", "vm,check"},
    {"vm reset", "vm"},
    {"vm console", "stdio"},
    {"vm screen", "socket,stdio"},
    {"vm console open", "vm,kind"},

    {"vm create", "image,template," NEW_VM_OPTIONS},
    {"vm clone", NEW_VM_OPTIONS},
    {"vm disk add", "storage,bus,idempotency-key"},
    {"creation request", CREATION_FIELDS},
    {"creation order", CREATION_FIELDS ",op"},
    {"vm remove", "vm,disks,dry-run"},

    {"vm set", "vm,set,all,tag,dry-run,check,confirm_memory"},
    {"vm set plan", "vm,set"},
    {"vm rename", "vm,to"},
    {"vm nic add", "vm,network,model,dry-run,check"},
    {"vm nic link", "vm,interface,state,dry-run,check"},
    {"vm nic remove", "vm,interface,dry-run,check"},
    {"vm nic plan", "vm,action,network,model,interface,state"},

    {"vm snapshot add", "vm,name,description,dry-run"},
    {"vm snapshot list", "vm"},
    {"vm snapshot revert", "vm,name,dry-run"},
    {"vm snapshot remove", "vm,name,dry-run"},
    {"vm snapshot plan", "vm,name,description"},
    {"vm disk plan", "vm,action,name"},
};

/* clang-format on */

bool command_allows_owner(const struct command *command, const struct command_arg *a)
{
    const char *name = a == NULL ? NULL : a->key != NULL ? a->key : a->option;

    for (size_t i = 0; i < sizeof owner_commands / sizeof *owner_commands; i++) {
        if (strcmp(owner_commands[i].command, command->name) == 0) {
            return name == NULL || list_contains(owner_commands[i].arguments, name);
        }
    }
    return false;
}

/* The others affect other teams, or name something on the host. */
bool setting_allows_owner(const char *key)
{
    return list_contains("memory,cpus,notes,tags,add_tags,remove_tags,check,hook", key);
}
