/* handlers.c - the table of all request handlers in serve_*.c. */
#include "service/access.h"
#include "service/serve_config.h"
#include "service/serve_vm_edit.h"
#include "service/view_network.h"

#include <string.h>

const struct handler *const handlers[] = {
    cluster_handlers,
    node_handlers,
    vm_handlers,
    volume_handlers,
    fence_handlers,
    rule_handlers,
    ops_handlers,
    availability_handlers,
    plan_handlers,
    vm_edit_handlers,
    storage_handlers,
    metrics_handlers,
    alert_handlers,
    witness_handlers,
    site_handlers,
    network_handlers,
    explain_handlers,
    load_handlers,
    update_handlers,
    new_disks_handlers,
    disk_handlers,
    backup_handlers,
    role_handlers,
    console_handlers,
    replace_handlers,
    shutdown_handlers,
    room_handlers,
    config_handlers,
    token_handlers,
    nic_handlers,
    NULL,
};

const struct handler *handler_find(const char *name)
{
    for (const struct handler *const *list = handlers; *list != NULL; list++) {
        for (const struct handler *h = *list; h->name != NULL; h++) {
            if (strcmp(h->name, name) == 0) {
                return h;
            }
        }
    }
    return NULL;
}
