#include "api/offer.h"

#include <glib.h>
#include <string.h>

#include "core/options.h"

/* A new command is not offered until it is listed here. `withheld` has the options that are left out although
 * their type is harmless: they never end, need root, or read files or other hosts. */
static const struct offer {
    const char *command, *withheld;
} offers[] = {
    /* clang-format off */
    {"status", "watch,changes,check"}, {"explain vm", ""}, {"explain node", ""}, {"events", "follow"},
    {"ops list", ""}, {"ops wait", ""}, {"ops cancel", ""}, {"ops pause", ""}, {"ops resume", ""},
    {"vm list", ""}, {"vm show", ""}, {"vm create", "list,checksum,ignore-snapshots,os,firmware,force,dry-run"},
    {"vm clone", "force,dry-run"}, {"vm remove", ""}, {"vm rename", ""}, {"vm boot-order", ""}, {"vm set", ""},
    {"vm start", ""}, {"vm stop", ""}, {"vm reboot", ""}, {"vm reset", ""}, {"vm power", ""},
    {"vm migrate", "from-host,to-host,pool,unencrypted"}, {"vm backup", ""}, {"vm reclaim", ""},
    {"vm snapshot add", ""}, {"vm snapshot list", ""}, {"vm snapshot revert", ""}, {"vm snapshot remove", ""},
    {"vm disk add", "checksum,ignore-snapshots,dry-run"}, {"vm disk limit", ""}, {"vm disk resize", ""},
    {"vm disk remove", ""}, {"vm media eject", ""}, {"vm nic add", ""}, {"vm nic link", ""}, {"vm nic remove", ""},
    {"rule list", ""}, {"rule add", ""}, {"rule remove", ""}, {"load", ""}, {"balance", ""}, {"make-room", ""},
    {"node list", ""}, {"node show", ""}, {"node drain", ""}, {"node resume", ""}, {"node sleep", ""},
    {"node wake", ""}, {"node set", ""}, {"node add", ""}, {"node remove", ""}, {"node fence", ""},
    {"node confirm-down", ""}, {"drill", ""}, {"fence list", ""}, {"fence test", ""}, {"fence remove", ""},
    {"quorum", ""}, {"arm", ""}, {"disarm", ""},
    {"volume list", "available"}, {"volume show", ""}, {"volume accept", ""}, {"volume set", ""},
    {"volume drain", ""}, {"volume remove", ""}, {"network list", ""}, {"network add", ""}, {"network remove", ""},
    {"network vlan list", ""}, {"network vlan add", ""}, {"network vlan remove", ""},
    {"site list", ""}, {"site remove", ""}, {"replica list", ""}, {"replica show", ""}, {"replica add", ""},
    {"replica set", ""}, {"replica sync", ""}, {"replica pause", ""}, {"replica resume", ""}, {"replica remove", ""},
    {"alert list", ""}, {"alert test", ""}, {"alert remove", ""}, {"metrics", ""}, {"availability", ""},
    {"cluster shutdown", ""}, {"option list", ""}, {"option set", ""},
    {"role list", ""}, {"role mine", ""}, {"role add", ""}, {"role remove", ""},
    {"token list", ""}, {"token add", ""}, {"token remove", ""},
    /* clang-format on */
};

static const struct offer *find_offer(const char *command)
{
    for (size_t i = 0; i < G_N_ELEMENTS(offers); i++) {
        if (strcmp(offers[i].command, command) == 0) {
            return &offers[i];
        }
    }
    return NULL;
}

const struct command *offer_find_command(const char *name)
{
    return find_offer(name) != NULL ? command_find(name) : NULL;
}

bool offer_takes_content(const struct command_arg *a)
{
    return a->option != NULL && list_contains("ssh-key,user-data", a->option);
}

bool offer_has_argument(const struct command *command, const struct command_arg *a)
{
    if (a->root || a->type == ARG_FILE || a->type == ARG_PATH || a->type == ARG_TEXTS) {
        return offer_takes_content(a);
    }
    if (a->option == NULL) {
        return a->word != NULL;
    }
    return a->type != ARG_PAIRS && !list_contains(find_offer(command->name)->withheld, a->option);
}

bool offer_has_key(const char *key)
{
    return !list_contains("backup_to,per_host_files,source", key);
}

bool offer_allows_slash(const char *name)
{
    return list_contains("address,bandwidth,check,description,hook,idempotency_key,limit,notes,search,"
                         "storage_limit,subnet",
                         name);
}
