/* handlers.c - combines the command handler tables of all files in cmd/. */
#include "cli.h"

#include <string.h>

const struct cli_handler *const cli_handlers[] = {
    cmd_alert,
    cmd_arm,
    cmd_cluster,
    cmd_config,
    cmd_events,
    cmd_explain,
    cmd_fence,
    cmd_fence_agents,
    cmd_metrics,
    cmd_node,
    cmd_ops,
    cmd_option,
    cmd_quorum,
    cmd_rule,
    cmd_status,
    cmd_validate,
    cmd_vm,
    cmd_vm_adding,
    cmd_vm_console,
    cmd_vm_editing,
    cmd_vm_import,
    cmd_volume,
    cmd_witness,
    cmd_site,
    cmd_network,
    cmd_replica,
    cmd_failover,
    cmd_seed,
    cmd_trial,
    cmd_backup,
    cmd_load,
    cmd_update,
    cmd_vm_create,
    cmd_vm_clone,
    cmd_vm_disks,
    cmd_vm_devices,
    cmd_vm_screen,
    cmd_role,
    cmd_report,
    cmd_drill,
    cmd_commands,
    cmd_vm_rename,
    cmd_vm_power,
    cmd_vlan,
    cmd_upload,
    cmd_vm_device_settings,
    cmd_token,
    cmd_api,
    cmd_availability,
    cmd_vm_nic,
    NULL,
};

const struct cli_handler *cli_handler_find(const char *name)
{
    for (const struct cli_handler *const *list = cli_handlers; *list != NULL; list++) {
        for (const struct cli_handler *h = *list; h->name != NULL; h++) {
            if (strcmp(h->name, name) == 0) {
                return h;
            }
        }
    }
    return NULL;
}
