/*
 * table.h - declares the tables that define clusterctl's commands. There is one table_*.c file for each
 * topic of `clusterctl --help`.
 *
 * The tables are formatted by hand: an argument's members go on one line, and a long help text on the
 * next.
 */
#ifndef CLUSTERD_COMMANDS_TABLE_H
#define CLUSTERD_COMMANDS_TABLE_H

#include "commands/commands.h"

/* table_status.c */
extern const struct command status_commands[];
extern const struct command explain_commands[];
extern const struct command events_commands[];
extern const struct command ops_commands[];
extern const struct command validate_commands[];

/* table_vm.c */
#define NIC_MODELS "virtio|e1000e|e1000|rtl8139|vmxnet3"
extern const struct command vm_commands[];
extern const struct command rule_commands[];
extern const struct command load_commands[];

/* table_node.c */
extern const struct command node_commands[];
extern const struct command update_commands[];
extern const struct command fence_commands[];
extern const struct command quorum_group_commands[];
extern const struct command quorum_commands[];
extern const struct command arm_commands[];

/* table_storage.c */
extern const struct command volume_commands[];
extern const struct command network_commands[];

/* table_replica.c */
extern const struct command site_commands[];
extern const struct command replica_commands[];

/* table_monitoring.c */
extern const struct command alert_commands[];
extern const struct command metrics_commands[];

/* table_role.c */
extern const struct command role_commands[];
/* table_token.c */
extern const struct command token_commands[];
extern const struct command api_commands[];

/* table_setup.c */
extern const struct command cluster_commands[];
extern const struct command option_commands[];
extern const struct command config_commands[];
extern const struct command reference_commands[];

#define OVERRIDE_HOOK_OPTION                                                                                 \
    {                                                                                                        \
        .option = "force", .key = "override_hook",                                                           \
        .help = "continue even if a VM's hook fails with on_hook_failed=refuse"                              \
    }

#endif
