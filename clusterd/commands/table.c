/* table.c - the global options, and the order of the command groups in the help and the manual page. */
#include "commands/table.h"

/* clang-format off */

const struct command command_globals = {.arg = {
    {.option = "json", .help = "print JSON"},
    {.option = "xml", .help = "print XML (schema: status.rng)"},
    {.option = "no-wait", .help = "do not wait for the operation to finish"},
    {.option = "timeout", .value = "S", .type = ARG_NUMBER,
     .help = "stop waiting after S seconds (status 8); the operation continues"},
    {.option = "yes", .help = "do not ask for confirmation"},
    {.option = "help", .help = "show help for the command"},
    {.option = "version", .help = "print the version"},
}};

const struct command_group command_groups[] = {
    {.topic = "Status and diagnosis", .commands = status_commands},
    {.name = "explain", .summary = "reasons for the state of a VM or node", .commands = explain_commands},
    {.commands = events_commands},
    {.name = "ops", .summary = "operations in progress", .commands = ops_commands},
    {.commands = validate_commands},

    {.topic = "Virtual machines", .name = "vm", .summary = "virtual machines", .commands = vm_commands},
    {.name = "rule", .summary = "placement rules", .commands = rule_commands},
    {.commands = load_commands},

    {.topic = "Nodes, fencing and quorum", .name = "node", .summary = "cluster nodes",
     .commands = node_commands},
    {.commands = update_commands},
    {.name = "fence", .summary = "fence devices", .commands = fence_commands},
    /* This group must precede the command `quorum`, which would otherwise treat `force` as its argument. */
    {.name = "quorum", .summary = "forced quorum and the disk witness", .commands = quorum_group_commands},
    {.commands = quorum_commands},
    {.commands = arm_commands},

    {.topic = "Storage, networks and replication", .name = "volume", .summary = "VM storage",
     .commands = volume_commands},
    {.name = "network", .summary = "host subnets and their roles", .commands = network_commands},
    {.name = "site", .summary = "other clusters",
     .commands = site_commands},
    {.name = "replica", .summary = "remote copies of VMs", .commands = replica_commands},

    {.topic = "Monitoring and setup", .name = "alert", .summary = "event notifications", .commands = alert_commands},
    {.commands = metrics_commands},
    {.name = "cluster", .summary = "cluster setup",
     .commands = cluster_commands},
    {.name = "option", .summary = "cluster-wide options", .commands = option_commands},
    {.name = "role", .summary = "access rights", .commands = role_commands},
    {.name = "token", .summary = "tokens for programs", .commands = token_commands},
    {.name = "api", .summary = "the HTTPS API", .commands = api_commands},
    {.name = "config", .summary = "the configuration as XML", .commands = config_commands},
    {.commands = reference_commands},
    {.commands = NULL},
};
