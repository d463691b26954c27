/* disk_change.h - sends a command that changes a VM's disk images (D15), after a plan and a confirmation. */
#ifndef CLI_DISK_CHANGE_H
#define CLI_DISK_CHANGE_H

#include "cli.h"

struct disk_change_command {
    const char *action; /* as in the request `vm disk plan` */
    const char *verb;   /* for errors: "cannot VERB 'web1'" */
    /* Asks for confirmation, given the answer to `vm disk plan`. NULL: the command needs none. */
    int (*confirm)(struct cli *c, struct json_object *plan);
};

/* Takes ownership of `args`. With --dry-run, only prints the plan. Returns 0, or the code of the printed
 * error. */
int disk_change_run(struct cli *c, const struct disk_change_command *command, struct json_object *args);
/* `vm remove --disks` */
int disk_change_remove_vm(struct cli *c, const char *also_dropped);

#endif
