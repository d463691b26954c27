/* disks.c - the helper program `disks`, which backs up, restores, clones and creates the disks of VMs. */
#include "backup/backup.h"
#include "backup/clone.h"
#include "backup/history.h"
#include "backup/report.h"
#include "replica/protocol/actions.h"

static const struct helper_action actions[] = {
    {"backup", backup_create},
    {"backups", backup_list},
    {"restore", backup_restore},
    {"verify", backup_verify},
    {"hand-over", backup_hand_over},
    {"create-disks", clone_create_disks},
    {"settle-disks", clone_settle_disks},
    {NULL, NULL},
};

int main(int argc, char **argv)
{
    history_on_damage = backup_report_damage;
    return actions_main("disks", actions, argc, argv);
}
